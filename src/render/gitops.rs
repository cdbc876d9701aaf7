//! Tells Flux, Argo CD and `release.sh` when to apply each object, and which objects a prune must keep.

use std::collections::BTreeSet;

use super::jobs::exact_copy;
use super::manifest::{self, Manifest};
use super::{Artifact, ArtifactKind, yaml};
use crate::blueprint::names::{ARGO_OPTIONS, ARGO_WAVE};
use crate::blueprint::{Blueprint, names};
use crate::document::Path;
use crate::path;
use crate::plan::RegionPlan;
use crate::plan::release::{ReleaseOrder, ReleasePhase};

/// The label of the objects that are applied before the rollout.
pub(super) const PHASE: &str = "hagen.dev/release-phase";
/// The label of all other objects of an ordered release.
pub(super) const AFTER_JOBS: &str = "hagen.dev/after-jobs";
/// The label of the early copy of a NetworkPolicy.
const NEXT_RELEASE: &str = "hagen.dev/next-release";

const FLUX_PRUNE: &str = "kustomize.toolkit.fluxcd.io/prune";
const FLUX_FORCE: &str = "kustomize.toolkit.fluxcd.io/force";
const FLUX_SUBSTITUTE: &str = "kustomize.toolkit.fluxcd.io/substitute";

/// The part of the blueprint that a file is rendered for.
#[derive(Clone, Copy)]
enum ManifestOwner<'a> {
    Namespace,
    Secrets,
    Store(&'a Path),
    Other(&'a Path),
}

/// The rules for the objects of one region.
pub(super) struct SyncRules<'a> {
    region: &'a str,
    order: Option<ReleaseOrder>,
    stores: BTreeSet<Path>,
    store_secrets: BTreeSet<&'a str>,
    store_priorities: BTreeSet<String>,
    early_secrets: BTreeSet<&'a str>,
}

impl<'a> SyncRules<'a> {
    pub(super) fn new(blueprint: &Blueprint, region_plan: &'a RegionPlan<'_>) -> Self {
        let order = ReleaseOrder::new(region_plan);
        let stores = region_plan.stores_in_pods();
        let postgres = blueprint
            .postgres
            .iter()
            .map(|cluster| (path!["postgres", &cluster.name], &cluster.spec.tier));
        let redis = blueprint
            .redis
            .iter()
            .map(|cluster| (path!["redis", &cluster.name], &cluster.spec.tier));
        let tiers = postgres
            .chain(redis)
            .filter(|(store, _)| stores.contains(store))
            .flat_map(|(_, tier)| tier);
        let is_early = |item: &Path| {
            order
                .as_ref()
                .is_some_and(|order| order.phase(item) != ReleasePhase::Rollout)
        };
        let mut early_secrets = region_plan.secrets_read_by(is_early);
        // A release's job may read a whole entry, and would wait for it forever.
        early_secrets.extend(&region_plan.fetched_secrets);
        for service in region_plan
            .jobs
            .iter()
            .chain(&region_plan.clients)
            .map(|client| client.service)
        {
            if service.block.is_some() && is_early(&path!["services", service.name]) {
                early_secrets.extend(service.block_references(region_plan.region).iter().map(|it| it.name));
            }
        }
        Self {
            region: &region_plan.region.name,
            store_secrets: region_plan.secrets_read_by(|item| stores.contains(item)),
            store_priorities: tiers
                .map(|tier| names::priority_class(&blueprint.namespace, tier.as_str()))
                .collect(),
            early_secrets,
            order,
            stores,
        }
    }

    /// Applies everything at once. A stopped store never becomes healthy, so no later phase would begin.
    pub(super) fn without_order(self) -> Self {
        Self { order: None, ..self }
    }

    /// Marks the objects of a file, if this region deploys it.
    pub(super) fn stamp_objects(&self, artifact: &mut Artifact) {
        if artifact.kind != ArtifactKind::Kubernetes || artifact.region.as_deref() != Some(self.region) {
            return;
        }
        let Some(item) = artifact.origins.first() else { return };
        let owner = self.find_owner(item);
        let mut text = String::new();
        for mut object in manifest::split_documents(&artifact.text) {
            // With `postBuild`, Flux expands `${NAME}` and turns `$$` into `$`, in scripts and users' text alike.
            if object.text().contains("${") || object.text().contains("$$") {
                object.add_annotation(FLUX_SUBSTITUTE, "disabled");
            }
            if self.is_replaceable(item, &object) {
                object.add_annotation(FLUX_FORCE, "enabled");
            }
            if self.survives_prune(owner, &object) {
                object.add_annotation(FLUX_PRUNE, "disabled");
                object.add_annotation(ARGO_OPTIONS, "'Prune=false,Delete=false'");
            }
            let mut copy = None;
            if let Some(order) = &self.order {
                mark_phase(self.release_phase(order, owner, &object), &mut object);
                if object.kind() == "NetworkPolicy" && order.is_reached_by_jobs(item) {
                    copy = early_copy(&object);
                }
            }
            text.push_str(object.text());
            text.extend(copy);
        }
        artifact.text = exact_copy(&text);
    }

    fn find_owner<'p>(&self, item: &'p Path) -> ManifestOwner<'p> {
        if *item == path!["platform", "namespace"] {
            ManifestOwner::Namespace
        } else if *item == path!["platform", "secrets"] {
            ManifestOwner::Secrets
        } else if self.stores.contains(item) {
            ManifestOwner::Store(item)
        } else {
            ManifestOwner::Other(item)
        }
    }

    /// Whether the object cannot change in place, and is safe to delete and create again.
    fn is_replaceable(&self, item: &Path, object: &Manifest<'_>) -> bool {
        match object.kind() {
            "PriorityClass" => true,
            // An adopted Job may be meant to run once, unless releases wait for it.
            "Job" => {
                object.metadata()["annotations"][names::ADOPTED].is_null()
                    || self
                        .order
                        .as_ref()
                        .is_some_and(|order| order.phase(item) == ReleasePhase::Jobs)
            }
            _ => false,
        }
    }

    /// Whether the members of a store need the object to restart, replicate and archive, or it guards the epoch.
    fn survives_prune(&self, owner: ManifestOwner<'_>, object: &Manifest<'_>) -> bool {
        match (owner, object.kind()) {
            // A tree from before the first recovery lacks them. Argo CD would prune them, and then apply its roles.
            (ManifestOwner::Namespace, "ValidatingAdmissionPolicy" | "ValidatingAdmissionPolicyBinding") => true,
            (ManifestOwner::Namespace, "PriorityClass") => self.store_priorities.contains(object.name()),
            (ManifestOwner::Namespace, "NetworkPolicy") => {
                !self.stores.is_empty() && object.name() == "namespace.allow-dns"
            }
            (ManifestOwner::Secrets, _) => self.store_secrets.contains(object.name()),
            // These are rendered with the backup jobs, but the members mount the certificate too.
            (ManifestOwner::Store(_), "Issuer" | "Certificate") => true,
            (ManifestOwner::Store(_), _) if !is_auxiliary(object) && !is_load_balancer(object) => {
                let component = object.metadata()["labels"][names::COMPONENT].as_str();
                matches!(component, Some("database" | "consensus" | "cache"))
            }
            _ => false,
        }
    }

    fn release_phase(&self, order: &ReleaseOrder, owner: ManifestOwner<'_>, object: &Manifest<'_>) -> ReleasePhase {
        match owner {
            ManifestOwner::Namespace => ReleasePhase::Prerequisites,
            ManifestOwner::Secrets if self.early_secrets.contains(object.name()) => ReleasePhase::Prerequisites,
            ManifestOwner::Secrets => ReleasePhase::Rollout,
            ManifestOwner::Store(_) if is_load_balancer(object) => ReleasePhase::Rollout,
            ManifestOwner::Store(item) | ManifestOwner::Other(item) => match order.phase(item) {
                ReleasePhase::Prerequisites if is_auxiliary(object) || restricts_callers(object) => {
                    ReleasePhase::Rollout
                }
                phase => phase,
            },
        }
    }
}

/// Whether pods serve without the object. Several of these kinds have a health that would stop a sync.
fn is_auxiliary(object: &Manifest<'_>) -> bool {
    const KINDS: [&str; 6] = [
        "CronJob",
        "HorizontalPodAutoscaler",
        "PodDisruptionBudget",
        "PodMonitor",
        "ScheduledBackup",
        "ServiceMonitor",
    ];
    KINDS.contains(&object.kind()) || object.metadata()["labels"][names::NAME] == names::SETTINGS_LABELS.1
}

fn restricts_callers(object: &Manifest<'_>) -> bool {
    matches!(object.kind(), "NetworkPolicy" | "PeerAuthentication")
}

fn is_load_balancer(object: &Manifest<'_>) -> bool {
    object.kind() == "Service" && object.value()["spec"]["type"] == "LoadBalancer"
}

fn mark_phase(phase: ReleasePhase, object: &mut Manifest<'_>) {
    match phase {
        ReleasePhase::Prerequisites => object.add_label(PHASE, "prerequisites"),
        ReleasePhase::Jobs => object.add_label(PHASE, "jobs"),
        ReleasePhase::Rollout => object.add_label(AFTER_JOBS, "'true'"),
    }
    if phase.wave() != 0 {
        object.add_annotation(ARGO_WAVE, &format!("'{}'", phase.wave()));
    }
    // Argo CD prunes in the reverse order of waves. It would delete what the old pods use before the jobs have run.
    if phase != ReleasePhase::Jobs && object.kind() != "Job" {
        object.add_annotation(ARGO_OPTIONS, "PruneLast=true");
    }
}

/// Policies add up. With the copy applied before the jobs and the original after them, both releases can connect.
fn early_copy(policy: &Manifest<'_>) -> Option<String> {
    let mut copy = policy.value().clone();
    let metadata = copy.get_mut("metadata")?.as_object_mut()?;
    metadata.insert("name".to_owned(), format!("{}.next", policy.name()).into());
    let text = format!(
        "---\n# A copy that is applied before the jobs of a release. Until they succeed, the original still admits \
         the old pods.\n{}",
        yaml::document(&copy)
    );
    let mut copy = Manifest::new(&text);
    copy.add_label(NEXT_RELEASE, "'true'");
    mark_phase(ReleasePhase::Prerequisites, &mut copy);
    Some(copy.text().to_owned())
}
