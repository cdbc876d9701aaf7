//! Public hosts are not probed from outside.
//!
//! # What it finds
//! The blueprint has `monitoring`, and has DNS records or a public service on Kubernetes. It has no blackbox_exporter
//! (`monitoring.exporters.blackbox`), so no probe follows the path of a client. The rule skips a blueprint without `monitoring`.
//!
//! # Why it matters
//! Service metrics count only requests that arrive. If DNS, the certificate, the load balancer or the Gateway fails, none arrive.
//! You then learn of the outage late, from users or a provider's status page.
//!
//! # Example
//! ```yaml
//! monitoring:
//!   exporters: {}
//! services: {api: {exposure: public}}
//! ```
//!
//! # Fix
//! Set `monitoring: {exporters: {blackbox: blackbox-exporter.monitoring:9115}}`. Every public host is then probed by
//! its name and at each region's load balancer.
//!
//! # Source
//! R-AL-15.

use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "AL015",
    name: "nobody-asks-from-outside",
    group: Group::Alerts,
    level: Level::Warning,
    security: false,
    fields: &["monitoring.exporters.blackbox", "services.*.exposure", "dns.records"],
    check: Check::Blueprint(find_missing_external_probes),
};

fn find_missing_external_probes(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let Some(monitoring) = blueprint.spec.prometheus() else {
        return;
    };
    if monitoring.exporters.blackbox.is_some() {
        return;
    }
    let record = blueprint
        .spec
        .route53()
        .into_iter()
        .flat_map(|dns| dns.records.keys())
        .next();
    let service = blueprint
        .services
        .iter()
        .find(|service| service.on_kubernetes() && service.is_public());
    let place = match (record, service) {
        (Some(label), _) => Place::Key(path!["dns", "records", label]),
        (None, Some(service)) => Place::Value(path!["services", service.name, "exposure"]),
        (None, None) => return,
    };
    findings.push(
        RULE.finding(place, "public hosts are not probed from outside")
            .also(
                Place::Key(path!["monitoring", "exporters", "blackbox"]),
                "no blackbox_exporter is configured",
            )
            .because(
                "when DNS, a certificate or a load balancer fails, requests do not arrive, so no metric counts them \
                 (R-AL-15)",
            )
            .fix("set `monitoring.exporters.blackbox: HOST:PORT`"),
    );
}
