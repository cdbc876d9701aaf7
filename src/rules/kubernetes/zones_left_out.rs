//! PostgreSQL instances or pods leave a zone unused.
//!
//! # What it finds
//! A PostgreSQL cluster has at least as many hosts in a region as the region has zones, but some zone has no host.
//! Routers, services and Redis are laid out over all zones; on Kubernetes, topology spread constraints do this. PG005
//! covers etcd, and RD005 covers Redis.
//!
//! In files: a workload with several pods, the StorageClass of its volumes, or all Karpenter NodePools allow only one
//! zone. Workloads that run one image in different zones are exempt.
//!
//! # Why it matters
//! hagen uses the region's zones to compute what a zone failure removes and what remains. If two of three instances
//! share a zone, they fail together, and no standby is left to confirm commits.
//!
//! # Example
//! ```yaml
//! regions: {home: {role: primary, zones: [a, b, c]}}
//! postgres:
//!   main:
//!     hosts:
//!       pg-1: {address: 10.0.1.11, zone: a}
//!       pg-2: {address: 10.0.2.11, zone: b}
//!       pg-3: {address: 10.0.2.12, zone: b}   # nothing in c
//! ```
//!
//! # Fix
//! Place one host in each zone before you add a second to any zone.
//!
//! # Source
//! R-K8-35 (arithmetic), X-PT-1.

use std::collections::{BTreeMap, BTreeSet};

use super::bound_to_one_node::pinned_value;
use super::objects::{Object, list_at, objects_of_kind, text_at};
use super::volumes::image_name;
use super::workloads::{containers, is_zone, object_label, workloads};
use crate::document::Node;
use crate::kubernetes::node_selection::NodeLabel;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8035",
    name: "zones-left-out",
    group: Group::Kubernetes,
    level: Level::Warning,
    security: false,
    fields: &["postgres.*.hosts.*.zone", "regions.*.zones"],
    check: Check::Both(find_unused_zones, find_unused_zones_in_files),
};

fn find_unused_zones(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    for cluster in blueprint
        .postgres
        .iter()
        .filter(|cluster| cluster.uses_patroni() && !cluster.on_kubernetes())
    {
        for region in &blueprint.regions {
            let members = cluster.members(region);
            let zones = &region.spec.zones;
            let mut held: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
            for member in &members {
                held.entry(&member.zone).or_default().push(&member.name);
            }
            if members.len() < zones.len() || held.len() == zones.len() {
                continue;
            }
            let empty: Vec<&str> = zones
                .iter()
                .map(String::as_str)
                .filter(|zone| !held.contains_key(zone))
                .collect();
            // The last host of the fullest zone is the one to be moved.
            let Some((zone, names)) = held.iter().max_by_key(|(_, names)| names.len()) else {
                continue;
            };
            let Some(last) = names.last() else { continue };
            findings.push(
                RULE.finding(
                    Place::Value(path!["postgres", cluster.name, "hosts", last, "zone"]),
                    format!(
                        "PostgreSQL `{}` leaves {} without an instance",
                        cluster.name,
                        empty.join(", ")
                    ),
                )
                .label(format!("{} of {} instances are in {zone}", names.len(), members.len()))
                .also(
                    Place::Value(path!["regions", region.name, "zones"]),
                    format!("{} zones", zones.len()),
                )
                .because(format!(
                    "{} instances are in {} of {} zones: the loss of {zone} takes down {} of them at once",
                    members.len(),
                    held.len(),
                    zones.len(),
                    names.len()
                ))
                .fix(format!("move an instance to {}", empty.join(", "))),
            );
        }
    }
}

fn find_unused_zones_in_files(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    // A workload may be one of several, each for its own zone.
    let mut groups = BTreeMap::<_, Vec<_>>::new();
    for workload in workloads(files) {
        let image = containers(workload.template).next().map(image_name);
        let pin = pinned_value(workload.template, NodeLabel::Zone).map(|zone| (workload, zone));
        groups
            .entry((workload.object.namespace(), image))
            .or_default()
            .extend(pin);
    }
    for group in groups
        .values()
        .filter(|group| group.iter().all(|(_, zone)| zone.same(group[0].1)))
    {
        let several = group
            .iter()
            .filter(|(own, _)| own.max_replicas().is_some_and(|most| most.count > 1));
        findings.extend(several.map(|(own, zone)| one_zone_finding("pods", own.object, zone)));
    }
    let pools = objects_of_kind(files, "NodePool").map(|pool| {
        (
            pool,
            list_at(pool.node, &["spec", "template", "spec", "requirements"]).collect(),
        )
    });
    findings.extend(check_allowed_zones("nodes", pools));
    let claims = workloads(files)
        .iter()
        .filter(|own| own.max_replicas().is_some_and(|most| most.count > 1))
        .flat_map(|own| list_at(own.object.node, &["spec", "volumeClaimTemplates"]));
    let stores = files
        .stores()
        .iter()
        .filter_map(|own| text_at(own.object?.node, &["spec", "storage", "storageClass"]));
    let used: BTreeSet<&str> = claims
        .filter_map(|own| text_at(own, &["spec", "storageClassName"]))
        .chain(stores)
        .collect();
    for class in objects_of_kind(files, "StorageClass").filter(|class| used.contains(class.name())) {
        let terms = list_at(class.node, &["allowedTopologies"])
            .map(|term| (class, list_at(term, &["matchLabelExpressions"]).collect()));
        findings.extend(check_allowed_zones("volumes", terms));
    }
}

/// Reports alternatives, each with its requirements, that all allow the same single zone.
fn check_allowed_zones<'a>(
    things: &str,
    alternatives: impl Iterator<Item = (Object<'a>, Vec<&'a Node>)>,
) -> Option<Diagnostic> {
    let mut zones = Vec::new();
    for (object, requirements) in alternatives {
        let limit = requirements.into_iter().find(|own| {
            text_at(own, &["key"]).is_some_and(is_zone) && matches!(text_at(own, &["operator"]), None | Some("In"))
        })?;
        zones.extend(list_at(limit, &["values"]).map(|zone| (object, zone)));
    }
    let (object, first) = *zones.first()?;
    zones
        .iter()
        .all(|(_, zone)| zone.same(first))
        .then(|| one_zone_finding(things, object, first))
}

fn one_zone_finding(things: &str, object: Object<'_>, zone: &Node) -> Diagnostic {
    RULE.finding(
        Place::Span(zone.span),
        format!("all {things} of `{}` are bound to one zone", object_label(object)),
    )
    .label("the only zone")
    .because("the loss of that zone takes them all down, and no other zone may replace them")
    .fix("allow all zones of the region")
}
