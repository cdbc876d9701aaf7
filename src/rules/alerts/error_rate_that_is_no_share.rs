//! An alert uses the number of errors instead of the error ratio.
//!
//! # What it finds
//! An alert that compares `rate()`, `irate()` or `increase()` of requests that failed with a number above 0, without dividing by
//! all requests. Failed requests are series whose metric's name has `request` or `response` in it and that a matcher selects by
//! status, or whose name says `error` or `fail` as well. Comparisons with 0 are correct for jobs and archivers, and are skipped.
//! The rule also skips a number that `and` joins to a ratio with a threshold (a minimum traffic condition), and the status 429
//! alone, which means that the client sent too many requests. The rule reads hand-written rule files and PrometheusRule objects.
//! The finding is a warning if a ratio seems intended: the threshold is below 1, the name says rate, ratio or percent, or the
//! metric counts all requests. Otherwise it is an info.
//!
//! # Why it matters
//! A fixed number does not suit both high and low traffic. At 1000 requests per second, a threshold of 0.05 errors per second
//! fires when only 0.006 % fail. At night, with 0.03 requests per second, it does not fire even if all fail.
//!
//! # Example
//! ```yaml
//! expr: rate(http_requests_total{status=~"5.."}[5m]) > 0.05
//! ```
//!
//! # Fix
//! Use `sum(rate(http_requests_total{status=~"5.."}[5m])) / sum(rate(http_requests_total[5m])) > 0.05`. Better still,
//! alert on the burn rate of an objective (AL008).
//!
//! # Source
//! R-AL-03 (tried with promtool).

use crate::rules::prelude::*;
use crate::scan::promql::{Expression, Series};

pub(crate) static RULE: Rule = Rule {
    id: "AL003",
    name: "error-rate-that-is-no-share",
    group: Group::Alerts,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_absolute_error_thresholds),
};

fn find_absolute_error_thresholds(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for alert in files.alerts() {
        let Some((series, number)) = absolute_threshold(&alert.expression) else {
            continue;
        };
        let mut found = RULE
            .finding(
                alert.place(),
                format!("`{}` uses the number of errors, not the error ratio", alert.name),
            )
            .label(format!("{number}, regardless of traffic"))
            .because(
                "it fires on a tiny error ratio at high traffic, and misses a total failure at low traffic (R-AL-03)",
            )
            .fix(suggest_fix(&series.name));
        let name = alert.name.to_ascii_lowercase();
        let counts_failures = ["fail", "error"].iter().any(|word| series.name.contains(word));
        let names_a_ratio = ["rate", "ratio", "percent"].iter().any(|word| name.contains(word));
        if number >= 1.0 && counts_failures && !names_a_ratio && !files.is_complete() {
            lower(&mut found, Level::Info, "the alert may be meant to count failures");
        }
        findings.push(found);
    }
}

/// A metric that counts only failures cannot be its own denominator.
fn suggest_fix(name: &str) -> String {
    let counts_them_alone = ["fail", "error"].iter().any(|word| name.contains(word));
    let name = name.escape_debug();
    if counts_them_alone {
        format!("divide `rate({name}[5m])` by the rate of all requests, and compare the ratio: `> 0.05`")
    } else {
        format!("divide by all requests: `sum(rate({name}{{…}}[5m])) / sum(rate({name}[5m])) > 0.05`")
    }
}

/// Finds a failed-request series compared with a constant. Skips comparisons joined to a ratio by `and`, where the
/// constant is a noise floor.
fn absolute_threshold(expression: &Expression) -> Option<(&Series, f64)> {
    let mut open = vec![expression];
    while let Some(next) = open.pop() {
        if matches!(next, Expression::Binary("and", left, right, _) if compares_ratio(left) || compares_ratio(right)) {
            continue;
        }
        let found = next.as_comparison().and_then(|(part, op, number)| {
            let above = matches!(op, ">" | ">=") && number > 0.0;
            let counts = above && !part.has_operator("/") && part.calls_any(&["rate", "irate", "increase"]);
            let failed = part.series().find(|series| is_failed_request(series));
            failed.filter(|_| counts).map(|series| (series, number))
        });
        if found.is_some() {
            return found;
        }
        open.extend(next.children().rev());
    }
    None
}

/// Whether the expression compares a quotient of two series.
fn compares_ratio(expression: &Expression) -> bool {
    let divides = |part: &Expression| {
        let Expression::Binary("/", left, right, _) = part else {
            return false;
        };
        left.series().next().is_some() && right.series().next().is_some()
    };
    expression.walk().any(|part| match part {
        Expression::Binary(">" | ">=" | "<" | "<=", left, right, _) => {
            left.walk().any(divides) || right.walk().any(divides)
        }
        _ => false,
    })
}

fn is_failed_request(series: &Series) -> bool {
    let names = |words: &[&str]| words.iter().any(|word| series.name.contains(word));
    // Security alerts count rejected clients, whatever their ratio.
    let refused = ["401", "403", "429"];
    let labels = ["status", "code", "status_code", "response_code"];
    if labels.iter().any(|label| {
        series
            .label_value(label)
            .is_some_and(|code| code.split('|').all(|status_code| refused.contains(&status_code)))
    }) {
        return false;
    }
    let status = series.matchers.iter().any(|matcher| {
        let by_status = matches!(
            &*matcher.label,
            "status" | "code" | "status_code" | "response_code" | "grpc_code" | "grpc_status"
        );
        let failed = matcher.value.starts_with(['4', '5']);
        let succeeded = matcher.value.starts_with('2') || matches!(&*matcher.value, "OK" | "0");
        by_status && if matcher.is_positive() { failed } else { succeeded }
    });
    names(&["request", "response"]) && (status || names(&["error", "fail"]))
        || names(&["http_errors", "http_server_errors", "grpc_errors"])
}
