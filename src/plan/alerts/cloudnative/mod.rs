//! Alerts on the metrics of PostgreSQL under the CloudNativePG operator. They have the names of the alerts that say the
//! same under Patroni, so overrides, runbooks and inhibitions hold for both.

mod copies;
mod members;

use super::context::AlertContext;
use super::model::{AlertRule, TestSeries, constant_series};
use super::postgres::concat_series;
use super::promql::{MetricScope, escape_regex, quote_string};
use crate::blueprint::Postgres;
use crate::blueprint::cloudnative::REPLICATION;
use crate::blueprint::raw::Severity;
use crate::path;
use crate::plan::alert_timing;

pub(super) use copies::{
    BACKUP_OVERDUE, allowed_lag, backup_age_limit, backup_alerts, replication_alerts, writer_count_alert,
};
pub(super) use members::member_alerts;

/// 1 on a standby and 0 on the primary.
pub(crate) const IN_RECOVERY: &str = "cnpg_pg_replication_in_recovery";
/// 1 on every member of a cluster that follows another region.
pub(super) const REPLICA_MODE: &str = "cnpg_collector_replica_mode";
/// 1 on a standby that streams.
pub(super) const RECEIVES: &str = "cnpg_pg_replication_is_wal_receiver_up";
/// 1 on a member whose PostgreSQL answers.
pub(super) const UP: &str = "cnpg_collector_up";
/// The seconds by which a standby's replay trails the WAL that it has received.
pub(super) const LAG: &str = "cnpg_pg_replication_lag";
/// On the primary, the seconds until each standby has stored a write.
pub(super) const FLUSH: &str = "cnpg_pg_stat_replication_flush_lag_seconds";
/// On the primary, the bytes of WAL that each standby has not been sent, and those that it has not stored.
const UNSENT: &str = "cnpg_pg_stat_replication_sent_diff_bytes";
const UNFLUSHED: &str = "cnpg_pg_stat_replication_flush_diff_bytes";
pub(super) const LAST_BACKUP: &str = "barman_cloud_cloudnative_pg_io_last_available_backup_timestamp";
pub(super) const OPERATOR_PODS: &str = "kube_deployment_status_replicas_available";
/// The labels that tell the replication connections of a primary apart.
const CONNECTION_LABELS: &str = "client_addr, client_port";
/// The time without a primary before a page. Longer than a failover (F-CN-125).
const LEADERLESS_MINUTES: u64 = alert_timing::CNPG_LEADER_MISSING.hold.minutes();

/// One cluster in a region.
pub(super) struct MonitoredCnpg<'a> {
    pub(super) context: AlertContext<'a>,
    pub(super) spec: &'a Postgres,
    /// The metrics of its members.
    pub(super) scope: MetricScope,
}

pub(super) fn cnpg_clusters<'a>(context: &AlertContext<'a>) -> impl Iterator<Item = MonitoredCnpg<'a>> + use<'a> {
    let context = *context;
    context
        .blueprint
        .cnpg_clusters_in(context.region)
        .map(move |spec| MonitoredCnpg::new(context, spec))
}

impl<'a> MonitoredCnpg<'a> {
    pub(super) fn new(context: AlertContext<'a>, spec: &'a Postgres) -> Self {
        let object = spec.object();
        let all = MetricScope::default()
            .label_eq("namespace", &context.blueprint.namespace)
            .label_matches("pod", format!("{}-[0-9]+", escape_regex(&object)));
        let numbers = 1..=spec.member_count(context.region);
        let scope = numbers.fold(all, |scope, number| {
            scope.instance(&[("pod", &format!("{object}-{number}"))])
        });
        Self { context, spec, scope }
    }

    /// Selects a metric of each region that is connected to this one.
    fn region_connections(&self, metric: &str) -> String {
        self.scope
            .select(metric, &[&format!("usename={}", quote_string(REPLICATION))])
    }

    /// The regions that have stored more WAL than this primary has sent them. They have it from the former primary,
    /// and can never follow this one. Such a region stays connected, and its lag keeps a small value (F-CN-133).
    fn diverged_regions(&self) -> String {
        format!(
            "{} > {}",
            self.region_connections(UNSENT),
            self.region_connections(UNFLUSHED)
        )
    }

    /// The flush lag of each region that streams from this one.
    pub(super) fn region_streams(&self) -> String {
        let streams = format!("{} unless {}", self.region_connections(FLUSH), self.diverged_regions());
        self.distinct_by(CONNECTION_LABELS, streams)
    }

    /// The Deployments of the operator and its plugin.
    pub(super) fn operator_scope(&self) -> MetricScope {
        if self.context.blueprint.lacks_operator_namespace(self.spec) {
            // The names that the manifests and the charts give. Among all namespaces, `cnpg` alone would match Poolers.
            let names = ".*(cnpg-controller-manager|cnpg-operator|cloudnative-pg|cloudnative-pg-operator|barman-cloud)";
            return MetricScope::default()
                .label_matches("deployment", names.to_owned())
                .instance(&[("deployment", "barman-cloud")]);
        }
        MetricScope::default()
            .label_eq("namespace", self.context.blueprint.operator_namespace())
            .label_matches("deployment", ".*(cnpg|cloudnative-pg|barman-cloud).*".to_owned())
            .instance(&[("deployment", "barman-cloud")])
    }

    fn alert(&self, name: &'static str, severity: Severity, expr: String) -> AlertRule {
        self.adopt(AlertRule::new(name, severity, expr))
    }

    /// Makes an alert one about this cluster.
    fn adopt(&self, alert: AlertRule) -> AlertRule {
        alert.about(
            self.context.store_labels("postgres", &self.spec.name),
            &path!["postgres", &self.spec.name],
        )
    }

    pub(super) fn metric(&self, name: &str) -> String {
        self.scope.metric(name)
    }

    /// Whether a PodMonitor of the user's may scrape the instances too, so that every series exists twice.
    fn may_have_duplicates(&self) -> bool {
        self.context.blueprint.merged_cluster(self.spec).is_existing()
    }

    /// Leaves one series for each value of `labels`, so that they can be counted.
    fn distinct_by(&self, labels: &str, series: String) -> String {
        if self.may_have_duplicates() {
            format!("max by ({labels}) ({series})")
        } else {
            series
        }
    }

    /// A metric with one series for each instance.
    pub(super) fn per_instance(&self, name: &str) -> String {
        self.distinct_by("pod", self.metric(name))
    }

    /// A series for each member, with these values in turn; the last one for all further members.
    pub(super) fn member_series(&self, metric: &str, values: &[u64]) -> Vec<TestSeries> {
        let value = |at: usize| values.get(at).or(values.last()).copied().unwrap_or(0);
        (0..self.scope.instance_count())
            .map(|at| constant_series(self.scope.series(metric, at, &[]), value(at)))
            .collect()
    }

    /// The label `pod` of one member.
    fn pod_label(&self, at: usize) -> super::promql::MetricLabels {
        let mut labels = self.scope.labels_of(at);
        labels.retain(|label, _| label == "pod");
        labels
    }

    /// Limits an alert to the region that writes at the moment, which a promotion changes before the next render.
    fn in_writer_region(&self, mut alert: AlertRule) -> AlertRule {
        alert.expr = format!(
            "(\n  {}\n)\nand on ()\n{} == 0",
            alert.expr.replace('\n', "\n  "),
            self.metric(IN_RECOVERY)
        );
        let fired = alert
            .tests
            .iter()
            .find(|case| !case.fires.is_empty())
            .map(|case| case.series.clone());
        alert
            .tests
            .iter_mut()
            .for_each(|case| case.series.extend(self.member_series(IN_RECOVERY, &[0, 1])));
        alert.test_silent(
            "this region does not write",
            concat_series(fired.unwrap_or_default(), self.member_series(IN_RECOVERY, &[1])),
        )
    }
}
