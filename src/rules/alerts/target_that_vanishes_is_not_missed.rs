//! An alert on `up` does not fire when the target disappears.
//!
//! # What it finds
//! An alert that compares `up` of some targets with 0 or 1, while no rule among the files applies `absent()`,
//! `absent_over_time()` or `count()` to `up` of the same job. `vector(0)` in the expression counts as well. Alerts on
//! all targets are skipped, because some always exist. So are jobs whose targets are all written down in a
//! prometheus.yml, ScrapeConfig or Probe among the files. If the configuration of Prometheus has no job of that name,
//! the rule reports that instead.
//!
//! # Why it matters
//! `up` is 0 for a target that does not answer. When the target is removed, because its pods, its Service or a label are gone,
//! its `up` series disappears. The comparison returns nothing, so the alert misses the worst failure.
//!
//! # Example
//! ```yaml
//! - alert: ServiceDown
//!   expr: up{job="api"} == 0
//! ```
//!
//! # Fix
//! Use `up{job="api"} == 0 or absent(up{job="api"})`, or `count(up{job="api"} == 1) < 3 or absent(up{job="api"})` with the
//! required number of instances.
//!
//! # Source
//! F-PR-03, F-PR-04 (tried with promtool).

use std::cell::LazyCell;
use std::collections::BTreeSet;

use crate::rules::prelude::*;
use crate::scan::promql::{Expression, Series};
use crate::scan::scraping::Scraping;

pub(crate) static RULE: Rule = Rule {
    id: "AL001",
    name: "target-that-vanishes-is-not-missed",
    group: Group::Alerts,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_up_alerts_without_absent),
};

/// Functions that detect missing series.
const COUNTS: [&str; 4] = ["absent", "absent_over_time", "count", "vector"];

fn find_up_alerts_without_absent(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let alerts = files.alerts();
    let counted: BTreeSet<String> = alerts
        .iter()
        .flat_map(|alert| counted_series(&alert.expression))
        .map(target_key)
        .collect();
    let has_operator = ["PodMonitor", "Prometheus", "ServiceMonitor"]
        .iter()
        .any(|kind| files.objects(kind).next().is_some());
    let is_all_static = LazyCell::new(|| Scraping::of(files).jobs.values().copied().min() == Some(true));
    for alert in alerts.iter().filter(|alert| !alert.expression.calls_any(&COUNTS)) {
        let Some(up) = compared_up_series(&alert.expression) else {
            continue;
        };
        // Beside a probe, `up` tells only whether blackbox_exporter answers.
        let is_probe = alert.series().any(|series| series.name == "probe_success");
        if up.matchers.is_empty() || is_probe || counted.contains(&target_key(up)) {
            continue;
        }
        let scraping = Scraping::of(files);
        let knows_all_jobs =
            !has_operator && !scraping.has_unnamed_jobs && !scraping.servers.is_empty() && !scraping.jobs.is_empty();
        let jobs = selected_jobs(scraping, up);
        if knows_all_jobs && jobs.as_ref().is_some_and(|jobs| jobs.iter().all(Option::is_none)) {
            let mut found = RULE
                .finding(
                    alert.place(),
                    format!("`{}` may never fire: no scrape job has this name", alert.name),
                )
                .label("selects a job that the files do not configure")
                .because("without a target there is no `up` series, so the comparison returns nothing (F-PR-03)")
                .fix("select a job of `scrape_configs`, or add a job of this name");
            files.mark_doubted(&mut found, "another Prometheus may load the rule");
            findings.push(found);
            continue;
        }
        if knows_all_jobs && *is_all_static || jobs.is_some_and(|jobs| jobs.iter().all(|job| *job == Some(true))) {
            continue;
        }
        let selector = selector_text(up);
        findings.push(
            RULE.finding(
                alert.place(),
                format!("`{}` does not fire when the target disappears", alert.name),
            )
            .label("returns nothing without the target")
            .because("a removed target has no `up` series, so the comparison returns nothing (F-PR-03, F-PR-04)")
            .fix(format!(
                "add `or absent({selector})`, or count: `count({selector} == 1) < N or absent({selector})`"
            )),
        );
    }
}

fn selector_text(up: &Series) -> String {
    let matchers = up
        .matchers
        .iter()
        .map(|own| format!("{}{}\"{}\"", own.label, own.operator, own.value.escape_debug()));
    format!("up{{{}}}", matchers.collect::<Vec<_>>().join(","))
}

/// Identifies targets by their job, or else by the whole selector.
fn target_key(up: &Series) -> String {
    up.label_value("job").map_or_else(|| selector_text(up), str::to_owned)
}

/// For each name or prefix in the matcher of `job`: whether its targets are static, if it has any. Other patterns give
/// `None`.
fn selected_jobs(scraping: &Scraping, up: &Series) -> Option<Vec<Option<bool>>> {
    let select = |pattern: &str| {
        let start = pattern.trim_end_matches(".*");
        let fits = |name: &str| name == pattern || start != pattern && name.starts_with(start);
        let jobs = scraping
            .jobs
            .range(start.to_owned()..)
            .take_while(|(name, _)| fits(name));
        let is_literal = !start.contains(['(', ')', '[', '*', '+', '?', '$', '^', '{', '\\']);
        is_literal.then(|| jobs.map(|(_, is_static)| *is_static).min())
    };
    up.label_value("job")?.split('|').map(select).collect()
}

/// The `up` that an expression compares with 0 or 1.
fn compared_up_series(expression: &Expression) -> Option<&Series> {
    let mut states = expression
        .comparisons()
        .filter(|(_, _, number)| *number == 0.0 || *number == 1.0);
    states.find_map(|(part, _, _)| part.series().next().filter(|series| series.name == "up"))
}

/// The `up` series whose absence the expression detects.
fn counted_series(expression: &Expression) -> impl Iterator<Item = &Series> {
    let counts = expression.walk().filter(
        |part| matches!(part, Expression::Call(name, _) | Expression::Aggregation(name, ..) if COUNTS.contains(name)),
    );
    counts.flat_map(Expression::series).filter(|series| series.name == "up")
}
