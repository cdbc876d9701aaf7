//! Whether clients have a way into the region that takes over.

use crate::assess::requirement::{RecoveryResource, Requirement};
use crate::blueprint::dns::Record;
use crate::blueprint::raw::Ingress;
use crate::blueprint::{Blueprint, Region, Service};
use crate::path;

/// The place for the certificate of each region, unless a controller or the provider supplies it.
pub(crate) fn manual_certificate_location(blueprint: &Blueprint) -> Option<&'static str> {
    let edge = &blueprint.spec.edge;
    match edge.ingress {
        // The certificate of an ALB is in ACM, whatever the issuer.
        Ingress::Alb => Some("in ACM"),
        Ingress::GatewayApi if blueprint.shares_gateway() => Some("at its shared Gateway"),
        Ingress::GatewayApi | Ingress::Nginx if edge.tls.issuer.is_none() => Some("in a Secret of its cluster"),
        Ingress::GatewayApi | Ingress::Nginx | Ingress::None | Ingress::GoogleGlobal => None,
    }
}

/// The needs of a public service. Without a survivor, the steps that build a region also create its load balancer.
pub(crate) fn ingress_requirements(
    blueprint: &Blueprint,
    service: &Service,
    record: Option<&Record<'_>>,
    survivor: Option<&Region>,
) -> Vec<Requirement> {
    let spec = &blueprint.spec;
    let ingress = RecoveryResource::Ingress;
    if spec.balances_globally(&service.spec) || service.spec.is_hosted(&spec.platform) {
        return Vec::new();
    }
    let is_serving = survivor.is_some_and(Region::is_primary);
    let mut needs = Vec::new();
    if record.is_none() {
        let assumption = if is_serving {
            "the public names outside `dns` send no client to the lost region"
        } else {
            "the public names outside `dns` can be moved without the lost region"
        };
        needs.push(ingress.assumed(&path!["dns"], assumption));
    }
    if is_serving {
        return needs;
    }
    if let Some(Region { name, spec }) = survivor {
        let at = path!["regions", name, "loadBalancer"];
        needs.push(
            match spec
                .load_balancer
                .as_ref()
                .filter(|balancer| !balancer.is_placeholder())
            {
                Some(_) => ingress.met(&at, format!("{name} has a load balancer")),
                None if record.is_some() => ingress.unknown(
                    &at,
                    format!("the blueprint names no load balancer in {name} that a record could point to"),
                    format!("create one, and write its `dnsName` in `{at}`"),
                ),
                None => ingress.assumed(&at, format!("{name} has a load balancer")),
            },
        );
    }
    if let Some(location) = manual_certificate_location(blueprint).filter(|_| service.on_kubernetes()) {
        let assumption = format!("the region that takes over has a valid certificate {location}");
        needs.push(ingress.assumed(&path!["edge", "tls"], assumption));
    }
    needs
}
