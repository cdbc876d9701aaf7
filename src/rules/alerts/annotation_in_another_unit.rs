//! An alert annotation shows the value in the wrong unit.
//!
//! # What it finds
//! An annotation that prints `$value` with `humanizePercentage`, while the expression is `rate()`, `irate()` or `increase()`
//! without any division, which gives a rate or a count. The rule also reports an annotation that prints `$value` with
//! `humanizeDuration`, while the metric is in bytes. The rule reads hand-written rule files and PrometheusRule objects.
//!
//! # Why it matters
//! Five errors per second appear as 500 %. The on-call engineer looks for the wrong problem, or stops trusting the alert.
//!
//! # Example
//! ```yaml
//! expr: rate(http_requests_total{status=~"5.."}[5m]) > 0.05
//! annotations:
//!   description: "Error rate: {{ $value | humanizePercentage }}"
//! ```
//!
//! # Fix
//! Make the expression a ratio (AL003), or print `{{ $value | humanize }}` with its unit: `errors/s`.
//!
//! # Source
//! R-AL-04.

use crate::rules::prelude::*;
use crate::scan::prometheus::Alert;

pub(crate) static RULE: Rule = Rule {
    id: "AL004",
    name: "annotation-in-another-unit",
    group: Group::Alerts,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_wrong_annotation_units),
};

fn find_wrong_annotation_units(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for alert in files.alerts() {
        for annotation in alert
            .node
            .get("annotations")
            .and_then(|node| node.map())
            .unwrap_or_default()
        {
            let Some(text) = annotation.value.scalar().map(|scalar| &*scalar.text) else {
                continue;
            };
            let Some((shown, actual)) = unit_mismatch(alert, text) else {
                continue;
            };
            findings.push(
                RULE.finding(
                    Place::Span(annotation.value.span),
                    format!("`{}` shows its value as {shown}, but it is {actual}", alert.name),
                )
                .label(format!("as {shown}"))
                .also(alert.place(), actual)
                .because("the displayed value differs from the measured value (R-AL-04)")
                .fix("print it with `humanize` and its unit, or change the expression to match the text"),
            );
        }
    }
}

/// Returns the displayed unit and the actual unit, if they differ.
fn unit_mismatch(alert: &Alert<'_>, text: &str) -> Option<(&'static str, &'static str)> {
    let inside: Vec<&str> = text
        .split("{{")
        .skip(1)
        .filter_map(|part| part.split("}}").next())
        .collect();
    let is_value = |part: &str| part.contains("$value") || part.contains(".Value");
    let shown = |with: &str| inside.iter().any(|part| is_value(part) && part.contains(with));
    let expression = &alert.expression;
    let counts = expression.calls_any(&["rate", "irate", "increase", "delta", "deriv"]);
    // A rate of seconds is a ratio.
    let of_time = expression.series().any(|series| series.name.contains("_seconds"));
    let recorded = expression.series().any(|series| series.name.contains(':'));
    match () {
        () if shown("humanizePercentage") && counts && !expression.has_operator("/") && !of_time && !recorded => {
            Some((
                "a percentage",
                if expression.calls_any(&["increase"]) {
                    "a number of events"
                } else {
                    "events per second"
                },
            ))
        }
        () if shown("humanizeDuration") && !expression.has_operator("/") && !counts => {
            let bytes = expression
                .series()
                .next()
                .is_some_and(|series| series.name.ends_with("_bytes"));
            bytes.then_some(("a duration", "bytes"))
        }
        () => None,
    }
}
