//! An inhibition mutes alerts that have nothing to do with its source.
//!
//! # What it finds
//! An inhibition of Alertmanager in which warnings mute critical alerts, or whose source is an alert that always fires.
//! Or its source is a whole severity and it has no `equal`.
//!
//! # Why it matters
//! A muted alert notifies nobody. One harmless alert that keeps firing then hides every later outage.
//!
//! # Example
//! ```yaml
//! inhibit_rules:
//!   - source_matchers: [severity="warning"]
//!     target_matchers: [severity="critical"]
//! ```
//!
//! # Fix
//! Make the more severe alert the source, and list under `equal` the labels that both must share.
//!
//! # Source
//! Alertmanager, configuration (`inhibit_rule`).

use crate::rules::prelude::*;
use crate::scan::alertmanager::{AlertMatcher, KnownLabels, LabelFit, fit_all, read_matchers};
use crate::scan::objects::list_at;
use crate::scan::prometheus::PAGING_SEVERITIES;

pub(crate) static RULE: Rule = Rule {
    id: "AL117",
    name: "inhibition-mutes-too-much",
    group: Group::Alerts,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_broad_inhibitions),
};

fn find_broad_inhibitions(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for routing in view.routings() {
        let heartbeats = view.alerts().iter().filter(|alert| alert.is_heartbeat());
        let heartbeats: Vec<_> = heartbeats.map(|alert| routing.alert_labels(alert)).collect();
        for rule in list_at(routing.file, &["inhibit_rules"]) {
            let [source, target] = ["source_", "target_"].map(|side| read_matchers(rule, side));
            let Some(first) = source.first().or(target.first()) else {
                continue;
            };
            let is_unscoped = list_at(rule, &["equal"]).next().is_none();
            let (title, fix) = if takes_all(&source, &["info", "warning"])
                && takes_all(&target, &PAGING_SEVERITIES)
                && !takes_all(&source, &PAGING_SEVERITIES)
            {
                (
                    "a less severe alert mutes critical alerts",
                    "swap the source and the target",
                )
            } else if is_unscoped
                && target.iter().all(|matcher| matcher.label == "severity")
                && heartbeats
                    .iter()
                    .any(|labels| fit_all(&source, labels) == LabelFit::Always)
            {
                (
                    "an alert that always fires mutes other alerts permanently",
                    "exclude that alert from the source",
                )
            } else if is_unscoped && source.iter().all(|matcher| matcher.label == "severity") {
                (
                    "any one alert of this severity mutes unrelated alerts",
                    "add `equal: [alertname, namespace]`",
                )
            } else {
                continue;
            };
            findings.push(
                RULE.finding(Place::Span(first.node.span), title)
                    .because("while the source fires, Alertmanager sends no notification for the target alerts")
                    .fix(fix),
            );
        }
    }
}

/// Whether the matchers take every alert of one of these severities.
fn takes_all(matchers: &[AlertMatcher<'_>], severities: &[&str]) -> bool {
    severities
        .iter()
        .any(|own| fit_all(matchers, &KnownLabels::from([("severity", *own)])) == LabelFit::Always)
}
