//! The router closes database sessions after a few idle seconds.
//!
//! # What it finds
//!
//! A backend of HAProxy for PostgreSQL has a `timeout server` or `timeout client` of 30 seconds or less, and no
//! `timeout tunnel`.
//!
//! # Why it matters
//!
//! To HAProxy, a session is idle while a query runs and while it waits in a pool. Migrations, dumps and reports fail, and pools
//! hand out dead connections.
//!
//! # Example
//!
//! ```text
//! listen primary
//!     timeout server 5s
//! ```
//!
//! # Fix
//!
//! Set both timeouts to `30m` or more. Let `on-marked-down shutdown-sessions` end the sessions of a lost primary.
//!
//! # Source
//!
//! HAProxy configuration manual, `timeout server` and `timeout tunnel`.

use std::collections::BTreeSet;

use super::config_files::{line_arguments, word_after};
use crate::blueprint::units::Duration;
use crate::knowledge::quantities::haproxy_millis;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "PG190",
    name: "router-cuts-quiet-sessions",
    group: Group::Postgres,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_short_session_timeouts),
};

fn find_short_session_timeouts(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let mut seen = BTreeSet::new();
    for section in view.chain().backends.iter().map(|backend| backend.section) {
        let timeout = |side: &str| {
            section
                .all_lines("timeout")
                .find_map(|line| Some((line.value.span, word_after(line_arguments(line), side)?)))
        };
        // A frontend has its own timeout for clients.
        let client = timeout("client").filter(|_| section.entry.key.starts_with("listen"));
        let used = timeout("tunnel").map_or_else(|| [timeout("server"), client], |tunnel| [Some(tunnel), None]);
        let mut times = used
            .into_iter()
            .flatten()
            .filter_map(|(at, text)| Some((at, haproxy_millis(text)?)));
        let short = times.find(|(_, millis)| (1..=30_000).contains(millis));
        let Some((at, millis)) = short.filter(|(at, _)| seen.insert((at.file, at.start))) else {
            continue;
        };
        let name = section.name().escape_debug();
        let time = Duration::from_millis(millis);
        findings.push(
            RULE.finding(
                Place::Span(at),
                format!("`{name}` closes a session that has no traffic for {time:#}"),
            )
            .identified_by(&[section.name()])
            .worse_if_lower(time)
            .because("a longer query fails, and an idle connection in a pool is dead when it is used")
            .fix("set `timeout client 30m` and `timeout server 30m`"),
        );
    }
}
