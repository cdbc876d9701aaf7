//! A rollout stops all pods of a service at once.
//!
//! # What it finds
//! A Deployment or Argo Rollout behind a Service or route always runs two or more pods, and its strategy is `Recreate`,
//! or its `maxUnavailable` reaches that number. K8024 covers a single pod.
//!
//! # Why it matters
//! The service is down in every release until a new pod is ready. If the release is broken, it stays down. A
//! PodDisruptionBudget does not limit a rollout.
//!
//! # Example
//! ```yaml
//! kind: Deployment
//! spec: {replicas: 3, strategy: {type: Recreate}}
//! ```
//!
//! # Fix
//! Use a rolling update with `maxUnavailable: 0` and `maxSurge: 1`. If two versions must never run together, waive the
//! finding.
//!
//! # Source
//! Kubernetes documentation, Deployments, "Strategy".

use super::objects::node_at;
use super::traffic::TrafficIndex;
use super::workloads::{doubt_if_patched, object_label, workloads};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8121",
    name: "rollout-stops-all-pods",
    group: Group::Kubernetes,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_rollouts_without_pods),
};

fn find_rollouts_without_pods(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let traffic = TrafficIndex::from_view(files);
    for workload in workloads(files) {
        let Some(least) = workload.min_replicas().filter(|least| least.count >= 2) else {
            continue;
        };
        if workload
            .update_step(least.count)
            .is_none_or(|step| step.unavailable < least.count)
        {
            continue;
        }
        let setting = workload.update_field("maxUnavailable");
        let setting = setting.or_else(|| node_at(workload.object.node, &["spec", "strategy", "type"]));
        let Some((setting, (sender, label))) = setting.zip(traffic.any_traffic(workload)) else {
            continue;
        };
        let title = format!(
            "a rollout of `{}` stops all of its pods at once",
            object_label(workload.object)
        );
        let mut found = RULE
            .finding(Place::Span(setting.span), title)
            .label(format!("all {} pods may stop before a new one is ready", least.count))
            .also(least.place, least.label)
            .also(sender, label)
            .because("no pod serves until the new version is ready, and a broken version leaves none")
            .fix("use a rolling update with `maxUnavailable: 0` and `maxSurge: 1`");
        doubt_if_patched(files, workload.object, &["strategy", "replicas"], &mut found);
        findings.push(found);
    }
}
