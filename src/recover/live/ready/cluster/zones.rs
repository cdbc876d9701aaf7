//! Whether each zone of the region has a usable node, and each workload has the nodes that it requires.

use std::collections::BTreeSet;

use serde_json::Value;

use super::super::placement::{has_condition, may_run_on, node_label};
use super::super::result::{ReadyResult, ReadyState, ReadyTopic};
use super::check::{ClusterCheck, access_advice, name_list};
use super::workloads::{ExpectedPods, RequiredSeparation};
use crate::kubernetes::node_selection::{HOSTNAME, NodeSelection, ZONE};
use crate::kubernetes::scheduling::RuleKind;
use crate::kubernetes::tree::ObjectTree;

const TOPIC: ReadyTopic = ReadyTopic::Zone;
const SUBJECT: &str = "nodes";

pub(super) fn check_nodes(check: &ClusterCheck<'_>, workloads: &[ExpectedPods]) -> Vec<ReadyResult> {
    if workloads.is_empty() {
        return Vec::new();
    }
    let nodes = match check.api.list("v1", "Node", None) {
        Ok(nodes) => nodes,
        Err(why) => return vec![TOPIC.unknown(SUBJECT, why, access_advice("list nodes"))],
    };

    let mut faults = Vec::from_iter(check_zone_names(check, &nodes));
    faults.extend(
        check
            .zones()
            .iter()
            .filter_map(|zone| check_zone(check, zone, &nodes, workloads)),
    );
    // A missing zone would be reported again for each workload.
    if faults.is_empty() {
        faults.extend(
            workloads
                .iter()
                .filter_map(|workload| check_workload(workload, workloads, &nodes)),
        );
    }
    if faults.is_empty() {
        let seen = match check.zones() {
            [] => "usable by every workload".to_owned(),
            zones => format!("usable in {}", zones.join(", ")),
        };
        return vec![TOPIC.pass(SUBJECT, seen)];
    }

    if may_get_nodes(check, &nodes) {
        for fault in &mut faults {
            fault.state = ReadyState::Unknown;
            let fix = fault.fix.get_or_insert_default();
            fix.push_str("\nif an autoscaler will add these nodes, pass --accept-unknown zone");
        }
    }
    faults
}

/// Whether `nodes.count` leaves room for an autoscaler. New nodes would not help if the zones have other names.
fn may_get_nodes(check: &ClusterCheck<'_>, nodes: &[Value]) -> bool {
    let most = check.plan.region.spec.nodes.as_ref().map_or(0, |nodes| nodes.count);
    let shares_zone = check.zones().iter().any(|zone| zones_of(nodes).contains(zone.as_str()));
    most as usize > nodes.len() && (shares_zone || nodes.is_empty() || check.zones().is_empty())
}

fn zones_of(nodes: &[Value]) -> BTreeSet<&str> {
    nodes.iter().filter_map(|node| node_label(node, ZONE)).collect()
}

fn check_zone_names(check: &ClusterCheck<'_>, nodes: &[Value]) -> Option<ReadyResult> {
    if nodes.is_empty() {
        return Some(TOPIC.problem(SUBJECT, "the cluster has none", "add nodes"));
    }
    let region = &check.plan.region.name;
    let present = zones_of(nodes);
    let wanted = check.zones().iter().map(String::as_str);
    let missing: Vec<&str> = wanted.filter(|zone| !present.contains(zone)).collect();
    if missing.is_empty() {
        return None;
    }

    if present.is_empty() {
        let fix = format!(
            "label each node: {} label node NODE {ZONE}=ZONE\n\
             or, for a cluster without zones, remove regions.{region}.zones and set regions.{region}.singleSite: true",
            check.kubectl()
        );
        return Some(TOPIC.problem(SUBJECT, format!("none has the label {ZONE}"), fix));
    }
    let present = name_list(present);
    let seen = format!("none in {}; the cluster has {present}", name_list(missing));
    let fix = format!("set regions.{region}.zones: [{present}] and render again, or add nodes");
    Some(TOPIC.problem(SUBJECT, seen, fix))
}

/// Reports a zone that has nodes, none of which can run any of the pods.
fn check_zone(
    check: &ClusterCheck<'_>,
    zone: &str,
    nodes: &[Value],
    workloads: &[ExpectedPods],
) -> Option<ReadyResult> {
    let in_zone = Vec::from_iter(nodes.iter().filter(|node| node_label(node, ZONE) == Some(zone)));
    let is_usable = |node: &&Value| workloads.iter().any(|workload| may_run_on(&workload.pod, node));
    if in_zone.iter().any(is_usable) {
        return None;
    }

    let node = in_zone.first()?;
    let name = node.text("metadata.name");
    let kubectl = check.kubectl();
    let taints = node.at("spec.taints").items().iter();
    let taints = taints.filter(|taint| taint["effect"] != "PreferNoSchedule");
    let (cause, fix) = if !has_condition(node, "Ready") {
        (
            "is not ready".to_owned(),
            format!("find the cause: {kubectl} describe node {name}"),
        )
    } else if node["spec"]["unschedulable"] == true {
        (
            "is cordoned".to_owned(),
            format!("when its maintenance is over: {kubectl} uncordon {name}"),
        )
    } else {
        let taints = name_list(taints.map(|taint| taint.text("key")));
        (
            format!("suits no pod's node selector and tolerations (taints: {taints})"),
            "add a node there, or change nodeSelector and tolerations in the blueprint".to_owned(),
        )
    };
    Some(TOPIC.problem(zone, format!("no usable node; {name} {cause}"), fix))
}

fn check_workload(workload: &ExpectedPods, all: &[ExpectedPods], nodes: &[Value]) -> Option<ReadyResult> {
    if !nodes.iter().any(|node| may_run_on(&workload.pod, node)) {
        let selection = NodeSelection::from_pod(workload.pod.as_object()?);
        let labels: BTreeSet<&str> = selection.conditions().map(|condition| condition.key).collect();
        let seen = format!(
            "no ready, schedulable node suits its node selector and tolerations (selected labels: {})",
            name_list(labels)
        );
        let fix = "add such a node, or change its nodeSelector, affinity or tolerations in the blueprint";
        return Some(TOPIC.problem(&workload.name, seen, fix));
    }

    let mut separations = workload.separations.iter();
    separations.find_map(|rule| match rule.kind {
        RuleKind::Affinity => None,
        RuleKind::AntiAffinity => {
            let rivals = rivals(workload, rule, all);
            let needed = rivals.iter().map(|rival| rival.replicas).sum();
            check_domains(&workload.name, &rule.key, needed, &rivals, nodes)
        }
        RuleKind::Spread {
            max_skew, min_domains, ..
        } => {
            // Below `minDomains`, a domain takes only `maxSkew` pods. So 2 pods with `minDomains: 3` and `maxSkew: 1`
            // need 2 domains.
            let needed = workload.replicas.div_ceil(max_skew.into()).min(min_domains.into());
            check_domains(&workload.name, &rule.key, needed, &[workload], nodes)
        }
    })
}

/// Pods that all have an anti-affinity term and match it exclude each other, even across StatefulSets.
fn rivals<'a>(workload: &'a ExpectedPods, rule: &RequiredSeparation, all: &'a [ExpectedPods]) -> Vec<&'a ExpectedPods> {
    if rule.written.is_null() {
        return vec![workload];
    }
    let has_term = |other: &&ExpectedPods| {
        let mut separations = other.separations.iter();
        separations.any(|own| own.kind == rule.kind && own.written == rule.written)
    };
    all.iter().filter(has_term).collect()
}

/// Whether the nodes that the pods may use have `needed` different values of the label `key`.
fn check_domains(name: &str, key: &str, needed: u64, pods: &[&ExpectedPods], nodes: &[Value]) -> Option<ReadyResult> {
    let usable = nodes
        .iter()
        .filter(|node| pods.iter().any(|it| may_run_on(&it.pod, node)));
    let domains: BTreeSet<&str> = usable.filter_map(|node| node_label(node, key)).collect();
    if domains.len() as u64 >= needed {
        return None;
    }
    let unit = match key {
        HOSTNAME => "nodes".to_owned(),
        ZONE => "zones".to_owned(),
        _ => format!("values of the node label {key}"),
    };
    let seen = format!("needs {needed} different {unit}; usable: {}", name_list(domains));
    let fix = "add nodes that suit its node selector and tolerations, or give it fewer replicas in the blueprint";
    Some(TOPIC.problem(name, seen, fix))
}
