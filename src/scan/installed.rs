//! The release of a program that the files install.

use super::FileSet;
use super::applications::{application_sources, application_spec};
use super::objects::{Object, all_objects, list_at};
use crate::document::{Node, Span};
use crate::knowledge::image::{ImageName, image_program};
use crate::kubernetes::operator_versions::{AddOn, MinorRelease};
use crate::kubernetes::tree::ObjectTree;

/// The oldest release with its place, because the files may hold several clusters. `None` if they show no release.
pub(crate) fn installed_release(files: &FileSet, program: AddOn) -> Option<(MinorRelease, Span)> {
    let stated = all_objects(files).flat_map(|object| version_fields(object, program));
    stated
        .filter_map(|node| Some((parse_release(node.string()?)?, node.span)))
        .min()
}

fn version_fields(object: Object<'_>, program: AddOn) -> Vec<&Node> {
    let node = object.node;
    let labels = node.at("metadata.labels");
    match program {
        AddOn::Flux if object.kind() == "FluxInstance" => vec![node.at("spec.distribution.version")],
        AddOn::Flux if object.kind() == "Namespace" && labels.child("app.kubernetes.io/part-of").text("") == "flux" => {
            vec![labels.child("app.kubernetes.io/version")]
        }
        AddOn::Flux => chart_versions(object, "flux-manifests"),
        // The chart has the version of the operator.
        AddOn::ExternalSecrets => [
            chart_versions(object, "external-secrets"),
            images(object, "external-secrets"),
        ]
        .concat(),
        // The image decides what runs, and a bot may update only that field.
        AddOn::Prometheus if object.kind() == "Prometheus" => {
            let has_tag = !ImageName::parse(node.text("spec.image")).tag.is_empty();
            vec![node.at(if has_tag { "spec.image" } else { "spec.version" })]
        }
        AddOn::Prometheus => images(object, "prometheus"),
    }
}

fn images<'a>(object: Object<'a>, program: &str) -> Vec<&'a Node> {
    let containers = object
        .template()
        .into_iter()
        .flat_map(|pod| list_at(pod, &["spec", "containers"]));
    let images = containers.map(|container| container.child("image"));
    images
        .filter(|image| image_program(image.text("")) == program)
        .collect()
}

/// The versions with which an object refers to a chart or to another artifact.
fn chart_versions<'a>(object: Object<'a>, chart: &str) -> Vec<&'a Node> {
    let node = object.node;
    let (references, name, version) = match object.kind() {
        "HelmRelease" => (vec![node.at("spec.chart.spec")], "chart", "version"),
        "OCIRepository" => (vec![node.child("spec")], "url", "ref.tag"),
        "Kustomization" => (list_at(node, &["helmCharts"]).collect(), "name", "version"),
        "Application" | "ApplicationSet" => (
            application_sources(application_spec(node)).collect(),
            "chart",
            "targetRevision",
        ),
        _ => return Vec::new(),
    };
    let named = references
        .into_iter()
        .filter(|reference| image_program(reference.text(name)) == chart);
    named.map(|reference| reference.at(version)).collect()
}

/// Reads `v2.7.1`, `2.7.x` or an image with such a tag. A range such as `2.x` shows no release.
fn parse_release(text: &str) -> Option<MinorRelease> {
    let tag = ImageName::parse(text).tag;
    let version = if tag.is_empty() { text } else { tag };
    let mut numbers = version.trim_start_matches('v').split('.');
    Some(MinorRelease(
        numbers.next()?.parse().ok()?,
        numbers.next()?.parse().ok()?,
    ))
}
