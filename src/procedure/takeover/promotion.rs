//! The steps that make a PostgreSQL cluster the primary, by a command or manually.

use crate::assess::region as times;
use crate::blueprint::{PostgresRole, PostgresRuntime};
use crate::procedure::builder::ProcedureBuilder;
use crate::procedure::call::{CommandCall, StepCheck};
use crate::procedure::database::SiteDatabase;
use crate::procedure::managed;
use crate::procedure::site::SiteRole;
use crate::procedure::step::{Mark, RecoveryStep, RepeatPolicy};
use crate::procedure::step_id::StepKind;

/// The promotion of a standby. `guards` must show that nobody else writes.
pub(crate) fn promotion_step(
    here: SiteDatabase<'_>,
    promotion: CommandCall,
    guards: impl IntoIterator<Item = StepCheck>,
) -> RecoveryStep {
    let mut step = RecoveryStep::new(here.step_id(StepKind::PgPromote), format!("Promote {}", here.title()))
        .at_site(here.site)
        .note(
            "Do this only after the decision. Two regions that both accept writes cannot be merged again. After this \
             step, never start the old primary as it is.",
        )
        .note(
            "If PostgresReplayPaused fires here, follow its runbook first. A standby with a lower limit than its \
             primary, such as max_connections, shuts down when it is promoted.",
        )
        .before([here.check_standby(1)])
        .before(guards)
        .with_command(promotion)
        .after([here.check_writer()])
        .with_estimate(times::promotion_time(here.cluster));
    if here.blueprint.has_fence(here.cluster) {
        step = step.note(
            "Never promote a standby by hand as a test. The fence then closes production until you stop the promoted \
             region and run fence.sh lift.",
        );
    }
    let step = match here.as_cnpg() {
        Some(cnpg) => step
            .cause_with_command(
                "The operator must be running, because its webhook admits the change.",
                cnpg.phase_command(),
            )
            .cause_with_command(
                "WAL may still be replayed, or the archive does not answer.",
                here.logs_command(),
            ),
        None => step
            .cause("Patroni promotes nothing while it is paused. Run patronictl resume in a member.")
            .cause_with_command(
                "The consensus store may have no quorum, or WAL is still being replayed.",
                here.logs_command(),
            ),
    };
    RecoveryStep {
        again: RepeatPolicy::Once,
        irreversible: true,
        ..step
    }
}

/// The promotion of a cluster that hagen has no commands for.
pub(crate) fn promote_by_hand(builder: &ProcedureBuilder<'_>, here: SiteDatabase<'_>) -> RecoveryStep {
    if let Some(step) = managed::restore_backup_replica(builder, here) {
        return step;
    }
    let page = match here.cluster.runtime() {
        PostgresRuntime::Cnpg => here.cluster.operator_page(&here.site.region),
        PostgresRuntime::Patroni | PostgresRuntime::External => {
            format!("{}/patroni/{}/README.md", here.site.region, here.cluster.name)
        }
    };
    // A region that is built again under its name has lost its copy.
    let role = builder
        .initial_role(here.cluster, here.site)
        .filter(|_| here.site.part != SiteRole::New);
    let how = match (here.cluster.is_self_hosted(), role) {
        (false, _)
            if builder
                .blueprint
                .supabase_database()
                .is_some_and(|database| database.name == here.cluster.name) =>
        {
            "If the Supabase project still answers, approve. If it is lost too, follow runbooks/supabase-lost.md of \
             the tree that is deployed: sections 1 to 3, then steps 1, 2 and 4 of section 4. Step 2 deploys the edge \
             functions, if there are any. Then plan again into a new directory."
                .to_owned()
        }
        (false, None) if here.cluster.spec.logical_dumps().is_some() => {
            "Restore it with the tools of its provider, or from your own dump: runbooks/own-backups.md of the tree \
             that is deployed."
                .to_owned()
        }
        (false, None) => {
            "It has no copy here. Restore a backup that is stored outside the lost region, with the tools \
                          of its operator or provider. Without one, ALL ITS DATA IS LOST unless that region returns."
                .to_owned()
        }
        (false, Some(_)) => {
            "hagen does not run this database. Fail it over with the tools of its operator or provider.".to_owned()
        }
        (true, Some(PostgresRole::Standby)) => format!(
            "Stop or cut off the hosts of the old primary. Then follow \"Take over this region\" in {page} of the \
             tree that is deployed: promote.sh --plan, then promote.sh --fenced."
        ),
        (true, Some(_)) => format!(
            "This region is a logical subscriber, so its sequences are behind. Follow {page} of the tree that is \
             deployed."
        ),
        (true, None) if here.cluster.spec.backup.is_none() => {
            format!(
                "It has no copy here and no backup, so ALL ITS DATA IS LOST. Start it empty: {}/{page}.",
                builder.first_stage().name()
            )
        }
        (true, None) => format!(
            "This region has no copy. Restore the newest backup here before any service starts: {}/{page}.",
            builder.first_stage().name()
        ),
    };
    // A project has no copy to promote, so there is no old primary to fence either.
    let is_project = builder
        .blueprint
        .supabase_database()
        .is_some_and(|database| database.name == here.cluster.name);
    let kind = if is_project && builder.intent.to.is_none() {
        StepKind::PgReplace
    } else {
        StepKind::PgPromote
    };
    let title = match role {
        Some(_) => format!("Make {} the primary", here.title()),
        None => format!("Bring back {}, which has no copy there", here.title()),
    };
    let step = builder.manual_step(here.step_id(kind), title).note(how);
    let step = if role.is_none() {
        builder.with_restore_time(step, here.cluster)
    } else {
        step
    };
    RecoveryStep {
        again: RepeatPolicy::Once,
        irreversible: true,
        ..step.with_mark(Mark::Writes)
    }
}
