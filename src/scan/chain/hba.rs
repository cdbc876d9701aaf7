//! Evaluates the lines of pg_hba.conf for a standby's connection.

use std::net::IpAddr;

use super::address::literal;

/// Whether any line may admit a physical replication connection over TCP. The user and the address are `None` if the
/// files do not show them.
pub(crate) fn may_replicate(lines: &[String], user: Option<&str>, from: Option<IpAddr>) -> bool {
    for line in lines {
        let words = split_words(line);
        if words
            .iter()
            .take(3)
            .any(|word| literal(word).is_none() || word.starts_with("include"))
        {
            let is_other = words.len() > 2 && words[..2].iter().all(|word| literal(word).is_some());
            if !is_other || words[1].contains("replication") {
                return true;
            }
        }
        let [kind, databases, users, address, rest @ ..] = &words[..] else {
            continue;
        };
        let names_user = |name: &str| name == "all" || Some(name) == user;
        let may_name_user = |name: &str| names_user(name) || user.is_none() || name.starts_with(['+', '/']);
        // The database `all` does not match physical replication.
        let is_for_standbys = kind.starts_with("host") && databases.split(',').any(|name| name == "replication");
        let covers = covers_address(address, from);
        if !is_for_standbys || !users.split(',').any(may_name_user) || covers == Some(false) {
            continue;
        }
        if !rest.iter().any(|word| word == "reject") {
            return true;
        }
        if kind == "host" && covers == Some(true) && users.split(',').any(names_user) {
            return false;
        }
    }
    false
}

/// `None` if that depends on DNS, on a placeholder or on an unknown address.
fn covers_address(range: &str, address: Option<IpAddr>) -> Option<bool> {
    if matches!(range, "all" | "0.0.0.0/0") {
        return Some(true);
    }
    let (network, length) = range.split_once('/')?;
    let network: IpAddr = network.parse().ok()?;
    let length: u32 = length.parse().ok()?;
    match (network, address) {
        (_, None) => network.is_loopback().then_some(false),
        (IpAddr::V4(network), Some(IpAddr::V4(own))) => {
            Some((network.to_bits() ^ own.to_bits()).leading_zeros() >= length)
        }
        (IpAddr::V6(network), Some(IpAddr::V6(own))) => {
            Some((network.to_bits() ^ own.to_bits()).leading_zeros() >= length)
        }
        _ => Some(false),
    }
}

/// Quoted text is one word.
pub(crate) fn split_words(line: &str) -> Vec<String> {
    let mut words = Vec::new();
    let mut word: Option<String> = None;
    let mut quoted = false;
    for c in line.chars() {
        match c {
            '#' if !quoted => break,
            '"' => {
                quoted = !quoted;
                word.get_or_insert_default();
            }
            c if c.is_whitespace() && !quoted => words.extend(word.take()),
            c => word.get_or_insert_default().push(c),
        }
    }
    words.extend(word);
    words
}
