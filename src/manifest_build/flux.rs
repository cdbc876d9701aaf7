//! Translates Flux's Kustomization and HelmRelease into builds.

use std::path::{Path, PathBuf};

use sha2::{Digest as _, Sha256};

use super::deployer::FoundDeployer;
use super::kustomization::{edit_from, remove_missing_components};
use super::listing::{find_kustomization, list_flux_resources, remove_ignored};
use super::nodes::{field_mut, given_text, given_texts, is_true, items_mut, span_at, text_node};
use super::record::{BuildGap, BuildRecord, GapResult, RENDER_YOURSELF};
use super::references::{DeployedName, ReferencedObjects, read_data};
use super::release::{ChartLocation, ChartRelease, RemoteChart, ValuesLayer};
use super::request::{BuildRequest, DeployerContext};
use super::roots::{SourceRoots, SyncPath, SyncSource};
use super::secrets;
use crate::diagnostics::gap::GapReason;
use crate::document::url::repository_address;
use crate::document::{Node, Source, plain};
use crate::env::paths;
use crate::knowledge::placeholders::placeholder;
use crate::kubernetes::deployers::{flux_release_name, flux_revision};
use crate::kubernetes::tree::ObjectTree;
use crate::scan::parse_inline_yaml;

/// The objects that a deployer reads before it can be built. It needs no source that is known to be this repository.
pub(super) fn list_references(
    deployer: &FoundDeployer,
    referenced: &ReferencedObjects,
    roots: &SourceRoots,
) -> Vec<DeployedName> {
    let spec = deployer.spec();
    let name_of = |reference: &Node| DeployedName::from_reference(reference, &deployer.object);
    let data = ["postBuild.substituteFrom", "valuesFrom"].map(|path| spec.at(path).items());
    let mut names: Vec<DeployedName> = data.into_iter().flatten().map(name_of).collect();
    if find_sync_path(deployer, referenced).is_none_or(|used| roots.find(&used.source).is_none()) {
        let sources = ["sourceRef", "chartRef", "chart.spec.sourceRef"].map(|path| spec.at(path));
        names.extend(sources.into_iter().filter(|reference| reference.is_set()).map(name_of));
    }
    names.retain(|name| referenced.find_artifact(name).is_none());
    names
}

/// The path that a Kustomization or a HelmRelease expects in a source of files.
pub(super) fn find_sync_path(deployer: &FoundDeployer, referenced: &ReferencedObjects) -> Option<SyncPath> {
    let chart = deployer.spec().at("chart.spec");
    let owner = if chart.is_set() { chart } else { deployer.spec() };
    let reference = owner.child("sourceRef");
    matches!(reference.text("kind"), "GitRepository" | "OCIRepository" | "Bucket").then(|| SyncPath {
        source: read_source(reference, &deployer.object, referenced),
        path: below_root(given_text(owner, "chart").unwrap_or(owner.text("path"))).to_owned(),
    })
}

/// Flux joins a path to the root of the source even if it starts with a slash.
fn below_root(path: &str) -> &str {
    path.trim_start_matches('/')
}

fn read_source(reference: &Node, owner: &Node, referenced: &ReferencedObjects) -> SyncSource {
    let name = DeployedName::from_reference(reference, owner);
    let spec = referenced.get(&name).unwrap_or(Node::null()).child("spec");
    SyncSource {
        address: given_text(spec, "url").map(repository_address),
        is_git: name.kind == "GitRepository",
        revision: flux_revision(spec).map(str::to_owned),
        span: if reference.is_set() {
            span_at(reference, "name")
        } else {
            owner.span
        },
        object: Some(name),
    }
}

/// The directory at which the paths of a `sourceRef` start.
fn find_root(context: &mut DeployerContext<'_>, reference: &Node, owner: &Node) -> GapResult<PathBuf> {
    let name = DeployedName::from_reference(reference, owner);
    let Some((generator, artifact)) = context.referenced.find_artifact(&name) else {
        let source = read_source(reference, owner, context.referenced);
        return context.roots.require(&source, &mut context.record);
    };
    let Some((origin, subdirectory)) = find_copied_directory(generator, artifact) else {
        let cause = format!("{name} is not a copy of one directory");
        return Err(BuildGap::new(GapReason::Generator, artifact.span, cause, RENDER_YOURSELF).into());
    };
    let source = read_source(origin, generator, context.referenced);
    let root = context.roots.require(&source, &mut context.record)?;
    context.resolve_directory(&root, subdirectory, artifact.span)
}

/// The source and the directory whose subdirectories an artifact copies whole and under their own names.
fn find_copied_directory<'a>(generator: &'a Node, artifact: &'a Node) -> Option<(&'a Node, &'a str)> {
    let mut origins = Vec::new();
    for copy in artifact.child("copy").items() {
        let (alias, from) = copy
            .text("from")
            .strip_prefix('@')?
            .strip_suffix("**")?
            .split_once('/')?;
        let to = copy.text("to").strip_prefix("@artifact/")?;
        if copy.child("exclude").is_set() {
            return None;
        }
        origins.push((alias, from.strip_suffix(to)?));
    }
    origins.dedup();
    let [(alias, directory)] = origins[..] else { return None };
    let mut sources = generator.at("spec.sources").items().iter();
    Some((sources.find(|source| source.text("alias") == alias)?, directory))
}

pub(super) fn translate_kustomization(
    context: &mut DeployerContext<'_>,
    deployer: &FoundDeployer,
) -> GapResult<BuildRequest> {
    let spec = deployer.spec();
    let root = find_root(context, spec.child("sourceRef"), &deployer.object)?;
    let at = span_at(&deployer.object, "spec.path");
    let directory = context.resolve_directory(&root, below_root(spec.text("path")), at)?;

    let mut edit = read_kustomization_edit(spec);
    if is_true(spec, "ignoreMissingComponents") {
        remove_missing_components(context.repository, &directory, &mut edit);
    }
    if find_kustomization(context.repository, &directory).is_none() {
        let source = DeployedName::from_reference(spec.child("sourceRef"), &deployer.object);
        let patterns = context
            .referenced
            .get(&source)
            .and_then(|source| source.at("spec.ignore").string());
        let mut resources = list_flux_resources(context.repository, &directory, at)?;
        remove_ignored(context.repository, &root, patterns, &mut resources);
        let relative = resources.iter().map(|path| paths::relative_to(&directory, path));
        items_mut(&mut edit, "resources").extend(relative.map(|path| text_node(&format!("./{path}"), at)));
    }
    Ok(BuildRequest::Overlay { directory, edit })
}

/// The `spec` of a Flux Kustomization, as an edit of the Kustomization in its path.
fn read_kustomization_edit(spec: &Node) -> Node {
    let mut edit = read_patches(spec, &["namePrefix", "nameSuffix", "components"]);
    if given_text(spec, "targetNamespace").is_some() {
        *field_mut(&mut edit, "namespace") = spec.child("targetNamespace").clone();
    }
    edit
}

/// The patches and images of a Kustomization or a post-renderer as an edit, with these further fields.
fn read_patches(owner: &Node, fields: &[&str]) -> Node {
    let mut edit = edit_from(owner, &[&["patches", "images"], fields].concat());
    // The beta APIs also take patches as objects, where Kustomize takes their text.
    let as_text = |patch: &Node| text_node(&plain::json(patch).to_string(), patch.span);
    for patch in owner.child("patchesStrategicMerge").items() {
        items_mut(&mut edit, "patchesStrategicMerge").push(as_text(patch));
    }
    for entry in owner.child("patchesJson6902").items() {
        let mut converted = edit_from(entry, &["target"]);
        *field_mut(&mut converted, "patch") = as_text(entry.child("patch"));
        items_mut(&mut edit, "patches").push(converted);
    }
    edit
}

pub(super) fn translate_release(
    context: &mut DeployerContext<'_>,
    deployer: &FoundDeployer,
) -> GapResult<BuildRequest> {
    let spec = deployer.spec();
    let mut release = if spec.child("chartRef").is_set() {
        read_chart_reference(context, spec.child("chartRef"), &deployer.object)?
    } else {
        read_chart_spec(context, spec.at("chart.spec"), &deployer.object)?
    };
    release.name = Some(release_name(deployer));
    release.add_options("namespace", deployer.target_namespace());
    let sources = &context.repository.sources;
    add_release_values(
        &mut release,
        &deployer.object,
        context.referenced,
        sources,
        &mut context.record,
    );
    let renderers = spec
        .child("postRenderers")
        .items()
        .iter()
        .filter_map(|item| item.get("kustomize"));
    Ok(BuildRequest::Chart {
        release,
        post_renderers: renderers.map(|renderer| read_patches(renderer, &[])).collect(),
    })
}

/// Adds the values of a HelmRelease to a release that has only those of `valuesFiles`.
pub(super) fn add_release_values(
    release: &mut ChartRelease,
    owner: &Node,
    referenced: &ReferencedObjects,
    sources: &[Source],
    record: &mut BuildRecord,
) {
    // Flux makes the chart's values.yaml from `valuesFiles`.
    release.replaces_defaults = !release.values.is_empty();
    for reference in owner.at("spec.valuesFrom").items() {
        let name = DeployedName::from_reference(reference, owner);
        add_referenced_values(release, reference, &name, referenced.get(&name), sources, record);
    }
    release.add_inline_values(owner.at("spec.values"));
}

/// Takes the `spec` of a HelmChart.
pub(super) fn list_values_files(spec: &Node) -> impl Iterator<Item = &str> {
    let single = given_text(spec, "valuesFile");
    single.into_iter().chain(given_texts(spec, "valuesFiles"))
}

fn release_name(deployer: &FoundDeployer) -> String {
    const MAX_LENGTH: usize = 53;
    let name = flux_release_name(&deployer.object);
    if name.len() <= MAX_LENGTH {
        return name;
    }
    format!(
        "{name:.40}-{:.12}",
        data_encoding::HEXLOWER.encode(&Sha256::digest(&name))
    )
}

fn require_object<'a>(context: &mut DeployerContext<'a>, reference: &Node, owner: &Node) -> GapResult<&'a Node> {
    let name = DeployedName::from_reference(reference, owner);
    let Some(object) = context.referenced.get(&name) else {
        let cause = format!("the chart comes from {name}, which the entry does not deploy");
        let next_step = "correct the name, or also name the directory that deploys this source";
        return Err(BuildGap::new(GapReason::Repository, span_at(reference, "name"), cause, next_step).into());
    };
    context.record.used.insert(object.span.file);
    Ok(object)
}

fn read_chart_reference(context: &mut DeployerContext<'_>, reference: &Node, owner: &Node) -> GapResult<ChartRelease> {
    if reference.text("kind") == "ExternalArtifact" {
        return Ok(ChartRelease::new(ChartLocation::Local(find_root(
            context, reference, owner,
        )?)));
    }
    let source = require_object(context, reference, owner)?;
    let spec = source.child("spec");
    if reference.text("kind") == "HelmChart" {
        return read_chart_spec(context, spec, source);
    }
    let version = given_text(spec, "ref.semver").unwrap_or(spec.text("ref.tag"));
    let chart = RemoteChart::from_artifact(spec.text("url"), version, given_text(spec, "ref.digest"));
    Ok(ChartRelease::new(ChartLocation::Remote(chart)))
}

/// Reads the `spec` of a HelmChart, which a HelmRelease may also hold as a template.
fn read_chart_spec(context: &mut DeployerContext<'_>, spec: &Node, owner: &Node) -> GapResult<ChartRelease> {
    let reference = spec.child("sourceRef");
    let is_optional = is_true(spec, "ignoreMissingValuesFiles");
    let files = list_values_files(spec);
    if reference.text("kind") == "HelmRepository" {
        let mut release = ChartRelease::new(ChartLocation::Remote(RemoteChart {
            repository: require_object(context, reference, owner)?.text("spec.url").to_owned(),
            name: spec.text("chart").to_owned(),
            version: spec.text("version").to_owned(),
            digest: None,
        }));
        for written in files.map(str::to_owned) {
            release.values.push(ValuesLayer::InChart { written, is_optional });
        }
        return Ok(release);
    }
    let root: &Path = &find_root(context, reference, owner)?;
    let directory = context.resolve_directory(root, below_root(spec.text("chart")), span_at(spec, "chart"))?;
    let mut release = ChartRelease::new(ChartLocation::Local(directory));
    let present = files.filter(|written| !(is_optional && context.repository.is_missing(root, written)));
    release
        .values
        .extend(present.map(|written| ValuesLayer::file(root, written)));
    Ok(release)
}

/// Adds an item of `valuesFrom`. Even an optional object may exist in the cluster, so a missing object is a gap.
fn add_referenced_values(
    release: &mut ChartRelease,
    reference: &Node,
    name: &DeployedName,
    object: Option<&Node>,
    sources: &[Source],
    record: &mut BuildRecord,
) {
    let key = given_text(reference, "valuesKey").unwrap_or("values.yaml");
    let target = given_text(reference, "targetPath");
    let found = object.and_then(|object| read_data(object).remove(key)?);
    let Some(value) = found else {
        let cause =
            format!("the chart was rendered without the values in {name}, which are encrypted or not in the files");
        let next_step = "check that these values change neither replicas, storage nor backups";
        record.gaps.push(BuildGap {
            is_placeholder: target.is_some(),
            ..BuildGap::new(GapReason::Value, span_at(reference, "name"), cause, next_step)
        });
        if let Some(path) = target {
            release.set_value("set-string", path, &placeholder(key), span_at(reference, "targetPath"));
        }
        return;
    };
    record.used.insert(value.span.file);
    if name.kind == "Secret" {
        // The chart may print each value by itself.
        for root in parse_inline_yaml(sources, &value) {
            record
                .secrets
                .extend(secrets::all_texts(&root).into_iter().map(str::to_owned));
        }
    }
    let Some(path) = target else {
        return release.add_inline_values(&value);
    };
    // An option overrides all values files, as `targetPath` overrides `values`.
    let text = value.text("");
    let unquoted = ['"', '\'']
        .into_iter()
        .find_map(|quote| text.strip_prefix(quote)?.strip_suffix(quote));
    match unquoted {
        _ if is_true(reference, "literal") => release.set_value("set-literal", path, text, value.span),
        Some(text) => release.set_value("set-string", path, text, value.span),
        None => release.set_value("set", path, text, value.span),
    }
}
