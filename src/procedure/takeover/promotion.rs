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

/// The step `pg.promote`, which promotes a standby with the command `promotion`.
///
/// The step checks that the cluster is still a standby, checks the `guards`, runs the command, and waits until exactly
/// one instance accepts writes. The guards must show that no other region accepts writes, because the step cannot be
/// undone and the writes of two primaries cannot be merged.
pub(crate) fn promotion_step(
    standby: SiteDatabase<'_>,
    promotion: CommandCall,
    guards: impl IntoIterator<Item = StepCheck>,
) -> RecoveryStep {
    let title = format!("Promote {}", standby.title());
    let mut step = RecoveryStep::new(standby.step_id(StepKind::PgPromote), title)
        .at_site(standby.site)
        .note(
            "Do this only after the decision. Two regions that both accept writes cannot be merged again. After this \
             step, never start the old primary in its current state.",
        )
        .note(
            "If PostgresReplayPaused fires here, follow its runbook first. A standby with a lower limit than its \
             primary, such as max_connections, shuts down when it is promoted.",
        )
        .before([standby.check_standby(1)])
        .before(guards)
        .with_command(promotion)
        .after([standby.check_writer()])
        .with_estimate(times::promotion_time(standby.cluster));
    if standby.blueprint.has_fence(standby.cluster) {
        step = step.note(
            "Never promote a standby by hand as a test. The fence then blocks the production database until you stop \
             the promoted region and run fence.sh lift.",
        );
    }

    RecoveryStep {
        repeat_policy: RepeatPolicy::Once,
        irreversible: true,
        ..with_failure_causes(step, standby)
    }
}

/// Adds the likely causes of a failed promotion under CloudNativePG or Patroni.
fn with_failure_causes(step: RecoveryStep, standby: SiteDatabase<'_>) -> RecoveryStep {
    match standby.as_cnpg() {
        Some(cnpg) => step
            .cause_with_command(
                "The operator must be running, because its webhook admits the change.",
                cnpg.phase_command(),
            )
            .cause_with_command(
                "WAL replay may still be in progress, or the archive may be unreachable.",
                standby.logs_command(),
            ),
        None => step
            .cause("Patroni promotes nothing while it is paused. Run patronictl resume in a member.")
            .cause_with_command(
                "The consensus store may have no quorum, or WAL is still being replayed.",
                standby.logs_command(),
            ),
    }
}

/// The manual step that gives a region the primary of a cluster that hagen cannot promote itself.
///
/// A restore from a provider's replicated backups has its own step, which is used where it applies. Otherwise the
/// instructions depend on who runs the cluster, and on whether the region has a replica to promote. Without a replica,
/// the estimate is the time of a restore.
pub(crate) fn promote_by_hand(builder: &ProcedureBuilder<'_>, database: SiteDatabase<'_>) -> RecoveryStep {
    if let Some(step) = managed::restore_backup_replica(builder, database) {
        return step;
    }

    // Roles are looked up by the name of the region. A region that is rebuilt under its old name has lost its data,
    // so its former role does not count.
    let role = if database.site.role == SiteRole::New {
        None
    } else {
        builder.initial_role(database.cluster, database.site)
    };

    // If no region survives, a Supabase project is replaced. That step is not a promotion: the project has no replica
    // to promote, so there is no old primary to fence either.
    let replaces_project = is_supabase_project(database) && builder.intent.to.is_none();
    let kind = if replaces_project {
        StepKind::PgReplace
    } else {
        StepKind::PgPromote
    };
    let title = match role {
        Some(_) => format!("Make {} the primary", database.title()),
        None => format!("Recover {}, where it has no standby", database.title()),
    };
    let instructions = if database.cluster.is_self_hosted() {
        self_hosted_instructions(builder, database, role)
    } else {
        external_instructions(database, role).to_owned()
    };

    let mut step = builder.manual_step(database.step_id(kind), title).note(instructions);
    if role.is_none() {
        step = builder.with_restore_time(step, database.cluster);
    }
    RecoveryStep {
        repeat_policy: RepeatPolicy::Once,
        irreversible: true,
        ..step.with_mark(Mark::Writes)
    }
}

fn is_supabase_project(database: SiteDatabase<'_>) -> bool {
    let project = database.blueprint.supabase_database();
    project.is_some_and(|project| project.name == database.cluster.name)
}

/// How to promote or restore a cluster that hagen renders. `role` is `None` if the region has no replica.
fn self_hosted_instructions(
    builder: &ProcedureBuilder<'_>,
    database: SiteDatabase<'_>,
    role: Option<PostgresRole>,
) -> String {
    let readme = match database.cluster.runtime() {
        PostgresRuntime::Cnpg => database.cluster.operator_page(&database.site.region),
        PostgresRuntime::Patroni | PostgresRuntime::External => {
            format!("{}/patroni/{}/README.md", database.site.region, database.cluster.name)
        }
    };

    match role {
        Some(PostgresRole::Standby) => format!(
            "Stop or cut off the hosts of the old primary. Then follow \"Take over this region\" in {readme} of the \
             deployed output directory: promote.sh --plan, then promote.sh --fenced."
        ),
        Some(_) => format!(
            "This region is a logical subscriber, so its sequences are behind. Follow {readme} of the deployed \
             output directory."
        ),
        None if database.cluster.spec.backup.is_none() => format!(
            "It has no standby in this region and no backup, so ALL ITS DATA IS LOST. Start it empty: {}/{readme}.",
            builder.first_stage().name()
        ),
        None => format!(
            "This region has no standby. Restore the newest backup here before any service starts: {}/{readme}.",
            builder.first_stage().name()
        ),
    }
}

/// How to promote or restore a cluster that hagen does not render. `role` is `None` if the region has no replica.
fn external_instructions(database: SiteDatabase<'_>, role: Option<PostgresRole>) -> &'static str {
    if is_supabase_project(database) {
        "If the Supabase project still answers, approve. If it is lost too, follow runbooks/supabase-lost.md in the \
         deployed output directory: sections 1 to 3, then steps 1, 2 and 4 of section 4. Step 2 deploys the edge \
         functions, if there are any. Then plan again into a new directory."
    } else if role.is_some() {
        "hagen does not run this database. Fail it over with the tools of its operator or provider."
    } else if database.cluster.spec.logical_dumps().is_some() {
        "Restore it with the tools of its provider, or from your own dump: runbooks/own-backups.md in the deployed \
         output directory."
    } else {
        "It has no standby in this region. Restore a backup that is stored outside the lost region, with the tools \
         of its operator or provider. Without such a backup, ALL ITS DATA IS LOST unless that region returns."
    }
}
