//! Required anti-affinity limits the workload to one pod per zone.
//!
//! # What it finds
//! A workload allows only one pod per zone (`requiredDuringSchedulingIgnoredDuringExecution` on the zone label, with a
//! selector that matches its own pods). Its `replicas` or its autoscaler allow more pods than there are zones. The
//! files do not show the number of zones, so the rule assumes the usual three.
//!
//! The API server rejects a template without labels (K8001). The rule still reports it if the selector names the
//! workload, because the limit applies once you add the labels.
//!
//! # Why it matters
//! Each zone accepts one pod, and all further pods stay Pending. The autoscaler cannot add capacity under load, and the pod of a
//! lost zone cannot be replaced.
//!
//! # Example
//! ```yaml
//! spec:
//!   replicas: 10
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
//! F-K8-10, X-K8-7; Kubernetes, Assigning Pods to Nodes.

use super::objects::node_at;
use super::workloads::{ZONES, object_label, workloads};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8003",
    name: "required-affinity-caps-replicas",
    group: Group::Kubernetes,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(|view, findings| check_with(PREMISES, find_replicas_capped_by_affinity, view, findings)),
};

const PREMISES: &[Premise] = &[
    Premise::Assumed("the files do not show the number of zones"),
    Premise::WorkloadFields(&["affinity"]),
];

fn find_replicas_capped_by_affinity(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for workload in workloads(files) {
        let Some(key) = workload.zone_term().and_then(|term| node_at(term, &["topologyKey"])) else {
            continue;
        };
        let Some(most) = workload.max_replicas().filter(|most| most.count > ZONES) else {
            continue;
        };
        let count = most.count;
        let beyond = most.count - ZONES;
        findings.push(
            RULE.finding(
                Place::Span(key.span),
                format!(
                    "`{}` may have {count} pods, and each needs a zone of its own",
                    object_label(workload.object)
                ),
            )
            .identified_by(&[&object_label(workload.object)])
            .worse_if_higher(count.unsigned_abs())
            .label("one pod in each zone")
            .also(most.place, most.label)
            .because(format!(
                "required anti-affinity allows one pod per zone; with {ZONES} zones, {beyond} of {count} pods can \
                 never be scheduled, and the pod of a lost zone cannot be replaced (X-K8-7)"
            ))
            .fix(
                "spread over zones with topologySpreadConstraints (maxSkew 1, DoNotSchedule, nodeTaintsPolicy \
                 Honor); use anti-affinity only on kubernetes.io/hostname",
            ),
        );
    }
}
