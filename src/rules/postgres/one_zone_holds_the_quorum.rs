//! etcd loses its quorum when one zone fails.
//!
//! # What it finds
//! A region has two or more PostgreSQL members, and the etcd members outside one zone are fewer than a majority, `n / 2 + 1`. On
//! Kubernetes, members are spread evenly over the zones of the region. On hosts, the rule uses their `zone`, and a member without
//! one counts as outside. The rule also reports an even number of etcd members, or fewer than three, if the number is derived
//! from the PostgreSQL hosts. `validate` checks an explicit number (BP157).
//!
//! The rule reports nothing about a region with one zone (nothing is left to fail over to), about the Kubernetes API as consensus
//! (its own etcd is not visible to hagen), or about a zone that runs all PostgreSQL members anyway.
//! In an etcd configuration file the finding is a warning, because no objective requires a working failover.
//!
//! In a configuration of etcd: an `initial-cluster` of fewer than three members, or of an even number. Files do not show their
//! zones.
//!
//! The rule reads `ETCD_INITIAL_CLUSTER` in an environment file too. It also warns if a patroni.yml lists one server
//! of etcd or ZooKeeper, or two that no file shows to be part of a larger cluster.
//!
//! # Why it matters
//! Without a majority Patroni's leader demotes itself and no other member may take over: the database is read-only until the
//! zone is back, however many standbys there are. With two zones one of them always has the majority.
//!
//! # Example
//! ```yaml
//! regions:
//!   home: {role: primary, zones: [a, b]}
//! postgres:
//!   main: {members: 3, consensus: {kind: etcd, members: 3}}   # 2 in one zone, 1 in the other
//! ```
//!
//! # Fix
//! Spread three etcd members over three zones, or five as 2-2-1. The third zone needs only an etcd member.
//! For a site with two machines, a small third one with etcd alone is enough. List all three in `consensus.hosts`; an entry with
//! the name and address of a PostgreSQL host is that same machine.
//!
//! # Source
//! F-PT-14: Patroni, docs/ha_multi_dc.rst; etcd documentation, FAQ.

use std::collections::{BTreeMap, BTreeSet};

use crate::blueprint::placement::majority;
use crate::blueprint::{Postgres, Region};
use crate::rules::prelude::*;
use crate::scan::chain::members::DatabaseMember;

pub(crate) static RULE: Rule = Rule {
    id: "PG005",
    name: "one-zone-holds-the-quorum",
    group: Group::Postgres,
    level: Level::Error,
    security: false,
    fields: &[
        "postgres.*.consensus.members",
        "postgres.*.consensus.hosts",
        "postgres.*.hosts",
        "regions.*.zones",
    ],
    check: Check::Both(find_fragile_etcd_quorums, find_fragile_etcd_quorums_in_files),
};

fn find_fragile_etcd_quorums(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for cluster in blueprint.postgres.iter().filter(|cluster| cluster.uses_patroni()) {
        for region in blueprint.regions.iter().filter(|region| cluster.role(region).is_some()) {
            if cluster.member_count(region) < 2 || cluster.etcd_count(region) == 0 {
                continue;
            }
            findings.extend(check_member_count(cluster, region).or_else(|| check_zone_spread(cluster, region)));
        }
    }
}

/// The field that determines the number of etcd members.
fn members_place(cluster: &Postgres) -> Place {
    let at = path!["postgres", cluster.name];
    match (cluster.on_kubernetes(), cluster.spec.consensus.hosts.is_empty()) {
        (true, _) => Place::Value(at.key("consensus").key("members")),
        (false, false) => Place::Key(at.key("consensus").key("hosts")),
        (false, true) => Place::Key(at.key("hosts")),
    }
}

/// Reports a bad member count that validation does not catch.
fn check_member_count(cluster: &Postgres, region: &Region) -> Option<Diagnostic> {
    let n = cluster.etcd_count(region);
    let seen = cluster.on_kubernetes() || (region.is_primary() && !cluster.spec.consensus.hosts.is_empty());
    if seen || (n >= 3 && !n.is_multiple_of(2)) {
        return None;
    }
    let why = match n {
        1 => "the loss of one host stops etcd".to_owned(),
        2 => "a quorum of two members needs both: replication and promotion work while both hosts run; when one is \
              lost, there is no failover and no promotion, and a primary stops taking writes"
            .to_owned(),
        _ => format!(
            "the quorum of {n} members is {}, so they tolerate no more failures than {} members do",
            majority(n),
            n - 1
        ),
    };
    let fix = match n {
        1 | 2 => {
            "list 3 hosts for each region under `consensus: {hosts: …}`: the PostgreSQL hosts with their own names \
             and addresses, and a third in another zone; a small machine with etcd alone is enough. Without a third \
             host, waive this rule"
        }
        _ => "name 3 hosts, or 5, under `consensus: {hosts: …}`, in three zones",
    };
    Some(
        RULE.finding(
            members_place(cluster),
            format!("`{}` has {n} etcd members in `{}`", cluster.name, region.name),
        )
        .because(format!("{why} (R-PG-05)"))
        .fix(fix),
    )
}

/// The etcd members in each zone: how many, or at least so many.
fn members_by_zone(cluster: &Postgres, region: &Region) -> BTreeMap<String, usize> {
    let mut zones: BTreeMap<String, usize> = BTreeMap::new();
    if cluster.on_kubernetes() {
        let n = cluster.etcd_count(region);
        let z = region.spec.zones.len().max(1);
        for (at, zone) in region.spec.zones.iter().enumerate() {
            zones.insert(zone.clone(), n / z + usize::from(at < n % z));
        }
        return zones;
    }
    for zone in cluster.etcd(region).into_iter().filter_map(|member| member.zone) {
        *zones.entry(zone).or_default() += 1;
    }
    zones
}

fn check_zone_spread(cluster: &Postgres, region: &Region) -> Option<Diagnostic> {
    let n = cluster.etcd_count(region);
    let majority = majority(n);
    if region.spec.zones.len() < 2 || n < 3 {
        return None;
    }
    let (zone, held) = members_by_zone(cluster, region)
        .into_iter()
        .max_by_key(|(_, held)| *held)?;
    let all_there = !cluster.on_kubernetes() && cluster.members(region).iter().all(|member| member.zone == zone);
    if n - held >= majority || all_there {
        return None;
    }
    let z = region.spec.zones.len();
    let fix = if cluster.on_kubernetes() && z == 2 {
        format!(
            "give `{}` a third zone; an etcd member is all that has to run there",
            region.name
        )
    } else {
        "spread 3 etcd members over 3 zones, or 5 as 2-2-1".to_owned()
    };
    let title = if cluster.on_kubernetes() {
        format!(
            "one zone of `{}` runs {held} of the {n} etcd members of `{}`",
            region.name, cluster.name
        )
    } else {
        format!(
            "zone `{zone}` runs {held} of the {n} etcd members of `{}`",
            cluster.name
        )
    };
    Some(
        RULE.finding(members_place(cluster), title)
            .also(
                Place::Value(path!["regions", region.name, "zones"]),
                format!("{z} zones"),
            )
            .because(format!(
                "without that zone {} of {n} are left, and a majority is {n} / 2 + 1 = {majority}: no member may \
                 become primary until the zone is back (R-PG-05)",
                n - held
            ))
            .fix(fix),
    )
}

fn find_fragile_etcd_quorums_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let mut seen = BTreeSet::new();
    let members = files.chain().patroni_clusters().map(|cluster| &cluster.members);
    findings.extend(members.filter_map(|members| members.iter().find_map(|member| check_listed_hosts(files, member))));
    for list in files.chain().etcd.lists.iter().filter(|list| seen.insert(&list.peers)) {
        let n = list.peers.len();
        let majority = majority(n);
        if n == 0 || n >= 3 && !n.is_multiple_of(2) {
            continue;
        }
        findings.push(
            RULE.finding_as(
                Level::Warning,
                Place::Span(list.span),
                "etcd loses its quorum too easily",
            )
            .label(format!("{n} members"))
            .because(format!(
                "the quorum is {n} / 2 + 1 = {majority}, so {} may fail, no more than in a cluster of {} (R-PG-05)",
                n - majority,
                if n < 3 { 1 } else { n - 1 }
            ))
            .fix(if n < 3 {
                "use three members, in three zones"
            } else {
                "use one member less or one more, in three zones"
            }),
        );
    }
}

fn check_listed_hosts(view: &View<'_>, member: &DatabaseMember<'_>) -> Option<Diagnostic> {
    let hosts = member.consensus.as_ref().filter(|hosts| hosts.store != "consul")?;
    let listed: Vec<&str> = hosts
        .addresses
        .iter()
        .map(|address| address.remote_host())
        .collect::<Option<_>>()?;
    let known = hosts
        .addresses
        .iter()
        .find_map(|address| view.chain().etcd.find(*address));
    let is_fragile = match (&listed[..], known) {
        // A member and the etcd on its own host fail together.
        ([only], Some(list)) => list.peers.len() >= 3 && Some(*only) != member.address.host,
        // A name without a number is that of a Service or a load balancer.
        ([only], None) => only
            .split('.')
            .next()
            .is_some_and(|first| first.contains(|c: char| c.is_ascii_digit())),
        ([_, _], None) => true,
        _ => false,
    };
    let title = format!(
        "Patroni knows only {} of its consensus store",
        if listed.len() == 1 { "one server" } else { "two servers" }
    );
    let mut finding = RULE
        .finding_as(Level::Warning, Place::Span(hosts.node.span), title)
        .because(match known {
            Some(_) => "while that server is down, a member that starts cannot discover the others (R-PG-05)",
            None => "with fewer than three, the loss of one ends the quorum, and no standby can take over (R-PG-05)",
        })
        .fix("list three servers, in three zones");
    if known.is_none() {
        view.mark_doubted(
            &mut finding,
            "the consensus store may have more members than are listed here",
        );
    }
    is_fragile.then_some(finding)
}
