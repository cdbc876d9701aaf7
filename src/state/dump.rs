//! Splits a text into objects of Kubernetes, and refuses one that is cut off.

use rayon::prelude::*;
use serde::de::IgnoredAny;
use serde_json::Value;

use crate::diagnostics::{Place, SyntaxKind};
use crate::document::json::JsonSlice;
use crate::document::stream::{PartKind, split_stream};
use crate::document::yaml;
use crate::document::{Node, Source, Span, plain};
use crate::kubernetes::lists::{has_object_shape, item_defaults, unpack_list, with_defaults};
use crate::kubernetes::tree::ObjectTree;
use crate::state::SourceError;

pub(super) const OWN_VERSION: &str = "hagen.dev/v1";
pub(super) const SUPPORTED_SOURCES: &str = "name the output of `kubectl get … -o yaml`, `helm template` or \
    `terraform show -json`, or a directory of manifests";
const CUT_OFF: &str = "check whether the file is truncated, and write it again";

/// An object of Kubernetes.
pub(crate) struct SourceObject {
    pub value: Value,
    pub span: Span,
    /// The same with positions. Generated objects have none: they fill most of a dump, and nobody edits them.
    pub tree: Option<Node>,
}

/// Builds the tree of an object, which for JSON is another pass.
pub(super) type LazyTree<'a> = Box<dyn FnOnce() -> Node + 'a>;

impl SourceObject {
    pub(super) fn has_pod_template(&self) -> bool {
        let spec = &self.value["spec"];
        spec["template"]["spec"]["containers"].is_array() || spec["jobTemplate"].is_object()
    }

    /// Drops what no import reads.
    pub(super) fn for_import(mut value: Value, span: Span, tree: LazyTree<'_>) -> Self {
        let is_owned = value["metadata"]["ownerReferences"][0].is_object();
        let (is_generated, is_history) = match value["kind"].as_str().unwrap_or_default() {
            "Event" | "ControllerRevision" | "CustomResourceDefinition" => (true, true),
            "ReplicaSet" => (is_owned, is_owned && value["spec"]["replicas"] == 0),
            "Pod" | "EndpointSlice" => (is_owned, false),
            _ => (false, false),
        };
        if let Some(fields) = value.as_object_mut().filter(|_| is_history) {
            fields.retain(|key, _| ["apiVersion", "kind", "metadata"].contains(&key.as_str()));
        }
        for (parent, key) in [
            ("/metadata", "managedFields"),
            (
                "/metadata/annotations",
                "kubectl.kubernetes.io/last-applied-configuration",
            ),
            // Argo adds it to the Services of a Rollout, whose template lacks it.
            ("/spec/selector", "rollouts-pod-template-hash"),
        ] {
            value
                .pointer_mut(parent)
                .and_then(Value::as_object_mut)
                .and_then(|fields| fields.shift_remove(key));
        }
        Self {
            value,
            span,
            tree: (!is_generated).then(tree),
        }
    }
}

fn error_at(source: &Source, span: Span, why: &str, hint: &str) -> SourceError {
    SourceError::new(
        &source.name,
        format!("line {}: {why}", source.position(span.start).line),
        hint,
    )
}

fn check_object(source: &Source, value: &Value, span: Span) -> Result<(), SourceError> {
    let (why, hint) = match (value["apiVersion"].as_str(), value["kind"].as_str()) {
        (Some(OWN_VERSION), _) => (
            "this is one of hagen's own files",
            "pass an overlay with `--overlay`, and a blueprint without `--from`",
        ),
        (None, None) if value["manifest"].is_string() => ("this is a Helm release", "pass its field `manifest`"),
        (None, None) => ("this is not a Kubernetes object", SUPPORTED_SOURCES),
        // kubectl writes the kind of a list after its items.
        (Some(_), None) => (
            "the object or list that begins here has no `kind`, so it may be cut off",
            CUT_OFF,
        ),
        (None, Some(_)) => ("the object that begins here has no `apiVersion`", CUT_OFF),
        (Some("v1"), Some("Status")) => ("this is an error of the API server", "fix its cause, and dump again"),
        _ if value["metadata"]["continue"]
            .as_str()
            .is_some_and(|token| !token.is_empty()) =>
        {
            (
                "this is only the first page of a list",
                "dump with `kubectl get`, which fetches all pages",
            )
        }
        _ => return Ok(()),
    };
    Err(error_at(source, span, why, hint))
}

/// The objects of a text, and the doubts about them. `keep` gets each at once, so that a large dump is never held whole.
pub(super) fn read_objects<T: Send>(
    source: &Source,
    file: u32,
    keep: fn(Value, Span, LazyTree<'_>) -> T,
) -> Result<(Vec<T>, Vec<SourceError>), SourceError> {
    let parts = split_stream(&source.text);
    let mut objects = Vec::new();
    if parts.iter().all(|part| part.kind == PartKind::Json) {
        for part in parts {
            objects.extend(read_json(
                source,
                JsonSlice::within(&source.text, part.range, file),
                keep,
            )?);
        }
        return Ok((objects, Vec::new()));
    }
    let (documents, gaps) = read_documents(source, file)?;
    for document in documents.into_iter().filter(Node::is_set) {
        if !document.text("metadata.continue").is_empty() {
            check_object(source, &plain::json(&document), document.span)?;
        }
        for tree in unpack_list(document) {
            let value = plain::json(&tree);
            check_object(source, &value, tree.span)?;
            objects.push(keep(value, tree.span, Box::new(|| tree)));
        }
    }
    Ok((objects, gaps))
}

/// Reads the items of a list in parallel, and builds only the trees that are kept.
fn read_json<T: Send>(
    source: &Source,
    slice: JsonSlice<'_>,
    keep: fn(Value, Span, LazyTree<'_>) -> T,
) -> Result<Vec<T>, SourceError> {
    let members = slice.members();
    let head = Value::from_iter(["apiVersion", "kind", "metadata"].map(|key| (key, members.get(key).parse::<Value>())));
    let defaults = item_defaults(&head).unwrap_or_default();
    let items = if slice.is_list() {
        slice.items().collect()
    } else if item_defaults(&head).is_some() {
        check_object(source, &head, slice.span)?;
        members.get("items").items().collect()
    } else {
        vec![slice]
    };
    let read_item = |item: JsonSlice<'_>| {
        let mut value: Value = item.parse().unwrap_or_default();
        for (key, text) in &defaults {
            value
                .as_object_mut()
                .map(|fields| fields.entry(*key).or_insert_with(|| (*text).into()));
        }
        check_object(source, &value, item.span)?;
        if item_defaults(&value).is_some() && value["items"].is_array() {
            return read_json(source, item, keep);
        }
        Ok(vec![keep(
            value,
            item.span,
            Box::new(|| with_defaults(item.to_tree(), &defaults)),
        )])
    };
    // In order, so that the first error is reported.
    let read: Vec<_> = items.into_par_iter().map(read_item).collect();
    Ok(read
        .into_iter()
        .collect::<Result<Vec<_>, _>>()?
        .into_iter()
        .flatten()
        .collect())
}

/// The documents of a text, and the doubts about them.
pub(super) fn read_documents(source: &Source, file: u32) -> Result<(Vec<Node>, Vec<SourceError>), SourceError> {
    let parsed = yaml::parse_foreign(source, file);
    let mut gaps = Vec::new();
    for problem in &parsed.problems {
        let span = if let Place::Span(span) = problem.primary.place {
            span
        } else {
            Span::default()
        };
        let error = |hint: &str| error_at(source, span, &problem.title, hint);
        let fix = problem.fix.as_deref().unwrap_or("correct this line");
        match problem.syntax.as_ref() {
            // Many charts repeat a label.
            Some(SyntaxKind::DuplicateKey { same_value: true }) => {}
            Some(SyntaxKind::DuplicateKey { .. }) if source.position(span.start).column > 1 => {
                gaps.push(error(
                    "hagen took the last value, as kubectl does, so remove the wrong one",
                ));
            }
            Some(SyntaxKind::DuplicateKey { .. }) => return Err(error("add a line `---` between two objects")),
            _ => {
                let other = || error(&format!("{fix}; the file may also be truncated, or a template"));
                return Err(find_json_error(source).unwrap_or_else(other));
            }
        }
    }
    Ok((parsed.documents, gaps))
}

/// Whether a text has a document in the shape of an object.
pub(super) fn has_manifest(source: &Source) -> bool {
    source.text.contains("metadata") && yaml::parse_foreign(source, 0).documents.iter().any(has_object_shape)
}

fn find_json_error(source: &Source) -> Option<SourceError> {
    let is_json = source.text.trim_start().starts_with(['{', '[']) && !source.text.contains("\n---");
    let mut values = serde_json::Deserializer::from_str(&source.text).into_iter::<IgnoredAny>();
    let error = values.find_map(Result::err).filter(|_| is_json)?;
    Some(SourceError::new(
        &source.name,
        format!("invalid JSON: {error}"),
        CUT_OFF,
    ))
}
