//! Compares the pods and PVCs of a datastore with its rendered StatefulSets.

use serde_json::Value;

use super::evidence::PodEvidence;
use super::rendered::{DatastoreManifest, PodProgram, object_name, pod_names};
use crate::diff::{Change, Comparison, RatingAdvice, Risk, RiskRating};
use crate::knowledge::quantities::kubernetes_quantity;
use crate::kubernetes::tree::{array_or_empty, str_or_empty};
use crate::state::datastores::POD_OF_DEPLOYMENT;

pub(super) fn compare_pods(manifest: &DatastoreManifest<'_>, evidence: &PodEvidence<'_>) -> Comparison {
    let mut all = Comparison::default();
    let Ok(pods) = &evidence.survey.pods else { return all };
    for rendered in manifest.stateful_sets() {
        for name in evidence.expected_pods(rendered) {
            let change =
                stopped_pod(manifest, evidence, &name).or_else(|| unfinished_rollout(evidence, rendered, &name));
            all.add(manifest.compared_object("Pod", &name, Vec::from_iter(change)));
        }

        let declared = pod_names(rendered);
        for (name, pod) in pods {
            let owner = &pod["metadata"]["ownerReferences"][0];
            if owner["kind"] == "StatefulSet" && owner["name"] == object_name(rendered) && !declared.contains(name) {
                // The change to `spec.replicas` has the risk of the removal.
                let rating = RiskRating::new(Risk::None, "the blueprint no longer has this member")
                    .by(RatingAdvice::run(&manifest.roll_script()).after("after the apply,"));
                let change = Change::between("state", pod["status"]["phase"].clone(), "removed", rating);
                all.add(manifest.compared_object("Pod", name, vec![change]));
            }
        }
    }
    all
}

fn stopped_pod(manifest: &DatastoreManifest<'_>, evidence: &PodEvidence<'_>, name: &str) -> Option<Change> {
    let pod = evidence.pod(name);
    let state = pod.map_or(Some("missing"), abnormal_state)?;
    let mut why = "the datastore runs with fewer pods than the blueprint declares".to_owned();
    if let Some(message) = pod.and_then(|pod| failed_condition(pod, "PodScheduled")?["message"].as_str()) {
        why = format!("{why}; the scheduler reports: {message}");
    }

    let object = match pod {
        Some(pod) => format!("pod/{}", object_name(pod)),
        None if name.starts_with(POD_OF_DEPLOYMENT) => name.to_owned(),
        None => format!("pod/{name}"),
    };
    let events = format!("`{} events --for {object}` shows the cause", evidence.kubectl);
    let how = match manifest.program {
        PodProgram::Etcd => events.into(),
        PodProgram::Patroni | PodProgram::Redis(_) => {
            let script = manifest.roll_script();
            RatingAdvice::script(&script, format!("run {script}; if the pod does not start, {events}"))
        }
    };
    Some(Change::between(
        "state",
        state,
        "Ready",
        RiskRating::new(Risk::None, why).by(how),
    ))
}

/// The state of a pod that does not serve, in the words of `kubectl get pods`.
fn abnormal_state(pod: &Value) -> Option<&str> {
    if pod["metadata"]["deletionTimestamp"].is_string() {
        return Some("Terminating");
    }
    let containers = array_or_empty(&pod["status"]["containerStatuses"]);
    if let Some(reason) = containers
        .iter()
        .find_map(|it| it["state"]["waiting"]["reason"].as_str())
    {
        return Some(reason);
    }
    match pod["status"]["phase"].as_str().unwrap_or("Pending") {
        "Running" => failed_condition(pod, "Ready").map(|_| "NotReady"),
        phase => Some(phase),
    }
}

fn failed_condition<'a>(pod: &'a Value, name: &str) -> Option<&'a Value> {
    let conditions = array_or_empty(&pod["status"]["conditions"]);
    conditions
        .iter()
        .find(|it| it["type"] == name && it["status"] != "True")
}

/// An old pod that Kubernetes replaces by itself. Old pods under `OnDelete` are a difference of their StatefulSet.
fn unfinished_rollout(evidence: &PodEvidence<'_>, rendered: &Value, name: &str) -> Option<Change> {
    let deployed = evidence.deployed_set(rendered)?;
    let wanted = deployed["status"]["updateRevision"].as_str()?;
    let running = evidence.pod(name)?["metadata"]["labels"]["controller-revision-hash"].as_str()?;
    if running == wanted || deployed["spec"]["updateStrategy"]["type"] == "OnDelete" {
        return None;
    }

    let rating = RiskRating::new(Risk::RollingRestart, "Kubernetes has not replaced this pod yet").by(format!(
        "wait with `{} rollout status statefulset/{}`",
        evidence.kubectl,
        object_name(rendered)
    ));
    Some(Change::between("revision", running, wanted, rating))
}

/// A PVC that is larger than declared is no difference, because no volume can shrink.
pub(super) fn compare_claims(manifest: &DatastoreManifest<'_>, evidence: &PodEvidence<'_>) -> Comparison {
    let mut all = Comparison::default();
    let Ok(claims) = &evidence.survey.claims else {
        return all;
    };
    for rendered in manifest.stateful_sets() {
        for template in array_or_empty(&rendered["spec"]["volumeClaimTemplates"]) {
            for pod in pod_names(rendered) {
                let name = format!("{}-{pod}", object_name(template));
                if let Some(claim) = claims.get(&name) {
                    let changes = Vec::from_iter(small_claim(manifest, template, claim));
                    all.add(manifest.compared_object("PersistentVolumeClaim", &name, changes));
                }
            }
        }
    }
    all
}

fn small_claim(manifest: &DatastoreManifest<'_>, template: &Value, claim: &Value) -> Option<Change> {
    let wanted = str_or_empty(&template["spec"]["resources"]["requests"]["storage"]);
    let wanted_size = kubernetes_quantity(wanted)?;
    let is_small = |size: &Value| kubernetes_quantity(str_or_empty(size)).is_some_and(|size| size < wanted_size);
    let rating = |why: &'static str| RiskRating::new(Risk::Reload, why).by(RatingAdvice::run(&manifest.roll_script()));

    let requested = &claim["spec"]["resources"]["requests"]["storage"];
    if is_small(requested) {
        let rating = rating("the PVC is smaller than the blueprint declares, and an apply does not expand it");
        return Some(Change::between(
            "spec.resources.requests.storage",
            requested.clone(),
            wanted,
            rating,
        ));
    }
    let capacity = &claim["status"]["capacity"]["storage"];
    let rating = rating("the expansion of the volume has not finished");
    is_small(capacity).then(|| Change::between("status.capacity.storage", capacity.clone(), wanted, rating))
}
