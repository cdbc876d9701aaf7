//! Reads the RecurringJobs of Longhorn, as <https://longhorn.io/docs/1.6.4/snapshots-and-backups/> describes them.

use serde_json::{Value, json};

use super::found::{BackupFindings, BackupSubject, FoundBackup};
use super::subjects::{BackupSubjects, DataClaim};
use crate::import::draft::Draft;
use crate::import::kinds::{RECURRING_JOB, group_and_kind};
use crate::import::objects::NamespaceObjects;
use crate::import::origins::Origin;
use crate::import::places::class_name;
use crate::knowledge::date::timestamp_seconds;
use crate::knowledge::provisioners::names_local_provisioner;
use crate::knowledge::units::Duration;
use crate::kubernetes::tree::ObjectTree;

const JOB_LABEL: &str = "recurring-job.longhorn.io/";
const GROUP_LABEL: &str = "recurring-job-group.longhorn.io/";
/// With this label, the labels of a PVC replace those of its volume.
const SOURCE_LABEL: &str = "recurring-job.longhorn.io/source";

pub(super) fn read_recurring_jobs(objects: &NamespaceObjects<'_>, draft: &Draft<'_>, found: &mut BackupFindings) {
    let cluster = objects.cluster;
    if cluster.of_type(RECURRING_JOB).next().is_none() {
        return;
    }
    let subjects = BackupSubjects::new(objects, draft);
    for source in &cluster.sources.objects {
        let job = &source.value;
        // A snapshot lies inside its volume, and is deleted with it.
        if group_and_kind(job) != RECURRING_JOB || !job.text("spec.task").starts_with("backup") {
            continue;
        }
        for (_, claim) in subjects.all_claims() {
            let mut volumes = cluster.of_type(("longhorn.io", "Volume"));
            let volume = volumes.find(|volume| volume.text("metadata.name") == claim.object.text("spec.volumeName"));
            let mut backup = read_job(job);
            match selects(job, claim.object, volume, objects) {
                Some(false) => continue,
                Some(true) if claim.is_whole => apply_status(&mut backup, volume, objects),
                Some(true) => backup.doubt("", "if the other volumes are saved too, set its `maxAge` in an overlay"),
                None if has_other_driver(claim, objects, draft) => continue,
                None => backup.doubt(
                    "",
                    "add the PVC and its StorageClass, which show whether this job selects it",
                ),
            }
            // The job lies in Longhorn's namespace, where a look-up by name would miss it.
            for origin in backup.origins.values_mut().chain([&mut backup.object]) {
                *origin = origin.clone().at(source.span);
            }
            found.backups.push((claim.subject.clone(), backup));
        }
    }
}

fn read_job(job: &Value) -> FoundBackup {
    let origin = Origin::new(RECURRING_JOB.1, job.text("metadata.name"), "");
    let mut backup = FoundBackup::scheduled(origin, job.text("spec.cron"));
    backup.advise("maxAge", "spec.cron", "run the backup more often");
    backup.advise("retention", "spec.retain", "keep more backups");
    backup.spec.unlocated = true;
    // Right after a run, 7 daily backups reach back 6 days.
    if let Some((count, gap)) = job
        .at("spec.retain")
        .literal()
        .parse::<u16>()
        .ok()
        .zip(backup.spec.max_age)
    {
        backup.spec.retention = Some(Duration::from_secs(u64::from(count.saturating_sub(1)) * gap.secs()));
    }
    backup
}

fn apply_status(backup: &mut FoundBackup, volume: Option<&Value>, objects: &NamespaceObjects<'_>) {
    const ADVICE: &str = "check Longhorn's backup target, and the logs of the job";
    match volume
        .and_then(|volume| volume.at("status.lastBackupAt").as_str())
        .map(timestamp_seconds)
    {
        Some(Some(at)) => backup.record_success(at, objects, ADVICE),
        Some(None) => backup.reject("it has never saved this volume", "status", ADVICE),
        None => backup
            .assumptions
            .push("Longhorn has a working backup target".to_owned()),
    }
}

/// `None` if the sources do not show the driver of the claim's class.
fn has_longhorn_class(claim: &Value, objects: &NamespaceObjects<'_>) -> Option<bool> {
    let name = class_name(objects, claim);
    match objects.find("StorageClass", name)["provisioner"].as_str() {
        Some(provisioner) => Some(provisioner == "driver.longhorn.io"),
        // Longhorn creates this class itself, so no manifest has it.
        None if name == "longhorn" => Some(true),
        None if names_local_provisioner(name) => Some(false),
        None => None,
    }
}

/// Whether the volume is known to be another driver's, so that Longhorn cannot save it.
pub(super) fn has_other_driver(claim: &DataClaim<'_>, objects: &NamespaceObjects<'_>, draft: &Draft<'_>) -> bool {
    let is_other = |claim: &Value| has_longhorn_class(claim, objects) == Some(false);
    if !claim.object.is_null() {
        return is_other(claim.object);
    }
    let BackupSubject::Store(at) = claim.subject else {
        return false;
    };
    let classes = &draft.stores[at].storage_classes;
    !classes.is_empty()
        && classes
            .iter()
            .all(|class| is_other(&json!({"spec": {"storageClassName": class}})))
}

/// `None` if the sources do not show whether Longhorn holds the volume.
fn selects(job: &Value, claim: &Value, volume: Option<&Value>, objects: &NamespaceObjects<'_>) -> Option<bool> {
    if claim.is_null() {
        return None;
    }
    if volume.is_none() && !has_longhorn_class(claim, objects)? {
        return Some(false);
    }

    let class = objects.find("StorageClass", class_name(objects, claim));
    let has_own_labels = claim.at("metadata.labels")[SOURCE_LABEL] == "enabled";
    let labelled = volume.or(has_own_labels.then_some(claim));
    let mut labels = labelled.map_or_else(|| class_labels(class), job_labels);
    if labels.is_empty() {
        labels.push(format!("{GROUP_LABEL}default"));
    }

    let groups = job.at("spec.groups").items().iter();
    let mut wanted = Vec::from_iter(groups.map(|group| format!("{GROUP_LABEL}{}", group.text(""))));
    wanted.push(format!("{JOB_LABEL}{}", job.text("metadata.name")));
    Some(wanted.iter().any(|label| labels.contains(label)))
}

fn job_labels(object: &Value) -> Vec<String> {
    let labels = object.at("metadata.labels").entries();
    labels
        .filter(|(key, value)| *key != SOURCE_LABEL && *value == "enabled")
        .filter(|(key, _)| key.starts_with(JOB_LABEL) || key.starts_with(GROUP_LABEL))
        .map(|(key, _)| key.to_owned())
        .collect()
}

/// The labels that a StorageClass gives to a new volume.
fn class_labels(class: &Value) -> Vec<String> {
    let selector: Value = serde_json::from_str(class.text("parameters.recurringJobSelector")).unwrap_or_default();
    let mut labels = Vec::new();
    for entry in selector.items() {
        let prefix = if entry["isGroup"] == true {
            GROUP_LABEL
        } else {
            JOB_LABEL
        };
        labels.push(format!("{prefix}{}", entry.text("name")));
    }
    labels
}
