//! A circuit breaker cannot eject any pod.
//!
//! # What it finds
//! `outlierDetection` in a DestinationRule has ⌊pods × `maxEjectionPercent`⌋ < 1. The default is 10 %. The pod count is
//! the minimum of all workloads behind the host's Service. The rule skips single pods, and pods that are not in the
//! files. It also finds `consecutive5xxErrors: 0` without another count of errors. It checks hand-written files; hagen
//! renders a percentage that covers at least one pod.
//!
//! # Why it matters
//! The circuit breaker cannot open, so every failing pod keeps its share of the requests. Some Envoy releases always allow one
//! ejection, but do not rely on that.
//!
//! # Example
//! ```yaml
//! outlierDetection: {consecutive5xxErrors: 5}   # 3 pods × 10 % = 0
//! ```
//!
//! # Fix
//! Set `maxEjectionPercent` to at least 100 / pods, rounded up: 34 for three pods, 50 for two.
//!
//! # Source
//! X-IS-5, F-IS-02: Istio, destination_rule.proto.

use std::cell::LazyCell;
use std::collections::BTreeMap;

use super::mesh::{istio_objects, traffic_policies};
use crate::document::Node;
use crate::rules::prelude::*;
use crate::scan::objects::{Object, int_at, objects_of_kind, text_at};
use crate::scan::services::{Picked, Selector, service_selector};

pub(crate) static RULE: Rule = Rule {
    id: "RT015",
    name: "no-pod-may-be-left-out",
    group: Group::Resilience,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_breakers_that_cannot_eject),
};

/// The default `maxEjectionPercent` (F-IS-02).
const PERCENT: i64 = 10;

fn find_breakers_that_cannot_eject(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let counts = LazyCell::new(|| count_pods(files));
    for object in istio_objects(files, "DestinationRule") {
        let mut host = text_at(object.node, &["spec", "host"]).unwrap_or_default().split('.');
        let service = (
            host.next().unwrap_or_default(),
            host.next().unwrap_or(object.namespace()),
        );
        for policy in traffic_policies(object) {
            let Some(breaker) = policy.node.entry("outlierDetection") else {
                continue;
            };
            findings.extend(check_triggers(object, &breaker.value));
            let Some((pods, place)) = counts.get(&service).cloned() else {
                continue;
            };
            let percent = int_at(&breaker.value, &["maxEjectionPercent"]).unwrap_or(PERCENT);
            if pods < 2 || percent < 0 || pods.saturating_mul(percent) >= 100 {
                continue;
            }
            let written = breaker.value.get("maxEjectionPercent").map(|node| node.span);
            let enough = 100u64.div_ceil(pods.unsigned_abs());
            findings.push(
                RULE.finding(
                    Place::Span(written.unwrap_or(breaker.key_span)),
                    format!("the circuit breaker of `{}` cannot eject any pod", object.name()),
                )
                .label(if written.is_some() {
                    "a percentage of all pods"
                } else {
                    "10 % of all pods by default"
                })
                .also(place, format!("{pods} pods"))
                .because(format!("⌊{pods} × {percent} %⌋ = 0 pods can be ejected (X-IS-5)"))
                .fix(format!("set `maxEjectionPercent: {enough}` or more")),
            );
        }
    }
}

fn check_triggers(object: Object<'_>, breaker: &Node) -> Option<Diagnostic> {
    let mut counts = breaker
        .map()?
        .iter()
        .filter(|entry| entry.key.starts_with("consecutive"));
    let written = breaker.get("consecutive5xxErrors")?;
    counts.all(|entry| int_at(&entry.value, &[]) == Some(0)).then(|| {
        RULE.finding(
            Place::Span(written.span),
            format!("the circuit breaker of `{}` counts no errors", object.name()),
        )
        .label("0 turns the count off")
        .because("no other count is set, so a failing pod is never ejected")
        .fix("set `consecutive5xxErrors: 5`, or set `consecutiveGatewayErrors`")
    })
}

/// The number of pods and a place that sets it, by the name and namespace of their Service.
fn count_pods<'a>(files: &'a View<'_>) -> BTreeMap<(&'a str, &'a str), (i64, Place)> {
    let workloads: BTreeMap<_, _> = files
        .workloads()
        .all
        .iter()
        .map(|own| (own.object.node.span, own))
        .collect();
    let counted = objects_of_kind(files, "Service").filter_map(|service| {
        let selector = Selector::Map(service_selector(service)?);
        let Picked::Pods(pods) = files.cluster().select_pods(service.namespace(), selector) else {
            return None;
        };
        let each = pods
            .iter()
            .map(|pods| workloads.get(&pods.object.node.span)?.min_replicas());
        let each: Vec<_> = each.collect::<Option<_>>()?;
        let count: i64 = each.iter().map(|replicas| replicas.count).sum();
        Some((
            (service.name(), service.namespace()),
            (count, each.first()?.place.clone()),
        ))
    });
    counted.collect()
}
