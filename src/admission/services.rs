//! Checks the fields that a block gives the Service.

use serde_json::Value;

use super::review::BlockReview;
use crate::blueprint::names::is_dns_label;
use crate::blueprint::pod_fields::CONTAINER_LISTS;
use crate::document::Path;
use crate::kubernetes::tree::{array_or_empty, str_or_empty};
use crate::path;
use crate::render::blocks::is_tcp;

impl BlockReview<'_> {
    /// `template` is the merged pod template.
    pub(super) fn check_service(&mut self, template: &Value) {
        for at in [path!["service"], path!["serviceMetadata"]] {
            if self.is_written(&at) && self.merge.service.spec.port == 0 {
                return self.refuse(
                    &at,
                    "a workload without a port has no Service",
                    "remove it, or add a `port`",
                );
            }
        }
        let spec = &self.merge.block.value["service"];
        if spec.get("type").is_some_and(|kind| kind != "ClusterIP") {
            let title = format!("hagen renders no Service of the type {}", str_or_empty(&spec["type"]));
            self.refuse(
                &path!["service", "type"],
                &title,
                "use a `route`, or add a Service with Kustomize",
            );
        } else if spec["externalTrafficPolicy"].is_string() {
            self.reject(
                &path!["service", "externalTrafficPolicy"],
                "this Service has no external address",
                "remove it",
            );
        }
        let labels = &template["metadata"]["labels"];
        if spec["selector"]
            .as_object()
            .is_some_and(|all| all.is_empty() || all.iter().any(|(key, it)| labels[key] != *it))
        {
            self.reject(
                &path!["service", "selector"],
                "this does not select the service's pods",
                "use labels that they have",
            );
        }
        let containers = CONTAINER_LISTS
            .into_iter()
            .flat_map(|list| array_or_empty(&template["spec"][list]));
        let declared: Vec<&Value> = containers
            .flat_map(|container| array_or_empty(&container["ports"]))
            .collect();
        for (index, port) in array_or_empty(&spec["ports"]).iter().enumerate() {
            self.check_service_port(&path!["service", "ports"].index(index), port, &declared);
        }
    }

    pub(super) fn check_service_name(&mut self, at: &Path, name: &str) {
        let service = self.merge.service;
        let other = self
            .merge
            .blueprint
            .service(name)
            .filter(|other| other.name != service.name && other.spec.port != 0);
        let is_taken = other.is_some_and(|other| other.service_address().0 == name);
        if is_taken || !is_dns_label(name) || service.service_address().0 != name {
            self.reject(
                at,
                "this name is taken, is invalid or differs between regions",
                "give the Service a unique name that is the same in all regions",
            );
        } else if service.is_public() || self.merge.blueprint.spec.edge.mesh.is_some() {
            let title = format!("hagen's routes lead to a Service called `{}`", service.name);
            self.refuse(
                at,
                &title,
                "remove `name`, and keep your own Service for the clients that use it",
            );
        }
    }

    fn check_service_port(&mut self, at: &Path, port: &Value, declared: &[&Value]) {
        let service = self.merge.service;
        let target = port.get("targetPort").unwrap_or(&port["port"]);
        let target = declared
            .iter()
            .find(|it| it["name"] == *target || it["containerPort"] == *target);
        let outer = |number| {
            if number == service.spec.port {
                service.service_address().1
            } else {
                number
            }
        };
        let own = service
            .named_ports()
            .into_iter()
            .find(|(_, number)| is_tcp(port) && port["port"] == outer(*number));
        let Some((name, number)) = own else {
            if service.is_confined() {
                let fix = "remove it, and set `port` and `servicePort`, or `ports`; each may be the port of a sidecar";
                self.refuse(
                    at,
                    "the service has no such port, so no NetworkPolicy would open it",
                    fix,
                );
            } else if target.is_none() || port["name"].is_null() {
                let fix = "give it a `name`, and list its target port in `container.ports`";
                self.reject(
                    at,
                    "this port has no name, or no container declares its target port",
                    fix,
                );
            }
            return;
        };
        if !port["targetPort"].is_null() && target.is_none_or(|target| target["containerPort"] != number) {
            let title = format!("this port of the Service leads to port {number}");
            self.refuse(
                &at.key("targetPort"),
                &title,
                "remove it, and set `port` and `servicePort` in the service",
            );
        }
        let is_used = (service.is_public() && number == service.spec.port) || service.scraped_port() == Some(number);
        if is_used && port.get("name").is_some_and(|written| written != name) {
            let title = format!("hagen's route or monitor calls this port `{name}`");
            self.refuse(&at.key("name"), &title, "remove `name`, once nothing of yours uses it");
        }
    }
}
