//! The parts of one side that affect the cluster in an unknown way.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use super::entries::DeployedSide;
use super::files::ChangedFiles;
use super::objects::{EntryObjects, PlacedManifest, SideObjects};
use crate::diagnostics::gap::GapReason;
use crate::document::Node;
use crate::kubernetes::deployers::DeployerType;
use crate::kubernetes::id::ObjectId;
use crate::kubernetes::tree::ObjectTree;
use crate::manifest_build::deployer::find_target_cluster;
use crate::manifest_build::survey::{EntryOrigin, SurveyedEntry};
use crate::manifest_build::unapplied::{UnappliedReason, digest_of, digest_of_tree};
use crate::manifest_build::{BuildGap, BuildOutput};

/// Why a file was not compared, and how to get it compared.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct GapWording {
    pub cause: String,
    pub next_step: String,
}

impl GapWording {
    pub(super) fn new(cause: impl Into<String>, next_step: impl Into<String>) -> Self {
        Self {
            cause: cause.into(),
            next_step: next_step.into(),
        }
    }

    fn of_gap(gap: &BuildGap) -> Self {
        Self::new(&gap.cause, &gap.next_step)
    }
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum UnevaluatedReason {
    Unapplied(UnappliedReason),
    /// A gap in the walk from an entry to its objects.
    Gap(GapWording),
    Component,
    Duplicate,
    Destination,
}

impl UnevaluatedReason {
    pub(super) fn describe(&self, runs_programs: bool) -> GapWording {
        match self {
            Self::Unapplied(reason) => GapWording::new(reason.cause(), reason.next_step(runs_programs)),
            Self::Gap(wording) => wording.clone(),
            Self::Component => GapWording::new(
                "no deployed file below the named paths uses this Component",
                "add the directory that uses it to `--files`",
            ),
            Self::Duplicate => GapWording::new(
                "an object is defined twice, and only one definition was compared",
                "remove one definition, or compare each environment separately",
            ),
            Self::Destination => GapWording::new(
                "a deployer's destination cluster changes",
                "check that no data stays behind",
            ),
        }
    }
}

/// It is reported only if the other side lacks it.
pub(super) struct UnevaluatedPart {
    pub reason: UnevaluatedReason,
    /// A hash of what is written.
    pub digest: u64,
    pub file: PathBuf,
    /// The nearest changed file that contains or includes it.
    pub changed_file: Option<PathBuf>,
}

impl UnevaluatedPart {
    pub(super) fn of_duplicate(placed: &PlacedManifest) -> Self {
        Self {
            reason: UnevaluatedReason::Duplicate,
            digest: digest_of(placed.object.value.to_string()),
            file: placed.file.clone(),
            changed_file: placed.changed_file.clone(),
        }
    }
}

#[derive(Default)]
pub(super) struct UnevaluatedParts {
    pub parts: Vec<UnevaluatedPart>,
    /// The changed files of the builds that no program completed.
    pub unbuilt: BTreeMap<PathBuf, GapWording>,
    /// The reason why Helm did not render the chart that has a file, by the shown name of that file.
    pub unrendered: BTreeMap<String, GapWording>,
    /// The deployers whose objects are not all known.
    pub opaque: BTreeSet<ObjectId>,
    pub unknown_generators: usize,
}

impl UnevaluatedParts {
    pub(super) fn collect(
        files: &ChangedFiles<'_>,
        side: &DeployedSide,
        objects: &SideObjects,
        runs_programs: bool,
    ) -> Self {
        let mut found = Self::default();
        for (entry, objects) in side.survey.entries.iter().zip(&objects.entries) {
            let collector = PartCollector {
                files,
                side,
                objects,
                runs_programs,
                found: &mut found,
            };
            collector.add_entry(entry);
        }
        found
    }

    /// The Kustomizations that include themselves.
    pub(super) fn list_cycles(&self) -> BTreeSet<&Path> {
        let is_cycle = |part: &&UnevaluatedPart| part.reason == UnevaluatedReason::Unapplied(UnappliedReason::Cycle);
        self.parts.iter().filter(is_cycle).map(|part| &*part.file).collect()
    }
}

struct PartCollector<'a> {
    files: &'a ChangedFiles<'a>,
    side: &'a DeployedSide,
    objects: &'a EntryObjects,
    runs_programs: bool,
    found: &'a mut UnevaluatedParts,
}

impl PartCollector<'_> {
    fn add_entry(mut self, entry: &SurveyedEntry) {
        if entry.origin == EntryOrigin::LoneComponent {
            for path in entry.reached.iter().filter(|path| self.files.is_changed(path)) {
                let digest = digest_of(self.side.repository.peek_bytes(path));
                self.add(UnevaluatedReason::Component, digest, path, Some(path.clone()));
            }
            return;
        }

        self.found.unknown_generators += entry.expanded.count_unknown_generators();
        let outputs = entry.expanded.outputs.iter();
        for output in outputs.filter(|output| !self.files.is_excluded_directory(&output.directory)) {
            self.add_output(output);
        }
        for gap in &entry.expanded.gaps {
            self.add_gap(gap);
        }
        for placed in &self.objects.placed {
            self.add_destination(placed);
        }
    }

    fn add(&mut self, reason: UnevaluatedReason, digest: u64, file: &Path, changed_file: Option<PathBuf>) {
        self.found.parts.push(UnevaluatedPart {
            reason,
            digest,
            file: file.to_path_buf(),
            changed_file,
        });
    }

    fn add_output(&mut self, output: &BuildOutput) {
        let repository = &self.side.repository;
        // The values of a chart are compared, and account for their own files.
        let parts = output.notes.unapplied.iter();
        for part in parts.filter(|part| part.reason != UnappliedReason::Chart) {
            let file = repository.path_of(part.span.file);
            let changed_file = self.objects.find_change(self.files, self.side, output, file);
            self.add(
                UnevaluatedReason::Unapplied(part.reason),
                part.digest,
                file,
                changed_file,
            );
        }
        if output.notes.unread_sources > 0 {
            let deployer = self.objects.find_deployer(output.owner.as_ref());
            self.found.opaque.extend(deployer.map(|deployer| deployer.id.clone()));
        }

        for file in output.used.difference(&output.inputs).filter(|_| self.runs_programs) {
            let path = repository.path_of(*file);
            if self.files.is_changed(path) && repository.sources[*file as usize].text.contains("ENC[") {
                let cause = "builds take encrypted values from this file";
                let wording = GapWording::new(cause, "review the decrypted change yourself");
                self.found.unbuilt.insert(path.to_path_buf(), wording);
            }
        }
    }

    fn add_gap(&mut self, gap: &BuildGap) {
        let repository = &self.side.repository;
        let owner = gap.deployer.as_ref().map(|deployer| &deployer.owner);
        let deployer = self.objects.find_deployer(owner);
        let build = gap.build.as_ref();
        if build.is_some_and(|build| self.files.is_excluded_build(repository, build)) {
            return;
        }
        if may_hide_objects(gap) {
            self.found.opaque.extend(deployer.map(|deployer| deployer.id.clone()));
        }

        let wording = GapWording::of_gap(gap);
        let inputs = gap.inputs.iter().map(|file| repository.path_of(*file));
        for path in inputs.filter(|path| self.files.is_changed(path)) {
            self.found.unbuilt.insert(path.to_path_buf(), wording.clone());
        }
        let file = repository.path_of(gap.span.file);
        let charts = deployer.map_or(&[][..], |deployer| &deployer.object.charts);
        if self.runs_programs && (build.is_some() || gap.reason == GapReason::MissingChart) {
            let names = charts.iter().flat_map(|chart| chart.files.clone());
            let names = names.chain([self.files.names.show(file)]);
            self.found.unrendered.extend(names.map(|name| (name, wording.clone())));
        }

        // Without a program, the values of a chart are compared instead, and a variable stays as it is written.
        let is_release =
            deployer.is_some_and(|it| DeployerType::of(&*it.object.value) == Some(DeployerType::HelmRelease));
        let needs_program = is_release || matches!(gap.reason, GapReason::Release | GapReason::Value);
        if self.runs_programs || !needs_program {
            let changed_file = self.files.if_changed(file);
            let changed_file = changed_file.or_else(|| deployer?.changed_file.clone());
            self.add(
                UnevaluatedReason::Gap(wording),
                self.digest_gap(gap),
                file,
                changed_file,
            );
        }
    }

    /// Covers the fields that decide what the gap hides.
    fn digest_gap(&self, gap: &BuildGap) -> u64 {
        if gap.reason == GapReason::Duplicate {
            return digest_of(&self.side.repository.sources[gap.span.file as usize].text);
        }
        let deployer = gap.deployer.as_ref().map_or(Node::null(), |deployer| &deployer.object);
        let spec = deployer.child("spec");
        if DeployerType::of(deployer) == Some(DeployerType::Application) {
            digest_of(["source", "sources"].map(|key| digest_of_tree(spec.child(key))))
        } else {
            digest_of_tree(spec)
        }
    }

    fn add_destination(&mut self, placed: &PlacedManifest) {
        let value = &*placed.object.value;
        let syncs_path = matches!(
            DeployerType::of(value),
            Some(DeployerType::Kustomization | DeployerType::Application)
        );
        if syncs_path && let Some(cluster) = find_target_cluster(value) {
            let changed_file = placed.changed_file.clone();
            self.add(
                UnevaluatedReason::Destination,
                digest_of(cluster),
                &placed.file,
                changed_file,
            );
        }
    }
}

/// A path that does not exist hides nothing, and the built-in engine has read the files of a failed build.
const fn may_hide_objects(gap: &BuildGap) -> bool {
    gap.hides_any_path
        || matches!(
            gap.reason,
            GapReason::Repository
                | GapReason::Generator
                | GapReason::Release
                | GapReason::MissingChart
                | GapReason::Limit
        )
}
