//! A failing Cloud Run region keeps receiving traffic.
//!
//! # What it finds
//! A service with `platform: cloud-run` runs in several regions. It has no readiness probe, or a region has no permanent instance
//! (`warm: 0%`). Cloud Run's service health rates a region by the share of instances that pass the readiness probe.
//!
//! # Why it matters
//! The load balancer needs both a probe and an instance to detect a failure. Otherwise it sends traffic to the failing region
//! until someone reconfigures it.
//!
//! # Example
//! ```yaml
//! services:
//!   web: {platform: cloud-run, port: 8080}   # no probes.readiness
//! ```
//!
//! # Fix
//! Set `probes: {readiness: {http: /ready}}`, and `warm` above 0 %.
//!
//! # Source
//! F-MS-06: Cloud Run, Configure service health.

use crate::blueprint::raw::ServicePlatform;
use crate::blueprint::units::Percent;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "RB016",
    name: "serverless-region-never-leaves",
    group: Group::Runbooks,
    level: Level::Warning,
    security: false,
    fields: &["services.*.platform", "services.*.probes.readiness", "regions.*.warm"],
    check: Check::Blueprint(find_unprobed_cloud_run_regions),
};

fn find_unprobed_cloud_run_regions(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    if blueprint.regions.len() < 2 {
        return;
    }
    let cold = blueprint
        .regions
        .iter()
        .find(|region| region.warm() == Percent::whole(0));
    for service in blueprint
        .services
        .iter()
        .filter(|service| service.spec.platform == ServicePlatform::CloudRun)
    {
        let at = path!["services", service.name];
        let finding = |title: String| {
            RULE.finding(Place::Value(at.key("platform")), title).because(
                "a region counts as healthy while 60 % of its instances pass the readiness probe, so it needs a \
                 probe and an instance (F-MS-06)",
            )
        };
        if service.spec.probes.readiness.is_none() {
            findings.push(
                finding(format!(
                    "a failing region of `{}` keeps receiving traffic",
                    service.name
                ))
                .rests_on(at.key("probes").key("readiness"))
                .fix("set `probes: {readiness: {http: PATH}}`"),
            );
        } else if let Some(region) = cold {
            findings.push(
                finding(format!(
                    "the health of `{}` in {} is unknown",
                    service.name, region.name
                ))
                .also(
                    Place::Value(path!["regions", region.name, "warm"]),
                    "no instance before a failover",
                )
                .fix("set `warm` above 0% to keep an instance there"),
            );
        }
    }
}
