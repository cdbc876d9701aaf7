//! Builds each `--entry`, and turns what the reader returns into the environments, gaps and failures of a check.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use super::judge::{EntryEnvironment, find_incomplete_lists};
use super::results::BuildResults;
use super::unknown_values::find_doubted_releases;
use crate::cli::Failure;
use crate::cli::build_progress::ProgressLine;
use crate::cli::excluded::Excluded;
use crate::document::Source;
use crate::manifest_build::repository::{display_name, is_refusal};
use crate::manifest_build::{
    BuildEntry, BuildGap, BuildName, BuildOutput, BuildRepository, BuildRunner, ClusterChoice, ExpandedEntry,
    expand_entry,
};
use crate::scan::coverage::KUSTOMIZATION_NAMES;

/// Builds an entry for every cluster to which it deploys.
pub(super) fn expand_clusters(
    repository: &mut BuildRepository,
    runner: &BuildRunner,
    path: &Path,
    progress: &mut ProgressLine,
) -> ExpandedEntry {
    let entry = BuildEntry {
        paths: vec![path.to_path_buf()],
        clusters: ClusterChoice::All,
        ..BuildEntry::default()
    };
    expand_entry(repository, runner, &entry, &mut |step| {
        progress.show(step.finished, step.known);
    })
}

/// Fails for an entry that deploys nothing, because its check would pass whatever the cluster runs.
pub(crate) fn require_manifests(mut read: ExpandedEntry, path: &Path) -> Result<ExpandedEntry, Failure> {
    if let Some(error) = read.error.take() {
        return Err(error.into());
    }
    if read.outputs.is_empty() && read.gaps.is_empty() {
        return Err(
            Failure::new(format!("the entry {} has no manifests", display_name(path)))
                .hint("name the directory of this repository from which the cluster syncs"),
        );
    }
    Ok(read)
}

impl BuildResults {
    /// Entries must be added before any other build.
    pub(super) fn add_entry(&mut self, path: &Path, mut read: ExpandedEntry, sources: &[Source], excluded: &Excluded) {
        let entry = display_name(path);
        read.write_outputs();
        let doubted = find_doubted_releases(&read);
        let unbuilt = find_unbuilt_files(&read, sources);
        inherit_settings(&mut read.outputs);

        let mut clusters: BTreeMap<Option<String>, Vec<usize>> = BTreeMap::new();
        for mut output in read.outputs {
            let index = self.outputs.len();
            clusters.entry(output.cluster.clone()).or_default().push(index);
            if doubted.contains(&output.anchor) {
                self.doubted.insert(index);
            }
            output.label = label_in_entry(&output.label, &entry);
            // Even an empty output is what the cluster gets.
            self.replaced.extend(&output.replaced);
            self.outputs.push(output);
        }
        for members in clusters.into_values() {
            let unbuilt = unbuilt.clone();
            self.environments.push(EntryEnvironment { members, unbuilt });
        }

        for gap in read.gaps {
            self.add_entry_gap(gap, &entry, sources, excluded);
        }
        self.assumptions.extend(read.assumptions);
        self.undefined_variables.extend(read.undefined_variables);
        self.secrets.extend(read.secrets);
        self.abandoned.extend(read.abandoned);
    }

    fn add_entry_gap(&mut self, mut gap: BuildGap, entry: &str, sources: &[Source], excluded: &Excluded) {
        let is_excluded = |file: u32| excluded.has(Path::new(&sources[file as usize].name));
        if let Some(build) = &gap.build {
            if is_excluded(build.anchor.file) || excluded.has(&Path::new(&build.directory).join(KUSTOMIZATION_NAMES[0]))
            {
                return;
            }
            // A refused build works in the cluster, which has the network and the plugins.
            if let Some(problem) = gap.failure.take_if(|problem| !is_refusal(problem)) {
                let name = BuildName {
                    label: label_in_entry(&build.label, entry),
                    ..build.clone()
                };
                return self.add_failure(name, gap.used, problem);
            }
            // Excluding a vendored base must not hide that the whole overlay was not checked.
            if is_excluded(gap.span.file) {
                gap.span = build.anchor;
            }
        }
        self.gaps.push(gap);
    }
}

/// Clusters often give their deployers the same names.
fn label_in_entry(label: &str, entry: &str) -> String {
    if Path::new(label).starts_with(entry) {
        label.to_owned()
    } else {
        format!("{label} of {entry}")
    }
}

/// The files that only failed builds read, and the Kustomizations of which a chart or a resource was left out.
fn find_unbuilt_files(read: &ExpandedEntry, sources: &[Source]) -> BTreeSet<u32> {
    let built: BTreeSet<u32> = read.outputs.iter().flat_map(|output| &output.used).copied().collect();
    let incomplete = find_incomplete_lists(&read.gaps, sources);
    read.abandoned.difference(&built).copied().chain(incomplete).collect()
}

/// Makes each build depend on the variables of the build that made its deployer, so that `--changed` reports both.
/// A parent always comes before its children.
fn inherit_settings(outputs: &mut [BuildOutput]) {
    for index in 0..outputs.len() {
        let (earlier, rest) = outputs.split_at_mut(index);
        let child = &mut rest[0];
        for parent in earlier
            .iter()
            .filter(|parent| parent.replaced.contains(&child.anchor.file))
        {
            child.used.extend(parent.used.difference(&parent.replaced));
        }
    }
}
