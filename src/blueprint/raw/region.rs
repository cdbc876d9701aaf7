//! Regions and what they run on.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::RegistryPrefix;
use super::Verbatim;
use super::block::RegionalBlock;
use super::secret_entries::SecretEntry;
use super::{DomainName, LabelKey, LabelValue, Name, ObjectName};
use crate::blueprint::units::{Bytes, Cpu, Duration, Percent};

/// A region: one Kubernetes cluster across its zones, or a location of a provider's services.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"role": "primary", "zones": ["zone-a", "zone-b", "zone-c"]}]))]
pub struct Region {
    /// Whether the region accepts writes or is a failover target.
    pub role: RegionRole,
    /// Whether the region is declared lost. References to it and its hosts are ignored, as is its `role`. Its `geo`
    /// locations go to the first serving region in its `failoverTo`, or else to the primary region. If an overlay sets
    /// this, the region's workloads are rendered as stopped.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    #[schemars(extend("examples" = [false]))]
    pub lost: bool,
    /// The share of its own clients that DNS sends to this region, in whole percent. Default: `100%`.
    /// Its failover region gets the rest. With `0%`, DNS sends no client to the region, even in a failover, and the
    /// region needs no `loadBalancer`. `hagen recover plan` then promotes it only if you name it with `--to`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["100%"]))]
    pub traffic: Option<Percent>,
    /// The provider of the region. It selects built-in values such as the hosted zone ids of load balancers.
    /// Default: `other`. It is required if `loadBalancer` names one of AWS for a Gateway that hagen renders.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) provider: Option<Provider>,
    /// The zones, as in the node label `topology.kubernetes.io/zone`; required where pods or hosts run.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(min = 1),
        inner(regex(pattern = r"^[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$"))
    )]
    #[schemars(extend("examples" = [["zone-a", "zone-b", "zone-c"]]))]
    pub zones: Vec<String>,
    /// The kubeconfig context of this region's cluster. hagen uses it in the commands that it prints and runs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = super::text::FOREIGN_NAME))]
    #[schemars(extend("examples" = ["production"]))]
    pub kube_context: Option<String>,
    /// The UID of the cluster's namespace `kube-system`. `hagen recover` refuses a context that leads to another cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = r"^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$"))]
    #[schemars(extend("examples" = ["3f2b8c1e-7a4d-4e9b-b5c6-0d1e2f3a4b5c"]))]
    pub cluster_id: Option<String>,
    /// The client locations that geolocation DNS sends to this region.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub geo: Option<Geo>,
    /// The load balancer that DNS points to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) load_balancer: Option<LoadBalancer>,
    /// The share of the primary region's replicas that always runs in this region.
    /// `0%` keeps the services at zero replicas, without an autoscaler.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["60%"]))]
    pub warm: Option<Percent>,
    /// The nodes available to this system's pods in this region.
    /// `hagen check` compares them with the pods' total requests (R-K8-14), and `platform.modules` can pass them on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub nodes: Option<Nodes>,
    /// The registries that this region pulls from. If an image starts with a key, the value replaces that prefix; the
    /// longest key wins. Tags and digests do not change. You must replicate the images yourself.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"registry.example.com": "eu.registry.example.com"}]))]
    pub(crate) registries: BTreeMap<RegistryPrefix, RegistryPrefix>,
    /// Whether the nodes have the label `topology.kubernetes.io/zone`. With `false`, the region has one zone: no pod
    /// asks for a zone, and `zones` defaults to the region's name. Default: true, or false for a `singleSite` without
    /// `zones`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) zone_labels: Option<bool>,
    /// Whether the region is one site by design, such as one server room. The general RTO and RPO then do not cover
    /// the loss of its zone; an objective under `scenarios.zone-loss` still applies. List at most one zone.
    /// Default: false.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) single_site: Option<bool>,
    /// The regions that take over if this one is lost, in order. DNS, `hagen assess`, the runbooks and `hagen recover`
    /// use this order. Regions that you do not list follow as a last resort, and a region that cannot serve is passed
    /// over. Default: the primary region, then the others by name.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 100), extend("examples" = [["eu-west-1"]]))]
    pub(crate) failover_to: Vec<String>,
    /// The restriction of the load balancers through which other regions reach PostgreSQL on Kubernetes. Without it,
    /// they are internal only if `provider` is `aws`, `gcp` or `azure`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = [{"sourceRanges": ["10.0.0.0/8"]}]))]
    pub(crate) database_load_balancer: Option<DatabaseBalancer>,
}

/// The nodes of a region, spread evenly over its zones.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Nodes {
    /// The number of nodes. With a node autoscaler, use its maximum.
    #[schemars(range(min = 1, max = 100_000))]
    pub count: u32,
    /// The CPU available to pods on one node: `status.allocatable` minus the share of DaemonSets.
    pub cpu: Cpu,
    /// The memory available to pods on one node.
    pub memory: Bytes,
}

/// Whether the region accepts writes or is a failover target.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum RegionRole {
    /// The region that accepts writes.
    Primary,
    /// A region that takes over if the primary fails.
    Secondary,
    /// A region in which nothing exists until the others are lost.
    Reserve,
}

impl Region {
    pub(crate) fn provider(&self) -> Provider {
        self.provider.unwrap_or_default()
    }
}

/// The provider of the region.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Provider {
    /// Amazon Web Services.
    Aws,
    /// Google Cloud.
    Gcp,
    /// Microsoft Azure.
    Azure,
    /// Your own hardware, or another provider.
    #[default]
    Other,
}

impl Provider {
    /// Whether an alias record of Route 53 can lead to its load balancers; of `other` nothing is known.
    pub(crate) const fn has_route_53_aliases(self) -> bool {
        matches!(self, Self::Aws | Self::Other)
    }
}

/// The client locations that geolocation DNS sends to this region.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"default": true}]))]
pub struct Geo {
    /// Continents.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("examples" = [["EU", "AF"]]))]
    pub continents: Vec<Continent>,
    /// Countries, as two-letter ISO 3166-1 codes. A country takes precedence over its continent.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(inner(regex(pattern = r"^[A-Z]{2}$")))]
    #[schemars(extend("examples" = [["DE", "FR"]]))]
    pub countries: Vec<String>,
    /// Whether clients in unmapped locations are sent here. Exactly one region must set this.
    #[serde(default)]
    pub default: bool,
}

impl Geo {
    /// Adds the locations of another region.
    pub(crate) fn add_locations(&mut self, other: &Self) {
        self.continents
            .retain(|continent| !other.continents.contains(continent));
        self.continents.extend(&other.continents);
        self.countries.retain(|country| !other.countries.contains(country));
        self.countries.extend(other.countries.iter().cloned());
        self.default |= other.default;
    }
}

/// A Route 53 continent code (F-DN-05).
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
pub enum Continent {
    /// Africa.
    Af,
    /// Antarctica.
    An,
    /// Asia.
    As,
    /// Europe.
    Eu,
    /// Oceania.
    Oc,
    /// North America.
    Na,
    /// South America.
    Sa,
}

impl Continent {
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Af => "Africa",
            Self::An => "Antarctica",
            Self::As => "Asia",
            Self::Eu => "Europe",
            Self::Oc => "Oceania",
            Self::Na => "North America",
            Self::Sa => "South America",
        }
    }
}

/// A load balancer in front of a region.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct LoadBalancer {
    /// The DNS name that the provider assigned to the load balancer.
    #[schemars(extend("examples" = ["shop-8c1f0e5d7a92b346.elb.us-east-1.amazonaws.com"]))]
    pub dns_name: DomainName,
    /// Application (ALB) or network (NLB).
    #[serde(default)]
    pub kind: LoadBalancerKind,
    /// Whether the load balancer also has IPv6 addresses. If so, DNS gets AAAA records.
    #[serde(default)]
    pub dual_stack: bool,
    /// The canonical hosted zone id. Required only if hagen has no built-in id for the region.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = r"^Z[A-Z0-9]{5,31}$"))]
    #[schemars(extend("examples" = ["Z26RNL4JYFTOTI"]))]
    pub hosted_zone_id: Option<String>,
}

impl LoadBalancer {
    /// The first label of the name of a load balancer that does not exist yet.
    pub(crate) const UNKNOWN_NAME: &str = "not-yet-known";
    /// The hosted zone id of a load balancer that does not exist yet.
    pub(crate) const UNKNOWN_ZONE: &str = "ZNOTYETKNOWN";

    /// Whether its name or its hosted zone is a placeholder.
    pub(crate) fn is_placeholder(&self) -> bool {
        self.dns_name.as_str().split('.').next() == Some(Self::UNKNOWN_NAME)
            || self.hosted_zone_id.as_deref() == Some(Self::UNKNOWN_ZONE)
    }

    /// Whether its health is that of its region. An application load balancer has a group of targets for each service, and counts as
    /// unhealthy as soon as one of them is empty (F-DN-07): the least of the services would take the region from all hosts.
    pub(crate) fn speaks_for_region(&self) -> bool {
        self.kind == LoadBalancerKind::Network
    }
}

/// The kind of a load balancer.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum LoadBalancerKind {
    /// Layer 7 (ALB).
    #[default]
    Application,
    /// Layer 4 (NLB).
    Network,
}

/// Platform settings for all regions: Kubernetes, secrets and monitoring access.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"kubernetes": {"version": "1.36"}}]))]
pub struct Platform {
    /// The Kubernetes version.
    #[serde(default)]
    pub kubernetes: Kubernetes,
    /// The namespace of all rendered objects. Default: the blueprint's name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["shop"]))]
    pub namespace: Option<Name>,
    /// Whether the namespace has workloads that hagen must not restrict. If so, it gets no Pod Security level and no
    /// default-deny NetworkPolicy.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub shared_namespace: bool,
    /// The delivery of secrets to the pods.
    #[serde(default)]
    pub secrets: Secrets,
    /// The Prometheus that scrapes the metrics. Set it for your own Prometheus in a blueprint without `monitoring`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub monitoring: Option<MonitoringAccess>,
    /// Names of Secrets with registry credentials, for every pod.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("examples" = [["registry"]]))]
    pub image_pull_secrets: Vec<ObjectName>,
    /// The AWS account, for Terraform.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub aws: Option<super::Aws>,
    /// Your Terraform modules for the network, the cluster and the nodes of a region, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"network": {"source": "app.terraform.io/example/network/aws"}}]))]
    pub modules: BTreeMap<Name, super::Module>,
    /// Your installation of the CloudNativePG operator.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) cloudnative_pg: Option<CloudnativePg>,
    /// The image of scheduled dumps and backups on Kubernetes: the official PostgreSQL image, with curl, openssl and rclone.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub job_image: Option<super::Image>,
    /// The Google Cloud project.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub google: Option<super::Google>,
    /// The Supabase project.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub supabase: Option<super::Supabase>,
    /// The Vercel project.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub vercel: Option<super::Vercel>,
    /// The Pod Security level that the namespace enforces. Default: `restricted`. A shared namespace gets no label,
    /// and hagen checks its own pods there against a level only if you set this field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) pod_security: Option<PodSecurityLevel>,
    /// The defaults of every service's `kubernetes` block. Adopted workloads and datastores do not get them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) workloads: Option<RegionalBlock>,
}

/// The Kubernetes version, the same in all regions.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Kubernetes {
    /// Major and minor version, in quotes; it determines constants such as the node grace period (F-K8-01).
    #[serde(default = "default_kubernetes_version")]
    #[schemars(regex(pattern = r"^1\.(2[89]|[3-9][0-9])$"))]
    #[schemars(extend("examples" = ["1.36"]))]
    pub version: String,
    /// The DNS domain of the clusters, as in NAME.NAMESPACE.svc.DOMAIN.
    #[serde(default = "default_cluster_domain")]
    pub domain: DomainName,
}

fn default_cluster_domain() -> DomainName {
    DomainName::new("cluster.local")
}

fn default_kubernetes_version() -> String {
    "1.36".to_owned()
}

impl Default for Kubernetes {
    fn default() -> Self {
        Self {
            version: default_kubernetes_version(),
            domain: default_cluster_domain(),
        }
    }
}

impl Kubernetes {
    /// The minor version.
    pub(crate) fn minor(&self) -> u32 {
        self.version
            .rsplit_once('.')
            .and_then(|(_, minor)| minor.parse().ok())
            .unwrap_or(36)
    }
}

/// The delivery of secrets to the pods. hagen writes references, never values.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"backend": "external-secrets", "store": "aws-secrets"}]))]
pub struct Secrets {
    /// The way the Secret objects are created. Default: `reference`. It is required with `store`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) backend: Option<SecretsBackend>,
    /// The secret store that External Secrets reads; required with that backend.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["aws-secrets"]))]
    pub store: Option<ObjectName>,
    /// Whether the secret store is for one namespace or the whole cluster.
    #[serde(default)]
    pub(crate) store_kind: SecretStoreKind,
    /// The interval at which External Secrets reads the secret store again.
    #[serde(default = "default_refresh")]
    pub refresh: Duration,
    /// The location of each Secret in the secret store, by the Secret's name: a path, which fetches the whole entry, or
    /// fields of its ExternalSecret. Default: the entry that has the Secret's name, with a property for each key.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"web": {"dataFrom": [{"extract": {"key": "prod/shop/web"}}]}}]))]
    pub(crate) entries: BTreeMap<ObjectName, SecretEntry>,
}

fn default_refresh() -> Duration {
    Duration::from_secs(3600)
}

impl Secrets {
    pub(crate) fn backend(&self) -> SecretsBackend {
        self.backend.unwrap_or_default()
    }
}

impl Default for Secrets {
    fn default() -> Self {
        Self {
            backend: None,
            store: None,
            store_kind: SecretStoreKind::default(),
            refresh: default_refresh(),
            entries: BTreeMap::new(),
        }
    }
}

/// The way the Secret objects are created.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum SecretsBackend {
    /// You create the Secrets; pods only refer to them.
    #[default]
    Reference,
    /// The External Secrets operator creates them; hagen renders one ExternalSecret per Secret.
    ExternalSecrets,
}

/// The kind of an External Secrets store.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub(crate) enum SecretStoreKind {
    /// For the whole cluster.
    #[default]
    ClusterSecretStore,
    /// For one namespace.
    SecretStore,
}

/// The Prometheus that scrapes the metrics. NetworkPolicies allow traffic from its namespace.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"namespace": "monitoring"}]))]
pub struct MonitoringAccess {
    /// The namespace that Prometheus runs in.
    #[serde(default = "default_monitoring_namespace")]
    pub namespace: Name,
    /// The labels by which Prometheus selects ServiceMonitor, PodMonitor and PrometheusRule objects.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"release": "prometheus"}]))]
    pub labels: BTreeMap<LabelKey, LabelValue>,
}

fn default_monitoring_namespace() -> Name {
    Name::new("monitoring")
}

impl Default for MonitoringAccess {
    fn default() -> Self {
        Self {
            namespace: default_monitoring_namespace(),
            labels: BTreeMap::new(),
        }
    }
}

/// Your installation of the CloudNativePG operator.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"namespace": "cnpg-system"}]))]
#[non_exhaustive]
pub(crate) struct CloudnativePg {
    /// The namespace of the operator and its Barman Cloud plugin. Default: `cnpg-system`. The NetworkPolicies admit it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["cnpg-system"]))]
    pub namespace: Option<Name>,
    /// The `tolerationSeconds` that you have given the operator and its plugin for a lost node. No failover starts until they run again.
    /// Default: 5m, as in their own manifests. hagen does not change them; `hagen preflight` checks the value.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["10s"]))]
    pub toleration: Option<Duration>,
}

/// A level of the Pod Security Standards.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum PodSecurityLevel {
    /// Pods must not run as root, and must drop their capabilities.
    Restricted,
    /// Pods may run as root, but get no access to their node.
    Baseline,
    /// Everything is allowed.
    Privileged,
}

/// The pattern that an entry of `sourceRanges` must match. `resolve` parses the address.
const RANGE_FORM: &str = "^[0-9A-Fa-f.:]+/[0-9]{1,3}$";

/// The settings of the LoadBalancer Services for `crossRegion.endpoints` and `crossRegion.poolEndpoints`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(deny_unknown_fields)]
pub(crate) struct DatabaseBalancer {
    /// The networks that may connect, as `loadBalancerSourceRanges`. List the networks of the nodes and pods of every
    /// region. A range that covers much of the internet, such as `0.0.0.0/0`, is no restriction.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(inner(regex(pattern = RANGE_FORM)), extend("examples" = [["10.0.0.0/8"]]))]
    pub(crate) source_ranges: Vec<String>,
    /// More annotations for the Services, such as the provider's annotation for an internal load balancer. They
    /// replace the annotations that follow from `provider`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"metallb.io/address-pool": "internal"}]))]
    pub(crate) annotations: BTreeMap<LabelKey, Verbatim>,
    /// Whether you have made sure that the internet cannot reach these load balancers, for example with a private
    /// address pool or a firewall. hagen cannot verify this statement. Default: false.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) private: bool,
}
