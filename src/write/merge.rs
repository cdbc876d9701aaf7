//! Recognises the results of merges in a tree. A file that git merged from rendered versions can be regenerated; one
//! with a manual edit cannot.

use std::collections::{BTreeMap, BTreeSet};

use similar::{Algorithm, DiffOp, capture_diff_slices};

use super::markers::split_sides;
use super::state::{Found, State};
use super::{LockedFile, digest};
use crate::render::ArtifactSet;

/// A merge that version control knows of.
#[derive(Debug, Clone, Default)]
pub struct Merge {
    /// Those of the queried files that the merge may have produced.
    pub paths: BTreeSet<String>,
    /// The tree on each of its sides: the entry in that side's lock and the text, by path.
    pub sides: Vec<BTreeMap<String, (LockedFile, String)>>,
    /// The texts that it wrote before anybody could touch them, where they are known.
    pub result: BTreeMap<String, String>,
}

/// Looks up the merges that involve these files. The flag is set if the tree has conflict markers.
pub(crate) type History<'a> = &'a dyn Fn(&[&str], bool) -> Vec<Merge>;

/// Adds files that are pure merges of rendered versions to the lock, so that they count as stale rather than edited.
pub(crate) fn adopt_merged_files(state: &mut State, rendered: &ArtifactSet, history: History<'_>) {
    let Some(lock) = &mut state.lock else { return };
    let mut locked: BTreeMap<String, LockedFile> = lock.files.drain(..).map(|file| (file.path.clone(), file)).collect();
    let mut doubtful: BTreeMap<&str, &str> = BTreeMap::new();
    for (path, found) in &state.found {
        let Found::File { text: Some(text), .. } = found else {
            continue;
        };
        if locked.get(path).map_or_else(
            || rendered.contains_key(path),
            |file| !found.matches_digest(&file.sha256),
        ) {
            doubtful.insert(path, text);
        }
    }
    if !doubtful.is_empty() {
        let marked = doubtful.iter().filter(|(_, text)| split_sides(text).is_some());
        state.conflicted.extend(marked.map(|(path, _)| (*path).to_owned()));
        let merges = history(
            &doubtful.keys().copied().collect::<Vec<_>>(),
            !state.conflicted.is_empty(),
        );
        let entries = state.sides.iter().flat_map(|lock| &lock.files);
        let entries: BTreeMap<(&str, &str), &LockedFile> = entries
            .map(|file| ((file.path.as_str(), file.sha256.as_str()), file))
            .collect();
        for (path, text) in doubtful {
            let there = split_sides(text).map_or_else(|| vec![text.to_owned()], Vec::from);
            let merge = merges.iter().find(|merge| merge.paths.contains(path));
            let mut own = merge.map(|merge| merge.candidate_sources(path)).unwrap_or_default();
            // A branch may carry an edit, too.
            if own.iter().any(|(file, text)| file.sha256 != digest(text.as_bytes())) {
                continue;
            }
            // Without version control, the lock alone may show that hagen wrote a side.
            let entry = |text: &str| {
                entries
                    .get(&(path, digest(text.as_bytes()).as_str()))
                    .map(|file| (*file).clone())
            };
            own.extend(there.iter().filter_map(|text| Some((entry(text)?, text.as_str()))));
            let new = rendered.get(path).map(|artifact| artifact.text.as_str());
            let sources: Vec<&str> = new.into_iter().chain(own.iter().map(|(_, text)| *text)).collect();
            let is_untouched = merge
                .and_then(|merge| merge.result.get(path))
                .is_some_and(|result| result == text);
            if let Some((file, _)) = own.into_iter().find(|(file, _)| file.path == path)
                && (is_untouched || there.iter().all(|side| is_made_of(side, &sources)))
            {
                locked.insert(
                    path.to_owned(),
                    LockedFile {
                        sha256: digest(text.as_bytes()),
                        ..file
                    },
                );
            }
        }
    }
    lock.files = locked.into_values().collect();
}

impl Merge {
    /// The versions that a file may have been merged from. If a side lacks it, git may have detected a rename, so
    /// include the files of its kind that not all sides have.
    fn candidate_sources(&self, path: &str) -> Vec<(LockedFile, &str)> {
        let mut sources: Vec<_> = self.sides.iter().filter_map(|side| side.get(path)).collect();
        let kind = sources.first().map(|(file, _)| &file.kind);
        let may_be_renamed = |file: &LockedFile| {
            Some(&file.kind) == kind && !self.sides.iter().all(|side| side.contains_key(&file.path))
        };
        let without = self.sides.iter().filter(|side| !side.contains_key(path));
        sources.extend(
            without
                .flat_map(BTreeMap::values)
                .filter(|(file, _)| may_be_renamed(file)),
        );
        sources
            .into_iter()
            .map(|(file, text)| (file.clone(), text.as_str()))
            .collect()
    }
}

/// Whether a text can come of merging others. git changes sides only at a line that both have, so any two neighbouring
/// lines of its result are neighbours at that place in one of the sides. An added, changed, moved or deleted line
/// leaves a seam that none has.
fn is_made_of(merged: &str, sources: &[&str]) -> bool {
    // The beginning and the end are neighbours, too.
    fn padded_lines(text: &str) -> Vec<&str> {
        ["\n"].into_iter().chain(text.lines()).chain(["\n"]).collect()
    }
    let merged = padded_lines(merged);
    let mut is_known = vec![false; merged.len() - 1];
    sources.iter().any(|source| {
        for part in capture_diff_slices(Algorithm::Patience, &padded_lines(source), &merged) {
            if let DiffOp::Equal {
                new_index,
                len: len @ 1..,
                ..
            } = part
            {
                is_known[new_index..new_index + len - 1].fill(true);
            }
        }
        !is_known.contains(&false)
    })
}

#[cfg(test)]
mod tests {
    use super::is_made_of;

    #[test]
    fn manual_edits_are_not_mistaken_for_merges() {
        let sides = ["a: 2\nb: 1\nc: 1\n", "a: 1\nb: 1\nc: 2\n"];
        assert!(is_made_of("a: 2\nb: 1\nc: 2\n", &sides));
        for edited in [
            "a: 2\nb: 1\n",
            "c: 2\nb: 1\na: 2\n",
            "a: 2\nb: 9\nc: 2\n",
            "a: 2\nc: 2\n",
            "a: 2\nb: 1\nb: 1\nc: 2\n",
            "a: 3\nb: 1\nc: 2\n",
        ] {
            assert!(!is_made_of(edited, &sides), "{edited}");
        }
    }
}
