//! Keeps the output of a blueprint from before a recovery out of a directory that has seen that recovery.

use super::{Found, LowerEpoch, Request, State};
use crate::render::{ArtifactKind, epoch};

impl LowerEpoch {
    /// Compares the epoch of a request with that of its directory. Another blueprint's directory has its own error.
    pub(super) fn find(state: &State, request: &Request<'_>) -> Option<Self> {
        let is_own = state.lock.as_ref().is_some_and(|lock| lock.belongs_to(request));
        let of_directory = directory_epoch(state);
        (is_own && of_directory > request.epoch).then_some(Self {
            of_directory,
            of_blueprint: request.epoch,
        })
    }
}

/// The epoch that the lock gets, or the reason not to write.
pub(super) fn choose_epoch(state: &State, request: &Request<'_>) -> Result<u32, LowerEpoch> {
    match LowerEpoch::find(state, request) {
        None => Ok(request.epoch),
        Some(lower) if !request.force => Err(lower),
        // The files that this run leaves alone still have the higher epoch.
        Some(lower) if request.selection.is_partial() => Ok(lower.of_directory),
        Some(_) => Ok(request.epoch),
    }
}

pub(super) fn directory_epoch(state: &State) -> u32 {
    locked_epoch(state).max(annotated_epoch(state))
}

/// The epoch in the lock. Of the two sides of a merge conflict, the higher one counts.
fn locked_epoch(state: &State) -> u32 {
    state.sides.iter().map(|lock| lock.epoch).max().unwrap_or(0)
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
