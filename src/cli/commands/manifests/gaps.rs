//! Accounts for each changed file whose effect is not fully compared.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::rc::Rc;

use super::config_files::compare_config_files;
use super::entries::DeployedSide;
use super::environments::GroupedManifests;
use super::files::{ChangedFiles, file_name};
use super::objects::PlacedManifest;
use super::reach::{EditReach, FileReach};
use super::removals::RemovalDoubts;
use super::unevaluated::{GapWording, UnevaluatedPart, UnevaluatedParts, UnevaluatedReason};
use super::unread_files::{describe_file, digest_content};
use crate::diff::handwritten::sides::{ChartTexts, ConfigFile, EditScope, EditTarget, UncomparedEdit, UncomparedFile};
use crate::document::text::decode_any;
use crate::manifest_build::listing::is_chart_part;
use crate::manifest_build::repository::directory_of;
use crate::manifest_build::survey::EntryOrigin;
use crate::manifest_build::unapplied::{UnappliedReason, digest_of};

pub(super) struct ChangeGaps<'a> {
    files: &'a ChangedFiles<'a>,
    sides: [&'a DeployedSide; 2],
    unevaluated: &'a [UnevaluatedParts; 2],
    runs_programs: bool,
    /// The first gap of each file.
    gaps: BTreeMap<PathBuf, GapWording>,
    file_reach: FileReach<'a>,
    /// What the edits of each file can reach, by all of its gaps.
    reach: BTreeMap<PathBuf, Vec<EditReach>>,
    pub broken: BTreeSet<String>,
}

impl<'a> ChangeGaps<'a> {
    pub(super) fn new(
        files: &'a ChangedFiles<'a>,
        sides: [&'a DeployedSide; 2],
        unevaluated: &'a [UnevaluatedParts; 2],
        old_objects: &[PlacedManifest],
        runs_programs: bool,
    ) -> Self {
        Self {
            files,
            sides,
            unevaluated,
            runs_programs,
            gaps: BTreeMap::new(),
            file_reach: FileReach::new(files, sides, old_objects),
            reach: BTreeMap::new(),
            broken: BTreeSet::new(),
        }
    }

    fn add(&mut self, file: &Path, wording: GapWording) {
        self.gaps.entry(file.to_path_buf()).or_insert(wording);
    }

    fn add_reach(&mut self, file: &Path, reach: impl IntoIterator<Item = EditReach>) {
        self.reach.entry(file.to_path_buf()).or_default().extend(reach);
    }

    /// Finds the files that were readable, and no longer are.
    pub(super) fn add_broken(&mut self, objects: &[Vec<PlacedManifest>; 2]) {
        let [old, new] = self.sides;
        for path in self.files.changed() {
            let is_data = new.data_files.contains(path) || is_chart_part(&new.repository, path);
            if old.survey.deployed.contains(path)
                && !is_data
                && new.repository.is_file(path)
                && old.repository.peek_manifest(path).fault.is_none()
                && let Some(fault) = new.repository.peek_manifest(path).fault
            {
                let name = self.files.names.show(path);
                self.broken.insert(format!("{name} was readable, and now {fault}"));
            }
        }

        let cycles = self.unevaluated.each_ref();
        let [before, after] = cycles.map(UnevaluatedParts::list_cycles);
        for path in after.difference(&before) {
            let name = self.files.names.show(path);
            self.broken.insert(format!("{name} now includes itself"));
        }
        self.add_broken_values(objects);
    }

    fn add_broken_values(&mut self, objects: &[Vec<PlacedManifest>; 2]) {
        let [before, after] = objects
            .each_ref()
            .map(|side| Vec::from_iter(side.iter().flat_map(|placed| &placed.object.charts)));
        let valid = before
            .iter()
            .flat_map(|chart| chart.files.iter().filter(|file| !chart.invalid_files.contains(file)));
        let valid = BTreeSet::from_iter(valid);
        let invalid = BTreeSet::from_iter(before.iter().flat_map(|chart| &chart.invalid_files));
        for file in after.iter().flat_map(|chart| &chart.invalid_files) {
            if valid.contains(file) && !invalid.contains(file) {
                self.broken
                    .insert(format!("the chart values in {file} are no longer a valid YAML map"));
            }
        }
    }

    /// Adds the changed files of the builds that no program completed. The reason on the new side counts.
    pub(super) fn add_unbuilt_files(&mut self) {
        for (path, wording) in self.unevaluated.iter().rev().flat_map(|side| &side.unbuilt) {
            if !self.files.is_excluded(path) {
                self.add(path, wording.clone());
            }
        }
    }

    /// Adds the changed files that are no manifests. Charts account for their `values_files`.
    pub(super) fn add_unread_files(&mut self, values_files: &BTreeSet<String>) {
        let mut unread = [Vec::new(), Vec::new()];
        for path in self.files.changed() {
            if values_files.contains(&self.files.names.show(path)) {
                continue;
            }
            for (index, side) in self.sides.into_iter().enumerate() {
                if side.repository.is_file(path) {
                    let wording = describe_file(self.files, side, path, self.runs_programs);
                    let wording = wording.or_else(|| self.describe_unlisted(side, path));
                    unread[index].extend(wording.map(|wording| (path, digest_content(side, path, index), wording)));
                }
            }
        }

        // A file that has only moved, or whose comments have changed, has no effect.
        let contents = unread
            .each_ref()
            .map(|list| BTreeMap::from_iter(list.iter().map(|(path, digest, _)| (*path, *digest))));
        for (side, list) in unread.into_iter().enumerate().rev() {
            let other = &contents[1 - side];
            let moved = other.iter().filter(|(path, _)| !contents[side].contains_key(*path));
            let moved = BTreeSet::from_iter(moved.map(|(path, digest)| (file_name(path), *digest)));
            for (path, digest, wording) in list {
                if other
                    .get(path)
                    .map_or(!moved.contains(&(file_name(path), digest)), |other| *other != digest)
                {
                    self.add(path, wording);
                }
            }
        }
    }

    /// Takes the files that configure a known program out of the unread files.
    pub(super) fn take_config_files(&mut self) -> Vec<ConfigFile> {
        let compared = compare_config_files(self.files, self.sides, self.gaps.keys().map(PathBuf::as_path));
        self.gaps.retain(|path, _| !compared.contains_key(path));
        compared.into_values().collect()
    }

    /// Finds what the unbuilt and the unread files can reach. Charts account for their `values_files`.
    pub(super) fn add_reach_of_files(&mut self, values_files: &BTreeSet<String>) {
        for path in Vec::from_iter(self.gaps.keys().cloned()) {
            if !values_files.contains(&self.files.names.show(&path)) {
                let reach = self.file_reach.find(&path);
                self.add_reach(&path, reach);
            }
        }
    }

    /// Adds the releases whose values were not compared, because a changed file of them is no YAML map.
    pub(super) fn add_reach_of_invalid_values(&mut self, old_objects: &[PlacedManifest]) {
        let changed = BTreeMap::from_iter(self.files.changed().map(|path| (self.files.names.show(path), path)));
        for placed in old_objects {
            let invalid = placed.object.charts.iter().flat_map(|chart| &chart.invalid_files);
            for path in invalid.filter_map(|name| changed.get(name)) {
                let release = EditTarget::Unknown("the data of the release that takes these values");
                self.add_reach(path, [(EditScope::DataSettings, release)]);
            }
        }
    }

    /// Reads the local charts of the releases that have a changed file, by the name of their Chart.yaml.
    pub(super) fn read_local_charts(&mut self, old_objects: &[PlacedManifest]) -> BTreeMap<String, Rc<ChartTexts>> {
        let files = self.files;
        let changed = BTreeSet::from_iter(files.changed().map(|path| files.names.show(path)));
        let mut wanted = BTreeSet::new();
        for chart in old_objects.iter().flat_map(|placed| &placed.object.charts) {
            if let Some(package) = chart.packages.first().filter(|package| package.is_local)
                && chart.files.iter().any(|file| changed.contains(file))
            {
                wanted.insert((package.locate)(&[]).file);
            }
        }

        let descriptions = files.known.iter().filter(|path| path.ends_with("Chart.yaml"));
        let named = descriptions.map(|path| (files.names.show(path), directory_of(path)));
        let used = named.filter(|(name, _)| wanted.contains(name));
        used.map(|(name, chart)| (name, self.file_reach.read_chart(chart)))
            .collect()
    }

    /// Somebody may apply such a manifest by hand. Its deletion has no effect, because nothing prunes its objects.
    fn describe_unlisted(&self, side: &DeployedSide, path: &Path) -> Option<GapWording> {
        let is_compared = self.sides.iter().any(|side| side.survey.deployed.contains(path));
        let is_unlisted = side.survey.undeployed.contains(path) && self.files.selected.contains(path) && !is_compared;
        (is_unlisted && self.sides[1].repository.is_file(path)).then(|| {
            GapWording::new(
                "no deployed Kustomization or deployer lists the file",
                "if you apply it by hand, compare it by itself with `--files`",
            )
        })
    }

    /// Adds the changed submodules below `--files`, and those into which a Kustomization or a deployer leads.
    pub(super) fn add_submodules(&mut self) {
        for path in &self.files.submodules {
            let is_used = self.sides.iter().any(|side| side.repository.was_looked_up(path));
            if (is_used || self.files.is_named(path)) && !self.files.is_excluded(path) {
                let cause = "the revisions of a submodule are not compared";
                let next_step = "compare them inside the submodule, or leave it out with `--exclude`";
                self.add(path, GapWording::new(cause, next_step));
                self.add_reach(path, [(EditScope::Effect(1), self.file_reach.find_in_submodule(path))]);
            }
        }
    }

    /// Adds the changed files that only inferred entries lead to.
    pub(super) fn add_files_outside_entries(&mut self) {
        let entries = self.sides.iter().flat_map(|side| &side.survey.entries);
        let named = Vec::from_iter(entries.filter(|entry| entry.origin == EntryOrigin::Named));
        for path in self.files.changed().filter(|path| self.files.selected.contains(*path)) {
            let is_deployed = self.sides.iter().any(|side| side.survey.deployed.contains(path));
            if is_deployed && !named.iter().any(|entry| entry.reached.contains(path)) {
                let cause = "no `--entry` leads to this file, so it was compared without the settings of a cluster";
                let next_step = "if another cluster deploys it, add that `--entry`; if none does, add `--exclude`";
                self.add(path, GapWording::new(cause, next_step));
            }
        }
    }

    /// Adds the parts that one side has more often than the other.
    pub(super) fn add_unevaluated(&mut self, grouped: &GroupedManifests, values_files: &BTreeSet<String>) {
        let duplicates = grouped
            .hidden
            .each_ref()
            .map(|side| Vec::from_iter(side.iter().map(UnevaluatedPart::of_duplicate)));
        let mut by_content: BTreeMap<_, [Vec<&UnevaluatedPart>; 2]> = BTreeMap::new();
        for (index, side) in self.unevaluated.iter().enumerate() {
            for part in side.parts.iter().chain(&duplicates[index]) {
                // A file that only one side has may have moved.
                let is_on_both_sides = self.sides[1 - index].repository.is_file(&part.file);
                let key = (&part.reason, part.digest, is_on_both_sides.then_some(&part.file));
                by_content.entry(key).or_default()[index].push(part);
            }
        }

        let mut differing = Vec::from_iter(by_content.values().filter(|[old, new]| old.len() != new.len()));
        // A part that the change adds says more than a part that it removes.
        differing.sort_by_key(|[old, new]| old.len() > new.len());
        for [old, new] in differing {
            for part in self.without_moved([old, new]) {
                let is_covered = match part.reason {
                    UnevaluatedReason::Unapplied(UnappliedReason::FieldInput | UnappliedReason::HashSuffix) => {
                        values_files.contains(&self.files.names.show(&part.file))
                    }
                    // A new deployer leaves nothing behind, and the objects of a deleted deployer are removed.
                    UnevaluatedReason::Destination => {
                        !self.sides.iter().all(|side| side.survey.deployed.contains(&part.file))
                            || !old.is_empty() && !new.is_empty()
                    }
                    UnevaluatedReason::Unapplied(_)
                    | UnevaluatedReason::Gap(_)
                    | UnevaluatedReason::Component
                    | UnevaluatedReason::Duplicate => false,
                };
                if let Some(file) = part.changed_file.as_ref().filter(|_| !is_covered) {
                    self.add(file, part.reason.describe(self.runs_programs));
                    self.add_reach_of_part(file, part);
                }
            }
        }
        for (file, ids) in &grouped.assumed_namespaces {
            let cause = "only one side shows an object's namespace, which is assumed to stay the same";
            self.add(
                file,
                GapWording::new(cause, "check the namespace of the deployed object"),
            );
            let objects = EditTarget::Objects(ids.clone());
            self.add_reach(file, [(EditScope::Below("namespace targetNamespace"), objects)]);
        }
    }

    fn add_reach_of_part(&mut self, file: &Path, part: &UnevaluatedPart) {
        let mut reach = part.reach.targets.clone();
        reach.push((
            EditScope::Generators,
            self.file_reach.select_below(&part.reach.directories),
        ));
        // Only an address that the file had before can have deployed something.
        let before = self.sides[0].repository.peek_text(&part.file).unwrap_or_default();
        let is_added = |target: &EditTarget| match target {
            EditTarget::Remote(address) if part.reason == UnevaluatedReason::Unapplied(UnappliedReason::Remote) => {
                !before.contains(address)
            }
            EditTarget::Remote(_) => !self.sides[0].repository.is_file(file),
            _ => false,
        };
        reach.retain(|(_, target)| !is_added(target));
        self.add_reach(file, reach);
    }

    /// Leaves out the parts of the files that the other side has under another name.
    fn without_moved<'p>(&self, parts: [&Vec<&'p UnevaluatedPart>; 2]) -> Vec<&'p UnevaluatedPart> {
        let digest = |side: usize, part: &UnevaluatedPart| {
            let is_gone = !self.sides[1 - side].repository.is_file(&part.file);
            is_gone.then(|| digest_of(self.sides[side].repository.peek_bytes(&part.file)))
        };
        let mut remaining = Vec::new();
        for (side, own) in parts.into_iter().enumerate() {
            let others = BTreeSet::from_iter(parts[1 - side].iter().filter_map(|part| digest(1 - side, part)));
            remaining.extend(
                own.iter()
                    .copied()
                    .filter(|part| digest(side, part).is_none_or(|own| !others.contains(&own))),
            );
        }
        remaining
    }

    /// Lists the files of the objects that seem removed, but may still be deployed.
    pub(super) fn forget_uncertain_removals(&mut self, grouped: &mut GroupedManifests) {
        let unread = self.gaps.keys().map(PathBuf::as_path);
        let doubts = RemovalDoubts::new(self.files, self.sides, self.unevaluated, unread);
        grouped.forget_removals(|placed, has_deployer| {
            let doubt = doubts.find(placed, has_deployer);
            if let Some((file, cause)) = doubt {
                self.add(
                    file,
                    GapWording::new(cause, "check that the objects are still deployed"),
                );
                let line = (placed.object.locate)(&[]).line;
                let scope = EditScope::Effect(if file == placed.file { line } else { 1 });
                self.add_reach(file, [(scope, EditTarget::Departed(Box::new(placed.object.clone())))]);
            }
            doubt.is_some() || !self.broken.is_empty()
        });
    }

    pub(super) fn take_edits(&mut self) -> Vec<UncomparedEdit> {
        let mut edits = Vec::new();
        for (path, reach) in std::mem::take(&mut self.reach)
            .into_iter()
            .filter(|(_, it)| !it.is_empty())
        {
            let read = |side: &DeployedSide| decode_any(&side.repository.peek_bytes(&path)?);
            let texts = Rc::new(self.sides.map(read));
            edits.extend(reach.into_iter().map(|(scope, target)| UncomparedEdit {
                file: self.files.names.show(&path),
                texts: Rc::clone(&texts),
                scope,
                target,
            }));
        }
        edits
    }

    /// Lists each file once. The gap of a chart replaces any other, and says why Helm did not render the chart.
    pub(super) fn list_with(&self, chart_gaps: Vec<UncomparedFile>) -> Vec<UncomparedFile> {
        let own = self.gaps.iter();
        let mut by_file = BTreeMap::from_iter(own.map(|(path, gap)| (self.files.names.show(path), gap.clone())));
        for gap in chart_gaps {
            let mut sides = self.unevaluated.iter().rev();
            let precise = sides.find_map(|side| side.unrendered.get(&gap.file)).cloned();
            let wording = precise.unwrap_or_else(|| GapWording::new(gap.cause, gap.next_step));
            by_file.insert(gap.file, wording);
        }
        by_file
            .into_iter()
            .map(|(file, GapWording { cause, next_step })| UncomparedFile { file, cause, next_step })
            .collect()
    }
}
