//! Panels about the region as a whole: its Prometheus, alerts, zones and drills.

use std::collections::BTreeSet;

use super::panel::{Goal, Panel, PanelRow, PanelUnit, add_label, fill_missing};
use crate::blueprint::names;
use crate::plan::alerts::backup::has_pushgateway;
use crate::plan::alerts::context::AlertContext;
use crate::plan::alerts::drills::overdue_after;
use crate::plan::alerts::global::WATCHDOG;
use crate::plan::alerts::kubernetes::{READY, ZONE};
use crate::plan::alerts::promql::MetricScope;

/// The hint on a panel that needs the Pushgateway.
pub(crate) const NO_GATEWAY: &str = "Set monitoring.exporters.pushgateway, so that jobs can report their results.";

/// The alerts of this system in this region.
pub(crate) fn alert_scope(context: &AlertContext<'_>) -> MetricScope {
    MetricScope::default()
        .label_eq("system", &context.blueprint.name)
        .label_eq(names::REGION_LABEL, &context.region.name)
}

/// A series that exists only while a Prometheus evaluates this region's rules.
pub(crate) fn watchdog_selector(context: &AlertContext<'_>) -> String {
    alert_scope(context).label_eq("alertname", WATCHDOG).metric("ALERTS")
}

/// Counts alerts by a label, and says "none" if there are none.
pub(crate) fn alerts_by(title: &str, alerts: &MetricScope, label: &'static str, bad_above: f64) -> Panel {
    let none = add_label("vector(0)", label, "none");
    let expr = format!(
        "topk(8, count by ({label}) ({})) or on () {none}",
        alerts.metric("ALERTS")
    );
    Panel::new(title, expr, PanelUnit::Number, Goal::AtMost(0.0, bad_above)).by_label(label)
}

/// The first row of every page.
pub(crate) fn overview_row(context: &AlertContext<'_>) -> PanelRow {
    let all = MetricScope::default()
        .label_eq("system", &context.blueprint.name)
        .label_eq("alertname", WATCHDOG)
        .metric("ALERTS");
    let firing = |title, severity, bad_above| {
        alerts_by(
            title,
            &alert_scope(context)
                .label_eq("alertstate", "firing")
                .label_eq("severity", severity),
            "alertname",
            bad_above,
        )
        .description("The eight most frequent alerts that fire now, including silenced ones.")
    };
    let mut panels = vec![
        Panel::yes_no(
            "Right data source",
            format!("count(count by (region) ({all})) == bool 1"),
        )
        .description(
            "Choose this region's own Prometheus above. NO DATA: the data source is down or lacks this region's \
             rules. No: it mixes several regions.",
        ),
        firing("Critical alerts", "critical", 0.0),
        firing("Warnings", "warning", f64::INFINITY),
    ];
    if context.uses_kubernetes() {
        let nodes = sum_by_zone(context, &format!("max by (node) ({READY})"));
        let zones = zone_names(context);
        let share = context
            .region
            .spec
            .nodes
            .map_or(1, |nodes| (nodes.count as usize / zones.len().max(1)).max(1));
        let tile = per_zone("Ready nodes per zone", &nodes, &zones, Goal::AtLeast(share as f64, 1.0)).description(
            "Orange: the zone has less than its share of nodes.count, which is normal with a node autoscaler. \
             kube-state-metrics must export the zone label of nodes.",
        );
        let alert = if context.blueprint.has_zone_labels(context.region) {
            "ZoneLost"
        } else {
            "NodeNotReady"
        };
        panels.push(tile.runbook(alert));
    }
    PanelRow::new(format!("Region {}", context.region.name), panels)
}

/// The zones of the region.
pub(crate) fn zone_names<'a>(context: &AlertContext<'a>) -> BTreeSet<&'a str> {
    context.region.spec.zones.iter().map(String::as_str).collect()
}

/// Sums values of nodes by zone.
fn sum_by_zone(context: &AlertContext<'_>, expr: &str) -> String {
    if let [site] = context.region.spec.zones.as_slice()
        && !context.blueprint.has_zone_labels(context.region)
    {
        return add_label(&format!("sum({expr})"), "zone", site);
    }
    let zone = format!("label_replace(kube_node_labels{{{ZONE}!=\"\"}}, \"zone\", \"$1\", \"{ZONE}\", \"(.+)\")");
    format!("sum by (zone) ({expr} * on (node) group_right () max by (node, zone) ({zone}))")
}

/// A zone without series counts 0, unless no zone has any.
fn per_zone(title: &str, sums: &str, zones: &BTreeSet<&str>, goal: Goal) -> Panel {
    let expr = format!("({}) and on () {sums}", fill_missing(sums, "zone", zones.iter(), "0"));
    Panel::new(title, expr, PanelUnit::Number, goal).by_label("zone")
}

/// Shows the zones of a store's `declared` servers. `up` is 1 for each reachable one.
pub(crate) fn placement_panels(
    context: &AlertContext<'_>,
    up: &str,
    in_pods: bool,
    zones: &BTreeSet<&str>,
    declared: usize,
) -> [Panel; 2] {
    let sums = if in_pods {
        let pods = context.namespace_scope().metric("kube_pod_info");
        sum_by_zone(
            context,
            &format!("sum by (node) (max by (pod) ({up}) * on (pod) group_right () max by (pod, node) ({pods}))"),
        )
    } else {
        format!("sum by (zone) ({up})")
    };
    // With fewer servers than zones, an empty zone is no fault.
    let goal = if declared < zones.len() {
        Goal::None
    } else {
        Goal::AtLeast(1.0, 1.0)
    };
    let spread = declared.min(zones.len());
    [
        Panel::count("Zones in use", format!("sum({sums} > bool 0)"), spread, spread.min(2))
            .description("The zones in which a server answers."),
        per_zone("Copies per zone", &sums, zones, goal).description("A server whose exporter is down does not count."),
    ]
}

/// The time since each drill last succeeded. As with the alerts, only the primary region has them.
pub(crate) fn drill_row(context: &AlertContext<'_>) -> Option<PanelRow> {
    let tiles = context.blueprint.spec.operations.drills.iter().map(|(name, interval)| {
        if !has_pushgateway(context) {
            return Panel::unmeasured(name.as_str(), NO_GATEWAY);
        }
        let last = context
            .namespace_scope()
            .label_eq("drill", name.as_str())
            .metric(names::METRIC_DRILL);
        Panel::time(
            name.as_str(),
            format!("time() - max({last})"),
            overdue_after(context, interval),
        )
        .description("The time since this drill last succeeded.")
        .runbook("DrillOverdue")
    });
    context
        .region
        .is_primary()
        .then(|| PanelRow::new("Last good drills", tiles.collect()))
}
