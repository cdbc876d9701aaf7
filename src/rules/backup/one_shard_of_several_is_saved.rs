//! The backup of a Redis Cluster covers only one shard.
//!
//! # What it finds
//! A script with one `redis-cli --rdb`, outside of loops and functions, where every configuration of Redis beside it says
//! `cluster-enabled yes`, in a file or in the arguments of a container.
//!
//! Beside other Redis servers, the host after `-h` must name a workload that mounts such a configuration.
//!
//! # Why it matters
//! A cluster node has only the keys of its own slots: a third of all keys with three shards. The file is a valid snapshot of
//! that node and does not show that the other keys are missing.
//!
//! # Example
//! ```yaml
//! apiVersion: v1
//! kind: ConfigMap
//! metadata: {name: redis}
//! data:
//!   redis.conf: |
//!     port 6379
//!     cluster-enabled yes
//!   backup.sh: |
//!     #!/bin/sh
//!     set -e
//!     redis-cli -h redis-0.redis --rdb /backup/dump.rdb
//! ```
//!
//! # Fix
//! Take a snapshot of every primary at the same time. `redis-cli CLUSTER NODES` lists them.
//!
//! # Source
//! R-BK-09, F-RD-10: Redis Cluster specification, key distribution.

use std::collections::BTreeSet;

use crate::rules::prelude::*;
use crate::scan::dumps::find_dumps;
use crate::scan::mounts::mounting_containers;
use crate::scan::objects::{Object, all_objects, command_option, list_at};

pub(crate) static RULE: Rule = Rule {
    id: "BK009",
    name: "one-shard-of-several-is-saved",
    group: Group::Backup,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_single_shard_backups),
};

fn find_single_shard_backups(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let enables_cluster = |tree: &crate::document::Node| {
        let value = tree.get("cluster-enabled").and_then(crate::document::Node::scalar);
        value.is_some_and(|value| value.text.trim() == "yes")
    };
    let mut containers = all_objects(view)
        .filter_map(Object::template)
        .flat_map(|pod| list_at(pod, &["spec", "containers"]));
    let has_cluster_flag = containers
        .any(|container| command_option(container, "--cluster-enabled").is_some_and(|(_, word)| word == "yes"));
    let clustered =
        (has_cluster_flag || view.of(Kind::Redis).next().is_some()) && view.of(Kind::Redis).all(enables_cluster);
    let readers = view
        .of(Kind::Redis)
        .filter(|tree| enables_cluster(tree))
        .flat_map(|it| mounting_containers(view, it));
    let workloads: BTreeSet<&str> = readers.map(|reader| reader.object.name()).collect();
    for script in view.scripts() {
        let runs = script.commands();
        let dumps = find_dumps(&runs);
        let mut of_redis = dumps.iter().filter(|dump| dump.tool == "redis-cli");
        let Some(dump) = of_redis.next() else { continue };
        if of_redis.next().is_some() {
            continue;
        }
        let host = dump
            .arguments
            .iter()
            .skip_while(|word| word.text != "-h")
            .nth(1)
            .map(|it| script.expand(&it.text));
        let is_node = host.is_some_and(|host| {
            let pod = host.split('.').next().unwrap_or_default();
            workloads.contains(pod.trim_end_matches(|c: char| c.is_ascii_digit()).trim_end_matches('-'))
        });
        if !(clustered || is_node) || dump.run.in_loop || dump.run.in_function {
            continue;
        }
        findings.push(
            RULE.finding(
                script.place(dump.run.start, dump.run.end),
                "the backup covers only one shard of the Redis Cluster",
            )
            .because("a node has only the keys of its own slots, so the other shards are not saved (R-BK-09)")
            .fix("save every primary: `redis-cli CLUSTER NODES` lists them"),
        );
    }
}
