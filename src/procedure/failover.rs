//! The first phase after a loss: be sure, decide, fence, and let the surviving region take over.

use super::builder::ProcedureBuilder;
use super::call::{CommandCall, Expect};
use super::database::SiteDatabase;
use super::site::{RecoverySite, SiteRole};
use super::step::{Mark, Mode, RecoveryStep, RepeatPolicy, StepAction};
use super::step_id::{StepId, StepKind};
use super::{clients, declared, edge, fencing, gitops, own, restore, takeover, traffic, volumes};
use crate::assess::region as times;
use crate::blueprint::raw::{DnsFailover, OwnPhase};
use crate::blueprint::{PostgresRole, PostgresRuntime, names};

pub(crate) fn add_steps(builder: &mut ProcedureBuilder<'_>) {
    let Some(lost) = builder.find_site(SiteRole::Lost) else {
        return;
    };
    let witnesses = add_witness_step(builder, &lost);
    add_decision(builder, &lost, witnesses);
    gitops::add_suspend_steps(builder);
    own::add_steps(builder, OwnPhase::Fence);
    fencing::add_fencing(builder, &lost);
    declared::add_stop(builder);
    if let Some(site) = builder.find_site(SiteRole::Primary) {
        add_database_steps(builder, &lost, &site);
        restore::in_survivor(builder, &lost, &site);
        declared::add_takeovers(builder);
        volumes::add_steps(builder, &site);
        own::add_promotions(builder);
        takeover::redirect_clients(builder, &site);
        // If health checks have already moved the clients, the smoke tests do not block.
        let is_held = builder
            .dns_records()
            .iter()
            .any(|record| record.failover != DnsFailover::Automatic)
            || own::has_steps(builder, OwnPhase::Dns);
        let tests = traffic::smoke_tests(builder, &site);
        tests
            .iter()
            .filter(|_| is_held)
            .for_each(|test| builder.add_step(test.clone()));
        takeover::public_names(builder, &site);
        clients::add_steps(builder, &site);
        fencing::publish_fence(builder, &lost);
        takeover::start_backups(builder, &site);
        takeover::release_roles(builder, &site);
        tests
            .into_iter()
            .filter(|_| !is_held)
            .for_each(|test| builder.add_step(test.non_blocking()));
    }
    add_bucket_steps(builder, &lost);
    if builder.intent.to.is_some() {
        own::add_steps(builder, OwnPhase::Finish);
    }
}

/// The stage names the replica of each lost bucket. People see that every service gets it, and that nothing overwrites
/// it.
fn add_bucket_steps(builder: &mut ProcedureBuilder<'_>, lost: &RecoverySite) {
    let blueprint = builder.blueprint;
    let stage = builder.first_stage().name();
    let Some(region) = blueprint.region(&lost.region) else {
        return;
    };
    for (name, bucket) in blueprint
        .spec
        .storage
        .iter()
        .filter(|(_, it)| region.is_called(it.home_region(blueprint)))
    {
        let Some(replica) = &bucket.replica_bucket else {
            continue;
        };
        let step = builder.manual_step(
            StepKind::Bucket.qualified(name),
            format!("Switch the services to the bucket {replica}"),
        );
        let step = step.note(format!(
            "The services in the plan's {stage}/ use this bucket. Apply them in every region that does not have them \
             yet."
        ));
        builder.add_step(
            step.note(format!(
                "End the replication from {}: see runbooks/bucket-{name}.md of the previous tree.",
                lost.region
            ))
            .non_blocking(),
        );
    }
}

/// Adds the step that asks the witnesses, and counts them.
fn add_witness_step(builder: &mut ProcedureBuilder<'_>, lost: &RecoverySite) -> usize {
    let blueprint = builder.blueprint;
    let mut checks = Vec::new();
    // Until then, a region that comes back stops the failover.
    let mut point_of_no_return = StepId::from(if builder.intent.to.is_some() {
        StepKind::PgClients
    } else {
        StepKind::NewBase
    });
    if builder
        .find_site(SiteRole::Primary)
        .is_some_and(|site| !restore::clusters_to_restore(builder, &site).is_empty())
    {
        point_of_no_return = StepKind::RestoreBase.into();
    }
    if lost.on_kubernetes {
        let command = lost.kubectl(&[
            "get",
            "--raw=/readyz",
            &format!("--request-timeout={}s", times::SILENCE),
        ]);
        checks.push(command.with_timeout(times::SILENCE + 1).into_check(
            Expect::Silent,
            format!("the API server of {} does not answer", lost.region),
        ));
    }
    let balancer = blueprint
        .region(&lost.region)
        .and_then(|region| region.spec.load_balancer.as_ref());
    if let Some(balancer) = balancer
        && let Some(record) = builder.dns_records().first()
    {
        let description = format!("the load balancer of {} does not serve", lost.region);
        checks.push(
            edge::health_request(record, Some(balancer.dns_name.as_str())).into_check(Expect::Silent, description),
        );
    }
    if let Some(site) = builder.find_site(SiteRole::Primary)
        && let Some(cluster) = builder.standby_clusters(&site).first()
    {
        point_of_no_return = builder.database(cluster, &site).step_id(StepKind::PgPromote);
    }
    for site in builder.sites_with_roles(&[SiteRole::Primary, SiteRole::Living]) {
        let clusters = builder.standby_clusters(&site).into_iter();
        for cluster in clusters.filter(|cluster| builder.initial_role(cluster, lost) == Some(PostgresRole::Primary)) {
            checks.push(
                builder
                    .database(cluster, &site)
                    .is_cut_off(builder.database(cluster, lost)),
            );
        }
    }
    if let Some(first) = super::managed::first_promotion(builder)
        .or_else(|| declared::first_succession(builder))
        .filter(|_| point_of_no_return.kind() == Some(StepKind::PgClients))
    {
        point_of_no_return = first;
    }
    let count = checks.len();
    if count > 0 {
        let step = RecoveryStep::new(StepKind::SeeLost, format!("Confirm that {} is silent", lost.region))
            .note(
                "Silence does not prove that the region is down. Its own clients may still reach it. Look at the \
                 provider's status page.",
            )
            .after(checks.into_iter().map(|check| check.overrulable()))
            .with_estimate(times::witness_time(blueprint))
            .superseded_by([point_of_no_return])
            .cause(
                "If only the link between the regions is down, do not fail over. If the region is healthy, use a \
                 planned move, which loses nothing.",
            )
            .cause(
                "If the region answers but its database is beyond repair, approve this step. The fence then stops \
                 that database.",
            );
        let step = if step
            .after
            .iter()
            .any(|check| matches!(check.expect, Expect::Members(_)))
        {
            step.note(
                "While you wait, the value of committed must not advance on any standby: a primary that is only cut \
                 off still sends its writes through the archive. After any sign of life, make sure that the old \
                 primary is stopped before you promote.",
            )
        } else {
            step
        };
        let hold = blueprint.spec.operations.recovery.witness.secs();
        let confirm = Some(lost.region.clone());
        builder.add_step(RecoveryStep {
            mode: Mode::Incident,
            hold,
            confirm,
            ..step.with_mark(Mark::Witnesses)
        });
    }
    count
}

fn add_decision(builder: &mut ProcedureBuilder<'_>, lost: &RecoverySite, witnesses: usize) {
    let decision = &builder.blueprint.spec.operations.decision;
    let site = builder.find_site(SiteRole::Primary);
    let standbys: Vec<_> = site
        .iter()
        .flat_map(|site| {
            builder
                .standby_clusters(site)
                .into_iter()
                .map(|p| builder.database(p, site))
        })
        .collect();
    for &here in &standbys {
        let step = RecoveryStep::new(
            here.step_id(StepKind::PgHealthy),
            format!("Check that {} is ready to take over", here.title()),
        )
        .at_site(here.site);
        let step = step
            .after([here.check_follows(builder.database(here.cluster, lost))])
            .superseded_by([here.step_id(StepKind::FenceTry)])
            .superseded_by(own::fence_ids(builder));
        builder.add_step(RecoveryStep {
            mode: Mode::Drill,
            ..step
        });
    }
    // The other witnesses are asked from the computer of the run, which may itself be the one that is cut off.
    if decision.is_automatic() && witnesses >= 2 && !standbys.is_empty() {
        return;
    }
    let cost = if lost.region == builder.blueprint.primary().name {
        "Writes that have not left the region are lost. If the region will be back before this recovery ends, \
         waiting loses nothing."
    } else {
        "The primary stops keeping WAL for that region, so the region will need a new copy of the data."
    };
    let step = builder.loss_decision(&lost.region).note(cost);
    let progress = standbys.iter().map(|here| here.last_commit()).collect();
    builder.add_step(RecoveryStep { progress, ..step });
}

fn add_database_steps(builder: &mut ProcedureBuilder<'_>, lost: &RecoverySite, site: &RecoverySite) {
    let blueprint = builder.blueprint;
    for cluster in &blueprint.postgres {
        let here = builder.database(cluster, site);
        let old = builder.database(cluster, lost);
        let in_pods = cluster.is_self_hosted() && cluster.on_kubernetes();
        match builder.initial_role(cluster, site) {
            Some(PostgresRole::Primary) => drop_slot(builder, here, lost),
            Some(PostgresRole::Standby) if in_pods => {
                super::archive::add_replay_step(builder, here);
                builder.add_step(note_position(here, lost));
                takeover::keep_wal(builder, here);
                // A slow API server looks silent, too. A primary that still sends WAL is alive for sure.
                let mut step =
                    takeover::promotion_step(here, here.promote_command(), [old.is_fenced(), here.is_cut_off(old)]);
                for third in builder
                    .sites_with_roles(&[SiteRole::Living])
                    .iter()
                    .filter(|site| builder.initial_role(cluster, site).is_some())
                {
                    let third = builder.database(cluster, third);
                    step = step.before([
                        third.check_standby(1).overrulable(),
                        here.has_caught_up(third).overrulable(),
                    ]);
                    step = step.cause(format!(
                        "If {0} is ahead or promoted, plan with --to {0}.",
                        third.site.region
                    ));
                }
                builder.add_step(
                    step.cause("If WAL still arrives, the old primary is still running. Stop it, or cut it off."),
                );
            }
            None if restore::restores_itself(cluster) => {}
            _ => {
                if !super::managed::promote_postgres(builder, here) {
                    builder.add_step(takeover::promote_by_hand(builder, here));
                }
            }
        }
    }
    super::managed::promote_other_stores(builder, site);
}

/// The slot of a lost secondary would fill the primary's disk.
fn drop_slot(builder: &mut ProcedureBuilder<'_>, here: SiteDatabase<'_>, lost: &RecoverySite) {
    let slot = match builder
        .initial_role(here.cluster, lost)
        .filter(|_| here.cluster.uses_patroni())
    {
        Some(PostgresRole::Standby) => names::standby_slot(&lost.region),
        Some(PostgresRole::Subscriber) => names::subscriber_slot(&lost.region),
        _ => return,
    };
    if here.cluster.on_kubernetes() {
        // A region that returns under its name gets the same slot again.
        let step = takeover::drop_slots(here, &[slot]);
        return builder.add_step(if builder.intent.rebuilds_in_place() {
            step.superseded_by([StepKind::OldOpen])
        } else {
            step
        });
    }
    let step = builder.manual_step(
        here.step_id(StepKind::PgRelease),
        format!("Drop the slot of {} in {}", lost.region, here.title()),
    );
    builder.add_step(step.note(format!(
        "On a member, run: patronictl edit-config --force --set slots.{slot}=null"
    )));
}

/// Records the positions from which the report derives the data loss.
fn note_position(here: SiteDatabase<'_>, lost: &RecoverySite) -> RecoveryStep {
    let mut step = RecoveryStep::new(
        here.step_id(StepKind::PgFar),
        format!("Record the WAL position of {}", here.title()),
    )
    .at_site(here.site)
    .note("The highest position and the time of the last commit are your recovery point.")
    .before([here.check_standby(1)])
    .with_action(StepAction::Note("members".to_owned(), here.member_status()))
    .superseded_by([here.step_id(StepKind::PgPromote)]);
    if let Some(address) = &here.blueprint.spec.operations.recovery.prometheus {
        match here.cluster.runtime() {
            PostgresRuntime::Cnpg => {
                // The operator's metrics have no WAL position.
                let region = &lost.region;
                let namespace = &lost.namespace;
                let object = here.cluster.object();
                let primary = format!(
                    "cnpg_pg_replication_in_recovery{{region=\"{region}\",namespace=\"{namespace}\",\
                     pod=~\"{object}-[0-9]+\"}} == 0"
                );
                let seen = CommandCall::prometheus_query(
                    address.as_str(),
                    &format!("max(max_over_time(timestamp({primary})[6h:5s]))"),
                );
                step = step.with_action(StepAction::Note("seen".to_owned(), seen));
            }
            PostgresRuntime::Patroni | PostgresRuntime::External => {
                let region = &lost.region;
                let scope = here.cluster.scope();
                let written =
                    format!("max(max_over_time(patroni_xlog_location{{region=\"{region}\",scope=\"{scope}\"}}[6h]))");
                let seen = format!(
                    "max(max_over_time(timestamp(patroni_primary{{region=\"{region}\",scope=\"{scope}\"}} == \
                     1)[6h:5s]))"
                );
                for (name, query) in [("written", written), ("seen", seen)] {
                    step = step.with_action(StepAction::Note(
                        name.to_owned(),
                        CommandCall::prometheus_query(address.as_str(), &query),
                    ));
                }
            }
        }
    }
    RecoveryStep {
        again: RepeatPolicy::Once,
        ..step
    }
}
