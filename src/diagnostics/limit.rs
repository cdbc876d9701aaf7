//! Ends a flood of errors at a stated number, so that time and memory stay small.
//!
//! A stage collects until it has more than the limit. [`truncate`] then cuts the list and adds an error that says so.
//! Warnings alone are never cut: the missing ones could be those that fail a check.

use super::{Diagnostic, Level, Place};
use crate::location::Span;

/// The most errors that are reported for a blueprint, or for the syntax of another file.
pub(crate) const MAX_ERRORS: usize = 1000;

/// The id of the error that ends a list.
pub(crate) const STOPPED: &str = "BP306";

/// Whether a stage that only finds errors can stop.
pub(crate) const fn is_exceeded(errors: &[Diagnostic]) -> bool {
    errors.len() > MAX_ERRORS
}

pub(crate) fn count_errors(problems: &[Diagnostic]) -> usize {
    problems.iter().filter(|problem| problem.level == Level::Error).count()
}

/// Cuts a list that has too many errors, and returns whether it had.
pub(crate) fn truncate(problems: &mut Vec<Diagnostic>) -> bool {
    truncate_after(0, problems)
}

/// The same for a list that follows others with so many errors.
pub(crate) fn truncate_after(earlier: usize, problems: &mut Vec<Diagnostic>) -> bool {
    let room = MAX_ERRORS.saturating_sub(earlier);
    if count_errors(problems) <= room && problems.iter().all(|problem| problem.id != STOPPED) {
        return false;
    }
    let mut errors = std::mem::take(problems);
    errors.retain(|problem| problem.level == Level::Error);
    // The excerpt of another place could show a credential whose error is left out, so one error always stays.
    problems.extend(
        errors
            .into_iter()
            .filter(|problem| problem.id != STOPPED)
            .take(room.max(1)),
    );
    let place = problems
        .last()
        .map_or(Place::Span(Span::default()), |last| last.primary.place.clone());
    problems.push(
        Diagnostic::error(
            "BP306",
            place,
            format!("hagen stopped after {MAX_ERRORS} errors; there are more"),
        )
        .because("so many errors usually share a cause, such as a wrong file or a faulty generator")
        .fix("correct the reported errors, and run the command again"),
    );
    true
}

/// The problems of a stage that can stop only between its steps. It takes no more once it has far too many errors.
#[derive(Debug, Default)]
pub(crate) struct BoundedProblems {
    problems: Vec<Diagnostic>,
    errors: usize,
}

impl BoundedProblems {
    /// Callers discard errors that follow from others, so this leaves room.
    const CAPACITY: usize = 10 * MAX_ERRORS;

    pub(crate) const fn is_full(&self) -> bool {
        self.errors > Self::CAPACITY
    }

    pub(crate) fn push(&mut self, problem: Diagnostic) {
        self.errors += usize::from(problem.level == Level::Error);
        if !self.is_full() {
            self.problems.push(problem);
        }
    }

    pub(crate) fn extend(&mut self, problems: impl IntoIterator<Item = Diagnostic>) {
        problems.into_iter().for_each(|problem| self.push(problem));
    }

    pub(crate) fn iter(&self) -> std::slice::Iter<'_, Diagnostic> {
        self.problems.iter()
    }

    pub(crate) fn into_vec(self) -> Vec<Diagnostic> {
        self.problems
    }
}
