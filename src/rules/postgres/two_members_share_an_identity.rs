//! Two members of a cluster have the same name or address.
//!
//! # What it finds
//!
//! Two files of one Patroni cluster have the same `name` with different addresses, or the same `connect_address` with
//! different names. The finding is a warning unless a router shows that the cluster has a member for each file.
//!
//! # Why it matters
//!
//! Patroni keeps one key and one slot for each name, and refuses to start a second member under it. With a copied
//! address, standbys stream from the wrong host after a failover.
//!
//! # Example
//!
//! ```text
//! name: pg-2     # in the files of pg-2 and pg-3
//! ```
//!
//! # Fix
//!
//! Give each member its own name and its own addresses.
//!
//! # Source
//!
//! Patroni, docs/yaml_configuration.rst (`name`, `connect_address`).

use std::collections::BTreeMap;

use super::config_files::{key_place, text_at};
use crate::rules::prelude::*;
use crate::scan::chain::address::literal;

pub(crate) static RULE: Rule = Rule {
    id: "PG187",
    name: "two-members-share-an-identity",
    group: Group::Postgres,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_shared_identities),
};

const IDENTITIES: [&[&str]; 3] = [
    &["name"],
    &["postgresql", "connect_address"],
    &["restapi", "connect_address"],
];

fn find_shared_identities(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let chain = view.chain();
    for cluster in chain.patroni_clusters() {
        let mut seen = BTreeMap::new();
        for tree in cluster.members.iter().map(|member| member.config.tree) {
            let values = IDENTITIES.map(|path| text_at(tree, path).and_then(literal));
            let shared = IDENTITIES.into_iter().zip(values).find_map(|(path, value)| {
                let (first, same) = *seen.entry((path, value?)).or_insert((tree, values));
                // If all are equal, these are two copies of one member's file.
                (same != values).then_some((path, first))
            });
            let Some((path, first)) = shared else { continue };
            let key = path.join(".");
            let mut finding = RULE
                .finding(key_place(tree, path), format!("two members have the same `{key}`"))
                .also(key_place(first, path), "the other member")
                .because("Patroni tells its members apart by their names, and reaches them at their addresses")
                .fix(format!("give this member its own `{key}`"));
            if chain
                .backends_of(cluster)
                .all(|backend| backend.servers.len() < cluster.members.len())
            {
                view.mark_doubted(&mut finding, "the two files may not be in use together");
            }
            findings.push(finding);
        }
    }
}
