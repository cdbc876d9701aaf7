//! Cross-region replication connects to one host instead of the current primary.
//!
//! # What it finds
//! On hosts: an address in `crossRegion.endpoints` that is the address of one member or router of a region that has several. On
//! any platform: the same address for two regions. In Patroni files: a `standby_cluster` whose `host` is one member of another
//! cluster that has several.
//!
//! The rule cannot resolve DNS names.
//! In hand-written files the finding is at most a warning, because the cluster works until that member fails.
//!
//! # Why it matters
//! After a failover within a region, local clients reach the new primary. The other region still connects to the named host. If
//! that host is lost, the replica cluster falls behind although its source is healthy. If two regions share an address, a
//! standby may try to stream from itself.
//!
//! # Example
//! ```yaml
//! postgres:
//!   main:
//!     platform: hosts
//!     hosts: {pg-1: {address: 10.0.1.11, zone: a}, pg-2: {address: 10.0.2.11, zone: b}, …}
//!     crossRegion: {to: [south], endpoints: {north: 10.0.1.11, south: pg.south.example.com}}
//! ```
//!
//! # Fix
//! Give each region its own DNS name or virtual address that points to all routers of that region. A region with
//! `router.virtualAddress` needs no entry in `endpoints`.
//!
//! # Source
//! R-PG-30 (good practice); PostgreSQL, libpq connection strings; Patroni, docs/standby_cluster.rst.

use std::collections::BTreeMap;

use super::config_files::{bootstrap_dcs, node_at, text_at};
use crate::assess::survival::standby::shared_endpoints;
use crate::blueprint::Postgres;
use crate::document::Node;
use crate::rules::prelude::*;
use crate::scan::chain::members::follows_another_cluster;

pub(crate) static RULE: Rule = Rule {
    id: "PG030",
    name: "endpoint-of-one-machine",
    group: Group::Postgres,
    level: Level::Error,
    security: false,
    fields: &[
        "postgres.*.crossRegion.endpoints",
        "postgres.*.hosts.*.address",
        "postgres.*.router.hosts.*.address",
    ],
    check: Check::Both(find_single_host_endpoints, |view, findings| {
        check_with(PREMISES, find_single_host_endpoints_in_files, view, findings)
    }),
};

const PREMISES: &[Premise] = &[Premise::Assumed("the cluster works until that member fails")];

fn find_single_host_endpoints(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for cluster in blueprint.postgres.iter().filter(|cluster| cluster.is_self_hosted()) {
        check_duplicates(cluster, findings);
        if !cluster.on_kubernetes() {
            check_single_host(blueprint, cluster, findings);
        }
    }
}

fn check_duplicates(cluster: &Postgres, findings: &mut Vec<Diagnostic>) {
    let at = path!["postgres", cluster.name, "crossRegion", "endpoints"];
    for (region, other) in shared_endpoints(cluster) {
        findings.push(
            RULE.finding(
                Place::Value(at.key(region)),
                format!("`{region}` and `{other}` of `{}` have the same endpoint", cluster.name),
            )
            .also(Place::Value(at.key(other)), "the other region's endpoint")
            .because("a standby region may connect to itself and receive no WAL")
            .fix("use an address that points only to the primary of this region"),
        );
    }
}

fn check_single_host(blueprint: &Blueprint, cluster: &Postgres, findings: &mut Vec<Diagnostic>) {
    let at = path!["postgres", cluster.name];
    for region in &blueprint.regions {
        let Some(endpoint) = cluster.endpoint(&region.name) else {
            continue;
        };
        let routers = cluster.routers(region);
        let members = cluster.members(region);
        let own = &cluster.spec.router.hosts;
        let (of, name, count) = if let Some(router) = routers.iter().find(|router| router.address == endpoint) {
            let of = if own.is_empty() {
                at.key("hosts")
            } else {
                at.key("router").key("hosts")
            };
            (of, &router.name, routers.len())
        } else if let Some(member) = members.iter().find(|member| member.address == endpoint) {
            (at.key("hosts"), &member.name, members.len())
        } else {
            continue;
        };
        if count < 2 {
            continue;
        }
        findings.push(
            RULE.finding(
                Place::Value(at.key("crossRegion").key("endpoints").key(&region.name)),
                format!(
                    "the replica clusters of `{}` in other regions depend on `{name}` alone",
                    cluster.name
                ),
            )
            .also(
                Place::Value(of.key(name).key("address")),
                format!("1 of {count} in `{}`", region.name),
            )
            .because(format!(
                "when `{name}` is lost the region fails over, but the other regions still connect to `{name}`"
            ))
            .fix(match cluster.virtual_address(&region.name) {
                Some(address) => format!("use the virtual address, {address}, or leave this entry out"),
                None => format!(
                    "use a DNS name that points to all {count} routers of `{}`, or replace this entry with \
                     `router.virtualAddress`",
                    region.name
                ),
            }),
        );
    }
}

fn find_single_host_endpoints_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let mut clusters: BTreeMap<&str, Vec<(&Node, &str)>> = BTreeMap::new();
    for tree in files.of(Kind::Patroni).filter(|tree| !follows_another_cluster(tree)) {
        let address = node_at(tree, &["postgresql", "connect_address"]);
        if let Some(scope) = text_at(tree, &["scope"])
            && let Some(address) = address
        {
            let text = address.scalar().map_or("", |scalar| &*scalar.text);
            clusters.entry(scope).or_default().push((address, text));
        }
    }
    for tree in files.of(Kind::Patroni) {
        let Some(home) = bootstrap_dcs(tree).and_then(|dcs| dcs.get("standby_cluster")) else {
            continue;
        };
        let Some(host) = home
            .get("host")
            .and_then(|host| Some((host, host.scalar()?.text.trim())))
        else {
            continue;
        };
        // At another port of the same machine there may be a router, which knows the primary.
        let named = format!("{}:{}", host.1, text_at(home, &["port"]).unwrap_or("5432"));
        let member = clusters
            .iter()
            .filter(|(_, members)| members.len() > 1)
            .find_map(|(scope, members)| {
                let (address, _) = members.iter().find(|(_, address)| *address == named)?;
                Some((scope, members.len(), address))
            });
        let Some((scope, count, address)) = member else {
            continue;
        };
        findings.push(
            RULE.finding(
                Place::Span(host.0.span),
                format!(
                    "the standby cluster of `{}` replicates from a single host",
                    scope.escape_debug()
                ),
            )
            .label("one member of the source cluster")
            .also(Place::Span(address.span), format!("1 of {count}"))
            .because(
                "after a failover in the source cluster, that member is a replica or gone, and the standby cluster \
                 falls behind",
            )
            .fix("use an address that points to the primary, or a comma-separated list of all members"),
        );
    }
}
