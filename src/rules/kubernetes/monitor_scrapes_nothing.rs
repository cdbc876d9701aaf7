//! A ServiceMonitor or PodMonitor gives Prometheus no scrape target.
//!
//! # What it finds
//! No Prometheus in the files selects the monitor. Or no Service or pod that it selects has a port of the name that it
//! scrapes. Or it selects nothing, although a Service or workload has its name. Other monitors may be for the Services
//! of a chart or an operator.
//!
//! # Why it matters
//! Without a target there is no `up` series and no other metric, so no alert about the service can fire.
//!
//! # Example
//! ```yaml
//! kind: ServiceMonitor
//! spec: {endpoints: [{port: metrics}]}   # the Service calls its port `http`
//! ```
//!
//! # Fix
//! Use the labels of the Service, not those of its pods, and the name of its port.
//!
//! # Source
//! Prometheus operator, troubleshooting.

use std::collections::BTreeMap;

use crate::document::Node;
use crate::rules::prelude::*;
use crate::scan::monitors::OperatorSelection;
use crate::scan::objects::{
    Object, all_objects, list_at, may_share_namespace, node_at, objects_of_kind, string_map, text_at,
};
use crate::scan::placeholders::has_template_marker;
use crate::scan::selector::{ByLabel, Selector};

pub(crate) static RULE: Rule = Rule {
    id: "K8116",
    name: "monitor-scrapes-nothing",
    group: Group::Kubernetes,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_idle_monitors),
};

const REASON: &str = "without a scrape target there are no metrics, so no alert about the workload can fire";

/// A Service, or the pods of a workload.
struct MonitorTarget<'a> {
    object: Object<'a>,
    labels: BTreeMap<&'a str, &'a str>,
    ports: Vec<&'a str>,
}

fn find_idle_monitors(view: &View<'_>, findings: &mut Vec<Diagnostic>) {
    // `verify` has followed the references of rendered objects.
    if !view.is_hand_written() {
        return;
    }
    let selection = OperatorSelection::new(view, view.places());
    for (kind, prefix) in [("ServiceMonitor", "serviceMonitor"), ("PodMonitor", "podMonitor")] {
        let targets: Vec<_> = all_objects(view)
            .filter_map(|object| read_target(&selection, kind, object))
            .collect();
        let mut by_label = ByLabel::default();
        let mut by_name = BTreeMap::new();
        for (at, target) in targets.iter().enumerate() {
            by_label.add(at, &target.labels);
            by_name.entry(target.object.name()).or_insert(target.object);
        }
        for monitor in objects_of_kind(view, kind).filter(|monitor| !selection.is_patch(*monitor)) {
            let subject = format!("{kind} `{}`", monitor.name().escape_debug());
            let mut report = |found: Diagnostic, doubt: Option<&str>| {
                let mut found = found.because(REASON);
                doubt.into_iter().for_each(|doubt| view.mark_doubted(&mut found, doubt));
                findings.push(found);
            };
            if let Some(miss) = selection.find_miss(monitor, prefix) {
                let found = RULE.finding(miss.place, format!("no Prometheus selects {subject}"));
                report(
                    found.also(miss.selector, "this selects the monitors").fix(miss.fix),
                    miss.doubt,
                );
            }
            let Some(written) = node_at(monitor.node, &["spec", "selector"]) else {
                continue;
            };
            let selector = Selector::Labels(written);
            let Some(candidates) = by_label.candidates(selector) else {
                continue;
            };
            let mut selected: Vec<_> = candidates.into_iter().map(|at| &targets[at]).collect();
            selected.retain(|target| selector.matches(&target.labels) && is_in_scope(monitor, target.object));
            if let Some(first) = selected.first() {
                for (port, name) in
                    scraped_ports(monitor).filter(|(_, name)| !selected.iter().any(|own| own.ports.contains(name)))
                {
                    let found = RULE
                        .finding(
                            Place::Span(port.span),
                            format!("{subject} scrapes the unknown port `{name}`"),
                        )
                        .also(first.object.place(), "has no port of this name")
                        .fix("use the `name` of one of its ports");
                    report(found, Some("a patch or an injected container may add the port"));
                }
            } else if let Some(namesake) = by_name.get(monitor.name()) {
                let found = RULE
                    .finding(Place::Span(written.span), format!("{subject} selects nothing"))
                    .also(namesake.place(), "has other labels, or is in another namespace")
                    .fix("make `selector` match its labels, and `namespaceSelector` its namespace");
                report(found, Some("a chart or an operator may create a scrape target"));
            }
        }
    }
}

fn read_target<'a>(selection: &OperatorSelection<'a>, monitor: &str, object: Object<'a>) -> Option<MonitorTarget<'a>> {
    let node = if monitor == "PodMonitor" {
        object.template()
    } else {
        (object.kind() == "Service").then_some(object.node)
    }?;
    let owners = ["containers", "initContainers"]
        .into_iter()
        .flat_map(|key| list_at(node, &["spec", key]));
    let ports = owners
        .chain(node.get("spec"))
        .flat_map(|owner| list_at(owner, &["ports"]));
    let mut labels = string_map(node_at(node, &["metadata", "labels"]));
    labels.extend(selection.added_labels(object));
    Some(MonitorTarget {
        object,
        labels,
        ports: ports.filter_map(|port| text_at(port, &["name"])).collect(),
    })
}

fn scraped_ports(monitor: Object<'_>) -> impl Iterator<Item = (&Node, &str)> {
    let endpoints = ["endpoints", "podMetricsEndpoints"]
        .into_iter()
        .flat_map(move |key| list_at(monitor.node, &["spec", key]));
    let ports = endpoints.filter_map(|endpoint| endpoint.get("port").zip(text_at(endpoint, &["port"])));
    ports.filter(|(_, name)| !has_template_marker(name))
}

fn is_in_scope(monitor: Object<'_>, target: Object<'_>) -> bool {
    let names = list_at(monitor.node, &["spec", "namespaceSelector", "matchNames"]);
    let is_named = names.map(|name| text_at(name, &[]) == Some(target.namespace())).max();
    text_at(monitor.node, &["spec", "namespaceSelector", "any"]) == Some("true")
        || node_at(target.node, &["metadata", "namespace"]).is_none()
        || is_named.unwrap_or_else(|| may_share_namespace(monitor, target))
}
