//! The hard limits of PostgreSQL and its pool, under either manager.
//!
//! They stop clients while every member is up, so no failover helps. Each has an early warning and a later page.

use super::model::{AlertRule, constant_series};
use super::promql::{MetricLabels, MetricScope, labels};
use crate::blueprint::Postgres;
use crate::blueprint::raw::Severity;

pub(crate) const IDS_HIGH: &str = "PostgresTransactionIdsHigh";
pub(crate) const IDS_RUN_OUT: &str = "PostgresTransactionIdsRunOut";
pub(crate) const IDS_UNKNOWN: &str = "PostgresTransactionIdsUnknown";
pub(crate) const CLIENTS_HIGH: &str = "PgbouncerClientsHigh";
pub(crate) const CLIENTS_RUN_OUT: &str = "PgbouncerClientsRunOut";

const MILLION: u64 = 1_000_000;
/// PostgreSQL assigns no further id when the oldest one is this old: 3 million before it would wrap around.
const MAX_ID_AGE: u64 = (1 << 31) - 3 * MILLION;

/// The metrics that tell the age of the oldest ids in each database.
pub(super) struct IdMetrics<'a> {
    pub scope: &'a MetricScope,
    pub transaction_age: &'static str,
    pub multixact_age: &'static str,
    /// 1 while the exporter reaches the server.
    pub up: &'static str,
    /// What to do if the exporter lacks the ages.
    pub remedy: &'static str,
}

/// The age at which `percent` of the ids between the forced autovacuum and the limit are used, in whole millions.
///
/// A healthy database reaches the age in `parameter` again and again, so only what lies beyond it can be a fault.
fn age_threshold(cluster: &Postgres, (parameter, default): (&str, u64), percent: u64) -> u64 {
    let written = cluster.spec.parameters.get(parameter);
    let forced = written.and_then(|value| value.0.parse().ok()).unwrap_or(default);
    (forced + MAX_ID_AGE.saturating_sub(forced) * percent / 100) / MILLION * MILLION
}

/// The warning and the page before PostgreSQL runs out of ids, and the warning that neither can fire.
pub(super) fn id_alerts(cluster: &Postgres, metrics: &IdMetrics<'_>) -> [AlertRule; 3] {
    let name = &cluster.name;
    [
        id_age_alert(cluster, metrics, (IDS_HIGH, Severity::Warning), 25)
            .for_minutes(15)
            .annotations(
                format!("Vacuum does not keep up with the transaction ids of PostgreSQL {name}"),
                "Database {{ $labels.datname }} has transaction or multixact ids that autovacuum should have frozen \
                 long ago. An old transaction or a replication slot may hold it back. If the ids run out, every \
                 write fails.",
            ),
        id_age_alert(cluster, metrics, (IDS_RUN_OUT, Severity::Critical), 60)
            .for_minutes(5)
            .annotations(
                format!("PostgreSQL {name} is running out of transaction ids"),
                "When the oldest transaction or multixact id of database {{ $labels.datname }} reaches an age of \
                 2.1 billion, the whole server refuses writes. A failover does not help, and the vacuum that does \
                 can take hours.",
            ),
        unknown_id_age_alert(cluster, metrics),
    ]
}

fn id_age_alert(
    cluster: &Postgres,
    metrics: &IdMetrics<'_>,
    (name, severity): (&'static str, Severity),
    percent: u64,
) -> AlertRule {
    let transactions = age_threshold(cluster, ("autovacuum_freeze_max_age", 200 * MILLION), percent);
    let multixacts = age_threshold(cluster, ("autovacuum_multixact_freeze_max_age", 400 * MILLION), percent);
    let older = |metric: &str, age: u64| format!("max by (datname) ({}) > {age}", metrics.scope.metric(metric));
    let expr = format!(
        "{}\nor\n{}",
        older(metrics.transaction_age, transactions),
        older(metrics.multixact_age, multixacts)
    );
    let database = [("datname", cluster.database.as_str())];
    let aged = |transaction_age: u64, multixact_age: u64| {
        vec![
            constant_series(
                metrics.scope.series(metrics.transaction_age, 0, &database),
                transaction_age,
            ),
            constant_series(metrics.scope.series(metrics.multixact_age, 0, &database), multixact_age),
        ]
    };
    AlertRule::new(name, severity, expr)
        .threshold_reason(format!(
            "an age of {} million transactions or {} million multixacts: {percent} % of the way from the forced \
             autovacuum to the limit",
            transactions / MILLION,
            multixacts / MILLION
        ))
        .test_fires("old transaction ids", aged(transactions + 1, 0), labels(&database))
        .test_fires("old multixact ids", aged(0, multixacts + 1), labels(&database))
        .test_silent("both are young enough", aged(transactions, multixacts))
}

fn unknown_id_age_alert(cluster: &Postgres, metrics: &IdMetrics<'_>) -> AlertRule {
    let scope = metrics.scope;
    // A server that is down has an alert of its own.
    let expr = format!(
        "max({}) == 1\nunless on ()\n{}",
        scope.metric(metrics.up),
        scope.metric(metrics.transaction_age)
    );
    let up = |value: u64| constant_series(scope.series(metrics.up, 0, &[]), value);
    let age = scope.series(metrics.transaction_age, 0, &[("datname", cluster.database.as_str())]);
    AlertRule::new(IDS_UNKNOWN, Severity::Warning, expr)
        .for_minutes(15)
        .annotations(
            format!(
                "The age of the transaction ids of PostgreSQL {} is unknown",
                cluster.name
            ),
            format!("No alert can fire before they run out. {}", metrics.remedy),
        )
        .threshold_reason("a server that is up reports the age")
        .test_fires("the age is not exported", vec![up(1)], MetricLabels::new())
        .test_silent("it is exported", vec![up(1), constant_series(age, 1000)])
        .test_silent("the server is down", vec![up(0)])
}

/// The metrics that tell how many clients each PgBouncer has.
pub(super) struct ClientMetrics<'a> {
    pub scope: &'a MetricScope,
    /// The label that names one PgBouncer.
    pub label: &'static str,
    /// `used_clients` of `SHOW LISTS`. PgBouncer compares this count with its limit, so it includes idle clients.
    pub used: &'static str,
    /// `max_client_conn`, if it is exported. Otherwise the blueprint's value counts.
    pub limit: Option<&'static str>,
}

/// The warning and the page before a PgBouncer refuses clients.
pub(super) fn client_alerts(cluster: &Postgres, metrics: &ClientMetrics<'_>) -> [AlertRule; 2] {
    let name = &cluster.name;
    let pool = format!("{{{{ $labels.{} }}}}", metrics.label);
    [
        client_count_alert(cluster, metrics, (CLIENTS_HIGH, Severity::Warning), 80)
            .for_minutes(5)
            .annotations(
                format!("A pool of PostgreSQL {name} has many clients"),
                format!(
                    "{pool} has more than 80 % of the clients that it accepts, counting idle ones. A rollout or the \
                     loss of another pool can take the rest."
                ),
            ),
        client_count_alert(cluster, metrics, (CLIENTS_RUN_OUT, Severity::Critical), 95)
            .for_minutes(1)
            .annotations(
                format!("A pool of PostgreSQL {name} is about to refuse clients"),
                format!(
                    "{pool} has more than 95 % of the clients that it accepts. At the limit, every new connection \
                     fails, although the pool and the database look healthy."
                ),
            ),
    ]
}

fn client_count_alert(
    cluster: &Postgres,
    metrics: &ClientMetrics<'_>,
    (name, severity): (&'static str, Severity),
    percent: u32,
) -> AlertRule {
    let ClientMetrics { scope, label, .. } = *metrics;
    let clients = u64::from(cluster.spec.pool.clients);
    // Each PgBouncer by itself: it refuses clients, however much room the others have.
    let of_each = |metric: &str| format!("max by ({label}) ({})", scope.metric(metric));
    let limit = metrics.limit.map_or_else(|| clients.to_string(), of_each);
    let expr = format!("{}\n/ {limit}\n> {}", of_each(metrics.used), f64::from(percent) / 100.0);
    let with = |used: u64| {
        let mut series = vec![constant_series(scope.series(metrics.used, 0, &[]), used)];
        series.extend(
            metrics
                .limit
                .map(|limit| constant_series(scope.series(limit, 0, &[]), clients)),
        );
        series
    };
    let mut first_pool = scope.labels_of(0);
    first_pool.retain(|key, _| key == label);
    let allowed = clients * u64::from(percent) / 100;
    AlertRule::new(name, severity, expr)
        .threshold_reason(format!("{percent} % of postgres.{}.pool.clients", cluster.name))
        .test_fires("one client too many", with(allowed + 1), first_pool)
        .test_silent("there is room", with(allowed))
}
