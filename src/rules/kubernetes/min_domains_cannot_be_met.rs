//! A topology spread constraint's `minDomains` is too high or not allowed.
//!
//! # What it finds
//! `minDomains` is set on a constraint that is not `DoNotSchedule`. The API server rejects this.
//!
//! Or `minDomains` requires more than the two zones that remain of three, and the workload may run more pods than
//! `maxSkew` allows in two zones. The files do not show the number of zones, so the rule assumes the usual three. Pods
//! with their own volumes are exempt from this second case, because they cannot change zones anyway.
//!
//! # Why it matters
//! With fewer zones than `minDomains`, the scheduler treats the smallest pod count as zero, so no zone accepts more than
//! `maxSkew` pods. The pods of a lost zone stay Pending although the other zones have room.
//!
//! # Example
//! ```yaml
//! topologySpreadConstraints:
//!   - maxSkew: 1
//!     minDomains: 3
//!     topologyKey: topology.kubernetes.io/zone
//!     whenUnsatisfiable: DoNotSchedule
//! ```
//!
//! # Fix
//! Set `minDomains` to the number of zones that remain when one is lost, or remove it.
//!
//! # Source
//! F-K8-09: Kubernetes, Pod Topology Spread Constraints.

use super::objects::{node_at, text_at};
use super::workloads::{ManifestWorkload, ZONES, is_zone, number_at_or, object_label, whole_number, workloads};
use crate::document::Node;
use crate::kubernetes::scheduling::PlacementRule;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8026",
    name: "min-domains-cannot-be-met",
    group: Group::Kubernetes,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(|view, findings| check_with(PREMISES, find_invalid_min_domains, view, findings)),
};

const PREMISES: &[Premise] = &[Premise::WorkloadFields(&["topologySpreadConstraints"])];

fn find_invalid_min_domains(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for workload in workloads(files) {
        for rule in workload.separating_rules().filter(PlacementRule::is_spread) {
            let too_few_zones = || check_zone_count(workload, rule.written).filter(|_| rule.selects_own_pods());
            findings.extend(check_soft_constraint(workload, rule.written).or_else(too_few_zones));
        }
    }
}

/// Reports `minDomains` on a soft constraint.
fn check_soft_constraint(workload: &ManifestWorkload<'_>, constraint: &Node) -> Option<Diagnostic> {
    let node = constraint.get("minDomains").filter(|node| !node.is_null())?;
    let action = constraint.get("whenUnsatisfiable");
    if text_at(constraint, &["whenUnsatisfiable"]) == Some("DoNotSchedule") {
        return None;
    }
    let mut found = RULE
        .finding(
            Place::Span(node.span),
            format!("`minDomains` of `{}` is rejected", object_label(workload.object)),
        )
        .label("requires `DoNotSchedule`");
    if let Some(action) = action {
        found = found.also(Place::Span(action.span), "a soft constraint");
    }
    Some(
        found
            .because("a soft constraint cannot have `minDomains`, so the API server rejects the whole object (F-K8-09)")
            .fix("remove `minDomains`, or set `whenUnsatisfiable: DoNotSchedule`"),
    )
}

/// Reports a `minDomains` that cannot be met after losing one of three zones.
fn check_zone_count(workload: &ManifestWorkload<'_>, constraint: &Node) -> Option<Diagnostic> {
    let node = constraint.get("minDomains")?;
    let domains = whole_number(node).filter(|domains| *domains >= ZONES)?;
    let skew = number_at_or(constraint, &["maxSkew"], 1)?.max(1);
    let zone = text_at(constraint, &["topologyKey"]).is_some_and(is_zone);
    if !zone || workload.has_own_volumes() {
        return None;
    }
    let left = ZONES - 1;
    let most = workload
        .max_replicas()
        .filter(|most| most.count > left.saturating_mul(skew))?;
    Some(
        RULE.finding(
            Place::Span(node.span),
            format!(
                "pods of `{}` stay Pending after the loss of a zone",
                object_label(workload.object)
            ),
        )
        .worse_if_higher(domains.unsigned_abs())
        .label(format!("{domains} zones are needed"))
        .also(most.place, most.label)
        .also(
            node_at(constraint, &["maxSkew"]).map_or_else(|| workload.object.place(), |node| Place::Span(node.span)),
            format!("each zone then accepts at most {skew}"),
        )
        .because(format!(
            "with {left} of {ZONES} zones, the smallest pod count is treated as 0, so only {left} × {skew} pods start \
             (F-K8-09)"
        ))
        .fix(format!("set `minDomains: {left}`, or remove it")),
    )
}
