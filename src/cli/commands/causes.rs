//! Finds the edit of a blueprint that causes the worst consequence of a change.
//!
//! One field can change objects that come from any other field, so the origin of an object would often blame the wrong
//! edit. The search instead takes one edit back at a time, and sees whether the consequence disappears.

use std::cmp::Reverse;

use super::base_revision::CurrentBlueprint;
use super::templates;
use crate::blueprint::Blueprint;
use crate::blueprint::load::Loaded;
use crate::cli::paths;
use crate::diagnostics::Place;
use crate::diff::consequences::Consequence;
use crate::diff::regression::find_regressions;
use crate::diff::{ManifestLine, Options, compare};
use crate::document::edits::{FieldEdit, find_edits};
use crate::document::{Document, Path};
use crate::loading::add_plan_problems;
use crate::path;
use crate::render::{ArtifactSet, render};
use crate::report::DiffFormat;
use crate::report::diff::EditedField;
use crate::state::{Deployed, State, Tree};

/// Each edit that is tried costs one rendering.
const MAX_TRIED_EDITS: usize = 12;
const MAX_NAMED_EDITS: usize = 3;

/// A consequence, with both versions of the blueprint.
pub(super) struct CauseSearch<'a> {
    pub consequence: Consequence<'a>,
    pub current: &'a CurrentBlueprint<'a>,
    pub old: &'a Document,
    pub new: &'a Document,
    /// The output of the old version.
    pub tree: &'a Tree,
}

impl CauseSearch<'_> {
    /// One edit, or several that are valid only together. Empty if no edit is shown to be the cause.
    pub(super) fn find_causes(&self) -> Vec<EditedField> {
        // The consequence may come from another source than the old output.
        if !self.has_consequence(self.current.blueprint, &self.current.rendered.set) {
            return Vec::new();
        }

        let mut edits = find_edits(&self.old.root, &self.new.root);
        // The patch of the chosen environment is already merged into both trees.
        edits.retain(|edit| !edit.path.starts_with(&path!["environments"]));
        edits.sort_by_key(|edit| Reverse(self.is_near(&edit.path)));

        let mut entangled = Vec::new();
        for edit in edits.iter().take(MAX_TRIED_EDITS) {
            match self.persists_without(&[edit]) {
                Some(false) => return vec![self.locate(edit)],
                Some(true) => {}
                None => entangled.push(edit),
            }
        }
        if entangled.is_empty() || self.persists_without(&entangled) != Some(false) {
            return Vec::new();
        }
        entangled
            .iter()
            .take(MAX_NAMED_EDITS)
            .map(|edit| self.locate(edit))
            .collect()
    }

    /// Whether a field belongs to the part of the blueprint that suffers the consequence.
    fn is_near(&self, field: &Path) -> bool {
        match self.consequence {
            Consequence::Change(difference, _) => difference.origin.as_ref().is_some_and(|it| field.starts_with(it)),
            Consequence::Regression(regression) => {
                let field = field.to_string();
                regression.items.iter().any(|item| field.starts_with(item))
            }
        }
    }

    /// `None` if the blueprint is invalid without these edits.
    fn persists_without(&self, edits: &[&FieldEdit<'_>]) -> Option<bool> {
        let mut document = self.new.clone();
        for edit in edits {
            edit.revert(&mut document.root);
        }
        let loaded = Loaded::from_merged(document, self.current.blueprint.environment.as_deref());
        let blueprint = add_plan_problems(self.current.files, loaded).blueprint?;

        let engine = templates::load_engine(self.current.args.rendering.templates.as_deref()).ok()?;
        let set = render(&blueprint, &engine, &self.current.rendered.selection).ok()?;
        Some(self.has_consequence(&blueprint, &set))
    }

    fn has_consequence(&self, blueprint: &Blueprint, set: &ArtifactSet) -> bool {
        if matches!(self.consequence, Consequence::Regression(_)) {
            let regressions = find_regressions(blueprint, self.tree, &mut Vec::new());
            return self.consequence.is_among(&[], &regressions.unwrap_or_default());
        }
        let state = State {
            deployed: vec![Deployed::Tree(self.tree.clone())],
        };
        let options = Options {
            unmanaged: false,
            budget: self.current.args.change_budget.into(),
        };
        let comparison = compare(blueprint, set, &self.current.rendered.selection, &state, options);
        self.consequence.is_among(&comparison.differences, &[])
    }

    fn locate(&self, edit: &FieldEdit<'_>) -> EditedField {
        let document = if edit.after.is_some() { self.new } else { self.old };
        // An overlay or an environment replaces a value, while its key stays in the base.
        let span = document.span(&Place::Value(edit.path.clone()));
        let line = document.sources.get(span.file as usize).map(|source| ManifestLine {
            file: match self.current.args.format {
                DiffFormat::Markdown => paths::in_repository(&source.name),
                DiffFormat::Human | DiffFormat::Json => source.name.clone(),
            },
            line: source.position(span.start).line,
        });
        EditedField::new(edit, line.unwrap_or_default())
    }
}
