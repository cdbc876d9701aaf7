//! Decides whether an in-memory datastore is a cache. The lack of persistence is no evidence of that: for a queue, it
//! is the very fault that an assessment must find.

use crate::blueprint::raw::declared_stores::DeclaredStore;
use crate::blueprint::raw::doubts::Doubt;

const EVICTS: &str = "it is a cache and may start empty, since it evicts any key when its memory is full";

/// Records that a server evicts any key, which only a cache can afford. `name` is the datastore's name in messages.
pub(super) fn record_eviction(spec: &mut DeclaredStore, name: &str) {
    if spec.cache.is_none() {
        spec.cache = Some(true);
        spec.assumptions.push(format!("{name}: {EVICTS}"));
    }
}

/// Records that a server saves nothing that outlives its pod.
pub(super) fn record_no_persistence(spec: &mut DeclaredStore, name: &str, evicts_any_key: bool) {
    if evicts_any_key {
        record_eviction(spec, name);
    } else {
        spec.doubts.push(Doubt::Cache);
    }
}

/// Records that a client keeps its jobs or sessions in a datastore. That outweighs the server's own settings.
pub(in crate::import) fn record_lasting_use(spec: &mut DeclaredStore) {
    if spec.restarts_empty() {
        spec.cache = Some(false);
        spec.doubts.retain(|doubt| *doubt != Doubt::Cache);
        spec.assumptions.retain(|assumption| !assumption.ends_with(EVICTS));
    }
}
