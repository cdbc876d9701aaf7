//! Imports the backups that an operator takes. An archive counts only with a base backup to replay it on.

use std::collections::BTreeSet;

use serde_json::Value;

use super::ArchiveFaults;
use super::conversion::{StoreConversion, whole_days};
use super::object_store::locate_endpoint;
use crate::blueprint::raw::Name;
use crate::blueprint::raw::declared_stores::{DeclaredBackup, UNREAD_BACKUP};
use crate::blueprint::raw::doubts::Doubt;
use crate::blueprint::units::Duration;
use crate::import::draft::Draft;
use crate::import::naming::{is_name, unique_name};
use crate::import::objects::{NamespaceObjects, array_or_empty};
use crate::import::origins::Origin;
use crate::knowledge::date::timestamp_seconds;
use crate::knowledge::quantities::postgres_time;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::stores::model::{
    BackupForm, BackupRetention, BackupSite, DataStore, Stated, StoreBackup, StoreDuty, StoreRunner,
};

/// The retention of backups that never expire.
const UNLIMITED_DAYS: u32 = 3650;

/// The reason why a backup cannot be restored, and the field to change.
type BackupFault = (String, Origin);

/// The Clusters of CloudNativePG of which the sources show a completed backup.
pub(super) fn find_backed_up<'a>(objects: &NamespaceObjects<'a>) -> BTreeSet<&'a str> {
    let has_point = |status: &Value| status["firstRecoverabilityPoint"].is_string();
    let backups = objects
        .of_kind("Backup")
        .filter(|(_, backup)| backup["status"]["phase"] == "completed");
    let windows = objects
        .of_kind("ObjectStore")
        .filter_map(|(_, it)| it["status"]["serverRecoveryWindow"].as_object());
    (backups.filter_map(|(_, backup)| backup["spec"]["cluster"]["name"].as_str()))
        .chain(
            windows
                .flatten()
                .filter(|(_, window)| has_point(window))
                .map(|(server, _)| server.as_str()),
        )
        .chain(
            objects
                .of_kind("Cluster")
                .filter(|(_, cluster)| has_point(&cluster["status"]))
                .map(|(name, _)| name),
        )
        .collect()
}

pub(super) fn add_backups(
    own: &mut StoreConversion<'_>,
    objects: &NamespaceObjects<'_>,
    draft: &Draft<'_>,
    faults: &ArchiveFaults<'_>,
    has_completed: bool,
) {
    let store = own.store;
    let status = &objects.find(store.object.map_or("", |object| object.kind()), store.name)["status"];
    for (at, site) in store.archives.iter().enumerate() {
        // A status that reports the archiving as working shows that the ObjectStore exists outside the sources.
        let missing = faults.missing_object_store(objects.namespace, store, site);
        if let Some(name) = missing.filter(|_| !has_condition(status, "ContinuousArchiving", "True")) {
            add_unresolved_archive(own, name);
            continue;
        }

        // Crunchy's operator takes one backup by itself (F-PG-202).
        let has_first = store.runner == StoreRunner::Crunchy && at == 0 && !is_false(status, "PGBackRestReplicaCreate");
        let mut fault = base_fault(own, site, status);
        let unscheduled = fault.take_if(|_| has_completed || has_first);
        if let Some((why, _)) = &unscheduled {
            own.assume(&format!(
                "a restore can replay the whole log since an old base backup, because {why}"
            ));
        }
        let fault = archiving_fault(own, site, status)
            .or_else(|| sharing_fault(own, site, faults))
            .or(fault);
        let name = add_archive(own, objects, draft, site, status, fault);
        if !has_completed
            && shows_no_backup(objects, store, status)
            && let Some(backup) = own.spec.backups.get_mut(name.as_str())
        {
            backup.doubts.push(Doubt::NoRun);
            let advice = "take a base backup, or add the completed Backup or the ObjectStore to the sources";
            let origin = own.origin("status").advice(advice);
            own.origins.push((format!("backups.{name}.doubts"), origin));
        }
        if let Some((_, origin)) = unscheduled
            && let Some(backup) = own.spec.backups.get_mut(name.as_str())
        {
            // A schedule whose last run failed still bounds the WAL, once it works again.
            backup.unscheduled = backup.base_interval.is_none() && !may_hide_schedule(objects, store.name, status);
            own.origins.push((format!("backups.{name}.unscheduled"), origin));
        }
    }
    if store.may_hide_archive {
        let origin = own
            .origin("")
            .advice("add its StatefulSet to the sources: it shows whether there is an archive");
        let path = insert_backup(own, UNREAD_BACKUP, DeclaredBackup::default(), origin.clone(), None);
        own.origins.push((format!("{path}.maxAge"), origin));
    }
    for scheduled in &store.backups {
        let name = match scheduled.method {
            BackupForm::Snapshot => "snapshots",
            BackupForm::Dump => "dumps",
            BackupForm::Base if store.archives.is_empty() => "base",
            BackupForm::Base | BackupForm::Incremental => continue,
        };
        let backup = DeclaredBackup {
            max_age: interval(store, scheduled),
            ..DeclaredBackup::default()
        };
        let origin = schedule_origin(own, scheduled, scheduled.schedule.map_or("", |at| at.field));
        let fault = schedule_fault(own, scheduled, status);
        let path = insert_backup(own, name, backup, origin.clone(), fault);
        own.origins.push((
            format!("{path}.maxAge"),
            origin.advice("run the backup more often, or turn on continuous archiving"),
        ));
    }
}

/// Whether a Cluster of CloudNativePG comes from a running cluster, and its status names no base backup.
fn shows_no_backup(objects: &NamespaceObjects<'_>, store: &DataStore<'_>, status: &Value) -> bool {
    let is_stored = store.object.is_some_and(|it| it.node.at("metadata.uid").is_set());
    let has_backup = has_condition(status, "LastBackupSucceeded", "True")
        || status["firstRecoverabilityPoint"].is_string()
        || last_base_backup(objects, store.name, status).is_some();
    store.runner == StoreRunner::CloudNativePg && is_stored && status.is_object() && !has_backup
}

/// Whether base backups may have a schedule that the sources lack, as in a dump of the Cluster alone.
fn may_hide_schedule(objects: &NamespaceObjects<'_>, name: &str, status: &Value) -> bool {
    // A weekly schedule, with a day for the backup itself.
    const RECENT_DAYS: u32 = 8;
    let age = last_base_backup(objects, name, status).map(|at| objects.cluster.time_since(at));
    let is_unlisted = objects
        .cluster
        .unlisted
        .iter()
        .any(|(_, kind)| *kind == "ScheduledBackup");
    is_unlisted || age.is_some_and(|age| age <= whole_days(RECENT_DAYS))
}

/// Returns the name of the new entry.
fn add_archive(
    own: &mut StoreConversion<'_>,
    objects: &NamespaceObjects<'_>,
    draft: &Draft<'_>,
    site: &BackupSite<'_>,
    status: &Value,
    fault: Option<BackupFault>,
) -> String {
    let store = own.store;
    let base = most_frequent_base(store, site);
    let mut backup = DeclaredBackup {
        point_in_time: true,
        archive_timeout: archive_delay(store),
        base_interval: base.map(|(_, gap)| gap),
        retention: kept_time(store, site),
        region: site.region.filter(|region| is_name(region)).map(str::to_owned),
        ..DeclaredBackup::default()
    };
    if let Some(endpoint) = site.endpoint {
        locate_endpoint(objects, draft, endpoint, &mut backup);
    } else if site.is_local {
        let claim = site.repository.map(|repository| format!("{}-{repository}", store.name));
        backup.claim = claim.filter(|claim| objects.find("PersistentVolumeClaim", claim).is_object());
        backup.in_cluster = backup.claim.is_none();
    }

    let mut origin = site_origin(own, site, site.repository.unwrap_or("")).at(site.span);
    origin.last_success = last_base_backup(objects, store.name, status).map(|at| objects.cluster.time_since(at));
    let is_local = backup.in_cluster || backup.claim.is_some();
    let path = insert_backup(own, site.repository.unwrap_or("archive"), backup, origin.clone(), fault);

    let timeout = own.origin(timeout_field(store));
    let shorten = "set `archive_timeout` 10 s below the RPO (a restore then fetches more WAL files, and may need more \
                   frequent base backups)";
    own.origins.push((
        format!("{path}.archiveTimeout"),
        timeout.clone().advice_on_value(shorten),
    ));
    // Without a readable timeout, the data loss is unknown for want of this field.
    own.origins.push((
        format!("{path}.maxAge"),
        timeout.advice("set `archive_timeout` 10 s below the RPO"),
    ));
    if let Some((scheduled, _)) = base {
        let field = scheduled.timing().map_or("", |at| at.field);
        let advice = "take base backups at shorter intervals, so that a restore fetches less WAL";
        let origin = schedule_origin(own, scheduled, field).advice_on_value(advice);
        own.origins.push((format!("{path}.baseInterval"), origin));
    }
    if is_local {
        for field in ["claim", "inCluster", "region", "isolated"] {
            let origin = origin.clone().advice("use a bucket outside the cluster");
            own.origins.push((format!("{path}.{field}"), origin));
        }
    }
    if let Some(at) = site.retention {
        let origin = site_origin(own, site, at.field)
            .at(at.span)
            .advice("keep the backups longer");
        own.origins.push((format!("{path}.retention"), origin));
    }
    path.trim_start_matches("backups.").to_owned()
}

/// Adds an archive of which it is unknown whether it exists. `name` is that of its ObjectStore.
fn add_unresolved_archive(own: &mut StoreConversion<'_>, name: Stated<&str>) {
    let advice = format!(
        "the sources have no ObjectStore `{}` in its namespace, so correct that name or add the object",
        name.value.escape_debug()
    );
    let origin = own.origin("spec.plugins").at(name.span).advice(advice);
    let path = insert_backup(own, "archive", DeclaredBackup::default(), origin.clone(), None);
    own.origins.push((format!("{path}.maxAge"), origin));
}

/// The end of the newest base backup that CloudNativePG or Crunchy's operator reports.
fn last_base_backup(objects: &NamespaceObjects<'_>, name: &str, status: &Value) -> Option<u64> {
    let windows = objects
        .of_kind("ObjectStore")
        .map(|(_, store)| &store["status"]["serverRecoveryWindow"][name]);
    let jobs = array_or_empty(&status["pgbackrest"]["scheduledBackups"])
        .iter()
        .map(|job| &job["completionTime"]);
    let times = windows
        .map(|window| &window["lastSuccessfulBackupTime"])
        .chain(jobs)
        .chain([&status["lastSuccessfulBackup"]]);
    times.filter_map(Value::as_str).filter_map(timestamp_seconds).max()
}

/// Returns the path of the new entry.
fn insert_backup(
    own: &mut StoreConversion<'_>,
    name: &str,
    mut backup: DeclaredBackup,
    origin: Origin,
    fault: Option<BackupFault>,
) -> String {
    let name = unique_name(name, |name| own.spec.backups.contains_key(name));
    let path = format!("backups.{name}");
    own.origins.push((path.clone(), origin));
    if let Some((why, origin)) = fault {
        backup.unusable = Some(why);
        own.origins.push((format!("{path}.unusable"), origin));
    }
    own.spec.backups.insert(Name::new(name), backup);
    path
}

fn site_origin(own: &StoreConversion<'_>, site: &BackupSite<'_>, field: &str) -> Origin {
    site.object_store
        .map_or_else(|| own.origin(field), |name| Origin::new("ObjectStore", name, field))
}

fn schedule_origin(own: &StoreConversion<'_>, backup: &StoreBackup<'_>, field: &str) -> Origin {
    backup.object.map_or_else(
        || own.origin(field).at(backup.span),
        |it| Origin::new(it.kind(), it.name(), field),
    )
}

fn has_condition(status: &Value, condition: &str, value: &str) -> bool {
    array_or_empty(&status["conditions"])
        .iter()
        .any(|it| it["type"] == condition && it["status"] == value)
}

fn is_false(status: &Value, condition: &str) -> bool {
    has_condition(status, condition, "False")
}

/// Of two clusters with one archive, one cannot archive or overwrites the WAL of the other.
fn sharing_fault(own: &StoreConversion<'_>, site: &BackupSite<'_>, faults: &ArchiveFaults<'_>) -> Option<BackupFault> {
    let other = faults.other_writer(own.store, site)?;
    let origin = site_origin(own, site, "")
        .at(site.span)
        .advice("give each cluster its own path or server name, and take a new backup");
    Some((format!("another cluster, {other}, writes to the same archive"), origin))
}

fn archiving_fault(own: &StoreConversion<'_>, site: &BackupSite<'_>, status: &Value) -> Option<BackupFault> {
    if let Some(at) = own
        .store
        .switch(StoreDuty::Archiving)
        .or_else(|| own.store.switch(StoreDuty::Backups))
    {
        let origin = own.origin(at.field).at(at.span).advice("remove this setting");
        return Some(("archiving is switched off".to_owned(), origin));
    }
    let mut repositories = array_or_empty(&status["pgbackrest"]["repos"]).iter();
    let lacks_stanza = repositories.any(|it| it["name"].as_str() == site.repository && it["stanzaCreated"] == false);
    (lacks_stanza || is_false(status, "ContinuousArchiving")).then(|| {
        let origin = own
            .origin("status.conditions")
            .advice("repair the archiving; the primary's log has the cause");
        ("its status shows that archiving fails".to_owned(), origin)
    })
}

fn schedule_fault(own: &StoreConversion<'_>, backup: &StoreBackup<'_>, status: &Value) -> Option<BackupFault> {
    let fault = |why: &str, field: &str, advice: &str| {
        Some((why.to_owned(), schedule_origin(own, backup, field).advice(advice)))
    };
    if let Some(at) = backup.suspended {
        fault("its schedule is suspended", at.field, "set it to false")
    } else if let Some(at) = backup.lacks {
        fault(
            &format!("its method needs {} in the Cluster", at.value),
            at.field,
            "name a method that the Cluster has",
        )
    } else if let Some(at) = backup.timing().filter(|at| at.value.longest_gap().is_none()) {
        fault("its schedule never fires", at.field, "schedule it for every day")
    } else if is_false(status, "LastBackupSucceeded") && !is_backing_up(status) {
        let origin = own
            .origin("status.conditions")
            .advice("repair the backup; the last Backup has the cause");
        Some(("its status shows that the last backup failed".to_owned(), origin))
    } else {
        None
    }
}

/// CloudNativePG's condition is also false while a backup runs.
fn is_backing_up(status: &Value) -> bool {
    array_or_empty(&status["conditions"])
        .iter()
        .any(|condition| condition["reason"] == "BackupStarted")
}

/// The backups on which the log in a site can be replayed.
fn base_backups<'s>(store: &'s DataStore<'s>, site: &BackupSite<'_>) -> Vec<&'s StoreBackup<'s>> {
    let is_there = |backup: &&StoreBackup<'_>| backup.location.as_ref().is_none_or(|own| own.span == site.span);
    store
        .backups
        .iter()
        .filter(|backup| backup.method != BackupForm::Dump)
        .filter(is_there)
        .collect()
}

fn base_fault(own: &StoreConversion<'_>, site: &BackupSite<'_>, status: &Value) -> Option<BackupFault> {
    let faults = base_backups(own.store, site)
        .into_iter()
        .map(|backup| schedule_fault(own, backup, status));
    faults.collect::<Option<Vec<_>>>()?.into_iter().next().or_else(|| {
        let advice = if site.repository.is_some() {
            "add schedules.full"
        } else {
            "add a ScheduledBackup"
        };
        let origin = own.origin(site.repository.unwrap_or("")).advice(advice);
        Some(("no schedule of base backups was found".to_owned(), origin))
    })
}

/// Zalando's base backups and dumps are daily by default (F-PG-201).
fn interval(store: &DataStore<'_>, backup: &StoreBackup<'_>) -> Option<Duration> {
    match backup.timing() {
        Some(timing) => timing.value.longest_gap(),
        None => (store.runner == StoreRunner::Zalando && backup.schedule.is_none()).then(|| whole_days(1)),
    }
}

/// The working schedule that leaves a restore the least WAL to replay, with its longest gap.
fn most_frequent_base<'s>(store: &'s DataStore<'s>, site: &BackupSite<'_>) -> Option<(&'s StoreBackup<'s>, Duration)> {
    let working = base_backups(store, site)
        .into_iter()
        .filter(|backup| backup.suspended.is_none() && backup.lacks.is_none());
    working
        .filter_map(|backup| Some((backup, interval(store, backup)?)))
        .min_by_key(|(_, gap)| *gap)
}

/// The longest wait of a commit for the archive. The defaults are F-PG-02, F-PG-201 and F-PG-202.
fn archive_delay(store: &DataStore<'_>) -> Option<Duration> {
    let default = match store.runner {
        StoreRunner::CloudNativePg => "5min",
        StoreRunner::Zalando => "30min",
        StoreRunner::Crunchy => "1min",
        StoreRunner::Spotahome | StoreRunner::OtContainerKit | StoreRunner::Listed | StoreRunner::Provider(_) => {
            return None;
        }
    };
    let written = store
        .parameter("archive_timeout")
        .map_or(default, |timeout| timeout.value);
    postgres_time(written, 1000)?.ok().filter(|time| time.millis() > 0)
}

fn timeout_field(store: &DataStore<'_>) -> &'static str {
    if store.runner == StoreRunner::Crunchy {
        "spec.patroni.dynamicConfiguration.postgresql.parameters.archive_timeout"
    } else {
        "spec.postgresql.parameters.archive_timeout"
    }
}

/// How far back a restore always reaches.
fn kept_time(store: &DataStore<'_>, site: &BackupSite<'_>) -> Option<Duration> {
    let time = match site.retention?.value {
        BackupRetention::Forever => whole_days(UNLIMITED_DAYS),
        BackupRetention::Days(days) => whole_days(days),
        BackupRetention::Count(count) => {
            let full = base_backups(store, site)
                .into_iter()
                .filter(|backup| backup.method == BackupForm::Base);
            let gap = full.filter_map(|backup| interval(store, backup)).min()?;
            Duration::from_millis(gap.millis().saturating_mul(count.saturating_sub(1).into()))
        }
    };
    Some(time.min(whole_days(UNLIMITED_DAYS))).filter(|time| time.millis() > 0)
}
