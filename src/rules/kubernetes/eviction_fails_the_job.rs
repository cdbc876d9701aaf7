//! A node autoscaler may evict a Job that is never retried.
//!
//! # What it finds
//! A Job has `backoffLimit: 0`, and the files have a Karpenter NodePool that consolidates busy nodes, or the Cluster
//! Autoscaler. The pod does not opt out, no PodDisruptionBudget selects it, and no `podFailurePolicy` ignores
//! disruptions. A CronJob runs again, so it is not reported.
//!
//! # Why it matters
//! The eviction counts as a failure. A migration stops halfway, and nothing starts it again.
//!
//! # Example
//! ```yaml
//! kind: Job
//! spec: {backoffLimit: 0}
//! ```
//!
//! # Fix
//! Annotate the pod with `karpenter.sh/do-not-disrupt: "true"` or `cluster-autoscaler.kubernetes.io/safe-to-evict:
//! "false"`. If the work can be repeated, ignore the condition `DisruptionTarget` in `podFailurePolicy`.
//!
//! # Source
//! Karpenter documentation, Disruption; Kubernetes documentation, Jobs, "Pod failure policy".

use std::collections::BTreeSet;

use super::objects::{Object, int_at, list_at, node_at, objects_of_kind, text_at};
use super::selector::Selector;
use super::volumes::image_name;
use super::workloads::{doubt_if_patched, object_label};
use crate::document::Node;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8124",
    name: "eviction-fails-the-job",
    group: Group::Kubernetes,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_evictable_jobs),
};

fn find_evictable_jobs(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let Some((autoscaler, key, value)) = find_node_autoscaler(files) else {
        return;
    };
    let cluster = files.cluster();
    let budgets = objects_of_kind(files, "PodDisruptionBudget").filter_map(|budget| {
        Some(cluster.candidate_pods(
            budget.namespace(),
            Selector::Labels(node_at(budget.node, &["spec", "selector"])?),
        ))
    });
    let guarded: BTreeSet<_> = budgets
        .flatten()
        .map(|pods| std::ptr::from_ref(pods.template))
        .collect();
    for pods in cluster.all_pods().filter(|pods| pods.object.kind() == "Job") {
        let job = pods.object;
        let Some(limit) = node_at(job.node, &["spec", "backoffLimit"]) else {
            continue;
        };
        if int_at(limit, &[]) != Some(0)
            || text_at(pods.template, &["metadata", "annotations", key]) == Some(value)
            || guarded.contains(&std::ptr::from_ref(pods.template))
            || list_at(job.node, &["spec", "podFailurePolicy", "rules"]).any(ignores_disruptions)
        {
            continue;
        }
        let mut found = RULE
            .finding(
                Place::Span(limit.span),
                format!("an eviction fails the Job `{}` halfway", object_label(job)),
            )
            .label("no retries")
            .also(autoscaler.place(), "evicts running pods to consolidate nodes")
            .because("an evicted pod counts as a failure of the Job")
            .fix(format!("annotate the pod template with `{key}: \"{value}\"`"));
        doubt_if_patched(
            files,
            job,
            &["annotations", "backoffLimit", "podFailurePolicy"],
            &mut found,
        );
        findings.push(found);
    }
}

/// Returns the autoscaler, and the key and value of the annotation that opts out.
fn find_node_autoscaler<'v>(files: &'v View<'_>) -> Option<(Object<'v>, &'static str, &'static str)> {
    let pool = objects_of_kind(files, "NodePool").find(|pool| {
        let setting = |key| text_at(pool.node, &["spec", "disruption", key]);
        pool.api_group() == "karpenter.sh"
            && setting("consolidationPolicy") != Some("WhenEmpty")
            && setting("consolidateAfter") != Some("Never")
    });
    pool.map(|pool| (pool, "karpenter.sh/do-not-disrupt", "true"))
        .or_else(|| {
            let pods = files
                .cluster()
                .all_pods()
                .find(|pods| pods.containers().any(|own| image_name(own) == "cluster-autoscaler"))?;
            Some((pods.object, "cluster-autoscaler.kubernetes.io/safe-to-evict", "false"))
        })
}

fn ignores_disruptions(rule: &Node) -> bool {
    text_at(rule, &["action"]) == Some("Ignore")
        && list_at(rule, &["onPodConditions"]).any(|own| text_at(own, &["type"]) == Some("DisruptionTarget"))
}
