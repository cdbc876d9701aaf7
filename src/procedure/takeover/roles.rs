//! Configures the living regions for their new roles, so that clients and standbys use the new primary.

use crate::assess::region as times;
use crate::plan::Kind;
use crate::procedure::builder::ProcedureBuilder;
use crate::procedure::call::StepCheck;
use crate::procedure::database::SiteDatabase;
use crate::procedure::site::{RecoverySite, SiteRole};
use crate::procedure::step::{Mark, RecoveryStep, StepAction};
use crate::procedure::step_id::StepKind;
use crate::procedure::{archive, cnpg};

/// The checks that the clients of a region can write.
fn clients_write(here: SiteDatabase<'_>, primary: &RecoverySite) -> Vec<StepCheck> {
    here.pool_is_available()
        .into_iter()
        .chain([here.accepts_clients(&primary.region)])
        .collect()
}

/// Applies the stage in the new primary region and the other living ones, and waits for the services.
pub(crate) fn redirect_clients(builder: &mut ProcedureBuilder<'_>, site: &RecoverySite) {
    let blueprint = builder.blueprint;
    let stage = builder.first_stage();
    if blueprint
        .postgres
        .iter()
        .any(|cluster| cluster.uses_patroni() && !cluster.on_kubernetes())
    {
        let step = builder.manual_step(
            StepKind::HostsFiles,
            format!("Install the files of {}/ on the hosts", stage.name()),
        );
        builder.add_step(
            step.note(format!(
                "{}/README.md lists the files. The pools then connect to the new primary.",
                stage.name()
            ))
            .with_mark(Mark::Writes),
        );
    }
    if !site.on_kubernetes {
        return;
    }
    let databases: Vec<_> = blueprint
        .postgres_on_kubernetes()
        .map(|cluster| builder.database(cluster, site))
        .collect();
    let pools = databases
        .iter()
        .filter(|db| db.cluster.has_pool())
        .map(|db| u64::from(db.cluster.spec.pool.replicas));
    let note = if !databases.is_empty() && databases.iter().all(|db| db.cluster.uses_cnpg()) {
        "This points the region's services to the database in the same region, which restarts them. It needs no \
         DNS change."
    } else {
        "This points the region's clients to the database in the same region, and turns on its backups. It needs \
         no DNS change."
    };
    let step = RecoveryStep::new(
        StepKind::PgClients,
        format!("Configure {} as the primary region", site.region),
    )
    .note(note)
    .before(databases.iter().map(|db| db.check_writer()));
    let step = builder
        .with_apply(step, site, stage, None)
        .after(databases.iter().flat_map(|db| clients_write(*db, site)));
    builder.add_step(
        step.with_estimate(times::pod_start_time(pools.max().unwrap_or(1)))
            .superseded_by([StepKind::OldOpen])
            .with_mark(Mark::Writes),
    );
    if !stops_services_last(builder) {
        repoint_other_regions(builder, site);
    }
    if builder.has_component(Kind::Service) {
        let step = RecoveryStep::new(
            StepKind::SvcSize,
            format!("Wait for the services of {} to scale up", site.region),
        )
        .at_site(site)
        .after([site.check_available("service", "every service has")])
        .with_estimate(times::scale_up_time(blueprint, &site.region))
        .cause("Pending pods need more nodes or quota. Images may be in a registry of the lost region.");
        builder.add_step(RecoveryStep {
            progress: site.diagnostic_commands(),
            ..step.with_mark(Mark::Serves)
        });
    }
}

/// Whether the old primary region loses its services, which must wait until DNS has moved their clients.
pub(crate) fn stops_services_last(builder: &ProcedureBuilder<'_>) -> bool {
    builder.intent.lost.is_none() && builder.has_cold_standby()
}

/// Leads the other living regions to the primary region.
pub(crate) fn repoint_other_regions(builder: &mut ProcedureBuilder<'_>, primary: &RecoverySite) {
    let blueprint = builder.blueprint;
    let stage = builder.first_stage();
    for site in builder
        .sites_with_roles(&[SiteRole::Living])
        .iter()
        .filter(|site| site.on_kubernetes)
    {
        let title = format!("Make {} follow {}", site.region, primary.region);
        let mut step = RecoveryStep::new(StepKind::PgFollow.qualified(&site.region), title);
        step.needs.push(site.step_id(StepKind::GitopsHold));
        let mut streams = Vec::new();
        let mut clusters = builder.standby_clusters(primary);
        clusters.retain(|cluster| builder.initial_role(cluster, site).is_some());
        for cluster in clusters {
            let here = builder.database(cluster, site);
            let there = builder.database(cluster, primary);
            archive::add_replay_step(builder, here);
            step = step.before([there.check_writer(), here.check_no_divergence(there)]);
            // Under the operator, the stage itself names the source.
            step.actions
                .extend((!cluster.uses_cnpg()).then(|| StepAction::Run(here.demote_command(there))));
            step = step.cause_with_command(
                "A standby that was ahead of the new primary must be copied again.",
                here.logs_command(),
            );
            streams.extend(
                [here.check_follows(there)]
                    .into_iter()
                    .chain(clients_write(here, primary)),
            );
        }
        let step = builder
            .with_apply(step, site, stage, None)
            .after(streams)
            .with_estimate(times::pod_start_time(3));
        let step = step.superseded_by([StepKind::OldOpen.qualified(&site.region)]);
        // A planned move is not over until the old primary follows. A failover does not wait for a third region.
        builder.add_step(if site.region != blueprint.primary().name {
            step.non_blocking()
        } else if stops_services_last(builder) {
            step.note("The strategy scales this region's services to zero.")
        } else {
            step.with_mark(Mark::Serves)
        });
    }
}

/// Ends what steps have set by themselves in the Clusters of the operator.
pub(crate) fn release_roles(builder: &mut ProcedureBuilder<'_>, site: &RecoverySite) {
    let Some(primary) = builder.find_site(SiteRole::Primary) else {
        return;
    };
    for cluster in builder.standby_clusters(&primary) {
        if let Some(here) = builder.database(cluster, site).as_cnpg() {
            builder.add_step(cnpg::release_role_step(builder, here, builder.first_stage()));
        }
    }
}
