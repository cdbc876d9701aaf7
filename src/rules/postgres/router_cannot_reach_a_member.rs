//! The router uses a port or protocol that the member does not serve.
//!
//! # What it finds
//!
//! A server of HAProxy is a member of Patroni, and its HTTP check goes to another port than Patroni's API, or uses TLS
//! where the API does not, or the reverse. Or its traffic goes to a port of neither PostgreSQL nor PgBouncer, or the
//! backend has `mode http`.
//! The finding is a warning if no address confirms the member, or if another program or the environment may explain
//! the difference.
//!
//! # Why it matters
//!
//! The member never receives clients. If it is a standby today, nobody notices until it becomes the primary.
//!
//! # Example
//!
//! ```text
//! listen primary
//!     option httpchk OPTIONS /primary
//!     server pg-1 10.0.1.11:5432 check     # probes port 5432
//! ```
//!
//! # Fix
//!
//! Send traffic to the port of `postgresql.connect_address`, and checks to that of `restapi.connect_address`.
//!
//! # Source
//!
//! HAProxy configuration manual, `port` and `check-ssl`; Patroni, docs/yaml_configuration.rst.

use super::config_files::{key_place, line_arguments, node_at};
use crate::rules::prelude::*;
use crate::scan::chain::address::{PATRONI_PORT, POSTGRES_PORT};
use crate::scan::chain::members::DatabaseMember;
use crate::scan::chain::routers::{AdmittedMembers, RoutedServer, RouterBackend};

pub(crate) static RULE: Rule = Rule {
    id: "PG181",
    name: "router-cannot-reach-a-member",
    group: Group::Postgres,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_unreachable_members),
};

fn find_unreachable_members(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let chain = view.chain();
    for backend in &chain.backends {
        findings.extend(check_mode(backend));
        // One finding for a backend: its servers usually share the mistake.
        findings.extend(backend.servers.iter().find_map(|server| {
            let link = backend.cluster?;
            // A member without a file of its own probably has the ports of the others.
            let member = &chain.clusters[link.to].members[server.member.unwrap_or(0)];
            let fault = check_probe(backend, server, member).or_else(|| check_traffic(server, member))?;
            let section = backend.section.name().escape_debug();
            let name = server.name.escape_debug();
            let mut finding = RULE
                .finding(
                    Place::Span(server.line.value.span),
                    format!("`{section}` cannot use `{name}`"),
                )
                .label(fault.label)
                .also(key_place(member.config.tree, &[fault.section]), "the member's setting")
                .because("the member gets no clients, even when it is the only one with the role")
                .fix(fault.fix);
            let is_known = link.is_proven && server.member.is_some();
            if let Some(doubt) = fault
                .doubt
                .or((!is_known).then_some("no file of Patroni has this server's address"))
            {
                view.mark_doubted(&mut finding, doubt);
            }
            Some(finding)
        }));
    }
}

struct RouteMismatch {
    label: String,
    fix: String,
    /// The section of patroni.yml that the server line contradicts.
    section: &'static str,
    doubt: Option<&'static str>,
}

fn check_probe(
    backend: &RouterBackend<'_>,
    server: &RoutedServer<'_>,
    member: &DatabaseMember<'_>,
) -> Option<RouteMismatch> {
    let section = backend.section;
    if matches!(backend.admits, AdmittedMembers::Listening | AdmittedMembers::Unknown)
        || !section.has_server_flag(server.line, "check")
    {
        return None;
    }
    let probed = server.check_port?;
    let api = member.api_port.unwrap_or(PATRONI_PORT);
    let mismatch = |label: String, fix: String, doubt| {
        Some(RouteMismatch {
            label,
            fix,
            section: "restapi",
            doubt,
        })
    };
    let is_sql = probed == member.address.port.unwrap_or(POSTGRES_PORT);
    if probed != api && (is_sql || member.api_port.is_some()) {
        let doubt = (!is_sql).then_some("another program may answer at that port");
        let label = format!("probes port {probed}, but Patroni answers at {api}");
        return mismatch(label, format!("set `check port {api}`"), doubt);
    }
    let has_tls = node_at(member.config.tree, &["restapi", "certfile"]).is_some();
    let connects_with_tls = section.check_lines().any(|line| line_arguments(line).contains(" ssl"));
    if has_tls && !connects_with_tls && !section.may_have_server_flag(server.line, "check-ssl") {
        let label = "probes without TLS, but Patroni has a `certfile`".to_owned();
        return mismatch(label, "add `check-ssl` with a `ca-file`".to_owned(), None);
    }
    if !has_tls && section.has_server_flag(server.line, "check-ssl") {
        let label = "probes with TLS, but Patroni has no `certfile`".to_owned();
        let fix = "set `restapi.certfile`, or remove `check-ssl`".to_owned();
        return mismatch(label, fix, Some("Patroni's environment may set the certificate"));
    }
    None
}

fn check_traffic(server: &RoutedServer<'_>, member: &DatabaseMember<'_>) -> Option<RouteMismatch> {
    let used = server.address.port?;
    let served = member.address.port?;
    (used != served && !server.may_be_pool).then(|| RouteMismatch {
        label: format!("connects to port {used}, but PostgreSQL listens at {served}"),
        fix: format!("use port {served} in the address"),
        section: "postgresql",
        doubt: (used != POSTGRES_PORT).then_some("a pooler that is not in the files may listen at that port"),
    })
}

fn check_mode(backend: &RouterBackend<'_>) -> Option<Diagnostic> {
    let mode = backend
        .section
        .all_lines("mode")
        .next()
        .filter(|mode| line_arguments(mode) == "http")?;
    backend
        .servers
        .iter()
        .find(|server| server.address.port == Some(POSTGRES_PORT))?;
    let name = backend.section.name().escape_debug();
    Some(
        RULE.finding(
            Place::Span(mode.value.span),
            format!("`{name}` refuses the clients of PostgreSQL"),
        )
        .because("in this mode HAProxy accepts only HTTP requests")
        .fix(format!("set `mode tcp` in `{name}`")),
    )
}
