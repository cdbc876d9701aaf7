//! A run: takes the lease, goes through the steps, and watches the lost region beside them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;
use std::time::Duration;

use anyhow::{anyhow, bail};

use super::executor::CheckResult;
use super::identity;
use super::journal_store::JournalStore;
use super::lease::{self, Denied};
use super::overtaken;
use super::stepper::{Halt, Stepper};
use super::watcher::{active_fences, keep_fenced};
use crate::procedure::step::{Mode, Phase, RecoveryStep};
use crate::procedure::step_id::{StepId, StepKind};
use crate::recover::journal::{JournalEntry, JournalEvent};
use crate::recover::report::RecoveryReport;
use crate::recover::saved::{PLAN, SavedPlan};
use crate::write::digest;

/// The time between two heartbeats, and between two polls of the lost region.
pub(super) const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(10);
/// With `--wait`: the time between two passes over the steps.
const PASS_INTERVAL: Duration = Duration::from_secs(30);
/// With `--wait`: how long a failed non-blocking or strict step waits for its next try, unless it is approved or
/// skipped.
const RETRY_DELAY: Duration = Duration::from_secs(300);

pub(crate) struct RecoveryRunOptions<'a> {
    /// The directory as the user named it.
    pub display_path: &'a str,
    pub until: Option<&'a str>,
    pub phase: Option<Phase>,
    pub is_drill: bool,
    pub take_over: bool,
    pub wait: bool,
    pub by_git: Option<bool>,
}

#[derive(PartialEq, Eq)]
pub(crate) enum RecoveryOutcome {
    /// Everything that was asked for is done.
    Done,
    /// A step waits or has failed.
    Open,
    Refused(String),
    /// The plan must be read again.
    Replanned,
}

pub(crate) fn run(
    store: &JournalStore<'_>,
    options: &RecoveryRunOptions<'_>,
    print: &(dyn Fn(&str) + Sync),
) -> anyhow::Result<RecoveryOutcome> {
    let stepper = Stepper {
        store,
        display_path: options.display_path,
        by_git: options.by_git,
        print,
        shared: Mutex::default(),
    };
    let result = check_and_lock(&stepper, options).and_then(|()| {
        let result = start_attempt(&stepper, options)
            .and_then(|()| bind_migration_scope(&stepper, options))
            .and_then(|()| run_with_watchers(&stepper, options));
        if let Err(why) = store.sync() {
            print(&format!("The journal is on this computer only: {why}"));
        }
        lease::release_lease(store);
        save_report(store)?;
        result
    });
    let outcome = match result {
        Ok(outcome) => outcome,
        Err(Halt::Replanned) => return Ok(RecoveryOutcome::Replanned),
        Err(Halt::Refused(why)) => RecoveryOutcome::Refused(why),
        Err(Halt::Broken(why)) => return Err(why),
        Err(Halt::Failed(why, _) | Halt::Objected(why, _) | Halt::Waits(why, _)) => bail!(why),
    };
    if !matches!(outcome, RecoveryOutcome::Refused(_)) && !active_fences(store).is_empty() {
        print(
            "This run has ended, so hagen no longer fences the lost region if it comes back. `run --wait` keeps \
             watching it.",
        );
    }
    Ok(outcome)
}

/// The guards of the whole run: the right cluster, a current plan, nobody else at work.
fn check_and_lock(stepper: &Stepper<'_>, options: &RecoveryRunOptions<'_>) -> Result<(), Halt> {
    let store = stepper.store;
    store.lease_site().map_or(Ok(()), |site| stepper.identify_once(site))?;
    match identity::check_epoch(store) {
        CheckResult::Yes => {}
        CheckResult::No(why) => return Err(Halt::Refused(why)),
        CheckResult::Unknown(why) => return Err(Halt::Broken(anyhow!(why))),
    }
    let former = lease::acquire_lease(store, options.take_over).map_err(|denied| match denied {
        Denied::Held(why) => Halt::Refused(why),
        Denied::Unreachable(why) => Halt::Broken(anyhow!("cannot take the lease: {why}")),
    })?;
    if let Some(who) = former {
        (stepper.print)(&format!("You took the recovery over from {who}."));
        store.log("", JournalEvent::TookOver, &who)?;
    }
    Ok(())
}

fn start_attempt(stepper: &Stepper<'_>, options: &RecoveryRunOptions<'_>) -> Result<(), Halt> {
    let store = stepper.store;
    store.pull()?;
    stepper.check_not_overtaken()?;

    let journal = store.read_journal();
    if !journal.has_event("", JournalEvent::Started) || journal.closing_reason().is_some() {
        return log_start(store, options);
    }
    if store.saved.procedure.intent.is_guided() {
        // A drill leaves the epoch as it is, so the next migration, or restore to the same target, has the same id.
        if journal.has_event("", JournalEvent::Finished) && !journal.is_final(store.saved) {
            store.log("", JournalEvent::Aborted, "the drill is finished")?;
            return log_start(store, options);
        }
        let mut real = store
            .saved
            .procedure
            .steps
            .iter()
            .filter(|step| step.mode == Mode::Incident);
        if options.is_drill
            && !journal.is_drill()
            && !journal.has_stopped_clients()
            && !real.any(|step| journal.has_event(&step.id, JournalEvent::Acts))
        {
            return Ok(store.log("", JournalEvent::Started, "drill")?);
        }
    }
    let why = match (journal.is_drill(), options.is_drill) {
        (true, false) => "began as a drill; pass --drill to continue",
        (false, true) => "did not begin as a drill; leave out --drill to continue",
        _ => return Ok(()),
    };
    Err(Halt::Refused(format!(
        "this {} {why}. To start over, use `hagen recover abort`",
        store.saved.procedure.noun()
    )))
}

/// Begins an attempt. Its entry says which changes of other plans the attempt knows from the start.
fn log_start(store: &JournalStore<'_>, options: &RecoveryRunOptions<'_>) -> Result<(), Halt> {
    let text = if options.is_drill { "drill" } else { "" };
    Ok(store.write(&JournalEntry {
        values: overtaken::known_changes(store)?,
        ..store.new_entry("", JournalEvent::Started, text)
    })?)
}

/// Planning again keeps the finished steps. But a rehearsal and its approval say nothing about other databases or
/// other clients, so a migration whose scope has changed starts over.
fn bind_migration_scope(stepper: &Stepper<'_>, options: &RecoveryRunOptions<'_>) -> Result<(), Halt> {
    const SCOPE: &str = "scope";
    let store = stepper.store;
    let Some(scope) = &store.saved.procedure.migration else {
        return Ok(());
    };
    let planned = digest(serde_json::json!(scope).to_string().as_bytes());
    let journal = store.read_journal();

    if let Some(begun) = journal.latest_value(SCOPE) {
        if *begun == planned || journal.is_final(store.saved) {
            return Ok(());
        }
        if journal.has_stopped_clients() {
            return Err(Halt::Refused(
                "migrateFrom or the clients have changed since the outage began; undo that change and plan again, \
                 then continue or abort"
                    .to_owned(),
            ));
        }
        (stepper.print)("migrateFrom or the clients have changed, so the migration starts over.");
        store.log("", JournalEvent::Aborted, "the scope has changed")?;
        start_attempt(stepper, options)?;
    }
    Ok(store.write(&JournalEntry {
        values: [(SCOPE.to_owned(), planned)].into(),
        ..store.new_entry("", JournalEvent::Noted, "")
    })?)
}

fn run_with_watchers(stepper: &Stepper<'_>, options: &RecoveryRunOptions<'_>) -> Result<RecoveryOutcome, Halt> {
    if stepper.store.read_journal().has_event("", JournalEvent::Finished) {
        (stepper.print)(&format!(
            "The journal shows that this {} is finished. To start another one, plan into a new directory from \
             the blueprint that is deployed.",
            stepper.store.saved.procedure.noun()
        ));
        return Ok(RecoveryOutcome::Done);
    }
    let mut outcome = Ok(RecoveryOutcome::Open);
    let watchers: [&(dyn Fn() + Sync); 2] = [&|| send_heartbeat(stepper), &|| keep_fenced(stepper)];
    stepper
        .store
        .host()
        .run_with_watchers(HEARTBEAT_INTERVAL, &watchers, &mut || {
            outcome = run_steps(stepper, options)
        });
    outcome
}

fn send_heartbeat(stepper: &Stepper<'_>) {
    let seen = stepper.lock_state().seen.clone();
    if let Err(Denied::Held(why)) = lease::renew_lease(stepper.store, &seen) {
        stepper.lock_state().lease_loss = Some(why);
    }
    // The end of the run reports a copy that could not be made.
    let _ = stepper.store.sync();
}

/// What a run remembers between its passes over the steps.
#[derive(Default)]
struct RunProgress<'a> {
    /// The steps that this run has seen complete. It starts empty, so that each run checks the work of earlier runs.
    completed: BTreeSet<&'a StepId>,
    delayed: BTreeMap<&'a StepId, DelayedRetry>,
}

/// A failure after which a step is not tried again in every pass.
struct DelayedRetry {
    /// In monotonic time.
    failed_at: Duration,
    /// How often the step had been approved or skipped by then. A new approval or skip ends the delay.
    approvals: usize,
}

impl RunProgress<'_> {
    /// Whether the step should be attempted in this pass.
    fn is_due(&self, store: &JournalStore<'_>, step: &RecoveryStep) -> bool {
        // A step that a later step supersedes must stay true until then, so every pass checks it. For example, the
        // witnesses are asked again after the decision to fail over, however long that decision took.
        let is_settled = self.completed.contains(&step.id) && step.superseded_by.is_empty();
        let is_delayed = self.is_delayed(store, step);
        let has_prerequisites = step.needs.iter().all(|id| self.completed.contains(id));
        !is_settled && !is_delayed && has_prerequisites
    }

    fn is_delayed(&self, store: &JournalStore<'_>, step: &RecoveryStep) -> bool {
        let Some(retry) = self.delayed.get(&step.id) else {
            return false;
        };
        store.host().elapsed(retry.failed_at) < RETRY_DELAY && retry.approvals == count_approvals(store, Some(&step.id))
    }
}

/// Goes through the requested steps once, or with `--wait` until all of them are complete.
///
/// Every pass starts at the first step, because some completed steps must stay true, such as the witness step and the
/// fences. Otherwise a long wait for an approval could be followed by a promotion on outdated checks.
fn run_steps(stepper: &Stepper<'_>, options: &RecoveryRunOptions<'_>) -> Result<RecoveryOutcome, Halt> {
    let store = stepper.store;
    let all_steps: Vec<&RecoveryStep> = store.saved.procedure.steps_of(options.is_drill).collect();
    let requested = requested_steps(&all_steps, options);
    let mut progress = RunProgress::default();

    loop {
        // Counted before the pass, so that an approval which arrives during the pass starts the next pass at once.
        let approvals = count_approvals(store, None);
        run_pass(stepper, &requested, &mut progress, options.wait)?;
        stepper.record_current()?;

        // A run that `--until` or `--phase` limits can be done while the recovery is not finished.
        if progress.completed.len() == all_steps.len() {
            store.log("", JournalEvent::Finished, "")?;
        }
        let is_done = requested
            .iter()
            .all(|step| progress.completed.contains(&step.id) || may_stay_open(step, options));
        if is_done {
            return Ok(RecoveryOutcome::Done);
        }
        if !options.wait {
            return Ok(RecoveryOutcome::Open);
        }

        await_next_pass(stepper, approvals)?;
        // The database may have been replaced during the wait. The next step reports a cluster that does not answer.
        if let Err(refusal @ Halt::Refused(_)) = stepper.check_not_overtaken() {
            return Err(refusal);
        }
    }
}

/// The steps up to and including the step of `--until` and the phase of `--phase`.
fn requested_steps<'a>(all_steps: &[&'a RecoveryStep], options: &RecoveryRunOptions<'_>) -> Vec<&'a RecoveryStep> {
    let mut requested = Vec::new();
    for &step in all_steps {
        if options.phase.is_none_or(|last_phase| step.phase <= last_phase) {
            requested.push(step);
        }
        if options.until == Some(step.id.as_str()) {
            break;
        }
    }
    requested
}

/// Attempts the steps that are due, in order, up to the first blocking step that is not complete.
fn run_pass<'a>(
    stepper: &Stepper<'_>,
    steps: &[&'a RecoveryStep],
    progress: &mut RunProgress<'a>,
    waits: bool,
) -> Result<(), Halt> {
    let store = stepper.store;
    for (index, step) in steps.iter().enumerate() {
        if progress.is_due(store, step) {
            // A step that is checked again no longer counts as complete unless it passes again.
            progress.completed.remove(&step.id);
            match stepper.run_step(step, waits || !step.blocks) {
                Ok(()) => {
                    progress.completed.insert(&step.id);
                }
                // Retrying a non-blocking step in every pass would hold up the later steps each time. A strict step
                // is one whose result is not expected to improve by waiting.
                Err(Halt::Failed(..)) if !step.blocks || step.strict => {
                    let retry = DelayedRetry {
                        failed_at: store.host().monotonic_time(),
                        approvals: count_approvals(store, Some(&step.id)),
                    };
                    progress.delayed.insert(&step.id, retry);
                }
                Err(Halt::Waits(..) | Halt::Failed(..)) => {}
                Err(halt) => return Err(halt),
            }
        }

        if step.blocks && !progress.completed.contains(&step.id) {
            break;
        }

        // The next phase may take hours, and the report of this phase is useful before then.
        let ends_phase = steps.get(index + 1).is_some_and(|next| next.phase != step.phase);
        if ends_phase {
            save_report(store)?;
        }
    }
    Ok(())
}

/// Whether the run is done even if this step is not. No step depends on the announcement of the incident, so it does
/// not count when `--until` names another step.
fn may_stay_open(step: &RecoveryStep, options: &RecoveryRunOptions<'_>) -> bool {
    step.id.kind() == Some(StepKind::Tell) && options.until.is_some_and(|last_step| last_step != step.id.as_str())
}

/// How many approvals and skips the journal has for one step, or for all steps.
fn count_approvals(store: &JournalStore<'_>, step_id: Option<&str>) -> usize {
    let journal = store.read_journal();
    journal
        .0
        .iter()
        .filter(|entry| matches!(entry.event, JournalEvent::Approved | JournalEvent::Skipped))
        .filter(|entry| step_id.is_none_or(|id| id == entry.step))
        .count()
}

/// Sleeps until the next pass is due, or until a step is approved or skipped.
fn await_next_pass(stepper: &Stepper<'_>, known_approvals: usize) -> Result<(), Halt> {
    let store = stepper.store;
    let began = store.host().monotonic_time();
    while store.host().elapsed(began) < PASS_INTERVAL && count_approvals(store, None) == known_approvals {
        stepper.check_lease_held()?;
        if is_replanned(store) {
            return Err(Halt::Replanned);
        }
        store.host().sleep(Duration::from_secs(1));
    }
    Ok(())
}

/// Whether somebody has planned again in the meantime, and has finished writing.
fn is_replanned(store: &JournalStore<'_>) -> bool {
    let now = store
        .host()
        .read_file(&store.executor.directory.join(PLAN))
        .ok()
        .and_then(|bytes| SavedPlan::parse(&bytes).ok());
    now.is_some_and(|now| {
        now.run_id() == store.saved.run_id()
            && now.parts != store.saved.parts
            && !now.parts.values().any(String::is_empty)
    })
}

fn save_report(store: &JournalStore<'_>) -> anyhow::Result<()> {
    let report = RecoveryReport::new(&store.saved.procedure, &store.read_journal());
    let files = [
        ("report.md", report.to_markdown()),
        ("report.json", format!("{:#}\n", serde_json::json!(report))),
    ];
    files.iter().try_for_each(|(name, text)| {
        store
            .host()
            .write_file(&store.executor.directory.join(name), text)
            .map_err(|error| anyhow!("cannot write {name}: {error}"))
    })
}
