//! Public services, their ingress and certificate, and the mesh proxies.

use super::calls::kubernetes_services;
use crate::blueprint::{Blueprint, ItemRef, Region, Service, names, raw};

/// The waypoint of the namespace.
pub(crate) const WAYPOINT: &str = "waypoint";

/// The replicas of a rendered proxy. Two remain after the loss of a zone.
pub(crate) const PROXIES: u32 = 3;

/// A service that the outside may reach, with its route.
pub(crate) struct PublicService<'a> {
    pub service: &'a Service,
    pub route: &'a raw::Route,
    pub host: &'a str,
}

impl PublicService<'_> {
    /// The hosts of its route in a region: the public one, and the region's own, which DNS leads to and health checks
    /// ask (F-DN-14). The aliases follow.
    pub(crate) fn host_names(&self, blueprint: &Blueprint, region: &Region) -> Vec<String> {
        let has_record = blueprint.dns_records().iter().any(|record| record.host == self.host);
        let regional = has_record.then(|| names::regional_host(self.host, &region.name));
        let aliases = self.route.aliases.iter().map(ToString::to_string);

        std::iter::once(self.host.to_owned())
            .chain(regional)
            .chain(aliases)
            .collect()
    }
}

/// The public services on Kubernetes.
pub(crate) fn public_services(blueprint: &Blueprint) -> Vec<PublicService<'_>> {
    let with_route = |service| -> Option<PublicService<'_>> {
        let service: &Service = service;
        Some(PublicService {
            service,
            route: service.spec.route.as_ref()?,
            host: service.host.as_deref()?,
        })
    };
    kubernetes_services(blueprint)
        .filter(|service| service.is_public())
        .filter_map(with_route)
        .collect()
}

/// The Secret that holds the certificate of the public hosts.
pub(crate) fn certificate_secret(blueprint: &Blueprint) -> String {
    blueprint
        .spec
        .edge
        .tls
        .secret
        .as_ref()
        .map_or_else(|| names::edge_tls(&blueprint.name), ToString::to_string)
}

/// Whether that Secret is in the system's namespace. An ALB finds its certificate in ACM, and a shared Gateway has one.
pub(crate) fn has_certificate_secret(blueprint: &Blueprint) -> bool {
    matches!(
        effective_ingress(blueprint),
        raw::Ingress::GatewayApi | raw::Ingress::Nginx | raw::Ingress::Plain
    ) && !blueprint.spec.edge.shares_gateway()
}

/// The ingress that will exist. Without a public service there is none.
pub(crate) fn effective_ingress(blueprint: &Blueprint) -> raw::Ingress {
    if public_services(blueprint).is_empty() {
        raw::Ingress::None
    } else {
        blueprint.spec.edge.ingress()
    }
}

/// Whether the namespace has a waypoint: in ambient mode, as soon as a service or a job calls a service.
pub(crate) fn has_waypoint(blueprint: &Blueprint) -> bool {
    let references = blueprint.callers.keys().chain(blueprint.calling_jobs.keys());
    let mut called = references.filter_map(|reference| ItemRef::service_name(reference));
    blueprint.spec.edge.is_ambient() && called.any(|name| blueprint.service(name).is_some_and(Service::on_kubernetes))
}
