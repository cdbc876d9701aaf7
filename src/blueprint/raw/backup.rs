//! Backup destinations and PostgreSQL backup settings.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::cluster_spec::ServerName;
use super::{AbsolutePath, Cron, Host, Name, Reference, SecretRef, SqlName};
use crate::blueprint::units::Duration;

/// The bucket and provider region of a destination, as a cluster in one region uses them.
#[derive(Debug, Clone, Copy)]
pub struct Near<'a> {
    /// The bucket, or the container.
    pub bucket: Option<&'a str>,
    /// The provider's region.
    pub region: Option<&'a str>,
}

impl Destination {
    /// The encryption, as written or by default.
    pub fn encryption(&self) -> Encryption {
        self.encryption.unwrap_or_default()
    }

    pub(crate) fn is_in_other_account(&self) -> bool {
        self.other_account == Some(true)
    }

    /// The replica in this region if there is one, otherwise the destination itself.
    pub(crate) fn near(&self, region: &str) -> Near<'_> {
        match (&self.replica_bucket, &self.replicate_to) {
            (Some(bucket), Some(to)) if to == region => Near {
                bucket: Some(bucket),
                region: Some(to),
            },
            _ => Near {
                bucket: self.bucket.as_deref().or(self.container.as_deref()),
                region: self.region.as_deref(),
            },
        }
    }
}

/// Identifies a location: kind, endpoint, account, bucket, path.
type DestinationKey<'a> = (
    DestinationKind,
    Option<&'a str>,
    Option<&'a str>,
    Option<&'a str>,
    &'a str,
);

impl Destination {
    /// The location that a cluster in this region writes to; `None` if the bucket or directory is missing.
    pub(in crate::blueprint) fn location_key(&self, region: &str) -> Option<DestinationKey<'_>> {
        let path = self.path.as_ref().map(|path| path.as_str().trim_end_matches('/'));
        if self.kind == DestinationKind::Directory {
            return Some((self.kind, None, None, None, path?));
        }
        let bucket = Some(self.near(region).bucket?);
        let endpoint = self
            .endpoint
            .as_ref()
            .map(|endpoint| endpoint.as_str().trim_end_matches(":443"));
        Some((self.kind, endpoint, self.account.as_deref(), bucket, path.unwrap_or("")))
    }
}

/// A backup destination.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"kind": "s3", "bucket": "my-backups", "region": "us-east-1"}]))]
pub struct Destination {
    /// The type of storage.
    pub kind: DestinationKind,
    /// The bucket, with `s3` and `gcs`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = r"^[a-z0-9][-a-z0-9.]{1,61}[a-z0-9]$"))]
    #[schemars(extend("examples" = ["my-backups"]))]
    pub bucket: Option<String>,
    /// The container, with `azure-blob`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = r"^[a-z0-9][-a-z0-9]{1,61}[a-z0-9]$"))]
    #[schemars(extend("examples" = ["my-backups"]))]
    pub container: Option<String>,
    /// The storage account, with `azure-blob`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = r"^[a-z0-9]{3,24}$"))]
    #[schemars(extend("examples" = ["mybackups"]))]
    pub account: Option<String>,
    /// The provider's region of the destination. With `directory`: the region or site whose loss destroys it.
    /// `s3` needs it, unless only CloudNativePG clusters with their own `backup.path` use an existing bucket.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = r"^[a-z0-9-]+$"))]
    #[schemars(extend("examples" = ["us-east-1"]))]
    pub region: Option<String>,
    /// The address of the object store, if it is not the provider's default: `HOST` or `HOST:PORT`.
    /// It must serve HTTPS.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["s3.internal.example.com"]))]
    #[schemars(with = "Option<super::endpoint::StoreEndpoint>")]
    pub endpoint: Option<Host>,
    /// The directory, with `directory`; the path prefix in a bucket.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["/shop"]))]
    pub path: Option<AbsolutePath>,
    /// The region that the provider replicates the destination to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = super::text::FOREIGN_NAME))]
    #[schemars(extend("examples" = ["eu-west-1"]))]
    pub replicate_to: Option<String>,
    /// The bucket in the `replicateTo` region.
    /// Clusters in that region read and write it, so they keep their archive if the other region fails.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = r"^[a-z0-9][-a-z0-9.]{1,61}[a-z0-9]$"))]
    #[schemars(extend("examples" = ["my-backups-eu-west-1"]))]
    pub replica_bucket: Option<String>,
    /// The provider's paid replication time guarantee; only `15m` is offered. Without it, the lag is unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["15m"]))]
    pub replicate_within: Option<Duration>,
    /// The encryption at rest, which cannot change once backups exist.
    /// It is required for a directory, and with an `endpoint` or a `passphrase`. Otherwise the default is `kms`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(in crate::blueprint) encryption: Option<Encryption>,
    /// The passphrase, with `encryption: aes-256-cbc`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = [{"secret": "backup", "key": "passphrase"}]))]
    pub passphrase: Option<SecretRef>,
    /// The period for which stored backups are protected from changes and deletion.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["30d"]))]
    pub immutable: Option<Duration>,
    /// The period for which the bucket keeps replaced and deleted objects.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["90d"]))]
    pub retention: Option<Duration>,
    /// The cloud identity of jobs on Kubernetes, such as an AWS role ARN. It becomes an annotation of their ServiceAccount.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = super::text::FOREIGN_NAME))]
    #[schemars(extend("examples" = ["arn:aws:iam::123456789012:role/shop-backup"]))]
    pub workload_identity: Option<String>,
    /// The access key id with `s3`, the account's shared key with `azure-blob`, or a service account's JSON key with `gcs`.
    /// It takes precedence over `workloadIdentity`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = [{"secret": "backup", "key": "access-key"}]))]
    pub access_key: Option<SecretRef>,
    /// The secret access key, with `s3`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = [{"secret": "backup", "key": "secret-key"}]))]
    pub secret_key: Option<SecretRef>,
    /// Whether the bucket belongs to an account or project that the system's administrators do not control. Terraform
    /// does not create such a bucket. Without this field, hagen assumes one account per provider.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) other_account: Option<bool>,
    /// Who can remove the `immutable` lock. This field informs the assessment and does not configure the lock.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) lock: Option<LockMode>,
}

/// Who can remove the lock of a destination.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum LockMode {
    /// Nobody: S3's compliance mode, or a locked retention policy.
    Compliance,
    /// An administrator: S3's governance mode, or a retention policy that is not locked.
    Governance,
}

/// The type of storage.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum DestinationKind {
    /// Amazon S3 or a compatible object store.
    S3,
    /// Azure Blob Storage.
    AzureBlob,
    /// Google Cloud Storage.
    Gcs,
    /// A directory, such as a mounted file system.
    Directory,
}

/// The encryption of a destination at rest.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Encryption {
    /// The provider encrypts with a managed key.
    #[default]
    Kms,
    /// The backup tool encrypts with a passphrase.
    #[serde(rename = "aes-256-cbc")]
    Aes256Cbc,
    /// No encryption.
    None,
}

/// PostgreSQL backup settings.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"full": "0 2 * * *", "to": ["backup.store"]}]))]
pub struct PostgresBackup {
    /// The backup tool.
    #[serde(default)]
    pub tool: BackupTool,
    /// The schedule of full backups.
    pub full: Cron,
    /// The schedule of differential backups.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["0 14 * * *"]))]
    pub differential: Option<Cron>,
    /// The schedule of incremental backups. A full backup at the same time replaces the incremental one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["0 * * * *"]))]
    pub incremental: Option<Cron>,
    /// The maximum time before written data is archived. You lose this much data if only the archive survives (X-PG-1).
    /// A shorter time makes more WAL files, and so a longer restore (X-PG-7).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("default" = DEFAULT_ARCHIVE_TIMEOUT))]
    pub archive_timeout: Option<Duration>,
    /// The retention of backups and their WAL.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("default" = DEFAULT_RETENTION))]
    pub retention: Option<Duration>,
    /// The destinations, in order: the first is repository 1.
    #[schemars(length(min = 1))]
    #[schemars(extend("examples" = [["backup.store"]]))]
    pub to: Vec<Reference>,
    /// A number above 0 starts new repositories, in the directory `pgbackrest-gNUMBER` (CloudNativePG: `REGION-gNUMBER`).
    /// The previous ones stay and no longer expire. Under CloudNativePG, raise it together with a new major `version`.
    /// `hagen recover` raises it after the loss of the primary region, because an old primary that returns writes into its archive.
    #[serde(default)]
    #[schemars(range(max = 1_000_000))]
    pub generation: u32,
    /// The generation of backups from which a cluster without data starts, on Kubernetes.
    /// `hagen recover` sets it for a region without a standby cluster, and removes it after the first new backup
    /// (BK106).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = [0]))]
    #[schemars(range(max = 1_000_000))]
    pub restore_generation: Option<u32>,
    /// With CloudNativePG, the region that wrote the backups of `restoreGeneration`.
    /// Default: the lost primary region if there is exactly one, otherwise the primary region.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = super::text::FOREIGN_NAME))]
    #[schemars(extend("examples" = ["us-east-1"]))]
    pub restore_region: Option<String>,
    /// With CloudNativePG, the moment in UTC at which the restore of `restoreGeneration` stops. Default: the end of the archive.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = r"^[0-9]{4}-[0-9]{2}-[0-9]{2}T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]Z$"))]
    #[schemars(extend("examples" = ["2026-01-31T14:05:00Z"]))]
    pub restore_until: Option<String>,
    /// The schedule of test restores. Each restores to a random point in time and counts as the drill `restore`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["0 4 1 * *"]))]
    pub verify: Option<Cron>,
    /// Queries that must return true on the data of each test restore, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"has-orders": {"sql": "SELECT count(*) > 0 FROM orders"}}]))]
    pub checks: BTreeMap<Name, DataCheck>,
    /// The instance that backups read from.
    /// Default: a standby if the cluster has one, otherwise the primary. On hosts, reading from a standby also needs `tls`, because
    /// members read each other's files through the pgBackRest server, which requires a client certificate.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from: Option<BackupSource>,
    /// With CloudNativePG, the whole path of the archive in the bucket. Default: the destination's `path`, followed by
    /// `/SYSTEM/cloudnative-pg/CLUSTER`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(
        regex(pattern = r"^(/|(/[.]{0,2}[A-Za-z0-9_@=-][A-Za-z0-9_@=.-]*)+/?)$"),
        length(max = 255)
    )]
    #[schemars(extend("examples" = ["/cnpg"]))]
    pub(crate) path: Option<String>,
    /// With CloudNativePG, the directory below `path` that each region archives to, by region. Generation N appends
    /// `-gN`. Default: the region's name, or `ID-REGION` with `instance.id`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"us-east-1": "shop-db"}]))]
    pub(crate) server_names: BTreeMap<String, ServerName>,
}

const DEFAULT_ARCHIVE_TIMEOUT: Duration = Duration::from_secs(60);
const DEFAULT_RETENTION: Duration = Duration::from_secs(30 * 86_400);

impl PostgresBackup {
    /// The archive timeout, as written or by default.
    pub(crate) fn archive_timeout(&self) -> Duration {
        self.archive_timeout.unwrap_or(DEFAULT_ARCHIVE_TIMEOUT)
    }

    /// The retention, as written or by default.
    pub(crate) fn retention(&self) -> Duration {
        self.retention.unwrap_or(DEFAULT_RETENTION)
    }
}

/// A query that tests restored data.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"sql": "SELECT count(*) > 0 FROM orders"}]))]
#[non_exhaustive]
pub struct DataCheck {
    /// The query. It must return one row with the value true, at any moment within the retention.
    /// It runs as the superuser in a read-only transaction. `current_setting('hagen.moment')` is the restored moment.
    #[schemars(regex(pattern = r"^[\t\n ]*[!-~][^\x00-\x08\x0B-\x1F\x7F-\x9F\u2028\u2029\uFEFF]*$"))]
    #[schemars(extend("examples" = ["SELECT count(*) > 0 FROM orders"]))]
    pub sql: String,
    /// The database to query. Default: the cluster's `database`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["shop"]))]
    pub database: Option<SqlName>,
}

/// The instance that backups read from.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum BackupSource {
    /// A streaming standby; the primary only starts and ends the backup. Falls back to the primary if no standby is readable.
    Standby,
    /// The primary.
    Primary,
}

/// The backup tool.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum BackupTool {
    /// pgBackRest.
    #[default]
    Pgbackrest,
    /// Your own logical dumps of a database that a provider runs, on the schedule `full`. `verify` restores the newest one.
    PgDump,
}
