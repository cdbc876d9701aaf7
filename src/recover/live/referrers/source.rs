//! The addresses that lead to the source of a migration, and the workloads that run it.

use std::collections::BTreeSet;

use serde_json::Value;

use super::settings::WorkloadSetting;
use super::{ObjectKey, object_key, owner_key};
use crate::knowledge::hosts::find_hosts;
use crate::kubernetes::kinds::template_path;
use crate::kubernetes::selector::Requirement;
use crate::kubernetes::tree::ObjectTree;

#[derive(Default)]
pub(super) struct SourceServer {
    /// The names and IP addresses that mean the source in every namespace.
    hosts: BTreeSet<String>,
    services: BTreeSet<ObjectKey>,
    /// Its pods, and their owners.
    workloads: BTreeSet<ObjectKey>,
}

impl SourceServer {
    /// `host` is the source's address for a pod in `namespace`.
    pub(super) fn new(host: &str, namespace: &str, objects: &[Value]) -> Self {
        let host = host.to_ascii_lowercase();
        let mut source = Self::default();
        let services = Vec::from_iter(objects.iter().filter(|object| object.text("kind") == "Service"));
        let meanings = list_meant_services(&host, namespace);
        let is_named =
            |service: &&&Value| meanings.contains(&object_key(service)) || service.text("spec.clusterIP") == host;

        for service in services.iter().filter(is_named) {
            source.add_service(service);
            for pod in list_backends(service, objects) {
                source.workloads.insert(object_key(pod));
                source.workloads.extend(owner_key(pod));
            }
        }
        if host.contains(['.', ':']) {
            source.hosts.insert(host);
        } else {
            source.services.extend(meanings);
        }

        // A chart has more Services for the same pods, such as a headless one.
        for service in services {
            let backends = list_backends(service, objects);
            let is_alias = source.is_meant_by(service.text("spec.externalName"), "");
            if is_alias || backends.iter().any(|pod| source.is_run_by(&object_key(pod), pod)) {
                source.add_service(service);
            }
        }
        source
    }

    fn add_service(&mut self, service: &Value) {
        self.services.insert(object_key(service));
        for address in [service.text("spec.clusterIP"), service.text("spec.externalName")] {
            if address.contains(['.', ':']) {
                self.hosts.insert(address.trim_end_matches('.').to_ascii_lowercase());
            }
        }
    }

    pub(super) fn is_run_by(&self, key: &ObjectKey, workload: &Value) -> bool {
        self.workloads.contains(key) || owner_key(workload).is_some_and(|owner| self.workloads.contains(&owner))
    }

    fn is_meant_by(&self, host: &str, namespace: &str) -> bool {
        let host = host.trim_end_matches('.');
        let services = list_meant_services(host, namespace);
        self.hosts.contains(host) || services.iter().any(|service| self.services.contains(service))
    }

    pub(super) fn is_named_in(&self, setting: &WorkloadSetting, namespace: &str) -> bool {
        let mentions = find_hosts(&setting.name, &setting.text);
        mentions
            .iter()
            .any(|mention| self.is_meant_by(&mention.host, namespace))
    }
}

/// The Services that a host can mean for a pod in `namespace`. The name of a pod may come first.
fn list_meant_services(host: &str, namespace: &str) -> Vec<ObjectKey> {
    let key = |namespace: &str, name: &str| (namespace.to_owned(), format!("service/{name}"));
    match Vec::from_iter(host.split('.'))[..] {
        [name] => vec![key(namespace, name)],
        [first, second] => vec![key(second, first), key(namespace, second)],
        [name, place, "svc", ..] | [_, name, place, "svc", ..] | [_, name, place] => vec![key(place, name)],
        _ => Vec::new(),
    }
}

/// The pods and workloads behind a Service. Patroni's Service has no selector, because Patroni writes the endpoints.
fn list_backends<'a>(service: &Value, objects: &'a [Value]) -> Vec<&'a Value> {
    let namespace = service.text("metadata.namespace");
    let neighbours = objects
        .iter()
        .filter(|object| object.text("metadata.namespace") == namespace);

    let selector = Vec::from_iter(Requirement::from_map(service.at("spec.selector")));
    if !selector.is_empty() {
        let is_selected = |object: &&Value| {
            let labels = object.at(template_path(object.text("kind"))).at("metadata.labels");
            selector.iter().all(|it| it.accepts(labels.child(it.key).string()))
        };
        return neighbours.filter(is_selected).collect();
    }

    let is_own_slice = |object: &&Value| {
        object.at("metadata.labels").child("kubernetes.io/service-name") == service.at("metadata.name")
    };
    let endpoints = neighbours
        .clone()
        .filter(is_own_slice)
        .flat_map(|slice| slice.at("endpoints").items());
    let names = Vec::from_iter(endpoints.map(|endpoint| endpoint.text("targetRef.name")));
    neighbours
        .filter(|object| object.text("kind") == "Pod" && names.contains(&object.text("metadata.name")))
        .collect()
}
