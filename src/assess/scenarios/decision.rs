//! The decision to restore a store.

use super::system::SystemPart;
use crate::assess::derivation::{Derivation, Term};
use crate::assess::time::Bound;
use crate::path;

fn decision_time<T>(part: &SystemPart<'_, T>, what: &str) -> Term {
    let at = path!["operations", "decision", "restore"];
    let time = part.blueprint.spec.operations.decision.restore;
    Term::from_field("decide", what, &at, time, "X-PG-4").by_people()
}

/// Until people have decided to restore.
pub(crate) fn time_to_decide<T>(part: &SystemPart<'_, T>) -> Derivation {
    part.time_to_respond(part.symptom_alarm()).then(decision_time(
        part,
        "the on-call engineer chooses the point in time to restore to",
    ))
}

/// People restore a store that has no member left, unless its repair is known to take less time.
pub(super) fn restore_or_repair<T>(store: &SystemPart<'_, T>, work: Option<Derivation>, repair: Term) -> Derivation {
    let Some(work) = work else { return repair.into() };
    let mut decide = decision_time(
        store,
        "no instance is left, and the on-call engineer decides to restore",
    );
    // The repair's last input is the number of members, which decides whether a restore is needed.
    decide.inputs.extend(repair.inputs.last().cloned());
    let restored = decide.then(work);
    if repair.time.bound == Bound::Known && repair.time < restored.time {
        repair.into()
    } else {
        restored
    }
}
