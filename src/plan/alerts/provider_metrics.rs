//! The metrics that providers publish for their stores, and the names that the exporters give them (F-MS-149).

use super::promql::{MetricScope, escape_regex};
use crate::blueprint::Region;
use crate::blueprint::offer::{Gauge, MetricSource, ProviderMetric};
use crate::blueprint::vendor::ManagedStore;

/// The location of a store's metrics in CloudWatch.
pub(crate) struct CloudwatchSource {
    pub namespace: &'static str,
    pub dimension: &'static str,
    /// The dimension's values, as a regular expression.
    pub pattern: String,
    /// One such value.
    example: String,
}

/// The metrics that a store has in a region. Only a copy has a lag.
pub(crate) fn store_metrics(store: &ManagedStore<'_>, region: &Region) -> Vec<ProviderMetric> {
    let is_copy = store.has_native_replication() && !region.is_primary();
    store
        .vendor
        .offer()
        .metrics
        .iter()
        .copied()
        .filter(|metric| metric.gauge != Gauge::Lag || is_copy)
        .collect()
}

/// Returns `None` for a store outside AWS.
pub(crate) fn cloudwatch_source(store: &ManagedStore<'_>, region: &Region) -> Option<CloudwatchSource> {
    let id = store.id_in(region);
    let MetricSource::CloudWatch {
        namespace,
        dimension,
        per_node,
    } = store.vendor.offer().metric_source?
    else {
        return None;
    };
    // In cluster mode, a node's name holds the shard's number.
    let (pattern, example) = if per_node {
        (
            format!("{}(-[0-9]{{4}})?-[0-9]{{3}}", escape_regex(&id)),
            format!("{id}-001"),
        )
    } else {
        (escape_regex(&id), id)
    };
    Some(CloudwatchSource {
        namespace,
        dimension,
        pattern,
        example,
    })
}

/// A name as cloudwatch_exporter writes it. It splits only where a capital follows a small letter or a digit.
fn snake_case(name: &str) -> String {
    let mut out = String::new();
    for (letter, before) in name.chars().zip(std::iter::once('_').chain(name.chars())) {
        if letter.is_ascii_uppercase() && (before.is_ascii_lowercase() || before.is_ascii_digit()) {
            out.push('_');
        }
        out.push(letter.to_ascii_lowercase());
    }
    out
}

/// The name of a metric in Prometheus, and the series that belong to a store.
pub(crate) fn prometheus_selector(
    store: &ManagedStore<'_>,
    region: &Region,
    metric: &ProviderMetric,
) -> Option<(String, MetricScope)> {
    Some(match store.vendor.offer().metric_source? {
        MetricSource::Stackdriver { prefix, label } => {
            let id = store.id_in(region);
            let name = metric.name.replace('/', "_");
            let scope = MetricScope::default().label_matches(label, format!(".+:{}", escape_regex(&id)));
            (
                format!("{prefix}_{name}"),
                scope.instance(&[(label, &format!("project:{id}"))]),
            )
        }
        MetricSource::CloudWatch { .. } => {
            let source = cloudwatch_source(store, region)?;
            let namespace = source.namespace.to_lowercase().replace('/', "_");
            let label = snake_case(source.dimension);
            let name = format!(
                "{namespace}_{}_{}",
                snake_case(metric.name),
                snake_case(metric.statistic)
            );
            (
                name,
                MetricScope::default()
                    .label_matches(&label, source.pattern)
                    .instance(&[(&label, &source.example)]),
            )
        }
    })
}
