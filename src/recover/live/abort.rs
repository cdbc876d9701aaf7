//! Ends an attempt that has promoted nothing, or closes one that is overtaken.

use super::executor::CheckResult;
use super::identity::{self, has_begun_cutover};
use super::journal_store::JournalStore;
use super::lease::{self, Denied};
use super::overtaken::{Overtaking, PlanUse, find_overtaking};
use super::run::HEARTBEAT_INTERVAL;
use crate::procedure::guided::GuidedScript;
use crate::procedure::step::{Phase, RecoveryStep};
use crate::procedure::step_id::StepKind;
use crate::recover::changes::ReversibleChanges;
use crate::recover::journal::{JournalEvent, REPLACING};

const RAISED_EPOCH: &str = "another recovery has raised the epoch since this plan was made";

pub(crate) enum AttemptEnd<'a> {
    Aborted {
        /// What is left to undo, also of earlier attempts.
        changes: ReversibleChanges<'a>,
        /// The irreversible steps that a person was asked to perform, and whose result hagen cannot see.
        unanswered: Vec<&'a RecoveryStep>,
    },
    /// Nothing may be undone, because the system is no longer the one that the plan has changed.
    Closed {
        reason: String,
        /// The steps whose changes may still be in place.
        changed_steps: Vec<&'a RecoveryStep>,
    },
}

pub(crate) fn end_attempt<'a>(store: &JournalStore<'a>, print: &mut dyn FnMut(&str)) -> Result<AttemptEnd<'a>, Denied> {
    store.pull().map_err(Denied::Unreachable)?;
    let journal = store.read_journal();
    if journal.has_event("", JournalEvent::Finished) && journal.is_final(store.saved) {
        return Err(Denied::Held(format!(
            "it is too late to abort, because this {} is finished; its report says how to reverse it",
            store.saved.procedure.noun()
        )));
    }
    if let Some(reason) = journal.closing_reason() {
        return Ok(AttemptEnd::Closed {
            reason: reason.to_owned(),
            changed_steps: Vec::new(),
        });
    }

    note_manual_work(store).map_err(Denied::Unreachable)?;

    // Closing changes nothing that another plan uses, so it needs no lease. The other plan may still hold the leases.
    if let Some(reason) = find_reason_to_close(store).map_err(Denied::Unreachable)? {
        return close_attempt(store, reason).map_err(Denied::Unreachable);
    }

    // The leases keep a run from promoting meanwhile.
    lease::acquire_lease(store, false)?;
    let unanswered = unanswered_steps(store);
    let ended = record_end(store, print);
    lease::release_lease(store);
    Ok(AttemptEnd::Aborted {
        changes: ended?,
        unanswered,
    })
}

/// Adds the irreversible steps to the journal that a person has performed without telling hagen.
fn note_manual_work(store: &JournalStore<'_>) -> anyhow::Result<()> {
    let procedure = &store.saved.procedure;
    let run = store.saved.run_id();
    let has_run = store.local_entries().iter().any(|entry| entry.run == run);
    if !has_run || store.read_journal().is_final(store.saved) {
        return Ok(());
    }

    if let Some(replacement) = procedure.step_of_kind(StepKind::RestoreReplace) {
        let script = GuidedScript::Restore;
        if !store
            .executor
            .output(&script.command(&["facts", REPLACING]))?
            .is_empty()
        {
            let record = store.executor.output(&script.command(&["facts"]))?;
            store.note_script_record(script, &replacement.id, record)?;
        }
    }

    // The new region of a rebuild may not exist yet, and its steps come after the point of no return anyway.
    let is_first_change =
        |step: &&RecoveryStep| step.irreversible && matches!(step.phase, Phase::Failover | Phase::Replace);
    let mut irreversible_steps = procedure.steps.iter().filter(is_first_change);
    if let Some(step) = irreversible_steps.find(|step| has_visible_result(store, step)) {
        store.log(&step.id, JournalEvent::Found, "")?;
        // The caller reports a copy that cannot be written.
        let _ = store.sync();
    }
    Ok(())
}

fn has_visible_result(store: &JournalStore<'_>, step: &RecoveryStep) -> bool {
    // A person who has skipped the step has said that it is done, so only a clear answer refutes that.
    let is_skipped = store.read_journal().has_event(&step.id, JournalEvent::Skipped);
    let passes = |check| match store.executor.run_check(check) {
        CheckResult::Yes => true,
        CheckResult::Unknown(_) => is_skipped,
        CheckResult::No(_) => false,
    };
    (is_skipped || !step.after.is_empty()) && step.after.iter().all(passes)
}

fn unanswered_steps<'a>(store: &JournalStore<'a>) -> Vec<&'a RecoveryStep> {
    let journal = store.read_journal();
    let was_asked =
        |step: &&RecoveryStep| step.irreversible && step.approval && journal.has_event(&step.id, JournalEvent::Waits);
    store.saved.procedure.steps.iter().filter(was_asked).collect()
}

/// Why the attempt can be neither finished nor undone, if that is so.
fn find_reason_to_close(store: &JournalStore<'_>) -> anyhow::Result<Option<String>> {
    let procedure = &store.saved.procedure;
    let journal = store.read_journal();
    let is_migration = procedure.migration.is_some();

    if journal.is_final(store.saved) || (is_migration && has_begun_cutover(store)?) {
        // The advice to finish the plan is right only if a run would accept the plan.
        let overtaking = find_overtaking(store, &journal, PlanUse::Run)?;
        let reason = overtaking.as_ref().map(Overtaking::describe);
        return Ok(reason.or_else(|| identity::is_past_last_epoch(store).then(|| RAISED_EPOCH.to_owned())));
    }

    // Before the cutover, the source has the data, whatever has happened to the new cluster. So it must be reopened.
    if is_migration {
        return Ok(None);
    }
    match find_overtaking(store, &journal, PlanUse::Undo)? {
        Some(overtaking @ (Overtaking::Plan { .. } | Overtaking::Run(_))) => Ok(Some(overtaking.describe())),
        // No other plan has taken over what this restore has suspended, so its own commands must resume that.
        Some(Overtaking::Server(_)) => Ok(None),
        // The restore of another database raises the epoch too, and leaves this database alone.
        None if procedure.intent.is_guided() => Ok(None),
        // The undo commands of a region would start its former primary.
        None => Ok(identity::is_overtaken(store).then(|| RAISED_EPOCH.to_owned())),
    }
}

fn close_attempt<'a>(store: &JournalStore<'a>, reason: String) -> anyhow::Result<AttemptEnd<'a>> {
    let changed_steps = ReversibleChanges::new(&store.local_entries(), store.saved).steps;
    forget_restore(store)?;
    store.log("", JournalEvent::Closed, &reason)?;
    Ok(AttemptEnd::Closed { reason, changed_steps })
}

/// Deletes the record of a restore's script. With it, the script would continue the replacement without an approval.
fn forget_restore(store: &JournalStore<'_>) -> anyhow::Result<()> {
    let procedure = &store.saved.procedure;
    let object = procedure.changed.first().and_then(|database| database.object.as_ref());
    let Some((site, object)) = store
        .lease_site()
        .zip(object)
        .filter(|_| procedure.intent.restore.is_some())
    else {
        return Ok(());
    };

    // The report needs the names of the retained volumes, which a killed run has not copied into the journal.
    let script = GuidedScript::Restore;
    store.note_script_record(script, "", store.executor.output(&script.command(&["facts"]))?)?;

    let record = format!("configmap/{}.restore-{}", object.name(), store.saved.short_id());
    store
        .executor
        .output(&site.kubectl(&["delete", &record, "--ignore-not-found"]))?;
    Ok(())
}

fn record_end<'a>(store: &JournalStore<'a>, print: &mut dyn FnMut(&str)) -> Result<ReversibleChanges<'a>, Denied> {
    store.pull().map_err(Denied::Unreachable)?;
    let journal = store.read_journal();
    if store.saved.procedure.migration.is_some() {
        undo_migration(store, print)?;
    } else if journal.is_final(store.saved) {
        let way = if store.saved.procedure.intent.restore.is_some() {
            "another restore"
        } else if store.saved.procedure.intent.rollback.is_some() {
            "another migration"
        } else {
            "a planned move"
        };
        return Err(Denied::Held(format!(
            "it is too late to abort, because a step that cannot be undone has begun; finish the recovery, then \
             reverse it with {way}"
        )));
    }
    lease::check_unclaimed(store)?;
    store.log("", JournalEvent::Aborted, "").map_err(Denied::Unreachable)?;
    // The next holder of the leases must see the end. The caller reports a copy that cannot be written.
    let _ = store.sync();
    Ok(ReversibleChanges::new(&store.local_entries(), store.saved))
}

/// Runs the undo commands of a migration. Unlike those of a failover they need no review, because the script knows
/// whether the cutover has begun. If the script fails, the attempt stays open, so that the next abort repeats it.
fn undo_migration(store: &JournalStore<'_>, print: &mut dyn FnMut(&str)) -> Result<(), Denied> {
    let journal = store.read_journal();
    if journal.is_final(store.saved) || has_begun_cutover(store).map_err(Denied::Unreachable)? {
        // All plans of a cluster share the record, so a refused second migration sees the cutover of the first.
        let why = if journal.has_stopped_clients() {
            "it is too late to abort, because the cutover has begun; finish the migration with `hagen recover run`. \
             Its report says how to roll back"
        } else {
            "this attempt has stopped nothing, and it is too late to abort the earlier migration, which has reached \
             its cutover"
        };
        return Err(Denied::Held(why.to_owned()));
    }

    let keep_lease = || drop(lease::renew_lease(store, ""));
    let mut result = Ok(());
    let mut undo = || result = run_undo_commands(store, print);
    store
        .host()
        .run_with_watchers(HEARTBEAT_INTERVAL, &[&keep_lease], &mut undo);
    result
}

/// In the order of the plan, the script makes the source writable before GitOps can start a client.
fn run_undo_commands(store: &JournalStore<'_>, print: &mut dyn FnMut(&str)) -> Result<(), Denied> {
    let mut done = Vec::new();
    for step in ReversibleChanges::new(&store.local_entries(), store.saved).steps {
        let Some(command) = step.undo.as_ref().filter(|command| !done.contains(command)) else {
            continue;
        };
        done.push(command);

        print(&format!("Running: {}", command.shell_line()));
        match store.executor.script_output(command) {
            Ok(output) => output.lines().for_each(&mut *print),
            // The script has dropped the copy, so the attempt is over. hagen may never be able to reach the tool.
            Err(why) if step.id.kind() == Some(StepKind::GitopsHold) => {
                store.log("", JournalEvent::Aborted, "").map_err(Denied::Unreachable)?;
                let _ = store.sync();
                return Err(Denied::Held(format!(
                    "the attempt has ended, but you must resume GitOps yourself, because the last command failed: {why}"
                )));
            }
            Err(why) => return Err(Denied::Unreachable(why)),
        }
    }
    Ok(())
}
