//! Ends an attempt that has promoted nothing.

use super::identity::has_begun_cutover;
use super::journal_store::JournalStore;
use super::lease::{self, Denied};
use super::run::HEARTBEAT_INTERVAL;
use crate::procedure::step_id::StepKind;
use crate::recover::changes::ReversibleChanges;
use crate::recover::journal::JournalEvent;

/// Returns what is left to undo, also of earlier attempts. The leases keep a run from promoting meanwhile.
pub(crate) fn end_attempt<'a>(
    store: &JournalStore<'a>,
    print: &mut dyn FnMut(&str),
) -> Result<ReversibleChanges<'a>, Denied> {
    lease::acquire_lease(store, false)?;
    let ended = record_end(store, print);
    lease::release_lease(store);
    ended
}

fn record_end<'a>(store: &JournalStore<'a>, print: &mut dyn FnMut(&str)) -> Result<ReversibleChanges<'a>, Denied> {
    store.pull().map_err(Denied::Unreachable)?;
    let journal = store.read_journal();
    if store.saved.procedure.migration.is_some() {
        undo_migration(store, print)?;
    } else if journal.is_final(store.saved) {
        let way = if store.saved.procedure.intent.restore.is_some() {
            "another restore"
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
