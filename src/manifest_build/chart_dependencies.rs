//! Reads which charts a chart depends on, and in which versions.

use super::chart_version::is_in_range;
use super::release::RemoteChart;
use crate::document::Node;
use crate::scan::objects::{list_at, text_at};

/// The second name in each pair belongs to charts with `apiVersion: v1`.
pub(super) const CHART_MANIFESTS: [&str; 2] = ["Chart.yaml", "requirements.yaml"];
pub(super) const CHART_LOCKS: [&str; 2] = ["Chart.lock", "requirements.lock"];

pub(super) fn list_dependencies(documents: &[Node]) -> impl Iterator<Item = &Node> {
    documents.iter().flat_map(|root| list_at(root, &["dependencies"]))
}

/// The locked version wins over the declared range, unless the lock is stale and lies outside the range.
pub(super) fn resolve_dependency(dependency: &Node, locks: &[Node]) -> RemoteChart {
    let text = |key| text_at(dependency, &[key]).unwrap_or_default();
    let locked = list_dependencies(locks)
        .filter(|locked| text_at(locked, &["name"]) == Some(text("name")))
        .filter_map(|locked| text_at(locked, &["version"]))
        .find(|version| is_in_range(text("version"), version));
    RemoteChart {
        repository: text("repository").to_owned(),
        name: text("name").to_owned(),
        version: locked.unwrap_or(text("version")).to_owned(),
        digest: None,
    }
}
