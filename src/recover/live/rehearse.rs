//! Asks everything that a run depends on, and tries every credential. It writes nothing, not even the journal.

use super::executor::CheckResult;
use super::journal_store::JournalStore;
use super::overtaken::inspect_plan;
use super::own_output::without_output;
use super::ready::result::{ReadyResult, ReadyTopic};
use super::ready::standby::{copy_result, judge_metric, judge_silence, judge_standby};
use super::{identity, judge};
use crate::blueprint::Blueprint;
use crate::env::process::ProcessExit;
use crate::procedure::apply;
use crate::procedure::call::{CommandCall, Expect, StepCheck};
use crate::procedure::intent::RecoveryStage;
use crate::procedure::probes::{CopyProbe, LagSource};
use crate::procedure::site::SiteRole;
use crate::procedure::step::{Mark, Phase, RecoveryStep, StepAction};
use crate::procedure::step_id::{StepId, StepKind};
use crate::recover::journal::JournalEvent;

/// The server-side dry run of a command, if it has one.
fn dry_run_command(action: &StepAction) -> Option<CommandCall> {
    let (StepAction::Run(call) | StepAction::Try(call) | StepAction::Apply { call, .. }) = action else {
        return None;
    };
    // Input piped from another command may not exist yet, and a team's own command may take the flag for an argument.
    let has_one = call.input_of.is_none()
        && !call.beside_blueprint
        && call.words.first()? == "kubectl"
        && matches!(call.words.get(5)?.as_str(), "apply" | "create" | "patch" | "scale");
    has_one.then(|| call.clone().with_args(&["--dry-run=server"]))
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum RehearsalKind {
    /// The region may be lost already. Every check is shown, also those that hold only later.
    DryRun,
    /// Every region must answer. Only what must always hold is asked, so no smoke test runs.
    QuietDay,
}

pub(crate) struct Rehearsal<'a> {
    pub store: &'a JournalStore<'a>,
    pub blueprint: &'a Blueprint,
    pub copies: &'a [CopyProbe],
    pub kind: RehearsalKind,
}

impl Rehearsal<'_> {
    /// Reports each result as soon as it is known.
    pub(crate) fn run(&self, steps: &[&RecoveryStep], report: &mut dyn FnMut(ReadyResult)) {
        let procedure = &self.store.saved.procedure;
        let executor = &self.store.executor;
        let absent = self.identify_sites(report);
        report(ReadyTopic::Plan.judge(
            "the plan fits the epoch of the cluster",
            identity::check_epoch(self.store),
        ));
        if let Some(doubt) = self.find_overtaking_doubt() {
            report(ReadyTopic::Plan.judge("no other recovery has overtaken the plan", doubt));
        }
        let ask = |check: &StepCheck| {
            let is_hold = matches!(check.expect, Expect::Preserves(_));
            let topic = if is_hold { ReadyTopic::Hold } else { ReadyTopic::Access };
            topic.judge(&check.description, executor.run_check(check))
        };
        executor
            .parallel_map(&procedure.credentials, ask)
            .into_iter()
            .for_each(&mut *report);
        // Once a run has stopped the primary, no standby streams.
        let has_acted = self
            .store
            .read_journal()
            .0
            .iter()
            .any(|entry| entry.event == JournalEvent::Acts);
        if self.kind == RehearsalKind::QuietDay || !has_acted {
            let results = executor.parallel_map(self.copies, |copy| self.ask_copy(copy, &absent));
            results.into_iter().flatten().for_each(&mut *report);
        }
        for step in steps
            .iter()
            .filter(|step| !step.site.as_ref().is_some_and(|site| absent.contains(site)))
        {
            for result in self.ask_step(step) {
                report(ReadyResult {
                    step: Some(step.id.to_string()),
                    ..result
                });
            }
        }
    }

    /// `None` if a run would accept the plan.
    fn find_overtaking_doubt(&self) -> Option<CheckResult> {
        match inspect_plan(self.store) {
            Ok((_, overtaking)) => overtaking.map(|overtaking| CheckResult::No(overtaking.describe())),
            Err(why) => Some(CheckResult::Unknown(why.to_string())),
        }
    }

    /// Returns the keys of the sites that must not be asked.
    fn identify_sites(&self, report: &mut dyn FnMut(ReadyResult)) -> Vec<String> {
        let mut absent = Vec::new();
        let is_dry_run = self.kind == RehearsalKind::DryRun;
        for site in self
            .store
            .saved
            .procedure
            .sites
            .iter()
            .filter(|site| is_dry_run || site.role != SiteRole::New)
        {
            let found = identity::identify_cluster(self.store, site);
            absent.extend(found.is_err().then(|| site.key()));
            let is_lost = || {
                site.role == SiteRole::Lost
                    && judge::is_silence(&self.store.executor.run(&site.epoch_query().with_timeout(6)))
            };
            report(match found {
                Ok(uid) => ReadyTopic::Access.judge(
                    format!(
                        "the context {} leads to {} (clusterId: {uid})",
                        site.context,
                        site.key()
                    ),
                    CheckResult::Yes,
                ),
                Err(CheckResult::Unknown(why)) if is_dry_run && (site.role == SiteRole::New || is_lost()) => {
                    ReadyTopic::Access.note(site.key(), Some(why))
                }
                Err(seen) => ReadyTopic::Access.judge(format!("the cluster of {} is identified", site.key()), seen),
            });
        }
        absent
    }

    fn ask_copy(&self, copy: &CopyProbe, absent: &[String]) -> Vec<ReadyResult> {
        let executor = &self.store.executor;
        match (&copy.source, self.kind) {
            (LagSource::Members(probe), RehearsalKind::DryRun) if absent.contains(&probe.primary_region) => {
                let subject = format!("{} agrees that {} is unreachable", copy.name, probe.primary_region);
                vec![ReadyTopic::Witness.judge(subject, judge_silence(executor, probe))]
            }
            (LagSource::Members(probe), kind) => {
                // An archive that cannot be read stops no run.
                let archives = probe.archives.iter().filter(|_| kind == RehearsalKind::QuietDay);
                let archives = archives.map(|it| ReadyTopic::Archive.judge(&it.description, executor.run_check(it)));
                [copy_result(copy, judge_standby(executor, probe, copy.rpo))]
                    .into_iter()
                    .chain(archives)
                    .collect()
            }
            (LagSource::CloudWatch(metric), RehearsalKind::QuietDay) => {
                vec![copy_result(copy, judge_metric(executor, metric, copy.rpo))]
            }
            // The comparison with the tree reads the alerts.
            (LagSource::Alerts, RehearsalKind::QuietDay) => Vec::new(),
            (LagSource::CloudWatch(_) | LagSource::Alerts, RehearsalKind::DryRun) => {
                let subject = format!(
                    "the lag of {} was not checked; `hagen recover ready` does that",
                    copy.name
                );
                vec![ReadyTopic::Standby.note(subject, None)]
            }
        }
    }

    fn ask_step(&self, step: &RecoveryStep) -> Vec<ReadyResult> {
        let executor = &self.store.executor;
        let is_dry_run = self.kind == RehearsalKind::DryRun;
        let is_open = !is_dry_run || self.store.read_journal().completion_entry(&step.id).is_none();
        let topic = if step.id.kind() == Some(StepKind::GitopsHold) {
            ReadyTopic::Hold
        } else {
            ReadyTopic::Step
        };
        let checks: Vec<&StepCheck> = step
            .before
            .iter()
            .chain(&step.after)
            .filter(|check| !check.writes)
            .collect();
        let results = executor.parallel_map(&checks, |check| {
            if check.required_in_dry_run && is_open {
                Some(topic.judge(&check.description, executor.run_check(check)))
            } else if check.ask.beside_blueprint && step.after.contains(check) {
                Some(self.ask_own_check(step, check))
            } else if is_dry_run {
                let seen = executor.run_check(check);
                Some(ReadyTopic::Step.note(&check.description, seen.failure_message().map(without_output)))
            } else {
                (step.mark == Some(Mark::Witnesses) && check.expect == Expect::Unreachable)
                    .then(|| self.ask_witness(check))
            }
        });
        let mut results: Vec<ReadyResult> = results.into_iter().flatten().collect();
        // The objects of a new region need their namespace first.
        let mut sites = self.store.saved.procedure.sites.iter();
        // These steps change a database that is not restored yet.
        let is_early = step.id.kind() == Some(StepKind::PgForget) || step.phase == Phase::Replace;
        let can_try = is_open && !is_early && step.unless.is_none();
        if can_try && !sites.any(|site| site.role == SiteRole::New && Some(site.key()) == step.site) {
            results.extend(step.actions.iter().flat_map(|action| self.try_action(topic, action)));
        }
        results
    }

    /// The check of a team's step should fail before the step, but it must be able to run.
    fn ask_own_check(&self, step: &RecoveryStep, check: &StepCheck) -> ReadyResult {
        let ran = self.store.executor.run(&check.ask);
        let must_fail = self.kind == RehearsalKind::QuietDay && (step.is_own_stop() || step.irreversible);
        let problem = match ran.exit {
            ProcessExit::Status(126 | 127) | ProcessExit::NotStarted => {
                "a program or script is missing or not executable"
            }
            ProcessExit::Status(0) if must_fail => "it passes already, so a run would skip the step",
            _ => {
                let seen = judge::evaluate_output(&check.expect, &ran, "");
                return ReadyTopic::Step.note(&check.description, seen.failure_message().map(str::to_owned));
            }
        };
        ReadyTopic::Step.judge(
            "your check works",
            CheckResult::No(format!("{problem}; try {}", check.ask.shell_line())),
        )
    }

    fn try_action(&self, topic: ReadyTopic, action: &StepAction) -> Vec<ReadyResult> {
        let executor = &self.store.executor;
        let has_failed_over = self
            .store
            .read_journal()
            .completion_entry(&StepId::from(StepKind::PgClients))
            .is_some();
        if matches!(
            action,
            StepAction::Apply {
                stage: RecoveryStage::Joining,
                ..
            }
        ) && !has_failed_over
        {
            return vec![topic.note(
                "the API server would accept the objects for the new region",
                Some("not tried, because they need the failover first".to_owned()),
            )];
        }
        let (what, warnings) = match (action.call().and_then(apply::dry_run_of), dry_run_command(action)) {
            (Some(call), _) => ("the changes of this step".to_owned(), executor.output(&call)),
            (None, Some(call)) => (
                format!("kubectl {}", call.words[5]),
                executor.output(&call).map(|_| String::new()),
            ),
            (None, None) => return Vec::new(),
        };
        let seen = warnings
            .as_ref()
            .map_or_else(|why| CheckResult::No(why.to_string()), |_| CheckResult::Yes);
        let notes = warnings
            .iter()
            .flat_map(|text| text.lines())
            .map(|line| ReadyTopic::Tree.note(line, None));
        [topic.judge(format!("the API server would accept {what}"), seen)]
            .into_iter()
            .chain(notes)
            .collect()
    }

    /// A witness that is silent on a quiet day would call a healthy region lost.
    fn ask_witness(&self, check: &StepCheck) -> ReadyResult {
        let subject = format!("the outage check \"{}\" sees that the region is up", check.description);
        let lost = self
            .store
            .saved
            .procedure
            .intent
            .lost
            .as_ref()
            .and_then(|name| self.blueprint.region(name));
        let is_cold = lost.is_some_and(|lost| self.blueprint.services.iter().any(|it| it.is_scaled_to_zero(lost)));
        let seen = match self.store.executor.run_check(check) {
            CheckResult::No(_) => CheckResult::Yes,
            CheckResult::Yes if is_cold => {
                return ReadyTopic::Witness.note(
                    subject,
                    Some("it gets no answer while no service runs there".to_owned()),
                );
            }
            CheckResult::Yes => CheckResult::No(format!("it gets no answer; try {}", check.ask.shell_line())),
            unknown @ CheckResult::Unknown(_) => unknown,
        };
        ReadyTopic::Witness.judge(subject, seen)
    }
}
