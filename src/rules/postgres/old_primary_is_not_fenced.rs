//! The old primary is not fenced.
//!
//! # What it finds
//! A patroni.yml that turns the watchdog off (`mode: off`), and a haproxy.cfg that checks the port of its PostgreSQL without
//! asking Patroni (no `option httpchk`). By default (`automatic`), Patroni uses a watchdog if the host has one. Files do not show
//! whether it does.
//!
//! # Why it matters
//! When Patroni hangs, its leader key expires and another member is promoted, while the old primary still accepts connections. A
//! port check finds both healthy, and both receive writes. Either the watchdog must reset the host first, or the router must ask
//! Patroni for the leader.
//!
//! # Example
//! ```text
//! listen postgres
//!     bind *:5000
//!     server pg-1 10.0.1.11:5432 check
//! ```
//!
//! # Fix
//! Set `option httpchk OPTIONS /primary` and `check port 8008`. Or use a watchdog with `mode: required`.
//!
//! # Source
//! F-PT-07, X-PT-4: Patroni, docs/watchdog.rst.

use std::collections::BTreeMap;

use super::config_files::{HaproxySection, haproxy_sections, key_place, line_arguments, patroni_option, text_at};
use crate::document::Node;
use crate::document::node::Entry;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "PG020",
    name: "old-primary-is-not-fenced",
    group: Group::Postgres,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_unfenced_primaries),
};

fn find_unfenced_primaries(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let unfenced = files.of(Kind::Patroni).filter(|tree| !has_watchdog(tree));
    let ports: BTreeMap<&str, &Node> = unfenced.map(|tree| (postgres_port(tree), tree)).collect();
    for section in haproxy_sections(files)
        .into_iter()
        .filter(|section| !has_application_check(*section))
    {
        let Some((server, tree)) = find_checked_server(section, &ports) else {
            continue;
        };
        findings.push(
            RULE.finding(
                Place::Span(server.key_span),
                format!(
                    "`{}` routes clients to a primary that Patroni no longer controls",
                    section.name().escape_debug()
                ),
            )
            .label("probes the port, not Patroni")
            .also(
                key_place(tree, &["watchdog", "mode"]),
                "and the watchdog that would reset the host is off",
            )
            .because(
                "PostgreSQL still accepts connections after another member is promoted, so both receive writes \
                 (X-PT-4)",
            )
            .fix("probe Patroni: `option httpchk OPTIONS /primary`, and `check port 8008` on the servers"),
        );
    }
}

/// Whether the section has an HTTP, external or agent check.
fn has_application_check(section: HaproxySection<'_>) -> bool {
    let script = section
        .all_lines("option")
        .any(|entry| line_arguments(entry).split_whitespace().next() == Some("external-check"));
    let agent = section
        .own_lines("server")
        .any(|server| section.has_server_flag(server, "agent-check"));
    section.http_check().is_some() || script || agent
}

/// Whether a watchdog, where there is one, resets the machine of a member that hangs. Patroni takes a mode that it does
/// not know for `off`.
fn has_watchdog(tree: &Node) -> bool {
    let known = |mode: &str| {
        ["automatic", "auto", "required", "require"]
            .iter()
            .any(|on| mode.eq_ignore_ascii_case(on))
    };
    text_at(tree, &["watchdog", "mode"]).is_none_or(known)
}

fn postgres_port(tree: &Node) -> &str {
    let address = patroni_option(tree, "connect_address").or_else(|| patroni_option(tree, "listen"));
    let written = address
        .and_then(Node::scalar)
        .and_then(|address| address.text.rsplit_once(':'));
    written.map_or("5432", |(_, port)| port)
}

/// A server of PostgreSQL that is checked, with its member.
fn find_checked_server<'a>(
    section: HaproxySection<'a>,
    ports: &BTreeMap<&str, &'a Node>,
) -> Option<(&'a Entry, &'a Node)> {
    section.own_lines("server").find_map(|server| {
        let (_, port) = line_arguments(server).split_whitespace().nth(1)?.rsplit_once(':')?;
        let tree = ports.get(port)?;
        section.has_server_flag(server, "check").then_some((server, *tree))
    })
}
