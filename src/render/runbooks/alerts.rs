//! The page that an alert's `runbook_url` opens. It is `NAME/README.md`, because the URL has no suffix and both
//! repository browsers and site generators show a directory's README.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use super::scenario::{self, RunbookScenario, runbook_file};
use super::stores::RunbookStore;
use super::system::applicable_scenarios;
use crate::blueprint::{Blueprint, Region, names};
use crate::diagnostics::facts::without_fact_ids;
use crate::path;
use crate::plan::alerts::{Topic, fence, limits};
use crate::render::{Family, Jobs};

/// The runbook data of one topic's alerts, by name. It is small, so the topic can be dropped.
pub(in crate::render) struct Notes(BTreeMap<&'static str, Note>);

struct Note {
    topic: &'static str,
    /// `None` for the global Prometheus.
    region: Option<String>,
    /// The summary and the description of the first rule with this name.
    annotations: (String, String),
    /// Whether other rules of this name have different annotations.
    varies: bool,
    /// The section and the name of each store that the rules watch.
    stores: BTreeSet<(&'static str, String)>,
}

impl Notes {
    /// Takes notes of a topic. `readable` replaces the templates in an alert's text.
    pub(in crate::render) fn from_topic(topic: &Topic, region: Option<&Region>, readable: fn(&str) -> String) -> Self {
        let mut notes = BTreeMap::new();
        for alert in &topic.alerts {
            let annotations = (
                readable(&alert.summary),
                without_fact_ids(&readable(&alert.description)),
            );
            let note = notes.entry(alert.name).or_insert_with(|| Note {
                topic: topic.name,
                region: region.map(|region| region.name.clone()),
                annotations: annotations.clone(),
                varies: false,
                stores: BTreeSet::new(),
            });
            note.varies |= note.annotations != annotations;
            let redis = alert
                .labels
                .get("component")
                .is_some_and(|part| ["redis", "sentinel"].contains(&part.as_str()));
            let section = if redis { "redis" } else { "postgres" };
            note.stores.extend(
                alert
                    .labels
                    .get(names::CLUSTER_LABEL)
                    .map(|name| (section, name.clone())),
            );
        }
        Self(notes)
    }
}

impl Note {
    fn watches_store(&self, store: &RunbookStore<'_>) -> bool {
        self.region.as_ref().is_none_or(|region| *region == store.region.name)
            && self.stores.contains(&(store.section, store.name.to_owned()))
    }
}

#[derive(Serialize)]
struct AlertRunbook<'a> {
    alert: &'static str,
    summary: &'a str,
    description: &'a str,
    varies: bool,
    /// The regions whose loss the alert may mean.
    lost: Vec<&'a str>,
    /// The page that holds the steps, and the watched stores that have such a page of their own.
    title: &'static str,
    scenario: &'static str,
    stores: Vec<&'a RunbookStore<'a>>,
}

/// The scenario of an alert. Its topic decides unless it is named here, so a new alert needs no entry.
fn alert_scenario(alert: &str, topic: &str) -> Option<RunbookScenario> {
    Some(match (alert, topic) {
        ("StandbyRegionCutOff" | "CrossRegionReplicationLag" | "PostgresWriterCount", _) => scenario::PARTITION,
        (fence::FENCED | fence::NO_WITNESS, _) => scenario::PARTITION,
        ("ProviderCpuHigh" | "ProviderMemoryHigh", _) => scenario::OVERLOAD,
        ("ProviderDiskFilling", _) => scenario::DISK,
        ("ProviderCopyLag", _) => scenario::REPLICA,
        (_, "providers") => scenario::PRIMARY,
        ("ZoneLost" | "NodeNotReady" | "PodsUnschedulable", _) => scenario::ZONE,
        ("PostgresConnectionsHigh" | "RedisMemoryHigh" | "RedisMemoryRunsOut", _) => scenario::OVERLOAD,
        (limits::IDS_HIGH | limits::IDS_RUN_OUT | limits::IDS_UNKNOWN, _) => scenario::OVERLOAD,
        _ if alert.starts_with("LatencyBudget") => scenario::OVERLOAD,
        _ if alert.starts_with("Pgbouncer") || alert.starts_with("Autoscaler") => scenario::OVERLOAD,
        _ if alert.starts_with("Restore") => scenario::BACKUPS,
        _ if alert.starts_with("RedisReplica") => scenario::REPLICA,
        ("PostgresSynchronousStandbyMissing" | "PatroniMemberMissing" | "PostgresServerDown", _)
        | ("PostgresTimelinesDiffer" | "RedisNodeDown" | "StatefulSetReplicasMissing", _)
        | (_, "replication") => scenario::REPLICA,
        ("RedisPersistenceFailing", _) | (_, "disk") => scenario::DISK,
        ("SupabaseConnectionsHigh", _) => scenario::OVERLOAD,
        ("SupabaseDiskFull", _) => scenario::DISK,
        (_, "supabase") => scenario::SERVICE,
        (_, "own-backups" | "buckets") => scenario::BACKUPS,
        ("AllRegionsDown", _) => scenario::SERVICE,
        ("KubeStateMetricsAbsent" | "NodeZonesUnknown", _) | (_, "monitoring" | "dead-man" | "global") => {
            scenario::MONITORING
        }
        (_, "postgres" | "etcd" | "redis") => scenario::PRIMARY,
        (_, "slo" | "kubernetes" | "dns") => scenario::SERVICE,
        (_, "backup") => scenario::BACKUPS,
        (_, "certificates") => scenario::CERTIFICATE,
        (_, "degraded") => scenario::DEGRADED,
        (_, "drills") => scenario::DRILL,
        _ => return None,
    })
}

/// Whether an alert may mean that this region is lost.
fn may_be_lost(alert: &str, region: &Region) -> bool {
    match alert {
        "RegionMonitoringDown" | "RegionEndpointDown" | "RegionWatchdogMissing" | "Watchdog" => true,
        "StandbyRegionCutOff" | "PostgresWriterCount" => region.is_primary(),
        "CrossRegionReplicationLag" => !region.is_primary(),
        _ => false,
    }
}

/// Renders one page for each name among the notes.
pub(in crate::render) fn alert_pages<'a>(
    blueprint: &Blueprint,
    notes: impl Iterator<Item = &'a Notes>,
    jobs: &mut Jobs<'_>,
) {
    let mut by_name: BTreeMap<&'static str, Vec<&Note>> = BTreeMap::new();
    for (name, note) in notes.flat_map(|notes| &notes.0) {
        by_name.entry(name).or_default().push(note);
    }
    let stores = RunbookStore::all(blueprint);
    let rendered = applicable_scenarios(blueprint, &stores);
    let has_only_standalone = !stores.is_empty() && stores.iter().all(|store| store.standalone);
    jobs.in_family(Family::Docs, |jobs| {
        for (alert, notes) in by_name {
            let Some(first) = notes.first() else { continue };
            let mut scenario = alert_scenario(alert, first.topic);
            // A missing pod of a datastore can then only be a standalone server.
            if scenario == Some(scenario::REPLICA) && has_only_standalone && first.topic == "kubernetes" {
                scenario = Some(scenario::PRIMARY);
            }
            let scenario = scenario.filter(|scenario| rendered.contains(scenario));
            let with_page = stores
                .iter()
                .filter(|store| scenario.and_then(|scenario| store.template_for(scenario)).is_some());
            let lost = blueprint.regions.iter().filter(|region| may_be_lost(alert, region));
            let context = AlertRunbook {
                alert,
                summary: &first.annotations.0,
                description: &first.annotations.1,
                varies: notes
                    .iter()
                    .any(|note| note.varies || note.annotations != first.annotations),
                lost: lost.map(|region| region.name.as_str()).collect(),
                title: scenario.map_or("Runbooks", |scenario| scenario.title),
                scenario: scenario.map_or("README", |scenario| scenario.name),
                stores: with_page
                    .filter(|store| notes.iter().any(|note| note.watches_store(store)))
                    .collect(),
            };
            jobs.push(
                runbook_file(
                    &format!("{alert}/README"),
                    "runbooks/alert.md.tera",
                    vec![path!["monitoring"]],
                ),
                &context,
            );
        }
    });
}
