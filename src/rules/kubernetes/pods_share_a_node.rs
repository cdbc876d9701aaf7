//! The pods of a service may share one node.
//!
//! # What it finds
//! `spread.node` is `none`, and either the minimum pod count exceeds the number of zones or the topology spread
//! constraint over zones is not hard. Two pods may then run on one node. With one pod per zone, that constraint already
//! separates them.
//!
//! In files: a Deployment or StatefulSet always runs two or more pods and spreads them only over something other than
//! nodes or zones, such as regions. The scheduler spreads over nodes by default, but any explicit constraint replaces
//! that default. K8006 covers constraints that select none of the workload's pods.
//!
//! # Why it matters
//! The scheduler prefers nodes that already have the image. One node failure can then take down several pods, or all of them.
//!
//! # Example
//! ```yaml
//! services:
//!   api:
//!     replicas: {min: 6, max: 12}
//!     spread: {zone: hard, node: none}
//! ```
//!
//! # Fix
//! Set `node: soft`. It costs nothing and does not block scheduling when there are fewer nodes than pods.
//!
//! # Source
//! F-K8-09: Kubernetes, Pod Topology Spread Constraints, with its built-in default constraints (stable since 1.24).

use super::workloads::{ManifestWorkload, object_label, workloads};
use crate::blueprint::raw::SpreadMode;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8025",
    name: "pods-share-a-node",
    group: Group::Kubernetes,
    level: Level::Warning,
    security: false,
    fields: &["services.*.spread", "services.*.replicas.min", "regions.*.zones"],
    check: Check::Both(find_missing_node_spreads, |view, findings| {
        check_with(PREMISES, find_missing_node_spreads_in_files, view, findings)
    }),
};

const PREMISES: &[Premise] = &[Premise::WorkloadFields(&["affinity", "topologySpreadConstraints"])];

fn check_spread(name: &str, place: Place, pods: i64, are_apart: bool) -> Option<Diagnostic> {
    (pods >= 2 && !are_apart).then(|| RULE.finding(place, format!("the pods of `{name}` may share one node")))
}

fn find_missing_node_spreads(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let primary = blueprint.primary();
    let zones = primary.spec.zones.len();
    for service in blueprint.services.iter().filter(|service| service.on_kubernetes()) {
        let spread = &service.spec.spread;
        let min = service.spec.replicas.min;
        let are_apart = spread.node != SpreadMode::None || spread.zone == SpreadMode::Hard && min as usize <= zones;
        let at = path!["services", service.name];
        let place = Place::Value(at.key("spread").key("node"));
        let Some(finding) = check_spread(&service.name, place, min.into(), are_apart) else {
            continue;
        };
        findings.push(
            finding
                .label("not spread")
                .also(Place::Value(at.key("replicas").key("min")), format!("{min} pods"))
                .also(
                    Place::Value(path!["regions", primary.name, "zones"]),
                    format!("in {zones} zones"),
                )
                .because(if spread.zone == SpreadMode::Hard {
                    format!("with {min} pods in {zones} zones, two share a zone and may run on the same node (F-K8-09)")
                } else {
                    "no zone or node constraint keeps the pods apart, so all may run on one node (F-K8-09)".to_owned()
                })
                .fix("set `node: soft`")
                .edit(at.key("spread").key("node"), "soft"),
        );
    }
}

fn find_missing_node_spreads_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for workload in workloads(files) {
        let Some(least) = workload.min_replicas() else { continue };
        let has_default_spread = workload.own_spread_constraints().next().is_none();
        let are_apart = has_default_spread || keeps_apart(workload);
        let name = object_label(workload.object);
        let Some(finding) = check_spread(&name, workload.object.place(), least.count, are_apart) else {
            continue;
        };
        findings.push(
            finding
                .label("not spread over nodes")
                .also(least.place, least.label)
                .because(
                    "an explicit constraint replaces the default spread over nodes, so all pods may run on one node \
                     (F-K8-09)",
                )
                .fix(
                    "add a topologySpreadConstraint over kubernetes.io/hostname with maxSkew 1 and ScheduleAnyway, \
                     or preferred anti-affinity",
                ),
        );
    }
}

/// Whether something keeps the pods of a workload on different nodes, or asks for it.
fn keeps_apart(workload: &ManifestWorkload<'_>) -> bool {
    let mut rules = workload.separating_rules();
    rules.any(|rule| rule.domain().is_some() && rule.selects_own_pods())
}
