//! Panels about the region as a whole: its Prometheus, alerts, zones and drills.

use std::collections::BTreeSet;

use super::panel::{Goal, Panel, Row, Unit, filled, labelled};
use crate::blueprint::names;
use crate::plan::alerts::backup::pushes;
use crate::plan::alerts::context::Context;
use crate::plan::alerts::drills::overdue_after;
use crate::plan::alerts::global::WATCHDOG;
use crate::plan::alerts::kubernetes::{READY, ZONE};
use crate::plan::alerts::promql::Scope;

/// Why a job's result is not measured.
pub const NO_GATEWAY: &str = "Set monitoring.exporters.pushgateway, so that jobs can report their results.";

/// The alerts of this system in this region.
pub fn alerts(context: &Context<'_>) -> Scope {
    Scope::default().is("system", &context.blueprint.name).is(names::REGION_LABEL, &context.region.name)
}

/// A series that exists only while a Prometheus evaluates this region's rules.
pub fn watchdog(context: &Context<'_>) -> String {
    alerts(context).is("alertname", WATCHDOG).metric("ALERTS")
}

/// Counts alerts by a label, and says "none" if there are none.
pub fn alerts_by(title: &str, alerts: &Scope, label: &'static str, bad_above: f64) -> Panel {
    let none = labelled("vector(0)", label, "none");
    let expr = format!("topk(8, count by ({label}) ({})) or on () {none}", alerts.metric("ALERTS"));
    Panel::new(title, expr, Unit::Number, Goal::AtMost(0.0, bad_above)).by(label)
}

/// The first row of every page.
pub fn overview(context: &Context<'_>) -> Row {
    let all = Scope::default().is("system", &context.blueprint.name).is("alertname", WATCHDOG).metric("ALERTS");
    let firing = |title, severity, bad_above| {
        alerts_by(title, &alerts(context).is("alertstate", "firing").is("severity", severity), "alertname", bad_above)
            .says("The eight most frequent alerts that fire now, including silenced ones.")
    };
    let mut panels = vec![
        Panel::holds("Right data source", format!("count(count by (region) ({all})) == bool 1")).says(
            "Choose this region's own Prometheus above. NO DATA: the data source is down or lacks this region's rules. No: it mixes several regions.",
        ),
        firing("Critical alerts", "critical", 0.0),
        firing("Warnings", "warning", f64::INFINITY),
    ];
    if context.uses_kubernetes() {
        let nodes = of_nodes(&format!("max by (node) ({READY})"));
        let zones = zones(context);
        let share = context.region.spec.nodes.map_or(1, |nodes| (nodes.count as usize / zones.len().max(1)).max(1));
        let tile = per_zone("Ready nodes per zone", &nodes, &zones, Goal::AtLeast(share as f64, 1.0)).says(
            "Orange: the zone has less than its share of nodes.count, which is normal with a node autoscaler. kube-state-metrics must export the zone label of nodes.",
        );
        panels.push(tile.runbook("ZoneLost"));
    }
    Row::new(format!("Region {}", context.region.name), panels)
}

/// The zones of the region.
pub fn zones<'a>(context: &Context<'a>) -> BTreeSet<&'a str> {
    context.region.spec.zones.iter().map(String::as_str).collect()
}

/// Sums values of nodes by zone.
fn of_nodes(expr: &str) -> String {
    let zone = format!("label_replace(kube_node_labels{{{ZONE}!=\"\"}}, \"zone\", \"$1\", \"{ZONE}\", \"(.+)\")");
    format!("sum by (zone) ({expr} * on (node) group_right () max by (node, zone) ({zone}))")
}

/// A zone without series counts 0, unless no zone has any.
fn per_zone(title: &str, sums: &str, zones: &BTreeSet<&str>, goal: Goal) -> Panel {
    let expr = format!("({}) and on () {sums}", filled(sums, "zone", zones.iter(), "0"));
    Panel::new(title, expr, Unit::Number, goal).by("zone")
}

/// Where the `declared` servers of a store run. `up` is 1 for each one that answers.
pub fn copies(context: &Context<'_>, up: &str, in_pods: bool, zones: &BTreeSet<&str>, declared: usize) -> [Panel; 2] {
    let sums = if in_pods {
        let pods = context.namespace().metric("kube_pod_info");
        of_nodes(&format!("sum by (node) (max by (pod) ({up}) * on (pod) group_right () max by (pod, node) ({pods}))"))
    } else {
        format!("sum by (zone) ({up})")
    };
    // With fewer servers than zones, an empty zone is no fault.
    let goal = if declared < zones.len() { Goal::None } else { Goal::AtLeast(1.0, 1.0) };
    let spread = declared.min(zones.len());
    [
        Panel::count("Zones in use", format!("sum({sums} > bool 0)"), spread, spread.min(2))
            .says("The zones in which a server answers."),
        per_zone("Copies per zone", &sums, zones, goal).says("A server whose exporter is down does not count."),
    ]
}

/// The time since each drill last succeeded. As with the alerts, only the primary region has them.
pub fn drills(context: &Context<'_>) -> Option<Row> {
    let tiles = context.blueprint.spec.operations.drills.iter().map(|(name, interval)| {
        if !pushes(context) {
            return Panel::unmeasured(name.as_str(), NO_GATEWAY);
        }
        let last = context.namespace().is("drill", name.as_str()).metric(names::METRIC_DRILL);
        Panel::time(name.as_str(), format!("time() - max({last})"), overdue_after(context, interval))
            .says("The time since this drill last succeeded.")
            .runbook("DrillOverdue")
    });
    context.region.is_primary().then(|| Row::new("Last good drills", tiles.collect()))
}
