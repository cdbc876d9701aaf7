//! Patroni uses the obsolete etcd v2 API.
//!
//! # What it finds
//! A patroni.yml with an `etcd` section and no `etcd3` section, unless the configuration of the etcd that it lists has
//! `enable-v2: true`.
//!
//! # Why it matters
//! `etcd` is the v2 API, which is off by default since etcd 3.4 and gone in 3.6. Patroni cannot connect, so there is
//! no leader: the cluster does not start, or stops at the upgrade of etcd.
//!
//! # Example
//! ```yaml
//! etcd:
//!   hosts: etcd-1:2379,etcd-2:2379,etcd-3:2379
//! ```
//!
//! # Fix
//! Rename the section to `etcd3`. Its keys stay the same.
//!
//! # Source
//! F-PT-12: Patroni, docs/faq.rst.

use super::config_files::node_as_bool;
use crate::document::Node;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "PG004",
    name: "etcd-is-asked-in-the-old-api",
    group: Group::Postgres,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_etcd_v2_api),
};

fn find_etcd_v2_api(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let serves_v2 = |etcd: &Node| node_as_bool(etcd.get("enable-v2")) == Some(true);
    for member in files.chain().members() {
        let tree = member.config.tree;
        let Some(old) = tree.entry("etcd").filter(|_| tree.get("etcd3").is_none()) else {
            continue;
        };
        let mut addresses = member.consensus.iter().flat_map(|hosts| &hosts.addresses);
        let own = addresses.find_map(|address| files.chain().etcd.find(*address)?.config);
        if own.is_some_and(serves_v2) {
            continue;
        }
        let mut finding = RULE
            .finding(
                Place::Span(old.key_span),
                "Patroni uses an API that etcd no longer serves",
            )
            .label("the v2 API")
            .because(
                "v2 is off by default since etcd 3.4 and removed in 3.6: Patroni cannot connect, so there is no \
                 leader (F-PT-12)",
            )
            .fix("rename the section to `etcd3`; the keys in it stay as they are");
        if own.is_none() {
            files.mark_doubted(
                &mut finding,
                "its etcd may be old or have v2 turned on, and work until an upgrade",
            );
        }
        findings.push(finding);
    }
}
