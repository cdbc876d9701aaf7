//! Some pods cannot start, because of their volumes or their nodes.
//!
//! # What it finds
//! - Several pods mount a PVC that `claims` limits to one pod, one node or one zone, and nothing keeps them there.
//! - A host port or a required anti-affinity allows one pod on each node or in each zone, and there are too few.
//! - A pod with its sidecars requests more than one node has, or the pods of a node pool more than the pool has.
//!
//! The finding is a warning if only the autoscaler's maximum is too much, if several workloads share the PVC, or if
//! the workload is adopted. The rule needs `claims`, `eligibleNodes` or `regions.*.nodes`, and assumes no defaults for
//! them.
//!
//! # Why it matters
//! Such pods stay Pending or wait for their volume, even without a failure. The service has fewer pods than it
//! was planned with, and a rollout may never end.
//!
//! # Example
//! ```yaml
//! services:
//!   wiki: {replicas: {min: 3}, volumes: {/data: {claim: uploads}}}
//! claims:
//!   uploads: {accessMode: ReadWriteOnce}
//! ```
//!
//! # Fix
//! Run one pod, or use a volume that several nodes can mount. Add nodes, or lower the requests.
//!
//! # Source
//! X-K8-15; Kubernetes, Persistent Volumes, access modes.

use std::collections::BTreeMap;

use super::workloads::ZONES;
use crate::blueprint::raw::volume_claims::{VolumeAccess, VolumeScope};
use crate::blueprint::raw::{SpreadMode, WorkloadKind};
use crate::blueprint::{Region, Service};
use crate::document::Path;
use crate::kubernetes::node_selection::REQUIRED;
use crate::plan::calls::kubernetes_workloads;
use crate::plan::pod_profile::{DomainRuleKind, PodDomain, PodProfile};
use crate::plan::pod_volumes::{PodVolume, VolumeOrigin};
use crate::plan::workloads::ResourceRequest;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "K8131",
    name: "pods-cannot-all-start",
    group: Group::Kubernetes,
    level: Level::Error,
    security: false,
    fields: &[
        "services.*.replicas",
        "services.*.volumes",
        "services.*.kubernetes",
        "regions.*.nodes",
    ],
    check: Check::Blueprint(find_pods_without_a_place),
};

/// The pods of a workload in a region.
struct StartingPods<'a> {
    service: &'a Service,
    region: &'a Region,
    profile: PodProfile,
    least: u64,
    most: u64,
}

/// The reason why only so many pods surely start.
struct StartLimit {
    pods: u64,
    at: Path,
    why: String,
    fix: &'static str,
}

fn find_pods_without_a_place(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    // The same fault in several regions is one finding.
    let mut found = BTreeMap::new();
    for region in &blueprint.regions {
        let mut all =
            Vec::from_iter(kubernetes_workloads(blueprint).map(|it| StartingPods::new(blueprint, it, region)));
        all.retain(|pods| pods.most > 0 && pods.profile.kind != WorkloadKind::DaemonSet);
        let mut pools = BTreeMap::<_, Vec<_>>::new();
        for pods in &all {
            match pods
                .limits()
                .into_iter()
                .filter(|limit| limit.pods < pods.most)
                .min_by_key(|limit| limit.pods)
            {
                Some(limit) => drop(found.entry(&pods.service.name).or_insert_with(|| pods.describe(limit))),
                None => pods
                    .pool_selector()
                    .into_iter()
                    .for_each(|key| pools.entry(key).or_default().push(pods)),
            }
        }
        findings.extend(pools.values().filter_map(|pool| check_pool(pool)));
        if region.is_primary() {
            find_shared_claims(&all, findings);
        }
    }
    findings.extend(found.into_values());
}

impl<'a> StartingPods<'a> {
    fn new(blueprint: &Blueprint, service: &'a Service, region: &'a Region) -> Self {
        let (least, most) = if service.spec.is_job() {
            (1, 1)
        } else {
            service.replicas(region)
        };
        let most = if service.autoscaled(region) { most } else { least };
        let most = if service.spec.is_job() && !region.is_primary() {
            0
        } else {
            most
        };
        let profile = PodProfile::new(blueprint, service, region);
        Self {
            service,
            region,
            profile,
            least: least.into(),
            most: most.into(),
        }
    }

    fn nodes(&self) -> Option<u64> {
        self.profile
            .nodes_in(self.region, self.profile.usable_zones(self.region))
    }

    /// A text that is equal for the services on one counted node pool.
    fn pool_selector(&self) -> Option<String> {
        let fields = self
            .service
            .block_fields(Some(self.region))
            .filter(|_| !self.service.spec.is_job())?;
        let counts = &self
            .profile
            .subset
            .as_ref()
            .filter(|subset| subset.missing.is_none())?
            .zones;
        let affinity = &fields.pod.field("affinity")["nodeAffinity"][REQUIRED];
        Some(format!("{} {affinity} {counts:?}", fields.pod.field("nodeSelector")))
    }

    fn stays_on_one_node(&self) -> bool {
        self.nodes() == Some(1)
            || self
                .profile
                .rules
                .iter()
                .any(|it| it.kind == DomainRuleKind::Beside && it.domain == PodDomain::Node)
    }

    fn volume_limit(&self, volume: &PodVolume) -> Option<StartLimit> {
        let spread = &self.service.spec.spread;
        let zones = self
            .region
            .spec
            .zones
            .iter()
            .filter(|zone| self.profile.selects(zone))
            .count();
        let leaves_zone = spread.zone == SpreadMode::Hard && zones > 1;
        let leaves_node = leaves_zone || (spread.node == SpreadMode::Hard && self.nodes() != Some(1));
        // The scheduler knows the node of a local volume, but not the node to which a disk is attached.
        let is_gathered = volume.claim.scope == Some(VolumeScope::Node) || self.stays_on_one_node();
        let place = match volume.access {
            VolumeAccess::OnePod => "one pod",
            VolumeAccess::OneNode if leaves_node || !is_gathered => "one node",
            VolumeAccess::Shared if leaves_zone && volume.claim.is_zonal() => "one zone",
            VolumeAccess::OneNode | VolumeAccess::Shared => return None,
        };
        Some(StartLimit {
            pods: 1,
            at: path!["claims", volume.name],
            why: format!("only {place} can mount the PVC `{}`", volume.name),
            fix: "run one pod, or use a `ReadWriteMany` volume that spans the zones",
        })
    }

    fn limits(&self) -> Vec<StartLimit> {
        let volumes = self.profile.volumes.iter().filter(|volume| volume.is_common());
        let mut limits = Vec::from_iter(volumes.filter_map(|volume| self.volume_limit(volume)));
        for rule in self
            .profile
            .rules
            .iter()
            .filter(|rule| rule.kind == DomainRuleKind::Exclusive)
        {
            let (place, count) = match rule.domain {
                PodDomain::Node => ("node", self.nodes()),
                // K8003 reports these.
                PodDomain::Zone if i128::from(self.most) > i128::from(ZONES) => continue,
                PodDomain::Zone => ("zone", Some(self.profile.usable_zones(self.region).count() as u64)),
            };
            limits.extend(count.map(|pods| StartLimit {
                pods,
                at: rule.at.clone(),
                why: format!(
                    "each pod needs a {place} of its own, and {} has {pods} for them",
                    self.region.name
                ),
                fix: "remove this limit and rely on `spread`, or run fewer pods",
            }));
        }
        if let Some((size, count)) = self.region.spec.nodes.zip(self.nodes()) {
            let pod = ResourceRequest::for_service(self.service, self.region);
            let each = (size.cpu.millis() / pod.cpu.max(1)).min(size.memory.get() / pod.memory.max(1));
            // K8014 compares the sums for a whole region.
            limits.extend((each == 0 || self.profile.subset.is_some()).then(|| StartLimit {
                pods: each.saturating_mul(count),
                at: path!["regions", self.region.name, "nodes"],
                why: format!(
                    "each of its {count} nodes in {} has room for {each} of these pods",
                    self.region.name
                ),
                fix: "use more or larger nodes, or lower the requests of the service and its sidecars",
            }));
        }
        limits
    }

    fn describe(&self, limit: StartLimit) -> Diagnostic {
        let name = &self.service.name;
        let is_certain = limit.pods < self.least && self.service.spec.adopted.is_none();
        let level = if is_certain { Level::Error } else { Level::Warning };
        let title = format!("the pods of `{name}` cannot all start");
        let count = path![
            "services",
            name,
            "replicas",
            if limit.pods < self.least { "min" } else { "max" }
        ];
        RULE.finding_as(level, Place::Value(count), title)
            .worse_if_lower(limit.pods)
            .worse_if_higher(self.least)
            .worse_if_higher(self.most)
            .label(format!(
                "only {} of {} pods can be relied on to start",
                limit.pods, self.most
            ))
            .also(Place::Key(limit.at), "the limit")
            .because(limit.why)
            .fix(limit.fix)
    }
}

/// Compares the minimum pods of all services on a node pool with its nodes.
fn check_pool(pool: &[&StartingPods<'_>]) -> Option<Diagnostic> {
    let first = pool.first()?;
    let region = first.region;
    let size = region.spec.nodes?;
    let count = first.nodes()?;
    let wanted: ResourceRequest = pool
        .iter()
        .map(|it| (it.least, ResourceRequest::for_service(it.service, region)))
        .sum();
    let needed = wanted
        .cpu
        .div_ceil(size.cpu.millis().max(1))
        .max(wanted.memory.div_ceil(size.memory.get().max(1)));
    let at = first.profile.subset.as_ref()?.at.clone();
    (needed > count).then(|| {
        RULE.finding(
            Place::Key(at),
            format!("the pods of this node pool cannot all start in {}", region.name),
        )
        .worse_if_higher(needed - count)
        .label(format!("{} services select it", pool.len()))
        .also(Place::Key(path!["regions", region.name, "nodes"]), "the size of a node")
        .because(format!(
            "at their minimum replica counts they need {needed} nodes, and the pool has {count}"
        ))
        .fix("add nodes and count them in `eligibleNodes`, or lower the requests")
    })
}

fn find_shared_claims(all: &[StartingPods<'_>], findings: &mut Vec<Diagnostic>) {
    // Services come first, and jobs may take turns with each other.
    let mut holders = BTreeMap::<&str, &StartingPods<'_>>::new();
    for pods in all {
        for volume in pods
            .profile
            .volumes
            .iter()
            .filter(|it| it.origin == VolumeOrigin::Claim)
        {
            let holder = *holders.entry(&volume.name).or_insert(pods);
            let may_share = match volume.claim.access_mode {
                Some(VolumeAccess::OnePod) => false,
                Some(VolumeAccess::OneNode) => {
                    !volume.is_attached() || pods.stays_on_one_node() || holder.stays_on_one_node()
                }
                Some(VolumeAccess::Shared) | None => true,
            };
            if may_share || holder.service.name == pods.service.name || holder.service.spec.is_job() {
                continue;
            }
            let title = format!(
                "`{}` may wait for a volume that `{}` has mounted",
                pods.service.name, holder.service.name
            );
            findings.push(
                RULE.finding_as(Level::Warning, Place::Key(path!["services", pods.service.name]), title)
                    .also(Place::Key(volume.field_path("accessMode")), "the limit")
                    .because(format!(
                        "both mount the PVC `{}`, and nothing puts them on one node",
                        volume.name
                    ))
                    .fix(
                        "require a `podAffinity` to the other pods by `kubernetes.io/hostname`, or use `ReadWriteMany`",
                    ),
            );
        }
    }
}
