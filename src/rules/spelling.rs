//! Recognises misspelt keys of programs that ignore the keys that they do not know.

use std::sync::LazyLock;

use serde::Deserialize;

/// The keys that matter for availability and recovery, with the valid ones that resemble them.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct KnownKeys {
    pub annotations: Vec<String>,
    pub etcd: Vec<String>,
    pub patroni: Vec<String>,
    pub pgbackrest: Vec<String>,
}

pub(super) static KEYS: LazyLock<KnownKeys> =
    LazyLock::new(|| serde_yaml::from_str(include_str!("spelling.yaml")).expect("a test reads the keys"));

fn letters(key: &str) -> String {
    key.to_ascii_lowercase().replace(['-', '_'], "")
}

/// The key that was meant. The lists are not complete, so only a slip of one letter counts, or of two in a long name.
pub(super) fn intended_key<'k>(key: &str, known: &'k [String]) -> Option<&'k str> {
    if known.iter().any(|name| name == key) {
        return None;
    }
    let written = letters(key);
    let limit = if written.rsplit('/').next()?.len() < 12 { 1 } else { 2 };
    let near = known
        .iter()
        .filter(|name| name.len().abs_diff(key.len()) <= 4 && name.get(..1) == written.get(..1));
    let (distance, name) = near
        .map(|name| (strsim::osa_distance(&written, &letters(name)), name))
        .min()?;
    (distance <= limit).then_some(name)
}
