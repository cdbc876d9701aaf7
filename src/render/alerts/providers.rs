//! The configuration of cloudwatch_exporter: the metrics that the alerts of a region's stores read.

use serde::Serialize;

use crate::path;
use crate::plan::alerts::context::AlertContext;
use crate::plan::alerts::{buckets, provider_metrics, providers};
use crate::render::{ArtifactKind, File, Jobs};

#[derive(Serialize)]
struct CloudwatchConfig<'a> {
    region: &'a str,
    metrics: Vec<CloudwatchEntry>,
    replication: Vec<S3ReplicationMetric<'a>>,
}

/// A metric of S3's replication, with the source buckets to read it for.
#[derive(Serialize)]
struct S3ReplicationMetric<'a> {
    name: &'static str,
    statistic: &'static str,
    buckets: Vec<&'a str>,
}

#[derive(Serialize)]
struct CloudwatchEntry {
    namespace: &'static str,
    name: &'static str,
    statistic: &'static str,
    dimension: &'static str,
    patterns: Vec<String>,
}

/// `REGION/alerts/cloudwatch.yml`. The exporter would write a metric twice if two entries named it.
pub(super) fn render_config(context: &AlertContext<'_>, jobs: &mut Jobs<'_>) {
    let region = context.region;
    let mut metrics = Vec::<CloudwatchEntry>::new();
    let mut origins = vec![path!["monitoring", "exporters"]];
    for store in providers::monitored_stores(context) {
        let Some(source) = provider_metrics::cloudwatch_source(&store, region) else {
            continue;
        };
        origins.push(store.blueprint_path());
        for metric in provider_metrics::store_metrics(&store, region) {
            let namespace = source.namespace;
            let name = metric.name;
            let dimension = source.dimension;
            match metrics
                .iter_mut()
                .find(|item| (item.namespace, item.name, item.dimension) == (namespace, name, dimension))
            {
                Some(entry) => entry.patterns.push(source.pattern.clone()),
                None => {
                    let patterns = vec![source.pattern.clone()];
                    metrics.push(CloudwatchEntry {
                        namespace,
                        name,
                        statistic: metric.statistic,
                        dimension,
                        patterns,
                    });
                }
            }
        }
    }
    let mut replication = Vec::new();
    for metric in buckets::S3Metric::ALL {
        let (name, statistic) = metric.cloudwatch_name();
        let watched = metric.monitored_buckets(context);
        if !watched.is_empty() {
            replication.push(S3ReplicationMetric {
                name,
                statistic,
                buckets: watched.iter().map(|item| item.name).collect(),
            });
            origins.extend(watched.into_iter().map(|bucket| bucket.origin));
        }
    }
    if !metrics.is_empty() || !replication.is_empty() {
        let path = format!("{}/alerts/cloudwatch.yml", region.name);
        let template = "alerts/cloudwatch.yaml.tera";
        let file = File {
            path,
            kind: ArtifactKind::CloudwatchExporter,
            region: Some(region),
            template,
            origins,
        };
        jobs.push(
            file,
            &CloudwatchConfig {
                region: region.aws_region(),
                metrics,
                replication,
            },
        );
    }
}
