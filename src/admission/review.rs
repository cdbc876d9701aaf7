//! Collects the problems of one block. Fields are given relative to the block.

use serde_json::Value;

use crate::diagnostics::{Diagnostic, Place};
use crate::document::{Path, Step};
use crate::render::blocks::PodMerge;

pub(super) struct BlockReview<'a> {
    pub merge: PodMerge<'a>,
    pub problems: Vec<Diagnostic>,
}

pub(super) fn dotted_path(field: &str) -> Path {
    field.split_terminator('.').fold(Path::root(), |at, key| at.key(key))
}

/// An item of a list has no key of its own, so its first field stands for it. `None` if it is no item.
pub(super) fn item_place(at: &Path, value: &Value) -> Option<Place> {
    let Step::Index(_) = at.steps().last()? else {
        return None;
    };
    let first = value.as_object().and_then(|fields| fields.keys().next());
    Some(first.map_or_else(|| Place::Value(at.clone()), |key| Place::Key(at.key(key))))
}

impl BlockReview<'_> {
    pub(super) fn place(&self, field: &Path) -> Place {
        let source = self.merge.block.source(field);
        item_place(&source, self.merge.block.value_at(field)).unwrap_or(Place::Key(source))
    }

    pub(super) fn is_written(&self, field: &Path) -> bool {
        !self.merge.block.value_at(field).is_null()
    }

    pub(super) fn has_problem_below(&self, field: &Path) -> bool {
        let source = self.merge.block.source(field);
        self.problems
            .iter()
            .any(|it| matches!(&it.primary.place, Place::Key(at) if at.starts_with(&source)))
    }

    /// Reports a value that would undo something that hagen derives or relies on.
    pub(super) fn refuse(&mut self, field: &Path, title: &str, fix: &str) {
        self.problems
            .push(Diagnostic::error("BP641", self.place(field), title).fix(fix));
    }

    /// Reports a value with which an object is rejected, or no pod starts.
    pub(super) fn reject(&mut self, field: &Path, title: &str, fix: &str) {
        self.problems
            .push(Diagnostic::error("BP642", self.place(field), title).fix(fix));
    }
}
