//! The kinds of objects that deploy further objects.

use super::tree::ObjectTree;
use crate::document::Node;

/// A deployer of Flux or Argo CD.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum DeployerType {
    Kustomization,
    HelmRelease,
    Application,
    ApplicationSet,
    /// The template of the Flux Operator. It is never built, but must be listed as a gap.
    ResourceSet,
}

impl DeployerType {
    pub(crate) fn of(object: &impl ObjectTree) -> Option<Self> {
        let (group, _) = object.text("apiVersion").split_once('/')?;
        match (group, object.text("kind")) {
            ("kustomize.toolkit.fluxcd.io", "Kustomization") => Some(Self::Kustomization),
            ("helm.toolkit.fluxcd.io", "HelmRelease") => Some(Self::HelmRelease),
            ("argoproj.io", "Application") => Some(Self::Application),
            ("argoproj.io", "ApplicationSet") => Some(Self::ApplicationSet),
            ("fluxcd.controlplane.io", "ResourceSet") => Some(Self::ResourceSet),
            _ => None,
        }
    }
}

/// The name that Flux gives the Helm release of a HelmRelease, before it shortens a long name.
pub(crate) fn flux_release_name(release: &impl ObjectTree) -> String {
    let name = release.text("metadata.name");
    match (release.text("spec.releaseName"), release.text("spec.targetNamespace")) {
        ("", "") => name.to_owned(),
        ("", target) => format!("{target}-{name}"),
        (written, _) => written.to_owned(),
    }
}

/// The revision that the `spec` of a GitRepository or an OCIRepository names.
pub(crate) fn flux_revision(spec: &impl ObjectTree) -> Option<&str> {
    const BY_PRECEDENCE: [&str; 6] = ["commit", "digest", "name", "semver", "tag", "branch"];
    let mut revisions = BY_PRECEDENCE.into_iter().map(|key| spec.at("ref").text(key));
    revisions.find(|revision| !revision.is_empty())
}

/// Whether it is a HelmChart of k3s, which installs a chart too. `--build` does not expand it.
pub(crate) fn is_k3s_chart(object: &impl ObjectTree) -> bool {
    object.text("kind") == "HelmChart" && object.text("apiVersion").starts_with("helm.cattle.io/")
}

/// The label or annotation that exempts an object from Flux's `postBuild` with the value `disabled`.
pub(crate) const SUBSTITUTION_SWITCH: &str = "kustomize.toolkit.fluxcd.io/substitute";

pub(crate) fn is_exempt_from_substitution(object: &Node) -> bool {
    let maps = ["metadata.labels", "metadata.annotations"];
    maps.iter()
        .any(|path| object.at(path).child(SUBSTITUTION_SWITCH).text("") == "disabled")
}
