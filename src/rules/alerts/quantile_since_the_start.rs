//! A quantile covers all requests since the process started.
//!
//! # What it finds
//! `histogram_quantile` over the buckets of a histogram (`…_bucket`) without `rate` or `increase`, in rule files of Prometheus and in
//! PrometheusRule objects.
//!
//! # Why it matters
//! Bucket counters only grow. After a week of fast responses, an hour of slow ones does not move the quantile. The alert fires
//! far too late or never, and keeps firing long after the recovery.
//!
//! # Example
//! ```yaml
//! expr: histogram_quantile(0.99, sum by (le) (http_request_duration_seconds_bucket)) > 1
//! ```
//!
//! # Fix
//! Use `histogram_quantile(0.99, sum by (le) (rate(http_request_duration_seconds_bucket[5m])))`.
//!
//! # Source
//! Prometheus documentation, histograms and summaries; functions (`histogram_quantile`).

use crate::rules::prelude::*;
use crate::scan::promql::Expression;

pub(crate) static RULE: Rule = Rule {
    id: "AL103",
    name: "quantile-since-the-start",
    group: Group::Alerts,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_quantiles_without_rate),
};

/// Functions that turn a counter into its recent growth.
const GROWTH: [&str; 5] = ["rate", "irate", "increase", "delta", "idelta"];

fn find_quantiles_without_rate(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for (node, expression) in files.prometheus_rules().expressions() {
        let Some(series) = expression.walk().find_map(raw_bucket_series) else {
            continue;
        };
        findings.push(
            RULE.finding(
                Place::Span(node.span),
                format!("the quantile of `{series}` covers all requests since the process started"),
            )
            .label("no `rate`")
            .because("bucket counters only grow, so earlier requests hide the current slow ones")
            .fix(format!("use `rate({series}[5m])` inside the quantile")),
        );
    }
}

/// Finds a bucket series that `histogram_quantile` uses without a rate.
fn raw_bucket_series(part: &Expression) -> Option<&str> {
    let Expression::Call("histogram_quantile", _) = part else {
        return None;
    };
    let mut buckets = part.series().map(|series| &*series.name);
    // A name with a colon comes from a recording rule and is already a rate.
    buckets
        .find(|name| name.ends_with("_bucket") && !name.contains(':'))
        .filter(|_| !part.calls_any(&GROWTH))
}
