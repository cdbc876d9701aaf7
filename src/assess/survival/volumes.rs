//! Whether a volume and its backup survive a fault.

use super::lost_regions::LostRegions;
use crate::assess::requirement::RecoveryResource::{Backup, Volume};
use crate::assess::requirement::{Requirement, RequirementStatus};
use crate::blueprint::raw::volume_claims::VolumeScope;
use crate::document::Path;
use crate::plan::pod_volumes::{PodVolume, VolumeOrigin};

pub(super) const LOCATE_CLUSTER: &str =
    "add the cluster's Nodes to the sources, or name the region as its provider does";

/// A fault that strikes where a volume is.
#[derive(Clone, Copy)]
pub(crate) enum VolumeFault<'a> {
    Node,
    Zone,
    Regions(LostRegions<'a>),
    Corruption,
    Account,
}

pub(crate) fn volume_requirement(volume: &PodVolume, fault: VolumeFault<'_>) -> Requirement {
    let name = &volume.name;
    let at = volume.field_path("scope");
    let backup = volume.field_path("backup");
    let subject = match volume.origin {
        VolumeOrigin::Claim | VolumeOrigin::Template => format!("the PVC `{name}`"),
        VolumeOrigin::Inline => format!("the volume `{name}`"),
        VolumeOrigin::NodeDisk => format!("the directory `{name}` on the node's disk"),
        VolumeOrigin::Ephemeral => "the data in the pod's ephemeral storage".to_owned(),
    };
    let fix = format!(
        "back it up and set `{backup}: {{maxAge: DURATION}}`, or set `scratch: true` there if it may start empty"
    );
    let (reach, place) = match fault {
        VolumeFault::Node => (VolumeScope::Node, "node"),
        VolumeFault::Zone => (VolumeScope::Zone, "zone"),
        VolumeFault::Regions(_) => (VolumeScope::Region, "region"),
        VolumeFault::Corruption | VolumeFault::Account => {
            return Volume.lost(&backup, format!("no backup of {subject} was found"), fix);
        }
    };
    // A claim belongs to one cluster, whatever its class.
    let widest = if volume.origin == VolumeOrigin::Inline {
        VolumeScope::Global
    } else {
        VolumeScope::Region
    };
    match volume.claim.scope {
        Some(scope) if scope > reach => Volume.met(&at, format!("{subject} survives the loss of a {place}")),
        None if volume.claim.replicated && reach == VolumeScope::Node => {
            Volume.met(&at, format!("{subject} is replicated across several nodes"))
        }
        None if volume.worst_scope() > reach => Volume.assumed(
            &at,
            format!("{subject}, which several nodes mount, survives the loss of any of them"),
        ),
        None if widest > reach => Volume.unknown(
            &at,
            format!("{subject} may be lost with its {place}"),
            format!("set `{at}` to node, zone, region or global"),
        ),
        Some(_) | None => Volume.lost(&backup, format!("{subject} is lost with its {place}"), fix),
    }
}

/// Whether a fault certainly takes data with the volume.
pub(crate) fn is_volume_lost(volume: &PodVolume, fault: VolumeFault<'_>) -> bool {
    !volume.claim.scratch && volume_requirement(volume, fault).status == RequirementStatus::Lost
}

/// Whether a fault takes data with the volume, and leaves a backup of it.
pub(crate) fn is_restored(volume: &PodVolume, fault: VolumeFault<'_>) -> bool {
    is_volume_lost(volume, fault) && volume_backup_requirement(volume, fault).is_some_and(|backup| !backup.is_unmet())
}

pub(super) fn unlocated_backup(subject: &str, at: &Path) -> Requirement {
    let fix = format!("if it is outside the cluster and its storage, set `{at}.region`");
    Backup.unknown(&at.key("region"), format!("the location of {subject} is unknown"), fix)
}

/// The backup of a lost volume, if it has one.
pub(crate) fn volume_backup_requirement(volume: &PodVolume, fault: VolumeFault<'_>) -> Option<Requirement> {
    let backup = volume.claim.backup.as_ref()?;
    let at = volume.field_path("backup");
    let subject = format!("the backup of the PVC `{}`", volume.name);
    let is_within = |lost: LostRegions<'_>| {
        backup
            .region
            .as_ref()
            .map_or(!lost.regions.is_empty(), |region| lost.contains(region))
    };
    Some(match fault {
        _ if backup.max_age.is_none() => Backup.unknown(
            &at.key("maxAge"),
            format!("it is unknown whether the PVC `{}` has a usable backup", volume.name),
            format!("set `{at}.maxAge`"),
        ),
        VolumeFault::Node | VolumeFault::Zone | VolumeFault::Regions(_) | VolumeFault::Account
            if backup.unlocated && backup.region.is_none() =>
        {
            unlocated_backup(&subject, &at)
        }
        VolumeFault::Regions(lost) if is_within(lost) => {
            let fix = format!("copy it to another region, and name that region in `{at}.region`");
            Backup.lost(&at.key("region"), format!("{subject} is lost with the region"), fix)
        }
        VolumeFault::Regions(lost)
            if backup
                .region
                .as_ref()
                .is_some_and(|region| lost.spares(region).is_none()) =>
        {
            Backup.unknown(
                &at.key("region"),
                format!("{subject} may be lost with the region"),
                LOCATE_CLUSTER,
            )
        }
        VolumeFault::Account if !backup.isolated => {
            let fix = format!("make it immutable or keep it in another account, and set `{at}.isolated: true`");
            Backup.lost(&at.key("isolated"), format!("{subject} is lost with the account"), fix)
        }
        VolumeFault::Corruption => Backup.assumed(&at, format!("{subject} is kept until the damage is noticed")),
        VolumeFault::Node | VolumeFault::Zone | VolumeFault::Regions(_) | VolumeFault::Account => {
            Backup.met(&at, format!("{subject} survives"))
        }
    })
}
