//! Imports the backups that CronJobs and Velero make of stores and claims. Each needs evidence that it holds that data.

mod cron_jobs;
mod dump_targets;
mod found;
mod listed;
mod longhorn;
mod possible;
mod rendered;
mod subjects;
mod unread;
mod velero;

use std::collections::BTreeSet;

pub(super) use self::unread::find_claims;
use super::lasting_volumes::lasting_volumes;
use crate::blueprint::raw::Name;
use crate::blueprint::raw::volume_claims::VolumeBackup;
use crate::import::draft::Draft;
use crate::import::naming::unique_name;
use crate::import::objects::NamespaceObjects;
use crate::import::origins::Origin;
use crate::knowledge::catalog::catalog;
use crate::path;
use found::{BackupFindings, BackupSubject, FoundBackup};

const BACKUP_KINDS: [&str; 5] = [
    "Schedule",
    "CronJob",
    "ScheduledBackup",
    "ObjectStore",
    "OperatorConfiguration",
];

pub(in crate::import) fn import_backups(namespaces: &[NamespaceObjects<'_>], drafts: &mut [Draft<'_>]) {
    let mut candidates = unread::list_unread(namespaces[0].cluster);
    let mut findings = Vec::new();
    for (objects, draft) in namespaces.iter().zip(&*drafts) {
        let mut found = BackupFindings::default();
        candidates.extend(cron_jobs::read_cron_jobs(objects, draft, &mut found));
        rendered::read_rendered_backups(objects, draft, &mut found);
        velero::read_schedules(objects, draft, &mut found);
        longhorn::read_recurring_jobs(objects, draft, &mut found);
        listed::read_listed(objects, draft, &mut found);
        add_unlisted(objects, draft, &mut found);
        findings.push(found);
    }

    // A job may save the data of another namespace, so all candidates must be known first.
    for ((objects, draft), mut found) in namespaces.iter().zip(drafts).zip(findings) {
        possible::add_possible(&candidates, objects, draft, &mut found);
        write_findings(objects, draft, found);
    }
}

fn write_findings(objects: &NamespaceObjects<'_>, draft: &mut Draft<'_>, mut found: BackupFindings) {
    draft.unread.append(&mut found.unread);
    mark_dump_claims(objects, draft, &found);
    // A claim takes one backup, and a store one from each object, so the best come first.
    let home = draft.region.as_str();
    found.backups.sort_by_key(|(_, FoundBackup { spec, .. })| {
        let is_local = (spec.in_cluster || spec.claim.is_some(), spec.unlocated);
        (
            spec.unusable.is_some(),
            spec.longest_age().is_none(),
            is_local,
            spec.region.as_ref().is_none_or(|region| *region == home),
            spec.longest_age(),
        )
    });
    let mut seen = BTreeSet::new();
    for (subject, backup) in found.backups {
        // One object may keep its log in another place than its full backups.
        let Origin { kind, name, .. } = &backup.object;
        if seen.insert((subject.clone(), kind.clone(), name.clone(), backup.spec.point_in_time)) {
            match subject {
                BackupSubject::Store(at) => add_to_store(draft, at, backup),
                BackupSubject::Claim(name) => add_to_claim(draft, &name, backup),
            }
        }
    }
}

/// Objects that the login may not list may back up anything.
fn add_unlisted(objects: &NamespaceObjects<'_>, draft: &Draft<'_>, found: &mut BackupFindings) {
    let makes_backups = |denied: &&(&str, &str)| {
        BACKUP_KINDS.contains(&denied.1) || catalog().backup_kinds().any(|kind| kind == **denied)
    };
    let Some((_, kind)) = objects.cluster.unlisted.iter().find(makes_backups) else {
        return;
    };
    let mut backup = FoundBackup {
        object: Origin::new(*kind, "unlisted", ""),
        ..FoundBackup::default()
    };
    backup.doubt("", "ask for the `list` permission on this kind");
    let stores = draft
        .stores
        .iter()
        .enumerate()
        .filter(|(_, store)| store.spec.vendor().is_none());
    let volumes = draft
        .services
        .iter()
        .flat_map(|(name, workload)| lasting_volumes(objects, name, workload));
    let claims = volumes.filter_map(|volume| volume.key).map(BackupSubject::Claim);
    for subject in stores.map(|(at, _)| BackupSubject::Store(at)).chain(claims) {
        found.backups.push((subject, backup.clone()));
    }
}

/// A claim that only jobs mount and that receives dumps holds no data of its own.
fn mark_dump_claims(objects: &NamespaceObjects<'_>, draft: &mut Draft<'_>, found: &BackupFindings) {
    let servers = draft
        .services
        .iter()
        .filter(|(_, workload)| !workload.fields.contains_key("job"));
    let served = BTreeSet::from_iter(
        servers
            .flat_map(|(name, item)| lasting_volumes(objects, name, item))
            .filter_map(|item| item.key),
    );
    for claim in found
        .backups
        .iter()
        .filter_map(|(_, item)| item.spec.claim.as_ref())
        .chain(&found.destinations)
        .filter(|item| !served.contains(*item))
    {
        draft.claim_protection.entry(claim.clone()).or_default().scratch = true;
    }
}

fn add_to_store(draft: &mut Draft<'_>, at: usize, backup: FoundBackup) {
    let store = &mut draft.stores[at];
    let name = unique_name(&backup.object.name, |name| store.spec.backups.contains_key(name));
    let at = path!["stores", &store.name, "backups", &name];
    backup
        .origins
        .into_iter()
        .for_each(|(key, origin)| draft.origins.add(at.key(key), origin));
    draft.origins.add(at, backup.object);
    store.spec.assumptions.extend(
        backup
            .assumptions
            .into_iter()
            .filter(|_| backup.spec.unusable.is_none()),
    );
    store.spec.backups.insert(Name::new(name), backup.spec);
}

fn add_to_claim(draft: &mut Draft<'_>, name: &str, backup: FoundBackup) {
    let claim = draft.claim_protection.entry(name.to_owned()).or_default();
    let spec = backup.spec;
    if claim.backup.is_some() || claim.scratch {
        return;
    }
    let at = path!["claims", name, "backup"];
    let object = backup.object;
    let reason = match spec.unusable.as_deref() {
        Some(reason) => reason,
        None if spec.in_cluster || spec.claim.is_some() => "its backups are in the same cluster",
        None => {
            claim.backup = Some(VolumeBackup {
                max_age: spec.max_age,
                region: spec.region,
                isolated: false,
                unlocated: spec.unlocated,
            });
            backup
                .origins
                .into_iter()
                .for_each(|(key, origin)| draft.origins.add(at.key(key), origin));
            draft.origins.add(at, object);
            return;
        }
    };
    draft.unread.insert(format!(
        "{} {} is not counted as a backup of {name}: {reason}",
        object.kind, object.name
    ));
}
