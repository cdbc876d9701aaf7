//! A node drain may evict all pods of a service at once.
//!
//! # What it finds
//! A service's `disruption` reaches its minimum pod count in a region, so its PodDisruptionBudget protects nothing.
//! K8024 covers services with a single pod.
//!
//! In files: a Deployment or StatefulSet always runs two or more pods (by `replicas` or its autoscaler's minimum), and
//! no PodDisruptionBudget in its namespace selects it. Or its budget has a `minAvailable` of zero, or a
//! `maxUnavailable` that, rounded up, reaches the minimum number of selected pods. Labels that only a running cluster
//! sets, such as a database role, are assumed to match.
//!
//! The finding is an info if the workload is not a datastore and has neither probes nor resources: add those first
//! (K8103, K8104). The output of `kubectl get all` is skipped, because it never lists budgets.
//!
//! A missing budget is reported for StatefulSets and for workloads behind a Service or route. A budget for etcd,
//! ZooKeeper, Consul or Sentinel must keep a majority.
//!
//! A workload whose number of pods a Kustomize patch sets is checked with `--build`.
//!
//! # Why it matters
//! Cluster upgrades drain one node after another, and node autoscalers drain nodes to scale down. The budget makes them wait for
//! one pod's replacement before they evict the next.
//!
//! # Example
//! ```yaml
//! services:
//!   api:
//!     replicas: {min: 3, max: 9}
//!     disruption: 3   # all that always run
//! ```
//!
//! # Fix
//! Set `disruption: 1`, or remove the field. A service with many pods may allow more if the remaining pods can carry the load.
//!
//! # Source
//! F-K8-08, X-K8-10: Kubernetes, Specifying a Disruption Budget.

use std::collections::BTreeSet;

use super::objects::{Object, command_words, node_at, objects_of_kind};
use super::selector::{ByLabel, BySelector, Selector};
use super::traffic::TrafficIndex;
use super::volumes::{image_name, may_be_a_store};
use super::workloads::{IntOrPercent, ManifestWorkload, containers, may_share_namespace, object_label, workloads};
use crate::document::Node;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8007",
    name: "drain-takes-all-pods",
    group: Group::Kubernetes,
    level: Level::Warning,
    security: false,
    fields: &["services.*.disruption", "services.*.replicas.min", "regions.*.warm"],
    check: Check::Both(find_unprotected_pods, |view, findings| {
        check_with(PREMISES, find_unprotected_pods_in_files, view, findings)
    }),
};

const PREMISES: &[Premise] = &[Premise::WholeObject];

/// The evictions that a disruption budget allows.
#[derive(PartialEq)]
enum DrainLoss {
    Quorum,
    AllPods,
}

fn drain_loss(pods: i64, evictable: i64, needs_majority: bool) -> Option<DrainLoss> {
    if evictable >= pods {
        return (pods >= 2).then_some(DrainLoss::AllPods);
    }
    (needs_majority && pods >= 3 && 2 * (pods - evictable) <= pods).then_some(DrainLoss::Quorum)
}

fn find_unprotected_pods(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for service in blueprint.services.iter().filter(|service| service.on_kubernetes()) {
        let pods = blueprint
            .regions
            .iter()
            .map(|region| (service.replicas(region).0, region));
        let Some((least, region)) = pods.filter(|(pods, _)| *pods >= 2).min_by_key(|(pods, _)| *pods) else {
            continue;
        };
        let disruption = service.spec.disruption;
        let at = path!["services", service.name];
        if drain_loss(least.into(), disruption.into(), false).is_none() {
            continue;
        }
        let place = Place::Value(at.key("disruption"));
        findings.push(
            RULE.finding(
                place,
                format!("a node drain may evict all pods of `{}` at once", service.name),
            )
            .label(format!("{disruption} may be evicted at once"))
            .also(
                Place::Value(at.key("replicas").key("min")),
                format!("{least} always run in {}", region.name),
            )
            .because(format!(
                "the budget allows healthy − (pods − maxUnavailable) = {least} − max(0, {least} − {disruption}) = \
                 {least} evictions at once (X-K8-10)"
            ))
            .fix("set `disruption: 1`")
            .edit(at.key("disruption"), 1),
        );
    }
}

fn find_unprotected_pods_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let budgets: Vec<Object<'_>> = objects_of_kind(files, "PodDisruptionBudget").collect();
    let selectors: Vec<_> = budgets
        .iter()
        .map(|budget| budget_selector(*budget).map(Selector::Labels))
        .collect();
    let selecting = BySelector::new(&selectors);
    let all = workloads(files);
    let traffic = TrafficIndex::from_view(files);
    let mut labelled = ByLabel::default();
    all.iter()
        .enumerate()
        .for_each(|(number, workload)| labelled.add(number, &workload.labels));
    findings.extend(
        budgets
            .iter()
            .filter_map(|budget| check_permissive_budget(*budget, all, &labelled)),
    );
    // Only a listing of what runs has pods that a controller owns.
    let owned = files
        .objects("Pod")
        .filter(|pod| node_at(pod, &["metadata", "ownerReferences"]).is_some());
    let listings: BTreeSet<u32> = owned.map(|pod| pod.span.file).collect();
    for workload in all
        .iter()
        .filter(|workload| !listings.contains(&workload.object.node.span.file))
    {
        let Some(least) = workload.min_replicas().filter(|least| least.count >= 2) else {
            continue;
        };
        let matters = || workload.object.kind() == "StatefulSet" || traffic.any_traffic(workload).is_some();
        if !matters() {
            continue;
        }
        let mut near = selecting
            .candidates(&workload.labels)
            .into_iter()
            .filter_map(|number| budgets.get(number));
        if near.any(|budget| may_cover(*budget, workload)) {
            continue;
        }
        let mut found = RULE
            .finding_as(
                if workload.is_bare() && !may_be_a_store(workload) {
                    Level::Info
                } else {
                    RULE.level
                },
                workload.object.place(),
                format!(
                    "a node drain may evict all pods of `{}` at once",
                    object_label(workload.object)
                ),
            )
            .label("no PodDisruptionBudget selects its pods")
            .also(least.place, least.label)
            .because("without a budget, Kubernetes allows every eviction, even when the other pods are down (F-K8-08)")
            .fix("add a PodDisruptionBudget with `maxUnavailable: 1` that selects the labels of its template");
        if workload.separating_rules().any(|rule| rule.is_exclusive()) {
            found = found
                .because("each pod has its own node, but the next drain does not wait for a replacement (F-K8-08)");
        }
        findings.push(found);
    }
}

/// Reports a budget that allows all its pods to be evicted at once.
fn check_permissive_budget(
    budget: Object<'_>,
    all: &[ManifestWorkload<'_>],
    labelled: &ByLabel<'_>,
) -> Option<Diagnostic> {
    let selector = budget_selector(budget).filter(|selector| selector.map().is_some())?;
    let written = |key| node_at(budget.node, &["spec", key]).and_then(|node| Some((node, IntOrPercent::parse(node)?)));
    let may_go = written("maxUnavailable");
    let must_stay = written("minAvailable");
    let (node, share) = may_go.or(must_stay)?;
    let mut count = 0i64;
    let mut picked = Vec::new();
    let mut votes = true;
    let near = labelled
        .candidates(Selector::Labels(selector))
        .unwrap_or_else(|| (0..all.len()).collect());
    let here = near.into_iter().filter_map(|number| all.get(number));
    let here = here.filter(|workload| workload.object.namespace() == budget.namespace());
    for workload in here.filter(|workload| workload.is_selected_by(selector)) {
        let least = workload.min_replicas()?;
        count = count.saturating_add(least.count);
        picked.push(least);
        votes &= containers(workload.template).any(needs_a_majority);
    }
    let gone = if may_go.is_some() {
        share.ceil_of(count)
    } else {
        count.saturating_sub(share.ceil_of(count))
    };
    if drain_loss(count, gone, votes)? == DrainLoss::Quorum {
        return Some(
            RULE.finding(
                Place::Span(node.span),
                format!(
                    "PodDisruptionBudget `{}` lets node drains break the quorum",
                    object_label(budget)
                ),
            )
            .label(format!("{gone} of {count} may be evicted at once"))
            .because("the remaining pods are not a majority (X-K8-10)")
            .fix("set `maxUnavailable: 1`"),
        );
    }
    let mut found = RULE
        .finding(
            Place::Span(node.span),
            format!(
                "PodDisruptionBudget `{}` lets a node drain evict all pods at once",
                object_label(budget)
            ),
        )
        .label(if may_go.is_some() {
            format!("{gone} may be evicted at once")
        } else {
            "no pod has to stay available".to_owned()
        });
    for least in picked {
        found = found.also(least.place, least.label);
    }
    let sum = if may_go.is_some() {
        format!("{count} − max(0, {count} − {gone})")
    } else {
        format!("{count} − 0")
    };
    Some(
        found
            .because(format!(
                "the budget allows healthy − desired = {sum} = {count} evictions at once (X-K8-10)"
            ))
            .fix("set `maxUnavailable: 1`"),
    )
}

/// Whether a budget may select a workload's pods, allowing for labels added at run time.
fn may_cover(budget: Object<'_>, workload: &ManifestWorkload<'_>) -> bool {
    let fits = |selector| Selector::Labels(selector).may_match(&workload.labels);
    may_share_namespace(budget, workload.object) && budget_selector(budget).is_some_and(fits)
}

fn budget_selector(budget: Object<'_>) -> Option<&Node> {
    node_at(budget.node, &["spec", "selector"]).filter(|selector| !selector.is_null())
}

fn needs_a_majority(container: &Node) -> bool {
    matches!(
        image_name(container),
        "consul" | "etcd" | "redis-sentinel" | "zookeeper"
    ) || command_words(container).any(|(_, word)| matches!(word, "--sentinel" | "redis-sentinel" | "valkey-sentinel"))
}
