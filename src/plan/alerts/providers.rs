//! Alerts on the metrics that providers publish for their stores.

use super::context::AlertContext;
use super::model::{AlertRule, TestSeries, constant_series};
use super::promql::{MetricScope, labels};
use super::provider_metrics;
use crate::blueprint::offer::{Gauge, MetricSource, ProviderMetric};
use crate::blueprint::raw::{Eviction, Scenario, Severity};
use crate::blueprint::units::{Bytes, Duration};
use crate::blueprint::vendor::{self, ManagedStore, StoreSpec};
use crate::plan::targets::{self, Item};

/// Providers publish once a minute, and several minutes late.
const WINDOW: &str = "10m";
const LAG: &str = "ProviderCopyLag";

/// One metric of one store.
struct MonitoredMetric<'a> {
    context: &'a AlertContext<'a>,
    store: &'a ManagedStore<'a>,
    metric: ProviderMetric,
    name: String,
    scope: MetricScope,
}

/// The stores of a region whose metrics an exporter brings.
pub(crate) fn monitored_stores<'a>(context: &AlertContext<'a>) -> impl Iterator<Item = ManagedStore<'a>> + use<'a> {
    let context = *context;
    vendor::managed_stores(&context.blueprint.spec).filter(move |store| {
        let source = store.vendor.offer().metric_source;
        store.in_region(context.region) && source.is_some_and(|source| scrape_obstacle(&context, source).is_none())
    })
}

/// The reason why a region's Prometheus lacks the metrics of a source, if it does.
fn scrape_obstacle(context: &AlertContext<'_>, source: MetricSource) -> Option<&'static str> {
    let exporters = &context.monitoring.exporters;
    match source {
        MetricSource::Stackdriver { .. } => exporters
            .stackdriver
            .is_none()
            .then_some("monitoring.exporters.stackdriver is not set"),
        MetricSource::CloudWatch { .. } if !context.region.has_aws_name() => {
            Some("neither the region nor its zones have their names at AWS")
        }
        MetricSource::CloudWatch { .. } => exporters
            .cloudwatch
            .is_none()
            .then_some("monitoring.exporters.cloudwatch is not set"),
    }
}

/// The alerts, and remarks on what is left out.
pub(crate) fn provider_alerts(context: &AlertContext<'_>) -> (Vec<AlertRule>, Vec<String>) {
    let mut alerts = Vec::new();
    let mut remarks = Vec::new();
    let region = context.region;
    for store in vendor::managed_stores(&context.blueprint.spec)
        .filter(|candidate| candidate.vendor.has_commands() && candidate.in_region(region))
    {
        let item = store.item_ref();
        let source = store.vendor.offer().metric_source;
        if let Some(why) = source.map_or(Some("hagen knows none of its metrics"), |candidate| {
            scrape_obstacle(context, candidate)
        }) {
            remarks.push(format!("{item}: no alerts, because {why}"));
            continue;
        }
        if let Some(metric) = store.vendor.offer().shard_lag_metric.filter(|_| store.is_replicated()) {
            remarks.push(format!(
                "{item}: no alert on the lag between regions; set a CloudWatch alarm on {metric} for each shard"
            ));
        }
        for metric in provider_metrics::store_metrics(&store, region) {
            let Some((name, scope)) = provider_metrics::prometheus_selector(&store, region, &metric) else {
                continue;
            };
            let watch = MonitoredMetric {
                context,
                store: &store,
                metric,
                name,
                scope,
            };
            match metric.gauge {
                Gauge::Cpu => alerts.extend([watch.missing_metrics_alert(), watch.cpu_alert()]),
                Gauge::Disk => alerts.push(watch.disk_alert()),
                Gauge::Memory => alerts.extend(watch.memory_alert()),
                Gauge::Lag => alerts.push(watch.lag_alert()),
                Gauge::Up => alerts.push(watch.down_alert()),
            }
        }
    }
    (alerts, remarks)
}

impl MonitoredMetric<'_> {
    fn alert(&self, name: &'static str, severity: Severity, expr: String) -> AlertRule {
        let about = self.context.store_labels(self.store.section(), self.store.name);
        AlertRule::new(name, severity, expr).about(about, &self.store.blueprint_path())
    }

    /// The newest value of the store's worst node.
    fn latest_query(&self, worst: &str) -> String {
        format!("{worst}(last_over_time({}[{WINDOW}]))", self.scope.metric(&self.name))
    }

    fn absent_query(&self) -> String {
        format!("absent_over_time({}[{WINDOW}])", self.scope.metric(&self.name))
    }

    fn test_series(&self, value: impl ToString) -> Vec<TestSeries> {
        vec![constant_series(self.scope.series(&self.name, 0, &[]), value)]
    }

    /// An alert on a share above so many percent.
    fn usage_alert(&self, name: &'static str, percent: u64) -> AlertRule {
        let value = |percent: u64| (percent * self.metric.unit) as f64 / 100.0;
        self.alert(
            name,
            Severity::Warning,
            format!("{} > {}", self.latest_query("max"), value(percent)),
        )
        .threshold_reason(format!("{} is above {percent}%", self.metric.name))
        .test_fires("it is above", self.test_series(value(percent + 5)), labels(&[]))
        .test_silent("it is below", self.test_series(value(percent - 5)))
    }

    fn missing_metrics_alert(&self) -> AlertRule {
        let item = self.store.item_ref();
        let id = self.store.id_in(self.context.region);
        // AWS has no metric that says "down", so this is the only sign that the store which takes the writes is gone.
        let pages = self.store.vendor.is_aws() && self.store.writes_in(self.context.region);
        self.alert(
            "ProviderStoreSilent",
            if pages { Severity::Critical } else { Severity::Warning },
            self.absent_query(),
        )
        .for_minutes(5)
        .annotations(
            format!("The provider publishes no metrics of {item}"),
            format!(
                "The store is down or gone, its identifier is not {id}, or the exporter fails. Its other alerts \
                 cannot fire."
            ),
        )
        .threshold_reason(format!("no value of {} for {WINDOW}", self.metric.name))
        .fires_without_series(labels(&[]))
        .test_silent("it reports", self.test_series(0))
    }

    fn down_alert(&self) -> AlertRule {
        self.alert(
            "ProviderStoreDown",
            Severity::Critical,
            format!("{} == 0", self.latest_query("max")),
        )
        .for_minutes(3)
        .annotations(
            format!("{} is down", self.store.item_ref()),
            "The provider's failover should have ended by now.",
        )
        .threshold_reason("the provider reports the server as down for longer than a failover takes (F-MS-143)")
        .test_fires("it is down", self.test_series(0), labels(&[]))
        .test_silent("it is up", self.test_series(1))
    }

    fn cpu_alert(&self) -> AlertRule {
        let summary = format!("{} is short of CPU", self.store.item_ref());
        self.usage_alert("ProviderCpuHigh", 90)
            .for_minutes(15)
            .annotations(summary, "Requests wait, and copies may fall behind.")
    }

    /// A cache that evicts is meant to be full.
    fn memory_alert(&self) -> Option<AlertRule> {
        self.context
            .blueprint
            .redis(self.store.name)
            .filter(|redis| redis.eviction == Eviction::Noeviction)?;
        let summary = format!("{} is nearly full", self.store.item_ref());
        Some(
            self.usage_alert("ProviderMemoryHigh", 85)
                .for_minutes(5)
                .annotations(summary, "It evicts nothing, so writes fail at 100%."),
        )
    }

    fn disk_alert(&self) -> AlertRule {
        let alert = match self.store.engine {
            StoreSpec::Postgres(own) if self.store.vendor.offer().has_sized_volume => {
                // RDS grows a volume at 10%, if it may. Half of that shows that it did not.
                let least = own
                    .storage
                    .as_ref()
                    .map_or(Bytes::new(2 << 30), |storage| Bytes::new(storage.size.get() / 20));
                let why = if own.storage.is_some() {
                    "5% of storage.size"
                } else {
                    "2 GiB"
                };
                self.alert(
                    "ProviderDiskFilling",
                    Severity::Critical,
                    format!("{} < {}", self.latest_query("min"), least.get()),
                )
                .threshold_reason(format!("less than {why} is free"))
                .test_fires("little is free", self.test_series(least.get() / 2), labels(&[]))
                .test_silent("enough is free", self.test_series(least.get() * 2))
            }
            _ => self.usage_alert("ProviderDiskFilling", 90),
        };
        alert.for_minutes(5).annotations(
            format!("The volume of {} is nearly full", self.store.item_ref()),
            "PostgreSQL stops when it is full.",
        )
    }

    fn lag_alert(&self) -> AlertRule {
        let blueprint = self.context.blueprint;
        let item = self.store.item_ref();
        let rpo = Item::from_reference(blueprint, &item)
            .and_then(|found| targets::rpo(blueprint, &found, Some(Scenario::RegionLoss)));
        let half = rpo.map(|rpo| Duration::from_secs((rpo.value.secs() / 2).max(1)));
        let (derived, why) = match (half, self.store.vendor.offer().min_lag_threshold) {
            (_, Some((min, why))) if half.is_none_or(|half| half < min) => (min, why),
            (Some(half), _) => (half, "half of the RPO (R-PG-33)"),
            (None, _) => (Duration::from_secs(60), "no RPO is set"),
        };
        let above = self.context.time_threshold(LAG, derived);
        let limit = above.millis() * self.metric.unit / 1000;
        // RDS reports -1 while a replica does not replicate.
        let expr = format!(
            "{0} > {limit}\nor {0} < 0\nor {1}",
            self.latest_query("max"),
            self.absent_query()
        );
        self.alert(LAG, Severity::Critical, expr)
            .for_minutes(5)
            .time_based()
            .annotations(
                format!(
                    "The copy of {item} in {} is behind, or reports no lag",
                    self.context.region.name
                ),
                "If the primary region is lost now, the writes that this copy lacks are lost with it.",
            )
            .threshold_reason(format!("{above:#}: {}", self.context.threshold_reason(LAG, why)))
            .test_fires("it is behind", self.test_series(limit + 1), labels(&[]))
            .test_fires("it does not replicate", self.test_series(-1), labels(&[]))
            .fires_without_series(labels(&[]))
            .test_silent("it keeps up", self.test_series(0))
    }
}
