//! Decides which Git, OCI and bucket sources are this repository, and in which directory their paths start.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use super::record::{BuildGap, BuildRecord, GapResult};
use super::references::DeployedName;
use super::repository::BuildRepository;
use crate::diagnostics::gap::GapReason;
use crate::document::Span;
use crate::document::url::UrlParts;

/// The place from which a deployer takes its files.
#[derive(Clone)]
pub(super) struct SyncSource {
    /// Flux's source object.
    pub object: Option<DeployedName>,
    /// The result of [`repository_address`]; `None` if the object is not in the files, or is a bucket.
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
    /// The sources that are no git remote, by each of their names.
    inferred: BTreeMap<String, PathBuf>,
}

impl SourceRoots {
    pub(super) fn new(repository: &BuildRepository) -> Self {
        Self {
            top: repository.top.clone(),
            remotes: read_remotes(&repository.top),
            inferred: BTreeMap::new(),
        }
    }

    pub(super) fn add(&mut self, source: &SyncSource, root: &Path) {
        self.inferred
            .extend(source.names().map(|name| (name, root.to_path_buf())));
    }

    /// Adds the sources of the entry's own deployers whose paths exist: a mirror, or an artifact of a subdirectory.
    pub(super) fn infer(&mut self, repository: &BuildRepository, entry: &Path, uses: &[SyncPath]) {
        // An entry that names this repository by its remote means another repository by any other Git URL.
        let names_remote = uses.iter().any(|used| self.is_remote(&used.source));
        let mut by_source: BTreeMap<String, Vec<&SyncPath>> = BTreeMap::new();
        for used in uses {
            if !(names_remote && used.source.is_git && used.source.address.is_some()) {
                by_source.entry(used.source.label()).or_default().push(used);
            }
        }
        let parents = entry.ancestors().filter(|parent| parent.starts_with(&repository.top));
        let candidates: Vec<&Path> = std::iter::once(repository.top.as_path()).chain(parents).collect();
        for uses in by_source.values() {
            let count = |root: &Path| {
                uses.iter()
                    .filter(|used| exists_below(repository, root, &used.path))
                    .count()
            };
            // Of equal candidates the first wins.
            let best = candidates.iter().rev().max_by_key(|root| count(root));
            if let Some(root) = best.filter(|root| count(root) > 0) {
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
    repository
        .resolve(root, written, Span::default())
        .is_ok_and(|path| path != root && path.starts_with(root))
}

/// The host and path of a repository, which are the same for its HTTPS and SSH addresses. Credentials are left out.
pub(crate) fn repository_address(url: &str) -> String {
    let parts = UrlParts::split(url.trim());
    let rest = parts.rest.split(['?', '#']).next().unwrap_or_default();
    let rest = rest.rsplit('@').next().unwrap_or_default();
    let separators: &[char] = if parts.scheme.is_some() { &['/'] } else { &['/', ':'] };
    let (authority, path) = rest.split_once(separators).unwrap_or((rest, ""));
    let host = authority
        .split(':')
        .next()
        .unwrap_or_default()
        .trim_start_matches("ssh.");
    format!("{host}/{}", path.trim_matches('/').trim_end_matches(".git")).to_lowercase()
}

/// Reads the configuration itself, because CI images often lack git, or git refuses a checkout of another user.
pub(crate) fn read_remotes(top: &Path) -> BTreeSet<String> {
    let read = |path: &Path| path.is_file().then(|| std::fs::read_to_string(path).ok()).flatten();
    let mut directory = top.join(".git");
    // A worktree and a submodule have a file that names the real directory.
    if let Some(link) = read(&directory) {
        directory = top.join(link.trim_start_matches("gitdir:").trim());
    }
    if let Some(common) = read(&directory.join("commondir")) {
        directory.push(common.trim());
    }
    let mut remotes = BTreeSet::new();
    let mut is_in_remote = false;
    for line in read(&directory.join("config"))
        .unwrap_or_default()
        .lines()
        .map(str::trim)
    {
        if line.starts_with('[') {
            is_in_remote = line.starts_with("[remote ");
        } else if let Some((key, url)) = line.split_once('=')
            && is_in_remote
            && matches!(key.trim(), "url" | "pushurl")
        {
            remotes.insert(repository_address(url.trim().trim_matches('"')));
        }
    }
    remotes
}
