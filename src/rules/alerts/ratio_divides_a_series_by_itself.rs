//! A ratio divides each series by itself, so its value never changes.
//!
//! # What it finds
//! An alert or a recording rule divides some series of a metric by more series of the same metric, and both sides keep
//! the label that selects the former. That happens without an aggregation, and with an aggregation such as
//! `sum by (code)`. The rule skips a division with `on` or `ignoring`.
//!
//! # Why it matters
//! Prometheus divides the series that have equal labels. The series with `code="500"` is therefore divided by itself,
//! and the result is 1. An alert on the error ratio then fires for one failed request in 100,000, and an alert on the
//! success ratio never fires.
//!
//! # Example
//! ```yaml
//! expr: rate(http_requests_total{code=~"5.."}[5m]) / rate(http_requests_total[5m]) > 0.05
//! ```
//!
//! # Fix
//! Wrap both sides in `sum without (code) (…)`, or in a `sum by` that does not list the label.
//!
//! # Source
//! F-PR-08: Prometheus, Operators, "Vector matching" (tried with promtool).

use std::collections::BTreeSet;

use crate::rules::prelude::*;
use crate::scan::promql::{Expression, Series, VectorMatching};

pub(crate) static RULE: Rule = Rule {
    id: "AL122",
    name: "ratio-divides-a-series-by-itself",
    group: Group::Alerts,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_constant_ratios),
};

/// The functions that turn each series into one series with the same labels.
const PER_SERIES_FUNCTIONS: [&str; 5] = ["count_over_time", "increase", "irate", "rate", "sum_over_time"];

fn find_constant_ratios(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let rules = view.prometheus_rules();
    let alerts = rules.alerts.iter().map(|it| (it.name, it.at, &it.expression));
    let records = rules.records.iter().map(|(name, at, it)| (*name, *at, it));

    for (name, at, expression) in alerts.chain(records) {
        let Some(labels) = expression.walk().find_map(labels_of_constant_ratio) else {
            continue;
        };
        let labels = Vec::from_iter(labels).join(", ");
        let title = format!("`{}` divides each series by itself", name.escape_debug());
        findings.push(
            RULE.finding(Place::Span(at.span), title)
                .label(format!("both sides keep `{labels}`"))
                .because("Prometheus divides the series that have equal labels, so the quotient is always 1 (F-PR-08)")
                .fix(format!("aggregate both sides with `sum without ({labels})`")),
        );
    }
}

/// If this is a division of series by themselves, returns the labels that were meant to select a share of them.
fn labels_of_constant_ratio(expression: &Expression) -> Option<BTreeSet<&str>> {
    let Expression::Binary("/", part, whole, VectorMatching::AllLabels) = expression else {
        return None;
    };
    kept_selecting_labels(without_factor(part), whole)
}

/// `100 * a / b` divides `100 * a`.
fn without_factor(expression: &Expression) -> &Expression {
    let Expression::Binary("*", left, right, _) = expression else {
        return expression;
    };
    if matches!(**left, Expression::Number(_)) {
        right
    } else if matches!(**right, Expression::Number(_)) {
        left
    } else {
        expression
    }
}

/// The labels by which `part` selects from `whole`. `None` unless both compute the same, and keep all of these labels.
fn kept_selecting_labels<'a>(part: &'a Expression, whole: &Expression) -> Option<BTreeSet<&'a str>> {
    match (part, whole) {
        (Expression::Series(part), Expression::Series(whole)) => selecting_labels(part, whole),
        (Expression::Call(name, part), Expression::Call(other, whole))
            if name == other && PER_SERIES_FUNCTIONS.contains(name) =>
        {
            kept_selecting_labels(part.first()?, whole.first()?)
        }
        (Expression::Aggregation("sum", kept, part), Expression::Aggregation("sum", other, whole)) => {
            // If a sum drops one of the labels, the denominator gets series that the numerator lacks.
            let labels = kept_selecting_labels(part.first()?, whole.first()?)?;
            let keeps_all = kept == other && labels.iter().all(|label| kept.includes(label));
            keeps_all.then_some(labels)
        }
        _ => None,
    }
}

/// The labels of the matchers that only `part` has. `None` if the selectors differ in any other way, or not at all.
fn selecting_labels<'a>(part: &'a Series, whole: &Series) -> Option<BTreeSet<&'a str>> {
    let has_same_samples = part.name == whole.name && part.range == whole.range && part.offset == whole.offset;
    let is_subset = whole.matchers.iter().all(|matcher| part.matchers.contains(matcher));
    let further = part.matchers.iter().filter(|matcher| !whole.matchers.contains(matcher));
    let labels = BTreeSet::from_iter(further.map(|matcher| matcher.label.as_str()));
    (has_same_samples && is_subset && !labels.is_empty()).then_some(labels)
}
