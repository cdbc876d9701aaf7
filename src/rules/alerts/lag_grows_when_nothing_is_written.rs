//! A replication lag alert fires when the primary is idle.
//!
//! # What it finds
//! An alert on a lag that is the time since the last replayed transaction: `pg_replication_lag`, `pg_replication_lag_seconds`,
//! `pg_replication_last_replay_seconds`, or `time()` minus a metric whose name has `last_replay` or `last_xact_replay` in it. The
//! rule skips an expression that also compares positions or slots (`…lsn…`, `…wal…`, `…slot…`), checks whether anything is
//! written (`pg_stat_database_xact_commit` and similar), or uses a heartbeat. The rule reads hand-written rule files and
//! PrometheusRule objects.
//!
//! # Why it matters
//! An idle primary produces nothing to replay, so this value keeps growing and causes false pages at night. postgres_exporter up
//! to 0.13 measured `pg_replication_lag_seconds` this way. Later releases show 0 once all received WAL is replayed, which hides a
//! disconnected standby (AL020). Rule files do not show the release, so this metric is an info, and is not reported if another rule
//! in the files compares positions. `pg_replication_lag` is an info unless the files have the query that defines it.
//!
//! # Example
//! ```yaml
//! expr: pg_replication_lag_seconds > 30
//! ```
//!
//! # Fix
//! Compare positions on the primary (`pg_replication_slots_pg_wal_lsn_diff`), or write a heartbeat row every second and
//! measure its age on the standby.
//!
//! # Source
//! R-AL-06; postgres_exporter, pull request 895.

use crate::rules::prelude::*;
use crate::scan::prometheus::Alert;

pub(crate) static RULE: Rule = Rule {
    id: "AL006",
    name: "lag-grows-when-nothing-is-written",
    group: Group::Alerts,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_lag_alerts_on_idle_primaries),
};

/// Measures the replay age only in some releases of the exporter.
const LAG_SECONDS: &str = "pg_replication_lag_seconds";

const REPLAY_AGE_METRICS: [&str; 3] = ["pg_replication_lag", LAG_SECONDS, "pg_replication_last_replay_seconds"];

fn find_lag_alerts_on_idle_primaries(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let alerts = files.alerts();
    let positions = alerts.iter().any(handles_idle_primary);
    for alert in alerts {
        let Some(age) = replay_age_metric(alert) else { continue };
        if handles_idle_primary(alert) || positions && age == LAG_SECONDS {
            continue;
        }
        // Only a custom query of the exporter yields the metric without a unit.
        let is_undefined = age == "pg_replication_lag" && !files.mentions(&["pg_last_xact_replay_timestamp"]);
        let level = if age == LAG_SECONDS || is_undefined {
            Level::Info
        } else {
            RULE.level
        };
        findings.push(
            RULE.finding_as(
                level,
                alert.place(),
                format!("`{}` may fire because nothing is written", alert.name),
            )
            .label(format!("`{}`: the time since the last replay", age.escape_debug()))
            .because(
                "this value keeps growing while the primary is idle; postgres_exporter 0.14 and later shows 0 \
                 instead, even for a disconnected standby (R-AL-06)",
            )
            .fix(
                "compare positions, such as `pg_replication_slots_pg_wal_lsn_diff` on the primary, or measure the \
                 age of a heartbeat row",
            ),
        );
    }
}

/// Whether an alert compares positions, looks whether anything is written, or takes a heartbeat.
fn handles_idle_primary(alert: &Alert<'_>) -> bool {
    let words = ["lsn", "wal", "slot", "heartbeat", "xact_commit", "tup_inserted"];
    alert
        .series()
        .any(|series| words.iter().any(|word| series.name.contains(word)))
}

fn replay_age_metric<'e>(alert: &'e Alert<'_>) -> Option<&'e str> {
    let since = alert.expression.calls_any(&["time"]) && alert.expression.has_operator("-");
    let is_age = |name: &str| {
        REPLAY_AGE_METRICS.contains(&name)
            || since
                && ["last_replay", "last_xact_replay"]
                    .iter()
                    .any(|part| name.contains(part))
    };
    alert.series().map(|series| &*series.name).find(|name| is_age(name))
}
