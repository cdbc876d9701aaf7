//! Finds the things that match a key, and prefers those that lie nearest to the file that asks.

use std::collections::BTreeSet;

use crate::document::Span;
use crate::scan::FileSet;

/// Bounds the cost of a key that very many files share.
const MAX_CANDIDATES: usize = 32;

/// A reference to another part of the chain.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct ChainLink {
    pub to: usize,
    /// False if only something common matches, such as a default port.
    pub is_proven: bool,
}

pub(super) struct CandidateIndex<'a, K> {
    files: &'a FileSet,
    entries: BTreeSet<(K, &'a str, usize)>,
}

impl<'a, K: Ord + Copy> CandidateIndex<'a, K> {
    pub(super) const fn new(files: &'a FileSet) -> Self {
        Self {
            files,
            entries: BTreeSet::new(),
        }
    }

    fn path(&self, span: Span) -> &'a str {
        self.files
            .sources
            .get(span.file as usize)
            .map_or("", |source| &source.name)
    }

    pub(super) fn insert(&mut self, key: K, at: Span, value: usize) {
        self.entries.insert((key, self.path(at), value));
    }

    /// The values of a key in the innermost directory around `from` that has any.
    pub(super) fn nearest(&self, key: K, from: Span) -> BTreeSet<usize> {
        let path = self.path(from);
        let directories = path.rmatch_indices('/').map(|(end, _)| &path[..=end]).chain([""]);
        let mut found = directories.map(|directory| {
            let following = self.entries.range((key, directory, 0)..);
            let inside = following.take_while(|(other, path, _)| *other == key && path.starts_with(directory));
            inside
                .take(MAX_CANDIDATES)
                .map(|(.., value)| *value)
                .collect::<BTreeSet<_>>()
        });
        found.find(|values| !values.is_empty()).unwrap_or_default()
    }

    /// The nearest value, unless another is as near.
    pub(super) fn unique(&self, key: K, from: Span) -> Option<usize> {
        let values = self.nearest(key, from);
        values.first().copied().filter(|_| values.len() == 1)
    }
}
