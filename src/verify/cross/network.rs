//! Traffic: routes come in through listeners that exist, hosts of the mesh are known, policies allow somebody.
//!
//! Backends that are not there are found by the rules, which look at hand-written objects in the same way.

use std::collections::BTreeSet;

use super::selectors::check_controller_selector;
use super::world::{FileFault, RegionObjects, format_selector, object_fault};
use crate::document::Node;
use crate::scan::objects::{Object, list_at, node_at, objects_of_kind, text_at};
use crate::scan::services::{Picked, Selector};

/// Reports policies, routes and mesh hosts whose targets do not exist.
pub(crate) fn find_dead_ends(world: &RegionObjects<'_, '_>, domain: &str) -> Vec<FileFault> {
    let mut found = Vec::new();
    objects_of_kind(world.files, "NetworkPolicy").for_each(|policy| self::check_policy(world, policy, &mut found));
    objects_of_kind(world.files, "HTTPRoute").for_each(|route| check_parent_refs(world, route, &mut found));
    let hosts = objects_of_kind(world.files, "ServiceEntry").flat_map(|entry| list_at(entry.node, &["spec", "hosts"]));
    let declared: BTreeSet<&str> = hosts.filter_map(|host| Some(&*host.scalar()?.text)).collect();
    for rule in objects_of_kind(world.files, "VirtualService") {
        let routes = ["http", "tls", "tcp"]
            .into_iter()
            .flat_map(|kind| list_at(rule.node, &["spec", kind]));
        let targets = routes.flat_map(|route| list_at(route, &["route"]));
        for host in targets.filter_map(|way| node_at(way, &["destination", "host"])) {
            self::check_mesh_host(world, domain, &declared, (rule, host), &mut found);
        }
    }
    for rule in objects_of_kind(world.files, "DestinationRule") {
        if let Some(host) = node_at(rule.node, &["spec", "host"]) {
            self::check_mesh_host(world, domain, &declared, (rule, host), &mut found);
        }
    }
    found
}

/// Checks that a policy's peers exist, and the owner of any controller-made pods that it selects.
fn check_policy(world: &RegionObjects<'_, '_>, policy: Object<'_>, found: &mut Vec<FileFault>) {
    if let Some(own) = node_at(policy.node, &["spec", "podSelector"]) {
        check_controller_selector(world, policy, own, found);
    }
    let rules = [("ingress", "from"), ("egress", "to")]
        .into_iter()
        .flat_map(|(way, peers)| list_at(policy.node, &["spec", way]).flat_map(move |rule| list_at(rule, &[peers])));
    let own = rules.filter(|peer| peer.get("namespaceSelector").is_none());
    for selector in own.filter_map(|peer| peer.get("podSelector")) {
        let wanted = Selector::Labels(selector);
        let nobody = || matches!(world.cluster.select_pods(policy.namespace(), wanted), Picked::Nobody);
        if !wanted.is_empty() && !check_controller_selector(world, policy, selector, found) && nobody() {
            found.push(object_fault(
                policy,
                selector,
                format!("allows no pod: none has the labels {}", format_selector(selector)),
            ));
        }
    }
}

/// Checks that a route's Gateways and listeners exist.
fn check_parent_refs(world: &RegionObjects<'_, '_>, route: Object<'_>, found: &mut Vec<FileFault>) {
    for parent in list_at(route.node, &["spec", "parentRefs"]) {
        let kind = text_at(parent, &["kind"]).unwrap_or("Gateway");
        let name = text_at(parent, &["name"]).unwrap_or_default();
        let namespace = text_at(parent, &["namespace"]).unwrap_or(route.namespace());
        // A Gateway that is named with its namespace may belong to somebody else.
        let Some(gateway) = world.get(kind, namespace, name) else {
            if parent.get("namespace").is_none() {
                found.push(object_fault(
                    route,
                    parent,
                    format!("there is no {kind} `{name}` to attach to"),
                ));
            }
            continue;
        };
        let Some(section) = parent.get("sectionName") else {
            continue;
        };
        let wanted = section.scalar().map(|scalar| &*scalar.text);
        if !list_at(gateway.node, &["spec", "listeners"]).any(|listener| text_at(listener, &["name"]) == wanted) {
            let shown = wanted.unwrap_or_default();
            found.push(object_fault(
                route,
                section,
                format!("{kind} `{name}` has no listener `{shown}`"),
            ));
        }
    }
}

/// Whether a host of the mesh is a Service that is there, or one that a ServiceEntry declares.
fn check_mesh_host(
    world: &RegionObjects<'_, '_>,
    domain: &str,
    declared: &BTreeSet<&str>,
    (by, at): (Object<'_>, &Node),
    found: &mut Vec<FileFault>,
) {
    let host = at.scalar().map_or("", |host| &*host.text);
    let inside = host.strip_suffix(domain).and_then(|host| host.strip_suffix(".svc."));
    let name = match inside.and_then(|host| host.rsplit_once('.')) {
        Some((name, namespace)) if namespace == by.namespace() => name,
        // Somebody else's namespace is not ours to judge.
        Some(_) => return,
        None if !host.contains(['.', '*']) => host,
        None => {
            if !host.starts_with('*') && !declared.contains(host) {
                found.push(object_fault(
                    by,
                    at,
                    format!("no ServiceEntry declares the host `{host}`"),
                ));
            }
            return;
        }
    };
    // The destinations of a VirtualService are backends like any other.
    if by.kind() == "DestinationRule" && !name.starts_with('*') && world.get("Service", by.namespace(), name).is_none()
    {
        found.push(object_fault(by, at, format!("there is no Service `{name}`")));
    }
}
