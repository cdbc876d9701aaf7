//! An alert's text uses a label that its expression drops.
//!
//! # What it finds
//! `$labels.NAME` (or `.Labels.NAME`) in a label or annotation of an alert whose expression, apart from its comparisons with
//! numbers, is an aggregation that does not keep `NAME`. Rule files do not show the labels of a metric, so expressions without an
//! aggregation are skipped. The rule reads hand-written rule files and PrometheusRule objects. The finding is an info in a stock
//! alert of kube-prometheus.
//!
//! # Why it matters
//! The label is empty, so the message reads "High error rate on ". Alertmanager cannot group or route by it either.
//!
//! # Example
//! ```yaml
//! expr: sum by (job) (rate(http_requests_total{status=~"5.."}[5m])) > 1
//! annotations: {summary: "Errors on {{ $labels.service }}"}
//! ```
//!
//! # Fix
//! Keep the label (`sum by (job, service)`), or leave it out of the text.
//!
//! # Source
//! R-AL-17.

use crate::document::Node;
use crate::rules::prelude::*;
use crate::scan::objects::text_at;
use crate::scan::prometheus::Alert;
use crate::scan::promql::{Expression, Kept};

pub(crate) static RULE: Rule = Rule {
    id: "AL017",
    name: "label-that-is-gone",
    group: Group::Alerts,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_dropped_labels),
};

fn find_dropped_labels(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for alert in files.alerts() {
        let Some((name, kept)) = outer_aggregation(&alert.expression) else {
            continue;
        };
        for text in templated_values(alert) {
            let Some(gone) = referenced_labels(text).into_iter().find(|label| !kept.includes(label)) else {
                continue;
            };
            let mut found = RULE
                .finding(
                    Place::Span(text.span),
                    format!("`{}` uses the label `{gone}`, which its expression drops", alert.name),
                )
                .label("empty in every message")
                .also(alert.place(), format!("`{name}` does not keep it"))
                .because("an aggregation keeps only the labels that it groups by (R-AL-17)")
                .fix(match kept {
                    Kept::By(labels) if !labels.is_empty() => {
                        format!(
                            "use `{name} by ({}, {gone})`, or leave the label out of the text",
                            labels.join(", ")
                        )
                    }
                    Kept::Without(_) => format!("leave `{gone}` out of `without`, or out of the text"),
                    _ => format!("use `{name} by ({gone})`, or leave the label out of the text"),
                });
            if is_stock(alert) {
                lower(
                    &mut found,
                    Level::Info,
                    "kube-prometheus generates this alert, so the fix belongs there",
                );
            }
            findings.push(found);
        }
    }
}

/// Whether an alert links to the runbooks of kube-prometheus.
fn is_stock(alert: &Alert<'_>) -> bool {
    let runbook = text_at(alert.node, &["annotations", "runbook_url"]).unwrap_or_default();
    ["runbooks.prometheus-operator.dev/", "/kube-prometheus/wiki/"]
        .iter()
        .any(|place| runbook.contains(place))
}

/// Returns the aggregation that determines the result's labels, looking through comparisons with numbers.
fn outer_aggregation(expression: &Expression) -> Option<(&'static str, &Kept)> {
    match expression {
        // These return the series themselves, with all their labels.
        Expression::Aggregation("topk" | "bottomk" | "count_values", _, _) => None,
        Expression::Aggregation(name, kept, _) => Some((*name, kept)),
        Expression::Binary(">" | "<" | ">=" | "<=" | "==" | "!=", left, right, _) => match (&**left, &**right) {
            (left, Expression::Number(_)) => outer_aggregation(left),
            (Expression::Number(_), right) => outer_aggregation(right),
            _ => None,
        },
        _ => None,
    }
}

fn templated_values<'a>(alert: &Alert<'a>) -> impl Iterator<Item = &'a Node> {
    let maps = ["labels", "annotations"]
        .into_iter()
        .filter_map(move |key| alert.node.get(key)?.map());
    maps.flatten().map(|entry| &entry.value)
}

fn referenced_labels(text: &Node) -> Vec<&str> {
    let text = text.scalar().map_or("", |scalar| &*scalar.text);
    let mut labels = Vec::new();
    for part in text.split("{{").skip(1).filter_map(|part| part.split("}}").next()) {
        for mark in ["$labels.", ".Labels."] {
            let names = part.split(mark).skip(1);
            labels.extend(names.filter_map(|rest| {
                rest.split(|c: char| !c.is_ascii_alphanumeric() && c != '_')
                    .next()
                    .filter(|name| !name.is_empty())
            }));
        }
    }
    labels
}
