//! A planned move of the primary. The old one becomes a standby first, so no row is lost and nothing is copied again.

use super::builder::ProcedureBuilder;
use super::call::Expect;
use super::database::SiteDatabase;
use super::database::cnpg::CnpgDatabase;
use super::intent::RecoveryStage;
use super::site::{RecoverySite, SiteRole};
use super::step::{Mark, RecoveryStep, RepeatPolicy, StepAction};
use super::step_id::StepKind;
use super::{clients, declared, gitops, own, takeover, traffic, volumes};
use crate::assess::region as times;
use crate::blueprint::raw::OwnPhase;
use crate::blueprint::{Postgres, PostgresRuntime, names};

/// Adds the steps of a switchover to another region, in this order:
///
/// 1. Check the replication, and ask for approval.
/// 2. Suspend the GitOps tool, and prepare the slots and routers. The old primaries still accept writes, so this does
///    not lengthen the pause.
/// 3. Demote each old primary on Kubernetes, and wait until its standby has every write. An earlier promotion would
///    lose writes.
/// 4. Promote the standbys, and move the other datastores and the PVCs.
/// 5. Point the clients to the new primaries, clean up, and move the public names.
///
/// In this file, `old` is a database in the region that is left, and `new` is its standby in the target region.
pub(crate) fn add_steps(builder: &mut ProcedureBuilder<'_>) {
    let Some(target) = builder.find_site(SiteRole::Primary) else {
        return;
    };
    // The blueprint lists its primary region first, so the first of the other regions is the region that is left.
    let Some(source) = builder.find_site(SiteRole::Secondary) else {
        return;
    };
    let standby_clusters = builder.standby_clusters(&target);
    let pairs: Vec<_> = standby_clusters
        .iter()
        .map(|cluster| (builder.database(cluster, &source), builder.database(cluster, &target)))
        .collect();

    for &(old, new) in &pairs {
        builder.add_step(replication_check_step(old, new));
    }
    builder.add_step(decision_step(builder, &target));

    gitops::add_suspend_steps(builder);
    for &(old, new) in &pairs {
        takeover::keep_wal(builder, new);
        if old.cluster.has_router() {
            builder.add_step(router_step(builder, old, new));
        }
    }

    own::add_steps(builder, OwnPhase::Demote);
    declared::add_stop(builder);
    for &(old, new) in &pairs {
        builder.add_step(demotion_step(old, new));
        builder.add_step(catch_up_step(old, new));
    }

    // A promotion cannot be undone, so the promotions have a loop of their own. If a demotion fails or a standby does
    // not catch up, each of these databases can still be rolled back. A provider's databases move only after these
    // promotions.
    for &(old, new) in &pairs {
        builder.add_step(lossless_promotion_step(old, new));
    }
    promote_other_clusters(builder, &target, &standby_clusters);
    super::managed::promote_other_stores(builder, &target);
    declared::add_takeovers(builder);
    volumes::add_steps(builder, &target);
    own::add_promotions(builder);

    takeover::redirect_clients(builder, &target);
    for &(old, _) in &pairs {
        // CloudNativePG keeps no slots for other regions.
        if !old.cluster.uses_cnpg() {
            builder.add_step(drop_old_slots_step(old));
        }
    }
    finish_move(builder, &target, &source);
}

/// The step that checks that `old` accepts writes, and that `new` streams from it and has caught up.
fn replication_check_step(old: SiteDatabase<'_>, new: SiteDatabase<'_>) -> RecoveryStep {
    let title = format!("Check that {} is ready to take over", new.title());
    RecoveryStep::new(new.step_id(StepKind::PgHealthy), title)
        .at_site(new.site)
        .after([old.check_writer(), new.check_follows(old), new.has_caught_up(old)])
        .superseded_by([new.step_id(StepKind::PgDemote)])
        .cause_with_command("Repair the replication first.", new.logs_command())
}

/// The manual step that approves the switchover. The approver must type the name of the target region.
fn decision_step(builder: &ProcedureBuilder<'_>, target: &RecoverySite) -> RecoveryStep {
    let step = builder
        .manual_step(StepKind::DecideMove, format!("Move the primary to {}?", target.region))
        .note(
            "Writes fail from the step pg.demote until the connection poolers connect to the new primary. Clients \
             must retry.",
        )
        .note("Announce this write outage before you approve.");
    RecoveryStep {
        confirm: Some(target.region.clone()),
        ..step
    }
}

/// The step that makes `old` a standby of `new`, which stops the writes. Its rollback promotes `old` again.
fn demotion_step(old: SiteDatabase<'_>, new: SiteDatabase<'_>) -> RecoveryStep {
    let failure_cause = match old.cluster.runtime() {
        PostgresRuntime::Cnpg => "The operator archives the last WAL before the instances start again.",
        PostgresRuntime::Patroni | PostgresRuntime::External => {
            "Patroni may be paused, or the shutdown waits for the archive."
        }
    };

    let title = format!("Demote {} to a standby", old.title());
    let step = RecoveryStep::new(old.step_id(StepKind::PgDemote), title)
        .at_site(old.site)
        .note("You can undo this only before the step pg.promote.")
        .before([new.check_follows(old)])
        // The checkpoint only shortens the shutdown, so the demotion continues if it fails.
        .with_action(StepAction::Try(old.checkpoint_command()))
        .with_command(old.demote_command(new))
        // Every instance must answer, because an unreachable instance could still be the primary.
        .after([old.check_standby(old.member_count())])
        .after(old.as_cnpg().map(CnpgDatabase::has_token))
        .with_estimate(times::demotion_time(old.blueprint, old.cluster))
        .superseded_by([new.step_id(StepKind::PgPromote)])
        .cause_with_command(failure_cause, old.logs_command());
    RecoveryStep {
        repeat_policy: RepeatPolicy::Once,
        undo: Some(old.promote_command()),
        ..step.with_mark(Mark::Stops)
    }
}

/// The step that waits until `new` has replayed all WAL of the demoted primary. No region accepts writes meanwhile, so
/// this step has the same rollback as the demotion.
fn catch_up_step(old: SiteDatabase<'_>, new: SiteDatabase<'_>) -> RecoveryStep {
    let estimate = match old.cluster.runtime() {
        PostgresRuntime::Cnpg => times::pod_start_time(1),
        PostgresRuntime::Patroni | PostgresRuntime::External => times::restart_time(old.cluster),
    };

    let title = format!("Wait until {} has fully caught up", new.title());
    RecoveryStep::new(new.step_id(StepKind::PgFar), title)
        .at_site(new.site)
        .after([new.has_caught_up(old)])
        .with_estimate(estimate)
        .superseded_by([new.step_id(StepKind::PgPromote)])
        .with_undo(old.promote_command())
}

/// The step that promotes `new`, after checking once more that `old` is demoted and that `new` has all its writes.
fn lossless_promotion_step(old: SiteDatabase<'_>, new: SiteDatabase<'_>) -> RecoveryStep {
    // CloudNativePG gets the demotion token of the old primary, and promotes only when the standby has replayed the
    // checkpoint that the token names (F-CN-131).
    let promotion = match new.as_cnpg() {
        Some(cnpg) => cnpg.promotion_after(CnpgDatabase(old)),
        None => new.promote_command(),
    };

    let mut guards = vec![old.check_standby(old.member_count()), new.has_caught_up(old)];
    if let Some(cnpg) = old.as_cnpg() {
        guards.push(cnpg.has_token());
    }
    takeover::promotion_step(new, promotion, guards)
}

/// Moves the PostgreSQL clusters that are not among `promoted`: with the provider's commands where hagen has them, and
/// otherwise in a manual step.
fn promote_other_clusters(builder: &mut ProcedureBuilder<'_>, target: &RecoverySite, promoted: &[&Postgres]) {
    let blueprint = builder.blueprint;
    for cluster in &blueprint.postgres {
        if promoted.iter().any(|other| other.name == cluster.name) {
            continue;
        }

        let database = builder.database(cluster, target);
        if !super::managed::promote_postgres(builder, database) {
            let step = takeover::promote_by_hand(builder, database)
                .note("To lose nothing, stop the old primary cleanly and wait until this region has all its writes.");
            builder.add_step(step);
        }
    }
}

/// The step that drops the slots that the old primary kept for its standbys. Unused slots would fill its disk with WAL.
fn drop_old_slots_step(old: SiteDatabase<'_>) -> RecoveryStep {
    let standby_regions = old.cluster.spec.cross_region.iter().flat_map(|cross| &cross.to);
    let slots: Vec<_> = standby_regions.map(|region| names::standby_slot(region)).collect();
    takeover::drop_slots(old, &slots)
}

/// Starts the backups, moves the public names once the smoke tests pass, and removes the promotion tokens, so that both
/// regions match the rendered output again.
fn finish_move(builder: &mut ProcedureBuilder<'_>, target: &RecoverySite, source: &RecoverySite) {
    takeover::start_backups(builder, target);

    for test in traffic::smoke_tests(builder, target) {
        builder.add_step(test);
    }
    takeover::public_names(builder, target);
    clients::add_steps(builder, target);
    if takeover::stops_services_last(builder) {
        takeover::repoint_other_regions(builder, target);
    }

    takeover::release_roles(builder, target);
    takeover::release_roles(builder, source);
    own::add_steps(builder, OwnPhase::Finish);
}

/// The step that gives the router of `old` the configuration of a standby region. The router of a primary region drops
/// a leader that stops accepting writes, so the last WAL would not reach `new` after the demotion.
fn router_step(builder: &ProcedureBuilder<'_>, old: SiteDatabase<'_>, new: SiteDatabase<'_>) -> RecoveryStep {
    let labels = format!(
        "{}={},{}=router",
        names::INSTANCE,
        old.cluster.object(),
        names::COMPONENT
    );
    let router = builder.stage_objects(old.site, RecoveryStage::Moved, Some(&labels));
    // With a later epoch, the router would refuse the deployed tree after an abort.
    let applied = router.change_command(&["--keep-epoch", "--check"]);
    let applied = applied
        .into_check(Expect::Applied, "the router has all changes of the stage \"moved\"")
        .check_once();
    let step = RecoveryStep::new(
        old.step_id(StepKind::PgRoute),
        format!("Configure the router of {} to also route to a standby", old.title()),
    )
    .at_site(old.site)
    .note(
        "The last WAL reaches the other region through this router after the demotion. Its pods are replaced, so \
         clients reconnect once.",
    )
    .with_command(router.change_command(&["--keep-epoch"]))
    .after([
        applied,
        old.site.check_available("router", "every router has"),
        new.check_follows(old),
    ])
    .with_estimate(times::pod_start_time(3))
    .superseded_by([old.step_id(StepKind::PgDemote)]);
    RecoveryStep {
        undo: router.undo_command(),
        ..step
    }
}
