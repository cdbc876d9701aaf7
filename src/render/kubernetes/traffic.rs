//! One rule of a NetworkPolicy, and the ports that traffic really uses.

use serde::Serialize;
use serde_json::Value;

use super::common;
use crate::blueprint::Blueprint;

/// The port that pods of an ambient mesh speak to each other on.
pub(super) const HBONE: u16 = 15008;

/// One rule with its reason.
#[derive(Serialize)]
pub(super) struct Rule {
    pub(super) why: String,
    pub(super) peers: Vec<Value>,
    pub(super) ports: Vec<Value>,
}

impl Rule {
    /// A rule; none without peers or ports, since an empty list would mean everybody.
    pub(super) fn new(why: impl Into<String>, peers: Vec<Value>, ports: impl IntoIterator<Item = u16>) -> Option<Self> {
        let ports = common::tcp(ports);
        (!peers.is_empty() && !ports.is_empty()).then(|| Self { why: why.into(), peers, ports })
    }
}

/// The ports of a pod of the mesh as they are on the wire: in ambient mode everything comes through one tunnel.
pub(super) fn wire(blueprint: &Blueprint, port: u16) -> Vec<u16> {
    if blueprint.spec.edge.is_ambient() { vec![port, HBONE] } else { vec![port] }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rule_without_peers_would_open_everything_and_is_none() {
        assert!(Rule::new("x", Vec::new(), [80]).is_none());
        assert!(Rule::new("x", common::anywhere(), []).is_none());
        assert!(Rule::new("x", common::anywhere(), [80]).is_some());
    }
}
