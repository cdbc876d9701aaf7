//! Checks an ingress class, a shared Gateway and the aliases of routes.

use super::Resolver;
use crate::blueprint::raw::{Exposure, Ingress};
use crate::blueprint::{Service, dns};
use crate::diagnostics::{Diagnostic, Place};
use crate::path;

/// An HTTPRoute takes 16 host names, and the host and its regional name are two of them.
const MAX_GATEWAY_ALIASES: usize = 14;
/// The IngressClass and the GatewayClass that Cilium installs.
const CILIUM: &str = "cilium";

impl Resolver<'_> {
    pub(super) fn check_existing_edge(&mut self) {
        let edge = &self.spec.edge;
        let class = path!["edge", "ingressClass"];
        let shared = path!["edge", "gateway", "namespace"];
        if edge.ingress() == Ingress::Plain && edge.namespace.is_none() {
            let why = "the NetworkPolicies must admit the pods of the ingress controller";
            self.report_missing(
                &path!["edge"],
                "namespace",
                "kube-system",
                why,
                path!["edge", "ingress"],
            );
        }
        if edge.ingress_class.is_some() && !matches!(edge.ingress(), Ingress::Nginx | Ingress::Plain | Ingress::Alb) {
            self.reject_ignored(class.clone(), path!["edge", "ingress"], "hagen renders no Ingress");
        }
        if !edge.shares_gateway() {
            if edge.gateway.listener.is_some() {
                let why = "`listener` names a listener of an existing Gateway";
                self.report_missing(&path!["edge", "gateway"], "namespace", "gateways", why, shared);
            }
        } else if edge.ingress() != Ingress::GatewayApi {
            let decides = if edge.ingress() == Ingress::Plain {
                class
            } else {
                path!["edge", "ingress"]
            };
            self.reject_ignored(shared, decides, "hagen renders no route for a Gateway");
        } else if edge.tls.secret.is_some() {
            self.reject_ignored(
                path!["edge", "tls", "secret"],
                shared,
                "the Gateway has its own certificate",
            );
        }
        if self
            .spec
            .services
            .values()
            .any(|service| service.exposure == Exposure::Public)
        {
            self.check_proxy_identity();
            self.check_listener();
        }
    }

    /// Warns about Cilium's proxy, which no peer of a NetworkPolicy can name.
    fn check_proxy_identity(&mut self) {
        let edge = &self.spec.edge;
        let at = if edge.ingress() == Ingress::Plain
            && edge
                .ingress_class
                .as_ref()
                .is_some_and(|class| class.as_str() == CILIUM)
        {
            path!["edge", "ingressClass"]
        } else if edge.ingress() == Ingress::GatewayApi && edge.gateway.class.as_str() == CILIUM {
            path!["edge", "gateway", "class"]
        } else {
            return;
        };
        self.problems.push(
            Diagnostic::warning(
                "BP666",
                Place::Value(at),
                "the NetworkPolicies do not admit Cilium's proxy",
            )
            .because(
                "it sends from the identity `ingress`, and not from a pod, so public services refuse every \
                 request (F-K8-24)",
            )
            .fix(
                "add a CiliumNetworkPolicy with `fromEntities: [ingress]` for the public services, as in hagen's \
                 docs/platform.md, and then waive this warning",
            ),
        );
    }

    /// Warns about routes that would attach to the listener for plain HTTP of a shared Gateway.
    fn check_listener(&mut self) {
        let edge = &self.spec.edge;
        let has_routes = edge.shares_gateway() && edge.ingress() == Ingress::GatewayApi;
        if !has_routes || edge.gateway.listener.is_some() {
            return;
        }
        let place = Place::Value(path!["edge", "gateway", "namespace"]);
        self.problems.push(
            Diagnostic::warning(
                "BP667",
                place,
                "the routes attach to every listener of this Gateway that admits them",
            )
            .rests_on(path!["edge", "gateway", "listener"])
            .because("if that includes a listener for HTTP, the public services also answer without TLS")
            .fix("set `edge.gateway.listener` to the name of the Gateway's listener for HTTPS"),
        );
    }

    pub(super) fn check_aliases(&mut self, service: &Service) {
        let aliases = self.spec.route_aliases(&service.name);
        if aliases.is_empty() {
            return;
        }
        let at = path!["services", &service.name, "route", "aliases"];
        if !service.on_kubernetes() {
            let decides = path!["services", &service.name, "platform"];
            return self.reject_ignored(at, decides, "only routes on Kubernetes have aliases");
        }
        let records = dns::records(self.spec, &self.regions);
        for (index, alias) in aliases.iter().enumerate() {
            let (fault, fix) = if service.host.as_deref() == Some(alias.as_str()) || aliases[..index].contains(alias) {
                ("is a name of this route already", "remove it")
            } else if records.iter().any(|record| record.host == alias.as_str()) {
                (
                    "has its own entry in `dns.records`",
                    "remove that record, and make the alias a CNAME of the host",
                )
            } else if index == MAX_GATEWAY_ALIASES && self.spec.edge.ingress() == Ingress::GatewayApi {
                (
                    "exceeds the number of host names that an HTTPRoute allows",
                    "keep 14 aliases, and redirect the others",
                )
            } else {
                continue;
            };
            let title = format!("`{alias}` {fault}");
            self.problems
                .push(Diagnostic::error("BP661", Place::Value(at.index(index)), title).fix(fix));
        }
    }
}
