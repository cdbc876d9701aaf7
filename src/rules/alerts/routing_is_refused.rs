//! Alertmanager rejects its routes.
//!
//! # What it finds
//! A route names a receiver or time interval that is not defined, or has an invalid matcher or duration. Two receivers
//! have one name. The root route has matchers or time intervals, or lacks a receiver. Placeholders are skipped.
//!
//! # Why it matters
//! On a reload, Alertmanager keeps the old configuration. On the next restart, it fails to start, and no alerts are
//! delivered.
//!
//! # Example
//! ```yaml
//! route: {receiver: on-call}
//! receivers: [{name: oncall}]
//! ```
//!
//! # Fix
//! Correct the line. Run `amtool check-config` before you deploy the file.
//!
//! # Source
//! Alertmanager, configuration.

use std::collections::BTreeSet;

use crate::diagnostics::nearest;
use crate::document::Node;
use crate::knowledge::quantities::prometheus_duration;
use crate::rules::prelude::*;
use crate::scan::alertmanager::{AlertMatcher, AlertRoute, AlertRouting, is_operator_spec, read_matchers};
use crate::scan::objects::{list_at, text_at};
use crate::scan::promql::dialect::is_templated;

pub(crate) static RULE: Rule = Rule {
    id: "AL115",
    name: "routing-is-refused",
    group: Group::Alerts,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_invalid_routes),
};

fn find_invalid_routes(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for routing in view.routings().iter().filter(|routing| !is_operator_spec(routing.file)) {
        let names = |key| list_at(routing.file, &[key]).filter_map(|own| literal_text(own.get("name")?));
        let mut seen = BTreeSet::new();
        for (node, name) in names("receivers").filter(|(_, name)| !seen.insert(*name)) {
            findings.push(refusal(
                node,
                format!("two receivers are called `{name}`"),
                "rename one, or merge them",
            ));
        }
        let intervals = names("time_intervals")
            .chain(names("mute_time_intervals"))
            .map(|(_, name)| name)
            .collect();
        for route in &routing.routes {
            check_route(routing, route, &intervals, findings);
        }
        for rule in list_at(routing.file, &["inhibit_rules"]) {
            for side in ["source_", "target_"] {
                findings.extend(read_matchers(rule, side).iter().filter_map(check_matcher));
            }
        }
    }
}

fn check_route(
    routing: &AlertRouting<'_>,
    route: &AlertRoute<'_>,
    intervals: &BTreeSet<&str>,
    findings: &mut Vec<Diagnostic>,
) {
    let literal_at = |key: &str| literal_text(route.node.get(key)?);
    if let Some((node, name)) = literal_at("receiver").filter(|(_, name)| !routing.receivers.contains_key(name)) {
        let near = nearest(name, routing.receivers.keys().copied()).map(|near| format!("use `{near}`"));
        let fix = near.as_deref().unwrap_or("define it under `receivers`");
        findings.push(refusal(node, format!("there is no receiver `{name}`"), fix));
    }
    let times = || {
        ["mute_time_intervals", "active_time_intervals"]
            .into_iter()
            .flat_map(|key| list_at(route.node, &[key]))
    };
    for (node, name) in times()
        .filter_map(literal_text)
        .filter(|(_, name)| !intervals.contains(name))
    {
        findings.push(refusal(
            node,
            format!("there is no time interval `{name}`"),
            "define it under `time_intervals`",
        ));
    }
    for key in ["group_wait", "group_interval", "repeat_interval"] {
        let is_valid = |text| prometheus_duration(text).is_some_and(|time| key == "group_wait" || !time.is_zero());
        if let Some((node, text)) = literal_at(key).filter(|(_, text)| !is_valid(*text)) {
            findings.push(refusal(
                node,
                format!("`{key}` cannot be `{text}`"),
                "use a duration such as `5m` or `4h`",
            ));
        }
    }
    findings.extend(route.matchers.iter().filter_map(check_matcher));
    if route.parent.is_some() {
        return;
    }
    if route.receiver.is_none() {
        findings.push(refusal(
            route.node,
            "the root route has no receiver",
            "add `receiver`; put `\"null\"` in quotes",
        ));
    }
    if let Some(node) = route.matchers.iter().map(|matcher| matcher.node).chain(times()).next() {
        findings.push(refusal(
            node,
            "the root route must match every alert",
            "move this to a route under `routes`",
        ));
    }
}

fn check_matcher(matcher: &AlertMatcher<'_>) -> Option<Diagnostic> {
    let fix = if matcher.operator.is_empty() || matcher.value.starts_with('=') && matcher.value.contains('"') {
        "use `label=\"value\"`; the operators are `=`, `!=`, `=~` and `!~`"
    } else {
        matcher
            .has_invalid_pattern()
            .then_some("correct the regular expression")?
    };
    (!matcher.is_templated()).then(|| refusal(matcher.node, "the matcher is invalid", fix))
}

fn literal_text(node: &Node) -> Option<(&Node, &str)> {
    text_at(node, &[])
        .filter(|text| !node.is_null() && !text.is_empty() && !is_templated(text))
        .map(|text| (node, text))
}

fn refusal(node: &Node, title: impl Into<String>, fix: &str) -> Diagnostic {
    RULE.finding(Place::Span(node.span), title)
        .label("Alertmanager rejects the whole file")
        .because("a reload keeps the old configuration, and the next restart of Alertmanager fails")
        .fix(fix)
}
