//! The primary, the members, their connections, the pool, and the operator itself.

use super::super::context::AlertContext;
use super::super::limits::{ClientMetrics, IdMetrics, client_alerts, id_alerts};
use super::super::model::{AlertRule, LEAD, TestSeries, Values, constant_series};
use super::super::postgres::concat_series;
use super::super::promql::{MetricLabels, labels};
use super::super::time::format_seconds;
use super::{IN_RECOVERY, LEADERLESS_MINUTES, MonitoredCnpg, OPERATOR_PODS, RECEIVES, REPLICA_MODE, UP, cnpg_clusters};
use crate::blueprint::raw::{Replication, Severity};
use crate::blueprint::units::Duration;
use crate::plan::alert_timing;

pub(crate) fn member_alerts(context: &AlertContext<'_>) -> Vec<AlertRule> {
    let mut all = Vec::new();
    for (at, cluster) in cnpg_clusters(context).enumerate() {
        all.extend([
            leader_alert(&cluster),
            server_down_alert(&cluster),
            connections_alert(&cluster),
        ]);
        all.extend(transaction_id_alerts(&cluster));
        all.extend(sync_standby_alert(&cluster));
        all.extend((cluster.scope.instance_count() > 1).then(|| failover_alert(&cluster)));
        if cluster.spec.has_pool() {
            all.extend(pool_alerts(&cluster));
            all.extend(pool_client_alerts(&cluster));
        }
        all.extend((at == 0).then(|| operator_alert(&cluster)));
    }
    all
}

fn leader_alert(cluster: &MonitoredCnpg<'_>) -> AlertRule {
    let roles = cluster.per_instance(IN_RECOVERY);
    let follows = cluster.metric(REPLICA_MODE);
    cluster
        .alert(
            alert_timing::CNPG_LEADER_MISSING.name,
            Severity::Critical,
            format!("(count({roles} == 0) or vector(0)) != 1\nunless on ()\n{follows} == 1"),
        )
        .for_minutes(LEADERLESS_MINUTES)
        .annotations(
            format!("PostgreSQL {} does not have exactly one primary", cluster.spec.name),
            "No member takes writes, or several do, for longer than a failover takes. Check that the operator and its \
             plugin run. In a standby region, no member reports at all.",
        )
        .threshold_reason("a failover took up to 85 s when a zone was lost (F-CN-125)")
        .test_fires(
            "all members are standbys",
            concat_series(
                cluster.member_series(IN_RECOVERY, &[1]),
                cluster.member_series(REPLICA_MODE, &[0]),
            ),
            MetricLabels::new(),
        )
        .test_silent("one primary", cluster.member_series(IN_RECOVERY, &[0, 1]))
        .test_silent(
            "the cluster follows another region",
            concat_series(
                cluster.member_series(IN_RECOVERY, &[1]),
                cluster.member_series(REPLICA_MODE, &[1]),
            ),
        )
        .fires_without_series(MetricLabels::new())
}

fn server_down_alert(cluster: &MonitoredCnpg<'_>) -> AlertRule {
    let members = cluster.scope.instance_count();
    cluster
        .alert(
            "PostgresServerDown",
            Severity::Warning,
            format!("(count({} == 1) or vector(0)) < {members}", cluster.per_instance(UP)),
        )
        .for_minutes(5)
        .annotations(
            format!("A member of PostgreSQL {} is down", cluster.spec.name),
            "Its pod does not run, is not scraped, or PostgreSQL in it does not answer. The cluster tolerates one \
             failure fewer.",
        )
        .threshold_reason(format!("{members} members are declared"))
        .test_fires(
            "one does not answer",
            cluster.member_series(UP, &[0, 1]),
            MetricLabels::new(),
        )
        .test_silent("all answer", cluster.member_series(UP, &[1]))
        .fires_without_series(MetricLabels::new())
}

fn sync_standby_alert(cluster: &MonitoredCnpg<'_>) -> Option<AlertRule> {
    let spec = &cluster.spec.spec;
    let wanted = spec.replication().is_synchronous().then_some(spec.synchronous_nodes)?;
    let consequence = match spec.replication() {
        Replication::SynchronousStrict => "Writes are blocked: every commit waits until a standby is back.",
        _ => "The primary goes on with fewer copies, or alone. If it fails now, confirmed writes may be lost.",
    };
    let expr = format!(
        "(count({} == 1) or vector(0)) < {wanted}",
        cluster.per_instance(RECEIVES)
    );
    let alert = cluster
        .alert("PostgresSynchronousStandbyMissing", Severity::Critical, expr)
        .for_minutes(LEADERLESS_MINUTES)
        .annotations(
            format!("Too few standbys of PostgreSQL {} confirm commits", cluster.spec.name),
            consequence,
        )
        .threshold_reason(format!("synchronousNodes is {wanted}"))
        .test_fires(
            "no standby streams",
            cluster.member_series(RECEIVES, &[0]),
            MetricLabels::new(),
        )
        .test_silent("all standbys stream", cluster.member_series(RECEIVES, &[0, 1]));
    Some(cluster.in_writer_region(alert))
}

fn failover_alert(cluster: &MonitoredCnpg<'_>) -> AlertRule {
    let roles = cluster.metric(IN_RECOVERY);
    let values = Values::Changes("1".to_owned(), LEAD.minutes() - 3, "0".to_owned());
    let promoted = vec![TestSeries {
        name: cluster.scope.series(IN_RECOVERY, 1, &[]),
        values,
    }];
    let expr = format!("max by (pod) (max_over_time({roles}[15m])) == 1\nand on (pod)\n{roles} == 0");
    cluster
        .alert("PostgresFailoverHappened", Severity::Warning, expr)
        .annotations(
            format!("PostgreSQL {} has a new primary", cluster.spec.name),
            "{{ $labels.pod }} was a standby a moment ago. If nobody planned a switchover or an update, find out what \
             happened to the old primary.",
        )
        .threshold_reason("a member became the primary in the last 15 min")
        .test_fires("a standby was promoted", promoted, cluster.pod_label(1))
        .test_silent("the roles stay", cluster.member_series(IN_RECOVERY, &[0, 1]))
}

fn connections_alert(cluster: &MonitoredCnpg<'_>) -> AlertRule {
    const OPEN: &str = "cnpg_backends_total";
    const SETTING: &str = "cnpg_pg_settings_setting";
    let scope = &cluster.scope;
    let most = scope.select(SETTING, &["name=\"max_connections\""]);
    let open = if cluster.may_have_duplicates() {
        format!("max by (pod) (sum by (pod, job) ({}))", scope.metric(OPEN))
    } else {
        format!("sum by (pod) ({})", scope.metric(OPEN))
    };
    let with = |open: u64| {
        vec![
            constant_series(scope.series(OPEN, 0, &[("state", "idle")]), open),
            constant_series(scope.series(SETTING, 0, &[("name", "max_connections")]), 100),
        ]
    };
    cluster
        .alert(
            "PostgresConnectionsHigh",
            Severity::Warning,
            format!("{open}\n/ on (pod)\nmax by (pod) ({most})\n> 0.95"),
        )
        .for_minutes(5)
        .annotations(
            format!("PostgreSQL {} is running out of connections", cluster.spec.name),
            "{{ $labels.pod }} uses nearly all of max_connections, and will refuse new clients.",
        )
        .threshold_reason("95 % of max_connections: full pools alone may take all but 8 connections (X-PG-6)")
        .test_fires("nearly all are open", with(98), cluster.pod_label(0))
        .test_silent("half are open", with(50))
}

/// A standby region has the same ids, and cannot vacuum.
fn transaction_id_alerts(cluster: &MonitoredCnpg<'_>) -> [AlertRule; 3] {
    let metrics = IdMetrics {
        scope: &cluster.scope,
        transaction_age: "cnpg_pg_database_xid_age",
        multixact_age: "cnpg_pg_database_mxid_age",
        up: UP,
        remedy: "The Cluster needs pg_database, one of the operator's default queries.",
    };
    id_alerts(cluster.spec, &metrics).map(|alert| cluster.in_writer_region(cluster.adopt(alert)))
}

fn pool_client_alerts(cluster: &MonitoredCnpg<'_>) -> [AlertRule; 2] {
    let metrics = ClientMetrics {
        scope: &cluster.context.pool_scope(cluster.spec),
        label: "pod",
        used: "cnpg_pgbouncer_lists_used_clients",
        limit: None,
    };
    client_alerts(cluster.spec, &metrics).map(|alert| cluster.adopt(alert))
}

fn pool_alerts(cluster: &MonitoredCnpg<'_>) -> Vec<AlertRule> {
    // The operator defines `cnpg_pgbouncer_up`, but never exports it.
    const FAILS: &str = "cnpg_pgbouncer_last_collection_error";
    const WAIT: &str = "cnpg_pgbouncer_pools_maxwait";
    let context = &cluster.context;
    let name = &cluster.spec.name;
    let scope = context.pool_scope(cluster.spec);
    let pools = scope.instance_count();
    let running = format!(
        "(count({} == 0) or vector(0))",
        cluster.distinct_by("pod", scope.metric(FAILS))
    );
    let up = |count: usize| {
        (0..pools)
            .map(|at| constant_series(scope.series(FAILS, at, &[]), u8::from(at >= count)))
            .collect()
    };
    let limit = context.time_threshold("PgbouncerClientsWait", Duration::from_secs(5));
    let waits = |time: u64| {
        vec![constant_series(
            scope.series(WAIT, 0, &[("database", &cluster.spec.database)]),
            time,
        )]
    };
    // Services of a standby region write through the pool of the primary region.
    let severity = if context.region.is_primary() {
        Severity::Critical
    } else {
        Severity::Warning
    };
    let mut all = vec![
        cluster
            .alert("PgbouncerDown", severity, format!("{running} == 0"))
            .for_minutes(2)
            .annotations(
                format!("No pool of PostgreSQL {name} runs"),
                "Services that connect through this pool reach no database.",
            )
            .threshold_reason("at least one pool answers")
            .test_fires("none answers", up(0), MetricLabels::new())
            .test_silent("one answers", up(1))
            .fires_without_series(MetricLabels::new()),
        cluster
            .alert(
                "PgbouncerClientsWait",
                Severity::Warning,
                format!("max({}) > {}", scope.metric(WAIT), format_seconds(limit)),
            )
            .for_minutes(2)
            .time_based()
            .annotations(
                format!("Clients wait for a connection to PostgreSQL {name}"),
                "All server connections of a pool are busy, or the pool reaches no primary.",
            )
            .threshold_reason(
                context.threshold_reason("PgbouncerClientsWait", "5 s: a small part of every request's timeout"),
            )
            .test_fires("a client waits", waits(limit.secs() + 5), MetricLabels::new())
            .test_silent("nobody waits", waits(0)),
    ];
    all.extend((pools > 1).then(|| {
        cluster
            .alert("PgbouncerMissing", Severity::Warning, format!("{running} < {pools}"))
            .for_minutes(10)
            .annotations(
                format!("A pool of PostgreSQL {name} is missing"),
                "The other pools carry its clients, with fewer server connections.",
            )
            .threshold_reason(format!("{pools} pools are declared"))
            .test_fires("one is down", up(pools - 1), MetricLabels::new())
            .test_silent("all answer", up(pools))
    }));
    all
}

/// One operator serves all clusters of a region, so only the first has this alert.
fn operator_alert(cluster: &MonitoredCnpg<'_>) -> AlertRule {
    let scope = cluster.operator_scope();
    let with = |pods: u64| vec![constant_series(scope.series(OPERATOR_PODS, 0, &[]), pods)];
    let metric = scope.metric(OPERATOR_PODS);
    cluster
        .alert(
            "PostgresOperatorDown",
            Severity::Critical,
            format!("max by (deployment) ({metric}) == 0\nor\nabsent({metric})"),
        )
        .for_minutes(10)
        .annotations(
            "The CloudNativePG operator or its plugin is down",
            "The databases keep running, but none fails over and no scheduled backup starts. If both run, check \
             platform.cloudnativePg.namespace, and that kube-state-metrics sees that namespace.",
        )
        .threshold_reason("each of their Deployments has a pod; Kubernetes replaces a lost one within 10 min")
        .test_fires(
            "the plugin has no pod",
            with(0),
            labels(&[("deployment", "barman-cloud")]),
        )
        .test_silent("it runs", with(1))
        .fires_without_series(scope.equality_labels())
}
