//! The writes that any Redis has not brought to its disk when it dies (X-RD-20).

use super::backup::intact_data;
use super::system::SystemPart;
use crate::assess::constants as constant;
use crate::assess::derivation::{Derivation, Term};
use crate::assess::time::Time;
use crate::blueprint::raw::{AppendFsync, Persistence};
use crate::blueprint::units::Duration;

const SOURCE: &str = "X-RD-20";

/// `persistence` is the field of that name of `store`.
pub(super) fn unsaved_writes<T>(store: &SystemPart<'_, T>, persistence: &Persistence) -> Derivation {
    let at = store.field_path("persistence.appendFsync");
    match persistence.append_fsync {
        AppendFsync::Always => intact_data(),
        AppendFsync::Everysec => {
            let time = Time::new(0, 1000, 2000);
            let unsynced = Term::new("redis-fsync", "the latest writes are not on the disk yet", time, SOURCE);
            unsynced.with_input(&at, "everysec").into()
        }
        AppendFsync::Never => local_snapshot_age(persistence)
            .with_input(&at, "never")
            .then(store.constant_term(constant::REDIS_SNAPSHOT)),
    }
}

/// Only a rule that a single change triggers limits the age: 3600 s of `3600 1` and `300 100`.
fn local_snapshot_age(persistence: &Persistence) -> Term {
    let what = "the last snapshot on the volume lacks the latest writes";
    let rules = persistence.snapshots.iter();
    match rules.filter_map(|rule| rule.strip_suffix(" 1")?.parse().ok()).min() {
        Some(seconds) => Term::new("redis-save", what, Time::up_to(Duration::from_secs(seconds)), SOURCE),
        None => Term::unbounded("redis-save", what, SOURCE),
    }
}
