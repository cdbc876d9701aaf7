//! Finds the stores and claims whose data a Schedule of Velero saves.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::found::{BackupFindings, BackupSubject, FoundBackup};
use crate::blueprint::declared_stores::MemberVolume;
use crate::blueprint::units::Duration;
use crate::blueprint::volume_claims::VolumeScope;
use crate::import::draft::Draft;
use crate::import::naming::is_name;
use crate::import::objects::{NamespaceObjects, array_or_empty, str_or_empty};
use crate::import::origins::Origin;
use crate::import::places::describe_claim;
use crate::import::regions::primary_region;
use crate::import::stores::charts::server::StoreServer;
use crate::import::stores::lasting_volumes::{LastingVolume, lasting_volumes};
use crate::import::stores::object_store::locate_endpoint;
use crate::import::workload::ImportedWorkload;
use crate::knowledge::quantities::go_duration;
use crate::kubernetes::selector::selects_labels;
use crate::scan::objects::text_at;
use crate::scan::stores::velero::{VeleroDataGap, VeleroSchedule, velero_schedules};

/// Velero's default `ttl`.
const DEFAULT_TTL: &str = "720h";
const EXCLUDED: &str = "velero.io/exclude-from-backup";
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
    Snapshot,
    /// The data goes to the storage location.
    Upload,
}

struct ScheduleReader<'a> {
    objects: &'a NamespaceObjects<'a>,
    schedule: &'a VeleroSchedule<'a>,
    object: &'a Value,
}

fn mounted_by<'a>(objects: &NamespaceObjects<'_>, by: &ImportedWorkload, it: &LastingVolume<'a>) -> VeleroVolume<'a> {
    let object = objects.find(&by.kind, &by.name);
    let pod = object["spec"].get("template").unwrap_or(object)["metadata"].clone();
    VeleroVolume { name: it.name, pod, claim: it.claim }
}

/// Each store and claim, with the volumes that a backup of it must hold.
fn list_subjects<'a>(
    objects: &NamespaceObjects<'a>,
    draft: &'a Draft<'_>,
) -> Vec<(BackupSubject, Vec<VeleroVolume<'a>>)> {
    let mut all = Vec::new();
    let claims = Vec::from_iter(objects.of_kind("PersistentVolumeClaim").map(|(_, claim)| claim));
    for (at, store) in draft.stores.iter().enumerate().filter(|(_, it)| it.spec.volume != Some(MemberVolume::Pod)) {
        // A replica has all the data only if the store replicates.
        let members = store.spec.services.iter().take(if store.spec.replicates() { usize::MAX } else { 1 });
        for (name, workload) in members.filter_map(|name| draft.services.get_key_value(name.as_str())) {
            let Some(server) = StoreServer::find(objects, name, workload) else { continue };
            let volumes = server.data_volumes();
            if volumes.iter().all(|volume| volume.key.is_some()) {
                all.push((
                    BackupSubject::Store(at),
                    volumes.iter().map(|it| mounted_by(objects, workload, it)).collect(),
                ));
            }
        }
        if store.spec.services.is_empty() && !store.pod_labels.is_empty() {
            let is_own =
                |it: &&Value| store.pod_labels.iter().all(|(key, value)| it["metadata"]["labels"][key] == *value);
            let claim = claims.iter().copied().find(is_own).unwrap_or(&Value::Null);
            let volume = VeleroVolume { name: "", pod: json!({"labels": store.pod_labels}), claim };
            all.push((BackupSubject::Store(at), vec![volume]));
        }
    }
    let members: BTreeSet<&str> =
        draft.stores.iter().flat_map(|store| &store.spec.services).map(|name| name.as_str()).collect();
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
    let all = objects.all.values().chain(&objects.elsewhere).copied();
    let of_velero = Vec::from_iter(all.filter(|it| str_or_empty(&it["apiVersion"]).starts_with("velero.io/")));
    let subjects = std::cell::LazyCell::new(|| list_subjects(objects, draft));
    for schedule in velero_schedules(objects.files).iter().filter(|it| it.covers(objects.namespace)) {
        let name = schedule.object.name();
        let is_own = |it: &&Value| it["kind"] == "Schedule" && it["metadata"]["name"] == name;
        let Some(object) = of_velero.iter().copied().rfind(is_own) else { continue };
        if object["spec"]["template"]["resourcePolicy"].is_object() {
            found.unread.insert(format!("Schedule {name} is not counted as a backup: its resourcePolicy was not read"));
            continue;
        }
        let reader = ScheduleReader { objects, schedule, object };
        let common = reader.read_backup(draft, &of_velero);
        let region = primary_region(objects, draft);
        for (subject, volumes) in subjects.iter() {
            let mut backup = common.clone();
            match volumes.iter().map(|volume| reader.coverage(volume)).min() {
                None | Some(VolumeCoverage::Unselected) => continue,
                Some(VolumeCoverage::NoData) => backup.reject(
                    "it saves the objects, but not the data of this volume",
                    FILE_COPIES,
                    "set it to true, and exclude neither the pod nor its volume",
                ),
                Some(VolumeCoverage::Snapshot) => {
                    (backup.spec.region, backup.spec.isolated) = (Some(region.to_owned()), Some(false));
                    for key in ["region", "isolated"] {
                        let advice = "set it to true, with a locked storage location in another region";
                        backup.advise(key, "spec.template.snapshotMoveData", advice);
                    }
                    backup.assumptions.push(format!("Velero has a plugin that takes the snapshots of {name}"));
                }
                Some(VolumeCoverage::Upload) => {}
            }
            found.backups.push((subject.clone(), backup));
        }
    }
}

impl ScheduleReader<'_> {
    fn read_backup(&self, draft: &Draft<'_>, of_velero: &[&Value]) -> FoundBackup {
        let (schedule, name) = (self.schedule, self.schedule.object.name());
        let time = schedule.schedule.map_or("", |it| it.value);
        let mut backup = FoundBackup::scheduled(Origin::new("Schedule", name, ""), time);
        let ttl = schedule.ttl.map(|it| it.value).filter(|ttl| *ttl != "0s").unwrap_or(DEFAULT_TTL);
        backup.spec.retention = go_duration(ttl).map(|ttl| Duration::from_secs(ttl.as_secs()));
        backup.advise("retention", "spec.template.ttl", "raise it");
        let location = |path: &[&str]| text_at(schedule.location?.node, path);
        // Other object stores than S3 take any word as their region.
        match location(&["spec", "config", "s3Url"]) {
            Some(url) => locate_endpoint(self.objects, draft, url, &mut backup.spec),
            None => {
                backup.spec.region = location(&["spec", "config", "region"]).filter(|it| is_name(it)).map(Into::into)
            }
        }
        if schedule.paused.is_some() {
            backup.reject("its Schedule is paused", "spec.paused", "set it to false");
        }
        if schedule.read_only.is_some() || location(&["status", "phase"]) == Some("Unavailable") {
            let advice = "name a location that is available and not ReadOnly";
            backup.reject("its storage location accepts no backups", "spec.template.storageLocation", advice);
        }
        if let Some(gap) = schedule.data_gap.filter(|gap| gap.value != VeleroDataGap::Method) {
            let field = format!("spec.template.{}", gap.field);
            backup.reject("it saves no volume data", &field, "include pods, claims and their volumes");
        }
        if backup.spec.retention.is_some_and(|ttl| Some(ttl) < backup.spec.max_age) {
            backup.reject("each backup expires before the next one", "spec.template.ttl", "raise it");
        }
        let runs = of_velero.iter().filter(|it| it["metadata"]["labels"]["velero.io/schedule-name"] == name);
        let phases = Vec::from_iter(runs.chain([&self.object]).map(|it| str_or_empty(&it["status"]["phase"])));
        if phases.iter().any(|phase| phase.contains("Failed")) && !phases.contains(&"Completed") {
            backup.reject("none of its backups has completed", "status", "find out why with `velero backup describe`");
        }
        backup
    }

    fn selects(&self, metadata: &Value) -> bool {
        let template = &self.object["spec"]["template"];
        let all = array_or_empty(&template["orLabelSelectors"]).iter().chain([&template["labelSelector"]]);
        let mut all = all.filter(|selector| selector.as_object().is_some_and(|it| !it.is_empty())).peekable();
        metadata["labels"][EXCLUDED] != "true"
            && (all.peek().is_none() || all.any(|selector| selects_labels(selector, &metadata["labels"])))
    }

    fn coverage(&self, volume: &VeleroVolume<'_>) -> VolumeCoverage {
        let (template, claim) = (&self.object["spec"]["template"], &volume.claim["metadata"]);
        let bound = self.objects.find("PersistentVolume", str_or_empty(&volume.claim["spec"]["volumeName"]));
        // A pod brings its claims into the backup, whatever their labels are.
        let has_pod = !volume.pod.is_null() && self.selects(&volume.pod);
        let is_excluded = [claim, &bound["metadata"]].iter().any(|it| it["labels"][EXCLUDED] == "true");
        if is_excluded || !(has_pod || claim.is_object() && self.selects(claim)) {
            return VolumeCoverage::Unselected;
        }
        let is_listed = |key: &str| {
            volume.pod["annotations"][key].as_str().is_some_and(|all| all.split(',').any(|it| it == volume.name))
        };
        let copies_files =
            match template["defaultVolumesToFsBackup"] == true || template["defaultVolumesToRestic"] == true {
                true => !is_listed("backup.velero.io/backup-volumes-excludes"),
                false => is_listed("backup.velero.io/backup-volumes"),
            };
        if has_pod && copies_files && bound["spec"]["hostPath"].is_null() {
            return VolumeCoverage::Upload;
        }
        let place = describe_claim(self.objects, volume.claim);
        let has_no_snapshots = template["snapshotVolumes"] == false
            || template["includeClusterResources"] == false
            || ["hostPath", "local", "nfs"].iter().any(|source| bound["spec"][source].is_object());
        // The snapshot of a node's disk stays on that disk.
        let is_on_node = place.scope.or(place.assumed_scope) == Some(VolumeScope::Node);
        match template["snapshotMoveData"] == true {
            true if !has_no_snapshots => VolumeCoverage::Upload,
            false if !has_no_snapshots && !is_on_node => VolumeCoverage::Snapshot,
            _ => VolumeCoverage::NoData,
        }
    }
}
