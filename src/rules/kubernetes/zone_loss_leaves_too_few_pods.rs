//! The loss of a zone leaves too few pods for the load.
//!
//! # What it finds
//! A service declares `load`, and `⌊min × (Z − 1) / Z⌋ × perPod < base`, where Z is the number of zones in the primary region.
//! Losing the fullest zone removes `⌈min / Z⌉` pods. The rule does not apply without `load` or with a single zone (K8024). TG015
//! covers secondary regions.
//!
//! # Why it matters
//! New pods need nodes in the remaining zones, and everyone requests those at the same moment. Essential capacity must already be
//! running.
//!
//! # Example
//! ```yaml
//! services:
//!   api:
//!     replicas: {min: 3, max: 9}
//!     load: {base: 300/s, perPod: 100/s}   # two pods are left of three: 200/s
//! ```
//!
//! # Fix
//! Set `replicas.min` to at least `⌈n × Z / (Z − 1)⌉`, where n is the number of pods that the load needs.
//!
//! # Source
//! X-K8-6 (arithmetic).

use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8013",
    name: "zone-loss-leaves-too-few-pods",
    group: Group::Kubernetes,
    level: Level::Warning,
    security: false,
    fields: &["services.*.load", "services.*.replicas.min", "regions.*.zones"],
    check: Check::Blueprint(find_too_few_pods_after_zone_loss),
};

fn find_too_few_pods_after_zone_loss(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let zones = blueprint.primary().spec.zones.len() as u64;
    if zones < 2 {
        return;
    }
    for service in blueprint.services.iter().filter(|service| service.on_kubernetes()) {
        let Some(load) = service.spec.load.filter(|load| load.per_pod.per_minute() > 0) else {
            continue;
        };
        let min = u64::from(service.spec.replicas.min);
        let left = min * (zones - 1) / zones;
        if left * load.per_pod.per_minute() >= load.base.per_minute() {
            continue;
        }
        let needed = load.base.per_minute().div_ceil(load.per_pod.per_minute());
        let least = (needed * zones).div_ceil(zones - 1);
        let at = path!["services", service.name];
        let mut finding = RULE
            .finding(
                Place::Value(at.key("replicas").key("min")),
                format!(
                    "the loss of one zone leaves too few pods of `{}` for its load",
                    service.name
                ),
            )
            .worse_if_lower(left)
            .label(format!("{left} of {min} are left with {zones} zones"))
            .also(
                Place::Value(at.key("load")),
                format!("{} needs {needed} pods at {} each", load.base, load.per_pod),
            )
            .also(
                Place::Value(path!["regions", blueprint.primary().name, "zones"]),
                format!("{zones} zones"),
            )
            .because(format!(
                "{min} × {}/{zones}, rounded down, is {left} pods; {left} × {} is less than {} (X-K8-6)",
                zones - 1,
                load.per_pod,
                load.base
            ))
            .fix(format!(
                "set `min: {least}` or more: {needed} × {zones}/{}, rounded up",
                zones - 1
            ));
        if least <= u64::from(service.max()) {
            finding = finding.edit(at.key("replicas").key("min"), least);
        }
        findings.push(finding);
    }
}
