//! Judges members whose replication is unknown as if each had to return with its own volume.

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

/// The effect of that return, if even it meets the objectives of the item and the RTO of its callers. Otherwise the
/// replication decides, and the verdict stays unknown.
///
/// A volume may return from its backup. Without that, the loss of one pod would be worse than the loss of all.
pub(super) fn tolerable_return<T>(part: &SystemPart<'_, T>, scenario: Scenario, effect: Effect) -> Option<Effect> {
    let callers = part
        .system
        .callers(&part.item)
        .iter()
        .map(|(service, _)| ItemRef::Service(&service.name).to_string());
    let items = callers
        .chain([part.item.clone()])
        .filter_map(|item| Item::from_reference(part.blueprint, &item));
    let rto = items
        .filter_map(|item| Some(targets::rto(part.blueprint, &item, Some(scenario))?.value))
        .min()?;
    let is_loss_tolerable = effect
        .loss
        .as_ref()
        .is_none_or(|loss| meets_rpo(part, scenario, loss.time));
    let is_in_time = effect.outage.open_times().is_some() && effect.outage.time_left(Millis(rto.millis())).is_some();
    let assumption = format!(
        "the replication of {} is unknown, so each lost instance must return with its volume",
        part.item
    );
    let outage = effect
        .outage
        .requiring([RecoveryResource::Standby.assumed(&part.at, assumption)]);
    (is_loss_tolerable && is_in_time).then_some(Effect { outage, ..effect })
}
