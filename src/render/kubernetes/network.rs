//! The NetworkPolicy of a service: it allows only ingress from its callers and egress to its dependencies.

use serde::Serialize;

use super::common::{self};
use super::flows::peers;
use super::traffic::{HBONE, Rule, wire};
use super::{edge, mesh};
use crate::blueprint::{Blueprint, NeedTarget, Service};
use crate::plan::Peer;
use crate::plan::calls;
use crate::plan::connections::Client;
use crate::plan::edge::has_waypoint;

/// Both directions of a service.
#[derive(Serialize)]
pub(super) struct Policy {
    ingress: Vec<Rule>,
    egress: Vec<Rule>,
}

/// The NetworkPolicy of a service in a region.
pub(super) fn policy(blueprint: &Blueprint, client: &Client<'_>) -> Policy {
    Policy { ingress: ingress(blueprint, client.service), egress: egress(blueprint, client) }
}

fn ingress(blueprint: &Blueprint, service: &Service) -> Vec<Rule> {
    let reference = format!("services.{}", service.name);
    let callers = calls::callers(blueprint, &reference);
    let names: Vec<&str> = callers.iter().map(|(caller, _)| caller.name.as_str()).collect();
    let ports = wire(blueprint, service.spec.port);
    let mut rules = vec![Rule::new(
        format!("needs of {}", names.join(", ")),
        common::caller_peers(blueprint, &reference),
        ports.clone(),
    )];
    if has_waypoint(blueprint) && !callers.is_empty() {
        rules.push(Rule::new("the waypoint, which calls on their behalf", vec![mesh::waypoint_peer()], ports.clone()));
    }
    if service.is_public() {
        let (why, peers) = edge::peers(blueprint);
        rules.push(Rule::new(why, peers, ports));
    }
    let mut metrics = wire(blueprint, service.metrics_port());
    if mesh::has_sidecars(blueprint) {
        metrics.extend(mesh::METRICS);
    }
    rules.push(Rule::new("metrics", vec![common::monitoring(blueprint)], metrics));
    rules.into_iter().flatten().collect()
}

fn egress(blueprint: &Blueprint, client: &Client<'_>) -> Vec<Rule> {
    let mut rules = Vec::new();
    let mut meshed = false;
    for connection in &client.connections {
        let (reference, peers) = (&connection.need.reference, peers(blueprint, &connection.peer));
        let mut ports = connection.ports.clone();
        if matches!(connection.peer, Peer::Service(_)) && mesh::is_ambient(blueprint) {
            ports.push(HBONE);
            meshed = true;
        }
        let why = if peers == common::anywhere() {
            format!("{reference}: limited by port only, as a NetworkPolicy cannot match a DNS name")
        } else if connection.need.target == NeedTarget::External && connection.peer == Peer::Internet {
            format!("{reference}: public addresses; `private: true` in the blueprint opens private ones")
        } else {
            reference.clone()
        };
        rules.push(Rule::new(why, peers, ports));
    }
    if meshed {
        rules.push(Rule::new("the waypoint, which applies timeouts", vec![mesh::waypoint_peer()], [HBONE]));
    }
    rules.into_iter().flatten().collect()
}
