//! Guards each fence and promotion: polls the witnesses, keeps the evidence, and continues, waits or stops as
//! [`decide`] says.
//!
//! A witness is anything that can show that the lost region is alive, such as its API server or a standby that streams
//! from it. A silence is a series of polls in which no witness shows that.

use std::collections::BTreeMap;
use std::time::Duration;

use super::{Halt, OBSERVED, PROGRESS_SECONDS, Stepper, poll_interval};
use crate::procedure::call::{Expect, Members, StepCheck};
use crate::procedure::step::{Mark, Phase, RecoveryStep, RepeatPolicy};
use crate::procedure::step_id::StepKind;
use crate::recover::approved::ApprovalItem;
use crate::recover::journal::{JournalEntry, JournalEvent, RecoveryJournal};
use crate::recover::live::decision::evidence::{DEAD_STREAM_MILLIS, LostRegionState, Reach, WitnessPoll};
use crate::recover::live::decision::objection::Objection;
use crate::recover::live::decision::{Decision, Evidence, Proposal, decide};
use crate::recover::live::witnesses::{ask_witnesses, end_hung_receivers, is_superseded_in_journal, promotion_step};
use crate::recover::observed::{EVIDENCE, Observations};
use crate::recover::report::format_millis;

/// The polls in a row in which a witness must fail before a person is asked, because an API may fail once.
pub(super) const TRIES: u32 = 3;
/// A longer pause between two polls starts the silence again.
const LONGEST_GAP: Duration = Duration::from_secs(90);

/// The longest pause between two polls while a step waits for a decision.
const MAX_PAUSE_SECONDS: u64 = 5;
/// The milliseconds for which a poll shows that a fence has nothing to reach.
const MAX_POLL_AGE_MILLIS: u64 = 20_000;

/// What the steps and the fence watcher have seen together.
#[derive(Default)]
pub(crate) struct WitnessState<'a> {
    /// Read from the journal at the first poll.
    observed: Option<Observations>,
    last_poll: Option<WitnessPoll<'a>>,
    /// The first and the last poll of the current silence, in monotonic time.
    silence: Option<(Duration, Duration)>,
}

pub(crate) fn describe_objections(objections: &[Objection]) -> String {
    let line = |(wanted, seen)| format!("wanted: {wanted}{OBSERVED} {seen}");
    objections
        .iter()
        .map(Objection::describe)
        .map(line)
        .collect::<Vec<_>>()
        .join("\n")
}

/// The objections with their advice, and what a person may overrule.
fn present_objections(objections: &[Objection]) -> (String, Vec<ApprovalItem>) {
    let mut lines = vec![describe_objections(objections)];
    for advice in objections.iter().map(Objection::advice) {
        if !lines.contains(&advice) {
            lines.push(advice);
        }
    }
    (
        lines.join("\n"),
        objections.iter().filter_map(Objection::claim).collect(),
    )
}

fn has_failed_witness(objections: &[Objection]) -> bool {
    objections
        .iter()
        .any(|objection| matches!(objection, Objection::WitnessFailed { .. }))
}

fn halt_for(objections: &[Objection]) -> Halt {
    let (text, claims) = present_objections(objections);
    Halt::Objected(text, claims)
}

/// The part of the evidence whose every change goes into the journal. Positions and times change with each poll.
fn journaled_evidence(observed: &Observations, journal: &RecoveryJournal) -> impl PartialEq + use<> {
    let approved = journal
        .0
        .iter()
        .rfind(|entry| entry.event == JournalEvent::Approved)
        .map(|entry| entry.at);
    let databases = observed.databases.values().map(|history| {
        let standbys: Vec<bool> = history.standbys.values().map(|standby| standby.was_cut_off).collect();
        (
            history.stopped.is_some(),
            approved.map(|at| history.has_written_since(at)),
            standbys,
        )
    });
    (
        observed.first_look,
        observed.sightings.len(),
        observed.silent_since,
        databases.collect::<Vec<_>>(),
    )
}

impl<'a> Stepper<'a> {
    /// What a step proposes, if it needs the decision. A planned move has no lost region, and its checks guard it.
    pub(crate) fn proposal(&self, step: &RecoveryStep) -> Option<Proposal> {
        let procedure = &self.store.saved.procedure;
        procedure.intent.lost.as_ref()?;
        let mut databases = procedure.databases.iter();
        // A region that is built again in its place answers by design.
        let replaces_primary =
            step.phase == Phase::Failover || procedure.intent.to.is_none() && !procedure.intent.rebuilds_in_place();
        if step.mark == Some(Mark::Witnesses) {
            Some(Proposal::DeclareLost)
        } else if step.repeat_policy == RepeatPolicy::Always || step.id.kind() == Some(StepKind::FenceOwn) {
            Some(Proposal::Fence(
                databases.position(|database| database.fence == step.id),
            ))
        } else if step.irreversible && replaces_primary {
            let index = databases.position(|it| promotion_step(procedure, it).is_some_and(|it| it.id == step.id));
            Some(Proposal::Promote(index))
        } else {
            None
        }
    }

    /// Whether the decision judges what this precondition asks. The plan has it for people who work by hand.
    pub(super) fn is_decided(&self, step: &RecoveryStep, check: &StepCheck) -> bool {
        matches!(self.proposal(step), Some(Proposal::Promote(Some(_))))
            && matches!(
                check.expect,
                Expect::Fenced(_) | Expect::Members(Members::StandBy(_) | Members::CutOff(_) | Members::CaughtUp(_))
            )
    }

    fn evidence<'e>(
        &'e self,
        poll: &'e WitnessPoll<'e>,
        observed: &'e Observations,
        journal: &'e RecoveryJournal,
    ) -> Evidence<'e> {
        let procedure = &self.store.saved.procedure;
        let approvals = || journal.0.iter().filter(|entry| entry.event == JournalEvent::Approved);
        let claims = approvals().flat_map(|entry| entry.items().into_iter().map(move |claim| (claim, entry.at)));
        let by_hand = [StepKind::FenceHosts, StepKind::FenceProvided].map(Some);
        let fences = procedure.steps.iter().filter(|step| by_hand.contains(&step.id.kind()));
        let stated = fences.map(|step| approvals().rfind(|entry| *entry.step == *step.id).map(|entry| entry.at));
        Evidence {
            lost: procedure.intent.lost.as_deref().unwrap_or_default(),
            poll,
            observed,
            approved: claims.collect(),
            // `None` sorts first, so there is a time only if every manual fence is approved. The oldest counts.
            fenced_by_hand: stated.min().flatten(),
            // `decide_on` sets this, because only a decision needs it.
            silence: 0,
            required_silence: procedure.witness_step().map_or(0, |step| step.hold * 1000),
            notice: procedure.notice.seconds.unwrap_or(0) * 1000,
            is_drill: journal.is_drill(),
            is_past_point_of_no_return: procedure
                .witness_step()
                .is_some_and(|step| is_superseded_in_journal(step, procedure, journal)),
        }
    }

    /// Asks all witnesses, and keeps what they show. The lost region gets at least `least_seconds` to answer; with 0,
    /// each check keeps its own timeout.
    pub(crate) fn poll_witnesses(&self, least_seconds: u64) -> anyhow::Result<WitnessPoll<'a>> {
        let poll = ask_witnesses(self.store, least_seconds);
        let now = self.store.host().monotonic_time();
        let journal = self.store.read_journal();
        let record = {
            let WitnessState {
                observed,
                last_poll,
                silence,
            } = &mut self.lock_state().witnesses;
            let observed = observed.get_or_insert_with(|| Observations::from_journal(&journal));
            let before = journaled_evidence(observed, &journal);
            let is_heard = poll.add_to(observed);
            let evidence = self.evidence(&poll, observed, &journal);

            // The region may have been alive during a long pause between two polls, so the silence starts again.
            let began = match *silence {
                Some((began, last_poll_time)) if now.saturating_sub(last_poll_time) < LONGEST_GAP => began,
                _ => now,
            };
            // A witness that could not be asked is no evidence of an outage, so it breaks the silence too.
            let is_silent = !is_heard && !evidence.lacks_witness();
            *silence = is_silent.then_some((began, now));

            // A silence confirms the loss only if the region has shown no sign of life in this whole attempt.
            let silent_millis = now.saturating_sub(began).as_millis() as u64;
            if is_silent && silent_millis >= evidence.required_silence && observed.sightings.is_empty() {
                observed
                    .silent_since
                    .get_or_insert(poll.at.saturating_sub(silent_millis));
            }

            *last_poll = Some(poll.clone());
            (before != journaled_evidence(observed, &journal)).then(|| to_values(observed))
        };
        if let Some(values) = record {
            self.store.write(&JournalEntry {
                values,
                ..self.store.new_entry("", JournalEvent::Noted, "")
            })?;
        }
        Ok(poll)
    }

    /// The evidence so far, as the values of an entry in the journal.
    pub(super) fn evidence_values(&self) -> BTreeMap<String, String> {
        self.lock_state()
            .witnesses
            .observed
            .as_ref()
            .map(to_values)
            .unwrap_or_default()
    }

    pub(crate) fn decide_on(&self, proposal: Proposal, poll: &WitnessPoll<'_>) -> Decision {
        let journal = self.store.read_journal();
        let witnesses = &self.lock_state().witnesses;
        let nothing = Observations::default();
        let silence = witnesses
            .silence
            .map_or(0, |(began, last)| last.saturating_sub(began).as_millis() as u64);
        let evidence = self.evidence(poll, witnesses.observed.as_ref().unwrap_or(&nothing), &journal);
        decide(proposal, &Evidence { silence, ..evidence })
    }

    fn decide_on_last_poll(&self, proposal: Proposal) -> Option<Decision> {
        let poll = self.lock_state().witnesses.last_poll.clone()?;
        Some(self.decide_on(proposal, &poll))
    }

    /// The objections that the fence would raise next. They are shown with the decision to fail over, so that one
    /// approval covers both.
    pub(super) fn upcoming_objections(&self) -> (String, Vec<ApprovalItem>) {
        match self.decide_on_last_poll(Proposal::Fence(None)) {
            Some(Decision::Stop(objections)) => present_objections(&objections),
            Some(Decision::Go | Decision::Wait(_)) | None => Default::default(),
        }
    }

    /// Returns when a new poll allows the step.
    pub(super) fn guard_step(&self, step: &RecoveryStep) -> Result<(), Halt> {
        self.proposal(step)
            .map_or(Ok(()), |proposal| self.await_decision(step, proposal))
    }

    /// Whether one new poll allows the step.
    pub(super) fn is_allowed_now(&self, step: &RecoveryStep) -> Result<bool, Halt> {
        let Some(proposal) = self.proposal(step) else {
            return Ok(true);
        };
        let decision = self.decide_on(proposal, &self.poll_witnesses(0)?);
        self.check_lease_held().map(|()| decision == Decision::Go)
    }

    /// Like [`Self::guard_step`], but the last poll is enough to go on. For what comes before the step's commands.
    pub(super) fn guard_preparation(&self, step: &RecoveryStep) -> Result<(), Halt> {
        match self
            .proposal(step)
            .and_then(|proposal| self.decide_on_last_poll(proposal))
        {
            Some(Decision::Go) => Ok(()),
            Some(Decision::Wait(_) | Decision::Stop(_)) | None => self.guard_step(step),
        }
    }

    /// Polls the witnesses until they allow the proposal. Halts the step with the objections when one of them needs
    /// the on-call engineer, or when the time is up.
    ///
    /// Two kinds of objection that would need the engineer are waited out first, because they often clear by
    /// themselves: pods that still run just after a fence, and a witness that could not be asked.
    fn await_decision(&self, step: &RecoveryStep, proposal: Proposal) -> Result<(), Halt> {
        let host = self.store.host();
        let timeout_seconds = self.decision_timeout_seconds(step, proposal);
        let began = host.monotonic_time();
        let mut last_report = began;
        let mut failed_polls = 0;

        loop {
            let poll = self.poll_witnesses(0)?;
            let decision = self.decide_on(proposal, &poll);

            // A poll can take many seconds. If another run has taken over meanwhile, this run must not act on it.
            self.check_lease_held()?;

            let objections = match decision {
                Decision::Go => return Ok(()),
                Decision::Wait(objections) => {
                    failed_polls = 0;
                    objections
                }
                // The fence has been set, and its pods need time to terminate.
                Decision::Stop(objections) if matches!(proposal, Proposal::TrustFence(_)) => objections,
                Decision::Stop(objections) if has_failed_witness(&objections) && failed_polls + 1 < TRIES => {
                    failed_polls += 1;
                    objections
                }
                Decision::Stop(objections) => return Err(halt_for(&objections)),
            };
            if host.elapsed(began).as_secs() >= timeout_seconds {
                return Err(halt_for(&objections));
            }

            if host.elapsed(last_report).as_secs() >= PROGRESS_SECONDS {
                self.report_objections(step, &objections)?;
                last_report = host.monotonic_time();

                // A standby reads no archive while it tries to connect to an unreachable primary. It would then miss
                // the commits of a primary that is cut off but still archives, and the region would seem dead.
                if let Err(why) = end_hung_receivers(self.store) {
                    self.print_status(
                        step,
                        "note",
                        &format!("a standby may not be reading its archive: {why}"),
                    );
                }
            }
            host.sleep(poll_interval(host.elapsed(began), MAX_PAUSE_SECONDS));
        }
    }

    /// How long a step waits for the witnesses to allow its proposal.
    ///
    /// The wait for a fence to take effect has the limit of its own step. Any other proposal may have to wait for a
    /// whole new silence, so it gets the limit of the witness step. That is raised to twice the time for which a
    /// standby can show the stream of a dead primary, which is 35 s plus 2 s of clock skew: a limit of 60 s becomes
    /// 74 s, and a limit of 300 s stays.
    fn decision_timeout_seconds(&self, step: &RecoveryStep, proposal: Proposal) -> u64 {
        if matches!(proposal, Proposal::TrustFence(_)) {
            return step.limit;
        }
        let witness_step = self.store.saved.procedure.witness_step();
        let witness_limit = witness_step.map_or(0, |witness_step| witness_step.limit);
        witness_limit.max(2 * DEAD_STREAM_MILLIS / 1000)
    }

    /// Shows what a step waits for, in the terminal, the journal and the lease.
    fn report_objections(&self, step: &RecoveryStep, objections: &[Objection]) -> anyhow::Result<()> {
        let text = describe_objections(objections);

        // A manual step can be approved as soon as the journal shows it as waiting, which is too early here.
        if !step.is_manual() {
            self.record_state(step, JournalEvent::Waits, &text, &[])?;
        }
        self.print_status(step, "waits", &text);
        self.lock_state().seen = text;
        Ok(())
    }

    /// Runs the step that declares the region lost, after a long enough silence or an approval that overrules it.
    pub(super) fn await_region_loss(&self, step: &RecoveryStep) -> Result<(), Halt> {
        if self.store.read_journal().completion_entry(&step.id).is_none() {
            self.print_start(step);
            let copied = self
                .store
                .saved
                .procedure
                .databases
                .iter()
                .filter(|database| !database.standbys.is_empty());
            if let Some(delay) = copied
                .filter_map(|it| it.archive_delay)
                .max()
                .filter(|delay| *delay >= step.hold)
            {
                let text = format!(
                    "A running primary may archive WAL only every {}, so this check is too short to notice its \
                     commits. Confirm in another way that the primary is down. For future plans, raise \
                     operations.recovery.witness above that time.",
                    format_millis(delay * 1000)
                );
                self.print_status(step, "note", &text);
            }
        }
        self.guard_step(step)?;
        let is_overruled = self
            .lock_state()
            .witnesses
            .observed
            .as_ref()
            .is_some_and(|it| it.silent_since.is_none());
        let title = if is_overruled {
            "The failover continues, although the region was not confirmed to be unreachable"
        } else {
            &step.title
        };
        self.finish_step(
            &RecoveryStep {
                title: title.to_owned(),
                ..step.clone()
            },
            JournalEvent::Done,
        )
    }

    /// Whether the region has never shown life, and was silent a moment ago. Then a fence need not wait for the silence
    /// again while clients wait: the watcher and every promotion poll anew.
    pub(super) fn was_just_unreachable(&self) -> bool {
        let now = self.store.host().now_millis();
        let is_drill = self.store.read_journal().is_drill();
        let state = self.lock_state();
        let Some(poll) = &state.witnesses.last_poll else {
            return false;
        };
        let Some(observed) = &state.witnesses.observed else {
            return false;
        };
        !is_drill
            && now.abs_diff(poll.at) < MAX_POLL_AGE_MILLIS
            && observed.silent_since.is_some()
            && observed.sightings.is_empty()
            && poll.probes.iter().all(|(_, reach)| *reach == Reach::Unreachable)
    }

    /// Runs the step that fences a database in the lost region.
    ///
    /// The step is complete at once if the database already counts as fenced, which is usual when the region is down.
    /// Otherwise hagen stops the database and waits until it sees it stopped. If hagen cannot reach the database, the
    /// on-call engineer must fence it.
    pub(super) fn fence_database(&self, step: &RecoveryStep, index: usize) -> Result<(), Halt> {
        let poll = self.recent_or_new_poll()?;
        let trust_fence = Proposal::TrustFence(index);
        let journal = self.store.read_journal();
        let objections = match self.decide_on(trust_fence, &poll) {
            Decision::Go if journal.has_event(&step.id, JournalEvent::Acts) => {
                return self.finish_step(step, JournalEvent::Done);
            }
            Decision::Go => return self.finish_step(step, JournalEvent::Found),
            Decision::Stop(objections) | Decision::Wait(objections) => objections,
        };
        if self.is_superseded_in_system(step) {
            return self.finish_step(step, JournalEvent::Found);
        }

        // This comes before the engineer is asked to fence by hand. If no standby can take over, a manual fence would
        // stop the only primary just as an automated fence would.
        self.guard_preparation(step)?;
        let is_reachable = matches!(
            poll.databases[index].old,
            LostRegionState::Runs | LostRegionState::Writes
        );
        if !is_reachable || journal.has_event(&step.id, JournalEvent::Skipped) {
            return Err(halt_for(&objections));
        }

        self.print_start(step);
        self.identify_step_cluster(step)?;
        self.run_actions(step)?;

        // A fence that does not take effect is a failure of the step, so the step's likely causes are printed with it.
        self.await_decision(step, trust_fence).map_err(Halt::into_failure)?;
        self.finish_step(step, JournalEvent::Done)
    }

    /// Reuses the last poll if it has just found the region unreachable. A new poll would wait for the same timeouts.
    fn recent_or_new_poll(&self) -> anyhow::Result<WitnessPoll<'a>> {
        if self.was_just_unreachable() {
            let last_poll = self.lock_state().witnesses.last_poll.clone();
            if let Some(poll) = last_poll {
                return Ok(poll);
            }
        }
        self.poll_witnesses(0)
    }
}

fn to_values(observed: &Observations) -> BTreeMap<String, String> {
    [(EVIDENCE.to_owned(), serde_json::json!(observed).to_string())].into()
}
