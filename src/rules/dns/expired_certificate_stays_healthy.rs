//! No alert warns before the public certificate expires.
//!
//! # What it finds
//! A record fails over based on HTTPS health checks, and no alert covers certificate expiry. `CertificateExpiresSoon` needs
//! `monitoring.exporters.blackbox`. `KeptCertificateExpiresSoon` needs `edge.tls.issuer` and an ingress that uses its certificate
//! (not an ALB, whose certificate is in ACM). A disabled alert does not count.
//!
//! # Why it matters
//! Route 53 does not validate certificates. When one expires, every client fails, but both regions count as healthy and nothing
//! fails over.
//!
//! # Example
//! ```yaml
//! dns:
//!   records:
//!     api: {routing: failover, failover: automatic}   # HTTPS is the default
//! monitoring:
//!   runbooks: https://runbooks.example.org            # and no blackbox exporter
//! ```
//!
//! # Fix
//! Set `monitoring: {exporters: {blackbox: HOST:PORT}}`. For certificates that cert-manager manages, set
//! `edge: {tls: {issuer: …}}`.
//!
//! # Source
//! F-DN-02: Route 53 documentation, how health checks decide.

use crate::blueprint::raw::{DnsFailover, HealthProtocol, Ingress};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "DN013",
    name: "expired-certificate-stays-healthy",
    group: Group::Dns,
    level: Level::Warning,
    security: false,
    fields: &[
        "dns.records.*.health.protocol",
        "monitoring.exporters.blackbox",
        "edge.tls.issuer",
        "monitoring.alerts.*.enabled",
    ],
    check: Check::Blueprint(find_unmonitored_certificates),
};

fn find_unmonitored_certificates(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    if has_expiry_alert(blueprint) {
        return;
    }
    for record in blueprint.dns_records() {
        if record.failover == DnsFailover::None || record.spec.health.protocol != HealthProtocol::Https {
            continue;
        }
        let mut finding = RULE
            .finding(
                Place::Key(path!["dns", "records", record.label]),
                format!("no alert warns before the certificate of `{}` expires", record.host),
            )
            .label("its HTTPS checks do not validate the certificate");
        if blueprint.spec.prometheus().is_some() {
            finding = finding.also(
                Place::Key(path!["monitoring", "exporters"]),
                "provides no alert for this certificate",
            );
        }
        findings.push(
            finding
                .rests_on(path!["monitoring"])
                .because(
                    "Route 53 does not validate certificates; when one expires, every client fails while every region \
                     counts as healthy (F-DN-02)",
                )
                .fix("set `monitoring.exporters.blackbox`, which adds the alert `CertificateExpiresSoon`"),
        );
    }
}

fn has_expiry_alert(blueprint: &Blueprint) -> bool {
    let Some(monitoring) = blueprint.spec.prometheus() else {
        return false;
    };
    let on = |alert: &str| {
        monitoring
            .alerts
            .get(alert)
            .is_none_or(|written| written.enabled != Some(false))
    };
    let edge = &blueprint.spec.edge;
    let kept = edge.tls.issuer.is_some()
        && !blueprint.spec.edge.shares_gateway()
        && matches!(edge.ingress(), Ingress::GatewayApi | Ingress::Nginx | Ingress::Plain);
    (monitoring.exporters.blackbox.is_some() && on("CertificateExpiresSoon"))
        || (kept && on("KeptCertificateExpiresSoon"))
}
