//! Finds the numbers and Booleans that are written as another type. The readers would take their defaults.

use serde_json::Value;

use super::kinds::{group_and_kind, has_pods, listed_kinds};
use crate::document::Step;
use crate::knowledge::placeholders::has_placeholder;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::schema::{Breach, KUBERNETES_SCHEMAS};

/// The steps to each such value, by its path.
fn find_mistyped(object: &Value) -> Vec<(String, Vec<Step>)> {
    let kind = format!("{}/{}", object.text("apiVersion"), object.text("kind"));
    // Other workloads, such as a Rollout, have the numbers of a Deployment.
    let as_deployment = || {
        KUBERNETES_SCHEMAS
            .validate("apps/v1/Deployment", object)
            .filter(|_| has_pods(object))
    };
    let mut violations = KUBERNETES_SCHEMAS
        .validate(&kind, object)
        .or_else(as_deployment)
        .unwrap_or_default();
    violations.retain(|violation| {
        violation.node.is_set()
            && !has_placeholder(violation.node.text(""))
            && matches!(
                violation.breach,
                Breach::Type {
                    takes_literal: true,
                    ..
                }
            )
    });
    violations
        .into_iter()
        .map(|violation| (violation.path, violation.steps))
        .collect()
}

/// Reads `"2"` and `2.0` as 2. Returns a sentence for each value that Kubernetes refuses.
pub(super) fn settle_types(object: &mut Value) -> Vec<String> {
    // The API server has checked the objects that it stores.
    if object.at("metadata.uid").is_set() || !listed_kinds().any(|kind| kind == group_and_kind(object)) {
        return Vec::new();
    }
    let subject = format!("{} {}", object.text("kind"), object.text("metadata.name"));
    let mut sentences = Vec::new();
    // A port decides no figure, and its workload is marked as one that hagen cannot render.
    for (path, steps) in find_mistyped(object)
        .into_iter()
        .filter(|(path, _)| !path.to_lowercase().ends_with("port"))
    {
        let value = steps.iter().fold(&mut *object, |value, step| match step {
            Step::Key(key) => &mut value[key.as_str()],
            Step::Index(index) => &mut value[*index],
        });
        let meant = value.literal().trim_end_matches(".0").parse::<Value>().ok();
        let Some(meant) = meant.filter(|meant| meant.is_i64() || meant.is_boolean()) else {
            sentences.push(format!(
                "{subject}: Kubernetes refuses the type of `{path}`; hagen takes its default"
            ));
            continue;
        };
        if !value.is_f64() {
            sentences.push(format!(
                "{subject}: Kubernetes refuses the type of `{path}`; hagen reads it as {meant}"
            ));
        }
        *value = meant;
    }
    sentences
}
