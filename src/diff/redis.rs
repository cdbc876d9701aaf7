//! Compares a rendered redis.conf with a live node's `CONFIG GET '*'`.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::content::redis::{PROTECTIONS, affects_protection, rate_setting};
use super::content::settings::compare_settings;
use super::{Change, ChangeKind, Comparison};
use crate::blueprint::credential::SettingOwner;
use crate::document::{Source, plain, yaml};
use crate::knowledge::quantities::redis_size;
use crate::render::{Artifact, ArtifactKind, ArtifactSet};
use crate::state::{Node, Server};

/// A rendered node.
struct RenderedRedisConfig {
    region: Option<String>,
    artifact: String,
    settings: BTreeMap<String, String>,
}

/// The settings that identify a node, where they are rendered.
const IDENTITY: [&str; 7] = [
    "bind",
    "cluster-announce-hostname",
    "cluster-announce-ip",
    "cluster-announce-port",
    "port",
    "replica-announce-ip",
    "tls-port",
];

/// Directives that `CONFIG GET` does not show as they are written.
const UNSEEN: [&str; 6] = [
    "include",
    "loadmodule",
    "masterauth",
    "rename-command",
    "requirepass",
    "user",
];

/// Compares a living node with the rendered one of the same address.
pub(crate) fn compare_node(set: &ArtifactSet, live: &Node) -> Result<Comparison, String> {
    let all = rendered_nodes(set);
    let fits = |rendered: &&RenderedRedisConfig| {
        IDENTITY.iter().all(|key| {
            rendered
                .settings
                .get(*key)
                .is_none_or(|value| live.settings.get(*key) == Some(value))
        }) && live
            .name
            .as_ref()
            .is_none_or(|name| rendered.region.as_deref() == Some(name))
    };
    let found: Vec<&RenderedRedisConfig> = all.iter().filter(fits).collect();
    let [rendered] = found[..] else {
        let setting = |key: &str| live.settings.get(key).map_or("nothing", String::as_str);
        return Err(format!(
            "{}: {} rendered Redis nodes announce `{}` and listen at `{}` port {}{}",
            live.source,
            if found.is_empty() {
                "no".to_owned()
            } else {
                found.len().to_string()
            },
            if setting("cluster-announce-hostname").is_empty() {
                setting("cluster-announce-ip")
            } else {
                setting("cluster-announce-hostname")
            },
            setting("bind"),
            setting("port"),
            if found.len() > 1 { "; use REGION=PATH" } else { "" }
        ));
    };
    let changes = setting_changes(&rendered.settings, &live.settings);
    let node = ["cluster-announce-hostname", "cluster-announce-ip", "bind"]
        .into_iter()
        .find_map(|key| rendered.settings.get(key));
    let port = ["cluster-announce-port", "port"]
        .into_iter()
        .find_map(|key| rendered.settings.get(key).filter(|port| *port != "0"));
    let subject = format!(
        "Redis node {}:{}",
        node.map_or("", String::as_str),
        port.or_else(|| rendered.settings.get("tls-port"))
            .map_or("", String::as_str)
    );
    Ok(Comparison::of_server(&set[&rendered.artifact], subject, changes))
}

fn is_compared(name: &str) -> bool {
    !UNSEEN.contains(&name) && !SettingOwner::Redis.is_secret_setting(name)
}

/// The settings that [`setting_changes`] needs from a node. None of them holds a password.
pub(super) fn compared_names(rendered: &BTreeMap<String, String>) -> Vec<&str> {
    let names: BTreeSet<&str> = rendered.keys().map(String::as_str).chain(PROTECTIONS).collect();
    names.into_iter().filter(|name| is_compared(name)).collect()
}

pub(super) fn setting_changes(rendered: &BTreeMap<String, String>, live: &BTreeMap<String, String>) -> Vec<Change> {
    let is_seen = |(name, _): &(&String, &String)| is_compared(name);
    let wanted: Value = rendered
        .iter()
        .filter(is_seen)
        .map(|(name, value)| (name.as_str(), value.as_str()))
        .collect();
    let deployed = live.iter().filter(is_seen).filter_map(|(name, found)| {
        let value = match rendered.get(name) {
            Some(value) if normalize_value(name, found) == normalize_value(name, value) => value,
            None if !affects_protection(name, found) => return None,
            _ => found,
        };
        Some((name.as_str(), value.as_str()))
    });
    let mut changes = compare_settings(&deployed.collect(), &wanted, &rate_setting);
    for change in changes.iter_mut().filter(|change| change.what == ChangeKind::Left) {
        change.what = ChangeKind::Foreign(None);
    }
    changes
}

/// Whether nodes are rendered.
pub(crate) fn is_rendered(set: &ArtifactSet) -> bool {
    !rendered_nodes(set).is_empty()
}

/// Whether nodes are rendered in other files than these.
pub(super) fn is_rendered_outside(set: &ArtifactSet, artifacts: &[String]) -> bool {
    rendered_nodes(set)
        .iter()
        .any(|node| !artifacts.contains(&node.artifact))
}

/// The rendered nodes on hosts as live sources.
pub(crate) fn node_addresses(set: &ArtifactSet) -> Vec<Server> {
    let hosts: BTreeSet<&str> = set
        .values()
        .filter(|artifact| artifact.kind == ArtifactKind::Redis && !artifact.path.ends_with("/sentinel.conf"))
        .map(|artifact| artifact.path.as_str())
        .collect();
    let mut servers = Vec::new();
    for node in rendered_nodes(set) {
        if !hosts.contains(node.artifact.as_str()) {
            continue;
        }
        let setting = |key: &str| {
            node.settings
                .get(key)
                .filter(|value| !matches!(value.as_str(), "" | "0"))
        };
        let host = [
            "cluster-announce-hostname",
            "replica-announce-ip",
            "cluster-announce-ip",
        ]
        .into_iter()
        .find_map(setting)
        .or_else(|| setting("bind"))
        .and_then(|hosts| hosts.split_whitespace().next());
        let port = setting("tls-port").or_else(|| setting("port"));
        let tls = setting("tls-port").is_some();
        if let Some(host) = host
            && let Some(port) = port
        {
            let bracketed = if host.contains(':') {
                format!("[{host}]")
            } else {
                host.to_owned()
            };
            let name = node.region.clone().unwrap_or_default();
            servers.push(Server {
                name,
                addresses: vec![format!("{bracketed}:{port}")],
                tls,
            });
        }
    }
    servers
}

fn rendered_nodes(set: &ArtifactSet) -> Vec<RenderedRedisConfig> {
    let mut all = Vec::new();
    for artifact in set.values().filter(|artifact| !artifact.is_stopped()) {
        match artifact.kind {
            // Sentinel rewrites its configuration at runtime.
            ArtifactKind::Redis if artifact.path.ends_with("/sentinel.conf") => {}
            ArtifactKind::Redis => all.push(parse_config(artifact, &artifact.text)),
            ArtifactKind::Kubernetes if artifact.text.contains("redis.conf: |") => {
                let source = Source::new(artifact.path.clone(), artifact.text.clone());
                for object in yaml::parse_foreign(&source, 0).documents.iter().map(plain::json) {
                    if let Some(text) = object.pointer("/data/redis.conf").and_then(Value::as_str) {
                        all.push(parse_config(artifact, text));
                    }
                }
            }
            _ => {}
        }
    }
    all
}

fn parse_config(artifact: &Artifact, text: &str) -> RenderedRedisConfig {
    RenderedRedisConfig {
        region: artifact.region.clone(),
        artifact: artifact.path.clone(),
        settings: parse_settings(text),
    }
}

/// Parses a node's directives. Repeated ones, such as `save`, are joined.
pub(super) fn parse_settings(text: &str) -> BTreeMap<String, String> {
    let mut settings: BTreeMap<String, String> = BTreeMap::new();
    for line in text
        .lines()
        .map(str::trim)
        .filter(|line| !line.is_empty() && !line.starts_with('#'))
    {
        let (name, value) = line.split_once(char::is_whitespace).unwrap_or((line, ""));
        let value = value.trim().trim_matches('"');
        settings
            .entry(name.to_ascii_lowercase())
            .and_modify(|known| {
                known.push(' ');
                known.push_str(value);
            })
            .or_insert_with(|| value.to_owned());
    }
    settings
}

/// A value as it is compared: sizes in bytes, classes of clients by name.
fn normalize_value(name: &str, value: &str) -> String {
    let words: Vec<String> = value
        .split_whitespace()
        .map(|word| size_in_bytes(word).unwrap_or_else(|| word.to_owned()))
        .collect();
    if name != "client-output-buffer-limit" {
        return words.join(" ");
    }
    let mut classes: Vec<String> = words
        .chunks(4)
        .map(|class| class.join(" ").replace("slave ", "replica "))
        .collect();
    classes.sort();
    classes.join(" ")
}

fn size_in_bytes(word: &str) -> Option<String> {
    // A number without a unit may be a name or a file mode, whose leading zeros count.
    redis_size(word)
        .filter(|_| word.ends_with(char::is_alphabetic))
        .map(|size| size.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_compared_as_redis_reads_them() {
        for (name, a, b) in [
            ("maxmemory", "2gb", "2147483648"),
            ("auto-aof-rewrite-min-size", "64mb", "67108864"),
            (
                "client-output-buffer-limit",
                "replica 1gb 512mb 60 normal 0 0 0",
                "normal 0 0 0 slave 1073741824 536870912 60",
            ),
        ] {
            assert_eq!(normalize_value(name, a), normalize_value(name, b), "{name}");
        }
        assert_ne!(normalize_value("maxmemory", "2g"), normalize_value("maxmemory", "2gb"));
    }
}
