//! Object storage that holds the system's own data.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Cron, Name, Reference, Tier};
use crate::blueprint::units::Duration;

/// A bucket with the system's data. No backup of a database contains it.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"kind": "s3", "bucket": "shop-images", "region": "us-east-1"}]))]
#[non_exhaustive]
pub struct ObjectStorage {
    /// The provider.
    pub kind: ObjectStorageKind,
    /// The tier whose objectives apply (`objectives.tiers`).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["critical"]))]
    pub tier: Option<Name>,
    /// The bucket. Default with `supabase`: the entry's name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = r"^[a-z0-9][-a-z0-9.]{1,61}[a-z0-9]$"))]
    #[schemars(extend("examples" = ["shop-images"]))]
    pub bucket: Option<String>,
    /// The provider's region of the bucket, with `s3` and `gcs`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = r"^[a-z0-9-]+$"))]
    #[schemars(extend("examples" = ["us-east-1"]))]
    pub region: Option<String>,
    /// The retention of replaced and deleted objects. You can return to any moment within this time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["30d"]))]
    pub versions: Option<Duration>,
    /// The region that the provider replicates the bucket to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = super::text::FOREIGN_NAME))]
    #[schemars(extend("examples" = ["eu-west-1"]))]
    pub replicate_to: Option<String>,
    /// The bucket in the `replicateTo` region, with `s3`. Cloud Storage keeps one bucket in both regions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = r"^[a-z0-9][-a-z0-9.]{1,61}[a-z0-9]$"))]
    #[schemars(extend("examples" = ["shop-images-eu-west-1"]))]
    pub replica_bucket: Option<String>,
    /// The provider's paid replication time guarantee; only `15m` is offered. Without it, the lag is unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["15m"]))]
    pub replicate_within: Option<Duration>,
    /// The schedule of your own backups, with `supabase`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["0 * * * *"]))]
    pub copy: Option<Cron>,
    /// The destinations of those backups.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("examples" = [["backup.store"]]))]
    pub to: Vec<Reference>,
    /// Objectives that override the tier's and the global objectives.
    #[serde(default)]
    pub objectives: Tier,
}

/// The provider of a bucket.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum ObjectStorageKind {
    /// Amazon S3.
    S3,
    /// Google Cloud Storage.
    Gcs,
    /// Supabase Storage.
    Supabase,
}
