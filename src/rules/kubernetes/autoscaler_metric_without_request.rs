//! An autoscaler scales on a resource that a container does not request.
//!
//! # What it finds
//! A HorizontalPodAutoscaler metric is a percentage of a request (`cpu` by default), and a container of its target has
//! neither a request nor a limit for that resource. A container metric concerns only the named container. A LimitRange
//! default in the namespace and pod-level requests count as requests. Absolute targets (`averageValue`) need no
//! request.
//!
//! hagen cannot see what an admission controller adds. The finding is a warning for a datastore.
//!
//! A field counts as present if a patch sets it in every Kustomize build.
//!
//! KEDA's `cpu` and `memory` triggers count as such metrics.
//!
//! # Why it matters
//! Without a request, the autoscaler cannot compute a percentage and ignores the metric. It adds no pods under load.
//!
//! # Example
//! ```yaml
//! containers:
//!   - name: api
//!     resources: {requests: {cpu: 250m}}
//!   - name: proxy   # no request: the use of the pod is unknown
//! ```
//!
//! # Fix
//! Set `resources.requests` in every container of the pod.
//!
//! # Source
//! F-K8-06: Kubernetes, Horizontal Pod Autoscaling, algorithm details.

use super::objects::{Object, list_at, node_at, objects_of_kind, text_at};
use super::scalers::{Scaler, UtilizationMetric};
use super::volumes::is_store;
use super::workloads::{ManifestWorkload, containers, object_label, unpatched_workloads};
use crate::document::Node;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8011",
    name: "autoscaler-metric-without-request",
    group: Group::Kubernetes,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(|view, findings| check_with(PREMISES, find_metrics_without_requests, view, findings)),
};

const PREMISES: &[Premise] = &[Premise::SeveralObjects, Premise::WholeObject];

fn find_metrics_without_requests(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let limits: Vec<Object<'_>> = objects_of_kind(files, "LimitRange").collect();
    for workload in unpatched_workloads(files, &["resources"]) {
        let Some(scaler) = workload.scaler else {
            continue;
        };
        if scaler.object.namespace() != workload.object.namespace() {
            continue;
        }
        for metric in scaler.metrics() {
            let range = limits.iter().any(|range| {
                range.namespace() == workload.object.namespace() && has_default_request(*range, metric.resource)
            });
            if !range && !has_request(node_at(workload.template, &["spec", "resources"]), metric.resource) {
                check_metric(workload, scaler, &metric, findings);
            }
        }
    }
}

fn check_metric(
    workload: &ManifestWorkload<'_>,
    scaler: Scaler<'_>,
    metric: &UtilizationMetric<'_>,
    findings: &mut Vec<Diagnostic>,
) {
    for container in containers(workload.template) {
        let name = text_at(container, &["name"]).unwrap_or_default();
        let other = metric.container.is_some_and(|wanted| wanted != name);
        if other || has_request(container.get("resources"), metric.resource) {
            continue;
        }
        let resource = metric.resource.escape_debug();
        let place = container
            .get("name")
            .or_else(|| container.get("image"))
            .unwrap_or(container);
        // Extra pods of a data store rarely form a cluster, so the missing request may be protecting it.
        let (level, or) = if is_store(workload) {
            (Level::Warning, ", or remove this datastore's autoscaler")
        } else {
            (RULE.level, "")
        };
        findings.push(
            RULE.finding_as(
                level,
                Place::Span(place.span),
                format!(
                    "`{}` is not scaled by {resource}: a container requests none",
                    object_label(workload.object)
                ),
            )
            .label(format!("no request for {resource}"))
            .also(
                metric.place.clone(),
                if metric.is_default {
                    format!("`{}` sets no metric, so it scales on CPU", object_label(scaler.object))
                } else {
                    "a percentage of the requests".to_owned()
                },
            )
            .because("the autoscaler ignores the metric if any container of the pod has no request (F-K8-06)")
            .fix(format!(
                "set `resources.requests.{resource}` in every container of the pod{or}"
            )),
        );
    }
}

/// Whether a request, or a limit that implies one, names the resource. Assumes so for a block that is not a map.
fn has_request(resources: Option<&Node>, resource: &str) -> bool {
    let Some(resources) = resources.filter(|node| !node.is_null()) else {
        return false;
    };
    let names = |key: &str| match resources.get(key).filter(|node| !node.is_null()) {
        Some(node) => node.map().is_none() || node.get(resource).is_some_and(|amount| !amount.is_null()),
        None => false,
    };
    resources.map().is_none() || names("requests") || names("limits")
}

/// Whether a LimitRange gives containers a request for a resource.
fn has_default_request(range: Object<'_>, resource: &str) -> bool {
    list_at(range.node, &["spec", "limits"])
        .filter(|limit| text_at(limit, &["type"]) == Some("Container"))
        .any(|limit| {
            ["defaultRequest", "default"]
                .into_iter()
                .any(|key| node_at(limit, &[key, resource]).is_some())
        })
}
