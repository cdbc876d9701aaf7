//! Describes gaps, deployers and objects of unknown kinds as possible backups.

use std::collections::BTreeSet;
use std::path::Path;

use serde_json::Value;

use super::possible::{BackupReach, PossibleBackup};
use crate::import::cluster::ClusterObjects;
use crate::import::kinds::{group_and_kind, is_unknown};
use crate::import::origins::Origin;
use crate::import::unknown_objects::{is_bystander, possible_subjects};
use crate::knowledge::placeholders::has_placeholder;
use crate::kubernetes::tree::ObjectTree;
use crate::state::running::unread::UnreadPart;

/// The tools whose schedules may be in their charts, or outside any manifest.
const CLUSTER_TOOLS: &str = "cloudcasa k10 kasten kubestash triliovault velero";
/// The tools that save only what the objects of one kind ask for.
const OPERATOR_TOOLS: [(&str, (&str, &str)); 3] = [
    ("k8up", ("k8up.io", "Schedule")),
    ("snapscheduler", ("snapscheduler.backube", "SnapshotSchedule")),
    ("volsync", ("volsync.backube", "ReplicationSource")),
];
const CRON_WORKFLOW: (&str, &str) = ("argoproj.io", "CronWorkflow");
const KASTEN_POLICY: (&str, &str) = ("config.kio.kasten.io", "Policy");
pub(super) const STATE_AGE: &str = "if it saves this data, set its `maxAge` in an overlay";

pub(super) fn list_unread(cluster: &ClusterObjects<'_>) -> Vec<PossibleBackup> {
    let mut all = Vec::new();
    for part in &cluster.sources.unread_parts {
        all.push(describe_part(
            part,
            cluster,
            "`--verbose` gives the reason under \"Not checked\"",
        ));
    }
    for source in &cluster.sources.objects {
        let object = &source.value;
        let candidate = match UnreadPart::from_deployer(object) {
            Some(_) if is_expanded(object, cluster) => None,
            Some(part) => Some(describe_part(
                &part,
                cluster,
                "pass `--build`, or add the objects that it deploys",
            )),
            None => describe_object(object, cluster),
        };
        if let Some(mut candidate) = candidate {
            candidate.object = candidate.object.at(source.span);
            all.push(candidate);
        }
    }
    all
}

/// Whether the sources show a deployer's objects: it comes from a cluster, or its directory was read.
fn is_expanded(deployer: &Value, cluster: &ClusterObjects<'_>) -> bool {
    let spec = &deployer["spec"];
    let path = spec.get("source").unwrap_or(spec).text("path").trim_start_matches("./");
    let is_read = !path.is_empty() && cluster.sources.paths.iter().any(|read| Path::new(read).ends_with(path));
    deployer.at("metadata.uid").is_string() || is_read && spec["components"].is_null()
}

fn describe_part(part: &UnreadPart, cluster: &ClusterObjects<'_>, remedy: &str) -> PossibleBackup {
    let mut candidate = PossibleBackup {
        object: Origin::new(&part.kind, &part.name, ""),
        advice: format!("let hagen read the {} {}: {remedy}", part.kind, part.name),
        namespace: part.namespace.clone(),
        ..PossibleBackup::default()
    };
    candidate.object.position.clone_from(&part.position);
    for name in part.sources.iter().chain([&part.name]) {
        candidate.title.add_text(name);
    }
    for value in &part.contents {
        candidate.contents.add_value(value);
        candidate.claims.extend(find_claims(value));
    }
    candidate.reach = find_part_reach(&candidate, cluster);
    candidate
}

fn find_part_reach(part: &PossibleBackup, cluster: &ClusterObjects<'_>) -> BackupReach {
    let PossibleBackup { title, contents, .. } = part;
    let has_velero_schedule = contents.has_name("velero.io") && contents.mentions_schedule();
    let has_longhorn_backups = (title.has_any("longhorn") || contents.has_name("longhorn.io"))
        && contents.has_any("backuptarget recurringjob recurringjobselector");
    if title.has_any(CLUSTER_TOOLS) || has_velero_schedule {
        return BackupReach::Cluster;
    }
    if has_longhorn_backups {
        return BackupReach::Longhorn;
    }

    match OPERATOR_TOOLS.iter().find(|(name, _)| title.has_any(name)) {
        // The operator's objects were read, and they tell what it saves.
        Some((_, kind)) if cluster.of_type(*kind).next().is_some() => BackupReach::Named,
        Some(_) => BackupReach::Cluster,
        None => part.suggested_reach(),
    }
}

/// The names under keys such as `existingClaim`, at any depth.
pub(in crate::import) fn find_claims(root: &Value) -> impl Iterator<Item = String> {
    let values = find_values(root, &["claim", "pvc"]).into_iter();
    values.filter_map(Value::as_str).map(str::to_owned)
}

/// The values at any depth whose key, in lower case, contains one of the words.
fn find_values<'a>(root: &'a Value, words: &[&str]) -> Vec<&'a Value> {
    let mut found = Vec::new();
    let mut open = vec![root];
    while let Some(value) = open.pop() {
        open.extend(value.items());
        for (key, inner) in value.entries() {
            let key = key.to_ascii_lowercase();
            found.extend(words.iter().any(|word| key.contains(word)).then_some(inner));
            open.push(inner);
        }
    }
    found
}

/// A job's `spec`, and those of the templates of Argo Workflows that it calls.
fn follow_templates<'a>(job: &'a Value, cluster: &ClusterObjects<'a>) -> Vec<&'a Value> {
    let mut specs = Vec::new();
    let mut seen = BTreeSet::new();
    let mut open = vec![&job["spec"]];
    while let Some(spec) = open.pop() {
        specs.push(spec);
        let called = find_values(spec, &["templateref"])
            .into_iter()
            .map(|reference| reference.text("name"));
        for name in called.filter(|name| seen.insert(*name)) {
            let templates = cluster
                .of_kind("WorkflowTemplate")
                .filter(|template| template.at("metadata.namespace") == job.at("metadata.namespace"))
                .chain(cluster.of_kind("ClusterWorkflowTemplate"))
                .filter(|template| template.text("metadata.name") == name);
            open.extend(templates.map(|template| &template["spec"]));
        }
    }
    specs
}

fn describe_object<'a>(object: &'a Value, cluster: &ClusterObjects<'a>) -> Option<PossibleBackup> {
    let kind = group_and_kind(object);
    let name = object.text("metadata.name");
    if name.is_empty() || object["metadata"]["ownerReferences"][0].is_object() || object["spec"]["suspend"] == true {
        return None;
    }
    let home = cluster.scope.position(object);
    // The CronJobs of the selected namespaces have a reader, which needs their schedule.
    let lacks_reader = home.is_none() || has_placeholder(object.text("spec.schedule"));
    let is_job = kind == CRON_WORKFLOW || kind == ("batch", "CronJob") && lacks_reader;
    if !is_job && (!is_unknown(object) || is_bystander(object)) {
        return None;
    }

    let namespace = home.map_or(object.text("metadata.namespace"), |at| &cluster.scope.namespaces[at]);
    let mut candidate = PossibleBackup {
        object: Origin::new(kind.1, name, ""),
        namespace: Some(namespace.to_owned()),
        ..PossibleBackup::default()
    };
    candidate.title.add_text(kind.1);
    let is_backup_kind = candidate.title.mentions_backup();
    candidate.title.add_text(name);
    let specs = follow_templates(object, cluster);
    for spec in &specs {
        candidate.contents.add_value(spec);
    }

    if is_job {
        candidate.advice = STATE_AGE.to_owned();
        candidate.reach = candidate.suggested_reach();
        if candidate.reach > BackupReach::Claims {
            candidate.claims.extend(specs.into_iter().flat_map(find_claims));
        }
        return Some(candidate);
    }
    candidate.advice = String::from("if it is a backup, add a row for its kind with `--catalog`");
    candidate
        .claims
        .extend(possible_subjects(object).into_iter().map(str::to_owned));
    // A name alone says little here: a network policy may be called `allow-backup`.
    candidate.reach = if kind == KASTEN_POLICY {
        BackupReach::Cluster
    } else if candidate.contents.mentions_schedule() {
        candidate.suggested_reach()
    } else if is_backup_kind {
        BackupReach::Named
    } else {
        BackupReach::Claims
    };
    Some(candidate)
}
