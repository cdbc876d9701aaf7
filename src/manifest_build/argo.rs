//! Translates an Argo CD Application into builds.

use std::path::{Path, PathBuf};

use globset::{Glob, GlobSet};

use super::argo_variables::expand_build_variables;
use super::deployer::FoundDeployer;
use super::kustomization::{edit_from, remove_missing_components};
use super::listing::{WalkStep, find_kustomization, has_extension, is_chart, walk};
use super::nodes::{
    empty_map, field_mut, given_text, given_texts, is_true, items_mut, set_text, span_at, take_field, visit_scalars,
};
use super::plugins::find_kustomize_plugin;
use super::record::{BuildGap, GapResult, RENDER_YOURSELF};
use super::release::{ChartLocation, ChartRelease, RemoteChart, ValuesLayer};
use super::repository::{BuildResult, failed};
use super::request::{BuildRequest, DeployerContext};
use super::roots::{SyncPath, SyncSource};
use crate::diagnostics::gap::GapReason;
use crate::document::url::repository_address;
use crate::document::{Node, Span};
use crate::env::paths;
use crate::kubernetes::tree::ObjectTree;

/// The comment by which a file asks Argo CD to leave it out.
const SKIP_MARK: &str = "+argocd:skip-file-rendering";

/// `sources` replaces `source`.
pub(super) fn list_sources(spec: &Node) -> &[Node] {
    let single = ["source", "sourceHydrator.drySource"]
        .into_iter()
        .map(|path| spec.at(path))
        .find(|source| source.is_set());
    match spec.child("sources").items() {
        [] => single.map(std::slice::from_ref).unwrap_or_default(),
        sources => sources,
    }
}

/// Reads a source of an Application, or the `git` generator of an ApplicationSet.
pub(super) fn read_source(source: &Node) -> SyncSource {
    let url = source.text("repoURL");
    let revision = given_text(source, "targetRevision").or(given_text(source, "revision"));
    SyncSource {
        object: None,
        address: Some(repository_address(url)),
        is_git: !url.starts_with("oci://"),
        revision: revision.map(str::to_owned),
        span: span_at(source, "repoURL"),
    }
}

/// The paths that the `spec` of an Application expects in its sources: first its directories, then its values files.
pub(super) fn list_sync_paths(spec: &Node) -> Vec<SyncPath> {
    let sources = list_sources(spec);
    let directories = sources
        .iter()
        .filter_map(|source| Some((source, given_text(source, "path")?)));
    let values = sources.iter().flat_map(|source| given_texts(source, "helm.valueFiles"));
    let uses = directories.chain(values.filter_map(|written| find_referenced_file(spec, written)));
    uses.map(|(source, path)| SyncPath {
        source: read_source(source),
        path: path.to_owned(),
    })
    .collect()
}

/// Splits `$name/path` into the source with that `ref` and the path.
fn find_referenced_file<'a>(spec: &'a Node, written: &'a str) -> Option<(&'a Node, &'a str)> {
    let (name, path) = written.strip_prefix('$')?.split_once('/')?;
    let source = list_sources(spec).iter().find(|source| source.text("ref") == name)?;
    Some((source, path.trim_start_matches('/')))
}

pub(super) fn translate_application(
    context: &mut DeployerContext<'_>,
    deployer: &FoundDeployer,
) -> Vec<GapResult<BuildRequest>> {
    let mut requests = Vec::new();
    for source in list_sources(deployer.spec()) {
        let has_objects = given_text(source, "path").or(given_text(source, "chart")).is_some();
        if has_objects || given_text(source, "ref").is_none() {
            requests.push(translate_source(context, deployer, source));
        }
    }
    if requests.is_empty() {
        let gap = BuildGap::new(
            GapReason::Source,
            deployer.anchor(),
            "the Application has no source",
            "set `spec.source`",
        );
        requests.push(Err(gap.into()));
    }
    requests
}

pub(super) fn unsupported(at: Span, what: &str) -> Box<BuildGap> {
    BuildGap::new(
        GapReason::Generator,
        at,
        format!("hagen does not evaluate {what}"),
        RENDER_YOURSELF,
    )
    .into()
}

fn translate_source(
    context: &mut DeployerContext<'_>,
    deployer: &FoundDeployer,
    source: &Node,
) -> GapResult<BuildRequest> {
    let source = &drop_unknown_plugin(context, source)?;
    if let Some(chart) = find_remote_chart(context, source) {
        return translate_helm(context, deployer, source, ChartLocation::Remote(chart));
    }
    let at = span_at(source, "path");
    let root = context.roots.require(&read_source(source), &mut context.record)?;
    let directory = context.resolve_directory(&root, source.text("path"), at)?;
    let source = &apply_overrides(context, deployer, source, &directory)?;
    // An override may name a plugin too.
    let source = &drop_unknown_plugin(context, source)?;
    match detect_source_type(context, source, &directory) {
        ArgoSourceType::Kustomize => translate_kustomize(context, source.child("kustomize"), directory, at),
        ArgoSourceType::Helm => translate_helm(context, deployer, source, ChartLocation::Local(directory)),
        ArgoSourceType::Directory => translate_directory(context, source.child("directory"), directory, at),
    }
}

/// Many plugins only fill in secrets, so a reader that goes on after a gap takes the files without the plugin.
fn drop_unknown_plugin(context: &mut DeployerContext<'_>, source: &Node) -> GapResult<Node> {
    let mut source = source.clone();
    if let Err(gap) = check_plugin(context, &source) {
        context.go_on_after(gap)?;
        take_field(&mut source, "plugin");
    }
    Ok(source)
}

fn check_plugin(context: &mut DeployerContext<'_>, source: &Node) -> GapResult<()> {
    if !source.child("plugin").is_set() {
        return Ok(());
    }
    let name = source.text("plugin.name");
    let definition = find_kustomize_plugin(context.repository, name).filter(|_| given_text(source, "chart").is_none());
    let definition = definition.ok_or_else(|| unsupported(span_at(source, "plugin"), "a plugin of Argo CD"))?;
    context.record.assume(
        definition,
        format!("the plugin {name} only runs Kustomize, as this file defines it"),
    );
    Ok(())
}

/// Merges the files in which Argo CD Image Updater keeps its settings into a source. They cannot change its location.
fn apply_overrides(
    context: &mut DeployerContext<'_>,
    deployer: &FoundDeployer,
    source: &Node,
    directory: &Path,
) -> BuildResult<Node> {
    let mut merged = source.clone();
    for name in [
        ".argocd-source.yaml".to_owned(),
        format!(".argocd-source-{}.yaml", deployer.name.name),
    ] {
        let path = paths::normalize(&directory.join(name));
        if context.repository.is_file(&path) {
            let (file, _) = context.repository.read(&path, deployer.anchor())?;
            context.record.used.insert(file);
            for patch in context.repository.valid_documents(file)? {
                merge_patch(
                    &mut merged,
                    &edit_from(&patch, &["helm", "kustomize", "directory", "plugin"]),
                );
            }
        }
    }
    Ok(merged)
}

/// Applies a JSON merge patch, in which a list replaces the whole list.
fn merge_patch(target: &mut Node, patch: &Node) {
    if patch.map().is_none() {
        target.clone_from(patch);
    }
    for (key, value) in patch.entries() {
        merge_patch(field_mut(target, key), value);
    }
}

enum ArgoSourceType {
    Kustomize,
    Helm,
    Directory,
}

fn detect_source_type(context: &DeployerContext<'_>, source: &Node, directory: &Path) -> ArgoSourceType {
    // Any other plugin has been refused.
    if has_setting(source.child("kustomize")) || source.child("plugin").is_set() {
        ArgoSourceType::Kustomize
    } else if has_setting(source.child("helm")) {
        ArgoSourceType::Helm
    } else if has_setting(source.child("directory")) {
        ArgoSourceType::Directory
    } else if find_kustomization(context.repository, directory).is_some() {
        ArgoSourceType::Kustomize
    } else if is_chart(context.repository, directory) {
        ArgoSourceType::Helm
    } else {
        ArgoSourceType::Directory
    }
}

/// Argo CD removes a block that holds only defaults, such as `directory: {recurse: false}`.
fn has_setting(block: &Node) -> bool {
    !matches!(block.text(""), "" | "false")
        || !block.items().is_empty()
        || block.entries().any(|(_, value)| has_setting(value))
}

fn find_remote_chart(context: &DeployerContext<'_>, source: &Node) -> Option<RemoteChart> {
    let url = source.text("repoURL");
    let version = source.text("targetRevision");
    if url.starts_with("oci://") {
        // Such a URL names the artifact itself. A chart is the whole of its artifact.
        let is_chart =
            matches!(source.text("path"), "" | "." | "./") && context.roots.find(&read_source(source)).is_none();
        let artifact = RemoteChart::from_artifact(url, version, None);
        if given_text(source, "chart").is_none_or(|name| name == artifact.name) {
            return is_chart.then_some(artifact);
        }
    }
    Some(RemoteChart {
        repository: if url.contains("://") {
            url.to_owned()
        } else {
            format!("oci://{url}")
        },
        name: given_text(source, "chart")?.to_owned(),
        version: version.to_owned(),
        digest: None,
    })
}

fn translate_helm(
    context: &mut DeployerContext<'_>,
    deployer: &FoundDeployer,
    source: &Node,
    chart: ChartLocation,
) -> GapResult<BuildRequest> {
    let helm = source.child("helm");
    if let Some(parameter) = helm.child("fileParameters").items().first() {
        return Err(unsupported(parameter.span, "`fileParameters`"));
    }
    let mut release = ChartRelease::new(chart);
    release.name = Some(
        given_text(helm, "releaseName")
            .unwrap_or(&deployer.name.name)
            .to_owned(),
    );
    release.add_options(
        "namespace",
        given_text(helm, "namespace").or(deployer.target_namespace()),
    );
    release.add_options("kube-version", given_text(helm, "kubeVersion"));
    release.add_options("api-versions", given_texts(helm, "apiVersions"));

    let mut find_root = |owner: &Node| context.roots.require(&read_source(owner), &mut context.record);
    add_helm_values(&mut release, &deployer.object, source, &mut find_root)?;
    let is_pattern =
        |layer: &ValuesLayer| matches!(layer, ValuesLayer::File { written, .. } if written.contains(['*', '$']));
    if release.values.iter().any(is_pattern) {
        return Err(unsupported(
            span_at(helm, "valueFiles"),
            "a pattern or a variable in `valueFiles`",
        ));
    }
    if is_true(helm, "ignoreMissingValueFiles") {
        release.values.retain(|layer| match layer {
            ValuesLayer::File { directory, written } => !context.repository.is_missing(directory, written),
            ValuesLayer::InChart { .. } | ValuesLayer::Inline(_) => true,
        });
    }
    Ok(BuildRequest::Chart {
        release,
        post_renderers: Vec::new(),
    })
}

/// Adds the values of one source of an Application. `find_root` gives the directory at which a source's paths start.
pub(super) fn add_helm_values(
    release: &mut ChartRelease,
    application: &Node,
    source: &Node,
    find_root: &mut dyn FnMut(&Node) -> GapResult<PathBuf>,
) -> GapResult<()> {
    let helm = source.child("helm");
    let is_optional = is_true(helm, "ignoreMissingValueFiles");
    for written in given_texts(helm, "valueFiles") {
        let from_root = written.strip_prefix('/').map(|path| (source, path));
        let referenced = find_referenced_file(application.child("spec"), written);
        let directory = release.local_directory();
        let layer = match (referenced.or(directory.and(from_root)), directory) {
            (Some((owner, path)), _) => ValuesLayer::file(find_root(owner)?, path),
            (None, Some(directory)) => ValuesLayer::file(directory, written),
            (None, None) => ValuesLayer::InChart {
                written: written.to_owned(),
                is_optional,
            },
        };
        release.values.push(layer);
    }
    let object = helm.child("valuesObject");
    release.add_inline_values(if object.is_set() { object } else { helm.child("values") });
    for parameter in helm.child("parameters").items() {
        let value = expand_build_variables(parameter.text("value"), application, source);
        add_parameter(release, parameter, value);
    }
    Ok(())
}

fn add_parameter(release: &mut ChartRelease, parameter: &Node, value: String) {
    let option = if is_true(parameter, "forceString") {
        "set-string"
    } else {
        "set"
    };
    // Helm splits at commas. Argo CD allows that only inside a list.
    let value = if value.starts_with('{') {
        value
    } else {
        value.replace(',', "\\,")
    };
    release.set_value(option, parameter.text("name"), &value, span_at(parameter, "value"));
}

fn translate_kustomize(
    context: &DeployerContext<'_>,
    block: &Node,
    directory: PathBuf,
    at: Span,
) -> GapResult<BuildRequest> {
    if find_kustomization(context.repository, &directory).is_none() {
        return Err(failed(
            at,
            "this directory has no Kustomization",
            "add a kustomization.yaml, or remove `kustomize`",
        )
        .into());
    }
    let mut edit = read_kustomize_edit(block, at);
    if is_true(block, "ignoreMissingComponents") {
        remove_missing_components(context.repository, &directory, &mut edit);
    }
    Ok(BuildRequest::Overlay { directory, edit })
}

/// The `kustomize` of a source, as an edit of its Kustomization.
fn read_kustomize_edit(block: &Node, at: Span) -> Node {
    let fields = [
        "namespace",
        "namePrefix",
        "nameSuffix",
        "commonLabels",
        "commonAnnotations",
        "replicas",
        "patches",
        "components",
    ];
    let mut edit = edit_from(block, &fields);
    for replicas in items_mut(&mut edit, "replicas") {
        // Argo CD also takes the number in quotes.
        visit_scalars(field_mut(replicas, "count"), &|count| count.plain = true);
    }
    items_mut(&mut edit, "images").extend(block.child("images").items().iter().map(read_image));
    if is_true(block, "labelWithoutSelector") && edit.get("commonLabels").is_some() {
        let mut labels = empty_map(at);
        *field_mut(&mut labels, "pairs") = take_field(&mut edit, "commonLabels");
        *field_mut(&mut labels, "includeTemplates") = block.child("labelIncludeTemplates").clone();
        items_mut(&mut edit, "labels").push(labels);
    }
    edit
}

/// Converts `[OLD=]NAME[:TAG][@DIGEST]` to an item of `images`.
fn read_image(written: &Node) -> Node {
    let text = written.text("");
    let (old, new) = text.split_once('=').unwrap_or(("", text));
    let (tagged, digest) = new.split_once('@').unwrap_or((new, ""));
    let (name, tag) = tagged
        .rsplit_once(':')
        .filter(|(_, tag)| !tag.contains('/'))
        .unwrap_or((tagged, ""));
    let mut image = empty_map(written.span);
    set_text(&mut image, "name", if old.is_empty() { name } else { old });
    for (key, value) in [("newName", name), ("newTag", tag), ("digest", digest)] {
        if !matches!(value, "" | "*") {
            set_text(&mut image, key, value);
        }
    }
    image
}

fn translate_directory(
    context: &mut DeployerContext<'_>,
    block: &Node,
    directory: PathBuf,
    at: Span,
) -> GapResult<BuildRequest> {
    let include = read_glob(block.child("include"))?;
    let exclude = read_glob(block.child("exclude"))?;
    let is_selected = |path: &Path| {
        let relative = paths::relative_to(&directory, path);
        has_extension(path, &["yaml", "yml", "json", "jsonnet"])
            && (include.is_empty() || include.is_match(&relative))
            && !exclude.is_match(&relative)
    };
    let mut files = walk(context.repository, &directory, at, |path| {
        let is_file = context.repository.is_file(path);
        if is_file && is_selected(path) {
            WalkStep::List
        } else if !is_file && is_true(block, "recurse") {
            WalkStep::Enter
        } else {
            WalkStep::Skip
        }
    })?;
    if files.iter().any(|path| has_extension(path, &["jsonnet"])) {
        context.go_on_after(unsupported(at, "Jsonnet"))?;
        files.retain(|path| !has_extension(path, &["jsonnet"]));
    }
    files.retain(|path| {
        let file = context.repository.source_index(path);
        !context.repository.sources[file as usize].text.contains(SKIP_MARK)
    });
    Ok(BuildRequest::Files { directory, files })
}

/// The set is empty without a pattern. As in Argo CD's `include` and `exclude`, `*` also matches a slash.
fn read_glob(pattern: &Node) -> BuildResult<GlobSet> {
    given_text(pattern, "").map_or_else(|| Ok(GlobSet::empty()), |text| compile_glob(text, pattern.span))
}

pub(super) fn compile_glob(text: &str, at: Span) -> BuildResult<GlobSet> {
    // In `globset`, `**/` also matches no directory at all.
    Glob::new(&text.replace("**", "*"))
        .and_then(|glob| GlobSet::builder().add(glob).build())
        .map_err(|_| failed(at, "this pattern is not valid", "correct its syntax"))
}
