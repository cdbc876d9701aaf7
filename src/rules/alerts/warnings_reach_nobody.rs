//! Alerts of the severity `warning` have no recipient.
//!
//! # What it finds
//! The blueprint has `monitoring` and a pager, but neither mail nor chat. If the pager is missing too, BP221 reports
//! it. The routes of an existing Alertmanager are not checked.
//!
//! # Why it matters
//! Only critical alerts go to the pager. A filling disk or an overdue test restore is a warning, so nobody hears of it
//! before it becomes an outage.
//!
//! # Example
//! ```yaml
//! operations:
//!   contacts: {on-call: {pagerduty: {secret: pagerduty, key: routing-key}}}
//!   escalation: [on-call]
//! ```
//!
//! # Fix
//! Set `operations.slack` and `operations.channels.incidents`, or `operations.smtp` and an `email` for a contact of
//! the escalation. Cloud Monitoring needs only the `email`.
//!
//! # Source
//! F-PR-06: the slow burn rates open a ticket.

use crate::blueprint::raw::MonitoringProvider;
use crate::plan::google::alerts::recipients;
use crate::plan::paging;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "AL120",
    name: "warnings-reach-nobody",
    group: Group::Alerts,
    level: Level::Warning,
    security: false,
    fields: &[
        "operations.escalation",
        "operations.contacts.*.email",
        "operations.smtp",
        "operations.slack",
    ],
    check: Check::Blueprint(find_undelivered_warnings),
};

fn find_undelivered_warnings(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let operations = &blueprint.spec.operations;
    if paging::pager_contact(operations).is_none() || blueprint.spec.has_existing_alertmanager() {
        return;
    }
    let [_, mailbox] = recipients(operations);
    let fix = match blueprint.spec.monitoring_provider() {
        Some(MonitoringProvider::Prometheus) if !paging::has_mail_or_chat(operations) => {
            "set `slack: {urlFile: FILE}` and `channels: {incidents: \"#NAME\"}` in `operations`, or `smtp` and a \
             contact's `email`"
        }
        Some(MonitoringProvider::Google) if mailbox.is_none() => "give one of these contacts an `email`",
        Some(MonitoringProvider::Prometheus | MonitoringProvider::Google) | None => return,
    };
    findings.push(
        RULE.finding(
            Place::Value(path!["operations", "escalation"].index(0)),
            "warning alerts reach nobody",
        )
        .label("there is a pager, but neither mail nor chat")
        .because("only critical alerts page, so a filling disk or an overdue test restore goes unnoticed")
        .fix(fix),
    );
}
