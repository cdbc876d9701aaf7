//! The volumes of a service or a job that keep data or tie its pods to a place.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::blueprint::pod_fields::PodFields;
use crate::blueprint::raw::declared_stores::MemberVolume;
use crate::blueprint::raw::volume_claims::{VolumeAccess, VolumeClaim, VolumeScope, own_claim_name};
use crate::blueprint::raw::{Adopted, WorkloadKind};
use crate::blueprint::{Blueprint, Region, Service};
use crate::diagnostics::{Diagnostic, Place, nearest};
use crate::document::Path;
use crate::knowledge::engines::{KnownEngine, ROLE_VARIABLES, is_dataless_role};
use crate::kubernetes::tree::array_or_empty;
use crate::path;

/// Directories that every node has for itself. A pod that mounts one keeps no data there.
const SYSTEM_PATHS: [&str; 11] = [
    "/dev",
    "/etc",
    "/lib",
    "/proc",
    "/run",
    "/sys",
    "/tmp",
    "/usr",
    "/var/lib/kubelet",
    "/var/log",
    "/var/run",
];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum VolumeOrigin {
    /// One claim for all pods.
    Claim,
    /// One claim for each pod of a StatefulSet.
    Template,
    /// A disk or a file server that the pod names itself.
    Inline,
    /// The disk of whichever node runs the pod. The scheduler does not know of it.
    NodeDisk,
    /// The container's own file system or an `emptyDir`. Its name is in no manifest.
    Ephemeral,
}

impl VolumeOrigin {
    /// Whether a pod on another node starts without it.
    pub(crate) const fn is_local(self) -> bool {
        match self {
            Self::NodeDisk | Self::Ephemeral => true,
            Self::Claim | Self::Template | Self::Inline => false,
        }
    }
}

/// A volume, with what the blueprint states and what the pod shows.
#[derive(Debug, Clone)]
pub(crate) struct PodVolume {
    /// The key in `claims`.
    pub name: String,
    pub origin: VolumeOrigin,
    pub access: VolumeAccess,
    pub claim: VolumeClaim,
}

impl PodVolume {
    pub(crate) fn field_path(&self, key: &str) -> Path {
        path!["claims", &self.name, key]
    }

    /// Whether all pods mount the same one.
    pub(crate) const fn is_common(&self) -> bool {
        matches!(self.origin, VolumeOrigin::Claim | VolumeOrigin::Inline)
    }

    /// The narrowest scope that it may have.
    pub(crate) fn worst_scope(&self) -> VolumeScope {
        let is_shared = self.access == VolumeAccess::Shared;
        self.claim.narrowest_scope().unwrap_or(if is_shared {
            VolumeScope::Zone
        } else {
            VolumeScope::Node
        })
    }

    /// Whether pods in all zones mount it, although its server may lie in any one zone, as with NFS.
    pub(crate) fn is_unlocated_share(&self) -> bool {
        self.is_common()
            && self.access == VolumeAccess::Shared
            && self.claim.scope.is_none()
            && self.claim.zone.is_none()
    }

    /// Whether all pods may lose it with this zone, even those that run in another.
    pub(crate) fn ties_pods_to(&self, zone: &str) -> bool {
        let may_lie_there = self
            .claim
            .zone
            .as_ref()
            .map_or(self.access == VolumeAccess::Shared, |own| own == zone);
        self.is_common() && self.claim.is_zonal() && may_lie_there
    }

    /// Whether one node must release it before another can mount it.
    pub(crate) fn is_attached(&self) -> bool {
        self.access != VolumeAccess::Shared && self.claim.scope != Some(VolumeScope::Node)
    }
}

/// The facts about a volume in the pod's spec.
type MountedVolume = (String, VolumeOrigin, Option<VolumeScope>, Option<VolumeAccess>);

fn writes_host_path(rest: PodFields<'_>, volume: &Value) -> bool {
    let Some(path) = volume["hostPath"]["path"].as_str() else {
        return false;
    };
    let is_system = path == "/"
        || SYSTEM_PATHS
            .iter()
            .any(|system| std::path::Path::new(path).starts_with(system));
    let others = rest.sidecars().map(|container| &container["volumeMounts"]);
    let mut mounts = others
        .chain([rest.container.field("volumeMounts")])
        .flat_map(array_or_empty);
    rest.kind != WorkloadKind::DaemonSet
        && !is_system
        && mounts.any(|mount| mount["name"] == volume["name"] && mount["readOnly"] != true)
}

fn runs_database(service: &Service, rest: &Adopted) -> bool {
    let image = service
        .spec
        .image
        .as_ref()
        .map(ToString::to_string)
        .or_else(|| rest.image.clone())
        .unwrap_or_default();
    let mut roles = service
        .spec
        .env
        .iter()
        .filter(|(name, _)| ROLE_VARIABLES.iter().any(|it| name.as_str().ends_with(*it)));
    KnownEngine::from_name(&image).is_some_and(|engine| engine.is_database)
        && !roles.any(|(_, role)| is_dataless_role(&role.0))
        && !service.spec.is_job()
        && (service.spec.port != 0 || service.spec.command.is_empty())
}

/// The data of a store that mounts no persistent volume.
fn container_data(name: &str, service: &Service) -> MountedVolume {
    (
        own_claim_name(name, &service.name),
        VolumeOrigin::Ephemeral,
        Some(VolumeScope::Node),
        None,
    )
}

fn written_volumes(service: &Service, rest: PodFields<'_>) -> Vec<MountedVolume> {
    let own = |name: &Value| own_claim_name(name.as_str().unwrap_or_default(), &service.name);
    let templates = array_or_empty(rest.spec.field("volumeClaimTemplates"))
        .iter()
        .map(|template| {
            let spec = &template["spec"];
            // A name is no evidence that a volume outlives its zone.
            let scope = spec["storageClassName"]
                .as_str()
                .and_then(VolumeScope::from_storage_name);
            let scope = scope.filter(|scope| *scope <= VolumeScope::Zone);
            (
                own(&template["metadata"]["name"]),
                VolumeOrigin::Template,
                scope,
                VolumeAccess::from_claim_spec(spec),
            )
        });
    // A claim template replaces the volume of its name.
    let is_replaced = |volume: &Value| {
        array_or_empty(rest.spec.field("volumeClaimTemplates"))
            .iter()
            .any(|template| template["metadata"]["name"] == volume["name"])
    };
    let others = array_or_empty(rest.pod.field("volumes"))
        .iter()
        .filter(|volume| !is_replaced(volume))
        .filter_map(|volume| {
            let has = |sources: &[&str]| sources.iter().any(|source| volume[source].is_object());
            let (origin, scope, access) = match volume["persistentVolumeClaim"]["claimName"].as_str() {
                Some(name) => return Some((name.to_owned(), VolumeOrigin::Claim, None, None)),
                None if has(&["awsElasticBlockStore", "azureDisk", "cinder", "gcePersistentDisk"]) => {
                    (VolumeOrigin::Inline, Some(VolumeScope::Zone), VolumeAccess::OneNode)
                }
                None if has(&["fc", "iscsi", "rbd"]) => (VolumeOrigin::Inline, None, VolumeAccess::OneNode),
                None if has(&["azureFile", "cephfs", "nfs"]) => (VolumeOrigin::Inline, None, VolumeAccess::Shared),
                None if writes_host_path(rest, volume) => {
                    (VolumeOrigin::NodeDisk, Some(VolumeScope::Node), VolumeAccess::Shared)
                }
                None => return None,
            };
            Some((own(&volume["name"]), origin, scope, Some(access)))
        });
    let mut all: Vec<_> = templates.chain(others).collect();
    if all.is_empty()
        && service
            .spec
            .adopted
            .as_ref()
            .is_some_and(|adopted| runs_database(service, adopted))
    {
        all.push(container_data("data", service));
    }
    all
}

fn mounted_volumes(service: &Service, region: &Region) -> Vec<MountedVolume> {
    let claims = service.spec.volumes.values().filter_map(|volume| volume.claim.as_ref());
    let mut all: Vec<_> = claims
        .map(|name| (name.to_string(), VolumeOrigin::Claim, None, None))
        .collect();
    all.extend(
        service
            .pod_fields(Some(region))
            .into_iter()
            .flat_map(|rest| written_volumes(service, rest)),
    );
    all.sort_by(|a, b| a.0.cmp(&b.0));
    all.dedup_by(|a, b| a.0 == b.0);
    all
}

/// The volumes in the primary region, which hold the data.
pub(crate) fn pod_volumes(blueprint: &Blueprint, service: &Service) -> Vec<PodVolume> {
    pod_volumes_in(blueprint, service, blueprint.primary())
}

pub(super) fn pod_volumes_in(blueprint: &Blueprint, service: &Service, region: &Region) -> Vec<PodVolume> {
    let has_several = !service.spec.is_job() && service.max() > 1;
    let store = blueprint.store_of_service(&service.name).map(|(_, store)| store);
    let complete = |(name, origin, scope, access): MountedVolume| {
        let mut claim = blueprint.spec.claims.get(name.as_str()).cloned().unwrap_or_default();
        claim.assumed_scope = claim.assumed_scope.filter(|_| claim.scope.is_none());
        claim.scope = claim
            .scope
            .or(claim.assumed_scope)
            .or(scope.filter(|_| !claim.replicated));
        claim.scratch |= store.is_some_and(|store| store.may_start_empty(&service.name));
        let is_shared = has_several && claim.scope.is_none_or(|scope| scope > VolumeScope::Zone);
        let usual = if is_shared {
            VolumeAccess::Shared
        } else {
            VolumeAccess::OneNode
        };
        PodVolume {
            name,
            origin,
            access: claim.access_mode.or(access).unwrap_or(usual),
            claim,
        }
    };
    let mut mounted = mounted_volumes(service, region);
    if mounted.is_empty() && store.is_some() {
        mounted.push(container_data("data", service));
    }
    let is_ephemeral = store.is_some_and(|it| it.volume == Some(MemberVolume::Pod));
    if is_ephemeral && mounted.iter().all(|(_, origin, ..)| !origin.is_local()) {
        // Its claims miss the data directory, and one of them may be called `data`.
        mounted.push(container_data("ephemeral", service));
    }
    let all = mounted.into_iter().map(complete);
    all.filter(|volume| !(volume.origin.is_local() && volume.claim.scratch))
        .collect()
}

/// Reports the entries of `claims` that nothing mounts.
pub(super) fn check_claims(blueprint: &Blueprint) -> Vec<Diagnostic> {
    let workloads = blueprint.services.iter().chain(&blueprint.jobs);
    let volumes = workloads.flat_map(|it| blueprint.regions.iter().flat_map(|region| mounted_volumes(it, region)));
    let mounted: BTreeSet<String> = volumes.map(|(name, ..)| name).collect();
    let names = blueprint.spec.claims.keys().map(|name| name.as_str());
    let report = |name: &str| {
        let meant = nearest(name, mounted.iter().map(String::as_str)).map(|meant| format!("did you mean `{meant}`?"));
        Diagnostic::warning(
            "BP560",
            Place::Key(path!["claims", name]),
            format!("nothing mounts the PVC `{name}`"),
        )
        .because("hagen would ignore this entry")
        .fix(meant.unwrap_or_else(|| "remove it, or use the name that `hagen assess` prints".to_owned()))
    };
    names.filter(|name| !mounted.contains(*name)).map(report).collect()
}
