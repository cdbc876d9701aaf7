//! `REGION/release.sh`, which applies the phases of a release with kubectl.

use serde::Serialize;

use super::{connections, job, workload};
use crate::blueprint::raw::WorkloadKind;
use crate::blueprint::{Blueprint, PostgresRuntime, names};
use crate::path;
use crate::plan::connections::ServiceClient;
use crate::plan::release::{ReleaseOrder, ReleasePhase, is_awaited};
use crate::plan::{Component, Kind, RegionPlan};
use crate::render::{ArtifactKind, File, Jobs, gitops};

/// Seconds that the prerequisites get to become ready. On a first installation they need volumes and images.
const START_TIMEOUT: u64 = 900;

/// The path of the region's script, if it has one.
pub(in crate::render) fn script_path(region_plan: &RegionPlan<'_>) -> Option<String> {
    ReleaseOrder::new(region_plan).map(|_| format!("{}/release.sh", region_plan.region.name))
}

#[derive(Serialize)]
struct ReleaseScript<'a> {
    system: &'a str,
    region: &'a str,
    namespace: &'a str,
    context: Option<&'a str>,
    label: &'static str,
    phase_label: &'static str,
    start_timeout: u64,
    prerequisites: Vec<Readiness>,
    jobs: Vec<AwaitedJob<'a>>,
}

#[derive(Serialize)]
struct AwaitedJob<'a> {
    service: &'a str,
    name: String,
    deadline: u64,
}

/// A query of kubectl that prints how many pods are ready and how many are wanted.
#[derive(Serialize)]
struct Readiness {
    kind: &'static str,
    /// A name, or the flag of a selector.
    object: String,
    counts: &'static str,
}

fn readiness_query(blueprint: &Blueprint, order: &ReleaseOrder, part: &Component) -> Option<Readiness> {
    const DEPLOYMENT: (&str, &str) = ("deployment", "{.status.readyReplicas}/{.spec.replicas}");
    const STATEFUL_SET: (&str, &str) = ("statefulset", DEPLOYMENT.1);
    let name = part.item();
    let mut object = part.id.name.clone();
    let (section, (kind, counts)) = match part.id.kind {
        Kind::Member => match blueprint.postgres(name)?.runtime() {
            PostgresRuntime::Cnpg => (
                "postgres",
                (
                    "clusters.postgresql.cnpg.io",
                    "{.status.readyInstances}/{.spec.instances}",
                ),
            ),
            PostgresRuntime::Patroni | PostgresRuntime::External => ("postgres", STATEFUL_SET),
        },
        Kind::Router | Kind::Pool => ("postgres", DEPLOYMENT),
        Kind::RedisRouter => ("redis", DEPLOYMENT),
        Kind::RedisNode => {
            let server = blueprint.redis(name).filter(|redis| redis.spec.is_standalone())?;
            (
                "redis",
                if server.spec.has_volume() {
                    STATEFUL_SET
                } else {
                    DEPLOYMENT
                },
            )
        }
        // Ready nodes do not form a store until a bootstrap Job, of any release, has joined them.
        Kind::Bootstrap => {
            object = format!(
                "--selector={}={},{}",
                names::INSTANCE,
                names::redis(name),
                gitops::PHASE
            );
            ("redis", ("job", "{range .items[*]}{.status.succeeded}{end}/1"))
        }
        Kind::Service if blueprint.service(name)?.unmanaged_object().is_some() => return None,
        Kind::Service => match blueprint
            .service(name)?
            .spec
            .adopted
            .as_ref()
            .map(|adopted| adopted.kind)
        {
            None | Some(WorkloadKind::Deployment) => ("services", DEPLOYMENT),
            Some(WorkloadKind::StatefulSet) => ("services", STATEFUL_SET),
            Some(WorkloadKind::DaemonSet) => (
                "services",
                ("daemonset", "{.status.numberReady}/{.status.desiredNumberScheduled}"),
            ),
        },
        _ => return None,
    };
    (order.phase(&path![section, name]) == ReleasePhase::Prerequisites).then_some(Readiness { kind, object, counts })
}

pub(super) fn render_script<'a>(blueprint: &Blueprint, region_plan: &RegionPlan<'a>, jobs: &mut Jobs<'_>) {
    let region = region_plan.region;
    let Some((path, order)) = script_path(region_plan).zip(ReleaseOrder::new(region_plan)) else {
        return;
    };
    let awaited = |client: &ServiceClient<'a>| {
        let service = client.service;
        let name = match service.spec.adopted {
            Some(_) => service.name.clone(),
            None => {
                let settings = connections::build_settings(blueprint, region, client);
                job::job_context(
                    blueprint,
                    region,
                    service,
                    &workload::deployment_context(blueprint, region, client, &settings),
                )
                .name
            }
        };
        AwaitedJob {
            service: &service.name,
            name,
            deadline: service.job_deadline().secs(),
        }
    };
    let all: Vec<_> = region_plan
        .jobs
        .iter()
        .filter(|client| is_awaited(client.service))
        .map(awaited)
        .collect();
    let release_jobs = blueprint.jobs.iter().filter(|job| job.spec.schedule.is_none());
    let origins = release_jobs.map(|job| path!["services", &job.name, "job"]).collect();
    let context = ReleaseScript {
        system: &blueprint.name,
        region: &region.name,
        namespace: &blueprint.namespace,
        context: region.spec.kube_context.as_deref(),
        label: gitops::AFTER_JOBS,
        phase_label: gitops::PHASE,
        start_timeout: START_TIMEOUT,
        prerequisites: region_plan
            .components
            .iter()
            .filter_map(|part| readiness_query(blueprint, &order, part))
            .collect(),
        jobs: all,
    };
    let template = "kubernetes/release.sh.tera";
    jobs.push(
        File {
            path,
            kind: ArtifactKind::Shell,
            region: Some(region),
            template,
            origins,
        },
        &context,
    );
}
