//! One rule of a NetworkPolicy, and the ports that traffic really uses.

use std::collections::BTreeMap;

use serde::Serialize;
use serde_json::Value;

use super::common::{self, ObjectIdentity};
use crate::blueprint::{Blueprint, Service};

/// The port that pods of an ambient mesh speak to each other on.
pub(super) const HBONE: u16 = 15008;

/// One rule with its reason.
#[derive(Serialize)]
pub(super) struct NetworkRule {
    pub(super) why: String,
    pub(super) peers: Vec<Value>,
    pub(super) ports: Vec<Value>,
}

/// The comment above the rules that [`backend_rules`] returns.
#[derive(Serialize)]
pub(super) struct RulesComment {
    pub why: &'static str,
}

impl NetworkRule {
    /// A rule; none without peers or ports, since an empty list would mean everybody.
    pub(super) fn new(why: impl Into<String>, peers: Vec<Value>, ports: impl IntoIterator<Item = u16>) -> Option<Self> {
        let ports = common::tcp_ports(ports);
        (!peers.is_empty() && !ports.is_empty()).then(|| Self {
            why: why.into(),
            peers,
            ports,
        })
    }

    pub(super) fn over_udp(mut self) -> Self {
        for port in &mut self.ports {
            port["protocol"] = "UDP".into();
        }
        self
    }
}

/// The rules from a proxy to its services, one for each set of ports. A single rule would give every service the ports
/// of all, and EKS keeps only 24 ports for an address (F-K8-20).
pub(super) fn backend_rules<'a>(
    blueprint: &Blueprint,
    why: &str,
    backends: impl Iterator<Item = (&'a Service, Vec<u16>)>,
) -> Vec<NetworkRule> {
    let mut by_ports: BTreeMap<Vec<u16>, Vec<Value>> = BTreeMap::new();
    for (service, ports) in backends {
        let ports = ports.into_iter().flat_map(|port| wire_ports(blueprint, port)).collect();
        let selector = common::pod_selector(blueprint, ObjectIdentity::service(&service.name));
        by_ports.entry(ports).or_default().push(common::pod_peer(&selector));
    }
    by_ports
        .into_iter()
        .filter_map(|(ports, peers)| NetworkRule::new(why, peers, ports))
        .collect()
}

/// The ports of a pod of the mesh as they are on the wire: in ambient mode everything comes through one tunnel.
pub(super) fn wire_ports(blueprint: &Blueprint, port: u16) -> Vec<u16> {
    if blueprint.spec.edge.is_ambient() {
        vec![port, HBONE]
    } else {
        vec![port]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rule_without_peers_would_open_everything_and_is_none() {
        assert!(NetworkRule::new("x", Vec::new(), [80]).is_none());
        assert!(NetworkRule::new("x", common::any_address_peers(), []).is_none());
        assert!(NetworkRule::new("x", common::any_address_peers(), [80]).is_some());
    }
}
