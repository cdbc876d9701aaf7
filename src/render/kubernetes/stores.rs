//! Kubernetes settings shared by Patroni and CloudNativePG: zone spread, resources, identities and load balancers.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::common::{self, ObjectLabels};
use crate::blueprint::database_balancer::internal_annotation;
use crate::blueprint::identity::provider_annotation;
use crate::blueprint::{Blueprint, Region, names, raw};
use crate::kubernetes::external_dns;
use crate::plan::platform;
use crate::render::Jobs;

pub(crate) fn object_metadata(
    blueprint: &Blueprint,
    name: &str,
    labels: &ObjectLabels,
) -> serde_json::Map<String, Value> {
    let mut metadata = serde_json::Map::new();
    metadata.insert("name".into(), name.into());
    metadata.insert("namespace".into(), blueprint.namespace.as_str().into());
    metadata.insert("labels".into(), json!(labels));
    metadata
}

/// The pods of one PodMonitor.
pub(crate) struct MonitoredPods<'a> {
    pub name: &'a str,
    pub labels: &'a ObjectLabels,
    pub selector: &'a ObjectLabels,
    /// The name of each port, and whether it has TLS.
    pub endpoints: &'a [(&'a str, bool)],
}

impl MonitoredPods<'_> {
    /// The PodMonitor, where the Prometheus operator is used. It adds `region` and `zone`, as the rules want them.
    pub(crate) fn monitor(&self, blueprint: &Blueprint, region: &Region) -> Option<Value> {
        let monitoring = blueprint.spec.prometheus()?;
        if !platform::has_operator(blueprint) || self.endpoints.is_empty() {
            return None;
        }
        let endpoint = |(port, encrypted): &(&str, bool)| {
            let mut endpoint = json!({
                "port": port,
                "interval": monitoring.interval.go(),
                "relabelings": [
                    {"targetLabel": names::REGION_LABEL, "replacement": region.name},
                    {
                        "sourceLabels": ["__meta_kubernetes_node_label_topology_kubernetes_io_zone"],
                        "targetLabel": names::ZONE_LABEL,
                    },
                ],
            });
            if *encrypted {
                endpoint["scheme"] = json!("https");
                // Pods are scraped by IP address, which no certificate covers. The metrics are not secret.
                endpoint["tlsConfig"] = json!({"insecureSkipVerify": true});
            }
            endpoint
        };
        let labels = common::monitor_labels(blueprint, self.labels);
        Some(json!({
            "apiVersion": "monitoring.coreos.com/v1",
            "kind": "PodMonitor",
            "metadata": object_metadata(blueprint, self.name, &labels),
            "spec": {
                "attachMetadata": {"node": true},
                "selector": {"matchLabels": self.selector},
                "podMetricsEndpoints": self.endpoints.iter().map(endpoint).collect::<Vec<_>>(),
            },
        }))
    }
}

/// A constraint for pods that are bound to volumes. `Ignore` keeps the share of a lost zone or node free for their
/// return.
pub(crate) fn volume_bound_constraint(key: &str, skew: usize, selector: &ObjectLabels) -> Value {
    json!({
        "maxSkew": skew,
        "topologyKey": key,
        "whenUnsatisfiable": "DoNotSchedule",
        "nodeTaintsPolicy": "Ignore",
        "labelSelector": {"matchLabels": selector},
    })
}

/// A constraint that limits each zone to its share of the pods.
pub(crate) fn zone_share(pods: usize, zones: usize, selector: &ObjectLabels) -> Value {
    let (share, domains) = zone_limits(pods, zones);
    let mut constraint = volume_bound_constraint(names::ZONE, share, selector);
    constraint["minDomains"] = json!(domains);
    constraint
}

/// Returns the maximum pods per zone and the `minDomains` that enforces it. With fewer zones than `minDomains`, the
/// emptiest zone counts as 0. If a zone holds several pods, `minDomains` is made unreachable: otherwise a lost zone's
/// pods would keep a pod in another zone from restarting on its volume.
fn zone_limits(pods: usize, zones: usize) -> (usize, usize) {
    let zones = zones.max(1);
    let share = pods.div_ceil(zones).max(1);
    (share, zones + usize::from(share > 1))
}

/// The memory limit equals the request. CPU has no limit, because throttling slows the primary.
pub(crate) fn resource_requirements(requests: &raw::Requests) -> Value {
    let memory = requests.memory.kubernetes();
    json!({"requests": {"cpu": requests.cpu.to_string(), "memory": memory}, "limits": {"memory": memory}})
}

/// ServiceAccount annotations for the workload identities of these object stores.
pub(crate) fn identity_annotations<'a>(
    stores: impl IntoIterator<Item = &'a raw::Destination>,
) -> BTreeMap<String, String> {
    stores
        .into_iter()
        .filter_map(|d| Some((provider_annotation(d.kind)?.to_owned(), d.workload_identity.clone()?)))
        .collect()
}

/// The labels of pods that get a token for Azure.
pub(crate) fn identity_labels<'a>(stores: impl IntoIterator<Item = &'a raw::Destination>) -> ObjectLabels {
    let azure = stores
        .into_iter()
        .filter(|d| d.kind == raw::DestinationKind::AzureBlob && d.workload_identity.is_some());
    azure
        .map(|_| ("azure.workload.identity/use".to_owned(), "true".to_owned()))
        .collect()
}

/// A balancer inside the provider's network: a database has no business on the Internet.
pub(crate) fn balancer_annotations(region: &Region, endpoint: &str) -> BTreeMap<String, String> {
    let own: &[(&str, &str)] = match region.spec.provider() {
        raw::Provider::Aws => &[
            ("service.beta.kubernetes.io/aws-load-balancer-type", "external"),
            ("service.beta.kubernetes.io/aws-load-balancer-nlb-target-type", "ip"),
            (
                "service.beta.kubernetes.io/aws-load-balancer-attributes",
                super::NETWORK_BALANCER,
            ),
            // R-LB-03: the router's pods have a grace period of 30 s.
            (
                "service.beta.kubernetes.io/aws-load-balancer-target-group-attributes",
                "deregistration_delay.timeout_seconds=25",
            ),
        ],
        raw::Provider::Gcp => &[("networking.gke.io/internal-load-balancer-allow-global-access", "true")],
        raw::Provider::Azure | raw::Provider::Other => &[],
    };
    let pairs = own.iter().copied().chain(internal_annotation(region.spec.provider()));
    let mut all: BTreeMap<String, String> = pairs.map(|(key, value)| (key.to_owned(), value.to_owned())).collect();
    if endpoint.parse::<std::net::IpAddr>().is_err() {
        for (setting, value) in [("hostname", endpoint), ("ttl", "60")] {
            all.extend(external_dns::annotations(setting).map(|key| (key, value.to_owned())));
        }
    }
    all
}

/// Lays `databaseLoadBalancer` over a Service of the file that was pushed last. As a patch, the restriction also applies
/// if the user overrides the template.
pub(crate) fn restrict_balancer(blueprint: &Blueprint, region: &Region, service: &str, jobs: &mut Jobs<'_>) {
    if let Some(settings) = blueprint.database_balancer(&region.name) {
        jobs.patch("Service", Some(service), settings.service_fields());
    }
}

#[cfg(test)]
mod tests {
    use super::zone_limits;

    #[test]
    fn no_zone_takes_more_than_its_share_of_what_is_bound_to_volumes() {
        assert_eq!(zone_limits(3, 3), (1, 3));
        assert_eq!(zone_limits(2, 3), (1, 3));
        assert_eq!(zone_limits(5, 3), (2, 4));
        assert_eq!(zone_limits(3, 2), (2, 3));
        assert_eq!(zone_limits(1, 1), (1, 1));
    }
}
