//! The fields of a blueprint. The JSON Schema, the parser and the field reference all come from these types.
//!
//! A constant default is declared on its field. A field whose default depends on other fields is an `Option` that
//! `resolve` fills in. Editors and `hagen explain` show the doc comments, and field lists show only the first line, so
//! end that line with a complete sentence.

pub(crate) mod accepted_risks;
mod adopted;
mod assessment;
mod aws;
mod backup;
pub(crate) mod block;
mod brokers;
pub(crate) mod cluster_nodes;
pub(crate) mod cluster_spec;
mod connections;
mod cross_region;
pub(crate) mod declared_stores;
mod dns;
pub(crate) mod doubts;
mod edge;
mod endpoint;
mod google;
mod hosted;
mod managed;
pub(crate) mod migration;
mod monitoring;
mod needs;
mod objectives;
pub(crate) mod observed_instances;
mod operations;
mod own_steps;
pub(crate) mod pod_place;
mod postgres;
pub(crate) mod prose;
mod recovery;
mod redis;
pub(crate) mod redis_layout;
mod region;
mod resources;
pub(crate) mod secret_entries;
mod service;
mod sources;
mod storage;
mod switches;
mod text;
pub(crate) mod unknown_settings;
mod virtual_address;
pub(crate) mod volume_claims;
mod workloads;

use std::collections::BTreeMap;

use self::accepted_risks::AcceptedRisk;
use self::cluster_nodes::ObservedCluster;
use self::declared_stores::DeclaredStore;
use self::volume_claims::VolumeClaim;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub(crate) use adopted::*;
pub(crate) use assessment::*;
pub use aws::*;
pub(crate) use backup::*;
pub(crate) use brokers::*;
pub use connections::*;
pub(crate) use cross_region::*;
pub use dns::*;
pub use edge::*;
pub(crate) use endpoint::endpoint_host;
pub(crate) use google::*;
pub(crate) use hosted::*;
pub(crate) use managed::*;
pub use monitoring::*;
pub(crate) use needs::*;
pub use objectives::*;
pub(crate) use operations::*;
pub(crate) use own_steps::{OwnPhase, OwnStep};
pub use postgres::*;
pub use recovery::*;
pub use redis::*;
pub use region::*;
pub(crate) use resources::*;
pub use service::*;
pub use sources::*;
pub(crate) use storage::*;
pub(crate) use switches::*;
pub use text::*;
pub(crate) use virtual_address::*;
pub use workloads::*;

/// A high-availability and disaster-recovery blueprint: the one file that everything else is derived from.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Blueprint {
    /// The version of the blueprint language.
    pub(crate) api_version: ApiVersion,
    /// The kind of file: `Blueprint` for a base, `Overlay` for a patch to a base.
    pub kind: Kind,
    /// The name and owner of the system.
    pub metadata: Metadata,
    /// The objectives: availability, RTO and RPO, globally, by tier and by scenario.
    #[serde(default)]
    pub objectives: Objectives,
    /// The division of work between the regions; required with two or more regions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) strategy: Option<Strategy>,
    /// The regions, by name, with their zones; exactly one is primary.
    #[schemars(extend("minProperties" = 1, "propertyNames" = {"pattern": "^[a-z0-9]([-a-z0-9]{0,38}[a-z0-9])?$"}))]
    #[schemars(extend("examples" = [{"home": {"role": "primary", "zones": ["zone-a", "zone-b", "zone-c"]}}]))]
    pub regions: BTreeMap<String, Region>,
    /// The regions with `lost: true`, which `resolve` takes out of `regions`.
    #[serde(skip)]
    pub lost_regions: BTreeMap<String, Region>,
    /// The regions with `role: reserve`, which `resolve` takes out of `regions`.
    #[serde(skip)]
    pub(crate) reserve_regions: BTreeMap<String, Region>,
    /// Platform settings for all regions: Kubernetes, secrets and monitoring access.
    #[serde(default)]
    pub platform: Platform,
    /// The services, by name.
    #[serde(default)]
    #[schemars(extend("examples" = [{"api": {"image": "registry.example.com/team/app:1.4.2@sha256:\
        0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef", "port": 8080}}]))]
    pub services: BTreeMap<Name, Service>,
    /// The PostgreSQL clusters, by name.
    #[serde(default)]
    #[schemars(extend("examples" = [{"main": {"image": "registry.example.com/team/app:1.4.2@sha256:\
        0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef", "consensus": {"kind": "kubernetes"},
        "pool": {"kind": "none"}, "storage": {"size": "100Gi"}}}]))]
    pub postgres: BTreeMap<Name, Postgres>,
    /// The Redis clusters, by name.
    #[serde(default)]
    #[schemars(extend("examples" = [{"cache": {"image": "registry.example.com/team/app:1.4.2@sha256:\
        0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef", "memory": "1Gi", "use": "cache",
        "topology": "cluster"}}]))]
    pub redis: BTreeMap<Name, Redis>,
    /// The message brokers, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(
        extend("examples" = [{"jobs": {"kind": "kafka", "endpoints": {"us-east-1": "kafka.example.com:9092"}}}])
    )]
    pub brokers: BTreeMap<Name, Broker>,
    /// The buckets with the system's data, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"images": {"kind": "s3", "bucket": "shop-images", "region": "us-east-1"}}]))]
    pub storage: BTreeMap<Name, ObjectStorage>,
    /// The external services that this system calls, by name.
    #[serde(default)]
    #[schemars(extend("examples" = [{"payments": {"url": "https://api.example.com"}}]))]
    pub external: BTreeMap<Name, External>,
    /// The switches for degraded modes, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(
        extend(
            "examples" = [{
                "no-search": {
                    "does": "search is hidden",
                    "when": "search fails for 5 minutes",
                    "on": "flags set search off",
                    "off": "flags set search on",
                    "check": "flags is search off"
                }
            }]
        )
    )]
    pub switches: BTreeMap<Name, Switch>,
    /// The backup destinations, by name.
    #[serde(default)]
    #[schemars(extend("examples" = [{"store": {"kind": "s3", "bucket": "my-backups", "region": "us-east-1"}}]))]
    pub backup: BTreeMap<Name, Destination>,
    /// The locations of code, images, configuration, Terraform state and secrets, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(
        extend("examples" = [{"application": {"holds": "code", "at": "github.com/example/shop", "region": "global"}}])
    )]
    pub sources: BTreeMap<Name, Source>,
    /// The public DNS zone and its records; without it no DNS files are rendered.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub dns: Option<Dns>,
    /// TLS, ingress and mesh.
    #[serde(default)]
    pub edge: Edge,
    /// Prometheus, SLOs and alerts; without it no alert files are rendered.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub monitoring: Option<Monitoring>,
    /// Incident response: contacts, escalation, decision times and drills.
    #[serde(default)]
    pub operations: Operations,
    /// Your own values for `hagen assess`, each with its basis and date.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub assessment: Option<Assessment>,
    /// Rule levels and waivers for `hagen check`.
    #[serde(default)]
    pub policy: Policy,
    /// The environments, by name. Each is a patch (RFC 7386) to this blueprint, selected with `--environment`.
    /// An environment inherits everything that it does not override, including DNS records, hosts and backup locations (BP285).
    /// Its key `unset` lists paths that it drops after the patch. An overlay needs that, because its `null` edits the patch itself.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"staging": {"objectives": {"availability": "99.5%"}}}]))]
    pub environments: BTreeMap<Name, Patch>,
    /// Details of the volumes that pods mount, for `hagen assess`, by PVC name. A volume claim template or an inline
    /// volume is called `VOLUME-SERVICE`. hagen creates neither the PVCs nor their backups.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"uploads": {"scope": "region"}}]))]
    pub(crate) claims: BTreeMap<ObjectName, VolumeClaim>,
    /// The primary region's cluster, as `hagen import` found it. Only `hagen assess` uses it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) cluster: Option<ObservedCluster>,
    /// The datastores that hagen assesses but does not render, by name. A service lists them in `needs` as
    /// `stores.NAME`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"orders": {"engine": "mysql", "members": 1, "volume": "zone"}}]))]
    pub(crate) stores: BTreeMap<Name, DeclaredStore>,
}

impl Blueprint {
    /// The strategy. A single region needs none, because it always serves.
    pub fn strategy(&self) -> Strategy {
        self.strategy.unwrap_or(Strategy::ActiveActive)
    }

    /// The running, the lost and the reserve regions.
    pub(crate) fn written_regions(&self) -> impl Iterator<Item = (&String, &Region)> {
        self.regions
            .iter()
            .chain(&self.lost_regions)
            .chain(&self.reserve_regions)
    }

    /// A running, lost or reserve region.
    pub(crate) fn written_region(&self, name: &str) -> Option<&Region> {
        let all = [&self.regions, &self.lost_regions, &self.reserve_regions];
        all.into_iter().find_map(|regions| regions.get(name))
    }

    /// The further host names of a service's route.
    pub(crate) fn route_aliases(&self, service: &str) -> &[DomainName] {
        let route = self.services.get(service).and_then(|service| service.route.as_ref());
        route.map_or(&[], |route| &route.aliases)
    }
}

/// The version of the blueprint language.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub(crate) enum ApiVersion {
    /// The first version.
    #[serde(rename = "hagen.dev/v1")]
    V1,
}

/// The kind of file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum Kind {
    /// A whole blueprint.
    Blueprint,
    /// A patch for a blueprint; no field is required.
    Overlay,
}

/// The name and owner of the system.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"name": "shop", "owner": "shop-team"}]))]
pub struct Metadata {
    /// The system's name: the default namespace, and a label on everything that is rendered.
    #[schemars(extend("examples" = ["shop"]))]
    pub name: Name,
    /// The team that owns the system; a label on alerts.
    #[schemars(regex(pattern = prose::PROSE))]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["shop-team"]))]
    #[serde(deserialize_with = "prose::joined")]
    pub owner: Option<String>,
    /// A one-sentence description. It becomes an annotation of the namespace.
    #[schemars(regex(pattern = prose::PROSE))]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["The shop of example.com."]))]
    #[serde(deserialize_with = "prose::joined")]
    pub description: Option<String>,
    /// The number of recovery stages that this system has gone through. `hagen recover` raises it; never lower it.
    /// A cluster that has seen an epoch rejects rendered output from earlier epochs.
    #[serde(default)]
    #[schemars(range(max = 1_000_000))]
    pub epoch: u32,
    /// The hagen version that this blueprint requires; other versions reject the blueprint.
    /// `0.2.0` is an exact version, `"0.2"` is a prefix, and `">=0.2, <0.4"` is a range.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = [">=0.2"]))]
    pub hagen_version: Option<String>,
    /// Labels to put on every Kubernetes object.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"team": "shop"}]))]
    pub labels: BTreeMap<LabelKey, LabelValue>,
}

/// Rule levels and waivers for `hagen check`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"failOn": "warning"}]))]
pub struct Policy {
    /// The lowest level that fails `hagen check`.
    #[serde(default)]
    pub fail_on: PolicyLevel,
    /// Overrides rule levels, by rule id or by group (`backup: warning`). An id takes precedence over its group.
    /// Your Rego rules have the id `rego.PACKAGE.RULE`. Use a prefix for a whole package (`rego.main`) or for all of them (`rego`).
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("propertyNames" = {"pattern": r"^([A-Z]{2}|K8)[0-9]{3}$|^[a-z]+$|^rego(\.[A-Za-z0-9_-]+)+$"}))]
    #[schemars(extend("examples" = [{"RD006": "warning"}]))]
    pub levels: BTreeMap<String, PolicyLevel>,
    /// Waivers: findings that you accept for a limited time, each with a reason.
    ///
    /// You can also write a waiver as a comment, in the blueprint or in a hand-written file:
    /// `# hagen: waive K8012 reason="the peak is known" owner=shop-team until=2027-06-30`.
    /// A comment on a field's line covers that field and all below it, so a comment on `services:` covers all services.
    /// A comment on its own line covers the next line that is not a comment.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub waive: Vec<Waiver>,
    /// Missed objectives that fail neither `hagen assess` nor TG001 of `hagen check`, each for one scenario and item.
    /// The report shows them as ACCEPTED.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) accept: Vec<AcceptedRisk>,
    /// The checks that do not stop `hagen validate` and `hagen render`, of BP285, BP288, BP289, BP710 and BP761.
    /// They still fail `hagen check`. `hagen upgrade` lists the checks that a deployed system fails.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("examples" = [["BP710"]]))]
    pub(crate) render_despite: Vec<String>,
}

/// The level of a rule.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum PolicyLevel {
    /// Not reported.
    Off,
    /// For information.
    Info,
    /// Likely to cause problems.
    Warning,
    /// An objective cannot be met, or the real system fails.
    #[default]
    Error,
}

impl Waiver {
    /// The path that the waiver covers.
    pub(crate) fn path(&self) -> Result<crate::document::Path, crate::document::PathError> {
        self.at.parse()
    }
}

/// A waiver accepts a finding for a limited time. All fields are required.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(
    extend(
        "examples" = [{
            "rule": "PG032",
            "at": "postgres.main.pool",
            "reason": "the pools are never full at once",
            "owner": "shop-team",
            "until": "2027-06-30"
        }]
    )
)]
pub struct Waiver {
    /// The rule id. For your Rego rules it is `rego.PACKAGE.RULE`.
    #[schemars(regex(pattern = r"^[A-Z]{2}[0-9]{3}$|^K8[0-9]{3}$|^rego(\.[A-Za-z0-9_-]+){2,}$"))]
    #[schemars(extend("examples" = ["PG032"]))]
    pub rule: String,
    /// The blueprint path that the waiver covers, including everything below it.
    #[schemars(regex(pattern = text::LINE))]
    #[schemars(extend("examples" = ["postgres.main.pool"]))]
    pub at: String,
    /// The reason why the finding is acceptable.
    #[schemars(regex(pattern = prose::PROSE))]
    #[schemars(extend("examples" = ["the pools are never full at once"]))]
    #[serde(deserialize_with = "prose::joined")]
    pub reason: String,
    /// The person or team responsible for the waiver.
    #[schemars(regex(pattern = prose::PROSE))]
    #[schemars(extend("examples" = ["shop-team"]))]
    #[serde(deserialize_with = "prose::joined")]
    pub owner: String,
    /// The last day on which the waiver is valid.
    #[schemars(regex(pattern = r"^[0-9]{4}-[0-9]{2}-[0-9]{2}$"))]
    #[schemars(extend("examples" = ["2027-06-30"]))]
    pub until: String,
}
