//! Turns a source that could not be read into the failure of a command.

use crate::cli::Failure;
use crate::diff::Masks;
use crate::{report, state};

/// The failure, on one line and with credentials masked.
pub(super) fn failure(problem: &state::Unread) -> Failure {
    // What a server says may hold what it was asked about.
    let why = Masks::default().text(&problem.why);
    Failure::new(report::one_line(&format!("{}: {why}", problem.source))).hint(problem.hint.clone())
}
