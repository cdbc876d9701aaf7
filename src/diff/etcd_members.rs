//! Finds an edit of the number of etcd's pods, which a running etcd does not follow.

use serde::Deserialize;
use serde_json::Value;

use crate::blueprint::{Blueprint, names};
use crate::render::ArtifactSet;

/// A cluster whose etcd has another size than in the previous output.
pub(crate) struct EtcdResize {
    pub cluster: String,
    pub before: u64,
    pub after: u64,
}

/// `former_texts` returns the previous versions of a rendered file.
pub(crate) fn find_resize(
    blueprint: &Blueprint,
    set: &ArtifactSet,
    former_texts: impl Fn(&str) -> Vec<String>,
) -> Option<EtcdResize> {
    for cluster in blueprint.postgres_in_pods() {
        for region in &blueprint.regions {
            let path = format!(
                "{}/kubernetes/{}.yaml",
                region.name,
                names::postgres_etcd(&cluster.name)
            );
            let Some(after) = set.get(&path).and_then(|artifact| pod_count(&artifact.text)) else {
                continue;
            };
            let texts = former_texts(&path);
            if let Some(before) = texts
                .iter()
                .filter_map(|text| pod_count(text))
                .find(|count| *count != after)
            {
                return Some(EtcdResize {
                    cluster: cluster.name.clone(),
                    before,
                    after,
                });
            }
        }
    }
    None
}

/// The pods of the StatefulSet in a file. A stopped region has none, which says nothing about the membership.
fn pod_count(text: &str) -> Option<u64> {
    let mut objects = serde_yaml::Deserializer::from_str(text).map_while(|object| Value::deserialize(object).ok());
    let set = objects.find(|object| object["kind"] == "StatefulSet")?;
    set["spec"]["replicas"].as_u64().filter(|count| *count > 0)
}
