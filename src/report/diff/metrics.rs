//! A comparison for Prometheus.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use clap::ValueEnum as _;

use super::DiffReport;
use crate::diff::Risk;
use crate::report::place::one_line;

/// Formats a comparison as Prometheus metrics: differences by artifact and risk, unreadable sources, and the time
/// (`now`, in Unix seconds). If any source failed, zero-valued series are omitted, because they are not known to be
/// zero.
pub fn metrics(report: &DiffReport<'_>, blueprint: &str, error_count: usize, now: u64) -> String {
    let label = |text: &str| one_line(text).replace('\\', "\\\\").replace('"', "\\\"");
    let mut out = String::new();
    let mut family = |name: &str, help: &str, series: Vec<(String, u64)>| {
        let series: Vec<_> = series
            .into_iter()
            .filter(|(_, number)| error_count == 0 || *number > 0)
            .collect();
        if error_count > 0 && series.is_empty() {
            return;
        }
        let _ = writeln!(out, "# HELP {name} {help}\n# TYPE {name} gauge");
        for (labels, number) in series {
            let _ = writeln!(out, "{name}{{blueprint=\"{}\"{labels}}} {number}", label(blueprint));
        }
    };
    let all = &report.comparison.differences;
    let by_risk = Risk::value_variants().iter().map(|risk| {
        let count = all.iter().filter(|difference| difference.risk() == *risk).count();
        (format!(",risk=\"{}\"", risk.name()), count as u64)
    });
    family(
        "hagen_diff_differences",
        "Objects and files that are not deployed as rendered.",
        by_risk.collect(),
    );
    let unrated = all.iter().filter(|difference| !difference.is_rated()).count() as u64;
    family(
        "hagen_diff_unrated",
        "Differences with a change that no rule rates.",
        vec![(String::new(), unrated)],
    );
    let mut artifacts: BTreeMap<String, u64> = BTreeMap::new();
    for difference in all {
        let labels = format!(
            ",region=\"{}\",artifact=\"{}\",risk=\"{}\"",
            label(difference.region.as_deref().unwrap_or("global")),
            label(&difference.artifact),
            difference.risk().name()
        );
        *artifacts.entry(labels).or_default() += 1;
    }
    family(
        "hagen_diff_artifact_differences",
        "Differences by region and rendered file; a file without differences has no series.",
        artifacts.into_iter().collect(),
    );
    family(
        "hagen_diff_same",
        "Objects and files that are deployed as rendered.",
        vec![(String::new(), report.comparison.same as u64)],
    );
    family(
        "hagen_diff_unread_sources",
        "Sources that could not be read or compared.",
        vec![(String::new(), error_count as u64)],
    );
    family(
        "hagen_diff_uncompared",
        "Parts of datastores that were not compared, for example for lack of a permission.",
        vec![(String::new(), report.comparison.gaps as u64)],
    );
    family(
        "hagen_diff_last_run_timestamp_seconds",
        "When the comparison was made.",
        vec![(String::new(), now)],
    );
    out
}
