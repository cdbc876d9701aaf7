//! Shared parts of Kubernetes objects: labels, selectors, security contexts, tolerations, spread and network peers.
//!
//! Services and data stores both use them, so that selectors and labels agree.

use std::collections::BTreeMap;
use std::net::IpAddr;

use serde_json::{Map, Value, json};
use sha2::{Digest, Sha256};

use crate::blueprint::units::Duration;
use crate::blueprint::{Blueprint, Postgres, Region, names, raw};
use crate::kubernetes::node_selection::NODE_LOSS_TAINTS;
use crate::plan::zone_routing;

/// The label that says which region an object is for.
pub(crate) const REGION: &str = "hagen.dev/region";
/// The label that the API server gives every namespace.
pub(crate) const NAMESPACE_NAME: &str = "kubernetes.io/metadata.name";
/// The value of the `managed-by` label.
pub(crate) const MANAGER: &str = "hagen";
/// The ranges that are not the Internet: private, shared, link-local, loopback.
pub(crate) const PRIVATE_IPV4: [&str; 6] = [
    "10.0.0.0/8",
    "172.16.0.0/12",
    "192.168.0.0/16",
    "100.64.0.0/10",
    "169.254.0.0/16",
    "127.0.0.0/8",
];
/// The IPv6 ranges that are not the Internet: unique local, link-local, loopback.
pub(crate) const PRIVATE_IPV6: [&str; 3] = ["fc00::/7", "fe80::/10", "::1/128"];

/// Component and name of the pods of a PostgreSQL member.
pub(crate) const DATABASE: (&str, &str) = ("database", "postgres");
/// Component and name of the pods of a PostgreSQL cluster's router.
pub(crate) const ROUTER: (&str, &str) = ("router", "haproxy");
/// Component and name of the pods of a PostgreSQL cluster's pool.
pub(crate) const POOL: (&str, &str) = ("pool", "pgbouncer");
/// Component and name of the pods of a PostgreSQL cluster's etcd.
pub(crate) const CONSENSUS: (&str, &str) = ("consensus", "etcd");
/// Component and name of the pods of a PostgreSQL cluster's backup jobs.
pub(crate) const BACKUP: (&str, &str) = ("job", "pgbackrest");
/// Component and name of the pods of a Redis node.
pub(crate) const CACHE: (&str, &str) = ("cache", "redis");

/// Labels, in the order of their keys.
pub(crate) type ObjectLabels = BTreeMap<String, String>;

/// The identifying labels of an object, such as `{component: service, name: api}` or `{component: database, name:
/// postgres, instance: postgres-main}`.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ObjectIdentity<'a> {
    /// The part that it plays: `service`, `database`, `pool`, `consensus`, `cache`, `job`.
    pub(crate) component: &'a str,
    /// The service's name, or `postgres`, `pgbouncer`, `etcd`, `redis`.
    pub(crate) name: &'a str,
    /// Set if there can be several instances.
    pub(crate) instance: Option<&'a str>,
}

impl<'a> ObjectIdentity<'a> {
    /// A service.
    pub(crate) const fn service(name: &'a str) -> Self {
        Self {
            component: "service",
            name,
            instance: None,
        }
    }

    /// A part of a data store.
    pub(crate) const fn store(component: &'a str, name: &'a str, instance: &'a str) -> Self {
        Self {
            component,
            name,
            instance: Some(instance),
        }
    }
}

/// The blueprint's labels, overridden by the identity labels.
pub(crate) fn object_labels(blueprint: &Blueprint, region: &Region, identity: ObjectIdentity<'_>) -> ObjectLabels {
    let mut labels = base_labels(blueprint, region);
    labels.extend(pod_selector(blueprint, identity));
    labels.extend(default_selector(blueprint, identity));
    labels
}

/// The labels of an object that belongs to the whole system, such as its namespace.
pub(crate) fn base_labels(blueprint: &Blueprint, region: &Region) -> ObjectLabels {
    let own = blueprint.spec.metadata.labels.iter();
    let mut labels: ObjectLabels = own.map(|(key, value)| (key.to_string(), value.to_string())).collect();
    labels.insert(names::PART_OF.to_owned(), blueprint.name.clone());
    labels.insert(names::MANAGED_BY.to_owned(), MANAGER.to_owned());
    labels.insert(REGION.to_owned(), region.name.clone());
    labels
}

/// Selectors are immutable, so this holds only labels that never change.
pub(crate) fn pod_selector(blueprint: &Blueprint, identity: ObjectIdentity<'_>) -> ObjectLabels {
    let service = (identity.component == "service")
        .then(|| blueprint.service(identity.name))
        .flatten();
    match service
        .map(|service| &service.spec.selector)
        .filter(|written| !written.is_empty())
    {
        Some(written) => written
            .iter()
            .map(|(key, value)| (key.to_string(), value.to_string()))
            .collect(),
        None => {
            // An imported job has no selector, and the labels that its pods already have win over hagen's.
            let job = blueprint
                .jobs
                .binary_search_by(|job| job.name.as_str().cmp(identity.name))
                .ok();
            let job = job
                .filter(|_| identity.component == "service")
                .map(|at| &blueprint.jobs[at]);
            let kept = job.and_then(|job| job.pod_fields(None)?.pod_metadata.0.get("labels"));
            let label = |(key, own): (String, String)| {
                let value = kept
                    .and_then(|labels| labels.get(&key)?.as_str())
                    .map_or(own, str::to_owned);
                (key, value)
            };
            default_selector(blueprint, identity).into_iter().map(label).collect()
        }
    }
}

/// The selector that hagen gives an object.
fn default_selector(blueprint: &Blueprint, identity: ObjectIdentity<'_>) -> ObjectLabels {
    let mut labels = ObjectLabels::from([
        (names::PART_OF.to_owned(), blueprint.name.clone()),
        (names::NAME.to_owned(), identity.name.to_owned()),
        (names::COMPONENT.to_owned(), identity.component.to_owned()),
    ]);
    labels.extend(
        identity
            .instance
            .map(|instance| (names::INSTANCE.to_owned(), instance.to_owned())),
    );
    labels
}

/// The labels of ServiceMonitor, PodMonitor and PrometheusRule objects: Prometheus picks them up by those of the
/// platform.
pub(crate) fn monitor_labels(blueprint: &Blueprint, labels: &ObjectLabels) -> ObjectLabels {
    let mut all: ObjectLabels = blueprint
        .spec
        .monitoring_access()
        .labels
        .iter()
        .map(|(k, v)| (k.to_string(), v.to_string()))
        .collect();
    all.extend(labels.clone());
    all
}

/// `imagePullSecrets` of a pod; empty when there are none.
pub(crate) fn pull_secrets(blueprint: &Blueprint) -> Vec<Value> {
    blueprint
        .spec
        .platform
        .image_pull_secrets
        .iter()
        .map(|name| json!({ "name": name.as_str() }))
        .collect()
}

/// `securityContext` of a pod under pod security `restricted`; its volumes belong to the group.
pub(crate) fn pod_security(user: u32) -> Value {
    json!({
        "runAsNonRoot": true,
        "runAsUser": user,
        "runAsGroup": user,
        "fsGroup": user,
        "fsGroupChangePolicy": "OnRootMismatch",
        "seccompProfile": {"type": "RuntimeDefault"},
    })
}

/// `securityContext` of a container under pod security `restricted`.
pub(crate) fn container_security() -> Value {
    json!({
        "allowPrivilegeEscalation": false,
        "capabilities": {"drop": ["ALL"]},
        "readOnlyRootFilesystem": true,
    })
}

/// `tolerations` that evict a pod from an unresponsive node after this time (R-K8-22).
pub(crate) fn node_loss_tolerations(after: Duration) -> Value {
    let toleration =
        |key: &str| json!({"key": key, "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": after.secs()});
    json!(NODE_LOSS_TAINTS.map(toleration))
}

/// `topologySpreadConstraints` over zones and nodes, for pods without volumes. A lost zone is ignored (R-K8-36), each
/// revision is spread separately so that a surge fits, and no `minDomains` waits for a lost zone (R-K8-26).
pub(crate) fn spread_constraints(
    zone: raw::SpreadMode,
    node: raw::SpreadMode,
    selector: &ObjectLabels,
    revisions: bool,
) -> Vec<Value> {
    let constraint = |key: &str, mode: raw::SpreadMode| {
        let unsatisfiable = match mode {
            raw::SpreadMode::Hard => "DoNotSchedule",
            raw::SpreadMode::Soft => "ScheduleAnyway",
            raw::SpreadMode::None => return None,
        };
        let mut constraint = json!({
            "maxSkew": 1,
            "topologyKey": key,
            "whenUnsatisfiable": unsatisfiable,
            "nodeTaintsPolicy": "Honor",
            "labelSelector": {"matchLabels": selector},
        });
        if revisions {
            constraint["matchLabelKeys"] = json!(["pod-template-hash"]);
        }
        Some(constraint)
    };
    [constraint(names::ZONE, zone), constraint(names::HOSTNAME, node)]
        .into_iter()
        .flatten()
        .collect()
}

/// The spread of pools, routers and proxies: strictly over the widest domain that the scheduler can see.
pub(crate) fn proxy_spread(blueprint: &Blueprint, region: &Region, selector: &ObjectLabels) -> Vec<Value> {
    let node = if blueprint.has_zone_labels(region) {
        raw::SpreadMode::Soft
    } else {
        raw::SpreadMode::Hard
    };
    spread_constraints(
        blueprint.zone_spread(region, raw::SpreadMode::Hard),
        node,
        selector,
        true,
    )
}

/// The version's name for same-zone routing. `PreferClose` is deprecated since `PreferSameZone` became stable.
pub(crate) fn traffic_distribution(minor: u32) -> Option<&'static str> {
    match minor {
        ..31 => None,
        31..35 => Some("PreferClose"),
        _ => Some("PreferSameZone"),
    }
}

/// The `trafficDistribution` of the Service of a PostgreSQL pool.
pub(crate) fn pool_distribution(blueprint: &Blueprint, region: &Region, cluster: &Postgres) -> Option<&'static str> {
    traffic_distribution(blueprint.spec.platform.kubernetes.minor())
        .filter(|_| zone_routing::pool_prefers_same_zone(blueprint, region, cluster))
}

/// A network peer: the pods of this namespace with these labels.
pub(crate) fn pod_peer(labels: &ObjectLabels) -> Value {
    json!({"podSelector": {"matchLabels": labels}})
}

/// A network peer: everything in another namespace.
pub(crate) fn namespace_peer(name: &str) -> Value {
    json!({"namespaceSelector": {"matchLabels": {(NAMESPACE_NAME): name}}})
}

/// A network peer: what scrapes metrics.
pub(crate) fn monitoring_peer(blueprint: &Blueprint) -> Value {
    namespace_peer(blueprint.spec.monitoring_access().namespace.as_str())
}

/// A network peer: one address. A host name is not known to a NetworkPolicy: `None`.
pub(crate) fn address_peer(host: &str) -> Option<Value> {
    let ip: IpAddr = host.parse().ok()?;
    let bits = if ip.is_ipv4() { 32 } else { 128 };
    Some(json!({"ipBlock": {"cidr": format!("{ip}/{bits}")}}))
}

/// Peers for every address, for traffic that is limited only by port.
///
/// The private ranges look redundant, but EKS applies the exceptions of `internet_peers` to every rule of the pod that
/// has the same CIDR (F-K8-20).
pub(crate) fn any_address_peers() -> Vec<Value> {
    ["0.0.0.0/0", "::/0"]
        .into_iter()
        .map(|cidr| json!({"ipBlock": {"cidr": cidr}}))
        .chain(private_peers())
        .collect()
}

/// Network peers: one's own networks, from which other regions and load balancers come, and no pod of a public range.
pub(crate) fn private_peers() -> Vec<Value> {
    let ranges = PRIVATE_IPV4[..4].iter().chain(&PRIVATE_IPV6[..1]);
    ranges.map(|cidr| json!({"ipBlock": {"cidr": cidr}})).collect()
}

/// GKE's default Service range.
const GKE_SERVICES: &str = "34.118.224.0/20";

/// Peers for DNS that the node serves itself (F-K8-17). It uses a link-local address or that of the cluster DNS
/// Service, whose range the blueprint does not know.
pub(crate) fn resolver_peers(region: &Region) -> Vec<Value> {
    let services = (region.spec.provider() == raw::Provider::Gcp).then_some(GKE_SERVICES);
    let ranges = PRIVATE_IPV4[..5]
        .iter()
        .copied()
        .chain(services)
        .chain([PRIVATE_IPV6[0]]);
    ranges.map(|cidr| json!({"ipBlock": {"cidr": cidr}})).collect()
}

/// Network peers: the Internet, without private ranges: those may be stores and other systems.
pub(crate) fn internet_peers() -> Vec<Value> {
    vec![
        json!({"ipBlock": {"cidr": "0.0.0.0/0", "except": PRIVATE_IPV4}}),
        json!({"ipBlock": {"cidr": "::/0", "except": PRIVATE_IPV6}}),
    ]
}

/// Network peers of hosts: each address where it is one; every address as soon as one of them is a name.
pub(crate) fn host_peers<'a>(hosts: impl IntoIterator<Item = &'a str>) -> Vec<Value> {
    let mut peers = Vec::new();
    for host in hosts {
        match address_peer(host) {
            Some(peer) if !peers.contains(&peer) => peers.push(peer),
            Some(_) => {}
            None => return any_address_peers(),
        }
    }
    peers
}

/// TCP ports of a NetworkPolicy rule, each once.
pub(crate) fn tcp_ports(ports: impl IntoIterator<Item = u16>) -> Vec<Value> {
    let ports: std::collections::BTreeSet<u16> = ports.into_iter().collect();
    ports
        .into_iter()
        .map(|port| json!({"protocol": "TCP", "port": port}))
        .collect()
}

/// A NetworkPolicy for these pods. Both directions are closed but for what is listed; DNS is open for the whole
/// namespace.
pub(crate) fn network_policy(
    metadata: Map<String, Value>,
    select: &ObjectLabels,
    ingress: &[Value],
    egress: &[Value],
) -> Value {
    let mut policy = json!({
        "apiVersion": "networking.k8s.io/v1",
        "kind": "NetworkPolicy",
        "metadata": metadata,
        "spec": {"podSelector": {"matchLabels": select}, "policyTypes": ["Ingress", "Egress"]},
    });
    // The type alone forbids. An empty list says the same, but the API server drops it: each apply would be a change.
    for (key, rules) in [("ingress", ingress), ("egress", egress)] {
        if !rules.is_empty() {
            let mut rules = rules.to_vec();
            rules.iter_mut().for_each(drop_empty);
            policy["spec"][key] = json!(rules);
        }
    }
    policy
}

/// Waiting before SIGTERM, until no balancer sends any more (R-K8-20). Kubernetes waits by itself since 1.30; before,
/// the image has to hold `sleep`.
pub(super) fn pre_stop(minor: u32, drain: Duration) -> Option<Value> {
    match (drain.secs(), minor) {
        (0, _) => None,
        (seconds, 30..) => Some(json!({"sleep": {"seconds": seconds}})),
        (seconds, _) => Some(json!({"exec": {"command": ["sleep", seconds.to_string()]}})),
    }
}

/// The first `bytes` bytes of a SHA-256, in hexadecimal. Each text is length-prefixed to keep boundaries unambiguous.
pub(super) fn short_digest<'a>(texts: impl IntoIterator<Item = &'a str>, bytes: usize) -> String {
    let mut hash = Sha256::new();
    texts
        .into_iter()
        .for_each(|text| hash.update(format!("{}:{text}", text.len())));
    hash.finalize()
        .iter()
        .take(bytes)
        .map(|byte| format!("{byte:02x}"))
        .collect()
}

/// Takes the fields without content out of a map. The API server drops them, so each apply would be a change.
pub(super) fn drop_empty(map: &mut Value) {
    let is_empty = |value: &Value| {
        value.is_null() || value.as_array().is_some_and(Vec::is_empty) || value.as_object().is_some_and(Map::is_empty)
    };
    if let Some(map) = map.as_object_mut() {
        map.retain(|_, value| !is_empty(value));
    }
}
