//! A Patroni timing setting is below its minimum.
//!
//! # What it finds
//! A patroni.yml with `ttl` below 20, `loop_wait` below 1 or `retry_timeout` below 3 in `bootstrap.dcs`. A blueprint with such
//! values is rejected (BP047).
//! In hand-written files the finding is at most a warning, because Patroni may replace the value and run.
//!
//! # Why it matters
//! Depending on its version, Patroni rejects the value or replaces it. The failover time then differs from what you configured.
//!
//! # Example
//! ```yaml
//! bootstrap:
//!   dcs: {ttl: 10}
//! ```
//!
//! # Fix
//! Raise the value. The shortest sensible settings are `ttl: 20`, `loop_wait: 5` and `retry_timeout: 5`.
//!
//! # Source
//! F-PT-01: Patroni, patroni/validator.py.

use super::config_files::bootstrap_dcs;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "PG002",
    name: "patroni-times-below-their-floor",
    group: Group::Postgres,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(|view, findings| check_with(PREMISES, find_timings_below_minimum, view, findings)),
};

const PREMISES: &[Premise] = &[Premise::Assumed("Patroni may replace the value and run")];

const MINIMUMS: [(&str, i64); 3] = [("ttl", 20), ("loop_wait", 1), ("retry_timeout", 3)];

fn find_timings_below_minimum(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for dcs in files.written_settings(Kind::Patroni).filter_map(bootstrap_dcs) {
        for (name, least) in MINIMUMS {
            let Some(node) = dcs.get(name) else { continue };
            let seconds = node.scalar().and_then(|scalar| scalar.text.parse::<i64>().ok());
            let Some(seconds) = seconds.filter(|seconds| *seconds < least) else {
                continue;
            };
            findings.push(
                RULE.finding(
                    Place::Span(node.span),
                    format!("Patroni does not accept `{name}: {seconds}`"),
                )
                .label(format!("below {least}"))
                .because(format!(
                    "{seconds} < {least}: it is refused or replaced, depending on the version (F-PT-01)"
                ))
                .fix(format!("set `{name}: {least}` or more")),
            );
        }
    }
}
