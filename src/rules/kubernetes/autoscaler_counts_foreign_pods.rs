//! An autoscaler counts pods that belong to another workload.
//!
//! # What it finds
//! A HorizontalPodAutoscaler scales on CPU or memory, and its target's selector also matches the pods of another
//! workload in the namespace. Two workloads with the same name count as one workload in two overlays.
//!
//! KEDA's `cpu` and `memory` triggers count as such metrics.
//!
//! # Why it matters
//! The autoscaler finds pods by selector, not by owner. The other workload's pods distort the average. If one of them has no
//! request, the autoscaler cannot compute an average and does not scale.
//!
//! # Example
//! ```yaml
//! kind: Deployment
//! metadata: {name: portal}
//! spec: {selector: {matchLabels: {app: portal}}}
//! ---
//! kind: StatefulSet
//! metadata: {name: portal-sessions}
//! spec: {template: {metadata: {labels: {app: portal}}}}
//! ```
//!
//! # Fix
//! Give each workload its own label, in its selector and its template. An existing selector is immutable, so change the labels of
//! the other workload.
//!
//! # Source
//! Kubernetes, Horizontal Pod Autoscaling, algorithm details; kubernetes/kubernetes issue 108920.

use super::objects::node_at;
use super::selector::{ByLabel, Selector};
use super::workloads::{object_label, workloads};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8106",
    name: "autoscaler-counts-foreign-pods",
    group: Group::Kubernetes,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(|view, findings| check_with(PREMISES, find_overlapping_autoscaler_selectors, view, findings)),
};

const PREMISES: &[Premise] = &[
    Premise::SeveralObjects,
    Premise::WorkloadFields(&["labels", "selector"]),
];

fn find_overlapping_autoscaler_selectors(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let all: Vec<_> = workloads(files).iter().collect();
    let mut labelled = ByLabel::default();
    all.iter()
        .enumerate()
        .for_each(|(number, workload)| labelled.add(number, &workload.labels));
    for workload in &all {
        let Some(scaler) = workload.scaler.filter(|scaler| !scaler.metrics().is_empty()) else {
            continue;
        };
        let own = workload.object;
        let Some(selector) = node_at(own.node, &["spec", "selector"]).filter(|selector| selector.map().is_some())
        else {
            continue;
        };
        if Selector::Labels(selector).is_empty() {
            continue;
        }
        let near = labelled
            .candidates(Selector::Labels(selector))
            .unwrap_or_else(|| (0..all.len()).collect());
        let foreign = near.into_iter().filter_map(|number| all.get(number)).find(|other| {
            let object = other.object;
            object.namespace() == own.namespace()
                && object.name() != own.name()
                && !std::ptr::eq(other.template, workload.template)
                && other.is_selected_by(selector)
                && !files.places().are_apart(object.node.span.file, own.node.span.file)
        });
        let Some(other) = foreign else { continue };
        findings.push(
            RULE.finding(
                Place::Span(selector.span),
                format!(
                    "the autoscaler of `{}` counts the pods of `{}` as well",
                    object_label(own),
                    object_label(other.object)
                ),
            )
            .label("matches the pods of both")
            .also(other.object.place(), "its pods have these labels, too")
            .also(scaler.object.place(), "measures all pods that the selector matches")
            .because(
                "an autoscaler finds pods by its target's selector; other pods distort the average or make it \
                 impossible to compute",
            )
            .fix(format!(
                "give the pods of `{}` labels that this selector does not match",
                object_label(other.object)
            )),
        );
    }
}
