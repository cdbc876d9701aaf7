//! Reads rendered output without hagen's code, and decides which pods could no longer reach their volumes.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::Project;
use super::systems::{ZONE, regions, zones};

const REQUIRED: &str = "requiredDuringSchedulingIgnoredDuringExecution";

#[derive(Debug, PartialEq, Eq)]
pub(super) struct RedisPlace {
    pub shard: usize,
    pub zone: String,
}

/// The nodes of `redis.main`, by region and name.
pub(super) type RedisNodes = BTreeMap<(String, String), RedisPlace>;

fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

fn text(value: &Value) -> String {
    value.as_str().unwrap().to_owned()
}

pub(super) fn roles(project: &Project, region: &str) -> Value {
    serde_json::from_str(&project.shell.read(&format!("out/{region}/redis/main/roles.json"))).unwrap()
}

/// hagen reads the labels and the list of nodes. This reads the scheduling rules and the list of shards instead.
pub(super) fn redis_nodes(project: &Project) -> RedisNodes {
    let redis = &project.fields["redis"]["main"];
    let mut nodes = RedisNodes::new();
    for region in regions(&project.fields) {
        let sets = if redis["platform"] == "hosts" {
            Vec::new()
        } else {
            project.shell.objects(&format!("out/{region}"), "StatefulSet")
        };
        for (shard, members) in items(&roles(project, &region)["shards"]).iter().enumerate() {
            for name in items(&members["replicas"])
                .iter()
                .chain([&members["primary"]])
                .map(text)
            {
                let zone = match sets.iter().find(|set| set["metadata"]["name"] == name) {
                    Some(set) => pinned_zone(&set["spec"]["template"]["spec"]).unwrap(),
                    None => text(&redis["hosts"][&name]["zone"]),
                };
                assert!(
                    nodes
                        .insert((region.clone(), name), RedisPlace { shard, zone })
                        .is_none()
                );
            }
        }
    }
    nodes
}

fn pinned_zone(spec: &Value) -> Option<String> {
    let affinity = &spec["affinity"];
    let expression = &affinity["nodeAffinity"][REQUIRED]["nodeSelectorTerms"][0]["matchExpressions"][0];
    let places = [
        &expression["values"][0],
        &spec["nodeSelector"][ZONE],
        &affinity["nodeSelector"][ZONE],
    ];
    places.into_iter().find(|zone| zone.is_string()).map(text)
}

/// A workload whose pods have zonal volumes.
pub(super) struct VolumeOwner {
    /// As `diff` names it.
    pub subject: String,
    region: String,
    zones: Vec<String>,
    pods: usize,
    claims: Vec<String>,
    shard: Value,
    spec: Value,
}

pub(super) fn volume_owners(project: &Project) -> Vec<VolumeOwner> {
    let mut owners = Vec::new();
    for region in regions(&project.fields) {
        for kind in ["StatefulSet", "Deployment", "Cluster"] {
            let objects = project.shell.objects(&format!("out/{region}"), kind);
            owners.extend(
                objects
                    .iter()
                    .filter_map(|object| VolumeOwner::read(project, &region, object)),
            );
        }
    }
    owners
}

impl VolumeOwner {
    fn read(project: &Project, region: &str, object: &Value) -> Option<Self> {
        let kind = text(&object["kind"]);
        let metadata = &object["metadata"];
        let own = &object["spec"];
        let spec = own.pointer("/template/spec").unwrap_or(own);
        let shared = items(&spec["volumes"])
            .iter()
            .filter_map(|it| it.pointer("/persistentVolumeClaim/claimName"));
        let templates = items(&own["volumeClaimTemplates"])
            .iter()
            .map(|it| &it["metadata"]["name"]);
        let claims: Vec<String> = shared.chain(templates).map(text).collect();
        (kind == "Cluster" || !claims.is_empty()).then(|| Self {
            subject: format!("{kind} {}/{}", text(&metadata["namespace"]), text(&metadata["name"])),
            region: region.to_owned(),
            zones: zones(&project.fields, region),
            pods: own["replicas"].as_u64().or(own["instances"].as_u64()).unwrap_or(1) as usize,
            claims,
            shard: metadata["labels"]["hagen.dev/shard"].clone(),
            spec: spec.clone(),
        })
    }

    /// Whether the volumes may lie so that one of the remaining pods cannot start on its own volume.
    pub(super) fn is_separated(&self, after: &[Self]) -> bool {
        let Some(new) = after
            .iter()
            .find(|new| new.subject == self.subject && new.region == self.region)
        else {
            return true;
        };
        let remaining = self.pods.min(new.pods);
        let is_stranded = |volumes: &Vec<&str>| !new.can_restart(&volumes[..remaining]);
        new.claims != self.claims || new.shard != self.shard || self.possible_volumes().iter().any(is_stranded)
    }

    /// Every assignment of the pods to zones that their rules allow.
    fn possible_volumes(&self) -> Vec<Vec<&str>> {
        let mut assignments = vec![Vec::new()];
        for _ in 0..self.pods {
            let mut longer = Vec::new();
            for start in &assignments {
                longer.extend(self.zones.iter().map(|zone| [&start[..], &[zone.as_str()]].concat()));
            }
            assignments = longer;
        }
        assignments.retain(|volumes| self.can_restart(volumes));
        assignments
    }

    /// The scheduler's filters. A zone keeps its nodes while it has a volume, whatever the blueprint lists.
    fn can_restart(&self, volumes: &[&str]) -> bool {
        let pinned = pinned_zone(&self.spec);
        let mut domains: BTreeSet<&str> = self.zones.iter().map(String::as_str).collect();
        domains.extend(volumes);
        domains.retain(|zone| pinned.as_deref().is_none_or(|pinned| pinned == *zone));
        if volumes.iter().any(|zone| !domains.contains(zone)) {
            return false;
        }

        let counts = domains
            .iter()
            .map(|zone| volumes.iter().filter(|own| *own == zone).count() as u64);
        let fullest = counts.clone().max().unwrap();
        let affinity = &self.spec["affinity"];
        if affinity["podAntiAffinityType"] == "required" && affinity["topologyKey"] == ZONE && fullest > 1 {
            return false;
        }
        for rule in items(&self.spec["topologySpreadConstraints"]) {
            let lacks_domains = (domains.len() as u64) < rule["minDomains"].as_u64().unwrap_or(1);
            let emptiest = if lacks_domains {
                0
            } else {
                counts.clone().min().unwrap()
            };
            let is_hard = rule["topologyKey"] == ZONE && rule["whenUnsatisfiable"] == "DoNotSchedule";
            if is_hard && fullest - emptiest > rule["maxSkew"].as_u64().unwrap() {
                return false;
            }
        }
        true
    }
}
