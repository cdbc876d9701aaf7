//! Generates Clusters of CloudNativePG with their archives. Several share a file, because none calls another.

use serde_json::{Value, json};

use crate::assess::properties::generator::Dice;

const PLUGIN: &str = "barman-cloud.cloudnative-pg.io";
const ZONE: &str = "topology.kubernetes.io/zone";

/// A setting with which `check` says that a recovery cannot work.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Fault {
    SharedArchive,
    ImpossibleHour,
    ImpossibleDate,
    MissingSeconds,
    FiveFields,
    OtherMethod,
    NoFsync,
}

#[derive(Debug, Clone)]
pub(super) struct Cluster {
    pub name: String,
    pub instances: u32,
    pub is_synchronous: bool,
    /// The `maxSkew` of its constraint over zones.
    pub skew: Option<u32>,
    /// The zones whose nodes it may use. Empty if it may use all.
    pub zones: &'static [&'static str],
    pub archive_timeout: Option<&'static str>,
    /// Without a schedule, it has no archive either.
    pub schedule: Option<&'static str>,
    pub fault: Option<Fault>,
}

pub(super) fn pick<T: Copy>(dice: &mut Dice, choices: &[T]) -> T {
    choices[dice.below(choices.len())]
}

impl Cluster {
    pub(super) fn new(number: usize, dice: &mut Dice) -> Self {
        let instances = pick(dice, &[1, 2, 3, 3, 5]);
        Self {
            name: format!("db{number}"),
            instances,
            is_synchronous: instances > 2 && dice.below(3) > 0,
            skew: pick(dice, &[None, Some(1), Some(1), Some(2)]),
            zones: &[],
            archive_timeout: pick(dice, &[None, Some("1min"), Some("4min"), Some("30min")]),
            schedule: Some(pick(
                dice,
                &["0 0 2 * * *", "0 0 2 * * *", "0 0 */6 * * *", "0 0 2 * * 0"],
            )),
            fault: None,
        }
    }

    /// The Clusters that lack one of its protections, or some of its nodes.
    pub(super) fn weakened(&self) -> Vec<Self> {
        let edits: [fn(&mut Self); 5] = [
            |it| it.is_synchronous = false,
            |it| it.skew = None,
            |it| it.schedule = None,
            |it| it.zones = &["zone-a", "zone-b"],
            |it| it.zones = &["zone-a"],
        ];
        let mut all = Vec::new();
        for (number, edit) in edits.iter().enumerate() {
            let mut weaker = self.clone();
            weaker.name = format!("{}-weak{number}", self.name);
            edit(&mut weaker);
            all.push(weaker);
        }
        all
    }

    fn object(&self, version: &str, kind: &str, spec: &Value) -> Value {
        json!({"apiVersion": version, "kind": kind, "metadata": {"name": self.name, "namespace": "shop"}, "spec": spec})
    }

    fn spec(&self) -> Value {
        let constraint = |skew| {
            json!([{
                "maxSkew": skew,
                "topologyKey": ZONE,
                "whenUnsatisfiable": "DoNotSchedule",
                "labelSelector": {"matchLabels": {"cnpg.io/cluster": self.name}},
            }])
        };
        let terms = json!([{"matchExpressions": [{"key": ZONE, "operator": "In", "values": self.zones}]}]);
        let affinity = json!({"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": terms}});
        let server = (self.fault == Some(Fault::SharedArchive)).then_some("shared");
        let parameters = json!({"barmanObjectName": self.name, "serverName": server});
        let archiver = json!({"name": PLUGIN, "isWALArchiver": true, "parameters": parameters});
        json!({
            "instances": self.instances,
            "imageName": "ghcr.io/cloudnative-pg/postgresql:17.6-standard-trixie",
            "storage": {"size": "10Gi"},
            "affinity": (!self.zones.is_empty()).then(|| json!({"nodeAffinity": affinity})),
            "topologySpreadConstraints": self.skew.map(constraint),
            "postgresql": {
                "synchronous": self.is_synchronous.then(|| json!({"method": "any", "number": 1})),
                "parameters": {
                    "archive_timeout": self.archive_timeout,
                    "fsync": (self.fault == Some(Fault::NoFsync)).then_some("off"),
                },
            },
            "plugins": self.schedule.map(|_| json!([archiver])),
        })
    }

    pub(super) fn objects(&self) -> Vec<Value> {
        let cluster = self.object("postgresql.cnpg.io/v1", "Cluster", &self.spec());
        let Some(schedule) = self.schedule else {
            return vec![cluster];
        };

        let schedule = match self.fault {
            Some(Fault::ImpossibleHour) => "0 0 24 * * *",
            Some(Fault::ImpossibleDate) => "0 0 2 30 2 *",
            Some(Fault::MissingSeconds) => "2 * * *",
            // It means every Sunday, but names a month 0.
            Some(Fault::FiveFields) => "0 2 * * 0",
            _ => schedule,
        };
        let method = if self.fault == Some(Fault::OtherMethod) {
            "volumeSnapshot"
        } else {
            "plugin"
        };
        let backup = json!({
            "cluster": {"name": self.name},
            "schedule": schedule,
            "method": method,
            "pluginConfiguration": {"name": PLUGIN},
        });
        let bucket = json!({"destinationPath": "s3://shop-backups/db", "s3Credentials": {"inheritFromIAMRole": true}});
        let store = json!({"retentionPolicy": "30d", "configuration": bucket});
        vec![
            cluster,
            self.object("barmancloud.cnpg.io/v1", "ObjectStore", &store),
            self.object("postgresql.cnpg.io/v1", "ScheduledBackup", &backup),
        ]
    }
}
