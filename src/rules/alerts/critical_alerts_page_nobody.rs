//! Critical alerts do not reach a pager.
//!
//! # What it finds
//! The blueprint has `monitoring`, and `operations.escalation` has mail or chat but no contact with a pager
//! (`pagerduty`). If mail and chat are missing too, BP221 reports it. In files, the rule follows critical alerts
//! through the routes of Alertmanager: those of the rule files, and those that the routes expect. It reports each
//! receiver that gets a critical alert but sends only mail, chat messages or nothing, as when a team's route comes
//! before the pager's route. A webhook is accepted, because it may lead to a pager.
//!
//! # Why it matters
//! A message sent at night is not read until the morning. A recovery that has a manual step can then take any time,
//! regardless of the objective.
//!
//! # Example
//! ```yaml
//! operations:
//!   contacts: {on-call: {email: on-call@example.org, respondWithin: 15m}}
//!   escalation: [on-call]
//! ```
//!
//! # Fix
//! Add `pagerduty: {secret: NAME, key: KEY}` to the first contact, and keep the chat. If a mail address triggers a page, add a
//! waiver with that reason.
//!
//! # Source
//! X-HU-1.

use std::collections::BTreeSet;

use crate::rules::prelude::*;
use crate::scan::alertmanager::{AlertRouting, KnownLabels, Loudness};
use crate::scan::prometheus::PAGING_SEVERITIES;

pub(crate) static RULE: Rule = Rule {
    id: "AL018",
    name: "critical-alerts-page-nobody",
    group: Group::Alerts,
    level: Level::Warning,
    security: false,
    fields: &[
        "operations.escalation",
        "operations.contacts.*.pagerduty",
        "operations.smtp",
        "operations.slack",
    ],
    check: Check::Both(
        find_critical_alerts_without_pager,
        find_critical_alerts_without_pager_in_files,
    ),
};

fn find_critical_alerts_without_pager(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let operations = &blueprint.spec.operations;
    let contacts = || {
        operations
            .escalation
            .iter()
            .filter_map(|name| operations.contacts.get(name))
    };
    if blueprint.spec.prometheus().is_none() || contacts().any(|contact| contact.pagerduty.is_some()) {
        return;
    }
    let mail = operations.smtp.is_some() && contacts().any(|contact| contact.email.is_some());
    let chat = operations.slack.is_some() && operations.channels.incidents.is_some();
    let way = match (mail, chat) {
        (true, true) => "a mailbox and a chat channel",
        (true, false) => "a mailbox",
        (false, true) => "a chat channel",
        (false, false) => return,
    };
    let at = path!["operations", "escalation"];
    let place = if operations.escalation.is_empty() {
        Place::Key(at)
    } else {
        Place::Value(at.index(0))
    };
    findings.push(
        RULE.finding(place, "critical alerts do not reach a pager")
            .label("no contact has a pager")
            .because(format!(
                "they go to {way}, so an alert at night waits until the morning (X-HU-1)"
            ))
            .fix("give the first contact `pagerduty: {secret: NAME, key: KEY}`"),
    );
}

/// A route on one of these labels takes alerts away from the pager on purpose.
const EXEMPTING_LABELS: [&str; 6] = ["alertname", "cluster", "env", "environment", "namespace", "stage"];

fn find_critical_alerts_without_pager_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for routing in files.routings() {
        let paging = files
            .alerts()
            .iter()
            .filter(|alert| alert.paging_severity().is_some() && !alert.is_heartbeat());
        let written = paging.map(|alert| (Some(alert), routing.alert_labels(alert)));
        let pager = routing
            .routes
            .iter()
            .find(|route| route.loudness == Loudness::Pager)
            .and_then(|own| own.receiver);
        let mut reported = BTreeSet::new();
        for (alert, labels) in written.chain(expected_alerts(routing).into_iter().map(|labels| (None, labels))) {
            let ends = routing.deliver(&labels);
            let Some(end) = ends.first().filter(|_| !ends.iter().any(|end| end.may_page())) else {
                continue;
            };
            let Some(name) = end.receiver.filter(|name| reported.insert(name.span)) else {
                continue;
            };
            let mut found = RULE
                .finding(Place::Span(name.span), "critical alerts do not reach a pager")
                .label("gets critical alerts, and has no pager")
                .because(
                    "a message sent at night is not read until the morning, which delays every recovery that has a \
                     manual step (X-HU-1)",
                );
            found = match pager {
                Some(pager) => found.also(Place::Span(pager.span), "they do not reach this pager").fix(
                    "make the pager's route match them and put it first, with `continue: true` if others need them \
                     too",
                ),
                None => found.fix("route them to a receiver with a pager (pagerduty_configs, opsgenie_configs, …)"),
            };
            if let Some(alert) = alert {
                found = found.also(alert.place(), format!("`{}` is one of them", alert.name));
            }
            if files.objects("AlertmanagerConfig").next().is_some() {
                files.mark_doubted(&mut found, "an AlertmanagerConfig may add a route to a pager");
            } else if alert.is_none() {
                files.mark_doubted(&mut found, "the files show no critical alert that takes this route");
            } else if pager.is_none() && end.loudness == Loudness::Message {
                files.mark_doubted(&mut found, "the mailbox or the chat may page the on-call engineer");
            }
            findings.push(found);
        }
    }
}

/// The labels of one critical alert for each route that may get any.
fn expected_alerts<'a>(routing: &AlertRouting<'a>) -> BTreeSet<KnownLabels<'a>> {
    let named = routing
        .matchers()
        .filter(|own| own.label == "severity")
        .flat_map(|own| own.named_values());
    let severity = named.filter(|value| PAGING_SEVERITIES.contains(value)).max();
    let Some(severity) = severity.or((routing.routes.len() == 1).then_some("critical")) else {
        return BTreeSet::new();
    };
    let mut alerts = BTreeSet::new();
    // A route that drops alerts does so on purpose. The root stands for all alerts that no other route selects.
    for route in routing
        .routes
        .iter()
        .filter(|route| route.parent.is_none() || route.loudness == Loudness::Message)
    {
        let matchers = || routing.ancestry(route).flat_map(|own| &own.matchers);
        if !matchers().any(|own| EXEMPTING_LABELS.contains(&own.label)) {
            let values = matchers().filter_map(|own| Some((own.label, own.named_values().next()?)));
            alerts.insert(values.chain([("alertname", ""), ("severity", severity)]).collect());
        }
    }
    alerts
}
