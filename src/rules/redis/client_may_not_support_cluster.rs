//! A service takes one address from a Redis that is a Cluster only by default.
//!
//! # What it finds
//! A Redis that hagen runs has no `topology`, and a service takes its `{host}`, `{port}` or URL. For any other Redis
//! without `topology`, `hagen check` prints only a note.
//!
//! # Why it matters
//! The default is Redis Cluster, in which each node serves a part of the keys. An ordinary client does not follow the
//! redirections to the other nodes, so most of its commands fail with `MOVED`.
//!
//! # Example
//! ```yaml
//! services:
//!   web: {needs: {redis.cache: {env: REDIS_URL}}}
//! redis:
//!   cache: {memory: 256Mi}
//! ```
//!
//! # Fix
//! If the client supports Redis Cluster, set `topology: cluster`, which changes no rendered object. Otherwise, on
//! Kubernetes, set `topology: standalone` for one server, or `topology: sentinel` for failover behind one address.
//!
//! # Source
//! R-RD-13.

use crate::blueprint::redis_router::single_address_client;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "RD013",
    name: "client-may-not-support-cluster",
    group: Group::Redis,
    level: Level::Warning,
    security: false,
    fields: &["redis.*.topology"],
    check: Check::Blueprint(find_ordinary_clients),
};

fn find_ordinary_clients(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for redis in blueprint.clusters_by_default() {
        let name = &redis.name;
        let Some(client) = single_address_client(&blueprint.spec, name) else {
            continue;
        };

        let platform = if redis.on_kubernetes() {
            ""
        } else {
            "run it on Kubernetes, and "
        };
        let title = format!("`{name}` has no `topology`, so its client `{client}` must support Redis Cluster");
        findings.push(
            RULE.finding(Place::Key(path!["redis", name]), title)
                .label("a Redis Cluster by default")
                .also(Place::Key(path!["services", client]), "takes one address from it")
                .because("each node serves only some keys, so an ordinary client fails with MOVED (R-RD-13)")
                .fix(format!(
                    "if the client supports it, set `topology: cluster`; otherwise {platform}set \
                     `topology: standalone` for one server, or `topology: sentinel` for failover"
                )),
        );
    }
}
