//! What is rendered against a tree that was rendered before.

use std::collections::BTreeMap;

use serde_json::Value;
use similar::{ChangeTag, TextDiff};

use super::kubernetes::{Against, object, parse, subject};
use super::{Change, Comparison, Difference, Graded, Hunk, Risk, What};
use crate::blueprint::Blueprint;
use crate::blueprint::version::VERSION;
use crate::render::artifact::is_chaos;
use crate::render::{Artifact, ArtifactKind, ArtifactSet, Selection};
use crate::state::ObjectId as Id;
use crate::state::{LockedFile, Tree, Written};

/// Chaos experiments are never deployed, and recovery times have a comparison of their own.
fn is_compared(path: &str) -> bool {
    !is_chaos(path) && path != crate::verdict::times::PATH
}

/// Compares each file with that of the tree.
pub fn compare(set: &ArtifactSet, selection: &Selection, tree: &Tree) -> Result<Comparison, String> {
    let mut all = Comparison::default();
    for artifact in set.values().filter(|artifact| is_compared(&artifact.path)) {
        match tree.files.get(&artifact.path) {
            Some((_, text)) if *text == artifact.text => all.same += 1,
            Some((_, text)) if artifact.kind == ArtifactKind::Kubernetes => all.add(objects(artifact, text)?),
            Some((_, text)) => all.differences.push(of_text(set, artifact, text)),
            None if artifact.kind == ArtifactKind::Kubernetes => all.add(objects(artifact, "")?),
            None => {
                let graded = Graded::new(Risk::None, "it is new");
                let change = Change {
                    at: String::new(),
                    what: What::Missing,
                    before: None,
                    after: Some(Value::from(artifact.text.clone())),
                    owner: None,
                    graded,
                };
                all.differences.push(of_file(artifact, What::Missing, vec![change]));
            }
        }
    }
    // What was not asked for was not rendered, and is not left over.
    let asked = |file: &LockedFile| file.family().is_none_or(|family| selection.picks(family, file.region.as_deref()));
    let is_left = |path: &str| !set.contains_key(path) && is_compared(path);
    for (path, (file, text)) in tree.files.iter().filter(|(path, (file, _))| is_left(path) && asked(file)) {
        if file.kind == ArtifactKind::Kubernetes.name() {
            all.differences.extend(gone(path, file, text)?);
            continue;
        }
        let graded = super::protected::risk(set, path, text).unwrap_or_else(|| {
            Graded::new(Risk::Metadata, "the file is removed; this does not change the systems that it was applied to")
        });
        let before = Some(Value::from(text.clone()));
        let change = Change { at: String::new(), what: What::Left, before, after: None, owner: None, graded };
        all.differences.push(Difference {
            region: file.region.clone(),
            artifact: path.clone(),
            subject: path.clone(),
            what: What::Left,
            changes: vec![change],
            origin: None,
            moved_from: None,
            hunks: Vec::new(),
        });
    }
    Ok(all)
}

/// What a reader has to know of where a tree comes from.
pub fn origin(blueprint: &Blueprint, tree: &Tree) -> Comparison {
    let named = |name: &str, environment: &Option<String>| match environment {
        Some(environment) => format!("`{name}` in the environment `{environment}`"),
        None => format!("`{name}`"),
    };
    let (source, ours) = (&tree.source, named(&blueprint.name, &blueprint.environment));
    let mut said = Comparison::default();
    match &tree.written {
        Written::Later => said.notes.push(format!("{source} has no tree of {ours} yet: everything is new")),
        Written::InsteadOf(lock) => said.unknown.push(format!(
            "{source} has no tree of {ours}, but it has {lock}, which is gone here. If this tree replaces that one, compare them: \
             `--against git:REVISION:DIRECTORY`"
        )),
        Written::Nowhere => said.unknown.push(format!(
            "{source} has no tree of {ours}, so everything counts as new: commit what `hagen render` writes"
        )),
        Written::By { hagen, environment } => {
            let theirs = named(&tree.blueprint, environment);
            if theirs != ours {
                said.unknown.push(format!(
                    "{source} was rendered from the blueprint {theirs}, not from {ours}: is it the right tree?"
                ));
            }
            if hagen != VERSION {
                said.notes.push(format!(
                    "another version wrote {source}: hagen {hagen}, and this is hagen {VERSION}; differences may come from that"
                ));
            }
        }
    }
    said
}

fn of_file(artifact: &Artifact, what: What, changes: Vec<Change>) -> Difference {
    Difference {
        region: artifact.region.clone(),
        artifact: artifact.path.clone(),
        subject: artifact.path.clone(),
        what,
        changes,
        origin: super::field_of(artifact),
        moved_from: None,
        hunks: Vec::new(),
    }
}

/// The objects in a file, one by one; a file of which only comments are others is the same.
fn objects(artifact: &Artifact, before: &str) -> Result<Comparison, String> {
    let indexed = |values: Vec<Value>| -> BTreeMap<Id, Value> {
        values.into_iter().filter_map(|value| Some((Id::of(&value)?, value))).collect()
    };
    let mut all = Comparison::default();
    let (old, new) = (indexed(parse(&artifact.path, before)?), indexed(parse(&artifact.path, &artifact.text)?));
    let difference = |id: &Id, what: What, changes: Vec<Change>| Difference {
        region: artifact.region.clone(),
        artifact: artifact.path.clone(),
        subject: id.shown(),
        what,
        changes,
        origin: super::field_of(artifact),
        moved_from: None,
        hunks: Vec::new(),
    };
    let whole = |value: &Value, what: What| {
        let graded = super::kubernetes::risk_of(value, &what);
        let (before, after) = match what {
            What::Missing => (None, Some(value.clone())),
            _ => (Some(value.clone()), None),
        };
        Change { at: String::new(), what, before, after, owner: None, graded }
    };
    for (id, value) in &new {
        match old.get(id) {
            Some(old) => {
                let changes = object(subject(value), value, old, &Against::RENDERED);
                if changes.is_empty() {
                    all.same += 1;
                } else {
                    all.differences.push(difference(id, What::Changed, changes));
                }
            }
            None => all.differences.push(difference(id, What::Missing, vec![whole(value, What::Missing)])),
        }
    }
    for (id, value) in old.iter().filter(|(id, _)| !new.contains_key(id)) {
        all.differences.push(difference(id, What::Left, vec![whole(value, What::Left)]));
    }
    Ok(all)
}

/// The objects of a file that is rendered no more.
fn gone(path: &str, file: &LockedFile, text: &str) -> Result<Vec<Difference>, String> {
    let difference = |value: Value| {
        let id = Id::of(&value)?;
        let graded = super::kubernetes::risk_of(&value, &What::Left);
        let change =
            Change { at: String::new(), what: What::Left, before: Some(value), after: None, owner: None, graded };
        Some(Difference {
            region: file.region.clone(),
            artifact: path.to_owned(),
            subject: id.shown(),
            what: What::Left,
            changes: vec![change],
            origin: None,
            moved_from: None,
            hunks: Vec::new(),
        })
    };
    Ok(parse(path, text)?.into_iter().filter_map(difference).collect())
}

/// The lines of a file that are others.
fn of_text(set: &ArtifactSet, artifact: &Artifact, before: &str) -> Difference {
    let diff = TextDiff::from_lines(before, &artifact.text);
    let only = |tag: ChangeTag| {
        let lines = diff.iter_all_changes().filter(|line| line.tag() == tag);
        Some(Value::from(lines.map(|line| line.to_string()).collect::<String>()))
    };
    let mut hunks = Vec::new();
    for hunk in diff.unified_diff().context_radius(2).iter_hunks() {
        let without =
            |tag: ChangeTag| hunk.iter_changes().filter(|line| line.tag() != tag).map(|line| line.value()).collect();
        hunks.push(Hunk {
            header: hunk.header().to_string(),
            before: without(ChangeTag::Insert),
            after: without(ChangeTag::Delete),
        });
    }
    let change = Change {
        at: String::new(),
        what: What::Changed,
        before: only(ChangeTag::Delete),
        after: only(ChangeTag::Insert),
        owner: None,
        graded: super::protected::risk(set, &artifact.path, before).unwrap_or_else(|| risk(artifact)),
    };
    Difference { hunks, ..of_file(artifact, What::Changed, vec![change]) }
}

/// What a change of a file does to its reader, as far as the file as a whole tells.
fn risk(artifact: &Artifact) -> Graded {
    match artifact.kind {
        ArtifactKind::Json if artifact.is_dashboard() => {
            Graded::new(Risk::Reload, "Grafana reloads the dashboard without a restart")
        }
        ArtifactKind::PrometheusRules
        | ArtifactKind::PrometheusConfig
        | ArtifactKind::Alertmanager
        | ArtifactKind::Blackbox
        | ArtifactKind::CloudwatchExporter
        | ArtifactKind::Haproxy
        | ArtifactKind::Pgbouncer => Graded::new(Risk::Reload, "the program reloads it without a restart"),
        ArtifactKind::Patroni => Graded::new(Risk::RollingRestart, "members reload it; some parameters need a restart")
            .by("run `patronictl reload`, then `patronictl list`: a `*` marks a pending restart; `bootstrap.dcs` \
             does not apply to a running cluster, so use `patronictl edit-config` for it"),
        ArtifactKind::Etcd | ArtifactKind::Systemd => {
            Graded::new(Risk::RollingRestart, "the service reads it only at startup").by("one host at a time")
        }
        ArtifactKind::Redis => Graded::new(Risk::RollingRestart, "the server reads it only at startup")
            .by("one node at a time, replicas first; CONFIG SET can also change many settings"),
        ArtifactKind::Route53Changes | ArtifactKind::Route53HealthCheck => {
            Graded::new(Risk::DnsVisible, "clients follow when their cached DNS answers expire")
        }
        ArtifactKind::Kubernetes => Graded::new(Risk::RollingRestart, "objects differ"),
        ArtifactKind::Terraform if artifact.path.ends_with("/route53.tf") => {
            Graded::new(Risk::DnsVisible, "clients follow when their cached DNS answers expire")
                .by("apply the global root module; `global/dns/apply.sh --check` compares the zone with it")
        }
        ArtifactKind::Terraform => Graded::new(Risk::RollingRestart, "the provider may restart or replace resources")
            .by("read `terraform plan` before you apply; a replaced database or bucket loses its data"),
        ArtifactKind::Pgbackrest => Graded::new(Risk::Reload, "the next backup reads it"),
        ArtifactKind::Kustomization
        | ArtifactKind::Ansible
        | ArtifactKind::PrometheusTests
        | ArtifactKind::Shell
        | ArtifactKind::Markdown
        | ArtifactKind::Json
        | ArtifactKind::Text => Graded::new(Risk::Metadata, "no running program reads it"),
    }
}
