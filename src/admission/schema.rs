//! Holds the fields of `kubernetes` and `adopted` against Kubernetes' schemas, and looks for credentials in them.

use serde_json::{Value, json};

use super::review::item_place;
use crate::blueprint::raw::WorkloadKind;
use crate::blueprint::raw::block::PROBES;
use crate::blueprint::{Blueprint, Service, credential};
use crate::diagnostics::{Diagnostic, Place};
use crate::document::{Path, Step};
use crate::kubernetes::tree::str_or_empty;
use crate::path;
use crate::plan::calls::kubernetes_workloads;
use crate::render::blocks::PodMerge;
use crate::scan::schema::{Breach, FieldHint, KUBERNETES_SCHEMAS, Violation};

const METADATA: &str = "io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta";

/// The keys of a block, each with its schema.
fn part_schemas(service: &Service) -> [(&'static str, &'static str); 9] {
    let spec = match service
        .spec
        .adopted
        .as_ref()
        .map(|adopted| adopted.kind)
        .unwrap_or_default()
    {
        _ if service.spec.schedule.is_some() => "io.k8s.api.batch.v1.CronJobSpec",
        _ if service.spec.is_job() => "io.k8s.api.batch.v1.JobSpec",
        WorkloadKind::Deployment => "io.k8s.api.apps.v1.DeploymentSpec",
        WorkloadKind::StatefulSet => "io.k8s.api.apps.v1.StatefulSetSpec",
        WorkloadKind::DaemonSet => "io.k8s.api.apps.v1.DaemonSetSpec",
    };
    [
        ("container", "io.k8s.api.core.v1.Container"),
        ("pod", "io.k8s.api.core.v1.PodSpec"),
        ("spec", spec),
        ("service", "io.k8s.api.core.v1.ServiceSpec"),
        ("podMetadata", METADATA),
        ("metadata", METADATA),
        ("serviceMetadata", METADATA),
        ("routeMetadata", METADATA),
        ("autoscalerMetadata", METADATA),
    ]
}

pub(super) fn check_block(merge: PodMerge<'_>) -> Vec<Diagnostic> {
    check_parts(merge.service, &merge.block.value, &|field| merge.block.source(field))
}

/// The problems of the adopted workloads that hagen renders.
pub(crate) fn check_adopted(blueprint: &Blueprint) -> Vec<Diagnostic> {
    let mut problems = Vec::new();
    for service in kubernetes_workloads(blueprint).filter(|service| service.unmanaged_object().is_none()) {
        if let Some((adopted, fields)) = service.spec.adopted.as_ref().zip(service.pod_fields(None)) {
            problems.extend(check_parts(service, &json!(adopted), &|field| fields.source(field)));
        }
    }
    problems
}

fn check_parts(service: &Service, block: &Value, source: &dyn Fn(&Path) -> Path) -> Vec<Diagnostic> {
    let mut problems = Vec::new();
    for (part, schema) in part_schemas(service) {
        let Some(value) = block.get(part) else { continue };
        for violation in KUBERNETES_SCHEMAS.validate_definition(schema, value) {
            let field = path![part].join(&violation.steps);
            if !is_filled_in(service, &field, &violation.breach) {
                let problem = describe_violation(part, source(&field), &violation);
                problems.push(match intended_part(service, part, &violation) {
                    Some(other) => problem.fix(format!("move it from `{part}` to `{other}`")),
                    None => problem,
                });
            }
        }
        let mut literals = Vec::new();
        find_credentials(value, "", &path![part], &mut literals);
        problems.extend(literals.iter().map(|field| describe_credential(source(field))));
    }
    problems
}

/// Whether hagen renders a required field that the block lacks.
fn is_filled_in(service: &Service, field: &Path, breach: &Breach<'_>) -> bool {
    let Breach::Missing(name) = breach else { return false };
    match field.steps() {
        [_] => true,
        [_, Step::Key(probe), _] if PROBES.contains(&probe.as_str()) => !service.spec.is_job(),
        _ => *name == "template" || (*name == "port" && service.spec.adopted.is_some()),
    }
}

/// The other part of a block that has a field which is unknown in this part.
fn intended_part(service: &Service, part: &str, violation: &Violation<'_, Value>) -> Option<&'static str> {
    let Breach::Unknown(_) = violation.breach else {
        return None;
    };
    let [Step::Key(key)] = violation.steps.as_slice() else {
        return None;
    };
    let has_key = |(other, schema): &(&str, &str)| *other != part && KUBERNETES_SCHEMAS.has_field(schema, key);
    part_schemas(service).into_iter().find(has_key).map(|(other, _)| other)
}

pub(super) fn describe_violation(part: &str, at: Path, violation: &Violation<'_, Value>) -> Diagnostic {
    let invalid = format!("`{at}` has an invalid value");
    let (title, fix) = match &violation.breach {
        Breach::Unknown(hint) => {
            let fix = match hint {
                Some(FieldHint::Spelling(near)) => format!("did you mean `{near}`?"),
                Some(FieldHint::Place(place)) => format!("move it to `{part}.{place}`"),
                None => "remove it; `kubectl explain` lists the fields".to_owned(),
            };
            let title = format!("`{at}` is not a field that Kubernetes has here");
            return Diagnostic::error("BP640", Place::Key(at), title).fix(fix);
        }
        Breach::Missing(name) => (format!("`{name}` is missing in {at}"), format!("add `{name}`")),
        Breach::Type { found, expected, .. } => {
            let hint = match violation.node {
                Value::Null => "if you need none, remove it",
                Value::Bool(_) | Value::Number(_) => "a string needs quotes",
                Value::String(_) | Value::Array(_) | Value::Object(_) => "check the quotes, indentation and each `-`",
            };
            (
                format!("`{at}` must be {expected}, not {found}"),
                format!("use {expected}; {hint}"),
            )
        }
        Breach::Choice(choices) => (
            invalid,
            format!(
                "use one of: {}",
                Vec::from_iter(choices.iter().map(str_or_empty)).join(", ")
            ),
        ),
        // The pattern of a quantity is too long to read.
        Breach::Pattern(pattern) if pattern.contains("KMGTPE") => {
            (invalid, "use a quantity such as `500m`, `2` or `512Mi`".to_owned())
        }
        Breach::Pattern(pattern) => (invalid, format!("use a value that matches `{pattern}`")),
        Breach::Constraint(message) => (
            format!("{invalid}: {message}"),
            "look it up with `kubectl explain`".to_owned(),
        ),
    };
    Diagnostic::error(
        "BP640",
        item_place(&at, violation.node).unwrap_or(Place::Value(at)),
        title,
    )
    .fix(fix)
}

/// Finds what `verify` would take for a credential. `name` is the value's key, or the name of its variable.
pub(super) fn find_credentials(value: &Value, name: &str, at: &Path, found: &mut Vec<Path>) {
    match value {
        Value::String(text) if credential::is_credential_name(name) && credential::is_literal(text) => {
            found.push(at.clone());
        }
        Value::Array(items) => {
            for (index, item) in items.iter().enumerate() {
                find_credentials(item, name, &at.index(index), found);
            }
        }
        Value::Object(fields) => {
            for (key, inner) in fields.iter().filter(|(key, _)| *key != "annotations") {
                let name = match key.as_str() {
                    "value" => str_or_empty(&value["name"]),
                    key if key == "secretKey" || credential::is_secret_name_field(key) => "",
                    key => key,
                };
                find_credentials(inner, name, &at.key(key), found);
            }
        }
        _ => {}
    }
}

pub(super) fn describe_credential(at: Path) -> Diagnostic {
    let title = format!("`{at}` appears to contain a credential");
    Diagnostic::error("BP014", Place::Value(at), title)
        .because("a secret in a blueprint would be copied into every clone and every rendered file (R-PG-22)")
        .fix("put it into a Secret, and refer to it with `valueFrom.secretKeyRef`")
}
