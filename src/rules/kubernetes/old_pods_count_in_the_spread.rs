//! Pods are spread unevenly over the zones after each rollout.
//!
//! # What it finds
//! A Deployment has a hard (`DoNotSchedule`) zone spread constraint without `matchLabelKeys: [pod-template-hash]`, and
//! its rollout starts new pods before the old ones stop. The finding is an info, because nothing breaks until a zone
//! fails.
//!
//! # Why it matters
//! During a rollout, the scheduler also counts the old pods and places new pods in zones with few old ones. After the old pods
//! stop, most of the new pods may be in one zone.
//!
//! # Example
//! ```yaml
//! topologySpreadConstraints:
//!   - maxSkew: 1
//!     topologyKey: topology.kubernetes.io/zone
//!     whenUnsatisfiable: DoNotSchedule
//!     labelSelector: {matchLabels: {app: tracking}}
//! ```
//!
//! # Fix
//! Add `matchLabelKeys: [pod-template-hash]` (Kubernetes 1.27 or later) to spread each revision separately.
//!
//! # Source
//! Kubernetes, Pod Topology Spread Constraints, matchLabelKeys; kubernetes/kubernetes issue 98215.

use super::objects::{list_at, node_at, text_at};
use super::workloads::{is_zone, object_label, workloads};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8107",
    name: "old-pods-count-in-the-spread",
    group: Group::Kubernetes,
    level: Level::Info,
    security: false,
    fields: &[],
    check: Check::Files(|view, findings| check_with(PREMISES, find_spreads_that_count_old_pods, view, findings)),
};

const PREMISES: &[Premise] = &[Premise::WorkloadFields(&["topologySpreadConstraints", "strategy"])];

fn find_spreads_that_count_old_pods(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for workload in workloads(files) {
        let object = workload.object;
        let recreated = text_at(object.node, &["spec", "strategy", "type"]) == Some("Recreate");
        if !workload.uses_replica_sets() || recreated || workload.min_replicas().is_none_or(|least| least.count < 2) {
            continue;
        }
        let by_revision =
            |constraint: &&crate::document::Node| list_at(constraint, &["matchLabelKeys"]).next().is_some();
        let strict = workload.own_spread_constraints().find(|constraint| {
            text_at(constraint, &["topologyKey"]).is_some_and(is_zone)
                && text_at(constraint, &["whenUnsatisfiable"]) == Some("DoNotSchedule")
                && !by_revision(constraint)
        });
        let Some(key) = strict.and_then(|constraint| node_at(constraint, &["topologyKey"])) else {
            continue;
        };
        findings.push(
            RULE.finding(
                Place::Span(key.span),
                format!("pods of `{}` are spread unevenly after a rollout", object_label(object)),
            )
            .label("counts the pods of the old revision, too")
            .because(
                "the scheduler places new pods in zones with few old pods, so most new pods may end up in one zone",
            )
            .fix(format!(
                "set `matchLabelKeys: [{}]` in this constraint",
                workload.revision_label()
            )),
        );
    }
}
