//! The steps that migrate another PostgreSQL server to a new cluster: a rehearsal, a decision and the cutover.

use super::replace::{POD_LIMIT, check_serving};
use super::scope::{MigrationScope, list_clients};
use super::script::{GuidedScript, MIGRATE_SCRIPT};
use crate::assess::Estimate;
use crate::assess::derivation::Term;
use crate::assess::step_times::{copy_time, pod_start_time};
use crate::assess::survival::readiness::start_step;
use crate::assess::time::{Bound, Time};
use crate::procedure::apply::StageObjects;
use crate::procedure::builder::ProcedureBuilder;
use crate::procedure::call::{Expect, StepCheck};
use crate::procedure::database::SiteDatabase;
use crate::procedure::gitops;
use crate::procedure::intent::RecoveryStage;
use crate::procedure::site::SiteRole;
use crate::procedure::step::{Mark, Mode, Phase, RecoveryStep, StepAction};
use crate::procedure::step_id::StepKind;

const SCRIPT: GuidedScript = GuidedScript::Migrate;
/// The seconds after which an unexpected session fails its step. The script has already waited for sessions to end.
const SESSION_LIMIT: u64 = 5;
const REHEARSED: &str = "the rehearsal measures it";
pub(super) const UNTIMED: &str = "it depends on the database";

struct MigrationSteps<'s, 'a> {
    builder: &'s mut ProcedureBuilder<'a>,
    here: SiteDatabase<'s>,
    scope: &'s MigrationScope,
}

pub(crate) fn add_steps(builder: &mut ProcedureBuilder<'_>, name: &str, scope: &MigrationScope) {
    let Some(cluster) = builder.blueprint.postgres(name) else {
        return;
    };
    let Some(site) = builder.find_site(SiteRole::Primary) else {
        return;
    };
    let mut steps = MigrationSteps {
        here: builder.database(cluster, &site),
        builder,
        scope,
    };

    steps.builder.phase = Phase::Copy;
    steps.rehearse();

    let first_real = steps.builder.steps.len();
    steps.decide();

    steps.builder.phase = Phase::Stop;
    gitops::add_suspend_steps(steps.builder);
    steps.stop_clients();
    steps.copy_data();

    steps.builder.phase = Phase::Replace;
    steps.cut_over();
    steps.start_clients();
    steps.settle();

    for step in &mut steps.builder.steps[first_real..] {
        step.mode = Mode::Incident;
    }
}

pub(super) fn unknown_time(reason: &str) -> Estimate {
    Estimate {
        source: reason.to_owned(),
        ..Term::new("", "", Time::open_ended(Bound::Unknown), reason).into()
    }
}

/// Only the team knows whether a session matters, so an approval overrules this check.
pub(crate) fn check_sessions(verb: &str, statement: &str) -> StepCheck {
    let mut check = SCRIPT.prints_nothing(&[verb], statement).check_once().overrulable();
    // The command puts a script into an instance, which a dry run must not do.
    check.writes = true;
    check
}

/// A missing permission or a webhook's refusal must show before the outage, not after the cutover.
pub(super) fn check_applicable(builder: &ProcedureBuilder<'_>, here: SiteDatabase<'_>) -> StepCheck {
    builder
        .stage_objects(here.site, RecoveryStage::Settled, None)
        .change_command(&["--dry-run"])
        .into_check(
            Expect::Succeeds,
            "the API server would accept the changes of the cutover",
        )
        .required_in_dry_run()
        .overrulable()
}

/// A migration that is planned again after a rollback by hand may share its journal with the first migration, in which
/// the copy is done. Only the source and the script's record show that the copy is outdated.
fn check_copy_is_current() -> StepCheck {
    let mut check = SCRIPT
        .command(&["target"])
        .with_timeout(600)
        .into_check(Expect::Succeeds, "nobody has rolled the migration back");
    check.writes = true;
    check
}

pub(super) fn stop_time(here: SiteDatabase<'_>, scope: &MigrationScope) -> Estimate {
    let clients = list_clients(here.blueprint, &scope.store);
    let grace = clients.map(|client| client.grace.secs()).max().unwrap_or_default();
    Estimate::up_to(
        grace,
        format!("{grace} s, the longest termination grace period of the clients"),
    )
}

/// Makes the step that starts the clients wait until they serve.
pub(super) fn opening_step(step: RecoveryStep, here: SiteDatabase<'_>, scope: &MigrationScope) -> RecoveryStep {
    let slowest = list_clients(here.blueprint, &scope.store)
        .map(|client| start_step(client, 1))
        .max_by_key(|start| start.time);
    let step = step
        .after(check_serving(here))
        .with_mark(Mark::Serves)
        .with_estimate(slowest.map_or_else(|| pod_start_time(1), Estimate::from));
    RecoveryStep {
        limit: POD_LIMIT,
        progress: here.site.diagnostic_commands(),
        ..step
    }
}

impl MigrationSteps<'_, '_> {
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

    fn add_reversible(&mut self, step: RecoveryStep) {
        self.builder.add_step(step.with_undo(SCRIPT.long_command("cancel")));
    }

    /// Makes the last step ask the on-call engineer promptly, instead of waiting for twice its expected time.
    fn limit_session_wait(&mut self) {
        if let Some(step) = self.builder.steps.last_mut() {
            step.limit = SESSION_LIMIT;
        }
    }

    fn objects(&self) -> StageObjects<'_> {
        self.builder.stage_objects(self.here.site, RecoveryStage::Settled, None)
    }

    fn rehearse(&mut self) {
        // These two steps have no postcondition, so that every attempt checks both servers again.
        let cluster = format!("clusters.postgresql.cnpg.io/{}", self.here.cluster.object());
        let exists = self.here.site.kubectl(&["get", &cluster, "--output=name"]);
        let exists = exists.into_check(
            Expect::Succeeds,
            "the rendered output is applied, so the new cluster exists",
        );
        let target = self
            .scripted(
                StepKind::MigrateTarget,
                "target",
                "Check that the new cluster is healthy and empty",
            )
            .before([exists.required_in_dry_run()])
            .with_estimate(unknown_time(UNTIMED));
        self.add_reversible(target);

        let inspect = self
            .scripted(
                StepKind::MigrateInspect,
                "inspect",
                "Check that the source can be migrated",
            )
            .before([check_applicable(self.builder, self.here)])
            .with_estimate(unknown_time(UNTIMED));
        self.add_reversible(inspect);

        let rehearse = self
            .scripted(
                StepKind::MigrateRehearse,
                "rehearse",
                "Rehearse the copy while production keeps running",
            )
            .after([SCRIPT.has_fact("rehearsed", "the rehearsal is measured")])
            .with_estimate(unknown_time(UNTIMED));
        // `--wait` retries a strict step less often, and each try reads the whole production database.
        self.add_reversible(RecoveryStep {
            strict: true,
            ..rehearse
        });

        let backup = self.here.cluster.spec.backup.as_ref();
        if backup.is_some_and(|backup| !backup.checks.is_empty()) {
            let check = self
                .scripted(
                    StepKind::MigrateCheck,
                    "check-copy",
                    "Run backup.checks on the rehearsal's copy",
                )
                .after([SCRIPT.has_fact("copyChecked", "every data check passes").overrulable()])
                .with_estimate(unknown_time(UNTIMED));
            self.add_reversible(check);
        }

        let end = self.scripted(StepKind::MigrateEnd, "end", "Drop the rehearsal's copy");
        self.builder.add_step(RecoveryStep {
            mode: Mode::Drill,
            ..end
        });
    }

    fn decide(&mut self) {
        let name = &self.here.cluster.name;
        let step = self
            .builder
            .manual_step(
                StepKind::DecideMigrate,
                format!("Stop the clients and migrate to PostgreSQL {name}?"),
            )
            .note("To finish without migrating, run this plan again with --drill.")
            .note(format!(
                "In the plan's directory, \"bash {MIGRATE_SCRIPT} psql\" connects to the rehearsal's copy."
            ));
        self.builder.add_step(RecoveryStep {
            confirm: Some(name.clone()),
            ..step
        });
    }

    fn stop_clients(&mut self) {
        if let Some(clients) = self.scope.describe_manual_clients() {
            let pause = self
                .manual(StepKind::MigratePause, "Stop the clients that hagen cannot stop")
                .note(format!("Stop these clients of {}: {clients}.", self.scope.source))
                .note(self.describe_new_login())
                .note("Do not start them before the run asks you to.")
                .with_mark(Mark::Stops);
            self.builder.add_step(pause);
        }

        let stop = self
            .scripted(StepKind::MigrateStop, "stop", "Stop the clients")
            .before([check_applicable(self.builder, self.here)])
            .after([
                SCRIPT.has_fact("stopped", "the clients have no pods"),
                check_sessions("clients", "no other client that may write is connected to the source"),
            ])
            .with_mark(Mark::Stops)
            .with_estimate(stop_time(self.here, self.scope))
            .cause(
                "If another client is connected, stop it. If you overrule the check, hagen ends its sessions, and it \
                 cannot use its database until you give it the new cluster's address.",
            );
        self.add_reversible(stop);
        self.limit_session_wait();
    }

    fn copy_data(&mut self) {
        let freeze = self
            .scripted(StepKind::MigrateFreeze, "freeze", "Make the source read-only")
            .after([SCRIPT.has_fact("frozen", "the source is read-only")]);
        self.add_reversible(freeze);

        let copy = self
            .scripted(StepKind::MigrateCopy, "copy", "Copy the data to the new cluster")
            .after([SCRIPT.has_fact("copied", "the data is copied")])
            .with_estimate(unknown_time(REHEARSED));
        self.add_reversible(copy);

        let verify = self
            .scripted(
                StepKind::MigrateVerify,
                "verify",
                "Verify every table against the source",
            )
            .after([SCRIPT.has_fact("verified", "the copy equals the source")])
            .with_estimate(unknown_time(REHEARSED))
            .cause(
                "If the data differs, a client may have overridden the read-only setting. Stop that client and run \
                 again, which repeats the copy.",
            );
        self.add_reversible(verify);
    }

    fn cut_over(&mut self) {
        let site = self.here.site;
        let switch = self
            .scripted(
                StepKind::MigrateSwitch,
                "switch",
                "Cut over: give the copied databases their real names",
            )
            .note("This step first closes the source. Once it renames the databases, the migration cannot be aborted.")
            .before(self.builder.gitops_hold(site).map(|hold| hold.check_held()))
            .after([SCRIPT.has_fact("switched", "the new cluster has the databases")]);
        self.builder.add_step(switch);

        // Only the difference is applied, so the clients stay at 0 replicas. Nothing is pruned, so the instances keep
        // the NetworkPolicies by which they look for stray clients on the source. The stage also raises the epoch,
        // which blocks older rendered output that would point the clients at the source.
        let change = StepAction::Apply {
            stage: RecoveryStage::Settled,
            call: self.objects().change_command(&[]),
            prepare: None,
            resume: None,
        };
        let apply = self
            .step(StepKind::MigrateApply, "Point the clients at the new cluster")
            // The script's first check records the facts that the other two checks read.
            .before([
                check_copy_is_current(),
                SCRIPT.has_fact("switched", "the new cluster still has the databases"),
                SCRIPT
                    .prints_nothing(
                        &["facts", "sourceUnknown"],
                        "the source answers, so hagen knows that it has no writes that the new cluster lacks",
                    )
                    .overrulable(),
            ])
            .with_action(change)
            .after([self.objects().check_applied().check_once().overrulable()])
            .cause(format!(
                "If the source has taken writes since the cutover, plan with --migrate {} --rollback, and then migrate \
                 again. If you have emptied the new cluster yourself, raise metadata.epoch, apply, and plan again.",
                self.scope.store
            ));
        self.builder.add_step(apply);
    }

    fn start_clients(&mut self) {
        let open = self
            .scripted(StepKind::MigrateOpen, "start-callers", "Start the clients")
            .after([SCRIPT.has_fact("opened", "the clients are scaled up")])
            .cause("Read the client's log. It may still have the source's host or login in a file or a Secret.");
        let mut open = opening_step(open, self.here, self.scope);
        // People move the other clients at any later time, so each run checks again before it asks for that.
        if self.scope.describe_manual_clients().is_some() {
            open = open
                .after([check_copy_is_current()])
                .superseded_by([self.here.step_id(StepKind::MigrateRepoint)]);
        }
        self.builder.add_step(open);

        if let Some(clients) = self.scope.describe_manual_clients() {
            let repoint = self
                .manual(
                    StepKind::MigrateRepoint,
                    "Point the other clients at the new cluster, and start them",
                )
                .note(format!("Change and start these clients: {clients}."))
                .note(self.describe_new_login())
                .with_mark(Mark::Serves);
            self.builder.add_step(repoint);
        }

        let strays = self
            .step(StepKind::MigrateStrays, "Check that no client still uses the source")
            .after([check_sessions(
                "strays",
                "no client is connected to the source or has written to it",
            )])
            .cause(format!(
                "A client that is connected to the source reads outdated data. Change its address and login. {}",
                self.describe_new_login()
            ))
            .cause("The new cluster lacks any write that reached the source after the verification.");
        self.builder.add_step(strays);
        self.limit_session_wait();
    }

    fn describe_new_login(&self) -> String {
        let cluster = self.here.cluster;
        let password = &cluster.credentials.application;
        format!(
            "The new cluster has the host {}.{}.svc, the port {}, the database {} and the user {}. The password is in \
             the key {} of the Secret {}.",
            cluster.writer_service(),
            self.here.site.namespace,
            cluster.spec.ports.postgres,
            cluster.database,
            cluster.user,
            password.key,
            password.secret
        )
    }

    fn settle(&mut self) {
        let settle = self
            .scripted(
                StepKind::MigrateSettle,
                "settle",
                "Wait for a full backup of the migrated data",
            )
            .after([SCRIPT.has_fact("settled", "the backup is complete")])
            .with_estimate(copy_time(self.here.cluster))
            .with_mark(Mark::Redundant);
        self.builder.add_step(settle);

        let mut notes = vec![
            "Run `hagen recover commit` with the plan's directory: it removes migrateFrom and raises the epoch. Then \
             render and commit. The previous rendered output would point the clients at the source."
                .to_owned(),
        ];
        if !self.scope.one_off_jobs.is_empty() {
            notes.push(format!(
                "hagen has not changed or repeated these Jobs: {}. Your next apply runs them on the new cluster, as \
                 for a release. If such a Job keeps its name, delete it first, because its pod template is immutable.",
                self.scope.one_off_jobs.join(", ")
            ));
        }
        gitops::add_commit_steps(self.builder, RecoveryStage::Settled, notes);
    }
}
