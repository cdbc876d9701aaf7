//! Ends an attempt that has promoted nothing.

use std::sync::Arc;

use super::journal_store::JournalStore;
use super::lease::{self, Denied};
use crate::recover::journal::{JournalEvent, RecoveryJournal};

/// Returns the journal of the attempt that has ended. The leases keep a run from promoting meanwhile.
pub(crate) fn end_attempt(store: &JournalStore<'_>) -> Result<Arc<RecoveryJournal>, Denied> {
    lease::acquire_lease(store, false)?;
    let ended = record_end(store);
    lease::release_lease(store);
    ended
}

fn record_end(store: &JournalStore<'_>) -> Result<Arc<RecoveryJournal>, Denied> {
    store.pull().map_err(Denied::Unreachable)?;
    let journal = store.read_journal();
    if journal.is_final(store.saved) {
        let way = if store.saved.procedure.intent.restore.is_some() { "another restore" } else { "a planned move" };
        return Err(Denied::Held(format!(
            "it is too late to abort, because a step that cannot be undone has begun; finish the recovery, then go \
             back with {way}"
        )));
    }
    lease::check_unclaimed(store)?;
    store.log("", JournalEvent::Aborted, "").map_err(Denied::Unreachable)?;
    // The next holder of the leases must see the end. The caller reports a copy that cannot be written.
    let _ = store.sync();
    Ok(journal)
}
