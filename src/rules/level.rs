//! Changes the level of a finding, and says why.

use crate::diagnostics::{Diagnostic, Level};

/// Lowers a finding whose objects prove a smaller fault, unless it is at that level or below already.
pub(super) fn lower(found: &mut Diagnostic, level: Level, reason: &str) {
    if found.level < level {
        found.level = level;
        append_reason(found, &format!("lowered to {} because {reason}", level.name()));
    }
}

/// States why the files do not prove a finding. An error becomes a warning, and other levels stay.
pub(crate) fn mark_doubted(found: &mut Diagnostic, reason: &str) {
    if found.level == Level::Error {
        lower(found, Level::Warning, reason);
    } else {
        append_reason(found, &format!("in doubt because {reason}"));
    }
}

fn append_reason(found: &mut Diagnostic, reason: &str) {
    found.why = Some(
        found
            .why
            .take()
            .map_or_else(|| reason.to_owned(), |why| format!("{why}; {reason}")),
    );
}
