//! The system hosts its own runbooks or status page.
//!
//! # What it finds
//! The host of `monitoring.runbooks` or `operations.channels.status` belongs to a service or DNS record of this blueprint.
//!
//! # Why it matters
//! During an outage, operators cannot read the runbooks, or users cannot read the status page.
//!
//! # Example
//! ```yaml
//! services: {web: {exposure: public, route: {host: www.example.org}}}
//! monitoring: {runbooks: "https://www.example.org/runbooks"}
//! ```
//!
//! # Fix
//! Host the runbooks and the status page on an independent system at another provider. Keep a copy of the repository on
//! every team member's machine.
//!
//! # Source
//! R-RB-02.

use std::collections::BTreeMap;

use crate::blueprint::names::record_host;
use crate::document::Path;
use crate::document::url::UrlParts;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "RB002",
    name: "runbook-lies-in-what-is-lost",
    group: Group::Runbooks,
    level: Level::Error,
    security: false,
    fields: &[
        "monitoring.runbooks",
        "operations.channels.status",
        "services.*.route.host",
        "dns.records",
    ],
    check: Check::Blueprint(find_self_hosted_incident_pages),
};

fn find_self_hosted_incident_pages(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let runbooks = blueprint
        .spec
        .monitoring
        .as_ref()
        .map(|monitoring| &monitoring.runbooks);
    let status = blueprint.spec.operations.channels.status.as_ref();
    let pages = [
        (runbooks, path!["monitoring", "runbooks"], "the runbooks are"),
        (status, path!["operations", "channels", "status"], "the status page is"),
    ];
    let mut own: Option<BTreeMap<String, Path>> = None;
    for (url, at, what) in pages {
        let Some(host) = url.and_then(|url| url_host(url.as_str())) else {
            continue;
        };
        let own = own.get_or_insert_with(|| served_hosts(blueprint));
        let Some(by) = own.get(&host) else { continue };
        findings.push(
            RULE.finding(Place::Value(at), format!("{what} unavailable when the system is down"))
                .label(format!("on `{host}`"))
                .also(Place::Key(by.clone()), "serves this host")
                .because("runbooks and the status page are needed during an outage of this system (R-RB-02)")
                .fix("serve it from a host that does not depend on this system"),
        );
    }
}

/// Returns the host in lowercase.
fn url_host(url: &str) -> Option<String> {
    let url = UrlParts::split(url);
    url.scheme.map(|_| url.host_and_port().0.to_ascii_lowercase())
}

/// The hosts that this system serves.
fn served_hosts(blueprint: &Blueprint) -> BTreeMap<String, Path> {
    let mut hosts = BTreeMap::new();
    if let Some(dns) = blueprint.spec.dns.as_ref() {
        for label in dns.records.keys() {
            hosts.insert(record_host(label, dns.zone.as_str()), path!["dns", "records", label]);
        }
    }
    for service in blueprint.services.iter().filter(|service| service.is_public()) {
        let aliases = blueprint
            .spec
            .route_aliases(&service.name)
            .iter()
            .map(ToString::to_string);
        for host in service.host.iter().cloned().chain(aliases) {
            hosts
                .entry(host)
                .or_insert_with(|| path!["services", service.name, "route"]);
        }
    }
    hosts
}
