//! Shows a caller the files that its write would replace, so that it can refuse a harmful change.

use super::{Found, Request, State, epoch, markers};

/// The output directory before a write.
pub struct FormerOutput<'a> {
    state: &'a State,
}

impl<'a> FormerOutput<'a> {
    /// Returns `None` for the directory of another blueprint or environment, which has its own error.
    pub(super) fn new(state: &'a State, request: &Request<'_>) -> Option<Self> {
        let is_own = state.lock.as_ref().is_none_or(|lock| lock.belongs_to(request));
        is_own.then_some(Self { state })
    }

    pub(crate) fn epoch(&self) -> u32 {
        epoch::directory_epoch(self.state)
    }

    /// The text of a file that would change, or both sides of its merge conflict.
    pub(crate) fn replaced_texts(&self, path: &str) -> Vec<String> {
        let Found::File { text: Some(text), .. } = self.state.at(path) else {
            return Vec::new();
        };
        markers::split_sides(text).map_or_else(|| vec![text.clone()], Vec::from)
    }
}
