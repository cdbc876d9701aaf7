//! The first full backup of each PostgreSQL cluster that was promoted or restored.

use crate::assess::region as times;
use crate::blueprint::{Postgres, PostgresRole, names};
use crate::procedure::builder::ProcedureBuilder;
use crate::procedure::call::Expect;
use crate::procedure::database::SiteDatabase;
use crate::procedure::site::{RecoverySite, SiteRole};
use crate::procedure::step::{RecoveryStep, StepAction};
use crate::procedure::step_id::StepKind;
use crate::procedure::{cnpg, restore};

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
        .filter(|_| site.part == SiteRole::Primary);
    promoted.chain(restore::clusters_to_restore(builder, site)).collect()
}

/// Starts their first backups.
pub(crate) fn start_backups(builder: &mut ProcedureBuilder<'_>, site: &RecoverySite) {
    for cluster in new_writers(builder, site) {
        let here = builder.database(cluster, site);
        let was_standby = builder.initial_role(cluster, site) == Some(PostgresRole::Standby);
        let settles = here.as_cnpg().filter(|_| was_standby).map(cnpg::await_restart_step);
        if let Some(step) = here
            .as_cnpg()
            .and_then(|cnpg| cnpg::start_backup_step(builder, cnpg, StepKind::PgBackup, builder.first_stage()))
        {
            // The restart would end the backup.
            let needs = Vec::from_iter(settles.as_ref().map(|settle| settle.id.clone()));
            settles.into_iter().for_each(|settle| builder.add_step(settle));
            builder.add_step(RecoveryStep {
                needs,
                ..step.superseded_by([here.step_id(StepKind::PgSaved)])
            });
            continue;
        }
        settles.into_iter().for_each(|settle| builder.add_step(settle));
        let Some((schedule, job)) = backup_job(builder, here) else {
            continue;
        };
        if let Some(has_left) = here
            .has_left_archive()
            .filter(|_| builder.intent.lost.is_some() && was_standby)
        {
            let step = RecoveryStep::new(
                here.step_id(StepKind::PgArchive),
                format!("Move the WAL archive of {} to a new path", here.title()),
            )
            .at_site(site);
            let mut step =
                step.note("The lost primary may return and write into the old archive. Its backups stay there.");
            // This waits for a lost bucket, so it comes after the clients. The backup job tries again.
            step.actions.extend(here.prepare_archive().map(StepAction::Try));
            builder.add_step(step.after([has_left]).with_estimate(times::mounted_file()));
        }
        let exists = site
            .kubectl(&["get", "job", &job, "--output=name"])
            .into_check(Expect::Succeeds, "the job exists");
        let step = RecoveryStep::new(
            here.step_id(StepKind::PgBackup),
            format!("Start a full backup of {}", here.title()),
        )
        .at_site(site);
        let create = site.kubectl(&["create", "job", &job, &format!("--from=cronjob/{schedule}")]);
        builder.add_step(
            step.before([here.check_writer()])
                .with_command(create)
                .after([exists])
                .superseded_by([here.step_id(StepKind::PgSaved)])
                .non_blocking(),
        );
    }
}

/// Waits for those backups.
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
