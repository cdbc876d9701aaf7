//! Cached text searches over all files. The clusters of a file set share their sources, so each search runs once.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use super::FileSet;
use super::scraping::Scraping;
use super::shell::CommandList;
use super::substring::has_text;
use super::terraform::TerraformOutputs;
use crate::document::{Source, Span};

/// The indices of the sources that pass a test, in ascending order.
type Matches = Arc<[u32]>;

/// Values that are computed once for each key.
#[derive(Debug, Default)]
pub(super) struct Memo<K, V>(Mutex<BTreeMap<K, Arc<OnceLock<V>>>>);

impl<K: Ord, V: Clone> Memo<K, V> {
    /// The value of a key. Only threads that ask for the same key wait for it.
    pub(crate) fn get(&self, key: K, compute: impl FnOnce() -> V) -> V {
        let cell = Arc::clone(
            self.0
                .lock()
                .unwrap_or_else(PoisonError::into_inner)
                .entry(key)
                .or_default(),
        );
        cell.get_or_init(compute).clone()
    }
}

/// Data derived only from the sources, shared by all clusters.
#[derive(Debug, Default)]
pub(super) struct SourceCache {
    searches: Memo<String, Matches>,
    pub terraform: TerraformOutputs,
    /// The commands of each backup script, by its file and its start.
    pub scripts: Memo<(u32, u32), Option<Arc<CommandList>>>,
    /// The places of the syntax problems, in order.
    pub problems: OnceLock<Vec<Span>>,
    pub scraping: OnceLock<Scraping>,
    /// The sources by their paths, without `.` and `..`.
    pub paths: OnceLock<BTreeMap<String, u32>>,
    /// The texts of the CI pipelines, which are not among the sources.
    pub pipelines: OnceLock<Vec<String>>,
    /// The sources that have a syntax error.
    pub malformed: OnceLock<BTreeSet<u32>>,
    /// The Kustomizations that have a duplicate key, of which Kustomize takes the last value.
    pub ambiguous_lists: OnceLock<BTreeSet<u32>>,
}

impl SourceCache {
    pub(super) fn with_terraform(terraform: TerraformOutputs) -> Self {
        Self {
            terraform,
            ..Self::default()
        }
    }
}

impl FileSet {
    /// Whether a file has a syntax problem, such as a duplicate key.
    pub(crate) fn has_problem_in(&self, file: u32) -> bool {
        self.shared
            .problems
            .get()
            .is_some_and(|all| all.binary_search_by_key(&file, |at| at.file).is_ok())
    }

    /// The indices of the sources that pass a test, in ascending order. The result is kept under `key`, so one key
    /// needs one test. Prose passes none, because it configures nothing.
    pub(crate) fn matching_indices(&self, key: &str, test: impl Fn(&Source) -> bool) -> Matches {
        let passing = self
            .sources
            .iter()
            .zip(0u32..)
            .filter(|(source, _)| !is_prose(source) && test(source));
        self.shared
            .searches
            .get(key.to_owned(), || passing.map(|(_, index)| index).collect())
    }

    /// The sources that `matching_indices` finds, each with its index.
    pub(crate) fn search(&self, key: &str, test: impl Fn(&Source) -> bool) -> Vec<(&Source, u32)> {
        let found = self.matching_indices(key, test);
        found
            .iter()
            .filter_map(|index| Some((self.sources.get(*index as usize)?, *index)))
            .collect()
    }

    /// The sources that contain a word, each with its index.
    pub(crate) fn sources_containing(&self, word: &str) -> Vec<(&Source, u32)> {
        self.search(&format!("word {word}"), |source| has_text(&source.text, word))
    }

    /// Whether any source contains one of these words.
    pub(crate) fn mentions(&self, words: &[&str]) -> bool {
        words.iter().any(|word| !self.sources_containing(word).is_empty())
    }
}

fn is_prose(source: &Source) -> bool {
    [".adoc", ".md", ".mdx", ".rst", "README", "README.txt"]
        .iter()
        .any(|end| source.name.ends_with(end))
}
