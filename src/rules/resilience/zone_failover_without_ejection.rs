//! Zone failover is configured without outlier detection.
//!
//! # What it finds
//! A DestinationRule has `loadBalancer.localityLbSetting` in a `trafficPolicy` without `outlierDetection`. The host's
//! `outlierDetection` also counts for its subsets. The rule skips settings that are disabled or use only `distribute`. It checks
//! hand-written files; hagen renders both fields for every service with two or more pods.
//!
//! # Why it matters
//! Envoy prefers its own zone and uses another only when it ejects failing pods. Without `outlierDetection` it ejects none. Pods
//! that are ready but return only errors keep all requests of their zone.
//!
//! # Example
//! ```yaml
//! trafficPolicy:
//!   loadBalancer:
//!     localityLbSetting: {enabled: true, failoverPriority: [topology.kubernetes.io/zone]}
//! ```
//!
//! # Fix
//! Add `outlierDetection` to the same `trafficPolicy`: `consecutive5xxErrors`, `interval`, `baseEjectionTime`,
//! `maxEjectionPercent`.
//!
//! # Source
//! R-RT-16: Istio, destination_rule.proto.

use super::mesh::{IstioTrafficPolicy, istio_objects, traffic_policies};
use crate::document::node::Entry;
use crate::rules::kubernetes::objects::{node_at, text_at};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "RT016",
    name: "zone-failover-without-ejection",
    group: Group::Resilience,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_failover_without_ejection),
};

fn find_failover_without_ejection(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for object in istio_objects(files, "DestinationRule") {
        for policy in traffic_policies(object) {
            let Some(setting) = locality_failover(policy) else {
                continue;
            };
            if [Some(policy.node), policy.parent]
                .into_iter()
                .flatten()
                .any(|node| node.get("outlierDetection").is_some())
            {
                continue;
            }
            findings.push(
                RULE.finding(
                    Place::Span(setting.key_span),
                    format!("requests to `{}` never leave a zone whose pods fail", object.name()),
                )
                .label("configures zone failover")
                .also(
                    Place::Span(policy.node.span),
                    "no outlierDetection in this trafficPolicy",
                )
                .because(
                    "Envoy uses another zone only when it ejects local pods, and that requires outlierDetection \
                     (R-RT-16)",
                )
                .fix("add `outlierDetection` to the same trafficPolicy"),
            );
        }
    }
}

/// Returns the `localityLbSetting` if it enables failover.
fn locality_failover(policy: IstioTrafficPolicy<'_>) -> Option<&Entry> {
    let setting = node_at(policy.node, &["loadBalancer"])?.entry("localityLbSetting")?;
    let off = text_at(&setting.value, &["enabled"]) == Some("false");
    let has = |key: &str| setting.value.get(key).is_some();
    let shares = has("distribute") && !has("failover") && !has("failoverPriority");
    (!off && !shares).then_some(setting)
}
