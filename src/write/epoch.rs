//! Keeps the output of a blueprint from before a recovery out of a directory that has seen that recovery.

use std::path::Path;

use super::{Found, Lock, Request, State, WriteError, markers};
use crate::render::{ArtifactKind, epoch};

/// The blueprint has a lower epoch than the output directory.
#[derive(Debug)]
pub(crate) struct LowerEpoch {
    of_directory: u32,
    of_blueprint: u32,
}

impl LowerEpoch {
    pub(crate) const FIX: &str = "name every overlay of the blueprint, or run `hagen recover commit` on the plan of \
                                  the last recovery. Pass --force only if that recovery was never deployed";

    /// Compares the epoch of a request with that of its directory. Another blueprint's directory has its own error.
    pub(super) fn find(state: &State, request: &Request<'_>, epoch: u32) -> Option<Self> {
        let is_own = state.lock.as_ref().is_some_and(|lock| lock.belongs_to(request));
        let of_directory = directory_epoch(state);
        (is_own && of_directory > epoch).then_some(Self {
            of_directory,
            of_blueprint: epoch,
        })
    }

    pub(crate) fn describe(&self, root: &Path) -> String {
        format!(
            "{} has epoch {}, but the blueprint has epoch {}, so its output would undo a recovery",
            root.display(),
            self.of_directory,
            self.of_blueprint
        )
    }
}

/// An error of a write that knows the epoch of its blueprint.
pub(crate) enum EpochWriteError {
    Write(WriteError),
    Lower(LowerEpoch),
    /// The caller has reviewed the former output, and objects to the change.
    Refused {
        why: String,
        fix: String,
    },
}

impl From<WriteError> for EpochWriteError {
    fn from(error: WriteError) -> Self {
        Self::Write(error)
    }
}

/// The epoch that the lock gets, or the refusal to write.
pub(super) fn choose_epoch(state: &State, request: &Request<'_>, epoch: u32) -> Result<u32, EpochWriteError> {
    match LowerEpoch::find(state, request, epoch) {
        None => Ok(epoch),
        Some(lower) if !request.force => Err(EpochWriteError::Lower(lower)),
        // The files that this run leaves alone still have the higher epoch.
        Some(lower) if request.selection.is_partial() => Ok(lower.of_directory),
        Some(_) => Ok(epoch),
    }
}

pub(super) fn directory_epoch(state: &State) -> u32 {
    locked_epoch(state).max(annotated_epoch(state))
}

/// The epoch in the lock. Of the two sides of a merge conflict, the higher one counts.
pub(super) fn locked_epoch(state: &State) -> u32 {
    let sides = markers::split_sides(&state.lock_text).map_or_else(|| vec![state.lock_text.clone()], Vec::from);
    let epochs = sides.iter().map(|side| Lock::read_epoch(side.as_bytes()));
    epochs.max().unwrap_or(0)
}

/// The highest epoch of the Kubernetes objects, because locks before 0.6.0 have none. The state lacks the text of a
/// file that equals the rendered one, but such a file has the blueprint's epoch.
fn annotated_epoch(state: &State) -> u32 {
    let files = state.lock.iter().flat_map(|lock| &lock.files);
    let manifests = files.filter(|file| file.kind == ArtifactKind::Kubernetes.name());
    let epochs = manifests.filter_map(|file| match state.at(&file.path) {
        Found::File { text, .. } => text.as_deref().map(epoch::read_epoch),
        _ => None,
    });
    epochs.max().unwrap_or(0)
}
