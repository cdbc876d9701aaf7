//! Reads the deployed state from saved command output and previously rendered trees. A source's kind is detected from
//! its content.

pub(crate) mod datastores;
mod dump;
mod git;
pub(crate) mod kustomize;
pub(crate) mod layout;
#[cfg(feature = "live")]
pub(crate) mod live;
pub(crate) mod merge;
mod recognise;
pub(crate) mod running;
pub(crate) mod since;
pub(crate) mod terraform;
mod tree;
mod wanted;

use std::collections::{BTreeMap, BTreeSet};
use std::io::Read as _;
use std::path::{Path, PathBuf};

use anyhow::anyhow;
use serde_json::Value;

pub use crate::kubernetes::id::ObjectId;
pub(crate) use crate::write::LockedFile;
pub(crate) use layout::Layout;
pub use layout::Member;
pub(crate) use tree::TreeOwner;
pub use tree::{Tree, Written};
pub use wanted::{Cluster, Server, Zone};
pub(crate) use wanted::{LiveKind, QueryOptions, Wanted};

/// The field manager that hagen's objects are applied with.
pub(crate) const HAGEN: &str = "hagen";

const MAX_FILE_BYTES: u64 = 1 << 30;

/// Objects of a cluster, as `kubectl get -o yaml` or `-o json` prints them.
#[derive(Debug, Clone)]
pub struct Dump {
    /// The source, as the user named it.
    pub source: String,
    /// The region, if the user specified one.
    pub region: Option<String>,
    /// The objects.
    pub objects: Vec<Value>,
    /// The dry-run results, for a live cluster.
    pub asked: Option<DryRunResults>,
}

/// An API server's dry-run results for the rendered objects.
#[derive(Debug, Clone, Default)]
pub struct DryRunResults {
    /// Each object as it would be after an apply, or the reason for its rejection.
    pub outcomes: BTreeMap<ObjectId, Result<Value, String>>,
    /// The objects that could not be read.
    pub hidden: BTreeSet<ObjectId>,
    /// Notes on information that is missing for lack of permissions.
    pub unsure: Vec<String>,
    /// The kinds that this login may not list.
    pub unlisted: BTreeSet<String>,
}

/// The dynamic configuration of a Patroni cluster, as `patronictl show-config` or `/config` of its REST API prints it.
#[derive(Debug, Clone)]
pub struct Dynamic {
    /// The source, as the user named it.
    pub source: String,
    /// The cluster, if the user specified one: `REGION`, `SCOPE` or `REGION/SCOPE`.
    pub name: Option<String>,
    /// The configuration.
    pub config: Value,
}

/// The settings of a Redis node, from `redis-cli CONFIG GET '*'`.
#[derive(Debug, Clone)]
pub struct Node {
    /// The source, as the user named it.
    pub source: String,
    /// The region, if the user specified one.
    pub name: Option<String>,
    /// The settings.
    pub settings: BTreeMap<String, String>,
}

/// The rules that a Prometheus has loaded: `/api/v1/rules`, or rule files.
#[derive(Debug, Clone)]
pub struct Loaded {
    /// The source, as the user named it.
    pub source: String,
    /// The region or `global`, if the user specified one.
    pub name: Option<String>,
    /// The groups.
    pub groups: Vec<Value>,
}

/// The contents of one source.
pub enum Deployed {
    /// A tree that was rendered before.
    Tree(Tree),
    /// Objects of Kubernetes.
    Kubernetes(Dump),
    /// The dynamic configuration of Patroni.
    Patroni(Dynamic),
    /// The settings of a node of Redis.
    Redis(Node),
    /// The layout of a Redis Cluster.
    Layout(Layout),
    /// The rules of a Prometheus.
    Rules(Loaded),
    /// Record sets of Route 53, and the source.
    Records(String, Vec<Value>),
    /// Health checks of Route 53, and the source.
    HealthChecks(String, Vec<Value>),
    /// The state or a plan of a Terraform root module.
    Terraform(terraform::TerraformSource),
}

impl Deployed {
    /// The objects of a cluster, where it shows any.
    pub const fn dump(&self) -> Option<&Dump> {
        match self {
            Self::Kubernetes(dump) => Some(dump),
            _ => None,
        }
    }

    /// The rules of a Prometheus, where it shows any.
    pub const fn rules(&self) -> Option<&Loaded> {
        match self {
            Self::Rules(loaded) => Some(loaded),
            _ => None,
        }
    }
}

/// The deployed state.
#[derive(Default)]
pub struct State {
    /// The contents of each source.
    pub deployed: Vec<Deployed>,
}

impl State {
    /// The sources that are rendered trees.
    pub(crate) fn trees(&self) -> impl Iterator<Item = &Tree> {
        self.deployed.iter().filter_map(|source| {
            if let Deployed::Tree(tree) = source {
                Some(tree)
            } else {
                None
            }
        })
    }

    /// The sources that are states or plans of Terraform.
    pub(crate) fn terraform(&self) -> impl Iterator<Item = &terraform::TerraformSource> {
        self.deployed.iter().filter_map(|source| match source {
            Deployed::Terraform(output) => Some(output),
            _ => None,
        })
    }

    /// Gives manifests without a namespace the one that they are applied to.
    pub(crate) fn set_default_namespace(&mut self, namespace: &str) {
        let is_cluster_wide = |kind: &str| {
            kind.starts_with("Cluster") && kind != "Cluster"
                || [
                    "Class",
                    "Namespace",
                    "Node",
                    "AdmissionPolicy",
                    "AdmissionPolicyBinding",
                ]
                .iter()
                .any(|end| kind.ends_with(end))
        };
        for deployed in &mut self.deployed {
            let Deployed::Kubernetes(dump) = deployed else { continue };
            for object in dump
                .objects
                .iter_mut()
                .filter(|it| ObjectId::of(it).is_some_and(|id| id.namespace.is_empty() && !is_cluster_wide(&id.kind)))
            {
                object["metadata"]["namespace"] = namespace.into();
            }
        }
    }
}

/// A source that cannot be read: its name, what is wrong, and what to do.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SourceError {
    /// The source as people named it.
    pub source: String,
    /// The cause.
    pub why: String,
    /// The suggested fix.
    pub hint: String,
}

impl SourceError {
    pub(crate) fn new(source: &str, why: impl ToString, hint: impl Into<String>) -> Self {
        // Server messages can be long.
        const MAX_BYTES: usize = 2000;
        let why = why.to_string();
        let cut = why.chars().count() > MAX_BYTES;
        let why = if cut {
            why.chars().take(MAX_BYTES).chain([' ', '…']).collect()
        } else {
            why
        };
        Self {
            source: source.to_owned(),
            why,
            hint: hint.into(),
        }
    }
}

/// Reads sources: `PATH`, `NAME=PATH` with the name of a region or of a cluster, `git:REVISION[:DIRECTORY]`. What can
/// be read is returned beside what cannot.
pub(crate) fn read(sources: &[String], owner: TreeOwner<'_>) -> (State, Vec<SourceError>) {
    let mut state = State::default();
    let mut errors = Vec::new();
    for found in sources.iter().flat_map(|source| read_source(source, owner)) {
        match found {
            Ok(deployed) => state.deployed.push(deployed),
            Err(problem) => errors.push(problem),
        }
    }
    (state, errors)
}

/// The content of a file. One that has no end, such as a device, is refused.
fn read_file(path: &Path) -> anyhow::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    let read = std::fs::File::open(path).and_then(|file| file.take(MAX_FILE_BYTES + 1).read_to_end(&mut bytes));
    read?;
    if bytes.len() as u64 > MAX_FILE_BYTES {
        Err(anyhow!("it is larger than 1 GiB"))
    } else {
        Ok(bytes)
    }
}

/// The content of a file that was not named itself: a link in a directory may lead anywhere, and a pipe never ends.
fn read_regular_file(path: &Path) -> anyhow::Result<Vec<u8>> {
    let kind = std::fs::symlink_metadata(path)?.file_type();
    if kind.is_file() {
        read_file(path)
    } else {
        Err(anyhow!("it is not a regular file"))
    }
}

/// Reads the tree that was rendered before: a directory, or `git:REVISION[:DIRECTORY]`.
pub(crate) fn read_tree(source: &str, owner: TreeOwner<'_>) -> Result<Tree, SourceError> {
    if let Some(revision) = source.strip_prefix("git:") {
        let tree = git::read_tree(source, revision, owner)?;
        if tree.written == Written::Nowhere {
            let why = format!("it contains no {} of `{}`", crate::write::LOCK, owner.blueprint);
            return Err(SourceError::new(
                source,
                why,
                "name a revision that contains the rendered output",
            ));
        }
        return Ok(tree);
    }
    Tree::read(source, Path::new(source))
}

/// Splits `NAME=PATH`, unless a file is called like that.
pub(crate) fn split_prefix(source: &str) -> (Option<String>, &str) {
    let is_name = |name: &str| !name.is_empty() && !name.starts_with(['.', '/']) && !Path::new(source).exists();
    let named = source.split_once('=').filter(|(name, _)| is_name(name));
    named.map_or((None, source), |(name, path)| (Some(name.to_owned()), path))
}

/// A source; a directory of files is one for each of them.
fn read_source(source: &str, owner: TreeOwner<'_>) -> Vec<Result<Deployed, SourceError>> {
    if let Some(revision) = source.strip_prefix("git:") {
        return vec![git::read_tree(source, revision, owner).map(Deployed::Tree)];
    }
    let (region, path) = split_prefix(source);
    let path = PathBuf::from(path);
    if path.is_dir() {
        if path.join(crate::write::LOCK).is_file() {
            if let Some(name) = region {
                let hint = "remove the prefix; use `--region` to compare the files of one region";
                return vec![Err(SourceError::new(
                    source,
                    format!("a rendered output directory has all regions, so the prefix `{name}=` does not apply"),
                    hint,
                ))];
            }
            return vec![Tree::read(source, &path).map(Deployed::Tree)];
        }
        if kustomize::changes_files(&path) {
            return vec![
                kustomize::build_kustomization(source, &path)
                    .and_then(|bytes| recognise::parse_source(source, bytes, region)),
            ];
        }
        return recognise::read_directory(source, &path, region);
    }
    vec![recognise::read_source_file(source, &path, region)]
}
