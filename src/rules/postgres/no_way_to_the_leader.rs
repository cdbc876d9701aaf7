//! Nothing routes clients to the new leader after a failover.
//!
//! # What it finds
//! Nothing among the files finds the leader of a Patroni cluster: no backend of HAProxy for its members, no Service
//! that selects by role, no `kubernetes.use_endpoints`, `consul.register_service` or callback, and no file that has
//! `target_session_attrs`, `targetServerType` or vip-manager together with a member or the scope. A standby cluster
//! needs none. PG180 covers the health check of a backend.
//! The rule also reports a health check whose method and path are one word (`option httpchk OPTIONS/master`).
//!
//! # Why it matters
//! PgBouncer and a plain address point to one host. When the leader changes, clients keep connecting to the old one. The database
//! recovers in 30 seconds, but the service stays down until someone changes the address.
//!
//! # Example
//! ```yaml
//! scope: orders
//! name: orders-1
//! postgresql: {connect_address: "orders-1:5432"}
//! ```
//!
//! # Fix
//! Use HAProxy with a health check on Patroni's REST API, a Service with the role's label, or all hosts in the connection string
//! with `target_session_attrs=read-write`. Pass that file to `hagen check`, too.
//!
//! # Source
//! X-PT-7, X-PT-8, X-PT-9.

use std::cell::LazyCell;
use std::collections::BTreeSet;

use super::config_files::{
    haproxy_sections, key_place, line_arguments, node_as_bool, patroni_option, text_at, unspaced_path,
};
use crate::document::Node;
use crate::rules::kubernetes::objects::{node_at, objects_of_kind, string_map};
use crate::rules::prelude::*;
use crate::scan::chain::members::DatabaseMember;
use crate::scan::chain::routers::RouterBackend;

pub(crate) static RULE: Rule = Rule {
    id: "PG024",
    name: "no-way-to-the-leader",
    group: Group::Postgres,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_missing_leader_routing),
};

/// Settings of clients and routers that find the leader themselves.
const LEADER_DISCOVERY_WORDS: [&str; 4] = ["target_session_attrs", "targetServerType", "vip-manager", "trigger-key"];

fn find_missing_leader_routing(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for section in haproxy_sections(files) {
        let Some(httpchk) = section.own_lines("option").find(|entry| {
            line_arguments(entry)
                .split_whitespace()
                .any(|w| unspaced_path(w).is_some())
        }) else {
            continue;
        };
        findings.push(
            RULE.finding(
                Place::Span(httpchk.value.span),
                format!("`{}` finds the leader by accident", section.name().escape_debug()),
            )
            .label("no space between the method and the path")
            .because(
                "HAProxy treats both as the path; this works only because Patroni matches the role anywhere in the \
                 path",
            )
            .fix("set `option httpchk OPTIONS /primary`"),
        );
    }
    let mut seen = BTreeSet::new();
    let chain = files.chain();
    let selectors =
        objects_of_kind(files, "Service").map(|service| string_map(node_at(service.node, &["spec", "selector"])));
    let has_role_service = selectors
        .flatten()
        .any(|(label, _)| label.to_ascii_lowercase().ends_with("role"));
    // A backend whose servers a template fills in may be for any cluster.
    let unlinked = || {
        chain
            .backends
            .iter()
            .filter(|it| it.cluster.is_none() && it.serves_writers())
    };
    let has_open_backend = unlinked().any(|it| !it.is_complete);
    let has_unlinked_backend = unlinked().next().is_some();
    let discovered = LazyCell::new(|| discovered_names(files));
    for cluster in chain
        .patroni_clusters()
        .filter(|cluster| !has_open_backend && !cluster.is_standby())
    {
        let tree = cluster.config().tree;
        let is_discovered = |member: &DatabaseMember<'_>| match member.address.remote_host() {
            Some(host) => [host, member.config.name()]
                .into_iter()
                .chain(member.name)
                .any(|it| discovered.contains(it)),
            None => !discovered.is_empty(),
        };
        if chain.backends_of(cluster).any(RouterBackend::serves_writers)
            || has_unlinked_backend && cluster.members.iter().all(|member| member.address.host.is_none())
            || updates_own_endpoint(tree)
            || has_role_service && cluster.members.iter().all(|member| member.consensus.is_none())
            || cluster.members.iter().any(is_discovered)
        {
            continue;
        }
        let Some(scope) = text_at(tree, &["scope"]).filter(|scope| seen.insert(*scope)) else {
            continue;
        };
        let mut found = RULE
            .finding(
                key_place(tree, &["scope"]),
                format!(
                    "nothing in these files routes clients to the leader of `{}`",
                    scope.escape_debug()
                ),
            )
            .label("its leader can change")
            .because(
                "no router probes Patroni, no Service selects by role and no connection string names all hosts: after \
                 a failover clients keep using the old address (X-PT-9)",
            )
            .fix(
                "add HAProxy with `option httpchk OPTIONS /primary`, or `target_session_attrs=read-write` with all \
                 hosts; if you already have one, include its file in the check",
            );
        files.mark_doubted(&mut found, "the way that clients connect may be configured elsewhere");
        findings.push(found);
    }
}

/// Whether Patroni itself updates the address that clients use.
fn updates_own_endpoint(tree: &Node) -> bool {
    let registered = node_as_bool(node_at(tree, &["consul", "register_service"])) == Some(true);
    registered
        || node_as_bool(node_at(tree, &["kubernetes", "use_endpoints"])) == Some(true)
        || patroni_option(tree, "callbacks").is_some()
}

/// The words of the files that find a leader themselves. They include its hosts or its scope.
fn discovered_names(files: &FileSet) -> BTreeSet<&str> {
    let sources = LEADER_DISCOVERY_WORDS
        .iter()
        .flat_map(|word| files.sources_containing(word));
    let texts = sources.map(|(source, _)| source.text.as_str());
    texts
        .flat_map(|text| text.split(|c: char| !c.is_alphanumeric() && !matches!(c, '.' | '-' | '_')))
        .collect()
}
