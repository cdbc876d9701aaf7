//! The steps that move the clients of Cloud Run. hagen runs gcloud; people run Terraform, whose state it cannot reach.

pub(crate) mod commands;

use super::builder::ProcedureBuilder;
use super::call::{Expect, StepCheck};
use super::step::{Mark, RecoveryStep, StepAction};
use super::step_id::{StepId, StepKind};
use crate::assess::Estimate;
use crate::assess::constants::{BALANCER_CHANGE, MEMORYSTORE_CREATE, REGION_APPLY};
use crate::blueprint::raw::Usage;
use crate::blueprint::{ItemRef, Redis, Service};
use crate::plan::google::buckets;
use commands::ClientMove;

fn client_move<'a>(builder: &ProcedureBuilder<'a>, to: &'a str) -> ClientMove<'a> {
    let blueprint = builder.blueprint;
    let intent = builder.intent;
    let mut change = ClientMove::to_reserve(blueprint, to);
    if intent.to.is_some() {
        change.from = vec![intent.lost.as_deref().unwrap_or(&blueprint.primary().name)];
    }
    change.from.retain(|region| *region != to);
    change
}

/// Whether the clients of a system on Cloud Run alone are expected to need none of the steps.
pub(super) fn heals_itself(builder: &ProcedureBuilder<'_>) -> bool {
    let to = builder.intent.to.as_deref().filter(|_| builder.intent.lost.is_some());
    let change = to
        .filter(|_| builder.blueprint.spec.is_serverless())
        .map(|to| client_move(builder, to));
    change.is_some_and(|change| change.is_automatic() || !change.has_clients())
}

/// A planned move stops nothing until its target is ready.
pub(super) fn prepare_target(builder: &mut ProcedureBuilder<'_>, to: &str) {
    if builder.blueprint.cloud_run().next().is_some() {
        creation_steps(builder, &client_move(builder, to), StepId::from)
            .into_iter()
            .for_each(|it| builder.add_step(it));
    }
}

pub(super) fn move_clients(builder: &mut ProcedureBuilder<'_>, to: &str) {
    let blueprint = builder.blueprint;
    let change = client_move(builder, to);
    if blueprint.cloud_run().next().is_none() {
        return;
    }
    let has_module = blueprint.region(to).is_some() || blueprint.spec.reserve_regions.contains_key(to);
    if !has_module && !blueprint.spec.is_serverless() {
        let step = builder
            .manual_step(StepKind::RunCreate, format!("Create the services on Cloud Run in {to}"))
            .note(
                "Copy the Terraform files from the plan's serving/ into your tree. Apply the region's root module, \
                 then the global one.",
            )
            .with_estimate(
                builder
                    .constant_time(REGION_APPLY)
                    .then(builder.constant_time(BALANCER_CHANGE)),
            );
        return builder.add_step(step.with_mark(Mark::Serves));
    }
    let is_manual = change.has_clients() && !change.is_automatic();
    let ends_outage = builder.intent.lost.is_some() && (is_manual || blueprint.spec.is_serverless());
    let mut steps = creation_steps(builder, &change, StepId::from);
    steps.retain(|step| builder.steps.iter().all(|earlier| earlier.id != step.id));
    if change.has_clients() {
        steps.extend(capacity_steps(&change));
        steps.extend(joining_steps(&change));
        steps.extend(draining_steps(&change));
    }
    let answers: Vec<StepCheck> = change.balanced_services().filter_map(commands::check_answer).collect();
    if !answers.is_empty() {
        let step = RecoveryStep::new(StepKind::RunAnswers, "Check that the public names of Cloud Run answer")
            .note("A request reaches only the region nearest to you, so ask somebody elsewhere to try too.")
            .after(answers.into_iter().map(|check| check.check_once().overrulable()))
            .with_estimate(builder.constant_time(BALANCER_CHANGE))
            .cause("The change takes minutes to reach all of Google's proxies. See runbooks/google-balancer.md.");
        steps.push(step);
    }
    if let Some(last) = steps.last_mut().filter(|_| ends_outage) {
        last.mark = Some(Mark::Serves);
    }
    if change.affected_services().next().is_some() {
        let step = builder
            .manual_step(StepKind::BalancerKeep, "Write the move into Terraform")
            .note(
                "Until you do, an apply of the global root module undoes the move. If incident.auto.tfvars exists, \
                 edit it instead.",
            )
            .note("Expect a plan that changes only backend services. Commit the file.");
        steps.push(step.by_hand(change.drain_lines()).non_blocking());
    }
    steps.into_iter().for_each(|step| builder.add_step(step));
}

/// Builds a reserve beside the survivor.
pub(super) fn add_reserve(builder: &mut ProcedureBuilder<'_>, new: &str) {
    let change = client_move(builder, new);
    let steps = creation_steps(builder, &change, |kind| kind.qualified(new));
    let join = builder
        .manual_step(StepKind::RunJoin, format!("Add {new} to the load balancer"))
        .note("In the blueprint, give it the role secondary. Render, and apply its root module and the global one.")
        .with_estimate(builder.constant_time(BALANCER_CHANGE))
        .with_mark(Mark::Redundant);
    steps.into_iter().chain([join]).for_each(|step| builder.add_step(step));
}

/// Makes sure that every service runs in the target.
fn creation_steps(
    builder: &ProcedureBuilder<'_>,
    change: &ClientMove<'_>,
    id: impl Fn(StepKind) -> StepId,
) -> Vec<RecoveryStep> {
    let blueprint = change.blueprint;
    let to = change.to;
    let ready = blueprint.cloud_run().map(|service| StepCheck {
        standing: change.is_deployed(service),
        ..change.check_ready(service).check_once().overrulable()
    });
    if !change.lacks_services() {
        let step = RecoveryStep::new(
            id(StepKind::RunReady),
            format!("Check that the services on Cloud Run are ready in {to}"),
        );
        return vec![
            step.after(ready)
                .cause("If all regions fail, suspect a release: runbooks/bad-deployment.md."),
        ];
    }
    let is_new = |store: &&Redis| blueprint.region(to).is_none_or(|region| !store.in_region(region));
    let stores: Vec<&Redis> = blueprint.memorystore_instances().filter(is_new).collect();
    let apply = builder.constant_time(REGION_APPLY);
    let create = MEMORYSTORE_CREATE.for_items(blueprint, stores.iter().map(|store| ItemRef::Redis(&store.name)));
    let mut step = builder
        .manual_step(
            id(StepKind::RunCreate),
            format!("Create the services on Cloud Run in {to}"),
        )
        .note(
            "Expect a plan that only adds. If a new service account is denied access to a secret, apply again. Commit \
             the file.",
        )
        .by_hand(change.creation_lines())
        .after(ready)
        .with_estimate(if stores.is_empty() {
            apply
        } else {
            Estimate::from(create).then(apply)
        });
    for store in stores
        .into_iter()
        .filter(|store| matches!(store.spec.usage, Usage::Sessions | Usage::Queue))
    {
        if buckets::memorystore_export(blueprint, store).is_some() {
            // No check shows the import, and it would overwrite what clients have written.
            step.approval = true;
            step = step.note(format!(
                "{0} starts empty. Import its last export before you approve: runbooks/memorystore-{0}.md.",
                store.name
            ));
        }
    }
    vec![step]
}

fn capacity_steps(change: &ClientMove<'_>) -> Vec<RecoveryStep> {
    let steps = change.blueprint.cloud_run().map(|service| {
        let title = format!("Scale up {} in {}", service.name, change.to);
        RecoveryStep::new(StepKind::RunSize.qualified(&service.name), title)
            .note("The next terraform apply there lowers the minimum again, unless you set min_instances.")
            .with_action(StepAction::Try(change.raise_minimum(service)))
            .after([change.check_minimum(service).check_once().overrulable()])
            .cause("The region may lack quota. Cloud Run still scales with the load, so you may approve.")
    });
    steps.collect()
}

fn check_backend(change: &ClientMove<'_>, service: &Service) -> StepCheck {
    let description = format!("the backends of {} include {}", service.name, change.to);
    change
        .list_backends(service)
        .into_check(Expect::Lists(vec![change.to.to_owned()]), description)
        .check_once()
}

/// gcloud refuses to add a backend twice, so each has a step of its own.
fn joining_steps(change: &ClientMove<'_>) -> Vec<RecoveryStep> {
    let steps = change
        .affected_services()
        .filter(|service| !change.serves(service, change.to))
        .map(|service| {
            let title = format!("Add {} as a backend of {}", change.to, service.name);
            let step = RecoveryStep::new(StepKind::BalancerAdd.qualified(&service.name), title)
                .with_command(change.add_backend(service, change.to))
                .after([check_backend(change, service)]);
            RecoveryStep {
                undo: Some(change.remove_backend(service, change.to)),
                ..step
            }
        });
    steps.collect()
}

fn draining_steps(change: &ClientMove<'_>) -> Vec<RecoveryStep> {
    let mut steps = Vec::new();
    for service in change.affected_services() {
        for &region in change.from.iter().filter(|region| change.serves(service, region)) {
            let id = StepKind::BalancerRemove.qualified(&service.name).qualified(region);
            let stays = check_backend(change, service);
            let description = format!("the backends of {} do not include {region}", service.name);
            let gone = change
                .list_backends(service)
                .into_check(Expect::PrintsNot(region.to_owned()), description);
            let step = RecoveryStep::new(id, format!("Remove {region} from the backends of {}", service.name))
                .before([StepCheck {
                    standing: change.serves(service, change.to),
                    ..stays.clone()
                }])
                .before([change.check_ready(service).overrulable()])
                .with_command(change.remove_backend(service, region))
                .after([stays, gone.check_once()])
                .cause_with_command(
                    format!("If an earlier incident took {} out, put it back first.", change.to),
                    change.add_backend(service, change.to),
                );
            steps.push(RecoveryStep {
                undo: Some(change.add_backend(service, region)),
                ..step
            });
        }
    }
    steps
}
