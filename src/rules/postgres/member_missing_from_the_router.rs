//! A member that may become the primary is missing from the router.
//!
//! # What it finds
//!
//! A backend of HAProxy that finds the primary lacks a member of the cluster, or has it with `disabled` or `weight 0`.
//! Members are known from their patroni.yml, and from the other backends of the cluster; in the second case the
//! finding is a warning. A member with `nofailover` need not be listed. The rule skips backends whose servers come
//! from a template or from DNS.
//!
//! # Why it matters
//!
//! Patroni does not know the router's list. When it promotes that member, the cluster is healthy and no client can
//! write.
//!
//! # Example
//!
//! ```text
//! listen primary
//!     option httpchk OPTIONS /primary
//!     server pg-1 10.0.1.11:5432 check port 8008
//!     server pg-2 10.0.2.11:5432 check port 8008     # and pg-3?
//! ```
//!
//! # Fix
//!
//! Add a `server` line for every member.
//!
//! # Source
//!
//! F-PT-09; Patroni, docs/yaml_configuration.rst (`tags`).

use super::config_files::{key_place, nofailover_tag};
use crate::rules::prelude::*;
use crate::scan::chain::members::DatabaseCluster;
use crate::scan::chain::routers::{AdmittedMembers, RoutedServer, RouterBackend};

pub(crate) static RULE: Rule = Rule {
    id: "PG182",
    name: "member-missing-from-the-router",
    group: Group::Postgres,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_unrouted_members),
};

fn find_unrouted_members(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let chain = view.chain();
    for backend in chain
        .backends
        .iter()
        .filter(|it| it.admits == AdmittedMembers::Primary && it.is_complete)
    {
        let Some(link) = backend.cluster else { continue };
        let cluster = &chain.clusters[link.to];
        let section = backend.section;
        let is_active = |server: &&RoutedServer<'_>| {
            !section.has_server_flag(server.line, "disabled")
                && section.server_option(server.line, "weight") != Some("0")
        };
        let active: Vec<&RoutedServer<'_>> = backend.servers.iter().filter(is_active).collect();
        if let Some(mut finding) = check_members(backend, cluster, &active) {
            if !link.is_proven || active.iter().any(|server| server.member.is_none()) {
                view.mark_doubted(&mut finding, "a server here may be that member under another address");
            }
            findings.push(finding);
            continue;
        }
        let in_file = |other: &&RouterBackend<'_>| other.section.entry.key_span.file == section.entry.key_span.file;
        let mut others = chain
            .backends_of(cluster)
            .filter(in_file)
            .flat_map(|other| &other.servers);
        let is_missing = |other: &&RoutedServer<'_>| {
            other.address.host.is_some()
                && other.member.is_none_or(|at| cluster.members[at].name.is_none())
                && active.iter().all(|server| server.address.host != other.address.host)
        };
        if let Some(other) = others.find(is_missing) {
            let mut finding = missing_finding(backend, other.name, Place::Span(other.line.value.span));
            view.mark_doubted(&mut finding, "no file shows whether that member may become the primary");
            findings.push(finding);
        }
    }
}

fn check_members(
    backend: &RouterBackend<'_>,
    cluster: &DatabaseCluster<'_>,
    active: &[&RoutedServer<'_>],
) -> Option<Diagnostic> {
    // If no server is recognised, the router knows the members by other names.
    backend.servers.iter().find_map(|server| server.member)?;
    let routed = || {
        active
            .iter()
            .filter_map(|server| Some(&cluster.members[server.member?]))
    };
    let mut candidates = cluster
        .members
        .iter()
        .filter(|member| nofailover_tag(member.config.tree).is_none());
    let member = candidates.find(|member| routed().all(|other| other.name != member.name))?;
    Some(missing_finding(
        backend,
        member.name?,
        key_place(member.config.tree, &["name"]),
    ))
}

fn missing_finding(backend: &RouterBackend<'_>, member: &str, defined: Place) -> Diagnostic {
    let name = backend.section.name().escape_debug();
    let member = member.escape_debug();
    RULE.finding(
        Place::Span(backend.section.entry.key_span),
        format!("`{name}` has no active server for `{member}`"),
    )
    .also(defined, "a member of the cluster")
    .because("when Patroni promotes that member, no server here passes the check, and all writes stop")
    .fix(format!(
        "list `{member}` with its address, without `disabled` and `weight 0`"
    ))
}
