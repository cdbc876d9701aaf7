//! Addresses and names as configuration files write them, with placeholders read as unknown.

use std::net::IpAddr;

use crate::document::url::UrlParts;
use crate::scan::placeholders::is_variable_name;

pub(crate) const POSTGRES_PORT: u16 = 5432;
pub(crate) const PGBOUNCER_PORT: u16 = 6432;
pub(crate) const PATRONI_PORT: u16 = 8008;

/// The text, unless it is empty or something fills it in later.
pub(crate) fn literal(text: &str) -> Option<&str> {
    let text = text.trim();
    let is_open = text.contains(['$', '{', '}', '<', '%', '@', '`']) || text.contains("__") || is_variable_name(text);
    (!text.is_empty() && !is_open).then_some(text)
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct WrittenAddress<'a> {
    /// `None` for a wildcard or a placeholder.
    pub host: Option<&'a str>,
    /// `None` for a placeholder.
    pub port: Option<u16>,
}

impl<'a> WrittenAddress<'a> {
    pub(crate) fn parse(text: &'a str, default_port: u16) -> Self {
        let (host, port) = UrlParts::split(text.trim()).host_and_port();
        let port = match port {
            // HAProxy writes the IPv6 wildcard as `:::5000`.
            Some(port) => port.trim_start_matches(':').parse().ok(),
            None => literal(host).map(|_| default_port),
        };
        Self {
            host: literal(host).filter(|host| !matches!(*host, "*" | "0.0.0.0" | "[::]")),
            port,
        }
    }

    /// The host, if it means the same machine in every file.
    pub(crate) fn remote_host(self) -> Option<&'a str> {
        self.host.filter(|host| !is_local_host(host))
    }

    pub(crate) fn is_local(self) -> bool {
        self.host.is_some_and(is_local_host)
    }

    pub(crate) fn ip(self) -> Option<IpAddr> {
        self.host?.trim_matches(['[', ']']).parse().ok()
    }
}

/// Whether a host is a loopback address or the directory of a socket.
pub(crate) fn is_local_host(host: &str) -> bool {
    let is_local = |host: &str| matches!(host, "localhost" | "::1" | "[::1]") || host.starts_with("127.");
    host.starts_with('/') || host.split(',').all(is_local)
}

/// The clients that a backend or a pooled database is meant for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum IntendedClients {
    Writers,
    Readers,
    Unstated,
}

impl IntendedClients {
    pub(crate) fn from_name(name: &str) -> Self {
        const WRITERS: [&str; 5] = ["leader", "master", "primary", "readwrite", "writ"];
        const READERS: [&str; 9] = [
            "analytic", "async", "follower", "read", "replica", "report", "secondar", "slave", "standby",
        ];
        let name = name.to_ascii_lowercase();
        let has = |whole: &[&str], starts: &[&str]| {
            let mut words = name.split(|c: char| !c.is_ascii_alphabetic());
            words.any(|word| whole.contains(&word) || starts.iter().any(|start| word.starts_with(start)))
        };
        if has(&["rw"], &WRITERS) {
            Self::Writers
        } else if has(&["r", "ro", "sync"], &READERS) {
            Self::Readers
        } else {
            Self::Unstated
        }
    }
}
