//! What a blueprint states about PersistentVolumeClaims, which hagen does not create.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::blueprint::units::Duration;

/// A volume that services or jobs mount.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"scope": "zone"}]))]
pub(crate) struct VolumeClaim {
    /// The smallest failure domain whose loss destroys the volume. Without it, the effect of node or zone loss is
    /// unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scope: Option<VolumeScope>,
    /// An estimate that is used if `scope` is not set. The assessment prints it as an assumption.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub assumed_scope: Option<VolumeScope>,
    /// Whether the volume is replicated across nodes. Without `scope`, it then survives node loss, but may be lost with
    /// a zone.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub replicated: bool,
    /// The zone of the volume. Default: any zone.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = r"^[A-Za-z0-9][-A-Za-z0-9_.]*$"), extend("examples" = ["us-east-1a"]))]
    pub zone: Option<String>,
    /// The zones of the PVCs of a volume claim template, or the zones in which a regional disk can be mounted.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(inner(regex(pattern = r"^[A-Za-z0-9][-A-Za-z0-9_.]*$")))]
    #[schemars(extend("examples" = [["us-east-1a", "us-east-1b"]]))]
    pub zones: Vec<String>,
    /// The access mode. Default: `ReadWriteMany` if several pods mount it and `scope` is neither `node` nor `zone`,
    /// otherwise `ReadWriteOnce`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub access_mode: Option<VolumeAccess>,
    /// Whether the pods can restart with an empty volume, so that losing it does not count as data loss.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub scratch: bool,
    /// Your snapshots or backups of the volume. The constant `volume-restore` is the restore time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup: Option<VolumeBackup>,
}

/// The smallest failure domain whose loss destroys a volume.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum VolumeScope {
    /// A disk or a directory of one node.
    Node,
    /// A volume in one zone, such as an EBS volume.
    Zone,
    /// A volume that is kept in several zones, such as a regional disk or file system.
    Region,
    /// A volume outside your regions that all of them mount.
    Global,
}

/// The access mode of a PVC.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
pub(crate) enum VolumeAccess {
    /// One pod mounts it at a time.
    #[serde(rename = "ReadWriteOncePod")]
    OnePod,
    /// One node mounts it at a time.
    #[serde(rename = "ReadWriteOnce")]
    OneNode,
    /// Many nodes mount it, for writing or only for reading.
    #[serde(rename = "ReadWriteMany")]
    Shared,
}

/// The snapshots or backups of a volume.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"maxAge": "1h"}]))]
pub(crate) struct VolumeBackup {
    /// The maximum age of the latest complete backup: the interval plus the duration of a backup. Without it, every
    /// verdict that needs the backup is UNKNOWN.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["1h"]))]
    pub max_age: Option<Duration>,
    /// The region that stores the backups. Default: the volume's region.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = r"^[a-z0-9-]+$"), extend("examples" = ["us-west-2"]))]
    pub region: Option<String>,
    /// Whether the backups are immutable or outside the system's account.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub isolated: bool,
    /// Whether the location of the backups is unknown, so that they may be lost with any node, zone or region.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub unlocated: bool,
}

/// The key in `claims` of a claim template or an inline volume. A StatefulSet's claims have this name and an ordinal.
pub(crate) fn own_claim_name(volume: &str, service: &str) -> String {
    format!("{volume}-{service}")
}

impl VolumeClaim {
    /// The narrowest scope that it may have, if anything is known.
    pub(crate) fn narrowest_scope(&self) -> Option<VolumeScope> {
        self.scope
            .or(self.assumed_scope)
            .or(self.replicated.then_some(VolumeScope::Zone))
    }

    /// Whether the loss of one zone takes it.
    pub(crate) fn is_zonal(&self) -> bool {
        self.scope
            .or(self.assumed_scope)
            .is_some_and(|scope| scope <= VolumeScope::Zone)
    }
}

impl VolumeAccess {
    /// The widest access mode in the `spec` of a claim.
    pub(crate) fn from_claim_spec(spec: &Value) -> Option<Self> {
        let modes = spec["accessModes"]
            .as_array()?
            .iter()
            .filter_map(|mode| match mode.as_str()? {
                "ReadWriteOncePod" => Some(Self::OnePod),
                "ReadWriteOnce" => Some(Self::OneNode),
                "ReadWriteMany" | "ReadOnlyMany" => Some(Self::Shared),
                _ => None,
            });
        modes.max()
    }
}

impl VolumeScope {
    /// The scope that the name of a storage class, a driver or a disk type suggests.
    pub(crate) fn from_storage_name(name: &str) -> Option<Self> {
        Self::storage_hint(name)?
    }

    /// The same, or `None` for a name that says nothing at all.
    pub(crate) fn storage_hint(name: &str) -> Option<Option<Self>> {
        // The first match counts. A file server or a storage cluster may lie anywhere.
        const WORDS: [(&[&str], Option<VolumeScope>); 5] = [
            (&["nfs", "smb", "ceph", "cephfs", "longhorn"], None),
            (&["zonal", "onezone", "lrs"], Some(VolumeScope::Zone)),
            (&["regional", "zrs", "efs"], Some(VolumeScope::Region)),
            (
                &["local", "localpv", "hostpath", "lvm", "topolvm"],
                Some(VolumeScope::Node),
            ),
            (
                &["ebs", "gp2", "gp3", "io1", "io2", "st1", "sc1", "pd", "rwo", "cinder"],
                Some(VolumeScope::Zone),
            ),
        ];
        let name = name.to_ascii_lowercase();
        WORDS
            .iter()
            .find(|(words, _)| name.split(['-', '.', '/', '_']).any(|word| words.contains(&word)))
            .map(|it| it.1)
    }
}
