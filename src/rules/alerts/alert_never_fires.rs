//! An alert can never fire.
//!
//! # What it finds
//! A comparison that no value meets, such as an error ratio above 1, `up < 0` or `count(…) == 0`. A pattern after `=`
//! instead of `=~`. A quantile over buckets whose label `le` is aggregated away. A rate over a window that is no longer
//! than every scrape interval in prometheus.yml. A metric of cloudwatch_exporter without an `offset`, while the
//! exporter backdates its samples. An alert with `for` whose label contains a `$value` that varies.
//!
//! A bucket or quantile that is selected by a whole number, such as `le="1"`, which Prometheus 3 stores as `1.0`. This is
//! an info unless an image or a Prometheus object in the files shows version 3.
//!
//! # Why it matters
//! Prometheus loads the rule and shows it as healthy, but not even a total outage fires it.
//!
//! # Example
//! ```yaml
//! expr: job:errors:ratio_rate1h > 14.4 * 0.1   # 144 % of the requests
//! ```
//!
//! # Fix
//! Follow the finding. Test each alert with `promtool test rules`.
//!
//! # Source
//! Prometheus documentation, querying basics; README of cloudwatch_exporter, Timestamps; F-PR-07.

use std::cell::{LazyCell, OnceCell};
use std::collections::BTreeMap;
use std::time::Duration;

use crate::document::Node;
use crate::knowledge::quantities::prometheus_duration;
use crate::kubernetes::operator_versions::{AddOn, MinorRelease};
use crate::rules::level::weigh_by_release;
use crate::rules::prelude::*;
use crate::scan::installed::installed_release;
use crate::scan::objects::text_at;
use crate::scan::prometheus::Alert;
use crate::scan::promql::bounds::{ValueBounds, value_bounds};
use crate::scan::promql::{Expression, Kept, Matcher, Series};
use crate::scan::scraping::Scraping;

pub(crate) static RULE: Rule = Rule {
    id: "AL119",
    name: "alert-never-fires",
    group: Group::Alerts,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_alerts_without_results),
};

/// An instant selector finds no sample that is older.
const LOOKBACK: Duration = Duration::from_secs(300);

/// The reason why an expression has no result.
struct EmptyResult {
    cause: String,
    fix: &'static str,
    doubt: Option<&'static str>,
}

struct ResultAnalysis<'a> {
    files: &'a FileSet,
    recorded: BTreeMap<&'a str, ValueBounds>,
    shortest_interval: OnceCell<Option<Duration>>,
}

fn find_alerts_without_results(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let mut analysis = ResultAnalysis {
        files: view,
        recorded: BTreeMap::new(),
        shortest_interval: OnceCell::new(),
    };
    for (name, _, expression) in &view.prometheus_rules().records {
        let (least, most) = value_bounds(expression, &BTreeMap::new());
        let known = analysis.recorded.entry(name).or_insert((least, most));
        *known = (known.0.min(least), known.1.max(most));
    }
    for (name, at, expression) in &view.prometheus_rules().records {
        let title = || format!("`{name}` records nothing, so no alert on it fires");
        findings.extend(
            analysis
                .check_rule(at, expression, Duration::MAX)
                .map(|empty| empty.into_finding(view, at, title())),
        );
    }
    for alert in view.alerts() {
        findings.extend(check_labels(alert));
        let offset = text_at(alert.group, &["query_offset"])
            .and_then(prometheus_duration)
            .unwrap_or_default();
        let empty = analysis.check_rule(alert.at, &alert.expression, offset);
        findings.extend(empty.map(|empty| empty.into_finding(view, alert.at, format!("`{}` never fires", alert.name))));
    }

    let installed = LazyCell::new(|| installed_release(view, AddOn::Prometheus));
    for (at, expression) in view.prometheus_rules().expressions() {
        let found = check_whole_bounds(at, expression);
        findings.extend(found.map(|found| weigh_by_release(found, MinorRelease(3, 0), *installed)));
    }
}

fn check_whole_bounds(at: &Node, expression: &Expression) -> Option<Diagnostic> {
    let has_both_forms = |whole: &Matcher| {
        let decimal = format!("{}.0", whole.value);
        expression
            .series()
            .any(|series| series.requires_label(&whole.label, &decimal))
    };
    let Matcher { label, value, .. } = expression
        .series()
        .filter_map(whole_bound)
        .find(|whole| !has_both_forms(whole))?;
    Some(
        RULE.finding(
            Place::Span(at.span),
            format!("`{label}=\"{value}\"` selects no series in Prometheus 3"),
        )
        .because(format!("Prometheus 3 stores this label as `{value}.0` (F-PR-07)"))
        .fix(format!(
            "use `{label}=~\"{value}([.]0)?\"`, which matches in Prometheus 2 and 3"
        )),
    )
}

/// The matcher that selects a bucket or a quantile by a whole number.
fn whole_bound(series: &Series) -> Option<&Matcher> {
    let label = if series.name.ends_with("_bucket") {
        "le"
    } else {
        "quantile"
    };
    let matcher = series
        .matchers
        .iter()
        .find(|matcher| matcher.label == label && matcher.is_positive())?;
    // From a million on, the label has an exponent. A quantile such as `99` is no label of a summary.
    let limit = if label == "le" { 999_999 } else { 1 };
    // A recording rule may set the label itself.
    (matcher.value.parse::<u32>().ok()? <= limit && !series.name.contains(':')).then_some(matcher)
}

fn check_labels(alert: &Alert<'_>) -> Option<Diagnostic> {
    text_at(alert.node, &["for"])
        .and_then(prometheus_duration)
        .filter(|wait| !wait.is_zero())?;
    let is_constant = matches!(
        alert.expression,
        Expression::Binary("==", ..) | Expression::Call("absent", _)
    );
    let labels = alert.node.get("labels")?.map().filter(|_| !is_constant)?;
    let label = labels
        .iter()
        .find(|label| text_at(&label.value, &[]).is_some_and(prints_value))?;
    Some(
        RULE.finding(
            Place::Span(label.value.span),
            format!("`{}` never fires while its value changes", alert.name),
        )
        .because("labels identify an alert, so each new value is a new alert whose `for` starts again")
        .fix("move the value to `annotations`"),
    )
}

/// A condition on the value gives only a few different labels.
fn prints_value(template: &str) -> bool {
    let mut actions = template.split("{{").skip(1).filter_map(|rest| rest.split("}}").next());
    actions.any(|action| {
        let words = Vec::from_iter(action.split([' ', '|', '(', ')']));
        (words.contains(&"$value") || words.contains(&".Value")) && !words.contains(&"if")
    })
}

impl EmptyResult {
    fn into_finding(self, view: &View<'_>, at: &Node, title: String) -> Diagnostic {
        let mut found = RULE
            .finding(Place::Span(at.span), title)
            .label("always empty")
            .because(self.cause)
            .fix(self.fix);
        self.doubt
            .into_iter()
            .for_each(|doubt| view.mark_doubted(&mut found, doubt));
        found
    }
}

impl ResultAnalysis<'_> {
    /// `offset` is the `query_offset` of the rule's group, or the longest time if that is unknown.
    fn check_rule(&self, at: &Node, expression: &Expression, offset: Duration) -> Option<EmptyResult> {
        // With `bool`, a comparison that fails still has a result.
        self.check(expression, offset)
            .filter(|_| text_at(at, &[]).is_some_and(|text| !text.contains("bool ")))
    }

    fn check(&self, expression: &Expression, offset: Duration) -> Option<EmptyResult> {
        let check = |part| self.check(part, offset);
        let own = match expression {
            Expression::Binary("or", left, right, _) => return check(left).filter(|_| check(right).is_some()),
            Expression::Binary("unless", left, _, _) => return check(left),
            Expression::Call("absent" | "absent_over_time" | "scalar" | "vector", _) => return None,
            Expression::Binary(operator @ (">" | ">=" | "<" | "<=" | "=="), left, right, _) => {
                self.check_comparison(operator, left, right)
            }
            Expression::Call("histogram_quantile", inside) => inside.last().and_then(check_buckets),
            Expression::Call("delta" | "deriv" | "increase" | "irate" | "rate", inside) => {
                inside.first().and_then(|series| self.check_window(series))
            }
            Expression::Series(series) => check_matchers(series).or_else(|| self.check_sample_age(series, offset)),
            _ => None,
        };
        own.or_else(|| expression.children().find_map(check))
    }

    fn check_comparison(&self, operator: &str, left: &Expression, right: &Expression) -> Option<EmptyResult> {
        let (least, most) = value_bounds(left, &self.recorded);
        let (low, high) = value_bounds(right, &self.recorded);
        let round = |number: f64| (number * 1e6).round() / 1e6;
        let cause = if operator == ">" && most <= low || matches!(operator, ">=" | "==") && most < low {
            format!(
                "the value is at most {}, so it is never {operator} {}",
                round(most),
                round(low)
            )
        } else if operator == "<" && least >= high || matches!(operator, "<=" | "==") && least > high {
            format!(
                "the value is at least {}, so it is never {operator} {}",
                round(least),
                round(high)
            )
        } else {
            return None;
        };
        let fix = match left {
            Expression::Aggregation("count", ..) | Expression::Call("count_over_time", _) => {
                "use `absent(…)`: a count of no series is empty, not 0"
            }
            _ => "use a threshold that the value can reach; a ratio of 5 % is `0.05`",
        };
        Some(EmptyResult {
            cause,
            fix,
            doubt: None,
        })
    }

    fn check_window(&self, series: &Expression) -> Option<EmptyResult> {
        let Expression::Series(Series { range: Some(range), .. }) = series else {
            return None;
        };
        let shortest = self.shortest_interval.get_or_init(|| {
            let scraping = Scraping::of(self.files);
            let intervals = scraping.intervals.iter().map(|text| prometheus_duration(text));
            intervals
                .min()?
                .filter(|_| scraping.servers.iter().any(|server| server.loads_rules))
        });
        let window = range.as_secs();
        let interval = shortest.filter(|interval| range <= interval)?.as_secs();
        Some(EmptyResult {
            cause: format!("a rate needs two samples, but the window is {window} s and scrapes are {interval} s apart"),
            fix: "use a window of four scrape intervals or more",
            doubt: Some("another Prometheus may load the rule"),
        })
    }

    fn check_sample_age(&self, series: &Series, offset: Duration) -> Option<EmptyResult> {
        let scraping = Scraping::of(self.files);
        let reach = series
            .range
            .unwrap_or(LOOKBACK)
            .saturating_add(series.offset)
            .saturating_add(offset)
            .as_secs();
        let age = scraping.sample_age(&series.name).filter(|age| *age >= reach.max(1))?;
        Some(EmptyResult {
            cause: format!("cloudwatch_exporter backdates its samples by {age} s, and the query looks back {reach} s"),
            fix: "use `set_timestamp: false` in the exporter's configuration, or add an `offset` of its delay",
            doubt: scraping
                .ignores_timestamps
                .then_some("the job with `honor_timestamps: false` may be the exporter's"),
        })
    }
}

fn check_matchers(series: &Series) -> Option<EmptyResult> {
    let is_pattern = |value: &str| {
        matches!(value.as_bytes(), [b'1'..=b'5', b'.', b'.'])
            || !value.contains('/') && (value.contains(".*") || value.contains(".+"))
    };
    let matcher = series
        .matchers
        .iter()
        .find(|matcher| matcher.operator == "=" && is_pattern(&matcher.value))?;
    Some(EmptyResult {
        cause: format!(
            "`=` compares `{}` with the literal text `{}`",
            matcher.label, matcher.value
        ),
        fix: "use `=~` for a regular expression",
        doubt: None,
    })
}

fn check_buckets(buckets: &Expression) -> Option<EmptyResult> {
    let Expression::Aggregation("avg" | "max" | "sum", kept, _) = buckets else {
        return None;
    };
    let has_bounds = match kept {
        Kept::None => false,
        Kept::By(labels) => labels.iter().any(|label| label == "le" || label == "vmrange"),
        Kept::Without(labels) => labels.iter().all(|label| label != "le"),
    };
    // A native histogram has no `_bucket` series, and needs no `le`.
    (!has_bounds && buckets.series().any(|series| series.name.ends_with("_bucket"))).then(|| EmptyResult {
        cause: "`histogram_quantile` needs the label `le`, which the aggregation drops".to_owned(),
        fix: "aggregate `by (le)`",
        doubt: None,
    })
}
