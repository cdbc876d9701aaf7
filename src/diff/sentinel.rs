//! Compares a rendered sentinel.conf with what the running sentinel reports.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::content::redis::{parse_config, rate_sentinel_setting};
use super::content::settings::compare_settings;
use super::layout::Declared;
use super::{Change, Comparison, Risk, RiskRating};
use crate::kubernetes::tree::str_or_empty;
use crate::render::{Artifact, ArtifactKind, ArtifactSet};
use crate::state::datastores::{DatastoreAnswers, SentinelQuery};

/// The settings that `SENTINEL CONFIG GET` shows, without the password.
pub(super) const GLOBAL_SETTINGS: [&str; 4] = [
    "announce-hostnames",
    "announce-ip",
    "announce-port",
    "resolve-hostnames",
];

/// The fields of `SENTINEL MASTER`, each with the directive whose last word sets it.
const MONITOR_SETTINGS: [(&str, &str); 4] = [
    ("down-after-milliseconds", "down-after-milliseconds"),
    ("failover-timeout", "failover-timeout"),
    ("parallel-syncs", "parallel-syncs"),
    ("quorum", "monitor"),
];

pub(super) struct RenderedSentinel {
    /// The name under which it monitors the primary.
    pub datastore: String,
    pub port: String,
    tls: bool,
    /// The directives that start with `sentinel`.
    directives: Value,
}

impl RenderedSentinel {
    pub(super) fn parse(text: &str) -> Option<Self> {
        let config = parse_config(text)?;
        let tls_port = config["tls-port"].as_str();
        Some(Self {
            datastore: config["sentinel"]["monitor"].as_str()?.split(' ').next()?.to_owned(),
            port: tls_port.or(config["port"].as_str())?.to_owned(),
            tls: tls_port.is_some(),
            directives: config["sentinel"].clone(),
        })
    }

    /// The address of the primary is not compared, because a failover changes it.
    pub(super) fn changes(&self, live: &BTreeMap<String, String>, declared: &Declared<'_>) -> Vec<Change> {
        let mut changes = Vec::new();
        for name in GLOBAL_SETTINGS {
            if let Some((found, wanted)) = live.get(name).zip(self.directives.get(name)) {
                let before = json!({"sentinel": {name: found}});
                let after = json!({"sentinel": {name: wanted}});
                changes.extend(compare_settings(&before, &after, &rate_sentinel_setting));
            }
        }

        let mut expected = Vec::new();
        for (field, directive) in MONITOR_SETTINGS {
            if let Some((_, wanted)) = str_or_empty(&self.directives[directive]).rsplit_once(' ') {
                expected.push((
                    field,
                    wanted.to_owned(),
                    "this setting affects when and how the sentinels fail over",
                ));
            }
        }
        // A sentinel never forgets a removed node by itself, and a removed sentinel still counts towards the majority.
        for (field, list) in [("num-slaves", "nodes"), ("num-other-sentinels", "sentinels")] {
            let others = declared.items(list).count().saturating_sub(1);
            expected.push((
                field,
                others.to_string(),
                "the sentinel knows other nodes than the blueprint declares",
            ));
        }

        for (field, wanted, why) in expected {
            let found = live.get(field).map_or("", String::as_str);
            if found != wanted {
                let rating = RiskRating::new(Risk::Reload, why).by(declared.advice());
                changes.push(Change::between(format!("sentinel.{field}"), found, wanted, rating));
            }
        }
        changes
    }

    fn address(&self) -> String {
        let host = str_or_empty(&self.directives["announce-ip"]);
        if host.contains(':') {
            format!("[{host}]:{}", self.port)
        } else {
            format!("{host}:{}", self.port)
        }
    }
}

fn host_sentinels(set: &ArtifactSet) -> impl Iterator<Item = (&Artifact, RenderedSentinel)> {
    set.values()
        .filter(|artifact| artifact.kind == ArtifactKind::Redis && artifact.path.ends_with("/sentinel.conf"))
        .filter_map(|artifact| Some((artifact, RenderedSentinel::parse(&artifact.text)?)))
}

pub(super) fn host_queries(set: &ArtifactSet) -> Vec<SentinelQuery> {
    let mut queries = Vec::new();
    for (artifact, sentinel) in host_sentinels(set) {
        queries.push(SentinelQuery {
            artifact: artifact.path.clone(),
            address: sentinel.address(),
            tls: sentinel.tls,
            datastore: sentinel.datastore,
        });
    }
    queries
}

pub(super) fn compare_hosts(set: &ArtifactSet, answers: &DatastoreAnswers) -> Comparison {
    let mut all = Comparison::default();
    for (artifact, sentinel) in host_sentinels(set) {
        let Some(answer) = answers.sentinels.get(&artifact.path) else {
            continue;
        };
        let subject = format!("Sentinel {}", sentinel.address());
        let region = artifact.region.as_deref().unwrap_or_default();
        let declared = Declared::in_directory(set, &format!("{region}/redis/{}", sentinel.datastore));
        match (answer, declared) {
            (Ok(live), Some(declared)) => {
                all.add(Comparison::of_server(
                    artifact,
                    subject,
                    sentinel.changes(live, &declared),
                ));
            }
            (Ok(_), None) => all.add_data_gap(&subject, "its roles.json cannot be read"),
            (Err(why), _) => all.add_data_gap(&subject, why),
        }
    }
    all
}
