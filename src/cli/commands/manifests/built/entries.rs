//! Builds each entry in both revisions.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use super::SideBuilder;
use super::load::BuildScope;
use super::side::BuiltSide;
use crate::build::repository::display_name;
use crate::build::{BuildError, BuildGap, BuildRepository, ExpandedEntry, FormerFiles};
use crate::cli::Failure;
use crate::cli::build::{expand_clusters, require_manifests};
use crate::cli::build_progress::ProgressLine;
use crate::diagnostics::gap::GapReason;
use crate::env::paths::normalize;

impl SideBuilder<'_> {
    /// Returns the old side and the new side.
    pub(super) fn build_entry_sides(
        &self,
        former: &FormerFiles,
        mut progress: ProgressLine,
    ) -> Result<[BuiltSide; 2], Failure> {
        let mut old = self.open_repository(&[], former)?;
        let mut new = self.open_repository(&[], &FormerFiles::new())?;
        let paths: BTreeSet<PathBuf> = self.options.entries.iter().map(|path| normalize(path)).collect();
        let added = paths.iter().filter(|path| !old.exists(path));
        let former_paths: BTreeMap<&PathBuf, PathBuf> = added
            .filter_map(|path| Some((path, self.find_former_path(path, former)?)))
            .collect();

        let mut old_reads = Vec::new();
        let mut new_reads = Vec::new();
        for path in paths
            .iter()
            .filter(|path| !former_paths.values().any(|moved| moved == *path))
        {
            let mut expand = |repository: &mut BuildRepository, path: &Path| {
                expand_clusters(repository, &self.runner, path, &mut progress)
            };
            let old_path = former_paths.get(path).unwrap_or(path);
            let mut before = if old.exists(old_path) {
                expand(&mut old, old_path)
            } else {
                ExpandedEntry::default()
            };
            let mut after = expand(&mut new, path);
            // An entry that neither revision has is mistyped, and would let every change pass.
            if before.outputs.is_empty() && before.gaps.is_empty() {
                after = require_manifests(after, path)?;
                if let Some(error) = before.error.take() {
                    after = withhold_repaired(after, &error);
                }
            } else if let Some(error) = before.error.take().or(after.error.take().filter(|_| new.exists(path))) {
                return Err(error.into());
            }
            old_reads.push((BuildScope::Entry(display_name(path)), before));
            new_reads.push((BuildScope::Entry(display_name(path)), after));
        }
        Ok([self.load_side(old, old_reads), self.load_side(new, new_reads)])
    }

    /// The path that a new entry had, if git has seen a file move from there and nothing is left.
    fn find_former_path(&self, entry: &Path, former: &FormerFiles) -> Option<PathBuf> {
        let mut votes: BTreeMap<&Path, usize> = BTreeMap::new();
        for below in former.keys().filter_map(|file| file.strip_prefix(entry).ok()) {
            let file: PathBuf = entry.iter().chain(below).collect();
            let Some(bytes) = self.request.history.old_contents(&file.to_string_lossy()).flatten() else {
                continue;
            };
            let equal = former
                .iter()
                .filter(|(path, old)| path.ends_with(below) && old.as_deref() == Some(bytes));
            let places = equal.filter_map(|(path, _)| path.ancestors().nth(below.iter().count()));
            for place in places.filter(|place| !place.exists()) {
                *votes.entry(place).or_default() += 1;
            }
        }
        let best = votes
            .into_iter()
            .max_by_key(|(place, count)| (*count, place.file_name() == entry.file_name()));
        best.map(|(place, _)| place.to_path_buf())
    }
}

/// Turns the builds of an entry into gaps, because its old revision gives nothing to compare them with.
fn withhold_repaired(mut read: ExpandedEntry, error: &BuildError) -> ExpandedEntry {
    let cause = format!("before the change, {}", error.why);
    for output in read.outputs.drain(..) {
        let gap = BuildGap::new(GapReason::Build, output.anchor, &cause, super::unread::REVIEW_REPAIR);
        read.gaps.push(BuildGap {
            build: Some(output.name()),
            used: output.used,
            ..gap
        });
    }
    read
}
