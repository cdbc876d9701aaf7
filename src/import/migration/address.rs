//! Finds the parts of a connection in a URL, a JDBC URL, a list of `key=value` pairs, or `HOST:PORT`.

use std::ops::Range;

use crate::document::url::UrlParts;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ConnectionPart {
    Host,
    Port,
    User,
    Password,
    Database,
}

impl ConnectionPart {
    /// The name of its placeholder.
    pub(super) const fn as_str(self) -> &'static str {
        match self {
            Self::Host => "host",
            Self::Port => "port",
            Self::User => "user",
            Self::Password => "password",
            Self::Database => "database",
        }
    }

    /// Takes a key of libpq, JDBC, Npgsql or PDO, or a word of a variable's name.
    pub(super) fn from_word(word: &str) -> Option<Self> {
        Some(match word.to_ascii_lowercase().as_str() {
            "host" | "hostname" | "server" => Self::Host,
            "port" => Self::Port,
            "user" | "username" | "userid" | "user id" | "uid" | "login" => Self::User,
            "password" | "passwd" | "pass" | "pwd" | "pw" => Self::Password,
            "database" | "dbname" | "db" => Self::Database,
            _ => return None,
        })
    }
}

pub(super) type PartRanges = Vec<(ConnectionPart, Range<usize>)>;

/// The parts, in the order of the text.
pub(super) fn split_address(text: &str) -> PartRanges {
    let url = UrlParts::split(text);
    if url.scheme.is_none() && text.contains('=') {
        return split_pairs(text, 0, if text.contains(';') { ';' } else { ' ' });
    }

    let mut parts = PartRanges::new();
    let mut start = text.len() - url.rest.len();
    let end = start + url.authority().len();
    if let Some((login, _)) = url.authority().rsplit_once('@') {
        let colon = login.find(':');
        parts.push((ConnectionPart::User, start..start + colon.unwrap_or(login.len())));
        parts.extend(colon.map(|at| (ConnectionPart::Password, start + at + 1..start + login.len())));
        start += login.len() + 1;
    }
    let (host, port) = url.host_and_port();
    parts.push((ConnectionPart::Host, start..start + host.len()));
    parts.extend(port.map(|port| (ConnectionPart::Port, end - port.len()..end)));

    let query = text[end..].find('?').map(|at| end + at);
    if text[end..].starts_with('/') {
        let path = text[end + 1..]
            .split(['?', ' ', ';', '"', '\'', '\n', ','])
            .next()
            .unwrap_or_default();
        parts.push((ConnectionPart::Database, end + 1..end + 1 + path.len()));
    }
    if let Some(query) = query {
        parts.extend(split_pairs(text, query + 1, '&'));
    }
    parts.retain(|(_, range)| !range.is_empty());
    parts
}

fn split_pairs(text: &str, mut start: usize, separator: char) -> PartRanges {
    let mut parts = PartRanges::new();
    for pair in text[start..].split(separator) {
        if let Some((key, value)) = pair.split_once('=')
            && let Some(part) = ConnectionPart::from_word(key.trim().trim_start_matches("pgsql:"))
        {
            let bare = value.trim_matches(['\'', '"', ' ', '\n']);
            let from = start + key.len() + 1 + value.find(bare).unwrap_or(0);
            parts.push((part, from..from + bare.len()));
        }
        start += pair.len() + 1;
    }
    parts
}
