//! A replica or a sentinel lacks the password of its Redis.
//!
//! # What it finds
//! A redis.conf of a replica, a cluster node or a server that sentinels watch has `requirepass`, but its `masterauth` is
//! missing or different. Or the `auth-pass` of its sentinels is missing or different. A file that includes others is skipped,
//! and so is a password that the command of its pod adds.
//!
//! # Why it matters
//! A replica that cannot log in receives no data. The primary needs `masterauth` too, because it returns as a replica
//! after a failover. Sentinels that cannot log in never fail over.
//!
//! # Example
//! ```text
//! replicaof 10.0.1.21 6379
//! requirepass {{ password }}
//! ```
//!
//! # Fix
//! Give `requirepass`, `masterauth` and `sentinel auth-pass` the same password on every host.
//!
//! # Source
//! F-RD-18, R-RD-18.

use std::collections::BTreeSet;

use super::config_files::{find_directive, is_on};
use super::servers::{SentinelMonitor, followed_primary, is_set_at_start, watched_groups};
use crate::document::Node;
use crate::rules::prelude::*;
use crate::rules::stores::doubted;
use crate::scan::redis_values::is_literal;

pub(crate) static RULE: Rule = Rule {
    id: "RD131",
    name: "peers-cannot-log-in",
    group: Group::Redis,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_missing_passwords),
};

const DOUBT: &str = "a script may set the password at the start";

fn find_missing_passwords(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let groups = watched_groups(view);
    let watched: BTreeSet<_> = groups
        .iter()
        .flat_map(|group| &group.servers)
        .map(|file| file.span)
        .collect();
    let replicates = |file: &&Node| {
        watched.contains(&file.span) || followed_primary(file).is_some() || is_on(file, "cluster-enabled")
    };
    findings.extend(
        view.of(Kind::Redis)
            .filter(replicates)
            .filter_map(|file| check_server(view, file)),
    );
    for group in &groups {
        let Some(server) = group.servers.first() else { continue };
        findings.extend(
            group
                .monitors
                .iter()
                .filter_map(|monitor| check_sentinel(view, *monitor, server)),
        );
    }
}

fn differ(left: &str, right: &str) -> bool {
    left != right && is_literal(left) && is_literal(right)
}

fn check_server(view: &View<'_>, file: &Node) -> Option<Diagnostic> {
    let either = |names: [&str; 2]| names.into_iter().find_map(|name| find_directive(file, name));
    let (required, password) = find_directive(file, "requirepass").filter(|(_, password)| !password.is_empty())?;
    let (entry, title) = match either(["masterauth", "primaryauth"]) {
        None if !is_set_at_start(view, file, "masterauth") => (required, "Redis has `requirepass` but no `masterauth`"),
        Some((entry, given)) if differ(given, password) && either(["masteruser", "primaryuser"]).is_none() => {
            (entry, "`masterauth` differs from `requirepass`")
        }
        _ => return None,
    };
    let finding = RULE
        .finding(Place::Span(entry.key_span), title)
        .because("as a replica it cannot log in to a primary with the same settings, so it replicates nothing")
        .fix("set `masterauth` to the password of `requirepass`");
    Some(doubted(finding, DOUBT))
}

fn check_sentinel(view: &View<'_>, monitor: SentinelMonitor<'_>, server: &Node) -> Option<Diagnostic> {
    let (_, password) = find_directive(server, "requirepass").filter(|(_, password)| !password.is_empty())?;
    let fails = match monitor.options("auth-pass").last() {
        Some(line) => {
            is_literal(line.primary) && differ(line.value, password) && monitor.options("auth-user").count() == 0
        }
        None => !is_set_at_start(view, monitor.file, "auth-pass"),
    };
    let name = monitor.name.escape_debug();
    let finding = RULE
        .finding(monitor.place(), format!("the sentinel lacks the password of `{name}`"))
        .because("it considers every server down and finds no replica to promote")
        .fix(format!(
            "set `sentinel auth-pass {name}` to the password of `requirepass`"
        ));
    fails.then(|| doubted(finding, DOUBT))
}
