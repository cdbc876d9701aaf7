//! A hard topology spread constraint keeps a lost zone's pods from starting elsewhere.
//!
//! # What it finds
//! A Deployment has a zone spread constraint with `whenUnsatisfiable: DoNotSchedule` and without `nodeTaintsPolicy:
//! Honor`. It may run more pods than `maxSkew` allows in the two remaining zones. The files do not show the number of
//! zones, so the rule assumes the usual three.
//!
//! StatefulSets are exempt, because their pods on a lost node are not replaced at all.
//!
//! # Why it matters
//! While its nodes are still registered, the lost zone counts as a zone with zero pods. No other zone may then have more than
//! `maxSkew` pods. The replacements stay Pending until someone deletes the nodes.
//!
//! # Example
//! ```yaml
//! topologySpreadConstraints:
//!   - maxSkew: 1
//!     topologyKey: topology.kubernetes.io/zone
//!     whenUnsatisfiable: DoNotSchedule
//! ```
//!
//! # Fix
//! Set `nodeTaintsPolicy: Honor`. Unreachable nodes have a taint, so their zone no longer counts.
//!
//! # Source
//! F-K8-15: measured, 4 of 6 pods without and 6 of 6 with it, Kubernetes 1.36.

use super::objects::{node_at, text_at};
use super::workloads::{ZONES, is_zone, number_at_or, object_label, workloads};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8036",
    name: "spread-waits-for-a-lost-zone",
    group: Group::Kubernetes,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(|view, findings| check_with(PREMISES, find_spreads_that_count_lost_zones, view, findings)),
};

const PREMISES: &[Premise] = &[Premise::WorkloadFields(&["topologySpreadConstraints"])];

fn find_spreads_that_count_lost_zones(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let left = ZONES - 1;
    for workload in workloads(files).iter().filter(|workload| workload.uses_replica_sets()) {
        for constraint in workload.own_spread_constraints() {
            let zone = text_at(constraint, &["topologyKey"]).is_some_and(is_zone);
            let honors = text_at(constraint, &["nodeTaintsPolicy"]) == Some("Honor");
            if !zone || honors {
                continue;
            }
            let hard = node_at(constraint, &["whenUnsatisfiable"])
                .filter(|_| text_at(constraint, &["whenUnsatisfiable"]) == Some("DoNotSchedule"));
            let Some((hard, skew)) = hard.zip(number_at_or(constraint, &["maxSkew"], 1)) else {
                continue;
            };
            let skew = skew.max(1);
            let Some(most) = workload
                .max_replicas()
                .filter(|most| most.count > left.saturating_mul(skew))
            else {
                continue;
            };
            findings.push(
                RULE.finding(
                    Place::Span(hard.span),
                    format!(
                        "pods of `{}` in a lost zone are not started in the others",
                        object_label(workload.object)
                    ),
                )
                .label("waits for the zone to come back")
                .also(most.place, most.label)
                .because(format!(
                    "the lost zone counts as 0 pods while its nodes are registered, so maxSkew {skew} limits the other \
                     {left} of {ZONES} zones to {skew} each (F-K8-15)"
                ))
                .fix("set `nodeTaintsPolicy: Honor`"),
            );
        }
    }
}
