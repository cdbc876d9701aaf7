//! Redis needs all its replicas, or more than it has, to accept writes.
//!
//! # What it finds
//! `min-replicas-to-write` is above the number of replicas. If it equals that number, the finding is a warning. An
//! operator's object gives the number. For plain files it is estimated from the servers and sentinels of one primary,
//! and the finding is a warning.
//!
//! # Why it matters
//! After a failover the new primary has one replica less. It then refuses every write until the lost host is back.
//!
//! # Example
//! ```text
//! # One primary, two replicas
//! min-replicas-to-write 2
//! ```
//!
//! # Fix
//! Keep the setting below the number of replicas.
//!
//! # Source
//! F-RD-15.

use super::config_files::first_argument;
use super::servers::{followed_primary, watched_groups};
use crate::document::Node;
use crate::rules::prelude::*;
use crate::rules::stores::{check_stores, doubted};

pub(crate) static RULE: Rule = Rule {
    id: "RD133",
    name: "writes-need-every-replica",
    group: Group::Redis,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_unreachable_write_quorums),
};

fn find_unreachable_write_quorums(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    check_stores(view, &["replicas", "clusterSize", "customConfig"], findings, |store| {
        check_minimum(
            store.configs_of(Kind::Redis).next()?,
            store.members?.value.checked_sub(1)? as usize,
        )
    });
    for group in watched_groups(view).iter().filter(|_| view.is_hand_written()) {
        let written = group
            .servers
            .iter()
            .filter(|file| followed_primary(file).is_some())
            .count();
        // One file may serve many hosts. Each usually has a sentinel, and the quorum is their majority.
        let quorum = group
            .monitors
            .iter()
            .filter_map(|monitor| monitor.quorum)
            .max()
            .unwrap_or(2);
        let replicas = if written > 1 {
            written
        } else {
            (quorum.max(2) - 1).saturating_mul(2)
        };
        let finding = group.servers.iter().find_map(|file| check_minimum(file, replicas));
        findings.extend(finding.map(|finding| doubted(finding, "more replicas may run than the files suggest")));
    }
}

fn check_minimum(file: &Node, replicas: usize) -> Option<Diagnostic> {
    let (entry, text) =
        first_argument(file, "min-replicas-to-write").or(first_argument(file, "min-slaves-to-write"))?;
    let needed = text.parse::<usize>().ok().filter(|needed| *needed >= replicas.max(1))?;
    let (level, title) = if needed > replicas {
        (RULE.level, "Redis refuses every write")
    } else {
        (Level::Warning, "Redis refuses writes whenever one node is down")
    };
    Some(
        RULE.finding_as(level, Place::Span(entry.value.span), title)
            .label(format!("needs {needed} of {replicas} replicas"))
            .because("the primary answers NOREPLICAS while fewer replicas are connected (F-RD-15)")
            .fix(format!(
                "set `min-replicas-to-write {}`, or add replicas",
                replicas.saturating_sub(1)
            )),
    )
}
