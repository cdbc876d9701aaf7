//! The dashboards of a region. They use the selectors, recorded series and thresholds of its alerts.

mod cloudnative;
pub(crate) mod panel;
mod postgres;
mod recovery;
mod redis;
mod region;
mod services;

use super::context::AlertContext;
use super::postgres::MonitoredPatroni;
use crate::blueprint::PostgresRuntime;
use panel::{Panel, PanelRow};

/// The most panels on a page. Its ConfigMap then fits the 256 KiB annotation that `kubectl apply` writes.
const MAX_PANELS: usize = 80;

/// One page in Grafana.
pub(crate) struct Dashboard<'a> {
    /// The name used in paths and Kubernetes objects.
    pub name: String,
    pub title: String,
    /// The services that `$service` stands for.
    pub services: Vec<&'a str>,
    pub rows: Vec<PanelRow>,
}

/// The dashboards of a region; none unless `monitoring.dashboards` is set.
pub(crate) fn region_dashboards<'a>(context: &AlertContext<'a>) -> Vec<Dashboard<'a>> {
    if !context.monitoring.dashboards {
        return Vec::new();
    }
    let blueprint = context.blueprint;
    let measured = services::measured_services(context);
    let mut stores = Vec::new();
    let mut objectives = Vec::new();
    objectives.extend((!measured.is_empty()).then(|| services::budget_row(context, measured.len())));
    objectives.extend(region::drill_row(context));
    let managed = || {
        vec![Panel::unmeasured(
            "Readiness",
            "hagen does not run this store. Use its manager's console.",
        )]
    };
    for spec in blueprint
        .postgres
        .iter()
        .filter(|spec| spec.role(context.region).is_some())
    {
        let title = format!("PostgreSQL {}", spec.name);
        match spec.runtime() {
            PostgresRuntime::Cnpg => {
                let cluster = super::cloudnative::MonitoredCnpg::new(*context, spec);
                stores.push(PanelRow::new(&title, cloudnative::readiness_panels(&cluster)));
                objectives.push(PanelRow::new(title, cloudnative::objective_panels(&cluster)));
            }
            PostgresRuntime::Patroni => {
                let Some(cluster) = MonitoredPatroni::new(context, spec) else {
                    continue;
                };
                stores.push(PanelRow::new(&title, postgres::readiness_panels(&cluster)));
                objectives.push(PanelRow::new(title, postgres::objective_panels(&cluster)));
            }
            PostgresRuntime::External => stores.push(PanelRow::new(title, managed())),
        }
    }
    for store in blueprint.redis.iter().filter(|store| store.in_region(context.region)) {
        let panels = if store.is_self_hosted() {
            redis::readiness_panels(context, store)
        } else {
            managed()
        };
        stores.push(PanelRow::new(format!("Redis {}", store.name), panels));
    }
    objectives.retain(|row| !row.panels.is_empty());
    let mut all = paginate_rows(context, "failover", "Readiness for failover", &[], stores);
    if !objectives.is_empty() {
        all.extend(paginate_rows(
            context,
            "objectives",
            "Objectives and budgets",
            &measured,
            objectives,
        ));
    }
    let deployed: Vec<&str> = blueprint
        .services
        .iter()
        .filter(|s| s.on_kubernetes())
        .map(|s| s.name.as_str())
        .collect();
    if !deployed.is_empty() {
        all.extend(paginate_rows(
            context,
            "services",
            "Services",
            &deployed,
            services::service_rows(context, !measured.is_empty()),
        ));
    }
    all
}

/// Divides rows into pages, each of which begins with the state of the region.
fn paginate_rows<'a>(
    context: &AlertContext<'_>,
    name: &str,
    title: &str,
    services: &[&'a str],
    rows: Vec<PanelRow>,
) -> Vec<Dashboard<'a>> {
    let head = region::overview_row(context);
    let mut pages = vec![vec![head.clone()]];
    for row in rows.into_iter().filter(|row| !row.panels.is_empty()) {
        match pages.last_mut() {
            Some(page) if page.iter().chain([&row]).map(|row| row.panels.len()).sum::<usize>() <= MAX_PANELS => {
                page.push(row);
            }
            _ => pages.push(vec![head.clone(), row]),
        }
    }
    // Series on Kubernetes name no region, so another region's Prometheus would answer with its own healthy values.
    let own_prometheus = region::watchdog_selector(context);
    for panel in pages.iter_mut().flatten().flat_map(|row| &mut row.panels) {
        panel.expr = format!("({}) and on () {own_prometheus}", panel.expr);
        // An alert that is switched off has no runbook.
        panel.alert.take_if(|alert| {
            context
                .monitoring
                .alerts
                .get(*alert)
                .is_some_and(|own| own.enabled == Some(false))
        });
    }
    let page = |(rows, number): (Vec<PanelRow>, usize)| match number {
        1 => Dashboard {
            name: name.to_owned(),
            title: title.to_owned(),
            services: services.to_vec(),
            rows,
        },
        _ => Dashboard {
            name: format!("{name}-{number}"),
            title: format!("{title} {number}"),
            services: Vec::new(),
            rows,
        },
    };
    pages.into_iter().zip(1..).map(page).collect()
}
