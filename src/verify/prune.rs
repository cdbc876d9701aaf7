//! Drops the parts of a verified file that no check between files reads.
//!
//! A tree takes several times the memory of its text, and all files of a region are read before one is compared. A
//! check that begins to read one of these parts must take it off the list.

use super::tree::Node;
use crate::blueprint::names::EPOCH;
use crate::render::ArtifactKind;

/// Paths of keys. A list on the way stands for each of its items.
type PrunePaths = &'static [&'static [&'static str]];

/// Only the labels of namespaces, Services and workloads select anything or decide a finding.
const LABELS: &[&str] = &["metadata", "labels"];

/// The fields of a pod's `spec` that reference no other object.
const UNUSED_POD_PATHS: PrunePaths = &[
    &["automountServiceAccountToken"],
    &["containers", "lifecycle", "preStop", "sleep"],
    &["containers", "resources"],
    &["containers", "securityContext"],
    &["enableServiceLinks"],
    &["securityContext"],
    &["terminationGracePeriodSeconds"],
    &["tolerations"],
    &["topologySpreadConstraints", "matchLabelKeys"],
    &["topologySpreadConstraints", "maxSkew"],
    &["topologySpreadConstraints", "nodeTaintsPolicy"],
    &["topologySpreadConstraints", "whenUnsatisfiable"],
    &["volumes", "emptyDir"],
];

/// The fields of a kind that reference no other object.
fn unused_paths(kind: &str) -> PrunePaths {
    match kind {
        "ConfigMap" => &[LABELS],
        "Deployment" => &[
            &["spec", "progressDeadlineSeconds"],
            &["spec", "revisionHistoryLimit"],
            &["spec", "strategy"],
            &["spec", "template", "metadata", "annotations"],
        ],
        "HorizontalPodAutoscaler" => &[LABELS, &["spec", "behavior"], &["spec", "metrics"]],
        "NetworkPolicy" => &[LABELS, &["spec", "ingress", "ports"], &["spec", "egress", "ports"]],
        "PodDisruptionBudget" => &[LABELS, &["spec", "unhealthyPodEvictionPolicy"]],
        "PrometheusRule" => &[&["spec"]],
        "Service" => &[&["spec", "ports", "appProtocol"], &["spec", "trafficDistribution"]],
        "ServiceAccount" => &[LABELS, &["automountServiceAccountToken"]],
        "ServiceMonitor" => &[
            LABELS,
            &["spec", "endpoints", "honorLabels"],
            &["spec", "endpoints", "interval"],
            &["spec", "endpoints", "path"],
            &["spec", "endpoints", "relabelings"],
            &["spec", "endpoints", "scrapeTimeout"],
        ],
        _ => &[],
    }
}

/// Reduces the documents of a file to what other files are compared with.
pub(crate) fn prune_documents(kind: ArtifactKind, documents: &mut Vec<Node<'_>>) {
    match kind {
        ArtifactKind::Kubernetes => documents.iter_mut().for_each(prune_object),
        ArtifactKind::Kustomization => {}
        ArtifactKind::PrometheusTests => documents
            .iter_mut()
            .for_each(|document| document.remove_path(&["tests"])),
        _ => documents.clear(),
    }
}

fn prune_object(object: &mut Node<'_>) {
    let kind = object.text_at(&["kind"]).unwrap_or_default();
    let paths = unused_paths(kind);
    if kind == "ConfigMap" {
        object.clear_values("data");
    }
    paths.iter().for_each(|path| object.remove_path(path));
    object.remove_path(&["metadata", "annotations", EPOCH]);
    if object
        .at(&["metadata", "annotations"])
        .is_some_and(|rest| rest.entries().is_empty())
    {
        object.remove_path(&["metadata", "annotations"]);
    }
    if let Some(pod) = object.at_mut(&["spec", "template", "spec"]) {
        prune_pod(pod);
    }
}

fn prune_pod(pod: &mut Node<'_>) {
    UNUSED_POD_PATHS.iter().for_each(|path| pod.remove_path(path));
    for probe in ["livenessProbe", "readinessProbe", "startupProbe"] {
        for key in ["failureThreshold", "periodSeconds", "timeoutSeconds"] {
            pod.remove_path(&["containers", probe, key]);
        }
        pod.remove_path(&["containers", probe, "httpGet", "path"]);
    }
}
