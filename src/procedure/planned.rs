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
use crate::blueprint::{PostgresRuntime, names};

pub(crate) fn add_steps(builder: &mut ProcedureBuilder<'_>) {
    let blueprint = builder.blueprint;
    // The primary region is the first of the live ones.
    let Some(site) = builder.find_site(SiteRole::Primary) else {
        return;
    };
    let Some(home) = builder.find_site(SiteRole::Living) else {
        return;
    };
    let clusters = builder.standby_clusters(&site);
    let pairs: Vec<_> = clusters
        .iter()
        .map(|c| (builder.database(c, &home), builder.database(c, &site)))
        .collect();
    for &(old, new) in &pairs {
        let step = RecoveryStep::new(
            new.step_id(StepKind::PgHealthy),
            format!("Check that {} is ready to take over", new.title()),
        )
        .at_site(&site);
        let step = step.after([old.check_writer(), new.check_follows(old), new.has_caught_up(old)]);
        builder.add_step(
            step.superseded_by([new.step_id(StepKind::PgDemote)])
                .cause_with_command("Repair the replication first.", new.logs_command()),
        );
    }
    let decide = builder.manual_step(StepKind::DecideMove, format!("Move the primary to {}?", site.region));
    let decide = decide
        .note("Writes fail from the step pg.demote until the pools connect to the new primary. Clients must retry.")
        .note("Tell people about that pause before you approve.");
    builder.add_step(RecoveryStep {
        confirm: Some(site.region.clone()),
        ..decide
    });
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
        let step = RecoveryStep::new(
            old.step_id(StepKind::PgDemote),
            format!("Demote {} to a standby", old.title()),
        )
        .at_site(&home)
        .note("You can undo this only before the step pg.promote.")
        .before([new.check_follows(old)])
        .with_action(StepAction::Try(old.checkpoint_command()))
        .with_command(old.demote_command(new))
        .after([old.check_standby(old.member_count())])
        .after(old.as_cnpg().map(CnpgDatabase::has_token))
        .with_estimate(times::demotion_time(old.cluster))
        .superseded_by([new.step_id(StepKind::PgPromote)]);
        let step = match old.cluster.runtime() {
            PostgresRuntime::Cnpg => step.cause_with_command(
                "The operator archives the last WAL before the members start again.",
                old.logs_command(),
            ),
            PostgresRuntime::Patroni | PostgresRuntime::External => step.cause_with_command(
                "Patroni may be paused, or the shutdown waits for the archive.",
                old.logs_command(),
            ),
        };
        let undo = Some(old.promote_command());
        builder.add_step(RecoveryStep {
            again: RepeatPolicy::Once,
            undo: undo.clone(),
            ..step.with_mark(Mark::Stops)
        });
        let step = RecoveryStep::new(
            new.step_id(StepKind::PgFar),
            format!("Wait until {} has every write", new.title()),
        )
        .at_site(&site);
        let wait = match old.cluster.runtime() {
            PostgresRuntime::Cnpg => times::pod_start_time(1),
            PostgresRuntime::Patroni | PostgresRuntime::External => times::restart_time(old.cluster),
        };
        let step = step.after([new.has_caught_up(old)]).with_estimate(wait);
        builder.add_step(RecoveryStep {
            undo,
            ..step.superseded_by([new.step_id(StepKind::PgPromote)])
        });
    }
    // Until here, every database can still go back.
    for &(old, new) in &pairs {
        let promotion = new
            .as_cnpg()
            .map_or_else(|| new.promote_command(), |own| own.promotion_after(CnpgDatabase(old)));
        let guards = [old.check_standby(old.member_count()), new.has_caught_up(old)];
        builder.add_step(takeover::promotion_step(
            new,
            promotion,
            guards.into_iter().chain(old.as_cnpg().map(CnpgDatabase::has_token)),
        ));
    }
    for cluster in blueprint
        .postgres
        .iter()
        .filter(|cluster| clusters.iter().all(|moved| moved.name != cluster.name))
    {
        if super::managed::promote_postgres(builder, builder.database(cluster, &site)) {
            continue;
        }
        let step = takeover::promote_by_hand(builder, builder.database(cluster, &site));
        builder.add_step(
            step.note("To lose nothing, stop the old primary cleanly and wait until this region has all its writes."),
        );
    }
    super::managed::promote_other_stores(builder, &site);
    declared::add_takeovers(builder);
    volumes::add_steps(builder, &site);
    own::add_promotions(builder);
    takeover::redirect_clients(builder, &site);
    for &(old, _) in pairs.iter().filter(|(old, _)| !old.cluster.uses_cnpg()) {
        let readers = old.cluster.spec.cross_region.iter().flat_map(|cross| &cross.to);
        builder.add_step(takeover::drop_slots(
            old,
            &readers.map(|region| names::standby_slot(region)).collect::<Vec<_>>(),
        ));
    }
    finish_move(builder, &site, &home);
}

/// Moves the public names, and leaves both regions to the tree again.
fn finish_move(builder: &mut ProcedureBuilder<'_>, site: &RecoverySite, home: &RecoverySite) {
    takeover::start_backups(builder, site);
    traffic::smoke_tests(builder, site)
        .into_iter()
        .for_each(|test| builder.add_step(test));
    takeover::public_names(builder, site);
    clients::add_steps(builder, site);
    if takeover::stops_services_last(builder) {
        takeover::repoint_other_regions(builder, site);
    }
    takeover::release_roles(builder, site);
    takeover::release_roles(builder, home);
    own::add_steps(builder, OwnPhase::Finish);
}

/// A primary's router drops a leader that stops writing, and with it the last WAL. A standby's router does not.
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
        format!("Let the router of {} also route to a standby", old.title()),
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
