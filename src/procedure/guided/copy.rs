//! The first phase of a restore: a copy beside production, and the decision.

use super::callers::DatabaseCallers;
use super::script::SCRIPT;
use super::steps::{RestoreSteps, has_fact, is_database_gone, lacks_fact, script_command};
use crate::assess::Estimate;
use crate::assess::guided_steps::RestoreWork;
use crate::assess::step_times::pod_start_time;
use crate::blueprint::names;
use crate::path;
use crate::plan::Maker;
use crate::procedure::apply::FORMER;
use crate::procedure::call::Expect;
use crate::procedure::intent::RecoveryStage;
use crate::procedure::step::{Mode, Phase, RecoveryStep};
use crate::procedure::step_id::StepKind;
use crate::procedure::{drill, waves};

pub(super) fn add_steps(steps: &mut RestoreSteps<'_, '_>) {
    steps.builder.phase = Phase::Copy;
    hold_empty_cluster(steps);
    prepare_namespace(steps);
    let look = steps
        .scripted(
            StepKind::RestoreLook,
            "look",
            "Inspect the backup archive, and suspend the scheduled backups",
        )
        .with_undo(script_command(&["end"]));
    steps.add_timed(RestoreWork::Look, look);
    let flush = steps
        .scripted(StepKind::RestoreFlush, "flush", "Archive the latest WAL")
        .unless(is_database_gone())
        .after([has_fact("flushed", "the latest WAL is archived").overrulable()])
        .with_undo(script_command(&["end"]))
        .cause("Repair WAL archiving. Until then, you can restore only the writes that are already archived.");
    steps.add_timed(RestoreWork::Flush, flush);
    add_copy(steps);
    add_decision(steps);
    record_drill(steps);
    let end = steps.scripted(
        StepKind::RestoreEnd,
        "end",
        "Delete the restored copy, and resume the scheduled backups",
    );
    let mode = if steps.replaces { Mode::Drill } else { Mode::Always };
    steps.builder.add_step(RecoveryStep {
        mode,
        ..end.with_estimate(pod_start_time(1))
    });
}

/// A drill whose data checks were overruled does not count.
fn record_drill(steps: &mut RestoreSteps<'_, '_>) {
    let has_checks = steps
        .builder
        .steps
        .iter()
        .any(|step| step.id.kind() == Some(StepKind::RestoreCheck));
    let first = steps.builder.steps.len();
    drill::add_result(steps.builder);
    if let Some(step) = steps.builder.steps.get_mut(first).filter(|_| has_checks) {
        step.unless = Some(Box::new(lacks_fact("copyChecked", "a data check has failed")));
    }
}

fn hold_empty_cluster(steps: &mut RestoreSteps<'_, '_>) {
    let site = steps.here.site;
    let Some(hold) = steps.builder.gitops_hold(site).filter(|_| steps.replaces) else {
        return;
    };
    let claims = site.kubectl(&[
        "get",
        "persistentvolumeclaims",
        &steps.here.volume_selector(),
        "--output=name",
    ]);
    let step = RecoveryStep::new(
        StepKind::GitopsHold.qualified("first"),
        "Suspend GitOps so that it does not create an empty database",
    )
    .at_site(site)
    .unless(claims.into_check(Expect::PrintsSomething, "the command lists a volume of the database"))
    .with_command(hold.command(true))
    .after([hold.check_held()])
    .cause("If the GitOps tool's object was deleted too, recreate it in the suspended state.");
    steps.builder.add_step(RecoveryStep {
        mode: Mode::Incident,
        ..step
    });
}

/// Adds the steps that a restore needs if the namespace or the whole Kubernetes cluster is new.
fn prepare_namespace(steps: &mut RestoreSteps<'_, '_>) {
    let site = steps.here.site;
    let Some(model) = steps.builder.plan.regions.iter().find(|here| here.region.is_primary()) else {
        return;
    };
    let usual = Estimate::up_to(0, "nothing to do, unless they were deleted");
    let operators = steps
        .builder
        .manual_step(StepKind::NewOperators, "Check that the operators are installed")
        .note("See \"Prerequisites\" in settled/README.md.")
        .after([waves::check_apis(site, RecoveryStage::Settled).overrulable()]);
    steps
        .builder
        .add_step(operators.at_site(site).with_estimate(usual.clone()));
    if let Some(check) = waves::check_secrets(site, model, Maker::People) {
        let secrets = steps
            .builder
            .manual_step(StepKind::NewSecrets, "Check that the Secrets exist")
            .note(
                "Create the namespace first. The archive's keys and passphrase must be valid for the existing backups.",
            )
            .after([check.overrulable()]);
        steps
            .builder
            .add_step(secrets.at_site(site).with_estimate(usual.clone()));
    }
    let cluster = steps.here.cluster;
    let reader = if cluster.uses_cnpg() {
        format!(
            "objectstores.barmancloud.cnpg.io/{}",
            steps.here.merged().object_store()
        )
    } else {
        format!("cronjob/{}", names::postgres_backup(&cluster.name, "look"))
    };
    let exists = site.kubectl(&["get", &reader, "--ignore-not-found", "--output=name"]);
    let base = RecoveryStep::new(
        StepKind::NewBase,
        "Create the namespace and its configuration, if missing",
    )
    .at_site(site)
    .unless(exists.into_check(Expect::PrintsSomething, "the command prints a name"))
    .with_command(steps.create_missing(FORMER, Some(&waves::base_selector())))
    .with_command(
        steps
            .create_missing(FORMER, Some(&steps.own_label()))
            .with_args(&[waves::WITHOUT_PODS]),
    );
    steps.builder.add_step(base.with_estimate(usual));
}

fn add_copy(steps: &mut RestoreSteps<'_, '_>) {
    let copy = steps
        .scripted(
            StepKind::RestoreCopy,
            "copy",
            "Restore a copy of the database alongside production",
        )
        .after([has_fact("copied", "the restored copy has reached the recovery target")])
        .with_undo(script_command(&["end"]));
    let is_needless = script_command(&["facts", "proved"]).into_check(
        Expect::Prints("needless".into()),
        "no volume could be lost, and the command prints \"needless\"",
    );
    if steps.replaces {
        steps.add_timed(RestoreWork::Copy, copy.clone().unless(is_needless));
        let drilled = steps
            .scripted(
                StepKind::DrillCopy,
                "copy",
                "Restore a copy of the database for the drill",
            )
            .unless(has_fact("copied", "a restored copy exists"))
            .after(copy.after);
        steps.add_timed(
            RestoreWork::Copy,
            RecoveryStep {
                mode: Mode::Drill,
                ..drilled
            },
        );
    } else {
        steps.add_timed(RestoreWork::Copy, copy);
    }
    if let Some(step) = steps.data_checks(StepKind::RestoreCheck, "check-copy", "copyChecked") {
        steps.builder.add_step(
            step.unless(lacks_fact("copied", "no restored copy exists"))
                .with_undo(script_command(&["end"])),
        );
    }
}

fn add_decision(steps: &mut RestoreSteps<'_, '_>) {
    let blueprint = steps.here.blueprint;
    let name = &steps.here.cluster.name;
    let mut step = if steps.replaces {
        let step = steps
            .builder
            .manual_step(StepKind::DecideReplace, format!("Replace PostgreSQL {name}?"));
        RecoveryStep {
            confirm: Some(name.clone()),
            ..step
        }
        .note("To finish without replacing it, run this plan again with --drill.")
    } else {
        steps
            .builder
            .manual_step(
                StepKind::RestoreRead,
                "Extract the data that you need from the restored copy",
            )
            .note("Approve to delete the restored copy.")
    };
    step = step
        .note("To restore to a different point in time, plan and run again.")
        .note(format!(
            "In the plan's directory, \"bash {SCRIPT} psql\" connects to the restored copy, and \"bash {SCRIPT} rows \
             TABLE\" loads a table into a new schema in production."
        ));
    let others = DatabaseCallers::find(blueprint, steps.here.cluster).others;
    if steps.replaces && !others.is_empty() {
        step = step.note(format!(
            "hagen cannot stop these clients: {}. The closed database rejects them until you approve decide.open.",
            others.join(", ")
        ));
    }
    let time = blueprint.spec.operations.decision.restore;
    let step = step.with_estimate(Estimate::from_field(time, &path!["operations", "decision", "restore"]));
    steps.builder.add_step(RecoveryStep {
        mode: Mode::Incident,
        ..step
    });
}
