//! The CronJobs of an export, with their script, their identity and their NetworkPolicy.

use serde::Serialize;
use serde_json::{Map, Value, json};

use crate::blueprint::Blueprint;
use crate::blueprint::cron::to_portable;
use crate::plan::exports::{DEADLINE, ExportJob, ScheduledExport};
use crate::render::kubernetes::common::{self, ObjectIdentity, ObjectLabels};
use crate::render::kubernetes::flows;
use crate::render::{ArtifactKind, File, Jobs};

/// The account `postgres` of the official image. `initdb` refuses a user without a name.
const USER: u32 = 999;

#[derive(Serialize)]
struct ExportObjects<'a> {
    title: String,
    name: &'a str,
    namespace: &'a str,
    labels: &'a ObjectLabels,
    role: Option<&'a str>,
    image: String,
    deadline: u64,
    runs: Vec<CronJob>,
    pull_secrets: Vec<Value>,
    pod_security: Value,
    container_security: Value,
    policy: Value,
}

#[derive(Serialize)]
struct CronJob {
    name: String,
    verb: &'static str,
    schedule: String,
    env: Vec<Value>,
    resources: Value,
}

fn cron_job(run: ExportJob<'_>) -> CronJob {
    let secrets = run.secrets.iter().map(|(name, (secret, _))| {
        json!({"name": name, "valueFrom": {"secretKeyRef": {"name": secret.secret, "key": secret.key}}})
    });
    let (cpu, memory) = if run.verb == "test" {
        ("1", "2Gi")
    } else {
        ("250m", "512Mi")
    };
    CronJob {
        env: [json!({"name": "HOME", "value": "/tmp"})]
            .into_iter()
            .chain(secrets)
            .collect(),
        resources: json!({"requests": {"cpu": cpu, "memory": memory}, "limits": {"memory": memory}}),
        name: run.name,
        verb: run.verb,
        schedule: to_portable(run.schedule.as_str()),
    }
}

pub(super) fn render_file(blueprint: &Blueprint, export: &ScheduledExport<'_>, jobs: &mut Jobs<'_>) {
    let region = blueprint.primary();
    let instance = export.name();
    // No service can have a dot in its name.
    let name = format!("export.{instance}");
    let identity = ObjectIdentity::store("job", "export", &instance);
    let labels = common::object_labels(blueprint, region, identity);
    let metadata = [
        ("name", json!(name)),
        ("namespace", json!(blueprint.namespace)),
        ("labels", json!(labels)),
    ];
    let metadata: Map<_, _> = metadata
        .into_iter()
        .map(|(key, value)| (key.to_owned(), value))
        .collect();
    let egress = flows::egress_rules(blueprint, &export.outbound_flows(blueprint));
    let context = ExportObjects {
        title: format!("Copies of {}", export.title()),
        name: &name,
        namespace: &blueprint.namespace,
        labels: &labels,
        role: export
            .role_destination(blueprint)
            .and_then(|to| to.workload_identity.as_deref()),
        image: blueprint.required_image_in(region, blueprint.spec.platform.job_image.as_ref()),
        deadline: DEADLINE.secs(),
        runs: export.scheduled_jobs(blueprint).into_iter().map(cron_job).collect(),
        pull_secrets: common::pull_secrets(blueprint),
        pod_security: common::pod_security(USER),
        container_security: common::container_security(),
        policy: common::network_policy(metadata, &common::pod_selector(blueprint, identity), &[], &egress),
    };
    let path = format!("{}/kubernetes/50-{instance}.yaml", region.name);
    let template = "exports/kubernetes.yaml.tera";
    let origins = vec![export.origin.clone()];
    jobs.push(
        File {
            path,
            kind: ArtifactKind::Kubernetes,
            region: Some(region),
            template,
            origins,
        },
        &context,
    );
}
