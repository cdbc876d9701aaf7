//! Reads the paths that a Kustomization or a deployer names, and whether it changes their objects. Nothing is built.

use std::path::{Path, PathBuf};

use serde_json::Value;

use super::unread::UnreadPart;
use crate::kubernetes::tree::ObjectTree;
use crate::state::{kustomize, recognise};

const PATTERN_MARKS: [char; 2] = ['*', '{'];
/// The fields of a Kustomization that list patches, inline or by path.
const PATCH_FIELDS: [&str; 6] = [
    "patches",
    "patchesJson6902",
    "patchesStrategicMerge",
    "components",
    "replacements",
    "transformers",
];
/// The other fields with which a deployer changes or leaves out objects.
const CHANGING_FIELDS: [&str; 7] = [
    "images",
    "namePrefix",
    "nameSuffix",
    "kustomize",
    "plugin",
    "directory.include",
    "directory.exclude",
];

/// What may differ between the files that are named and the objects that are deployed.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ChangeDepth {
    Nothing,
    Objects,
    /// A patch may give a deployer patches of its own, and so change the objects in that deployer's path too.
    Deployers,
}

impl ChangeDepth {
    fn of_patches(fields: &Value) -> Self {
        let patches = PATCH_FIELDS.iter().flat_map(|field| fields[field].items());
        let depths = patches.map(|patch| match patch.text("target.kind") {
            "" | "Kustomization" | "Application" | "ApplicationSet" => Self::Deployers,
            _ => Self::Objects,
        });
        depths.max().unwrap_or(Self::Nothing)
    }
}

/// What one Kustomization or deployer names. All paths are canonical.
pub(super) struct PathReferences {
    pub paths: Vec<PathBuf>,
    /// The paths in lines such as `# - ../backup`.
    pub commented: Vec<PathBuf>,
    pub changes: ChangeDepth,
    /// Whether its file cannot be read, so that it may list anything.
    pub is_broken: bool,
}

/// The subdirectories and data files, without links and hidden entries.
pub(super) fn list_entries(directory: &Path) -> Vec<PathBuf> {
    let mut paths = Vec::new();
    for entry in std::fs::read_dir(directory).into_iter().flatten().flatten() {
        let name = entry.file_name().to_string_lossy().into_owned();
        let path = entry.path();
        let is_ignored = name.starts_with('.') || name.starts_with("kustomization.") || path.is_symlink();
        if !is_ignored && (path.is_dir() || recognise::is_data(&name)) {
            paths.push(path);
        }
    }
    paths
}

fn resolve(directory: &Path, written: &str) -> Option<PathBuf> {
    let is_relative = !written.is_empty() && Path::new(written).is_relative();
    is_relative.then(|| directory.join(written).canonicalize().ok())?
}

/// The directories of a deployer's path. A pattern such as `apps/*` stands for all directories in its fixed part.
fn resolve_pattern(file: &Path, written: &str) -> Vec<PathBuf> {
    let steps = written.split('/').filter(|step| !["", "."].contains(step));
    let fixed = Vec::from_iter(steps.take_while(|step| !step.contains(PATTERN_MARKS))).join("/");
    match resolve_from_root(file, &fixed) {
        // `k8s/${CLUSTER}/db` would match the whole repository.
        Some(parent) if written.contains("${") && file.starts_with(&parent) => Vec::new(),
        Some(parent) if written.contains(PATTERN_MARKS) => {
            list_entries(&parent).into_iter().filter(|path| path.is_dir()).collect()
        }
        exact => Vec::from_iter(exact),
    }
}

/// A deployer's path begins at the root of its repository, which is some parent of its file. The root itself is never
/// found, because it would match whichever repository is meant.
fn resolve_from_root(file: &Path, written: &str) -> Option<PathBuf> {
    let root = file.ancestors().find(|parent| parent.join(".git").exists());
    let parents = file
        .ancestors()
        .take_while(|parent| root.is_none_or(|root| parent.starts_with(root)));
    let mut found = root
        .into_iter()
        .chain(parents)
        .filter_map(|parent| resolve(parent, written));

    // In `clusters/prod/apps/db.yaml`, the path `apps` more likely means another directory than its own.
    let first = found.next()?;
    if root.is_none() && file.starts_with(&first) {
        return found.next().or(Some(first));
    }
    Some(first)
}

impl PathReferences {
    /// `None` if the directory has no Kustomization. `sources` are the paths that the user named.
    pub(super) fn of_kustomization(directory: &Path, sources: &[PathBuf]) -> Option<Self> {
        let (text, fields) = kustomize::read_kustomization(directory)?;
        let lists = ["resources", "bases"].iter().chain(&PATCH_FIELDS);
        let entries = Vec::from_iter(lists.flat_map(|field| fields[field].items()));
        let written = entries.iter().map(|entry| entry.as_str().unwrap_or(entry.text("path")));
        let paths = Vec::from_iter(written.filter_map(|path| resolve(directory, path)));

        let comments = text.lines().filter_map(|line| line.trim_start().strip_prefix('#'));
        let commented = comments.filter_map(|line| line.trim_start().strip_prefix('-')?.split_whitespace().next());

        // A resource that is remote or outside of the sources may be the backup of the others, so none is read alone.
        let is_in_sources = |path: &PathBuf| sources.iter().any(|source| path.starts_with(source));
        let is_complete = paths.len() == entries.len() && paths.iter().all(is_in_sources);
        let awaits_user = fields["kind"] == "Component" && !sources.iter().any(|source| source == directory);
        let changes = if kustomize::only_lists(&fields) && is_complete && !awaits_user {
            ChangeDepth::Nothing
        } else {
            ChangeDepth::of_patches(&fields).max(ChangeDepth::Objects)
        };
        Some(Self {
            paths,
            commented: commented.filter_map(|path| resolve(directory, path)).collect(),
            changes,
            is_broken: !fields.is_object(),
        })
    }

    /// `None` if the object is no deployer, or comes from a cluster, whose dump has the deployed objects themselves.
    pub(super) fn of_deployer(object: &Value, file: &Path) -> Option<Self> {
        if object.at("metadata.uid").is_set() || UnreadPart::from_deployer(object).is_none() {
            return None;
        }

        let spec = object.pointer("/spec/template/spec").unwrap_or(&object["spec"]);
        let generators = object.at("spec.generators").items().iter();
        let generated = generators.flat_map(|generator| generator.at("git.directories").items());
        let sources = [spec, &spec["source"]].into_iter().chain(spec["sources"].items());

        let mut paths = Vec::new();
        let mut changes = ChangeDepth::Nothing;
        for source in sources.chain(generated.filter(|directory| directory["exclude"] != true)) {
            paths.extend(resolve_pattern(file, source.text("path")));
            changes = changes.max(ChangeDepth::of_patches(source));
            changes = changes.max(ChangeDepth::of_patches(&source["kustomize"]));
            if CHANGING_FIELDS.iter().any(|field| source.at(field).is_set()) {
                changes = changes.max(ChangeDepth::Objects);
            }
        }
        Some(Self {
            paths,
            commented: Vec::new(),
            changes,
            is_broken: false,
        })
    }
}
