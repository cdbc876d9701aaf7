//! Alerts on the replication of buckets in S3, from CloudWatch's metrics (F-MS-173).

use super::context::AlertContext;
use super::model::{AlertRule, constant_series};
use super::promql::{MetricLabels, MetricScope, labels};
use crate::blueprint::raw::Severity;
use crate::blueprint::storage::{ReplicatedBucket, Replicator, replicated_buckets};
use crate::blueprint::units::Duration;

pub(crate) const LAG: &str = "BucketReplicationLag";
pub(crate) const FAILED: &str = "BucketReplicationFailed";
/// The only replication time that S3 sells (F-MS-11).
const ALLOWED_LAG: Duration = Duration::from_secs(15 * 60);

/// A replication metric of S3.
#[derive(Clone, Copy)]
pub(crate) enum S3Metric {
    Latency,
    Failures,
}

impl S3Metric {
    pub(crate) const ALL: [Self; 2] = [Self::Latency, Self::Failures];

    /// The name and the statistic in CloudWatch.
    pub(crate) const fn cloudwatch_name(self) -> (&'static str, &'static str) {
        match self {
            Self::Latency => ("ReplicationLatency", "Maximum"),
            Self::Failures => ("OperationsFailedReplication", "Sum"),
        }
    }

    /// The buckets for which the exporter of this region can read the metric.
    pub(crate) fn monitored_buckets<'a>(self, context: &AlertContext<'a>) -> Vec<ReplicatedBucket<'a>> {
        if context.monitoring.exporters.cloudwatch.is_none() || !context.region.has_aws_name() {
            return Vec::new();
        }
        let is_published = |bucket: &ReplicatedBucket<'_>| {
            let region = match self {
                Self::Latency => bucket.replica_region,
                Self::Failures => bucket.region,
            };
            bucket.replicator == Replicator::S3 && region.is_some_and(|name| context.region.is_called(name))
        };
        replicated_buckets(&context.blueprint.spec)
            .filter(is_published)
            .collect()
    }
}

/// Neither alert fires on a missing series, because a bucket without writes may publish none.
pub(super) fn bucket_alerts(context: &AlertContext<'_>) -> Vec<AlertRule> {
    let mut alerts = Vec::new();
    for metric in S3Metric::ALL {
        for bucket in metric.monitored_buckets(context) {
            let scope = MetricScope::default()
                .label_eq("source_bucket", bucket.name)
                .instance(&[]);
            let item = bucket.origin.to_string();
            let alert = match metric {
                S3Metric::Latency => lag_alert(context, &scope, &item),
                S3Metric::Failures => failure_alert(&scope, &item),
            };
            alerts.push(alert.about(labels(&[("component", "bucket"), ("copy", &item)]), &bucket.origin));
        }
    }
    alerts
}

fn lag_alert(context: &AlertContext<'_>, scope: &MetricScope, item: &str) -> AlertRule {
    const METRIC: &str = "aws_s3_replication_latency_maximum";
    let limit = context.time_threshold(LAG, ALLOWED_LAG);
    let behind = |seconds| vec![constant_series(scope.series(METRIC, 0, &[]), seconds)];
    let expr = format!("max(last_over_time({}[10m])) > {}", scope.metric(METRIC), limit.secs());
    AlertRule::new(LAG, Severity::Critical, expr)
        .for_minutes(5)
        .time_based()
        .annotations(
            format!("The replica of {item} is behind"),
            "If the bucket's region is lost now, the objects that the replica lacks are lost with it.",
        )
        .threshold_reason(format!(
            "{limit:#}: {}",
            context.threshold_reason(LAG, "the time of S3 Replication Time Control (F-MS-11)")
        ))
        .test_fires("it is behind", behind(limit.secs() + 1), MetricLabels::new())
        .test_silent("it keeps up", behind(0))
        .test_silent("nothing is written", Vec::new())
}

fn failure_alert(scope: &MetricScope, item: &str) -> AlertRule {
    const METRIC: &str = "aws_s3_operations_failed_replication_sum";
    let name = scope.series(METRIC, 0, &[]);
    AlertRule::new(
        FAILED,
        Severity::Critical,
        format!("max(max_over_time({}[1h])) > 0", scope.metric(METRIC)),
    )
    .for_minutes(1)
    .annotations(
        format!("S3 failed to replicate objects of {item}"),
        "S3 does not try them again, so the replica still lacks them after this alert has resolved.",
    )
    .threshold_reason("any failure within an hour (F-MS-173)")
    .test_fires(
        "objects fail",
        vec![constant_series(name.clone(), 1)],
        MetricLabels::new(),
    )
    .test_silent("none fails", vec![constant_series(name, 0)])
}
