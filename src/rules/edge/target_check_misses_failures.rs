//! A load balancer's health check does not follow the health of its targets.
//!
//! # What it finds
//! The annotations of an ALB or NLB set a health check that
//!
//! - needs more than 120 s to remove a target (interval × unhealthy threshold);
//! - accepts a status of 500 or more;
//! - on an ALB, has a timeout that is not below its interval, which AWS refuses;
//! - on an ALB, requests a path that none of the pods' probes uses, although they have an HTTP readiness probe.
//!
//! # Why it matters
//! A failed target keeps its share of the requests. If the check fails on every target, the load balancer uses all of
//! them, and Route 53 treats the region as unhealthy.
//!
//! # Example
//! ```yaml
//! alb.ingress.kubernetes.io/healthcheck-interval-seconds: "120"
//! ```
//!
//! # Fix
//! Request the readiness path every 10 s, with a timeout of 5 s and an unhealthy threshold of 2.
//!
//! # Source
//! F-LB-01, F-LB-04, F-DN-07, X-LB-1.

use std::collections::BTreeSet;

use super::target_groups::{AwsTargetGroup, find_target_groups};
use crate::document::Node;
use crate::rules::prelude::*;
use crate::scan::objects::text_at;
use crate::scan::services::is_templated;

pub(crate) static RULE: Rule = Rule {
    id: "LB160",
    name: "target-check-misses-failures",
    group: Group::Edge,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_faulty_target_checks),
};

/// In seconds: twice the time that AWS's defaults need (F-LB-01).
const LONGEST_DETECTION: u32 = 120;
/// The annotations with the controller's defaults.
const ALB_INTERVAL: (&str, u32) = ("healthcheck-interval-seconds", 15);
const ALB_THRESHOLD: (&str, u32) = ("unhealthy-threshold-count", 2);
const NLB_INTERVAL: (&str, u32) = ("healthcheck-interval", 10);
const NLB_THRESHOLD: (&str, u32) = ("healthcheck-unhealthy-threshold", 3);

fn find_faulty_target_checks(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    // The Services of an Ingress share its annotations.
    let mut reported = BTreeSet::new();
    for group in &find_target_groups(files) {
        let found = [
            check_detection(group),
            check_codes(group),
            check_timeout(group),
            check_path(files, group),
        ];
        let is_new = |found: &Diagnostic| matches!(found.primary.place, Place::Span(at) if reported.insert(at));
        findings.extend(found.into_iter().flatten().filter(is_new));
    }
}

fn check_finding(group: &AwsTargetGroup<'_>, at: &Node, fault: &str) -> Diagnostic {
    let name = group.object.name().escape_debug();
    RULE.finding(Place::Span(at.span), format!("the load balancer of `{name}` {fault}"))
}

fn check_detection(group: &AwsTargetGroup<'_>) -> Option<Diagnostic> {
    let keys = if group.is_application {
        [ALB_INTERVAL, ALB_THRESHOLD]
    } else {
        [NLB_INTERVAL, NLB_THRESHOLD]
    };
    let [interval, threshold] = keys.map(|(name, default)| group.number_or(name, default));
    let ((interval, interval_at), (threshold, threshold_at)) = interval.zip(threshold)?;
    let seconds = interval.saturating_mul(threshold);
    let at = interval_at.or(threshold_at).filter(|_| seconds > LONGEST_DETECTION)?;
    Some(
        check_finding(group, at, &format!("needs {seconds} s to notice a failed target"))
            .identified_by(&["detection", group.object.name()])
            .worse_if_higher(seconds)
            .label(format!("{threshold} checks, {interval} s apart"))
            .because("the target gets requests for that time, unless Kubernetes removes it first (X-LB-1, X-LB-3)")
            .fix(format!("set `{}` to 10 and `{}` to 2", keys[0].0, keys[1].0)),
    )
}

fn check_codes(group: &AwsTargetGroup<'_>) -> Option<Diagnostic> {
    let (at, codes) = group.setting(if group.is_application {
        "success-codes"
    } else {
        "healthcheck-success-codes"
    })?;
    let why = if group.is_application {
        "an ALB refuses codes above 499, so the target group is not created or updated"
    } else {
        "a target that answers only with errors keeps its share of the requests"
    };
    let accepts_errors = codes
        .split([',', '-'])
        .any(|code| code.trim().parse::<u32>().is_ok_and(|code| code >= 500));
    accepts_errors.then(|| {
        check_finding(group, at, "counts server errors as healthy")
            .because(why)
            .fix("set it to `200-399`")
    })
}

fn check_timeout(group: &AwsTargetGroup<'_>) -> Option<Diagnostic> {
    let (interval, interval_at) = group.number_or(ALB_INTERVAL.0, ALB_INTERVAL.1)?;
    let (timeout, timeout_at) = group.number_or("healthcheck-timeout-seconds", 5)?;
    let at = timeout_at
        .or(interval_at)
        .filter(|_| group.is_application && timeout >= interval)?;
    Some(
        check_finding(group, at, "has a health check that AWS refuses")
            .label(format!("a timeout of {timeout} s, every {interval} s"))
            .because("the interval must be longer than the timeout, so the target group is not created or updated")
            .fix(format!("set `healthcheck-timeout-seconds` below {interval}")),
    )
}

fn check_path(files: &View<'_>, group: &AwsTargetGroup<'_>) -> Option<Diagnostic> {
    let (at, path) = group
        .setting("healthcheck-path")
        .filter(|(_, path)| *path != "/" && !is_templated(path))?;
    let pods = group.pods(files).filter(|_| group.is_application)?;
    let probed = |probe: &'static str| {
        pods.iter()
            .flat_map(|pods| pods.containers())
            .filter_map(move |own| text_at(own, &[probe, "httpGet", "path"]))
    };
    let ready = probed("readinessProbe").next()?.escape_debug();
    // Frameworks serve `/health` beside `/health/ready`.
    let is_alike = |own: &str| own == path || own.starts_with(&format!("{path}/")) || is_templated(own);
    if ["readinessProbe", "livenessProbe", "startupProbe"]
        .into_iter()
        .flat_map(probed)
        .any(is_alike)
    {
        return None;
    }
    let service = group.service?.name().escape_debug();
    let mut finding = check_finding(group, at, &format!("checks a path that no probe of `{service}` uses"))
        .label(format!("the readiness probe requests `{ready}`"))
        .because(
            "if the path does not exist, all targets count as unhealthy and the load balancer sends requests to all \
             of them (F-LB-04)",
        )
        .fix(format!(
            "set `healthcheck-path` to `{ready}`; an annotation on the Service applies to it alone"
        ));
    files.mark_doubted(&mut finding, "the pods may serve both paths");
    Some(finding)
}
