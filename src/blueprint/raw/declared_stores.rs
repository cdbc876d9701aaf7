//! Stores that hagen assesses and does not render. An absent field is unknown, unless it names a default.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::doubts::Doubt;
use super::pod_place::PodPlace;
use super::unknown_settings::UnknownSettings;
use super::{ENDPOINT, LINE, Name, Persistence, Tier, Url, prose};
use crate::blueprint::units::Duration;
use crate::kubernetes::scheduling::{GroupSpread, MemberSpread, Separation};

const REGION_NAME: &str = r"^[a-z0-9-]+$";

pub(super) fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// A database, cache or search index that hagen does not create.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"engine": "mysql", "members": 1, "volume": "zone"}]))]
pub(crate) struct DeclaredStore {
    /// The program, such as `postgres`, `redis`, `valkey`, `mysql` or `opensearch`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = LINE), extend("examples" = ["mysql"]))]
    pub engine: Option<String>,
    /// The operator or provider that runs the datastore. It determines the defaults for durations that you do not set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub run_by: Option<RunBy>,
    /// The services whose pods run the datastore, the primary first. Placement, volumes and clients are taken from
    /// these services.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("examples" = [["db"]]))]
    pub services: Vec<Name>,
    /// Whether clients reach the datastore through any of its `services`, so that they need none of them by itself.
    #[serde(default, skip_serializing_if = "is_default")]
    pub peers: bool,
    /// The region of the primary. Default: the primary region.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = REGION_NAME), extend("examples" = ["us-east-1"]))]
    pub region: Option<String>,
    /// The number of instances, including the primary; with `shards`, the number per shard. Default: counted from
    /// `services` or `places`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 10_000), extend("examples" = [3]))]
    pub members: Option<u32>,
    /// The number of shards. The datastore needs all of them. Default: 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 10_000), extend("examples" = [3]))]
    pub shards: Option<u32>,
    /// Whether no zone has two instances of one shard, or half of the shards' primaries.
    #[serde(default, skip_serializing_if = "is_default")]
    pub shards_apart: bool,
    /// The zone and node of each instance, the primary first. Instances that are not listed follow `spread`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("examples" = [[{"zone": "us-east-1a"}]]))]
    pub places: Vec<PodPlace>,
    /// The placement rules for instances whose zone or node is unknown.
    #[serde(default, skip_serializing_if = "is_default")]
    pub spread: StoreSpread,
    /// The smallest failure domain whose loss destroys an instance's data.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub volume: Option<MemberVolume>,
    /// How writes are replicated to the other instances.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replication: Option<ReplicationMode>,
    /// The number of standbys that must confirm a write, with `replication: sync`. Default: 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 10_000), extend("examples" = [1]))]
    pub sync_standbys: Option<u32>,
    /// Whether writes stop while fewer than `syncStandbys` standbys run.
    #[serde(default, skip_serializing_if = "is_default")]
    pub strict: bool,
    /// Whether the instances elect the primary, so that more than half of them must run. Default: true with
    /// automatic failover if the `engine` elects that way, as `mongodb`, `opensearch` and `etcd` do.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub majority: Option<bool>,
    /// How a replica replaces a lost primary.
    #[serde(default, skip_serializing_if = "is_default")]
    pub failover: StoreFailover,
    /// The maximum replication lag of an asynchronous replica.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["5s"]))]
    pub lag: Option<Duration>,
    /// How a Redis without replicas saves its writes. It decides what a crash loses.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub persistence: Option<Persistence>,
    /// The proxies, sentinels and operators that it relies on, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"pooler": {"role": "proxy", "members": 2}}]))]
    pub helpers: BTreeMap<Name, StoreHelper>,
    /// The replicas in other regions, by region.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"us-west-2": {"lag": "1m", "failover": "10m"}}]))]
    pub standbys: BTreeMap<String, StoreStandby>,
    /// The backups of the datastore, by name. Without any, hagen reports that no backup was found.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"nightly": {"maxAge": "1d", "restoreTime": "30m"}}]))]
    pub backups: BTreeMap<Name, DeclaredBackup>,
    /// Whether `backups` lists all backups. If so, an empty `backups` means that the datastore has no backup.
    #[serde(default, skip_serializing_if = "is_default")]
    pub no_other_backups: bool,
    /// Whether the datastore may start empty, so that losing it does not count as data loss. Default: `false`, or
    /// unknown if `doubts` has `cache`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cache: Option<bool>,
    /// Whether the datastore is unavailable even without a failure, for example because it is hibernated.
    #[serde(default, skip_serializing_if = "is_default")]
    pub stopped: bool,
    /// The reason why its server or its operator refuses its settings. While it is set, no recovery passes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = prose::PROSE), extend("examples" = ["Redis rejects the value of `maxmemory`"]))]
    #[serde(deserialize_with = "prose::joined")]
    pub refused: Option<String>,
    /// Whether a restarted instance is unavailable until the key holders unseal it.
    #[serde(default, skip_serializing_if = "is_default")]
    pub sealed: bool,
    /// Whether PostgreSQL runs with `fsync` off, so that the loss of a machine can corrupt an instance.
    #[serde(default, skip_serializing_if = "is_default")]
    pub fsync_off: bool,
    /// The open questions that `hagen assess` states on its first screen.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("examples" = [["cache"]]))]
    pub doubts: Vec<Doubt>,
    /// The assumptions behind these fields, which `hagen assess` prints.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("examples" = [["The operator has its default settings."]]))]
    #[serde(deserialize_with = "prose::joined")]
    pub assumptions: Vec<String>,
    /// The settings that could not be read. If there are any, hagen treats every failover of the datastore as
    /// uncertain.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("examples" = [["its configuration is in a Secret"]]))]
    #[serde(deserialize_with = "prose::joined")]
    pub unread: Vec<String>,
    /// The settings that `hagen import --build` could not read, because they come from an unknown variable. While any
    /// is listed, `hagen assess` reports UNKNOWN for every scenario that replicas could decide.
    #[serde(default, skip_serializing_if = "UnknownSettings::is_empty")]
    #[schemars(extend("examples" = [["replicas"]]))]
    pub unknown: UnknownSettings,
    /// The datastore's address. hagen renders each client's environment variable and egress rule from it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "String", regex(pattern = ENDPOINT), extend("examples" = ["tcp://db.example.com:3306"]))]
    pub url: Option<Url>,
    /// The tier whose objectives apply (`objectives.tiers`).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["critical"]))]
    pub tier: Option<Name>,
    /// Objectives that override the tier's and the global objectives.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub objectives: Option<Tier>,
}

/// The operator, failover manager or provider of a datastore.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum RunBy {
    /// CloudNativePG.
    CloudnativePg,
    /// Zalando's operator, which runs Patroni.
    Zalando,
    /// Crunchy's or Percona's operator, which run Patroni.
    Crunchy,
    /// Patroni without an operator.
    Patroni,
    /// repmgr.
    Repmgr,
    /// Redis Sentinel. If `helpers` lists no sentinels, hagen assumes one sentinel per Redis node.
    Sentinel,
    /// Redis Cluster.
    RedisCluster,
    /// The instances themselves, which elect a leader by majority.
    Quorum,
    /// Another Kubernetes operator. It implies neither replication nor failover.
    Operator,
    /// Amazon RDS.
    Rds,
    /// Amazon Aurora.
    Aurora,
    /// Amazon ElastiCache.
    Elasticache,
    /// Google Cloud SQL.
    CloudSql,
    /// Google Memorystore.
    Memorystore,
}

/// The placement rules that keep instances apart.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"nodes": "required", "zones": "preferred"}]))]
pub(crate) struct StoreSpread {
    /// The rule for nodes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub nodes: Option<SpreadRule>,
    /// The rule for zones.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub zones: Option<SpreadRule>,
    /// The `maxSkew` of the rule for nodes: how many more instances one node may have than another. Default: 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 10_000), extend("examples" = [2]))]
    pub node_skew: Option<u32>,
    /// The `maxSkew` of the rule for zones. Default: 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 10_000), extend("examples" = [2]))]
    pub zone_skew: Option<u32>,
    /// The number of zones in which the instances may run. Default: all zones of the region.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 10_000), extend("examples" = [2]))]
    pub zone_count: Option<u32>,
}

impl From<GroupSpread> for StoreSpread {
    fn from(spread: GroupSpread) -> Self {
        let skew = |separation: Separation| Some(separation.max_skew).filter(|skew| *skew > 1);
        Self {
            nodes: spread_rule(spread.nodes.strength),
            zones: spread_rule(spread.zones.strength),
            node_skew: skew(spread.nodes),
            zone_skew: skew(spread.zones),
            zone_count: spread.zone_count,
        }
    }
}

/// How instances are placed across nodes or zones.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum SpreadRule {
    /// All instances are pinned to the same node or zone.
    Together,
    /// Nothing keeps them apart.
    Unconstrained,
    /// They are kept apart if capacity allows.
    Preferred,
    /// They are spread evenly.
    Required,
}

/// The smallest failure domain whose loss destroys an instance's data.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum MemberVolume {
    /// The data is in memory or on an ephemeral volume.
    Pod,
    /// A disk of one node.
    Node,
    /// A volume in one zone.
    Zone,
    /// Storage that is kept in several zones.
    Region,
}

/// How writes are replicated to the other instances.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum ReplicationMode {
    /// No replication: each instance has its own data.
    None,
    /// Asynchronously, after the write is acknowledged.
    Async,
    /// Synchronously, before the write is acknowledged.
    Sync,
}

/// How a replica replaces a lost primary.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"mode": "automatic", "time": "30s"}]))]
pub(crate) struct StoreFailover {
    /// Who promotes a replica. Default: `automatic` with `runBy`, `majority` or `time`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mode: Option<FailoverMode>,
    /// The longest time until another instance accepts writes. With `mode: manual`, it counts from when the on-call
    /// engineer starts the failover.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["30s"]))]
    pub time: Option<Duration>,
    /// The time after which an unreachable primary counts as lost: Patroni's `ttl`, Sentinel's
    /// `down-after-milliseconds` or `cluster-node-timeout`. The default depends on `runBy`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["30s"]))]
    pub detection: Option<Duration>,
    /// A delay that is added to the failover time that `runBy` implies.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["10s"]))]
    pub delay: Option<Duration>,
    /// Sentinel's `failover-timeout`. A split vote is repeated after twice this time. Default: 3m.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["18s"]))]
    pub retry: Option<Duration>,
    /// Patroni's `failsafe_mode`, which keeps the primary while the Kubernetes API is down.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = [true]))]
    pub failsafe: Option<bool>,
    /// CloudNativePG's `failoverQuorum`: no replica is promoted if more than `syncStandbys` instances are lost.
    #[serde(default, skip_serializing_if = "is_default")]
    pub quorum: bool,
}

/// Who promotes a replica.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum FailoverMode {
    /// The datastore or its operator.
    Automatic,
    /// The on-call engineer.
    Manual,
    /// Nobody: writes wait until the primary returns.
    None,
}

/// A group of processes that a datastore relies on and that store no data.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"role": "proxy", "members": 2}]))]
pub(crate) struct StoreHelper {
    /// The role of these pods for the datastore.
    pub role: HelperRole,
    /// The number of processes. Default: the number of `places`, or 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 10_000), extend("examples" = [2]))]
    pub members: Option<u32>,
    /// The zone and node of each process. Processes that are not listed follow `spread`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("examples" = [[{"zone": "us-east-1a"}]]))]
    pub places: Vec<PodPlace>,
    /// The placement rules for processes whose zone or node is unknown.
    #[serde(default, skip_serializing_if = "is_default")]
    pub spread: StoreSpread,
}

/// The role of a datastore's helper.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum HelperRole {
    /// Clients connect through a proxy, and are down while no proxy runs.
    Proxy,
    /// A failover needs more than half of these processes.
    Sentinels,
    /// A failover waits until at least one of these processes runs.
    Operator,
}

/// A replica of a datastore in another region.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"lag": "1m", "failover": "10m"}]))]
pub(crate) struct StoreStandby {
    /// The maximum replication lag.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["1m"]))]
    pub lag: Option<Duration>,
    /// The time to promote the replica, excluding decision time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["10m"]))]
    pub failover: Option<Duration>,
}

/// A recurring backup.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"maxAge": "1d", "restoreTime": "30m"}]))]
pub(crate) struct DeclaredBackup {
    /// The maximum age of the latest recovery point: the backup interval plus the duration of a backup.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["1d"]))]
    pub max_age: Option<Duration>,
    /// Whether the backup includes a log for point-in-time recovery.
    #[serde(default, skip_serializing_if = "is_default")]
    pub point_in_time: bool,
    /// PostgreSQL's `archive_timeout`, if the log is a WAL archive. Without `maxAge`, it decides the data loss.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["5m"]))]
    pub archive_timeout: Option<Duration>,
    /// The longest time between two base backups of a WAL archive. With `archiveTimeout` and without `restoreTime`,
    /// hagen derives the known steps of a restore from it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["1d"]))]
    pub base_interval: Option<Duration>,
    /// Whether no schedule takes base backups, so that the WAL which a restore must replay grows without limit.
    #[serde(default, skip_serializing_if = "is_default")]
    pub unscheduled: bool,
    /// How long a backup is kept.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["7d"]))]
    pub retention: Option<Duration>,
    /// The region that stores the backups, or `global` if they survive the loss of any one region.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = REGION_NAME), extend("examples" = ["us-west-2"]))]
    pub region: Option<String>,
    /// The PVC that contains the backups, by its name in `claims`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = LINE), extend("examples" = ["dumps"]))]
    pub claim: Option<String>,
    /// Whether the backups are in the datastore's own cluster, on a volume whose location is unknown.
    #[serde(default, skip_serializing_if = "is_default")]
    pub in_cluster: bool,
    /// Whether the location of the backups is unknown, so that they may be lost with any node, zone or region.
    #[serde(default, skip_serializing_if = "is_default")]
    pub unlocated: bool,
    /// Whether the backups are immutable or outside the system's account. Default: false for backups in the cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = [true]))]
    pub isolated: Option<bool>,
    /// The time to restore the backup, excluding decision time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["30m"]))]
    pub restore_time: Option<Duration>,
    /// The open questions about it. They make every restore from this backup unknown.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("examples" = [["hidden-failure"]]))]
    pub doubts: Vec<Doubt>,
    /// The reason why it cannot be restored.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = prose::PROSE), extend("examples" = ["its schedule is suspended"]))]
    #[serde(deserialize_with = "prose::joined")]
    pub unusable: Option<String>,
}

/// The key in `backups` that an import gives to a datastore whose backups it cannot read. It names no object.
pub(crate) const UNREAD_BACKUP: &str = "unread";

impl DeclaredBackup {
    /// The age of the latest recovery point, without the upload of a WAL file.
    pub(crate) fn longest_age(&self) -> Option<Duration> {
        self.max_age.or(self.archive_timeout)
    }

    pub(crate) fn describe_place(&self) -> String {
        match (&self.claim, &self.region) {
            (Some(claim), _) => format!("on the PVC {claim}"),
            (None, _) if self.in_cluster => "in the same cluster".to_owned(),
            (None, Some(region)) if region == "global" => "in several regions".to_owned(),
            (None, Some(region)) => format!("in {region}"),
            (None, None) => "in an unknown location".to_owned(),
        }
    }
}

impl DeclaredStore {
    /// Limits the spread of instances that may run only on so many nodes of these zones.
    pub(crate) fn confine_to_nodes(&mut self, nodes_by_zone: &[(&str, usize)], region_zones: usize) {
        if let [(_, 1)] = nodes_by_zone {
            self.spread.nodes = Some(SpreadRule::Together);
        }
        let zones = Vec::from_iter(nodes_by_zone.iter().map(|(zone, _)| *zone));
        self.confine_to_hosts(&zones, region_zones);
    }

    /// Limits the spread of instances that may run only on named nodes, because no rule reaches a zone without such a
    /// node. `host_zones` is empty if the zones of those nodes are unknown.
    pub(crate) fn confine_to_hosts(&mut self, host_zones: &[&str], region_zones: usize) {
        let members = self.members.unwrap_or(1) as usize;
        let is_spread = matches!(self.spread.zones, Some(SpreadRule::Preferred | SpreadRule::Required));
        if let [zone] = host_zones {
            self.spread.zones = Some(SpreadRule::Together);
            self.places.resize(members, PodPlace::default());
            for place in &mut self.places {
                place.zone.get_or_insert_with(|| (*zone).to_owned());
            }
        } else if self.spread.nodes == Some(SpreadRule::Together) {
            self.spread.zones = Some(SpreadRule::Together);
        } else if is_spread && host_zones.len() < members.min(region_zones) {
            self.spread.zones = None;
        }
    }
}

/// `None` is an unknown spread.
pub(crate) const fn spread_rule(spread: MemberSpread) -> Option<SpreadRule> {
    match spread {
        MemberSpread::Together => Some(SpreadRule::Together),
        MemberSpread::Unconstrained => Some(SpreadRule::Unconstrained),
        MemberSpread::Unknown => None,
        MemberSpread::Preferred => Some(SpreadRule::Preferred),
        MemberSpread::Required => Some(SpreadRule::Required),
    }
}
