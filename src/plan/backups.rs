//! Every backup that a rendered job takes.

use std::collections::BTreeMap;

use super::exports::{self, ExportSubject, ScheduledExport};
use super::google::buckets;
use crate::blueprint::backup_sets::{self, BackupSet, Method, backup_directories};
use crate::blueprint::raw::Destination;
use crate::blueprint::{Blueprint, Redis, Region};
use crate::diagnostics::{Diagnostic, Place};
use crate::path;

/// The backups of all managers and platforms.
pub(crate) fn all_backups(blueprint: &Blueprint) -> impl Iterator<Item = BackupSet<'_>> {
    backup_sets::self_hosted(blueprint).chain(exported_backups(blueprint))
}

/// The copies of data that a provider holds.
pub(super) fn exported_backups(blueprint: &Blueprint) -> impl Iterator<Item = BackupSet<'_>> {
    let jobs = exports::all_exports(blueprint)
        .into_iter()
        .map(|export| export_backup(blueprint, &export));
    jobs.chain(
        blueprint
            .memorystore_instances()
            .filter_map(|store| memorystore_backup(blueprint, store)),
    )
}

fn export_backup<'a>(blueprint: &'a Blueprint, export: &ScheduledExport<'a>) -> BackupSet<'a> {
    let (method, section) = match export.subject {
        ExportSubject::Database(..) => (Method::Dump, None),
        ExportSubject::Secrets => (Method::SecretCopy, None),
        // A bucket has no `retention`: the longest one of its destinations applies.
        ExportSubject::Objects(..) => {
            let longest = export.destinations(blueprint).max_by_key(|(_, to)| to.retention);
            (Method::ObjectCopy, longest.map(|(name, _)| path!["backup", name]))
        }
    };
    BackupSet {
        name: export.item,
        method,
        origin: export.origin.clone(),
        to: export.to,
        schedule: export.schedule,
        retention: export.retention,
        retention_field: section.as_ref().unwrap_or(&export.origin).key("retention"),
        directories: backup_directories(blueprint, export.to, Region::is_primary, |_, to| {
            export.directory(blueprint, to)
        }),
    }
}

fn memorystore_backup<'a>(blueprint: &'a Blueprint, store: &'a Redis) -> Option<BackupSet<'a>> {
    let export = buckets::memorystore_export(blueprint, store)?;
    let origin = path!["redis", store.name, "backup"];
    let to = export.backup.to.get(..1)?;
    // One lifecycle rule expires the files of all regions.
    let prefix = |_: &Region, _: &Destination| export.directory.clone();
    Some(BackupSet {
        name: &store.name,
        method: Method::MemorystoreExport,
        to,
        schedule: &export.backup.snapshot,
        retention: export.backup.retention,
        retention_field: origin.key("retention"),
        origin,
        directories: backup_directories(blueprint, to, Region::is_primary, prefix),
    })
}

/// Reports two writers of one directory that BP256 cannot see: through another address, a replica or another store.
pub(super) fn check_directories(blueprint: &Blueprint) -> Vec<Diagnostic> {
    let mut writers = BTreeMap::new();
    let mut problems = BTreeMap::new();
    for set in all_backups(blueprint) {
        for directory in set.directories {
            let index = set
                .to
                .iter()
                .position(|to| to.parts().1 == directory.destination)
                .unwrap_or_default();
            let at = set.origin.key("to").index(index);
            let first = writers
                .entry((directory.service, directory.path.clone()))
                .or_insert_with(|| at.clone());
            if *first != at {
                let title = format!("two backups would be stored in the same location: {}", directory.path);
                let place = Place::Value(at.clone());
                // Derived paths contain the Cluster's name, so only `backup.path` can lead two Clusters here.
                let problem = if set.method == Method::Barman {
                    Diagnostic::error("BP671", place, title)
                        .fix("set another `backup.path` or other `backup.serverNames` in one of the clusters")
                } else {
                    Diagnostic::warning("BP289", place, title).fix(format!(
                        "give `backup.{}` another bucket or `path`",
                        directory.destination
                    ))
                };
                let problem = problem
                    .also(
                        Place::Value(first.clone()),
                        "this backup is stored or replicated there too",
                    )
                    .because("each overwrites or expires the other's files, and one failure destroys both");
                problems.entry(at).or_insert(problem);
            }
        }
    }
    problems.into_values().collect()
}
