//! The first full backup of each PostgreSQL cluster that was promoted or restored.

use crate::assess::region as times;
use crate::blueprint::{Postgres, PostgresRole, names};
use crate::procedure::builder::ProcedureBuilder;
use crate::procedure::call::Expect;
use crate::procedure::database::SiteDatabase;
use crate::procedure::database::cnpg::CnpgDatabase;
use crate::procedure::site::{RecoverySite, SiteRole};
use crate::procedure::step::{RecoveryStep, StepAction};
use crate::procedure::step_id::StepKind;
use crate::procedure::{cnpg, restore};

/// The names of the CronJob for full backups and of the Job that the recovery creates from it, if there is a CronJob.
fn backup_job(builder: &ProcedureBuilder<'_>, here: SiteDatabase<'_>) -> Option<(String, String)> {
    let schedule = names::postgres_backup(&here.cluster.name, "full");
    let job = format!("{schedule}-e{}", builder.epoch(builder.first_stage()));
    here.cluster
        .backup_jobs()
        .contains(&schedule)
        .then_some((schedule, job))
}

/// The clusters that were promoted or restored at a site.
fn new_writers<'a>(builder: &ProcedureBuilder<'a>, site: &RecoverySite) -> Vec<&'a Postgres> {
    let promoted = builder
        .standby_clusters(site)
        .into_iter()
        .filter(|_| site.role == SiteRole::Primary);
    promoted.chain(restore::clusters_to_restore(builder, site)).collect()
}

/// Starts a full backup of each cluster that was promoted or restored at a site, if the cluster has backups.
///
/// A promoted standby may need another step first: CloudNativePG restarts its instances, and after the loss of a region
/// a Patroni cluster moves to a new WAL archive. [`await_backups`] later waits for the backups to finish.
pub(crate) fn start_backups(builder: &mut ProcedureBuilder<'_>, site: &RecoverySite) {
    for cluster in new_writers(builder, site) {
        let database = builder.database(cluster, site);
        match database.as_cnpg() {
            Some(cnpg_database) => start_cnpg_backup(builder, cnpg_database),
            None => start_patroni_backup(builder, database),
        }
    }
}

fn was_standby(builder: &ProcedureBuilder<'_>, database: SiteDatabase<'_>) -> bool {
    builder.initial_role(database.cluster, database.site) == Some(PostgresRole::Standby)
}

/// Waits for the restart that follows a promotion, even in a cluster without backups, and then creates a Backup.
fn start_cnpg_backup(builder: &mut ProcedureBuilder<'_>, cnpg_database: CnpgDatabase<'_>) {
    let CnpgDatabase(database) = cnpg_database;

    // The restart would abort a running backup. Its step does not block, so the backup must wait for it explicitly.
    let mut needs = Vec::new();
    if was_standby(builder, database) {
        let restart = cnpg::await_restart_step(cnpg_database);
        needs.push(restart.id.clone());
        builder.add_step(restart);
    }

    if let Some(step) = cnpg::start_backup_step(builder, cnpg_database, StepKind::PgBackup, builder.first_stage()) {
        builder.add_step(RecoveryStep {
            needs,
            ..step.superseded_by([database.step_id(StepKind::PgSaved)])
        });
    }
}

/// Moves the WAL archive if the cluster replaces a lost primary, and then creates a Job from the backup CronJob.
fn start_patroni_backup(builder: &mut ProcedureBuilder<'_>, database: SiteDatabase<'_>) {
    let Some((cron_job, job)) = backup_job(builder, database) else {
        return;
    };

    let replaces_lost_primary = builder.intent.lost.is_some() && was_standby(builder, database);
    if replaces_lost_primary && let Some(step) = move_archive_step(database) {
        builder.add_step(step);
    }

    let site = database.site;
    let create_job = site.kubectl(&["create", "job", &job, &format!("--from=cronjob/{cron_job}")]);
    let job_exists = site
        .kubectl(&["get", "job", &job, "--output=name"])
        .into_check(Expect::Succeeds, "the job exists");
    let title = format!("Start a full backup of {}", database.title());
    let step = RecoveryStep::new(database.step_id(StepKind::PgBackup), title)
        .at_site(site)
        .before([database.check_writer()])
        .with_command(create_job)
        .after([job_exists])
        .superseded_by([database.step_id(StepKind::PgSaved)]);
    builder.add_step(step.non_blocking());
}

/// The step that creates the new pgBackRest repositories, and waits until no member archives to the old path.
fn move_archive_step(database: SiteDatabase<'_>) -> Option<RecoveryStep> {
    let has_left_archive = database.has_left_archive()?;
    let title = format!("Move the WAL archive of {} to a new path", database.title());
    let mut step = RecoveryStep::new(database.step_id(StepKind::PgArchive), title)
        .at_site(database.site)
        .note(
            "The lost primary may return and write into the old archive. The existing backups stay in the old archive.",
        );

    // This command waits if a bucket was lost with the region, so the step comes after those that move the clients.
    // The command is allowed to fail, because the backup Job tries again.
    if let Some(create_repositories) = database.prepare_archive() {
        step = step.with_action(StepAction::Try(create_repositories));
    }
    Some(step.after([has_left_archive]).with_estimate(times::mounted_file()))
}

/// Waits for the backups that [`start_backups`] has started.
pub(crate) fn await_backups(builder: &mut ProcedureBuilder<'_>, site: &RecoverySite) {
    for cluster in new_writers(builder, site) {
        let here = builder.database(cluster, site);
        let ids = (StepKind::PgBackup, StepKind::PgSaved);
        let stage = builder.first_stage();
        if let Some(step) = here
            .as_cnpg()
            .and_then(|cnpg| cnpg::await_backup_step(builder, cnpg, ids, stage))
        {
            builder.add_step(step);
            continue;
        }
        let Some((_, job)) = backup_job(builder, here) else {
            continue;
        };
        let state = site.kubectl(&["get", "job", &job, "--output=jsonpath={.status.conditions[*].type}"]);
        let done = state.into_check(Expect::Completed, "the job is Complete");
        let step = RecoveryStep::new(
            here.step_id(StepKind::PgSaved),
            format!("Wait for the full backup of {}", here.title()),
        )
        .at_site(site)
        .after([done.check_once().overrulable()])
        .with_estimate(times::copy_time(cluster).then(times::pod_start_time(1)))
        .cause_with_command("Read the log.", site.kubectl(&["logs", &format!("job/{job}")]))
        .cause(format!("To try again, delete the job {job} and run again."));
        builder.add_step(RecoveryStep {
            progress: site.diagnostic_commands(),
            needs: vec![here.step_id(StepKind::PgBackup)],
            strict: true,
            ..step.non_blocking()
        });
    }
}
