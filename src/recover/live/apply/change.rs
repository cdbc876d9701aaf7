//! What a stage changes in each object of a region.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use anyhow::{anyhow, ensure};
use serde_json::{Value, json};

use super::merge::StageMerge;
use crate::blueprint::names::EPOCH;
use crate::diff::parse_objects;
use crate::env::{Env, Os};
use crate::kubernetes::tree::array_or_empty;

/// The annotation from which a client-side apply learns which fields to remove.
pub(super) const LAST_APPLIED: &str = "kubectl.kubernetes.io/last-applied-configuration";

/// Objects by their [`object_name`].
pub(super) type NamedObjects = BTreeMap<String, Value>;

/// The name by which kubectl finds an object.
pub(super) fn object_name(object: &Value) -> String {
    let [api, kind, name] = [&object["apiVersion"], &object["kind"], &object["metadata"]["name"]]
        .map(|text| text.as_str().unwrap_or_default());
    match api.split_once('/') {
        Some((group, version)) => format!("{kind}.{version}.{group}/{name}"),
        None => format!("{kind}/{name}"),
    }
}

pub(super) fn epoch_of(object: &Value) -> Option<u32> {
    object["metadata"]["annotations"][EPOCH].as_str()?.parse().ok()
}

pub(super) fn without_epoch(object: &Value) -> Value {
    let mut object = object.clone();
    if let Some(metadata) = object.get_mut("metadata").and_then(Value::as_object_mut)
        && let Some(annotations) = metadata.get_mut("annotations").and_then(Value::as_object_mut)
    {
        annotations.remove(EPOCH);
        if annotations.is_empty() {
            metadata.remove("annotations");
        }
    }
    object
}

/// Reads the objects of a rendered `REGION/kubernetes`.
pub(crate) fn read_objects(directory: &Path) -> anyhow::Result<NamedObjects> {
    let read = |name: &str| {
        let file = directory.join(name);
        let bytes = Os
            .read(&file)
            .map_err(|error| anyhow!("cannot read {}: {error}", file.display()))?;
        parse_objects(&file.display().to_string(), &String::from_utf8_lossy(&bytes)).map_err(anyhow::Error::msg)
    };
    let index = read("kustomization.yaml")?;
    let mut objects = NamedObjects::new();
    for file in index
        .iter()
        .flat_map(|index| array_or_empty(&index["resources"]))
        .filter_map(Value::as_str)
    {
        for object in read(file)? {
            ensure!(
                object["metadata"]["name"].is_string(),
                "{file} has an object without a name"
            );
            objects.insert(object_name(&object), object);
        }
    }
    ensure!(!objects.is_empty(), "{} has no objects", directory.display());
    Ok(objects)
}

/// The order of the writes. A pod that started before its settings arrived would keep the former ones.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum WriteOrder {
    Namespace,
    Settings,
    Rest,
}

/// One object in the former tree and in the stage.
pub(super) struct ObjectChange {
    pub name: String,
    /// `Null` if the object is new.
    pub old: Value,
    pub new: Value,
    /// The minimum of the autoscaler that sizes it in the stage.
    least_replicas: Option<u64>,
}

/// Pairs the objects of a stage with their former selves. Objects that the stage lacks are left alone.
pub(super) fn pair_objects(mut former: NamedObjects, stage: NamedObjects) -> Vec<ObjectChange> {
    let scalers = stage
        .values()
        .filter(|object| object["kind"] == "HorizontalPodAutoscaler");
    let minimum = |scaler: &Value| {
        let to = &scaler["spec"]["scaleTargetRef"];
        let target = json!({"apiVersion": to["apiVersion"], "kind": to["kind"], "metadata": to});
        (
            object_name(&target),
            scaler["spec"]["minReplicas"].as_u64().unwrap_or(1),
        )
    };
    let least: BTreeMap<String, u64> = scalers.map(minimum).collect();
    let pair = |(name, new): (String, Value)| ObjectChange {
        old: former.remove(&name).unwrap_or_default(),
        least_replicas: least.get(&name).copied(),
        name,
        new,
    };
    stage.into_iter().map(pair).collect()
}

impl ObjectChange {
    pub(super) fn order(&self) -> WriteOrder {
        match self.new["kind"].as_str() {
            Some("Namespace") => WriteOrder::Namespace,
            Some("ConfigMap" | "ServiceAccount" | "PriorityClass" | "ObjectStore") => WriteOrder::Settings,
            _ => WriteOrder::Rest,
        }
    }

    /// Whether more than the epoch changes.
    pub(super) fn is_substantial(&self) -> bool {
        without_epoch(&self.old) != without_epoch(&self.new)
    }

    /// Whether the object is new, and somebody has made it from this stage, perhaps with patches.
    fn is_created(&self, live: &Value) -> bool {
        self.old.is_null() && epoch_of(live).is_some() && epoch_of(live) == epoch_of(&self.new)
    }

    /// The live object after the change, and the paths at which that replaces somebody's own value.
    pub(super) fn merge_into(&self, live: &Value) -> (Value, BTreeSet<String>) {
        if self.is_created(live) {
            return (live.clone(), BTreeSet::new());
        }
        let mut merge = StageMerge::new(epoch_of(live) >= epoch_of(&self.new));
        let mut merged = merge.merge(&self.old, &self.new, live);
        let replicas = |object: &Value| object["spec"]["replicas"].as_u64();
        // An autoscaler ignores a workload at zero, and a removed count would fall back to one pod.
        if let Some(least) = self.least_replicas
            && replicas(&self.old).is_some()
            && replicas(&self.new).is_none()
        {
            merged["spec"]["replicas"] = replicas(live).filter(|count| *count > 0).unwrap_or(least).into();
            merge.overwritten.remove("spec.replicas");
        }
        // A Job cannot change. One that must run again has a new name.
        if live["kind"] == "Job" {
            merged["spec"] = live["spec"].clone();
        }
        let record = live["metadata"]["annotations"][LAST_APPLIED].as_str();
        if let Some(record) = record.and_then(|text| serde_json::from_str::<Value>(text).ok())
            && merged != *live
            && (self.is_substantial() || epoch_of(&record).is_none())
        {
            let record = StageMerge::new(false).merge(&self.old, &self.new, &record);
            merged["metadata"]["annotations"][LAST_APPLIED] = format!("{record}\n").into();
        }
        (merged, merge.overwritten)
    }
}
