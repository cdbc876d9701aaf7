//! The alerts of the global Prometheus, which scrapes the regional ones, and the dead-man's switch.

use std::collections::BTreeMap;

use super::context::AlertContext;
use super::model::{AlertRule, LEAD, TestSeries, Values, constant_series};
use super::probes::blackbox_probes;
use super::promql::{MetricLabels, MetricScope, labels};
use crate::blueprint::raw::{CrossRegionMode, Monitoring, Severity};
use crate::blueprint::units::Duration;
use crate::blueprint::{Blueprint, Postgres, Region, names};
use crate::path;
use crate::plan::alert_timing;

/// The name of the dead-man's switch.
pub(crate) const WATCHDOG: &str = "Watchdog";

/// Alerts on notification delivery. The region cannot send them itself, so the global Prometheus federates them.
const DELIVERY_ALERTS: [&str; 3] = ["AlertmanagerMissing", "NotificationsFailing", "ReceiverFailing"];

/// The regional alerts that the global Prometheus federates.
pub(crate) const FEDERATED_ALERTS: [&str; 4] = [WATCHDOG, DELIVERY_ALERTS[0], DELIVERY_ALERTS[1], DELIVERY_ALERTS[2]];

/// The regions whose Prometheus can be read, in their order.
pub(crate) fn federated_regions<'a>(blueprint: &'a Blueprint, monitoring: &Monitoring) -> Vec<(&'a Region, String)> {
    let address = |region: &'a Region| {
        monitoring
            .prometheus
            .endpoints
            .get(&region.name)
            .map(|a| (region, a.clone()))
    };
    blueprint.regions.iter().filter_map(address).collect()
}

/// The given-up regions whose Prometheus could be read, each with its address. An old primary may start there again.
pub(crate) fn watched_stopped_regions(blueprint: &Blueprint) -> impl Iterator<Item = (&str, &str)> {
    blueprint.stopped.iter().filter_map(|region| {
        let address = region
            .former
            .spec
            .prometheus()?
            .prometheus
            .endpoints
            .get(&region.name)?;
        Some((region.name.as_str(), address.as_str()))
    })
}

/// The regions over which the writers of a cluster are counted, if there are several and all living ones can be read.
pub(super) fn writer_regions<'a>(
    blueprint: &'a Blueprint,
    monitoring: &Monitoring,
    cluster: &Postgres,
) -> Option<Vec<&'a str>> {
    let living = blueprint.regions.iter().map(|region| region.name.as_str());
    let all: Vec<&str> = living
        .chain(watched_stopped_regions(blueprint).map(|(name, _)| name))
        .collect();
    let may_have_two = match &cluster.spec.cross_region {
        Some(cross) => cross.mode == CrossRegionMode::StreamingStandby && all.len() > 1,
        // One that was restored from backups has left its old primary behind.
        None => all.len() > blueprint.regions.len(),
    };
    (may_have_two && federated_regions(blueprint, monitoring).len() == blueprint.regions.len()).then_some(all)
}

/// The description of the alert about the number of writers.
pub(super) fn writer_count_advice(blueprint: &Blueprint) -> String {
    let which = watched_stopped_regions(blueprint)
        .map(|(name, _)| format!(" {name} is given up: if it writes, it is the one to stop."));
    format!(
        "With no writer, all writes fail. With two, both regions accept writes that will not be merged: stop one of \
         them now (R-PG-31).{}",
        which.collect::<String>()
    )
}

/// The alert that always fires: its absence is the alarm.
pub(crate) fn watchdog_alert() -> AlertRule {
    let mut alert = AlertRule::new(WATCHDOG, Severity::Info, "vector(1)".to_owned())
        .about(labels(&[("component", "monitoring")]), &path!["operations", "deadMan"])
        .annotations(
            "The dead-man's switch: it always fires",
            "This alert shows that Prometheus, Alertmanager and the network work. An external monitor raises the \
             alarm when it stops arriving (R-AL-12).",
        )
        .threshold_reason("it always fires; an external monitor reports its absence");
    alert.tests.push(super::model::AlertCase {
        name: "it always fires",
        series: Vec::new(),
        fires: vec![MetricLabels::new()],
    });
    alert
}

/// The alerts over all regions, and remarks on what is left out.
pub(crate) fn global_alerts(blueprint: &Blueprint, monitoring: &Monitoring) -> (Vec<AlertRule>, Vec<String>) {
    let regions = federated_regions(blueprint, monitoring);
    if regions.is_empty() {
        let remark = "monitoring.prometheus.endpoints is not set: each Prometheus sees only its own region, so there \
                      are no alerts across regions";
        return (Vec::new(), vec![remark.to_owned()]);
    }
    let own = |(region, _): &(&Region, String)| {
        let scope = firing_scope(blueprint, region);
        [
            monitoring_down_alert(blueprint, region),
            watchdog_missing_alert(region, &scope),
            undelivered_alert(region, &scope),
        ]
    };
    let mut alerts: Vec<AlertRule> = regions.iter().flat_map(own).collect();
    alerts.extend(
        blueprint
            .postgres
            .iter()
            .filter_map(|cluster| writer_count_alert(blueprint, monitoring, cluster)),
    );
    if regions.len() == blueprint.regions.len() && regions.len() > 1 {
        alerts.extend(all_regions_down_alerts(blueprint, monitoring));
    }
    (alerts, Vec::new())
}

fn monitoring_down_alert(blueprint: &Blueprint, region: &Region) -> AlertRule {
    let written = |p: &Postgres| p.is_self_hosted() && p.primary_region == region.name && p.spec.cross_region.is_some();
    let steps = if blueprint.postgres.iter().any(written) {
        " If the region is lost, follow its runbook to promote PostgreSQL in another region."
    } else {
        ""
    };
    let scope = MetricScope::default()
        .label_eq("job", "federate")
        .label_eq(names::REGION_LABEL, &region.name)
        .instance(&[("instance", "a")]);
    let up = scope.metric("up");
    let series = |value: u64| vec![constant_series(scope.series("up", 0, &[]), value)];
    let mut alert = AlertRule::new(
        alert_timing::REGION_MONITORING_DOWN.name,
        Severity::Critical,
        format!("max({up}) == 0\nor\nabsent({up})"),
    )
    .hold(alert_timing::REGION_MONITORING_DOWN.hold)
    .about(labels(&[("component", "region")]), &path!["regions", &region.name])
    .annotations(
        format!("The Prometheus of {} cannot be scraped", region.name),
        format!(
            "The region is lost, or only its monitoring is. It can no longer send its own alerts. Check its endpoints \
             first (R-AL-13).{steps}"
        ),
    )
    .threshold_reason("it answers")
    .test_fires("it does not answer", series(0), MetricLabels::new())
    .test_silent("it answers", series(1))
    .fires_without_series(labels(&[("job", "federate")]));
    alert.labels.insert(names::REGION_LABEL.to_owned(), region.name.clone());
    alert
}

/// The firing alerts of a region, as they are read from its Prometheus.
fn firing_scope(blueprint: &Blueprint, region: &Region) -> MetricScope {
    let scope = MetricScope::default()
        .label_eq("alertstate", "firing")
        .label_eq("system", &blueprint.name);
    scope.label_eq(names::REGION_LABEL, &region.name)
}

/// Labels a global alert with the region that it concerns.
fn with_region(mut alert: AlertRule, region: &Region) -> AlertRule {
    alert = alert.about(labels(&[("component", "monitoring")]), &path!["regions", &region.name]);
    alert.labels.insert(names::REGION_LABEL.to_owned(), region.name.clone());
    alert
}

fn watchdog_missing_alert(region: &Region, scope: &MetricScope) -> AlertRule {
    let scope = scope.clone().label_eq("alertname", WATCHDOG).instance(&[]);
    let metric = scope.metric("ALERTS");
    // The rule's own name and labels take the place of those of the series.
    let mut gone = scope.equality_labels();
    gone.retain(|label, _| label != "alertname");
    let alert = AlertRule::new("RegionWatchdogMissing", Severity::Critical, format!("absent({metric})"))
        .for_minutes(2)
        .annotations(
            format!("The dead-man's switch of {} is silent", region.name),
            "The region's Prometheus is down or evaluates no rules, so none of its alerts can fire. Only the global \
             Prometheus sends its Watchdog to the external monitor, so that one region cannot hide the silence of \
             another (R-AL-12).",
        )
        .threshold_reason("it fires at all times")
        .federated()
        .fires_without_series(gone)
        .test_silent("it fires", vec![constant_series(scope.series("ALERTS", 0, &[]), 1)]);
    with_region(alert, region)
}

fn undelivered_alert(region: &Region, scope: &MetricScope) -> AlertRule {
    let scope = scope
        .clone()
        .label_matches("alertname", DELIVERY_ALERTS.join("|"))
        .instance(&[("alertname", DELIVERY_ALERTS[1])]);
    let with = |state: &str| vec![constant_series(scope.series("ALERTS", 0, &[("alertstate", state)]), 1)];
    let alert = AlertRule::new(
        "RegionAlertsUntold",
        Severity::Critical,
        format!("count({}) > 0", scope.metric("ALERTS")),
    )
    .for_minutes(1)
    .annotations(
        format!("The alerts of {} are not delivered", region.name),
        "The region's Prometheus has no Alertmanager or cannot send to it, or the Alertmanager cannot reach a \
         receiver. The region cannot report this itself. Check which alerts are firing there.",
    )
    .threshold_reason("no such alert fires in the region")
    .federated()
    .test_fires("one fires", with("firing"), MetricLabels::new())
    .test_silent("one is pending", with("pending"));
    with_region(alert, region)
}

fn writer_count_alert(blueprint: &Blueprint, monitoring: &Monitoring, cluster: &Postgres) -> Option<AlertRule> {
    let regions = writer_regions(blueprint, monitoring, cluster).filter(|_| cluster.uses_patroni())?;
    let scope = MetricScope::default().label_eq("scope", &cluster.scope());
    let scope = if cluster.on_kubernetes() {
        scope.label_eq("namespace", &blueprint.namespace)
    } else {
        scope
    };
    let metric = scope.metric("patroni_primary");
    let with = |values: &[u64]| -> Vec<TestSeries> {
        let region = |at: usize| regions.get(at).copied().unwrap_or_default();
        let series = |(at, value): (usize, &u64)| {
            let mut all = scope.equality_labels();
            all.extend(labels(&[(names::REGION_LABEL, region(at)), ("name", "a")]));
            constant_series(super::promql::format_series("patroni_primary", &all), value)
        };
        values.iter().enumerate().map(series).collect()
    };
    // The dead member's series ends when it is missed; that needs honor_timestamps: false in the federate job.
    let failed_over = || -> Vec<TestSeries> {
        let mut all = scope.equality_labels();
        let mut member = |name: &str, values| {
            all.extend(labels(&[
                (
                    names::REGION_LABEL,
                    blueprint.regions.first().map_or("", |r| r.name.as_str()),
                ),
                ("name", name),
            ]));
            TestSeries {
                name: super::promql::format_series("patroni_primary", &all),
                values,
            }
        };
        // Within the five-minute lookback, in which a series without a stale marker would still count.
        let before = LEAD.minutes() - 2;
        let gone = Values::Ends("1".to_owned(), before);
        let new = Values::Changes("0".to_owned(), before, "1".to_owned());
        vec![member("a", gone), member("b", new)]
    };
    let failover = cluster.patroni_failover_bound().secs();
    // A change shows after two scrapes: the regional one and the federation.
    let scrape_delay = 2 * monitoring.interval.secs();
    Some(
        AlertRule::new(
            "PostgresWriterCount",
            Severity::Critical,
            format!("sum by (scope) ({metric}) != 1\nor\nabsent({metric})"),
        )
        .hold(Duration::from_secs((failover + scrape_delay).div_ceil(60) * 60))
        .about(
            labels(&[("component", "postgres"), ("cluster", &cluster.name)]),
            &path!["postgres", &cluster.name, "crossRegion"],
        )
        .annotations(
            format!(
                "PostgreSQL {} does not have exactly one writer across all regions",
                cluster.name
            ),
            writer_count_advice(blueprint),
        )
        .threshold_reason(format!(
            "a failover takes at most {failover} s (X-PT-1) and shows at most {scrape_delay} s later, after one \
             scrape by the regional Prometheus and one by the global Prometheus"
        ))
        .federated()
        .test_fires(
            "both regions write",
            with(&[1, 1]),
            labels(&[("scope", &cluster.scope())]),
        )
        .test_silent("one region writes", with(&[1, 0]))
        .test_silent("a failover within a region", failed_over())
        .fires_without_series(scope.equality_labels()),
    )
}

fn all_regions_down_alerts(blueprint: &Blueprint, monitoring: &Monitoring) -> Vec<AlertRule> {
    let of_region = |region| {
        blackbox_probes(&AlertContext {
            blueprint,
            monitoring,
            region,
        })
    };
    let mut probed: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for region in &blueprint.regions {
        for probe in of_region(region).into_iter().filter(|probe| probe.kind == "region") {
            probed.entry(probe.host).or_default().push(region.name.clone());
        }
    }
    let host_alert = |(host, regions): (&String, &Vec<String>)| {
        let scope = MetricScope::default()
            .label_eq("host", host)
            .label_eq("probe", "region");
        let metric = scope.metric("probe_success");
        let with = |up: u64| -> Vec<TestSeries> {
            let series = |(at, region): (usize, &String)| {
                let mut all = scope.equality_labels();
                all.extend(labels(&[(names::REGION_LABEL, region)]));
                constant_series(
                    super::promql::format_series("probe_success", &all),
                    if at == 0 { up } else { 0 },
                )
            };
            regions.iter().enumerate().map(series).collect()
        };
        AlertRule::new(
            "AllRegionsDown",
            Severity::Critical,
            format!("max by (host) ({metric}) == 0\nor\nabsent({metric})"),
        )
        .for_minutes(1)
        .about(labels(&[("component", "region")]), &path!["dns", "records"])
        .annotations(
            format!("No region answers for {host}"),
            "The load balancers of all regions fail. When all health checks of a record set fail, Route 53 treats \
             them all as healthy, so it sends clients to regions that do not answer (F-DN-04).",
        )
        .threshold_reason("at least one region answers")
        .federated()
        .test_fires("none answers", with(0), labels(&[("host", host)]))
        .test_silent("one answers", with(1))
        .fires_without_series(scope.equality_labels())
    };
    probed.iter().map(host_alert).collect()
}
