//! The components on the way of a request: services, proxies, load balancers and DNS records.

use std::collections::BTreeMap;

use super::builder::PlanBuilder;
use super::component::{Component, Id, Kind, Maker, Peer, Runs};
use super::connections::ServiceClient;
use super::edge;
use crate::blueprint::raw::Ingress;
use crate::blueprint::{Blueprint, Region, dns, names};
use crate::path;

fn component_id(region: &Region, kind: Kind, name: &str) -> Id {
    Id {
        region: Some(region.name.clone()),
        kind,
        name: name.to_owned(),
    }
}

/// The name of a region's public load balancer in the plan.
const BALANCER: &str = "public";

/// The pods that Istio makes of a Gateway.
fn proxy_component(plan: &PlanBuilder<'_>, name: &str, field: &str) -> Component {
    let zones = plan.region.spec.zones.clone();
    let runs = Runs::Pods(edge::PROXIES as usize);
    Component {
        zones,
        runs,
        maker: Maker::Controller,
        ..plan.component(Kind::Proxy, name, &path!["edge", field])
    }
}

/// Adds the jobs and the services. Each starts after its data stores, but not after other services: those may call each
/// other.
pub(super) fn add_services<'a>(plan: &mut PlanBuilder<'_>, clients: impl Iterator<Item = &'a ServiceClient<'a>>) {
    let mut waits: BTreeMap<&str, Vec<Id>> = BTreeMap::new();
    let waypoint = edge::has_waypoint(plan.blueprint).then(|| plan.add(proxy_component(plan, edge::WAYPOINT, "mesh")));
    for client @ ServiceClient {
        service,
        connections,
        inbound,
    } in clients
    {
        let at = path!["services", &service.name];
        let mut pods = if service.spec.is_job() {
            plan.pod_component(Kind::Job, &service.name, &at, 0)
        } else {
            plan.pod_component(
                Kind::Service,
                &service.name,
                &at,
                service.replicas(plan.region).0 as usize,
            )
        };
        pods.ports = service.exposed_ports();
        pods.ports
            .extend(service.scraped_port().filter(|port| *port != service.spec.port));
        pods.after
            .extend(waits.remove(service.name.as_str()).into_iter().flatten());
        if let Some(secret) = client.composed_secret(plan.blueprint) {
            let secret = plan.component(Kind::Secret, &secret, &at.key("env"));
            pods.after.push(plan.add(Component {
                maker: Maker::ExternalSecrets,
                ..secret
            }));
        }
        pods.traffic.inbound.clone_from(inbound);
        pods.traffic.outbound = client.outbound_flows(plan.blueprint, plan.region);
        for connection in connections {
            let need = &connection.need;
            let target = || path![need.reference.split('.').next().unwrap_or_default(), &need.name];
            if let Some(secret) = &connection.authority {
                pods.after
                    .push(plan.add_prerequisite(Kind::Certificate, secret, &target().key("tls")));
            }
            match (&connection.peer, &connection.entry) {
                (Peer::Service(name), _) => pods.needs.push(component_id(plan.region, Kind::Service, name)),
                (_, Some((part, region))) => pods.after.extend(plan.entry_points(&need.reference, *part, region)),
                (_, None) => pods
                    .needs
                    .push(plan.add_prerequisite(Kind::External, &need.reference, &target())),
            }
        }
        if pods.needs.iter().any(|needed| needed.kind == Kind::Service) {
            pods.needs.extend(waypoint.clone());
        }
        let added = plan.add_after(pods, &[&plan.secrets_of(&at)]);
        for waiting in service
            .spec
            .job
            .iter()
            .flat_map(|job| &job.before)
            .filter(|_| plan.region.is_primary())
        {
            waits.entry(waiting.parts().1).or_default().push(added.clone());
        }
    }
}

/// Adds the ingress proxies and the load balancer in front of them.
pub(super) fn add_ingress(plan: &mut PlanBuilder<'_>) {
    let blueprint = plan.blueprint;
    let region = plan.region;
    let ingress = edge::effective_ingress(blueprint);
    let gateway = &blueprint.spec.edge.gateway;
    if ingress == Ingress::None && region.spec.load_balancer.is_none() {
        return;
    }
    let mut needs: Vec<Id> = edge::public_services(blueprint)
        .iter()
        .map(|p| component_id(region, Kind::Service, &p.service.name))
        .collect();
    let mut after = plan.secrets_of(&path!["edge"]);
    let ports = if ingress == Ingress::None {
        Vec::new()
    } else {
        vec![80, 443]
    };
    if ingress == Ingress::GatewayApi && blueprint.spec.edge.owns_istio_gateway() {
        let pods = proxy_component(plan, gateway.name.as_str(), "gateway");
        after = vec![plan.add(Component {
            ports: ports.clone(),
            needs: std::mem::take(&mut needs),
            after,
            ..pods
        })];
    }
    let maker = match ingress {
        Ingress::GatewayApi if blueprint.spec.edge.shares_gateway() => Maker::People,
        Ingress::GatewayApi | Ingress::Alb => Maker::Controller,
        // The load balancer comes with an ingress controller that people install.
        Ingress::Nginx | Ingress::Plain | Ingress::None | Ingress::GoogleGlobal => Maker::People,
    };
    let balancer = plan.component(
        Kind::Balancer,
        BALANCER,
        &path!["regions", &region.name, "loadBalancer"],
    );
    plan.add(Component {
        zones: region.spec.zones.clone(),
        ports,
        needs,
        after,
        maker,
        ..balancer
    });
}

/// The public DNS names: one for each region that serves a host, then the host itself.
pub(super) fn record_components(blueprint: &Blueprint, records: &[dns::Record<'_>]) -> Vec<Component> {
    let mut all = Vec::new();
    for record in records {
        let named = |name: &str| Component::new(None, Kind::Record, name, path!["dns", "records", record.label]);
        let mut public = named(&record.host);
        for region in record.regions(&blueprint.regions) {
            let mut own = named(&names::regional_host(&record.host, &region.name));
            own.after.push(component_id(region, Kind::Balancer, BALANCER));
            public.after.push(own.id.clone());
            all.push(own);
        }
        all.push(public);
    }
    all
}
