//! The NetworkPolicy of a service: it allows only ingress from its callers and egress to its dependencies.

use serde::Serialize;

use super::common;
use super::flows::{egress_peers, policy_peers};
use super::traffic::{HBONE, NetworkRule, wire_ports};
use super::{dns, edge, gates, mesh, workload};
use crate::blueprint::{Blueprint, ItemRef, NeedTarget, Region};
use crate::document::url::UrlParts;
use crate::plan::connections::ServiceClient;
use crate::plan::egress::{CredentialSource, to_api_server};
use crate::plan::{Flow, Peer};

/// Both directions of a service.
#[derive(Serialize)]
pub(super) struct ServiceNetworkPolicy {
    ingress: Vec<NetworkRule>,
    egress: Vec<NetworkRule>,
}

/// The NetworkPolicy of a service in a region.
pub(super) fn service_policy(
    blueprint: &Blueprint,
    region: &Region,
    client: &ServiceClient<'_>,
) -> ServiceNetworkPolicy {
    let ingress = client
        .inbound
        .iter()
        .filter_map(|flow| ingress_rule(blueprint, flow))
        .collect();
    let mut labels = workload::pod_labels(blueprint, region, client.service);
    if let Some(fields) = client.service.block_fields(Some(region)) {
        labels.retain(|key, own| {
            fields
                .pod_metadata
                .field("labels")
                .get(key)
                .is_none_or(|written| written == own)
        });
    }
    let mut egress = egress_rules(blueprint, client);
    egress.extend(gates::egress_rules(blueprint, region, client.service));
    if client.service.calls_api_server(region) {
        // Under Cilium no peer matches an API server that runs on nodes (F-K8-21).
        let why = "the API server, whose token is mounted: limited by port only".to_owned();
        egress.push(NetworkRule {
            why,
            peers: Vec::new(),
            ports: common::tcp_ports(to_api_server().ports),
        });
    }
    egress.extend(dns::missing_rules(blueprint, region, &labels));
    ServiceNetworkPolicy { ingress, egress }
}

/// The rule for an inbound flow, with the ports that the mesh adds.
fn ingress_rule(blueprint: &Blueprint, flow: &Flow) -> Option<NetworkRule> {
    let mut ports: Vec<u16> = flow
        .ports
        .iter()
        .flat_map(|port| wire_ports(blueprint, *port))
        .collect();
    let why = match flow.peers.first()? {
        Peer::Waypoint => "the waypoint, which calls on their behalf".to_owned(),
        Peer::Edge => edge::ingress_peers(blueprint).0.to_owned(),
        Peer::Namespace(_) => {
            if mesh::has_sidecars(blueprint) {
                ports.extend(mesh::METRICS_PORTS);
            }
            "metrics".to_owned()
        }
        _ => {
            let names = flow.peers.iter().filter_map(|peer| match peer {
                Peer::Service(name) => Some(name.as_str()),
                _ => None,
            });
            format!("needs of {}", names.collect::<Vec<_>>().join(", "))
        }
    };
    NetworkRule::new(
        why,
        flow.peers
            .iter()
            .flat_map(|peer| policy_peers(blueprint, peer))
            .collect(),
        ports,
    )
}

fn is_udp(blueprint: &Blueprint, reference: &str) -> bool {
    let external = ItemRef::external_name(reference).and_then(|name| blueprint.spec.external.get(name));
    let scheme = external.and_then(|external| UrlParts::split(external.url.as_str()).scheme);
    scheme.is_some_and(|scheme| scheme.split('+').any(|part| matches!(part, "udp" | "udp4" | "udp6")))
}

fn egress_rules(blueprint: &Blueprint, client: &ServiceClient<'_>) -> Vec<NetworkRule> {
    let mut rules = Vec::new();
    let mut meshed = false;
    for connection in &client.connections {
        let reference = &connection.need.reference;
        let peers = egress_peers(blueprint, &connection.flow());
        let mut ports = connection.ports.clone();
        if matches!(connection.peer, Peer::Service(_)) && mesh::is_ambient(blueprint) {
            ports.push(HBONE);
            meshed = true;
        }
        let why = if peers.starts_with(&common::any_address_peers()) {
            format!("{reference}: limited by port only, as a NetworkPolicy cannot match a DNS name")
        } else if connection.need.target == NeedTarget::External && connection.peer == Peer::Internet {
            format!("{reference}: public addresses; `private: true` in the blueprint opens private ones")
        } else {
            reference.clone()
        };
        let rule = NetworkRule::new(why, peers, ports);
        rules.push(if is_udp(blueprint, reference) {
            rule.map(NetworkRule::over_udp)
        } else {
            rule
        });
        if let Some(flow) = &connection.router {
            let why = format!("the router of {reference}");
            rules.push(NetworkRule::new(why, egress_peers(blueprint, flow), flow.ports.clone()));
        }
    }
    for source in CredentialSource::for_service(blueprint, client.service) {
        let why = match source {
            CredentialSource::TokenService if client.service.azure_client_id().is_some() => {
                "Microsoft Entra ID, which gives the token"
            }
            CredentialSource::TokenService => "STS, which gives the role, at a public or private endpoint",
            CredentialSource::PodIdentity => "the agent of EKS Pod Identity",
            CredentialSource::NodeRole | CredentialSource::Metadata => "the metadata server, which gives the identity",
        };
        let flow = source.flow();
        rules.push(NetworkRule::new(why, egress_peers(blueprint, &flow), flow.ports));
    }
    if meshed {
        rules.push(NetworkRule::new(
            "the waypoint, which applies timeouts",
            vec![mesh::waypoint_peer()],
            [HBONE],
        ));
    }
    rules.into_iter().flatten().collect()
}
