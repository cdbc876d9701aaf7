//! Rules for backup and restore.

mod backup_cannot_log_in;
mod backup_dies_with_its_pod;
mod backup_never_runs;
mod backup_saves_no_data;
mod backup_schedule_is_misread;
mod backups_are_weeks_apart;
mod backups_in_clear_text;
mod bucket_copy_misses_the_rpo;
mod bucket_lost_with_its_region;
mod bucket_without_a_way_back;
mod copy_where_nobody_fails_over_to;
mod data_in_an_unknown_place;
mod data_outside_its_residency;
mod drills_too_rare;
mod dump_without_roles;
mod every_copy_in_one_region;
mod failed_dump_counts_as_a_backup;
mod get_all_taken_for_a_backup;
mod last_good_backups_are_removed;
mod no_copy_that_cannot_be_deleted;
mod no_full_backup_is_scheduled;
mod one_shard_of_several_is_saved;
mod percent_ends_the_command_of_cron;
mod provider_forgets_before_the_notice;
mod restore_does_not_fit_the_dump;
mod restore_field_left_behind;
mod restore_reads_another_archive;
mod restore_time_unknown;
mod restores_never_tried;
mod retention_shorter_than_the_interval;
mod retention_shorter_than_the_notice;
mod rpo_without_a_mechanism;
mod s3_refuses_pgbackrest;
mod safeguard_of_pgbackrest_is_off;
mod shell_knows_no_pipefail;
mod snapshot_is_copied_too_early;
mod snapshots_rarer_than_the_rpo;
mod source_in_an_unknown_place;
mod source_lost_with_its_region;
mod stanza_misses_its_server;
mod two_clusters_one_archive;
mod velero_saves_no_volume;
mod wal_and_backups_expire_apart;

use super::Rule;

mod advice;
mod locations;
mod other_backups;
mod schedules;
mod store_deleted_without_a_snapshot;
mod store_without_deletion_protection;

/// The rules of this family, in the order of their ids.
pub(crate) static RULES: &[&Rule] = &[
    &snapshots_rarer_than_the_rpo::RULE,
    &every_copy_in_one_region::RULE,
    &last_good_backups_are_removed::RULE,
    &no_copy_that_cannot_be_deleted::RULE,
    &one_shard_of_several_is_saved::RULE,
    &get_all_taken_for_a_backup::RULE,
    &dump_without_roles::RULE,
    &restores_never_tried::RULE,
    &drills_too_rare::RULE,
    &retention_shorter_than_the_notice::RULE,
    &restore_time_unknown::RULE,
    &backups_in_clear_text::RULE,
    &wal_and_backups_expire_apart::RULE,
    &failed_dump_counts_as_a_backup::RULE,
    &copy_where_nobody_fails_over_to::RULE,
    &rpo_without_a_mechanism::RULE,
    &backup_dies_with_its_pod::RULE,
    &shell_knows_no_pipefail::RULE,
    &percent_ends_the_command_of_cron::RULE,
    &snapshot_is_copied_too_early::RULE,
    &retention_shorter_than_the_interval::RULE,
    &restore_field_left_behind::RULE,
    &backup_cannot_log_in::RULE,
    &backup_never_runs::RULE,
    &backups_are_weeks_apart::RULE,
    &backup_schedule_is_misread::RULE,
    &two_clusters_one_archive::RULE,
    &velero_saves_no_volume::RULE,
    &provider_forgets_before_the_notice::RULE,
    &store_without_deletion_protection::RULE,
    &store_deleted_without_a_snapshot::RULE,
    &bucket_without_a_way_back::RULE,
    &bucket_lost_with_its_region::RULE,
    &bucket_copy_misses_the_rpo::RULE,
    &source_lost_with_its_region::RULE,
    &source_in_an_unknown_place::RULE,
    &data_outside_its_residency::RULE,
    &data_in_an_unknown_place::RULE,
    &stanza_misses_its_server::RULE,
    &restore_reads_another_archive::RULE,
    &no_full_backup_is_scheduled::RULE,
    &safeguard_of_pgbackrest_is_off::RULE,
    &s3_refuses_pgbackrest::RULE,
    &backup_saves_no_data::RULE,
    &restore_does_not_fit_the_dump::RULE,
];
