//! Stops what runs in the lost region, as far as it can be reached.

use super::builder::ProcedureBuilder;
use super::gitops;
use super::site::RecoverySite;
use super::step::{Mark, RecoveryStep, RepeatPolicy, StepAction};
use super::step_id::StepKind;
use super::workloads::SiteWorkloads;
use crate::assess::region as times;
use crate::blueprint::{PostgresRole, PostgresRuntime, Region, Service};

pub(super) fn add_fencing(builder: &mut ProcedureBuilder<'_>, lost: &RecoverySite) {
    let mut on_hosts = builder
        .blueprint
        .postgres
        .iter()
        .filter(|p| p.uses_patroni() && !p.on_kubernetes());
    if on_hosts.any(|cluster| builder.initial_role(cluster, lost) == Some(PostgresRole::Primary)) {
        let step = builder.manual_step(
            StepKind::FenceHosts,
            format!("Stop the PostgreSQL hosts of {}", lost.region),
        );
        builder.add_step(step.note(
            "Power them off, or cut off their network. hagen does not watch them, so make sure that they stay off.",
        ));
    }
    let clusters: Vec<_> = builder
        .blueprint
        .postgres_on_kubernetes()
        .filter(|p| builder.initial_role(p, lost).is_some())
        .collect();
    let returns = builder.intent.rebuilds_in_place();
    for cluster in clusters {
        let here = builder.database(cluster, lost);
        let mut step = RecoveryStep::new(
            here.step_id(StepKind::FenceTry),
            format!("Stop {}, if it can be reached", here.title()),
        )
        .at_site(lost);
        step.actions
            .extend(builder.suspend_command(lost, true).map(StepAction::Try));
        let step = step
            .note("If the cluster does not answer, continue. Cut the region off at the provider as soon as you can.")
            .note(
                "A returning region elects its old primary again, so repeat this step until that cannot happen. hagen \
                 does so every 10 s for as long as it runs.",
            )
            .note("You can go back only before a promotion. After that, the old primary would be a second primary.")
            .with_action(StepAction::Try(here.fence_command(true)))
            .after([here.is_fenced()])
            .with_estimate(times::stop_time(here.cluster))
            .superseded_by([if returns {
                StepKind::NewReady
            } else {
                StepKind::FenceEnd
            }])
            .cause(match cluster.runtime() {
                PostgresRuntime::Cnpg => {
                    "Fencing needs the CloudNativePG operator, which admits the change and counts the ready members. \
                     If the operator is down, power the nodes off at the provider, and approve."
                }
                PostgresRuntime::Patroni | PostgresRuntime::External => {
                    "Pods on dead nodes stay Terminating. Power those nodes off at the provider, and approve."
                }
            });
        builder.add_step(RecoveryStep {
            again: RepeatPolicy::Always,
            undo: Some(here.fence_command(false)),
            ..step.with_mark(Mark::Stops)
        });
    }
    stop_workloads(builder, lost);
    if super::managed::first_promotion(builder).is_some() {
        let step = builder.manual_step(
            StepKind::FenceProvided,
            format!("Stop the writes to the databases of {}", lost.region),
        );
        builder.add_step(step.note(
            "hagen cannot stop a provider's primary. Stop whatever still writes to it, or cut that off, as far as \
             you can reach it.",
        ));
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
            "If the cluster does not answer, continue. Repeat this step when it returns; hagen does so for as long as \
             it runs.",
        )
        .note("Pods get their grace period to end. Runs of jobs that have not succeeded are deleted.")
        .after([workloads.check_stopped(blueprint.spec.metadata.epoch)])
        .superseded_by([if builder.intent.rebuilds_in_place() {
            StepKind::NewBase
        } else {
            StepKind::FenceEnd
        }])
        .cause("A GitOps tool or another controller may start them again. Stop that, or cut the region off.");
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
        again: RepeatPolicy::Always,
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
                "Merge the tree {}/ into your repository to keep {region} stopped",
                stage.name()
            ),
        )
        .note(format!(
            "Do it now. Until the repository has {}/{region}/kubernetes, the GitOps tool there runs the previous tree \
             when the region returns. Add a copy of overlays/{0}.yaml to your blueprint's overlays.",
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
