//! Names the inferred entries for the command line, and suggests those with which `--build` works.

use std::cmp::Reverse;
use std::path::{Path, PathBuf};

use super::choice::{ChosenEntries, has_rivals};
use crate::diagnostics::gap::GapReason;
use crate::env::paths::normalize;
use crate::knowledge::shell::shell_path;
use crate::manifest_build::listing::is_kustomization;
use crate::manifest_build::repository::{directory_of, display_name};
use crate::manifest_build::survey::SurveyedEntry;
use crate::manifest_build::unapplied::UnappliedReason;
use crate::manifest_build::{BuildEntry, BuildRepository, BuildRunner, expand_entry};

const MAX_NAMED_ENTRIES: usize = 3;
/// Each trial reads a whole cluster again.
const MAX_TRIALS: usize = 8;

/// What the built-in engine predicts for `--from PATH --build`.
#[derive(Clone, Copy, PartialEq, Eq)]
enum TrialResult {
    Builds,
    /// The run gives a report, in which a failed build is a gap.
    BuildsInPart,
    /// The run ends with an error, for example because the path defines an object twice.
    Refused,
}

/// Names the likeliest entries that build. An entry with a broken part is named only if every entry has one.
pub(super) fn advise_build(entries: &ChosenEntries) -> String {
    let paths = list_likely_paths(entries);
    if paths.is_empty() {
        return "add `--build --charts DIR`".to_owned();
    }

    // A trial may read further files, which must not become sources of the assessment.
    let mut repository = entries.repository.open_checkout();
    let mut whole = Vec::new();
    let mut partial = Vec::new();
    for path in &paths {
        let name = format!("`{}`", shell_path(&display_name(path)));
        match try_entry(&mut repository, path) {
            TrialResult::Builds => whole.push(name),
            TrialResult::BuildsInPart => partial.push(name),
            TrialResult::Refused => {}
        }
        if whole.len() == MAX_NAMED_ENTRIES {
            break;
        }
    }

    let mut names = if whole.is_empty() { partial } else { whole };
    names.truncate(MAX_NAMED_ENTRIES);
    let advice = "add `--build`, and name only your cluster's entry";
    if names.is_empty() {
        return advice.to_owned();
    }
    format!("{advice}, such as {}", names.join(" or "))
}

/// The paths of the entries that may be those of clusters. The entry that leads to the most files comes first.
fn list_likely_paths(entries: &ChosenEntries) -> Vec<PathBuf> {
    let mut leading = Vec::from_iter(entries.of_all_clusters());
    if leading.iter().any(|entry| syncs_paths(entry)) {
        leading.retain(|entry| syncs_paths(entry));
    }
    if leading.iter().any(|entry| is_conventional(entry)) {
        leading.retain(|entry| is_conventional(entry));
    }
    leading.sort_by_key(|entry| Reverse(entry.reached.len()));

    let mut paths = Vec::new();
    for entry in leading {
        let path = find_entry_path(entries, entry);
        if !paths.contains(&path) {
            paths.push(path);
        }
        if paths.len() == MAX_TRIALS {
            break;
        }
    }
    paths
}

fn syncs_paths(entry: &SurveyedEntry) -> bool {
    let mut gaps = entry.expanded.gaps.iter();
    entry.follows_deployers() || gaps.any(|gap| gap.reason == GapReason::Source)
}

/// Not every path can be followed without a build, so parts of a cluster may look like entries. Flux's manual keeps
/// entries in `clusters`.
fn is_conventional(entry: &SurveyedEntry) -> bool {
    let mut steps = directory_of(&entry.path).iter().rev().take(3);
    steps.any(|step| step == "clusters" || step == "cluster")
}

/// A named entry has stricter rules than an inferred entry, and a directory has more parts than its file.
fn try_entry(repository: &mut BuildRepository, path: &Path) -> TrialResult {
    let entry = BuildEntry {
        paths: vec![path.to_path_buf()],
        ..BuildEntry::default()
    };
    let expanded = expand_entry(repository, &BuildRunner::built_in(), &entry, &mut |_| {});
    if expanded.error.is_some() {
        return TrialResult::Refused;
    }

    let has_failure = expanded.gaps.iter().any(|gap| gap.reason == GapReason::Failure);
    let mut unapplied = expanded.outputs.iter().flat_map(|output| &output.notes.unapplied);
    if has_failure || unapplied.any(|part| fails_kustomize(part.reason)) {
        TrialResult::BuildsInPart
    } else {
        TrialResult::Builds
    }
}

const fn fails_kustomize(reason: UnappliedReason) -> bool {
    match reason {
        UnappliedReason::Rejected(_)
        | UnappliedReason::Missing
        | UnappliedReason::Unreadable
        | UnappliedReason::Cycle => true,
        UnappliedReason::Field(_)
        | UnappliedReason::FieldInput
        | UnappliedReason::Generator
        | UnappliedReason::Chart
        | UnappliedReason::FieldOfUnread(_)
        | UnappliedReason::Patch
        | UnappliedReason::Remote
        | UnappliedReason::HashSuffix => false,
    }
}

pub(super) fn name_entry(entries: &ChosenEntries, entry: &SurveyedEntry) -> String {
    display_name(&find_entry_path(entries, entry))
}

/// The path that stands for an inferred entry on the command line.
fn find_entry_path(entries: &ChosenEntries, entry: &SurveyedEntry) -> PathBuf {
    // `flux bootstrap` writes a deployer whose path is the entry around it.
    let own = entries.repository.peek_manifest(&entry.path).file;
    let mut outputs = entry.expanded.outputs.iter();
    if let Some(manager) = outputs.find(|output| output.owner.is_some() && output.inputs.contains(&own)) {
        return normalize(Path::new(&manager.directory));
    }

    let directory = directory_of(&entry.path);
    if is_kustomization(&entry.path) || is_directory_of_one_cluster(entries, directory) {
        directory.to_path_buf()
    } else {
        entry.path.clone()
    }
}

/// The deployers in one directory belong together, unless the directory also contains what they deploy, or they deploy
/// the same objects.
fn is_directory_of_one_cluster(entries: &ChosenEntries, directory: &Path) -> bool {
    let below = entries
        .of_all_clusters()
        .filter(|entry| entry.path.starts_with(directory));
    let neighbours = Vec::from_iter(below);
    let is_only_of_deployers = neighbours.iter().all(|entry| leads_out_of(entry, directory));
    is_only_of_deployers && !has_rivals(neighbours.into_iter())
}

/// Whether an entry is a file of the directory itself, and deploys nothing from that directory.
fn leads_out_of(entry: &SurveyedEntry, directory: &Path) -> bool {
    let mut deployed = entry.reached.iter().filter(|path| **path != entry.path);
    directory_of(&entry.path) == directory && deployed.all(|path| !path.starts_with(directory))
}
