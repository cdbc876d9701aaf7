//! A workload's selector has a label that changes with each release.
//!
//! # What it finds
//! `app.kubernetes.io/version`, `helm.sh/chart`, `version` or `chart` contains a release number such as `2.0.1`, in a
//! workload's selector or in labels that a Kustomization adds to selectors. The name of a track, such as `v2` or
//! `stable`, is not reported.
//!
//! # Why it matters
//! A selector cannot be changed. The next release, or a rollback, is rejected until you delete the workload.
//!
//! # Example
//! ```yaml
//! kind: Kustomization
//! commonLabels: {app.kubernetes.io/version: 2.0.1}
//! ```
//!
//! # Fix
//! Keep the label out of selectors. In a Kustomization, put it under `labels` with `includeTemplates: true`.
//!
//! # Source
//! Kubernetes documentation, Deployments, "Label selector updates".

use super::objects::{node_at, objects_of_kind, text_at};
use super::workloads::workloads;
use crate::rules::prelude::*;
use crate::scan::kustomize::label_maps;

pub(crate) static RULE: Rule = Rule {
    id: "K8125",
    name: "version-in-the-selector",
    group: Group::Kubernetes,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_versions_in_selectors),
};

fn find_versions_in_selectors(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let lists = objects_of_kind(files, "Kustomization").chain(objects_of_kind(files, "Component"));
    let added = lists.flat_map(|list| label_maps(list, "includeSelectors"));
    let added = added.map(|map| {
        (
            map,
            "move it to an entry of `labels` with `includeTemplates: true` and no `includeSelectors`",
        )
    });
    let written = workloads(files)
        .iter()
        .filter_map(|own| node_at(own.object.node, &["spec", "selector", "matchLabels"]));
    for (labels, fix) in added.chain(written.map(|map| (map, "keep it only in the labels of the template"))) {
        for key in ["app.kubernetes.io/version", "chart", "helm.sh/chart", "version"] {
            let Some(node) = labels
                .get(key)
                .filter(|node| text_at(node, &[]).is_some_and(is_release))
            else {
                continue;
            };
            findings.push(
                RULE.finding(
                    Place::Span(node.span),
                    format!("the label `{key}` puts a version into a selector, which cannot be changed"),
                )
                .label("changes with the next release")
                .because("the API server rejects a workload whose selector has changed")
                .fix(format!("{fix}; a running workload must be replaced once for that")),
            );
        }
    }
}

fn is_release(value: &str) -> bool {
    value
        .as_bytes()
        .windows(3)
        .any(|part| matches!(part, [b'0'..=b'9', b'.', b'0'..=b'9']))
}
