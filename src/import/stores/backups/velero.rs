//! Finds the stores and claims whose data a Schedule of Velero saves.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::found::{BackupFindings, BackupSubject, FoundBackup};
use crate::blueprint::raw::declared_stores::MemberVolume;
use crate::blueprint::raw::volume_claims::VolumeScope;
use crate::blueprint::units::Duration;
use crate::import::draft::Draft;
use crate::import::naming::is_name;
use crate::import::objects::{NamespaceObjects, str_or_empty};
use crate::import::origins::Origin;
use crate::import::places::describe_claim;
use crate::import::stores::charts::server::StoreServer;
use crate::import::stores::lasting_volumes::{LastingVolume, lasting_volumes};
use crate::import::stores::object_store::locate_endpoint;
use crate::import::workload::ImportedWorkload;
use crate::knowledge::quantities::go_duration;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::containers::is_on;
use crate::scan::objects::text_at;
use crate::scan::stores::velero::{
    EXCLUDED, VeleroDataGap, VeleroSchedule, saved_volumes, started_at, velero_schedules,
};

/// Velero's default `ttl`.
const DEFAULT_TTL: &str = "720h";
const RESOURCE_POLICY: &str = "spec.template.resourcePolicy";
const FILE_COPIES: &str = "spec.template.defaultVolumesToFsBackup";

/// A volume as Velero sees it.
struct VeleroVolume<'a> {
    name: &'a str,
    /// The metadata of the pod that mounts it.
    pod: Value,
    claim: &'a Value,
}

/// The way in which a Schedule treats a volume, the worst first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum VolumeCoverage {
    Unselected,
    NoData,
    /// The server may copy files by default.
    Unknown,
    Snapshot,
    /// A snapshot whose data goes to the storage location.
    MovedSnapshot,
    FileCopy,
}

struct ScheduleReader<'a> {
    objects: &'a NamespaceObjects<'a>,
    schedule: &'a VeleroSchedule<'a>,
}

fn mounted_by<'a>(objects: &NamespaceObjects<'_>, by: &ImportedWorkload, it: &LastingVolume<'a>) -> VeleroVolume<'a> {
    let object = objects.find(&by.kind, &by.name);
    let pod = object["spec"].get("template").unwrap_or(object)["metadata"].clone();
    VeleroVolume {
        name: it.name,
        pod,
        claim: it.claim,
    }
}

/// Each store and claim, with the volumes that a backup of it must hold.
fn list_subjects<'a>(
    objects: &NamespaceObjects<'a>,
    draft: &'a Draft<'_>,
) -> Vec<(BackupSubject, Vec<VeleroVolume<'a>>)> {
    let mut all = Vec::new();
    let claims = Vec::from_iter(objects.of_kind("PersistentVolumeClaim").map(|(_, claim)| claim));
    for (at, store) in draft
        .stores
        .iter()
        .enumerate()
        .filter(|(_, store)| store.spec.volume != Some(MemberVolume::Pod))
    {
        // A replica has all the data only if the store replicates.
        let members = store
            .spec
            .services
            .iter()
            .take(if store.spec.replicates() { usize::MAX } else { 1 });
        for (name, workload) in members.filter_map(|name| draft.services.get_key_value(name.as_str())) {
            let Some(server) = StoreServer::find(objects, name, workload) else {
                continue;
            };
            let volumes = server.data_volumes();
            if volumes.iter().all(|volume| volume.key.is_some()) {
                all.push((
                    BackupSubject::Store(at),
                    volumes
                        .iter()
                        .map(|volume| mounted_by(objects, workload, volume))
                        .collect(),
                ));
            }
        }
        if store.spec.services.is_empty() && !store.pod_labels.is_empty() {
            let claim = claims
                .iter()
                .copied()
                .find(|claim| store.has_labels_of(claim))
                .unwrap_or(&Value::Null);
            let volume = VeleroVolume {
                name: "",
                pod: json!({"labels": store.pod_labels}),
                claim,
            };
            all.push((BackupSubject::Store(at), vec![volume]));
        }
    }
    let members: BTreeSet<&str> = draft
        .stores
        .iter()
        .flat_map(|store| &store.spec.services)
        .map(|name| name.as_str())
        .collect();
    for (name, workload) in draft.services.iter().filter(|(name, _)| !members.contains(**name)) {
        for volume in lasting_volumes(objects, name, workload) {
            let mut seen = mounted_by(objects, workload, &volume);
            // Velero reaches a volume only through a running pod.
            if workload.fields.contains_key("job") {
                seen.pod = Value::Null;
            }
            all.extend(volume.key.map(|key| (BackupSubject::Claim(key), vec![seen])));
        }
    }
    all
}

pub(super) fn read_schedules(objects: &NamespaceObjects<'_>, draft: &Draft<'_>, found: &mut BackupFindings) {
    let subjects = std::cell::LazyCell::new(|| list_subjects(objects, draft));
    for schedule in velero_schedules(objects.files)
        .iter()
        .filter(|schedule| schedule.covers(objects.namespace))
    {
        let has_policy = schedule.object.node.at(RESOURCE_POLICY).is_set();
        if has_policy {
            let name = schedule.object.name();
            found.unread.insert(format!(
                "Schedule {name} is not counted as a backup: its resourcePolicy was not read"
            ));
        }
        let reader = ScheduleReader { objects, schedule };
        let common = reader.read_backup(draft);
        let region = draft.region.as_str();
        for (subject, volumes) in subjects.iter() {
            let mut backup = common.clone();
            match volumes.iter().map(|volume| reader.coverage(volume)).min() {
                None | Some(VolumeCoverage::Unselected) => continue,
                // The policy overrides the other settings: it may skip a volume, or save one that they leave out.
                Some(_) if has_policy => backup.doubt(
                    RESOURCE_POLICY,
                    "if this policy does not skip the volume, set the backup's `maxAge` in an overlay",
                ),
                Some(VolumeCoverage::NoData) => backup.reject(
                    "it saves the objects, but not the data of this volume",
                    FILE_COPIES,
                    "set this field to true, and exclude neither the pod nor its volume",
                ),
                Some(VolumeCoverage::Unknown) => {
                    backup.doubt(
                        FILE_COPIES,
                        "set this field to true, or add Velero's Backups, which show the server's default",
                    );
                }
                Some(VolumeCoverage::Snapshot) => {
                    reader.place_snapshots(&mut backup, region);
                    reader.apply_runs(&mut backup, true);
                }
                Some(coverage) => reader.apply_runs(&mut backup, coverage == VolumeCoverage::MovedSnapshot),
            }
            found.backups.push((subject.clone(), backup));
        }
    }
}

impl ScheduleReader<'_> {
    fn read_backup(&self, draft: &Draft<'_>) -> FoundBackup {
        let schedule = self.schedule;
        let time = schedule.schedule.map_or("", |cron| cron.value);
        let mut backup = FoundBackup::scheduled(Origin::new("Schedule", schedule.object.name(), ""), time);
        let ttl = schedule
            .setting("ttl")
            .filter(|ttl| !matches!(*ttl, "" | "0s"))
            .unwrap_or(DEFAULT_TTL);
        backup.spec.retention = go_duration(ttl).map(|ttl| Duration::from_secs(ttl.as_secs()));
        backup.advise("retention", "spec.template.ttl", "raise it");
        let location = |path: &[&str]| text_at(schedule.location?.node, path);
        // Other object stores than S3 take any word as their region.
        match location(&["spec", "config", "s3Url"]) {
            Some(url) => locate_endpoint(self.objects, draft, url, &mut backup.spec),
            None => {
                backup.spec.region = location(&["spec", "config", "region"])
                    .filter(|region| is_name(region))
                    .map(Into::into)
            }
        }
        if schedule.paused.is_some() {
            backup.reject("its Schedule is paused", "spec.paused", "set it to false");
        }
        if let Some(days) = schedule.ttl_in_days() {
            let advice = format!("set it to `{}h`", u32::from(days) * 24);
            backup.reject("Velero cannot read a `ttl` in days", "spec.template.ttl", &advice);
        }
        if schedule.read_only.is_some() || location(&["status", "phase"]) == Some("Unavailable") {
            let advice = "name a location that is available and not ReadOnly";
            backup.reject(
                "its storage location accepts no backups",
                "spec.template.storageLocation",
                advice,
            );
        }
        if let Some(gap) = schedule.data_gap.filter(|gap| gap.value != VeleroDataGap::Method) {
            let field = format!("spec.template.{}", gap.field);
            backup.reject(
                "it saves no volume data",
                &field,
                "include pods, PVCs and their volumes",
            );
        }
        if backup.spec.retention.is_some_and(|ttl| Some(ttl) < backup.spec.max_age) {
            backup.reject(
                "each backup expires before the next one",
                "spec.template.ttl",
                "raise it",
            );
        }
        if schedule.object.node.text("status.phase") == "FailedValidation" {
            backup.reject(
                "Velero refuses its Schedule",
                "status",
                "find out why with `velero schedule describe`",
            );
        }
        backup
    }

    fn place_snapshots(&self, backup: &mut FoundBackup, home: &str) {
        let may_move = self.schedule.setting("snapshotMoveData").is_none() || self.schedule.copies_files().is_none();
        let stays = !may_move || backup.spec.in_cluster || backup.spec.region.as_deref() == Some(home);
        backup.spec.region = stays.then(|| home.to_owned());
        backup.spec.isolated = (!may_move).then_some(false);
        for key in ["region", "isolated"] {
            let advice = "set this field to true, with a locked storage location in another region";
            backup.advise(key, "spec.template.snapshotMoveData", advice);
        }
        if self.schedule.runs.is_empty() {
            backup.assumptions.push(format!(
                "Velero has a plugin that takes the snapshots of {}",
                backup.object.name
            ));
        }
    }

    /// The newest run that saved the volumes tells the age of the copy.
    fn apply_runs(&self, backup: &mut FoundBackup, by_snapshot: bool) {
        const ADVICE: &str = "find out with `velero backup describe --details` why its latest runs miss volumes";
        let runs = &self.schedule.runs;
        let Some(newest) = runs.first() else {
            let schedule = self.schedule.object.node;
            // Only an object from a cluster has a status to go by.
            let has_status = schedule.at("metadata.uid").is_set() && schedule.at("status").is_set();
            if self.objects.cluster.unlisted.contains(&("velero.io", "Backup")) {
                backup.doubt("status", "ask for the `list` permission on backups.velero.io");
            } else if has_status && schedule.at("status.lastBackup").is_set() {
                backup.doubt("status", "add a finished Backup of this Schedule to the sources");
            } else if has_status {
                let advice = "run it once with `velero backup create --from-schedule`";
                backup.reject("it has not run yet", "status", advice);
            }
            return;
        };
        let Some(best) = runs.iter().find(|run| saved_volumes(run, by_snapshot) != Some(false)) else {
            return backup.reject("none of its backups has saved the volumes", "status", ADVICE);
        };
        if saved_volumes(best, by_snapshot).is_none() {
            return backup.doubt("status", ADVICE);
        }
        if best.text("status.phase") != "Completed" {
            let name = best.text("metadata.name");
            backup.assumptions.push(format!(
                "the errors of the Backup {name} concern no volume: it has all its snapshots"
            ));
        }
        let Some((saved, gap)) = started_at(best).zip(backup.spec.max_age) else {
            return;
        };
        let next_run = started_at(newest).unwrap_or(saved) + gap.secs();
        let age = Duration::from_secs(next_run - saved);
        backup.record_success(saved, self.objects, ADVICE);
        if Some(age) > backup.spec.max_age {
            backup.spec.max_age = Some(age);
            backup.advise("maxAge", "status", ADVICE);
        }
    }

    fn coverage(&self, volume: &VeleroVolume<'_>) -> VolumeCoverage {
        let schedule = self.schedule;
        let claim = &volume.claim["metadata"];
        let bound = self
            .objects
            .find("PersistentVolume", str_or_empty(&volume.claim["spec"]["volumeName"]));
        // A pod brings its claims into the backup, whatever their labels are.
        let has_pod = !volume.pod.is_null() && schedule.selects(&volume.pod["labels"]);
        let is_excluded = [claim, &bound["metadata"]]
            .iter()
            .any(|metadata| metadata["labels"][EXCLUDED] == "true");
        if is_excluded || !(has_pod || claim.is_object() && schedule.selects(&claim["labels"])) {
            return VolumeCoverage::Unselected;
        }
        let is_listed = |key: &str| {
            volume.pod["annotations"][key]
                .as_str()
                .is_some_and(|all| all.split(',').any(|name| name == volume.name))
        };
        let may_copy =
            has_pod && bound["spec"]["hostPath"].is_null() && !is_listed("backup.velero.io/backup-volumes-excludes");
        if may_copy && (schedule.copies_files() == Some(true) || is_listed("backup.velero.io/backup-volumes")) {
            return VolumeCoverage::FileCopy;
        }
        let place = describe_claim(self.objects, volume.claim);
        let is_off = |key| {
            schedule
                .object
                .node
                .at("spec.template")
                .child(key)
                .string()
                .is_some_and(|word| !is_on(word))
        };
        let has_no_snapshots = is_off("snapshotVolumes")
            || is_off("includeClusterResources")
            || ["hostPath", "local", "nfs"]
                .iter()
                .any(|source| bound["spec"][source].is_object());
        // The snapshot of a node's disk stays on that disk.
        let is_on_node = place.scope.or(place.assumed_scope) == Some(VolumeScope::Node);
        let moves_data = schedule.setting("snapshotMoveData").is_some_and(is_on);
        if !has_no_snapshots && moves_data {
            VolumeCoverage::MovedSnapshot
        } else if !has_no_snapshots && !is_on_node {
            VolumeCoverage::Snapshot
        } else if may_copy && schedule.copies_files().is_none() {
            VolumeCoverage::Unknown
        } else {
            VolumeCoverage::NoData
        }
    }
}
