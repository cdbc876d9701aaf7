//! Rates the settings of what stands between clients and PostgreSQL: HAProxy, PgBouncer and keepalived.

use serde_json::{Map, Value};

use super::settings::{SettingEdit, changed_login, is_listed, moved_address};
use super::syntax::{code_lines, insert_setting};
use crate::diff::{Risk, RiskRating};
use crate::verify::ini;

const HAPROXY_SECTIONS: &str = "global defaults listen frontend backend resolvers";
const SENTINEL_SECTION: &str = "backend.sentinel-";
const HAPROXY_TUNING: &str = "maxconn log retries timeout balance stats clitcpka* srvtcpka* tcplog httplog dontlog* \
                              hard-stop-after grace hold";
const PGBOUNCER_TUNING: &str = "default_pool_size min_pool_size reserve_pool_* max_* server_login_retry server_check_* \
                                server_connect_timeout server_lifetime server_idle_timeout query_wait_timeout tcp_* \
                                log_* logfile stats_* dns_*";

fn reload() -> RiskRating {
    RiskRating::new(Risk::Reload, "the program reloads this file without a restart")
}

/// Whole lines by section and keyword. Servers, options and timeouts are groups.
pub(super) fn parse_haproxy(text: &str) -> Option<Value> {
    let mut settings = Value::Object(Map::new());
    let mut section = String::new();
    for line in code_lines(text) {
        let words = crate::verify::haproxy::split_words(line)?;
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        match words[..] {
            [keyword, ..] if is_listed(HAPROXY_SECTIONS, keyword) => section = words.join("."),
            [keyword @ ("server" | "option" | "timeout"), name, ..] => {
                insert_setting(&mut settings, &[&section, keyword, name], &words.join(" "))?;
            }
            [keyword, ..] => insert_setting(&mut settings, &[&section, keyword], &words.join(" "))?,
            [] => {}
        }
    }
    Some(settings)
}

/// The sections in which the router of Redis asks a sentinel.
fn sentinel_sections(config: &Value) -> Vec<&String> {
    let sections = config.as_object().into_iter().flat_map(Map::keys);
    sections
        .filter(|section| section.starts_with(SENTINEL_SECTION))
        .collect()
}

/// Whether the edit belongs to a node that joins or leaves the router of Redis.
fn follows_redis_nodes(edit: &SettingEdit<'_>) -> bool {
    let lists_nodes = match edit.path {
        [section] => section.starts_with(SENTINEL_SECTION),
        [_, "server", _] => edit.is_added() || edit.is_removed(),
        ["frontend.election", "acl" | "http-request"] | ["listen.primary", "tcp-request"] => true,
        _ => false,
    };
    lists_nodes && sentinel_sections(edit.old) != sentinel_sections(edit.new)
}

pub(super) fn rate_haproxy(edit: &SettingEdit<'_>) -> Option<RiskRating> {
    let [before, after] = edit.texts().map(|line| line.replace(|c: char| c.is_ascii_digit(), ""));
    let without_units = |line: &str| line.replace(" ms", " s");
    Some(match edit.path {
        _ if follows_redis_nodes(edit) => RiskRating::new(
            Risk::RollingRestart,
            "new routers replace the old routers once they have found the primary, and clients reconnect",
        ),
        [section] if section.starts_with("listen.") && edit.is_added() => reload(),
        [_] | [_, "server"] if edit.is_removed() => RiskRating::new(
            Risk::Outage,
            "clients that depend on this section can no longer connect",
        ),
        ["frontend.metrics", "bind"] => reload(),
        [_, "bind"] if edit.keeps_items() => reload(),
        [_, "server", _] if edit.is_added() => reload(),
        [_, "server", _] if edit.is_removed() => RiskRating::new(Risk::Failover, "clients no longer reach this member")
            .by("switch over first if it is the primary"),
        [_, "bind" | "source"] | [_, "server", _] => moved_address(),
        // Only intervals, counts or the allowed lag differ.
        ["frontend.metrics", "acl" | "http-request"] if before == after => reload(),
        [_, "default-server"] | [_, "option", "httpchk"] if without_units(&before) == without_units(&after) => reload(),
        [_, "default-server"] if before.contains("check-ssl") != after.contains("check-ssl") => changed_login(),
        [_, "option", "httpchk"] if !edit.is_removed() => RiskRating::new(
            Risk::Failover,
            "the router sends its clients to members in another role",
        ),
        [_, "option", name] if is_listed(HAPROXY_TUNING, name) => reload(),
        [_, name, ..] if is_listed(HAPROXY_TUNING, name) => reload(),
        _ => return None,
    })
}

/// The options of a pooled database, without the query that tests a new connection.
fn destination(connection: &str) -> Vec<&str> {
    let mut options = ini::split_words(connection);
    options.retain(|option| !option.starts_with("connect_query="));
    options
}

pub(super) fn rate_pgbouncer(edit: &SettingEdit<'_>) -> Option<RiskRating> {
    let [before, after] = edit.texts();
    Some(match edit.path {
        ["databases", _] if edit.is_added() => reload(),
        ["databases", _] if edit.is_removed() => RiskRating::new(Risk::Outage, "clients of this database are refused"),
        ["databases", _] if destination(&before) == destination(&after) => reload(),
        ["databases", _] => RiskRating::new(Risk::Failover, "the pool sends its clients to another server"),
        ["pgbouncer", "listen_addr"] if before.split(',').all(|old| after.split(',').any(|new| new == old)) => {
            RiskRating::new(
                Risk::BriefOutage,
                "PgBouncer must restart for this change, which closes its connections",
            )
        }
        ["pgbouncer", "listen_addr" | "listen_port" | "unix_socket_dir"] => moved_address(),
        ["pgbouncer", "pool_mode"] => RiskRating::new(
            Risk::Outage,
            "clients that rely on the old mode fail: they lose their session state, or wait for a free connection",
        ),
        ["pgbouncer", name] if is_listed("auth_* client_tls_* server_tls_*", name) => changed_login(),
        ["pgbouncer", name] if is_listed(PGBOUNCER_TUNING, name) => reload(),
        _ => return None,
    })
}

/// Whole lines by block and first word.
pub(super) fn parse_keepalived(text: &str) -> Option<Value> {
    const MAX_DEPTH: usize = 8;
    let mut settings = Value::Object(Map::new());
    let mut path = Vec::new();
    for line in code_lines(text) {
        match line.strip_suffix('{') {
            Some(_) if path.len() == MAX_DEPTH => return None,
            Some(block) => path.push(block.trim_end()),
            None if line == "}" => path.truncate(path.len().checked_sub(1)?),
            None => insert_setting(&mut settings, &[&path[..], &[line.split(' ').next()?]].concat(), line)?,
        }
    }
    Some(settings)
}

pub(super) fn rate_keepalived(edit: &SettingEdit<'_>) -> Option<RiskRating> {
    Some(match edit.path {
        [_, "virtual_ipaddress" | "unicast_src_ip", ..] => moved_address(),
        [_, "unicast_peer", _] if edit.is_added() => reload(),
        [_, "virtual_router_id" | "advert_int" | "unicast_peer", ..] => RiskRating::new(
            Risk::BriefOutage,
            "two routers can have the virtual address at the same time, until all routers have the change",
        ),
        [_, "priority" | "interval" | "timeout" | "fall" | "rise" | "router_id"] => reload(),
        _ => return None,
    })
}
