//! Replication lag alerts do not detect a disconnected standby.
//!
//! # What it finds
//! Alerts about replication lag that use only `pg_replication_lag_seconds` or `pg_stat_replication_*`,
//! where no rule among the files looks at the WAL that is kept for a slot (`pg_replication_slot…`), at Patroni's positions
//! (`patroni_xlog_…`), or at how many standbys there are (`count()` of `pg_stat_replication_*`, `absent()` of it, or
//! `pg_stat_wal_receiver…`). The rule reads hand-written rule files and PrometheusRule objects. AL010 reports a blueprint that
//! disables such alerts.
//!
//! # Why it matters
//! A disconnected standby has replayed all that it received, so it shows a lag of 0 (measured with 84 MB missing). The primary no
//! longer has a row for it, so there is nothing to compare. The standby falls further behind, unnoticed until you need it.
//!
//! # Example
//! ```yaml
//! expr: pg_replication_lag_seconds > 30      # and no other alert
//! ```
//!
//! # Fix
//! On the primary, alert on `pg_replication_slots_pg_wal_lsn_diff > …`, and
//! `count(pg_stat_replication_pg_wal_lsn_diff) < N or absent(…)`.
//!
//! # Source
//! R-AL-20 (measured).

use crate::rules::prelude::*;
use crate::scan::prometheus::Alert;
use crate::scan::promql::Expression;

pub(crate) static RULE: Rule = Rule {
    id: "AL020",
    name: "standby-cut-off-looks-in-step",
    group: Group::Alerts,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_alerts_missing_disconnected_standbys),
};

fn find_alerts_missing_disconnected_standbys(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let alerts = files.alerts();
    if alerts.iter().any(detects_disconnect) {
        return;
    }
    for alert in alerts {
        let Some(lag) = alert.series().map(|series| &*series.name).find(|name| is_lag(name)) else {
            continue;
        };
        findings.push(
            RULE.finding(
                alert.place(),
                format!("`{}` does not detect a disconnected standby", alert.name),
            )
            .label(format!("`{}` is then 0 or absent", lag.escape_debug()))
            .because(
                "the standby has replayed all that it received, and the primary has no row for it; measured with \
                 84 MB missing (R-AL-20)",
            )
            .fix(
                "add alerts on `pg_replication_slots_pg_wal_lsn_diff` and on the number of standbys connected to \
                 the primary",
            ),
        );
    }
}

fn is_lag(name: &str) -> bool {
    name == "pg_replication_lag_seconds" || name.starts_with("pg_stat_replication_")
}

/// Whether an alert notices a standby that is not connected.
fn detects_disconnect(alert: &Alert<'_>) -> bool {
    let positions = ["pg_replication_slot", "patroni_xlog_", "pg_stat_wal_receiver"];
    let by_position = alert
        .series()
        .any(|series| positions.iter().any(|start| series.name.starts_with(start)));
    let counts = alert.expression.walk().any(|part| match part {
        Expression::Call("absent" | "absent_over_time", inside) | Expression::Aggregation("count", _, inside) => {
            let mut series = inside.iter().flat_map(Expression::series);
            series.any(|series| series.name.starts_with("pg_stat_replication"))
        }
        _ => false,
    });
    by_position || counts
}
