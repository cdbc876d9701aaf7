//! An object has a wrong value, lacks a required field or has an unknown one.
//!
//! # What it finds
//! A hand-written object that breaks the strict schema of its kind. hagen has the schemas of the kinds that it renders,
//! including those of Gateway API, Istio, cert-manager, CloudNativePG, KEDA and the Prometheus operator. A wrong type
//! or value and a missing field are errors. An unknown field is a warning, because it may be newer than the schema.
//! A patch may lack required fields. Nulls, placeholders and objects that SOPS has encrypted are skipped.
//!
//! # Why it matters
//! The API server rejects a wrong value. kubectl rejects an unknown field too, but other clients let the server drop
//! it. A misspelt probe or limit then has no effect.
//!
//! # Example
//! ```yaml
//! apiVersion: policy/v1
//! kind: PodDisruptionBudget
//! metadata: {name: api}
//! spec: {maxUnavailible: 1}
//! ```
//!
//! # Fix
//! Correct the name, the indentation or the value. `kubectl explain` lists the fields that your cluster knows.
//!
//! # Source
//! The OpenAPI documents of a real API server (`schemas/README.md`).

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde_json::Value as Json;

use super::workloads::object_label;
use crate::diagnostics::nearest;
use crate::document::Node;
use crate::document::node::ScalarType;
use crate::rules::prelude::*;
use crate::scan::kustomize::Kustomize;
use crate::scan::objects::{Object, all_objects, is_encrypted, node_at, text_at};
use crate::scan::patches::Patches;
use crate::scan::placeholders::{has_template_marker, is_placeholder, is_variable_name};
use crate::scan::schema::{Breach, FieldHint, InputValue, KUBERNETES_SCHEMAS, SchemaInput, Violation};

pub(crate) static RULE: Rule = Rule {
    id: "K8115",
    name: "object-breaks-its-schema",
    group: Group::Kubernetes,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_schema_violations),
};

type ObjectViolation<'a> = Violation<'a, Node>;

/// Nobody forgets these in a whole object, so an object without one looks like a patch.
const DEFINING_FIELDS: [&str; 9] = [
    "containers",
    "gatewayClassName",
    "issuerRef",
    "jobTemplate",
    "roleRef",
    "scaleTargetRef",
    "selector",
    "spec",
    "template",
];

/// The schemas have only the standard channel of Gateway API.
const EXPERIMENTAL_GATEWAY_FIELDS: [&str; 5] = [
    "defaultScope",
    "externalAuth",
    "retry",
    "sessionPersistence",
    "useDefaultGateways",
];

fn find_schema_violations(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    // `verify` has validated rendered objects.
    if !view.is_hand_written() {
        return;
    }
    let patch_files = LazyCell::new(|| Kustomize::from_files(view).all_patch_files());
    let patches = LazyCell::new(|| Patches::from_files(view, Arc::clone(view.places()), |_| true));
    let mut definitions: BTreeMap<(&str, &str), usize> = BTreeMap::new();
    all_objects(view).for_each(|object| *definitions.entry((object.kind(), object.name())).or_default() += 1);
    for object in all_objects(view).filter(|object| !is_encrypted(object.node)) {
        let file = object.node.span.file;
        let mut violations = validate_object(object).unwrap_or_default();
        if violations.is_empty() {
            continue;
        }
        violations.retain(|found| !is_accepted(object, found) && !is_filled_in_later(view, found));
        let misspelt = remove_misspelt(&mut violations);
        let lacks = |fields: &[&str]| {
            violations
                .iter()
                .any(|found| matches!(found.breach, Breach::Missing(name) if fields.contains(&name)))
        };
        let may_be_patch = lacks(&DEFINING_FIELDS) && !view.places().is_built(file);
        // K8001 tells a workload without a selector from a patch. A duplicate key hides its second value.
        let is_partial = patch_files.contains(&file)
            || view.has_problem_in(file)
            || matches!(object.kind(), "DaemonSet" | "Deployment" | "StatefulSet") && lacks(&["selector"])
            || may_be_patch
                && definitions
                    .get(&(object.kind(), object.name()))
                    .is_some_and(|count| *count > 1);
        for violation in violations.iter().filter(|found| !has_own_rule(object, found)) {
            let (field, is_missing) = match violation.breach {
                Breach::Missing(_) if is_partial => continue,
                Breach::Missing(name) => (name, true),
                _ => (last_key(violation), false),
            };
            let doubt = if is_missing && may_be_patch {
                Some("the object may be a patch")
            } else if patch_files.contains(&file) && matches!(violation.breach, Breach::Unknown(None)) {
                Some("the patch may be for another kind, or the field newer than hagen's schema")
            } else if misspelt.contains(&violation.path) {
                None
            } else {
                let is_patched = || !is_partial && patches.may_write(object, &[field]);
                value_doubt(violation).or_else(|| is_patched().then_some("a patch may set this field"))
            };
            let mut finding = describe_violation(object, violation);
            if let Some(doubt) = doubt {
                view.mark_doubted(&mut finding, doubt);
            }
            findings.push(finding);
        }
    }
}

fn validate_object(object: Object<'_>) -> Option<Vec<ObjectViolation<'_>>> {
    let version = text_at(object.node, &["apiVersion"])?;
    let validate = |version: &str| KUBERNETES_SCHEMAS.validate(&format!("{version}/{}", object.kind()), object.node);
    // These projects serve one schema under several versions.
    validate(version).or_else(|| match version {
        "networking.istio.io/v1alpha3" | "networking.istio.io/v1beta1" => validate("networking.istio.io/v1"),
        "gateway.networking.k8s.io/v1beta1" => validate("gateway.networking.k8s.io/v1"),
        _ => None,
    })
}

fn last_key<'a>(violation: &ObjectViolation<'a>) -> &'a str {
    violation.key.map_or("", |(key, _)| key)
}

/// Removes each missing field that an unknown one explains. Returns the paths of those unknown fields.
fn remove_misspelt(violations: &mut Vec<ObjectViolation<'_>>) -> BTreeSet<String> {
    let intended_path = |found: &ObjectViolation<'_>| match &found.breach {
        Breach::Unknown(Some(FieldHint::Spelling(near))) => {
            Some(format!("{}{near}", found.path.strip_suffix(last_key(found))?))
        }
        Breach::Unknown(Some(FieldHint::Place(path))) => Some(path.clone()),
        _ => None,
    };
    let mut unknown: BTreeMap<String, String> = violations
        .iter()
        .filter_map(|found| Some((intended_path(found)?, found.path.clone())))
        .collect();
    let mut misspelt = BTreeSet::new();
    violations.retain(|found| {
        let Breach::Missing(name) = found.breach else {
            return true;
        };
        let Some(written) = unknown.remove(format!("{}.{name}", found.path).trim_start_matches('.')) else {
            return true;
        };
        misspelt.insert(written);
        false
    });
    misspelt
}

/// Whether the server takes something that its schema does not allow.
fn is_accepted(object: Object<'_>, violation: &ObjectViolation<'_>) -> bool {
    let key = last_key(violation);
    match &violation.breach {
        Breach::Unknown(hint) => {
            let is_exported = node_at(object.node, &["metadata", "uid"]).is_some();
            violation.path == "status"
                || is_exported && hint.is_none()
                || matches!(object.kind(), "Gateway" | "HTTPRoute") && EXPERIMENTAL_GATEWAY_FIELDS.contains(&key)
        }
        // Go reads an absent text as empty, and an empty one as unset.
        Breach::Missing(name) => (key, *name) == ("httpHeaders", "value"),
        Breach::Choice(_) => text_at(violation.node, &[]) == Some(""),
        Breach::Type { .. } | Breach::Pattern(_) | Breach::Constraint(_) => false,
    }
}

/// Whether a placeholder, a YAML tag or a patch directive decides what the server gets.
fn is_filled_in_later(view: &View<'_>, violation: &ObjectViolation<'_>) -> bool {
    let is_gap = |text: &str| has_template_marker(text) || is_placeholder(text) || is_variable_name(text);
    let node = violation.node;
    if matches!(violation.breach, Breach::Unknown(_)) {
        return has_template_marker(last_key(violation));
    }
    let source = view
        .sources
        .get(node.span.file as usize)
        .map_or("", |source| &source.text);
    let (before, from) = source.split_at_checked(node.span.start as usize).unwrap_or_default();
    let has_tag = before
        .split_whitespace()
        .next_back()
        .is_some_and(|word| word.starts_with('!'));
    let is_braced_name = from.starts_with('{') && matches!(node.map(), Some([only]) if only.value.is_null());
    let has_gap = match violation.breach {
        // A placeholder cannot turn a command line into a list.
        Breach::Type { .. } => text_at(node, &[]).is_some_and(|text| {
            is_gap(text) && !(text.starts_with(char::is_alphabetic) && text.contains(' ')) || text.starts_with('<')
        }),
        _ => text_at(node, &[]).is_some_and(|text| is_gap(text) || text.contains(['<', '{'])),
    };
    has_tag || is_braced_name || has_gap || node.fields().any(|(key, ..)| has_template_marker(key))
}

/// Whether AL101, K8001, K8111 or RT001 reports the fault.
fn has_own_rule(object: Object<'_>, violation: &ObjectViolation<'_>) -> bool {
    let path = &violation.path;
    let value = violation.node.scalar();
    if object.kind() == "PrometheusRule" && path.starts_with("spec.groups") {
        // Prometheus takes a number for a text, but the API server does not.
        let is_pair = path.contains("].labels.") || path.contains("].annotations.");
        return !value.is_some_and(|value| is_pair || &*value.text == "0");
    }
    let is_breaker = match object.kind() {
        "VirtualService" => matches!(last_key(violation), "circuitBreaker" | "outlierDetection"),
        "DestinationRule" => last_key(violation) == "circuitBreaker" || path == "spec.outlierDetection",
        _ => false,
    };
    let lacks = |key| node_at(object.node, &["spec", "selector", key]).is_none_or(Node::is_null);
    object.template().is_some()
        && path.starts_with("spec.selector.")
        && lacks("matchLabels")
        && lacks("matchExpressions")
        || is_breaker
        || value.is_some_and(|value| value.kind() == ScalarType::Float && value.text.contains("e+"))
}

fn value_doubt(violation: &ObjectViolation<'_>) -> Option<&'static str> {
    let node = violation.node;
    let is_word = node.scalar().is_some_and(|scalar| scalar.kind() == ScalarType::Text);
    let is_capitals =
        text_at(node, &[]).is_some_and(|text| text.len() > 3 && text.bytes().all(|b| b.is_ascii_uppercase()));
    match violation.breach {
        Breach::Unknown(_) => Some("the field may be newer than hagen's schema"),
        Breach::Choice(choices) if nearest_choice(node, choices).is_none() => {
            Some("the value may be newer than hagen's schema")
        }
        Breach::Type { .. } | Breach::Pattern(_) if is_word && is_capitals => Some("the value may be a placeholder"),
        Breach::Type { .. } if is_word && matches!(node.input_value(), Some(InputValue::Bool(_))) => {
            Some("kubectl reads this word as true or false, but other clients may read it as a string")
        }
        _ => None,
    }
}

fn nearest_choice<'a>(node: &Node, choices: &'a [Json]) -> Option<&'a str> {
    nearest(text_at(node, &[])?, choices.iter().filter_map(Json::as_str))
}

/// The messages quote no text from a value, because it may be a secret.
fn describe_violation(object: Object<'_>, violation: &ObjectViolation<'_>) -> Diagnostic {
    let node = violation.node;
    let key = last_key(violation).escape_debug();
    let path = violation.path.escape_debug();
    let subject = format!("{} `{}`", object.kind(), object_label(object));
    let invalid = format!("{subject} has an invalid `{key}`");
    let explain = format!(
        "look up the field with `kubectl explain {} --recursive`",
        object.kind().to_lowercase()
    );
    let mut reason = "the API server rejects the object";
    let (title, fix) = match &violation.breach {
        Breach::Unknown(hint) => {
            reason = "kubectl rejects the object, and with other clients the field has no effect";
            let fix = match hint {
                Some(FieldHint::Spelling(near)) => format!("use `{near}`"),
                Some(FieldHint::Place(place)) => format!("check the indentation: the field belongs at `{place}`"),
                None => format!("remove it, or {explain}"),
            };
            (format!("{subject} has the unknown field `{key}`"), fix)
        }
        Breach::Missing(name) => (
            format!("{subject} lacks the required field `{name}`"),
            format!("add `{name}`"),
        ),
        Breach::Type { found, expected, .. } => {
            let fix = match node.input_value() {
                Some(InputValue::Map | InputValue::List(_)) => "check the indentation and each `-`",
                _ => "a value in quotes is a string",
            };
            (
                format!("`{key}` of {subject} is {found}, but must be {expected}"),
                format!("use {expected}; {fix}"),
            )
        }
        Breach::Choice(choices) => {
            let all = || choices.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
            let near = nearest_choice(node, choices).map(|near| format!("use `{near}`"));
            (invalid, near.unwrap_or_else(|| format!("use one of {}", all())))
        }
        Breach::Pattern(pattern) if pattern.contains("[KMGTPE]i") => {
            (invalid, "use a quantity such as `500m`, `2` or `512Mi`".to_owned())
        }
        Breach::Pattern(pattern) => (invalid, format!("use a value that matches `{pattern}`")),
        Breach::Constraint(message) => (format!("{invalid}: {message}"), explain),
    };
    let place = match violation.key {
        None => object.place(),
        Some((_, at)) if node.scalar().is_none() && !violation.path.ends_with(']') => Place::Span(at),
        Some(_) => Place::Span(
            node.map()
                .and_then(<[_]>::first)
                .map_or(violation.position, |first| first.key_span),
        ),
    };
    RULE.finding(place, title)
        .label(path.to_string())
        .because(reason)
        .fix(fix)
}
