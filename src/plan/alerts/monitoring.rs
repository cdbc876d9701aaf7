//! Monitoring itself: targets, rules, Alertmanager, receivers, configuration, the Pushgateway.

use super::backup::has_pushgateway;
use super::context::AlertContext;
use super::model::{AlertRule, LEAD, TestSeries, Values, constant_series};
use super::promql::{MetricLabels, MetricScope, format_series, labels};
use super::time::GROUP_INTERVAL;
use crate::blueprint::names;
use crate::blueprint::raw::Severity;
use crate::blueprint::units::Duration;
use crate::path;
use crate::plan::calls::kubernetes_services;

/// The alerts about monitoring itself in a region.
pub(crate) fn monitoring_alerts(context: &AlertContext<'_>) -> Vec<AlertRule> {
    let mut alerts = vec![
        rule_failure_alert(context),
        alertmanager_missing_alert(),
        notification_alert(context),
        receiver_alert(context),
        reload_alert(),
        alertmanager_metrics_alert(),
    ];
    if context.uses_kubernetes() {
        alerts.push(target_down_alert(&context.namespace_scope(), has_scraped_pods(context)));
    }
    let hosts = MetricScope::default()
        .label_eq(names::REGION_LABEL, &context.region.name)
        .instance(&[("job", "postgres"), ("instance", "a")]);
    let on_hosts = context
        .blueprint
        .postgres
        .iter()
        .any(|p| !p.on_kubernetes() && p.member_count(context.region) > 0)
        || context
            .blueprint
            .redis
            .iter()
            .any(|r| r.is_self_hosted() && !r.on_kubernetes() && r.in_region(context.region));
    if on_hosts && !context.uses_kubernetes() {
        alerts.push(target_down_alert(&hosts, true));
    }
    if has_pushgateway(context) {
        alerts.push(pushgateway_alert());
    }
    let about = labels(&[("component", "monitoring")]);
    alerts
        .into_iter()
        .map(|alert| alert.about(about.clone(), &path!["monitoring"]))
        .collect()
}

fn single_series(name: &str, labels: &MetricLabels, value: u64) -> Vec<TestSeries> {
    vec![constant_series(format_series(name, labels), value)]
}

/// A counter of failed attempts at something that is tried again.
struct RetriedFailures {
    alert: &'static str,
    counter: &'static str,
    /// The labels of the counter in the tests.
    labels: MetricLabels,
    /// The longest time between two attempts.
    pause: Duration,
}

impl RetriedFailures {
    /// Failures that end within so many minutes page nobody.
    const TOLERATED_MINUTES: u64 = 2;

    /// A page for failures that go on. `condition` gets the window, and its result has the labels `fires`.
    fn page(&self, context: &AlertContext<'_>, fires: MetricLabels, condition: impl Fn(&str) -> String) -> AlertRule {
        // The window always holds the scrapes before and after an attempt, even if one scrape is missed.
        let window = (self.pause.secs() + 3 * context.monitoring.interval.secs())
            .div_ceil(60)
            .max(2);
        // One failure keeps the condition true for a whole window, so the hold must outlast it.
        let hold = Duration::from_secs((window + Self::TOLERATED_MINUTES).max(5) * 60);
        let with = |values: Values| {
            let name = format_series(self.counter, &self.labels);
            vec![TestSeries { name, values }]
        };
        let alert = AlertRule::new(self.alert, Severity::Critical, condition(&format!("{window}m")))
            .hold(hold)
            .threshold_reason(format!("failures go on for more than {} min", Self::TOLERATED_MINUTES))
            .test_fires("each attempt fails", with(Values::Grows("1".to_owned())), fires)
            .test_silent("none fails", with(Values::Constant("0".to_owned())));
        // A shorter `for` in the blueprint gives up that tolerance.
        if context.hold_time(self.alert, hold).millis() < hold.millis() {
            return alert;
        }

        // The first failure is at the start of the hold time, and the last one the tolerated time later.
        let burst = Values::Burst(LEAD.minutes(), Self::TOLERATED_MINUTES + 1);
        alert.test_silent("the failures end soon", with(burst))
    }
}

fn rule_failure_alert(context: &AlertContext<'_>) -> AlertRule {
    let failures = RetriedFailures {
        alert: "RuleEvaluationFailing",
        counter: "prometheus_rule_evaluation_failures_total",
        labels: labels(&[("rule_group", "a;b")]),
        // The groups of other systems are counted too, and Prometheus evaluates them once a minute by default.
        pause: Duration::from_secs(context.monitoring.interval.secs().max(60)),
    };
    let condition = |window: &str| format!("sum by (rule_group) (increase({}[{window}])) > 0", failures.counter);
    failures.page(context, failures.labels.clone(), condition).annotations(
        "A group of rules cannot be evaluated",
        "A rule of {{ $labels.rule_group }} fails, so its alert cannot fire. The usual cause is a join that matches \
         two series.",
    )
}

fn alertmanager_missing_alert() -> AlertRule {
    let metric = "prometheus_notifications_alertmanagers_discovered";
    AlertRule::new(
        "AlertmanagerMissing",
        Severity::Critical,
        format!("max({metric}) < 1\nor\nabsent({metric})"),
    )
    .for_minutes(2)
    .annotations(
        "Prometheus has no Alertmanager, or is not scraped itself",
        "The alerts of this region are not delivered. Only the dead-man's switch reports this externally.",
    )
    .threshold_reason("at least one")
    .test_fires(
        "none is known",
        single_series(metric, &MetricLabels::new(), 0),
        MetricLabels::new(),
    )
    .test_silent("one is known", single_series(metric, &MetricLabels::new(), 1))
    .fires_without_series(MetricLabels::new())
}

fn notification_alert(context: &AlertContext<'_>) -> AlertRule {
    let failures = RetriedFailures {
        alert: "NotificationsFailing",
        counter: "prometheus_notifications_errors_total",
        labels: labels(&[("alertmanager", "http://a:9093/api/v2/alerts")]),
        // Prometheus sends a firing alert again at the first evaluation after a minute, and Watchdog always fires.
        pause: Duration::from_secs(60 + context.monitoring.interval.secs()),
    };
    let condition = |window: &str| {
        format!(
            "sum(rate({}[{window}])) > 0\nor\nsum(rate(prometheus_notifications_dropped_total[{window}])) > 0",
            failures.counter
        )
    };
    failures.page(context, MetricLabels::new(), condition).annotations(
        "Alerts do not reach an Alertmanager",
        "Prometheus cannot deliver to at least one of its Alertmanagers, or drops alerts.",
    )
}

fn receiver_alert(context: &AlertContext<'_>) -> AlertRule {
    let failures = RetriedFailures {
        alert: "ReceiverFailing",
        counter: "alertmanager_notification_requests_failed_total",
        labels: labels(&[("integration", "pagerduty")]),
        // A request that the receiver refuses, as with a wrong key, is repeated only with the group's next turn.
        pause: GROUP_INTERVAL,
    };
    let condition = |window: &str| format!("sum by (integration) (rate({}[{window}])) > 0", failures.counter);
    failures.page(context, failures.labels.clone(), condition).annotations(
        "Alertmanager cannot reach a receiver",
        "Notifications through {{ $labels.integration }} fail and do not reach their recipients.",
    )
}

fn alertmanager_metrics_alert() -> AlertRule {
    let metric = "alertmanager_notification_requests_total";
    let series_labels = labels(&[("integration", "pagerduty")]);
    AlertRule::new(
        "AlertmanagerMetricsAbsent",
        Severity::Warning,
        format!("absent({metric})"),
    )
    .for_minutes(10)
    .annotations(
        "Alertmanager is not scraped",
        "ReceiverFailing cannot fire, so failed notifications go unnoticed.",
    )
    .threshold_reason("the metric is absent (R-AL-21)")
    .fires_without_series(MetricLabels::new())
    .test_silent("it is scraped", single_series(metric, &series_labels, 1))
}

fn reload_alert() -> AlertRule {
    let prometheus = "prometheus_config_last_reload_successful";
    let alertmanager = "alertmanager_config_last_reload_successful";
    let series_labels = labels(&[("instance", "a")]);
    AlertRule::new(
        "ConfigurationReloadFailing",
        Severity::Warning,
        format!("{prometheus} == 0\nor\n{alertmanager} == 0"),
    )
    .for_minutes(5)
    .annotations(
        "Prometheus or Alertmanager cannot reload its configuration",
        "{{ $labels.instance }} still uses its last valid configuration. New rules and receivers are not active.",
    )
    .threshold_reason("the last reload succeeded")
    .test_fires(
        "refused",
        single_series(prometheus, &series_labels, 0),
        series_labels.clone(),
    )
    .test_silent("accepted", single_series(prometheus, &series_labels, 1))
}

/// A cold standby region runs no pod that has metrics.
fn has_scraped_pods(context: &AlertContext<'_>) -> bool {
    let AlertContext { blueprint, region, .. } = *context;
    kubernetes_services(blueprint).any(|service| service.replicas(region).0 > 0 && service.scraped_port().is_some())
        || blueprint.postgres_on_kubernetes_in(region).next().is_some()
        || blueprint
            .redis
            .iter()
            .any(|store| store.on_kubernetes() && store.in_region(region))
}

fn target_down_alert(scope: &MetricScope, expects_targets: bool) -> AlertRule {
    let up = scope.metric("up");
    let series = |value: u64| {
        vec![constant_series(
            scope.series("up", 0, &[("job", "a"), ("instance", "a")]),
            value,
        )]
    };
    let mut fires = scope.labels_of(0);
    fires.extend(labels(&[("job", "a"), ("instance", "a")]));
    fires.retain(|label, _| label == "job" || label == "instance");
    let or_absent = if expects_targets {
        format!("\nor\nabsent({up})")
    } else {
        String::new()
    };
    let alert = AlertRule::new(
        "TargetDown",
        Severity::Warning,
        format!("max by (job, instance) ({up}) == 0{or_absent}"),
    )
    .for_minutes(5)
    .annotations(
        "A target cannot be scraped",
        "{{ $labels.job }} {{ $labels.instance }} does not answer, or no target of this system is scraped. Its \
         metrics are missing (R-AL-01, R-AL-02).",
    )
    .threshold_reason("a restart takes less than five minutes")
    .test_fires("it does not answer", series(0), fires)
    .test_silent("it answers", series(1));
    if !expects_targets {
        return alert;
    }
    alert.fires_without_series(
        scope
            .equality_labels()
            .into_iter()
            .filter(|(label, _)| label != names::REGION_LABEL)
            .collect(),
    )
}

fn pushgateway_alert() -> AlertRule {
    let metric = "pushgateway_build_info";
    AlertRule::new("PushgatewayAbsent", Severity::Warning, format!("absent({metric})"))
        .for_minutes(10)
        .annotations(
            "The Pushgateway is missing",
            "Backup, snapshot and restore jobs cannot push their results, so their alerts will fire.",
        )
        .threshold_reason("the metric is absent (R-AL-21)")
        .fires_without_series(MetricLabels::new())
        .test_silent(
            "it is scraped",
            single_series(metric, &labels(&[("version", "1.5.1")]), 1),
        )
}
