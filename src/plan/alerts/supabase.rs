//! Alerts from the metrics of a Supabase project (F-MS-163), and from probes of its edge functions.

use super::context::AlertContext;
use super::model::{AlertRule, constant_series};
use super::promql::{MetricLabels, MetricScope, labels};
use crate::blueprint::Service;
use crate::blueprint::raw::{Severity, Supabase};
use crate::path;
use crate::plan::alert_timing;

/// The scrape job of the project's metrics.
pub(crate) const JOB: &str = "supabase";
/// The scrape job that probes the edge functions.
pub(crate) const JOB_FUNCTIONS: &str = "probe-functions";

/// The project, for the one Prometheus that watches it.
pub(crate) fn monitored_project<'a>(context: &AlertContext<'a>) -> Option<&'a Supabase> {
    context
        .blueprint
        .spec
        .platform
        .supabase
        .as_ref()
        .filter(|_| context.region.is_primary())
}

/// The edge functions that name a path to probe, each with that URL.
pub(crate) fn probed_functions<'a>(context: &AlertContext<'a>) -> Vec<(&'a Service, String)> {
    let Some(project) = monitored_project(context).filter(|_| context.monitoring.exporters.blackbox.is_some()) else {
        return Vec::new();
    };
    let url = |function: &Service| {
        let path = function.spec.probes.readiness.as_ref()?.http.as_ref()?;
        Some(format!(
            "{}{}",
            project.function_url(&function.name),
            path.as_str().trim_end_matches('/')
        ))
    };
    context
        .blueprint
        .edge_functions()
        .filter_map(|function| Some((function, url(function)?)))
        .collect()
}

/// The alerts, and remarks on what is left out.
pub(crate) fn supabase_alerts(context: &AlertContext<'_>) -> (Vec<AlertRule>, Vec<String>) {
    let blueprint = context.blueprint;
    let mut remarks = Vec::new();
    if context.region.is_primary() && blueprint.on_vercel().is_some() {
        remarks.push(
            "Vercel offers Prometheus no metrics, so only the probe of the public host watches it; set an alert on \
             errors in Vercel's dashboard"
                .to_owned(),
        );
    }
    let Some(project) = monitored_project(context) else {
        return (Vec::new(), remarks);
    };
    let scope = MetricScope::default()
        .label_eq("job", JOB)
        .label_eq("project", &project.project)
        .instance(&[]);
    let about = |alert: AlertRule| alert.about(labels(&[("component", "supabase")]), &path!["platform", "supabase"]);
    let mut alerts: Vec<AlertRule> = [down_alert(&scope), connections_alert(&scope), disk_alert(&scope)]
        .map(about)
        .into();
    let probed = probed_functions(context);
    if probed.len() < blueprint.edge_functions().count() {
        remarks.push(
            "an edge function is probed only with `probes.readiness.http` and monitoring.exporters.blackbox".to_owned(),
        );
    }
    alerts.extend(
        probed
            .first()
            .map(|(function, _)| about(function_down(project, function))),
    );
    remarks.push(
        "the age of Supabase's own backups is in no metric; runbooks/supabase-restore.md shows how to list them"
            .to_owned(),
    );
    (alerts, remarks)
}

fn down_alert(scope: &MetricScope) -> AlertRule {
    let up = scope.metric("up");
    let runs = scope.metric("pg_up");
    let series = |metric, value: u8| constant_series(scope.series(metric, 0, &[]), value);
    let with = |value| vec![series("up", 1), series("pg_up", value)];
    AlertRule::new(
        alert_timing::SUPABASE_DOWN.name,
        Severity::Critical,
        format!("min({runs}) == 0\nor\nmin({up}) == 0\nor\nabsent({up})"),
    )
    .hold(alert_timing::SUPABASE_DOWN.hold)
    .annotations(
        "The Supabase project does not answer",
        "PostgreSQL is down, or the metrics cannot be read. A restore, an outage at Supabase and a revoked key all \
         look like this.",
    )
    .threshold_reason("three scrapes in a row, a minute apart")
    .test_fires("PostgreSQL is down", with(0), MetricLabels::new())
    .test_fires("the scrape fails", vec![series("up", 0)], MetricLabels::new())
    .test_silent("it runs", with(1))
    .fires_without_series(scope.equality_labels())
}

fn connections_alert(scope: &MetricScope) -> AlertRule {
    const USED: &str = "pg_stat_database_num_backends";
    const ALLOWED: &str = "max_connections_connection_count";
    let with = |used: u8| {
        vec![
            constant_series(scope.series(USED, 0, &[]), used),
            constant_series(scope.series(ALLOWED, 0, &[]), 60),
        ]
    };
    let expr = format!("sum({}) / max({}) > 0.8", scope.metric(USED), scope.metric(ALLOWED));
    AlertRule::new("SupabaseConnectionsHigh", Severity::Warning, expr)
        .for_minutes(5)
        .annotations(
            "The Supabase database is running out of connections",
            "It will soon refuse clients (X-PG-6).",
        )
        .threshold_reason("80 % of max_connections (X-PG-6)")
        .test_fires("50 of 60", with(50), MetricLabels::new())
        .test_silent("9 of 60", with(9))
}

fn disk_alert(scope: &MetricScope) -> AlertRule {
    const FREE: &str = "node_filesystem_avail_bytes";
    const SIZE: &str = "node_filesystem_size_bytes";
    let of_data = |metric| scope.select(metric, &["mountpoint=\"/data\""]);
    let with = |mountpoint, free: u8| {
        let series = |metric| scope.series(metric, 0, &[("mountpoint", mountpoint)]);
        vec![constant_series(series(FREE), free), constant_series(series(SIZE), 100)]
    };
    AlertRule::new(
        "SupabaseDiskFull",
        Severity::Critical,
        format!("min({} / {}) < 0.08", of_data(FREE), of_data(SIZE)),
    )
    .for_minutes(5)
    .annotations(
        "The disk of the Supabase database is nearly full",
        "Supabase has not enlarged it. At 95 % it makes the database read-only (F-MS-164).",
    )
    .threshold_reason("92 % used: past the 90 % at which Supabase enlarges a disk (F-MS-164)")
    .test_fires("7 % are free", with("/data", 7), MetricLabels::new())
    .test_silent("12 % are free", with("/data", 12))
    .test_silent("another disk is full", with("/", 1))
}

/// One rule for all functions. A dead blackbox_exporter leaves `up` at 0.
fn function_down(project: &Supabase, example: &Service) -> AlertRule {
    let service = [("service", example.name.as_str())];
    let scope = MetricScope::default()
        .label_eq("job", JOB_FUNCTIONS)
        .label_eq("project", &project.project)
        .instance(&service);
    let with = |metric, value: u8| vec![constant_series(scope.series(metric, 0, &[]), value)];
    let fails = |metric| format!("max by (service) ({}) == 0", scope.metric(metric));
    AlertRule::new(
        "EdgeFunctionDown",
        Severity::Critical,
        format!("{}\nor\n{}", fails("probe_success"), fails("up")),
    )
    .for_minutes(2)
    .annotations(
        "The edge function {{ $labels.service }} does not answer",
        "It is missing or fails, Supabase is down, or blackbox_exporter is. The probe has no token, so it counts \
         401 as an answer.",
    )
    .threshold_reason("every probe failed for two minutes")
    .test_fires("no answer", with("probe_success", 0), labels(&service))
    .test_fires("the exporter is down", with("up", 0), labels(&service))
    .test_silent("it answers", with("probe_success", 1))
}
