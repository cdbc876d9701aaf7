//! The parts of a report that states and plans share.

use std::collections::BTreeSet;

use crate::diff::{Change, ChangeKind, RiskRating};

/// A change that shows no values. An empty `at` means the whole resource.
pub(super) fn bare_change(at: &str, what: ChangeKind, graded: RiskRating) -> Change {
    Change {
        at: at.to_owned(),
        what,
        before: None,
        after: None,
        owner: None,
        graded,
    }
}

/// The first names, and the number of the others.
pub(super) fn short_list(names: &BTreeSet<String>) -> String {
    const SHOWN: usize = 8;
    let first = names
        .iter()
        .take(SHOWN)
        .map(String::as_str)
        .collect::<Vec<_>>()
        .join(", ");
    if names.len() > SHOWN {
        format!("{first} and {} more", names.len() - SHOWN)
    } else {
        first
    }
}

/// Whether a path is that of an attribute or block, or lies in it.
pub(super) fn is_within(path: &str, outer: &str) -> bool {
    path.strip_prefix(outer)
        .is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
}
