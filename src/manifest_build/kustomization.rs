//! Changes a Kustomization before it is built: as a deployer does, and so that it builds without a network.

use std::path::Path;

use super::listing::is_chart;
use super::nodes::{
    api_group, empty_map, field_mut, given_text, given_texts, is_true, items_mut, set_text, take_field,
};
use super::release::{ChartLocation, ChartRelease, RemoteChart, ValuesLayer};
use super::repository::{BuildRepository, BuildResult};
use crate::document::{Node, NodeKind, Source, plain, yaml};
use crate::kubernetes::tree::ObjectTree;

/// Copies those of the `keys` that are set into a new edit. An edit is a map with the fields of a Kustomization.
pub(super) fn edit_from(owner: &Node, keys: &[&str]) -> Node {
    let mut edit = empty_map(owner.span);
    for key in keys {
        let value = owner.child(key);
        if value.is_set() && value.string() != Some("") {
            *field_mut(&mut edit, key) = value.clone();
        }
    }
    edit
}

/// Replaces scalars, merges maps and appends to lists. An image or a replica count replaces the item of its name.
pub(crate) fn apply_edit(root: &mut Node, edit: &Node) {
    for (key, value) in edit.entries() {
        match &value.kind {
            NodeKind::Scalar(_) => *field_mut(root, key) = value.clone(),
            NodeKind::Map(_) => apply_edit(field_mut(root, key), value),
            NodeKind::List(added) if matches!(key, "images" | "replicas") => merge_by_name(items_mut(root, key), added),
            NodeKind::List(added) => items_mut(root, key).extend_from_slice(added),
        }
    }
}

fn merge_by_name(items: &mut Vec<Node>, added: &[Node]) {
    for item in added {
        match items.iter_mut().find(|own| own.text("name") == item.text("name")) {
            Some(own) => *own = item.clone(),
            None => items.push(item.clone()),
        }
    }
}

/// Removes the `components` of an edit that do not exist, for `ignoreMissingComponents`.
pub(super) fn remove_missing_components(repository: &BuildRepository, directory: &Path, edit: &mut Node) {
    items_mut(edit, "components").retain(|component| !repository.is_missing(directory, component.text("")));
}

/// Gives each patch a `target`, because Kustomize fails on a patch without one whose object was left out.
///
/// `read_copy` returns the text of a checked patch file.
pub(super) fn add_patch_targets(root: &mut Node, read_copy: impl Fn(&str) -> String) {
    let mut patches = Vec::new();
    for path in take_field(root, "patchesStrategicMerge").items() {
        let mut entry = empty_map(path.span);
        *field_mut(&mut entry, "path") = path.clone();
        patches.push(entry);
    }
    patches.append(items_mut(root, "patches"));
    for entry in patches {
        let text = given_text(&entry, "path").map_or_else(|| entry.text("patch").to_owned(), &read_copy);
        let targeted = split_by_target(&entry, text).unwrap_or_else(|| vec![entry]);
        items_mut(root, "patches").extend(targeted);
    }
}

/// One entry for each document of a patch; `None` if the entry has a target, or Kustomize must report its fault.
fn split_by_target(entry: &Node, text: String) -> Option<Vec<Node>> {
    let yaml::ParsedYaml { documents, problems } = yaml::parse_foreign(&Source::new("patch", text), 0);
    if entry.child("target").is_set() || !problems.is_empty() || documents.is_empty() {
        return None;
    }
    let mut entries = Vec::new();
    for patch in documents.iter().filter(|patch| patch.is_set()) {
        let mut targeted = edit_from(entry, &["options"]);
        set_text(&mut targeted, "patch", &plain::json(patch).to_string());
        let selector = [
            ("group", api_group(patch)),
            ("kind", given_text(patch, "kind")?),
            ("name", given_text(patch, "metadata.name")?),
            ("namespace", patch.text("metadata.namespace")),
        ];
        for (key, value) in selector {
            set_text(field_mut(&mut targeted, "target"), key, &regex_lite::escape(value));
        }
        entries.push(targeted);
    }
    Some(entries)
}

/// The release that Kustomize would render for an item of `helmCharts` in the Kustomization `root`.
pub(super) fn read_helm_chart(
    repository: &BuildRepository,
    directory: &Path,
    root: &Node,
    item: &Node,
) -> BuildResult<ChartRelease> {
    let mut release = ChartRelease::new(locate_helm_chart(repository, directory, root, item)?);
    release.name = Some(given_text(item, "releaseName").unwrap_or("release-name").to_owned());
    release.add_options(
        "namespace",
        given_text(item, "namespace").or(given_text(root, "namespace")),
    );
    release.add_options("kube-version", given_text(item, "kubeVersion"));
    release.add_options("api-versions", given_texts(item, "apiVersions"));
    release.add_options("include-crds", is_true(item, "includeCRDs").then_some("true"));
    release.add_options("no-hooks", is_true(item, "skipHooks").then_some("true"));
    add_item_values(&mut release, directory, item);
    Ok(release)
}

/// Adds the values of an item of `helmCharts`, whose Kustomization is in `directory`.
pub(super) fn add_item_values(release: &mut ChartRelease, directory: &Path, item: &Node) {
    let file = given_text(item, "valuesFile").map(|written| ValuesLayer::file(directory, written));
    release.add_inline_values(item.child("valuesInline"));
    match item.text("valuesMerge") {
        "replace" if !release.values.is_empty() => {}
        // The file wins, and the chart's own values are the default for the file.
        "merge" => release.values.push(file.unwrap_or_else(|| own_values(&release.chart))),
        _ => release.values = file.into_iter().chain(release.values.drain(..)).collect(),
    }
    let additional = given_texts(item, "additionalValuesFiles");
    release
        .values
        .extend(additional.map(|written| ValuesLayer::file(directory, written)));
}

fn own_values(chart: &ChartLocation) -> ValuesLayer {
    match chart {
        ChartLocation::Local(directory) => ValuesLayer::file(directory, "values.yaml"),
        ChartLocation::Remote(_) => ValuesLayer::InChart {
            written: "values.yaml".to_owned(),
            is_optional: true,
        },
    }
}

/// Like Kustomize, prefers a copy in `chartHome` to the repository.
fn locate_helm_chart(
    repository: &BuildRepository,
    directory: &Path,
    root: &Node,
    item: &Node,
) -> BuildResult<ChartLocation> {
    let home = given_text(root, "helmGlobals.chartHome").unwrap_or("charts");
    let name = item.text("name");
    let url = given_text(item, "repo");
    let written = match url.and(given_text(item, "version")) {
        Some(version) => format!("{home}/{name}-{version}/{name}"),
        None => format!("{home}/{name}"),
    };
    let local = repository.resolve(directory, &written, item.span);
    match url {
        Some(url) if !local.as_ref().is_ok_and(|path| is_chart(repository, path)) => {
            Ok(ChartLocation::Remote(RemoteChart {
                repository: url.to_owned(),
                name: name.to_owned(),
                version: item.text("version").to_owned(),
                digest: None,
            }))
        }
        _ => local.map(ChartLocation::Local),
    }
}
