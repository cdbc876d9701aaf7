//! Paths of rendered files: below the directory, with one form only, and none in another's way.

use super::{LOCK, WriteError};
use crate::render::ArtifactSet;

/// Checks that every path is safe to write inside the directory.
pub(crate) fn refuse_unsafe(files: &ArtifactSet) -> Result<(), WriteError> {
    for path in files.keys() {
        let refuse = |why| {
            Err(WriteError::Path {
                path: path.clone(),
                why,
            })
        };
        if let Some(why) = fault(path) {
            return refuse(why);
        }
        let mut above = path.as_str();
        while let Some((parent, _)) = above.rsplit_once('/') {
            if files.contains_key(parent) {
                return refuse("a part of it is a rendered file itself");
            }
            above = parent;
        }
    }
    Ok(())
}

/// The reason why hagen must not write to a path, if any.
pub(crate) fn fault(path: &str) -> Option<&'static str> {
    if path.is_empty() || path.len() > 1024 {
        return Some("it is empty or too long");
    }
    if path.chars().any(|c| c.is_control() || matches!(c, '\\' | ':')) {
        return Some("it contains a control character, a backslash or a colon");
    }
    for part in path.split('/') {
        if part.is_empty() || part == "." || part == ".." {
            return Some("it leads out of the output directory");
        }
        if part.len() > 255 {
            return Some("a part of it is too long");
        }
        if part.starts_with(STAGE_PREFIX) || part == PROBE {
            return Some("hagen reserves that name");
        }
    }
    let own = [LOCK, JOURNAL, RUNNING].contains(&path);
    own.then_some("hagen reserves that name")
}

/// The file that is moved into a directory and back to see whether files can be put there.
pub(crate) const PROBE: &str = ".hagen-probe";

/// The journal, which exists while files are being renamed.
pub(crate) const JOURNAL: &str = ".hagen-journal.json";

/// The lock file of a run: whoever holds it writes.
pub const RUNNING: &str = ".hagen-running";

/// The name prefix of a staging directory.
pub(crate) const STAGE_PREFIX: &str = ".hagen-stage-";
