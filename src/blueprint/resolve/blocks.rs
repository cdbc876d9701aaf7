//! Gives each service its `kubernetes` block, and checks the block against the fields around it.

use std::sync::Arc;

use serde_json::Value;

use super::Resolver;
use crate::blueprint::block_layers::{BlockLayers, ResolvedBlock};
use crate::blueprint::raw::block::{KeptPart, RegionalBlock};
use crate::blueprint::{Service, raw};
use crate::diagnostics::{Diagnostic, Place, nearest};
use crate::document::Path;
use crate::path;

/// `env.NAME: {from, text}` replaces the main container's entry of that name, because an overlay cannot remove one item
/// of a list. The entry keeps its name and position, so that messages about later entries show the right line.
pub(super) fn clear_replaced_variables(spec: &mut raw::Blueprint) {
    for service in spec.services.values_mut() {
        let composed = Vec::from_iter(
            service
                .composed_variables()
                .map(|(variable, _)| Value::from(variable.as_str())),
        );
        let block = service.kubernetes.as_mut();
        let adopted = service.adopted.as_mut().map(|adopted| &mut adopted.container);
        let container = adopted.or(block.map(|block| &mut block.fields.common.container));
        let Some(Value::Array(entries)) = container.and_then(|container| container.0.get_mut("env")) else {
            continue;
        };
        for entry in entries.iter_mut().filter_map(Value::as_object_mut) {
            if entry.get("name").is_some_and(|variable| composed.contains(variable)) {
                entry.retain(|key, _| key == "name");
            }
        }
    }
}

impl Resolver<'_> {
    pub(super) fn resolve_blocks(&mut self, services: &mut [Service]) {
        let spec = self.spec;
        let mut defaults = None;
        if let Some(block) = &spec.platform.workloads {
            let at = path!["platform", "workloads"];
            self.check_block_regions(&at, block);
            defaults = Some(BlockLayers::new(&at, block));
        }
        for service in services {
            let own = &service.spec;
            let is_written = own.kubernetes.is_some() || own.security.follows_image();
            let is_managed = service.on_kubernetes() && service.spec.adopted.is_none();
            if is_written && !is_managed {
                self.report_unused_block(
                    service,
                    if own.kubernetes.is_some() {
                        "kubernetes"
                    } else {
                        "security"
                    },
                );
            } else if is_managed && (is_written || defaults.is_some()) {
                let written = own.kubernetes.clone().unwrap_or_default();
                self.check_block_regions(&path!["services", service.name, "kubernetes"], &written.fields);
                let block = ResolvedBlock::new(&service.name, &service.spec, defaults.as_ref(), written);
                service.block = Some(Arc::new(block));
                self.check_kept_parts(service);
            }
        }
    }

    /// [`Service::keeps`] for a service that is not resolved yet.
    pub(super) fn service_keeps(&self, name: &str, part: KeptPart) -> bool {
        self.spec.services.get(name).is_some_and(|service| {
            let block = service.kubernetes.as_ref();
            service.adopted.is_some() || block.is_some_and(|block| block.keep.contains(&part))
        })
    }

    fn report_unused_block(&mut self, service: &Service, field: &str) {
        let (place, fix) = if service.on_kubernetes() {
            (
                "beside `adopted`",
                "move the fields of `adopted` to `kubernetes`, or put them all in `adopted`",
            )
        } else {
            ("outside Kubernetes", "leave it out")
        };
        let title = format!("`{field}` has no effect {place}");
        self.report_workload_conflict(path!["services", service.name, field], title, fix);
    }

    fn check_block_regions(&mut self, at: &Path, block: &RegionalBlock) {
        let spec = self.spec;
        let known = spec.written_regions().map(|(name, _)| name);
        let known: Vec<&str> = known.map(String::as_str).collect();
        for name in block.regions.keys().filter(|name| !known.contains(&name.as_str())) {
            let fix = match nearest(name, known.iter().copied()) {
                Some(near) => format!("did you mean `{near}`?"),
                None => format!("use one of: {}", known.join(", ")),
            };
            let title = format!("there is no region `{}`", name.escape_debug());
            let problem = Diagnostic::error("BP013", Place::Key(at.key("regions").key(name)), title);
            self.problems.push(problem.rests_on(path!["regions"]).fix(fix));
        }
    }

    fn check_kept_parts(&mut self, service: &Service) {
        let at = path!["services", service.name, "kubernetes", "keep"];
        if service.keeps(KeptPart::Network) && !self.spec.platform.shared_namespace {
            let title = "the namespace's default deny would cut off pods without a NetworkPolicy";
            let fix = "complete `needs` and remove `network` here, or set `platform.sharedNamespace: true`";
            self.report_workload_conflict(at.clone(), title, fix);
        } else if service.keeps(KeptPart::Network) && self.spec.edge.mesh.is_some() {
            let title = "the policies of the mesh would cut off pods without a NetworkPolicy";
            self.report_workload_conflict(at.clone(), title, "complete `needs`, and remove `network` here");
        }
        if service.keeps(KeptPart::Priority) && service.spec.tier.is_some() {
            let fix = "remove `priority` here, and `pod.priorityClassName`";
            self.report_workload_conflict(at, "`tier` sets the priority of these pods", fix);
        }
    }
}
