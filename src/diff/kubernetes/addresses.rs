//! Rates changes to the ways by which clients reach pods: Services, routes and NetworkPolicies.

use std::collections::BTreeSet;

use serde_json::Value;

use super::subject::ChangedField;
use super::workloads::immutable;
use crate::blueprint::names::COMPONENT;
use crate::diff::content::dns::further_host;
use crate::diff::{Risk, RiskRating};
use crate::kubernetes::external_dns;
use crate::kubernetes::tree::array_or_empty;

/// Whether a load balancer, an ingress controller or external-dns obeys an annotation.
pub(super) fn configures_balancer(annotation: &str) -> bool {
    const PREFIXES: [&str; 8] = [
        "alb.ingress.kubernetes.io/",
        "cloud.google.com/load-balancer-type",
        "haproxy.org/",
        "kubernetes.io/ingress.",
        "networking.gke.io/internal-load-balancer",
        "networking.gke.io/load-balancer",
        "nginx.ingress.kubernetes.io/",
        "service.beta.kubernetes.io/",
    ];
    PREFIXES.iter().any(|prefix| annotation.starts_with(prefix)) || external_dns::setting(annotation).is_some()
}

/// Whether a new annotation of external-dns has the value that the object already had under the other prefix.
pub(super) fn repeats_dns_annotation(field: &ChangedField<'_>, annotation: &str) -> bool {
    let Some(setting) = external_dns::setting(annotation) else {
        return false;
    };
    let former = &field.old["metadata"]["annotations"];
    field.is_added()
        && external_dns::annotations(setting)
            .iter()
            .any(|key| former[key] == *field.after)
}

/// Rates an annotation that keeps the load balancer. `balancers` rates those that do not.
pub(super) fn rate_balancer_annotation(annotation: &str) -> Option<RiskRating> {
    let ends_with = |endings: &[&str]| endings.iter().any(|ending| annotation.ends_with(ending));
    if ends_with(&["/hostname", "/target"]) {
        Some(RiskRating::new(Risk::DnsVisible, "external-dns changes its records"))
    } else if ends_with(&["/ttl", "target-group-attributes", "-timeout", "-body-size"])
        || ends_with(&["/limit-rps", "/limit-rpm", "/limit-connections"])
        || ends_with(&["/group.order", "/success-codes", "/tags", "-resource-tags"])
        || ends_with(&["healthy-threshold-count", "healthy-threshold", "healthcheck-interval"])
        || annotation.starts_with("alb.ingress.kubernetes.io/healthcheck-")
    {
        Some(RiskRating::new(
            Risk::Reload,
            "the controller applies the change, and the address stays the same",
        ))
    } else {
        None
    }
}

pub(super) fn rate_service_field(field: &ChangedField<'_>) -> Option<RiskRating> {
    Some(match field.keys.strip_prefix(&["spec"])? {
        ["clusterIP" | "clusterIPs" | "ipFamilies" | "loadBalancerClass", ..] => immutable(),
        ["ports"] if field.is_added() => RiskRating::new(Risk::Reload, "the existing ports stay as they are"),
        ["type"] if field.before == "LoadBalancer" => {
            RiskRating::new(Risk::Outage, "the load balancer is deleted, and its address with it")
        }
        [
            "selector" | "ports" | "type" | "externalName" | "externalTrafficPolicy",
            ..,
        ] => RiskRating::new(
            Risk::BriefOutage,
            "connections immediately go to other endpoints, or fail",
        ),
        ["loadBalancerSourceRanges"] if field.only_adds_items() => admits_more(),
        ["trafficDistribution" | "sessionAffinity" | "sessionAffinityConfig", ..] => spreads_differently(),
        _ => return None,
    })
}

pub(super) fn spreads_differently() -> RiskRating {
    RiskRating::new(
        Risk::Reload,
        "new connections are spread differently over the same pods",
    )
}

fn admits_more() -> RiskRating {
    RiskRating::new(Risk::Reload, "every connection that worked still works")
}

/// Rates a field of a Gateway, an Ingress, a route or an object of the mesh.
pub(super) fn rate_route_field(field: &ChangedField<'_>) -> Option<RiskRating> {
    Some(match field.keys.strip_prefix(&["spec"])? {
        ["infrastructure", "annotations", name] => rate_balancer_annotation(name)?,
        ["hostnames" | "hosts"] | ["tls" | "servers", "hosts"] if field.only_adds_items() => admits_more(),
        ["rules"] if only_adds_hosts(field) => further_host(),
        ["hostnames" | "hosts"] | ["rules", "host"] | ["listeners", "hostname" | "port"] => {
            RiskRating::new(Risk::Outage, "clients that still use the old address get no answer")
        }
        ["rules"] if drops_host(field) => {
            RiskRating::new(Risk::Outage, "clients that still use a removed host name get no answer")
        }
        ["rules" | "http", "timeouts" | "timeout" | "retry" | "retries", ..]
        | [
            "trafficPolicy",
            "connectionPool" | "outlierDetection" | "loadBalancer" | "retryBudget",
            ..,
        ] => RiskRating::new(
            Risk::Reload,
            "the proxies apply the change to new requests, which go to the same backends",
        ),
        [
            "rules" | "http" | "tcp" | "tls" | "ports" | "listeners" | "parentRefs" | "defaultBackend",
            ..,
        ] => RiskRating::new(Risk::BriefOutage, "requests immediately take another route"),
        _ => return None,
    })
}

/// Whether an Ingress keeps its rules, and gains only rules for new hosts. A rule for a host that an Ingress already
/// serves can take requests from it.
fn only_adds_hosts(field: &ChangedField<'_>) -> bool {
    let ingresses = field.region.old.iter().filter(|object| object["kind"] == "Ingress");
    let served: BTreeSet<&str> = ingresses
        .chain([&field.old])
        .flat_map(|ingress| array_or_empty(&ingress["spec"]["rules"]))
        .filter_map(|rule| rule["host"].as_str())
        .collect();
    let has_new_host = |rule: &Value| rule["host"].as_str().is_some_and(|host| !served.contains(host));
    let other_rules = array_or_empty(field.after).iter().filter(|rule| !has_new_host(rule));
    other_rules.eq(array_or_empty(field.before))
}

/// Whether an Ingress no longer has a rule for one of its hosts.
fn drops_host(field: &ChangedField<'_>) -> bool {
    let [old, new] = [field.old, field.new].map(|ingress| array_or_empty(&ingress["spec"]["rules"]));
    old.iter()
        .filter_map(|rule| rule.get("host"))
        .any(|host| new.iter().all(|rule| rule["host"] != *host))
}

/// The peer and port of each path that a policy allows in a direction. Null stands for any.
fn allowed_paths<'a>(policy: &'a Value, direction: &str) -> Vec<(&'a Value, &'a Value)> {
    let or_any = |list: &'a Value| match array_or_empty(list) {
        [] => std::slice::from_ref(&Value::Null),
        items => items,
    };
    let mut paths = Vec::new();
    for rule in array_or_empty(&policy["spec"][direction]) {
        for peer in or_any(&rule[if direction == "ingress" { "from" } else { "to" }]) {
            paths.extend(or_any(&rule["ports"]).iter().map(|port| (peer, port)));
        }
    }
    paths
}

/// The peers that lose a port in a direction (`ingress` or `egress`) when the policies `new` replace `old`.
pub(super) fn lost_peers<'a>(old: &'a Value, new: &[&Value], direction: &str) -> Vec<&'a Value> {
    let path_key = |peer: &Value, port: &Value| {
        let mut peer = peer.clone();
        peer.sort_all_objects();
        let protocol = if port.is_null() {
            ""
        } else {
            port["protocol"].as_str().unwrap_or("TCP")
        };
        format!("{peer} {protocol} {} {}", port["port"], port["endPort"])
    };
    let paths = new.iter().flat_map(|policy| allowed_paths(policy, direction));
    let kept: BTreeSet<String> = paths.map(|(peer, port)| path_key(peer, port)).collect();
    let is_kept = |peer: &Value, port: &Value| {
        let any = &Value::Null;
        [(peer, port), (any, port), (peer, any), (any, any)]
            .iter()
            .any(|(to, at)| kept.contains(&path_key(to, at)))
    };
    allowed_paths(old, direction)
        .into_iter()
        .filter(|(peer, port)| !is_kept(peer, port))
        .map(|(peer, _)| peer)
        .collect()
}

pub(super) fn closed_path_rating() -> RiskRating {
    RiskRating::unrated("the change closes a network path, and hagen cannot tell who still uses it")
}

pub(super) fn rate_policy_field(field: &ChangedField<'_>) -> Option<RiskRating> {
    let ["spec", direction @ ("ingress" | "egress"), ..] = field.keys else {
        return None;
    };
    let lost = lost_peers(field.old, &[field.new], direction);
    // The paths of a service follow its `needs`, so its new pods do not use a path that closes.
    let is_service = |caller: &Value| caller["podSelector"]["matchLabels"][COMPONENT] == "service";
    let only_services = match *direction {
        "egress" => is_service(&field.old["spec"]),
        _ => lost.iter().all(|peer| is_service(peer)),
    };
    Some(if lost.is_empty() {
        admits_more()
    } else if only_services {
        RiskRating::new(
            Risk::BriefOutage,
            "a service loses a network path at once, while its old pods may still use that path",
        )
    } else {
        closed_path_rating()
    })
}
