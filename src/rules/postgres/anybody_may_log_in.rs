//! PostgreSQL accepts remote logins without a password.
//!
//! # What it finds
//! A line of pg_hba.conf, or of `pg_hba` in a patroni.yml, with the method `trust` for addresses that are not loopback. Lines for
//! the Unix socket (`local`), 127.0.0.0/8, ::1, `localhost` and `samehost` are not reported. The finding is a warning if the line
//! trusts a single address, because only that host can use it.
//! A host name counts as a single address. A line that demands a client certificate is a warning, and is not reported if the
//! certificate must name the user (`clientcert=verify-full`). A placeholder for the address is a warning, unless it names a network.
//!
//! The rule also reports `auth_type = trust` or `any` in a PgBouncer that listens beyond loopback.
//!
//! # Why it matters
//! `trust` does not authenticate the client. A client can log in as any user that the line admits. As `postgres`, it can read,
//! change or delete everything.
//!
//! # Example
//! ```text
//! host all all 0.0.0.0/0 trust
//! ```
//!
//! # Fix
//! Use `scram-sha-256`, and use `hostssl` to encrypt the connection. Between members, use `cert`.
//!
//! # Source
//! Good practice; PostgreSQL documentation, auth-trust and auth-pg-hba-conf.

use super::config_files::{list_items, node_at};
use crate::document::Node;
use crate::rules::prelude::*;
use crate::scan::chain::address::is_local_host;
use crate::scan::chain::hba::split_words;
use crate::scan::chain::pools::BouncerConfig;
use crate::scan::placeholders::{has_template_marker, is_variable_name};

pub(crate) static RULE: Rule = Rule {
    id: "PG105",
    name: "anybody-may-log-in",
    group: Group::Postgres,
    level: Level::Error,
    security: true,
    fields: &[],
    check: Check::Files(find_remote_trust_logins),
};

const PATRONI_HBA_PATHS: [&[&str]; 3] = [
    &["bootstrap", "pg_hba"],
    &["postgresql", "pg_hba"],
    &["bootstrap", "dcs", "postgresql", "pg_hba"],
];

fn find_remote_trust_logins(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    findings.extend(files.chain().pools.iter().filter_map(|pool| check_pool(files, pool)));
    for entry in files
        .written_settings(Kind::PgHba)
        .flat_map(|tree| tree.map().unwrap_or_default())
    {
        let Some(rest) = entry.value.scalar() else { continue };
        findings.extend(check_hba_line(
            files,
            &entry.value,
            &format!("{} {}", entry.key, rest.text),
        ));
    }
    for tree in files.of(Kind::Patroni) {
        let lines = PATRONI_HBA_PATHS
            .iter()
            .filter_map(|path| node_at(tree, path))
            .flat_map(list_items);
        findings.extend(lines.filter_map(|line| check_hba_line(files, line, &line.scalar()?.text)));
    }
}

fn check_hba_line(files: &View<'_>, line: &Node, text: &str) -> Option<Diagnostic> {
    let words = split_words(text);
    let has = |option: &str| words.iter().any(|word| word == option);
    if !trusts_remote_hosts(text) || has("clientcert=verify-full") {
        return None;
    }
    let address = words.get(3)?;
    let is_one = is_one_host(address) || has("255.255.255.255");
    let level = if is_one { Level::Warning } else { RULE.level };
    let why = match words.get(2) {
        Some(user) if user != "all" => format!("a client can log in as `{}`", user.escape_debug()),
        _ => "a client can log in as any user, including `postgres`".to_owned(),
    };
    let mut finding = RULE
        .finding_as(
            level,
            Place::Span(line.span),
            "PostgreSQL accepts remote logins without a password",
        )
        .label("`trust` asks for no password")
        .because(why)
        .fix("use `scram-sha-256` instead of `trust`");
    if (has_template_marker(address) || is_variable_name(address))
        && !["/", "CIDR", "NET", "cidr", "net"]
            .iter()
            .any(|range| address.contains(range))
    {
        files.mark_doubted(&mut finding, "the address is a placeholder, and may be a local one");
    } else if has("clientcert=verify-ca") || has("clientcert=1") {
        files.mark_doubted(
            &mut finding,
            "the client needs a certificate, but it does not have to name that user",
        );
    }
    Some(finding)
}

/// Whether an address is that of one host. A name that begins with a dot is a whole domain.
fn is_one_host(address: &str) -> bool {
    let is_name = address.starts_with(char::is_alphabetic) && !address.contains(['/', ':']);
    is_name && !matches!(address, "all" | "samenet")
        || address.ends_with(if address.contains(':') { "/128" } else { "/32" })
}

fn trusts_remote_hosts(line: &str) -> bool {
    let words = split_words(line);
    let [kind, _, _, address, rest @ ..] = &words[..] else {
        return false;
    };
    if !kind.starts_with("host") {
        return false;
    }
    // A netmask may follow the address as a separate word.
    let method = match rest {
        [mask, method, ..] if mask.parse::<std::net::IpAddr>().is_ok() => method,
        [method, ..] => method,
        [] => return false,
    };
    let host = address.split('/').next().unwrap_or_default();
    let local = matches!(
        host,
        "localhost" | "localhost.localdomain" | "ip6-localhost" | "samehost"
    ) || host
        .parse::<std::net::IpAddr>()
        .is_ok_and(|address| address.is_loopback());
    method == "trust" && !local
}

fn check_pool(view: &View<'_>, pool: &BouncerConfig<'_>) -> Option<Diagnostic> {
    pool.setting("listen_addr")
        .filter(|hosts| !hosts.is_empty() && !is_local_host(hosts))?;
    let method = pool
        .setting("auth_type")
        .filter(|method| matches!(*method, "trust" | "any"))?;
    let at = node_at(pool.tree, &["pgbouncer", "auth_type"])?.span;
    let mut finding = RULE
        .finding(Place::Span(at), "PgBouncer accepts remote logins without a password")
        .because(format!(
            "`{method}` admits the client unchecked, and the pool logs in to the server for it"
        ))
        .fix("set `auth_type = scram-sha-256`");
    if pool
        .setting("client_tls_sslmode")
        .is_some_and(|mode| mode.starts_with("verify"))
    {
        view.mark_doubted(
            &mut finding,
            "the client needs a certificate, but it does not have to name that user",
        );
    }
    Some(finding)
}
