//! Pods are killed before the load balancer has drained them.
//!
//! # What it finds
//! An ALB or NLB targets pods (`target-type: ip`), and its `deregistration_delay.timeout_seconds` (default 300 s) exceeds the
//! `terminationGracePeriodSeconds` of the Service's pods. The rule skips node targets and pods that are not in the files. With
//! the default delay the finding is an info, because requests shorter than the grace period finish normally.
//!
//! # Why it matters
//! The load balancer deregisters a pod and keeps its connections open for the delay. If the pod is killed sooner, those
//! connections break in the middle of a response. This happens in every rollout and scale-down.
//!
//! # Example
//! ```yaml
//! kind: Ingress
//! metadata:
//!   annotations: {alb.ingress.kubernetes.io/target-type: ip}   # and 300 s of draining
//! ---
//! kind: Deployment
//! spec: {template: {spec: {terminationGracePeriodSeconds: 30}}}
//! ```
//!
//! # Fix
//! Set `deregistration_delay.timeout_seconds` slightly below the grace period, and keep both above the longest request.
//!
//! # Source
//! R-LB-03, F-LB-02, X-K8-9.

use super::balancers::{attribute_value, target_type};
use super::target_groups::{AwsTargetGroup, find_target_groups};
use crate::document::Node;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "LB003",
    name: "pods-die-before-they-are-drained",
    group: Group::Edge,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_long_deregistration_delays),
};

const ATTRIBUTE: &str = "deregistration_delay.timeout_seconds";
/// In seconds (F-LB-02).
const DEFAULT_DELAY: i64 = 300;

fn find_long_deregistration_delays(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    find_target_groups(files)
        .iter()
        .for_each(|group| check_delay(files, group, findings));
}

fn check_delay(files: &View<'_>, group: &AwsTargetGroup<'_>, findings: &mut Vec<Diagnostic>) {
    let object = group.object;
    let Some(service) = group.service else { return };
    let written = group.setting("target-group-attributes").map(|(node, _)| node);
    if target_type(files, object, service) != Some("ip") {
        return;
    }
    let text = written
        .and_then(Node::scalar)
        .and_then(|scalar| attribute_value(&scalar.text, ATTRIBUTE));
    let Ok(delay) = text.map_or(Ok(DEFAULT_DELAY), str::parse::<i64>) else {
        return;
    };
    let Some(pods) = group
        .pods(files)
        .into_iter()
        .flatten()
        .min_by_key(|pods| pods.grace_period().0)
    else {
        return;
    };
    let (grace, at) = pods.grace_period();
    if delay <= grace {
        return;
    }
    let suffix = if text.is_some() { "" } else { ", the default" };
    let mut found = RULE
        .finding(
            written.map_or_else(|| object.place(), |node| Place::Span(node.span)),
            format!(
                "the pods of `{}` are killed before the load balancer has drained them",
                service.name().escape_debug()
            ),
        )
        .worse_if_higher(delay.unsigned_abs())
        .label(format!("{delay} s{suffix}"))
        .also(
            at.map_or_else(|| pods.object.place(), |node| Place::Span(node.span)),
            format!("killed after {grace} s"),
        )
        .because(format!(
            "{delay} s > {grace} s, so connections break while they are still draining (R-LB-03, X-K8-9)"
        ))
        .fix(format!(
            "set `{ATTRIBUTE}={}` in the target-group-attributes, or raise the pods' grace period",
            grace.saturating_sub(5).max(1)
        ));
    if text.is_none() {
        found.level = Level::Info;
    }
    findings.push(found);
}
