//! Parses and checks the rendered files before they are written: first each by its format, then across files. A problem
//! here is a bug in hagen or a template override, never in the blueprint. It names the file, line, template and
//! blueprint origins.
//!
//! Only the rendered bytes count, not the renderer's data. This module does no I/O.

mod alertmanager;
mod cross;
mod grafana;
pub(crate) mod haproxy;
pub(crate) mod ini;
mod json;
mod known;
mod kubernetes;
mod leaks;
mod patroni;
mod prometheus;
mod prune;
pub(crate) mod redis;
mod route53;
mod schema;
mod shell;
mod skeleton;
mod systemd;
mod terraform;
mod tree;
pub mod yaml;

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use rayon::prelude::*;

pub use skeleton::skeleton;
pub use tree::{Key, Node, Step, Value};

use crate::blueprint::Blueprint;
use crate::document::Path;
use crate::render::{Artifact, ArtifactKind, ArtifactSet, Object, Selection};
use crate::scan::schema::{FILE_SCHEMAS, KUBERNETES_SCHEMAS};
use crate::scan::{File, Kind};

/// The kinds of objects of Kubernetes that hagen renders or reads: `group/version/Kind`, without a group for the core.
pub fn kinds() -> impl Iterator<Item = &'static str> {
    KUBERNETES_SCHEMAS.kinds()
}

/// Writes the defaults that the schema of a custom resource has into an object (`group/version/Kind`).
pub(crate) fn fill_defaults(kind: &str, object: &mut serde_json::Value) {
    KUBERNETES_SCHEMAS.fill_defaults(kind, object);
}

/// A problem at a line of a file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Fault {
    /// The line, from 1; 0 where it is not known.
    pub line: u32,
    /// A short description.
    pub message: String,
}

impl Fault {
    /// A fault at a line.
    pub fn at(line: u32, message: impl Into<String>) -> Self {
        Self {
            line,
            message: message.into(),
        }
    }
}

/// A file that the system which reads it would not accept, or that contradicts another one.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct VerifyProblem {
    /// The file's path below the output directory.
    pub path: String,
    /// The line, where it is known.
    pub line: Option<u32>,
    /// A short description.
    pub message: String,
    /// The template that the file was made from.
    pub template: String,
    /// The parts of the blueprint that it comes from.
    pub origins: Vec<Path>,
}

impl fmt::Display for VerifyProblem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let line = self.line.map(|line| format!(":{line}")).unwrap_or_default();
        write!(f, "{}{line}: {}\n  template {}", self.path, self.message, self.template)?;
        if !self.origins.is_empty() {
            let from: Vec<String> = self.origins.iter().take(4).map(ToString::to_string).collect();
            write!(f, ", from {}", from.join(", "))?;
        }
        write!(f, "\n  this is a fault of hagen or of your template override")
    }
}

/// The result of verification.
#[derive(Debug, Clone, Default)]
pub struct Verified {
    /// Sorted by file and line; empty if everything is valid.
    pub problems: Vec<VerifyProblem>,
    /// The Kubernetes objects in each file, for the lock file.
    pub objects: BTreeMap<String, Vec<Object>>,
}

#[derive(Default)]
struct ParsedArtifact<'a> {
    faults: Vec<Fault>,
    /// The documents for cross-file checks: manifests, kustomizations and promtool tests.
    documents: Vec<Node<'a>>,
}

/// Verifies every file. Cross-file checks run only if `selection` leaves out no family.
pub fn verify(blueprint: &Blueprint, set: &ArtifactSet, selection: &Selection) -> Verified {
    let artifacts: Vec<&Artifact> = set.values().collect();
    let is_whole = selection.only.is_empty() && selection.skip.is_empty();
    let mut by_region: BTreeMap<Option<&str>, Vec<u32>> = BTreeMap::new();
    for (artifact, index) in artifacts.iter().zip(0..) {
        by_region.entry(artifact.region.as_deref()).or_default().push(index);
    }
    let mut verified = Verified::default();
    let mut problems = Vec::new();
    let mut lists = Vec::new();
    // A tree takes several times the memory of its text, so only the objects of one region are held at a time.
    for (region, indices) in by_region {
        release_memory(set);
        let reads: Vec<RetainedArtifact> = indices
            .into_par_iter()
            .map(|index| verify_and_retain(artifacts[index as usize], index))
            .collect();
        let mut manifests = Vec::new();
        for RetainedArtifact { faults, objects, file } in reads {
            problems.extend(faults.into_iter().map(|fault| (file.index, fault)));
            if let Some(objects) = objects {
                verified
                    .objects
                    .insert(artifacts[file.index as usize].path.clone(), objects);
                manifests.push(Arc::new(file));
            } else {
                lists.push(file);
            }
        }
        if is_whole && region.is_some_and(|region| blueprint.region(region).is_some()) {
            problems.extend(cross::find_disagreements(blueprint, &manifests));
        }
        manifests.into_par_iter().for_each(drop);
    }
    release_memory(set);
    if is_whole {
        problems.extend(cross::verify_file_lists(&artifacts, &lists));
    }
    problems.extend(terraform::verify_roots(&artifacts));
    verified.problems = problems
        .into_iter()
        .filter_map(|(index, fault)| Some((artifacts.get(index as usize)?, fault)))
        .map(|(artifact, fault)| VerifyProblem {
            path: artifact.path.clone(),
            line: (fault.line > 0).then_some(fault.line),
            message: fault.message,
            template: artifact.template.to_owned(),
            origins: artifact.origins.clone(),
        })
        .collect();
    verified.problems.sort();
    verified.problems.dedup();
    verified
}

/// Returns freed memory to the system. The allocator would keep it for a while, and the next step would add its own on
/// top.
fn release_memory(set: &ArtifactSet) {
    /// With fewer files there is little to return.
    const MANY: usize = 1000;
    if set.len() >= MANY {
        rayon::spawn_broadcast(|_| mimalloc::collect(true));
        mimalloc::collect(true);
    }
}

/// The parts of a verified file that are kept for cross-file checks.
struct RetainedArtifact {
    faults: Vec<Fault>,
    /// The names of its objects, if it is a file of Kubernetes objects.
    objects: Option<Vec<Object>>,
    /// The trees that other files are compared with.
    file: File,
}

fn verify_and_retain(artifact: &Artifact, index: u32) -> RetainedArtifact {
    let ParsedArtifact { faults, documents } = verify_artifact(artifact);
    let documents: Vec<_> = documents.iter().map(|document| document.to_document(index)).collect();
    let objects = (artifact.kind == ArtifactKind::Kubernetes).then(|| kubernetes::object_ids(&documents));
    RetainedArtifact {
        faults,
        objects,
        file: File {
            index,
            kind: Kind::Kubernetes,
            documents,
        },
    }
}

/// Reads one file as the system that it is for.
fn verify_artifact(artifact: &Artifact) -> ParsedArtifact<'_> {
    let text = artifact.text.as_str();
    if let Some(at) = text.find('\0') {
        let line = text[..at].matches('\n').count() as u32 + 1;
        return ParsedArtifact {
            faults: vec![Fault::at(line, "the file contains a NUL character")],
            documents: Vec::new(),
        };
    }
    let mut read = match artifact.syntax() {
        ArtifactKind::Kubernetes => verify_yaml_stream(text, kubernetes::verify_object),
        ArtifactKind::Kustomization => verify_yaml(text, "kustomization", |_, _| {}),
        ArtifactKind::PrometheusRules => verify_yaml(text, "prometheus-rules", prometheus::verify_rules),
        ArtifactKind::PrometheusTests => verify_yaml(text, "prometheus-tests", prometheus::verify_tests),
        ArtifactKind::PrometheusConfig => verify_yaml(text, "prometheus-config", prometheus::verify_config),
        ArtifactKind::Alertmanager => verify_yaml(text, "alertmanager", alertmanager::verify_routes),
        ArtifactKind::Blackbox => verify_yaml(text, "blackbox", |_, _| {}),
        ArtifactKind::CloudwatchExporter | ArtifactKind::Ansible => verify_yaml_stream(text, |_, _| {}),
        ArtifactKind::Patroni => verify_yaml(text, "patroni", patroni::verify_config),
        ArtifactKind::Etcd => verify_yaml(text, "etcd", patroni::verify_etcd),
        ArtifactKind::Haproxy => faults_only(haproxy::verify_config(text)),
        ArtifactKind::Pgbouncer => faults_only(ini::verify_pgbouncer(text)),
        ArtifactKind::Pgbackrest => faults_only(ini::verify_pgbackrest(text)),
        ArtifactKind::Redis => faults_only(redis::verify_config(text, artifact.path.ends_with("sentinel.conf"))),
        ArtifactKind::Route53Changes => verify_json(text, "route53-changes", route53::verify_changes),
        ArtifactKind::Route53HealthCheck => verify_json(text, "route53-health-check", route53::verify_health_check),
        ArtifactKind::Systemd => faults_only(systemd::verify_unit(text)),
        ArtifactKind::Terraform => faults_only(terraform::verify_file(text)),
        ArtifactKind::Shell => faults_only(shell::verify_script(text)),
        ArtifactKind::Json if artifact.is_dashboard() => verify_json(text, "", grafana::verify_dashboard),
        ArtifactKind::Json => verify_json(text, "", |_, _| {}),
        ArtifactKind::Markdown | ArtifactKind::Text => ParsedArtifact::default(),
    };
    leaks::find_leaks(artifact, &mut read);
    prune::prune_documents(artifact.kind, &mut read.documents);
    read
}

const fn faults_only<'a>(faults: Vec<Fault>) -> ParsedArtifact<'a> {
    ParsedArtifact {
        faults,
        documents: Vec::new(),
    }
}

/// Reads a file of several YAML documents.
fn verify_yaml_stream<'a>(text: &'a str, check: fn(&Node<'a>, &mut Vec<Fault>)) -> ParsedArtifact<'a> {
    match yaml::read(text) {
        Err(fault) => faults_only(vec![fault]),
        Ok(documents) => {
            let mut faults = Vec::new();
            documents.iter().for_each(|document| check(document, &mut faults));
            ParsedArtifact { faults, documents }
        }
    }
}

/// Reads a file of one YAML document with a schema.
fn verify_yaml<'a>(text: &'a str, schema: &str, check: fn(&Node<'_>, &mut Vec<Fault>)) -> ParsedArtifact<'a> {
    match yaml::read(text) {
        Err(fault) => faults_only(vec![fault]),
        Ok(documents) if documents.len() != 1 => faults_only(vec![Fault::at(
            1,
            format!("the file must have one document, but has {}", documents.len()),
        )]),
        Ok(documents) => {
            let mut faults = Vec::new();
            validate_tree(schema, &documents[0], check, &mut faults);
            ParsedArtifact { faults, documents }
        }
    }
}

/// Reads a JSON file, with a schema where it has one.
fn verify_json<'a>(text: &'a str, schema: &str, check: fn(&Node<'_>, &mut Vec<Fault>)) -> ParsedArtifact<'a> {
    match json::parse(text) {
        Err(fault) => faults_only(vec![fault]),
        Ok(document) => {
            let mut faults = Vec::new();
            validate_tree(schema, &document, check, &mut faults);
            ParsedArtifact {
                faults,
                documents: vec![document],
            }
        }
    }
}

/// Validates a tree against its schema, and runs `check` if that passes.
fn validate_tree(schema: &str, node: &Node<'_>, check: fn(&Node<'_>, &mut Vec<Fault>), faults: &mut Vec<Fault>) {
    if !schema.is_empty() && !schema::validate(&FILE_SCHEMAS, schema, node, faults) {
        faults.push(Fault::at(0, format!("there is no schema `{schema}`")));
    }
    if faults.is_empty() {
        check(node, faults);
    }
}
