//! Alerts on the replication of buckets in S3, from CloudWatch's metrics (F-MS-173).

use super::context::Context;
use super::model::{Alert, constant};
use super::promql::{Labels, Scope, labels};
use crate::blueprint::raw::Severity;
use crate::blueprint::storage::{ReplicatedBucket, Replicator, replicated_buckets};
use crate::blueprint::units::Duration;

pub(crate) const LAG: &str = "BucketReplicationLag";
pub(crate) const FAILED: &str = "BucketReplicationFailed";
/// The only replication time that S3 sells (F-MS-11).
const ALLOWED_LAG: Duration = Duration::from_secs(15 * 60);

/// A replication metric of S3.
#[derive(Clone, Copy)]
pub(crate) enum Metric {
    Latency,
    Failures,
}

impl Metric {
    pub(crate) const ALL: [Self; 2] = [Self::Latency, Self::Failures];

    /// The name and the statistic in CloudWatch.
    pub(crate) const fn source(self) -> (&'static str, &'static str) {
        match self {
            Self::Latency => ("ReplicationLatency", "Maximum"),
            Self::Failures => ("OperationsFailedReplication", "Sum"),
        }
    }

    /// The buckets for which the exporter of this region can read the metric.
    pub(crate) fn buckets<'a>(self, context: &Context<'a>) -> Vec<ReplicatedBucket<'a>> {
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
        replicated_buckets(&context.blueprint.spec).filter(is_published).collect()
    }
}

/// Neither alert fires on a missing series, because a bucket without writes may publish none.
pub(super) fn alerts(context: &Context<'_>) -> Vec<Alert> {
    let mut alerts = Vec::new();
    for metric in Metric::ALL {
        for bucket in metric.buckets(context) {
            let scope = Scope::default().is("source_bucket", bucket.name).instance(&[]);
            let item = bucket.origin.to_string();
            let alert = match metric {
                Metric::Latency => lag(context, &scope, &item),
                Metric::Failures => failures(&scope, &item),
            };
            alerts.push(alert.about(labels(&[("component", "bucket"), ("copy", &item)]), &bucket.origin));
        }
    }
    alerts
}

fn lag(context: &Context<'_>, scope: &Scope, item: &str) -> Alert {
    const METRIC: &str = "aws_s3_replication_latency_maximum";
    let limit = context.above(LAG, ALLOWED_LAG);
    let behind = |seconds| vec![constant(scope.series(METRIC, 0, &[]), seconds)];
    let expr = format!("max(last_over_time({}[10m])) > {}", scope.metric(METRIC), limit.secs());
    Alert::new(LAG, Severity::Critical, expr)
        .minutes(5)
        .timed()
        .says(
            format!("The replica of {item} is behind"),
            "If the bucket's region is lost now, the objects that the replica lacks are lost with it.",
        )
        .because(format!("{limit}: {}", context.why(LAG, "the time of S3 Replication Time Control (F-MS-11)")))
        .fires("it is behind", behind(limit.secs() + 1), Labels::new())
        .silent("it keeps up", behind(0))
        .silent("nothing is written", Vec::new())
}

fn failures(scope: &Scope, item: &str) -> Alert {
    const METRIC: &str = "aws_s3_operations_failed_replication_sum";
    let name = scope.series(METRIC, 0, &[]);
    Alert::new(FAILED, Severity::Critical, format!("max(max_over_time({}[1h])) > 0", scope.metric(METRIC)))
        .minutes(1)
        .says(
            format!("S3 failed to replicate objects of {item}"),
            "S3 does not try them again, so the replica still lacks them after this alert has resolved.",
        )
        .because("any failure within an hour (F-MS-173)")
        .fires("objects fail", vec![constant(name.clone(), 1)], Labels::new())
        .silent("none fails", vec![constant(name, 0)])
}
