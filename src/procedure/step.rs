//! One step: what must hold before, what it does, what holds after, how long it takes and who decides.

use serde::{Deserialize, Serialize};

use super::call::{CommandCall, StepCheck};
use super::intent::RecoveryStage;
use super::site::RecoverySite;
use super::step_id::{StepId, StepKind};
use crate::assess::Estimate;
use crate::assess::constants;
use crate::assess::derivation::Term;
use crate::blueprint::raw::Basis;

/// Introduces [`RecoveryStep::by_hand`].
pub(crate) const BY_HAND: &str =
    "Run this in the root of the deployed output directory, with any words in CAPITALS replaced:";

/// A part of a recovery. Once a phase that sorts after `Failover` has begun, the attempt cannot be aborted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum Phase {
    /// In a restore: a restored copy verifies the recovery target. In a migration: the rehearsal.
    Copy,
    /// In a restore: the writes stop. The database is still there. In a migration: the data is copied as well.
    Stop,
    /// The surviving region takes over.
    Failover,
    /// A new region is built.
    Rebuild,
    /// Clients move, and the rest is cleaned up.
    Traffic,
    /// In a restore: the database is replaced. In a migration: the cutover.
    Replace,
}

impl Phase {
    /// The value for `--phase`.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Failover => "failover",
            Self::Rebuild => "rebuild",
            Self::Traffic => "traffic",
            Self::Copy => "copy",
            Self::Stop => "stop",
            Self::Replace => "replace",
        }
    }
}

/// In which runs a step takes part.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Mode {
    Always,
    Incident,
    Drill,
}

/// Whether a step may be repeated.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum RepeatPolicy {
    Safe,
    /// Only while its checks before hold.
    Once,
    /// A run repeats it beside all later steps.
    Always,
}

/// A milestone for the report.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Mark {
    /// The step waits for the witnesses.
    Witnesses,
    /// The step stops the old primary.
    Stops,
    /// Clients can write after it.
    Writes,
    /// Clients are served after it.
    Serves,
    /// The system has its redundancy back after it.
    Redundant,
}

/// Something that a step does.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum StepAction {
    Run(CommandCall),
    /// A step of the plan's script. The run prints its log as it grows, and journals what it has recorded.
    #[serde(rename = "restore")]
    Script(CommandCall),
    /// The step goes on if this fails.
    Try(CommandCall),
    /// The same, and each line that it prints is a warning for the run and the report.
    Warn(CommandCall),
    /// Applies objects of a stage. With `--apply git`, the stage is committed and the GitOps tool is resumed instead.
    Apply {
        stage: RecoveryStage,
        call: CommandCall,
        /// Lets the GitOps tool remove fields that others own too.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        prepare: Option<Box<CommandCall>>,
        resume: Option<CommandCall>,
    },
    /// Commits a stage to a branch.
    Publish(RecoveryStage),
    /// Keeps what a command prints in the journal, if it succeeds.
    Note(String, CommandCall),
    /// Plans again with the load balancer whose name this command prints.
    NameBalancer(CommandCall),
    /// Pushes metrics. In its input, `{now}`, `{later}` and `{outage}` stand for seconds.
    Push(CommandCall),
}

impl StepAction {
    pub(crate) const fn call(&self) -> Option<&CommandCall> {
        match self {
            Self::Run(call) | Self::Try(call) | Self::Apply { call, .. } | Self::Note(_, call) => Some(call),
            Self::NameBalancer(call) | Self::Push(call) | Self::Warn(call) | Self::Script(call) => Some(call),
            Self::Publish(_) => None,
        }
    }
}

/// The command that [`StepAction::NameBalancer`] runs, without the name.
pub(crate) fn plan_again() -> CommandCall {
    CommandCall::new(&[
        "hagen",
        "recover",
        "plan",
        "--no-config",
        "--again",
        "--output=.",
        "--balancer",
    ])
    .with_timeout(600)
}

/// A likely cause of a step's failure.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct FailureCause {
    #[serde(rename = "says")]
    pub description: String,
    pub look: Option<CommandCall>,
}

/// One step of a recovery. Stored plans contain it, so the serialised names of its fields never change.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct RecoveryStep {
    pub id: StepId,
    pub phase: Phase,
    pub title: String,
    /// Information and instructions for the operator.
    pub notes: Vec<String>,
    /// Shell lines that people run in the deployed tree, which has their backends and variable files.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub by_hand: Vec<String>,
    /// The key of the cluster that it touches.
    pub site: Option<String>,
    pub credentials: Vec<String>,
    pub mode: Mode,
    /// The contact who decides or performs the step; `None` if it is automated.
    #[serde(rename = "people")]
    pub assignee: Option<String>,
    /// Whether it is done only when somebody approves it.
    pub approval: bool,
    /// The text that must be typed to approve the step.
    pub confirm: Option<String>,
    /// The step is not needed if this holds before it begins.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unless: Option<Box<StepCheck>>,
    /// The preconditions, which must pass before the actions run.
    pub before: Vec<StepCheck>,
    #[serde(rename = "do")]
    pub actions: Vec<StepAction>,
    /// The postconditions, which show that the step is done.
    pub after: Vec<StepCheck>,
    /// The hold time: for how many seconds the postconditions must pass without a break.
    pub hold: u64,
    /// Whether a failed postcondition ends the step at once, without waiting.
    pub strict: bool,
    /// Commands that show progress while the step waits.
    pub progress: Vec<CommandCall>,
    /// The likely causes of a failure, each with what to do.
    pub causes: Vec<FailureCause>,
    pub expected: Estimate,
    /// The seconds after which it fails.
    pub limit: u64,
    #[serde(rename = "again")]
    pub repeat_policy: RepeatPolicy,
    pub undo: Option<CommandCall>,
    /// The commands that follow `undo`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub also_undo: Vec<CommandCall>,
    pub irreversible: bool,
    /// Whether the later steps wait for it.
    pub blocks: bool,
    /// Earlier steps that it waits for although they do not block.
    pub needs: Vec<StepId>,
    /// Later steps that replace what it did. Once one of them has happened, this step is past.
    #[serde(rename = "until")]
    pub superseded_by: Vec<StepId>,
    pub mark: Option<Mark>,
}

impl RecoveryStep {
    /// The key in `assessment.constants` that replaces its time.
    pub(crate) fn constant_key(&self) -> String {
        format!("{}{}", constants::STEP, self.id)
    }

    /// Converts the step for the assessment. Command times are a guess until the step has been measured.
    pub(super) fn to_term(&self) -> Term {
        let what = if self.id.kind().is_some_and(StepKind::is_question) {
            format!("the on-call engineer decides ({})", self.title)
        } else {
            self.title.clone()
        };
        let mut term = self.expected.to_term(&self.id, &what);
        if self.is_manual() {
            return term.by_people();
        }
        let assumed = constants::built_in(&self.constant_key(), term.time, Basis::Guess, "");
        if term.inputs.iter().all(|input| input.field != assumed.field) {
            term.inputs.push(assumed);
        }
        term
    }

    /// A step of the machine that waits for nothing but its commands.
    pub(super) fn new(id: impl Into<StepId>, title: impl Into<String>) -> Self {
        Self {
            id: id.into(),
            phase: Phase::Failover,
            title: title.into(),
            notes: Vec::new(),
            by_hand: Vec::new(),
            site: None,
            credentials: Vec::new(),
            mode: Mode::Always,
            assignee: None,
            approval: false,
            confirm: None,
            unless: None,
            before: Vec::new(),
            actions: Vec::new(),
            after: Vec::new(),
            hold: 0,
            strict: false,
            progress: Vec::new(),
            causes: Vec::new(),
            expected: Estimate::up_to(0, ""),
            limit: 0,
            repeat_policy: RepeatPolicy::Safe,
            undo: None,
            also_undo: Vec::new(),
            irreversible: false,
            blocks: true,
            needs: Vec::new(),
            superseded_by: Vec::new(),
            mark: None,
        }
    }

    pub(super) fn at_site(self, site: &RecoverySite) -> Self {
        Self {
            site: site.on_kubernetes.then(|| site.key()),
            ..self
        }
    }

    pub(super) fn note(mut self, text: impl Into<String>) -> Self {
        self.notes.push(text.into());
        self
    }

    pub(super) fn by_hand(self, by_hand: Vec<String>) -> Self {
        Self { by_hand, ..self }
    }

    /// The lines that a run prints for the people that it waits for.
    #[cfg(feature = "live")]
    pub(crate) fn instructions(&self) -> impl Iterator<Item = String> {
        let commands = self.by_hand.iter().map(|line| format!("  {line}"));
        self.notes
            .iter()
            .cloned()
            .chain(self.by_hand.first().map(|_| BY_HAND.to_owned()))
            .chain(commands)
    }

    /// Whether a person decides or performs it.
    pub(crate) const fn is_manual(&self) -> bool {
        self.assignee.is_some()
    }

    /// Whether it comes from `operations.recovery.steps`.
    pub(crate) fn is_own(&self) -> bool {
        matches!(self.id.kind(), Some(StepKind::Own | StepKind::FenceOwn))
    }

    /// Whether it is a step of the team that stops the former writers.
    pub(crate) fn is_own_stop(&self) -> bool {
        self.is_own() && self.mark == Some(Mark::Stops)
    }

    pub(super) fn cause(mut self, text: impl Into<String>) -> Self {
        self.causes.push(FailureCause {
            description: text.into(),
            look: None,
        });
        self
    }

    /// Adds a cause with the command that diagnoses or fixes it.
    pub(super) fn cause_with_command(mut self, text: impl Into<String>, call: CommandCall) -> Self {
        self.causes.push(FailureCause {
            description: text.into(),
            look: Some(call),
        });
        self
    }

    pub(super) fn unless(self, check: StepCheck) -> Self {
        Self {
            unless: Some(Box::new(check)),
            ..self
        }
    }

    #[cfg(feature = "live")]
    pub(crate) fn runs_script(&self) -> bool {
        self.actions
            .iter()
            .any(|action| matches!(action, StepAction::Script(_)))
    }

    pub(super) fn before(mut self, checks: impl IntoIterator<Item = StepCheck>) -> Self {
        self.before.extend(checks);
        self
    }

    pub(super) fn with_action(mut self, action: StepAction) -> Self {
        self.actions.push(action);
        self
    }

    pub(super) fn with_command(self, call: CommandCall) -> Self {
        self.with_action(StepAction::Run(call))
    }

    pub(super) fn after(mut self, checks: impl IntoIterator<Item = StepCheck>) -> Self {
        self.after.extend(checks);
        self
    }

    pub(super) fn with_estimate(self, expected: Estimate) -> Self {
        Self { expected, ..self }
    }

    pub(super) fn superseded_by(mut self, later: impl IntoIterator<Item = impl Into<StepId>>) -> Self {
        self.superseded_by.extend(later.into_iter().map(Into::into));
        self
    }

    pub(super) fn with_undo(mut self, call: CommandCall) -> Self {
        match self.undo {
            Some(_) => self.also_undo.push(call),
            None => self.undo = Some(call),
        }
        self
    }

    /// The commands that take the step back, in their order.
    pub(crate) fn undo_commands(&self) -> impl DoubleEndedIterator<Item = &CommandCall> {
        self.undo.iter().chain(&self.also_undo)
    }

    pub(super) fn with_mark(self, mark: Mark) -> Self {
        Self {
            mark: Some(mark),
            ..self
        }
    }

    /// The later steps do not wait for it.
    pub(super) fn non_blocking(self) -> Self {
        Self { blocks: false, ..self }
    }

    /// All its commands, in the order in which a page prints them.
    pub(crate) fn calls(&self) -> impl Iterator<Item = &CommandCall> {
        fn check_calls(check: &StepCheck) -> impl Iterator<Item = &CommandCall> {
            check.other.iter().chain([&check.ask])
        }
        let actions = self.actions.iter().filter_map(StepAction::call);
        let all = self
            .before
            .iter()
            .flat_map(check_calls)
            .chain(actions)
            .chain(self.after.iter().flat_map(check_calls));
        all.flat_map(|call| {
            [&call.pods_of, &call.input_of]
                .into_iter()
                .flatten()
                .map(Box::as_ref)
                .chain([call])
        })
    }
}
