//! The pods have no CPU or memory requests.
//!
//! # What it finds
//! A Deployment or StatefulSet in which no container has requests or limits. A LimitRange default in the namespace and
//! pod-level requests count as requests. K8011 covers workloads that an autoscaler scales on resource usage.
//!
//! A field counts as present if a patch sets it in every Kustomize build.
//!
//! The finding is an info for a single pod without probes, unless it is a database.
//!
//! # Why it matters
//! The scheduler reserves nothing for such a pod and fills its node. When the node runs out of memory, the kernel and the kubelet
//! kill pods without requests first.
//!
//! # Example
//! ```yaml
//! containers:
//!   - name: db
//!     image: postgres:17.6   # and no `resources`
//! ```
//!
//! # Fix
//! Set `resources: {requests: {cpu: 250m, memory: 512Mi}, limits: {memory: 512Mi}}`, with values that match the real usage.
//!
//! # Source
//! Kubernetes, Pod Quality of Service Classes, BestEffort; Node-pressure Eviction.

use super::objects::{node_at, objects_of_kind};
use super::traffic::TrafficIndex;
use super::volumes::plain_database;
use super::workloads::{containers, object_label, unpatched_workloads};
use crate::document::Node;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8104",
    name: "nothing-is-requested",
    group: Group::Kubernetes,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(|view, findings| check_with(PREMISES, find_missing_requests, view, findings)),
};

const PREMISES: &[Premise] = &[Premise::WholeObject];

fn find_missing_requests(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let traffic = TrafficIndex::from_view(files);
    for workload in unpatched_workloads(files, &["resources"]).filter(|workload| workload.has_replica_count()) {
        let object = workload.object;
        let has_requests = has_resources(node_at(workload.template, &["spec"]))
            || containers(workload.template).any(|candidate| has_resources(Some(candidate)));
        let given = objects_of_kind(files, "LimitRange").any(|range| range.namespace() == object.namespace());
        let runs = workload.min_replicas().is_none_or(|least| least.count > 0);
        // K8011 reports autoscalers that depend on requests.
        let scaled = workload.scaler.is_some_and(|scaler| !scaler.metrics().is_empty());
        if has_requests || scaled || given || !runs {
            continue;
        }
        let store =
            containers(workload.template).find_map(|container| Some((plain_database(files, container)?, container)));
        let mut found = match store {
            Some((store, container)) => RULE
                .finding(
                    Place::Span(node_at(container, &["image"]).unwrap_or(container).span),
                    format!(
                        "{} of `{}` is the first to be killed when memory runs out",
                        store.title,
                        object_label(object)
                    ),
                )
                .label("no `resources`"),
            None => {
                let found = RULE.finding(
                    object.place(),
                    format!(
                        "pods of `{}` are the first to be killed when memory runs out",
                        object_label(object)
                    ),
                );
                let found = found.label("no container has `resources`");
                match traffic.outside_traffic(workload) {
                    Some((sender, label)) => found.also(sender, label),
                    None => found,
                }
            }
        };
        found.level =
            if store.is_some() || !workload.is_bare() || workload.max_replicas().is_some_and(|most| most.count > 1) {
                Level::Warning
            } else {
                Level::Info
            };
        findings.push(
            found
                .because("the scheduler reserves nothing for a pod without requests, and a full node evicts it first")
                .fix(
                    "set `resources.requests` to match the real usage, and set the memory limit to the memory \
                     request",
                ),
        );
    }
}

/// Whether something has requests or limits, or a text in their place.
fn has_resources(node: Option<&Node>) -> bool {
    let resources = node
        .and_then(|node| node.get("resources"))
        .filter(|node| !node.is_null());
    resources.is_some_and(|resources| {
        resources
            .map()
            .is_none_or(|entries| entries.iter().any(|entry| !entry.value.is_null()))
    })
}
