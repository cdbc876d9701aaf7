//! An alert uses a series that no recording rule creates.
//!
//! # What it finds
//! A series with the name of a recording rule (`slo:errors:ratio30m`) that no rule among the files records, although
//! one records it for another window (`slo:errors:ratio5m`). The rule also reports it if a recorded series that no rule
//! uses differs from it in only one of the three parts of its name, as after a renaming. Other series may be recorded
//! elsewhere.
//!
//! # Why it matters
//! The expression is valid and has no result. An alert that needs both windows never fires.
//!
//! # Example
//! ```yaml
//! - record: slo:errors:ratio5m
//!   expr: …
//! - alert: BudgetBurns
//!   expr: slo:errors:ratio5m > 0.01 and slo:errors:ratio1h > 0.01
//! ```
//!
//! # Fix
//! Add the recording rule for that window.
//!
//! # Source
//! Prometheus documentation, recording rules.

use std::collections::{BTreeMap, BTreeSet};

use crate::document::Node;
use crate::rules::kubernetes::objects::{node_at, text_at};
use crate::rules::prelude::*;
use crate::scan::prometheus::all_rules;

pub(crate) static RULE: Rule = Rule {
    id: "AL104",
    name: "series-that-nobody-records",
    group: Group::Alerts,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_unrecorded_series),
};

fn find_unrecorded_series(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let mut recorded: BTreeSet<&str> = BTreeSet::new();
    let mut families: BTreeMap<&str, &Node> = BTreeMap::new();
    for rule in all_rules(files) {
        let Some((name, node)) = text_at(rule, &["record"]).zip(node_at(rule, &["record"])) else {
            continue;
        };
        recorded.insert(name);
        if let Some(family) = without_window(name) {
            families.entry(family).or_insert(node);
        }
    }
    let written = files.prometheus_rules();
    let used: BTreeSet<&str> = written
        .expressions()
        .flat_map(|(_, own)| own.series())
        .map(|own| &*own.name)
        .collect();
    let unused = written
        .records
        .iter()
        .map(|(name, ..)| *name)
        .filter(|name| !used.contains(name));
    let renamed: BTreeMap<_, _> = unused
        .flat_map(|name| partial_names(name).map(move |key| (key, name)))
        .collect();
    for (node, expression) in files.prometheus_rules().expressions() {
        let missing: BTreeSet<&str> = expression
            .series()
            .map(|series| &*series.name)
            .filter(|name| !recorded.contains(name))
            .collect();
        for name in missing {
            let finding = || {
                RULE.finding(Place::Span(node.span), format!("no rule records `{name}`"))
                    .label("always empty")
                    .because("an expression over a missing series has no result, so its alert never fires")
                    .fix(format!("add a rule with `record: {name}`"))
            };
            if let Some(other) = without_window(name).and_then(|family| families.get(family)) {
                findings.push(finding().also(Place::Span(other.span), "recorded for another window"));
            } else if let Some(other) = partial_names(name).find_map(|key| renamed.get(&key)) {
                let mut found = finding().fix(format!("record it, or use `{other}`, which no rule uses"));
                files.mark_doubted(&mut found, "a rule file elsewhere may record the series");
                findings.push(found);
            }
        }
    }
}

/// The name `level:metric:operation` without each of its parts in turn.
fn partial_names(name: &str) -> impl Iterator<Item = [&str; 3]> {
    let parts = name
        .split_once(':')
        .and_then(|(level, rest)| Some((level, rest.split_once(':')?)));
    parts
        .into_iter()
        .flat_map(|(level, (metric, last))| [["", metric, last], [level, "", last], [level, metric, ""]])
}

/// Strips the window from a recorded name: `slo:errors:ratio5m` becomes `slo:errors:ratio`.
fn without_window(name: &str) -> Option<&str> {
    let rest = name
        .strip_suffix(['s', 'm', 'h', 'd', 'w'])
        .filter(|_| name.contains(':'))?;
    let family = rest.trim_end_matches(|c: char| c.is_ascii_digit());
    (family.len() < rest.len()).then_some(family)
}
