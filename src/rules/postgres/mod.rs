//! Rules for PostgreSQL and Patroni.

mod anybody_may_log_in;
mod archive_command_copies_blindly;
mod archive_goes_elsewhere;
mod archive_queue_larger_than_the_volume;
mod archive_waits_longer_than_the_rpo;
mod archiving_turned_off;
mod asynchronous_loss_exceeds_rpo;
mod automatic_failover_splits_the_brain;
mod cluster_without_a_standby;
mod commits_wait_for_queries_on_standbys;
mod connections_are_unknown;
mod consensus_host_stands_twice;
mod directories_that_others_can_write;
mod durability_turned_off;
mod endpoint_of_one_machine;
mod etcd_cluster_does_not_form;
mod etcd_is_asked_in_the_old_api;
mod etcd_is_never_compacted;
mod failover_waits_for_minutes;
mod failsafe_is_not_decided;
mod key_where_patroni_does_not_look;
mod lag_guard_below_a_second_of_wal;
mod logical_copy_without_logical_wal;
mod logical_slots_die_with_the_primary;
mod member_advertises_a_wildcard;
mod member_missing_from_the_router;
mod members_of_one_cluster_disagree;
mod misspelt_setting_is_ignored;
mod more_clients_than_the_pools_accept;
mod no_loss_ends_with_the_last_standby;
mod no_loss_promised_across_regions;
mod no_loss_promised_and_asynchronous;
mod no_room_for_wal;
mod no_way_to_the_leader;
mod old_primary_is_copied_anew;
mod old_primary_is_not_fenced;
mod one_zone_holds_all_members;
mod one_zone_holds_the_quorum;
mod operator_refuses_the_cluster;
mod parameter_that_patroni_decides;
mod parameter_that_postgresql_does_not_know;
mod patroni_section_is_no_mapping;
mod patroni_times_below_their_floor;
mod patroni_times_do_not_add_up;
mod patroni_without_host_rules;
mod pool_misses_the_primary;
mod pools_ask_for_more_than_the_server_has;
mod region_lag_that_nobody_watches;
mod remote_apply_adds_no_durability;
mod replica_cannot_follow_its_source;
mod replicas_stop_replaying;
mod rest_password_in_clear_text;
mod role_label_of_another_version;
mod router_cannot_reach_a_member;
mod router_cuts_quiet_sessions;
mod router_names_a_missing_backend;
mod router_slower_than_the_failover;
mod rto_below_the_floor_of_patroni;
mod safeguard_switched_off;
mod secret_in_the_configuration;
mod sessions_to_the_old_primary_stay;
mod shared_buffers_exceed_memory;
mod slots_may_fill_the_disk;
mod socket_in_the_data_directory;
mod standby_loses_its_wal;
mod standbys_cannot_replicate;
mod strict_with_one_standby;
mod subscriber_taken_for_a_standby;
mod synchronous_commit_contradicts_replication;
mod synchronous_standby_may_not_lead;
mod two_members_share_an_identity;
mod two_standbys_share_a_slot;
mod writes_reach_a_standby;

use super::Rule;

mod config_files;
mod removed;

/// The rules of this family, in the order of their ids.
pub(crate) static RULES: &[&Rule] = &[
    &patroni_times_do_not_add_up::RULE,
    &patroni_times_below_their_floor::RULE,
    &parameter_that_patroni_decides::RULE,
    &etcd_is_asked_in_the_old_api::RULE,
    &one_zone_holds_the_quorum::RULE,
    &no_loss_promised_and_asynchronous::RULE,
    &no_loss_ends_with_the_last_standby::RULE,
    &strict_with_one_standby::RULE,
    &synchronous_commit_contradicts_replication::RULE,
    &remote_apply_adds_no_durability::RULE,
    &commits_wait_for_queries_on_standbys::RULE,
    &lag_guard_below_a_second_of_wal::RULE,
    &asynchronous_loss_exceeds_rpo::RULE,
    &archiving_turned_off::RULE,
    &archive_waits_longer_than_the_rpo::RULE,
    &archive_command_copies_blindly::RULE,
    &patroni_without_host_rules::RULE,
    &old_primary_is_copied_anew::RULE,
    &failsafe_is_not_decided::RULE,
    &old_primary_is_not_fenced::RULE,
    &rest_password_in_clear_text::RULE,
    &secret_in_the_configuration::RULE,
    &directories_that_others_can_write::RULE,
    &no_way_to_the_leader::RULE,
    &two_standbys_share_a_slot::RULE,
    &slots_may_fill_the_disk::RULE,
    &logical_copy_without_logical_wal::RULE,
    &subscriber_taken_for_a_standby::RULE,
    &logical_slots_die_with_the_primary::RULE,
    &endpoint_of_one_machine::RULE,
    &pools_ask_for_more_than_the_server_has::RULE,
    &region_lag_that_nobody_watches::RULE,
    &rto_below_the_floor_of_patroni::RULE,
    &role_label_of_another_version::RULE,
    &no_loss_promised_across_regions::RULE,
    &router_slower_than_the_failover::RULE,
    &sessions_to_the_old_primary_stay::RULE,
    &members_of_one_cluster_disagree::RULE,
    &archive_goes_elsewhere::RULE,
    &durability_turned_off::RULE,
    &one_zone_holds_all_members::RULE,
    &shared_buffers_exceed_memory::RULE,
    &no_room_for_wal::RULE,
    &anybody_may_log_in::RULE,
    &parameter_that_postgresql_does_not_know::RULE,
    &key_where_patroni_does_not_look::RULE,
    &replicas_stop_replaying::RULE,
    &socket_in_the_data_directory::RULE,
    &synchronous_standby_may_not_lead::RULE,
    &consensus_host_stands_twice::RULE,
    &archive_queue_larger_than_the_volume::RULE,
    &member_advertises_a_wildcard::RULE,
    &automatic_failover_splits_the_brain::RULE,
    &cluster_without_a_standby::RULE,
    &safeguard_switched_off::RULE,
    &operator_refuses_the_cluster::RULE,
    &replica_cannot_follow_its_source::RULE,
    &writes_reach_a_standby::RULE,
    &router_cannot_reach_a_member::RULE,
    &member_missing_from_the_router::RULE,
    &pool_misses_the_primary::RULE,
    &etcd_cluster_does_not_form::RULE,
    &standbys_cannot_replicate::RULE,
    &standby_loses_its_wal::RULE,
    &two_members_share_an_identity::RULE,
    &patroni_section_is_no_mapping::RULE,
    &failover_waits_for_minutes::RULE,
    &router_cuts_quiet_sessions::RULE,
    &router_names_a_missing_backend::RULE,
    &etcd_is_never_compacted::RULE,
    &misspelt_setting_is_ignored::RULE,
    &more_clients_than_the_pools_accept::RULE,
    &connections_are_unknown::RULE,
];
