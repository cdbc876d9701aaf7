//! Reads the blueprint of a plan from the plan's directory, and finds the files that it was copied from.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use crate::blueprint::load::{self, Decoded};
use crate::cli::commands::recover::directory;
use crate::cli::{Failure, inputs, paths};
use crate::document::text::Encoding;
use crate::procedure::intent::RecoveryStage;
use crate::recover::commit::fields::BlueprintFields;
use crate::recover::commit::outcome::PlannedFields;
use crate::recover::saved::{PLAN, SavedPlan, overlay_paths};

const TEMPLATES: &str = "templates";

pub(super) struct StoredBlueprint<'a> {
    pub root: &'a Path,
    pub saved: &'a SavedPlan,
    /// The copies of the blueprint and its overlays.
    pub inputs: Vec<Decoded>,
    /// The overlays that make each stage of these inputs.
    overlays: BTreeMap<RecoveryStage, Vec<Decoded>>,
}

/// The stages that have an overlay in a plan, in their order.
pub(super) fn list_stages(root: &Path) -> Vec<RecoveryStage> {
    let has_overlay = |stage: &RecoveryStage| overlay_paths(*stage, &[]).iter().all(|name| root.join(name).is_file());
    RecoveryStage::all().filter(has_overlay).collect()
}

/// Refuses a plan whose blueprint or overlays are no longer those that the run has deployed.
pub(super) fn require_unedited(root: &Path, saved: &SavedPlan) -> Result<(), Failure> {
    for part in ["blueprint", "overlays"] {
        let path = root.join(part);
        let planned = saved.parts.get(part);
        if planned.is_some_and(|digest| directory::digest_path(&path) != *digest) {
            return Err(
                Failure::new(format!("{} has changed since the plan was made", path.display()))
                    .hint("restore that directory, or use another copy of the plan"),
            );
        }
    }
    Ok(())
}

/// Whether a file is an overlay in the directory of some plan. An edit would make that plan stale.
pub(super) fn belongs_to_plan(file: &Path) -> bool {
    let file = paths::normalize(file);
    let plan = file.ancestors().nth(2).map(|root| root.join(PLAN));
    file.parent().is_some_and(|parent| parent.ends_with("overlays")) && plan.is_some_and(|plan| plan.is_file())
}

pub(super) fn fields_of(texts: &[Decoded]) -> BlueprintFields {
    BlueprintFields::new(&load::parse_decoded(texts.to_vec()))
}

impl<'a> StoredBlueprint<'a> {
    pub(super) fn read(root: &'a Path, saved: &'a SavedPlan) -> Result<Self, Failure> {
        let read = |names: &[String]| inputs::read(&names.iter().map(|name| root.join(name)).collect::<Vec<_>>());
        let mut overlays = BTreeMap::new();
        for stage in list_stages(root) {
            overlays.insert(stage, read(&overlay_paths(stage, &saved.corrections))?);
        }
        Ok(Self {
            root,
            saved,
            inputs: read(&saved.inputs)?,
            overlays,
        })
    }

    pub(super) fn environment(&self) -> Option<&str> {
        self.saved.procedure.environment.as_deref()
    }

    pub(super) fn stage_texts(&self, stage: RecoveryStage) -> Vec<Decoded> {
        let overlays = self.overlays.get(&stage).into_iter().flatten();
        self.inputs.iter().chain(overlays).cloned().collect()
    }

    pub(super) fn planned_fields(&self) -> PlannedFields {
        let stages = self.overlays.keys();
        PlannedFields {
            environment: self.saved.procedure.environment.clone(),
            original: fields_of(&self.inputs),
            stages: stages
                .map(|stage| (*stage, fields_of(&self.stage_texts(*stage))))
                .collect(),
        }
    }

    /// The plan's copy of the user's templates.
    pub(super) fn templates(&self) -> Option<PathBuf> {
        self.saved
            .parts
            .contains_key(TEMPLATES)
            .then(|| self.root.join(TEMPLATES))
    }

    /// The user's directory of templates, which is the only source that is not a file.
    pub(super) fn original_templates(&self) -> Option<PathBuf> {
        let mut sources = self.saved.sources.keys().map(|name| self.source_path(name));
        sources.find(|path| path.is_dir())
    }

    /// The file that each input was copied from. A plan lists its sources by name, so only their digests tell the
    /// order. An input from a pipe has no file.
    pub(super) fn original_files(&self) -> Vec<Option<PathBuf>> {
        let mut sources: Vec<(&String, &String)> = self.saved.sources.iter().collect();
        let mut files = Vec::new();
        for input in &self.inputs {
            // The copy is plain UTF-8, whatever the encoding of its source was.
            let encodings = [
                Encoding::Utf8,
                Encoding::MarkedUtf8,
                Encoding::Utf16Le,
                Encoding::Utf16Be,
            ];
            let digests = encodings.map(|encoding| directory::digest_file(encoding.encode(&input.input.text)));
            let found = sources.iter().position(|(_, digest)| digests.contains(digest));
            files.push(found.map(|index| self.source_path(sources.remove(index).0)));
        }
        files
    }

    fn source_path(&self, name: &str) -> PathBuf {
        paths::relative_to_cwd(&self.root.join(name))
    }
}
