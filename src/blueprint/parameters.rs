//! PostgreSQL parameters that hagen validates, because an invalid value stops the server from starting.
//!
//! Units and their spelling are PostgreSQL's own (documentation, "Parameter Names and Values"): memory in `B`, `kB`,
//! `MB`, `GB`, `TB`, time in `us`, `ms`, `s`, `min`, `h`, `d`, all case-sensitive. A parameter that is not listed
//! passes as it is written.

use super::units::UnitError;
use crate::knowledge::quantities::{postgres_size_unit, postgres_time_unit};

/// Whole numbers without a unit.
const COUNTS: [&str; 17] = [
    "autovacuum_max_workers",
    "default_statistics_target",
    "effective_io_concurrency",
    "max_connections",
    "max_files_per_process",
    "max_locks_per_transaction",
    "max_logical_replication_workers",
    "max_parallel_maintenance_workers",
    "max_parallel_workers",
    "max_parallel_workers_per_gather",
    "max_prepared_transactions",
    "max_replication_slots",
    "max_wal_senders",
    "max_worker_processes",
    "superuser_reserved_connections",
    "tcp_keepalives_count",
    "vacuum_cost_limit",
];
/// Amounts of memory or storage.
const SIZES: [&str; 14] = [
    "autovacuum_work_mem",
    "effective_cache_size",
    "logical_decoding_work_mem",
    "maintenance_work_mem",
    "max_slot_wal_keep_size",
    "max_stack_depth",
    "max_wal_size",
    "min_wal_size",
    "shared_buffers",
    "temp_buffers",
    "temp_file_limit",
    "wal_buffers",
    "wal_keep_size",
    "work_mem",
];
/// Spans of time.
const TIMES: [&str; 15] = [
    "archive_timeout",
    "authentication_timeout",
    "autovacuum_naptime",
    "checkpoint_timeout",
    "deadlock_timeout",
    "idle_in_transaction_session_timeout",
    "idle_session_timeout",
    "lock_timeout",
    "log_min_duration_statement",
    "max_standby_archive_delay",
    "max_standby_streaming_delay",
    "statement_timeout",
    "tcp_keepalives_idle",
    "wal_receiver_timeout",
    "wal_sender_timeout",
];

/// Whether PostgreSQL, run by Patroni, can start with this value.
pub(crate) fn check(name: &str, value: &str) -> Result<(), UnitError> {
    let error = |problem: &str, fix: String| {
        Err(UnitError {
            problem: problem.to_owned(),
            fix,
        })
    };
    let text = value.trim();
    if name == "wal_level" {
        return match text {
            "replica" | "logical" => Ok(()),
            "minimal" => error(
                "Patroni needs replication, and `minimal` writes too little WAL for a standby or an archive",
                "use `replica`, or `logical` for subscribers".to_owned(),
            ),
            _ => error(
                "PostgreSQL under Patroni accepts `replica` and `logical`",
                "use `replica` or `logical`".to_owned(),
            ),
        };
    }
    let end = text
        .find(|c: char| !(c.is_ascii_digit() || c == '.' || c == '-' || c == '+'))
        .unwrap_or(text.len());
    let number = &text[..end];
    let unit = text[end..].trim_start();
    let is_number = number.parse::<f64>().is_ok();
    if COUNTS.contains(&name) && !(is_number && unit.is_empty()) {
        return error(
            "PostgreSQL requires a whole number here",
            "use digits only: `100`".to_owned(),
        );
    }
    if SIZES.contains(&name) && !(is_number && postgres_size_unit(unit, 1).is_some()) {
        let near = match unit.to_ascii_lowercase().trim_end_matches('b') {
            "k" | "ki" => Some("kB"),
            "m" | "mi" => Some("MB"),
            "g" | "gi" => Some("GB"),
            "t" | "ti" => Some("TB"),
            _ => None,
        };
        let fix = near.filter(|_| is_number).map_or_else(
            || "use a size such as `256MB` or `4GB`".to_owned(),
            |unit| format!("use `{number}{unit}`"),
        );
        return error(
            "PostgreSQL accepts only the units B, kB, MB, GB and TB, which are case-sensitive",
            fix,
        );
    }
    if TIMES.contains(&name) && !(is_number && postgres_time_unit(unit, 1).is_some()) {
        let near = matches!(unit, "m" | "minute" | "minutes").then(|| format!("use `{number}min`"));
        return error(
            "PostgreSQL accepts only the units us, ms, s, min, h and d",
            near.unwrap_or_else(|| "use a duration such as `30s`, `5min` or `1h`".to_owned()),
        );
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::check;

    #[test]
    fn invalid_values_fail_and_unknown_parameters_pass() {
        for (name, value) in [
            ("max_connections", "100"),
            ("shared_buffers", "4GB"),
            ("shared_buffers", "16384"),
            ("work_mem", "64 MB"),
            ("statement_timeout", "0"),
            ("max_slot_wal_keep_size", "-1"),
            ("checkpoint_timeout", "15min"),
            ("wal_level", "logical"),
            ("log_line_prefix", "%m [%p] "),
        ] {
            assert_eq!(check(name, value), Ok(()), "{name} = {value}");
        }
        for (name, value, fix) in [
            ("max_connections", "abc", "100"),
            ("max_connections", "100s", "100"),
            ("shared_buffers", "4Gi", "`4GB`"),
            ("work_mem", "64mb", "`64MB`"),
            ("checkpoint_timeout", "15m", "`15min`"),
            ("wal_level", "minimal", "replica"),
        ] {
            assert!(
                check(name, value).is_err_and(|error| error.fix.contains(fix)),
                "{name} = {value}"
            );
        }
    }
}
