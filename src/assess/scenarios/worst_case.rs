//! Decides whether an unknown fact matters, by comparing its worst case with the objectives.

use super::case::Effect;
use super::system::SystemPart;
use crate::assess::requirement::RecoveryResource;
use crate::assess::time::{Bound, Millis, Time};
use crate::blueprint::ItemRef;
use crate::blueprint::raw::Scenario;
use crate::plan::targets::{self, Item};

fn meets_rpo<T>(part: &SystemPart<'_, T>, scenario: Scenario, loss: Time) -> bool {
    let item = Item::from_reference(part.blueprint, &part.item);
    let rpo = item.and_then(|item| targets::rpo(part.blueprint, &item, Some(scenario)));
    loss.bound == Bound::Known && rpo.is_none_or(|rpo| loss.worst <= Millis(rpo.value.millis()))
}

/// Whether an effect meets the objectives of the item and the RTO of its callers, at least under a condition.
pub(super) fn is_tolerable<T>(part: &SystemPart<'_, T>, scenario: Scenario, effect: &Effect) -> bool {
    let callers = part
        .system
        .callers(&part.item)
        .iter()
        .map(|(service, _)| ItemRef::Service(&service.name).to_string());
    let items = callers
        .chain([part.item.clone()])
        .filter_map(|item| Item::from_reference(part.blueprint, &item));
    let rtos = items.filter_map(|item| Some(targets::rto(part.blueprint, &item, Some(scenario))?.value));
    let Some(rto) = rtos.min() else {
        return false;
    };

    let is_loss_tolerable = effect
        .loss
        .as_ref()
        .is_none_or(|loss| meets_rpo(part, scenario, loss.time));
    let is_in_time = effect.outage.open_times().is_some() && effect.outage.time_left(Millis(rto.millis())).is_some();
    is_loss_tolerable && is_in_time
}

/// The effect on members whose replication is unknown if each has to return with its own volume, provided that even
/// this is tolerable. Otherwise the replication decides, and the verdict stays unknown.
///
/// A volume may return from its backup. Without that, the loss of one pod would be worse than the loss of all.
pub(super) fn tolerable_return<T>(part: &SystemPart<'_, T>, scenario: Scenario, effect: Effect) -> Option<Effect> {
    if !is_tolerable(part, scenario, &effect) {
        return None;
    }
    let assumption = format!(
        "the replication of {} is unknown, so each lost instance must return with its volume",
        part.item
    );
    let outage = effect
        .outage
        .requiring([RecoveryResource::Standby.assumed(&part.at, assumption)]);
    Some(Effect { outage, ..effect })
}
