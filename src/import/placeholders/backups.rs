//! Makes the age or the location of a backup unknown if a placeholder decides it.

use serde_json::Value;

use super::fields::{UnknownField, find_unknown_fields};
use crate::blueprint::raw::declared_stores::DeclaredBackup;
use crate::document::Path;
use crate::import::draft::Draft;
use crate::import::kinds::{group_and_kind, is_listed_store, is_operated};
use crate::import::objects::NamespaceObjects;
use crate::import::origins::Origins;
use crate::knowledge::catalog::catalog;
use crate::kubernetes::tree::ObjectTree;
use crate::path;
use crate::state::running::RunningSources;
use crate::state::running::unread::UnreadPart;

/// Parts of the keys that decide whether a backup is made and kept.
const EXISTENCE: &[&str] = &[
    "schedule",
    "cron",
    "suspend",
    "pause",
    "enable",
    "method",
    "archiver",
    "archive_",
    "retention",
    "retain",
    "ttl",
    "exclude",
    "snapshotvolumes",
    "fsbackup",
];
const LOCATION: &[&str] = &[
    "bucket",
    "destination",
    "endpoint",
    "region",
    "url",
    "location",
    "objectname",
];
const SUBJECT: &[&str] = &[
    "cluster",
    "pvc",
    "claim",
    "includednamespaces",
    "includedresources",
    "labelselector",
    "dbref",
];

/// A backup whose subject is unknown matches nothing, although it may save anything within its tool's reach.
pub(in crate::import) fn list_untargeted_backups(sources: &RunningSources) -> Vec<UnreadPart> {
    let mut parts = Vec::new();
    for source in &sources.objects {
        let Some(built) = sources.built.get(&source.span.file) else {
            continue;
        };
        let object = &source.value;
        let (group, kind) = group_and_kind(object);
        let is_backup = ["Schedule", "ScheduledBackup"].contains(&kind)
            || catalog().backup_kinds().any(|listed| listed == (group, kind));
        if is_backup
            && !is_listed_store(object)
            && find_unknown_fields(&object["spec"])
                .iter()
                .any(|field| field.lies_in(SUBJECT))
        {
            parts.push(UnreadPart {
                kind: kind.to_owned(),
                name: object.text("metadata.name").to_owned(),
                namespace: object.at("metadata.namespace").as_str().map(str::to_owned),
                sources: vec![if group == "velero.io" { "velero" } else { "backup" }.to_owned()],
                position: Some((built.trace)(source.span)),
                ..UnreadPart::default()
            });
        }
    }
    parts
}

/// The objects that configure the backup at a path.
fn find_makers<'a>(objects: &NamespaceObjects<'a>, origins: &Origins, at: &Path) -> Vec<&'a Value> {
    let mut makers = Vec::new();
    for origin in origins.below(at) {
        let local = objects.find(&origin.kind, &origin.name);
        if local.is_set() {
            makers.push(local);
        } else {
            // Velero and Longhorn act from a namespace of their own.
            let foreign = objects.cluster.of_kind(&origin.kind);
            makers.extend(foreign.filter(|object| object.text("metadata.name") == origin.name));
        }

        // An archive needs its base backups, and a Schedule needs its location. No origin names those objects.
        if origin.kind == "Cluster" {
            let schedules = objects.of_kind("ScheduledBackup").map(|(_, schedule)| schedule);
            makers.extend(schedules.filter(|schedule| schedule.text("spec.cluster.name") == origin.name));
        } else if origin.kind == "Schedule" {
            makers.extend(objects.cluster.of_kind("BackupStorageLocation"));
        }
    }
    makers
}

/// The object of a datastore has many fields that have nothing to do with its backups.
fn is_backup_field(field: &UnknownField<'_>) -> bool {
    let is_backup_kind = ["ScheduledBackup", "ObjectStore"].contains(&field.object.text("kind"));
    let is_store = !is_backup_kind && (is_operated(field.object) || is_listed_store(field.object));
    field.concerns_backups() || !is_store && !field.lies_in(&["metadata"])
}

fn doubt_backup(objects: &NamespaceObjects<'_>, origins: &mut Origins, at: &Path, backup: &mut DeclaredBackup) {
    let makers = find_makers(objects, origins, at);
    let fields = Vec::from_iter(makers.into_iter().flat_map(find_unknown_fields).filter(is_backup_field));

    // A fault in a known field stays, such as a schedule that is suspended.
    let fault = origins
        .get(&at.key("unusable"))
        .map(|origin| origin.field.to_lowercase());
    let faulty_key = fault.as_deref().and_then(|field| field.rsplit('.').next());
    let cause = faulty_key.and_then(|key| fields.iter().find(|field| !key.is_empty() && field.is_called(&[key])));
    if cause.is_some() {
        backup.unusable = None;
    }

    if let Some(field) = cause.or_else(|| fields.iter().find(|field| field.lies_in(EXISTENCE))) {
        backup.max_age = None;
        backup.archive_timeout = None;
        backup.base_interval = None;
        backup.retention = None;
        backup.point_in_time = false;
        origins.add(at.key("maxAge"), field.origin());
    }
    let has_volume = backup.in_cluster || backup.claim.is_some();
    if let Some(field) = fields.iter().find(|field| !has_volume && field.is_called(LOCATION)) {
        backup.region = None;
        backup.unlocated = true;
        origins.add(at.key("region"), field.origin());
    }
}

pub(super) fn mark_backups(objects: &NamespaceObjects<'_>, draft: &mut Draft<'_>) {
    for store in &mut draft.stores {
        for (name, backup) in &mut store.spec.backups {
            doubt_backup(
                objects,
                &mut draft.origins,
                &path!["stores", store.name, "backups", name],
                backup,
            );
        }
    }

    for (name, claim) in &mut draft.claims {
        let Some(backup) = &mut claim.backup else { continue };
        let mut doubted = DeclaredBackup {
            max_age: backup.max_age,
            region: backup.region.take(),
            ..DeclaredBackup::default()
        };
        doubt_backup(
            objects,
            &mut draft.origins,
            &path!["claims", name, "backup"],
            &mut doubted,
        );
        backup.max_age = doubted.max_age;
        backup.region = doubted.region;
        backup.unlocated |= doubted.unlocated;
    }
}
