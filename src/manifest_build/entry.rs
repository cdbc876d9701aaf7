//! Reads the directory from which a cluster syncs. No object says how, so each of its parts is built by itself.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::deployer::{ClusterName, DeployerType, FoundDeployer, cluster_name, is_deployer};
use super::inventory::identify;
use super::listing::{WalkStep, find_kustomization, has_extension, is_chart, is_hidden, remove_ignored, walk};
use super::nodes::empty_map;
use super::part::BuiltPart;
use super::record::{BuildError, BuildGap, GapResult};
use super::references::{DeployedName, ReferencedObjects};
use super::release::{ChartLocation, ChartRelease, ValuesLayer};
use super::repository::{BuildRepository, BuildResult, directory_of, display_name, start_of};
use super::request::BuildRequest;
use super::roots::SourceRoots;
use super::surroundings::EntrySurroundings;
use super::translate::{list_sync_paths, translate};
use crate::diagnostics::gap::GapReason;
use crate::document::{Node, Source, Span};
use crate::env::paths;
use crate::kubernetes::tree::ObjectTree;

/// The most directories that the error about a duplicate proposes.
const MAX_PROPOSED_ENTRIES: usize = 6;

#[derive(Default)]
pub(crate) struct BuildEntry {
    /// The directories and files of one cluster.
    pub paths: Vec<PathBuf>,
    /// The values files of an entry that is a chart.
    pub values: Vec<PathBuf>,
    /// The release of an entry that is a configured chart, with the label of its build.
    pub release: Option<(String, ChartRelease)>,
    pub clusters: ClusterChoice,
    /// Whether hagen has chosen the path, which is then one file or one chart.
    pub is_inferred: bool,
    /// Without them, the entry must deploy everything that its deployers refer to.
    pub surroundings: Option<Arc<EntrySurroundings>>,
}

/// The clusters whose objects are wanted, if deployers name further clusters.
#[derive(Default)]
pub(crate) enum ClusterChoice {
    /// The cluster that syncs the entry.
    #[default]
    Own,
    Named(String),
    All,
}

impl ClusterChoice {
    pub(super) fn includes(&self, cluster: &ClusterName) -> bool {
        match self {
            Self::Own => cluster.is_none(),
            Self::Named(name) => cluster_name(name) == cluster.as_deref().unwrap_or("in-cluster"),
            Self::All => true,
        }
    }
}

/// A file, a Kustomization or a chart of the entry.
pub(super) struct EntryRequest {
    pub path: PathBuf,
    pub label: String,
    pub anchor: Span,
    pub request: GapResult<BuildRequest>,
}

pub(super) struct EntryPart {
    pub path: PathBuf,
    pub built: BuiltPart,
}

impl EntryPart {
    /// The line of an object in a manifest. For a build, the directory says more than the line of a shared base.
    fn name_place(&self, object: &Node, sources: &[Source]) -> String {
        let name = display_name(&self.path);
        if self.built.content.as_ref().is_ok_and(|traced| traced.printed.is_some()) {
            return name;
        }
        format!(
            "{name}:{}",
            sources[object.span.file as usize].position(object.span.start).line
        )
    }
}

impl BuildEntry {
    fn absolute_paths(&self) -> Vec<PathBuf> {
        self.paths.iter().map(|path| paths::normalize(path)).collect()
    }

    pub(super) fn list_requests(&self, repository: &mut BuildRepository) -> Result<Vec<EntryRequest>, BuildError> {
        let named = self.absolute_paths();
        if !self.values.is_empty() && !named.iter().any(|path| is_chart(repository, path)) {
            let hint = "name the directory with the Chart.yaml, or leave out `--values`";
            return Err(BuildError::new("`--values` needs an entry that is a Helm chart", hint));
        }
        let mut all = BTreeSet::new();
        for path in &named {
            let hint = "name the directory of this repository from which the cluster syncs";
            if !repository.is_file(path) && !repository.is_directory(path) {
                return Err(BuildError::new(
                    format!("{}: it does not exist", display_name(path)),
                    hint,
                ));
            }
            all.extend(list_parts(repository, path).map_err(|problem| BuildError::new(problem.title, hint))?);
        }
        let requests = all
            .into_iter()
            .filter_map(|path| self.request_part(repository, named.contains(&path), path));
        Ok(requests.collect())
    }

    /// `None` for a Component, which deploys nothing by itself.
    fn request_part(&self, repository: &mut BuildRepository, is_named: bool, path: PathBuf) -> Option<EntryRequest> {
        let chart = is_chart(repository, &path).then(|| path.join("Chart.yaml"));
        let has_values = !self.values.is_empty() || self.release.is_some();
        let kustomization = find_kustomization(repository, &path).filter(|_| chart.is_none() || !has_values);
        let file = repository.source_index(kustomization.as_ref().or(chart.as_ref()).unwrap_or(&path));
        let anchor = start_of(file);
        let request = if kustomization.is_some() {
            if !is_named
                && !self.is_inferred
                && repository
                    .documents(file)
                    .iter()
                    .any(|root| root.text("kind") == "Component")
            {
                return None;
            }
            Ok(BuildRequest::Overlay {
                directory: path.clone(),
                edit: empty_map(anchor),
            })
        } else if chart.is_none() {
            Ok(BuildRequest::Files {
                directory: directory_of(&path).to_path_buf(),
                files: vec![path.clone()],
            })
        } else if is_named {
            Ok(self.request_chart(&path))
        } else {
            let next_step = "if the chart is deployed, name its directory as an entry";
            Err(BuildGap::new(
                GapReason::Chart,
                anchor,
                "no deployer of the entry installs this chart",
                next_step,
            )
            .into())
        };
        let label = self.release.as_ref().map(|(label, _)| label.clone());
        Some(EntryRequest {
            label: label.unwrap_or_else(|| display_name(&path)),
            path,
            anchor,
            request,
        })
    }

    fn request_chart(&self, directory: &Path) -> BuildRequest {
        let configured = self.release.as_ref().map(|(_, release)| release.clone());
        let mut release =
            configured.unwrap_or_else(|| ChartRelease::new(ChartLocation::Local(directory.to_path_buf())));
        for file in &self.values {
            let written = paths::relative_to(directory, &paths::normalize(file));
            release.values.push(ValuesLayer::file(directory, &written));
        }
        BuildRequest::Chart {
            release,
            post_renderers: Vec::new(),
        }
    }

    /// Learns from the entry's deployers which sources are this repository, and removes the parts that they build.
    ///
    /// Such a deployer may patch, substitute or leave out what the files say, so the files must not stand in for its
    /// output. Returns the deployers that build their own part, as Flux's `flux-system` does.
    pub(super) fn yield_to_deployers(
        &self,
        repository: &mut BuildRepository,
        roots: &mut SourceRoots,
        parts: &mut Vec<EntryPart>,
    ) -> SelfManagers {
        let mut referenced = ReferencedObjects::new(self.surroundings.clone());
        let mut deployers = Vec::new();
        for part in parts.iter() {
            let Ok(traced) = &part.built.content else { continue };
            for object in &traced.objects {
                let located = || traced.with_source_spans(&repository.sources, object);
                if ReferencedObjects::may_hold(object) {
                    referenced.add(located());
                } else if is_deployer(object) {
                    deployers.extend(FoundDeployer::new(located(), None, 0).map(|found| (&part.path, found)));
                }
            }
        }
        let named = self.absolute_paths();
        let uses: Vec<_> = deployers
            .iter()
            .flat_map(|(_, deployer)| list_sync_paths(deployer, &referenced))
            .collect();
        roots.infer(repository, named.first().unwrap_or(&repository.top), &uses);

        let mut built = BTreeSet::new();
        let mut managers = Vec::new();
        // An inferred entry has one part, and no directory that a deployer could build.
        deployers.retain(|_| !self.is_inferred);
        for (path, deployer) in deployers {
            let mut directories = list_built_directories(repository, roots, &referenced, &deployer);
            // A chart that the user named has the values of `--values`.
            directories.retain(|directory| !(named.contains(directory) && is_chart(repository, directory)));
            directories.retain(|directory| named.iter().any(|entry| directory.starts_with(entry)));
            if directories.iter().any(|directory| path.starts_with(directory)) {
                managers.push(deployer);
            }
            built.extend(directories);
        }
        let included: BTreeSet<u32> = parts.iter().flat_map(|part| included_files(&part.built)).collect();
        parts.retain(|part| {
            !included.contains(&part.built.name.anchor.file) && !part.path.ancestors().any(|path| built.contains(path))
        });
        SelfManagers {
            deployers: managers,
            referenced,
        }
    }
}

/// The deployers that build the part of the entry which defines them, and the objects that they can refer to.
pub(super) struct SelfManagers {
    pub deployers: Vec<FoundDeployer>,
    pub referenced: ReferencedObjects,
}

/// The bases and patches of a part, which are no parts themselves.
fn included_files(part: &BuiltPart) -> impl Iterator<Item = u32> {
    part.record
        .used
        .iter()
        .copied()
        .filter(|file| *file != part.name.anchor.file)
}

fn list_built_directories(
    repository: &mut BuildRepository,
    roots: &SourceRoots,
    referenced: &ReferencedObjects,
    deployer: &FoundDeployer,
) -> Vec<PathBuf> {
    let mut directories = Vec::new();
    for request in translate(repository, roots, referenced, deployer, false)
        .requests
        .into_iter()
        .flatten()
    {
        directories.extend(request.directory().map(Path::to_path_buf));
        if let BuildRequest::Objects(applications) = request {
            for application in applications
                .into_iter()
                .filter_map(|object| FoundDeployer::new(object, None, 0))
            {
                directories.extend(list_built_directories(repository, roots, referenced, &application));
            }
        }
    }
    directories
}

fn list_parts(repository: &mut BuildRepository, entry: &Path) -> BuildResult<Vec<PathBuf>> {
    repository.confine(entry, Span::default())?;
    if find_kustomization(repository, directory_of(entry)).is_some_and(|file| file == entry) {
        return Ok(vec![directory_of(entry).to_path_buf()]);
    }
    let is_build = |path: &Path| find_kustomization(repository, path).is_some() || is_chart(repository, path);
    if repository.is_file(entry) || is_build(entry) {
        return Ok(vec![entry.to_path_buf()]);
    }
    let mut parts = walk(repository, entry, Span::default(), |path| {
        let is_file = repository.is_file(path);
        if is_hidden(path) || is_file && !has_extension(path, &["yaml", "yml", "json"]) {
            WalkStep::Skip
        } else if is_file || is_build(path) {
            WalkStep::List
        } else {
            WalkStep::Enter
        }
    })?;
    let top = repository.top.clone();
    remove_ignored(repository, &top, None, &mut parts);
    Ok(parts)
}

/// Fails if two parts define the same object, as the clusters or the bases and overlays of a whole repository do.
pub(super) fn refuse_duplicates(parts: &[EntryPart], sources: &[Source]) -> Result<(), BuildError> {
    let Some([(other, first), (part, object)]) = find_duplicate(parts.iter()) else {
        return Ok(());
    };
    let places = format!(
        "in {} and in {}",
        other.name_place(first, sources),
        part.name_place(object, sources)
    );
    let why = format!("the entry defines {} twice: {places}", DeployedName::of(object));
    Err(BuildError::new(why, propose_entries(parts)))
}

/// The first two definitions of one object, each with its part.
fn find_duplicate<'a>(parts: impl Iterator<Item = &'a EntryPart>) -> Option<[(&'a EntryPart, &'a Node); 2]> {
    let mut definitions = BTreeMap::new();
    for part in parts {
        // Many applications bring the Namespace that they share.
        let objects = part.built.objects().iter();
        for object in objects.filter(|object| object.text("kind") != "Namespace") {
            let earlier = identify(object).and_then(|identity| definitions.insert(identity, (part, object)));
            if let Some(earlier) = earlier {
                return Some([earlier, (part, object)]);
            }
        }
    }
    None
}

/// The directories with deployers, apart from the bases of other parts.
fn list_deployer_directories(parts: &[EntryPart]) -> BTreeSet<&Path> {
    // Every application has a HelmRelease, so it is no sign of an entry.
    let is_sync = |object: &Node| DeployerType::of(object).is_some_and(|kind| kind != DeployerType::HelmRelease);
    let included: BTreeSet<u32> = parts.iter().flat_map(|part| included_files(&part.built)).collect();
    let holders = parts
        .iter()
        .filter(|part| part.built.objects().iter().any(is_sync))
        .filter(|part| !included.contains(&part.built.name.anchor.file));
    holders.map(|part| Path::new(&part.built.name.directory)).collect()
}

fn list_topmost<'a>(directories: &BTreeSet<&'a Path>) -> Vec<&'a Path> {
    let is_topmost = |directory: &&Path| !directory.ancestors().skip(1).any(|above| directories.contains(above));
    directories.iter().copied().filter(is_topmost).collect()
}

/// Whether a directory would be refused as an entry too.
fn has_duplicate_below(parts: &[EntryPart], directory: &Path) -> bool {
    let directory = paths::normalize(directory);
    find_duplicate(parts.iter().filter(|part| part.path.starts_with(&directory))).is_some()
}

fn propose_entries(parts: &[EntryPart]) -> String {
    let all = list_deployer_directories(parts);
    let mut accepted = all.clone();
    accepted.retain(|directory| !has_duplicate_below(parts, directory));

    // The subdirectories of a refused directory are often only parts of a cluster, so they are the last resort.
    let mut directories = list_topmost(&all);
    directories.retain(|directory| accepted.contains(directory));
    if directories.is_empty() {
        directories = list_topmost(&accepted);
    }
    if directories.is_empty() {
        return "name only the directories that one cluster deploys, such as its overlays".to_owned();
    }
    let is_usual = |directory: &Path| {
        let words = ["cluster", "flux", "argo", "bootstrap", "root"];
        words.iter().any(|word| directory.to_string_lossy().contains(word))
    };
    directories.sort_by_key(|directory| (!is_usual(directory), directory.components().count()));
    let (shown, rest) = directories.split_at(directories.len().min(MAX_PROPOSED_ENTRIES));
    let mut names: Vec<String> = shown.iter().map(|directory| paths::with_slashes(directory)).collect();
    names.extend((!rest.is_empty()).then(|| format!("and {} more", rest.len())));
    format!(
        "name the directory from which one cluster syncs; objects of Flux or Argo CD are in {}",
        names.join(", ")
    )
}
