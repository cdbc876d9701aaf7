//! The first phase after a loss: confirm the loss, decide, fence, and let the surviving region take over.

use super::builder::ProcedureBuilder;
use super::call::{CommandCall, Expect, StepCheck};
use super::database::SiteDatabase;
use super::site::{RecoverySite, SiteRole};
use super::step::{Mark, Mode, RecoveryStep, RepeatPolicy, StepAction};
use super::step_id::{StepId, StepKind};
use super::{clients, declared, edge, fencing, gitops, own, restore, takeover, traffic, volumes};
use crate::assess::region as times;
use crate::blueprint::raw::{DnsFailover, OwnPhase};
use crate::blueprint::{Postgres, PostgresRole, PostgresRuntime, names};

/// Adds the steps of a failover, in this order:
///
/// 1. Confirm that the region is unreachable, and decide to fail over. This comes before any fence, so that a false
///    alarm stops no healthy primary.
/// 2. Suspend the GitOps tool, which would otherwise revert the later steps.
/// 3. Fence the lost region. Every fence precedes every promotion, because the writes of two primaries cannot be
///    merged.
/// 4. Promote or restore the data in the surviving region, and then send the clients there.
/// 5. Switch to the replicas of lost buckets, and run the user's own final steps.
///
/// If no region survives, the later phases restore the data and move the clients to a new region.
pub(crate) fn add_steps(builder: &mut ProcedureBuilder<'_>) {
    let Some(lost) = builder.find_site(SiteRole::Lost) else {
        return;
    };

    let witness_count = add_witness_step(builder, &lost);
    add_decision(builder, &lost, witness_count);

    gitops::add_suspend_steps(builder);

    own::add_steps(builder, OwnPhase::Fence);
    fencing::add_fencing(builder, &lost);
    declared::add_stop(builder);

    if let Some(survivor) = builder.find_site(SiteRole::Primary) {
        add_data_steps(builder, &lost, &survivor);
        add_serving_steps(builder, &lost, &survivor);
    }

    add_bucket_steps(builder, &lost);
    if builder.intent.to.is_some() {
        own::add_steps(builder, OwnPhase::Finish);
    }
}

/// Promotes or restores the datastores and PVCs in the surviving region. This must come before its services are
/// reconfigured, or they would use a read-only standby or an empty volume.
fn add_data_steps(builder: &mut ProcedureBuilder<'_>, lost: &RecoverySite, survivor: &RecoverySite) {
    add_database_steps(builder, lost, survivor);
    restore::in_survivor(builder, lost, survivor);
    declared::add_takeovers(builder);
    volumes::add_steps(builder, survivor);
    own::add_promotions(builder);
}

/// Configures the surviving region as the primary region, sends the clients there, and starts its backups.
fn add_serving_steps(builder: &mut ProcedureBuilder<'_>, lost: &RecoverySite, survivor: &RecoverySite) {
    takeover::redirect_clients(builder, survivor);

    // If a Route 53 change or the user's own steps move the clients, the smoke tests must pass first. If health checks
    // have already moved the clients, waiting would protect nobody, so the tests come last and do not block. They also
    // come last if the blueprint has neither such records nor such steps.
    let tests_precede_dns = dns_waits_for_step(builder);
    if tests_precede_dns {
        for test in traffic::smoke_tests(builder, survivor) {
            builder.add_step(test);
        }
    }
    takeover::public_names(builder, survivor);
    clients::add_steps(builder, survivor);

    // The clients need none of these steps, so running them earlier would only lengthen the outage.
    fencing::publish_fence(builder, lost);
    takeover::start_backups(builder, survivor);
    takeover::release_roles(builder, survivor);

    if !tests_precede_dns {
        for test in traffic::smoke_tests(builder, survivor) {
            builder.add_step(test.non_blocking());
        }
    }
}

/// Whether a Route 53 record has no automatic failover, or the user's own steps move public names.
fn dns_waits_for_step(builder: &ProcedureBuilder<'_>) -> bool {
    let records = builder.dns_records();
    let has_manual_record = records.iter().any(|record| record.failover != DnsFailover::Automatic);
    has_manual_record || own::has_steps(builder, OwnPhase::Dns)
}

/// Adds a manual step for each lost bucket that has a replica. The stage's services already name the replica. The
/// on-call engineer applies them everywhere, and ends the replication so that nothing overwrites the replica.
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
                "Stop the replication from {}: see runbooks/bucket-{name}.md in the previous rendered output.",
                lost.region
            ))
            .non_blocking(),
        );
    }
}

/// Adds the step `see.lost`, which confirms that the lost region is unreachable, and returns the number of witnesses.
///
/// A witness is anything that can show that the region is still alive: its API server, its load balancer, or a standby
/// that streams from it. The step passes when no witness has shown a sign of life for `operations.recovery.witness`.
/// Without that wait, a short network fault could lead to a promotion beside a running primary. A run checks the step
/// again until the first irreversible step or the [`first_takeover_step`].
///
/// For example, a standby needs up to 35 s to notice that its primary is gone (X-RC-2). With the default `witness: 2m`,
/// the step is expected to take 35 s + 120 s = 155 s, plus the time of its commands.
///
/// A system without witnesses has no such step, and [`add_decision`] then always asks the on-call engineer.
fn add_witness_step(builder: &mut ProcedureBuilder<'_>, lost: &RecoverySite) -> usize {
    let blueprint = builder.blueprint;
    let standbys = standby_witnesses(builder, lost);
    let has_standby_witness = !standbys.is_empty();

    let mut witnesses = Vec::new();
    witnesses.extend(api_server_witness(lost));
    witnesses.extend(load_balancer_witness(builder, lost));
    witnesses.extend(standbys);
    if witnesses.is_empty() {
        return 0;
    }
    let witness_count = witnesses.len();

    let mut step = RecoveryStep::new(
        StepKind::SeeLost,
        format!("Confirm that {} is unreachable", lost.region),
    )
    .note(
        "An unreachable region is not necessarily down: its own clients may still reach it. Check the \
         provider's status page.",
    )
    // A region can answer although its database is beyond repair, so an approval can overrule each witness.
    .after(witnesses.into_iter().map(StepCheck::overrulable))
    .with_estimate(times::witness_time(blueprint))
    .superseded_by([first_takeover_step(builder)])
    .cause(
        "If only the link between the regions is down, do not fail over. If the region is healthy, use a \
         planned move, which loses nothing.",
    )
    .cause(
        "If the region answers but its database is beyond repair, approve this step. The fence then stops \
         that database.",
    );
    if has_standby_witness {
        step = step.note(
            "While you wait, the field \"committed\" must not advance on any standby: in a network partition, the \
             primary still sends its writes through the WAL archive. After any sign of life, make sure that the old \
             primary is stopped before you promote.",
        );
    }

    builder.add_step(RecoveryStep {
        // A drill fails over from a healthy region, so this step would never pass in a drill.
        mode: Mode::Incident,
        hold: blueprint.spec.operations.recovery.witness.secs(),
        confirm: Some(lost.region.clone()),
        ..step.with_mark(Mark::Witnesses)
    });
    witness_count
}

/// The check that the API server of the lost region does not answer, if the region runs Kubernetes.
fn api_server_witness(lost: &RecoverySite) -> Option<StepCheck> {
    if !lost.on_kubernetes {
        return None;
    }

    // The process gets one second more than the request, so that kubectl can report the timeout before it is stopped.
    let request_timeout = format!("--request-timeout={}s", times::SILENCE);
    let request = lost
        .kubectl(&["get", "--raw=/readyz", &request_timeout])
        .with_timeout(times::SILENCE + 1);
    let description = format!("the API server of {} does not answer", lost.region);
    Some(request.into_check(Expect::Unreachable, description))
}

/// The check that the load balancer of the lost region does not serve. The first DNS record supplies the host and the
/// health path of the request, so a system without records has no such witness.
fn load_balancer_witness(builder: &ProcedureBuilder<'_>, lost: &RecoverySite) -> Option<StepCheck> {
    let balancer = builder.blueprint.region(&lost.region)?.spec.load_balancer.as_ref()?;
    let records = builder.dns_records();

    // The request connects directly to the load balancer, because the public name may already lead to another region.
    let request = edge::health_request(records.first()?, Some(balancer.dns_name.as_str()));
    let description = format!("the load balancer of {} does not serve", lost.region);
    Some(request.into_check(Expect::Unreachable, description))
}

/// The checks that no standby on Kubernetes streams from the lost region. Every living region is asked, because a third
/// region may still reach a primary from which the region that takes over is cut off.
fn standby_witnesses(builder: &ProcedureBuilder<'_>, lost: &RecoverySite) -> Vec<StepCheck> {
    let mut checks = Vec::new();
    for site in builder.sites_with_roles(&[SiteRole::Primary, SiteRole::Secondary]) {
        for cluster in builder.standby_clusters(&site) {
            // A standby streams from the primary region, so it can tell nothing about a lost secondary region.
            if builder.initial_role(cluster, lost) == Some(PostgresRole::Primary) {
                let standby = builder.database(cluster, &site);
                let old_primary = builder.database(cluster, lost);
                checks.push(standby.is_cut_off(old_primary));
            }
        }
    }
    checks
}

/// The step at which another region begins to take over if no irreversible step comes earlier. `see.lost` is past from
/// then on, because stopping there would leave the failover half done.
fn first_takeover_step(builder: &ProcedureBuilder<'_>) -> StepId {
    if builder.intent.to.is_none() {
        return StepKind::NewBase.into();
    }
    let survivor = builder.find_site(SiteRole::Primary);
    if survivor.is_some_and(|survivor| !restore::clusters_to_restore(builder, &survivor).is_empty()) {
        return StepKind::RestoreBase.into();
    }
    StepKind::PgClients.into()
}

/// Adds the on-call engineer's decision to fail over, unless the blueprint makes the decision automatic and there are
/// enough witnesses. A drill first checks that each standby streams from the primary that the drill will stop.
fn add_decision(builder: &mut ProcedureBuilder<'_>, lost: &RecoverySite, witness_count: usize) {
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

    // An automatic decision needs a standby among the witnesses. The API server and the load balancer are asked from
    // the computer that runs hagen, so they also look unreachable if only that computer is cut off from them.
    let has_enough_witnesses = witness_count >= 2 && !standbys.is_empty();
    if decision.is_automatic() && has_enough_witnesses {
        return;
    }

    let is_primary = lost.region == builder.blueprint.primary().name;
    let cost = if is_primary {
        "Writes that have not reached another region will be lost. If the region will be back before this recovery \
         ends, you can wait for it instead and lose no data."
    } else {
        "The primary stops keeping WAL for that region, so its standby will have to be rebuilt."
    };
    let mut step = builder.loss_decision(&lost.region).note(cost);
    if !is_primary {
        // No database is promoted, so "fail over" would ask for more than the run does.
        step.title = format!("Continue without {}?", lost.region);
    }
    let progress = standbys.iter().map(|here| here.last_commit()).collect();
    builder.add_step(RecoveryStep { progress, ..step });
}

/// Adds the steps for each PostgreSQL cluster, by its role in the surviving region, and then those for managed Redis
/// and for brokers.
fn add_database_steps(builder: &mut ProcedureBuilder<'_>, lost: &RecoverySite, survivor: &RecoverySite) {
    let blueprint = builder.blueprint;
    for cluster in &blueprint.postgres {
        let database = builder.database(cluster, survivor);
        let in_pods = cluster.is_self_hosted() && cluster.on_kubernetes();
        match builder.initial_role(cluster, survivor) {
            // A secondary region is lost, so there is nothing to promote.
            Some(PostgresRole::Primary) => drop_slot(builder, database, lost),
            Some(PostgresRole::Standby) if in_pods => add_standby_promotion(builder, database, lost),
            // `restore::in_survivor` adds the steps for this cluster.
            None if restore::restores_itself(cluster) => {}
            _ => {
                if !super::managed::promote_postgres(builder, database) {
                    builder.add_step(takeover::promote_by_hand(builder, database));
                }
            }
        }
    }
    super::managed::promote_other_stores(builder, survivor);
}

/// Prepares and promotes a standby on Kubernetes. It first stops waiting for unreachable WAL archives, which would
/// delay the promotion. Then its position is recorded, and it gets the slots of the regions that will follow it.
fn add_standby_promotion(builder: &mut ProcedureBuilder<'_>, standby: SiteDatabase<'_>, lost: &RecoverySite) {
    super::archive::add_replay_step(builder, standby);
    builder.add_step(note_position(standby, lost));
    takeover::keep_wal(builder, standby);

    // The fence check also passes if the API server is only too slow to answer. A primary that still sends WAL is
    // certainly alive, so the standby must not be streaming either.
    let old_primary = builder.database(standby.cluster, lost);
    let guards = [old_primary.is_fenced(), standby.is_cut_off(old_primary)];
    let mut step = takeover::promotion_step(standby, standby.promote_command(), guards);

    // If a third region is already promoted, this promotion would create a second primary. If a third region is
    // ahead, this promotion would lose the writes that only that region has received.
    for site in builder.sites_with_roles(&[SiteRole::Secondary]) {
        if builder.initial_role(standby.cluster, &site).is_none() {
            continue;
        }
        let other_standby = builder.database(standby.cluster, &site);
        step = step.before([
            other_standby.check_standby(1).overrulable(),
            standby.has_caught_up(other_standby).overrulable(),
        ]);
        step = step.cause(format!(
            "If the standby in {0} is further ahead or already promoted, plan with --to {0}.",
            site.region
        ));
    }

    builder.add_step(
        step.cause("If WAL still arrives, the old primary is still running. Stop it, or isolate it from the network."),
    );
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
        format!("Drop the replication slot of {} in {}", lost.region, here.title()),
    );
    builder.add_step(step.note(format!(
        "On a Patroni member, run: patronictl edit-config --force --set slots.{slot}=null"
    )));
}

/// The step `pg.far`, which records in the journal how far the standby has replayed. If the blueprint names a global
/// Prometheus, the step also records the last known state of the old primary.
///
/// The report derives the data loss from these values. For example, if the old primary was last seen at WAL position
/// 5,000 and the standby has reached 4,200, at least 800 bytes are lost. The step must precede the promotion, because
/// the new primary's own writes advance its position and would hide the loss.
fn note_position(standby: SiteDatabase<'_>, lost: &RecoverySite) -> RecoveryStep {
    let mut step = RecoveryStep::new(
        standby.step_id(StepKind::PgFar),
        format!("Record the WAL position of {}", standby.title()),
    )
    .at_site(standby.site)
    .note("The highest position and the time of the last commit are your recovery point.")
    .before([standby.check_standby(1)])
    .with_action(StepAction::Note("members".to_owned(), standby.member_status()))
    .superseded_by([standby.step_id(StepKind::PgPromote)]);

    if let Some(address) = &standby.blueprint.spec.operations.recovery.prometheus {
        for (name, query) in old_primary_queries(standby.cluster, lost) {
            let command = CommandCall::prometheus_query(address.as_str(), &query);
            step = step.with_action(StepAction::Note(name.to_owned(), command));
        }
    }

    RecoveryStep {
        repeat_policy: RepeatPolicy::Once,
        ..step
    }
}

/// The PromQL queries about the old primary, each with the name under which the run and the report look it up.
///
/// `written` is its highest WAL position, and `seen` is the time of its last scrape as a primary. Both look back 6
/// hours, because a lost region has no current samples.
fn old_primary_queries(cluster: &Postgres, lost: &RecoverySite) -> Vec<(&'static str, String)> {
    let region = &lost.region;
    match cluster.runtime() {
        PostgresRuntime::Cnpg => {
            let namespace = &lost.namespace;
            let object = cluster.object();
            let primary = format!(
                "cnpg_pg_replication_in_recovery{{region=\"{region}\",namespace=\"{namespace}\",\
                 pod=~\"{object}-[0-9]+\"}} == 0"
            );
            // CloudNativePG's metrics have no WAL position, so there is no query for `written`.
            vec![("seen", format!("max(max_over_time(timestamp({primary})[6h:5s]))"))]
        }
        PostgresRuntime::Patroni | PostgresRuntime::External => {
            let scope = cluster.scope();
            let written =
                format!("max(max_over_time(patroni_xlog_location{{region=\"{region}\",scope=\"{scope}\"}}[6h]))");
            let seen = format!(
                "max(max_over_time(timestamp(patroni_primary{{region=\"{region}\",scope=\"{scope}\"}} == 1)[6h:5s]))"
            );
            vec![("written", written), ("seen", seen)]
        }
    }
}
