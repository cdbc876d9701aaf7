//! Stops what runs in the lost region, as far as it can be reached.

use super::builder::ProcedureBuilder;
use super::database::SiteDatabase;
use super::gitops;
use super::site::RecoverySite;
use super::step::{Mark, RecoveryStep, RepeatPolicy, StepAction};
use super::step_id::StepKind;
use super::workloads::SiteWorkloads;
use crate::assess::region as times;
use crate::blueprint::{PostgresRole, PostgresRuntime, Region, Service};

/// Adds the steps that stop the writes in the lost region, in this order: PostgreSQL on hosts, PostgreSQL on
/// Kubernetes, the services and jobs, and whatever else writes to a provider's database.
///
/// A region that looks lost may still be running, or may come back. Without a fence, its old primary would accept
/// writes beside the promoted standby. hagen stops only what runs on Kubernetes, so the other steps are manual.
pub(super) fn add_fencing(builder: &mut ProcedureBuilder<'_>, lost: &RecoverySite) {
    let blueprint = builder.blueprint;
    if has_primary_on_hosts(builder, lost) {
        let step = builder.manual_step(
            StepKind::FenceHosts,
            format!("Stop the PostgreSQL hosts of {}", lost.region),
        );
        builder.add_step(step.note(
            "Power them off, or cut off their network. hagen does not watch them, so make sure that they stay off.",
        ));
    }

    for cluster in blueprint.postgres_on_kubernetes() {
        let runs_in_lost_region = builder.initial_role(cluster, lost).is_some();
        if runs_in_lost_region {
            builder.add_step(database_fence_step(builder, builder.database(cluster, lost)));
        }
    }

    stop_workloads(builder, lost);

    let promotes_provider_database = super::managed::promotes_database(builder);
    if promotes_provider_database {
        let step = builder.manual_step(
            StepKind::FenceProvided,
            format!("Stop the writes to the databases of {}", lost.region),
        );
        builder.add_step(step.note(
            "hagen cannot stop a primary that a provider runs. Stop or disconnect the clients that still write to \
             it, as far as you can reach them.",
        ));
    }
}

/// Whether the lost region has the primary of a Patroni cluster that runs outside Kubernetes.
fn has_primary_on_hosts(builder: &ProcedureBuilder<'_>, lost: &RecoverySite) -> bool {
    let clusters = builder.blueprint.postgres.iter();
    clusters
        .filter(|cluster| cluster.uses_patroni() && !cluster.on_kubernetes())
        .any(|cluster| builder.initial_role(cluster, lost) == Some(PostgresRole::Primary))
}

/// The step `fence.try`, which stops a PostgreSQL cluster on Kubernetes in the lost region.
///
/// Its commands may fail, and its check also passes if the API server is unreachable. Otherwise a region that is really
/// down would block the failover. A run repeats the step beside the later steps, because the region may come back.
fn database_fence_step(builder: &ProcedureBuilder<'_>, database: SiteDatabase<'_>) -> RecoveryStep {
    let mut step = RecoveryStep::new(
        database.step_id(StepKind::FenceTry),
        format!("Stop {}, if it can be reached", database.title()),
    )
    .at_site(database.site);

    // The GitOps tool is suspended first, because it could revert the fence and start the database again.
    if let Some(suspend) = builder.suspend_command(database.site, true) {
        step = step.with_action(StepAction::Try(suspend));
    }

    // If the region is rebuilt in place, the fence would also stop the new database. So it ends as soon as the region
    // is known to hold no old data. Otherwise it lasts until someone confirms that the region cannot start again.
    let end_of_fence = if builder.intent.rebuilds_in_place() {
        StepKind::NewReady
    } else {
        StepKind::FenceEnd
    };

    let step = step
        .note("If the cluster does not answer, continue. Isolate the region at the provider as soon as you can.")
        .note(
            "If the region returns, it elects its old primary again, so repeat this step until that can no longer \
             happen. hagen repeats it every 10 s for as long as it runs.",
        )
        .note(
            "You can roll back this step only before a promotion. After that, the old primary would be a second \
             primary.",
        )
        .with_action(StepAction::Try(database.fence_command(true)))
        .after([database.is_fenced()])
        .with_estimate(times::stop_time(database.blueprint, database.cluster))
        .superseded_by([end_of_fence])
        .cause(match database.cluster.runtime() {
            PostgresRuntime::Cnpg => {
                "Fencing needs the CloudNativePG operator, which admits the change and counts the ready instances. \
                 If the operator is down, power the nodes off at the provider, and approve."
            }
            PostgresRuntime::Patroni | PostgresRuntime::External => {
                "Pods on dead nodes stay Terminating. Power those nodes off at the provider, and approve."
            }
        });
    RecoveryStep {
        repeat_policy: RepeatPolicy::Always,
        undo: Some(database.fence_command(false)),
        ..step.with_mark(Mark::Stops)
    }
}

/// Jobs must not run in two regions, and services must not write to a provider's old primary.
fn stop_workloads(builder: &mut ProcedureBuilder<'_>, lost: &RecoverySite) {
    let blueprint = builder.blueprint;
    let Some(region) = blueprint.region(&lost.region) else {
        return;
    };
    let workloads = SiteWorkloads::new(blueprint, region, lost, |_| true);
    let commands = workloads.stop_commands();
    if commands.is_empty() {
        return;
    }
    let title = format!("Stop the services and jobs of {}, if they can be reached", lost.region);
    let mut step = RecoveryStep::new(StepKind::FenceWork, title)
        .at_site(lost)
        .note(
            "If the cluster does not answer, continue. Repeat this step when it returns; hagen repeats it for as \
             long as it runs.",
        )
        .note("Pods get their grace period to end. Runs of jobs that have not succeeded are deleted.")
        .after([workloads.check_stopped(blueprint.spec.metadata.epoch)])
        .superseded_by([if builder.intent.rebuilds_in_place() {
            StepKind::NewBase
        } else {
            StepKind::FenceEnd
        }])
        .cause(
            "A GitOps tool or another controller may start them again. Stop that controller, or isolate the region.",
        );
    step.actions.extend(
        builder
            .suspend_command(lost, true)
            .into_iter()
            .chain(commands)
            .map(StepAction::Try),
    );
    let step = workloads
        .start_commands()
        .into_iter()
        .fold(step, RecoveryStep::with_undo);
    builder.add_step(RecoveryStep {
        repeat_policy: RepeatPolicy::Always,
        ..step.non_blocking()
    });
}

/// Puts the stopped region into git. That cannot come before the promotion, because the stage also changes the roles.
pub(super) fn publish_fence(builder: &mut ProcedureBuilder<'_>, lost: &RecoverySite) {
    let Some(tool) = builder
        .blueprint
        .spec
        .operations
        .gitops
        .as_ref()
        .filter(|_| lost.on_kubernetes)
    else {
        return;
    };
    let region = &lost.region;
    let stage = builder.first_stage();
    let step = builder
        .manual_step(
            StepKind::GitFence,
            format!(
                "Merge the rendered output in {}/ into your repository to keep {region} stopped",
                stage.name()
            ),
        )
        .note(format!(
            "Do it now. Until the repository has {}/{region}/kubernetes, the GitOps tool there applies the previous \
             rendered output when the region returns. To update your blueprint, run `hagen recover commit` with the \
             plan's directory.",
            stage.name()
        ))
        .with_action(StepAction::Publish(stage))
        .after(gitops::check_merged(tool, stage))
        .superseded_by([StepKind::OldOpen, StepKind::NewBase, StepKind::GitMerge]);
    builder.add_step(step.non_blocking());
}

/// Returns the step that waits for the pods of a new region. `apply` is that step, unless the region is rebuilt in
/// place and has workloads that no apply starts, because their objects do not set what the fence has changed.
pub(super) fn lift_fence(
    builder: &mut ProcedureBuilder<'_>,
    apply: RecoveryStep,
    site: &RecoverySite,
    region: &Region,
) -> RecoveryStep {
    let blueprint = builder.inputs.joining.unwrap_or(builder.plan).blueprint;
    let stays_stopped = |service: &Service| service.autoscaled(region) || service.spec.adopted.is_some();
    let workloads = SiteWorkloads::new(blueprint, region, site, stays_stopped);
    let commands = workloads.start_commands();
    if commands.is_empty() || !builder.intent.reuses_name(builder.blueprint) {
        return apply;
    }
    builder.add_step(apply.with_estimate(times::pod_start_time(1)));
    let step = RecoveryStep::new(
        StepKind::FenceLift,
        format!("Start the stopped workloads of {} again", site.region),
    )
    .at_site(site)
    .note("An autoscaler does not start a workload that has no pods.")
    .after([workloads.check_started()]);
    let actions = commands.into_iter().map(StepAction::Run).collect();
    RecoveryStep {
        actions,
        progress: site.diagnostic_commands(),
        ..step
    }
}
