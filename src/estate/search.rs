//! Searches in the texts of all files. Every cluster of an estate has the same texts, so each search runs once.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use super::Estate;
use crate::document::Source;

/// The indices of the sources that pass a test, in ascending order.
type Matches = Arc<[u32]>;

/// What follows from the sources alone. The clusters of an estate share it.
#[derive(Debug, Default)]
pub(super) struct Shared {
    searches: Mutex<BTreeMap<String, Arc<OnceLock<Matches>>>>,
    /// The sources by their paths, without `.` and `..`.
    pub paths: OnceLock<BTreeMap<String, u32>>,
    /// The names of the directories of each source.
    pub directories: OnceLock<Arc<Vec<Vec<String>>>>,
}

impl Estate {
    /// The indices of the sources that pass a test, in ascending order. The result is kept under `key`, so one key needs one test.
    pub(crate) fn matching(&self, key: &str, test: impl Fn(&Source) -> bool) -> Matches {
        let mut searches = self.shared.searches.lock().unwrap_or_else(PoisonError::into_inner);
        let search = Arc::clone(searches.entry(key.to_owned()).or_default());
        drop(searches);
        let passing = self.sources.iter().zip(0u32..).filter(|(source, _)| test(source));
        Arc::clone(search.get_or_init(|| passing.map(|(_, index)| index).collect()))
    }

    /// The sources that [`Self::matching`] finds, each with its index.
    pub(crate) fn search(&self, key: &str, test: impl Fn(&Source) -> bool) -> Vec<(&Source, u32)> {
        let found = self.matching(key, test);
        found.iter().filter_map(|index| Some((self.sources.get(*index as usize)?, *index))).collect()
    }

    /// The sources that contain a word, each with its index.
    pub(crate) fn containing(&self, word: &str) -> Vec<(&Source, u32)> {
        self.search(&format!("word {word}"), |source| source.text.contains(word))
    }

    /// Whether any source contains one of these words.
    pub(crate) fn mentions(&self, words: &[&str]) -> bool {
        words.iter().any(|word| !self.containing(word).is_empty())
    }
}
