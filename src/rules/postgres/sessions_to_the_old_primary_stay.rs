//! Sessions to a demoted primary stay open.
//!
//! # What it finds
//! A section of haproxy.cfg that asks Patroni for the primary (`option httpchk`, `/primary`, `/master`, `/leader` or
//! `/read-write`; or `/`, the default, where the servers' checks have a `port` and the mode is not `http`) with a server that lacks `on-marked-down shutdown-sessions`, on its line and in `default-server`.
//!
//! # Why it matters
//! HAProxy routes new connections to the new primary but keeps existing ones open. Pools hold connections for hours. Their writes
//! fail as read-only, or hang on a dead host until TCP times out.
//!
//! # Example
//! ```text
//! listen primary
//!     option httpchk OPTIONS /primary
//!     server pg-1 10.0.1.11:5432 check port 8008
//! ```
//!
//! # Fix
//! Add `default-server on-marked-down shutdown-sessions`.
//!
//! # Source
//! F-PT-09; HAProxy configuration manual, `on-marked-down`.

use super::config_files::{HaproxySection, haproxy_sections, line_arguments};
use crate::document::node::Entry;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "PG040",
    name: "sessions-to-the-old-primary-stay",
    group: Group::Postgres,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_lingering_sessions),
};

fn find_lingering_sessions(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for section in haproxy_sections(files) {
        let Some(httpchk) = section.primary_check() else {
            continue;
        };
        let filled_in = |server: &Entry| {
            section
                .server_option(server, "on-marked-down")
                .is_some_and(|value| value.contains(['{', '$', '%', '<']))
        };
        let stays = |server: &&Entry| {
            !section.has_server_flag(server, "shutdown-sessions")
                && !filled_in(server)
                && !leads_to_patroni(section, server)
        };
        let Some(server) = section.own_lines("server").find(stays) else {
            continue;
        };
        findings.push(
            RULE.finding(
                Place::Span(server.value.span),
                format!(
                    "sessions of `{}` stay connected to a demoted primary",
                    section.name().escape_debug()
                ),
            )
            .label("no `on-marked-down shutdown-sessions`")
            .also(Place::Span(httpchk.value.span), "routes to the primary")
            .because("only new connections go to the next primary; open connections wait until TCP times out (F-PT-09)")
            .fix("add `default-server on-marked-down shutdown-sessions`"),
        );
    }
}

/// Whether traffic goes to the probed port, which is Patroni's API. Its sessions are single requests.
fn leads_to_patroni(section: HaproxySection<'_>, server: &Entry) -> bool {
    let address = line_arguments(server)
        .split_whitespace()
        .nth(1)
        .and_then(|address| address.rsplit_once(':'));
    address.is_some_and(|(_, port)| {
        section
            .server_option(server, "port")
            .is_none_or(|check_port| check_port == port)
    })
}
