//! Patroni's etcd keeps every revision.
//!
//! # What it finds
//! Patroni connects through `etcd3` to a cluster whose configuration has no `auto-compaction-retention`, or sets it to
//! zero. Each cluster is reported once.
//!
//! # Why it matters
//! Patroni writes its keys every few seconds and never compacts them. At its quota, by default 2 GiB, etcd refuses all
//! writes, and no member can take the leader key.
//!
//! # Example
//! ```yaml
//! name: etcd-1
//! data-dir: /var/lib/etcd   # and no auto-compaction-retention
//! ```
//!
//! # Fix
//! Set `auto-compaction-mode: periodic` and `auto-compaction-retention: 1h` on every member.
//!
//! # Source
//! etcd, maintenance guide: history compaction and space quota.

use std::collections::BTreeSet;

use super::config_files::{key_place, text_at};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "PG192",
    name: "etcd-is-never-compacted",
    group: Group::Postgres,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_missing_compaction),
};

const RETENTION: &str = "auto-compaction-retention";

fn find_missing_compaction(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let chain = view.chain();
    let clients = chain
        .members()
        .filter_map(|member| member.consensus.as_ref())
        .filter(|hosts| hosts.store == "etcd3");
    let used = clients
        .flat_map(|hosts| &hosts.addresses)
        .filter_map(|address| chain.etcd.find(*address));
    let mut unreported = BTreeSet::from_iter(used.map(|list| &list.peers));
    for list in &chain.etcd.lists {
        let Some(config) = list.config else { continue };
        let compacts = config.get(RETENTION).is_some() && !matches!(text_at(config, &[RETENTION]), Some("" | "0"));
        if !compacts && unreported.remove(&list.peers) {
            let mut finding = RULE
                .finding(key_place(config, &[RETENTION]), "Patroni's etcd keeps every revision")
                .because("etcd grows to its quota and then refuses writes, so no member can take the leader key")
                .fix("set `auto-compaction-mode: periodic` and `auto-compaction-retention: 1h` on every member");
            view.mark_doubted(&mut finding, "a job or another client may compact it");
            findings.push(finding);
        }
    }
}
