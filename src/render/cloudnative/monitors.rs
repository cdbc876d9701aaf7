//! How the metrics of a Cluster reach Prometheus: PodMonitors, and the queries that the operator lacks.

use serde::Serialize;
use serde_json::json;

use super::CnpgSite;
use crate::blueprint::names;
use crate::kubernetes::cloudnative_defaults::DEFAULT_QUERIES;
use crate::kubernetes::tree::ObjectTree;
use crate::plan::platform;
use crate::render::Jobs;
use crate::render::kubernetes::common::{self, ObjectLabels};

#[derive(Serialize)]
pub(super) struct CnpgMonitor {
    labels: ObjectLabels,
    interval: String,
    region: String,
    targets: Vec<MonitoredPods>,
}

/// The pods of one PodMonitor: the instances, the pool, or both.
#[derive(Serialize)]
struct MonitoredPods {
    name: String,
    /// The Cluster whose instances it selects.
    cluster: Option<String>,
    /// The Pooler, if it selects nothing else.
    pool: Option<String>,
    only_instances: bool,
    tls: bool,
}

#[derive(Serialize)]
pub(super) struct Queries {
    name: String,
    labels: ObjectLabels,
    /// Whether hagen must list the operator's default queries.
    lists_defaults: bool,
}

pub(super) fn build_monitor(site: &CnpgSite<'_>) -> Option<CnpgMonitor> {
    let blueprint = site.blueprint;
    let monitoring = blueprint
        .spec
        .prometheus()
        .filter(|_| platform::has_operator(blueprint))?;
    let targets = monitored_pods(site);
    (!targets.is_empty()).then(|| CnpgMonitor {
        labels: common::monitor_labels(blueprint, &site.labels(common::DATABASE)),
        interval: monitoring.interval.go(),
        region: site.region.name.clone(),
        targets,
    })
}

fn monitored_pods(site: &CnpgSite<'_>) -> Vec<MonitoredPods> {
    let merged = site.merged;
    let object = site.cluster.object();
    if !merged.is_existing() && !merged.has_operator_monitor() && !merged.has_metrics_tls() {
        return vec![MonitoredPods {
            name: object.clone(),
            cluster: Some(object),
            pool: None,
            only_instances: false,
            tls: false,
        }];
    }

    // The user's PodMonitor often has the Cluster's name, and the user's Poolers have its label.
    let mut targets = Vec::new();
    if !merged.has_operator_monitor() {
        targets.push(MonitoredPods {
            name: format!("{object}.metrics"),
            cluster: Some(object),
            pool: None,
            only_instances: true,
            tls: merged.has_metrics_tls(),
        });
    }
    if site.cluster.has_pool() {
        let pool = site.cluster.pool_object();
        targets.push(MonitoredPods {
            name: format!("{pool}.metrics"),
            cluster: None,
            pool: Some(pool),
            only_instances: false,
            tls: false,
        });
    }
    targets
}

pub(super) fn build_queries(site: &CnpgSite<'_>) -> Option<Queries> {
    if site.blueprint.spec.prometheus().is_none() || !site.cluster.has_standbys(site.region) {
        return None;
    }
    let mut labels = site.labels(common::DATABASE);
    labels.insert("cnpg.io/reload".to_owned(), "true".to_owned());

    let written = site.merged.block.spec.field("monitoring");
    let is_listed = written["customQueriesConfigMap"]
        .items()
        .iter()
        .any(|entry| entry["name"] == DEFAULT_QUERIES);
    Some(Queries {
        name: format!("{}.queries", site.cluster.object()),
        labels,
        lists_defaults: !is_listed && written["disableDefaultQueries"] != true,
    })
}

/// Adds the region to the operator's PodMonitor. It has no node metadata for a zone, which no alert needs.
pub(super) fn relabel_operator_monitor(site: &CnpgSite<'_>, jobs: &mut Jobs<'_>) {
    let written = site.merged.block.spec.at("monitoring.podMonitorRelabelings").items();
    let has_region = written.iter().any(|step| step["targetLabel"] == names::REGION_LABEL);
    if has_region || !site.merged.has_operator_monitor() || !platform::has_operator(site.blueprint) {
        return;
    }
    // The API server writes the default action into the list, and `diff` would show it.
    let step = json!({"action": "replace", "targetLabel": names::REGION_LABEL, "replacement": site.region.name});
    jobs.patch(
        "Cluster",
        None,
        json!({"spec": {"monitoring": {"podMonitorRelabelings": [step]}}}),
    );
}
