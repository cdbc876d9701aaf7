//! Checks the ingress and the mesh: access for proxies, the kind of load balancer, and request metrics.

use std::collections::BTreeSet;

use super::Resolver;
use crate::blueprint::{ItemRef, NeedTarget, Service, raw};
use crate::diagnostics::{Diagnostic, Place};
use crate::path;

impl Resolver<'_> {
    pub(super) fn check_edge(&mut self, services: &[Service]) {
        let kubernetes: Vec<&Service> = services.iter().filter(|service| service.on_kubernetes()).collect();
        if self.spec.edge.ingress() == raw::Ingress::GatewayApi && kubernetes.iter().any(|service| service.is_public())
        {
            self.check_gateway_namespace();
            self.check_gateway_balancer();
        }
        self.check_existing_edge();
        services.iter().for_each(|service| self.check_aliases(service));
        self.check_ambient_retries(&kubernetes);
        self.check_mesh_metrics(&kubernetes);
    }

    /// NetworkPolicies need the namespace of the proxies of an unknown Gateway class.
    fn check_gateway_namespace(&mut self) {
        let edge = &self.spec.edge;
        if edge.gateway.is_istio() || edge.gateway.is_google() || edge.namespace.is_some() {
            return;
        }
        self.problems.push(
            Diagnostic::error(
                "BP130",
                Place::Value(path!["edge", "gateway", "class"]),
                format!(
                    "the namespace of the proxies for Gateway class `{}` is not set",
                    edge.gateway.class
                ),
            )
            .because(
                "the NetworkPolicies would block these proxies; hagen knows the namespace and labels only for the \
                 class `istio` (R-K8-39)",
            )
            .stand_in(path!["edge", "namespace"], "gateways")
            .fix("set `edge.namespace` to the namespace of the proxies"),
        );
    }

    /// On AWS the Service of an Istio Gateway gets a network load balancer, never an application one.
    fn check_gateway_balancer(&mut self) {
        if !self.spec.edge.owns_istio_gateway() {
            return;
        }
        for region in &self.regions {
            let Some(balancer) = &region.spec.load_balancer else {
                continue;
            };
            if region.spec.provider() != raw::Provider::Aws || balancer.kind != raw::LoadBalancerKind::Application {
                continue;
            }
            let at = path!["regions", &region.name, "loadBalancer"];
            self.problems.push(
                Diagnostic::warning(
                    "BP131",
                    Place::Value(at.key("kind")),
                    "DNS points to an application load balancer, but an Istio Gateway gets a network load balancer",
                )
                .also(Place::Value(path!["edge", "ingress"]), "this creates a Gateway")
                .because(
                    "the alias would bypass the Gateway: its Service has the type LoadBalancer, which on AWS is an \
                     NLB with its own hosted zone (R-DN-03)",
                )
                .fix(
                    "set `kind: network` and the NLB's name, `NAME-HASH.elb.REGION.amazonaws.com`; or \
                     `edge.ingress: alb`",
                ),
            );
        }
    }

    /// A waypoint applies timeouts but not retries.
    fn check_ambient_retries(&mut self, services: &[&Service]) {
        if !self.spec.edge.is_ambient() {
            return;
        }
        let names: BTreeSet<&str> = services.iter().map(|service| service.name.as_str()).collect();
        for service in services {
            for need in service.needs.iter().filter(|need| need.target == NeedTarget::Service) {
                let written = [
                    ("retries", need.spec.retries.is_some()),
                    ("perTry", need.spec.per_try.is_some()),
                ];
                let Some((field, _)) = written.into_iter().find(|(_, written)| *written) else {
                    continue;
                };
                if !names.contains(need.name.as_str()) {
                    continue;
                }
                let at = path!["services", &service.name, "needs", &need.reference];
                self.problems.push(
                    Diagnostic::warning(
                        "BP273",
                        Place::Value(at.key(field)),
                        format!("`{field}` of `{}` has no effect without sidecars", need.reference),
                    )
                    .also(
                        Place::Value(path!["edge", "mesh", "dataPlane"]),
                        "a waypoint applies only the timeout",
                    )
                    .because(
                        "the standard channel of the Gateway API has no field for it; Istio uses its default retries \
                         or `meshConfig.defaultHttpRetryPolicy` (F-IS-04, F-IS-09)",
                    )
                    .fix("leave `retries` and `perTry` out, or set `edge.mesh.dataPlane: cni`"),
                );
            }
        }
    }

    /// An SLO based on mesh metrics needs a proxy that sees the requests.
    fn check_mesh_metrics(&mut self, services: &[&Service]) {
        let edge = &self.spec.edge;
        if edge.mesh.is_none() || self.spec.prometheus().is_none() {
            return;
        }
        let called = called_services(self.spec.services.values());
        for service in services {
            if service.targets.availability.is_none()
                || service.spec.metrics().requests.is_some()
                || !service.spec.has_requests()
            {
                continue;
            }
            let Some(why) = service.mesh_count_obstacle(edge, called.contains(service.name.as_str())) else {
                continue;
            };
            self.problems.push(
                Diagnostic::warning(
                    "BP133",
                    Place::Key(path!["services", &service.name]),
                    format!("`{}` has no request metric, so its SLO has no alerts", service.name),
                )
                .also(
                    Place::Value(path!["edge", "mesh", "dataPlane"]),
                    if edge.is_ambient() {
                        "without sidecars, only waypoints and an Istio Gateway count requests"
                    } else {
                        "the sidecars count requests"
                    },
                )
                .because(why)
                .fix("set `metrics: {requests: COUNTER}` with a request counter that the service exports"),
            );
        }
    }
}

/// The services that one on Kubernetes needs.
fn called_services<'a>(services: impl Iterator<Item = &'a raw::Service>) -> BTreeSet<&'a str> {
    let callers = services.filter(|service| service.platform == raw::ServicePlatform::Kubernetes);
    let needs = callers.flat_map(|service| &service.needs);
    let named = needs.flat_map(|(key, need)| std::iter::once(key).chain(&need.fallback));
    named
        .filter_map(|named| ItemRef::service_name(named.as_str()))
        .collect()
}
