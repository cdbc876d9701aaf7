//! A Prometheus rule uses a metric that its exporter does not have.
//!
//! # What it finds
//! A metric has the prefix of etcd, kube-state-metrics, Patroni or pgbouncer_exporter, but no examined release exports it and no
//! recording rule in the files creates it. The lists for etcd and kube-state-metrics come from their source code, because
//! counters appear only after their first event. `old or new` is accepted if `new` exists. The rule skips exporters that allow
//! custom metrics (postgres_exporter, node_exporter, redis_exporter) and HAProxy, whose two exporters use different names. It
//! also skips your own programs, `kube_customresource_…`, the self-metrics of kube-state-metrics and the debugging metrics of
//! etcd. Several exporters share the names of pgbouncer_exporter, so its metrics are checked only if the files run its image. The
//! rule reads hand-written rule files and PrometheusRule objects. For rendered rules, a test checks every metric against the
//! catalogue in `tests/metrics`.
//!
//! The rule also reports `patroni_master`, which Patroni 4 removed, unless the expression uses `patroni_primary` too.
//!
//! # Why it matters
//! The expression is always empty. The alert can never fire, so the system looks healthy.
//!
//! # Example
//! ```yaml
//! expr: kube_hpa_status_current_replicas == kube_hpa_spec_max_replicas     # gone since kube-state-metrics 2
//! ```
//!
//! # Fix
//! Use the current name of the metric, as the exporter's `/metrics` shows it.
//!
//! # Source
//! R-AL-19 (measured); F-PT-20.

use std::collections::{BTreeMap, BTreeSet};

use crate::diagnostics::nearest;
use crate::rules::kubernetes::objects::text_at;
use crate::rules::prelude::*;
use crate::scan::prometheus::all_rules;
use crate::scan::promql::Expression;

pub(crate) static RULE: Rule = Rule {
    id: "AL019",
    name: "metric-that-no-exporter-has",
    group: Group::Alerts,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_unknown_metrics),
};

/// The metrics of the exporters below, sorted.
const METRICS: &str = include_str!("metrics.txt");

/// Metric prefixes of exporters with a fixed set of metrics.
const CHECKED_PREFIXES: [(&str, &str); 4] = [
    ("etcd_", "etcd"),
    ("kube_", "kube-state-metrics"),
    ("patroni_", "Patroni"),
    ("pgbouncer_", "pgbouncer_exporter"),
];

/// Prefixes that belong to other exporters or allow arbitrary names.
const EXEMPT_PREFIXES: [&str; 5] = [
    "kube_customresource_",
    "kube_verticalpodautoscaler_",
    "kube_state_metrics_",
    "kube_apiserver_",
    "etcd_debugging_",
];

fn find_unknown_metrics(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let known: BTreeSet<&str> = METRICS.lines().collect();
    let recorded: BTreeSet<&str> = all_rules(files).filter_map(|rule| text_at(rule, &["record"])).collect();
    let others = ambiguous_prefixes(files);
    // Looking for the nearest name takes long; many rules may ask for the same.
    let mut fixes: BTreeMap<String, String> = BTreeMap::new();
    for (node, expression) in files.prometheus_rules().expressions() {
        let uses = |name: &str| expression.series().any(|series| series.name == name);
        if uses("patroni_master") && !uses("patroni_primary") && !recorded.contains("patroni_master") {
            findings.push(
                RULE.finding(Place::Span(node.span), "Patroni 4 has no metric `patroni_master`")
                    .label("empty from Patroni 4 on")
                    .because("Patroni 4 removed the metric, and a rule without data reports no error (F-PT-20)")
                    .fix("use `patroni_primary`, which Patroni 3 has too"),
            );
        }

        let missing: BTreeSet<&str> = expression
            .series()
            .map(|series| &*series.name)
            .filter(|name| find_exporter(name).is_some() && !known.contains(name) && !recorded.contains(name))
            .filter(|name| !others.iter().any(|start| name.starts_with(start)))
            .filter(|name| !has_fallback(expression, name, &known))
            .collect();
        for name in missing {
            let exporter = find_exporter(name).unwrap_or_default();
            let fix = fixes
                .entry(name.to_owned())
                .or_insert_with(|| suggest_fix(name, &known))
                .clone();
            findings.push(
                RULE.finding(Place::Span(node.span), format!("{exporter} has no metric `{name}`"))
                    .label("always empty")
                    .because("no release known to hagen exports it, and no recording rule creates it (R-AL-19)")
                    .fix(fix),
            );
        }
    }
}

/// Whether an expression takes another metric of the same exporter where a release does not have one: `old or new`.
fn has_fallback(expression: &Expression, name: &str, known: &BTreeSet<&str>) -> bool {
    expression.has_operator("or")
        && expression
            .series()
            .any(|other| find_exporter(&other.name) == find_exporter(name) && known.contains(&*other.name))
}

/// The name of the same exporter with the same words, or else the nearest, as a fix.
fn suggest_fix(name: &str, known: &BTreeSet<&str>) -> String {
    let start = CHECKED_PREFIXES
        .iter()
        .map(|(start, _)| *start)
        .find(|start| name.starts_with(start))
        .unwrap_or_default();
    let of_exporter = known.iter().copied().filter(|other| other.starts_with(start));
    let words = |name| str::split(name, '_').collect::<BTreeSet<_>>();
    let reordered = of_exporter.clone().find(|other| words(*other) == words(name));
    reordered.or_else(|| nearest(name, of_exporter)).map_or_else(
        || "look up its current name in the exporter's /metrics output".to_owned(),
        |near| format!("did you mean `{near}`?"),
    )
}

/// Returns the prefixes that cannot be checked. Several PgBouncer exporters share one, and kube-state-metrics 1.x used
/// other names.
fn ambiguous_prefixes(files: &FileSet) -> Vec<&'static str> {
    let runs = |image: &str| files.mentions(&[image]);
    let pools = !runs("prometheuscommunity/pgbouncer-exporter");
    let old = runs("kube-state-metrics:v1.") || runs("kube-state-metrics:1.");
    [("pgbouncer_", pools), ("kube_", old)]
        .into_iter()
        .filter_map(|(start, other)| other.then_some(start))
        .collect()
}

fn find_exporter(name: &str) -> Option<&'static str> {
    // Recorded series contain colons by convention, and `*_up` is often recorded elsewhere.
    if name.contains(':') || name.ends_with("_up") || EXEMPT_PREFIXES.iter().any(|start| name.starts_with(start)) {
        return None;
    }
    CHECKED_PREFIXES
        .iter()
        .find(|(start, _)| name.starts_with(start))
        .map(|(_, exporter)| *exporter)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::path::Path;

    use super::{CHECKED_PREFIXES, METRICS};

    #[test]
    fn words_in_another_order_come_before_a_similar_spelling() {
        let fix = super::suggest_fix("kube_deployment_status_available_replicas", &METRICS.lines().collect());
        assert_eq!(fix, "did you mean `kube_deployment_status_replicas_available`?");
    }

    #[test]
    fn the_list_is_that_of_the_catalogue() {
        let mut all = BTreeSet::new();
        for entry in std::fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/metrics")).unwrap() {
            let text = std::fs::read_to_string(entry.unwrap().path()).unwrap();
            for line in text.lines().skip(1) {
                let fields: Vec<&str> = line.split('\t').collect();
                let [name, kind, _, seen, ..] = fields[..] else {
                    panic!("{line}")
                };
                if seen == "unchecked" || !CHECKED_PREFIXES.iter().any(|(start, _)| name.starts_with(start)) {
                    continue;
                }
                let parts: &[&str] = match kind {
                    "histogram" => &["_bucket", "_sum", "_count"],
                    "summary" => &["", "_sum", "_count"],
                    _ => &[""],
                };
                all.extend(parts.iter().map(|part| format!("{name}{part}")));
            }
        }
        let listed: Vec<&str> = METRICS.lines().collect();
        assert_eq!(listed, all.iter().map(String::as_str).collect::<Vec<_>>());
    }
}
