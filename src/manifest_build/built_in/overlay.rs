//! Collects the objects that a Kustomization includes, and changes them in Kustomize's order.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::generators::GENERATOR_KINDS;
use super::included::IncludedObject;
use super::patches::{PatchSelector, apply_patch, deletes, describe_target};
use super::transformers::{set_images, set_metadata, set_replicas};
use crate::diagnostics::gap::GapReason;
use crate::document::expansion::{copy_tree, spend, spend_on_text, spend_on_tree};
use crate::document::text::decode_any;
use crate::document::{Node, Span};
use crate::env::paths::normalize;
use crate::knowledge::placeholders::placeholder;
use crate::kubernetes::id::ObjectId;
use crate::kubernetes::tree::ObjectTree;
use crate::manifest_build::field::whole_file;
use crate::manifest_build::kustomization::apply_edit;
use crate::manifest_build::kustomize::list_known_fields;
use crate::manifest_build::listing::{find_kustomization, is_kustomization};
use crate::manifest_build::manifest::ManifestFile;
use crate::manifest_build::nodes::{api_group, given_text, is_true, scalars, text_node};
use crate::manifest_build::record::{BuildGap, BuildRecord, GapResult};
use crate::manifest_build::repository::{BuildRepository, directory_of, display_name, start_of};
use crate::manifest_build::unapplied::{
    AppliedKustomization, OverlayFault, ReachedObjects, UnappliedPart, UnappliedReason, digest_of, digest_of_tree,
};
use crate::scan::parse_inline_yaml;

/// The fields that change objects, and that only Kustomize applies.
const UNAPPLIED_FIELDS: [&str; 10] = [
    "configurations",
    "crds",
    "generators",
    "helmChartInflationGenerator",
    "helmGlobals",
    "imageTags",
    "openapi",
    "replacements",
    "transformers",
    "vars",
];

/// The fields that change every object of a Kustomization.
const TRANSFORMING_FIELDS: [&str; 8] = [
    "commonAnnotations",
    "commonLabels",
    "images",
    "labels",
    "namePrefix",
    "nameSuffix",
    "namespace",
    "replicas",
];

const MAX_DEPTH: usize = 64;
/// How often one build may include a file. Bases that are included twice on each level would double the work each time.
const MAX_INCLUSIONS: usize = 5_000;
/// The API server accepts no larger ConfigMap or Secret.
const MAX_OBJECT_DATA_BYTES: usize = 1 << 20;

fn is_known_field(key: &str) -> bool {
    key == "helmCharts" || UNAPPLIED_FIELDS.contains(&key) || list_known_fields().any(|known| known == key)
}

/// What becomes of the patches, images and replica counts of the Kustomizations.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum OverlayEdits {
    Applied,
    Skipped,
}

/// Reads everything that one build includes.
pub(super) struct OverlayReader<'a> {
    repository: &'a mut BuildRepository,
    record: &'a mut BuildRecord,
    anchor: Span,
    edits: OverlayEdits,
    /// The Kustomizations that are being read.
    open: Vec<u32>,
    inclusions: BTreeMap<u32, usize>,
    /// What the parts that are being skipped may change.
    reach: Arc<ReachedObjects>,
}

impl<'a> OverlayReader<'a> {
    pub(super) fn new(
        repository: &'a mut BuildRepository,
        record: &'a mut BuildRecord,
        anchor: Span,
        edits: OverlayEdits,
    ) -> Self {
        Self {
            repository,
            record,
            anchor,
            edits,
            open: Vec::new(),
            inclusions: BTreeMap::new(),
            reach: Arc::default(),
        }
    }

    /// Reads manifests that are applied as they are.
    pub(super) fn read_files(mut self, files: &[PathBuf]) -> GapResult<Vec<IncludedObject>> {
        let mut objects = Vec::new();
        for path in files.iter().filter(|path| !is_kustomization(path)) {
            match self.follow_links(path) {
                Some(target) => self.include(&target, Node::null(), &mut objects)?,
                None => self.skip_file(UnappliedReason::Missing, path),
            }
        }
        Ok(objects)
    }

    /// Applies the Kustomization of a directory after an edit. Without a Kustomization, the edit takes its place.
    pub(super) fn read_directory(mut self, directory: &Path, edit: &Node) -> GapResult<Vec<IncludedObject>> {
        let mut objects = Vec::new();
        let directory = self.repository.confine(directory, self.anchor)?;
        match find_kustomization(self.repository, &directory) {
            Some(path) => self.include(&path, edit, &mut objects)?,
            None => self.apply_fields(&directory, edit, &mut objects)?,
        }

        let mut ids = BTreeSet::new();
        for object in objects
            .iter()
            .filter(|object| !ids.insert(ObjectId::in_cluster(&*object.node)))
        {
            self.skip_field(UnappliedReason::Rejected(OverlayFault::Duplicate), &object.node);
        }
        Ok(objects)
    }

    fn skip_field(&mut self, reason: UnappliedReason, field: &Node) {
        if field.is_set() {
            self.record.notes.unapplied.push(UnappliedPart {
                reason,
                span: field.span,
                digest: digest_of_tree(field),
                reach: Arc::clone(&self.reach),
            });
        }
    }

    /// Notes that the parts which `skip` records may change these objects.
    fn reaching<'o>(&mut self, objects: impl Iterator<Item = &'o IncludedObject>, skip: impl FnOnce(&mut Self)) {
        let describe = |object: &IncludedObject| (object.node.span.file, object.node.text("kind").to_owned());
        let reach = ReachedObjects::from_iter(objects.map(describe));
        reach.iter().for_each(|(_, kind)| spend_on_text(kind));
        self.reach = Arc::new(reach);
        skip(self);
        self.reach = Arc::default();
    }

    fn skip_file(&mut self, reason: UnappliedReason, path: &Path) {
        let file = self.repository.source_index(path);
        self.record.used.insert(file);
        self.record.notes.unapplied.push(UnappliedPart {
            reason,
            span: start_of(file),
            digest: digest_of(self.repository.peek_bytes(path)),
            reach: Arc::clone(&self.reach),
        });
    }

    fn parse(&mut self, path: &Path) -> Arc<ManifestFile> {
        let manifest = self.repository.manifest(path);
        self.record.used.insert(manifest.file);
        self.record.replaced.insert(manifest.file);
        manifest
    }

    fn count_inclusion(&mut self, path: &Path, file: u32) -> GapResult<()> {
        let count = self.inclusions.entry(file).or_default();
        *count += 1;
        if *count <= MAX_INCLUSIONS && self.open.len() <= MAX_DEPTH {
            return Ok(());
        }
        let name = display_name(path);
        let cause = format!("{name} is included more than {MAX_INCLUSIONS} times or through {MAX_DEPTH} levels");
        let next_step = "list each base once, or name a smaller directory";
        Err(BuildGap::new(GapReason::Limit, self.anchor, cause, next_step).into())
    }

    /// Adds the objects of a manifest or of a Kustomization. A Component also changes the `objects` that exist.
    fn include(&mut self, path: &Path, edit: &Node, objects: &mut Vec<IncludedObject>) -> GapResult<()> {
        let manifest = self.parse(path);
        self.count_inclusion(path, manifest.file)?;
        if manifest.fault.is_some() {
            self.skip_file(UnappliedReason::Unreadable, path);
        }

        if !is_kustomization(path) || manifest.objects().next().is_some() {
            // Each inclusion becomes a copy, at the end of the build at the latest.
            manifest.objects().for_each(|object| spend_on_tree(object));
            objects.extend(manifest.objects().map(IncludedObject::new));
        } else if self.open.contains(&manifest.file) {
            self.skip_file(UnappliedReason::Cycle, path);
        } else {
            self.open.push(manifest.file);
            self.include_kustomization(directory_of(path), &manifest, edit, objects)?;
            self.open.pop();
        }
        Ok(())
    }

    fn include_kustomization(
        &mut self,
        directory: &Path,
        manifest: &ManifestFile,
        edit: &Node,
        objects: &mut Vec<IncludedObject>,
    ) -> GapResult<()> {
        let mut fields = copy_tree(manifest.first());
        apply_edit(&mut fields, edit);
        let first = self.record.notes.kustomizations.len();
        self.record.notes.kustomizations.push(AppliedKustomization {
            file: manifest.file,
            namespace: None,
        });

        self.apply_fields(directory, &fields, objects)?;

        if let Some(namespace) = given_text(&fields, "namespace") {
            for applied in &mut self.record.notes.kustomizations[first..] {
                applied.namespace = Some(namespace.to_owned());
            }
        }
        Ok(())
    }

    fn apply_fields(&mut self, directory: &Path, fields: &Node, objects: &mut Vec<IncludedObject>) -> GapResult<()> {
        // A Component may patch the unread objects of the Kustomization that includes it.
        let is_component = fields.text("kind") == "Component";
        let unrelated_sources = if is_component {
            0
        } else {
            self.record.notes.unread_sources
        };

        let entries = |key: &'static str| fields.child(key).items().iter().filter(|entry| entry.is_set());
        for entry in entries("resources").chain(entries("bases")) {
            if let Some(path) = self.resolve_entry(directory, entry) {
                let mut included = Vec::new();
                self.include(&path, Node::null(), &mut included)?;
                objects.extend(included);
            }
        }
        self.record.notes.unread_sources += entries("helmCharts").chain(entries("generators")).count();
        self.apply_generators(directory, fields, objects);
        for entry in entries("components") {
            if let Some(path) = self.resolve_entry(directory, entry) {
                self.include(&path, Node::null(), objects)?;
            }
        }

        let is_complete = self.record.notes.unread_sources == unrelated_sources;
        for entry in self.take_edits(fields, "patchesStrategicMerge") {
            self.apply_patch_entry(directory, entry, objects, is_complete);
        }
        for entry in self.take_edits(fields, "patches") {
            self.apply_patch_entry(directory, entry, objects, is_complete);
        }
        set_metadata(objects, fields);
        for entry in self.take_edits(fields, "patchesJson6902") {
            self.apply_patch_entry(directory, entry, objects, is_complete);
        }
        for entry in self.take_edits(fields, "replicas") {
            if !set_replicas(objects, entry) && is_complete {
                self.skip_field(UnappliedReason::Rejected(OverlayFault::Replicas), entry);
            }
        }
        set_images(objects, &self.take_edits(fields, "images"));

        self.skip_unapplied(directory, fields, objects);
        for key in TRANSFORMING_FIELDS {
            if !is_complete {
                self.skip_field(UnappliedReason::FieldOfUnread(key), fields.child(key));
            } else if fields.get("configurations").is_some() {
                // Kustomize needs no configuration for the kinds of Kubernetes.
                let custom = objects.iter().filter(|object| api_group(&object.node).contains('.'));
                self.reaching(custom, |reader| {
                    reader.skip_field(UnappliedReason::Field("configurations"), fields.child(key));
                });
            }
        }
        Ok(())
    }

    /// The items of a field that edits objects, unless the edits are skipped.
    fn take_edits<'f>(&mut self, fields: &'f Node, key: &str) -> Vec<&'f Node> {
        let items = fields.child(key).items().iter();
        let edits = Vec::from_iter(items.filter(|item| item.is_set() && self.edits == OverlayEdits::Applied));
        self.record.notes.has_edits |= !edits.is_empty();
        edits
    }

    fn apply_generators(&mut self, directory: &Path, fields: &Node, objects: &mut Vec<IncludedObject>) {
        let options = fields.child("generatorOptions");
        for kind in GENERATOR_KINDS {
            for generator in fields.child(kind.field).items() {
                let has_suffix = ![options, generator.child("options")]
                    .iter()
                    .any(|options| is_true(options, "disableNameSuffixHash"));
                let mut read_input = |written: &str, entry: &Node| {
                    let path = normalize(&directory.join(written));
                    self.read_generator_input(&path, entry, has_suffix)
                };
                if !kind.apply(generator, options, objects, &mut read_input) {
                    self.skip_field(UnappliedReason::Patch, generator);
                } else if has_suffix {
                    self.skip_field(UnappliedReason::HashSuffix, generator);
                }
            }
        }
    }

    /// A file that is no text, or too large for an object, gives a value that stands for its bytes.
    fn read_generator_input(&mut self, path: &Path, entry: &Node, has_suffix: bool) -> Option<Node> {
        let Some(path) = self.follow_links(path).filter(|path| self.repository.is_file(path)) else {
            self.skip_field(UnappliedReason::Missing, entry);
            return None;
        };
        let file = self.repository.source_index(&path);
        self.record.used.insert(file);
        let bytes = self.repository.peek_bytes(&path).unwrap_or_default();
        // A generator can name one large file thousands of times.
        spend(bytes.len());
        if has_suffix {
            self.skip_file(UnappliedReason::HashSuffix, &path);
        }

        let text = decode_any(&bytes).filter(|text| text.len() <= MAX_OBJECT_DATA_BYTES);
        let text = text.unwrap_or_else(|| placeholder(&format!("data-{:016x}", digest_of(&bytes))));
        Some(text_node(&text, whole_file(&self.repository.sources, file)))
    }

    /// The file or directory behind a path; `None` if it is missing, or lies outside the repository.
    fn follow_links(&mut self, path: &Path) -> Option<PathBuf> {
        let target = self.repository.follow_links(path)?;
        if target != path && self.repository.is_file(path) {
            self.record.used.insert(self.repository.source_index(path));
        }
        Some(target)
    }

    /// The file that an entry names. A directory stands for its Kustomization.
    fn resolve_entry(&mut self, directory: &Path, entry: &Node) -> Option<PathBuf> {
        let written = entry.text("");
        let path = self.follow_links(&normalize(&directory.join(written)));
        let file = path.map(|path| find_kustomization(self.repository, &path).unwrap_or(path));
        let file = file.filter(|file| self.repository.is_file(file));
        if file.is_none() && self.repository.is_remote(directory, written) {
            self.record.notes.unread_sources += 1;
            self.skip_field(UnappliedReason::Remote, entry);
        } else if file.is_none() {
            self.skip_field(UnappliedReason::Missing, entry);
        }
        file
    }

    /// The documents that an entry contains, or whose file it names.
    fn read_documents(&mut self, directory: &Path, entry: &Node) -> Vec<Arc<Node>> {
        let is_inline = entry.text("").contains(['\n', '{']);
        if let Some(text) = entry.get("patch").or(is_inline.then_some(entry)) {
            let documents = parse_inline_yaml(&self.repository.sources, text);
            return documents.into_iter().filter(Node::is_set).map(Arc::new).collect();
        }
        let path = self.resolve_entry(directory, entry.get("path").unwrap_or(entry));
        path.map(|path| self.parse(&path).documents.clone()).unwrap_or_default()
    }

    fn apply_patch_entry(
        &mut self,
        directory: &Path,
        entry: &Node,
        objects: &mut Vec<IncludedObject>,
        is_complete: bool,
    ) {
        let target = entry.child("target");
        let patches = self.read_documents(directory, entry);
        if patches.is_empty() {
            self.skip_field(UnappliedReason::Patch, entry);
        }

        for patch in &patches {
            let selector = PatchSelector::new(target, patch);
            let has_target = target.is_set() || patch.at("metadata.name").is_set();
            let mut is_found = false;
            let mut failed = Vec::new();
            objects.retain_mut(|object| {
                if !has_target || !selector.selects(object) {
                    return true;
                }
                is_found = true;
                failed.extend(apply_patch(object, patch, entry.child("options")));
                !deletes(patch)
            });
            for operation in failed {
                self.skip_field(UnappliedReason::Rejected(OverlayFault::Operation), operation);
            }

            // A patch for all objects of a kind may rightly find none, but may also apply to unread objects.
            let is_for_all = target.is_set() && !target.child("name").is_set();
            let is_known = if is_for_all { is_complete } else { is_found };
            if !is_known {
                self.skip_field(UnappliedReason::Patch, patch);
                self.skip_field(UnappliedReason::Patch, target);
            }
            if !is_found && !is_known {
                self.record.notes.lone_patches.extend(describe_target(target, patch));
            }
        }
    }

    fn skip_unapplied(&mut self, directory: &Path, fields: &Node, objects: &[IncludedObject]) {
        for key in UNAPPLIED_FIELDS {
            let Some(field) = fields.get(key) else { continue };
            if key == "generators" {
                self.skip_field(UnappliedReason::Generator, field);
                self.skip_named_files(UnappliedReason::Generator, directory, field);
            } else {
                // Each replacement names its own targets.
                self.reaching(objects.iter().filter(|_| key != "replacements"), |reader| {
                    reader.skip_field(UnappliedReason::Field(key), field);
                    reader.skip_named_files(UnappliedReason::FieldInput, directory, field);
                });
            }
        }
        for (_, field) in fields.entries().filter(|(key, _)| !is_known_field(key)) {
            self.skip_field(UnappliedReason::Rejected(OverlayFault::UnknownField), field);
        }
        for chart in fields.child("helmCharts").items() {
            self.skip_field(UnappliedReason::Chart, chart);
        }
        for entry in fields.child("labels").items() {
            if entry.get("fields").is_some() {
                self.reaching(objects.iter(), |reader| {
                    reader.skip_field(UnappliedReason::Field("labels"), entry)
                });
            }
        }

        for entry in fields.child("replacements").items() {
            let in_file = entry.get("path").map(|_| self.read_documents(directory, entry));
            let documents = in_file.iter().flatten();
            let replacements = documents.flat_map(|document| document.items().iter().chain([&**document]));
            for replacement in replacements.chain([entry]) {
                if replacement.get("targets").is_some() {
                    self.skip_replacement(replacement, objects);
                }
            }
        }
    }

    fn skip_named_files(&mut self, reason: UnappliedReason, directory: &Path, field: &Node) {
        for value in scalars(field) {
            // A generator may name a file as `KEY=PATH`.
            let written = value.text("").rsplit('=').next().unwrap_or_default();
            let path = self.follow_links(&normalize(&directory.join(written)));
            if let Some(file) = path.filter(|path| self.repository.is_file(path)) {
                self.skip_file(reason, &file);
            }
        }
    }

    /// A change to the source of a replacement also changes its targets.
    fn skip_replacement(&mut self, replacement: &Node, objects: &[IncludedObject]) {
        let selections = replacement.child("targets").items().iter().map(|it| it.child("select"));
        let selectors = Vec::from_iter(selections.map(|select| PatchSelector::new(select, select)));
        let targets = objects
            .iter()
            .filter(|object| selectors.iter().any(|it| it.selects(object)));

        let source = replacement.child("source");
        let selector = PatchSelector::new(source, source);
        self.reaching(targets, |reader| {
            reader.skip_field(UnappliedReason::FieldInput, replacement);
            for object in objects
                .iter()
                .filter(|object| source.is_set() && selector.selects(object))
            {
                let steps = given_text(source, "fieldPath").unwrap_or("metadata.name").split('.');
                let nearest = steps.fold(&*object.node, |node, step| node.get(step).unwrap_or(node));
                reader.skip_field(UnappliedReason::Field("replacements"), nearest);
            }
        });
    }
}
