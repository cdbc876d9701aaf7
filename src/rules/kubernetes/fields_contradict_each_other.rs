//! Kubernetes cannot run an object although each field has the right type.
//!
//! # What it finds
//! - A container requests more than its limit, or has a memory limit in thousandths of a byte (`512m`).
//! - A container mounts a volume that the pod does not have.
//! - A liveness or startup probe has a `successThreshold` above 1.
//! - A rolling update has neither surge nor unavailable pods.
//! - A PodDisruptionBudget has both `minAvailable` and `maxUnavailable`.
//! - The name of an object, namespace, container, volume or port is too long or has a character that its kind forbids.
//!   The rule skips placeholders, including words in capitals, and kinds with free names, such as those of RBAC.
//!
//! # Why it matters
//! A schema does not show these faults. The apply fails or the pods never start, also when a cluster is rebuilt from
//! these files.
//!
//! # Example
//! ```yaml
//! resources: {requests: {memory: 2Gi}, limits: {memory: 1Gi}}
//! ```
//!
//! # Fix
//! Change the field that the finding names.
//!
//! # Source
//! Kubernetes API Reference: ResourceRequirements, VolumeMount, Probe, RollingUpdateDeployment,
//! PodDisruptionBudgetSpec. F-K8-28.

use super::names::invalid_names;
use super::objects::{Object, all_objects, int_at, list_at, node_at, objects_of_kind, text_at};
use super::services::{Pods, is_templated};
use super::workloads::{container_label, doubt_if_patched, object_label, workloads};
use crate::document::Node;
use crate::kubernetes::requests::quantity;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8127",
    name: "fields-contradict-each-other",
    group: Group::Kubernetes,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_contradictions),
};

fn find_contradictions(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let mut report = |object: Object<'_>, keys: &[&str], found: Option<Diagnostic>| {
        if let Some(mut found) = found.filter(|_| !files.workloads().patches.has_file(object.node.span.file)) {
            doubt_if_patched(files, object, keys, &mut found);
            findings.push(found);
        }
    };
    // Validation checks the names in a blueprint.
    for object in all_objects(files).filter(|_| files.is_hand_written()) {
        for name in invalid_names(files, object) {
            let title = format!(
                "{} `{}` has an invalid {}",
                object.kind(),
                object_label(object),
                name.role
            );
            report(
                object,
                &[name.key],
                Some(rejection(name.node, title, &name.form.advice())),
            );
        }
    }
    for pods in files.cluster().all_pods() {
        for container in pods.all_containers() {
            let name = container_label(pods.object, container);
            for resource in ["cpu", "memory", "ephemeral-storage"] {
                report(pods.object, &["resources"], check_limit(&name, container, resource));
            }
            for key in ["livenessProbe", "startupProbe"] {
                let threshold = node_at(container, &[key, "successThreshold"]).filter(|own| int_at(own, &[]) > Some(1));
                let finding = |node| {
                    rejection(
                        node,
                        format!("the `{key}` of `{name}` needs several successes"),
                        "set `successThreshold: 1`",
                    )
                };
                report(pods.object, &[key], threshold.map(finding));
            }
            report(
                pods.object,
                &["volumes", "volumeClaimTemplates"],
                check_mounts(files, &name, pods, container),
            );
        }
    }
    for workload in workloads(files) {
        let zero = |key| {
            workload
                .update_field(key)
                .filter(|node| matches!(text_at(node, &[]), Some("0" | "0%")))
        };
        let title = || {
            format!(
                "a rollout of `{}` may neither add nor stop a pod",
                object_label(workload.object)
            )
        };
        let found = zero("maxUnavailable")
            .and(zero("maxSurge"))
            .map(|node| rejection(node, title(), "set `maxSurge: 1`"));
        report(workload.object, &["strategy"], found);
    }
    for budget in objects_of_kind(files, "PodDisruptionBudget") {
        let keys = ["maxUnavailable", "minAvailable"];
        let [most, least] = keys.map(|key| node_at(budget.node, &["spec", key]).filter(|node| !node.is_null()));
        let title = || {
            format!(
                "PodDisruptionBudget `{}` has both `minAvailable` and `maxUnavailable`",
                object_label(budget)
            )
        };
        report(
            budget,
            &keys,
            most.and(least)
                .map(|node| rejection(node, title(), "keep only `maxUnavailable`")),
        );
    }
}

fn rejection(node: &Node, title: String, fix: &str) -> Diagnostic {
    RULE.finding(Place::Span(node.span), title)
        .because("Kubernetes rejects the object")
        .fix(fix)
}

fn check_limit(name: &str, container: &Node, resource: &str) -> Option<Diagnostic> {
    let limit = node_at(container, &["resources", "limits", resource])?;
    let thousandths = text_at(limit, &[])?
        .strip_suffix('m')
        .and_then(|digits| digits.parse::<u16>().ok());
    if let Some(number) = thousandths.filter(|_| resource == "memory") {
        return Some(
            RULE.finding(
                Place::Span(limit.span),
                format!("the memory limit of `{name}` is in thousandths of a byte"),
            )
            .because("`m` means milli, and no container starts with so little memory")
            .fix(format!("use `{number}Mi`")),
        );
    }
    let request = node_at(container, &["resources", "requests", resource])?;
    (quantity(request)? > quantity(limit)?).then(|| {
        rejection(
            request,
            format!("`{name}` requests more {resource} than its limit"),
            "raise the limit, or lower the request",
        )
        .also(Place::Span(limit.span), "the limit")
    })
}

fn check_mounts(files: &View<'_>, name: &str, pods: &Pods<'_>, container: &Node) -> Option<Diagnostic> {
    let claims = list_at(pods.object.node, &["spec", "volumeClaimTemplates"]).filter_map(|claim| claim.get("metadata"));
    let volumes: Vec<_> = list_at(pods.template, &["spec", "volumes"])
        .chain(claims)
        .map(|own| text_at(own, &["name"]))
        .collect();
    let exists = |wanted: &str| {
        is_templated(wanted)
            || volumes
                .iter()
                .any(|own| own.is_none_or(|own| own == wanted || is_templated(own)))
    };
    let mut mounts = list_at(container, &["volumeMounts"]).filter_map(|mount| mount.get("name"));
    let node = mounts.find(|node| !text_at(node, &[]).is_none_or(exists))?;
    let title = format!(
        "`{name}` mounts the volume `{}`, which its pod does not have",
        text_at(node, &[])?.escape_debug()
    );
    let mut found = rejection(node, title, "add the volume to `volumes`, or correct the name");
    if pods.labels.is_empty() && matches!(pods.object.kind(), "Deployment" | "StatefulSet" | "DaemonSet") {
        files.mark_doubted(&mut found, "a workload without labels may be a patch");
    }
    Some(found)
}
