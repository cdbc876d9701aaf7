//! A PodDisruptionBudget allows no eviction and blocks node drains.
//!
//! # What it finds
//! `maxUnavailable` is zero, `minAvailable` is 100 %, or `minAvailable` (rounded up) reaches the minimum number of
//! selected pods. That number comes from `replicas` or the autoscalers' minimum. If the budget selects nothing in the
//! files, or the number is unknown, the rule checks only the first two cases. It also reports a second budget that
//! matches the same pod template.
//!
//! In a blueprint, validation rejects such a budget (BP016). If one Kustomize overlay sets `replicas` to a number, the
//! rule uses that number. It skips other fields that a patch may change. The finding is a warning if a workload has
//! neither `replicas` nor an autoscaler. The finding is also a warning if
//! `maxUnavailable: 0` guards a single pod.
//!
//! It is an info if its workloads are scaled to zero, and a warning if two budgets may get different namespaces, labels
//! or clusters.
//!
//! # Why it matters
//! Cluster upgrades and node autoscalers drain one node at a time. With such a budget the drain never ends. The upgrade stalls,
//! or someone bypasses the budget and deletes all the pods by hand. A pod with two budgets cannot be evicted at all: the API
//! server returns an error.
//!
//! # Example
//! ```yaml
//! spec:
//!   minAvailable: 2   # of a Deployment with two replicas
//!   selector: {matchLabels: {app: api}}
//! ```
//!
//! # Fix
//! Set `maxUnavailable: 1`, and run one pod more than must stay available. Cover each pod with only one budget.
//!
//! # Source
//! F-K8-08, X-K8-10: Kubernetes, Specifying a Disruption Budget; API-initiated Eviction, stuck evictions.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use super::objects::{Object, int_at, may_share_namespace, node_at, objects_of_kind, text_at};
use super::selector::{BySelector, Selector};
use super::workloads::{IntOrPercent, ManifestReplicas, ManifestWorkload, object_label, workloads};
use crate::document::Node;
use crate::rules::prelude::*;
use crate::scan::kustomize::Kustomize;
use crate::scan::overlays::{OverlaySize, overlay_sizes};
use crate::scan::patches::PatchedCount;

pub(crate) static RULE: Rule = Rule {
    id: "K8008",
    name: "budget-blocks-drains",
    group: Group::Kubernetes,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(|view, findings| check_with(PREMISES, find_budgets_that_block_drains, view, findings)),
};

const PREMISES: &[Premise] = &[
    Premise::SeveralObjects,
    Premise::Fields(&["maxUnavailable", "minAvailable", "minReplicas", "selector"]),
];

const FIX: &str = "set `maxUnavailable: 1`, and run one pod more than must stay available";

fn find_budgets_that_block_drains(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let all = workloads(files);
    let budgets: Vec<Object<'_>> = objects_of_kind(files, "PodDisruptionBudget").collect();
    let covering = budgets_by_workload(&budgets, all);
    let patches = scaler_patches(files);
    let mut picked = vec![Vec::new(); budgets.len()];
    for (workload, numbers) in all.iter().zip(&covering) {
        numbers.iter().for_each(|number| picked[*number].push(workload));
    }
    for (budget, picked) in budgets.iter().zip(picked) {
        let Some(mut found) = check_absolute_block(*budget).or_else(|| check_minimum_replicas(files, *budget, &picked))
        else {
            findings.extend(check_overlay_replicas(files, *budget, &picked));
            continue;
        };
        if !picked.is_empty() && picked.iter().all(|own| own.is_stopped()) {
            lower(&mut found, Level::Info, "its workloads run no pods");
        } else if check_absolute_block(*budget).is_none()
            && picked.iter().any(|own| is_raised(files, &patches, *budget, own))
        {
            files.mark_doubted(
                &mut found,
                "a patch raises the minimum of an autoscaler that is not among the files",
            );
        } else if !files.is_complete() && guards_one_pod(*budget, &picked) {
            files.mark_doubted(
                &mut found,
                "Kubernetes documents this budget for a single pod that is moved manually",
            );
        }
        findings.push(found);
    }
    find_overlapping_budgets(files, &budgets, &covering, findings);
}

/// The autoscalers without a target, by their names. They are patches.
fn scaler_patches(files: &FileSet) -> BTreeMap<&str, Vec<Object<'_>>> {
    let mut patches: BTreeMap<&str, Vec<Object<'_>>> = BTreeMap::new();
    for own in objects_of_kind(files, "HorizontalPodAutoscaler")
        .filter(|own| node_at(own.node, &["spec", "scaleTargetRef"]).is_none())
    {
        patches.entry(own.name()).or_default().push(own);
    }
    patches
}

/// Whether a workload has no known autoscaler, and a patch of its name asks for more pods than it has.
fn is_raised(
    files: &View<'_>,
    patches: &BTreeMap<&str, Vec<Object<'_>>>,
    budget: Object<'_>,
    own: &ManifestWorkload<'_>,
) -> bool {
    let raises = |patch: &Object<'_>| {
        may_share_namespace(*patch, budget)
            && !files.places().are_apart(patch.node.span.file, budget.node.span.file)
            && int_at(patch.node, &["spec", "minReplicas"]) > own.min_replicas().map(|least| least.count)
    };
    own.scaler.is_none() && patches.get(own.object.name()).is_some_and(|all| all.iter().any(raises))
}

/// Whether a budget has `maxUnavailable: 0` and covers one pod.
fn guards_one_pod(budget: Object<'_>, picked: &[&ManifestWorkload<'_>]) -> bool {
    node_at(budget.node, &["spec", "maxUnavailable"]).and_then(IntOrPercent::parse) == Some(IntOrPercent::Count(0))
        && matches!(picked, [only] if only.max_replicas().is_some_and(|most| most.count == 1))
}

fn selector_of(budget: Object<'_>) -> Option<&Node> {
    node_at(budget.node, &["spec", "selector"]).filter(|selector| !selector.is_null())
}

/// For each workload, the numbers of the budgets that select its pods.
fn budgets_by_workload(budgets: &[Object<'_>], all: &[ManifestWorkload<'_>]) -> Vec<Vec<usize>> {
    let mut by_namespace: BTreeMap<&str, Vec<(usize, &Node)>> = BTreeMap::new();
    for (number, budget) in budgets.iter().enumerate() {
        by_namespace
            .entry(budget.namespace())
            .or_default()
            .extend(selector_of(*budget).map(|own| (number, own)));
    }
    let indexed = by_namespace.into_iter().map(|(namespace, here)| {
        let selectors: Vec<_> = here
            .iter()
            .map(|(_, selector)| Some(Selector::Labels(selector)))
            .collect();
        (namespace, (BySelector::new(&selectors), here))
    });
    let indexed: BTreeMap<_, _> = indexed.collect();
    let numbers = |workload: &ManifestWorkload<'_>| {
        let Some((index, here)) = indexed.get(workload.object.namespace()) else {
            return Vec::new();
        };
        let near = index.candidates(&workload.labels).into_iter().map(|at| here[at]);
        near.filter(|(_, selector)| workload.is_selected_by(selector))
            .map(|(number, _)| number)
            .collect()
    };
    all.iter().map(numbers).collect()
}

/// Budgets with the same name are one budget in different overlays.
fn find_overlapping_budgets(
    view: &View<'_>,
    budgets: &[Object<'_>],
    covering: &[Vec<usize>],
    findings: &mut Vec<Diagnostic>,
) {
    // Before policy/v1, an empty selector matched no pods.
    let is_current = |budget: &Object<'_>| {
        text_at(budget.node, &["apiVersion"]) == Some("policy/v1") && selector_of(*budget).and_then(Node::map).is_some()
    };
    let scopes = LazyCell::new(|| Kustomize::from_files(view).scoped_files());
    let mut reported: BTreeSet<(&str, &str)> = BTreeSet::new();
    for (workload, numbers) in workloads(view).iter().zip(covering) {
        let mut picking = numbers.iter().map(|number| budgets[*number]).filter(is_current);
        let Some(first) = picking.next() else { continue };
        for second in picking.filter(|second| second.name() != first.name()) {
            if !reported.insert((second.namespace(), second.name())) {
                continue;
            }
            let mut found = RULE
                .finding(
                    second.place(),
                    format!(
                        "two PodDisruptionBudgets select the pods of `{}`",
                        object_label(workload.object)
                    ),
                )
                .label("the second one")
                .also(first.place(), "the first one")
                .also(workload.object.place(), "both select its pods")
                .because(
                    "the API server refuses to evict a pod with more than one PodDisruptionBudget, so the drain of \
                     its node never ends (F-K8-08)",
                )
                .fix("keep one budget, or change the selectors so that they do not overlap");
            let [first_file, other] = [first, second].map(|budget| budget.node.span.file);
            let is_apart = || {
                view.places().are_apart(first_file, other)
                    || scopes
                        .iter()
                        .any(|files| files.contains(&first_file) != files.contains(&other))
            };
            if !view.is_complete() && is_apart() {
                view.mark_doubted(
                    &mut found,
                    "the budgets may get different namespaces, labels or clusters",
                );
            }
            findings.push(found);
        }
    }
}

/// Reports a budget that blocks eviction at any replica count.
fn check_absolute_block(budget: Object<'_>) -> Option<Diagnostic> {
    let written = |key| node_at(budget.node, &["spec", key]).and_then(|node| Some((node, IntOrPercent::parse(node)?)));
    let zero = written("maxUnavailable")
        .filter(|(_, share)| matches!(share, IntOrPercent::Count(0) | IntOrPercent::Percent(0)));
    let all = written("minAvailable").filter(|(_, share)| matches!(share, IntOrPercent::Percent(100..)));
    let (node, label) = zero
        .map(|(node, _)| (node, "no pod may be evicted"))
        .or(all.map(|(node, _)| (node, "all pods must stay available")))?;
    Some(
        RULE.finding(
            Place::Span(node.span),
            format!("PodDisruptionBudget `{}` allows no eviction", object_label(budget)),
        )
        .label(label)
        .because("a node that runs one of its pods can never be drained (X-K8-10)")
        .fix(FIX),
    )
}

/// Reports a budget that blocks eviction at the minimum replica count.
fn check_minimum_replicas(
    files: &View<'_>,
    budget: Object<'_>,
    picked: &[&ManifestWorkload<'_>],
) -> Option<Diagnostic> {
    // `check_overlay_replicas` judges those, each with the budget of its own build.
    if picked
        .iter()
        .any(|own| files.workloads().patches.may_write(own.object, &["replicas"]))
    {
        return None;
    }
    let least: Vec<ManifestReplicas> = picked
        .iter()
        .map(|workload| workload.min_replicas())
        .collect::<Option<_>>()?;
    let mut found = check_min_available(budget, least)?;
    if !files.is_complete()
        && picked
            .iter()
            .any(|own| own.scaler.is_none() && node_at(own.object.node, &["spec", "replicas"]).is_none())
    {
        files.mark_doubted(
            &mut found,
            "without `replicas`, something else may set the number of pods",
        );
    }
    Some(found)
}

/// The same for each overlay that sets the count of the budget's only workload and leaves the budget alone.
fn check_overlay_replicas(view: &View<'_>, budget: Object<'_>, picked: &[&ManifestWorkload<'_>]) -> Vec<Diagnostic> {
    let [workload] = picked else { return Vec::new() };
    let all = view.workloads();
    let places = view.places();
    let keys = ["maxUnavailable", "minAvailable", "selector"];
    if all.patches.is_patched_by_flux(budget, &keys) {
        return Vec::new();
    }
    let writers = all.patches.patching_files(budget, &keys);
    let writers = writers.chain(all.patches.patching_files(workload.object, &["selector"]));
    let patched: BTreeSet<usize> = writers.flat_map(|list| places.builds(list)).collect();
    let mut reported = BTreeSet::new();
    let finding = |sized: OverlaySize<'_>| {
        let PatchedCount { value, span, files } = sized.replicas;
        if value == 0 || patched.contains(&sized.build) || !files.contains(&budget.node.span.file) {
            return None;
        }
        let least = match sized.range {
            Some([(count, place), _]) => ManifestReplicas {
                count,
                place,
                label: "the autoscaler's minimum",
            },
            None => ManifestReplicas {
                count: value,
                place: Place::Span(span),
                label: "the overlay's replica count",
            },
        };
        // Report in the overlay, so that its levels and waivers apply.
        let is_in_overlay = matches!(least.place, Place::Span(own) if !files.contains(&own.file) || own == span);
        let mut found =
            check_min_available(budget, vec![least]).filter(|_| reported.insert((span.file, span.start)))?;
        if is_in_overlay {
            std::mem::swap(&mut found.primary, found.related.first_mut()?);
        }
        Some(found)
    };
    overlay_sizes(all, places, workload)
        .into_iter()
        .filter_map(finding)
        .collect()
}

/// The finding for a budget that requires all of these pods.
fn check_min_available(budget: Object<'_>, least: Vec<ManifestReplicas>) -> Option<Diagnostic> {
    let node = node_at(budget.node, &["spec", "minAvailable"])?;

    let count = least.iter().fold(0i64, |sum, own| sum.saturating_add(own.count));
    let left = IntOrPercent::parse(node)?.ceil_of(count);
    if count == 0 || left < count {
        return None;
    }
    let found = RULE
        .finding(
            Place::Span(node.span),
            format!("PodDisruptionBudget `{}` allows no eviction", object_label(budget)),
        )
        .label(if left == count {
            "all of them must stay available".to_owned()
        } else {
            format!("{left} must stay available")
        })
        .because(format!(
            "{count} healthy − {left} required leaves no pod to evict, so the drain of their nodes never ends \
             (X-K8-10)"
        ))
        .fix(FIX);
    let found = least
        .into_iter()
        .fold(found, |found, own| found.also(own.place, own.label));
    Some(found)
}
