//! Decides which Git, OCI and bucket sources are this repository, and in which directory their paths start.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use super::record::{BuildGap, BuildRecord, GapResult};
use super::references::DeployedName;
use super::repository::BuildRepository;
use crate::diagnostics::gap::GapReason;
use crate::document::Span;
use crate::env::paths::normalize;

/// The place from which a deployer takes its files.
#[derive(Clone)]
pub(super) struct SyncSource {
    /// Flux's source object.
    pub object: Option<DeployedName>,
    /// The result of `repository_address`; `None` if the object is not in the files, or is a bucket.
    pub address: Option<String>,
    pub is_git: bool,
    pub revision: Option<String>,
    pub span: Span,
}

impl SyncSource {
    /// The names by which another deployer may refer to the same source.
    fn names(&self) -> impl Iterator<Item = String> {
        self.address
            .iter()
            .cloned()
            .chain(self.object.iter().map(DeployedName::to_string))
    }

    fn label(&self) -> String {
        self.names().next().unwrap_or_default()
    }

    /// Flux's installers make this object for the repository that a cluster syncs, and often leave it out of git.
    fn is_bootstrap(&self) -> bool {
        self.address.is_none() && self.object.as_ref().is_some_and(|object| object.name == "flux-system")
    }
}

/// A path that a deployer expects in a source.
pub(super) struct SyncPath {
    pub source: SyncSource,
    pub path: String,
}

pub(super) struct SourceRoots {
    top: PathBuf,
    remotes: BTreeSet<String>,
    /// Whether the files name this repository by a remote. Any other Git URL is then another repository.
    pub names_remote: bool,
    /// The sources that are no git remote, by each of their names.
    inferred: BTreeMap<String, PathBuf>,
}

impl SourceRoots {
    pub(super) fn new(repository: &BuildRepository) -> Self {
        Self {
            top: repository.top.clone(),
            remotes: repository.remotes().clone(),
            names_remote: false,
            inferred: BTreeMap::new(),
        }
    }

    pub(super) fn add(&mut self, source: &SyncSource, root: &Path) {
        self.inferred
            .extend(source.names().map(|name| (name, root.to_path_buf())));
    }

    /// Adds the sources whose paths exist at or above `entry`: a mirror, or an artifact of a subdirectory.
    pub(super) fn infer(&mut self, repository: &BuildRepository, entry: &Path, uses: &[SyncPath]) {
        self.names_remote |= uses.iter().any(|used| self.is_remote(&used.source));
        let mut by_source: BTreeMap<String, Vec<&SyncPath>> = BTreeMap::new();
        for used in uses {
            if !(self.names_remote && used.source.is_git && used.source.address.is_some()) {
                by_source.entry(used.source.label()).or_default().push(used);
            }
        }
        let parents = entry.ancestors().take_while(|parent| *parent != repository.top);
        let parents = parents.filter(|parent| parent.starts_with(&repository.top));
        let candidates: Vec<&Path> = std::iter::once(repository.top.as_path()).chain(parents).collect();
        for uses in by_source.values() {
            let count = |root: &Path| {
                uses.iter()
                    .filter(|used| exists_below(repository, root, &used.path))
                    .count()
            };
            // Of equal candidates the first wins.
            let counted = candidates.iter().rev().map(|root| (root, count(root)));
            if let Some((root, 1..)) = counted.max_by_key(|(_, count)| *count) {
                uses.iter().for_each(|used| self.add(&used.source, root));
            }
        }
    }

    fn is_remote(&self, source: &SyncSource) -> bool {
        source.is_git
            && source
                .address
                .as_ref()
                .is_some_and(|address| self.remotes.contains(address))
    }

    pub(super) fn find(&self, source: &SyncSource) -> Option<&Path> {
        let inferred = source.names().find_map(|name| self.inferred.get(&name));
        let is_checkout = self.is_remote(source) || source.is_bootstrap();
        inferred.or(is_checkout.then_some(&self.top)).map(PathBuf::as_path)
    }

    /// The directory that stands for a source. The `record` gets that as an assumption.
    pub(super) fn require(&self, source: &SyncSource, record: &mut BuildRecord) -> GapResult<PathBuf> {
        let label = source.label();
        let Some(root) = self.find(source) else {
            let cause = format!("the files come from {label}, which is not known to be this repository");
            let next_step = "run hagen in that repository too; if it is this repository, add its URL as a git remote";
            return Err(BuildGap::new(GapReason::Repository, source.span, cause, next_step).into());
        };
        let revision = source.revision.as_ref().map(|name| format!(" at revision {name}"));
        let revision = revision.unwrap_or_default();
        record.assume(
            source.span,
            format!("the working tree is what the cluster syncs from {label}{revision}"),
        );
        Ok(root.to_path_buf())
    }
}

/// The root itself exists in any repository, so it is no evidence.
fn exists_below(repository: &BuildRepository, root: &Path, written: &str) -> bool {
    // Most of the tried paths do not exist, and `resolve` would write a finding for each.
    let path = normalize(&root.join(written));
    repository.exists(&path)
        && path != root
        && path.starts_with(root)
        && repository.resolve(root, written, Span::default()).is_ok()
}
