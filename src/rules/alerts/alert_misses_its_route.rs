//! An alert does not reach the route that is meant for it.
//!
//! # What it finds
//! Routes select by `severity`, and an alert has none, or one that no route names and that is not a usual one, such as
//! `crit` or `Critical`. Or a warning matches no route and ends at a default receiver that sends nothing. Or the
//! Prometheus that loads the rules has no Alertmanager.
//!
//! # Why it matters
//! The alert fires, but the team that should act on it is not notified.
//!
//! # Example
//! ```yaml
//! labels: {severity: Critical}   # the route has severity="critical"
//! ```
//!
//! # Fix
//! Use a severity that a route names, or add a route. Name Alertmanager under `alerting` in the configuration of
//! Prometheus.
//!
//! # Source
//! Alertmanager, configuration (`route`); Prometheus, configuration (`alerting`).

use std::collections::BTreeSet;

use crate::rules::prelude::*;
use crate::scan::alertmanager::{AlertRouting, LabelFit, Loudness};
use crate::scan::objects::{list_at, node_at, objects_of_kind};
use crate::scan::prometheus::PAGING_SEVERITIES;
use crate::scan::scraping::Scraping;

pub(crate) static RULE: Rule = Rule {
    id: "AL116",
    name: "alert-misses-its-route",
    group: Group::Alerts,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_unrouted_alerts),
};

/// Alerts of these severities are commonly left to the default receiver.
const MINOR_SEVERITIES: [&str; 9] = [
    "debug", "info", "low", "medium", "minor", "none", "notice", "ticket", "warning",
];

fn find_unrouted_alerts(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    // In a blueprint, BP221 reports alerts that reach nobody.
    let Some(first) = view.alerts().first().filter(|_| view.is_hand_written()) else {
        return;
    };
    view.routings()
        .iter()
        .for_each(|routing| check_severities(view, routing, findings));
    let loading = Scraping::of(view).servers.iter().filter(|server| server.loads_rules);
    let plain = (loading.map(|server| server.has_alertmanager).max() == Some(false)).then(|| first.place());
    let servers = || objects_of_kind(view, "Prometheus");
    let sends = servers().any(|server| {
        list_at(server.node, &["spec", "alerting", "alertmanagers"])
            .next()
            .is_some()
            || node_at(server.node, &["spec", "additionalAlertManagerConfigs"]).is_some()
    });
    let operated = servers().filter(|server| !sends && node_at(server.node, &["spec", "ruleSelector"]).is_some());
    for place in plain.into_iter().chain(operated.map(|server| server.place())) {
        let mut found = RULE
            .finding(place, "Prometheus sends its alerts to no Alertmanager")
            .because("its configuration loads rules but has no `alerting.alertmanagers`, so nobody is notified")
            .fix("add `alerting.alertmanagers` to the configuration of Prometheus");
        view.mark_doubted(&mut found, "another Prometheus may load the rules too");
        findings.push(found);
    }
}

fn check_severities<'a>(view: &View<'a>, routing: &AlertRouting<'a>, findings: &mut Vec<Diagnostic>) {
    let mut seen = BTreeSet::new();
    let matchers: Vec<_> = routing
        .matchers()
        .filter(|own| own.label == "severity" && seen.insert((own.operator, own.value)))
        .collect();
    let mut reported = BTreeSet::new();
    for alert in view.alerts().iter().filter(|alert| !alert.is_heartbeat()) {
        let labels = routing.alert_labels(alert);
        // AL018 follows the critical alerts.
        let Some(&severity) = labels.get("severity").filter(|own| !PAGING_SEVERITIES.contains(own)) else {
            continue;
        };
        let ends = routing.deliver(&labels);
        let is_dropped = matches!(ends[..], [end] if end.parent.is_none() && end.loudness == Loudness::Silent);
        let is_unknown = !MINOR_SEVERITIES.contains(&severity)
            && matchers.iter().all(|matcher| matcher.fit(severity) == LabelFit::Never)
            && !ends
                .iter()
                .any(|end| end.loudness == Loudness::Pager || end.matchers.iter().any(|own| own.label == "alertname"));
        let title = match severity {
            "" if is_unknown => format!("`{}` has no `severity`, which the routes match on", alert.name),
            _ if is_unknown => format!("no route names the severity `{severity}` of `{}`", alert.name),
            "warning" if is_dropped => "warnings match no route, and the default receiver sends nothing".to_owned(),
            _ => continue,
        };
        let Some(receiver) = ends
            .first()
            .and_then(|end| end.receiver)
            .filter(|_| reported.insert(severity))
        else {
            continue;
        };
        let written = node_at(alert.node, &["labels", "severity"])
            .or(alert.node.get("alert"))
            .unwrap_or(alert.at);
        let known: BTreeSet<&str> = matchers.iter().flat_map(|matcher| matcher.named_values()).collect();
        let mut found = RULE
            .finding(Place::Span(written.span), title)
            .label("the first such alert")
            .also(Place::Span(receiver.span), "this receiver gets the alert instead")
            .because("a route takes an alert only if its labels match exactly")
            .fix(format!(
                "add a route, or use a severity that has one: {}",
                Vec::from_iter(known).join(", ")
            ));
        if view.objects("AlertmanagerConfig").next().is_some() {
            view.mark_doubted(&mut found, "an AlertmanagerConfig may add a route");
        }
        findings.push(found);
    }
}
