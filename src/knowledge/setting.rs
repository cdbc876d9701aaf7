//! The ways in which a container gets an address.

use std::collections::BTreeSet;
use std::fmt;

use super::hosts::{HostMention, find_hosts};

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum SettingName {
    Variable(String),
    CommandLine,
    File(String),
}

impl fmt::Display for SettingName {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Variable(name) => write!(out, "`{name}`"),
            Self::CommandLine => write!(out, "the command line"),
            Self::File(name) => write!(out, "the file `{name}`"),
        }
    }
}

impl SettingName {
    pub(crate) fn variable(&self) -> Option<&str> {
        match self {
            Self::Variable(name) => Some(name),
            Self::CommandLine | Self::File(_) => None,
        }
    }

    /// The possible hosts in its text. `lookup` gives the container's variables, because the `PORT` beside a `HOST`
    /// tells what runs there.
    pub(crate) fn find_hosts<'a>(&self, text: &str, lookup: impl Fn(&str) -> Option<&'a str>) -> BTreeSet<HostMention> {
        let name = match self {
            Self::Variable(name) | Self::File(name) => name,
            Self::CommandLine => "",
        };
        let port = name
            .strip_suffix("HOST")
            .and_then(|prefix| lookup(&format!("{prefix}PORT")))
            .filter(|port| port.parse::<u16>().is_ok() && !text.contains([':', '/']));
        match port {
            Some(port) => find_hosts(name, &format!("{text}:{port}")),
            None => find_hosts(name, text),
        }
    }
}
