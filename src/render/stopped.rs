//! The directory of a region that is given up: what ran there, with every workload stopped.
//!
//! A GitOps tool that finds no directory leaves everything running, and the data stores survive its prune. So the
//! objects stay, and only what starts pods changes.

use serde::Serialize;
use serde_json::{Value, json};

use super::gitops::SyncRules;
use super::{
    Artifact, ArtifactKind, Family, File, Job, Jobs, Renderer, Selection, TemplateError, docs, epoch, kubernetes,
    manifest, terraform, yaml,
};
use crate::blueprint::cloudnative::{EVERY_MEMBER, FENCED};
use crate::blueprint::raw::cluster_spec::KeptGroup;
use crate::blueprint::{Blueprint, StoppedRegion, names};
use crate::document::{self, Source, plain};
use crate::path;
use crate::plan::{Plan, RegionPlan};

#[derive(Serialize)]
struct StoppedReadme<'a> {
    region: &'a str,
    kubernetes: bool,
    terraform: bool,
}

/// The files of a stopped region. They carry `epoch`, so that its cluster refuses the tree that would start it again.
pub(super) fn render_region(
    stopped: &StoppedRegion,
    epoch: u32,
    Renderer { engine, selection }: Renderer<'_>,
) -> Result<Vec<Artifact>, TemplateError> {
    let name = &stopped.name;
    let plan = Plan::new(&stopped.former);
    let is_picked = selection.regions.is_empty() || selection.regions.contains(name);
    let Some(region_plan) = plan.regions.iter().find(|here| is_picked && here.region.name == *name) else {
        return Ok(Vec::new());
    };
    let renderer = Renderer {
        engine,
        selection: &Selection {
            regions: vec![name.clone()],
            ..selection.clone()
        },
    };
    let mut guarded = stopped.former.clone();
    guarded.spec.metadata.epoch = epoch;
    let mut namespace = Jobs::new(Family::Kubernetes, renderer);
    if region_plan.on_kubernetes {
        kubernetes::render_namespace(&guarded, region_plan.region, &mut namespace);
    }
    let directory = format!("{name}/kubernetes/");
    let namespace = namespace.done();
    let mut jobs = super::render_families(&plan, renderer);
    jobs.retain(|job| {
        job.kind == ArtifactKind::Kubernetes
            && job.path.starts_with(&directory)
            && namespace.iter().all(|own| own.path != job.path)
    });
    jobs.extend(namespace);
    docs::render_kustomizations(&guarded, renderer, &mut jobs);
    let mut root_module = Jobs::new(Family::Terraform, renderer);
    terraform::render_stopped_root(&plan, name, &mut root_module);
    jobs.extend(root_module.done());
    jobs.extend(render_readme(region_plan, &jobs, renderer));
    let rules = SyncRules::new(&guarded, region_plan).without_order();
    let mut artifacts = jobs
        .into_iter()
        .filter_map(Job::into_artifact)
        .collect::<Result<Vec<_>, _>>()?;
    for artifact in &mut artifacts {
        if artifact.kind == ArtifactKind::Kubernetes {
            artifact.text = stop_objects(&stopped.former, artifact);
        }
        rules.stamp_objects(artifact);
        epoch::stamp_epoch(&guarded, artifact);
        artifact.origins = vec![path!["regions", name, "lost"]];
    }
    Ok(artifacts)
}

impl Artifact {
    /// Whether it belongs to a region that is given up, so that it describes no running program.
    pub(crate) fn is_stopped(&self) -> bool {
        self.region
            .as_ref()
            .is_some_and(|region| self.origins == [path!["regions", region, "lost"]])
    }
}

fn render_readme(region_plan: &RegionPlan<'_>, files: &[Job], renderer: Renderer<'_>) -> Vec<Job> {
    let region = region_plan.region;
    let mut jobs = Jobs::new(Family::Docs, renderer);
    let has = |kind| files.iter().any(|job| job.kind == kind);
    let kubernetes = has(ArtifactKind::Kubernetes);
    let terraform = has(ArtifactKind::Terraform);
    if kubernetes || terraform {
        let path = format!("{}/README.md", region.name);
        let template = "docs/stopped.md.tera";
        jobs.push(
            File {
                path,
                kind: ArtifactKind::Markdown,
                region: Some(region),
                template,
                origins: Vec::new(),
            },
            &StoppedReadme {
                region: &region.name,
                kubernetes,
                terraform,
            },
        );
    }
    jobs.done()
}

/// It works on rendered objects, so that it covers adopted workloads and replaced templates too.
fn stop_objects(former: &Blueprint, artifact: &Artifact) -> String {
    let mut text = String::new();
    for object in manifest::split_documents(&artifact.text).filter(|it| it.kind() != "HorizontalPodAutoscaler") {
        let document::yaml::ParsedYaml { documents: nodes, .. } =
            document::yaml::parse_foreign(&Source::new(&artifact.path, object.text().to_owned()), 0);
        match nodes.first().map(plain::json).and_then(stopped_object) {
            Some(mut stopped) => {
                omit_kept_bootstrap(former, &mut stopped);
                text.push_str("---\n# Stopped, because this region is given up.\n");
                text.push_str(&yaml::document(&stopped));
            }
            None => text.push_str(object.text()),
        }
    }
    text
}

/// A recovery changes the bootstrap method of an imported Cluster, but its former field manager may still own the old
/// method. The operator would refuse a Cluster with both, and the lost primary would not be fenced.
fn omit_kept_bootstrap(former: &Blueprint, object: &mut Value) {
    let is_imported = former
        .cnpg_clusters()
        .filter(|cluster| object["kind"] == "Cluster" && object["metadata"]["name"] == cluster.object())
        .any(|cluster| former.merged_cluster(cluster).keeps(KeptGroup::Settings));
    if is_imported && let Some(spec) = object["spec"].as_object_mut() {
        spec.shift_remove("bootstrap");
    }
}

/// `None` if the object stays as it is.
fn stopped_object(mut object: Value) -> Option<Value> {
    let (path, value): (&[&str], Value) = match object["kind"].as_str()? {
        "Deployment" | "StatefulSet" => (&["spec", "replicas"], json!(0)),
        "Pooler" => (&["spec", "instances"], json!(0)),
        "CronJob" | "Job" | "ScheduledBackup" => (&["spec", "suspend"], json!(true)),
        "DaemonSet" => (
            &["spec", "template", "spec", "nodeSelector", names::STOPPED],
            json!("true"),
        ),
        "Cluster" => (&["metadata", "annotations", FENCED], json!(EVERY_MEMBER)),
        // Its rules would page for everything that is stopped. The monitors stay, for the alert about two primaries.
        // One group stays, because a server-side apply that empties the list drops `spec`, and is refused.
        "PrometheusRule" => (&["spec", "groups"], json!([{"name": "stopped", "rules": []}])),
        _ => return None,
    };
    let mut field = &mut object;
    for key in path {
        field = field.as_object_mut()?.entry(*key).or_insert_with(|| json!({}));
    }
    *field = value;
    if let Some(volumes) = object.pointer_mut("/spec/persistentVolumeClaimRetentionPolicy/whenScaled") {
        *volumes = json!("Retain");
    }
    Some(object)
}
