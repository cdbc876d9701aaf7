//! A pod on a lost node is replaced too late for the RTO.
//!
//! # What it finds
//! `toleration` is set, and detection + toleration + startup exceeds the RTO for node loss. Detection takes 40 s or 50
//! s, depending on the Kubernetes version, plus the monitor period of 5 s. Startup takes `start`, by default 30 s.
//!
//! The rule skips services without an RTO. If you omit `toleration`, hagen derives a value that fits. An RTO that even
//! a zero toleration misses is left to the assessment.
//!
//! In files: a Deployment tolerates an unreachable or unready node for longer than the default of 300 s, or forever.
//!
//! # Why it matters
//! Kubernetes creates the replacement only when the toleration expires. Traffic moves to the other pods sooner, but the capacity
//! is missing until then.
//!
//! # Example
//! ```yaml
//! objectives: {rto: 5m}
//! services:
//!   api:
//!     toleration: 300s   # Kubernetes' own default: 55 s + 300 s + 30 s
//! ```
//!
//! # Fix
//! Remove `toleration`, or shorten it to fit the RTO.
//!
//! # Source
//! X-K8-5, F-K8-01, F-K8-02: Kubernetes, Nodes; Taints and Tolerations.

use super::objects::{int_at, list_at, number_at_or, text_at};
use super::workloads::{object_label, workloads};
use crate::blueprint::raw::Scenario;
use crate::blueprint::service::{START, node_detection_time};
use crate::blueprint::units::Duration;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8022",
    name: "bound-to-a-lost-node",
    group: Group::Kubernetes,
    level: Level::Warning,
    security: false,
    fields: &[
        "services.*.toleration",
        "services.*.start",
        "objectives.scenarios",
        "platform.kubernetes.version",
    ],
    check: Check::Both(find_long_tolerations, find_long_tolerations_in_files),
};

fn find_long_tolerations(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let kubernetes = &blueprint.spec.platform.kubernetes;
    let detection = node_detection_time(kubernetes.minor());
    for service in blueprint.services.iter().filter(|service| service.on_kubernetes()) {
        let Some(toleration) = service.spec.toleration.filter(|toleration| toleration.secs() > 0) else {
            continue;
        };
        let targets = blueprint.targets(
            &service.spec.objectives,
            service.spec.tier.as_ref(),
            Some(Scenario::NodeLoss),
        );
        let Some(rto) = targets.rto else { continue };
        let start = service.spec.start.unwrap_or(START);
        let sum = Duration::from_millis(
            detection
                .millis()
                .saturating_add(toleration.millis())
                .saturating_add(start.millis()),
        );
        if sum <= rto {
            continue;
        }
        let left = Duration::from_secs(rto.millis().saturating_sub(detection.millis() + start.millis()) / 1000);
        let at = path!["services", service.name, "toleration"];
        findings.push(
            RULE.finding(
                Place::Value(at.clone()),
                format!(
                    "replacing a pod of `{}` after a node loss takes longer than the RTO of {rto:#}",
                    service.name
                ),
            )
            .identified_by(&[&service.name])
            .worse_if_higher(toleration)
            .worse_if_lower(rto)
            .label(format!("{toleration:#} until it is replaced"))
            .also(
                Place::Value(path!["platform", "kubernetes", "version"]),
                format!("{detection:#} until the loss is detected"),
            )
            .because(format!(
                "{detection:#} to detect the loss + {toleration:#} + {start:#} to start = {sum:#} > {rto:#} (X-K8-5)"
            ))
            .fix(if left.secs() > 0 {
                format!("remove `toleration`, or set it to `{left}` or less")
            } else {
                "remove `toleration`; hagen then derives `0s`, because the RTO leaves no time".to_owned()
            })
            .edit(at, left.min(Duration::from_secs(60))),
        );
    }
}

/// The toleration that Kubernetes gives to a pod without one, in seconds.
const DEFAULT_SECS: i64 = 300;

fn find_long_tolerations_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for workload in workloads(files).iter().filter(|own| own.uses_replica_sets()) {
        let too_long = list_at(workload.template, &["spec", "tolerations"]).find(|toleration| {
            let covers_loss = match text_at(toleration, &["key"]) {
                None | Some("") => text_at(toleration, &["operator"]) == Some("Exists"),
                Some(key) => matches!(key, "node.kubernetes.io/unreachable" | "node.kubernetes.io/not-ready"),
            };
            covers_loss
                && matches!(text_at(toleration, &["effect"]), None | Some("" | "NoExecute"))
                && number_at_or(toleration, &["tolerationSeconds"], i64::MAX) > Some(DEFAULT_SECS)
        });
        let Some(toleration) = too_long else { continue };
        let seconds = toleration.get("tolerationSeconds");
        let limit = int_at(toleration, &["tolerationSeconds"]);
        let limit = limit.map_or(Amount::Unbounded, |limit| limit.unsigned_abs().into());
        findings.push(
            RULE.finding(
                Place::Span(seconds.unwrap_or(toleration).span),
                format!("pods of `{}` stay bound to a lost node", object_label(workload.object)),
            )
            .worse_if_higher(limit)
            .label(if seconds.is_some() {
                "longer than the default of 300 s"
            } else {
                "no time limit"
            })
            .because("a pod is replaced only when it no longer tolerates the taint of its lost node (X-K8-5)")
            .fix(
                "tolerate only named taints, and tolerate the taints of a lost node with `tolerationSeconds: 60` or \
                 less",
            ),
        );
    }
}
