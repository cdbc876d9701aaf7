//! A Redis Cluster node has a `replicaof` directive.
//!
//! # What it finds
//! `replicaof` (or `slaveof`) beside `cluster-enabled yes` in one redis.conf.
//!
//! # Why it matters
//! Redis refuses to start: "replicaof directive not allowed in cluster mode". In a cluster the nodes manage replication
//! themselves.
//!
//! # Example
//! ```text
//! cluster-enabled yes
//! replicaof 10.0.1.21 6379
//! ```
//!
//! # Fix
//! Remove the directive, and add the replica with `redis-cli --cluster add-node … --cluster-slave`, or `CLUSTER REPLICATE`.
//!
//! # Source
//! F-RD-12 (measured with 7.0.15).

use super::config_files::{find_directive, is_on};
use super::servers::redis_settings;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "RD001",
    name: "replicaof-in-a-cluster",
    group: Group::Redis,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_replicaof_in_cluster_mode),
};

fn find_replicaof_in_cluster_mode(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for file in redis_settings(files)
        .into_iter()
        .map(|settings| settings.file)
        .filter(|file| is_on(file, "cluster-enabled"))
    {
        let follows = ["replicaof", "slaveof"]
            .into_iter()
            .filter_map(|name| find_directive(file, name));
        for (entry, _) in follows.filter(|(_, words)| !words.eq_ignore_ascii_case("no one")) {
            let mut finding = RULE
                .finding(Place::Span(entry.key_span), "Redis does not start")
                .label("not allowed in cluster mode");
            if let Some((enabled, _)) = find_directive(file, "cluster-enabled") {
                finding = finding.also(Place::Span(enabled.key_span), "this is cluster mode");
            }
            findings.push(
                finding
                    .because(
                        "cluster nodes manage replication themselves, so this directive is a fatal error (F-RD-12)",
                    )
                    .fix("remove it, and add the replica with `redis-cli --cluster add-node … --cluster-slave`"),
            );
        }
    }
}
