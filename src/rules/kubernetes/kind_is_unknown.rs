//! The kind is misspelt or belongs to another API.
//!
//! # What it finds
//! An object of a built-in Kubernetes API whose `kind` has the wrong case (`DEPLOYMENT`), has a typo, or belongs to another API
//! (a Deployment in `v1`).
//!
//! # Why it matters
//! The API server rejects the object with `no matches for kind`. All other rules skip it, because they do not recognise it.
//!
//! # Example
//! ```yaml
//! apiVersion: apps/v1
//! kind: DEPLOYMENT
//! metadata: {name: api}
//! ```
//!
//! # Fix
//! Use the kind and version that the finding names.
//!
//! # Source
//! Kubernetes API Reference; names of kinds are compared letter by letter.

use super::objects::{Object, all_objects, text_at};
use super::services::is_templated;
use super::workloads::object_label;
use crate::diagnostics::nearest;
use crate::kubernetes::versions::{RemovedApi, SERVED, current_version};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8110",
    name: "kind-is-unknown",
    group: Group::Kubernetes,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(|view, findings| check_with(PREMISES, find_unknown_kinds, view, findings)),
};

const PREMISES: &[Premise] = &[Premise::ObjectType];

fn find_unknown_kinds(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    findings.extend(all_objects(files).filter_map(check_kind));
}

fn check_kind(object: Object<'_>) -> Option<Diagnostic> {
    let kind = object.kind();
    let written = text_at(object.node, &["apiVersion"])?;
    let place = |key: &str| object.node.get(key).map(|node| Place::Span(node.span));
    if kind.is_empty() || is_templated(kind) || kind.ends_with("List") || RemovedApi::find(written, kind).is_some() {
        return None;
    }
    let finding = |place: Place, label: String, fix: String| {
        RULE.finding(
            place,
            format!("Kubernetes rejects `{}`: its kind is unknown", object_label(object)),
        )
        .label(label)
        .because("kind and version must match exactly, or the API server returns `no matches for kind`")
        .fix(fix)
    };
    let Some((version, kinds)) = SERVED.iter().find(|(version, _)| *version == written) else {
        let (version, _) = SERVED
            .iter()
            .find(|(version, _)| version.eq_ignore_ascii_case(written))?;
        return Some(finding(
            place("apiVersion")?,
            "wrong case".to_owned(),
            format!("set `apiVersion: {version}`"),
        ));
    };
    if kinds.contains(&kind) {
        return None;
    }
    let same = kinds.iter().copied().find(|known| known.eq_ignore_ascii_case(kind));
    // Other programs also use `apiVersion: v1`, so only a difference in case is conclusive there.
    let near = same.or_else(|| nearest(kind, kinds.iter().copied().filter(|_| *version != "v1")));
    if let Some(home) = current_version(kind).or((kind == "VerticalPodAutoscaler").then_some("autoscaling.k8s.io/v1")) {
        let label = format!("{kind} belongs to `{home}`");
        return Some(finding(
            place("apiVersion")?,
            label,
            format!("set `apiVersion: {home}`"),
        ));
    }
    near.map(|near| (near, place("kind"))).and_then(|(near, place)| {
        Some(finding(
            place?,
            format!("`{written}` has {near}"),
            format!("set `kind: {near}`"),
        ))
    })
}
