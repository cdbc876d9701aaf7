//! Rates PostgreSQL's parameters, under every manager.

use serde_json::Value;

use super::settings::{changed_login, is_listed, moved_address, plain_text};
use crate::diff::{Risk, RiskRating};
use crate::knowledge::quantities::postgres_time;

/// Parameters that PostgreSQL reads when it starts: context `postmaster` in what `postgres --describe-config` of 15
/// prints, and those that 16 to 18 added (documentation, "Server Configuration"). Those that do more are left out.
const AT_START: &str = "archive_mode autovacuum_freeze_max_age autovacuum_max_workers \
                        autovacuum_multixact_freeze_max_age autovacuum_worker_slots bonjour bonjour_name cluster_name \
                        commit_timestamp_buffers data_sync_retry dynamic_shared_memory_type event_source \
                        external_pid_file hot_standby huge_page_size huge_pages io_max_combine_limit \
                        io_max_concurrency io_method jit_provider logging_collector max_active_replication_origins \
                        max_connections max_files_per_process max_locks_per_transaction \
                        max_logical_replication_workers max_notify_queue_pages max_pred_locks_per_transaction \
                        max_prepared_transactions max_replication_slots max_wal_senders max_worker_processes \
                        min_dynamic_shared_memory multixact_member_buffers multixact_offset_buffers notify_buffers \
                        old_snapshot_threshold reserved_connections serializable_buffers shared_buffers \
                        shared_memory_type shared_preload_libraries subtransaction_buffers \
                        superuser_reserved_connections track_activity_query_size track_commit_timestamp \
                        transaction_buffers unix_socket_group unix_socket_permissions wal_buffers \
                        wal_decode_buffer_size wal_level wal_log_hints pg_stat_statements.max";

/// Parameters that a reload applies, and that bear only on speed, logs, limits or the defaults of sessions.
const TUNING: &str = "authentication_timeout auto_explain.* autovacuum_* backend_flush_after bgwriter_* checkpoint_* \
                      client_connection_check_interval client_min_messages commit_delay commit_siblings \
                      compute_query_id constraint_exclusion cpu_* cursor_tuple_fraction datestyle deadlock_timeout \
                      default_statistics_target default_text_search_config default_toast_compression effective_* \
                      enable_* from_collapse_limit geqo* gin_pending_list_limit hash_mem_multiplier \
                      hot_standby_feedback idle_in_transaction_session_timeout idle_session_timeout intervalstyle \
                      io_combine_limit io_workers jit* join_collapse_limit lc_* lock_timeout log_* \
                      logical_decoding_work_mem maintenance_* max_parallel_* max_slot_wal_keep_size max_standby_* \
                      max_sync_workers_per_subscription max_wal_size min_parallel_* min_wal_size parallel_* \
                      password_encryption pg_stat_statements.* pgaudit.* plan_cache_mode random_page_cost \
                      seq_page_cost statement_timeout tcp_* temp_buffers temp_file_limit timezone track_* \
                      transaction_timeout vacuum_* wal_compression wal_keep_size wal_receiver_timeout \
                      wal_sender_timeout wal_writer_* work_mem application_name extra_float_digits hnsw.* ivfflat.* \
                      max_pred_locks_per_page max_pred_locks_per_relation recovery_prefetch \
                      recursive_worktable_factor stats_fetch_consistency synchronize_seqscans syslog_* \
                      update_process_title wal_init_zero wal_receiver_status_interval wal_recycle \
                      wal_retrieve_retry_interval wal_skip_threshold";

/// Rates one parameter; `None` is an unset side. `restart` is the rating of a restart under the cluster's manager.
pub(crate) fn rate_parameter(
    name: &str,
    before: Option<&Value>,
    after: Option<&Value>,
    restart: RiskRating,
) -> RiskRating {
    let name = name.to_ascii_lowercase();
    let name = name.as_str();
    let loss = |why: &'static str| RiskRating::new(Risk::DataLoss, why);
    let reload = RiskRating::new(Risk::Reload, "PostgreSQL applies the change without a restart");
    if let Some(effect) = after.and_then(|value| lost_protection(name, value)) {
        return RiskRating::new(Risk::DataLoss, format!("with the new value, {effect}"));
    }
    if let Some(drift) = before.and_then(|value| parameter_drift(name, value)) {
        return drift;
    }
    match name {
        "archive_mode" | "archive_command" | "archive_library" if after.is_none() => loss(NO_ARCHIVE),
        "archive_command" | "archive_library" if before.is_some() => {
            loss("the old and the new value archive WAL differently: a restore cannot pass a gap in the archive")
                .by("check that archiving works afterwards, and take a full backup")
        }
        "archive_timeout" if archive_delay(after) > archive_delay(before) => {
            loss("WAL is archived later, so a restore loses more of the last commits")
        }
        "synchronous_commit" if commit_strength(after) < commit_strength(before) => {
            loss("commits are acknowledged before a standby has them on disk, so a failover can lose them")
        }
        "wal_level" if before.is_some_and(|level| level == "logical") => {
            loss("logical replication ends, and PostgreSQL does not start while a logical slot exists")
        }
        "data_directory" => loss("PostgreSQL starts in another directory, without the current data"),
        "default_transaction_read_only" if after.is_some_and(|value| !is_off(value)) => {
            RiskRating::new(Risk::Outage, "writes are refused")
        }
        "port" | "listen_addresses" | "unix_socket_directories" => moved_address(),
        _ if is_listed("ssl ssl_*", name) => changed_login(),
        _ if is_listed(AT_START, name) => restart,
        "archive_command"
        | "archive_timeout"
        | "default_transaction_read_only"
        | "fsync"
        | "full_page_writes"
        | "synchronous_commit" => reload,
        "autovacuum" if !after.is_some_and(is_off) => reload,
        crate::blueprint::fence::SITE_PARAMETER => reload,
        _ if is_listed(TUNING, name) => reload,
        _ => RiskRating::unrated("hagen does not know the effect of this PostgreSQL parameter"),
    }
}

pub(in crate::diff) fn is_read_at_start(name: &str) -> bool {
    is_listed(AT_START, &name.to_ascii_lowercase())
}

/// The rating of a deployed value that switches protection off.
pub(crate) fn parameter_drift(name: &str, deployed: &Value) -> Option<RiskRating> {
    let effect = lost_protection(&name.to_ascii_lowercase(), deployed)?;
    let rating = RiskRating::new(
        Risk::DataLoss,
        format!("protection is off: with the deployed value, {effect}"),
    );
    Some(rating.by("find out why it was set, set it back, and take a full backup"))
}

const NO_ARCHIVE: &str = "WAL is not archived, so a restore cannot reach later writes";

/// The effect of a value that switches protection off.
fn lost_protection(name: &str, value: &Value) -> Option<&'static str> {
    let does_nothing = || {
        matches!(
            plain_text(value).trim(),
            "" | ":" | "true" | "/bin/true" | "/usr/bin/true"
        )
    };
    match name {
        "fsync" | "full_page_writes" if is_off(value) => Some("a crash of the machine can corrupt the database"),
        "synchronous_commit" if is_off(value) => Some("a crash loses acknowledged commits"),
        "archive_mode" if is_off(value) => Some(NO_ARCHIVE),
        "archive_command" if does_nothing() => Some(NO_ARCHIVE),
        "wal_level" if value == "minimal" => Some("the WAL lacks what standbys and restores need"),
        "zero_damaged_pages" | "ignore_checksum_failure" | "ignore_invalid_pages" | "data_sync_retry"
            if !is_off(value) =>
        {
            Some("PostgreSQL keeps running on damaged data")
        }
        _ => None,
    }
}

/// Whether PostgreSQL reads a value as false. It accepts every unambiguous prefix.
pub(super) fn is_off(value: &Value) -> bool {
    let text = plain_text(value).trim().to_ascii_lowercase();
    !matches!(text.as_str(), "" | "o") && ["off", "false", "no", "0"].iter().any(|word| word.starts_with(&text))
}

/// `remote_apply` adds visibility to `on`, but no durability.
fn commit_strength(value: Option<&Value>) -> u8 {
    match value.map(|value| plain_text(value).to_ascii_lowercase()).as_deref() {
        Some("local") => 0,
        Some("remote_write") => 1,
        _ => 2,
    }
}

/// In seconds. Without a timeout, WAL waits until its segment is full.
fn archive_delay(value: Option<&Value>) -> u64 {
    let time = value.and_then(|value| postgres_time(&plain_text(value), 1000)?.ok());
    time.map(|time| time.secs())
        .filter(|seconds| *seconds > 0)
        .unwrap_or(u64::MAX)
}
