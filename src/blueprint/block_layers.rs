//! Merges the layers of a `kubernetes` block, and finds the layer that a merged value comes from.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde_json::{Value, json};

use super::raw::block::{BlockFields, KeptPart, PROBES, RegionalBlock, ServiceBlock};
use crate::blueprint::raw;
use crate::document::{Path, Step};
use crate::kubernetes::node_selection::REQUIRED;
use crate::kubernetes::tree::array_or_empty;
use crate::path;

const ELIGIBLE_NODES: &str = "eligibleNodes";
const DEPLOYMENT_SPEC: [&str; 4] = [
    "minReadySeconds",
    "progressDeadlineSeconds",
    "revisionHistoryLimit",
    "strategy",
];
const CRON_JOB_SPEC: [&str; 6] = [
    "failedJobsHistoryLimit",
    "jobTemplate",
    "startingDeadlineSeconds",
    "successfulJobsHistoryLimit",
    "suspend",
    "timeZone",
];
const JOB_SPEC: [&str; 3] = ["podFailurePolicy", "podReplacementPolicy", "ttlSecondsAfterFinished"];

/// Lays one value over another. Maps merge. Lists append, but an item replaces an earlier layer's of the same identity.
pub(crate) fn merge_value(base: &mut Value, layer: &Value) {
    match (base, layer) {
        (Value::Object(base), Value::Object(layer)) => {
            for (key, value) in layer {
                match base.get_mut(key) {
                    Some(own) if key == "nodeSelectorTerms" => *own = intersect_terms(own, value),
                    // Two command lines do not make a third, and a hook has one handler.
                    Some(own) if !matches!(key.as_str(), "command" | "preStop" | "postStart") => {
                        merge_value(own, value)
                    }
                    _ => drop(base.insert(key.clone(), value.clone())),
                }
            }
        }
        (Value::Array(base), Value::Array(layer)) => {
            let earlier = base.len();
            for item in layer {
                match base[..earlier]
                    .iter_mut()
                    .find(|own| item_identity(own) == item_identity(item))
                {
                    Some(own) => own.clone_from(item),
                    None => base.push(item.clone()),
                }
            }
        }
        (base, layer) => base.clone_from(layer),
    }
}

/// A node needs to match only one term, so appended terms would widen the selection. As in `nodeSelector`, the
/// conditions of both layers apply, and the later one wins for the same label.
fn intersect_terms(earlier: &Value, later: &Value) -> Value {
    let mut terms = Vec::new();
    for inherited in array_or_empty(earlier) {
        for mut term in array_or_empty(later).iter().cloned() {
            for list in ["matchExpressions", "matchFields"] {
                let own = array_or_empty(&term[list]);
                let others = array_or_empty(&inherited[list])
                    .iter()
                    .filter(|it| own.iter().all(|own| own["key"] != it["key"]));
                let all = Vec::from_iter(own.iter().chain(others).cloned());
                if all.len() > own.len() && term.is_object() && term.get(list).is_none_or(Value::is_array) {
                    term[list] = all.into();
                }
            }
            terms.push(term);
        }
    }
    if terms.is_empty() { later.clone() } else { terms.into() }
}

fn item_identity(item: &Value) -> &Value {
    item.get("mountPath").or_else(|| item.get("name")).unwrap_or(item)
}

/// One written block.
#[derive(Debug)]
struct BlockLayer {
    at: Path,
    value: Value,
}

/// The layers of `platform.workloads`, or those of one service.
pub(crate) struct BlockLayers {
    common: Arc<BlockLayer>,
    regions: BTreeMap<String, Arc<BlockLayer>>,
}

impl BlockLayers {
    pub(crate) fn new(at: &Path, block: &RegionalBlock) -> Self {
        let layer = |at: Path, fields: &BlockFields| {
            Arc::new(BlockLayer {
                at,
                value: json!(fields),
            })
        };
        let regions = block
            .regions
            .iter()
            .map(|(name, own)| (name.clone(), layer(at.key("regions").key(name), own)));
        Self {
            common: layer(at.clone(), &block.common),
            regions: regions.collect(),
        }
    }

    fn in_region(&self, region: Option<&str>) -> impl Iterator<Item = &Arc<BlockLayer>> {
        std::iter::once(&self.common).chain(region.and_then(|name| self.regions.get(name)))
    }
}

/// The block of a service in one region.
#[derive(Debug)]
pub(crate) struct MergedBlock {
    /// A map of the block's keys: `pod`, `container` and the others.
    pub value: Value,
    pub eligible_nodes: BTreeMap<String, u32>,
    layers: Vec<Arc<BlockLayer>>,
    /// The service's own block, written or not.
    own: Path,
}

impl MergedBlock {
    fn new(spec: &raw::Service, defaults: Option<&BlockLayers>, own: &BlockLayers, region: Option<&str>) -> Self {
        let mut layers = Vec::from_iter(defaults.iter().flat_map(|it| it.in_region(region)).cloned());
        let inherited = layers.len();
        let mut value = json!({});
        layers.iter().for_each(|layer| merge_value(&mut value, &layer.value));
        remove_unsuited_defaults(&mut value, spec);
        let default_pool = node_pool(&value);
        layers.extend(own.in_region(region).cloned());
        layers[inherited..]
            .iter()
            .for_each(|layer| merge_value(&mut value, &layer.value));
        // The platform's count says nothing about another pool.
        let counting = if node_pool(&value) == default_pool {
            &layers[..]
        } else {
            &layers[inherited..]
        };
        let counts = counting.iter().rev().find_map(|layer| layer.value.get(ELIGIBLE_NODES));
        value[ELIGIBLE_NODES] = counts.cloned().unwrap_or_default();
        let eligible_nodes = serde_json::from_value(value[ELIGIBLE_NODES].clone()).unwrap_or_default();
        Self {
            value,
            eligible_nodes,
            layers,
            own: own.common.at.clone(),
        }
    }

    /// The merged value at a path below the block, or null.
    pub(crate) fn value_at(&self, field: &Path) -> &Value {
        field.steps().iter().fold(&self.value, child_value)
    }

    /// The place in the blueprint that gives a merged value. For an absent one, it is the place to write it.
    pub(crate) fn source(&self, field: &Path) -> Path {
        let steps = field.steps();
        for length in (1..=steps.len()).rev() {
            if let Some(found) = self
                .layers
                .iter()
                .rev()
                .find_map(|layer| self.locate(layer, &steps[..length]))
            {
                return found.join(&steps[length..]);
            }
        }
        self.own.join(steps)
    }

    /// An item's own layer has an equal one. A merged term of a node affinity has none, so its list stands for it.
    fn locate(&self, layer: &BlockLayer, steps: &[Step]) -> Option<Path> {
        let mut merged = &self.value;
        let mut written = &layer.value;
        let mut own_steps = Vec::new();
        for step in steps {
            merged = child_value(merged, step);
            let own = match step {
                Step::Index(index) if written[index] != *merged => {
                    Step::Index(array_or_empty(written).iter().position(|item| item == merged)?)
                }
                Step::Index(_) | Step::Key(_) => step.clone(),
            };
            written = child_value(written, &own);
            own_steps.push(own);
        }
        (!written.is_null() && !merged.is_null()).then(|| layer.at.join(&own_steps))
    }
}

fn child_value<'a>(parent: &'a Value, step: &Step) -> &'a Value {
    match step {
        Step::Key(key) => &parent[key],
        Step::Index(index) => &parent[index],
    }
}

fn node_pool(block: &Value) -> [Value; 2] {
    let mut selector = block["pod"]["nodeSelector"].as_object().cloned().unwrap_or_default();
    selector.retain(|key, value| key != "kubernetes.io/os" || value != "linux");
    [
        selector.into(),
        block["pod"]["affinity"]["nodeAffinity"][REQUIRED].clone(),
    ]
}

/// One set of defaults serves services, workers and jobs, so each takes only the fields that it has.
fn remove_unsuited_defaults(defaults: &mut Value, spec: &raw::Service) {
    let mut remove = |pointer: &str, keys: &[&str], applies: bool| {
        if let Some(Value::Object(fields)) = defaults.pointer_mut(pointer).filter(|_| !applies) {
            fields.retain(|key, _| !keys.contains(&key.as_str()));
        }
    };
    remove("/spec", &DEPLOYMENT_SPEC, !spec.is_job());
    remove("/spec", &CRON_JOB_SPEC, spec.schedule.is_some());
    remove("/spec", &JOB_SPEC, spec.is_job() && spec.schedule.is_none());
    remove("/pod", &["restartPolicy"], spec.is_job());
    remove("/container", &PROBES, spec.port != 0);
    remove("", &["service", "serviceMetadata"], spec.port != 0);
    remove("", &["routeMetadata"], spec.route.is_some());
    if let Some(Value::Array(variables)) = defaults.pointer_mut("/container/env") {
        let is_set = |name: &str| spec.variables.contains_key(name) || spec.secrets.contains_key(name);
        variables.retain(|variable| !variable["name"].as_str().is_some_and(is_set));
    }
}

/// The block of a service in all regions.
#[derive(Debug)]
pub(crate) struct ResolvedBlock {
    common: MergedBlock,
    regions: BTreeMap<String, MergedBlock>,
    pub keep: BTreeSet<KeptPart>,
    pub unread: Vec<String>,
}

impl ResolvedBlock {
    pub(crate) fn new(name: &str, spec: &raw::Service, defaults: Option<&BlockLayers>, written: ServiceBlock) -> Self {
        let own = BlockLayers::new(&path!["services", name, "kubernetes"], &written.fields);
        let names = defaults
            .iter()
            .flat_map(|it| it.regions.keys())
            .chain(own.regions.keys());
        Self {
            common: MergedBlock::new(spec, defaults, &own, None),
            regions: names
                .map(|name| (name.clone(), MergedBlock::new(spec, defaults, &own, Some(name))))
                .collect(),
            keep: written.keep,
            unread: written.unread,
        }
    }

    /// `None` stands for a region without values of its own.
    pub(crate) fn in_region(&self, region: Option<&str>) -> &MergedBlock {
        region.and_then(|name| self.regions.get(name)).unwrap_or(&self.common)
    }
}
