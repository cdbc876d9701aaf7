//! The page for an outage is delayed.
//!
//! # What it finds
//! A critical alert on a target that is down, on a missing leader or on replication lag has a `for`, or a group
//! `interval`, of 30 minutes or more. Or the only route that pages for critical alerts has a `group_wait` of 10 minutes
//! or more, or time intervals in which it is muted. The rule reads hand-written files; in a blueprint, AL005 and TG001
//! compare these times with the objectives.
//!
//! # Why it matters
//! The whole delay is added to every recovery that has a manual step.
//!
//! # Example
//! ```yaml
//! - {alert: ApiDown, expr: probe_success == 0, for: 2h, labels: {severity: critical}}
//! ```
//!
//! # Fix
//! Wait a few minutes at most, and mute only the routes of warnings.
//!
//! # Source
//! X-PR-1, X-HU-1. The two limits are hagen's own.

use std::collections::BTreeSet;

use crate::blueprint::units::Duration;
use crate::document::Node;
use crate::knowledge::quantities::prometheus_duration;
use crate::rules::prelude::*;
use crate::scan::alertmanager::{AlertRoute, AlertRouting, KnownLabels};
use crate::scan::objects::{list_at, text_at};
use crate::scan::promql::bounds::HEALTH_SERIES;

pub(crate) static RULE: Rule = Rule {
    id: "AL118",
    name: "page-is-held-back",
    group: Group::Alerts,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_delayed_pages),
};

const LONG_HOLD_MINUTES: u64 = 30;
const LONG_WAIT_MINUTES: u64 = 10;

fn find_delayed_pages(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    if !view.is_hand_written() {
        return;
    }
    let paging = || view.alerts().iter().filter(|alert| alert.paging_severity().is_some());
    let shows_outage = |name: &str| HEALTH_SERIES.contains(&name) || name.contains("replication_lag");
    for alert in paging().filter(|alert| alert.series().all(|series| shows_outage(&series.name))) {
        let times = alert.node.get("for").into_iter().chain(alert.group.get("interval"));
        for (node, time) in times.filter_map(|node| long_time(node, LONG_HOLD_MINUTES)) {
            let title = format!("`{}` pages only after {time:#}", alert.name);
            let finding = delay_finding(node, title, "set it to `5m` or less");
            findings.push(finding.identified_by(&["alert", alert.name]).worse_if_higher(time));
        }
    }
    for routing in view.routings() {
        let unnamed = KnownLabels::from([("alertname", ""), ("severity", "critical")]);
        let mut reported = BTreeSet::new();
        for labels in paging().map(|alert| routing.alert_labels(alert)).chain([unnamed]) {
            let pagers: Vec<_> = routing
                .deliver(&labels)
                .into_iter()
                .filter(|end| end.may_page())
                .collect();
            if let [route] = pagers[..]
                && reported.insert(route.node.span)
            {
                check_route(routing, route, findings);
            }
        }
    }
}

fn check_route<'a>(routing: &AlertRouting<'a>, route: &AlertRoute<'a>, findings: &mut Vec<Diagnostic>) {
    let wait = routing.ancestry(route).find_map(|own| own.node.get("group_wait"));
    if let Some((node, time)) = wait.and_then(|node| long_time(node, LONG_WAIT_MINUTES)) {
        let fix = "set `group_wait: 30s` in the route of the pager";
        let finding = delay_finding(node, format!("critical alerts wait {time:#} before they page"), fix);
        findings.push(finding.identified_by(&["group_wait"]).worse_if_higher(time));
    }
    if let Some(node) = ["mute_time_intervals", "active_time_intervals"]
        .iter()
        .find_map(|key| list_at(route.node, &[key]).next())
    {
        let fix = "remove the time interval, or add a route that pages at the other times";
        findings.push(delay_finding(
            node,
            "at some times, critical alerts page nobody".to_owned(),
            fix,
        ));
    }
}

fn long_time(node: &Node, minutes: u64) -> Option<(&Node, Duration)> {
    let time = Duration::from_secs(prometheus_duration(text_at(node, &[])?)?.as_secs());
    (time.minutes() >= minutes).then_some((node, time))
}

fn delay_finding(node: &Node, title: String, fix: &str) -> Diagnostic {
    RULE.finding(Place::Span(node.span), title)
        .because("a manual recovery cannot begin until the on-call engineer is paged (X-HU-1)")
        .fix(fix)
}
