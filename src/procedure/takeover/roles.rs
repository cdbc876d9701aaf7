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

/// Points the clients of the databases to the primaries in `site`, by applying the first stage of the recovery.
///
/// The files of Patroni hosts come first, in a manual step. If `site` runs Kubernetes, the stage is then applied there
/// and in the other living regions, and the last step waits for the services of `site` to scale up.
pub(crate) fn redirect_clients(builder: &mut ProcedureBuilder<'_>, site: &RecoverySite) {
    let clusters = &builder.blueprint.postgres;
    let has_patroni_hosts = clusters
        .iter()
        .any(|cluster| cluster.uses_patroni() && !cluster.on_kubernetes());
    if has_patroni_hosts {
        builder.add_step(host_files_step(builder));
    }
    if !site.on_kubernetes {
        return;
    }

    builder.add_step(primary_region_step(builder, site));

    // If the stage scales the services of the old primary region to zero, applying it there now would cut off the
    // clients that DNS still sends there. The planned move then adds these steps after the DNS change.
    if !stops_services_last(builder) {
        repoint_other_regions(builder, site);
    }

    if builder.has_component(Kind::Service) {
        builder.add_step(scale_up_step(builder, site));
    }
}

/// The manual step that installs the files of the stage on the hosts outside Kubernetes.
fn host_files_step(builder: &ProcedureBuilder<'_>) -> RecoveryStep {
    let stage = builder.first_stage().name();
    builder
        .manual_step(
            StepKind::HostsFiles,
            format!("Install the files of {stage}/ on the hosts"),
        )
        .note(format!(
            "{stage}/README.md lists the files. The connection poolers then connect to the new primary."
        ))
        .with_mark(Mark::Writes)
}

/// The step `pg.clients`, which applies the stage in the primary region and checks that clients can write there.
///
/// Each connection pool is assumed to replace one pod at a time, in 30 s (X-RC-3), so the largest pool sets the
/// estimate. For example, pools of 2 and 3 replicas take 3 × 30 s = 90 s. Without a pool, the estimate is 30 s.
/// `add_step` adds the time of the step's commands.
fn primary_region_step(builder: &ProcedureBuilder<'_>, site: &RecoverySite) -> RecoveryStep {
    let databases: Vec<_> = builder
        .blueprint
        .postgres_on_kubernetes()
        .map(|cluster| builder.database(cluster, site))
        .collect();
    let largest_pool = databases
        .iter()
        .filter(|database| database.cluster.has_pool())
        .map(|database| u64::from(database.cluster.spec.pool.replicas))
        .max();

    let uses_only_cnpg = !databases.is_empty() && databases.iter().all(|database| database.cluster.uses_cnpg());
    let note = if uses_only_cnpg {
        "This points the region's services to the database in the same region, which restarts them. It needs no \
         DNS change."
    } else {
        "This points the region's clients to the database in the same region, and turns on its backups. It needs \
         no DNS change."
    };

    let title = format!("Configure {} as the primary region", site.region);
    let step = RecoveryStep::new(StepKind::PgClients, title)
        .note(note)
        .before(databases.iter().map(|database| database.check_writer()));
    builder
        .with_apply(step, site, builder.first_stage(), None)
        .after(databases.iter().flat_map(|database| clients_write(*database, site)))
        .with_estimate(times::pod_start_time(largest_pool.unwrap_or(1)))
        .superseded_by([StepKind::OldOpen])
        .with_mark(Mark::Writes)
}

/// The step that waits until every service of the region has rolled out, with at least its minimum of pods.
fn scale_up_step(builder: &ProcedureBuilder<'_>, site: &RecoverySite) -> RecoveryStep {
    let title = format!("Wait for the services of {} to scale up", site.region);
    let step = RecoveryStep::new(StepKind::SvcSize, title)
        .at_site(site)
        .after([site.check_available("service", "every service has")])
        .with_estimate(times::scale_up_time(builder.blueprint, &site.region))
        .cause("Pending pods need more nodes or quota. Images may be in a registry of the lost region.");
    RecoveryStep {
        progress: site.diagnostic_commands(),
        ..step.with_mark(Mark::Serves)
    }
}

/// Whether the old primary region loses its services, which must wait until DNS has moved their clients.
pub(crate) fn stops_services_last(builder: &ProcedureBuilder<'_>) -> bool {
    builder.intent.lost.is_none() && builder.has_cold_standby()
}

/// Makes the standbys and clients of the other living regions follow the primary region.
pub(crate) fn repoint_other_regions(builder: &mut ProcedureBuilder<'_>, primary: &RecoverySite) {
    let blueprint = builder.blueprint;
    let stage = builder.first_stage();
    for site in builder
        .sites_with_roles(&[SiteRole::Secondary])
        .iter()
        .filter(|site| site.on_kubernetes)
    {
        let title = format!("Point {} at the primary region {}", site.region, primary.region);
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
                "A standby that was ahead of the new primary must be rebuilt.",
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

/// Removes the promotion tokens that earlier steps may have set in the CloudNativePG Clusters of a region.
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
