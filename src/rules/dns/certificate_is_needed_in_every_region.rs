//! The certificate must be installed manually in every region.
//!
//! # What it finds
//! Public services run in several regions. Behind a Gateway or nginx Ingress without `edge.tls.issuer`, you must create a Secret
//! in each cluster. Behind an ALB, each region needs its own certificate in ACM.
//!
//! With an issuer, hagen renders the Certificate in every region, and the rule reports nothing. The blueprint does not show
//! whether the issuer can validate the host from a region that DNS does not point to. An HTTP-01 solver cannot.
//!
//! # Why it matters
//! Clients first see the second region's certificate during a failover. If it is missing, expired or for another host, every
//! client fails. Health checks do not validate certificates, so they still report the region as healthy.
//!
//! # Example
//! ```yaml
//! edge:
//!   ingress: alb   # one certificate in ACM for each region
//! ```
//!
//! # Fix
//! Set `edge: {tls: {issuer: …}}` with a DNS-01 solver. Or request the certificate in every region and check it in each drill.
//!
//! # Source
//! R-DN-18 (inference), F-DN-02.

use crate::assess::survival::ingress::manual_certificate_location;
use crate::blueprint::raw::Ingress;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "DN018",
    name: "certificate-is-needed-in-every-region",
    group: Group::Dns,
    level: Level::Info,
    security: false,
    fields: &["edge.tls.issuer", "edge.ingress", "regions"],
    check: Check::Blueprint(find_manual_certificates),
};

fn find_manual_certificates(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    let edge = &blueprint.spec.edge;
    let Some(location) = manual_certificate_location(blueprint) else {
        return;
    };
    if !blueprint
        .services
        .iter()
        .any(|service| service.on_kubernetes() && service.is_public())
    {
        return;
    }
    let records = blueprint.dns_records();
    let Some(record) = records
        .iter()
        .find(|record| record.regions(&blueprint.regions).len() > 1)
    else {
        return;
    };
    let names: Vec<&str> = record
        .regions(&blueprint.regions)
        .iter()
        .map(|region| region.name.as_str())
        .collect();
    let at = path!["dns", "records", record.label];
    let title = "the certificate must be installed in every region before a failover";
    let leads = format!("can point to {}", names.join(" and "));
    let finding = match &edge.tls.secret {
        _ if edge.ingress() == Ingress::Alb => RULE
            .finding(Place::Value(path!["edge", "ingress"]), title)
            .also(Place::Key(at), leads),
        Some(_) => RULE
            .finding(Place::Value(path!["edge", "tls", "secret"]), title)
            .also(Place::Key(at), leads),
        None => RULE
            .finding(Place::Key(at), title)
            .label(leads)
            .rests_on(path!["edge", "tls"]),
    };
    findings.push(
        finding
            .because(format!(
                "each region needs its own certificate {location}, and health checks do not detect a missing \
                 or expired one (F-DN-02)"
            ))
            .fix(if edge.ingress() == Ingress::Alb {
                "request it in ACM in every region, and check it in each drill"
            } else if blueprint.spec.edge.shares_gateway() {
                "have the Gateway's owner install it in every cluster, and check it in each drill"
            } else {
                "set `edge.tls.issuer`, or put the Secret into every cluster and check it in each drill"
            }),
    );
}
