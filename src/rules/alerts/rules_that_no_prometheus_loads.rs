//! No Prometheus loads a set of rules.
//!
//! # What it finds
//! No Prometheus or ThanosRuler in the files selects a PrometheusRule, by its labels and its namespace. Or there are
//! rule files, and a prometheus.yml that names Alertmanagers, but none with `rule_files`. The rule reports nothing if
//! the files have no Prometheus.
//!
//! # Why it matters
//! The cluster accepts the object, but none of its alerts is loaded.
//!
//! # Example
//! ```yaml
//! kind: Prometheus
//! spec: {ruleSelector: {matchLabels: {release: monitoring}}}
//! ---
//! kind: PrometheusRule
//! metadata: {name: orders, labels: {role: alert-rules}}
//! ```
//!
//! # Fix
//! Add the labels that the `ruleSelector` requires.
//!
//! # Source
//! Prometheus operator, troubleshooting; API reference, `ruleSelector`.

use crate::rules::prelude::*;
use crate::scan::monitors::OperatorSelection;
use crate::scan::objects::objects_of_kind;
use crate::scan::prometheus::has_rules;
use crate::scan::scraping::Scraping;

pub(crate) static RULE: Rule = Rule {
    id: "AL105",
    name: "rules-that-no-prometheus-loads",
    group: Group::Alerts,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_unselected_rules),
};

fn find_unselected_rules(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let selection = OperatorSelection::new(files, files.places());
    for rules in objects_of_kind(files, "PrometheusRule") {
        let Some(miss) = selection.find_miss(rules, "rule") else {
            continue;
        };
        let mut found = RULE
            .finding(
                miss.place,
                format!("no Prometheus loads the rules of `{}`", rules.name().escape_debug()),
            )
            .label("is not selected")
            .also(miss.selector, "this selects the rules to load")
            .because("the cluster accepts the object, but none of its alerts is loaded")
            .fix(miss.fix);
        if let Some(doubt) = miss.doubt {
            files.mark_doubted(&mut found, doubt);
        }
        findings.push(found);
    }
    let mut plain = files
        .of(Kind::PrometheusRules)
        .filter(|file| has_rules(file))
        .peekable();
    if !files.is_hand_written() || plain.peek().is_none() {
        return;
    }
    let servers = &Scraping::of(files).servers;
    if servers.iter().any(|server| server.loads_rules) || !servers.iter().any(|server| server.has_alertmanager) {
        return;
    }
    for groups in plain.filter_map(|file| file.entry("groups")) {
        let mut found = RULE
            .finding(Place::Span(groups.key_span), "no Prometheus loads this rule file")
            .because("the configuration of Prometheus has no `rule_files`, so none of these alerts exists")
            .fix("list the file under `rule_files` in prometheus.yml");
        files.mark_doubted(&mut found, "another Prometheus may load the file");
        findings.push(found);
    }
}
