//! Builds an entry, and then each deployer in the output, until no deployer is new.

use std::collections::{BTreeMap, BTreeSet};

use super::batch::{BATCH_SIZE, BatchRunner, limit_gap};
use super::deployer::{ClusterName, DeployerType, FoundDeployer};
use super::entry::{BuildEntry, ClusterChoice, EntryPart, refuse_duplicates};
use super::expanded::ExpandedEntry;
use super::flux::list_references;
use super::inventory::{DeployedInventory, keep_last_definitions};
use super::part::{BuildPart, BuiltPart, PreparedBuild};
use super::record::{BuildError, BuildGap, BuildRecord, GapResult};
use super::references::{DeployedName, ReferencedObjects};
use super::repository::BuildRepository;
use super::roots::SourceRoots;
use super::runner::BuildRunner;
use super::substitution::UnknownVariables;
use super::translate::{TranslatedDeployer, list_sync_paths, translate};
use crate::diagnostics::gap::GapReason;
use crate::document::Span;
use crate::knowledge::shell::shell_word;
use crate::kubernetes::tree::ObjectTree;

const MAX_LEVELS: usize = 10;

/// Counts deployers, and the parts of the entry. `known` grows as outputs reveal further deployers.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct BuildProgress {
    pub finished: usize,
    pub known: usize,
}

/// Returns the objects that an entry deploys, and everything that could not be read.
pub(crate) fn expand_entry(
    repository: &mut BuildRepository,
    runner: &BuildRunner,
    entry: &BuildEntry,
    report_progress: &mut dyn FnMut(BuildProgress),
) -> ExpandedEntry {
    let mut roots = SourceRoots::new(repository);
    roots.names_remote = entry.surroundings.as_ref().is_some_and(|it| it.names_remote);
    let mut queue = DeployerQueue {
        roots,
        repository,
        runner,
        entry,
        batches: BatchRunner::new(runner),
        inventory: DeployedInventory::new(entry.surroundings.clone()),
        waiting: BTreeMap::new(),
        seen: BTreeSet::new(),
        other_clusters: BTreeMap::new(),
        progress: BuildProgress::default(),
        report_progress,
    };
    if let Err(error) = queue.build_entry() {
        return ExpandedEntry {
            error: Some(error),
            ..ExpandedEntry::default()
        };
    }
    while !queue.waiting.is_empty() {
        for batch in queue.take_ready().chunks(BATCH_SIZE) {
            queue.build_deployers(batch, None);
        }
    }
    queue.finish()
}

/// A deployer in the cluster that holds it.
type DeployerKey = (ClusterName, DeployedName);

/// What a deployer still lacks. The deployers that lack the least go first, because they may supply the others.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct DeployerWait {
    lacks_anything: bool,
    /// A chart seldom supplies what a Kustomization lacks.
    is_release: bool,
    lacks_source: bool,
    /// Unlike a Secret, a ConfigMap is usually in the repository.
    lacks_config_map: bool,
    depends_on_waiting: bool,
}

struct DeployerQueue<'a> {
    repository: &'a mut BuildRepository,
    runner: &'a BuildRunner,
    entry: &'a BuildEntry,
    roots: SourceRoots,
    batches: BatchRunner<'a>,
    inventory: DeployedInventory,
    /// Sorted, so that the result does not depend on which build ends first.
    waiting: BTreeMap<DeployerKey, FoundDeployer>,
    /// Each deployer is built once, which ends cycles.
    seen: BTreeSet<DeployerKey>,
    /// The clusters that were not selected, each with its first deployer.
    other_clusters: BTreeMap<String, Span>,
    progress: BuildProgress,
    report_progress: &'a mut dyn FnMut(BuildProgress),
}

impl DeployerQueue<'_> {
    fn build_entry(&mut self) -> Result<(), BuildError> {
        let mut requests = self.entry.list_requests(self.repository)?.into_iter();
        self.progress.known += requests.len();
        let mut parts = Vec::new();
        while requests.len() > 0 {
            let mut paths = Vec::new();
            let mut prepared = Vec::new();
            for own in requests.by_ref().take(BATCH_SIZE) {
                let request = self.batches.check_limits(own.anchor).and(own.request);
                let engine = &self.runner.engine;
                let record = BuildRecord::default();
                let part = BuildPart::prepare(self.repository, engine, request, own.label, own.anchor, record);
                self.batches.count_builds(&part, false);
                prepared.push(part);
                paths.push(own.path);
            }
            let built = self.batches.run(self.repository, prepared, |_, _| {});
            self.advance(built.len());
            parts.extend(
                paths
                    .into_iter()
                    .zip(built)
                    .map(|(path, built)| EntryPart { path, built }),
            );
        }
        if !self.entry.is_inferred {
            refuse_duplicates(&parts, &self.repository.sources)?;
        }
        // A Namespace may still be repeated within one part.
        for part in &mut parts {
            keep_last_definitions(std::slice::from_mut(&mut part.built));
        }
        let managers = self
            .entry
            .yield_to_deployers(self.repository, &mut self.roots, &mut parts);
        self.seen
            .extend(managers.deployers.iter().map(|deployer| (None, deployer.name.clone())));
        self.progress.known += managers.deployers.len();
        for batch in managers.deployers.chunks(BATCH_SIZE) {
            self.build_deployers(batch, Some(&managers.referenced));
        }
        for part in parts {
            self.add_part(part.built, &None, 1);
        }
        Ok(())
    }

    fn advance(&mut self, finished: usize) {
        self.progress.finished += finished;
        (self.report_progress)(self.progress);
    }

    /// Adds the objects of a part to a cluster, and queues its deployers at `level`.
    fn add_part(&mut self, part: BuiltPart, cluster: &ClusterName, level: usize) {
        let objects = self.inventory.cluster_mut(cluster).add(part, &self.repository.sources);
        for deployer in objects
            .into_iter()
            .filter_map(|object| FoundDeployer::new(object, cluster.clone(), level))
        {
            let key = (cluster.clone(), deployer.name.clone());
            let target = deployer.target_cluster();
            // The entry's own cluster is always built, because it holds the deployers of the other clusters.
            if let Some(other) = target.clone().filter(|_| !self.entry.clusters.includes(&target)) {
                self.other_clusters.entry(other).or_insert(deployer.anchor());
                // The gap of the cluster stands for the deployer, whose chart is no datastore of this cluster.
                self.inventory.cluster_mut(cluster).installed.insert(deployer.name);
            } else if self.repeats_entry(&deployer) {
                self.inventory.cluster_mut(cluster).installed.insert(deployer.name);
            } else if self.seen.insert(key.clone()) {
                self.progress.known += 1;
                self.waiting.insert(key, deployer);
            }
        }
    }

    /// A root chart that manages itself makes its Applications twice, and only the second time with a namespace.
    fn repeats_entry(&self, deployer: &FoundDeployer) -> bool {
        let unplaced = DeployedName {
            namespace: String::new(),
            ..deployer.name.clone()
        };
        matches!(deployer.kind, DeployerType::Application | DeployerType::ApplicationSet)
            && unplaced != deployer.name
            && self.seen.contains(&(deployer.cluster.clone(), unplaced))
    }

    fn take_ready(&mut self) -> Vec<FoundDeployer> {
        let waits: Vec<_> = self
            .waiting
            .iter()
            .map(|(key, deployer)| (self.find_wait(deployer), key.clone()))
            .collect();
        let least = waits.iter().map(|(wait, _)| *wait).min();
        let ready = waits.iter().filter(|(wait, _)| Some(*wait) == least);
        ready.filter_map(|(_, key)| self.waiting.remove(key)).collect()
    }

    fn find_wait(&self, deployer: &FoundDeployer) -> DeployerWait {
        let referenced = self.inventory.referenced_by(deployer);
        let mut missing = list_references(deployer, referenced, &self.roots);
        missing.retain(|name| referenced.get_deployed(name).is_none());
        if missing.is_empty() {
            return DeployerWait::default();
        }
        let dependencies = deployer.spec().child("dependsOn").items().iter();
        let mut dependencies = dependencies.map(|reference| DeployedName::from_reference(reference, &deployer.object));
        DeployerWait {
            lacks_anything: true,
            is_release: deployer.kind == DeployerType::HelmRelease,
            lacks_source: missing
                .iter()
                .any(|name| !matches!(&*name.kind, "ConfigMap" | "Secret")),
            lacks_config_map: missing.iter().any(|name| name.kind == "ConfigMap"),
            depends_on_waiting: dependencies.any(|name| self.waiting.contains_key(&(deployer.cluster.clone(), name))),
        }
    }

    /// `initial` replaces the inventory for the deployers that must run before it holds anything.
    fn build_deployers(&mut self, deployers: &[FoundDeployer], initial: Option<&ReferencedObjects>) {
        let mut prepared = Vec::new();
        let mut owners = Vec::new();
        let mut counts = Vec::new();
        for deployer in deployers {
            let parts = self.prepare_deployer(deployer, initial);
            counts.push(parts.len());
            owners.extend(std::iter::repeat_n(deployer, parts.len()));
            prepared.extend(parts);
        }
        let inventory = &self.inventory;
        let repository = &*self.repository;
        let unknown = self.choose_unknown_variables();
        let built = self.batches.run(repository, prepared, |index, part| {
            let referenced = initial.unwrap_or(inventory.referenced_by(owners[index]));
            part.apply_deployer(owners[index], referenced, &repository.sources, unknown);
        });
        let mut built = built.into_iter();
        for (deployer, count) in deployers.iter().zip(counts) {
            let mut parts: Vec<BuiltPart> = built.by_ref().take(count).collect();
            keep_last_definitions(&mut parts);
            let is_whole = |part: &BuiltPart| part.content.is_ok() && part.record.omitted_dependencies.is_empty();
            if parts.iter().all(is_whole) {
                self.inventory
                    .cluster_mut(&deployer.cluster)
                    .installed
                    .insert(deployer.name.clone());
            }
            for mut part in parts {
                part.name_deployer(deployer);
                self.add_part(part, &deployer.target_cluster(), deployer.level + 1);
            }
        }
        self.advance(deployers.len());
    }

    const fn choose_unknown_variables(&self) -> UnknownVariables {
        if self.runner.keeps_unknown_variables {
            UnknownVariables::AsWritten
        } else if self.entry.is_inferred {
            UnknownVariables::Placeholder
        } else {
            UnknownVariables::Empty
        }
    }

    fn prepare_deployer(
        &mut self,
        deployer: &FoundDeployer,
        initial: Option<&ReferencedObjects>,
    ) -> Vec<BuildPart<PreparedBuild>> {
        let referenced = initial.unwrap_or(self.inventory.referenced_by(deployer));
        if self.entry.surroundings.is_some() {
            // The entry may be only a part of a cluster, so its own deployers need not have shown every source.
            let mut uses = list_sync_paths(deployer, referenced);
            uses.retain(|used| self.roots.find(&used.source).is_none());
            let file = self.repository.path_of(deployer.anchor().file);
            self.roots.infer(self.repository, file, &uses);
        }

        let engine = &self.runner.engine;
        let translated = match self.check_limits(deployer) {
            Ok(()) => translate(self.repository, &self.roots, referenced, deployer, engine.is_lenient()),
            Err(gap) => TranslatedDeployer {
                requests: vec![Err(gap)],
                record: BuildRecord::default(),
            },
        };
        let mut parts = Vec::new();
        for request in translated.requests {
            let allowed = self.check_limits(deployer);
            let is_last = allowed.is_err();
            let label = deployer.name.to_string();
            let record = translated.record.clone();
            let request = allowed.and(request);
            let part = BuildPart::prepare(self.repository, engine, request, label, deployer.anchor(), record);
            self.batches.count_builds(&part, true);
            parts.push(part);
            if is_last {
                break;
            }
        }
        parts
    }

    fn check_limits(&self, deployer: &FoundDeployer) -> GapResult<()> {
        if deployer.level > MAX_LEVELS {
            let next_step = "look for a build that deploys itself under a new name";
            return Err(limit_gap(
                deployer.anchor(),
                &format!("{MAX_LEVELS} levels of deployers"),
                next_step,
            ));
        }
        self.batches.check_limits(deployer.anchor())
    }

    fn finish(self) -> ExpandedEntry {
        let choice = &self.entry.clusters;
        let is_found = self.inventory.clusters.keys().any(|cluster| choice.includes(cluster));
        let mut expanded = ExpandedEntry::from_inventory(self.inventory, choice);
        expanded.error = self.batches.missing_program.into_inner();
        match choice {
            ClusterChoice::Named(name) if !is_found && expanded.error.is_none() => {
                let names: Vec<&str> = self
                    .other_clusters
                    .keys()
                    .map(String::as_str)
                    .chain(["in-cluster"])
                    .collect();
                let why = format!("the entry deploys nothing to the cluster `{}`", name.escape_debug());
                expanded.error = Some(BuildError::new(
                    why,
                    format!("set `--cluster` to one of: {}", names.join(", ")),
                ));
            }
            ClusterChoice::Named(_) | ClusterChoice::All => {}
            ClusterChoice::Own => {
                for (name, at) in self.other_clusters {
                    let cause = format!("the entry also deploys to the cluster {name}");
                    let word = shell_word(&name);
                    let next_step =
                        format!("select it with `--cluster {word}`, or this cluster alone with `--cluster in-cluster`");
                    expanded
                        .gaps
                        .push(BuildGap::new(GapReason::Cluster, at, cause, next_step));
                }
            }
        }
        expanded
    }
}
