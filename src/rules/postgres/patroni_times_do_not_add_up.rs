//! Patroni's `ttl` is too short for its `loop_wait` and `retry_timeout`.
//!
//! # What it finds
//! A patroni.yml with `loop_wait + 2 × retry_timeout` above `ttl` in `bootstrap.dcs` (the defaults are 10, 10 and 30). A
//! blueprint with such values is rejected (BP048).
//!
//! # Why it matters
//! The leader must renew its key before it expires, even if the consensus store answers only on the second attempt. Since
//! 3.2.0, Patroni adjusts your values and only logs the change. In earlier versions the key may expire during a retry, which
//! causes an unnecessary failover.
//!
//! # Example
//! ```yaml
//! bootstrap:
//!   dcs: {ttl: 20, loop_wait: 10, retry_timeout: 10}   # 10 + 2 × 10 > 20
//! ```
//!
//! # Fix
//! Set `ttl` to at least the sum, or shorten `loop_wait` or `retry_timeout`.
//!
//! # Source
//! F-PT-02: Patroni, docs/dynamic_configuration.rst and releases 3.2.0.

use super::config_files::{bootstrap_dcs, key_place, text_at};
use crate::document::Node;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "PG001",
    name: "patroni-times-do-not-add-up",
    group: Group::Postgres,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_inconsistent_timings),
};

/// The timing settings and their defaults.
const TIMES: [(&str, u64); 3] = [("ttl", 30), ("loop_wait", 10), ("retry_timeout", 10)];

fn find_inconsistent_timings(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for dcs in files.written_settings(Kind::Patroni).filter_map(bootstrap_dcs) {
        let [Some(ttl), Some(wait), Some(retry)] = TIMES.map(|(name, default)| seconds_or(dcs, name, default)) else {
            continue;
        };
        let needs = retry.saturating_mul(2).saturating_add(wait);
        if needs <= ttl {
            continue;
        }
        // The first one that is written.
        let written = TIMES.iter().filter_map(|(name, _)| dcs.entry(name));
        let mut written = written.map(|entry| (Place::Span(entry.value.span), &*entry.key));
        let place = written.next().map_or_else(|| key_place(dcs, &[]), |(place, _)| place);
        let finding = RULE
            .finding(place, "the leader may lose its key while it still tries to renew it")
            .worse_if_higher(needs - ttl)
            .because(format!("{wait} s + 2 × {retry} s = {needs} s > {ttl} s (F-PT-02)"))
            .fix(format!(
                "set `ttl: {needs}`, or a shorter `loop_wait` or `retry_timeout`"
            ));
        findings.push(written.fold(finding, |finding, (place, name)| finding.also(place, name)));
    }
}

fn seconds_or(dcs: &Node, name: &str, default: u64) -> Option<u64> {
    text_at(dcs, &[name]).map_or(Some(default), |text| text.parse().ok())
}
