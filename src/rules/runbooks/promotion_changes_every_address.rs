//! A promotion requires a new database address in every service.
//!
//! # What it finds
//! PostgreSQL has a standby in another region, and the primary region's entry in `crossRegion.endpoints` is an IP address.
//! Without an entry, its `router.virtualAddress` counts.
//! Services write to that endpoint. You can repoint a DNS name, but not an IP address.
//!
//! # Why it matters
//! During the outage, engineers with little practice must change, render and apply the blueprint in every region before
//! any write succeeds. A DNS name changes in one place, and clients follow when they reconnect.
//!
//! # Example
//! ```yaml
//! postgres:
//!   main:
//!     crossRegion:
//!       endpoints: {us-east-1: 10.0.1.11, eu-west-1: 10.8.1.11}
//! ```
//!
//! # Fix
//! Use a name in a private DNS zone with a TTL of 60 s or less. Point it to the region's primary.
//!
//! # Source
//! R-RB-13, X-HU-2.

use std::net::IpAddr;

use crate::blueprint::ItemRef;
use crate::blueprint::raw::CrossRegionMode;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "RB013",
    name: "promotion-changes-every-address",
    group: Group::Runbooks,
    level: Level::Error,
    security: false,
    fields: &[
        "postgres.*.crossRegion.endpoints",
        "postgres.*.crossRegion.mode",
        "postgres.*.router.virtualAddress",
    ],
    check: Check::Blueprint(find_ip_address_endpoints),
};

fn find_ip_address_endpoints(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for cluster in blueprint.postgres.iter().filter(|cluster| cluster.is_self_hosted()) {
        let Some(cross) = &cluster.spec.cross_region else {
            continue;
        };
        let primary = &cluster.primary_region;
        let Some(address) = cluster.endpoint(primary) else {
            continue;
        };
        let address = address.trim_start_matches('[').trim_end_matches(']');
        let needed = blueprint
            .callers
            .contains_key(&ItemRef::Postgres(&cluster.name).to_string());
        if cross.mode != CrossRegionMode::StreamingStandby || !needed || address.parse::<IpAddr>().is_err() {
            continue;
        }
        let written = cross.endpoints.contains_key(primary);
        let field = if written {
            ["crossRegion", "endpoints"]
        } else {
            ["router", "virtualAddress"]
        };
        findings.push(
            RULE.finding(
                Place::Value(path!["postgres", cluster.name, field[0], field[1], primary]),
                format!("promoting `{}` requires a new address in every service", cluster.name),
            )
            .label("an IP address cannot be repointed")
            .also(
                Place::Key(path!["postgres", cluster.name, "crossRegion"]),
                "the standby to promote",
            )
            .because("services write to this address; after the promotion it still points to the lost region (R-RB-13)")
            .fix(format!(
                "use a DNS name with a TTL of 60 s or less{}, and point it to the region that accepts writes",
                if written { "" } else { " in `crossRegion.endpoints`" }
            )),
        );
    }
}
