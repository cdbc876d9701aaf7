//! Rules for backup and restore.

use super::rule::family;

mod advice;
mod besides;
mod configured;
mod dumps;
mod places;

family! {
    "snapshots-rarer-than-the-rpo.rs" => snapshots_rarer_than_the_rpo,
    "every-copy-in-one-region.rs" => every_copy_in_one_region,
    "last-good-backups-are-removed.rs" => last_good_backups_are_removed,
    "no-copy-that-cannot-be-deleted.rs" => no_copy_that_cannot_be_deleted,
    "one-shard-of-several-is-saved.rs" => one_shard_of_several_is_saved,
    "get-all-taken-for-a-backup.rs" => get_all_taken_for_a_backup,
    "dump-without-roles.rs" => dump_without_roles,
    "restores-never-tried.rs" => restores_never_tried,
    "drills-too-rare.rs" => drills_too_rare,
    "provider-forgets-before-the-notice.rs" => provider_forgets_before_the_notice,
    "retention-shorter-than-the-notice.rs" => retention_shorter_than_the_notice,
    "restore-time-unknown.rs" => restore_time_unknown,
    "backups-in-clear-text.rs" => backups_in_clear_text,
    "wal-and-backups-expire-apart.rs" => wal_and_backups_expire_apart,
    "failed-dump-counts-as-a-backup.rs" => failed_dump_counts_as_a_backup,
    "copy-where-nobody-fails-over-to.rs" => copy_where_nobody_fails_over_to,
    "rpo-without-a-mechanism.rs" => rpo_without_a_mechanism,
    "backup-dies-with-its-pod.rs" => backup_dies_with_its_pod,
    "shell-knows-no-pipefail.rs" => shell_knows_no_pipefail,
    "percent-ends-the-command-of-cron.rs" => percent_ends_the_command_of_cron,
    "snapshot-is-copied-too-early.rs" => snapshot_is_copied_too_early,
    "retention-shorter-than-the-interval.rs" => retention_shorter_than_the_interval,
    "bucket-without-a-way-back.rs" => bucket_without_a_way_back,
    "bucket-lost-with-its-region.rs" => bucket_lost_with_its_region,
    "bucket-copy-misses-the-rpo.rs" => bucket_copy_misses_the_rpo,
    "source-lost-with-its-region.rs" => source_lost_with_its_region,
    "source-in-an-unknown-place.rs" => source_in_an_unknown_place,
    "data-outside-its-residency.rs" => data_outside_its_residency,
    "data-in-an-unknown-place.rs" => data_in_an_unknown_place,
}
