//! The autoscaler's CPU target leaves no headroom for the loss of a zone.
//!
//! # What it finds
//! `autoscale.cpu` is above `100 % × (Z − 1) / Z`, where Z is the number of zones in the region. When one zone fails,
//! `(Z − 1) / Z` of the pods carry the same load, and their usage rises to `target × Z / (Z − 1)` of the request. The
//! rule ignores memory, because most memory usage does not follow the load. With `cluster.zonesAssumed`, the finding is
//! an info.
//!
//! In files: a HorizontalPodAutoscaler keeps three or more pods, and its target is so high that the remaining pods
//! would need more CPU than their limit. The rule assumes the usual three zones, so two thirds of the pods remain. Pods
//! without a limit use their node's spare CPU. Without a metric, Kubernetes targets 80 % of the CPU request.
//!
//! KEDA's `cpu` and `memory` triggers count as such metrics.
//!
//! # Why it matters
//! Above 100 % of its request, a pod gets only its node's spare CPU. The autoscaler does not help: it counts pods without metrics
//! as using 0 % and concludes that there are enough. Kubernetes replaces the lost pods only after it evicts them from
//! the unreachable nodes and finds room elsewhere. Every other service needs nodes at the same moment.
//!
//! # Example
//! ```yaml
//! services:
//!   api:
//!     autoscale: {cpu: 70%}   # three zones: 70 % becomes 105 % when one is lost
//! ```
//!
//! # Fix
//! Set the target to at most 66 % with three zones, or 50 % with two. Or raise `replicas.min` and keep idle pods.
//!
//! # Source
//! X-K8-6 (arithmetic); the controller's formula: Kubernetes, Horizontal Pod Autoscaling, algorithm details (F-K8-16).

use super::objects::text_at;
use super::scalers::{Scaler, UtilizationMetric};
use super::workloads::{ManifestWorkload, ZONES, containers, workloads};
use crate::blueprint::units::{Percent, exact_decimal};
use crate::document::Node;
use crate::kubernetes::requests::{ONE, stated_amount};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8012",
    name: "autoscaler-leaves-no-room-for-a-zone",
    group: Group::Kubernetes,
    level: Level::Warning,
    security: false,
    fields: &["services.*.autoscale.cpu", "regions.*.zones"],
    check: Check::Both(find_high_cpu_targets, |view, findings| {
        check_with(PREMISES, find_high_cpu_targets_in_files, view, findings)
    }),
};

const PREMISES: &[Premise] = &[Premise::WorkloadFields(&["resources"])];

/// If a target takes the surviving pods above their ceiling, returns the highest one that does not.
fn lower_target(target: Percent, zones: u64, request: u64, ceiling: u64) -> Option<u64> {
    let most = (100 * ceiling * (zones - 1)).checked_div(request * zones)?;
    (target > Percent::whole(most)).then_some(most.max(1))
}

fn find_high_cpu_targets(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    // The region with the fewest zones loses the largest share; with one zone nothing is left, whatever the target.
    let Some(region) = blueprint.regions.iter().min_by_key(|region| region.spec.zones.len()) else {
        return;
    };
    let zones = region.spec.zones.len() as u64;
    if zones < 2 {
        return;
    }
    for service in blueprint.services.iter().filter(|service| service.on_kubernetes()) {
        let Some(target) = service.spec.autoscale.as_ref().and_then(|autoscale| autoscale.cpu) else {
            continue;
        };
        // A design counts on no spare CPU, so the ceiling is the request.
        let Some(most) = lower_target(target, zones, 1, 1) else {
            continue;
        };
        let at = path!["services", service.name, "autoscale", "cpu"];
        let left = zones - 1;
        let after = format_degraded_load(target, zones);
        let mut finding = RULE
            .finding(
                Place::Value(at.clone()),
                format!(
                    "the loss of one zone takes `{}` to {after} of its CPU request",
                    service.name
                ),
            )
            .identified_by(&[&service.name])
            .worse_if_higher(degraded_load(target, zones))
            .label(format!("{target} with {zones} zones"))
            .also(
                Place::Value(path!["regions", region.name, "zones"]),
                format!("{left} of {zones} are left"),
            )
            .because(format!(
                "the same load on {left} of {zones} pods is {target} × {zones}/{left} = {after} of the request, until \
                 the lost ones are replaced (X-K8-6)"
            ))
            .fix(format!("set the target to {most}% or less"))
            .edit(at, format!("{most}%"));
        if blueprint.assumes_zones() {
            lower(&mut finding, Level::Info, "the number of zones is only assumed");
        }
        findings.push(finding);
    }
}

/// The utilization after the loss of one zone, in tenths of a percent. Rounds up, so that an overload never shows as
/// 100%.
fn degraded_load(target: Percent, zones: u64) -> u64 {
    const TENTH: u64 = 100_000;
    let left = zones.saturating_sub(1).max(1);
    target
        .micro()
        .saturating_mul(zones)
        .div_ceil(left.saturating_mul(TENTH))
}

fn format_degraded_load(target: Percent, zones: u64) -> String {
    format!("{}%", exact_decimal(degraded_load(target, zones), 10))
}

fn find_high_cpu_targets_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for workload in workloads(files) {
        let Some(scaler) = workload.scaler else { continue };
        if workload.min_replicas().is_some_and(|least| least.count >= ZONES) {
            findings.extend(
                scaler
                    .metrics()
                    .into_iter()
                    .filter_map(|metric| check_metric(workload, scaler, metric)),
            );
        }
    }
}

/// Reports a target that pushes the surviving pods above their CPU limit.
fn check_metric(
    workload: &ManifestWorkload<'_>,
    scaler: Scaler<'_>,
    metric: UtilizationMetric<'_>,
) -> Option<Diagnostic> {
    let left = ZONES - 1;
    let target = metric.target.filter(|_| metric.resource == "cpu")?;
    let counted = containers(workload.template).filter(|container| {
        metric
            .container
            .is_none_or(|name| text_at(container, &["name"]) == Some(name))
    });
    let amounts: Option<Vec<(u64, u64)>> = counted.map(cpu_resources).collect();
    let (request, limit) = amounts?
        .into_iter()
        .fold((0, 0), |sum, amount| (sum.0 + amount.0, sum.1 + amount.1));
    let percent = Percent::whole(target.unsigned_abs());
    let most = lower_target(percent, ZONES.unsigned_abs(), request, limit)?;
    let after = format_degraded_load(percent, ZONES.unsigned_abs());
    Some(
        RULE.finding(
            metric.place,
            format!(
                "the loss of one zone takes `{}` to {after} of its CPU request",
                scaler.name.escape_debug()
            ),
        )
        .identified_by(&[scaler.name])
        .worse_if_higher(degraded_load(percent, ZONES.unsigned_abs()))
        .label(if metric.is_default {
            format!("no metric is set; the default is {target}% of the CPU request")
        } else {
            format!("{target}%, assuming {ZONES} zones")
        })
        .also(
            workload.object.place(),
            format!("its limit is {}% of the request", limit * 100 / request),
        )
        .because(format!(
            "the same load on {left} of {ZONES} pods is {target}% × {ZONES}/{left} = {after} of the request, \
             and the limit throttles them until the lost ones are replaced (X-K8-6)"
        ))
        .fix(format!("set the target to {most}% or less, or raise the limit")),
    )
}

/// The CPU that a container requests and its limit, in thousandths of a core; none where it has no limit.
fn cpu_resources(container: &Node) -> Option<(u64, u64)> {
    let amount = |key| u32::try_from(stated_amount(container.get("resources")?, key)? / (ONE / 1000)).ok();
    Some((amount("cpu")?.into(), amount("limits.cpu")?.into()))
}

#[cfg(test)]
mod tests {
    use super::{Percent, format_degraded_load};

    #[test]
    fn overload_is_rounded_up() {
        assert_eq!(format_degraded_load(Percent::whole(70), 3), "105%");
        assert_eq!(format_degraded_load(Percent::whole(67), 3), "100.5%");
        assert_eq!(format_degraded_load("66.67%".parse().unwrap(), 3), "100.1%");
    }
}
