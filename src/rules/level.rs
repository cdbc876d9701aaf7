//! Changes the level of a finding, and says why.

use crate::diagnostics::{Diagnostic, Level, Place};
use crate::document::Span;
use crate::kubernetes::operator_versions::MinorRelease;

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

/// Lowers a fault that begins with the release `since` to an info, unless the files install such a release.
pub(super) fn weigh_by_release(
    mut found: Diagnostic,
    since: MinorRelease,
    installed: Option<(MinorRelease, Span)>,
) -> Diagnostic {
    let reason = match installed {
        Some((release, span)) if release >= since => return found.also(Place::Span(span), "the installed release"),
        Some((release, _)) => format!("the files install {release}, so the fault begins with an upgrade"),
        None => "hagen cannot tell from the files which release runs".to_owned(),
    };
    lower(&mut found, Level::Info, &reason);
    found
}

fn append_reason(found: &mut Diagnostic, reason: &str) {
    found.why = Some(
        found
            .why
            .take()
            .map_or_else(|| reason.to_owned(), |why| format!("{why}; {reason}")),
    );
}
