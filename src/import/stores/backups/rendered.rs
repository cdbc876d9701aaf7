//! Reads the backups of the Redis and the Patroni that hagen has rendered. Their scripts are hagen's own, so the
//! labels and the schedule tell what they save.

use std::collections::BTreeMap;

use super::cron_jobs::scheduled_backup;
use super::found::{BackupFindings, BackupSubject, FoundBackup};
use crate::assess::constants::{REDIS_RESTORE, REDIS_SNAPSHOT};
use crate::blueprint::cron::Schedule;
use crate::blueprint::units::Duration;
use crate::import::draft::Draft;
use crate::import::objects::NamespaceObjects;
use crate::import::stores::charts::server::StoreServer;
use crate::import::stores::lasting_volumes::lasting_volumes;
use crate::import::workload::ImportedWorkload;
use crate::knowledge::quantities::postgres_time;
use crate::kubernetes::rendered_pods::RenderedRole;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::containers::ServerSettings;

/// A CronJob that takes backups, with its name in the blueprint.
type BackupJob<'d> = (&'d str, &'d ImportedWorkload);

pub(super) fn read_rendered_backups(objects: &NamespaceObjects<'_>, draft: &Draft<'_>, found: &mut BackupFindings) {
    let mut jobs = BTreeMap::<&str, Vec<BackupJob<'_>>>::new();
    for (service, workload) in draft.services.iter().filter(|(_, workload)| workload.kind == "CronJob") {
        let Some(pod) = workload.rendered() else { continue };
        let mut containers = workload.pod["containers"].items().iter();
        if containers.any(|container| container["name"] == "backup") {
            jobs.entry(pod.instance).or_default().push((service, workload));
        }
    }

    for (at, store) in draft.stores.iter().enumerate() {
        let first = store.spec.services.first();
        let Some((service, writer)) = first.and_then(|name| draft.services.get_key_value(name.as_str())) else {
            continue;
        };
        let Some((pod, jobs)) = writer.rendered().and_then(|pod| Some((pod, jobs.get(pod.instance)?))) else {
            continue;
        };
        let backup = match pod.role {
            RenderedRole::RedisServer => Some(read_snapshots(objects, jobs[0])),
            RenderedRole::PatroniMember => read_archive(objects, (service, writer), jobs),
            RenderedRole::Consensus | RenderedRole::RedisJob | RenderedRole::PgbackrestJob | RenderedRole::Helper => {
                None
            }
        };
        found
            .backups
            .extend(backup.map(|backup| (BackupSubject::Store(at), backup)));
    }
}

/// A job that mounts a PVC keeps its backups there.
fn read_job(objects: &NamespaceObjects<'_>, (service, workload): BackupJob<'_>) -> FoundBackup {
    let mut backup = scheduled_backup(objects, workload);
    let volumes = lasting_volumes(objects, service, workload);
    backup.spec.claim = volumes.into_iter().find_map(|volume| volume.key);
    backup
}

/// A snapshot and its restore take the time that they take for the blueprint, because the scripts are the same.
fn read_snapshots(objects: &NamespaceObjects<'_>, job: BackupJob<'_>) -> FoundBackup {
    let mut backup = read_job(objects, job);
    let with_run = |age: Duration| Duration::from_millis(age.millis() + REDIS_SNAPSHOT.time.worst.0);
    backup.spec.max_age = backup.spec.max_age.map(with_run);
    backup.spec.restore_time = Some(Duration::from_millis(REDIS_RESTORE.time.worst.0));
    backup
}

/// The full, differential and incremental backups of a cluster are the base of one archive.
fn read_archive(
    objects: &NamespaceObjects<'_>,
    (service, writer): BackupJob<'_>,
    jobs: &[BackupJob<'_>],
) -> Option<FoundBackup> {
    let mut backups = Vec::from_iter(jobs.iter().map(|job| (job.1, read_job(objects, *job))));
    let mut schedule = Schedule { boxes: Vec::new() };
    for (job, _) in backups.iter().filter(|(_, backup)| backup.spec.unusable.is_none()) {
        let written = objects.find(&job.kind, &job.name).text("spec.schedule");
        schedule
            .boxes
            .extend(Schedule::parse(written).into_iter().flat_map(|own| own.boxes));
    }

    // Every other type of backup needs a full one, so the state of that job decides.
    let full = backups.iter().position(|(job, _)| job.name.ends_with("-full"))?;
    let (_, mut archive) = backups.swap_remove(full);
    let server = StoreServer::find(objects, service, writer)?;
    let timeout = ServerSettings::new(server.views()).find(&["archive_timeout"]);
    archive.spec.max_age = None;
    if let Some(timeout) = timeout {
        archive.spec.archive_timeout = postgres_time(timeout.word(0), 1000).and_then(Result::ok);
        archive.spec.point_in_time = archive.spec.archive_timeout.is_some();
        archive.spec.base_interval = schedule.longest_gap();
        let advice = "shorten `backup.archiveTimeout` in the blueprint, but no more than the RPO needs";
        archive.origins.insert("archiveTimeout", timeout.origin.advice(advice));
    }
    Some(archive)
}
