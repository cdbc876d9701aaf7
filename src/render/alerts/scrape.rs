//! The scrape targets, with the labels that the rules rely on.
//!
//! One list of jobs, written as a scrape configuration (`flavour: files`) or as ScrapeConfig objects of the operator
//! for what no ServiceMonitor or PodMonitor covers: hosts, probes, what jobs pushed.

use std::collections::BTreeSet;

use serde_json::{Map, Value, json};

use super::rules::object_metadata;
use crate::blueprint::raw::{Flavour, StoreTls};
use crate::blueprint::{Postgres, Redis, names};
use crate::plan::address::host_port;
use crate::plan::alerts::context::{
    AlertContext, JOB_ETCD, JOB_HAPROXY, JOB_PATRONI, JOB_PGBACKREST, JOB_PGBOUNCER, JOB_POSTGRES, JOB_REDIS,
    JOB_SENTINEL,
};
use crate::plan::alerts::probes::{BlackboxProbe, blackbox_probes, tls_targets};
use crate::plan::alerts::promql::{MetricLabels, labels};
use crate::plan::alerts::{buckets, providers, supabase};
use crate::plan::hosted::LOGIN;

/// The blackbox_exporter module for HTTP probes.
pub(crate) const MODULE_HTTP: &str = "http_2xx";
/// The module of blackbox_exporter that connects by TLS.
pub(crate) const MODULE_TLS: &str = "tls_connect";
/// The blackbox_exporter module that probes an edge function without a token.
pub(crate) const MODULE_GUARDED: &str = "http_guarded";

/// A scrape job with fixed targets.
pub(crate) struct StaticScrapeJob {
    /// The `job` label that rules select on.
    pub name: String,
    /// The unique name, used for `job_name` and the object.
    pub id: String,
    pub comment: &'static str,
    /// The path of the metrics.
    pub path: &'static str,
    /// Parameters of the request.
    pub params: Vec<(&'static str, String)>,
    /// Whether labels of the scraped series win over those of the target.
    pub honor_labels: bool,
    /// Certificate locations, if the target uses TLS.
    pub tls: Option<StoreTls>,
    /// The Secret with certificates for the operator, when the target speaks TLS.
    pub secret: String,
    /// Whether the target is a Supabase project, which requires HTTPS and basic auth.
    pub at_supabase: bool,
    /// The targets with their labels.
    pub targets: Vec<(String, MetricLabels)>,
}

impl StaticScrapeJob {
    fn new(name: impl Into<String>, comment: &'static str) -> Self {
        let name = name.into();
        Self {
            id: name.clone(),
            name,
            comment,
            path: "/metrics",
            params: Vec::new(),
            honor_labels: false,
            tls: None,
            secret: String::new(),
            at_supabase: false,
            targets: Vec::new(),
        }
    }
}

/// All jobs with fixed targets of a region.
pub(crate) fn static_jobs(context: &AlertContext<'_>) -> Vec<StaticScrapeJob> {
    let mut jobs = Vec::new();
    let b = context.blueprint;
    for cluster in b.postgres.iter().filter(|p| p.uses_patroni() && !p.on_kubernetes()) {
        jobs.extend(postgres_jobs(context, cluster));
    }
    for cluster in b
        .redis
        .iter()
        .filter(|r| r.is_self_hosted() && !r.on_kubernetes() && r.in_region(context.region))
    {
        jobs.push(redis_job(context, cluster));
        jobs.push(sentinel_job(context, cluster));
    }
    let mut merged: Vec<StaticScrapeJob> = Vec::new();
    // Clusters with the same certificates share a job; the `cluster` label distinguishes them.
    for job in jobs.into_iter().filter(|job| !job.targets.is_empty()) {
        let same = |m: &&mut StaticScrapeJob| {
            m.name == job.name && certificate_source(context, m) == certificate_source(context, &job)
        };
        match merged.iter_mut().find(same) {
            Some(found) => found.targets.extend(job.targets),
            None => merged.push(job),
        }
    }
    merged.extend(blackbox_probes(context).iter().map(|p| probe_job(context, p)));
    merged.extend(store_probe_job(context));
    merged.extend(supabase_jobs(context));
    merged.extend(provider_jobs(context));
    if let Some(address) = &context.monitoring.exporters.pushgateway {
        let mut job = StaticScrapeJob::new(
            "pushgateway",
            "The results that backup, snapshot, restore and drill jobs push. Keep their labels.",
        );
        job.honor_labels = true;
        job.targets.push((address.clone(), region_labels(context)));
        merged.push(job);
    }
    assign_unique_ids(&mut merged);
    merged
}

/// The client certificates of a TLS job: a Secret with the operator, otherwise a directory.
fn certificate_source(context: &AlertContext<'_>, job: &StaticScrapeJob) -> Option<String> {
    let tls = job.tls.as_ref()?;
    Some(match context.monitoring.prometheus.flavour {
        Flavour::Operator => job.secret.clone(),
        Flavour::Files => tls.certificates.as_ref().map(ToString::to_string).unwrap_or_default(),
    })
}

/// Numbers jobs that share a name but cannot be merged because their certificates or hosts differ.
fn assign_unique_ids(jobs: &mut [StaticScrapeJob]) {
    let mut taken: BTreeSet<String> = jobs.iter().map(|job| job.name.clone()).collect();
    let mut seen = BTreeSet::new();
    for job in jobs {
        if seen.insert(job.name.clone()) {
            continue;
        }
        let ids = (2..).map(|number: u32| format!("{}-{number}", job.name));
        if let Some(id) = ids.into_iter().find(|id| !taken.contains(id)) {
            taken.insert(id.clone());
            job.id = id;
        }
    }
}

fn region_labels(context: &AlertContext<'_>) -> MetricLabels {
    labels(&[(names::REGION_LABEL, &context.region.name)])
}

/// The labels of a host's targets.
fn host_labels(context: &AlertContext<'_>, cluster: &str, name: &str, zone: Option<&str>) -> MetricLabels {
    let mut all = region_labels(context);
    all.extend(labels(&[(names::CLUSTER_LABEL, cluster), ("instance", name)]));
    if let Some(zone) = zone {
        all.insert(names::ZONE_LABEL.to_owned(), zone.to_owned());
    }
    all
}

fn postgres_jobs(context: &AlertContext<'_>, cluster: &Postgres) -> Vec<StaticScrapeJob> {
    let region = context.region;
    let name = cluster.name.as_str();
    if cluster.role(region).is_none() {
        return Vec::new();
    }
    let mut patroni = StaticScrapeJob::new(JOB_PATRONI, "Patroni's REST API: roles, timelines, failsafe mode.");
    let mut exporter = StaticScrapeJob::new(JOB_POSTGRES, "postgres_exporter, beside every member.");
    let mut pgbackrest = StaticScrapeJob::new(JOB_PGBACKREST, "pgbackrest_exporter, beside every member.");
    for member in cluster.members(region) {
        let target_labels = host_labels(context, name, &member.name, Some(&member.zone));
        patroni
            .targets
            .push((host_port(&member.address, member.ports.rest), target_labels.clone()));
        exporter
            .targets
            .push((host_port(&member.address, member.ports.exporter), target_labels.clone()));
        if cluster.spec.backup.is_some() {
            pgbackrest.targets.push((
                host_port(&member.address, names::PORT_PGBACKREST_EXPORTER),
                target_labels,
            ));
        }
    }
    let mut etcd = StaticScrapeJob::new(JOB_ETCD, "etcd's own metrics.");
    for member in cluster.etcd(region) {
        let target_labels = host_labels(context, name, &member.name, member.zone.as_deref());
        etcd.targets
            .push((host_port(&member.address, member.ports.metrics()), target_labels));
    }
    let mut pgbouncer = StaticScrapeJob::new(JOB_PGBOUNCER, "pgbouncer_exporter, beside every pool.");
    let mut haproxy = StaticScrapeJob::new(JOB_HAPROXY, "HAProxy's own metrics.");
    for router in cluster.routers(region) {
        let target_labels = host_labels(context, name, &router.name, None);
        haproxy.targets.push((
            host_port(&router.address, cluster.spec.router.metrics_port),
            target_labels.clone(),
        ));
        if cluster.has_pool() {
            pgbouncer.targets.push((
                host_port(&router.address, names::PORT_PGBOUNCER_EXPORTER),
                target_labels,
            ));
        }
    }
    // Only Patroni serves its metrics at a port that `tls` is for.
    patroni.tls = cluster.spec.tls().cloned();
    let secret = cluster.spec.tls().and_then(|tls| tls.secret.as_ref());
    patroni.secret = secret.map_or_else(|| names::postgres_tls(&cluster.name), ToString::to_string);
    vec![patroni, exporter, pgbackrest, etcd, pgbouncer, haproxy]
}

fn redis_job(context: &AlertContext<'_>, cluster: &Redis) -> StaticScrapeJob {
    let mut job = StaticScrapeJob::new(
        JOB_REDIS,
        "redis_exporter, beside every node, with that node as the target.",
    );
    job.path = "/scrape";
    let scheme = if cluster.spec.tls().is_some() {
        "rediss"
    } else {
        "redis"
    };
    for node in context.blueprint.redis_nodes(cluster, context.region) {
        let Some(host) = &node.address else { continue };
        let mut target_labels = host_labels(context, &cluster.name, &node.name, Some(&node.zone));
        target_labels.insert(
            "__param_target".to_owned(),
            format!("{scheme}://{}", host_port(host, node.ports.redis)),
        );
        job.targets.push((host_port(host, node.ports.exporter), target_labels));
    }
    job
}

/// A sentinel on its own host has no exporter. It is scraped through one in its zone, or else the first one.
fn sentinel_job(context: &AlertContext<'_>, store: &Redis) -> StaticScrapeJob {
    let mut job = StaticScrapeJob::new(JOB_SENTINEL, "redis_exporter, with a sentinel as the target.");
    job.path = "/scrape";
    let scheme = if store.spec.tls().is_some() { "rediss" } else { "redis" };
    let nodes = context.blueprint.redis_nodes(store, context.region);
    for sentinel in context.blueprint.redis_sentinels(store, context.region) {
        let colocated = nodes.iter().find(|node| node.name == sentinel.name);
        let exporter_node = colocated
            .or_else(|| nodes.iter().find(|node| node.zone == sentinel.zone))
            .or_else(|| nodes.first());
        let Some(host) = &sentinel.address else { continue };
        let Some(node) = exporter_node else { continue };
        let Some(exporter) = &node.address else { continue };
        let mut target_labels = host_labels(context, &store.name, &sentinel.name, Some(&sentinel.zone));
        target_labels.insert(
            "__param_target".to_owned(),
            format!("{scheme}://{}", host_port(host, sentinel.port)),
        );
        job.targets
            .push((host_port(exporter, node.ports.exporter), target_labels));
    }
    job
}

fn probe_job(context: &AlertContext<'_>, probe: &BlackboxProbe) -> StaticScrapeJob {
    let comment = if probe.kind == "public" {
        "Probes the public host by name, as clients reach it."
    } else {
        "Probes the public host at this region's load balancer, bypassing DNS."
    };
    // An object's name holds 253 characters, a host's name alone may have as many.
    let short: String = probe.host.replace('.', "-").chars().take(160).collect();
    let mut job = StaticScrapeJob::new(format!("probe-{}-{}", probe.kind, short), comment);
    job.path = "/probe";
    job.params = vec![("module", MODULE_HTTP.to_owned()), ("target", probe.url.clone())];
    if probe.kind == "region" {
        job.params.push(("hostname", probe.host.clone()));
    }
    let mut target_labels = region_labels(context);
    target_labels.extend(labels(&[
        ("host", &probe.host),
        ("probe", probe.kind),
        ("instance", &probe.url),
    ]));
    if let Some(exporter) = &context.monitoring.exporters.blackbox {
        job.targets.push((exporter.clone(), target_labels));
    }
    job
}

/// Probes the certificates of the data stores with blackbox_exporter.
fn store_probe_job(context: &AlertContext<'_>) -> Option<StaticScrapeJob> {
    let exporter = context.monitoring.exporters.blackbox.as_ref()?;
    let mut job = StaticScrapeJob::new("probe-store", "Probes the certificates of the data stores.");
    job.path = "/probe";
    job.params = vec![("module", MODULE_TLS.to_owned())];
    for store in tls_targets(context) {
        let mut target_labels = region_labels(context);
        let more = [
            (names::CLUSTER_LABEL, store.cluster.as_str()),
            ("host", &store.host),
            ("probe", store.component),
            ("instance", &store.address),
            ("__param_target", &store.address),
        ];
        target_labels.extend(labels(&more));
        job.targets.push((exporter.clone(), target_labels));
    }
    (!job.targets.is_empty()).then_some(job)
}

/// The scrape job of each exporter that a store of the region needs.
fn provider_jobs(context: &AlertContext<'_>) -> Vec<StaticScrapeJob> {
    let exporters = &context.monitoring.exporters;
    let all = [
        (
            true,
            &exporters.cloudwatch,
            "cloudwatch",
            "The metrics of the stores at AWS. Configure it with cloudwatch.yml.",
        ),
        (
            false,
            &exporters.stackdriver,
            "stackdriver",
            "The metrics of Cloud SQL, with the prefix cloudsql.googleapis.com/database.",
        ),
    ];
    let job = |(is_aws, address, name, comment): (bool, &Option<String>, &str, &'static str)| {
        let has_buckets = is_aws
            && buckets::S3Metric::ALL
                .iter()
                .any(|metric| !metric.monitored_buckets(context).is_empty());
        if !has_buckets && !providers::monitored_stores(context).any(|store| store.vendor.is_aws() == is_aws) {
            return None;
        }
        let mut job = StaticScrapeJob::new(name, comment);
        job.targets.push((address.clone()?, region_labels(context)));
        Some(job)
    };
    all.into_iter().filter_map(job).collect()
}

/// The metrics of the Supabase project, and the probes of its edge functions.
fn supabase_jobs(context: &AlertContext<'_>) -> Vec<StaticScrapeJob> {
    let Some(project) = supabase::monitored_project(context) else {
        return Vec::new();
    };
    let target_labels = labels(&[
        (names::REGION_LABEL, &context.region.name),
        ("project", &project.project),
    ]);
    let comment = "The Supabase project. The password is its service_role key, which also opens all data (F-MS-163).";
    let mut metrics = StaticScrapeJob {
        path: "/customer/v1/privileged/metrics",
        at_supabase: true,
        ..StaticScrapeJob::new(supabase::JOB, comment)
    };
    metrics.targets.push((project.host(), target_labels.clone()));
    let mut probes = StaticScrapeJob {
        path: "/probe",
        ..StaticScrapeJob::new(supabase::JOB_FUNCTIONS, "Probes the edge functions.")
    };
    probes.params = vec![("module", MODULE_GUARDED.to_owned())];
    for (function, url) in supabase::probed_functions(context) {
        let mut target_labels = target_labels.clone();
        target_labels.extend(labels(&[
            ("service", &function.name),
            ("instance", &url),
            ("__param_target", &url),
        ]));
        probes.targets.extend(
            context
                .monitoring
                .exporters
                .blackbox
                .clone()
                .map(|exporter| (exporter, target_labels)),
        );
    }
    [metrics, probes]
        .into_iter()
        .filter(|job| !job.targets.is_empty())
        .collect()
}

/// A job as a part of `scrape_configs`.
pub(crate) fn config_entry(job: &StaticScrapeJob) -> Value {
    let mut map = Map::new();
    map.insert("job_name".into(), json!(job.id));
    if job.path != "/metrics" {
        map.insert("metrics_path".into(), json!(job.path));
    }
    if !job.params.is_empty() {
        map.insert("params".into(), params_json(job));
    }
    if job.honor_labels {
        map.insert("honor_labels".into(), json!(true));
    }
    if job.at_supabase {
        let file = format!("/etc/prometheus/secrets/{}/{}", LOGIN[0], LOGIN[2]);
        map.insert("scheme".into(), json!("https"));
        map.insert("scrape_interval".into(), json!("1m"));
        map.insert(
            "basic_auth".into(),
            json!({"username": "service_role", "password_file": file}),
        );
    }
    if let Some(tls) = &job.tls {
        map.insert("scheme".into(), json!("https"));
        if let Some(directory) = &tls.certificates {
            let file = |name: &str| format!("{}/{name}", directory.as_str().trim_end_matches('/'));
            map.insert(
                "tls_config".into(),
                json!({"ca_file": file("ca.crt"), "cert_file": file("tls.crt"), "key_file": file("tls.key")}),
            );
        }
    }
    let targets = job.targets.iter().map(|(target, labels)| {
        let mut labels = labels.clone();
        // A target label overrides the job name.
        if job.id != job.name {
            labels.insert("job".to_owned(), job.name.clone());
        }
        json!({"targets": [target], "labels": labels})
    });
    map.insert("static_configs".into(), targets.collect());
    Value::Object(map)
}

fn params_json(job: &StaticScrapeJob) -> Value {
    job.params
        .iter()
        .map(|(key, value)| ((*key).to_owned(), json!([value])))
        .collect::<Map<_, _>>()
        .into()
}

/// A job as an object of the Prometheus operator.
pub(crate) fn operator_object(context: &AlertContext<'_>, job: &StaticScrapeJob) -> Value {
    let name = names::monitoring_object(&context.blueprint.name, &job.id);
    let targets = job
        .targets
        .iter()
        .map(|(target, labels)| json!({"targets": [target], "labels": labels}));
    let mut spec = Map::new();
    spec.insert("scrapeInterval".into(), json!(context.monitoring.interval.go()));
    spec.insert("metricsPath".into(), json!(job.path));
    if !job.params.is_empty() {
        spec.insert("params".into(), params_json(job));
    }
    if job.honor_labels {
        spec.insert("honorLabels".into(), json!(true));
    }
    if job.at_supabase {
        let key = |key: &str| json!({"name": LOGIN[0], "key": key});
        spec.insert("scheme".into(), json!("HTTPS"));
        spec.insert("scrapeInterval".into(), json!("1m"));
        spec.insert(
            "basicAuth".into(),
            json!({"username": key(LOGIN[1]), "password": key(LOGIN[2])}),
        );
    }
    if job.tls.is_some() {
        let key = |key: &str| json!({"secret": {"name": job.secret, "key": key}});
        spec.insert("scheme".into(), json!("HTTPS"));
        spec.insert(
            "tlsConfig".into(),
            json!({"ca": key("ca.crt"), "cert": key("tls.crt"), "keySecret": {"name": job.secret, "key": "tls.key"}}),
        );
    }
    spec.insert("staticConfigs".into(), targets.collect());
    // The operator names a job after its object, but the rules select on this name.
    spec.insert(
        "relabelings".into(),
        json!([{"action": "replace", "targetLabel": "job", "replacement": job.name}]),
    );
    json!({
        "apiVersion": "monitoring.coreos.com/v1alpha1",
        "kind": "ScrapeConfig",
        "metadata": object_metadata(context.blueprint, &name),
        "spec": spec,
    })
}
