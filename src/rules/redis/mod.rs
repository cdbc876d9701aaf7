//! Rules for Redis.

mod comment_behind_a_value;
mod configuration_is_not_loaded;
mod eviction_loses_kept_data;
mod kept_data_is_not_persisted;
mod lost_shard_looks_healthy;
mod managed_snapshot_is_no_backup;
mod messages_stay_in_their_region;
mod no_loss_promised_for_redis;
mod no_room_for_the_fork;
mod node_timeout_misses_its_purpose;
mod node_timeouts_differ;
mod peers_cannot_log_in;
mod placeholder_left_in;
mod primaries_gather_unseen;
mod pubsub_cannot_be_restored;
mod redis_is_open;
mod redis_rejects_a_setting;
mod replicaof_in_a_cluster;
mod replicas_without_a_primary;
mod replication_loss_is_unbounded;
mod sentinel_watches_its_own_host;
mod sentinels_cannot_promote;
mod sentinels_decide_alone_or_never;
mod shard_lies_in_one_zone;
mod snapshots_are_too_far_apart;
mod variable_cannot_connect;
mod volume_cannot_hold_the_data;
mod writes_need_every_replica;
mod zone_holds_the_majority_of_primaries;

use super::Rule;

mod config_files;
mod contents;
mod servers;

/// The rules of this family, in the order of their ids.
pub(crate) static RULES: &[&Rule] = &[
    &replicaof_in_a_cluster::RULE,
    &comment_behind_a_value::RULE,
    &placeholder_left_in::RULE,
    &zone_holds_the_majority_of_primaries::RULE,
    &primaries_gather_unseen::RULE,
    &shard_lies_in_one_zone::RULE,
    &eviction_loses_kept_data::RULE,
    &replication_loss_is_unbounded::RULE,
    &no_loss_promised_for_redis::RULE,
    &node_timeout_misses_its_purpose::RULE,
    &lost_shard_looks_healthy::RULE,
    &no_room_for_the_fork::RULE,
    &redis_is_open::RULE,
    &pubsub_cannot_be_restored::RULE,
    &snapshots_are_too_far_apart::RULE,
    &managed_snapshot_is_no_backup::RULE,
    &kept_data_is_not_persisted::RULE,
    &node_timeouts_differ::RULE,
    &sentinels_decide_alone_or_never::RULE,
    &replicas_without_a_primary::RULE,
    &sentinel_watches_its_own_host::RULE,
    &configuration_is_not_loaded::RULE,
    &redis_rejects_a_setting::RULE,
    &peers_cannot_log_in::RULE,
    &sentinels_cannot_promote::RULE,
    &writes_need_every_replica::RULE,
    &messages_stay_in_their_region::RULE,
    &variable_cannot_connect::RULE,
    &volume_cannot_hold_the_data::RULE,
];
