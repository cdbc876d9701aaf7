//! PostgreSQL under Patroni: leader, synchronous standbys, members, connections, pools, router.
//!
//! What lags, and what is archived, is in `replication` and `backup`.

use super::context::AlertContext;
use super::limits::{ClientMetrics, IdMetrics, client_alerts, id_alerts};
use super::model::{AlertRule, TestSeries, Values, constant_series};
use super::promql::{MetricLabels, MetricScope, labels};
use crate::blueprint::raw::{CrossRegionMode, Replication, Severity};
use crate::blueprint::units::Duration;
use crate::blueprint::{Postgres, PostgresRole};
use crate::document::Path;
use crate::path;
use crate::plan::alert_timing;

/// One cluster in a region.
pub(crate) struct MonitoredPatroni<'a> {
    pub context: AlertContext<'a>,
    pub spec: &'a Postgres,
    /// The role in this region.
    pub role: PostgresRole,
    /// The number of members in this region.
    pub members: usize,
    /// Patroni's metrics.
    pub patroni: MetricScope,
    /// postgres_exporter's metrics.
    pub exporter: MetricScope,
    /// Labels of its alerts.
    pub labels: MetricLabels,
    pub origin: Path,
}

impl<'a> MonitoredPatroni<'a> {
    /// A cluster in the region, when Patroni runs it there.
    pub(crate) fn new(context: &AlertContext<'a>, spec: &'a Postgres) -> Option<Self> {
        // A subscriber is a cluster of its own, with a leader of its own.
        let role = spec.role(context.region).filter(|_| spec.uses_patroni())?;
        let members = spec.member_count(context.region);
        (members > 0).then(|| Self {
            context: *context,
            spec,
            role,
            members,
            patroni: context.patroni_scope(spec),
            exporter: context.postgres_scope(spec),
            labels: context.store_labels("postgres", &spec.name),
            origin: path!["postgres", &spec.name],
        })
    }

    /// `sum by (scope)` of one of Patroni's metrics.
    pub(crate) fn sum_by_scope(&self, metric: &str) -> String {
        format!("sum by (scope) ({})", self.patroni.metric(metric))
    }

    /// The label that Patroni's aggregates keep.
    pub(crate) fn scope_label(&self) -> MetricLabels {
        labels(&[("scope", &self.spec.scope())])
    }

    /// A series of Patroni for each member, with these values in turn; the last one for all further members.
    pub(crate) fn patroni_series(&self, metric: &str, values: &[u64]) -> Vec<TestSeries> {
        let value = |at: usize| values.get(at).or(values.last()).copied().unwrap_or(0);
        (0..self.members)
            .map(|at| constant_series(self.patroni.series(metric, at, &[]), value(at)))
            .collect()
    }

    /// The same of postgres_exporter.
    pub(crate) fn exporter_series(&self, metric: &str, values: &[u64]) -> Vec<TestSeries> {
        let value = |at: usize| values.get(at).or(values.last()).copied().unwrap_or(0);
        (0..self.members)
            .map(|at| constant_series(self.exporter.series(metric, at, &[]), value(at)))
            .collect()
    }

    /// An alert about this cluster.
    pub(crate) fn alert(&self, name: &'static str, severity: Severity, expr: String) -> AlertRule {
        self.adopt(AlertRule::new(name, severity, expr))
    }

    /// Makes an alert one about this cluster.
    fn adopt(&self, alert: AlertRule) -> AlertRule {
        alert.about(self.labels.clone(), &self.origin)
    }

    /// The metric that marks synchronous standbys, and their declared number.
    pub(crate) fn sync_standbys(&self) -> Option<(&'static str, u64)> {
        let spec = &self.spec.spec;
        // A standby cluster ignores synchronous_mode (F-PT-17) until it is promoted.
        if !spec.replication().is_synchronous() || self.members < 2 {
            return None;
        }
        let metric = if spec.replication() == Replication::Quorum {
            "patroni_quorum_standby"
        } else {
            "patroni_sync_standby"
        };
        let wanted = u64::from(spec.synchronous_nodes).min(self.members as u64 - 1);
        Some((metric, wanted))
    }

    fn name(&self) -> &str {
        &self.spec.name
    }

    /// Whether this region can change its role: a standby that is promoted, a primary that others took over from.
    pub(crate) fn can_change_role(&self) -> bool {
        let cross = self.spec.spec.cross_region.as_ref();
        self.role != PostgresRole::Subscriber && cross.is_some_and(|c| c.mode == CrossRegionMode::StreamingStandby)
    }

    /// The PromQL operator and metric that select the writing region.
    fn writer_filter(&self) -> (&'static str, &'static str) {
        // In the declared primary region, a missing role metric must not silence the alert.
        if self.role == PostgresRole::Standby {
            ("and", "patroni_primary")
        } else {
            ("unless", "patroni_standby_leader")
        }
    }

    /// An expression that is empty where another region writes.
    pub(crate) fn filter_writer_region(&self, expr: &str) -> String {
        if !self.can_change_role() {
            return expr.to_owned();
        }
        let (operator, metric) = self.writer_filter();
        format!(
            "(\n{expr}\n)\n{operator} on ()\nmax({}) == 1",
            self.patroni.metric(metric)
        )
    }

    /// Test series that make a standby region the writer.
    pub(crate) fn writer_series(&self) -> Vec<TestSeries> {
        let other = self.can_change_role() && self.role == PostgresRole::Standby;
        if other {
            self.patroni_series("patroni_primary", &[1, 0])
        } else {
            Vec::new()
        }
    }

    /// Limits an alert to the region that currently writes, so that it follows a promotion without a new render.
    pub(crate) fn in_writer_region(&self, mut alert: AlertRule) -> AlertRule {
        if !self.can_change_role() {
            return alert;
        }
        let standby = self.role == PostgresRole::Standby;
        let metric = self.writer_filter().1;
        alert.expr = self.filter_writer_region(&alert.expr);
        let of_role = |value: u64| self.patroni_series(metric, &[value, 0]);
        let fired = alert
            .tests
            .iter()
            .find(|case| !case.fires.is_empty() && !case.series.is_empty())
            .cloned();
        if standby {
            for case in &mut alert.tests {
                case.series.extend(of_role(1));
            }
        }
        match fired {
            Some(case) => alert.test_silent(
                "this region is a standby",
                concat_series(case.series, of_role(u64::from(!standby))),
            ),
            None => alert,
        }
    }
}

/// All alerts about the clusters of a region, without lag and backups.
pub(crate) fn postgres_alerts(context: &AlertContext<'_>) -> Vec<AlertRule> {
    let mut alerts = Vec::new();
    for cluster in context
        .blueprint
        .postgres
        .iter()
        .filter_map(|spec| MonitoredPatroni::new(context, spec))
    {
        alerts.push(leader_alert(&cluster));
        alerts.extend(sync_standby_alert(&cluster));
        alerts.extend(member_alerts(&cluster));
        alerts.extend(state_alerts(&cluster));
        alerts.push(connections_alert(&cluster));
        alerts.extend(transaction_id_alerts(&cluster));
        if cluster.spec.has_pool() {
            alerts.extend(pool_alerts(&cluster));
            alerts.extend(pool_client_alerts(&cluster));
        }
        // On Kubernetes without an image of HAProxy Patroni's role label leads to the primary.
        if cluster.spec.has_router() {
            let router = router_alert(&cluster);
            // The declared primary region's router checks for a primary, and has none after another region takes over.
            let standby = cluster.role == PostgresRole::Standby;
            alerts.push(if standby {
                router
            } else {
                cluster.in_writer_region(router)
            });
        }
    }
    alerts
}

pub(crate) fn concat_series(mut a: Vec<TestSeries>, b: Vec<TestSeries>) -> Vec<TestSeries> {
    a.extend(b);
    a
}

fn leader_alert(cluster: &MonitoredPatroni<'_>) -> AlertRule {
    let f = &cluster.spec.spec.failover;
    let timing = alert_timing::patroni_leader_missing(cluster.spec);
    let failover = cluster.spec.patroni_failover_bound().secs();
    // After a failover between regions the same member is leader in the other role: both count.
    let leader = cluster.sum_by_scope("patroni_primary");
    let standby = cluster.sum_by_scope("patroni_standby_leader");
    let expr = format!(
        "{leader} + {standby} != 1\nor\nabsent({})",
        cluster.patroni.metric("patroni_primary")
    );
    let as_declared = |primary: &[u64], standby: &[u64]| {
        concat_series(
            cluster.patroni_series("patroni_primary", primary),
            cluster.patroni_series("patroni_standby_leader", standby),
        )
    };
    let healthy = if cluster.role == PostgresRole::Standby {
        as_declared(&[0], &[1, 0])
    } else {
        as_declared(&[1, 0], &[0])
    };
    cluster
        .alert(timing.name, Severity::Critical, expr)
        .hold(timing.hold)
        .annotations(
            format!("PostgreSQL {} does not have exactly one leader", cluster.name()),
            "No member holds the leader key, or several claim it, for longer than a failover takes. Writes fail. In a \
             standby region, replication stops.",
        )
        .threshold_reason(format!(
            "a failover takes at most ttl {:#} + loopWait {:#} + 2 s = {failover} s (X-PT-1)",
            f.ttl, f.loop_wait
        ))
        .test_fires(
            "no member holds the key",
            as_declared(&[0], &[0]),
            cluster.scope_label(),
        )
        .test_silent("one leader", healthy)
        .fires_without_series(cluster.patroni.equality_labels())
}

fn sync_standby_alert(cluster: &MonitoredPatroni<'_>) -> Option<AlertRule> {
    let spec = &cluster.spec.spec;
    let (metric, wanted) = cluster.sync_standbys()?;
    let expr = format!(
        "{} < {wanted}\nor\nabsent({})",
        cluster.sum_by_scope(metric),
        cluster.patroni.metric(metric)
    );
    let consequence = match spec.replication() {
        Replication::SynchronousStrict => "Writes are blocked: every commit waits until a standby is back (X-PT-12).",
        Replication::Quorum => {
            "Commits wait for a smaller quorum than declared. The protection against data loss is weaker or gone \
             (X-PT-13)."
        }
        _ => {
            "The primary continues alone. If it fails, new writes are lost and Patroni does not promote a standby \
             (X-PT-11, R-PG-07)."
        }
    };
    let mut healthy = vec![0];
    healthy.extend(std::iter::repeat_n(1, usize::try_from(wanted).unwrap_or(1)));
    healthy.push(0);
    let alert = cluster
        .alert("PostgresSynchronousStandbyMissing", Severity::Critical, expr)
        .for_minutes(1)
        .annotations(
            format!("PostgreSQL {} has too few synchronous standbys", cluster.name()),
            consequence,
        )
        .threshold_reason(format!(
            "postgres.{}.synchronousNodes = {wanted}; a new one is chosen within loopWait",
            cluster.name()
        ))
        .test_fires(
            "none is synchronous",
            cluster.patroni_series(metric, &[0]),
            cluster.scope_label(),
        )
        .test_silent("as many as declared", cluster.patroni_series(metric, &healthy))
        .fires_without_series(cluster.patroni.equality_labels());
    Some(cluster.in_writer_region(alert))
}

fn member_alerts(cluster: &MonitoredPatroni<'_>) -> Vec<AlertRule> {
    let n = cluster.members as u64;
    let patroni = format!(
        "(count({}) or vector(0)) < {n}",
        cluster.patroni.metric("patroni_postgres_running")
    );
    let servers = format!("(sum({}) or vector(0)) < {n}", cluster.exporter.metric("pg_up"));
    let mut one_less = cluster.patroni_series("patroni_postgres_running", &[1]);
    one_less.pop();
    let name = cluster.name();
    vec![
        cluster
            .alert("PatroniMemberMissing", Severity::Warning, patroni)
            .for_minutes(5)
            .annotations(
                format!("Fewer members of PostgreSQL {name} answer than declared"),
                "Patroni on a member does not answer or is not scraped. The cluster tolerates one failure fewer, and \
                 alerts that use the member's metrics cannot fire.",
            )
            .threshold_reason(format!("{n} members are declared"))
            .test_fires("one member is gone", one_less, MetricLabels::new())
            .test_silent("all answer", cluster.patroni_series("patroni_postgres_running", &[1]))
            .fires_without_series(MetricLabels::new()),
        cluster
            .alert("PostgresServerDown", Severity::Warning, servers)
            .for_minutes(5)
            .annotations(
                format!("Fewer servers of PostgreSQL {name} are up than declared"),
                "A server does not accept connections, or its exporter is down. Its other metrics are missing too. \
                 Patroni replaces a failed primary, but cannot promote a standby that stays down.",
            )
            .threshold_reason(format!("{n} members are declared"))
            .test_fires(
                "one server is down",
                cluster.exporter_series("pg_up", &[0, 1]),
                MetricLabels::new(),
            )
            .test_silent("all are up", cluster.exporter_series("pg_up", &[1]))
            .fires_without_series(MetricLabels::new()),
    ]
}

fn state_alerts(cluster: &MonitoredPatroni<'_>) -> Vec<AlertRule> {
    let name = cluster.name();
    let worst = |metric: &str| format!("max by (scope) ({}) == 1", cluster.patroni.metric(metric));
    let mut alerts = vec![
        cluster
            .alert("PatroniPaused", Severity::Warning, worst("patroni_is_paused"))
            .for_minutes(15)
            .annotations(
                format!("Automatic failover of PostgreSQL {name} is switched off"),
                "Patroni is paused. If the primary fails, no standby takes over until you run patronictl resume.",
            )
            .threshold_reason("maintenance of up to 15 min needs no alert")
            .test_fires(
                "paused",
                cluster.patroni_series("patroni_is_paused", &[1]),
                cluster.scope_label(),
            )
            .test_silent("not paused", cluster.patroni_series("patroni_is_paused", &[0])),
    ];
    if cluster.spec.spec.failover.failsafe {
        alerts.push(
            cluster
                .alert(
                    "PatroniFailsafeActive",
                    Severity::Critical,
                    worst("patroni_failsafe_mode_is_active"),
                )
                .for_minutes(1)
                .annotations(
                    format!("PostgreSQL {name} runs without its consensus store"),
                    "The primary keeps running only because it still reaches all members. If one of them is lost, \
                     writes stop. Restore the consensus store first (F-PT-08).",
                )
                .threshold_reason("failsafe mode is active")
                .test_fires(
                    "failsafe is active",
                    cluster.patroni_series("patroni_failsafe_mode_is_active", &[1, 0]),
                    cluster.scope_label(),
                )
                .test_silent(
                    "the store is there",
                    cluster.patroni_series("patroni_failsafe_mode_is_active", &[0]),
                ),
        );
    }
    if cluster.members > 1 {
        alerts.extend(timeline_alerts(cluster));
    }
    alerts
}

fn timeline_alerts(cluster: &MonitoredPatroni<'_>) -> [AlertRule; 2] {
    let name = cluster.name();
    let metric = cluster.patroni.metric("patroni_postgres_timeline");
    let differ = format!("count by (scope) (count_values by (scope) (\"timeline\", {metric} > 0)) > 1");
    let over = format!(
        "max by (scope) (max_over_time({metric}[15m]))\n-\nmin by (scope) (min_over_time(({metric} > 0)[15m:]))\n> 0"
    );
    let failover: Vec<TestSeries> = (0..cluster.members)
        .map(|at| TestSeries {
            name: cluster.patroni.series("patroni_postgres_timeline", at, &[]),
            values: Values::Changes("1".to_owned(), 12, "2".to_owned()),
        })
        .collect();
    [
        cluster
            .alert("PostgresTimelinesDiffer", Severity::Warning, differ)
            .for_minutes(5)
            .annotations(
                format!("Members of PostgreSQL {name} are on different timelines"),
                "A member did not follow the last failover and is no longer a standby. Rewind it or clone it again.",
            )
            .threshold_reason("after a failover all members are on one timeline within minutes")
            .test_fires(
                "one stayed behind",
                cluster.patroni_series("patroni_postgres_timeline", &[2, 1, 2]),
                cluster.scope_label(),
            )
            .test_silent(
                "one timeline",
                cluster.patroni_series("patroni_postgres_timeline", &[2]),
            ),
        cluster
            .alert("PostgresFailoverHappened", Severity::Info, over)
            .annotations(
                format!("PostgreSQL {name} has a new leader"),
                "A failover or switchover happened in the last 15 min. Find and record the cause.",
            )
            .threshold_reason("the timeline rose")
            .test_fires("the timeline rises", failover, cluster.scope_label())
            .test_silent(
                "the timeline stays",
                cluster.patroni_series("patroni_postgres_timeline", &[2]),
            ),
    ]
}

fn connections_alert(cluster: &MonitoredPatroni<'_>) -> AlertRule {
    let used = cluster.exporter.metric("pg_stat_activity_count");
    let most = cluster.exporter.metric("pg_settings_max_connections");
    let expr = format!("sum by (instance) ({used})\n/ on (instance)\nmax by (instance) ({most})\n> 0.8");
    let with = |count: u64| {
        let busy = constant_series(
            cluster
                .exporter
                .series("pg_stat_activity_count", 0, &[("datname", "app"), ("state", "active")]),
            count,
        );
        concat_series(
            vec![busy],
            vec![constant_series(
                cluster.exporter.series("pg_settings_max_connections", 0, &[]),
                100,
            )],
        )
    };
    let instance = cluster.exporter.labels_of(0).remove("instance").unwrap_or_default();
    cluster
        .alert("PostgresConnectionsHigh", Severity::Warning, expr)
        .for_minutes(5)
        .annotations(
            format!("PostgreSQL {} is running out of connections", cluster.name()),
            "{{ $labels.instance }} uses more than 80 % of max_connections. It will soon refuse clients (X-PG-6).",
        )
        .threshold_reason("80 % of max_connections (X-PG-6)")
        .test_fires("85 of 100", with(85), labels(&[("instance", &instance)]))
        .test_silent("9 of 100", with(9))
}

/// A standby region has the same ids, and cannot vacuum.
fn transaction_id_alerts(cluster: &MonitoredPatroni<'_>) -> [AlertRule; 3] {
    let metrics = IdMetrics {
        scope: &cluster.exporter,
        // Despite their names, both count ids.
        transaction_age: "pg_database_wraparound_age_datfrozenxid_seconds",
        multixact_age: "pg_database_wraparound_age_datminmxid_seconds",
        up: "pg_up",
        remedy: "Restart the exporters with the rendered flag --collector.database_wraparound.",
    };
    id_alerts(cluster.spec, &metrics).map(|alert| cluster.in_writer_region(cluster.adopt(alert)))
}

fn pool_client_alerts(cluster: &MonitoredPatroni<'_>) -> [AlertRule; 2] {
    let metrics = ClientMetrics {
        scope: &cluster.context.pool_scope(cluster.spec),
        label: "instance",
        used: "pgbouncer_used_clients",
        limit: Some("pgbouncer_config_max_client_connections"),
    };
    client_alerts(cluster.spec, &metrics).map(|alert| cluster.adopt(alert))
}

fn pool_alerts(cluster: &MonitoredPatroni<'_>) -> Vec<AlertRule> {
    let pool = cluster.context.pool_scope(cluster.spec);
    let name = cluster.name();
    let count = pool.instance_count();
    let database = &cluster.spec.database;
    let up = |values: &[u64]| -> Vec<TestSeries> {
        let value = |at: usize| values.get(at).or(values.last()).copied().unwrap_or(0);
        (0..count)
            .map(|at| constant_series(pool.series("pgbouncer_up", at, &[]), value(at)))
            .collect()
    };
    let clients = |metric: &str, value: u64| {
        vec![constant_series(
            pool.series(metric, 0, &[("database", database), ("user", "app")]),
            value,
        )]
    };
    // Only the first pool is busy.
    let saturation = |active: u64| -> Vec<TestSeries> {
        let pool_series = |at: usize| {
            let size = pool.series(
                "pgbouncer_databases_pool_size",
                at,
                &[("database", database), ("name", database)],
            );
            let busy = pool.series(
                "pgbouncer_pools_server_active_connections",
                at,
                &[("database", database), ("user", "app")],
            );
            [
                constant_series(size, 25),
                constant_series(busy, if at == 0 { active } else { 0 }),
            ]
        };
        (0..count).flat_map(pool_series).collect()
    };
    let answering = pool.metric("pgbouncer_up");
    let wait = cluster
        .context
        .time_threshold("PgbouncerClientsWait", Duration::from_secs(5));
    let waiting = format!(
        "max by (database) ({}) > {}",
        pool.metric("pgbouncer_pools_client_maxwait_seconds"),
        wait.secs()
    );
    // Each PgBouncer by itself: its clients wait, however idle the others are.
    let full = format!(
        "sum by (instance, database) ({})\n/ on (instance, database)\n\
         label_replace(sum by (instance, name) ({}), \"database\", \"$1\", \"name\", \"(.+)\")\n>= 0.9",
        pool.metric("pgbouncer_pools_server_active_connections"),
        pool.metric("pgbouncer_databases_pool_size")
    );
    let of_database = labels(&[("database", database)]);
    let mut of_pool = of_database.clone();
    of_pool.extend(
        pool.labels_of(0)
            .remove("instance")
            .map(|instance| ("instance".to_owned(), instance)),
    );
    vec![
        cluster
            .alert(
                "PgbouncerDown",
                Severity::Critical,
                format!("(sum({answering}) or vector(0)) < 1"),
            )
            .for_minutes(1)
            .annotations(
                format!("No pool of PostgreSQL {name} answers"),
                "No PgBouncer accepts connections, or none is scraped. Services that use the pool cannot reach the \
                 database.",
            )
            .threshold_reason("none of the declared pools is up")
            .test_fires("all are down", up(&[0]), MetricLabels::new())
            .test_silent("all are up", up(&[1]))
            .fires_without_series(MetricLabels::new()),
        cluster
            .alert(
                "PgbouncerMissing",
                Severity::Warning,
                format!("(sum({answering}) or vector(0)) < {count}"),
            )
            .for_minutes(5)
            .annotations(
                format!("Fewer pools of PostgreSQL {name} answer than declared"),
                "A PgBouncer is down or is not scraped: the others carry its connections.",
            )
            .threshold_reason(format!("{count} pools are declared"))
            .test_fires("one is down", up(&[0, 1]), MetricLabels::new())
            .test_silent("all are up", up(&[1]))
            .fires_without_series(MetricLabels::new()),
        cluster
            .alert("PgbouncerClientsWait", Severity::Warning, waiting)
            .for_minutes(2)
            .time_based()
            .annotations(
                format!("Clients wait for a connection to PostgreSQL {name}"),
                "A client of database {{ $labels.database }} has waited longer than the threshold. The pool is full, \
                 or the server does not answer.",
            )
            .threshold_reason(
                cluster
                    .context
                    .threshold_reason("PgbouncerClientsWait", "5 s: a small part of every request's timeout"),
            )
            .test_fires(
                "the oldest waits",
                clients("pgbouncer_pools_client_maxwait_seconds", wait.secs() + 16),
                of_database.clone(),
            )
            .test_silent("no client waits", clients("pgbouncer_pools_client_maxwait_seconds", 0)),
        cluster
            .alert("PgbouncerPoolSaturated", Severity::Warning, full)
            .for_minutes(5)
            .annotations(
                format!("A pool of PostgreSQL {name} is nearly full"),
                "{{ $labels.instance }} uses 90 % of its allowed server connections to database \
                 {{ $labels.database }}. The next burst of clients will wait (X-PG-6).",
            )
            .threshold_reason("90 % of postgres.*.pool.size")
            .test_fires("24 of 25", saturation(24), of_pool)
            .test_silent("3 of 25", saturation(3)),
    ]
}

fn router_alert(cluster: &MonitoredPatroni<'_>) -> AlertRule {
    let scope = cluster.context.router_scope(cluster.spec);
    let active = scope.select("haproxy_backend_active_servers", &["proxy=\"primary\""]);
    let expr = format!("min by (instance) ({active}) < 1\nor\nabsent({active})");
    let with = |servers: u64| -> Vec<TestSeries> {
        let series = |at| {
            constant_series(
                scope.series("haproxy_backend_active_servers", at, &[("proxy", "primary")]),
                servers,
            )
        };
        (0..scope.instance_count()).map(series).collect()
    };
    let failover = cluster.spec.patroni_failover_bound().secs() + 3 * cluster.spec.spec.router.interval.secs();
    let mut gone = scope.equality_labels();
    gone.insert("proxy".to_owned(), "primary".to_owned());
    // A standby region's router checks for the leader in either role, so it is up before and after a promotion.
    let (summary, description) = if cluster.role == PostgresRole::Standby {
        (
            format!(
                "The router of PostgreSQL {} finds no leader in this standby region",
                cluster.name()
            ),
            "HAProxy has found no standby leader and no promoted primary for longer than a failover and its health \
             checks take. Reads through the router fail now. Writes would fail after a promotion.",
        )
    } else {
        (
            format!("The router of PostgreSQL {} finds no primary", cluster.name()),
            "HAProxy has found no primary for longer than a failover and its health checks take. Clients of the \
             router cannot write.",
        )
    };
    let mut alert = cluster
        .alert("HaproxyPrimaryMissing", Severity::Critical, expr)
        .hold(Duration::from_secs(failover.div_ceil(60) * 60))
        .annotations(summary, description)
        .threshold_reason(format!(
            "a failover and three checks take at most {failover} s (X-PT-1, X-PT-7)"
        ))
        .test_silent("one server is active", with(1))
        .fires_without_series(gone);
    let fires = (0..scope.instance_count())
        .map(|at| labels(&[("instance", &scope.labels_of(at).remove("instance").unwrap_or_default())]));
    alert.tests.push(super::model::AlertCase {
        name: "no server is active",
        series: with(0),
        fires: fires.collect(),
    });
    alert
}
