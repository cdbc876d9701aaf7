//! The alert on a standby whose replay is paused. It still receives and confirms WAL, so its primary reports no lag.

use super::context::AlertContext;
use super::model::{AlertRule, constant_series};
use super::promql::{MetricLabels, MetricScope};
use super::{cloudnative, postgres};
use crate::blueprint::Postgres;
use crate::blueprint::raw::Severity;
use crate::path;

pub(crate) const PAUSED: &str = "PostgresReplayPaused";
/// The metric of the query that hagen adds to a Cluster. The operator's own queries have none for this.
pub(crate) const CNPG_METRIC: &str = "cnpg_hagen_replay_paused";

pub(crate) fn replay_alerts(context: &AlertContext<'_>) -> Vec<AlertRule> {
    let patroni = context
        .blueprint
        .postgres
        .iter()
        .filter_map(|spec| postgres::MonitoredPatroni::new(context, spec));
    let patroni = patroni.map(|cluster| (cluster.spec, cluster.patroni, "patroni_xlog_paused"));
    let cnpg = cloudnative::cnpg_clusters(context).map(|cluster| (cluster.spec, cluster.scope, CNPG_METRIC));
    let replicated = patroni
        .chain(cnpg)
        .filter(|(cluster, ..)| cluster.has_standbys(context.region));
    replicated
        .map(|(cluster, scope, metric)| paused_alert(context, cluster, &scope, metric))
        .collect()
}

fn paused_alert(context: &AlertContext<'_>, cluster: &Postgres, scope: &MetricScope, metric: &str) -> AlertRule {
    let with = |value: u64| vec![constant_series(scope.series(metric, 0, &[]), value)];
    AlertRule::new(
        PAUSED,
        Severity::Critical,
        format!("max({}) == 1", scope.metric(metric)),
    )
    .about(
        context.store_labels("postgres", &cluster.name),
        &path!["postgres", &cluster.name],
    )
    .for_minutes(1)
    .annotations(
        format!("A standby of PostgreSQL {} has paused its replay", cluster.name),
        "Usually the primary has a higher limit, such as max_connections. Do not promote the standby or resume \
         its replay before it has restarted with that value: either shuts it down (F-PG-20).",
    )
    .threshold_reason("a paused standby does not resume by itself, and may be unable to take over")
    .test_fires("replay is paused", with(1), MetricLabels::new())
    .test_silent("it replays", with(0))
}
