//! The object uses an API version that Kubernetes or its operator has removed.
//!
//! # What it finds
//! An object with an API version that no supported release serves, such as `extensions/v1beta1` or `policy/v1beta1`. The finding
//! names the release that removed it and the replacement.
//! It is a warning if a JSON patch for this kind replaces `/apiVersion`, or if the object was exported from a cluster, which
//! therefore served it. It is also a warning if the newest release in an installer's configuration
//! (`kubernetesVersion: 1.15.4`) serves the version.
//!
//! The rule also knows the versions that Flux 2.7 to 2.9 and External Secrets 0.16 and 0.17 removed. Such a finding is a
//! warning if the files install a release without the version, and otherwise an info. hagen reads the release from
//! Flux's own manifests or a FluxInstance, and from the chart version or the image of External Secrets.
//!
//! # Why it matters
//! The API server rejects the object with `no matches for kind`. A running cluster has already converted it, so you notice only
//! when you rebuild the cluster after a disaster.
//!
//! # Example
//! ```yaml
//! apiVersion: policy/v1beta1
//! kind: PodDisruptionBudget
//! metadata: {name: api}
//! spec: {maxUnavailable: 1}
//! ```
//!
//! # Fix
//! Use the version that the finding names. `kubectl convert -f FILE` converts most objects.
//!
//! # Source
//! Kubernetes, Deprecated API Migration Guide; F-K8-26.

use std::cell::LazyCell;
use std::collections::BTreeMap;

use super::objects::{Object, all_objects, text_at};
use super::workloads::object_label;
use crate::document::Span;
use crate::kubernetes::operator_versions::{AddOn, RemovedOperatorApi};
use crate::kubernetes::versions::RemovedApi;
use crate::rules::level::weigh_by_release;
use crate::rules::prelude::*;
use crate::scan::installed::installed_release;

pub(crate) static RULE: Rule = Rule {
    id: "K8109",
    name: "api-version-is-gone",
    group: Group::Kubernetes,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(|view, findings| check_with(PREMISES, find_removed_api_versions, view, findings)),
};

const PREMISES: &[Premise] = &[Premise::ObjectType];

fn find_removed_api_versions(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let release = LazyCell::new(|| newest_release(files));
    let mut operators = BTreeMap::new();
    for object in all_objects(files) {
        // An object with only metadata is a patch, and its target may be gone as well.
        let is_content =
            |entry: &crate::document::node::Entry| !matches!(&*entry.key, "apiVersion" | "kind" | "metadata");
        let whole = object.node.map().is_some_and(|entries| entries.iter().any(is_content));
        let Some(node) = object.node.get("apiVersion").filter(|_| whole) else {
            continue;
        };
        let version = text_at(object.node, &["apiVersion"]).unwrap_or_default();
        if let Some(gone) = RemovedOperatorApi::find(version, object.kind())
            && files.is_hand_written()
            && !files.workloads().has_patched_version(object)
        {
            let installed = operators
                .entry(gone.operator)
                .or_insert_with(|| installed_release(files, gone.operator));
            findings.push(weigh_by_release(
                operator_finding(object, node.span, &gone),
                gone.since,
                *installed,
            ));
        }
        let Some(gone) = RemovedApi::find(version, object.kind()) else {
            continue;
        };
        let mut found = RULE
            .finding(
                Place::Span(node.span),
                format!(
                    "Kubernetes rejects {} `{}`: its API version was removed",
                    object.kind(),
                    object_label(object)
                ),
            )
            .label(format!("removed in 1.{}", gone.since))
            .because(format!(
                "no release since 1.{} has {} in `{version}`",
                gone.since,
                object.kind()
            ))
            .fix(gone.replacement.map_or_else(
                || gone.note.to_owned(),
                |instead| format!("set `apiVersion: {instead}`{}", gone.note),
            ));
        if files.workloads().has_patched_version(object) {
            files.mark_doubted(&mut found, "a patch may replace the version");
        } else if let Some(minor) = release.filter(|minor| *minor < gone.since) {
            files.mark_doubted(
                &mut found,
                &format!("the files ask for Kubernetes 1.{minor}, which serves this version"),
            );
        } else if text_at(object.node, &["metadata", "uid"]).is_some() {
            files.mark_doubted(
                &mut found,
                "the object was exported from a cluster that served this version",
            );
        }
        findings.push(found);
    }
}

/// A warning at most, because the CRDs may be installed apart from the operator.
fn operator_finding(object: Object<'_>, span: Span, gone: &RemovedOperatorApi) -> Diagnostic {
    let release = format!("{} {}", gone.operator.name(), gone.since);
    let title = format!(
        "{} `{}` has an API version that {release} removed",
        object.kind(),
        object_label(object)
    );
    let tool = if gone.operator == AddOn::Flux {
        "; `flux migrate -f .` rewrites the files"
    } else {
        ""
    };
    RULE.finding_as(Level::Warning, Place::Span(span), title)
        .label(format!("removed in {}", gone.since))
        .because(format!(
            "a cluster that is upgraded or rebuilt with {release} or later rejects the object (F-K8-26)"
        ))
        .fix(format!(
            "set `apiVersion: {}/{}` as soon as the cluster serves it{tool}",
            object.api_group(),
            gone.replacement
        ))
}

/// The minor number of the newest release that the files ask an installer for: kOps, kubeadm, minikube, kind or
/// Kubespray.
fn newest_release(files: &FileSet) -> Option<u32> {
    const KEYS: [&str; 6] = [
        "--kubernetes-version",
        "k8s_version",
        "kindest/node",
        "kube_version",
        "kubernetesVersion",
        "kubernetes_version",
    ];
    let minor = |rest: &str| {
        let number = rest
            .trim_start_matches([' ', ':', '=', '"', '\'', 'v'])
            .strip_prefix("1.")?;
        number.split(|c: char| !c.is_ascii_digit()).next()?.parse().ok()
    };
    let after = |key| {
        let lines = files
            .sources_containing(key)
            .into_iter()
            .flat_map(|(source, _)| source.text.lines());
        lines.filter_map(move |line| Some(line.split('#').next()?.split_once(key)?.1))
    };
    KEYS.into_iter().flat_map(after).filter_map(minor).max()
}
