//! Dashboards in Cloud Monitoring, with the queries of the alerts.

use super::ProjectScope;
use crate::plan::google::{metrics, services_by_host};
use crate::render::hcl::{Expr, HclBlock};

/// The charts of one dashboard. More would be slow to open.
const CHARTS: usize = 40;

pub(crate) fn dashboard_resources(scope: ProjectScope<'_>) -> Vec<HclBlock> {
    let blueprint = scope.blueprint;
    let mut charts = Vec::new();
    for host in services_by_host(blueprint).into_keys() {
        let passed = metrics::uptime_selector(blueprint, host, "check_passed");
        charts.push((
            format!("{host}: share of passing checks"),
            format!("avg by (check_id) ({passed})"),
        ));
    }
    for service in blueprint.cloud_run() {
        let requests = metrics::cloud_run(blueprint, service, "request_count", "");
        let all = [
            (
                "share of failed requests",
                metrics::error_ratio(blueprint, service, "5m"),
            ),
            (
                "share of failed requests by region",
                metrics::regional_errors(blueprint, service),
            ),
            (
                "finished requests per second",
                format!("sum by (location) (rate({requests}[5m]))"),
            ),
            ("instances", metrics::instance_count(blueprint, service)),
        ];
        charts.extend(all.map(|(label, query)| (format!("{}: {label}", service.name), query)));
    }
    for store in blueprint.memorystore_instances() {
        for (label, metric) in [
            ("share of memory", "stats_memory_system_memory_usage_ratio"),
            ("clients", "clients_connected"),
        ] {
            let query = format!(
                "max by (region) ({})",
                metrics::memorystore_selector(blueprint, store, metric, None)
            );
            charts.push((format!("{}: {label}", store.name), query));
        }
    }
    let chart = |(title, query): &(String, String)| {
        let query = Expr::object([("prometheusQuery", query)]);
        let data = Expr::object([
            ("plotType", "LINE".into()),
            ("targetAxis", "Y1".into()),
            ("timeSeriesQuery", query),
        ]);
        Expr::object([
            ("title", title.into()),
            ("xyChart", Expr::object([("dataSets", Expr::list([data]))])),
        ])
    };
    let dashboard = |(at, charts): (usize, &[(String, String)])| {
        let name = if at == 0 {
            blueprint.name.clone()
        } else {
            format!("{} {}", blueprint.name, at + 1)
        };
        let grid = Expr::object([
            ("columns", "2".into()),
            ("widgets", Expr::list(charts.iter().map(chart))),
        ]);
        let json = Expr::call(
            "jsonencode",
            [Expr::object([("displayName", Expr::from(&name)), ("gridLayout", grid)])],
        );
        scope
            .resource("google_monitoring_dashboard", &name)
            .set("dashboard_json", json)
    };
    charts.chunks(CHARTS).enumerate().map(dashboard).collect()
}
