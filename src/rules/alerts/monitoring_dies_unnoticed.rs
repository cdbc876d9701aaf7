//! Monitoring has no dead man's switch.
//!
//! # What it finds
//! `monitoring` without `operations.deadMan`. hagen renders an alert that always fires, but no external service notices
//! when it stops. In files: a configuration of Alertmanager and alerting rules, of which none always fires
//! (`vector(1)`). Or that alert is routed only to mail, to chat or to nobody.
//!
//! # Why it matters
//! A Prometheus that is down, full or disconnected fires no alerts, so the system looks healthy. To detect this, an external
//! service must expect a heartbeat every minute and raise an alarm when it stops.
//!
//! # Example
//! ```yaml
//! monitoring: {runbooks: "https://runbooks.example.org"}
//! operations: {}
//! ```
//!
//! # Fix
//! Set `operations: {deadMan: {urlFile: FILE}}`. The file contains the address of a heartbeat service that runs elsewhere.
//!
//! # Source
//! R-AL-12 (practice of Prometheus).

use crate::rules::prelude::*;
use crate::scan::alertmanager::KnownLabels;
use crate::scan::prometheus::{chart_expressions, installs};

pub(crate) static RULE: Rule = Rule {
    id: "AL012",
    name: "monitoring-dies-unnoticed",
    group: Group::Alerts,
    level: Level::Warning,
    security: false,
    fields: &["operations.deadMan", "monitoring"],
    check: Check::Both(find_missing_dead_man_switch, find_missing_dead_man_switch_in_files),
};

fn find_missing_dead_man_switch(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    if blueprint.spec.prometheus().is_none()
        || blueprint.spec.operations.dead_man.is_some()
        || blueprint.spec.has_existing_alertmanager()
    {
        return;
    }
    findings.push(
        RULE.finding(
            Place::Key(path!["monitoring"]),
            "no external service detects a monitoring outage",
        )
        .rests_on(path!["operations", "deadMan"])
        .because("a Prometheus that is down fires no alerts, so the system looks healthy (R-AL-12)")
        .fix("set `operations: {deadMan: {urlFile: FILE}}`, a file that contains the address of a heartbeat service"),
    );
}

fn find_missing_dead_man_switch_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    if files.alerts().is_empty() || files.routings().is_empty() {
        return;
    }
    let heartbeats: Vec<_> = files.alerts().iter().filter(|alert| alert.is_heartbeat()).collect();
    let is_in_chart =
        installs(files, "kube-prometheus-stack") || chart_expressions(files).any(|text| text.contains("vector(1)"));
    for routing in files.routings() {
        let of_chart = is_in_chart.then(|| KnownLabels::from([("alertname", "Watchdog"), ("severity", "none")]));
        let labels = heartbeats
            .iter()
            .map(|alert| routing.alert_labels(alert))
            .chain(of_chart);
        let ends: Vec<_> = labels.flat_map(|labels| routing.deliver(&labels)).collect();
        let Some(root) = routing
            .file
            .entry("route")
            .filter(|_| !ends.iter().any(|end| end.may_page()))
        else {
            continue;
        };
        let found = RULE
            .finding(
                Place::Span(root.key_span),
                "no external service detects a monitoring outage",
            )
            .because("a Prometheus that is down fires no alerts, so the system looks healthy (R-AL-12)");
        let mut found = match ends.first().and_then(|end| end.receiver) {
            Some(receiver) => found
                .label("the always-firing alert reaches no heartbeat service")
                .also(Place::Span(receiver.span), "gets that alert")
                .fix("route that alert to the webhook of a heartbeat service that runs elsewhere"),
            None => found
                .label("there is no always-firing alert")
                .fix("add an alert with `expr: vector(1)`, and route it to a heartbeat service that runs elsewhere"),
        };
        files.mark_doubted(&mut found, "something outside these files may watch Prometheus");
        findings.push(found);
    }
}
