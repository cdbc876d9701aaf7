//! The parts of one side that affect the cluster in an unknown way.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use super::entries::DeployedSide;
use super::files::ChangedFiles;
use super::objects::{EntryObjects, PlacedManifest, SideObjects, read_scalar};
use super::reach::{EditReach, list_fixed_directories, select_ids};
use crate::diagnostics::gap::GapReason;
use crate::diff::handwritten::sides::{EditScope, EditTarget};
use crate::document::Node;
use crate::kubernetes::deployers::DeployerType;
use crate::kubernetes::id::ObjectId;
use crate::kubernetes::tree::ObjectTree;
use crate::manifest_build::deployer::find_target_cluster;
use crate::manifest_build::listing::{is_chart_part, is_kustomization};
use crate::manifest_build::survey::{EntryOrigin, SurveyedEntry};
use crate::manifest_build::unapplied::{UnappliedPart, UnappliedReason, digest_of, digest_of_tree};
use crate::manifest_build::{BuildGap, BuildOutput};

/// The fields of a Kustomization, apart from `images`, whose effect on custom kinds `configurations` decides.
const CONFIGURED_FIELDS: &str = "commonLabels configurations labels namePrefix nameSuffix namespace replicas";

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
    pub reach: PartReach,
}

/// What a part can have an effect on. It is empty unless a file has changed.
#[derive(Default)]
pub(super) struct PartReach {
    pub targets: Vec<EditReach>,
    /// The directories for which an ApplicationSet may generate Applications.
    pub directories: Vec<PathBuf>,
}

impl PartReach {
    fn of(scope: EditScope, targets: impl IntoIterator<Item = EditTarget>) -> Self {
        Self {
            targets: targets.into_iter().map(|target| (scope, target)).collect(),
            directories: Vec::new(),
        }
    }
}

impl UnevaluatedPart {
    pub(super) fn of_duplicate(placed: &PlacedManifest) -> Self {
        Self {
            reason: UnevaluatedReason::Duplicate,
            digest: digest_of(placed.object.value.to_string()),
            file: placed.file.clone(),
            changed_file: placed.changed_file.clone(),
            reach: PartReach::of(EditScope::AllLines, [select_ids([placed])]),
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
                let reach = PartReach::of(EditScope::AllLines, [EditTarget::OwnObjects]);
                self.add(UnevaluatedReason::Component, digest, path, Some(path.clone()), reach);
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

    fn add(
        &mut self,
        reason: UnevaluatedReason,
        digest: u64,
        file: &Path,
        changed_file: Option<PathBuf>,
        reach: PartReach,
    ) {
        self.found.parts.push(UnevaluatedPart {
            reason,
            digest,
            file: file.to_path_buf(),
            changed_file,
            reach,
        });
    }

    /// The objects that a deployer applies, also through further deployers.
    fn select_deployed(&self, deployer: &PlacedManifest) -> EditTarget {
        let is_below = |placed: &&PlacedManifest| {
            let mut deployers = placed.deployers();
            deployers.any(|above| ObjectId::in_cluster(&*above.value) == deployer.id)
        };
        select_ids(self.objects.placed.iter().filter(is_below).chain([deployer]))
    }

    fn find_part_reach(&self, output: &BuildOutput, part: &UnappliedPart) -> PartReach {
        let repository = &self.side.repository;
        let reached = part.reach.iter().map(|(file, kind)| (repository.path_of(*file), kind));
        let reached = BTreeSet::from_iter(reached);
        let is_reached = |placed: &&PlacedManifest| reached.contains(&(placed.file.as_path(), &placed.id.kind));
        let read = || select_ids(self.objects.placed.iter().filter(is_reached));
        // A Kustomization may have further edits, which were compared.
        let in_kustomization = is_kustomization(repository.path_of(part.span.file));
        let within = |keys| {
            if in_kustomization {
                EditScope::Below(keys)
            } else {
                EditScope::AllLines
            }
        };

        match part.reason {
            UnappliedReason::Field("configurations") if in_kustomization => {
                let mut reach = PartReach::of(EditScope::Below(CONFIGURED_FIELDS), [read()]);
                reach.targets.push((EditScope::StoreImages, read()));
                reach
            }
            // The source of a replacement may be a generated ConfigMap.
            UnappliedReason::Field("replacements") => PartReach::of(EditScope::AllLines, [read()]),
            UnappliedReason::Field(key) => {
                PartReach::of(within(key), [self.list_unread(output), vec![read()]].concat())
            }
            UnappliedReason::FieldInput => PartReach::of(within("replacements"), [read()]),
            UnappliedReason::FieldOfUnread("images") => PartReach::of(EditScope::StoreImages, self.list_unread(output)),
            UnappliedReason::FieldOfUnread(key) => PartReach::of(within(key), self.list_unread(output)),
            UnappliedReason::Patch => PartReach::of(EditScope::DataSettings, self.list_unread(output)),
            UnappliedReason::Remote => PartReach::of(within("bases components resources"), self.read_address(part)),
            UnappliedReason::Generator => PartReach::of(EditScope::AllLines, [EditTarget::OwnObjects]),
            // Either the objects were compared, or Kustomize fails and nothing is applied.
            UnappliedReason::Chart
            | UnappliedReason::Rejected(_)
            | UnappliedReason::Missing
            | UnappliedReason::Unreadable
            | UnappliedReason::Cycle
            | UnappliedReason::HashSuffix => PartReach::default(),
        }
    }

    fn read_address(&self, part: &UnappliedPart) -> Option<EditTarget> {
        read_scalar(self.side, part.span).map(EditTarget::Remote)
    }

    /// The charts and the remote resources of a build, whose objects are unknown.
    fn list_unread(&self, output: &BuildOutput) -> Vec<EditTarget> {
        let lists = output.notes.kustomizations.iter();
        let lists = BTreeSet::from_iter(lists.map(|applied| self.side.repository.path_of(applied.file)));
        let charts = self.objects.placed.iter();
        let charts = charts.filter(|placed| !placed.object.charts.is_empty() && lists.contains(&*placed.file));

        let parts = output.notes.unapplied.iter();
        let remote = parts.filter(|part| part.reason == UnappliedReason::Remote);
        let mut targets = Vec::from_iter(remote.filter_map(|part| self.read_address(part)));
        targets.push(select_ids(charts));
        targets
    }

    fn find_gap_reach(&self, gap: &BuildGap, deployer: &PlacedManifest) -> PartReach {
        let value = &*deployer.object.value;
        match gap.reason {
            GapReason::Generator => PartReach {
                directories: list_fixed_directories(self.files.top, &value["spec"]),
                ..PartReach::of(EditScope::Generators, [self.select_deployed(deployer)])
            },
            // The edit may act in a branch of the chart that hagen has not taken.
            GapReason::Value if !gap.is_placeholder => {
                PartReach::of(EditScope::DataSettings, [self.select_deployed(deployer)])
            }
            _ => PartReach::default(),
        }
    }

    fn add_output(&mut self, output: &BuildOutput) {
        let repository = &self.side.repository;
        // The values of a chart are compared, and account for their own files.
        let parts = output.notes.unapplied.iter();
        for part in parts.filter(|part| part.reason != UnappliedReason::Chart) {
            let file = repository.path_of(part.span.file);
            let changed_file = self.objects.find_change(self.files, self.side, output, file);
            let reach = changed_file.as_ref().map(|_| self.find_part_reach(output, part));
            let reason = UnevaluatedReason::Unapplied(part.reason);
            self.add(reason, part.digest, file, changed_file, reach.unwrap_or_default());
        }
        if output.has_unknown_condition {
            let inputs = output.inputs.iter().map(|file| repository.path_of(*file));
            for path in inputs.filter(|path| self.files.is_changed(path) && is_chart_part(repository, path)) {
                let cause = "an unknown value may decide which parts of the chart are rendered";
                let wording = GapWording::new(cause, GapReason::Value.next_step());
                self.found.unbuilt.insert(path.to_path_buf(), wording);
            }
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
            let reach = deployer
                .filter(|_| changed_file.is_some())
                .map(|it| self.find_gap_reach(gap, it));
            let reason = UnevaluatedReason::Gap(wording);
            self.add(
                reason,
                self.digest_gap(gap),
                file,
                changed_file,
                reach.unwrap_or_default(),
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
            let deployed = changed_file.as_ref().map(|_| self.select_deployed(placed));
            let reach = PartReach::of(EditScope::Below("destination kubeConfig"), deployed);
            self.add(
                UnevaluatedReason::Destination,
                digest_of(cluster),
                &placed.file,
                changed_file,
                reach,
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
