//! Judges an adopted workload as its manifest, because hagen did not design its pods.

use std::collections::BTreeMap;

use serde_json::json;

use super::rule::{Check, Rule};
use super::view::View;
use crate::blueprint::{Blueprint, Service};
use crate::diagnostics::{Diagnostic, Place};
use crate::document::{Path, Span, Step};
use crate::kubernetes::tree::ObjectTree;
use crate::path;
use crate::plan::Plan;
use crate::render::adopted_objects;
use crate::scan::FileSet;

/// The rules with two halves, each with the field of a service at which it reports a manifest. K8007, K8014 and K8024
/// need objects that an import omits, so they judge only the blueprint.
const FIELDS: [(&str, &str); 11] = [
    ("K8012", "autoscale.cpu"),
    ("K8015", "probes.liveness.timeout"),
    ("K8016", "probes.liveness.failures"),
    ("K8017", "probes"),
    ("K8018", "probes.liveness.http"),
    ("K8019", "probes.readiness"),
    ("K8020", "shutdown.drain"),
    ("K8021", "shutdown.grace"),
    ("K8022", "toleration"),
    ("K8025", "spread.node"),
    ("K8035", "adopted.pod"),
];

/// The fixes whose fields have other names in a blueprint.
const FIXES: [(&str, &str); 4] = [
    ("K8015", "give liveness `timeout: 5s` and `failures: 3` or more"),
    (
        "K8017",
        "set `startup: {period: 10s, failures: 30}`: it costs nothing if startup is fast",
    ),
    ("K8020", "set `drain: 10s`, and add that time to `grace`"),
    ("K8021", "make `grace` at least 30 s longer than `drain`"),
];

/// One source for each adopted workload, under the name of its service.
pub(super) fn build_manifests(plan: &Plan<'_>) -> FileSet {
    let primary = &plan.regions[0];
    FileSet::read(primary.clients.iter().filter_map(|client| {
        let service = client.service;
        let adopted = service.spec.adopted.as_ref()?;
        let mut objects = adopted_objects(plan.blueprint, primary.region, client).items().to_vec();
        let spec = objects.first_mut()?["spec"].as_object_mut()?;
        // Its autoscaler may be missing.
        spec.entry("replicas").or_insert(service.spec.replicas.min.into());
        if adopted.exposed {
            let metadata = json!({"name": service.name, "namespace": plan.blueprint.namespace});
            let ports = json!([{"port": service.spec.port}]);
            let spec = json!({"type": "LoadBalancer", "selector": service.spec.selector, "ports": ports});
            objects.push(json!({"version": "v1", "kind": "Service", "metadata": metadata, "spec": spec}));
        }
        for object in &mut objects {
            object["apiVersion"] = object["version"].take();
        }
        Some((format!("{}.json", service.name), json!(objects).to_string()))
    }))
}

fn adopted_service<'a>(blueprint: &'a Blueprint, finding: &Diagnostic) -> Option<&'a Service> {
    let Place::Value(path) = &finding.primary.place else {
        return None;
    };
    let [Step::Key(section), Step::Key(name), ..] = path.steps() else {
        return None;
    };
    blueprint
        .service(name)
        .filter(|service| *section == "services" && service.spec.adopted.is_some())
}

/// Whether a rule only advises a stricter design. Its other findings rest on facts that no manifest states.
fn is_design_advice(rule: &Rule, service: &Service) -> bool {
    match rule.id {
        "K8018" => service
            .spec
            .probes
            .liveness
            .iter()
            .chain(&service.spec.probes.readiness)
            .all(|probe| probe.asks.is_empty()),
        "K8020" => !service.is_public(),
        id => matches!(id, "K8012" | "K8015" | "K8016" | "K8025"),
    }
}

/// The place in the blueprint of a span in a sidecar, or else a field of the service.
fn locate(manifests: &FileSet, span: Span, service: &str, field: &str) -> Path {
    let workload = &manifests.files[manifests.files.partition_point(|file| file.index < span.file)].documents[0];
    let mut sidecars = workload.at("spec.template.spec.containers").items().iter().skip(1);
    match sidecars.position(|sidecar| (sidecar.span.start..sidecar.span.end).contains(&span.start)) {
        Some(at) => path!["services", service, "adopted", "pod", "containers"].index(at),
        None => field
            .split('.')
            .fold(path!["services", service], |path, key| path.key(key)),
    }
}

/// Replaces a rule's advice on adopted workloads by its findings in their manifests. Returns that advice.
pub(super) fn judge_manifests(
    rule: &Rule,
    blueprint: &Blueprint,
    manifests: &View<'_>,
    findings: &mut Vec<Diagnostic>,
) -> Vec<Diagnostic> {
    let Some((_, field)) = FIELDS.iter().find(|(id, _)| *id == rule.id) else {
        return Vec::new();
    };
    let Check::Both(_, check) = rule.check else {
        return Vec::new();
    };
    let mut earlier = BTreeMap::new();
    for finding in findings.iter() {
        earlier.extend(
            adopted_service(blueprint, finding).map(|service| (service.name.as_str(), (service, finding.clone()))),
        );
    }
    let is_advice = |finding: &mut Diagnostic| {
        adopted_service(blueprint, finding).is_some_and(|service| is_design_advice(rule, service))
    };
    let advice = findings.extract_if(.., is_advice).collect();
    let mut in_manifests = Vec::new();
    check(manifests, &mut in_manifests);
    for mut found in in_manifests {
        let Place::Span(span) = found.primary.place else {
            continue;
        };
        let name = manifests.sources[span.file as usize].name.trim_end_matches(".json");
        let path = locate(manifests, span, name, field);
        let is_sidecar = matches!(path.steps().last(), Some(Step::Index(_)));
        found.primary.place = Place::Value(path);
        found.related.clear();
        found.fix = FIXES
            .iter()
            .find(|(id, _)| *id == rule.id && !is_sidecar)
            .map(|(_, fix)| (*fix).to_owned())
            .or(found.fix);
        match earlier.get(name) {
            Some((service, _)) if !is_design_advice(rule, service) => {}
            // This one has the words of the blueprint, and the value for `--fix`.
            Some((_, same)) if same.primary.place == found.primary.place => {
                findings.push(Diagnostic {
                    level: found.level,
                    ..same.clone()
                });
            }
            _ => findings.push(found),
        }
    }
    advice
}
