//! Builds the steps that call the restore script.

use super::script::GuidedScript;
use crate::assess::guided::work_time;
use crate::assess::guided_steps::RestoreWork;
use crate::blueprint::names;
use crate::procedure::builder::ProcedureBuilder;
use crate::procedure::call::{CommandCall, StepCheck};
use crate::procedure::database::SiteDatabase;
use crate::procedure::intent::RecoveryStage;
use crate::procedure::step::{RecoveryStep, StepAction};
use crate::procedure::step_id::StepKind;

pub(super) fn script_command(words: &[&str]) -> CommandCall {
    GuidedScript::Restore.command(words)
}

pub(super) fn has_fact(name: &str, statement: &str) -> StepCheck {
    GuidedScript::Restore.has_fact(name, statement)
}

pub(super) fn lacks_fact(name: &str, statement: &str) -> StepCheck {
    GuidedScript::Restore.prints_nothing(&["facts", name], statement)
}

pub(super) fn is_database_gone() -> StepCheck {
    lacks_fact("own", "the original database was not running")
}

pub(super) struct RestoreSteps<'s, 'a> {
    pub builder: &'s mut ProcedureBuilder<'a>,
    pub here: SiteDatabase<'s>,
    /// Whether the plan goes on after the copy.
    pub replaces: bool,
}

impl RestoreSteps<'_, '_> {
    pub(super) fn step(&self, kind: StepKind, title: &str) -> RecoveryStep {
        RecoveryStep::new(self.here.step_id(kind), title).at_site(self.here.site)
    }

    pub(super) fn scripted(&self, kind: StepKind, verb: &str, title: &str) -> RecoveryStep {
        self.step(kind, title)
            .with_action(StepAction::Script(GuidedScript::Restore.long_command(verb)))
    }

    /// Adds a step with the time that the assessment has for it.
    pub(super) fn add_timed(&mut self, work: RestoreWork, step: RecoveryStep) {
        let time = work_time(self.here.blueprint, self.here.cluster, work);
        self.builder.add_step(step.with_estimate(time.clone().into()));
        if let Some(added) = self.builder.steps.last_mut() {
            added.expected = time.into();
        }
    }

    /// The step that runs `backup.checks`, if there are any.
    pub(super) fn data_checks(&self, kind: StepKind, verb: &str, fact: &str) -> Option<RecoveryStep> {
        self.here
            .cluster
            .spec
            .backup
            .as_ref()
            .filter(|backup| !backup.checks.is_empty())?;
        let step = self
            .scripted(kind, verb, "Run backup.checks on the restored data")
            .after([has_fact(fact, "every data check passes").overrulable()])
            .cause(
                "The recovery target may be later than the damage. A check may also expect a newer schema than the \
                 restored data has.",
            );
        Some(step)
    }

    /// The label of every object of the database.
    pub(super) fn own_label(&self) -> String {
        let label = format!("{}={}", names::INSTANCE, self.here.cluster.object());
        if self.here.cluster.spec.cluster_id().is_none() {
            return label;
        }
        // An imported service may have the same label, such as the name of a Helm release that installed both.
        format!("{label},{} notin (service)", names::COMPONENT)
    }

    pub(super) fn create_missing(&self, tree: &str, labels: Option<&str>) -> CommandCall {
        self.builder
            .stage_objects(self.here.site, RecoveryStage::Settled, labels)
            .creation_command(tree)
    }
}
