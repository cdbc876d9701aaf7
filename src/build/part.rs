//! Takes one request from its files to its final objects.

use std::cell::LazyCell;
use std::path::{Path, PathBuf};

use super::deployer::FoundDeployer;
use super::job::{BuildJob, CollectedJob};
use super::kustomize;
use super::nodes::{api_group, field_mut, given_text, set_text, size_in_bytes, visit_scalars};
use super::output::{BuildOutput, TracedObjects};
use super::printed::parse_objects;
use super::program::BuildInput;
use super::record::{BuildGap, BuildName, BuildOwner, BuildRecord, GapResult};
use super::references::{ENCRYPTED, ReferencedObjects};
use super::repository::{BuildRepository, BuildResult, directory_of, display_name, failed, start_of};
use super::request::BuildRequest;
use super::secrets;
use super::substitution::substitute;
use crate::diagnostics::Diagnostic;
use crate::diagnostics::gap::GapReason;
use crate::document::node::Scalar;
use crate::document::{Node, Source, Span};
use crate::knowledge::placeholders::placeholder;
use crate::kubernetes::kinds::is_cluster_scoped;
use crate::kubernetes::tree::ObjectTree;

/// One build of the entry or of a deployer. `T` is the stage that it has reached.
pub(super) struct BuildPart<T> {
    pub name: BuildName,
    pub record: BuildRecord,
    pub content: GapResult<T>,
    /// The placeholders among the values of a chart.
    pub unknown_values: Vec<Node>,
    /// Whether the directory in `name` is built, and does not merely hold a deployer or a single manifest.
    pub reads_directory: bool,
}

pub(super) enum PreparedBuild {
    Job(Box<BuildJob>),
    /// Objects that need no program. Their spans point into the sources.
    Objects(Vec<Node>),
}

pub(super) type BuiltPart = BuildPart<TracedObjects>;

impl BuildPart<PreparedBuild> {
    pub(super) fn prepare(
        repository: &mut BuildRepository,
        request: GapResult<BuildRequest>,
        label: String,
        anchor: Span,
        mut record: BuildRecord,
    ) -> Self {
        let beside_anchor = directory_of(Path::new(&repository.sources[anchor.file as usize].name));
        let directory = request.as_ref().ok().and_then(BuildRequest::directory);
        let reads_directory =
            directory.is_some() && !matches!(&request, Ok(BuildRequest::Files { files, .. }) if files.len() == 1);
        let directory = display_name(&Path::new(".").join(directory.unwrap_or(beside_anchor)));
        let unknown_values = request
            .as_ref()
            .map(BuildRequest::list_unknown_values)
            .unwrap_or_default();
        let content = request.and_then(|request| collect(repository, request, anchor, &mut record));
        // The files themselves show such a fault, whatever else was left out.
        if content.is_err() {
            record.gaps.clear();
        }
        Self {
            content,
            unknown_values,
            reads_directory,
            name: BuildName {
                label,
                directory,
                anchor,
                owner: None,
            },
            record,
        }
    }
}

fn collect(
    repository: &mut BuildRepository,
    request: BuildRequest,
    anchor: Span,
    record: &mut BuildRecord,
) -> GapResult<PreparedBuild> {
    let job = match request {
        BuildRequest::Objects(objects) => return Ok(PreparedBuild::Objects(objects)),
        BuildRequest::Files { files, .. } => {
            return Ok(PreparedBuild::Objects(read_manifests(
                repository, &files, anchor, record,
            )?));
        }
        BuildRequest::Overlay { directory, edit } => {
            let collected = kustomize::collect_edited(repository, &directory, &edit, anchor);
            record.append(collected.record);
            collected.job?
        }
        BuildRequest::Chart {
            release,
            post_renderers,
        } => {
            let collected = CollectedJob::from_release(repository, &release, anchor);
            record.append(collected.record);
            let mut job = match collected.job {
                Err(problem) if !record.missing_charts.is_empty() => {
                    return Err(BuildGap::from_problem(GapReason::MissingChart, &problem).into());
                }
                job => job?,
            };
            for renderer in post_renderers {
                let collected = kustomize::collect_post_renderer(repository, job, renderer);
                record.append(collected.record);
                job = collected.job?;
            }
            job
        }
    };
    Ok(PreparedBuild::Job(Box::new(job)))
}

/// Reads a manifest that is applied as it is, as a build of its own.
pub(crate) fn read_lone_manifest(repository: &mut BuildRepository, path: &Path) -> GapResult<BuildOutput> {
    let name = BuildName {
        label: display_name(path),
        directory: display_name(directory_of(path)),
        anchor: start_of(repository.source_index(path)),
        owner: None,
    };
    let mut record = BuildRecord::default();
    match read_manifests(repository, &[path.to_path_buf()], name.anchor, &mut record) {
        Ok(objects) => Ok(BuildOutput::from_objects(
            name,
            record,
            TracedObjects { objects, printed: None },
        )),
        Err(problem) => Err(Box::new(BuildGap {
            used: [name.anchor.file].into(),
            build: Some(name),
            ..BuildGap::from_problem(GapReason::Failure, &problem)
        })),
    }
}

/// A directory often holds the files of other programs too, so only a file that looks like a manifest must be valid.
fn read_manifests(
    repository: &mut BuildRepository,
    files: &[PathBuf],
    at: Span,
    record: &mut BuildRecord,
) -> BuildResult<Vec<Node>> {
    let mut objects = Vec::new();
    // No program gets this input. It applies the limits of a build.
    let mut input = BuildInput::default();
    for path in files {
        let (file, bytes) = repository.read(path, at)?;
        let source = &repository.sources[file as usize];
        let looks_like_manifest = |text: &str| text.contains("apiVersion") && text.contains("kind");
        let is_undecodable = source.text.is_empty() && looks_like_manifest(&String::from_utf8_lossy(&bytes));
        input.add_file(PathBuf::new(), bytes, at)?;
        if !is_undecodable && !looks_like_manifest(&source.text) {
            continue;
        }
        record.used.insert(file);
        if is_undecodable {
            return Err(failed(
                start_of(file),
                "this manifest is not valid UTF-8",
                "save the file as UTF-8",
            ));
        }
        let mut found = parse_objects(source, file).map_err(invalid_manifest)?;
        found.retain(is_deployable);
        record.replaced.extend((!found.is_empty()).then_some(file));
        objects.extend(found);
    }
    Ok(objects)
}

pub(super) fn invalid_manifest(at: Span) -> Box<Diagnostic> {
    failed(at, "this manifest is not valid YAML", "correct its syntax")
}

fn is_deployable(object: &Node) -> bool {
    let is_typed = given_text(object, "apiVersion")
        .and(given_text(object, "kind"))
        .is_some();
    is_typed && !matches!(api_group(object), "kustomize.config.k8s.io" | "hagen.dev")
}

impl BuiltPart {
    pub(super) fn objects(&self) -> &[Node] {
        self.content.as_ref().map_or(&[], |traced| &traced.objects)
    }

    pub(super) fn size_in_bytes(&self) -> usize {
        let printed = self.content.as_ref().ok().and_then(|traced| traced.printed.as_ref());
        let objects: usize = self.objects().iter().map(size_in_bytes).sum();
        objects.max(printed.map_or(0, |printed| printed.source.text.len()))
    }

    /// Makes the changes that a deployer makes after its build.
    pub(super) fn apply_deployer(
        &mut self,
        deployer: &FoundDeployer,
        referenced: &ReferencedObjects,
        sources: &[Source],
    ) {
        if let Ok(traced) = &mut self.content
            && let Err(problem) = substitute(traced, deployer, referenced, sources, &mut self.record)
        {
            self.content = Err(problem.into());
        }
        for object in self.content.iter_mut().flat_map(|traced| &mut traced.objects) {
            add_metadata(object, deployer);
        }
    }

    /// Names the deployer in the build and its gaps. A placeholder's gap names none, because many share a variable.
    pub(super) fn name_deployer(&mut self, deployer: &FoundDeployer) {
        self.name.owner = Some(BuildOwner::InCluster(deployer.cluster.clone(), deployer.name.clone()));
        let whole = self.content.as_mut().err().map(Box::as_mut);
        for gap in self
            .record
            .gaps
            .iter_mut()
            .chain(whole)
            .filter(|gap| !gap.is_placeholder)
        {
            gap.deployer = Some(deployer.for_gap());
        }
    }

    /// A placeholder that a chart does not print may have gone into a condition, where it counts as true.
    pub(super) fn doubt_unprinted_values(&mut self) {
        let Ok(TracedObjects {
            objects,
            printed: Some(printed),
        }) = &self.content
        else {
            return;
        };
        let decoded = LazyCell::new(|| secrets::in_objects(objects));
        let is_printed =
            |text: &str| printed.source.text.contains(text) || decoded.iter().any(|value| value.contains(text));
        if let Some(value) = self.unknown_values.iter().find(|value| !is_printed(value.text(""))) {
            let cause = "this value is unknown, and may decide which objects the chart renders";
            self.record.gaps.push(BuildGap::new(
                GapReason::Value,
                value.span,
                cause,
                GapReason::Value.next_step(),
            ));
        } else if let Some(value) = self.unknown_values.first() {
            let text = "the chart only prints this unknown value; in a condition, it would count as true";
            self.record.assume(value.span, text.to_owned());
        }
    }

    /// Replaces each value that SOPS has encrypted by a placeholder.
    pub(super) fn hide_encrypted_values(&mut self) {
        let hide = |scalar: &mut Scalar| {
            if scalar.text.starts_with(ENCRYPTED) && scalar.text.ends_with(']') {
                scalar.text = placeholder("encrypted").into();
            }
        };
        for object in self.content.iter_mut().flat_map(|traced| &mut traced.objects) {
            visit_scalars(object, &hide);
        }
    }
}

fn add_metadata(object: &mut Node, deployer: &FoundDeployer) {
    let lacks_namespace = given_text(object, "metadata.namespace").is_none() && !is_cluster_scoped(object.text("kind"));
    let metadata = field_mut(object, "metadata");
    if let Some(namespace) = deployer.target_namespace().filter(|_| lacks_namespace) {
        set_text(metadata, "namespace", namespace);
    }
    for field in ["labels", "annotations"] {
        for (key, value) in deployer.spec().child("commonMetadata").child(field).entries() {
            set_text(field_mut(metadata, field), key, value.text(""));
        }
    }
}
