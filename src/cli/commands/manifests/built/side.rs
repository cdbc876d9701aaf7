//! The builds and objects of one revision. They refer to each other by index, and to files by their shown names.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::rc::Rc;

use crate::build::listing::{has_extension, is_chart};
use crate::build::{BuildRepository, DeployerTarget};
use crate::diagnostics::gap::GapReason;
use crate::diff::handwritten::sides::{ManifestLine, ManifestObject};
use crate::env::paths::normalize;
use crate::kubernetes::deployers::DeployerType;
use crate::kubernetes::kinds::is_cluster_scoped;
use crate::kubernetes::tree::ObjectTree;

pub(super) struct BuiltSide {
    pub repository: Rc<BuildRepository>,
    pub builds: Vec<RevisionBuild>,
    pub objects: Vec<RevisionObject>,
    pub secrets: BTreeSet<String>,
    /// The index of each object by its environment and name.
    pub indices: BTreeMap<(String, RevisionName), usize>,
}

#[derive(Default)]
pub(super) struct RevisionBuild {
    pub label: String,
    /// The file that asks for the build: a Kustomization, a Chart.yaml, a plain manifest or the file of a deployer.
    pub anchor: String,
    /// All files that were read for it.
    pub files: BTreeSet<String>,
    /// The files that hold its objects, patches and templates.
    pub contents: BTreeSet<String>,
    /// Its Kustomizations and patches.
    pub edits: BTreeSet<String>,
    /// The deployer or the stand-in for which it was built.
    pub owner: Option<usize>,
    /// Without entries: the deployers whose path leads to it.
    pub synced_by: Vec<usize>,
    /// The reason why it has no objects.
    pub gap: Option<RevisionGap>,
    /// The parts and values without which its objects were built.
    pub omissions: Vec<RevisionGap>,
}

pub(super) struct RevisionGap {
    pub reason: GapReason,
    pub cause: String,
    pub next_step: String,
    pub place: ManifestLine,
    pub is_placeholder: bool,
    /// The files and directories whose changes it hides.
    pub paths: BTreeSet<String>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum RevisionOrigin {
    Manifest,
    Chart,
    /// Stands for a chart that no object installs: an item of `helmCharts`, or a chart of the repository.
    StandIn,
}

#[derive(Clone)]
pub(super) struct RevisionObject {
    /// It has no `deployer` yet.
    pub manifest: ManifestObject,
    pub name: RevisionName,
    pub environment: String,
    pub build: usize,
    pub origin: RevisionOrigin,
    /// It is set for a deployer.
    pub target: Option<DeployerTarget>,
    /// The same object on the other side.
    pub counterpart: Option<usize>,
    pub is_dropped: bool,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct RevisionName {
    pub group: String,
    pub kind: String,
    pub namespace: String,
    pub name: String,
}

impl RevisionName {
    pub(super) fn of(object: &impl ObjectTree) -> Self {
        let (group, _) = object.text("apiVersion").split_once('/').unwrap_or_default();
        let kind = object.text("kind");
        let namespace = if is_cluster_scoped(kind) {
            ""
        } else {
            object.text("metadata.namespace")
        };
        Self {
            group: group.to_owned(),
            kind: kind.to_owned(),
            namespace: namespace.to_owned(),
            name: object.text("metadata.name").to_owned(),
        }
    }
}

impl RevisionObject {
    pub(super) fn file(&self) -> String {
        (self.manifest.locate)(&[]).file
    }

    /// The object must have a name, so that its `metadata` is a map.
    pub(super) fn set_metadata(&mut self, key: &str, text: &str) {
        Rc::make_mut(&mut self.manifest.value)["metadata"][key] = text.into();
        self.name = RevisionName::of(&*self.manifest.value);
    }
}

impl BuiltSide {
    /// A build copies all files of its chart, but applies only the values files that it names.
    pub(super) fn is_unapplied_values(&self, file: &str, build: &RevisionBuild) -> bool {
        let path = normalize(Path::new(file));
        let chart = path.ancestors().find(|above| is_chart(&self.repository, above));
        let below = chart.and_then(|chart| path.strip_prefix(chart).ok());
        below.is_some_and(|below| below.to_string_lossy().contains("values"))
            && has_extension(&path, &["yaml", "yml"])
            && !build.contents.contains(file)
    }

    pub(super) fn read_text(&self, file: &str) -> Option<String> {
        Some(self.repository.peek(&normalize(Path::new(file)))?.text)
    }

    pub(super) fn kept_objects(&self) -> impl Iterator<Item = (usize, &RevisionObject)> {
        self.objects.iter().enumerate().filter(|(_, object)| !object.is_dropped)
    }

    pub(super) fn find(&self, environment: &str, name: &RevisionName) -> Option<usize> {
        let index = *self.indices.get(&(environment.to_owned(), name.clone()))?;
        (!self.objects[index].is_dropped).then_some(index)
    }

    pub(super) fn find_build(&self, label: &str) -> Option<&RevisionBuild> {
        self.builds.iter().find(|build| build.label == label)
    }

    pub(super) fn builds_of(&self, owner: usize) -> impl Iterator<Item = &RevisionBuild> {
        self.builds.iter().filter(move |build| build.owner == Some(owner))
    }

    /// The object, then the object that causes its build, and so on up to the entry.
    pub(super) fn list_lineage(&self, object: usize) -> Vec<usize> {
        let mut lineage = Vec::new();
        let mut next = Some(object);
        // A deployer such as `flux-system` applies itself.
        while let Some(index) = next.filter(|index| !lineage.contains(index)) {
            lineage.push(index);
            let build = &self.builds[self.objects[index].build];
            // The Application between an ApplicationSet and its path is only generated from an entry.
            let is_direct =
                |at: &usize| DeployerType::of(&*self.objects[*at].manifest.value) != Some(DeployerType::ApplicationSet);
            next = build.owner.or_else(|| build.synced_by.iter().copied().find(is_direct));
        }
        lineage
    }

    /// The deployers above an object, the nearest first.
    pub(super) fn list_deployers(&self, object: usize) -> Vec<usize> {
        let above = self.list_lineage(object).into_iter().skip(1);
        above.filter(|index| self.objects[*index].target.is_some()).collect()
    }

    pub(super) fn with_deployers(&self, object: usize) -> ManifestObject {
        let link = |index: usize, deployer| ManifestObject {
            deployer,
            ..self.objects[index].manifest.clone()
        };
        let from_top = self.list_deployers(object).into_iter().rev();
        link(
            object,
            from_top.fold(None, |above, index| Some(Rc::new(link(index, above)))),
        )
    }
}
