//! A run: takes the lease, goes through the steps, and watches the lost region beside them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;
use std::time::Duration;

use anyhow::{anyhow, bail};

use super::executor::CheckResult;
use super::identity;
use super::journal_store::JournalStore;
use super::lease::{self, Denied};
use super::stepper::{Halt, Stepper};
use super::watcher::{active_fences, keep_fenced};
use crate::procedure::step::{Mode, Phase, RecoveryStep};
use crate::procedure::step_id::{StepId, StepKind};
use crate::recover::journal::JournalEvent;
use crate::recover::report::RecoveryReport;
use crate::recover::saved::{PLAN, SavedPlan};

/// The time between two heartbeats, and between two looks at the lost region.
const BEAT: Duration = Duration::from_secs(10);
/// With `--wait`: the time between two looks at what people provide.
const ROUND: Duration = Duration::from_secs(30);
/// With `--wait`: how long a failed step rests, unless somebody approves it.
const REST: Duration = Duration::from_secs(300);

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
        let result = start_attempt(&stepper, options).and_then(|()| run_with_watchers(&stepper, options));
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
    let journal = store.read_journal();
    if !journal.has_event("", JournalEvent::Started) {
        return Ok(store.log("", JournalEvent::Started, if options.is_drill { "drill" } else { "" })?);
    }
    if store.saved.procedure.intent.restore.is_some() {
        // A drill leaves the epoch as it is, so the next restore to the same target has the same id.
        if journal.has_event("", JournalEvent::Finished) && !journal.is_final(store.saved) {
            store.log("", JournalEvent::Aborted, "the drill is finished")?;
            return Ok(store.log("", JournalEvent::Started, if options.is_drill { "drill" } else { "" })?);
        }
        let mut real = store
            .saved
            .procedure
            .steps
            .iter()
            .filter(|step| step.mode == Mode::Incident);
        if options.is_drill && !journal.is_drill() && !real.any(|step| journal.has_event(&step.id, JournalEvent::Acts))
        {
            return Ok(store.log("", JournalEvent::Started, "drill")?);
        }
    }
    let why = match (journal.is_drill(), options.is_drill) {
        (true, false) => "this recovery began as a drill; pass --drill to continue",
        (false, true) => "this recovery did not begin as a drill; leave out --drill to continue",
        _ => return Ok(()),
    };
    Err(Halt::Refused(format!(
        "{why}. To start over, use `hagen recover abort`"
    )))
}

fn run_with_watchers(stepper: &Stepper<'_>, options: &RecoveryRunOptions<'_>) -> Result<RecoveryOutcome, Halt> {
    if stepper.store.read_journal().has_event("", JournalEvent::Finished) {
        (stepper.print)(
            "The journal shows that this recovery is finished. To start another one, plan into a new directory from \
             the blueprint that is deployed.",
        );
        return Ok(RecoveryOutcome::Done);
    }
    let mut outcome = Ok(RecoveryOutcome::Open);
    let watchers: [&(dyn Fn() + Sync); 2] = [&|| send_heartbeat(stepper), &|| keep_fenced(stepper)];
    stepper
        .store
        .host()
        .run_with_watchers(BEAT, &watchers, &mut || outcome = run_steps(stepper, options));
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

fn run_steps(stepper: &Stepper<'_>, options: &RecoveryRunOptions<'_>) -> Result<RecoveryOutcome, Halt> {
    let store = stepper.store;
    let all: Vec<&RecoveryStep> = store.saved.procedure.steps_of(options.is_drill).collect();
    let end = all
        .iter()
        .position(|step| Some(step.id.as_str()) == options.until)
        .map_or(all.len(), |at| at + 1);
    let steps: Vec<&RecoveryStep> = all[..end]
        .iter()
        .copied()
        .filter(|step| options.phase.is_none_or(|last| step.phase <= last))
        .collect();
    let approvals = |id: Option<&str>| {
        let journal = store.read_journal();
        let answers = journal
            .0
            .iter()
            .filter(|entry| matches!(entry.event, JournalEvent::Approved | JournalEvent::Skipped));
        answers.filter(|entry| id.is_none_or(|id| id == entry.step)).count()
    };
    let mut done = BTreeSet::new();
    let mut resting = BTreeMap::new();
    loop {
        let answered = approvals(None);
        for (at, step) in steps.iter().enumerate() {
            // The witnesses are asked again after a decision, however long it took.
            let is_settled = done.contains(&step.id) && step.until.is_empty();
            let rests = resting.get(&step.id).is_some_and(|(since, count): &(Duration, usize)| {
                store.host().elapsed(*since) < REST && *count == approvals(Some(&step.id))
            });
            if !is_settled && !rests && step.needs.iter().all(|id| done.contains(id)) {
                done.remove(&step.id);
                match stepper.run_step(step) {
                    Ok(()) => drop(done.insert(&step.id)),
                    Err(Halt::Failed(..)) if !step.blocks || step.strict => {
                        resting.insert(&step.id, (store.host().monotonic_time(), approvals(Some(&step.id))));
                    }
                    Err(Halt::Waits(..) | Halt::Failed(..)) => {}
                    Err(halt) => return Err(halt),
                }
            }
            if step.blocks && !done.contains(&step.id) {
                break;
            }
            if steps.get(at + 1).is_some_and(|next| next.phase != step.phase) {
                save_report(store)?;
            }
        }
        if done.len() == all.len() {
            store.log("", JournalEvent::Finished, "")?;
        }
        // People are told beside the steps, so that is not on the way to any other one.
        let is_beside =
            |id: &StepId| id.kind() == Some(StepKind::Tell) && options.until.is_some_and(|last| last != id.as_str());
        let is_done = steps.iter().all(|step| done.contains(&step.id) || is_beside(&step.id));
        if is_done || !options.wait {
            return Ok(if is_done {
                RecoveryOutcome::Done
            } else {
                RecoveryOutcome::Open
            });
        }
        let began = store.host().monotonic_time();
        while store.host().elapsed(began) < ROUND && approvals(None) == answered {
            stepper.check_lease_held()?;
            if is_replanned(store) {
                return Err(Halt::Replanned);
            }
            store.host().sleep(Duration::from_secs(1));
        }
    }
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
