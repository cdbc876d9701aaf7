//! Two autoscalers control one workload.
//!
//! # What it finds
//! Two HorizontalPodAutoscalers or KEDA ScaledObjects have the same target. The HorizontalPodAutoscaler that a
//! ScaledObject creates or takes over does not count.
//! It is a warning if a VerticalPodAutoscaler changes the request of a resource whose utilization decides the number of
//! pods.
//!
//! # Why it matters
//! Kubernetes stops scaling pods that two autoscalers select (`AmbiguousSelector`), and KEDA refuses a second
//! autoscaler. A changed request changes the utilization, so a vertical and a horizontal autoscaler undo each other.
//!
//! # Example
//! ```yaml
//! kind: HorizontalPodAutoscaler
//! spec: {scaleTargetRef: {kind: Deployment, name: api}}
//! ---
//! kind: ScaledObject
//! spec: {scaleTargetRef: {name: api}}
//! ```
//!
//! # Fix
//! Keep one autoscaler, and give it all metrics.
//!
//! # Source
//! KEDA documentation, Admission Webhooks.

use std::collections::BTreeMap;

use super::objects::{Object, list_at, objects_of_kind, text_at};
use super::scalers::Scaler;
use super::workloads::{are_together, doubt_if_patched, object_label};
use crate::document::Node;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8122",
    name: "two-autoscalers-one-workload",
    group: Group::Kubernetes,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_competing_autoscalers),
};

fn find_competing_autoscalers(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let mut by_target = BTreeMap::<_, Vec<Scaler<'_>>>::new();
    for second in Scaler::find_all(files) {
        let earlier = by_target
            .entry((second.object.namespace(), second.kind, second.name))
            .or_default();
        let competes = |first: &&Scaler<'_>| {
            first.autoscaler_name() != second.autoscaler_name() && are_together(files, first.object, second.object)
        };
        findings.extend(
            earlier
                .iter()
                .find(competes)
                .map(|first| conflict_finding(files, *first, second)),
        );
        earlier.push(second);
    }
    for vertical in objects_of_kind(files, "VerticalPodAutoscaler") {
        let [kind, name] =
            ["kind", "name"].map(|key| text_at(vertical.node, &["spec", "targetRef", key]).unwrap_or_default());
        let scalers = by_target.get(&(vertical.namespace(), kind, name)).into_iter().flatten();
        let mut metrics = scalers
            .filter(|own| are_together(files, own.object, vertical))
            .flat_map(|own| own.metrics());
        let Some(metric) = metrics.find(|metric| changes_request(vertical, metric.resource)) else {
            continue;
        };
        let title = format!(
            "two autoscalers react to the {} of `{}`",
            metric.resource.escape_debug(),
            name.escape_debug()
        );
        findings.push(
            RULE.finding_as(Level::Warning, vertical.place(), title)
                .label("changes the request")
                .also(metric.place, "a percentage of that request")
                .because("a higher request lowers the utilization, so pods are removed while the load grows")
                .fix("set `updateMode: \"Off\"`, or leave this resource out of `controlledResources`"),
        );
    }
}

fn conflict_finding(files: &View<'_>, first: Scaler<'_>, second: Scaler<'_>) -> Diagnostic {
    // The order of the files must not decide where the finding is.
    let mut pair = [first.object, second.object];
    pair.sort_by_key(|object| (object.kind(), object.name()));
    let mut found = RULE
        .finding(
            pair[1].place(),
            format!("two autoscalers scale `{}`", first.name.escape_debug()),
        )
        .label("the second one")
        .also(
            pair[0].place(),
            format!("{} `{}` has the same target", pair[0].kind(), object_label(pair[0])),
        )
        .because(
            "Kubernetes stops scaling pods that two autoscalers select, and KEDA refuses to add a second autoscaler",
        )
        .fix("keep one autoscaler, and give it the metrics of both");
    let [is_listed, other_is_listed] = pair.map(|object| files.places().is_built(object.node.span.file));
    if is_listed != other_is_listed {
        files.mark_doubted(&mut found, "a Kustomization lists only one of them");
    }
    for object in pair {
        doubt_if_patched(files, object, &["scaleTargetRef"], &mut found);
    }
    found
}

fn changes_request(vertical: Object<'_>, resource: &str) -> bool {
    let controls = |policy: &Node| {
        text_at(policy, &["mode"]) != Some("Off")
            && (policy.get("controlledResources").is_none()
                || list_at(policy, &["controlledResources"]).any(|own| text_at(own, &[]) == Some(resource)))
    };
    let mut policies = list_at(vertical.node, &["spec", "resourcePolicy", "containerPolicies"]).peekable();
    text_at(vertical.node, &["spec", "updatePolicy", "updateMode"]) != Some("Off")
        && (policies.peek().is_none() || policies.any(controls))
}
