//! Grafana dashboards: a JSON file for each, and on Kubernetes a ConfigMap that Grafana's sidecar loads.

use serde::Serialize;
use serde_json::{Value, json};

use super::{panels, rules};
use crate::path;
use crate::plan::alerts::batch::stable_hash;
use crate::plan::alerts::context::AlertContext;
use crate::plan::alerts::dashboards::{Dashboard, region_dashboards};
use crate::plan::platform;
use crate::render::artifact::DASHBOARD_KEY;
use crate::render::{ArtifactKind, File, Jobs};

const TEMPLATE: &str = "dashboards/dashboard.json.tera";
/// The most services whose rows open at first. Each row sends six queries.
const OPEN_ROWS: usize = 20;

/// A dashboard, for the template.
#[derive(Serialize)]
struct DashboardPage {
    uid: String,
    title: String,
    /// Shared by all dashboards of a region.
    tag: String,
    variables: Vec<Value>,
    panels: Vec<Value>,
}

/// The ConfigMaps of a region, for the template.
#[derive(Serialize)]
struct ConfigMaps {
    maps: Vec<ConfigMap>,
}

#[derive(Serialize)]
struct ConfigMap {
    metadata: Value,
    /// The sidecar writes all keys into one directory, so the key is unique among systems.
    key: String,
}

/// The dashboards of a region.
pub(crate) fn render_files(context: &AlertContext<'_>, jobs: &mut Jobs<'_>) {
    let blueprint = context.blueprint;
    let region = context.region;
    let file = |path: &str, kind, template| File {
        path: format!("{}/{path}", region.name),
        kind,
        region: Some(region),
        template,
        origins: vec![path!["monitoring", "dashboards"]],
    };
    let mut maps = Vec::new();
    let mut parts = Vec::new();
    for dashboard in region_dashboards(context) {
        let page = build_page(context, &dashboard);
        jobs.push(
            file(
                &format!("dashboards/{}.json", dashboard.name),
                ArtifactKind::Json,
                TEMPLATE,
            ),
            &page,
        );
        // No service has a dot in its name, so no service's ConfigMap has this one.
        let mut metadata =
            rules::object_metadata(blueprint, &format!("{}.dashboard-{}", blueprint.name, dashboard.name));
        if metadata["labels"]["grafana_dashboard"].is_null() {
            metadata["labels"]["grafana_dashboard"] = json!("1");
        }
        let key = format!("{}{DASHBOARD_KEY}", page.uid);
        maps.push(ConfigMap {
            metadata,
            key: key.clone(),
        });
        parts.push((key, page));
    }
    if !maps.is_empty() && platform::has_objects(blueprint, region) {
        let objects = file(
            "kubernetes/41-dashboards.yaml",
            ArtifactKind::Kubernetes,
            "dashboards/objects.yaml.tera",
        );
        jobs.push(objects, &ConfigMaps { maps });
        parts
            .into_iter()
            .for_each(|(key, page)| jobs.part(key, TEMPLATE, &page));
    }
}

fn build_page(context: &AlertContext<'_>, dashboard: &Dashboard<'_>) -> DashboardPage {
    let environment = context
        .blueprint
        .environment
        .as_ref()
        .map(|name| format!(" ({name})"))
        .unwrap_or_default();
    let place = format!("{}{environment} in {}", context.blueprint.name, context.region.name);
    // A uid has at most 40 characters, which the names could exceed.
    let tag = format!("hagen-{:08x}", stable_hash(&place));
    let source = json!({
        "name": "datasource", "label": format!("Prometheus of {}", context.region.name), "type": "datasource",
        "query": "prometheus", "refresh": 1, "current": {"text": context.region.name, "value": context.region.name},
    });
    // Grafana would read `$name` and `[[name]]` in a link as variables.
    let runbooks = context
        .monitoring
        .runbooks
        .as_str()
        .trim_end_matches('/')
        .replace('$', "%24")
        .replace("[[", "%5B%5B");
    DashboardPage {
        uid: format!("{tag}-{}", dashboard.name),
        title: format!("{}: {place}", dashboard.title),
        tag,
        variables: [source]
            .into_iter()
            .chain((!dashboard.services.is_empty()).then(|| service_variable(dashboard)))
            .collect(),
        panels: panels::lay_out_rows(&dashboard.rows, &runbooks),
    }
}

/// The names come from the blueprint. A query would omit the very service whose series have disappeared.
fn service_variable(dashboard: &Dashboard<'_>) -> Value {
    let names = &dashboard.services;
    if !dashboard.rows.iter().any(|row| row.for_each_service) {
        return json!({"name": "service", "type": "constant", "hide": 2, "query": names.join("|")});
    }
    let open = &names[..names.len().min(OPEN_ROWS)];
    json!({
        "name": "service", "label": "Services", "type": "custom", "multi": true, "includeAll": true,
        "query": names.join(","), "current": {"text": open, "value": open},
    })
}
