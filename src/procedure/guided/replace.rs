//! The later phases of a restore: the writes stop, and the database is replaced under its own name.

use super::callers::dependent_workloads;
use super::steps::{RestoreSteps, has_fact, is_database_gone, script_command};
use crate::assess::Estimate;
use crate::assess::guided::needs_standby;
use crate::assess::guided_steps::RestoreWork;
use crate::blueprint::{Postgres, names};
use crate::procedure::call::{Expect, StepCheck};
use crate::procedure::database::SiteDatabase;
use crate::procedure::intent::RecoveryStage;
use crate::procedure::restore::restores_itself;
use crate::procedure::step::{Mark, Mode, Phase, RecoveryStep, StepAction};
use crate::procedure::step_id::StepKind;
use crate::procedure::{gitops, waves};

/// The seconds for which a step waits for pods to end or to become ready.
pub(super) const POD_LIMIT: u64 = 600;

pub(super) fn add_steps(steps: &mut RestoreSteps<'_, '_>) {
    let first = steps.builder.steps.len();
    steps.builder.phase = Phase::Stop;
    gitops::add_suspend_steps(steps.builder);
    stop_writes(steps);
    steps.builder.phase = Phase::Replace;
    // A tree from before the restore would make the new database write into the former archive. The services get
    // their epoch last, because it also refuses `kubectl rollout undo`.
    let guard = epoch_step(
        steps,
        StepKind::RestoreGuard,
        "Raise the epoch of the namespace",
        Some(&waves::base_selector()),
    );
    steps.builder.add_step(guard.non_blocking());
    replace_database(steps);
    if needs_standby(steps.here.cluster) {
        await_backup(steps);
        admit_clients(steps);
    } else {
        admit_clients(steps);
        await_backup(steps);
    }
    let title = "Raise the epoch of the remaining objects to block manifests from before the restore";
    steps
        .builder
        .add_step(epoch_step(steps, StepKind::RestoreEpoch, title, None));
    gitops::add_resume_steps(steps.builder, RecoveryStage::Settled);
    for step in &mut steps.builder.steps[first..] {
        step.mode = Mode::Incident;
    }
}

fn epoch_step(steps: &RestoreSteps<'_, '_>, kind: StepKind, title: &str, labels: Option<&str>) -> RecoveryStep {
    let objects = steps
        .builder
        .stage_objects(steps.here.site, RecoveryStage::Settled, labels);
    steps
        .step(kind, title)
        .with_command(objects.change_command(&[]))
        .after([objects.check_applied().check_once().overrulable()])
}

fn check_no_clients() -> StepCheck {
    let description = "no client is connected, and the command prints nothing";
    script_command(&["clients"])
        .into_check(Expect::Prints(String::new()), description)
        .check_once()
        .overrulable()
}

fn stop_writes(steps: &mut RestoreSteps<'_, '_>) {
    let may_keep = steps
        .here
        .site
        .kubectl(&["auth", "can-i", "patch", "persistentvolumes", "--all-namespaces"]);
    let stop = steps
        .scripted(
            StepKind::RestoreStop,
            "stop",
            "Stop the services and the connection pooler, and close the database to clients",
        )
        .before([may_keep
            .into_check(Expect::Succeeds, "you may set volumes to Retain")
            .required_in_dry_run()
            .overrulable()])
        .after([
            has_fact(
                "stopped",
                "the services and the connection pooler are scaled to 0 and the database is closed",
            ),
            check_no_clients(),
        ])
        .with_undo(script_command(&["cancel"]))
        .with_mark(Mark::Stops)
        .cause("A client that can still log in would write rows that end up only on the retained volumes.");
    steps.add_timed(RestoreWork::Stop, stop);
    let seal = steps
        .scripted(
            StepKind::RestoreSeal,
            "seal",
            "Archive the final WAL, so that the replacement can be rolled back",
        )
        .unless(is_database_gone())
        .after([has_fact("undo", "the archive has the WAL to roll back the replacement").overrulable()])
        .with_undo(script_command(&["cancel"]))
        .cause("If you continue without archiving the final WAL, the last writes exist only on the retained volumes.");
    steps.add_timed(RestoreWork::Seal, seal);
    let keep = steps
        .scripted(
            StepKind::RestoreKeep,
            "keep",
            "Set the reclaim policy of every database volume to Retain",
        )
        .after([has_fact("kept", "the volumes are retained")])
        .with_undo(script_command(&["cancel"]));
    steps.add_timed(RestoreWork::Keep, keep);
}

/// If the database ran, a missing object was left out on purpose.
fn creation_step(steps: &RestoreSteps<'_, '_>, kind: StepKind, title: &str, labels: Option<&str>) -> RecoveryStep {
    steps
        .step(kind, title)
        .unless(has_fact("own", "the original database was still running"))
        .with_command(steps.create_missing(&RecoveryStage::Settled.name(), labels))
}

fn replace_database(steps: &mut RestoreSteps<'_, '_>) {
    let title = "Create the database's missing Kubernetes objects";
    let objects = creation_step(steps, StepKind::RestoreObjects, title, Some(&steps.own_label()));
    let replace = steps
        .scripted(
            StepKind::RestoreReplace,
            "replace",
            "Delete the database, and restore it under the same name",
        )
        .before(steps.builder.gitops_hold(steps.here.site).map(|hold| hold.check_held()))
        .after([has_fact(
            "replaced",
            "the restored database runs, with the archive's system identifier",
        )])
        .cause("The old volumes and the archive are kept. Correct the cause, and run again.");
    // The operator would start an empty database. Patroni's script needs the StatefulSet, whose members start none.
    if steps.here.cluster.uses_cnpg() {
        steps.add_timed(RestoreWork::Replace, replace);
        steps
            .builder
            .add_step(objects.before([has_fact("replaced", "the database is restored")]));
    } else {
        steps.builder.add_step(objects);
        steps.add_timed(RestoreWork::Replace, replace);
    }
    if let Some(step) = steps.data_checks(StepKind::RestoreVerify, "check", "checked") {
        steps.builder.add_step(step);
    }
}

fn admit_clients(steps: &mut RestoreSteps<'_, '_>) {
    let here = steps.here;
    // The database stays closed until the decision, so the login can be tested only after it.
    steps.builder.add_step(opening_decision(steps));

    // The test comes from a member, which the NetworkPolicies admit only after a recovery.
    let policies = steps
        .builder
        .stage_objects(here.site, RecoveryStage::Settled, Some(&steps.own_label()))
        .change_command(&["--skip-kind=Cluster"]);
    let mut pool = steps
        .scripted(
            StepKind::RestorePool,
            "start-pool",
            "Open the database to clients, and test the services' login",
        )
        .after([
            has_fact("pooled", "the database is open and the connection pooler is started"),
            here.accepts_clients(&here.site.region).check_once(),
        ])
        .with_mark(Mark::Writes)
        .cause(
            "The restored database has the passwords from the restored point in time. Set the role's password to the \
             current value in its Secret.",
        );
    if here.merged().is_existing() {
        pool = pool.cause(
            "The test logs in from a database pod. If your own pg_hba rules or NetworkPolicies refuse that, or the \
             services use another login, overrule the check.",
        );
    }
    pool.actions.insert(0, StepAction::Run(policies));
    steps.add_timed(RestoreWork::Pool, pool);

    let title = "Create the other missing Kubernetes objects";
    let others: Vec<String> = other_databases(steps).map(Postgres::object).collect();
    let labels = (!others.is_empty()).then(|| format!("{} notin ({})", names::INSTANCE, others.join(",")));
    steps
        .builder
        .add_step(creation_step(steps, StepKind::SvcStart, title, labels.as_deref()));

    let open = steps
        .scripted(
            StepKind::RestoreOpen,
            "start-callers",
            "Start the services and their jobs",
        )
        .after([has_fact("opened", "the services are scaled up")])
        .after(check_serving(here))
        .with_mark(Mark::Serves)
        .cause("Start each service that you have stopped yourself, and remove any pause of its autoscaler.")
        .cause(
            "If a service needs another datastore that is not back yet, overrule the check, and restore that \
             datastore next.",
        );
    steps.add_timed(
        RestoreWork::Open,
        RecoveryStep {
            limit: POD_LIMIT,
            progress: here.site.diagnostic_commands(),
            ..open
        },
    );
}

/// `kubectl rollout status` also succeeds for a workload of 0 pods, so this counts the pods.
pub(super) fn check_serving(here: SiteDatabase<'_>) -> Option<StepCheck> {
    let workloads = dependent_workloads(here.blueprint, here.cluster);
    if workloads.is_empty() {
        return None;
    }
    let list = here.site.kubectl(&[
        "get",
        "deployments,statefulsets,horizontalpodautoscalers",
        "--output=json",
    ]);
    let description = "every service that depends on the database has its minimum of available pods";
    Some(
        list.into_check(Expect::Serving(workloads), description)
            .check_once()
            .overrulable(),
    )
}

/// The databases that need a restore of their own if the namespace was deleted.
fn other_databases<'s>(steps: &RestoreSteps<'s, '_>) -> impl Iterator<Item = &'s Postgres> + use<'s> {
    let here = steps.here;
    here.blueprint
        .postgres
        .iter()
        .filter(move |other| restores_itself(other) && other.name != here.cluster.name)
}

fn opening_decision(steps: &RestoreSteps<'_, '_>) -> RecoveryStep {
    let blueprint = steps.here.blueprint;
    let mut step = steps
        .builder
        .manual_step(StepKind::DecideOpen, "Has the cause of the damage been fixed?")
        .note("The database is closed to all clients until you approve.")
        .note(
            "A bad release would repeat the damage. Roll it back with kubectl rollout undo or set image. Do not \
             apply any rendered output.",
        )
        .note(
            "Revert the release in the blueprint too, and plan again into this directory. Finished steps stay \
             finished.",
        )
        .note(
            "The database has the schema from the restored point in time. You may approve while the database is \
             being replaced.",
        )
        .with_estimate(Estimate::up_to(0, "done while the database is being replaced"));
    let caches: Vec<&str> = blueprint.redis.iter().map(|store| store.name.as_str()).collect();
    if !caches.is_empty() {
        step = step.note(format!(
            "Clear the cached rows in Redis, because they may include writes that the restore discards: {}.",
            caches.join(", ")
        ));
    }
    for other in other_databases(steps) {
        step = step.note(format!(
            "If postgres.{} was deleted too, restore it after this run. Its clients cannot become ready before that.",
            other.name
        ));
    }
    step
}

fn await_backup(steps: &mut RestoreSteps<'_, '_>) {
    let mut step = steps
        .scripted(
            StepKind::RestoreSettle,
            "settle",
            "Wait until a full backup is complete and all instances are ready",
        )
        .after([has_fact(
            "settled",
            "the backup is complete and all instances are ready",
        )])
        .with_mark(Mark::Redundant);
    if !steps.here.cluster.uses_cnpg() {
        step =
            step.note("The restored member is restarted at the end, so writes fail for the length of one switchover.");
    }
    steps.add_timed(RestoreWork::Settle, step);
}
