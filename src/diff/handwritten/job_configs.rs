//! Finds the CronJobs that take a script or variables from a ConfigMap.

use std::collections::BTreeMap;

use serde_json::Value;

use super::index::IndexedSide;
use super::pods::read_pod;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::containers::{ConfigReference, WorkloadPod};

/// A CronJob that exists on both sides, and refers to a ConfigMap after the change.
pub(super) struct ConfiguredJob<'a> {
    pub old: &'a Value,
    pub new: &'a Value,
    /// Whether its pods cannot start without the ConfigMap.
    pub is_required: bool,
}

/// The jobs by the namespace and the name of the ConfigMap.
pub(super) struct ConfiguredJobs<'a>(BTreeMap<[&'a str; 2], Vec<ConfiguredJob<'a>>>);

impl<'a> ConfiguredJobs<'a> {
    pub(super) fn find(old: &IndexedSide<'a>, new: &IndexedSide<'a>) -> Self {
        let mut jobs = BTreeMap::<_, Vec<_>>::new();
        for (id, &job) in new.objects.iter().filter(|(id, _)| id.kind == "CronJob") {
            let Some(&earlier) = old.objects.get(id) else {
                continue;
            };
            let Some(pod) = read_pod(&job.value) else {
                continue;
            };
            for (name, is_required) in read_config_maps(&pod) {
                jobs.entry([pod.namespace, name]).or_default().push(ConfiguredJob {
                    old: &earlier.value,
                    new: &job.value,
                    is_required,
                });
            }
        }
        Self(jobs)
    }

    pub(super) fn of<'s>(&'s self, config_map: &'s Value) -> &'s [ConfiguredJob<'s>] {
        let key = [config_map.text("metadata.namespace"), config_map.text("metadata.name")];
        self.0.get(&key).map_or(&[], Vec::as_slice)
    }
}

/// The names of the ConfigMaps that a pod takes files or variables from, and whether it requires each.
fn read_config_maps<'a>(pod: &WorkloadPod<'a, Value>) -> BTreeMap<&'a str, bool> {
    let volumes = pod.spec["volumes"].items().iter();
    let mut references = Vec::from_iter(volumes.flat_map(ConfigReference::in_volume));
    let lists = ["initContainers", "containers"].into_iter();
    for container in lists.flat_map(|list| pod.spec[list].items()) {
        for source in container["envFrom"].items() {
            references.extend(ConfigReference::find(source, "Ref"));
        }
        for variable in container["env"].items() {
            references.extend(ConfigReference::find(&variable["valueFrom"], "KeyRef"));
        }
    }

    let mut names = BTreeMap::new();
    for reference in references.iter().filter(|reference| reference.kind == "ConfigMap") {
        *names.entry(reference.name).or_default() |= reference.source["optional"] != true;
    }
    names
}
