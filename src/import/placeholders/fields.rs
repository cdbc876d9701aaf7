//! Finds the fields of an object that hold a placeholder, and tells from their names what they decide.

use serde_json::Value;

use crate::blueprint::raw::unknown_settings::UnknownSetting;
use crate::document::Path;
use crate::import::origins::Origin;
use crate::knowledge::image::image_program;
use crate::knowledge::placeholders::{PREFIX, has_placeholder};
use crate::kubernetes::tree::ObjectTree;

const ADVICE: &str = "give its variable a value that hagen can read, in `postBuild.substitute` or a ConfigMap";

// Each list has parts of keys, in lower case.
const INERT: &[&str] = &[
    "password",
    "secret",
    "credential",
    "user",
    "resources",
    "monitoring",
    "metrics",
];
const COUNTS: &[&str] = &[
    "replicas",
    "replicacount",
    "instances",
    "members",
    "shards",
    "clustersize",
];
const STOPS: &[&str] = &["hibernation", "pause", "shutdown", "suspend"];
const STORAGE: &[&str] = &["storage", "volume", "persistence"];
const PLACEMENT: &[&str] = &["affinity", "nodeselector", "nodename", "tolerations", "topology"];
const TIMING: &[&str] = &["seconds", "threshold", "maxsurge", "maxunavailable"];
const REPLICATION: &[&str] = &[
    "replica",
    "sync",
    "failover",
    "failsafe",
    "sentinel",
    "quorum",
    "galera",
    "patroni",
    "aof",
    "appendonly",
];
const BACKUP: &[&str] = &["backup", "archiv", "plugins", "snapshot", "wal_", "walg_"];

/// A field whose value is unknown, in whole or in part.
pub(super) struct UnknownField<'a> {
    pub object: &'a Value,
    pub text: &'a str,
    path: Path,
    /// The keys of the path in lower case. The name of an environment variable stands in for its key `value`.
    keys: Vec<String>,
}

pub(in crate::import) fn holds_placeholder(value: &Value) -> bool {
    has_placeholder(value.text(""))
        || value.items().iter().any(holds_placeholder)
        || value
            .entries()
            .any(|(key, inner)| has_placeholder(key) || holds_placeholder(inner))
}

/// Leaves out credentials and the other fields on which no verdict rests.
pub(super) fn find_unknown_fields(object: &Value) -> Vec<UnknownField<'_>> {
    let mut found = Vec::new();
    let mut open = vec![(object, Path::root(), Vec::new())];
    while let Some((value, path, keys)) = open.pop() {
        if !holds_placeholder(value) {
            continue;
        }
        for (index, item) in value.items().iter().enumerate() {
            open.push((item, path.index(index), keys.clone()));
        }
        for (key, inner) in value.entries() {
            let name = value["name"].as_str().filter(|_| key == "value").unwrap_or(key);
            open.push((inner, path.key(key), [keys.clone(), vec![name.to_lowercase()]].concat()));
        }
        if let Some(text) = value.as_str() {
            found.push(UnknownField {
                object,
                text,
                path,
                keys,
            });
        }
    }
    found.retain(|field| !field.lies_in(INERT));
    found
}

/// Whether a line of a script or of a configuration file is like `replicaof PLACEHOLDER`.
fn sets_replication(line: &str) -> bool {
    let before = line.split_once(PREFIX).map_or("", |(before, _)| before);
    let setting = before
        .split([' ', '=', '"', '\''])
        .rfind(|word| !word.is_empty())
        .unwrap_or_default()
        .to_lowercase();
    let has_any = |parts: &[&str]| parts.iter().any(|part| setting.contains(part));
    has_any(REPLICATION) && !has_any(INERT)
}

impl UnknownField<'_> {
    pub(super) fn lies_in(&self, parts: &[&str]) -> bool {
        self.keys.iter().any(|key| parts.iter().any(|part| key.contains(part)))
    }

    pub(super) fn is_called(&self, parts: &[&str]) -> bool {
        parts.iter().any(|part| self.key().contains(part))
    }

    fn key(&self) -> &str {
        self.keys.last().map_or("", String::as_str)
    }

    pub(super) fn origin(&self) -> Origin {
        Origin::new(
            self.object.text("kind"),
            self.object.text("metadata.name"),
            self.path.to_string(),
        )
        .advice(ADVICE)
    }

    pub(super) fn concerns_backups(&self) -> bool {
        self.lies_in(BACKUP)
    }

    /// Its meaning in a workload or in an autoscaler.
    pub(super) fn workload_setting(&self) -> Option<UnknownSetting> {
        if self.lies_in(&["env", "metadata", "initcontainers"]) {
            None
        } else if ["replicas", "minreplicas", "minreplicacount"].contains(&self.key()) {
            Some(UnknownSetting::Replicas)
        } else if self.lies_in(PLACEMENT) {
            Some(UnknownSetting::Placement)
        } else if self.key() == "image" {
            // An unknown registry or tag leaves the program known.
            has_placeholder(image_program(self.text)).then_some(UnknownSetting::Image)
        } else {
            self.is_called(TIMING).then_some(UnknownSetting::Timing)
        }
    }

    /// Its meaning in a workload that runs a datastore, or in one of its ConfigMaps.
    pub(super) fn server_setting(&self) -> Option<UnknownSetting> {
        let is_replication = self.is_called(REPLICATION) || self.text.lines().any(sets_replication);
        self.workload_setting()
            .or(is_replication.then_some(UnknownSetting::Replication))
    }

    /// Its meaning in the object of an operator. `members` is the field that has the number of instances.
    pub(super) fn store_setting(&self, members: &str) -> Option<UnknownSetting> {
        // `size` counts the instances of Percona's operators, but bytes below `storage`.
        let is_count = self.is_called(COUNTS) || members.to_lowercase().rsplit('.').next() == Some(self.key());
        if self.concerns_backups() || self.lies_in(STORAGE) {
            None
        } else if self.lies_in(PLACEMENT) {
            Some(UnknownSetting::Placement)
        } else if is_count && !self.is_called(&["sync"]) || self.is_called(STOPS) {
            Some(UnknownSetting::Replicas)
        } else {
            self.lies_in(REPLICATION).then_some(UnknownSetting::Replication)
        }
    }
}
