//! What follows from the builds that Kustomize or Helm completes in only one revision.

use std::collections::{BTreeMap, BTreeSet};

use super::entries::{DeployedSide, ManifestRoot};
use super::files::ChangedFiles;
use crate::diagnostics::gap::GapReason;
use crate::diff::ManifestLine;
use crate::manifest_build::{BuildGap, BuildName, BuildOutput};

/// A build that a program did not complete, or a chart that it left out.
struct ProgramOmission<'a> {
    /// It is empty for a whole build.
    chart: &'a str,
    gap: &'a BuildGap,
}

/// Has an item for each label, even if nothing was omitted.
fn list_omissions(side: &DeployedSide) -> BTreeMap<&str, Vec<ProgramOmission<'_>>> {
    let mut omissions: BTreeMap<&str, Vec<ProgramOmission<'_>>> = BTreeMap::new();
    for entry in &side.survey.entries {
        for output in &entry.expanded.outputs {
            let own = omissions.entry(&output.label).or_default();
            let charts = output.omitted_charts.iter().chain(&output.omitted_dependencies);
            own.extend(charts.map(|(chart, gap)| ProgramOmission { chart, gap }));
        }
        for gap in &entry.expanded.gaps {
            let is_of_program = matches!(
                gap.reason,
                GapReason::Failure | GapReason::MissingChart | GapReason::Limit | GapReason::Build
            );
            if let Some(build) = gap.build.as_ref().filter(|_| is_of_program) {
                let own = omissions.entry(&build.label).or_default();
                own.push(ProgramOmission { chart: "", gap });
            }
        }
    }
    for own in omissions.values_mut() {
        own.sort_by_key(|omission| omission.chart);
    }
    omissions
}

/// The builds of which the programs made more in one revision than in the other, each with the reason.
///
/// Their objects would look added or removed. The built-in engine must therefore read them in both revisions.
pub(super) fn find_unequal_builds(old: &DeployedSide, new: &DeployedSide) -> BTreeMap<String, BuildGap> {
    let before = list_omissions(old);
    let mut unequal = BTreeMap::new();
    for (label, after) in list_omissions(new) {
        let Some(before) = before.get(label) else { continue };
        if before.iter().map(|it| it.chart).eq(after.iter().map(|it| it.chart)) {
            continue;
        }
        let gap = match (before.first(), after.first()) {
            (_, Some(omission)) => omission.gap.clone(),
            (Some(omission), None) => describe_former(omission.gap),
            (None, None) => continue,
        };
        unequal.insert(label.to_owned(), gap);
    }
    unequal
}

fn describe_former(gap: &BuildGap) -> BuildGap {
    let next_step = if gap.reason == GapReason::Failure {
        "review this change yourself; hagen can build the changes after it"
    } else {
        &gap.next_step
    };
    let cause = format!("before the change: {}", gap.cause);
    BuildGap::new(GapReason::Build, gap.span, cause, next_step)
}

/// A build of one revision.
type BuildKey<'a> = (&'a ManifestRoot, &'a str);

/// The outputs and the failures of one revision.
struct RevisionBuilds<'a> {
    side: &'a DeployedSide,
    outputs: Vec<(BuildKey<'a>, &'a BuildOutput)>,
    failures: Vec<(BuildKey<'a>, &'a BuildName, &'a BuildGap)>,
    incomplete: BTreeSet<BuildKey<'a>>,
    all: BTreeSet<BuildKey<'a>>,
}

impl<'a> RevisionBuilds<'a> {
    fn new(side: &'a DeployedSide) -> Self {
        let mut outputs = Vec::new();
        let mut failures = Vec::new();
        let mut incomplete = BTreeSet::new();
        for (root, entry) in side.entries() {
            let root = &**root;
            outputs.extend(entry.expanded.outputs.iter().map(|it| ((root, it.label.as_str()), it)));
            for gap in &entry.expanded.gaps {
                let Some(build) = &gap.build else { continue };
                let key = (root, build.label.as_str());
                incomplete.insert(key);
                // Outside of a named entry, the path of a deployer may be meant for another repository.
                let lacks_path = gap.reason == GapReason::Source && matches!(root, ManifestRoot::Named(_));
                if gap.reason == GapReason::Failure || lacks_path {
                    failures.push((key, build, gap));
                }
            }
        }
        let built = outputs.iter().map(|(key, _)| *key);
        Self {
            all: built.chain(incomplete.iter().copied()).collect(),
            side,
            outputs,
            failures,
            incomplete,
        }
    }

    fn read_texts(&self, files: &'a BTreeSet<u32>) -> impl Iterator<Item = &'a str> {
        let sources = &self.side.repository.sources;
        files.iter().map(|file| sources[*file as usize].text.as_str())
    }
}

/// A sentence for each build that worked before the change, and no longer does.
pub(super) fn list_broken_builds(files: &ChangedFiles<'_>, old: &DeployedSide, new: &DeployedSide) -> Vec<String> {
    let before = RevisionBuilds::new(old);
    let after = RevisionBuilds::new(new);
    // A build that fails under a new name still has the same files.
    let vanished = before.outputs.iter();
    let vanished = vanished.filter(|(key, _)| !after.all.contains(key) && !before.incomplete.contains(key));
    let vanished_texts: BTreeSet<&str> = vanished
        .flat_map(|(_, output)| before.read_texts(&output.replaced))
        .collect();

    let mut broken = Vec::new();
    for (key, build, gap) in &after.failures {
        let worked = if before.all.contains(key) {
            !before.incomplete.contains(key)
        } else {
            after.read_texts(&gap.inputs).any(|text| vanished_texts.contains(text))
        };
        if worked && !files.is_excluded_build(&new.repository, build) {
            let ManifestLine { file, line } = files.names.find_line(&new.repository, gap.span);
            broken.push(format!(
                "{file}:{line}: {} no longer builds: {}; {}",
                build.label, gap.cause, gap.next_step
            ));
        }
    }
    broken
}
