//! Recognises the environment variables that hold a data store's address, by the names that drivers and frameworks use.

use super::{NeedTarget, names};
use crate::document::url::UrlParts;

/// Suffixes of the variables that hold an address.
const ADDRESS_SUFFIXES: [&str; 8] = ["HOST", "HOSTNAME", "URL", "URI", "DSN", "ADDR", "ADDRESS", "ENDPOINT"];
/// Words that mark a variable as PostgreSQL's.
const POSTGRES: [&str; 7] = [
    "DATABASE",
    "DATASOURCE",
    "DB",
    "POSTGRES",
    "POSTGRESQL",
    "PG",
    "SUPABASE",
];
/// The same for Redis.
const REDIS: [&str; 3] = ["REDIS", "VALKEY", "CACHE"];

fn holds_address(variable: &str) -> bool {
    variable
        .rsplit('_')
        .next()
        .is_some_and(|end| ADDRESS_SUFFIXES.contains(&end))
}

/// Whether a variable holds the address of the store of this name: `MAIN_HOST`.
pub(super) fn is_store_address(variable: &str, store: &str) -> bool {
    holds_address(variable) && variable.starts_with(&format!("{}_", names::env_prefix(store)))
}

/// The kind of store whose address a variable holds: `DATABASE_URL`, `REDIS_HOST`.
pub(super) fn store_kind(variable: &str) -> Option<NeedTarget> {
    let mentions = |words: &[&str]| holds_address(variable) && variable.split('_').any(|word| words.contains(&word));
    if mentions(&REDIS) {
        return Some(NeedTarget::Redis);
    }
    (variable == "PGHOST" || mentions(&POSTGRES)).then_some(NeedTarget::Postgres)
}

/// Returns the host, and the host with port and database. Both omit the login, which messages must not show. `None` for
/// a loopback address or one that depends on other variables.
pub(super) fn parse_location(value: &str) -> Option<(String, String)> {
    let keyword = |key: &str| value.split_whitespace().find_map(|word| word.strip_prefix(key));
    let (authority, database) = if let Some(host) = keyword("host=") {
        (host, keyword("dbname=").unwrap_or_default())
    } else {
        let rest = UrlParts::split(value)
            .rest
            .split(['?', ';', ',', ' '])
            .next()
            .unwrap_or_default();
        // An `@` after one of those separators makes password and host indistinguishable.
        if rest.matches('@').count() != value.matches('@').count() {
            return None;
        }
        let rest = rest.rsplit('@').next().unwrap_or_default();
        rest.split_once('/').unwrap_or((rest, ""))
    };
    let authority = authority.to_ascii_lowercase();
    let port = authority
        .rsplit_once(':')
        .filter(|(_, port)| port.parse::<u16>().is_ok());
    let host = port.map_or(authority.as_str(), |(host, _)| host);
    let place = if database.is_empty() {
        authority.clone()
    } else {
        format!("{authority}/{database}")
    };
    let is_loopback = ["", "localhost", "[::1]"].contains(&host) || host.starts_with("127.");
    (!is_loopback && !place.contains(['$', '='])).then(|| (host.to_owned(), place))
}
