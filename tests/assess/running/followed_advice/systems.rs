//! Generates small running systems, and writes their objects.

use serde_json::{Value, json};

use crate::assess::properties::generator::Dice;

pub(super) const ZONE: &str = "topology.kubernetes.io/zone";
pub(super) const HOSTNAME: &str = "kubernetes.io/hostname";
const ZONES: [&str; 3] = ["eu-west-1a", "eu-west-1b", "eu-west-1c"];

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Program {
    Web,
    Postgres,
    Redis,
    Kafka,
    Etcd,
    Mongo,
    CloudNativePg,
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Spread {
    None,
    Soft,
    Hard,
    /// With `nodeTaintsPolicy: Honor`.
    HardOverLiveNodes,
    AntiAffinity,
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Storage {
    None,
    ForEachPod,
    ReadWriteOnce,
    ReadWriteMany,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Feature {
    Backup,
    LivenessProbe,
    Recreate,
    Synchronous,
    /// A further ReadWriteMany PVC.
    SharedFiles,
    /// An overlay states that its data volume spans zones.
    StatedScope,
}

#[derive(Clone, PartialEq)]
pub(super) struct Workload {
    pub name: &'static str,
    pub program: Program,
    pub replicas: usize,
    pub over_zones: Spread,
    pub over_nodes: Spread,
    pub storage: Storage,
    pub features: std::collections::BTreeSet<Feature>,
    class: &'static str,
}

#[derive(Clone, PartialEq)]
pub(super) struct System {
    pub workloads: Vec<Workload>,
    /// With 0, the sources have manifests only.
    nodes: usize,
    shows_pods: bool,
}

pub(super) fn pick<T: Copy>(dice: &mut Dice, choices: &[T]) -> T {
    choices[dice.below(choices.len())]
}

fn object(version: &str, kind: &str, name: &str, spec: &Value) -> Value {
    json!({"apiVersion": version, "kind": kind, "metadata": {"name": name, "namespace": "shop"}, "spec": spec})
}

fn claim_spec(mode: &str, class: &str) -> Value {
    json!({"accessModes": [mode], "storageClassName": class, "resources": {"requests": {"storage": "1Gi"}}})
}

impl Workload {
    fn generate(dice: &mut Dice, name: &'static str, programs: &[Program], storages: &[Storage]) -> Self {
        let spreads = [
            Spread::None,
            Spread::None,
            Spread::None,
            Spread::Soft,
            Spread::Hard,
            Spread::AntiAffinity,
        ];
        let features = [Feature::Backup, Feature::LivenessProbe, Feature::Synchronous];
        let mut workload = Self {
            name,
            program: pick(dice, programs),
            replicas: pick(dice, &[1, 1, 2, 3, 3, 5]),
            over_zones: pick(dice, &spreads),
            over_nodes: pick(dice, &spreads),
            storage: pick(dice, storages),
            features: features.into_iter().filter(|_| dice.below(2) == 0).collect(),
            class: pick(dice, &["gp3", "gp3", "regional", "local-path"]),
        };

        // A shared PVC makes every zone loss unknown, which would hide the other results.
        if dice.below(6) == 0 {
            workload.features.insert(Feature::SharedFiles);
        }
        if workload.storage == Storage::None {
            workload.features.remove(&Feature::Backup);
        }

        // Every pod of a generated system can be scheduled.
        if workload.storage == Storage::ReadWriteOnce {
            workload.over_zones = Spread::None;
            workload.over_nodes = Spread::None;
        }
        if [workload.over_zones, workload.over_nodes].contains(&Spread::AntiAffinity) {
            workload.replicas = workload.replicas.min(ZONES.len());
        }
        workload
    }

    fn has(&self, feature: Feature) -> bool {
        self.features.contains(&feature)
    }

    fn kind(&self) -> &'static str {
        if self.storage == Storage::ForEachPod || self.program != Program::Web {
            "StatefulSet"
        } else {
            "Deployment"
        }
    }

    fn container(&self) -> Value {
        let (image, port, directory, variable) = match self.program {
            Program::Web => ("example/web:1", 80, "/files", "DB_HOST"),
            Program::Postgres | Program::CloudNativePg => ("postgres:17.2", 5432, "/var/lib/postgresql/data", "NAME"),
            Program::Redis => ("redis:7.4", 6379, "/data", "NAME"),
            Program::Kafka => ("apache/kafka:4.0.0", 9092, "/var/lib/kafka/data", "NAME"),
            Program::Etcd => (
                "quay.io/coreos/etcd:v3.6.4",
                2379,
                "/var/lib/etcd",
                "ETCD_DISCOVERY_SRV",
            ),
            Program::Mongo => ("mongo:8.0", 27017, "/data/db", "MONGODB_REPLICA_SET_NAME"),
        };
        let mut container = json!({
            "name": "main",
            "image": image,
            "ports": [{"containerPort": port}],
            "volumeMounts": [{"name": "data", "mountPath": directory}, {"name": "shared", "mountPath": "/shared"}],
        });
        // The verdicts of one application do not hide behind those of the datastore.
        if self.name != "site" {
            container["env"] = json!([{"name": variable, "value": "db-rw"}]);
        }
        if self.has(Feature::LivenessProbe) {
            container["livenessProbe"] = json!({"exec": {"command": ["check"]}});
        }
        container
    }

    fn pod_spec(&self, volumes: &[Value]) -> Value {
        let mut constraints = Vec::new();
        let mut terms = Vec::new();
        for (key, spread) in [(ZONE, self.over_zones), (HOSTNAME, self.over_nodes)] {
            let mut term = json!({"topologyKey": key, "labelSelector": {"matchLabels": {"app": self.name}}});
            if spread == Spread::AntiAffinity {
                terms.push(term);
            } else if spread != Spread::None {
                let action = if spread == Spread::Soft {
                    "ScheduleAnyway"
                } else {
                    "DoNotSchedule"
                };
                term["maxSkew"] = 1.into();
                term["whenUnsatisfiable"] = action.into();
                if spread == Spread::HardOverLiveNodes {
                    term["nodeTaintsPolicy"] = "Honor".into();
                }
                constraints.push(term);
            }
        }
        json!({
            "containers": [self.container()],
            "volumes": volumes,
            "topologySpreadConstraints": constraints,
            "affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": terms}},
        })
    }

    fn plain_objects(&self) -> Vec<Value> {
        let labels = json!({"app": self.name});
        let mut spec = json!({"replicas": self.replicas, "selector": {"matchLabels": labels}});
        let mut objects = Vec::new();
        let mut volumes = Vec::new();
        let shared = if self.has(Feature::SharedFiles) {
            Storage::ReadWriteMany
        } else {
            Storage::None
        };
        for (volume, storage) in [("data", self.storage), ("shared", shared)] {
            let claim = if storage == Storage::ReadWriteMany {
                claim_spec("ReadWriteMany", "nfs")
            } else {
                claim_spec("ReadWriteOnce", self.class)
            };
            match storage {
                Storage::None => volumes.push(json!({"name": volume, "emptyDir": {}})),
                Storage::ForEachPod => {
                    spec["volumeClaimTemplates"] = json!([{"metadata": {"name": volume}, "spec": claim}]);
                }
                Storage::ReadWriteOnce | Storage::ReadWriteMany => {
                    let name = format!("{}-{volume}", self.name);
                    volumes.push(json!({"name": volume, "persistentVolumeClaim": {"claimName": name}}));
                    objects.push(object("v1", "PersistentVolumeClaim", &name, &claim));
                }
            }
        }

        spec["template"] = json!({"metadata": {"labels": labels}, "spec": self.pod_spec(&volumes)});
        if self.has(Feature::Recreate) {
            spec["strategy"] = json!({"type": "Recreate"});
        }
        objects.push(object("apps/v1", self.kind(), self.name, &spec));
        let service = json!({"selector": labels, "ports": [{"port": self.container()["ports"][0]["containerPort"]}]});
        objects.push(object("v1", "Service", &format!("{}-rw", self.name), &service));
        if self.has(Feature::Backup) {
            let template = json!({"labelSelector": {"matchLabels": labels}, "defaultVolumesToFsBackup": true});
            let schedule = json!({"schedule": "@hourly", "template": template});
            objects.push(object("velero.io/v1", "Schedule", self.name, &schedule));
        }
        objects
    }

    fn cluster_objects(&self) -> Vec<Value> {
        let mut spec = json!({"instances": self.replicas, "storage": {"size": "1Gi", "storageClass": self.class}});
        if self.over_zones != Spread::None {
            let strength = if self.over_zones == Spread::AntiAffinity {
                "required"
            } else {
                "preferred"
            };
            spec["affinity"] = json!({"topologyKey": ZONE, "podAntiAffinityType": strength});
        }
        if self.has(Feature::Synchronous) && self.replicas > 1 {
            spec["postgresql"] = json!({"synchronous": {"method": "any", "number": 1}});
        }
        let mut objects = Vec::new();
        if self.has(Feature::Backup) {
            let plugin = "barman-cloud.cloudnative-pg.io";
            spec["plugins"] =
                json!([{"name": plugin, "isWALArchiver": true, "parameters": {"barmanObjectName": "s3"}}]);
            let bucket = json!({"configuration": {"destinationPath": "s3://backups"}});
            objects.push(object("barmancloud.cnpg.io/v1", "ObjectStore", "s3", &bucket));
            let schedule = json!({
                "schedule": "0 0 2 * * *",
                "cluster": {"name": self.name},
                "method": "plugin",
                "pluginConfiguration": {"name": plugin},
            });
            objects.push(object("postgresql.cnpg.io/v1", "ScheduledBackup", self.name, &schedule));
        }
        objects.push(object("postgresql.cnpg.io/v1", "Cluster", self.name, &spec));
        objects
    }

    /// A pod in the worst place that the constraints allow. Consecutive nodes are in different zones.
    fn pod(&self, ordinal: usize, nodes: usize) -> Value {
        let per_zone = nodes / ZONES.len();
        let node = match (self.over_zones, self.over_nodes) {
            (Spread::None, Spread::None) => 0,
            (Spread::None, _) => ordinal % per_zone * ZONES.len() + ordinal / per_zone % ZONES.len(),
            (_, Spread::None) => ordinal % ZONES.len(),
            (_, _) => ordinal % nodes,
        };
        let spec = json!({"nodeName": format!("node-{node}")});
        let mut pod = object("v1", "Pod", &format!("{}-{ordinal}", self.name), &spec);
        pod["metadata"]["labels"] = json!({"app": self.name});
        pod["metadata"]["ownerReferences"] = json!([{"apiVersion": "apps/v1", "kind": self.kind(), "name": self.name}]);
        pod["status"] = json!({"phase": "Running"});
        pod
    }
}

fn node(number: usize) -> Value {
    let name = format!("node-{number}");
    let labels = json!({ZONE: ZONES[number % ZONES.len()], HOSTNAME: name});
    json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": name, "labels": labels}})
}

impl System {
    /// A datastore, its client, and an application without dependencies.
    pub(super) fn generate(dice: &mut Dice) -> Self {
        let engines = [
            Program::Postgres,
            Program::Redis,
            Program::Kafka,
            Program::Etcd,
            Program::Mongo,
            Program::CloudNativePg,
        ];
        let mostly_own = [
            Storage::ForEachPod,
            Storage::ForEachPod,
            Storage::ForEachPod,
            Storage::None,
        ];
        let any = [
            Storage::None,
            Storage::ForEachPod,
            Storage::ReadWriteOnce,
            Storage::ReadWriteMany,
        ];
        let workloads = vec![
            Workload::generate(dice, "db", &engines, &mostly_own),
            Workload::generate(dice, "web", &[Program::Web], &[Storage::None]),
            Workload::generate(dice, "site", &[Program::Web], &any),
        ];
        let nodes = pick(dice, &[0, 0, 3, 6]);
        Self {
            workloads,
            nodes,
            shows_pods: nodes > 0 && dice.below(2) == 0,
        }
    }

    /// The facts that manifests cannot show.
    pub(super) fn overlay(&self) -> String {
        let mut overlay = json!({"apiVersion": "hagen.dev/v1", "kind": "Overlay"});
        for workload in &self.workloads {
            if workload.program == Program::Mongo && workload.replicas >= 3 && workload.has(Feature::Synchronous) {
                overlay["stores"][workload.name]["replication"] = "sync".into();
            }
            if workload.has(Feature::StatedScope) {
                overlay["claims"][format!("{}-data", workload.name)]["scope"] = "region".into();
            }
        }
        overlay.to_string()
    }

    pub(super) fn to_yaml(&self) -> String {
        let mut objects = Vec::from_iter((0..self.nodes).map(node));
        for workload in &self.workloads {
            if workload.program == Program::CloudNativePg {
                objects.extend(workload.cluster_objects());
                continue;
            }
            objects.extend(workload.plain_objects());
            if self.shows_pods {
                objects.extend((0..workload.replicas).map(|ordinal| workload.pod(ordinal, self.nodes)));
            }
        }
        Vec::from_iter(objects.iter().map(Value::to_string)).join("\n---\n")
    }
}
