//! An autoscaler can never add a pod.
//!
//! # What it finds
//! Its minimum equals its maximum, its `scaleUp` has `selectPolicy: Disabled`, or an annotation pauses a KEDA
//! ScaledObject.
//!
//! # Why it matters
//! The workload looks autoscaled, but does not grow at a peak or when it takes over the load of a lost zone or region.
//!
//! # Example
//! ```yaml
//! kind: HorizontalPodAutoscaler
//! spec: {minReplicas: 3, maxReplicas: 3}
//! ```
//!
//! # Fix
//! Raise the maximum or remove the setting. For a fixed size, use `replicas` and no autoscaler.
//!
//! # Source
//! KEDA documentation, ScaledObject specification; Kubernetes API Reference, HPAScalingRules.

use super::objects::{node_at, text_at};
use super::scalers::Scaler;
use super::services::annotation;
use super::workloads::{doubt_if_patched, object_label};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8128",
    name: "autoscaler-cannot-add-pods",
    group: Group::Kubernetes,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_frozen_autoscalers),
};

fn find_frozen_autoscalers(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for scaler in Scaler::find_all(files) {
        let Some((place, label, fix)) = find_obstacle(scaler) else {
            continue;
        };
        let mut found = RULE
            .finding(
                place,
                format!("autoscaler `{}` can never add a pod", object_label(scaler.object)),
            )
            .label(label)
            .because("the existing pods must carry a peak, or the load of a lost zone")
            .fix(fix);
        doubt_if_patched(files, scaler.object, &scaler.bound_keys(), &mut found);
        findings.push(found);
    }
}

/// Returns the setting, its label and the fix.
fn find_obstacle(scaler: Scaler<'_>) -> Option<(Place, &'static str, &'static str)> {
    let paused =
        annotation(scaler.object, "autoscaling.keda.sh/paused").filter(|own| text_at(own, &[]) == Some("true"));
    if let Some(node) = paused.or_else(|| annotation(scaler.object, "autoscaling.keda.sh/paused-replicas")) {
        return Some((Place::Span(node.span), "pauses it", "remove the annotation"));
    }
    let policy = scaler
        .autoscaler_spec()
        .and_then(|spec| node_at(spec, &["behavior", "scaleUp", "selectPolicy"]));
    if let Some(node) = policy.filter(|node| text_at(node, &[]) == Some("Disabled")) {
        return Some((Place::Span(node.span), "forbids scaling up", "remove `selectPolicy`"));
    }
    let ((least, _), (most, place)) = scaler.min_replicas().zip(scaler.max_replicas())?;
    let wakes_up = node_at(scaler.object.node, &["spec", "idleReplicaCount"]).is_some();
    (least == most && !wakes_up).then_some((
        place,
        "the same as the minimum",
        "raise the maximum, or replace the autoscaler with `replicas`",
    ))
}
