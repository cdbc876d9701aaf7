//! Alerts on the blueprint's scheduled jobs. They run only in the primary region.

use super::context::AlertContext;
use super::model::{AlertRule, constant_series, counter_series};
use super::promql::labels;
use super::time::longest_gap;
use crate::blueprint::Service;
use crate::blueprint::cron::to_numeric;
use crate::blueprint::raw::{Cron, JobSchedule, Severity};
use crate::blueprint::units::Duration;
use crate::path;

const NAME: &str = "JobOverdue";
const SUCCEEDED: &str = "kube_cronjob_status_last_successful_time";
const CREATED: &str = "kube_cronjob_created";

pub(crate) fn job_alerts(context: &AlertContext<'_>) -> Vec<AlertRule> {
    let jobs = context
        .blueprint
        .jobs
        .iter()
        .filter(|job| context.region.is_primary() && !job.is_suspended(context.region));
    jobs.filter_map(|job| Some(overdue_alert(context, job, job.spec.schedule.as_ref()?)))
        .collect()
}

fn is_hourly(schedule: &Cron) -> bool {
    longest_gap(schedule).secs() <= 3600
}

fn overdue_alert(context: &AlertContext<'_>, job: &Service, schedule: &JobSchedule) -> AlertRule {
    let schedule = Cron::new(to_numeric(schedule.as_str()).unwrap_or_default());
    let zone = job
        .pod_fields(Some(context.region))
        .and_then(|fields| fields.spec.field("timeZone").as_str());
    // The day on which daylight saving time ends has 25 hours.
    let shift = if zone.is_some_and(|zone| !zone.ends_with("UTC")) && !is_hourly(&schedule) {
        3600
    } else {
        0
    };
    let gap = Duration::from_secs(longest_gap(&schedule).secs() + shift);
    let deadline = job.job_deadline();
    let limit = context.time_threshold(NAME, Duration::from_secs(gap.secs() + deadline.secs()));
    let scope = context.namespace_scope().label_eq("cronjob", &job.name);
    let newest = |metric| format!("max by (namespace, cronjob) ({})", scope.metric(metric));
    // A job that has never succeeded has no such series, so its age counts.
    let expr = format!(
        "time() - (\n  {}\n  or\n  {}\n) > {}\nor absent({})",
        newest(SUCCEEDED),
        newest(CREATED),
        limit.secs(),
        scope.metric(CREATED)
    );
    let series = |metric| scope.series(metric, 0, &[("cronjob", &job.name)]);
    let long_ago = |metric| constant_series(series(metric), format!("-{}", limit.secs() + 1));
    let why = format!("{gap:#} between two runs + the deadline of {deadline:#}");
    AlertRule::new(NAME, Severity::Warning, expr)
        .for_minutes(5)
        .time_based()
        .about(
            labels(&[("component", "job"), ("service", &job.name)]),
            &path!["services", &job.name, "schedule"],
        )
        .annotations(
            format!("The job {} has not succeeded for {limit:#}", job.name),
            "Its runs fail, exceed their deadline or do not start, or the CronJob is gone. After a failover, it fires \
             until the first run in this region.",
        )
        .threshold_reason(context.threshold_reason(NAME, why))
        .test_fires(
            "its last success is too old",
            vec![long_ago(CREATED), long_ago(SUCCEEDED)],
            scope.equality_labels(),
        )
        .test_fires(
            "it has never succeeded",
            vec![long_ago(CREATED)],
            scope.equality_labels(),
        )
        .fires_without_series(scope.equality_labels())
        .test_silent(
            "it has just succeeded",
            vec![long_ago(CREATED), counter_series(series(SUCCEEDED), 60)],
        )
}
