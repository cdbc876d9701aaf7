//! The alert on a standby whose replay is paused. It still receives and confirms WAL, so its primary reports no lag.

use super::context::Context;
use super::model::{Alert, constant};
use super::promql::{Labels, Scope};
use super::{cloudnative, postgres};
use crate::blueprint::Postgres;
use crate::blueprint::raw::Severity;
use crate::path;

pub const PAUSED: &str = "PostgresReplayPaused";
/// The metric of the query that hagen adds to a Cluster. The operator's own queries have none for this.
pub const CNPG_METRIC: &str = "cnpg_hagen_replay_paused";

pub fn alerts(context: &Context<'_>) -> Vec<Alert> {
    let patroni = context.blueprint.postgres.iter().filter_map(|spec| postgres::Cluster::new(context, spec));
    let patroni = patroni.map(|cluster| (cluster.spec, cluster.patroni, "patroni_xlog_paused"));
    let operated = cloudnative::clusters(context).map(|cluster| (cluster.spec, cluster.scope, CNPG_METRIC));
    let replicated = patroni.chain(operated).filter(|(cluster, ..)| cluster.has_standbys(context.region));
    replicated.map(|(cluster, scope, metric)| paused(context, cluster, &scope, metric)).collect()
}

fn paused(context: &Context<'_>, cluster: &Postgres, scope: &Scope, metric: &str) -> Alert {
    let with = |value: u64| vec![constant(scope.series(metric, 0, &[]), value)];
    Alert::new(PAUSED, Severity::Critical, format!("max({}) == 1", scope.metric(metric)))
        .about(context.about("postgres", &cluster.name), &path!["postgres", &cluster.name])
        .minutes(1)
        .says(
            format!("A standby of PostgreSQL {} has paused its replay", cluster.name),
            "Usually the primary has a higher limit, such as max_connections. Do not promote the standby or resume \
             its replay before it has restarted with that value: either shuts it down (F-PG-20).",
        )
        .because("a paused standby does not resume by itself, and may be unable to take over")
        .fires("replay is paused", with(1), Labels::new())
        .silent("it replays", with(0))
}
