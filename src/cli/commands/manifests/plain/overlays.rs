//! Collects the objects that a Kustomization includes, and changes them in Kustomize's order.

use std::collections::BTreeMap;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher, Hash};
use std::rc::Rc;

use super::files::{ManifestFile, SideFiles, is_kustomization, join, parent};
use super::model::{AppliedKustomization, IncludedObject, RootContents, UnevaluatedPart, UnevaluatedReason};
use super::patches::{PatchSelector, apply_patch, deletes, describe_target};
use super::transformers::{set_images, set_metadata, set_replicas};
use crate::build::kustomization::apply_edit;
use crate::build::nodes::{given_text, scalars};
use crate::cli::Failure;
use crate::document::{Node, plain};
use crate::kubernetes::tree::ObjectTree;
use crate::scan::parse_inline_yaml;

/// The fields that change objects, and that only a build applies.
const UNAPPLIED_FIELDS: [&str; 12] = [
    "configMapGenerator",
    "configurations",
    "crds",
    "generatorOptions",
    "generators",
    "helmChartInflationGenerator",
    "helmGlobals",
    "openapi",
    "replacements",
    "secretGenerator",
    "transformers",
    "vars",
];

const MAX_DEPTH: usize = 64;
/// How often one root may include a file. Bases that are included twice on each level would double the work each time.
const MAX_INCLUSIONS: usize = 5_000;

pub(super) fn digest_of(content: impl Hash) -> u64 {
    BuildHasherDefault::<DefaultHasher>::default().hash_one(content)
}

/// Reads everything that one root leads to.
pub(super) struct RootReader<'a> {
    pub files: &'a SideFiles<'a>,
    pub contents: RootContents,
    /// The Kustomizations that are being read.
    open: Vec<String>,
    inclusions: BTreeMap<String, usize>,
    /// The number of remote bases, charts and generators met so far. Their objects are unknown.
    pub unread_sources: usize,
}

impl<'a> RootReader<'a> {
    pub(super) fn new(files: &'a SideFiles<'a>, root: &str) -> Self {
        Self {
            files,
            contents: RootContents {
                file: root.to_owned(),
                ..RootContents::default()
            },
            open: Vec::new(),
            inclusions: BTreeMap::new(),
            unread_sources: 0,
        }
    }

    fn if_changed(&self, file: &str) -> Option<String> {
        self.files.repository.is_changed(file).then(|| file.to_owned())
    }

    fn add_unevaluated(&mut self, reason: UnevaluatedReason, file: String, digest: u64) {
        self.contents.unevaluated.push(UnevaluatedPart {
            reason,
            digest,
            changed_file: self.if_changed(&file),
            file,
        });
    }

    pub(super) fn skip_field(&mut self, reason: UnevaluatedReason, field: &Node) {
        if field.is_set() {
            let mut value = plain::json(field);
            value.sort_all_objects();
            self.add_unevaluated(
                reason,
                self.files.repository.path_of(field.span),
                digest_of(value.to_string()),
            );
        }
    }

    pub(super) fn skip_file(&mut self, reason: UnevaluatedReason, file: &str) {
        let content = self.if_changed(file).and_then(|_| self.files.read_bytes(file));
        self.add_unevaluated(reason, file.to_owned(), digest_of(content));
        self.contents.reached.insert(file.to_owned());
    }

    fn parse(&mut self, path: &str) -> Rc<ManifestFile> {
        self.contents.reached.insert(path.to_owned());
        self.files.parse(path)
    }

    /// Adds the objects of a manifest or of a Kustomization. A Component also changes the `objects` that exist.
    pub(super) fn include(
        &mut self,
        path: &str,
        edit: &Node,
        objects: &mut Vec<IncludedObject>,
    ) -> Result<(), Failure> {
        let count = self.inclusions.entry(path.to_owned()).or_default();
        *count += 1;
        if *count > MAX_INCLUSIONS || self.open.len() > MAX_DEPTH {
            let name = self.files.repository.shown_name(path);
            let why = format!("{name} is included more than {MAX_INCLUSIONS} times or through {MAX_DEPTH} levels");
            return Err(Failure::new(why).hint("list each base once, or name a smaller directory with `--files`"));
        }

        let file = self.parse(path);
        if file.fault.is_some() && path != self.contents.file {
            self.skip_file(UnevaluatedReason::Unreadable, path);
        }
        if !is_kustomization(path) || file.objects().next().is_some() {
            objects.extend(
                file.objects()
                    .map(|node| IncludedObject::new(Rc::clone(node), self.if_changed(path))),
            );
        } else if self.open.iter().any(|open| open == path) {
            self.contents.cycles.insert(path.to_owned());
        } else {
            self.open.push(path.to_owned());
            self.include_kustomization(&file, edit, objects)?;
            self.open.pop();
        }
        Ok(())
    }

    fn include_kustomization(
        &mut self,
        file: &ManifestFile,
        edit: &Node,
        objects: &mut Vec<IncludedObject>,
    ) -> Result<(), Failure> {
        let mut fields = file.first().clone();
        apply_edit(&mut fields, edit);
        let first_part = self.contents.unevaluated.len();
        let first_kustomization = self.contents.kustomizations.len();
        self.contents.kustomizations.push(AppliedKustomization {
            file: file.path.clone(),
            deployer: None,
            cluster: None,
            namespace: None,
        });

        self.apply_fields(parent(&file.path), &fields, objects)?;

        if let Some(namespace) = given_text(&fields, "namespace") {
            for applied in &mut self.contents.kustomizations[first_kustomization..] {
                applied.namespace = Some(namespace.to_owned());
            }
        }
        if let Some(changed) = self.if_changed(&file.path) {
            let parts = self.contents.unevaluated[first_part..]
                .iter_mut()
                .map(|part| &mut part.changed_file);
            for nearest in parts.chain(objects.iter_mut().map(|object| &mut object.changed_file)) {
                nearest.get_or_insert_with(|| changed.clone());
            }
        }
        Ok(())
    }

    pub(super) fn apply_fields(
        &mut self,
        directory: &str,
        fields: &Node,
        objects: &mut Vec<IncludedObject>,
    ) -> Result<(), Failure> {
        let unread_before = self.unread_sources;
        let entries = |key: &'static str| fields.child(key).items().iter().filter(|entry| entry.is_set());
        for entry in entries("resources").chain(entries("bases")) {
            if let Some(path) = self.resolve_entry(directory, entry) {
                let mut included = Vec::new();
                self.include(&path, Node::null(), &mut included)?;
                objects.extend(included);
            }
        }
        self.unread_sources += entries("helmCharts").chain(entries("generators")).count();
        for entry in entries("components") {
            if let Some(path) = self.resolve_entry(directory, entry) {
                self.include(&path, Node::null(), objects)?;
            }
        }

        // A Component may patch the unread objects of the Kustomization that includes it.
        let is_complete = self.unread_sources
            == if fields.text("kind") == "Component" {
                0
            } else {
                unread_before
            };
        for entry in entries("patchesStrategicMerge").chain(entries("patches")) {
            self.apply_patch_entry(directory, entry, objects, is_complete);
        }
        set_metadata(objects, fields);
        for entry in entries("patchesJson6902") {
            self.apply_patch_entry(directory, entry, objects, is_complete);
        }
        for object in objects.iter_mut() {
            set_replicas(object, fields.child("replicas").items());
            set_images(object, fields.child("images").items());
        }

        self.skip_unapplied(directory, fields, objects);
        if !is_complete || fields.get("configurations").is_some() {
            for key in [
                "commonAnnotations",
                "commonLabels",
                "images",
                "labels",
                "namePrefix",
                "nameSuffix",
                "namespace",
                "replicas",
            ] {
                self.skip_field(UnevaluatedReason::Field(key), fields.child(key));
            }
        }
        Ok(())
    }

    /// The file that an entry names. A directory stands for its Kustomization.
    fn resolve_entry(&mut self, directory: &str, entry: &Node) -> Option<String> {
        let written = entry.text("");
        let path = self.files.resolve(directory, written);
        let file = path.map(|path| self.files.find_kustomization(&path).unwrap_or(path));
        let file = file.filter(|file| self.files.is_file(file));
        let named = join(directory, written);
        if file.is_some() {
            self.contents.reached.insert(named);
        } else if written.contains([':', '?']) || written.starts_with("github.com/") {
            self.unread_sources += 1;
            self.skip_field(UnevaluatedReason::Remote, entry);
        } else {
            self.skip_field(UnevaluatedReason::Missing, entry);
        }
        file
    }

    /// The documents that an entry holds, or whose file it names.
    fn read_documents(&mut self, directory: &str, entry: &Node) -> Vec<Rc<Node>> {
        let inline = entry
            .get("patch")
            .or(entry.text("").contains(['\n', '{']).then_some(entry));
        if let Some(text) = inline {
            let documents = parse_inline_yaml(&self.files.repository.sources.borrow(), text);
            return documents.into_iter().filter(Node::is_set).map(Rc::new).collect();
        }
        let path = self.resolve_entry(directory, entry.get("path").unwrap_or(entry));
        path.map(|path| self.parse(&path).documents.clone()).unwrap_or_default()
    }

    fn apply_patch_entry(
        &mut self,
        directory: &str,
        entry: &Node,
        objects: &mut Vec<IncludedObject>,
        is_complete: bool,
    ) {
        let target = entry.child("target");
        let patches = self.read_documents(directory, entry);
        if patches.is_empty() {
            self.skip_field(UnevaluatedReason::Patch, entry);
        }

        for patch in &patches {
            let selector = PatchSelector::new(target, patch);
            let has_target = target.is_set() || patch.at("metadata.name").is_set();
            let mut is_found = false;
            let mut fits = true;
            objects.retain_mut(|object| {
                if !has_target || !selector.selects(object) {
                    return true;
                }
                is_found = true;
                fits &= apply_patch(object, patch, entry.child("options")).is_some();
                object.changed_file = object
                    .changed_file
                    .take()
                    .or(self.if_changed(&self.files.repository.path_of(patch.span)));
                !deletes(patch)
            });

            // A patch for all objects of a kind may rightly find none, but may also apply to unread objects.
            let is_for_all = target.is_set() && !target.child("name").is_set();
            let is_known = if is_for_all { is_complete } else { is_found };
            if !fits || !is_known {
                self.skip_field(UnevaluatedReason::Patch, patch);
                self.skip_field(UnevaluatedReason::Patch, target);
            }
            if !is_found && !is_known {
                self.contents.lone_patches.extend(describe_target(target, patch));
            }
        }
    }

    fn skip_unapplied(&mut self, directory: &str, fields: &Node, objects: &[IncludedObject]) {
        for (key, field) in UNAPPLIED_FIELDS
            .into_iter()
            .filter_map(|key| Some((key, fields.get(key)?)))
        {
            self.skip_field(UnevaluatedReason::Field(key), field);
            // A generator may name a file as `KEY=PATH`.
            for written in scalars(field)
                .into_iter()
                .filter_map(|value| value.text("").rsplit('=').next())
            {
                if let Some(file) = self
                    .files
                    .resolve(directory, written)
                    .filter(|path| self.files.is_file(path))
                {
                    self.skip_file(UnevaluatedReason::GeneratorInput, &file);
                }
            }
        }
        for entry in fields
            .child("labels")
            .items()
            .iter()
            .filter(|entry| entry.get("fields").is_some())
        {
            self.skip_field(UnevaluatedReason::Field("labels"), entry);
        }

        for entry in fields.child("replacements").items() {
            let documents = entry
                .get("path")
                .map(|_| self.read_documents(directory, entry))
                .unwrap_or_default();
            let in_file = documents
                .iter()
                .flat_map(|document| document.items().iter().chain([&**document]));
            for source in in_file
                .chain([entry])
                .filter_map(|replacement| replacement.get("source"))
            {
                self.skip_replacement(source, objects);
            }
        }
    }

    /// A change to the source of a replacement also changes its targets.
    fn skip_replacement(&mut self, source: &Node, objects: &[IncludedObject]) {
        let selector = PatchSelector::new(source, source);
        for object in objects.iter().filter(|object| selector.selects(object)) {
            let steps = given_text(source, "fieldPath").unwrap_or("metadata.name").split('.');
            let nearest = steps.fold(&*object.node, |node, step| node.get(step).unwrap_or(node));
            self.skip_field(UnevaluatedReason::Field("replacements"), nearest);
        }
    }
}
