//! Accounts for each changed file whose effect is not fully compared.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::environments::GroupedManifests;
use super::files::{
    ChangedRepository, SideFiles, ancestors, file_name, has_extension, is_hidden, is_kustomization, is_yaml_or_json,
    stem,
};
use super::model::{UnevaluatedPart, UnevaluatedReason};
use super::objects::PlacedManifest;
use super::overlays::digest_of;
use super::removals::RemovalDoubts;
use super::roots::DeployedSide;
use crate::diff::handwritten::sides::UncomparedFile;
use crate::document::plain;
use crate::kubernetes::tree::ObjectTree;

const BUILD: &str = "run with `--build`";
const REVIEW: &str = "review the change by hand";

/// The cause and the next step.
type GapWording = (String, &'static str);

fn describe(reason: UnevaluatedReason) -> GapWording {
    let (cause, next_step) = match reason {
        UnevaluatedReason::Field(key) => return (format!("the effect of `{key}` is known only after a build"), BUILD),
        UnevaluatedReason::GeneratorInput => ("a generator or transformer of Kustomize was not run", BUILD),
        UnevaluatedReason::Patch => (
            "a patch does not fit its target, or the target is not in the files",
            BUILD,
        ),
        UnevaluatedReason::Remote => (
            "the objects come from another repository",
            "review the change in that repository",
        ),
        UnevaluatedReason::Missing => (
            "a listed path is not in this repository, before or after the change",
            "correct the path, or review what it deploys",
        ),
        UnevaluatedReason::Chart => ("the chart's templates were not rendered", BUILD),
        UnevaluatedReason::Program => (
            "hagen does not run the plugin or template that makes the objects",
            REVIEW,
        ),
        UnevaluatedReason::Generator => ("hagen cannot evaluate what this generator or path deploys", REVIEW),
        UnevaluatedReason::Component => (
            "no deployed file below the named paths uses this Component",
            "add the directory that uses it to `--files`",
        ),
        UnevaluatedReason::Duplicate => (
            "an object is defined twice, and only one definition was compared",
            "remove one definition, or compare each environment separately",
        ),
        UnevaluatedReason::Destination => (
            "a deployer's destination cluster changes",
            "check that no data stays behind",
        ),
        UnevaluatedReason::Unreadable => (
            "a listed file is not a readable manifest",
            "run `hagen check --files` on it",
        ),
    };
    (cause.to_owned(), next_step)
}

pub(super) struct ChangeGaps<'a> {
    repository: &'a ChangedRepository<'a>,
    sides: [&'a DeployedSide<'a>; 2],
    /// The first gap of each file.
    gaps: BTreeMap<String, GapWording>,
    pub broken: BTreeSet<String>,
}

impl<'a> ChangeGaps<'a> {
    pub(super) fn new(sides: [&'a DeployedSide<'a>; 2]) -> Self {
        Self {
            repository: sides[0].files.repository,
            sides,
            gaps: BTreeMap::new(),
            broken: BTreeSet::new(),
        }
    }

    fn add(&mut self, file: &str, wording: GapWording) {
        self.gaps.entry(file.to_owned()).or_insert(wording);
    }

    /// Finds the files that were readable, and no longer are.
    pub(super) fn add_broken(&mut self, objects: &[Vec<PlacedManifest>; 2]) {
        let [old, new] = self.sides;
        let repository = self.repository;
        let parts = new.roots.iter().flat_map(|root| &root.unevaluated);
        let inputs = BTreeSet::from_iter(
            parts
                .filter(|part| part.reason == UnevaluatedReason::GeneratorInput)
                .map(|part| &part.file),
        );
        for path in repository
            .former
            .keys()
            .filter(|path| old.deployed.contains(*path) && !inputs.contains(path))
        {
            if new.files.resolve("", path).as_ref() == Some(path)
                && new.files.is_file(path)
                && old.files.parse(path).fault.is_none()
                && let Some(fault) = new.files.parse(path).fault
            {
                self.broken
                    .insert(format!("{} was readable, and now {fault}", repository.shown_name(path)));
            }
        }

        let [before, after] = self
            .sides
            .map(|side| BTreeSet::from_iter(side.roots.iter().flat_map(|root| &root.cycles)));
        for path in after.difference(&before) {
            self.broken
                .insert(format!("{} now includes itself", repository.shown_name(path)));
        }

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

    /// Adds the changed files that are no manifests. Charts account for their `values_files`.
    pub(super) fn add_unread_files(&mut self, values_files: &BTreeSet<String>) {
        let repository = self.repository;
        let mut unread = [Vec::new(), Vec::new()];
        for path in repository
            .former
            .keys()
            .filter(|path| !values_files.contains(&repository.shown_name(path)))
        {
            for (side, list) in self
                .sides
                .iter()
                .zip(&mut unread)
                .filter(|(side, _)| side.files.is_file(path))
            {
                let wording = describe_file(side, path).or_else(|| self.describe_unlisted(side, path));
                list.extend(wording.map(|wording| (path, digest_content(side.files, path), wording)));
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

    /// Somebody may apply such a manifest by hand. Its deletion has no effect, because nothing prunes its objects.
    fn describe_unlisted(&self, side: &DeployedSide<'_>, path: &str) -> Option<GapWording> {
        let is_compared = self.sides.iter().any(|side| side.deployed.contains(path));
        let is_unlisted = side.undeployed.contains(path) && self.repository.selected.contains(path) && !is_compared;
        (is_unlisted && self.sides[1].files.is_file(path)).then(|| {
            (
                "no deployed Kustomization or deployer lists the file".to_owned(),
                "if you apply it by hand, compare it by itself with `--files`",
            )
        })
    }

    /// Adds the parts that one side has more often than the other.
    pub(super) fn add_unevaluated(&mut self, grouped: &GroupedManifests, values_files: &BTreeSet<String>) {
        let duplicates = grouped
            .hidden
            .each_ref()
            .map(|side| Vec::from_iter(side.iter().map(describe_duplicate)));
        let mut by_content: BTreeMap<_, [Vec<&UnevaluatedPart>; 2]> = BTreeMap::new();
        for (index, side) in self.sides.into_iter().enumerate() {
            for part in side
                .roots
                .iter()
                .flat_map(|root| &root.unevaluated)
                .chain(&duplicates[index])
            {
                // A file that only one side has may have moved.
                let file = self.sides[1 - index].files.is_file(&part.file).then_some(&part.file);
                by_content.entry((part.reason, part.digest, file)).or_default()[index].push(part);
            }
        }

        for [old, new] in by_content.values().filter(|[old, new]| old.len() != new.len()) {
            for part in self.without_moved([old, new]) {
                let is_covered = match part.reason {
                    UnevaluatedReason::GeneratorInput => values_files.contains(&self.repository.shown_name(&part.file)),
                    // A new deployer leaves nothing behind, and the objects of a deleted deployer are removed.
                    UnevaluatedReason::Destination => {
                        !self.sides.iter().all(|side| side.deployed.contains(&part.file))
                            || !old.is_empty() && !new.is_empty()
                    }
                    _ => false,
                };
                if let Some(file) = part.changed_file.as_ref().filter(|_| !is_covered) {
                    self.add(file, describe(part.reason));
                }
            }
        }
        for file in &grouped.assumed_namespaces {
            let cause = "only one side shows an object's namespace, which is assumed to stay the same";
            self.add(file, (cause.to_owned(), "check the namespace of the deployed object"));
        }
    }

    /// Leaves out the parts of the files that the other side has under another name.
    fn without_moved<'p>(&self, parts: [&Vec<&'p UnevaluatedPart>; 2]) -> Vec<&'p UnevaluatedPart> {
        let digest = |side: usize, part: &UnevaluatedPart| {
            let is_gone = !self.sides[1 - side].files.is_file(&part.file);
            is_gone.then(|| digest_of(self.sides[side].files.read_bytes(&part.file)))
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
        let doubts = RemovalDoubts::new(self.sides, self.gaps.keys());
        grouped.forget_removals(|placed| {
            let doubt = doubts.find(placed);
            if let Some((file, cause)) = doubt {
                self.add(file, (cause.to_owned(), "check that the objects are still deployed"));
            }
            doubt.is_some() || !self.broken.is_empty()
        });
    }

    pub(super) fn list(&self) -> impl Iterator<Item = UncomparedFile> {
        self.gaps.iter().map(|(path, (cause, next_step))| UncomparedFile {
            file: self.repository.shown_name(path),
            cause: cause.clone(),
            next_step: (*next_step).to_owned(),
        })
    }
}

fn describe_duplicate(placed: &PlacedManifest) -> UnevaluatedPart {
    UnevaluatedPart {
        reason: UnevaluatedReason::Duplicate,
        digest: digest_of(placed.object.value.to_string()),
        file: placed.file.clone(),
        changed_file: placed.changed_file.clone(),
    }
}

/// The digest of valid YAML ignores comments and layout. In a template, a comment may hold code.
fn digest_content(files: &SideFiles<'_>, path: &str) -> u64 {
    let file = (is_yaml_or_json(path) && !files.is_chart_part(path)).then(|| files.parse(path));
    match file.filter(|file| file.fault.is_none()) {
        Some(file) => digest_of(
            file.documents
                .iter()
                .map(|node| plain::json(node))
                .collect::<Value>()
                .to_string(),
        ),
        // Two files that are too large to read must not look equal.
        None => digest_of(files.read_bytes(path).ok_or(files.is_old)),
    }
}

/// `None` if the file is compared, or has no effect on any object.
fn describe_file(side: &DeployedSide<'_>, path: &str) -> Option<GapWording> {
    const PROSE: [&str; 12] = [
        "adoc",
        "drawio",
        "excalidraw",
        "gif",
        "ico",
        "jpeg",
        "jpg",
        "md",
        "pdf",
        "png",
        "rst",
        "svg",
    ];
    const NOTICES: [&str; 6] = ["CODEOWNERS", "LICENSE", "NOTES", "NOTICE", "OWNERS", "README"];
    let files = side.files;
    let gap = |cause: &str, next_step| Some((cause.to_owned(), next_step));
    let is_deployed = side.deployed.contains(path);
    let parsed = || is_yaml_or_json(path).then(|| files.parse(path));

    if files.repository.is_skipped(path) && !is_deployed {
        if matches!(file_name(path), ".sourceignore" | ".helmignore") || file_name(path).starts_with(".argocd-source") {
            return gap("only a build applies this file", BUILD);
        }
        parsed()?.objects().next()?;
        let cause = if is_hidden(path) {
            "hidden files are not read"
        } else {
            "its directory is skipped by default"
        };
        return gap(cause, "name it with `--files`, or leave it out with `--exclude`");
    }
    let is_link = files
        .resolve("", path)
        .is_some_and(|target| target != path && side.deployed.contains(&target));
    if !files.repository.selected.contains(path)
        || side.undeployed.contains(path)
        || is_link
        || has_extension(path, &PROSE)
        || NOTICES.contains(&stem(path))
    {
        return None;
    }
    if files.is_chart_part(path) && !is_deployed {
        return Some(describe(UnevaluatedReason::Chart));
    }
    if has_extension(path, &["tf", "tfvars", "tofu", "hcl"]) || path.ends_with(".tf.json") {
        return gap(
            "Terraform's configuration is not compared",
            "review the output of `terraform plan`",
        );
    }

    if let Some(file) = parsed() {
        if let Some(fault) = file.fault {
            return gap(&format!("the file {fault}, before or after the change"), REVIEW);
        }
        let objects = file.objects().count();
        if objects == file.documents.len() || is_kustomization(path) {
            return None;
        }
        if file
            .documents
            .iter()
            .any(|document| document.at("metadata.generateName").is_set())
        {
            return gap("an object has no fixed name", REVIEW);
        }
    }
    if is_deployed {
        None
    } else if ancestors(path).any(|above| files.is_chart(above)) {
        Some(describe(UnevaluatedReason::Chart))
    } else {
        gap(
            "the file is not a Kubernetes manifest",
            "review the change by hand, or leave the file out with `--exclude`",
        )
    }
}
