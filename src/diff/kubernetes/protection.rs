//! Finds deployed settings that switch protection off. They show whoever owns them, and even if nobody is known to.

use serde_json::Value;

use super::backups;
use super::keys::item_key;
use super::owners::{FieldOwner, Owners};
use super::subject::{ARGO_OPTIONS, FLUX_PRUNE, RiskSubject, is_from_hagen};
use crate::blueprint::Blueprint;
use crate::blueprint::raw::GitOpsTool;
use crate::diff::path::format_path;
use crate::diff::{Change, ChangeKind, Risk, RiskRating, Step, content};
use crate::kubernetes::tree::array_or_empty;
use crate::state::ObjectId;

const UNDO: &str = "find out why it was set, then undo it on the deployed object";

/// The rating of an annotation, if this value of it switches protection off.
pub(super) fn rate_switch_annotation(name: &str, value: &Value) -> Option<RiskRating> {
    let text = value
        .as_str()
        .map_or_else(|| value.to_string(), str::to_ascii_lowercase);
    let (risk, why) = match (name, text.trim()) {
        (_, "" | "null" | "[]") => return None,
        ("cnpg.io/skipWalArchiving", "enabled") => {
            (Risk::DataLoss, "WAL is not archived, so no backup has new commits")
        }
        ("cnpg.io/skipEmptyWalArchiveCheck", "enabled") => {
            (Risk::DataLoss, "the Cluster may overwrite the archive of another one")
        }
        ("cnpg.io/validation", "disabled") => (Risk::DataLoss, "the operator accepts changes that destroy data"),
        ("cnpg.io/hibernation", "on" | "true") => (Risk::Outage, "the Cluster hibernates: no instance runs"),
        ("cnpg.io/fencedInstances", _) => (
            Risk::Outage,
            "fenced instances are stopped, and no failover replaces them",
        ),
        ("cnpg.io/reconciliationLoop", "disabled") => (
            Risk::Outage,
            "the operator neither repairs this Cluster nor fails it over",
        ),
        ("cnpg.io/reconcilePodSpec", "disabled") => {
            (Risk::Outage, "the operator does not roll changes out to the pods")
        }
        ("kustomize.toolkit.fluxcd.io/reconcile", "disabled")
        | ("kustomize.toolkit.fluxcd.io/ssa", "ignore" | "ifnotpresent") => (
            Risk::Outage,
            "Flux applies no change to this object, not even during a recovery",
        ),
        ("argocd.argoproj.io/skip-reconcile", "true") => (Risk::Outage, "Argo CD does not reconcile this object"),
        ("autoscaling.keda.sh/paused" | "autoscaling.keda.sh/paused-scale-out", "true")
        | ("autoscaling.keda.sh/paused-replicas", _) => (Risk::Outage, "KEDA is paused, so more load starts no pods"),
        _ => return None,
    };
    Some(RiskRating::new(risk, why))
}

/// Whether this value of an annotation stops a GitOps tool from deleting the object.
pub(super) fn prevents_pruning(name: &str, value: &Value) -> bool {
    name == FLUX_PRUNE && value == "disabled"
        || name == ARGO_OPTIONS && value.as_str().is_some_and(|options| options.contains("Prune=false"))
}

pub(super) fn prunable_rating() -> RiskRating {
    RiskRating::new(
        Risk::DataLoss,
        "without this annotation, Argo CD or Flux deletes the object once it is no longer rendered",
    )
}

/// The rating of a field below `spec`, if this value of it switches protection off.
pub(super) fn rate_switch_field(subject: RiskSubject<'_>, keys: &[&str], value: &Value) -> Option<RiskRating> {
    let (risk, why) = match (subject.kind, keys) {
        ("CronJob" | "ScheduledBackup", ["suspend"]) if value == true => return backups::stopped_rating(subject),
        ("CronJob" | "ScheduledBackup", ["schedule"]) if backups::never_runs(subject.kind, value) => {
            return backups::stopped_rating(subject);
        }
        // The webhook derives it from `cnpg.io/skipWalArchiving`, which has its own rating.
        ("Cluster", ["postgresql", "parameters", "archive_mode"]) => return None,
        ("Cluster", ["postgresql", "parameters", name]) => return content::parameter_drift(name, value),
        ("Cluster", ["plugins", "enabled"]) if value == false => {
            (Risk::DataLoss, "the plugin is switched off, so WAL is not archived")
        }
        ("Cluster", ["probes", "liveness", "isolationCheck", "enabled"]) if value == false => (
            Risk::DataLoss,
            "an isolated primary keeps taking writes, which a failover discards",
        ),
        ("Cluster", ["enablePDB"]) if value == false => (Risk::Outage, "a node drain may evict all instances at once"),
        ("Cluster", ["nodeMaintenanceWindow", "inProgress"]) if value == true => {
            (Risk::Outage, "the operator limits its repairs during node maintenance")
        }
        ("StatefulSet", ["persistentVolumeClaimRetentionPolicy", _]) if value == "Delete" => (
            Risk::DataLoss,
            "Kubernetes deletes the volumes of pods that are permanently removed",
        ),
        ("Deployment" | "StatefulSet", ["replicas"]) | ("Pooler", ["instances"]) if value == 0 => (
            Risk::Outage,
            "the workload was scaled to 0 pods, which also switches off an autoscaler",
        ),
        ("Deployment", ["paused"]) if value == true => {
            (Risk::Outage, "no change rolls out while the Deployment is paused")
        }
        ("Pooler", ["pgbouncer", "paused"]) if value == true => (Risk::Outage, "a paused pool makes every query wait"),
        ("Kustomization", ["suspend"]) if value == true => (Risk::Outage, "Flux is suspended and applies no change"),
        _ => return None,
    };
    Some(RiskRating::new(risk, why))
}

/// A deployed value that switches protection off, and differs from the rendered one.
struct ProtectionSwitch<'a> {
    steps: Vec<Step>,
    value: &'a Value,
    rating: RiskRating,
}

/// Collects the switches at and below `steps`.
fn collect_switches<'a>(
    subject: RiskSubject<'_>,
    steps: &mut Vec<Step>,
    (rendered, live): (&Value, &'a Value),
    found: &mut Vec<ProtectionSwitch<'a>>,
) {
    if rendered == live {
        return;
    }
    let keys = crate::diff::path::map_keys(steps);
    let rating = match &keys[..] {
        ["status"] | ["metadata", "managedFields"] | ["spec", "template" | "jobTemplate"] => return,
        ["metadata", "annotations" | "labels", name] => rate_switch_annotation(name, live),
        // A plugin that others added need not archive.
        ["spec", "plugins"] if rendered.is_null() => return,
        ["spec", keys @ ..] => rate_switch_field(subject, keys, live),
        _ => None,
    };
    let mut items = Vec::new();
    for (at, item) in array_or_empty(live).iter().enumerate() {
        let Some(name) = item_key(&keys, item) else {
            items.push((Step::Index(at), &rendered[at], item));
            continue;
        };
        let mut candidates = array_or_empty(rendered).iter();
        let counterpart = candidates.find(|other| item_key(&keys, other).as_ref() == Some(&name));
        items.push((Step::Item(name), counterpart.unwrap_or(&Value::Null), item));
    }
    found.extend(rating.map(|rating| ProtectionSwitch {
        steps: steps.clone(),
        value: live,
        rating,
    }));
    let fields = live
        .as_object()
        .into_iter()
        .flatten()
        .map(|(key, it)| (Step::Key(key.clone()), &rendered[key], it));
    for (step, rendered, live) in fields.chain(items) {
        steps.push(step);
        collect_switches(subject, steps, (rendered, live), found);
        steps.pop();
    }
}

/// Adds or raises the changes of a deployed object whose protection is off. `former` is its last rendered version.
pub(super) fn add_drift(
    (rendered, former): (&Value, Option<&Value>),
    live: &Value,
    manager: &str,
    changes: &mut Vec<Change>,
) {
    let subject = RiskSubject::of(if rendered.is_null() { live } else { rendered });
    let mut switches = Vec::new();
    collect_switches(subject, &mut Vec::new(), (rendered, live), &mut switches);
    // A datastore that hagen is taking over never had these annotations, so it has not lost them.
    let was_protected = subject.holds_data() && is_from_hagen(live);
    for name in [FLUX_PRUNE, ARGO_OPTIONS].into_iter().filter(|_| was_protected) {
        let [wanted, value] = [rendered, live].map(|object| &object["metadata"]["annotations"][name]);
        if prevents_pruning(name, wanted) && !prevents_pruning(name, value) {
            let steps = ["metadata", "annotations", name]
                .map(|key| Step::Key(key.to_owned()))
                .to_vec();
            switches.push(ProtectionSwitch {
                steps,
                value,
                rating: prunable_rating().by("apply the rendered output"),
            });
        }
    }
    let owners = Owners::from_object(live, manager);
    for ProtectionSwitch {
        steps,
        value,
        mut rating,
    } in switches
    {
        let at = format_path(&steps);
        let was_rendered = former.and_then(|former| super::keys::value_at(former, &steps)) == Some(value);
        let owner = owners.owner_at(&steps.into_iter().map(|step| (step, None)).collect::<Vec<_>>());
        rating.default_how(UNDO);
        match changes.iter_mut().find(|change| change.at == at) {
            // The last tree set it and this one does not: that is an edit of the blueprint, not drift.
            Some(_) if was_rendered || owner == FieldOwner::Hagen => {}
            Some(change) => change.graded = rating,
            None => changes.push(Change {
                at,
                what: ChangeKind::Foreign(if let FieldOwner::Other(name) = owner {
                    Some(name)
                } else {
                    None
                }),
                before: Some(value.clone()),
                after: None,
                owner: None,
                graded: rating,
            }),
        }
    }
}

/// Whether an object is the Application or Kustomization that `operations.gitops` names for a region.
pub(super) fn syncs_region(blueprint: &Blueprint, region: &str, id: &ObjectId) -> bool {
    blueprint.spec.operations.gitops.as_ref().is_some_and(|gitops| {
        let kind = match gitops.tool {
            GitOpsTool::ArgoCd => "Application",
            GitOpsTool::Flux => "Kustomization",
        };
        id.kind == kind && id.name == gitops.name.replace("{region}", region)
    })
}
