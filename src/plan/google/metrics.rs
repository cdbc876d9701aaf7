//! Google's metrics under their names in PromQL, for alerts and dashboards (F-MS-153).

use super::project_id;
use crate::blueprint::{Blueprint, Redis, Service, google};

fn format_selector(blueprint: &Blueprint, metric: &str, resource: &str, labels: &str) -> String {
    let project = project_id(blueprint).unwrap_or_default();
    format!("{metric}{{monitored_resource=\"{resource}\",project_id=\"{project}\",{labels}}}")
}

/// A metric of a service. `more` is empty, or labels with a leading comma.
pub(crate) fn cloud_run(blueprint: &Blueprint, service: &Service, metric: &str, more: &str) -> String {
    let labels = format!(
        "service_name=\"{}\"{more}",
        google::service_name(&blueprint.spec, &service.name)
    );
    format_selector(
        blueprint,
        &format!("run_googleapis_com:{metric}"),
        "cloud_run_revision",
        &labels,
    )
}

/// A metric of a store in one region, or in all. Its label holds the instance's whole path.
pub(crate) fn memorystore_selector(blueprint: &Blueprint, store: &Redis, metric: &str, region: Option<&str>) -> String {
    let id = google::store_id(&blueprint.spec, &store.name, &store.spec);
    let region = region.map(|name| format!(",region=\"{name}\"")).unwrap_or_default();
    format_selector(
        blueprint,
        &format!("redis_googleapis_com:{metric}"),
        "redis_instance",
        &format!("instance_id=~\"(.*/)?{id}\"{region}"),
    )
}

/// 1 while a bucket in several regions meets its replication target, and otherwise 0 (F-MS-155).
pub(crate) fn meets_rpo(blueprint: &Blueprint, bucket: &str) -> String {
    let labels = format!("bucket_name=\"{bucket}\"");
    format_selector(
        blueprint,
        "storage_googleapis_com:replication_meeting_rpo",
        "gcs_bucket",
        &labels,
    )
}

/// A metric of the uptime checks of a host.
pub(crate) fn uptime_selector(blueprint: &Blueprint, host: &str, metric: &str) -> String {
    format_selector(
        blueprint,
        &format!("monitoring_googleapis_com:uptime_check_{metric}"),
        "uptime_url",
        &format!("host=\"{host}\""),
    )
}

/// The share of a service's requests that fail. The load balancer also counts those that reach no region.
pub(crate) fn error_ratio(blueprint: &Blueprint, service: &Service, window: &str) -> String {
    let [failed, all] = if blueprint.spec.balances_globally(&service.spec) {
        let backend = format!(
            "backend_target_name=\"{}\"",
            google::service_name(&blueprint.spec, &service.name)
        );
        [format!("{backend},response_code_class=\"500\""), backend].map(|labels| {
            format_selector(
                blueprint,
                "loadbalancing_googleapis_com:https_request_count",
                "https_lb_rule",
                &labels,
            )
        })
    } else {
        request_selectors(blueprint, service)
    };
    format!("sum(rate({failed}[{window}])) / sum(rate({all}[{window}]))")
}

/// The same for each region, as Cloud Run counts it.
pub(crate) fn regional_errors(blueprint: &Blueprint, service: &Service) -> String {
    let [failed, all] = request_selectors(blueprint, service);
    format!("sum by (location) (rate({failed}[5m])) / sum by (location) (rate({all}[5m]))")
}

/// The instances of a service in each region.
pub(crate) fn instance_count(blueprint: &Blueprint, service: &Service) -> String {
    format!(
        "sum by (location) ({})",
        cloud_run(blueprint, service, "container_instance_count", "")
    )
}

fn request_selectors(blueprint: &Blueprint, service: &Service) -> [String; 2] {
    [",response_code_class=\"5xx\"", ""].map(|class| cloud_run(blueprint, service, "request_count", class))
}
