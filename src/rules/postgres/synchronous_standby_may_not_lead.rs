//! The synchronous standby is not allowed to become the primary.
//!
//! # What it finds
//! The Patroni files of one `scope` use `synchronous_mode`, and only one member is allowed to lead. All others have
//! `nofailover: true` or `failover_priority: 0`, and one of them lacks `nosync: true`. The rule sees only the files that you pass
//! to it.
//!
//! # Why it matters
//! In synchronous mode, Patroni promotes only the synchronous standby. If that standby is excluded from failover, the cluster has
//! no leader after the primary fails.
//!
//! # Example
//! ```yaml
//! # pg-2.yml, beside pg-1.yml
//! tags: {nofailover: true}
//! ```
//!
//! # Fix
//! Add a standby that can be promoted, and set `nosync: true` on the one that cannot.
//!
//! # Source
//! Patroni, docs/replication_modes.rst, and issue 2222.

use std::collections::BTreeMap;

use super::config_files::{is_synchronous, node_as_bool, node_at, nofailover_tag};
use crate::document::Node;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "PG110",
    name: "synchronous-standby-may-not-lead",
    group: Group::Postgres,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_unpromotable_synchronous_standbys),
};

fn find_unpromotable_synchronous_standbys(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let clusters = files.chain().patroni_clusters().map(|cluster| {
        cluster
            .members
            .iter()
            .map(|member| (member.name, member.config.tree))
            .collect::<BTreeMap<_, _>>()
    });
    for members in clusters.filter(|members| members.len() > 1) {
        let leading = members.values().filter(|tree| nofailover_tag(tree).is_none()).count();
        if leading > 1 || !members.values().any(|tree| is_synchronous(tree)) {
            continue;
        }
        let waited_for = |tree: &&&Node| node_as_bool(node_at(tree, &["tags", "nosync"])) != Some(true);
        let Some(tag) = members
            .values()
            .filter(waited_for)
            .find_map(|tree| nofailover_tag(tree))
        else {
            continue;
        };
        findings.push(
            RULE.finding(
                Place::Span(tag.span),
                "no member can be promoted when the primary is lost",
            )
            .label("the synchronous standby is excluded from failover")
            .because(
                "in synchronous mode only the synchronous standby is promoted, and no other standby in these \
                 files is eligible",
            )
            .fix("add a standby that can be promoted, and set `nosync: true` next to this tag"),
        );
    }
}
