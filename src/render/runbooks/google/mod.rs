//! The pages for what runs on Google Cloud, with `gcloud` and `terraform`.

mod alerts;
mod regions;

use serde::Serialize;

use super::guide::Guide;
use super::scenario::{self as of, RunbookScenario, runbook_file};
use crate::blueprint::{Blueprint, NeedTarget, Redis, Service, google, raw};
use crate::path;
use crate::plan::Plan;
use crate::plan::address::shell_word;
use crate::plan::google::{buckets, project_id, services_by_host};
use crate::procedure::cloud_run::commands::public_url;
use crate::render::Jobs;
use crate::render::recovery::RecoveryPage;

/// Template context shared by all pages, with the page's subject in `it`.
#[derive(Serialize)]
struct GooglePageContext<'a, T> {
    project: &'a str,
    system: &'a str,
    regions: Vec<&'a str>,
    reserves: Vec<&'a str>,
    /// The start of the names of the pages about a lost region.
    lost: &'static str,
    has_balancer: bool,
    has_alerts: bool,
    /// The plan that has the steps of this page.
    recovery: Option<RecoveryPage>,
    it: T,
}

fn page_context<T>(blueprint: &Blueprint, subject: T) -> GooglePageContext<'_, T> {
    GooglePageContext {
        project: project_id(blueprint).unwrap_or_default(),
        system: &blueprint.name,
        regions: blueprint.regions.iter().map(|region| region.name.as_str()).collect(),
        reserves: blueprint.spec.reserve_regions.keys().map(String::as_str).collect(),
        lost: regions::page_prefix(blueprint),
        has_balancer: blueprint.spec.edge.ingress() == raw::Ingress::GoogleGlobal,
        has_alerts: blueprint.spec.cloud_monitoring().is_some(),
        recovery: None,
        it: subject,
    }
}

/// A service on Cloud Run.
#[derive(Serialize)]
struct CloudRunView<'a> {
    name: &'a str,
    id: String,
    least: u32,
    most: u32,
    /// A URL that it answers, as one shell word.
    url: Option<String>,
    /// Each dependency, with its page if Terraform creates it or it is external.
    needs: Vec<(&'a str, Option<String>)>,
}

fn cloud_run_view<'a>(blueprint: &Blueprint, service: &'a Service) -> CloudRunView<'a> {
    let page = |need: &crate::blueprint::Need| match need.target {
        NeedTarget::External if need.is_declared_store() => Some(format!("managed-stores-{}", need.name)),
        NeedTarget::External => Some(format!("external-{}", need.name)),
        NeedTarget::Redis if blueprint.spec.creates_memorystore(&blueprint.redis(&need.name)?.spec) => {
            Some(format!("memorystore-{}", need.name))
        }
        NeedTarget::Service if blueprint.spec.creates_cloud_run(&blueprint.service(&need.name)?.spec) => {
            Some(format!("cloud-run-{}", need.name))
        }
        _ => None,
    };
    CloudRunView {
        name: &service.name,
        id: google::service_name(&blueprint.spec, &service.name),
        least: service.spec.replicas.min,
        most: service.max(),
        url: public_url(service).map(|url| shell_word(&url).into_owned()),
        needs: service
            .needs
            .iter()
            .map(|need| (need.reference.as_str(), page(need)))
            .collect(),
    }
}

/// A store on Memorystore.
#[derive(Serialize)]
struct MemorystoreView<'a> {
    name: &'a str,
    id: String,
    regions: Vec<&'a str>,
    has_replica: bool,
    has_readers: bool,
    is_pubsub: bool,
    keeps_keys: bool,
    /// The directory of its exports, their schedule and how long they stay.
    exports: Option<(String, &'a str, String)>,
}

fn memorystore_view<'a>(blueprint: &'a Blueprint, store: &'a Redis) -> MemorystoreView<'a> {
    let export = buckets::memorystore_export(blueprint, store);
    MemorystoreView {
        name: &store.name,
        id: google::store_id(&blueprint.spec, &store.name, &store.spec),
        regions: blueprint
            .regions
            .iter()
            .filter(|region| store.in_region(region))
            .map(|region| region.name.as_str())
            .collect(),
        has_replica: store.spec.replicas_per_shard() > 0,
        has_readers: store.spec.replicas_per_shard() > 1,
        is_pubsub: store.spec.usage() == raw::Usage::Pubsub,
        keeps_keys: matches!(store.spec.usage(), raw::Usage::Sessions | raw::Usage::Queue),
        exports: export.map(|target| {
            (
                format!("gs://{}/{}", target.bucket, target.directory),
                target.backup.snapshot.as_str(),
                target.backup.retention.to_string(),
            )
        }),
    }
}

#[derive(Serialize)]
struct GoogleBalancerView<'a> {
    hosts: Vec<&'a str>,
    zone: Option<String>,
}

pub(super) fn guide_links(blueprint: &Blueprint) -> Vec<Guide> {
    let guide = |link: String, title: String, symptom: Option<&str>, scenarios: &[RunbookScenario]| Guide {
        link,
        title,
        symptom: symptom.map(str::to_owned),
        scenarios: scenarios.to_vec(),
    };
    let mut all = Vec::new();
    for Service { name, .. } in blueprint.cloud_run() {
        let title = format!("{name} on Cloud Run");
        all.push(guide(
            format!("cloud-run-{name}.md"),
            title,
            None,
            &[of::SERVICE, of::DEPLOYMENT, of::OVERLOAD, of::ZONE, of::INCIDENT],
        ));
    }
    for Redis { name, spec, .. } in blueprint.memorystore_instances() {
        let scenarios = [of::PRIMARY, of::CORRUPTION, of::OVERLOAD, of::ZONE, of::BACKUPS];
        let scenarios = &scenarios[..4 + usize::from(spec.backup.is_some())];
        let symptom = format!("Calls to redis.{name} fail or time out.");
        all.push(guide(
            format!("memorystore-{name}.md"),
            format!("{name} on Memorystore"),
            Some(&symptom),
            scenarios,
        ));
    }
    if blueprint.spec.edge.ingress() == raw::Ingress::GoogleGlobal {
        let symptom = Some("The regions work, but clients cannot connect.");
        all.push(guide(
            "google-balancer.md".into(),
            "The global load balancer".into(),
            symptom,
            &[of::SERVICE, of::CERTIFICATE],
        ));
    }
    if blueprint.spec.cloud_monitoring().is_some() {
        all.push(guide(
            "google-monitoring.md".into(),
            "Cloud Monitoring and its alerts".into(),
            None,
            &[of::MONITORING],
        ));
    }
    if !buckets::gcs_buckets(blueprint).is_empty() {
        let symptom = Some("A file in Cloud Storage, or Terraform's state, is damaged or gone.");
        all.push(guide(
            "google-storage.md".into(),
            "Cloud Storage".into(),
            symptom,
            &[of::CORRUPTION],
        ));
    }
    if blueprint.cloud_run().next().is_some() && !blueprint.spec.operations.drills.is_empty() {
        all.push(guide(
            "google-drills.md".into(),
            "Drills on Google Cloud".into(),
            None,
            &[of::DRILL],
        ));
    }
    all.extend(regions::guide_links(blueprint));
    all
}

pub(super) fn render_pages(plan: &Plan<'_>, jobs: &mut Jobs<'_>) {
    let blueprint = plan.blueprint;
    if project_id(blueprint).is_none() {
        return;
    }
    for service in blueprint.cloud_run() {
        let file = runbook_file(
            &format!("cloud-run-{}", service.name),
            "runbooks/google/cloud-run.md.tera",
            vec![path!["services", &service.name]],
        );
        jobs.push(file, &page_context(blueprint, cloud_run_view(blueprint, service)));
    }
    for redis in blueprint.memorystore_instances() {
        let file = runbook_file(
            &format!("memorystore-{}", redis.name),
            "runbooks/google/memorystore.md.tera",
            vec![path!["redis", &redis.name]],
        );
        jobs.push(file, &page_context(blueprint, memorystore_view(blueprint, redis)));
    }
    if blueprint.spec.edge.ingress() == raw::Ingress::GoogleGlobal {
        let edge = GoogleBalancerView {
            hosts: services_by_host(blueprint).into_keys().collect(),
            zone: blueprint.spec.cloud_dns().map(google::managed_zone),
        };
        jobs.push(
            runbook_file(
                "google-balancer",
                "runbooks/google/balancer.md.tera",
                vec![path!["edge"]],
            ),
            &page_context(blueprint, edge),
        );
    }
    let buckets = buckets::gcs_buckets(blueprint);
    if !buckets.is_empty() {
        let rows = buckets.iter().map(|bucket| {
            (
                bucket.name,
                bucket.location,
                bucket.second,
                bucket.versions.map(|kept| kept.to_string()),
            )
        });
        let file = runbook_file(
            "google-storage",
            "runbooks/google/storage.md.tera",
            buckets.iter().map(|bucket| bucket.origin.clone()).collect(),
        );
        jobs.push(file, &page_context(blueprint, Vec::from_iter(rows)));
    }
    regions::render_pages(plan, jobs);
    alerts::render_pages(blueprint, jobs);
}
