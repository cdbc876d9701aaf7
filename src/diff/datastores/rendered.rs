//! Finds the datastores among the rendered Kubernetes objects.

use serde_json::Value;

use crate::blueprint::names::COMPONENT;
use crate::blueprint::redis_topology::runs_standalone_server;
use crate::blueprint::{Blueprint, Redis};
use crate::diff::kubernetes::parse_objects;
use crate::diff::{Change, Comparison, SubjectKind};
use crate::kubernetes::id::ObjectId;
use crate::kubernetes::tree::{array_or_empty, str_or_empty};
use crate::path;
use crate::render::{Artifact, ArtifactKind, ArtifactSet};
use crate::state::LiveKind;
use crate::state::datastores::POD_OF_DEPLOYMENT;

/// The program that the pods of a manifest run.
#[derive(Clone, Copy)]
pub(super) enum PodProgram<'a> {
    Patroni,
    Etcd,
    Redis(&'a Redis),
}

/// A rendered manifest with the StatefulSets of one datastore.
pub(super) struct DatastoreManifest<'a> {
    pub artifact: &'a Artifact,
    pub region: &'a str,
    pub namespace: &'a str,
    pub program: PodProgram<'a>,
    /// The directory of its scripts, such as `home/redis/sessions`.
    pub directory: String,
    objects: Vec<Value>,
}

pub(super) fn find_manifests<'a>(blueprint: &'a Blueprint, set: &'a ArtifactSet) -> Vec<DatastoreManifest<'a>> {
    set.values()
        .filter(|artifact| artifact.kind == ArtifactKind::Kubernetes && !artifact.is_stopped())
        .filter_map(|artifact| DatastoreManifest::read(blueprint, artifact))
        .collect()
}

impl<'a> DatastoreManifest<'a> {
    fn read(blueprint: &'a Blueprint, artifact: &'a Artifact) -> Option<Self> {
        let region = artifact.region.as_deref()?;
        let origin = artifact.origins.first()?;
        let postgres = blueprint
            .postgres
            .iter()
            .find(|it| origin.starts_with(&path!["postgres", &it.name]));
        let redis = blueprint
            .redis
            .iter()
            .find(|it| origin.starts_with(&path!["redis", &it.name]));
        let directory = match redis {
            Some(redis) => format!("{region}/redis/{}", redis.name),
            None => format!("{region}/patroni/{}", postgres?.name),
        };

        let objects = parse_objects(&artifact.path, &artifact.text).ok()?;
        let stateful_set = objects.iter().find(|object| runs_servers(object))?;
        let program = match stateful_set["metadata"]["labels"][COMPONENT].as_str()? {
            "database" => PodProgram::Patroni,
            "consensus" => PodProgram::Etcd,
            "cache" => PodProgram::Redis(redis?),
            _ => return None,
        };
        Some(Self {
            artifact,
            region,
            namespace: &blueprint.namespace,
            program,
            directory,
            objects,
        })
    }

    pub(super) const fn live_kind(&self) -> LiveKind {
        match self.program {
            PodProgram::Patroni | PodProgram::Etcd => LiveKind::Patroni,
            PodProgram::Redis(_) => LiveKind::Redis,
        }
    }

    /// Includes the Deployment of a standalone Redis that has no volume.
    pub(super) fn stateful_sets(&self) -> impl Iterator<Item = &Value> {
        self.objects.iter().filter(|object| runs_servers(object))
    }

    /// A file in one of the ConfigMaps that the pods of a StatefulSet mount.
    pub(super) fn mounted_file(&self, stateful_set: &Value, file: &str) -> Option<&str> {
        let volumes = array_or_empty(&stateful_set["spec"]["template"]["spec"]["volumes"]);
        self.objects
            .iter()
            .filter(|object| {
                volumes
                    .iter()
                    .any(|volume| volume["configMap"]["name"] == object_name(object))
            })
            .find_map(|object| object["data"][file].as_str())
    }

    pub(super) fn roll_script(&self) -> String {
        format!("{}/roll.sh", self.directory)
    }

    /// The comparison of an object that a controller derives from this manifest.
    pub(super) fn compared_object(&self, kind: &str, name: &str, changes: Vec<Change>) -> Comparison {
        let id = ObjectId {
            group: String::new(),
            kind: kind.to_owned(),
            namespace: self.namespace.to_owned(),
            name: name.to_owned(),
        };
        Comparison::of_subject(self.artifact, id.shown(), SubjectKind::Object(id), changes)
    }
}

fn runs_servers(object: &Value) -> bool {
    object["kind"] == "StatefulSet" || runs_standalone_server(object)
}

pub(super) fn object_name(object: &Value) -> &str {
    str_or_empty(&object["metadata"]["name"])
}

pub(super) fn pod_names(stateful_set: &Value) -> Vec<String> {
    let replicas = stateful_set["spec"]["replicas"].as_u64().unwrap_or(1);
    let name = object_name(stateful_set);
    if stateful_set["kind"] == "Deployment" {
        return vec![format!("{POD_OF_DEPLOYMENT}{name}")];
    }
    (0..replicas).map(|ordinal| format!("{name}-{ordinal}")).collect()
}
