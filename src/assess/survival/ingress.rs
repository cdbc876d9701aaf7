//! Whether clients have a way into the region that takes over.

use crate::assess::requirement::{RecoveryResource, Requirement};
use crate::blueprint::dns::Record;
use crate::blueprint::dns::health::{HealthDoubt, HealthEvidence, HealthFault};
use crate::blueprint::raw::Ingress;
use crate::blueprint::{Blueprint, Region, Service, names};
use crate::path;

/// The place for the certificate of each region, unless a controller or the provider supplies it.
pub(crate) fn manual_certificate_location(blueprint: &Blueprint) -> Option<&'static str> {
    let edge = &blueprint.spec.edge;
    match edge.ingress() {
        // The certificate of an ALB is in ACM, whatever the issuer.
        Ingress::Alb => Some("in ACM"),
        Ingress::GatewayApi if blueprint.spec.edge.shares_gateway() => Some("at its shared Gateway"),
        Ingress::GatewayApi | Ingress::Nginx | Ingress::Plain if edge.tls.issuer.is_none() => {
            Some("in a Secret of its cluster")
        }
        Ingress::GatewayApi | Ingress::Nginx | Ingress::Plain | Ingress::None | Ingress::GoogleGlobal => None,
    }
}

/// What clients need to reach a public service after the loss of a region: DNS, a load balancer and a certificate, in
/// that order. Without these, a service could count as recovered although no client can reach it.
///
/// `record` is the entry in `dns` for the service's host. `survivor` is the running region that takes over, if any.
pub(crate) fn ingress_requirements(
    blueprint: &Blueprint,
    service: &Service,
    record: Option<&Record<'_>>,
    survivor: Option<&Region>,
) -> Vec<Requirement> {
    let spec = &blueprint.spec;
    let ingress = RecoveryResource::Ingress;
    // Clients reach these services through Google's global load balancer, Vercel or Supabase, not a region's ingress.
    if spec.balances_globally(&service.spec) || service.spec.is_hosted(&spec.platform) {
        return Vec::new();
    }

    let primary_survives = survivor.is_some_and(Region::is_primary);
    let mut needs = Vec::new();
    if record.is_none() {
        let assumption = if primary_survives {
            "the public names outside `dns` send no client to the lost region"
        } else {
            "the public names outside `dns` can be moved without the lost region"
        };
        needs.push(ingress.assumed(&path!["dns"], assumption));
    }

    // The primary region already serves clients, so its load balancer and certificate need no check.
    if primary_survives {
        return needs;
    }

    // Without a survivor, the steps that build a new region also create its load balancer.
    if let Some(region) = survivor {
        needs.push(load_balancer_requirement(region, record));
    }

    if service.on_kubernetes()
        && let Some(location) = manual_certificate_location(blueprint)
    {
        let assumption = format!("the region that takes over has a valid certificate {location}");
        needs.push(ingress.assumed(&path!["edge", "tls"], assumption));
    }
    needs
}

/// Whether the region that takes over has a load balancer. A record in `dns` can only point to a load balancer that the
/// blueprint names. Without a record, DNS is managed elsewhere, and the load balancer is assumed to exist.
fn load_balancer_requirement(region: &Region, record: Option<&Record<'_>>) -> Requirement {
    let Region { name, spec } = region;
    let ingress = RecoveryResource::Ingress;
    let field = path!["regions", name, "loadBalancer"];
    let is_named = spec
        .load_balancer
        .as_ref()
        .is_some_and(|balancer| !balancer.is_placeholder());

    if is_named {
        ingress.met(&field, format!("{name} has a load balancer"))
    } else if record.is_some() {
        ingress.unknown(
            &field,
            format!("the blueprint names no load balancer in {name} that a record could point to"),
            format!("create one, and set its `dnsName` in `{field}`"),
        )
    } else {
        ingress.assumed(&field, format!("{name} has a load balancer"))
    }
}

/// Whether Route 53's health checks can tell a failed region from a healthy one. If they fail in every region, Route 53
/// keeps answering with the failed one (F-DN-04).
pub(crate) fn health_check_requirement(blueprint: &Blueprint, record: &Record<'_>) -> Requirement {
    let ingress = RecoveryResource::Ingress;
    let at = path!["dns", "records", record.label, "health"];
    let path = record.spec.health.path();
    let regional_host = names::regional_host(&record.host, "REGION");
    match blueprint.health_evidence(record) {
        HealthEvidence::Readiness { service } if blueprint.spec.edge.shares_gateway() => ingress.assumed(
            &path!["edge", "gateway"],
            format!("the shared Gateway and {service} accept the health checks for {regional_host}"),
        ),
        // An application may have its own list of allowed hosts, which no blueprint shows.
        HealthEvidence::Readiness { service } => ingress.assumed(
            &at.key("path"),
            format!("{service} accepts the health checks for {regional_host}"),
        ),
        HealthEvidence::Stated => ingress.assumed(
            &at.key("path"),
            format!("each region answers the health check at {regional_host}{path}"),
        ),
        HealthEvidence::Redirected => ingress.assumed(
            &at.key("protocol"),
            "the load balancer fails with its region, because the health check sees only its redirect",
        ),
        HealthEvidence::Unknown(doubt) => ingress.unknown(
            &at.key("path"),
            format!("nothing may answer the health checks at {path}: {}", doubt.reason()),
            HealthDoubt::fix(&record.host),
        ),
        HealthEvidence::Fails(HealthFault::ClosedPort(port)) => ingress.lost(
            &at.key("port"),
            format!("nothing answers the health checks on port {port}, so no client moves"),
            format!("remove `protocol` and `port` from `{at}`"),
        ),
        HealthEvidence::Fails(HealthFault::TlsVersion) => ingress.lost(
            &path!["edge", "tls", "minimum"],
            "the health checks cannot connect with TLS 1.3, so no client moves",
            "set `edge.tls.minimum: TLS1.2`",
        ),
    }
}
