//! Finds the sources of a pod's traffic: Services, and the Ingress, Gateway API and Istio routes that point to them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::objects::{Object, all_objects, list_at, node_at, text_at};
use super::selector::Selector;
use super::services;
use super::workloads::{ManifestWorkload, object_label, whole_number};
use crate::diagnostics::Place;
use crate::document::Node;
use crate::rules::resilience::mesh;
use crate::rules::view::View;
use crate::scan::build_membership::Places;

pub(super) struct RouteToService<'a> {
    pub object: Object<'a>,
    /// The reference to the Service.
    pub place: Place,
    /// Whether the Service is the rule's only backend.
    pub is_sole_backend: bool,
    /// The explicit request timeout in seconds, and its place.
    pub timeout: Option<(i64, Place)>,
    service: (&'a str, &'a str),
}

/// A Service and the labels that it selects pods by.
struct ServiceWithSelector<'a> {
    object: Object<'a>,
    selector: Option<Selector<'a>>,
}

/// Services and routes.
pub(super) struct TrafficIndex<'a> {
    places: Arc<Places>,
    /// By namespace and name; one in each of several systems.
    services: BTreeMap<(&'a str, &'a str), Vec<ServiceWithSelector<'a>>>,
    /// The names of Services by their namespace and the label that fewest of them select by.
    selecting: BTreeMap<NamespacedLabel<'a>, BTreeSet<&'a str>>,
    routes: Vec<RouteToService<'a>>,
    /// The numbers of the routes to each Service.
    routes_by_service: BTreeMap<(&'a str, &'a str), Vec<usize>>,
}

/// A namespace, and a label in it.
type NamespacedLabel<'a> = (&'a str, &'a str, &'a str);

impl<'a> TrafficIndex<'a> {
    pub(crate) fn from_view(files: &'a View<'_>) -> Self {
        let mut services = BTreeMap::<_, Vec<ServiceWithSelector<'_>>>::new();
        let mut routes = Vec::new();
        for object in all_objects(files) {
            let version = text_at(object.node, &["apiVersion"]).unwrap_or_default();
            match (object.kind(), version.split_once('/').map_or("", |(group, _)| group)) {
                ("Service", "") => {
                    let selector = node_at(object.node, &["spec", "selector"]).map(Selector::Map);
                    services
                        .entry((object.namespace(), object.name()))
                        .or_default()
                        .push(ServiceWithSelector { object, selector });
                }
                ("Ingress", "networking.k8s.io" | "extensions") => collect_ingress_routes(object, &mut routes),
                ("HTTPRoute" | "GRPCRoute" | "TLSRoute" | "TCPRoute", "gateway.networking.k8s.io") => {
                    collect_gateway_routes(object, &mut routes);
                }
                ("VirtualService", "networking.istio.io") => collect_istio_routes(object, &mut routes),
                _ => {}
            }
        }
        let mut leading = BTreeMap::<_, Vec<usize>>::new();
        for (number, route) in routes.iter().enumerate() {
            leading.entry(route.service).or_default().push(number);
        }
        let selecting = by_rarest_label(&services);
        Self {
            places: Arc::clone(files.places()),
            services,
            selecting,
            routes,
            routes_by_service: leading,
        }
    }

    /// The names of the Services that may select the pods of a workload: those that ask for one of its labels.
    fn candidate_services<'s>(&'s self, workload: &ManifestWorkload<'_>) -> BTreeSet<&'s str> {
        let namespace = workload.object.namespace();
        let matching = workload
            .labels
            .iter()
            .filter_map(|(key, value)| self.selecting.get(&(namespace, *key, *value)));
        matching.flatten().copied().collect()
    }

    /// The Services that balance connections over a workload's pods, excluding headless and metrics-only ones.
    pub(crate) fn services_for<'s>(
        &'s self,
        workload: &'s ManifestWorkload<'_>,
    ) -> impl Iterator<Item = Object<'a>> + 's {
        let named = self.candidate_services(workload).into_iter();
        let named = named.filter_map(|name| self.services.get(&(workload.object.namespace(), name)));
        let leading = named.flatten().filter(|service| {
            self.serves_workload(service, workload) && service.has_cluster_ip() && !service.is_for_metrics()
        });
        leading.map(|service| service.object)
    }

    /// The routes that lead to a workload: by a Service that selects its pods; or, where the Service is not in these
    /// files, by the name that both have.
    pub(crate) fn routes_to<'s>(
        &'s self,
        workload: &'s ManifestWorkload<'_>,
    ) -> impl Iterator<Item = &'s RouteToService<'a>> + 's {
        let namespace = workload.object.namespace();
        let own = workload.object.name();
        let names = self.candidate_services(workload).into_iter().chain([own]);
        let numbers: BTreeSet<usize> = names
            .filter_map(|name| self.routes_by_service.get(&(namespace, name)))
            .flatten()
            .copied()
            .collect();
        let routes = numbers.into_iter().filter_map(|number| self.routes.get(number));
        routes.filter(move |route| self.route_reaches(route, workload))
    }

    /// Finds a route or LoadBalancer Service that sends external requests to a workload.
    pub(crate) fn outside_traffic(&self, workload: &ManifestWorkload<'_>) -> Option<(Place, String)> {
        let by_route = self
            .routes_to(workload)
            .next()
            .map(|route| (route.place.clone(), route.description()));
        let outside = |service: &Object<'_>| text_at(service.node, &["spec", "type"]) == Some("LoadBalancer");
        let by_service = || {
            self.services_for(workload)
                .find(outside)
                .map(|service| (service.place(), describe_external_service(service)))
        };
        by_route.or_else(by_service)
    }

    /// The same, or else a Service that sends requests from inside the cluster.
    pub(crate) fn any_traffic(&self, workload: &ManifestWorkload<'_>) -> Option<(Place, String)> {
        self.outside_traffic(workload).or_else(|| {
            let service = self.services_for(workload).next()?;
            Some((
                service.place(),
                format!("Service `{}` routes to it", object_label(service)),
            ))
        })
    }

    /// Whether two objects are of different systems.
    fn are_apart(&self, first: Object<'_>, other: Object<'_>) -> bool {
        self.places.are_apart(first.node.span.file, other.node.span.file)
    }

    /// Whether a Service leads to a workload of its own system.
    fn serves_workload(&self, service: &ServiceWithSelector<'_>, workload: &ManifestWorkload<'_>) -> bool {
        service.selects_workload(workload) && !self.are_apart(service.object, workload.object)
    }

    fn route_reaches(&self, route: &RouteToService<'_>, workload: &ManifestWorkload<'_>) -> bool {
        let apart = |object: Object<'_>| self.are_apart(route.object, object);
        let named = self.services.get(&route.service).into_iter().flatten();
        let mut named = named.filter(|service| !apart(service.object)).peekable();
        if named.peek().is_some() {
            return named.any(|service| self.serves_workload(service, workload));
        }
        route.service == (workload.object.namespace(), workload.object.name()) && !apart(workload.object)
    }

    /// Lists single-backend routes and LoadBalancer Services, each with the workloads that it may reach.
    pub(crate) fn entry_points<'w>(
        &self,
        workloads: &'w [ManifestWorkload<'a>],
    ) -> Vec<(Place, String, Vec<&'w ManifestWorkload<'a>>)> {
        let mut behind = BTreeMap::<(&str, &str), Vec<&'w ManifestWorkload<'a>>>::new();
        for workload in workloads {
            let mut names = self.candidate_services(workload);
            names.insert(workload.object.name());
            for name in names {
                behind
                    .entry((workload.object.namespace(), name))
                    .or_default()
                    .push(workload);
            }
        }
        let candidates = |service: (&'a str, &'a str)| behind.get(&service).into_iter().flatten().copied();
        let mut ways = Vec::new();
        for route in self.routes.iter().filter(|route| route.is_sole_backend) {
            let reached: Vec<_> = candidates(route.service)
                .filter(|workload| self.route_reaches(route, workload))
                .collect();
            ways.push((route.place.clone(), route.description(), reached));
        }
        for service in self
            .services
            .values()
            .flatten()
            .filter(|service| service.service_type() == Some("LoadBalancer"))
        {
            let name = (service.object.namespace(), service.object.name());
            let reached: Vec<_> = candidates(name)
                .filter(|workload| self.serves_workload(service, workload))
                .collect();
            ways.push((
                service.object.place(),
                describe_external_service(service.object),
                reached,
            ));
        }
        ways
    }
}

/// The names of Services by a label that each selects by: the one that fewest of them share, so that a label of a whole
/// system does not lead to all of its Services.
fn by_rarest_label<'a>(
    services: &BTreeMap<(&'a str, &'a str), Vec<ServiceWithSelector<'a>>>,
) -> BTreeMap<NamespacedLabel<'a>, BTreeSet<&'a str>> {
    let all = || {
        services
            .iter()
            .flat_map(|(place, services)| services.iter().map(move |service| (place, service)))
    };
    let labels = |service: &ServiceWithSelector<'a>| service.selector.into_iter().flat_map(Selector::match_labels);
    let mut counts = BTreeMap::<NamespacedLabel<'a>, usize>::new();
    for ((namespace, _), service) in all() {
        labels(service).for_each(|(key, value)| *counts.entry((*namespace, key, value)).or_default() += 1);
    }
    let mut found = BTreeMap::<NamespacedLabel<'a>, BTreeSet<&'a str>>::new();
    for ((namespace, name), service) in all() {
        let matching = labels(service).map(|(key, value)| (*namespace, key, value));
        if let Some(rarest) = matching.min_by_key(|label| counts.get(label)) {
            found.entry(rarest).or_default().insert(*name);
        }
    }
    found
}

fn describe_external_service(service: Object<'_>) -> String {
    format!("Service `{}` receives external traffic", object_label(service))
}

impl RouteToService<'_> {
    pub(crate) fn description(&self) -> String {
        format!("{} `{}` routes to it", self.object.kind(), object_label(self.object))
    }
}

impl ServiceWithSelector<'_> {
    fn service_type(&self) -> Option<&str> {
        text_at(self.object.node, &["spec", "type"])
    }

    fn has_cluster_ip(&self) -> bool {
        text_at(self.object.node, &["spec", "clusterIP"]) != Some("None") && self.service_type() != Some("ExternalName")
    }

    /// Whether all its ports are named `metrics` or `*-metrics`.
    fn is_for_metrics(&self) -> bool {
        let of_metrics = |port: &Node| {
            let named =
                |key: &str| text_at(port, &[key]).is_some_and(|name| name == "metrics" || name.ends_with("-metrics"));
            named("name") || named("targetPort")
        };
        let mut ports = list_at(self.object.node, &["spec", "ports"]).peekable();
        ports.peek().is_some() && ports.all(of_metrics)
    }

    /// Whether its selector picks the pods of a workload; an empty one picks none.
    fn selects_workload(&self, workload: &ManifestWorkload<'_>) -> bool {
        self.object.namespace() == workload.object.namespace()
            && self
                .selector
                .is_some_and(|selector| !selector.is_empty() && selector.matches(&workload.labels))
            && self.matches_port(workload)
    }

    /// Whether a target port matches a container port. A pod that declares no ports may listen on any.
    fn matches_port(&self, workload: &ManifestWorkload<'_>) -> bool {
        let containers = ["containers", "initContainers"]
            .into_iter()
            .flat_map(|key| list_at(workload.template, &["spec", key]));
        let listed: Vec<&Node> = containers
            .flat_map(|container| list_at(container, &["ports"]))
            .collect();
        let is = |port: &Node, wanted: &str| {
            ["containerPort", "name"]
                .iter()
                .any(|key| text_at(port, &[key]) == Some(wanted))
        };
        let mut targets = list_at(self.object.node, &["spec", "ports"])
            .filter_map(services::target_port)
            .peekable();
        listed.is_empty()
            || targets.peek().is_none()
            || targets.any(|target| listed.iter().any(|port| is(port, target)))
    }
}

fn collect_ingress_routes<'a>(object: Object<'a>, routes: &mut Vec<RouteToService<'a>>) {
    let path = [
        "metadata",
        "annotations",
        "nginx.ingress.kubernetes.io/proxy-read-timeout",
    ];
    let timeout = node_at(object.node, &path).and_then(|node| Some((whole_number(node)?, Place::Span(node.span))));
    let paths = list_at(object.node, &["spec", "rules"]).flat_map(|rule| list_at(rule, &["http", "paths"]));
    let default =
        node_at(object.node, &["spec", "defaultBackend"]).or_else(|| node_at(object.node, &["spec", "backend"]));
    for backend in paths.filter_map(|path| path.get("backend")).chain(default) {
        let named = node_at(backend, &["service", "name"]).or_else(|| backend.get("serviceName"));
        let Some((node, name)) = named.and_then(|node| Some((node, &*node.scalar()?.text))) else {
            continue;
        };
        let place = Place::Span(node.span);
        let service = (object.namespace(), name);
        routes.push(RouteToService {
            object,
            place,
            is_sole_backend: true,
            timeout: timeout.clone(),
            service,
        });
    }
}

fn collect_gateway_routes<'a>(object: Object<'a>, routes: &mut Vec<RouteToService<'a>>) {
    for rule in list_at(object.node, &["spec", "rules"]) {
        let is_whole = list_at(rule, &["backendRefs"]).count() == 1;
        let timeout = timeout_secs(rule, &["timeouts", "request"]);
        for backend in list_at(rule, &["backendRefs"]) {
            let other = text_at(backend, &["kind"]).is_some_and(|kind| kind != "Service");
            let Some(node) = backend.get("name").filter(|_| !other) else {
                continue;
            };
            let Some(name) = node.scalar() else { continue };
            let namespace = text_at(backend, &["namespace"]).unwrap_or(object.namespace());
            let place = Place::Span(node.span);
            let service = (namespace, &*name.text);
            routes.push(RouteToService {
                object,
                place,
                is_sole_backend: is_whole,
                timeout: timeout.clone(),
                service,
            });
        }
    }
}

fn collect_istio_routes<'a>(object: Object<'a>, routes: &mut Vec<RouteToService<'a>>) {
    let rules = ["http", "tls", "tcp"]
        .into_iter()
        .flat_map(|key| list_at(object.node, &["spec", key]));
    for rule in rules {
        let is_whole = list_at(rule, &["route"]).count() == 1;
        let timeout = timeout_secs(rule, &["timeout"]);
        for destination in list_at(rule, &["route"]) {
            let Some(node) = node_at(destination, &["destination", "host"]) else {
                continue;
            };
            let Some(host) = node.scalar() else { continue };
            let Some(service) = parse_service_host(&host.text, object.namespace()) else {
                continue;
            };
            routes.push(RouteToService {
                object,
                place: Place::Span(node.span),
                is_sole_backend: is_whole,
                timeout: timeout.clone(),
                service,
            });
        }
    }
}

/// The namespace and name of the Service that a host of a mesh stands for: `api`, `api.shop.svc.cluster.local`.
fn parse_service_host<'a>(host: &'a str, namespace: &'a str) -> Option<(&'a str, &'a str)> {
    let inside = host.strip_suffix(".cluster.local").unwrap_or(host);
    match inside.strip_suffix(".svc") {
        Some(full) => full.split_once('.').map(|(name, namespace)| (namespace, name)),
        None => (!host.contains('.')).then_some((namespace, host)),
    }
}

/// A duration of a route in whole seconds, rounded up.
fn timeout_secs(rule: &Node, path: &[&str]) -> Option<(i64, Place)> {
    let node = node_at(rule, path)?;
    let duration = mesh::parse_duration(&node.scalar()?.text)?;
    Some((
        i64::try_from(duration.millis().div_ceil(1000)).ok()?,
        Place::Span(node.span),
    ))
}
