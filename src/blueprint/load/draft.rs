//! Turns a blueprint with errors into one on which the rules can run, so that one run reports all errors.
//!
//! A misspelling is corrected, and a missing field gets the value that its error advises. Any other value that has an
//! error is left out. All of this happens in memory.

use std::collections::BTreeSet;

use serde_json::Value;

use super::assumed::add_fields;
use super::deserialize_and_resolve;
use crate::blueprint::{Blueprint, validate};
use crate::diagnostics::{Diagnostic, Level, Place};
use crate::document::{Document, Node, Path, Step};

/// A path with fewer steps is a section or a whole entry, such as `postgres.main`, to which other entries refer.
const STEPS_OF_A_FIELD: usize = 3;

/// How the tree differs from what the user wrote.
#[derive(Debug, Clone, Default)]
pub(crate) struct DraftChanges {
    /// The fields whose values the user has yet to choose.
    pub(crate) stand_ins: BTreeSet<Path>,
    /// The values that were left out, because it is unknown what the user meant by them.
    pub(crate) left_out: BTreeSet<Path>,
    /// Whether another round would change the tree again.
    pub(crate) has_next_round: bool,
}

impl DraftChanges {
    /// Gives the tree a valid form if it can, and returns whether it has one.
    pub(super) fn repair_form(&mut self, document: &mut Document) -> bool {
        let (errors, repaired) = validate::validate(&document.root);
        if errors.is_empty() {
            return true;
        }
        let Some(mut root) = repaired.root else { return false };
        let mut left_out = repaired.dropped;

        // The repair leaves the errors that are not about a value, such as an invalid name or an empty list.
        let (errors, _) = validate::validate(&root);
        if !errors.is_empty() {
            let fields = errors.iter().filter_map(|error| written_field(&root, error));
            let fields: Vec<Path> = fields.collect();
            add_fields(&mut root, fields.iter().map(|field| (field, &Value::Null)));
            if !validate::validate(&root).0.is_empty() {
                return false;
            }
            left_out.extend(fields);
        }

        document.root = root;
        self.stand_ins.extend(repaired.stand_ins);
        self.left_out.extend(left_out);
        true
    }

    /// Resolves a tree of valid form, after answering its errors so many times.
    pub(super) fn resolve(
        &mut self,
        document: &mut Document,
        environment: Option<&str>,
        rounds: usize,
    ) -> (Option<Blueprint>, Vec<Diagnostic>) {
        let (mut blueprint, mut problems) = deserialize_and_resolve(document, environment);
        let mut answers = self.answer(&document.root, &problems);
        for _ in 0..rounds {
            if answers.is_empty() {
                break;
            }
            add_fields(&mut document.root, answers.iter().map(|(path, value)| (path, value)));
            for (path, value) in answers {
                if value.is_null() {
                    self.left_out.insert(path);
                } else {
                    self.stand_ins.insert(path);
                }
            }
            // A field that was left out may be required, and a stand-in may contain a placeholder of the advice.
            if !self.repair_form(document) {
                return (None, Vec::new());
            }
            (blueprint, problems) = deserialize_and_resolve(document, environment);
            answers = self.answer(&document.root, &problems);
        }
        self.has_next_round = !answers.is_empty();
        (blueprint, problems)
    }

    /// The values that remove these problems. `null` leaves a field out.
    fn answer(&self, root: &Node, problems: &[Diagnostic]) -> Vec<(Path, Value)> {
        let stand_ins = problems.iter().flat_map(|problem| &problem.stand_ins);
        let untried = stand_ins.filter(|stand_in| !self.left_out.contains(&stand_in.path));
        let answers: Vec<(Path, Value)> = untried.map(|it| (it.path.clone(), it.value.clone())).collect();
        // A stand-in may remove other errors too, so nothing is left out before all are in place.
        if !answers.is_empty() {
            return answers;
        }

        let errors = problems.iter().filter(|problem| problem.level == Level::Error);
        let fields = errors.filter_map(|error| self.field_to_leave_out(written_field(root, error)?));
        fields.map(|field| (field, Value::Null)).collect()
    }

    /// A required field comes back as a placeholder. If that has an error too, the map around it has to go.
    fn field_to_leave_out(&self, field: Path) -> Option<Path> {
        std::iter::successors(Some(field), Path::parent)
            .take_while(|path| path.steps().len() >= STEPS_OF_A_FIELD)
            .find(|path| !self.left_out.contains(path))
    }
}

/// The field at which the error points, if the tree has it. For an element of a list, that is the whole list.
fn written_field(root: &Node, error: &Diagnostic) -> Option<Path> {
    let path = match &error.primary.place {
        Place::Value(path) | Place::Key(path) => path.clone(),
        Place::Span(span) => root.path_of_span(*span, Path::root()),
    };
    let has_only_keys = |path: &Path| path.steps().iter().all(|step| matches!(step, Step::Key(_)));
    let field = std::iter::successors(Some(path), Path::parent).find(has_only_keys)?;
    (field.steps().len() >= STEPS_OF_A_FIELD && root.locate(&field).whole).then_some(field)
}
