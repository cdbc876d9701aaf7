//! Lays the `kubernetes` block of a service over its pod template.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::common::{self, drop_empty};
use super::connections::build_settings;
use super::variables::referenced_names;
use crate::blueprint::block_layers::{MergedBlock, merge_value};
use crate::blueprint::pod_fields::{CONTAINER_LISTS, PodFields};
use crate::blueprint::raw::block::{KeptPart, PROBES};
use crate::blueprint::{Blueprint, Region, Service, raw};
use crate::kubernetes::tree::array_or_empty;
use crate::plan::connections::ServiceClient;

/// A service with a block, in one region.
#[derive(Clone, Copy)]
pub(crate) struct PodMerge<'a> {
    pub blueprint: &'a Blueprint,
    pub region: &'a Region,
    pub service: &'a Service,
    pub block: &'a MergedBlock,
    pub fields: PodFields<'a>,
}

pub(crate) fn is_tcp(port: &Value) -> bool {
    port.get("protocol").is_none_or(|protocol| protocol == "TCP")
}

impl<'a> PodMerge<'a> {
    pub(crate) fn new(blueprint: &'a Blueprint, region: &'a Region, service: &'a Service) -> Option<Self> {
        let block = service.block_in(Some(region))?;
        Some(Self {
            blueprint,
            region,
            service,
            block,
            fields: service.block_fields(Some(region))?,
        })
    }

    pub(super) fn client(self) -> ServiceClient<'a> {
        // Nothing runs in a reserve, which will get the connections of the primary region.
        let region = self.blueprint.region(&self.region.name);
        ServiceClient::new(self.blueprint, region.unwrap_or(self.blueprint.primary()), self.service)
    }

    /// `main` is the position of the service's own container, which must exist.
    pub(crate) fn merge_template(self, template: &mut Value, main: usize) {
        self.remove_kept_defaults(&mut template["spec"], main);
        let container = &mut template["spec"]["containers"][main];
        let security = container["securityContext"].clone();
        self.merge_main_container(container);
        let mut pod = Value::Object(self.fields.pod.0.clone());
        for list in CONTAINER_LISTS {
            for added in pod.get_mut(list).and_then(Value::as_array_mut).into_iter().flatten() {
                let mut whole = self.container_defaults(added, container, &security);
                // Kubernetes stops native sidecars only after the other containers.
                if list == "containers" && self.service.spec.port != 0 {
                    let minor = self.blueprint.spec.platform.kubernetes.minor();
                    let drain = common::pre_stop(minor, self.service.spec.shutdown.drain);
                    whole["lifecycle"] = drain.map(|hook| json!({"preStop": hook})).into();
                }
                merge_container(&mut whole, added);
                self.fill_variables(&mut whole);
                if let Some(image) = added["image"].as_str() {
                    whole["image"] = self.blueprint.image_in(self.region, image).into();
                }
                *added = whole;
            }
        }
        merge_value(template, &json!({"metadata": self.fields.pod_metadata.0, "spec": pod}));
        drop_empty(&mut template["spec"]);
    }

    fn fill_variables(self, container: &mut Value) {
        let entries = array_or_empty(&container["env"]);
        if entries.iter().any(|entry| self.service.fills_variable(entry)) {
            build_settings(self.blueprint, self.region, &self.client()).fill_container(self.service, container);
        }
    }

    fn remove_kept_defaults(self, pod: &mut Value, main: usize) {
        let spec = &self.service.spec;
        let container = format!("/containers/{main}");
        let requests = format!("{container}/resources/requests");
        let mut remove = |part, parent: &str, key: &str, is_default: bool| {
            if let Some(Value::Object(fields)) = pod
                .pointer_mut(parent)
                .filter(|_| is_default && self.service.keeps(part))
            {
                fields.shift_remove(key);
            }
        };
        remove(KeptPart::Token, "", "automountServiceAccountToken", true);
        remove(
            KeptPart::Probes,
            &container,
            "startupProbe",
            spec.probes.startup.is_none(),
        );
        remove(
            KeptPart::Probes,
            &container,
            "livenessProbe",
            spec.probes.liveness.is_none(),
        );
        remove(
            KeptPart::Probes,
            &container,
            "readinessProbe",
            spec.probes.readiness.is_none(),
        );
        remove(
            KeptPart::Resources,
            &requests,
            "cpu",
            spec.resources.requests.cpu.is_none(),
        );
        remove(
            KeptPart::Resources,
            &requests,
            "memory",
            spec.resources.requests.memory.is_none(),
        );
        drop_empty(&mut pod["containers"][main]["resources"]);
    }

    fn merge_main_container(self, container: &mut Value) {
        for probe in PROBES {
            for handler in ["httpGet", "tcpSocket"] {
                if let Some(port) = container.pointer_mut(&format!("/{probe}/{handler}/port")) {
                    self.resolve_port(port);
                }
            }
        }
        let mut written = Value::Object(self.fields.container.0.clone());
        if let Some(Value::Array(entries)) = written.get_mut("env") {
            entries.retain(|entry| !self.service.fills_variable(entry));
        }
        // The default startup probe asks what liveness asks, so it needs the same scheme and headers.
        if let Some(liveness) = written.get("livenessProbe")
            && let Some(startup) = container.get_mut("startupProbe")
            && self.service.spec.probes.startup.is_none()
        {
            merge_value(startup, liveness);
        }
        if let Some(Value::Array(ports)) = container.get_mut("ports") {
            ports.retain_mut(|port| self.keeps_port(port, &mut written));
        }
        merge_container(container, &written);
    }

    fn container_defaults(self, added: &Value, main: &Value, security: &Value) -> Value {
        let mut defaults = json!({"name": added["name"], "image": main["image"]});
        if added["image"].is_null() {
            for key in ["imagePullPolicy", "envFrom", "env", "volumeMounts"] {
                defaults[key] = main[key].clone();
            }
        }
        let usual = raw::Resources::default();
        for (key, amount) in [
            ("cpu", usual.cpu().to_string()),
            ("memory", usual.memory().kubernetes()),
        ] {
            // Kubernetes takes a limit as the request.
            if added["resources"]["limits"][key].is_null() && !self.service.keeps(KeptPart::Resources) {
                defaults["resources"]["requests"][key] = amount.into();
            }
        }
        defaults["securityContext"] = security.clone();
        defaults
    }

    /// The ports that the block declares, in any container.
    fn written_ports(self) -> impl Iterator<Item = &'a Value> {
        let of_sidecars = self
            .fields
            .sidecars()
            .flat_map(|sidecar| array_or_empty(&sidecar["ports"]));
        self.fields.container.list("ports").iter().chain(of_sidecars)
    }

    /// A pod has each number and each name once, so hagen's port yields to the block's.
    fn keeps_port(self, own: &mut Value, written: &mut Value) -> bool {
        if self.written_ports().any(|port| port["name"] == own["name"]) {
            *own = json!({"containerPort": own["containerPort"], "protocol": "TCP"});
        }
        let is_same = |port: &Value| is_tcp(port) && port["containerPort"] == own["containerPort"];
        let mut of_main = written
            .get_mut("ports")
            .and_then(Value::as_array_mut)
            .into_iter()
            .flatten();
        if let Some(port) = of_main.find(|port| is_same(port) && port["name"].is_null() && own["name"].is_string()) {
            port["name"] = own["name"].clone();
        }
        !self.written_ports().any(is_same)
    }

    /// Replaces the name of one of hagen's ports by its number, if the block has taken over either.
    pub(super) fn resolve_port(self, reference: &mut Value) {
        let ports = self.service.named_ports();
        let Some((name, number)) = ports.into_iter().find(|(name, _)| reference == name) else {
            return;
        };
        if self
            .written_ports()
            .any(|port| port["name"] == name || port["containerPort"] == number)
        {
            *reference = number.into();
        }
    }
}

fn merge_container(container: &mut Value, written: &Value) {
    // The last source wins, and no Secret may hide an address that a failover changes.
    let sources = array_or_empty(&written["envFrom"])
        .iter()
        .chain(array_or_empty(&container["envFrom"]));
    let sources: Value = sources.cloned().collect();
    // Kubernetes expands only the variables that come earlier.
    let own = array_or_empty(&container["env"]);
    let used: BTreeSet<&str> = own
        .iter()
        .filter_map(|it| it["value"].as_str())
        .flat_map(referenced_names)
        .collect();
    let is_used = |it: &&Value| it["name"].as_str().is_some_and(|name| used.contains(name));
    let mut variables: Value = array_or_empty(&written["env"])
        .iter()
        .filter(is_used)
        .cloned()
        .collect();
    merge_value(&mut variables, &own.into());
    container["env"] = variables;
    merge_value(container, written);
    container["envFrom"] = sources;
    drop_empty(container);
}
