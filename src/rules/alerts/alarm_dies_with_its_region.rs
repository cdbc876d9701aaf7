//! The loss of a region also stops the alerts about it.
//!
//! # What it finds
//! The blueprint has several regions. One of them is not scraped by an outside Prometheus (`monitoring.prometheus.endpoints`),
//! and there is no dead man's switch. Or the global Prometheus sends only to Alertmanagers in one region. The rule takes the
//! region from the host name (`alertmanager.us-east-1.example.com`) and skips names that contain no region.
//!
//! # Why it matters
//! Each region's Prometheus monitors its own region. When the region is lost, nothing is left to send the page.
//!
//! # Example
//! ```yaml
//! monitoring:
//!   prometheus: {endpoints: {us-east-1: "prometheus.us-east-1.example.com:9090", eu-west-1: "…"}}
//!   exporters: {alertmanagers: ["alertmanager.us-east-1.example.com:9093"]}
//! ```
//!
//! # Fix
//! List every region in `endpoints`, and use Alertmanagers in two regions.
//!
//! # Source
//! R-AL-13.

use crate::blueprint::raw::Monitoring;
use crate::plan::paging;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "AL013",
    name: "alarm-dies-with-its-region",
    group: Group::Alerts,
    level: Level::Warning,
    security: false,
    fields: &[
        "monitoring.prometheus.endpoints",
        "monitoring.exporters.alertmanagers",
        "operations.deadMan",
    ],
    check: Check::Blueprint(find_unmonitored_region_loss),
};

fn find_unmonitored_region_loss(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let Some(monitoring) = blueprint.spec.prometheus().filter(|_| blueprint.regions.len() > 1) else {
        return;
    };
    let endpoints = &monitoring.prometheus.endpoints;
    if blueprint.spec.operations.dead_man.is_none() {
        let unscraped = blueprint.regions.iter().map(|region| region.name.as_str());
        let unscraped: Vec<&str> = unscraped.filter(|name| !endpoints.contains_key(*name)).collect();
        if let Some(first) = unscraped.first() {
            findings.push(
                RULE.finding(
                    Place::Key(path!["monitoring", "prometheus", "endpoints"]),
                    format!("no outside monitoring detects the loss of {}", unscraped.join(" and ")),
                )
                .also(Place::Key(path!["regions", first]), "its Prometheus is lost with it")
                .because("a lost region cannot send a page, so it must be monitored from elsewhere (R-AL-13)")
                .fix(if blueprint.spec.has_existing_alertmanager() {
                    "name each region's Prometheus in `monitoring.prometheus.endpoints`"
                } else {
                    "name each region's Prometheus in `monitoring.prometheus.endpoints`, or set `operations.deadMan`"
                }),
            );
        }
    }
    if !endpoints.is_empty() {
        findings.extend(check_alertmanager_regions(blueprint, monitoring));
    }
}

/// Reports Alertmanagers whose host names all contain the same region.
fn check_alertmanager_regions(blueprint: &Blueprint, monitoring: &Monitoring) -> Option<Diagnostic> {
    let region = paging::only_alertmanager_region(blueprint, monitoring)?;
    Some(
        RULE.finding(
            Place::Value(path!["monitoring", "exporters", "alertmanagers"].index(0)),
            format!("when {} is lost, the global Prometheus cannot send alerts", region.name),
        )
        .label("all are in one region")
        .also(Place::Key(path!["regions", region.name]), "lost with it")
        .because("it detects the loss, but all its Alertmanagers are lost too (R-AL-13)")
        .fix("add an Alertmanager in another region"),
    )
}
