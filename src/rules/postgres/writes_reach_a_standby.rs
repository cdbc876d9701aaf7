//! The router sends writes to members that are not the primary.
//!
//! # What it finds
//!
//! A backend of HAProxy for the writers of a Patroni cluster checks only the connection, checks a path that standbys
//! pass too (`/health`, `/read-only`), checks `/replica`, or has a server without `check`.
//! A backend is for writers if its name or that of its frontend says so (`primary`, `write`, `rw`). If a file has no
//! such backend and none that finds the primary, the first with a neutral name counts, and the finding is a warning.
//! A backend for readers that finds only the primary is also a warning. The rule does not evaluate external checks and agents.
//!
//! # Why it matters
//!
//! A standby accepts connections and refuses every write. Clients fail at random, or from the first failover on.
//!
//! # Example
//!
//! ```text
//! listen primary
//!     option httpchk GET /health
//!     server pg-1 10.0.1.11:5432 check port 8008
//! ```
//!
//! # Fix
//!
//! Set `option httpchk OPTIONS /primary`, and `check port 8008` on every server.
//!
//! # Source
//!
//! F-PT-09; Patroni, docs/rest_api.rst.

use crate::rules::prelude::*;
use crate::scan::chain::address::IntendedClients;
use crate::scan::chain::routers::{AdmittedMembers, RouterBackend};

pub(crate) static RULE: Rule = Rule {
    id: "PG180",
    name: "writes-reach-a-standby",
    group: Group::Postgres,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_misrouted_writes),
};

fn find_misrouted_writes(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let chain = view.chain();
    for backend in &chain.backends {
        findings.extend(check_unchecked_server(backend));
        let mut siblings = backend
            .cluster
            .iter()
            .flat_map(|link| chain.backends_of(&chain.clusters[link.to]));
        match backend.clients {
            IntendedClients::Writers => findings.extend(check_writers(view, backend)),
            // Beside a backend that finds the replicas, this one may be their fallback.
            IntendedClients::Readers if siblings.all(|other| other.admits == AdmittedMembers::Primary) => {
                findings.extend(check_readers(backend));
            }
            IntendedClients::Readers | IntendedClients::Unstated => {}
        }
    }
}

fn check_writers(view: &View<'_>, backend: &RouterBackend<'_>) -> Option<Diagnostic> {
    let label = match backend.admits {
        AdmittedMembers::Primary | AdmittedMembers::Unknown => return None,
        AdmittedMembers::Replicas => "only standbys pass this check",
        AdmittedMembers::Running => "standbys pass this check too",
        AdmittedMembers::Listening => "does not ask Patroni which member is the primary",
    };
    let at = backend
        .check
        .map_or(backend.section.entry.key_span, |line| line.value.span);
    let name = backend.section.name();
    let has_one_server = backend.is_complete && backend.servers.len() == 1;
    let fault = if has_one_server {
        "does not follow a failover"
    } else {
        "sends writes to standbys"
    };
    let title = format!("`{}` {fault}", name.escape_debug());
    // The check of a backend for readers is right, so the way to it is the mistake.
    let finding = match backend.writers_route {
        Some(route) if IntendedClients::from_name(name) == IntendedClients::Readers => RULE
            .finding(Place::Span(route.span), title)
            .label("the frontend for writers leads to the backend for readers")
            .also(Place::Span(at), label)
            .fix("name the backend that checks `/primary`"),
        _ => RULE
            .finding(Place::Span(at), title)
            .label(label)
            .fix("set `option httpchk OPTIONS /primary`, expect status 200, and check the port of Patroni's API"),
    };
    let mut finding = finding.because("a standby accepts the connection and then refuses every write (F-PT-09)");
    if backend.is_presumed {
        view.mark_doubted(
            &mut finding,
            "no backend here finds the primary, but the writers may connect by another route",
        );
    } else if !backend.cluster.is_some_and(|link| link.is_proven) {
        view.mark_doubted(
            &mut finding,
            "no file of Patroni has the address of one of these servers",
        );
    }
    Some(finding)
}

fn check_readers(backend: &RouterBackend<'_>) -> Option<Diagnostic> {
    let line = backend.check.filter(|_| backend.admits == AdmittedMembers::Primary)?;
    let title = format!(
        "`{}` sends all reads to the primary",
        backend.section.name().escape_debug()
    );
    Some(
        RULE.finding_as(Level::Warning, Place::Span(line.value.span), title)
            .label("only the primary passes this check")
            .because("the standbys take no load, and reads stop during every failover")
            .fix("check `/replica`, or `/read-only` to include the primary"),
    )
}

fn check_unchecked_server(backend: &RouterBackend<'_>) -> Option<Diagnostic> {
    let mut servers = backend
        .servers
        .iter()
        .filter(|_| backend.admits == AdmittedMembers::Primary);
    let server = servers.find(|server| !backend.section.may_have_server_flag(server.line, "check"))?;
    let title = format!("`{}` gets writes even as a standby", server.name.escape_debug());
    Some(
        RULE.finding(Place::Span(server.line.value.span), title)
            .label("no `check`")
            .because("HAProxy never probes a server without `check`, and counts it as up")
            .fix("add `check port 8008`, with the port of Patroni's API"),
    )
}
