//! Reads both sides of a change. Without `--build`, no program but git runs.
//!
//! 1. `entries` reads what each revision deploys. After `failures`, it reads them again with equal means.
//! 2. `objects` adds the values of charts, and `environments` pairs the two sides.
//! 3. `gaps` accounts for everything else that has changed: the `unevaluated` parts, and the `removals` in doubt.
//!    `reach` says what each of those edits can have an effect on.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use super::charts;
use super::entries::{DeployedSide, read_revisions};
use super::environments::GroupedManifests;
use super::failures::{find_unequal_builds, list_broken_builds};
use super::files::ChangedFiles;
use super::gaps::ChangeGaps;
use super::objects::{ManifestConverter, PlacedManifest, SideObjects, list_local_charts};
use super::request::{SidesBuild, SidesRequest};
use super::unevaluated::UnevaluatedParts;
use crate::cli::Failure;
use crate::cli::build_progress::ProgressLine;
use crate::cli::output::Console;
use crate::diff::handwritten::sides::ManifestSides;
use crate::kubernetes::tree::ObjectTree;
use crate::manifest_build::secrets::SecretMask;
use crate::manifest_build::{BuildEngine, BuildProgress, BuildRunner};

pub(super) fn read_sides(
    request: &SidesRequest<'_>,
    build: Option<&SidesBuild<'_>>,
    console: &mut Console,
) -> Result<ManifestSides, Failure> {
    let files = ChangedFiles::read(request)?;
    let Some(build) = build else {
        let mut runner = BuildRunner::built_in();
        runner.keeps_unknown_variables = true;
        let sides = read_revisions(&files, None, &runner, &mut |_| {})?;
        return Ok(pair_sides(&files, &sides, None, Vec::new()));
    };

    let (sides, broken) = build_revisions(&files, build, ProgressLine::new(console))?;
    let outputs = sides[1].survey.entries.iter().flat_map(|entry| &entry.expanded.outputs);
    for output in outputs.filter(|output| output.is_printed()) {
        console.detail(&format!("{}: built", output.label));
    }

    let mut paired = pair_sides(&files, &sides, Some(build), broken);
    paired.secrets = list_secrets(&sides);
    let mask = SecretMask::new(paired.secrets.iter().map(String::as_str));
    let gaps = paired.uncompared.iter_mut();
    let texts = gaps.flat_map(|gap| [&mut gap.cause, &mut gap.next_step]);
    for text in texts.chain(&mut paired.broken) {
        *text = mask.hide(text);
    }
    Ok(paired)
}

/// Returns both sides, and a sentence for each build that the change breaks.
fn build_revisions(
    files: &ChangedFiles<'_>,
    build: &SidesBuild<'_>,
    mut progress: ProgressLine,
) -> Result<([Rc<DeployedSide>; 2], Vec<String>), Failure> {
    let mut report_progress = |step: BuildProgress| progress.show(step.finished, step.known);
    // The runner keeps its outputs, so a build runs once for both revisions and for all rounds.
    let mut runner = BuildRunner::new(build.timeout_seconds);
    let mut without_programs = BTreeMap::new();
    let mut broken = None;
    loop {
        runner.engine = BuildEngine::ProgramsOrBuiltIn(without_programs.clone());
        let sides = read_revisions(files, Some(build), &runner, &mut report_progress)?;
        let [old, new] = &sides;
        // Only the first round has tried every build with its program.
        let broken = broken.get_or_insert_with(|| list_broken_builds(files, old, new));

        let count = without_programs.len();
        for (label, gap) in find_unequal_builds(old, new) {
            without_programs.entry(label).or_insert(gap);
        }
        if without_programs.len() == count {
            return Ok((sides, std::mem::take(broken)));
        }
    }
}

fn pair_sides(
    files: &ChangedFiles<'_>,
    sides: &[Rc<DeployedSide>; 2],
    build: Option<&SidesBuild<'_>>,
    broken_builds: Vec<String>,
) -> ManifestSides {
    let runs_programs = build.is_some();
    let mut converter = ManifestConverter::new(files, runs_programs);
    let mut converted = sides.each_ref().map(|side| converter.convert_side(side));
    let unevaluated =
        [0, 1].map(|index| UnevaluatedParts::collect(files, &sides[index], &converted[index], runs_programs));
    let patches = pair_lone_patches(&mut converted);
    let objects = list_objects(files, sides, converted);
    let charts = objects.iter().flatten().flat_map(|placed| &placed.object.charts);
    let values_files: BTreeSet<String> = charts.flat_map(|chart| chart.files.clone()).collect();

    let deployed = sides.each_ref().map(|side| &**side);
    let mut gaps = ChangeGaps::new(files, deployed, &unevaluated, &objects[0], runs_programs);
    gaps.broken.extend(broken_builds);
    gaps.add_broken(&objects);
    gaps.add_unbuilt_files();
    gaps.add_unread_files(&values_files);
    let config_files = gaps.take_config_files();
    gaps.add_reach_of_files(&values_files);
    gaps.add_reach_of_invalid_values(&objects[0]);
    let local_charts = gaps.read_local_charts(&objects[0]);
    let mut grouped = GroupedManifests::new(objects);
    gaps.add_unevaluated(&grouped, &values_files);
    gaps.forget_uncertain_removals(&mut grouped);
    gaps.add_submodules();
    if build.is_some_and(|build| !build.entries.is_empty()) {
        gaps.add_files_outside_entries();
    }
    let environments = grouped.finish(files, patches);

    let changed: BTreeSet<String> = files.changed().map(|path| files.names.show(path)).collect();
    let chart_gaps = charts::list_uncompared(&environments, &|file| changed.contains(file));
    ManifestSides {
        environments,
        config_files,
        uncompared: gaps.list_with(chart_gaps),
        uncompared_edits: gaps.take_edits(),
        local_charts,
        broken: gaps.broken.into_iter().collect(),
        secrets: Vec::new(),
    }
}

fn pair_lone_patches([old, new]: &mut [SideObjects; 2]) -> Vec<[PlacedManifest; 2]> {
    let mut pairs = Vec::new();
    for (key, before) in std::mem::take(&mut old.lone_patches) {
        let after = new.lone_patches.remove(&key).unwrap_or_default();
        pairs.extend(before.into_iter().zip(after).map(<[_; 2]>::from));
    }
    pairs
}

/// The objects of all entries, and the stand-ins of the local charts that none of them installs.
fn list_objects(
    files: &ChangedFiles<'_>,
    sides: &[Rc<DeployedSide>; 2],
    converted: [SideObjects; 2],
) -> [Vec<PlacedManifest>; 2] {
    let used = converted.iter().flat_map(|side| &side.release_files).collect();
    let mut objects = sides.each_ref().map(|side| list_local_charts(files, side, &used));
    for (own, side) in objects.iter_mut().zip(converted) {
        own.splice(..0, side.entries.into_iter().flat_map(|entry| entry.placed));
    }
    objects
}

/// Leaves out the names of objects, because a user name in a Secret is often the name of the service.
fn list_secrets(sides: &[Rc<DeployedSide>; 2]) -> Vec<String> {
    let entries = || sides.iter().flat_map(|side| &side.survey.entries);
    let mut secrets: BTreeSet<String> = entries().flat_map(|entry| entry.expanded.secrets.clone()).collect();
    let outputs = entries().flat_map(|entry| &entry.expanded.outputs);
    for object in outputs.flat_map(|output| output.objects()) {
        secrets.remove(object.text("metadata.name"));
        secrets.remove(object.text("metadata.namespace"));
    }
    secrets.into_iter().collect()
}
