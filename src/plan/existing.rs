//! What the rendered tree expects of the parts of a platform that others run.

use super::alerts::global::WATCHDOG;
use super::alerts::time::group_wait;
use super::{calls, cloudnative, edge};
use crate::blueprint::Blueprint;
use crate::blueprint::raw::Ingress;
use crate::blueprint::raw::cluster_spec::KeptGroup;
use crate::blueprint::raw::{Severity, TlsVersion};
use crate::document::Path;
use crate::path;

/// The prerequisites of every cluster, each with the field that asks for it.
pub(super) fn platform_prerequisites(blueprint: &Blueprint) -> Vec<(Path, String)> {
    let mut all = edge_prerequisites(blueprint);
    for service in calls::kubernetes_workloads(blueprint) {
        if let Some(id) = service.azure_client_id() {
            let text = format!(
                "Azure Workload Identity, and on the identity {id} a federated credential for each cluster's issuer \
                 with the subject system:serviceaccount:{}:{}.",
                blueprint.namespace, service.name
            );
            all.push((path!["services", &service.name, "workloadIdentity"], text));
        }
    }
    for cluster in blueprint.cnpg_clusters() {
        for text in cloudnative::block_prerequisites(blueprint, cluster) {
            all.push((path!["postgres", &cluster.name], text));
        }
        let Some(block) = cluster.spec.kubernetes.as_ref() else {
            continue;
        };
        let labels: Vec<_> = block
            .node_selector()
            .map(|(key, value)| format!("{key}={value}"))
            .collect();
        if !labels.is_empty() {
            let zones = if block.keeps(KeptGroup::Pods) {
                ""
            } else {
                " in every zone"
            };
            let text = format!(
                "Nodes with {}{zones}, wherever PostgreSQL {} runs or is restored: one for each instance, with \
                 room for the pool and for a restored copy.",
                labels.join(", "),
                cluster.name
            );
            all.push((path!["postgres", &cluster.name, "kubernetes"], text));
        }
    }
    if blueprint.spec.has_existing_alertmanager() {
        let text = format!(
            "Routes in your Alertmanager for the alerts with system={}: severity=critical to a pager, with a \
             group_wait of at most {:#}; severity=warning to mail or chat; and {WATCHDOG}, which always fires, to a \
             dead-man's switch.",
            blueprint.name,
            group_wait(Severity::Critical)
        );
        all.push((path!["monitoring", "alertmanager", "existing"], text));
    }
    all
}

fn edge_prerequisites(blueprint: &Blueprint) -> Vec<(Path, String)> {
    let public = edge::public_services(blueprint);
    let mut all = Vec::new();
    if public.is_empty() {
        return all;
    }
    let settings = &blueprint.spec.edge;
    let proxies = settings.namespace.as_ref().map_or("", |namespace| namespace.as_str());
    let tls = match settings.tls.minimum {
        TlsVersion::Tls12 => "1.2",
        TlsVersion::Tls13 => "1.3",
    };
    let duties = format!(
        "Its proxies must run in the namespace {proxies} (edge.namespace), redirect HTTP to HTTPS, and require \
         TLS {tls}"
    );
    if let Some(class) = &settings.ingress_class {
        let mut text = format!("The IngressClass {class} with its controller.");
        if settings.ingress() == Ingress::Plain {
            text = format!("{text} {duties}. A plain Ingress cannot set route.timeout, so set it there too.");
        }
        all.push((path!["edge", "ingressClass"], text));
    }
    if let Some(namespace) = &settings.gateway.namespace {
        let listener = settings
            .gateway
            .listener
            .as_ref()
            .map_or("for HTTPS", |listener| listener.as_str());
        let mesh = if settings.in_mesh() {
            " They must be Istio's, and Prometheus must scrape them."
        } else {
            ""
        };
        let text = format!(
            "The Gateway {} in the namespace {namespace}. Its listener {listener} must admit routes from {}, with a \
             certificate for the host names in 20-edge.yaml whose expiry its owner watches. {duties}.{mesh}",
            settings.gateway.name, blueprint.namespace
        );
        all.push((path!["edge", "gateway", "namespace"], text));
        if settings.gateway.listener.is_none() {
            let text = format!(
                "No listener for HTTP on that Gateway may admit routes from {}, or the services also answer without \
                 TLS. To rule that out, set edge.gateway.listener.",
                blueprint.namespace
            );
            all.push((path!["edge", "gateway"], text));
        }
        // See F-K8-24.
        let text = "If Cilium implements that Gateway: a CiliumNetworkPolicy that admits the entity ingress to the \
                    public services. No NetworkPolicy can name Cilium's proxy.";
        all.push((path!["edge", "gateway"], text.to_owned()));
    }
    for edge::PublicService { service, host, .. } in public {
        for alias in blueprint.spec.route_aliases(&service.name) {
            let text = format!("A CNAME or alias record from {alias} to {host}. The certificate must cover both.");
            all.push((path!["services", &service.name, "route", "aliases"], text));
        }
    }
    all
}
