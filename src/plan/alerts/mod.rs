//! The alerts and recording rules that will exist: one file for each topic.
//!
//! A region's rules are for that region's own Prometheus, so the silence of another region fires nothing. The topic
//! `global` looks at all regions.

mod backup;
pub(crate) mod batch;
pub(crate) mod buckets;
mod certificates;
pub(crate) mod cloudnative;
mod compliance;
pub(crate) mod context;
pub(crate) mod dashboards;
mod degraded;
mod disk;
mod dns;
pub(crate) mod drills;
mod etcd;
mod exports;
pub(crate) mod fence;
pub(crate) mod global;
mod jobs;
mod kubernetes;
pub(crate) mod limits;
pub(crate) mod model;
mod monitoring;
mod postgres;
pub(crate) mod probes;
pub(crate) mod promql;
pub(crate) mod provider_metrics;
pub(crate) mod providers;
mod redis;
mod replay;
mod replication;
mod restore;
mod sentinel;
pub(crate) mod slo;
pub(crate) mod supabase;
pub(crate) mod time;

use std::collections::BTreeMap;

use crate::blueprint::raw::Monitoring;
use crate::blueprint::{Blueprint, Region, names};
use context::AlertContext;
use model::AlertRule;
use slo::RecordingRule;

/// The rules about one thing: one file, one test file.
pub(crate) struct Topic {
    /// The name used in paths, rule groups and objects.
    pub name: &'static str,
    pub title: &'static str,
    /// Recording rules.
    pub records: Vec<RecordingRule>,
    /// Alerting rules.
    pub alerts: Vec<AlertRule>,
    /// Notes on omitted alerts, with the reasons.
    pub remarks: Vec<String>,
}

/// Maps each valid name in `monitoring.alerts` to whether `above` may replace its threshold. Overrides are ignored, so
/// disabled alerts are included.
pub(crate) fn alert_names(blueprint: &Blueprint) -> BTreeMap<&'static str, bool> {
    let Some(monitoring) = blueprint.spec.prometheus() else {
        return BTreeMap::new();
    };
    let mut plain = monitoring.clone();
    plain.alerts.clear();
    let regions = blueprint.regions.iter().flat_map(|region| {
        region_topics(AlertContext {
            blueprint,
            monitoring: &plain,
            region,
        })
    });
    let topics: Vec<Topic> = regions.chain([global_topic(blueprint, &plain)]).collect();
    topics
        .iter()
        .flat_map(|topic| &topic.alerts)
        .map(|alert| (alert.name, alert.timed))
        .collect()
}

/// The names of a region's alerts on a PostgreSQL cluster and its components. A standby region also gets those on the
/// loss of the primary region.
pub(crate) fn postgres_alert_names(blueprint: &Blueprint, region: &Region, cluster: &str) -> Vec<&'static str> {
    let Some(monitoring) = blueprint.spec.prometheus() else {
        return Vec::new();
    };
    let context = AlertContext {
        blueprint,
        monitoring,
        region,
    };
    let topics = other_topics(context).chain([global_topic(blueprint, monitoring)]);
    let all: Vec<AlertRule> = topics.flat_map(|topic| topic.alerts).collect();
    let followed = blueprint
        .postgres(cluster)
        .map(|c| c.primary_region.as_str())
        .filter(|name| *name != region.name);
    let about = |alert: &AlertRule| {
        let label = |name: &str| alert.labels.get(name).map(String::as_str);
        let of_primary = label("component") == Some("region") && label(names::REGION_LABEL) == followed;
        (label(names::CLUSTER_LABEL) == Some(cluster) && label("component") != Some("redis"))
            || (followed.is_some() && of_primary)
    };
    let mut found: Vec<&'static str> = all
        .iter()
        .filter(|alert| about(alert))
        .map(|alert| alert.name)
        .collect();
    found.sort_unstable();
    found.dedup();
    found
}

/// The topics of a region, with overrides applied. Empty topics are included for their remarks. Built lazily to limit
/// peak memory.
pub(crate) fn region_topics(context: AlertContext<'_>) -> impl Iterator<Item = Topic> {
    const SERVICE_TOPICS: [TopicBuilder; 3] = [
        |context| {
            let (records, alerts, remarks) = slo::slo_rules(context);
            Topic {
                name: "slo",
                title: "Service level objectives",
                records,
                alerts,
                remarks,
            }
        },
        |context| {
            alert_topic(
                "kubernetes",
                "Zones, nodes, services and pods",
                kubernetes::kubernetes_alerts(context),
            )
        },
        |context| {
            topic_with_remarks(
                "degraded",
                "Fallbacks and degraded modes",
                degraded::degraded_alerts(context),
            )
        },
    ];
    build_topics(context, &SERVICE_TOPICS).chain(other_topics(context))
}

type TopicBuilder = fn(&AlertContext<'_>) -> Topic;

fn build_topics(context: AlertContext<'_>, topics: &'static [TopicBuilder]) -> impl Iterator<Item = Topic> {
    topics.iter().map(move |make| {
        let mut topic = make(&context);
        override_alerts(context.monitoring, &mut topic.alerts);
        topic
    })
}

/// The topics that do not grow with the number of services. Only these name a data store.
pub(super) fn other_topics(context: AlertContext<'_>) -> impl Iterator<Item = Topic> {
    const TOPICS: [TopicBuilder; 15] = [
        |context| {
            alert_topic(
                "postgres",
                "PostgreSQL: leader, standbys, connections",
                [postgres::postgres_alerts(context), cloudnative::member_alerts(context)].concat(),
            )
        },
        |context| {
            alert_topic(
                "replication",
                "PostgreSQL: replication lag and slots",
                [
                    replication::replication_alerts(context),
                    cloudnative::replication_alerts(context),
                    replay::replay_alerts(context),
                    fence::fence_alerts(context),
                ]
                .concat(),
            )
        },
        |context| {
            alert_topic(
                "etcd",
                "etcd, where Patroni keeps its leader key",
                etcd::etcd_alerts(context),
            )
        },
        |context| topic_with_remarks("redis", "Redis", redis::redis_alerts(context)),
        |context| {
            topic_with_remarks(
                "providers",
                "Stores that providers run",
                providers::provider_alerts(context),
            )
        },
        |context| {
            let (records, remarks) = compliance::compliance_records(context);
            let title = "Recovery objectives: current and allowed data loss";
            Topic {
                name: "compliance",
                title,
                records,
                alerts: Vec::new(),
                remarks,
            }
        },
        |context| topic_with_remarks("disk", "Disks of the data stores", disk::disk_alerts(context)),
        |context| {
            let (alerts, remarks) = backup::backup_alerts(context);
            let cnpg = cloudnative::backup_alerts(context);
            topic_with_remarks(
                "backup",
                "Backups, archives, restores",
                (
                    [alerts, restore::patroni_alerts(context), cnpg.0].concat(),
                    [remarks, cnpg.1].concat(),
                ),
            )
        },
        |context| alert_topic("buckets", "Replication of buckets", buckets::bucket_alerts(context)),
        |context| {
            topic_with_remarks(
                "own-backups",
                "Your own dumps and copies",
                exports::export_alerts(context),
            )
        },
        |context| topic_with_remarks("supabase", "Supabase and Vercel", supabase::supabase_alerts(context)),
        |context| {
            topic_with_remarks(
                "dns",
                "Public hosts and the regions behind them",
                dns::dns_alerts(context),
            )
        },
        |context| {
            topic_with_remarks(
                "certificates",
                "Certificates",
                certificates::certificate_alerts(context),
            )
        },
        |context| topic_with_remarks("drills", "Rehearsals", drills::drill_alerts(context)),
        |context| {
            alert_topic(
                "monitoring",
                "Monitoring itself",
                monitoring::monitoring_alerts(context),
            )
        },
    ];
    // Every region's own: one that fires elsewhere says nothing about this region's Prometheus.
    build_topics(context, &TOPICS).chain(std::iter::once_with(|| {
        alert_topic(
            "dead-man",
            "The dead-man's switch of a region",
            vec![global::watchdog_alert()],
        )
    }))
}

/// The rules of the global Prometheus; empty if there is none.
pub(crate) fn global_topic(blueprint: &Blueprint, monitoring: &Monitoring) -> Topic {
    let (mut alerts, remarks) = global::global_alerts(blueprint, monitoring);
    alerts.extend(
        blueprint
            .cnpg_clusters()
            .filter_map(|cluster| cloudnative::writer_count_alert(blueprint, monitoring, cluster)),
    );
    override_alerts(monitoring, &mut alerts);
    if !global::federated_regions(blueprint, monitoring).is_empty() {
        alerts.insert(0, global::watchdog_alert());
    }
    Topic {
        name: "global",
        title: "All regions together, and the dead-man's switch",
        records: Vec::new(),
        alerts,
        remarks,
    }
}

const fn alert_topic(name: &'static str, title: &'static str, alerts: Vec<AlertRule>) -> Topic {
    Topic {
        name,
        title,
        records: Vec::new(),
        alerts,
        remarks: Vec::new(),
    }
}

/// A topic of alerts with remarks on what is left out.
fn topic_with_remarks(
    name: &'static str,
    title: &'static str,
    (alerts, remarks): (Vec<AlertRule>, Vec<String>),
) -> Topic {
    Topic {
        name,
        title,
        records: Vec::new(),
        alerts,
        remarks,
    }
}

/// Applies hold, severity and `enabled` from `monitoring.alerts`. `above` is applied where the threshold is derived.
fn override_alerts(monitoring: &Monitoring, alerts: &mut Vec<AlertRule>) {
    alerts.retain(|alert| {
        monitoring
            .alerts
            .get(alert.name)
            .and_then(|o| o.enabled)
            .unwrap_or(true)
    });
    for alert in alerts {
        if let Some(own) = monitoring.alerts.get(alert.name) {
            alert.hold = own.hold.unwrap_or(alert.hold);
            alert.severity = own.severity.unwrap_or(alert.severity);
        }
    }
}
