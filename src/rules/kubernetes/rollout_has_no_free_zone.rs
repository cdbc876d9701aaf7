//! Required anti-affinity leaves no zone for a rollout's new pods.
//!
//! # What it finds
//! A Deployment allows only one pod per zone (as in K8003), has at least three pods (the usual number of zones), and
//! has a `maxSurge` above zero after rounding. The finding is an error if `maxUnavailable` rounds down to zero, because
//! then no old pod stops before a new one is ready. Both fields default to 25 %.
//!
//! A term with `pod-template-hash` in `matchLabelKeys` is exempt, because it separates only pods of the same revision.
//!
//! # Why it matters
//! The new pod stays Pending. The rollout continues at reduced capacity as far as `maxUnavailable` allows, or it stalls until
//! `progressDeadlineSeconds` expires. You then cannot roll out the fix for an outage.
//!
//! # Example
//! ```yaml
//! spec:
//!   replicas: 3   # 25 % of three: one more pod, none less
//!   template:
//!     spec:
//!       affinity:
//!         podAntiAffinity:
//!           requiredDuringSchedulingIgnoredDuringExecution:
//!             - topologyKey: topology.kubernetes.io/zone
//! ```
//!
//! # Fix
//! Set `maxSurge: 0` and `maxUnavailable: 1`, or replace the anti-affinity with a topology spread constraint over zones.
//!
//! # Source
//! X-K8-8, F-K8-07: Kubernetes, Deployments, rolling update.

use super::objects::{list_at, node_at};
use super::workloads::{ManifestWorkload, UpdateStep, ZONES, object_label, workloads};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8005",
    name: "rollout-has-no-free-zone",
    group: Group::Kubernetes,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(|view, findings| check_with(PREMISES, find_blocked_rollouts, view, findings)),
};

const PREMISES: &[Premise] = &[
    Premise::Assumed("the files do not show the number of zones"),
    Premise::WorkloadFields(&["affinity", "strategy"]),
];

fn find_blocked_rollouts(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let all = workloads(files).iter();
    findings.extend(
        all.filter(|workload| workload.uses_replica_sets())
            .filter_map(check_rollout),
    );
}

fn check_rollout(workload: &ManifestWorkload<'_>) -> Option<Diagnostic> {
    let term = workload.zone_term()?;
    let revisions = list_at(term, &["matchLabelKeys"])
        .any(|key| key.scalar().is_some_and(|key| &*key.text == workload.revision_label()));
    let least = workload
        .min_replicas()
        .filter(|least| least.count >= ZONES && !revisions)?;
    let UpdateStep {
        surge,
        unavailable: gone,
    } = workload.update_step(least.count)?;
    if surge == 0 {
        return None;
    }
    let key = node_at(term, &["topologyKey"])?;
    let place = |key| workload.update_field(key).map(|node| Place::Span(node.span));
    let deadlock = gone == 0;
    let title = if deadlock {
        format!("a rollout of `{}` can never begin", object_label(workload.object))
    } else {
        format!(
            "a rollout of `{}` creates pods that fit in no zone",
            object_label(workload.object)
        )
    };
    let left = (least.count.min(ZONES) - gone).max(0);
    let ends = if deadlock {
        "it stays Pending, and no old pod stops before it is ready".to_owned()
    } else {
        format!(
            "it stays Pending, and the rollout continues with {left} of {} pods",
            least.count
        )
    };
    let mut found = RULE
        .finding(place("maxSurge").unwrap_or(Place::Span(key.span)), title)
        .label(if place("maxSurge").is_some() {
            format!("a surge of {surge}")
        } else {
            format!("no room for the default surge of {surge}")
        })
        .also(least.place, least.label);
    if place("maxSurge").is_some() {
        found = found.also(Place::Span(key.span), "one pod in each zone");
    }
    if let Some(place) = place("maxUnavailable") {
        found = found.also(place, format!("{gone} may be unavailable"));
    }
    if deadlock {
        found.level = Level::Error;
    }
    Some(
        found
            .because(format!(
                "each of {ZONES} zones already runs a pod, and a new pod needs a zone of its own: {ends} (X-K8-8)"
            ))
            .fix(
                "set `maxSurge: 0` and `maxUnavailable: 1`, or replace the anti-affinity with a topology spread \
                 constraint over zones",
            ),
    )
}
