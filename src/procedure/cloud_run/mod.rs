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

/// Adds the steps that move the clients of the services on Cloud Run to the region `to`.
///
/// The services there must be ready and scaled up before they get clients. The region joins the load balancer before
/// the former regions leave it, so that each service always has a backend. The last steps check the public names and
/// record the move in Terraform.
pub(super) fn move_clients(builder: &mut ProcedureBuilder<'_>, to: &str) {
    let blueprint = builder.blueprint;
    let change = client_move(builder, to);
    if blueprint.cloud_run().next().is_none() {
        return;
    }

    let has_root_module = blueprint.region(to).is_some() || blueprint.spec.reserve_regions.contains_key(to);
    if !has_root_module && !blueprint.spec.is_serverless() {
        builder.add_step(new_root_module_step(builder, to));
        return;
    }

    let mut steps = creation_steps(builder, &change, StepId::from);
    // In a planned move, `prepare_target` may have added these steps already.
    steps.retain(|step| builder.steps.iter().all(|earlier| earlier.id != step.id));
    if change.has_clients() {
        steps.extend(capacity_steps(&change));
        steps.extend(joining_steps(&change));
        steps.extend(draining_steps(&change));
    }
    steps.extend(public_names_step(builder, &change));

    // The milestone is set before the Terraform step is appended, because clients do not wait for that step.
    let clients_need_steps = change.has_clients() && !change.is_automatic();
    let ends_outage = builder.intent.lost.is_some() && (clients_need_steps || blueprint.spec.is_serverless());
    if ends_outage && let Some(last) = steps.last_mut() {
        last.mark = Some(Mark::Serves);
    }

    let changes_backends = change.affected_services().next().is_some();
    if changes_backends {
        steps.push(record_in_terraform_step(builder, &change));
    }
    for step in steps {
        builder.add_step(step);
    }
}

/// The whole move as one manual step, for a region that has no Terraform root module in the deployed output.
///
/// The estimate is the apply plus the change of the load balancer: by default, at worst 5 min + 5 min = 10 min.
fn new_root_module_step(builder: &ProcedureBuilder<'_>, to: &str) -> RecoveryStep {
    let apply_time = builder.constant_time(REGION_APPLY);
    builder
        .manual_step(StepKind::RunCreate, format!("Create the services on Cloud Run in {to}"))
        .note(
            "Copy the Terraform files from the plan's serving/ into your output directory. Apply the region's root \
             module, then the global one.",
        )
        .with_estimate(apply_time.then(builder.constant_time(BALANCER_CHANGE)))
        .with_mark(Mark::Serves)
}

/// Checks that the services behind the global load balancer answer, if any of them can be checked.
fn public_names_step(builder: &ProcedureBuilder<'_>, change: &ClientMove<'_>) -> Option<RecoveryStep> {
    let answers: Vec<StepCheck> = change.balanced_services().filter_map(commands::check_answer).collect();
    if answers.is_empty() {
        return None;
    }

    let step = RecoveryStep::new(StepKind::RunAnswers, "Check that the public names of Cloud Run answer")
        .note("A request reaches only the region nearest to you, so ask a colleague in another location to try too.")
        .after(answers.into_iter().map(|check| check.check_once().overrulable()))
        .with_estimate(builder.constant_time(BALANCER_CHANGE))
        .cause("The change takes minutes to reach all of Google's proxies. See runbooks/google-balancer.md.");
    Some(step)
}

/// The manual step that keeps the next `terraform apply` from reverting the backends that gcloud has changed.
fn record_in_terraform_step(builder: &ProcedureBuilder<'_>, change: &ClientMove<'_>) -> RecoveryStep {
    builder
        .manual_step(StepKind::BalancerKeep, "Record the load balancer change in Terraform")
        .note(
            "Until you do, an apply of the global root module reverts the change. If incident.auto.tfvars exists, \
             edit it instead.",
        )
        .note("Expect a Terraform plan that changes only backend services. Commit the file.")
        .by_hand(change.drain_lines())
        .non_blocking()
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

/// Makes sure that every service runs in the target region.
///
/// If all services are deployed there, the step only checks that they are ready. Otherwise it is a manual step that
/// creates them with Terraform, together with the Memorystore instances that the region lacks.
fn creation_steps(
    builder: &ProcedureBuilder<'_>,
    change: &ClientMove<'_>,
    id: impl Fn(StepKind) -> StepId,
) -> Vec<RecoveryStep> {
    let blueprint = change.blueprint;
    let to = change.to;
    let ready = blueprint
        .cloud_run()
        .map(|service| check_service_ready(change, service));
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
    let new_stores: Vec<&Redis> = blueprint.memorystore_instances().filter(is_new).collect();
    let mut step = builder
        .manual_step(
            id(StepKind::RunCreate),
            format!("Create the services on Cloud Run in {to}"),
        )
        .note(
            "Expect a Terraform plan that only adds resources. If a new service account is denied access to a \
             secret, apply again. Commit the file.",
        )
        .by_hand(change.creation_lines())
        .after(ready)
        .with_estimate(creation_time(builder, &new_stores));

    for store in new_stores {
        let needs_its_data = matches!(store.spec.usage(), Usage::Sessions | Usage::Queue);
        if needs_its_data && buckets::memorystore_export(blueprint, store).is_some() {
            // No check can tell whether the export has been imported, so the step waits for an approval. A later
            // import would overwrite what clients have written.
            step.approval = true;
            step = step.note(format!(
                "{0} starts empty. Import its last export before you approve: runbooks/memorystore-{0}.md.",
                store.name
            ));
        }
    }
    vec![step]
}

/// Checks that a service is ready in the target region. A dry run requires that only if it is already deployed there.
fn check_service_ready(change: &ClientMove<'_>, service: &Service) -> StepCheck {
    StepCheck {
        required_in_dry_run: change.is_deployed(service),
        ..change.check_ready(service).check_once().overrulable()
    }
}

/// The time to create the slowest of the new Memorystore instances, plus the time to apply the region's root module.
///
/// By default, the worst case is 10 min + 5 min = 15 min with one or more new instances, and 5 min without any.
fn creation_time(builder: &ProcedureBuilder<'_>, new_stores: &[&Redis]) -> Estimate {
    let apply_time = builder.constant_time(REGION_APPLY);
    if new_stores.is_empty() {
        return apply_time;
    }

    let items = new_stores.iter().map(|store| ItemRef::Redis(&store.name));
    Estimate::from(MEMORYSTORE_CREATE.for_items(builder.blueprint, items)).then(apply_time)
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
                    required_in_dry_run: change.serves(service, change.to),
                    ..stays.clone()
                }])
                .before([change.check_ready(service).overrulable()])
                .with_command(change.remove_backend(service, region))
                .after([stays, gone.check_once()])
                .cause_with_command(
                    format!(
                        "If an earlier incident removed {} from the backends, add it again first.",
                        change.to
                    ),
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
