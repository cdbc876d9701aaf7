//! The volumes and the datastore servers in the pods of a hand-written workload.

use std::collections::BTreeSet;

use serde_json::Value;

use super::index::IndexedSide;
use crate::knowledge::engines::KnownEngine;
use crate::kubernetes::kinds::{WORKLOADS, group_and_kind, template_path};
use crate::kubernetes::tree::ObjectTree;
use crate::scan::containers::{ConfigReference, WorkloadPod, command_line, is_within};

pub(super) fn read_pod(object: &Value) -> Option<WorkloadPod<'_, Value>> {
    let kind = object.text("kind");
    WORKLOADS.contains(&group_and_kind(object)).then(|| WorkloadPod {
        kind,
        name: object.text("metadata.name"),
        namespace: object.text("metadata.namespace"),
        object,
        spec: &object.at(template_path(kind))["spec"],
    })
}

/// The pod of a workload that keeps running, unlike a job or a pod for debugging.
pub(super) fn read_lasting_pod(object: &Value) -> Option<WorkloadPod<'_, Value>> {
    read_pod(object).filter(|pod| !matches!(pod.kind, "Job" | "CronJob" | "Pod"))
}

/// The name of the PVC or of the PVC template behind a volume.
pub(super) fn claim_name<'a>(pod: &WorkloadPod<'a, Value>, volume: &str) -> Option<&'a str> {
    let source = pod.volume(volume);
    let template = source.at("metadata.name").as_str();
    template.or(source.at("persistentVolumeClaim.claimName").as_str())
}

/// The PVCs and PVC templates that a container or a sidecar mounts. With `needs_writer`, read-only mounts are left out.
pub(super) fn mounted_claims<'a>(pod: &WorkloadPod<'a, Value>, needs_writer: bool) -> BTreeSet<&'a str> {
    let initial = pod.spec["initContainers"].items().iter();
    let sidecars = initial.filter(|container| container["restartPolicy"] == "Always");
    let mut claims = BTreeSet::new();
    for container in pod.spec["containers"].items().iter().chain(sidecars) {
        let mounts = container["volumeMounts"].items().iter();
        for mount in mounts.chain(container["volumeDevices"].items()) {
            if !needs_writer || mount["readOnly"] != true {
                claims.extend(claim_name(pod, mount.text("name")));
            }
        }
    }
    claims
}

/// Whether the files show the pods that mount a ConfigMap, and none of them has a lasting volume.
pub(super) fn is_mounted_only_by_caches(side: &IndexedSide<'_>, config_map: &Value) -> bool {
    let name = config_map.text("metadata.name");
    let namespace = config_map.text("metadata.namespace");
    let workloads = WORKLOADS.iter().flat_map(|(_, kind)| side.of_kind(kind, namespace));
    let pods = workloads.filter_map(|workload| read_lasting_pod(workload));
    let readers = Vec::from_iter(pods.filter(|pod| mounts_config_map(pod, name)));
    !readers.is_empty() && readers.iter().all(|pod| pod.lasting_volumes().next().is_none())
}

fn mounts_config_map(pod: &WorkloadPod<'_, Value>, name: &str) -> bool {
    let mut references = pod.spec["volumes"].items().iter().flat_map(ConfigReference::in_volume);
    references.any(|reference| reference.kind == "ConfigMap" && reference.name == name)
}

/// A container that runs a known engine on a volume that outlives the pod.
pub(super) struct PersistentServer<'a> {
    pub engine: &'static KnownEngine,
    pub container: &'a Value,
    /// The mounts that may hold its data.
    pub mounts: Vec<&'a Value>,
}

impl<'a> PersistentServer<'a> {
    pub(super) fn find_all(pod: &WorkloadPod<'a, Value>) -> Vec<Self> {
        let containers = pod.spec["containers"].items().iter();
        containers.filter_map(|container| Self::read(pod, container)).collect()
    }

    fn read(pod: &WorkloadPod<'a, Value>, container: &'a Value) -> Option<Self> {
        let engine = KnownEngine::from_image(container.text("image"))?;
        let all = container["volumeMounts"].items().iter();
        let (usual, others): (Vec<_>, Vec<_>) = all
            .filter(|mount| mount["readOnly"] != true && pod.outlives_pod(mount.text("name")))
            .partition(|mount| is_data_directory(engine, mount.text("mountPath")));

        // A setting can move the data to any other mount. But a sidecar that writes dumps has the image too.
        let mounts = if usual.is_empty() && starts_server(engine, container) {
            others
        } else {
            usual
        };
        (!mounts.is_empty()).then_some(Self {
            engine,
            container,
            mounts,
        })
    }
}

fn is_data_directory(engine: &KnownEngine, path: &str) -> bool {
    let mut directories = engine.directories.iter();
    directories.any(|directory| is_within(path, directory) || is_within(directory, path))
}

fn starts_server(engine: &KnownEngine, container: &Value) -> bool {
    let mut programs = command_line(container)
        .into_iter()
        .filter_map(|word| word.rsplit('/').next());
    container["command"].is_null() || programs.any(|program| engine.is_started_by(program))
}
