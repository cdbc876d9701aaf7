//! Whether the pods that a stage adds fit on the survivor's nodes and into its quotas.
//!
//! It counts requests, node selection and taints. It does not model pod affinities, spread constraints or volumes.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use anyhow::Context as _;
use serde_json::Value;

use super::placement::{instance_pod, may_run_on};
use super::result::{ReadyResult, ReadyTopic};
use crate::blueprint::cloudnative::RESTORE_SOURCE;
use crate::knowledge::quantities::kubernetes_quantity;
use crate::kubernetes::requests::{pod_amount, quantity};
use crate::procedure::site::{RecoverySite, jsonpath_per_item};
use crate::recover::live::executor::{CheckResult, CommandExecutor};

const RESOURCES: [&str; 3] = ["cpu", "memory", "pods"];

/// The pods that a workload lacks.
struct PodDemand {
    name: String,
    count: i128,
    /// The spec of one pod.
    pod: Value,
}

fn object_name(object: &Value) -> &str {
    object["metadata"]["name"].as_str().unwrap_or_default()
}

/// `staged` are the site's objects after the failover. `most_nodes` is `nodes.count` of its region.
pub(crate) fn judge_room(
    executor: &CommandExecutor,
    site: &RecoverySite,
    staged: &[Value],
    most_nodes: Option<u32>,
) -> ReadyResult {
    let list = |kinds: &str| -> anyhow::Result<Vec<Value>> {
        let text = executor.output(&site.kubectl(&["get", kinds, "--output=json"]))?;
        let list: Value = serde_json::from_str(&text).unwrap_or_default();
        list["items"]
            .as_array()
            .cloned()
            .with_context(|| format!("kubectl gave no list of {kinds}"))
    };
    let ask = || -> anyhow::Result<CheckResult> {
        let demands = list_demands(staged, &list("deployments,statefulsets")?);
        if demands.is_empty() {
            return Ok(CheckResult::Yes);
        }
        if let Some(why) = list("resourcequotas")?
            .iter()
            .find_map(|quota| exceeded_quota(quota, &demands))
        {
            return Ok(CheckResult::No(why));
        }
        let nodes = list("nodes")?;
        let left_over = place_pods(&demands, &nodes, &ask_requests(executor, site)?).join(", ");
        Ok(match most_nodes.filter(|most| *most as usize > nodes.len()) {
            _ if left_over.is_empty() => CheckResult::Yes,
            Some(most) => CheckResult::Unknown(format!(
                "no node has room for {left_over}; nodes.count allows {most} nodes, but only the provider knows \
                 whether it has the capacity"
            )),
            None => CheckResult::No(format!("no node has room for {left_over}; add nodes")),
        })
    };
    let seen = ask().unwrap_or_else(|why| CheckResult::Unknown(why.to_string()));
    ReadyTopic::Room.judge(
        format!("{} has room for the pods that the failover adds", site.region),
        seen,
    )
}

/// The largest pods come first, because they are the hardest to place.
fn list_demands(staged: &[Value], running: &[Value]) -> Vec<PodDemand> {
    let ready: BTreeMap<_, _> = running
        .iter()
        .map(|workload| {
            (
                (workload["kind"].as_str(), object_name(workload)),
                &workload["status"]["readyReplicas"],
            )
        })
        .collect();
    let scalers = staged.iter().map(|object| &object["spec"]).filter_map(|spec| {
        let least = spec["minReplicas"]
            .as_i64()
            .or_else(|| spec["minReplicaCount"].as_i64());
        spec["scaleTargetRef"]["name"].as_str().zip(least)
    });
    let least: BTreeMap<&str, i64> = scalers.collect();
    let demands = staged.iter().filter_map(|object| {
        let kind = object["kind"].as_str();
        let name = object_name(object);
        let spec = &object["spec"];
        let (wanted, pod) = match kind? {
            "Deployment" | "StatefulSet" => (
                spec["replicas"].as_i64().or_else(|| least.get(name).copied()),
                spec["template"]["spec"].clone(),
            ),
            // Any other Cluster runs already, even if it was once restored.
            "Cluster" if spec["bootstrap"]["recovery"]["source"] == RESTORE_SOURCE && spec["replica"].is_null() => {
                (spec["instances"].as_i64(), instance_pod(spec))
            }
            _ => return None,
        };
        let count = wanted.unwrap_or(1) - ready.get(&(kind, name)).and_then(|count| count.as_i64()).unwrap_or(0);
        (count > 0).then(|| PodDemand {
            name: name.to_owned(),
            count: count.into(),
            pod,
        })
    });
    let mut demands: Vec<PodDemand> = demands.collect();
    demands.sort_by_cached_key(|demand| Reverse(RESOURCES.map(|resource| pod_amount(&demand.pod, resource))));
    demands
}

/// A quota with scopes may not apply to these pods, and counts all the same.
fn exceeded_quota(quota: &Value, demands: &[PodDemand]) -> Option<String> {
    quota["status"]["hard"].as_object()?.iter().find_map(|(key, hard)| {
        let added: i128 = demands
            .iter()
            .map(|demand| demand.count * pod_amount(&demand.pod, key))
            .sum();
        let used = &quota["status"]["used"][key];
        (added > 0 && quantity(used).unwrap_or(0) + added > quantity(hard).unwrap_or(0)).then(|| {
            format!(
                "the ResourceQuota {} allows {hard} of {key}, and {used} are used; raise it",
                object_name(quota)
            )
        })
    })
}

/// What the pods of all namespaces request, by node.
fn ask_requests(executor: &CommandExecutor, site: &RecoverySite) -> anyhow::Result<BTreeMap<String, [i128; 3]>> {
    let [cpu, memory] = ["cpu", "memory"].map(|resource| {
        ["containers[*]", "initContainers[?(@.restartPolicy==\"Always\")]"]
            .map(|containers| format!("{{.spec.{containers}.resources.requests.{resource}}}"))
            .join(" ")
    });
    let columns = jsonpath_per_item(&format!("{{.spec.nodeName}}|{cpu}|{memory}|1"));
    let unfinished = "--field-selector=status.phase!=Succeeded,status.phase!=Failed";
    let pods = executor.output(&site.kubectl(&["get", "pods", "--all-namespaces", unfinished, &columns]))?;
    let mut requested: BTreeMap<String, [i128; 3]> = BTreeMap::new();
    for (node, columns) in pods.lines().filter_map(|line| line.split_once('|')) {
        for (sum, column) in requested
            .entry(node.to_owned())
            .or_default()
            .iter_mut()
            .zip(columns.split('|'))
        {
            *sum += column.split_whitespace().filter_map(kubernetes_quantity).sum::<i128>();
        }
    }
    Ok(requested)
}

/// Fills one node after the other, and names the pods that are left over.
fn place_pods(demands: &[PodDemand], nodes: &[Value], requested: &BTreeMap<String, [i128; 3]>) -> Vec<String> {
    let free_on = |node: &Value| -> [i128; 3] {
        let used = requested.get(object_name(node)).copied().unwrap_or_default();
        std::array::from_fn(|at| quantity(&node["status"]["allocatable"][RESOURCES[at]]).unwrap_or(0) - used[at])
    };
    let mut free: Vec<[i128; 3]> = nodes.iter().map(free_on).collect();
    let mut left_over = Vec::new();
    for demand in demands {
        let size = RESOURCES.map(|resource| pod_amount(&demand.pod, resource));
        let mut count = demand.count;
        for (_, free) in nodes
            .iter()
            .zip(&mut free)
            .filter(|(node, _)| may_run_on(&demand.pod, node))
        {
            let fitting = free
                .iter()
                .zip(size)
                .filter_map(|(free, size)| free.checked_div(size))
                .min();
            let placed = fitting.unwrap_or(0).clamp(0, count);
            free.iter_mut()
                .zip(size)
                .for_each(|(free, size)| *free -= placed * size);
            count -= placed;
            if count == 0 {
                break;
            }
        }
        if count > 0 {
            left_over.push(format!("{count} × {}", demand.name));
        }
    }
    left_over
}
