//! Clients in different regions do not get each other's messages.
//!
//! # What it finds
//! A service behind Google's global load balancer serves from several regions, and needs a Memorystore instance with
//! `use: pubsub`. Each region has an instance of its own.
//!
//! # Why it matters
//! The load balancer sends each client to its nearest region. A message that one client publishes there never reaches a
//! subscriber in another region. Tests from one office pass, because all their clients reach the same region.
//!
//! # Example
//! ```yaml
//! strategy: active-active
//! services:
//!   relay: {platform: cloud-run, exposure: public, needs: {redis.bus: {}}}
//! redis:
//!   bus: {platform: memorystore, topology: instance, use: pubsub}
//! ```
//!
//! # Fix
//! Let the service pass messages between the regions, and waive this rule. Or set `strategy: active-passive`, so that one region
//! has all clients.
//!
//! # Source
//! F-MS-152: the load balancer has a backend in each region. F-MS-08: Memorystore replicates within its region.

use crate::blueprint::raw::Usage;
use crate::blueprint::{NeedTarget, google};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "RD150",
    name: "messages-stay-in-their-region",
    group: Group::Redis,
    level: Level::Warning,
    security: false,
    fields: &["redis.*.use", "strategy", "edge.ingress"],
    check: Check::Blueprint(find_split_buses),
};

fn find_split_buses(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let spec = &blueprint.spec;
    for store in blueprint
        .memorystore_instances()
        .filter(|store| store.spec.usage() == Usage::Pubsub)
    {
        let split = blueprint
            .services
            .iter()
            .filter(|candidate| spec.balances_globally(&candidate.spec))
            .find(|service| {
                service
                    .needs
                    .iter()
                    .any(|need| need.target == NeedTarget::Redis && need.name == store.name)
                    && blueprint
                        .regions
                        .iter()
                        .filter(|region| google::serves_in(spec, service, region))
                        .count()
                        > 1
            });
        findings.extend(split.map(|service| {
            let title = format!(
                "clients of `{}` in different regions do not get each other's messages",
                service.name
            );
            RULE.finding(Place::Value(path!["redis", store.name, "use"]), title)
                .because(
                    "each region has an instance of its own, and the load balancer sends each client to the nearest \
                     region",
                )
                .fix(
                    "let the service pass messages between the regions and waive this rule, or set `strategy: \
                     active-passive`",
                )
        }));
    }
}
