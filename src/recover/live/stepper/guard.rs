//! Puts the decision before the steps that need it: looks, keeps the evidence, and waits or stops as it rules.

use std::collections::BTreeMap;
use std::time::Duration;

use super::{Halt, OBSERVED, PROGRESS, Stepper};
use crate::procedure::call::{Expect, Members, StepCheck};
use crate::procedure::step::{Mark, Phase, RecoveryStep, RepeatPolicy};
use crate::procedure::step_id::StepKind;
use crate::recover::journal::{JournalEntry, JournalEvent, RecoveryJournal};
use crate::recover::live::decision::evidence::{LINGER, LostRegionState, Reach, WitnessPoll};
use crate::recover::live::decision::objection::Objection;
use crate::recover::live::decision::{Decision, Evidence, Proposal, decide};
use crate::recover::live::witnesses::{ask_witnesses, end_hung_receivers, is_past, promotion_step};
use crate::recover::observed::{EVIDENCE, Observations};
use crate::recover::report::format_millis;

/// The looks in a row in which a witness must fail before a person is asked, because an API may fail once.
pub(super) const TRIES: u32 = 3;
/// A longer pause between two looks starts the silence again.
const LONGEST_GAP: Duration = Duration::from_secs(90);

/// The milliseconds for which a look shows that a fence has nothing to reach.
const FRESH: u64 = 20_000;

/// What the steps and the fence watcher have seen together.
#[derive(Default)]
pub(crate) struct WitnessState<'a> {
    /// Read from the journal at the first look.
    observed: Option<Observations>,
    last_poll: Option<WitnessPoll<'a>>,
    /// The first and the last look of the current silence, in monotonic time.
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
fn present_objections(objections: &[Objection]) -> (String, Vec<String>) {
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

fn halt_for(objections: &[Objection]) -> Halt {
    let (text, claims) = present_objections(objections);
    Halt::Objected(text, claims)
}

/// The part of the evidence whose every change goes into the journal. Positions and times change with each look.
fn essentials(observed: &Observations, journal: &RecoveryJournal) -> impl PartialEq + use<> {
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
        } else if step.again == RepeatPolicy::Always || step.id.kind() == Some(StepKind::FenceOwn) {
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
        let claims = approvals().flat_map(|entry| entry.checks.iter().map(move |claim| (claim.as_str(), entry.at)));
        let by_hand = [StepKind::FenceHosts, StepKind::FenceProvided].map(Some);
        let fences = procedure.steps.iter().filter(|step| by_hand.contains(&step.id.kind()));
        let stated = fences.map(|step| approvals().rfind(|entry| *entry.step == *step.id).map(|entry| entry.at));
        Evidence {
            lost: procedure.intent.lost.as_deref().unwrap_or_default(),
            poll,
            observed,
            approved: claims.collect(),
            fenced_by_hand: stated.min().flatten(),
            held: 0,
            hold: procedure.witness_step().map_or(0, |step| step.hold * 1000),
            notice: procedure.notice.seconds.unwrap_or(0) * 1000,
            is_drill: journal.is_drill(),
            is_committed: procedure.witness_step().is_some_and(|step| is_past(step, journal)),
        }
    }

    /// Asks all witnesses, and keeps what they show. The lost region gets at least so many seconds to answer.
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
            let before = essentials(observed, &journal);
            let is_heard = poll.add_to(observed);
            let evidence = self.evidence(&poll, observed, &journal);
            let began = silence
                .filter(|(_, last)| now.saturating_sub(*last) < LONGEST_GAP)
                .map_or(now, |it| it.0);
            *silence = (!is_heard && !evidence.has_gap()).then_some((began, now));
            let held = now.saturating_sub(began).as_millis() as u64;
            if silence.is_some() && held >= evidence.hold && observed.sightings.is_empty() {
                observed.silent_since.get_or_insert(poll.at.saturating_sub(held));
            }
            *last_poll = Some(poll.clone());
            (before != essentials(observed, &journal)).then(|| to_values(observed))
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
        let held = witnesses
            .silence
            .map_or(0, |(began, last)| last.saturating_sub(began).as_millis() as u64);
        let evidence = self.evidence(poll, witnesses.observed.as_ref().unwrap_or(&nothing), &journal);
        decide(proposal, &Evidence { held, ..evidence })
    }

    fn decide_on_last_poll(&self, proposal: Proposal) -> Option<Decision> {
        let poll = self.lock_state().witnesses.last_poll.clone()?;
        Some(self.decide_on(proposal, &poll))
    }

    /// What the person who gives the region up would be asked next, so that the same approval covers it.
    pub(super) fn known_costs(&self) -> (String, Vec<String>) {
        match self.decide_on_last_poll(Proposal::Fence(None)) {
            Some(Decision::Stop(objections)) => present_objections(&objections),
            Some(Decision::Go | Decision::Wait(_)) | None => Default::default(),
        }
    }

    /// Returns when a new look allows the step.
    pub(super) fn guard_step(&self, step: &RecoveryStep) -> Result<(), Halt> {
        self.proposal(step)
            .map_or(Ok(()), |proposal| self.await_decision(step, proposal))
    }

    /// Whether one new look allows the step.
    pub(super) fn is_allowed_now(&self, step: &RecoveryStep) -> Result<bool, Halt> {
        let Some(proposal) = self.proposal(step) else {
            return Ok(true);
        };
        let decision = self.decide_on(proposal, &self.poll_witnesses(0)?);
        self.check_lease_held().map(|()| decision == Decision::Go)
    }

    /// Like [`Self::guard_step`], but the last look is enough to go on. For what comes before the step's commands.
    pub(super) fn guard_preparation(&self, step: &RecoveryStep) -> Result<(), Halt> {
        match self
            .proposal(step)
            .and_then(|proposal| self.decide_on_last_poll(proposal))
        {
            Some(Decision::Go) => Ok(()),
            Some(Decision::Wait(_) | Decision::Stop(_)) | None => self.guard_step(step),
        }
    }

    fn await_decision(&self, step: &RecoveryStep, proposal: Proposal) -> Result<(), Halt> {
        let host = self.store.host();
        let limit = match proposal {
            Proposal::TrustFence(_) => step.limit,
            _ => self
                .store
                .saved
                .procedure
                .witness_step()
                .map_or(0, |step| step.limit)
                .max(2 * LINGER / 1000),
        };
        let began = host.monotonic_time();
        let mut last_report = began;
        let mut failures = 0;
        loop {
            let decision = self.decide_on(proposal, &self.poll_witnesses(0)?);
            self.check_lease_held()?;
            let is_blind = |it: &Objection| matches!(it, Objection::Blind { .. });
            let objections = match decision {
                Decision::Go => return Ok(()),
                Decision::Wait(objections) => {
                    failures = 0;
                    objections
                }
                // The fence has been set, and pods need time to end.
                Decision::Stop(objections) if matches!(proposal, Proposal::TrustFence(_)) => objections,
                Decision::Stop(objections) if failures + 1 < TRIES && objections.iter().any(is_blind) => {
                    failures += 1;
                    objections
                }
                Decision::Stop(objections) => return Err(halt_for(&objections)),
            };
            if host.elapsed(began).as_secs() >= limit {
                return Err(halt_for(&objections));
            }
            if host.elapsed(last_report).as_secs() >= PROGRESS {
                let text = describe_objections(&objections);
                // Entering a step of people as waiting would let them approve it.
                if step.people.is_none() {
                    self.record_state(step, JournalEvent::Waits, &text, &[])?;
                }
                self.print_status(step, "waits", &text);
                last_report = host.monotonic_time();
                self.lock_state().seen = text;
                if let Err(why) = end_hung_receivers(self.store) {
                    self.print_status(
                        step,
                        "note",
                        &format!("a standby may not be reading its archive: {why}"),
                    );
                }
            }
            host.sleep(Duration::from_secs((host.elapsed(began).as_secs() / 20).clamp(1, 5)));
        }
    }

    /// Takes the step that waits for the silence.
    pub(super) fn await_silence(&self, step: &RecoveryStep) -> Result<(), Halt> {
        if self.store.read_journal().completion_entry(&step.id).is_none() {
            self.print_status(step, "runs", &format!("{} (expected: {})", step.title, step.expected));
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
                    "A running primary may archive WAL only every {}, so this wait can miss its commits. Raise \
                     operations.recovery.witness above that.",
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
            "The region is given up although it was not confirmed to be silent"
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
    /// again while clients wait: the watcher and every promotion look anew.
    pub(super) fn was_just_silent(&self) -> bool {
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
            && now.abs_diff(poll.at) < FRESH
            && observed.silent_since.is_some()
            && observed.sightings.is_empty()
            && poll.probes.iter().all(|(_, reach)| *reach == Reach::Silent)
    }

    /// Takes the step that fences a database.
    pub(super) fn fence_database(&self, step: &RecoveryStep, index: usize) -> Result<(), Halt> {
        let recent = self
            .was_just_silent()
            .then(|| self.lock_state().witnesses.last_poll.clone())
            .flatten();
        let poll = recent.map_or_else(|| self.poll_witnesses(0), Ok)?;
        let trust = Proposal::TrustFence(index);
        let journal = self.store.read_journal();
        let (Decision::Stop(objections) | Decision::Wait(objections)) = self.decide_on(trust, &poll) else {
            let has_acted = journal.has_event(&step.id, JournalEvent::Acts);
            return self.finish_step(
                step,
                if has_acted {
                    JournalEvent::Done
                } else {
                    JournalEvent::Found
                },
            );
        };
        if self.is_superseded(step) {
            return self.finish_step(step, JournalEvent::Found);
        }
        // People are not asked to fence what hagen itself would not.
        self.guard_preparation(step)?;
        let is_reached = matches!(
            poll.databases[index].old,
            LostRegionState::Runs | LostRegionState::Writes
        );
        if !is_reached || journal.has_event(&step.id, JournalEvent::Skipped) {
            return Err(halt_for(&objections));
        }
        self.print_status(step, "runs", &format!("{} (expected: {})", step.title, step.expected));
        self.step_site(step).map_or(Ok(()), |site| self.identify_once(site))?;
        self.run_actions(step)?;
        // Here the step's own causes apply.
        self.await_decision(step, trust).map_err(Halt::into_failure)?;
        self.finish_step(step, JournalEvent::Done)
    }
}

fn to_values(observed: &Observations) -> BTreeMap<String, String> {
    [(EVIDENCE.to_owned(), serde_json::json!(observed).to_string())].into()
}
