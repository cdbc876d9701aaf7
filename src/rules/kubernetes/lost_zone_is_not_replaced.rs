//! Required anti-affinity prevents replacing the pod of a lost zone.
//!
//! # What it finds
//! A Deployment allows only one pod per zone (as in K8003), and always runs more pods than the two zones that remain of
//! three. The pod count comes from `replicas` or the autoscaler's minimum. The files do not show the number of zones,
//! so the rule assumes the usual three. A free fourth zone would have room for the pod.
//!
//! StatefulSets are exempt, because their pods on a lost node are not replaced at all. In hand-written files the
//! finding is at most a warning, because the files do not show the number of zones.
//!
//! # Why it matters
//! No replacement starts in another zone. The service runs at reduced capacity until the lost zone returns.
//!
//! # Example
//! ```yaml
//! spec:
//!   replicas: 3
//!   template:
//!     spec:
//!       affinity:
//!         podAntiAffinity:
//!           requiredDuringSchedulingIgnoredDuringExecution:
//!             - topologyKey: topology.kubernetes.io/zone
//! ```
//!
//! # Fix
//! Spread the pods over zones with `topologySpreadConstraints`: `maxSkew: 1`, `whenUnsatisfiable: DoNotSchedule` and
//! `nodeTaintsPolicy: Honor`. If two pods must not share a node, use anti-affinity on `kubernetes.io/hostname`.
//!
//! # Source
//! X-K8-7, F-K8-10; Kubernetes, Assigning Pods to Nodes.

use super::objects::node_at;
use super::workloads::{ZONES, object_label, workloads};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8004",
    name: "lost-zone-is-not-replaced",
    group: Group::Kubernetes,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(|view, findings| check_with(PREMISES, find_irreplaceable_zone_pods, view, findings)),
};

const PREMISES: &[Premise] = &[
    Premise::Assumed("the files do not show the number of zones"),
    Premise::WorkloadFields(&["affinity"]),
];

fn find_irreplaceable_zone_pods(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for workload in workloads(files).iter().filter(|workload| workload.uses_replica_sets()) {
        let Some(key) = workload.zone_term().and_then(|term| node_at(term, &["topologyKey"])) else {
            continue;
        };
        let Some(least) = workload.min_replicas().filter(|least| least.count >= ZONES) else {
            continue;
        };
        findings.push(
            RULE.finding(
                Place::Span(key.span),
                format!(
                    "a pod of `{}` in a lost zone cannot be replaced in another zone",
                    object_label(workload.object)
                ),
            )
            .label("one pod in each zone")
            .also(least.place, least.label)
            .because(format!(
                "required anti-affinity allows one pod per zone; of {ZONES} zones, {} remain for {} pods (X-K8-7)",
                ZONES - 1,
                least.count
            ))
            .fix(
                "spread over zones with topologySpreadConstraints (maxSkew 1, DoNotSchedule, nodeTaintsPolicy \
                 Honor); use anti-affinity only on kubernetes.io/hostname",
            ),
        );
    }
}
