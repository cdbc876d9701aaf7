//! The steps that return the clients of a migrated database to its source. The new cluster is closed before the source
//! opens, so that the two servers never both take writes.

use super::migrate::{UNTIMED, check_applicable, opening_step, stop_time, unknown_time};
use super::scope::MigrationScope;
use super::script::GuidedScript;
use crate::procedure::builder::ProcedureBuilder;
use crate::procedure::call::{Expect, StepCheck};
use crate::procedure::database::SiteDatabase;
use crate::procedure::gitops;
use crate::procedure::intent::{RecoveryStage, RollbackTarget};
use crate::procedure::site::SiteRole;
use crate::procedure::step::{Mark, Mode, Phase, RecoveryStep, StepAction};
use crate::procedure::step_id::StepKind;

const SCRIPT: GuidedScript = GuidedScript::Rollback;

struct RollbackSteps<'s, 'a> {
    builder: &'s mut ProcedureBuilder<'a>,
    here: SiteDatabase<'s>,
    scope: &'s MigrationScope,
}

pub(crate) fn add_steps(builder: &mut ProcedureBuilder<'_>, target: &RollbackTarget) {
    let Some(cluster) = builder.blueprint.postgres(&target.cluster) else {
        return;
    };
    let Some(site) = builder.find_site(SiteRole::Primary) else {
        return;
    };
    let scope = MigrationScope::for_source(builder.blueprint, cluster, &target.source);
    let mut steps = RollbackSteps {
        here: builder.database(cluster, &site),
        builder,
        scope: &scope,
    };

    steps.builder.phase = Phase::Copy;
    steps.look();

    let first_real = steps.builder.steps.len();
    steps.decide();

    steps.builder.phase = Phase::Stop;
    gitops::add_suspend_steps(steps.builder);
    steps.stop_writes();

    steps.builder.phase = Phase::Replace;
    steps.return_to_source();
    steps.settle();

    for step in &mut steps.builder.steps[first_real..] {
        step.mode = Mode::Incident;
    }
}

/// A source that is gone must show before the outage, and before the step that cannot be undone has begun.
fn check_source() -> StepCheck {
    let mut check = SCRIPT
        .command(&["reach"])
        .with_timeout(600)
        .into_check(Expect::Succeeds, "the source answers, and has its databases");
    check.writes = true;
    check
}

impl RollbackSteps<'_, '_> {
    fn step(&self, kind: StepKind, title: &str) -> RecoveryStep {
        RecoveryStep::new(self.here.step_id(kind), title).at_site(self.here.site)
    }

    fn scripted(&self, kind: StepKind, verb: &str, title: &str) -> RecoveryStep {
        self.step(kind, title)
            .with_action(StepAction::Script(SCRIPT.long_command(verb)))
    }

    fn manual(&self, kind: StepKind, title: &str) -> RecoveryStep {
        self.builder.manual_step(self.here.step_id(kind), title)
    }

    /// The step has no postcondition, so that every attempt counts the rows again.
    fn look(&mut self) {
        let look = self
            .scripted(
                StepKind::RollbackLook,
                "look",
                "Check both servers, and count the rows that would stay behind",
            )
            .with_estimate(unknown_time(UNTIMED));
        self.builder.add_step(look);
    }

    fn decide(&mut self) {
        let name = &self.here.cluster.name;
        let title = format!(
            "Return the clients of PostgreSQL {name} to {}, without the writes since the cutover?",
            self.scope.source
        );
        let step = self.builder.manual_step(StepKind::DecideRollback, title);
        self.builder.add_step(RecoveryStep {
            confirm: Some(name.clone()),
            ..step
        });
    }

    fn stop_writes(&mut self) {
        if let Some(clients) = self.scope.describe_manual_clients() {
            let pause = self
                .manual(StepKind::RollbackPause, "Stop the clients that hagen cannot stop")
                .note(format!("Stop these clients of {}: {clients}.", self.scope.store))
                .note("Do not start them before the run asks you to.")
                .with_mark(Mark::Stops);
            self.builder.add_step(pause);
        }

        let stop = self
            .scripted(StepKind::RollbackStop, "stop", "Stop the clients")
            .before([check_applicable(self.builder, self.here), check_source()])
            .after([SCRIPT.has_fact("rollbackStopped", "the clients have no pods")])
            .with_mark(Mark::Stops)
            .with_estimate(stop_time(self.here, self.scope))
            .with_undo(SCRIPT.long_command("cancel"));
        self.builder.add_step(stop);

        let close = self
            .scripted(StepKind::RollbackClose, "close", "Close the new cluster to all logins")
            .after([SCRIPT.has_fact("rollbackClosed", "the new cluster refuses logins")])
            .with_undo(SCRIPT.long_command("cancel"));
        self.builder.add_step(close);
    }

    fn return_to_source(&mut self) {
        let site = self.here.site;
        let source = self
            .scripted(StepKind::RollbackSource, "open-source", "Make the source writable")
            .note("Once this step has begun, the rollback cannot be aborted.")
            .before(self.builder.gitops_hold(site).map(|hold| hold.check_held()))
            .before([check_source()])
            .after([SCRIPT.has_fact("rollbackOpened", "the source takes writes")]);
        self.builder.add_step(RecoveryStep {
            irreversible: true,
            ..source
        });

        // The stage raises the epoch above that of the migration, whose rendered output would lead the clients to the
        // closed cluster.
        let objects = self.builder.stage_objects(site, RecoveryStage::Settled, None);
        let change = StepAction::Apply {
            stage: RecoveryStage::Settled,
            call: objects.change_command(&[]),
            prepare: None,
            resume: None,
        };
        // The difference assumes the migration's objects. But an interrupted migration may not have created the policy
        // that enforces the epoch, because epoch 0 has none.
        let policy = objects
            .creation_command(&RecoveryStage::Settled.name())
            .with_args(&["--kind=Namespace,ValidatingAdmissionPolicy,ValidatingAdmissionPolicyBinding"]);
        let apply = self
            .step(StepKind::RollbackApply, "Point the clients at the source")
            .with_command(policy)
            .with_action(change)
            .after([objects.check_applied().check_once().overrulable()]);
        self.builder.add_step(apply);

        let open = self
            .scripted(StepKind::RollbackOpen, "start-callers", "Start the clients")
            .after([SCRIPT.has_fact("rollbackStarted", "the clients are scaled up")]);
        self.builder.add_step(opening_step(open, self.here, self.scope));

        if let Some(clients) = self.scope.describe_manual_clients() {
            let repoint = self
                .manual(
                    StepKind::RollbackRepoint,
                    "Point the other clients at the source, and start them",
                )
                .note(format!(
                    "Give these clients their former login on {}, and start them: {clients}.",
                    self.scope.source
                ))
                .with_mark(Mark::Serves);
            self.builder.add_step(repoint);
        }
    }

    fn settle(&mut self) {
        let keep = self
            .scripted(
                StepKind::RollbackKeep,
                "keep",
                "Keep the new cluster's data under other names",
            )
            .after([SCRIPT.has_fact("rolledBack", "the databases are renamed")])
            .with_estimate(unknown_time(UNTIMED));
        self.builder.add_step(keep);

        let note = "The plan's overlays/settled.yaml sets migrateFrom and raises the epoch. Merge it into your files \
                    with \"hagen recover commit\", render and commit. The cluster now refuses the migration's \
                    rendered output.";
        gitops::add_commit_steps(self.builder, RecoveryStage::Settled, vec![note.to_owned()]);
    }
}
