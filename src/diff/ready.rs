//! Whether the stores could take a failure now: their standbys, their quorum and their backups.
//!
//! Kubernetes shows that for the stores that run on it. For the others, the rendered alerts do. What no source shows is
//! an obstacle too.

use std::collections::BTreeMap;

use serde_json::Value;

use super::kubernetes::{ClusterArchive, by_region, rendered_values, run_interval};
use super::prometheus;
use crate::blueprint::redis_topology::runs_standalone_server;
use crate::blueprint::units::Duration;
use crate::blueprint::{Blueprint, Region, names};
use crate::render::{ArtifactSet, Selection};
use crate::state::{Deployed, ObjectId, State};

/// The alerts with these words are about load or the past. Every other one of a store closes the gate, so a new alert
/// does too.
const HARMLESS: [&str; 11] = [
    "Certificate",
    "ConnectionsHigh",
    "CpuHigh",
    "DiskFilling",
    "DiskSlow",
    "FailoverHappened",
    "InOneZone",
    "LeaderChanges",
    "MemoryHigh",
    "Pgbouncer",
    "Restore",
];

/// The alerts on the link from the primary region.
const COPY_ALERTS: [&str; 2] = ["ProviderCopyLag", "StandbyRegionCutOff"];

/// An older evaluation says nothing about now, unless its group runs so rarely that three intervals are longer.
const MAX_EVALUATION_AGE_SECONDS: u64 = 15 * 60;

/// The verdict on one store in one region.
#[cfg_attr(not(feature = "live"), allow(dead_code, reason = "`diff` reads only a part"))]
pub(crate) struct StoreReadiness {
    /// Such as `postgres.main in eu-west-1`.
    pub name: String,
    /// The reasons why the store is not ready.
    pub obstacles: Vec<String>,
    /// Whether any source shows its state.
    pub is_shown: bool,
    /// Whether a loaded alert would fire if it stopped following the primary region.
    pub is_copy_watched: bool,
}

/// The rendered and live state of one region.
struct RegionSnapshot<'a> {
    region: &'a Region,
    rendered: Vec<Value>,
    /// `None` if no source shows the cluster.
    live: Option<BTreeMap<ObjectId, &'a Value>>,
    /// The rendered rules, by their names and labels.
    alerts: Vec<(String, Value)>,
    /// The loaded rules of this system, each with its group.
    rules: Vec<(&'a Value, &'a Value)>,
    now: u64,
}

/// Judges every store in the selected regions. `now` is in seconds since 1970.
pub(crate) fn check_stores(
    blueprint: &Blueprint,
    (set, selection): (&ArtifactSet, &Selection),
    state: &State,
    now: u64,
) -> Vec<StoreReadiness> {
    let dumps = by_region(blueprint, state.deployed.iter().filter_map(Deployed::dump)).dumps;
    let mut all = Vec::new();
    for region in blueprint
        .regions
        .iter()
        .filter(|item| selection.regions.is_empty() || selection.regions.contains(&item.name))
    {
        let loaded = state.deployed.iter().filter_map(Deployed::rules);
        let loaded = loaded.filter(|item| {
            item.name
                .as_ref()
                .map_or(blueprint.regions.len() == 1, |name| *name == region.name)
        });
        let groups = prometheus::loaded_groups(blueprint, set, &region.name, &loaded.collect::<Vec<_>>());
        let snapshot = RegionSnapshot {
            region,
            rendered: rendered_values(set, &region.name).unwrap_or_default(),
            live: (dumps.get(&region.name)).map(|dumps| {
                dumps
                    .iter()
                    .flat_map(|dump| &dump.objects)
                    .filter_map(|item| Some((ObjectId::of(item)?, item)))
                    .collect()
            }),
            alerts: prometheus::rendered_alerts(set, &region.name),
            rules: groups
                .iter()
                .flat_map(|group| {
                    group["rules"]
                        .as_array()
                        .into_iter()
                        .flatten()
                        .map(move |rule| (rule, group))
                })
                .filter(|(rule, _)| {
                    rule["labels"]["system"]
                        .as_str()
                        .is_none_or(|system| system == blueprint.name)
                })
                .collect(),
            now,
        };
        let postgres = blueprint
            .postgres
            .iter()
            .filter(|item| item.role(region).is_some())
            .map(|item| ("postgres", &item.name, item.object()));
        let redis = blueprint
            .redis
            .iter()
            .filter(|item| item.in_region(region))
            .map(|item| ("redis", &item.name, item.object()));
        all.extend(
            postgres
                .chain(redis)
                .map(|(section, name, object)| snapshot.check_store(section, name, &object)),
        );
    }
    all
}

fn runs_members(manifest: &Value) -> bool {
    manifest["kind"] == "StatefulSet" || manifest["kind"] == "Cluster" || runs_standalone_server(manifest)
}

/// The seconds since 1970 of a time such as `2026-01-31T14:05:00Z`.
fn parse_timestamp(time: &Value) -> Option<u64> {
    chrono::DateTime::parse_from_rfc3339(time.as_str()?)
        .ok()?
        .timestamp()
        .try_into()
        .ok()
}

fn whole_minutes(seconds: u64) -> Duration {
    Duration::from_secs(seconds.div_ceil(60) * 60)
}

/// Reports a rule without a recent, successful evaluation. Such an alert is `inactive` whatever the store does.
fn check_evaluation(subject: &str, rule: &Value, group: &Value, now: u64) -> Option<String> {
    let never = || format!("Prometheus has not evaluated {subject} yet; try again after its next evaluation");
    match rule["health"].as_str() {
        Some("ok") if rule["state"] != "unknown" => {}
        Some("err") => return Some(format!("Prometheus cannot evaluate {subject}")),
        Some(_) => return Some(never()),
        None => {
            return Some(format!(
                "the source shows no `health` of {subject}; pass all of /api/v1/rules"
            ));
        }
    }
    // Prometheus gives the year 1 for "never".
    let Some(time) = parse_timestamp(rule.get("lastEvaluation").or_else(|| group.get("lastEvaluation"))?) else {
        return Some(never());
    };
    let limit = group["interval"]
        .as_u64()
        .unwrap_or(0)
        .saturating_mul(3)
        .max(MAX_EVALUATION_AGE_SECONDS);
    let age = now.saturating_sub(time);
    (age > limit).then(|| {
        format!(
            "{subject} was last evaluated {:#} ago; take a new dump, or check Prometheus",
            whole_minutes(age)
        )
    })
}

impl<'a> RegionSnapshot<'a> {
    /// Reports an alert that is active, or whose silence proves nothing.
    fn check_alert(&self, alert: &str, rule: &Value, group: &Value) -> Option<String> {
        let words = rule["query"]
            .as_str()
            .unwrap_or_default()
            .split(|c: char| !c.is_alphanumeric() && !"_:".contains(c));
        let mut inputs = words.filter(|word| word.contains(':')).flat_map(|series| {
            self.rules
                .iter()
                .filter(move |(input, _)| input["name"] == series)
                .map(move |input| (series, input))
        });
        check_evaluation(&format!("the alert {alert}"), rule, group, self.now)
            .or_else(|| (rule["state"] != "inactive").then(|| format!("the alert {alert} is active")))
            .or_else(|| {
                inputs.find_map(|(series, (input, group))| {
                    check_evaluation(&format!("the recording rule {series}"), input, group, self.now)
                })
            })
    }

    /// The rendered objects of a datastore. A Cluster may share its name with a service, and its backup objects may
    /// have any name, so only their references count.
    fn store_objects(&self, object: &str) -> Vec<&Value> {
        let is_named = |manifest: &Value| manifest["metadata"]["name"] == object;
        let mut clusters = self.rendered.iter().filter(|manifest| manifest["kind"] == "Cluster");
        let cluster = clusters.find(|cluster| is_named(cluster));
        let store = cluster.and_then(|cluster| ClusterArchive::of(cluster, &[])?.store);
        let belongs = |manifest: &&Value| match manifest["kind"].as_str() {
            Some("Cluster") => is_named(manifest),
            Some("ObjectStore") => manifest["metadata"]["name"].as_str() == store,
            Some("ScheduledBackup") => manifest["spec"]["cluster"]["name"] == object,
            _ => cluster.is_none() && (is_named(manifest) || manifest["metadata"]["labels"][names::INSTANCE] == object),
        };
        self.rendered.iter().filter(belongs).collect()
    }

    fn check_store(&self, section: &str, name: &str, object: &str) -> StoreReadiness {
        let own = self.store_objects(object);
        let members: Vec<&Value> = own.iter().copied().filter(|manifest| runs_members(manifest)).collect();
        let is_gating = |alert: &str, labels: &Value| {
            let is_redis = labels["component"] == "redis" || labels["component"] == "sentinel";
            labels[names::CLUSTER_LABEL] == name
                && is_redis == (section == "redis")
                && !HARMLESS.iter().any(|word| alert.contains(word))
        };
        let rules = self.rules.iter().filter(|(rule, _)| rule["state"].is_string());
        let rules = rules.filter_map(|(rule, group)| Some((rule["name"].as_str()?, *rule, *group)));
        let rules: Vec<_> = rules
            .filter(|(alert, rule, _)| is_gating(alert, &rule["labels"]))
            .collect();
        let mut obstacles: Vec<String> = rules
            .iter()
            .filter_map(|(alert, rule, group)| self.check_alert(alert, rule, group))
            .collect();
        obstacles.dedup();
        let is_in_cluster = self.live.is_some() && !members.is_empty();
        if is_in_cluster {
            obstacles.extend(members.iter().filter_map(|manifest| self.check_members(manifest)));
            obstacles.extend(self.check_backups(&own));
        } else if rules.is_empty() {
            let source = if members.is_empty() {
                "the alerts of the region's Prometheus"
            } else {
                "the region's cluster"
            };
            obstacles.push(format!("no source shows its state; add {source}"));
        } else {
            let wanted = self.alerts.iter().filter(|(alert, labels)| is_gating(alert, labels));
            let mut absent = wanted.filter(|(alert, _)| rules.iter().all(|(loaded, ..)| loaded != alert));
            obstacles.extend(
                absent
                    .next()
                    .map(|(alert, _)| format!("Prometheus has not loaded this datastore's alert {alert}")),
            );
        }
        StoreReadiness {
            name: format!("{section}.{name} in {}", self.region.name),
            obstacles,
            is_shown: is_in_cluster || !rules.is_empty(),
            is_copy_watched: rules.iter().any(|(alert, ..)| COPY_ALERTS.contains(alert)),
        }
    }

    fn find_deployed(&self, rendered: &Value) -> Option<&'a Value> {
        self.live.as_ref()?.get(&ObjectId::of(rendered)?).copied()
    }

    /// A StatefulSet or a Cluster must have all its members ready.
    fn check_members(&self, rendered: &Value) -> Option<String> {
        let shown = ObjectId::of(rendered)?.shown();
        let Some(live) = self.find_deployed(rendered) else {
            return Some(format!("{shown} is not in the sources"));
        };
        let (wanted, ready) = if rendered["kind"] == "Cluster" {
            ("instances", "readyInstances")
        } else {
            ("replicas", "readyReplicas")
        };
        // A deployment may add members. But a store that was scaled below the majority of its members has no standby or
        // quorum.
        let majority = rendered["spec"][wanted].as_u64().unwrap_or(1) / 2 + 1;
        let wanted = live["spec"][wanted].as_u64().unwrap_or(1).max(majority);
        let ready = live["status"][ready].as_u64().unwrap_or(0);
        let mut conditions = live["status"]["conditions"].as_array().into_iter().flatten();
        if ready < wanted {
            return Some(match wanted {
                1 => format!("the only pod of {shown} is not ready"),
                _ => format!("{shown} has {ready} of {wanted} pods ready"),
            });
        }
        conditions
            .any(|condition| condition["type"] == "ContinuousArchiving" && condition["status"] == "False")
            .then(|| format!("{shown} does not archive its WAL"))
    }

    /// The newest backup must be younger than one and a half intervals, as for the alerts.
    fn check_backups(&self, own: &[&Value]) -> Option<String> {
        let name = |object: &Value| object["metadata"]["name"].as_str().unwrap_or_default().to_owned();
        let is_backup = |object: &&&Value| {
            let is_job = object["kind"] == "CronJob"
                && ["full", "differential", "incremental", "-backup"]
                    .iter()
                    .any(|end| name(object).ends_with(end));
            (is_job || object["kind"] == "ScheduledBackup") && object["spec"]["suspend"] != true
        };
        let schedules: Vec<&&Value> = own.iter().filter(is_backup).collect();
        let limit = schedules.iter().filter_map(|object| run_interval(object)).min()?.secs() * 3 / 2;
        let of_jobs = schedules
            .iter()
            .filter_map(|object| parse_timestamp(&self.find_deployed(object)?["status"]["lastSuccessfulTime"]));
        let stores = own
            .iter()
            .filter(|object| object["kind"] == "ObjectStore")
            .filter_map(|object| self.find_deployed(object));
        let windows = stores
            .filter_map(|object| object["status"]["serverRecoveryWindow"].as_object())
            .flatten();
        // The ObjectStore also lists other Clusters and earlier generations.
        let server = own
            .iter()
            .find_map(|object| Some(ClusterArchive::of(self.find_deployed(object)?, &[])?.server));
        let own_archive = windows.filter(|(name, _)| Some(name.as_str()) == server);
        let newest = of_jobs
            .chain(own_archive.filter_map(|(_, window)| parse_timestamp(&window["lastSuccessfulBackupTime"])))
            .max();
        let Some(age) = newest.map(|at| self.now.saturating_sub(at)) else {
            return Some("the sources show no successful backup".to_owned());
        };
        (age > limit).then(|| {
            format!(
                "its newest backup is {:#} old, but the limit is {:#}",
                whole_minutes(age),
                whole_minutes(limit)
            )
        })
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_time_becomes_its_seconds() {
        for (time, seconds) in [
            ("1970-01-01T00:00:01Z", Some(1)),
            ("2024-02-29T12:00:00Z", Some(1_709_208_000)),
            ("soon", None),
        ] {
            assert_eq!(super::parse_timestamp(&time.into()), seconds);
        }
    }
}
