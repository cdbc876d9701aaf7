//! Classifies the data in a Redis store for rules.

use crate::blueprint::Redis;
use crate::blueprint::raw::Usage;
use crate::plan::targets::Item;

/// Describes the data that exists nowhere else; `None` for caches and pub/sub.
pub(super) fn durable_contents(redis: &Redis) -> Option<&'static str> {
    match redis.spec.usage() {
        Usage::Sessions => Some("sessions"),
        Usage::Queue => Some("queued work"),
        Usage::Cache | Usage::Pubsub => None,
    }
}

pub(super) fn target_item(redis: &Redis) -> Item<'_> {
    redis.into()
}
