//! The fence's gates in the pods of a service that connects to PostgreSQL without the pool.

use serde_json::{Value, json};

use super::fence::{ClientGate, GuardedDatabase};
use super::flows::egress_peers;
use super::traffic::NetworkRule;
use super::{common, mesh};
use crate::blueprint::fence::REQUEST;
use crate::blueprint::units::Bytes;
use crate::blueprint::{Blueprint, Postgres, Region, Service, raw};
use crate::plan::calls::gated_databases;
use crate::plan::egress::to_witnesses;

const NOBODY: u32 = 65_534;
/// Before a sidecar has started, Istio lets only the connections of the sidecar's own account pass.
const ISTIO_PROXY: u32 = 1337;

pub(super) fn client_gates(blueprint: &Blueprint, region: &Region, service: &Service) -> Vec<ClientGate> {
    let user = if mesh::has_sidecars(blueprint) {
        ISTIO_PROXY
    } else {
        NOBODY
    };
    let gate_for = |cluster| {
        let database = GuardedDatabase {
            blueprint,
            cluster,
            region,
            pool: None,
        };
        let mut gate = database.client_gate();
        gate.container["resources"] = gate_resources(&service.spec.resources);
        // The pod may run as root, or as whatever account its image names.
        gate.container["securityContext"]["runAsNonRoot"] = true.into();
        gate.container["securityContext"]["runAsUser"] = user.into();
        gate
    };
    let gated = gated_databases(blueprint, region, service);
    gated.into_iter().map(gate_for).collect()
}

/// With the amounts of the service's own container, the pod keeps its size and its QoS class, and still meets a quota.
fn gate_resources(resources: &raw::Resources) -> Value {
    let memory = |amount: Bytes| amount.max(Bytes::new(REQUEST.1 << 20)).kubernetes();
    let mut amounts = json!({
        "requests": {"cpu": resources.cpu().to_string(), "memory": memory(resources.memory())},
        "limits": {
            "cpu": resources.limits.cpu.map(|cpu| cpu.to_string()),
            "memory": resources.memory_limit().map(memory),
        },
    });
    common::drop_empty(&mut amounts["limits"]);
    common::drop_empty(&mut amounts);
    amounts
}

/// The rules that let the gates ask the other regions.
pub(super) fn egress_rules(blueprint: &Blueprint, region: &Region, service: &Service) -> Vec<NetworkRule> {
    let rule_for = |cluster: &Postgres| {
        let flow = to_witnesses(blueprint, region, cluster)?;
        let why = format!("the fence of postgres.{}, which asks the other regions", cluster.name);
        NetworkRule::new(why, egress_peers(blueprint, &flow), flow.ports)
    };
    let gated = gated_databases(blueprint, region, service);
    gated.into_iter().filter_map(rule_for).collect()
}
