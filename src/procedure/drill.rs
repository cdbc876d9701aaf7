//! The steps that only a drill has: it announces itself and records its result.

use super::builder::ProcedureBuilder;
use super::call::CommandCall;
use super::site::SiteRole;
use super::step::{Mode, RecoveryStep, StepAction};
use super::step_id::StepKind;
use crate::blueprint::names;

/// The name of this drill in `operations.drills` and in metrics.
pub(crate) const NAME: &str = "region-failover";
/// The same for a restore that ends after its copy.
pub(crate) const RESTORE: &str = "restore";

const UNTIL: &str = "hagen_drill_until_timestamp_seconds";

/// Pushes to the Pushgateway of each of these regions. One inside a cluster is reached through the API server.
fn push_metrics(
    builder: &ProcedureBuilder<'_>,
    mut step: RecoveryStep,
    roles: &[SiteRole],
    metrics: &str,
) -> Option<RecoveryStep> {
    let address = builder.blueprint.spec.prometheus()?.exporters.pushgateway.as_deref()?;
    let (host, port) = address.rsplit_once(':')?;
    let namespace = builder.blueprint.namespace.as_str();
    let name = if builder.intent.restore.is_some() {
        RESTORE
    } else {
        NAME
    };
    let path = format!("metrics/job/hagen_drill/namespace/{namespace}/drill/{name}");
    let service = match host.split('.').collect::<Vec<_>>()[..] {
        [name] if name != "localhost" => Some((name, namespace)),
        [name, space] | [name, space, "svc", ..] => Some((name, space)),
        _ => None,
    };
    // The Pushgateway of a system without clusters and hosts outlives its regions.
    let roles = if builder.blueprint.is_run_by_providers() && builder.intent.to.is_none() {
        &[SiteRole::Lost]
    } else {
        roles
    };
    let calls = builder
        .sites_with_roles(roles)
        .into_iter()
        .map(|site| match service.filter(|_| site.on_kubernetes) {
            Some((name, space)) => {
                let url = format!("--raw=/api/v1/namespaces/{space}/services/{name}:{port}/proxy/{path}");
                site.kubectl(&["create", &url, "--filename=-"])
            }
            None => CommandCall::curl(10, &["--data-binary", "@-", &format!("http://{address}/{path}")]),
        });
    step.actions
        .extend(calls.map(|call| StepAction::Push(call.with_stdin(metrics))));
    // Until the only region is rebuilt, there is no Pushgateway.
    (!step.actions.is_empty()).then_some(RecoveryStep {
        mode: Mode::Drill,
        ..step
    })
}

pub(super) fn add_announcement(builder: &mut ProcedureBuilder<'_>) {
    let step = RecoveryStep::new(StepKind::DrillAnnounce, "Mark the alerts as part of a drill");
    let by_hand = RecoveryStep {
        mode: Mode::Drill,
        ..builder.manual_step(StepKind::DrillAnnounce, "Announce the drill to everyone on call")
    };
    let roles = [SiteRole::Primary, SiteRole::Secondary, SiteRole::Lost];
    builder.add_step(push_metrics(builder, step, &roles, &format!("{UNTIL} {{later}}\n")).unwrap_or(by_hand));
}

pub(super) fn add_result(builder: &mut ProcedureBuilder<'_>) {
    let metrics = format!(
        "{} {{now}}\nhagen_drill_duration_seconds {{outage}}\n",
        names::METRIC_DRILL
    );
    let step = RecoveryStep::new(StepKind::DrillRecord, "Record the drill and its outage").non_blocking();
    if let Some(step) = push_metrics(builder, step, &[SiteRole::Primary, SiteRole::Secondary], &metrics) {
        builder.add_step(step);
    }
}

pub(super) fn add_end(builder: &mut ProcedureBuilder<'_>) {
    let step = RecoveryStep::new(StepKind::DrillEnd, "Remove the drill mark from the alerts");
    if let Some(step) = push_metrics(
        builder,
        step,
        &[SiteRole::Primary, SiteRole::Secondary],
        &format!("{UNTIL} {{now}}\n"),
    ) {
        builder.add_step(step);
    }
}
