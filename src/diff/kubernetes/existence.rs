//! Rates whole objects: those that are created, taken over or left over, and autoscalers that others added.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::cloudnative::archives::{ClusterArchive, is_same_destination, unseen_store_rating};
use super::equal::is_empty;
use super::pods::covers_direction;
use super::stranded::rate_left_claim;
use super::subject::{ComparedObjects, RiskSubject, StorePart, is_from_hagen, pod_template, string_at};
use super::{RenderedDiffObject, addresses, backups, balancers, exposure};
use crate::blueprint::Blueprint;
use crate::blueprint::cloudnative::CLUSTER_LABEL;
use crate::diff::{Change, RatingAdvice, Remedy, Risk, RiskRating};
use crate::kubernetes::tree::{ObjectTree, array_or_empty};
use crate::state::ObjectId as Id;

fn leftover_advice() -> RatingAdvice {
    let text = "`kubectl apply` does not delete this object; check what it does before you delete it";
    RatingAdvice::new(Remedy::DeleteLeftover, text)
}

/// Replaces the advice on a leftover object for a GitOps tool that, unlike kubectl, prunes.
pub(crate) fn pruned_by(manager: &str, change: &mut Change) {
    if change.graded.remedy != Some(Remedy::DeleteLeftover) {
        return;
    }
    let is_kept = change
        .before
        .as_ref()
        .is_some_and(|object| RiskSubject::of(object).is_kept);
    change.graded.set_how(if is_kept {
        "its annotations keep Argo CD and Flux from deleting it; decide yourself whether to delete it".to_owned()
    } else {
        format!("the next sync of {manager} deletes it, if pruning is on")
    });
}

/// Rates an object that does not exist among `old`. `was_rendered` says that the previous tree had it.
pub(in crate::diff) fn rate_creation(object: &Value, old: &[&Value], was_rendered: bool) -> RiskRating {
    if object["kind"] == "Cluster"
        && let Some(rating) = rate_lost_cluster(object, old, was_rendered)
    {
        return rating;
    }
    if let Some(rating) = exposure::rate_new_balancer(object) {
        return rating;
    }
    match string_at(object, "/kind") {
        "ObjectStore" if is_foreign_archive(object, old) => unseen_store_rating(object.text("metadata.name")),
        "NetworkPolicy" if isolates_running_cluster(object, old) => RiskRating::new(
            Risk::Outage,
            "this is the first NetworkPolicy of a running database, so it cuts off every client that the blueprint \
             does not list",
        )
        .by(
            "first allow the other clients and your own Poolers in a NetworkPolicy, or add `network` to \
             `kubernetes.keep`",
        ),
        "NetworkPolicy" => RiskRating::new(
            Risk::Reload,
            "the pods that this policy selects are immediately limited to the traffic that NetworkPolicies allow",
        ),
        "PodDisruptionBudget" | "HorizontalPodAutoscaler" | "ScaledObject" => {
            RiskRating::new(Risk::Reload, "this new object affects running pods")
        }
        "AuthorizationPolicy" | "PeerAuthentication" => RiskRating::new(
            Risk::Reload,
            "this policy immediately changes who may call the mesh pods that it selects",
        ),
        "Deployment" if is_first_merge(object, old) => RiskRating::new(
            Risk::Reload,
            "this pod adds the parameters that the running Patroni cluster lacks; without a record of an earlier \
             merge, it keeps every other value, even if the blueprint has changed it",
        )
        .by("after the apply, run `hagen diff --live` to see the settings that still differ"),
        "Job" if !old.is_empty() && RiskSubject::of(object).part.is_none() => RiskRating::new(
            Risk::RollingRestart,
            "this Job runs a service's code at once, as a release does, and may change data",
        ),
        "Job" => RiskRating::new(
            Risk::Reload,
            "this Job runs at once unless it is suspended, and may change data",
        ),
        "StatefulSet" if RiskSubject::of(object).holds_data() && (was_rendered || has_remains(object, old)) => {
            RiskRating::unrated(
                "this datastore seems to have existed before; it starts empty unless its volumes are still there",
            )
        }
        "LimitRange" | "ResourceQuota" => {
            RiskRating::new(Risk::Reload, "these limits apply to every new pod in the namespace")
        }
        "ValidatingAdmissionPolicy" | "ValidatingAdmissionPolicyBinding" => {
            RiskRating::new(Risk::Reload, "the API server checks later changes against this policy")
        }
        "PriorityClass" => RiskRating::new(
            Risk::None,
            "this class changes nothing that runs; new pods that use it preempt pods of lower priority when nodes are \
             full",
        ),
        _ => RiskRating::new(
            Risk::None,
            "the object does not exist yet; the apply creates it and changes nothing that runs",
        ),
    }
}

/// Whether the object is the settings pod of a cluster that already runs.
fn is_first_merge(object: &Value, old: &[&Value]) -> bool {
    let cluster = string_at(object, "/metadata/labels/app.kubernetes.io~1instance");
    RiskSubject::of(object).part == Some(StorePart::Settings)
        && neighbours_of(object, "StatefulSet", old)
            .iter()
            .any(|members| members["metadata"]["name"] == cluster)
}

/// The objects of one kind in the namespace of `object`.
fn neighbours_of<'a>(object: &Value, kind: &str, objects: &[&'a Value]) -> Vec<&'a Value> {
    let namespace = object.text("metadata.namespace");
    let is_neighbour = |other: &&Value| other["kind"] == kind && other.text("metadata.namespace") == namespace;
    objects.iter().copied().filter(is_neighbour).collect()
}

/// Whether somebody else's Cluster already archives through an ObjectStore of this name.
fn is_foreign_archive(store: &Value, old: &[&Value]) -> bool {
    neighbours_of(store, "Cluster", old)
        .into_iter()
        .filter(|cluster| !is_from_hagen(cluster))
        .filter_map(|cluster| ClusterArchive::of(cluster, &[])?.store)
        .any(|name| name == store.text("metadata.name"))
}

/// Policies only add to each other, so a further one cuts off nobody.
fn isolates_running_cluster(policy: &Value, old: &[&Value]) -> bool {
    let name = &policy.at("spec.podSelector.matchLabels")[CLUSTER_LABEL];
    let is_isolating = |other: &Value| {
        let selector = other.at("spec.podSelector");
        covers_direction(other, "Ingress") && (is_empty(selector) || selector["matchLabels"][CLUSTER_LABEL] == *name)
    };
    let clusters = neighbours_of(policy, "Cluster", old);
    clusters.iter().any(|cluster| cluster.at("metadata.name") == name)
        && !neighbours_of(policy, "NetworkPolicy", old)
            .into_iter()
            .any(is_isolating)
}

/// Rates a new Cluster that was probably meant to take over a running one with another name.
pub(super) fn rate_second_cluster(
    blueprint: &Blueprint,
    cluster: &Value,
    region: ComparedObjects<'_>,
) -> Option<RiskRating> {
    if cluster["kind"] != "Cluster" {
        return None;
    }
    let running = neighbours_of(cluster, "Cluster", region.old);
    let archive = ClusterArchive::of(cluster, region.new);
    for other in &running {
        if let Some(archive) = &archive
            && ClusterArchive::of(other, region.old).is_some_and(|used| used.has_address_of(archive))
        {
            let name = other.text("metadata.name");
            let why = format!("this is a second database, and it would write to the archive of the Cluster `{name}`");
            let how = format!("set `instance.id: {name}` to keep that Cluster, or set other `backup.serverNames`");
            return Some(RiskRating::new(Risk::DataLoss, why).by(how));
        }
    }

    let find_entry = |object: &Value| {
        let mut entries = blueprint.postgres.iter();
        entries.find(|entry| entry.object() == object.text("metadata.name"))
    };
    let is_imported = !blueprint.merged_cluster(find_entry(cluster)?).block.keep.is_empty();
    let other = running
        .into_iter()
        .find(|other| is_imported && !is_from_hagen(other) && find_entry(other).is_none())?;
    Some(RiskRating::unrated(format!(
        "`kubernetes.keep` is meant for an existing Cluster, but the apply creates a new one; to take over `{}`, set \
         `instance.id` to that name",
        other.text("metadata.name")
    )))
}

/// Whether a store's configuration exists without any of its StatefulSets.
fn has_remains(workload: &Value, old: &[&Value]) -> bool {
    let key = component_key(workload);
    let kinds: BTreeSet<&str> = old
        .iter()
        .filter(|object| component_key(object) == key)
        .map(|object| string_at(object, "/kind"))
        .collect();
    kinds.contains("ConfigMap") && !kinds.contains("StatefulSet")
}

/// Rates a missing Cluster if something shows that it has existed.
fn rate_lost_cluster(cluster: &Value, old: &[&Value], was_rendered: bool) -> Option<RiskRating> {
    let metadata = &cluster["metadata"];
    let archive = ClusterArchive::of(cluster, old).and_then(|archive| Some((archive.store?, archive.server)));
    let mut neighbours = old
        .iter()
        .filter(|object| object["metadata"]["namespace"] == metadata["namespace"]);
    let store = neighbours.clone().find(|object| {
        object["kind"] == "ObjectStore" && archive.is_some_and(|(name, _)| object["metadata"]["name"] == name)
    });
    let has_backups = store
        .zip(archive)
        .is_some_and(|(store, (_, server))| !store["status"]["serverRecoveryWindow"][server].is_null());
    let is_referenced = neighbours.any(|object| {
        object["spec"]["cluster"]["name"] == metadata["name"]
            || object["metadata"]["labels"]["cnpg.io/cluster"] == metadata["name"]
    });
    let bootstrap = &cluster["spec"]["bootstrap"];
    let advice = "follow \"Data is wrong or gone\" in the runbooks, which restores it and raises `backup.generation`";
    if store.is_none() && !is_referenced && !was_rendered {
        None
    } else if bootstrap["initdb"].is_object() {
        let why =
            "this Cluster seems to have existed before: applying creates an empty database, and restores no backup";
        Some(RiskRating::new(Risk::DataLoss, why).by(advice))
    } else if has_backups {
        let why = "its archive contains the backups of the earlier Cluster, which the new one cannot continue";
        Some(RiskRating::new(Risk::DataLoss, why).by(advice))
    } else {
        Some(RiskRating::unrated(
            "this Cluster seems to have existed before; hagen cannot tell whether its source has the latest data, or \
             whether its archive is empty",
        ))
    }
}

/// Rates a store of the same name that hagen did not write for this system.
pub(super) fn rate_takeover(rendered: &Value, old: &Value) -> Option<RiskRating> {
    let subject = RiskSubject::of(rendered);
    let differs = |label: &str| rendered["metadata"]["labels"][label] != old["metadata"]["labels"][label];
    if !subject.holds_data() {
        None
    } else if differs("app.kubernetes.io/managed-by") {
        // The fields of a Cluster say everything about it, and each of them has its own rating.
        (!subject.is_cnpg()).then(|| {
            RiskRating::new(
                Risk::DataLoss,
                "hagen did not write this StatefulSet: applying replaces its image, passwords, instances and archive, \
                 and its existing backups are not continued",
            )
            .by("give the blueprint's datastore another name")
        })
    } else {
        differs("app.kubernetes.io/part-of").then(|| {
            RiskRating::new(
                Risk::DataLoss,
                "this datastore and its backups were rendered for a system with another name",
            )
            .by("keep `metadata.name`, or give this system a namespace of its own")
        })
    }
}

/// The workload whose replicas an object decides, if it is an autoscaler.
pub(in crate::diff) fn scale_target(object: &Value) -> Option<Id> {
    let target = &object["spec"]["scaleTargetRef"];
    matches!(string_at(object, "/kind"), "HorizontalPodAutoscaler" | "ScaledObject").then(|| Id {
        group: string_at(target, "/apiVersion")
            .split_once('/')
            .map_or("apps", |(group, _)| group)
            .to_owned(),
        kind: target["kind"].as_str().unwrap_or("Deployment").to_owned(),
        namespace: string_at(object, "/metadata/namespace").to_owned(),
        name: string_at(target, "/name").to_owned(),
    })
}

/// The namespace and the labels that a workload shares with its NetworkPolicy.
fn component_key(object: &Value) -> [&str; 4] {
    [
        "/metadata/namespace",
        "/metadata/labels/app.kubernetes.io~1name",
        "/metadata/labels/app.kubernetes.io~1instance",
        "/metadata/labels/app.kubernetes.io~1component",
    ]
    .map(|pointer| string_at(object, pointer))
}

/// The Secrets in the variables and volumes of a pod template.
fn secret_names(template: &Value) -> impl Iterator<Item = &str> {
    let variables = array_or_empty(&template["spec"]["containers"])
        .iter()
        .flat_map(|it| array_or_empty(&it["env"]));
    let mounted = array_or_empty(&template["spec"]["volumes"])
        .iter()
        .map(|it| &it["secret"]["secretName"]);
    variables
        .map(|it| &it["valueFrom"]["secretKeyRef"]["name"])
        .chain(mounted)
        .filter_map(Value::as_str)
}

fn second_autoscaler(target: &Id) -> RiskRating {
    let why = format!(
        "the rendered output also sets the replicas of {}, so each apply and this autoscaler undo each other's scaling",
        target.shown()
    );
    RiskRating::new(Risk::Outage, why)
}

/// The rendered objects, indexed to rate those that are not rendered.
pub(super) struct RemainingObjects<'a> {
    rendered: &'a BTreeMap<Id, RenderedDiffObject>,
    scaled: BTreeSet<Id>,
    balancers: BTreeSet<String>,
    /// The Secrets that pods read.
    secrets: BTreeSet<&'a str>,
    workloads: BTreeSet<[&'a str; 4]>,
    policies: BTreeMap<[&'a str; 4], Vec<&'a Value>>,
}

impl<'a> RemainingObjects<'a> {
    pub(super) fn new(rendered: &'a BTreeMap<Id, RenderedDiffObject>) -> Self {
        let objects = || rendered.values().map(|rendered| &rendered.value);
        let mut policies: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for policy in objects().filter(|object| object["kind"] == "NetworkPolicy") {
            policies.entry(component_key(policy)).or_default().push(policy);
        }
        let workloads = objects().filter(|object| pod_template(object).is_some() || object["kind"] == "Cluster");
        let scaled = objects().filter_map(scale_target).collect();
        let workloads = workloads.map(component_key).collect();
        let secrets = objects().filter_map(pod_template).flat_map(secret_names).collect();
        Self {
            rendered,
            scaled,
            balancers: objects().flat_map(balancers::balancer_keys).collect(),
            secrets,
            workloads,
            policies,
        }
    }

    /// Rates an object of somebody else, if it scales a workload whose replicas the tree decides.
    pub(super) fn rate_foreign(&self, object: &Value) -> Option<RiskRating> {
        let target = scale_target(object)?;
        let spec = &self.rendered.get(&target)?.value["spec"];
        let is_decided = self.scaled.contains(&target) || spec["replicas"].is_number() || spec["instances"].is_number();
        // KEDA works through an autoscaler of its own.
        let owners = array_or_empty(&object["metadata"]["ownerReferences"]);
        (is_decided && !owners.iter().any(|owner| owner["kind"] == "ScaledObject"))
            .then(|| second_autoscaler(&target).by("delete this autoscaler, and set its limits in the blueprint"))
    }

    /// Whether the database of these pods still has a fence, which then runs in its pool.
    fn has_fence_of(&self, pods: &Value) -> bool {
        let script = format!(
            "{}.fence",
            string_at(pods, "/metadata/labels/app.kubernetes.io~1instance")
        );
        let mut objects = self.rendered.values().map(|rendered| &rendered.value);
        objects.any(|object| object["kind"] == "ConfigMap" && object["metadata"]["name"] == script)
    }

    /// Rates an object of hagen's that is no longer rendered.
    pub(super) fn rate_removal(&self, object: &Value) -> RiskRating {
        if let Some(rating) = balancers::rate_deletion(object, &self.balancers) {
            return rating.by(leftover_advice());
        }
        if let Some(rating) = rate_left_claim(object, self.rendered.values().map(|rendered| &rendered.value)) {
            return rating;
        }

        let subject = RiskSubject::of(object);
        let harmless = RiskRating::new(Risk::Reload, "this object stays in effect until you delete it");
        let mut rating = match subject.kind {
            "Namespace" => RiskRating::new(Risk::DataLoss, "deleting this Namespace deletes everything in it"),
            "Cluster" => RiskRating::new(Risk::DataLoss, "deleting this Cluster deletes its volumes"),
            "PersistentVolumeClaim" | "PersistentVolume" | "StatefulSet" => {
                RiskRating::new(Risk::DataLoss, "deleting this object may delete its volumes")
            }
            "ObjectStore" | "ScheduledBackup" if self.continues_backups(object) => harmless,
            "ObjectStore" => RiskRating::new(Risk::DataLoss, "archiving and backups end; the bucket keeps its files"),
            "CronJob" | "ScheduledBackup" => backups::stopped_rating(subject).unwrap_or(harmless),
            "Deployment" if subject.part == Some(StorePart::Fence) => {
                if self.has_fence_of(object) {
                    harmless
                } else {
                    super::containers::lost_fence_rating()
                }
            }
            "Pooler" => RiskRating::new(
                Risk::Outage,
                "once this pool is deleted, its remaining clients reach no database",
            ),
            "Deployment" | "DaemonSet" | "Service" | "Ingress" | "HTTPRoute" | "GRPCRoute" | "Gateway"
            | "VirtualService" | "ServiceEntry" => RiskRating::new(
                Risk::BriefOutage,
                "once this object is deleted, its remaining clients get no answer",
            ),
            "HorizontalPodAutoscaler" | "ScaledObject" => {
                let target = scale_target(object).filter(|target| self.scaled.contains(target));
                target.as_ref().map_or(harmless, second_autoscaler)
            }
            "NetworkPolicy" if self.closes_path(object) => addresses::closed_path_rating(),
            "ExternalSecret" | "Certificate" | "Issuer" if subject.is_kept => RiskRating::unrated(
                "a datastore used this object's Secret, and hagen cannot tell whether data or backups need it",
            ),
            "ExternalSecret"
                if self
                    .secrets
                    .contains(object["spec"]["target"]["name"].as_str().unwrap_or(subject.name)) =>
            {
                RiskRating::new(
                    Risk::Outage,
                    "deleting this ExternalSecret deletes its Secret, without which new pods cannot start",
                )
            }
            // These serve other objects, whose changes carry the risk.
            "NetworkPolicy" | "ExternalSecret" | "Certificate" | "Issuer" | "ConfigMap" | "Job" => harmless,
            "ServiceAccount" | "Role" | "RoleBinding" | "ClusterRole" | "ClusterRoleBinding" => harmless,
            "PodDisruptionBudget" | "PriorityClass" | "LimitRange" | "ResourceQuota" => harmless,
            "DestinationRule" | "EnvoyFilter" | "PeerAuthentication" => harmless,
            _ if subject.group == "monitoring.coreos.com" => harmless,
            kind => RiskRating::unrated(format!("hagen has no rule for the removal of this {kind}")),
        };
        rating.default_how(leftover_advice());
        rating
    }

    /// Whether an ObjectStore or a ScheduledBackup is rendered under another name. The change of the Cluster rates the
    /// other settings of a new ObjectStore.
    fn continues_backups(&self, old: &Value) -> bool {
        let rendered = Vec::from_iter(self.rendered.values().map(|rendered| &rendered.value));
        let mut successors = neighbours_of(old, old.text("kind"), &rendered).into_iter();
        if old["kind"] == "ObjectStore" {
            // The plugin creates no pod while the ObjectStore of a recovery source is missing.
            let is_source = neighbours_of(old, "Cluster", &rendered)
                .into_iter()
                .flat_map(|cluster| cluster.at("spec.externalClusters").items())
                .any(|source| source.at("plugin.parameters.barmanObjectName") == old.at("metadata.name"));
            return !is_source && successors.any(|new| is_same_destination(&old["spec"], &new["spec"]));
        }
        successors
            .filter(|new| new.at("spec.cluster") == old.at("spec.cluster"))
            .filter_map(backups::run_interval)
            .any(|interval| backups::run_interval(old).is_none_or(|former| interval <= former))
    }

    /// Whether pods that stay, and stay isolated, lose a path with this policy.
    fn closes_path(&self, policy: &Value) -> bool {
        let key = component_key(policy);
        let selector = &policy["spec"]["podSelector"];
        let has_pods = key[1].is_empty() || self.workloads.contains(&key);
        let others = self.policies.get(&key).into_iter().flatten().copied();
        let others: Vec<&Value> = others
            .filter(|other| other["spec"]["podSelector"] == *selector)
            .collect();
        has_pods
            && !self.policies.is_empty()
            && ["ingress", "egress"]
                .iter()
                .any(|way| !addresses::lost_peers(policy, &others, way).is_empty())
    }
}
