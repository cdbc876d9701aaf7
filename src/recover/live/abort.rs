//! Ends an attempt that has promoted nothing.

use super::journal_store::JournalStore;
use super::lease::{self, Denied};
use crate::recover::changes::ReversibleChanges;
use crate::recover::journal::JournalEvent;

/// Returns what is left to undo, also of earlier attempts. The leases keep a run from promoting meanwhile.
pub(crate) fn end_attempt<'a>(store: &JournalStore<'a>) -> Result<ReversibleChanges<'a>, Denied> {
    lease::acquire_lease(store, false)?;
    let ended = record_end(store);
    lease::release_lease(store);
    ended
}

fn record_end<'a>(store: &JournalStore<'a>) -> Result<ReversibleChanges<'a>, Denied> {
    store.pull().map_err(Denied::Unreachable)?;
    let journal = store.read_journal();
    if journal.is_final(store.saved) {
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
