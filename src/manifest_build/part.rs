//! Takes one request from its files to its final objects.

use std::cell::LazyCell;
use std::path::{Path, PathBuf};

use super::built_in::{self, OverlayEdits};
use super::deployer::FoundDeployer;
use super::job::{BuildJob, CollectedJob};
use super::kustomize;
use super::nodes::{api_group, empty_map, field_mut, given_text, set_text, size_in_bytes};
use super::output::{BuildOutput, TracedObjects};
use super::printed::parse_objects;
use super::program::BuildInput;
use super::record::{BuildGap, BuildName, BuildRecord, GapResult};
use super::references::ReferencedObjects;
use super::repository::{BuildRepository, BuildResult, directory_of, display_name, failed, start_of};
use super::request::BuildRequest;
use super::runner::BuildEngine;
use super::secrets;
use super::substitution::{UnknownVariables, VariableSources, substitute};
use crate::diagnostics::Diagnostic;
use crate::diagnostics::gap::GapReason;
use crate::document::{Node, Source, Span};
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
    /// The result of the built-in engine, which counts if the program fails.
    pub fallback: Option<FallbackBuild>,
}

pub(super) struct FallbackBuild {
    objects: Vec<Node>,
    record: BuildRecord,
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
        engine: &BuildEngine,
        request: GapResult<BuildRequest>,
        label: String,
        anchor: Span,
        record: BuildRecord,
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
        let mut part = Self {
            content: Ok(PreparedBuild::Objects(Vec::new())),
            unknown_values,
            reads_directory,
            name: BuildName {
                label,
                directory,
                anchor,
                owner: None,
            },
            record,
            fallback: None,
        };
        part.content = request.and_then(|request| part.read_request(repository, engine, request));
        // The files themselves show such a fault, whatever else was left out.
        if part.content.is_err() {
            part.record.gaps.clear();
        }
        part
    }

    fn read_request(
        &mut self,
        repository: &mut BuildRepository,
        engine: &BuildEngine,
        request: BuildRequest,
    ) -> GapResult<PreparedBuild> {
        let anchor = self.name.anchor;
        let needs_program = matches!(request, BuildRequest::Overlay { .. } | BuildRequest::Chart { .. });
        let without_programs = match engine {
            BuildEngine::Programs => return collect_into(repository, request, anchor, &mut self.record),
            BuildEngine::ProgramsOrBuiltIn(labels) if needs_program => labels,
            BuildEngine::BuiltIn | BuildEngine::ProgramsOrBuiltIn(_) => {
                return build_into(repository, &request, anchor, &mut self.record).map(PreparedBuild::Objects);
            }
        };

        let mut record = self.record.clone();
        let objects = build_into(repository, &request, anchor, &mut record);
        self.fallback = objects.ok().map(|objects| FallbackBuild { objects, record });
        // A build that no program may run is collected all the same, so that its files count as read.
        let prepared = collect_into(repository, request, anchor, &mut self.record)?;
        match without_programs.get(&self.name.label) {
            Some(gap) => Err(BuildGap::new(gap.reason, anchor, &gap.cause, &gap.next_step).into()),
            None => Ok(prepared),
        }
    }
}

/// Applies the Kustomization in a file with the built-in engine. `None` if it reaches a limit.
pub(crate) fn apply_overlay(
    repository: &mut BuildRepository,
    kustomization: &Path,
    edits: OverlayEdits,
) -> Option<BuildOutput> {
    let directory = directory_of(kustomization);
    let name = BuildName {
        label: display_name(directory),
        directory: display_name(directory),
        anchor: start_of(repository.source_index(kustomization)),
        owner: None,
    };
    let request = BuildRequest::Overlay {
        directory: directory.to_path_buf(),
        edit: empty_map(name.anchor),
    };
    let mut record = BuildRecord::default();
    let objects = built_in::build(repository, &request, name.anchor, edits, &mut record).ok()?;
    record.inputs.clone_from(&record.used);
    let traced = TracedObjects { objects, printed: None };
    Some(BuildOutput::from_objects(name, record, traced))
}

/// Reads a request with the built-in engine.
fn build_into(
    repository: &mut BuildRepository,
    request: &BuildRequest,
    anchor: Span,
    record: &mut BuildRecord,
) -> GapResult<Vec<Node>> {
    let mut own = BuildRecord::default();
    let objects = built_in::build(repository, request, anchor, OverlayEdits::Applied, &mut own);
    record.notes = std::mem::take(&mut own.notes);
    record.inputs.extend(&own.used);
    record.append(own);
    objects
}

/// Collects the files that the program of a request needs.
fn collect_into(
    repository: &mut BuildRepository,
    request: BuildRequest,
    anchor: Span,
    record: &mut BuildRecord,
) -> GapResult<PreparedBuild> {
    let mut own = BuildRecord::default();
    let prepared = collect(repository, request, anchor, &mut own);
    record.inputs.extend(&own.used);
    record.append(own);
    prepared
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

    /// A chart often cannot be rendered without the templates or the default values of a dependency.
    pub(super) fn blame_missing_dependency(&mut self) {
        if let Err(gap) = &mut self.content
            && gap.reason == GapReason::Failure
            && let Some((_, missing)) = self.record.omitted_dependencies.first()
        {
            **gap = missing.clone();
        }
    }

    /// Takes the objects of the built-in engine if the program gave none, and returns whether it did.
    pub(super) fn fall_back(&mut self) -> bool {
        let Some(FallbackBuild { objects, mut record }) = self.fallback.take() else {
            return false;
        };
        // Kustomize does not read the configuration of a plugin that was left out.
        record.inputs.extend(&self.record.inputs);
        let Err(gap) = &self.content else {
            let is_partial = self.record.gaps.iter().any(|gap| gap.reason != GapReason::Value);
            self.record.inputs = record.inputs;
            self.record.notes = record.notes;
            self.record.notes.keep_unsettled(is_partial);
            return false;
        };

        record.gaps.push(BuildGap {
            build: Some(self.name.clone()),
            inputs: record.inputs.clone(),
            ..BuildGap::clone(gap)
        });
        record.secrets.append(&mut self.record.secrets);
        self.record = record;
        self.content = Ok(TracedObjects { objects, printed: None });
        true
    }

    /// Makes the changes that a deployer makes after its build.
    pub(super) fn apply_deployer(
        &mut self,
        deployer: &FoundDeployer,
        referenced: &ReferencedObjects,
        sources: &[Source],
        unknown: UnknownVariables,
    ) {
        let variables = VariableSources {
            deployer,
            referenced,
            unknown,
        };
        if let Ok(traced) = &mut self.content
            && let Err(problem) = substitute(traced, &variables, sources, &mut self.record)
        {
            self.content = Err(problem.into());
        }
        for object in self.content.iter_mut().flat_map(|traced| &mut traced.objects) {
            add_metadata(object, deployer);
        }
    }

    /// Names the deployer in the build and its gaps. A placeholder's gap names none, because many share a variable.
    pub(super) fn name_deployer(&mut self, deployer: &FoundDeployer) {
        self.name.owner = Some(deployer.as_owner());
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

    /// A placeholder counts as true in a condition. It may have gone into one if the chart does not print it, and it
    /// has if it is the `deciding` value.
    pub(super) fn doubt_conditions(&mut self, deciding: Option<Span>) {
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
        let unprinted = self.unknown_values.iter().find(|value| !is_printed(value.text("")));
        if let Some(span) = deciding.or(unprinted.map(|value| value.span)) {
            self.record.has_unknown_condition = true;
            let cause = "this value is unknown, and may decide which objects the chart renders";
            self.record.gaps.push(BuildGap::new(
                GapReason::Value,
                span,
                cause,
                GapReason::Value.next_step(),
            ));
        } else if let Some(value) = self.unknown_values.first() {
            let text = "the chart prints this unknown value, and compares it with no other text";
            self.record.assume(value.span, text.to_owned());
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
