//! The scrape configuration of a region's Prometheus (`flavour: files`), and of the one that reads those of all
//! regions.

use serde::Serialize;
use serde_json::{Value, json};

use super::{discovery, scrape};
use crate::blueprint::raw::Monitoring;
use crate::blueprint::{Blueprint, names};
use crate::plan::alerts::cloudnative::IN_RECOVERY;
use crate::plan::alerts::context::AlertContext;
use crate::plan::alerts::global::{FEDERATED_ALERTS, federated_regions, watched_stopped_regions};

/// A scrape configuration, for the template.
#[derive(Serialize)]
pub(crate) struct PrometheusConfigFile {
    title: String,
    interval: String,
    external_labels: Value,
    rule_files: Vec<String>,
    alertmanagers: Vec<String>,
    jobs: Vec<ScrapeEntry>,
}

#[derive(Serialize)]
struct ScrapeEntry {
    comment: &'static str,
    job: Value,
}

/// The configuration of a region.
pub(crate) fn region_config(context: &AlertContext<'_>) -> PrometheusConfigFile {
    let own = json!({names::REGION_LABEL: context.region.name});
    let mut jobs = vec![ScrapeEntry {
        comment: "Prometheus itself, for the alerts about rules and notifications.",
        job: json!({"job_name": "prometheus", "static_configs": [{"targets": ["localhost:9090"], "labels": own}]}),
    }];
    jobs.extend(alertmanager_job(context.monitoring, &own));
    jobs.extend(scrape::static_jobs(context).iter().map(|job| ScrapeEntry {
        comment: job.comment,
        job: scrape::config_entry(job),
    }));
    jobs.extend(discovery::scrape_jobs(context).into_iter().map(|found| ScrapeEntry {
        comment: found.comment,
        job: found.job,
    }));
    let rule_files = vec!["*.rules.yaml".to_owned()];
    build_config(
        context.blueprint,
        context.monitoring,
        Some(&context.region.name),
        rule_files,
        jobs,
    )
}

/// The configuration of the Prometheus that reads those of the regions; `None` when none of them can be read.
pub(crate) fn global_config(blueprint: &Blueprint, monitoring: &Monitoring) -> Option<PrometheusConfigFile> {
    let regions = federated_regions(blueprint, monitoring);
    if regions.is_empty() {
        return None;
    }
    let of_region = |(region, address): &(&crate::blueprint::Region, String)| {
        json!({
            "targets": [address],
            "labels": {names::REGION_LABEL: region.name}
        })
    };
    let targets: Vec<Value> = regions.iter().map(of_region).collect();
    let metrics_matcher = concat!(
        r#"{__name__=~"up|patroni_primary|patroni_standby_leader|patroni_xlog_location|hagen_drill_.+|"#,
        r#"probe_success|service:.+",job!="federate"}"#
    );
    let metrics_matcher = match blueprint.cnpg_clusters().next() {
        Some(_) => metrics_matcher.replacen("up|", &format!("up|{IN_RECOVERY}|"), 1),
        None => metrics_matcher.to_owned(),
    };
    // `ALERTS` belongs to no job. It shows whether a region's watchdog fires and whether its notifications work.
    let alerts_matcher = format!(r#"ALERTS{{alertname=~"{}"}}"#, FEDERATED_ALERTS.join("|"));
    let jobs = vec![
        ScrapeEntry {
            comment: "Prometheus itself.",
            job: json!({"job_name": "prometheus", "static_configs": [{"targets": ["localhost:9090"]}]}),
        },
        ScrapeEntry {
            comment: "Each regional Prometheus, for the metrics that the global rules and `hagen recover` use. This \
                      job adds the region label. honor_timestamps is off because /federate sends timestamps, and such \
                      series get no staleness marker: a dead member would count as primary for five more minutes.",
            job: json!({
                "job_name": "federate",
                "honor_labels": true,
                "honor_timestamps": false,
                "metrics_path": "/federate",
                "params": {"match[]": [metrics_matcher, alerts_matcher]},
                "static_configs": targets,
            }),
        },
    ];
    let jobs = jobs
        .into_iter()
        .chain(stopped_regions_job(blueprint))
        .chain(alertmanager_job(monitoring, &json!({})))
        .collect();
    Some(build_config(
        blueprint,
        monitoring,
        None,
        vec!["global.rules.yaml".to_owned()],
        jobs,
    ))
}

fn stopped_regions_job(blueprint: &Blueprint) -> Option<ScrapeEntry> {
    let target = |(name, address)| json!({"targets": [address], "labels": {names::REGION_LABEL: name}});
    let targets: Vec<Value> = watched_stopped_regions(blueprint).map(target).collect();
    (!targets.is_empty()).then(|| ScrapeEntry {
        comment: "The regions that are given up, only to see an old primary that starts again. Their silence fires no \
                  alert.",
        job: json!({
            "job_name": "federate-lost",
            "honor_labels": true,
            "honor_timestamps": false,
            "metrics_path": "/federate",
            "params": {"match[]": [format!(r#"{{__name__=~"patroni_primary|{IN_RECOVERY}"}}"#)]},
            "static_configs": targets,
        }),
    })
}

/// The job that reads Alertmanager, where it is known.
fn alertmanager_job(monitoring: &Monitoring, labels: &Value) -> Option<ScrapeEntry> {
    let targets = &monitoring.exporters.alertmanagers;
    if targets.is_empty() {
        return None;
    }
    let job = json!({"job_name": "alertmanager", "static_configs": [{"targets": targets, "labels": labels}]});
    Some(ScrapeEntry {
        comment: "Alertmanager, for the alert about failing receivers.",
        job,
    })
}

fn build_config(
    blueprint: &Blueprint,
    monitoring: &Monitoring,
    region: Option<&str>,
    rule_files: Vec<String>,
    jobs: Vec<ScrapeEntry>,
) -> PrometheusConfigFile {
    let (title, external_labels) = match region {
        Some(region) => (
            format!(
                "Prometheus of {region}. It monitors only this region, so an outage of another region fires no alert \
                 here."
            ),
            json!({"system": blueprint.name, "prometheus": region}),
        ),
        None => (
            "The global Prometheus, which scrapes the regional ones. Run it outside all regions, so that it survives \
             the loss of any (R-AL-13)."
                .to_owned(),
            json!({"system": blueprint.name, "prometheus": "global"}),
        ),
    };
    PrometheusConfigFile {
        title,
        interval: monitoring.interval.go(),
        external_labels,
        rule_files,
        alertmanagers: monitoring.exporters.alertmanagers.clone(),
        jobs,
    }
}
