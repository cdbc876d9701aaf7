//! Alerts on the usage and growth of data store volumes on Kubernetes.
//!
//! The kubelet reports only volumes that are mounted on a reachable node, so missing series are counted too.

use super::context::AlertContext;
use super::model::{AlertRule, TestSeries, Values, constant_series};
use super::postgres::concat_series;
use super::promql::{MetricLabels, MetricScope, escape_regex, labels};
use crate::blueprint::raw::Severity;
use crate::blueprint::{ItemRef, Postgres, names};
use crate::document::Path;
use crate::path;

const AVAILABLE: &str = "kubelet_volume_stats_available_bytes";
const CAPACITY: &str = "kubelet_volume_stats_capacity_bytes";

/// The volume size in tests; one unit is 0.1 %.
const SIZE: u64 = 1000;

/// Thresholds on the current and the predicted free space.
struct DiskLimit {
    name: &'static str,
    severity: Severity,
    free_percent: u64,
    /// The range of `predict_linear`.
    trend_hours: u64,
    forecast_hours: u64,
    /// The forecast applies only below this free share, since a new volume fills quickly.
    forecast_below_percent: u64,
    minutes: u64,
    why: &'static str,
}

const LIMITS: [DiskLimit; 2] = [
    DiskLimit {
        name: "StoreDiskNearlyFull",
        severity: Severity::Critical,
        free_percent: 10,
        trend_hours: 1,
        forecast_hours: 4,
        forecast_below_percent: 30,
        minutes: 5,
        why: "this leaves the on-call engineer time to expand the volume. The percentages are a convention: the \
              blueprint does not say how long an expansion takes",
    },
    DiskLimit {
        name: "StoreDiskFilling",
        severity: Severity::Warning,
        free_percent: 20,
        trend_hours: 6,
        forecast_hours: 72,
        forecast_below_percent: 50,
        minutes: 15,
        why: "tickets are handled on working days, so this covers a weekend. The percentages are a convention",
    },
];

/// The volumes of a store.
struct Volumes<'a> {
    component: &'static str,
    name: &'a str,
    /// The consequence of a full volume.
    stops: &'static str,
    origin: Path,
    scope: MetricScope,
}

/// The alerts about disks in a region, and remarks on what is left out.
pub(crate) fn disk_alerts(context: &AlertContext<'_>) -> (Vec<AlertRule>, Vec<String>) {
    let b = context.blueprint;
    let region = context.region;
    let mut all = Vec::new();
    let mut remarks = Vec::new();
    let unseen = |store: String| {
        format!(
            "{store}: no alert reports a full disk on hosts; that requires node_exporter, which hagen neither renders \
             nor scrapes"
        )
    };
    for store in b
        .postgres
        .iter()
        .filter(|p| p.uses_patroni() && p.role(region).is_some())
    {
        if !store.on_kubernetes() {
            remarks.push(unseen(ItemRef::Postgres(&store.name).to_string()));
            continue;
        }
        all.push(Volumes {
            component: "postgres",
            name: &store.name,
            stops: "PostgreSQL stops when it cannot write its WAL. A failover does not help if the other members are \
                    equally full.",
            origin: path!["postgres", &store.name, "storage"],
            scope: claim_scope(context, &store.object(), "", 0..store.member_count(region)),
        });
        all.push(Volumes {
            component: "etcd",
            name: &store.name,
            stops: "An etcd member that cannot write drops out. If the majority drops out, Patroni loses its leader \
                    key.",
            origin: path!["postgres", &store.name, "consensus"],
            scope: claim_scope(
                context,
                &names::postgres_etcd(&store.name),
                "",
                0..store.etcd_count(region),
            ),
        });
    }
    for store in b.cnpg_clusters_in(region) {
        all.push(Volumes {
            component: "postgres",
            name: &store.name,
            stops: "PostgreSQL stops when it cannot write its WAL, and the operator does not fail over for that.",
            origin: path!["postgres", &store.name, "storage"],
            scope: cnpg_claim_scope(context, store),
        });
    }
    for store in b.redis.iter().filter(|r| r.is_self_hosted() && r.in_region(region)) {
        if !store.on_kubernetes() {
            remarks.push(unseen(ItemRef::Redis(&store.name).to_string()));
            continue;
        }
        let nodes = b.redis_nodes(store, region);
        let numbers = nodes.iter().filter_map(|node| store.node_number(&node.name));
        let scope = if store.spec.is_standalone() {
            claim_scope(
                context,
                &store.object(),
                "",
                store.spec.has_volume().then_some(0).into_iter(),
            )
        } else {
            claim_scope(context, &store.object(), "-0", numbers)
        };
        all.push(Volumes {
            component: "redis",
            name: &store.name,
            stops: "Redis refuses writes when it cannot append them to its file. Each rewrite of that file needs \
                    space for a second copy.",
            origin: path!["redis", &store.name, "storage"],
            scope,
        });
    }
    let all = all.iter().filter(|volumes| volumes.scope.instance_count() > 0);
    (
        all.flat_map(|volumes| store_alerts(context, volumes)).collect(),
        remarks,
    )
}

/// The operator names each claim after its pod, with a suffix for the WAL and for each tablespace.
fn cnpg_claim_scope(context: &AlertContext<'_>, cluster: &Postgres) -> MetricScope {
    let object = cluster.object();
    let extra = context.blueprint.merged_cluster(cluster).extra_volumes();
    let mut suffixes = vec![""];
    suffixes.extend(extra.iter().map(|(suffix, _)| suffix.as_str()));

    let patterns: Vec<_> = suffixes
        .iter()
        .map(|suffix| format!("{}-[0-9]+{}", escape_regex(&object), escape_regex(suffix)))
        .collect();
    let mut scope = MetricScope::default()
        .label_eq("namespace", &context.blueprint.namespace)
        .label_matches("persistentvolumeclaim", patterns.join("|"));
    for number in 1..=cluster.member_count(context.region) {
        for suffix in &suffixes {
            scope = scope.instance(&[("persistentvolumeclaim", &format!("{object}-{number}{suffix}"))]);
        }
    }
    scope
}

/// The claims of StatefulSets: `data-POD`.
fn claim_scope(
    context: &AlertContext<'_>,
    object: &str,
    suffix: &str,
    numbers: impl Iterator<Item = usize>,
) -> MetricScope {
    let scope = MetricScope::default()
        .label_eq("namespace", &context.blueprint.namespace)
        .label_matches(
            "persistentvolumeclaim",
            format!("data-{}-[0-9]+{suffix}", escape_regex(object)),
        );
    numbers.fold(scope, |scope, at| {
        scope.instance(&[("persistentvolumeclaim", &format!("data-{object}-{at}{suffix}"))])
    })
}

fn store_alerts(context: &AlertContext<'_>, volumes: &Volumes<'_>) -> Vec<AlertRule> {
    let about = context.store_labels(volumes.component, volumes.name);
    let mut own: Vec<AlertRule> = LIMITS.iter().map(|limit| low_space_alert(volumes, limit)).collect();
    own.push(missing_metrics_alert(volumes));
    own.into_iter()
        .map(|alert| alert.about(about.clone(), &volumes.origin))
        .collect()
}

fn low_space_alert(volumes: &Volumes<'_>, limit: &DiskLimit) -> AlertRule {
    let scope = &volumes.scope;
    let count = volumes.scope.instance_count();
    let available = scope.metric(AVAILABLE);
    let capacity = scope.metric(CAPACITY);
    let by = "by (persistentvolumeclaim)";
    let free = format!("min {by} ({available})\n/ on (persistentvolumeclaim)\nmax {by} ({capacity})");
    let trend = format!(
        "min {by} (predict_linear({available}[{}h], {})) < 0",
        limit.trend_hours,
        limit.forecast_hours * 3600
    );
    let expr = format!(
        "{free}\n< 0.{}\nor\n(\n  {trend}\n  and on (persistentvolumeclaim)\n  {}\n  < 0.{}\n)",
        limit.free_percent / 10,
        free.replace('\n', "\n  "),
        limit.forecast_below_percent / 10
    );
    // The first volume gets these values; the others are 60 % free.
    let with = |first: Values| -> Vec<TestSeries> {
        let volume_series = |at| {
            let values = if at == 0 {
                first.clone()
            } else {
                Values::Constant((SIZE * 6 / 10).to_string())
            };
            TestSeries {
                name: scope.series(AVAILABLE, at, &[]),
                values,
            }
        };
        let sizes = (0..count)
            .map(|at| constant_series(scope.series(CAPACITY, at, &[]), SIZE))
            .collect();
        concat_series((0..count).map(volume_series).collect(), sizes)
    };
    let still = |percent: u64| Values::Constant((percent * SIZE / 100).to_string());
    // Loses 3 % in twenty minutes, so the volume fills within hours.
    let falls = |percent: u64| Values::Falls((percent * SIZE / 100).to_string(), "1.5".to_owned());
    let first = || {
        labels(&[(
            "persistentvolumeclaim",
            &scope.labels_of(0).remove("persistentvolumeclaim").unwrap_or_default(),
        )])
    };
    let short = if limit.severity == Severity::Critical {
        "is nearly full"
    } else {
        "is filling up"
    };
    AlertRule::new(limit.name, limit.severity, expr)
        .for_minutes(limit.minutes)
        .annotations(
            format!("A volume of {} {} {short}", volumes.component, volumes.name),
            format!(
                "{{{{ $labels.persistentvolumeclaim }}}} is low on space or will be full soon. {}",
                volumes.stops
            ),
        )
        .threshold_reason(format!(
            "less than {} % free, or less than {} % free and full within {} h by the trend of the last {} h: {}",
            limit.free_percent, limit.forecast_below_percent, limit.forecast_hours, limit.trend_hours, limit.why
        ))
        .test_fires("little is free", with(still(limit.free_percent - 5)), first())
        .test_fires(
            "nothing will be free",
            with(falls(limit.forecast_below_percent - 1)),
            first(),
        )
        .test_silent("much is free", with(still(60)))
        .test_silent("a volume with enough space is filling", with(falls(90)))
}

fn missing_metrics_alert(volumes: &Volumes<'_>) -> AlertRule {
    let scope = &volumes.scope;
    let count = volumes.scope.instance_count();
    let metric = scope.metric(AVAILABLE);
    let reporting = |shown: usize| -> Vec<TestSeries> {
        (0..shown)
            .map(|at| constant_series(scope.series(AVAILABLE, at, &[]), SIZE))
            .collect()
    };
    AlertRule::new(
        "StoreDiskUnknown",
        Severity::Warning,
        format!("(count(max by (persistentvolumeclaim) ({metric})) or vector(0)) < {count}"),
    )
    .for_minutes(15)
    .annotations(
        format!("A volume of {} {} has no metrics", volumes.component, volumes.name),
        "A member is not running, its node is lost, its storage driver reports no metrics, or the kubelets are not \
         scraped (with honorLabels, to keep the claim's namespace). The usage of that disk is unknown (R-AL-21).",
    )
    .threshold_reason(format!("{count} volumes are declared"))
    .test_fires("one is missing", reporting(count - 1), MetricLabels::new())
    .test_silent("all have metrics", reporting(count))
    .fires_without_series(MetricLabels::new())
}
