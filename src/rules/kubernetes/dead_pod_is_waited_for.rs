//! The ingress connect timeout is too long.
//!
//! # What it finds
//! `proxy-connect-timeout` is above 5 s, in an Ingress annotation or in the ConfigMap of the ingress-nginx controller.
//! The finding is an info unless the timeout is above 10 s.
//!
//! # Why it matters
//! A pod on a lost node does not respond, not even to refuse the connection. Until its endpoint is removed, each request to it
//! waits for the full timeout before nginx tries the next pod. The timeout applies to each try.
//!
//! # Example
//! ```yaml
//! nginx.ingress.kubernetes.io/proxy-connect-timeout: "60"
//! ```
//!
//! # Fix
//! Set 2 to 5 s, or remove the setting to get the default of 5 s. Use `proxy-read-timeout` for slow responses.
//!
//! # Source
//! R-K8-32, F-LB-06: ingress-nginx, annotations.md, "Custom timeouts".

use super::ingress_nginx::{controller_configs, nginx_annotation, parse_seconds};
use super::objects::{Object, int_at, node_at, objects_of_kind};
use crate::document::Node;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8032",
    name: "dead-pod-is-waited-for",
    group: Group::Kubernetes,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_long_connect_timeouts),
};

/// In seconds; the default is long enough.
const DEFAULT_TIMEOUT: i64 = 5;
/// The number of pods tried per request.
const DEFAULT_TRIES: i64 = 3;

fn find_long_connect_timeouts(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for ingress in objects_of_kind(files, "Ingress") {
        let tries = nginx_annotation(ingress, "proxy-next-upstream-tries").and_then(parse_seconds);
        check_timeout(
            files,
            ingress,
            nginx_annotation(ingress, "proxy-connect-timeout"),
            tries,
            findings,
        );
    }
    for config in controller_configs(files) {
        let tries = int_at(config.node, &["data", "proxy-next-upstream-tries"]);
        check_timeout(
            files,
            config,
            node_at(config.node, &["data", "proxy-connect-timeout"]),
            tries,
            findings,
        );
    }
}

fn check_timeout(
    files: &FileSet,
    object: Object<'_>,
    timeout: Option<&Node>,
    tries: Option<i64>,
    findings: &mut Vec<Diagnostic>,
) {
    let Some(node) = timeout else { return };
    let Some(seconds) = parse_seconds(node).filter(|seconds| *seconds > DEFAULT_TIMEOUT) else {
        return;
    };
    let tries = tries.filter(|tries| *tries > 0).unwrap_or(DEFAULT_TRIES);
    let mut found = RULE
        .finding(
            Place::Span(node.span),
            format!(
                "`{}` waits {seconds} s to connect to a lost pod",
                object.name().escape_debug()
            ),
        )
        .identified_by(&[object.name()])
        .worse_if_higher(seconds.unsigned_abs())
        .label(format!("{seconds} s > {DEFAULT_TIMEOUT} s"))
        .because(format!(
            "a request to a lost node waits for the connect timeout on each of {tries} tries: up to {} s (R-K8-32)",
            seconds.saturating_mul(tries)
        ))
        .fix("set a value from 2 to 5, or remove it to get the default of 5");
    if !files.is_complete() && seconds <= 2 * DEFAULT_TIMEOUT {
        lower(&mut found, Level::Info, "the timeout is close to the default");
    }
    findings.push(found);
}
