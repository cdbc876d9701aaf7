//! The plan's connections as rules of a NetworkPolicy.

use serde_json::{Value, json};

use super::common::{self, Identity};
use super::{edge, mesh};
use crate::blueprint::Blueprint;
use crate::plan::{Flow, Kind, Peer};

/// The `ingress` rules for these flows.
pub(crate) fn ingress(blueprint: &Blueprint, flows: &[Flow]) -> Vec<Value> {
    flows.iter().filter_map(|flow| rule(blueprint, "from", flow)).collect()
}

/// The `egress` rules for these flows.
pub(crate) fn egress(blueprint: &Blueprint, flows: &[Flow]) -> Vec<Value> {
    flows.iter().filter_map(|flow| rule(blueprint, "to", flow)).collect()
}

/// A flow without peers or ports has no rule, because an empty list would admit everybody.
fn rule(blueprint: &Blueprint, direction: &str, flow: &Flow) -> Option<Value> {
    let peers: Vec<Value> = flow.peers.iter().flat_map(|peer| peers(blueprint, peer)).collect();
    let ports = common::tcp(flow.ports.iter().copied());
    (!peers.is_empty() && !ports.is_empty()).then(|| json!({(direction): peers, "ports": ports}))
}

/// The other end of a connection, as a NetworkPolicy names it.
pub(super) fn peers(blueprint: &Blueprint, peer: &Peer) -> Vec<Value> {
    let pods = |identity| vec![common::pods(&common::selector(blueprint, identity))];
    match peer {
        Peer::Nobody => Vec::new(),
        Peer::Service(name) => pods(Identity::service(name)),
        Peer::Store(part, object) => {
            if let Some(labels) = super::test_restore::selector(blueprint, *part, object) {
                return vec![common::pods(&labels)];
            }
            let operated = object.strip_prefix("postgres-").and_then(|name| blueprint.postgres(name));
            if let Some(cluster) = operated.filter(|cluster| cluster.is_operated()) {
                return vec![common::pods(&cluster.operator_selector(*part == Kind::Pool))];
            }
            let (component, name) = match part {
                Kind::Etcd => common::CONSENSUS,
                Kind::Job => common::BACKUP,
                Kind::Pool => common::POOL,
                Kind::Router => common::ROUTER,
                Kind::RedisNode => common::CACHE,
                _ => common::DATABASE,
            };
            pods(Identity::store(component, name, object))
        }
        Peer::RedisJobs(object) => pods(Identity::store("job", "redis", object)),
        Peer::Waypoint => vec![mesh::waypoint_peer()],
        Peer::Edge => edge::peers(blueprint).1,
        Peer::Namespace(Some(name)) => vec![common::namespace(name)],
        Peer::Namespace(None) => vec![json!({"podSelector": {}})],
        Peer::Metadata => vec![json!({"ipBlock": {"cidr": "169.254.0.0/16"}})],
        Peer::Hosts(hosts) => common::hosts(hosts.iter().map(String::as_str)),
        Peer::Internet => common::internet(),
        Peer::Private => common::private(),
        Peer::Anywhere => common::anywhere(),
    }
}
