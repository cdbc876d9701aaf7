//! Which backup program can log in to which object store, and how.
//!
//! | Program | Store | Key | Workload identity | Neither |
//! |---|---|---|---|---|
//! | pgBackRest | `s3` | `shared` | `web-id` | `auto`: the machine's role, never EKS Pod Identity |
//! | | `gcs` | `service`, from a file | `auto` | `auto` |
//! | | `azure-blob` | `shared` | **none** | `auto`: the machine's identity |
//! | Barman Cloud | all | a Secret | the provider's SDK | the provider's SDK |
//! | `aws` | `s3` | variables | by itself | by itself; EKS Pod Identity through `shell/pod-identity.sh` |
//! | `gcloud` | `gcs` | a file | by itself | by itself |
//! | `az` | `azure-blob` | a variable | `az login` with the token | `az login --identity` |
//! | rclone | `s3` | variables | `env_auth` | `env_auth`; EKS Pod Identity as for `aws` |
//! | | `gcs` | a file | `env_auth` | `env_auth` |
//! | | `azure-blob` | a variable | `env_auth` | `env_auth` |
//!
//! Without a key, every program gets its login for `s3` from AWS, whatever the `endpoint`. Only `aws` on a host also
//! reads the keys in the files of its account.

use super::{archives, exports};
use crate::blueprint::cloudnative::ARCHIVE_CREDENTIALS;
use crate::blueprint::identity::identity_provider;
use crate::blueprint::raw::{Destination, DestinationKind, Reference, StorePlatform, endpoint_host};
use crate::blueprint::{Blueprint, Postgres, PostgresRuntime};
use crate::document::Path;
use crate::path;

/// What writes to a destination.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum BackupProgram {
    Pgbackrest,
    BarmanCloud,
    /// rclone or the provider's client, in a script of hagen.
    Script,
}

/// Why a backup can never log in.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum LoginObstacle {
    /// An access key of S3 without its secret.
    HalfAKey,
    /// A workload identity of another provider than the store's.
    ForeignIdentity,
    /// pgBackRest asks only the node's metadata service, and reads no federated token.
    NoAzureWorkloadIdentity,
    /// Another vendor's S3 without a key.
    NoKeyOutsideAws,
    /// Barman Cloud takes any other domain than Azure's public one for an emulator, and demands a connection string.
    NoAzureConnectionString,
    /// Every program puts the account's name before Azure's `endpoint`, which begins with that name already.
    AccountInAzureEndpoint,
}

/// A backup's use of one destination.
pub(crate) struct BackupLogin<'a> {
    /// The entry of the backup's `to`.
    pub origin: Path,
    /// What is backed up.
    pub item: &'a str,
    /// The destination's name.
    pub name: &'a str,
    destination: &'a Destination,
    program: BackupProgram,
    in_pods: bool,
    /// Whether the program may have a login that the destination does not show.
    has_own_login: bool,
}

impl BackupLogin<'_> {
    pub(crate) fn obstacle(&self) -> Option<LoginObstacle> {
        self.credential_obstacle().or_else(|| self.endpoint_obstacle())
    }

    fn endpoint_obstacle(&self) -> Option<LoginObstacle> {
        let destination = self.destination;
        let endpoint = destination.endpoint.as_ref().filter(|_| !self.has_own_login)?;
        let host = endpoint_host(endpoint.as_str()).to_ascii_lowercase();
        match (self.program, destination.kind) {
            (_, DestinationKind::S3) => {
                // The sovereign clouds of AWS have other top-level domains.
                let is_outside_aws = archives::is_third_party(destination) && !host.contains(".amazonaws.");
                (is_outside_aws && destination.access_key.is_none()).then_some(LoginObstacle::NoKeyOutsideAws)
            }
            (_, DestinationKind::AzureBlob) if begins_with_account(&host, destination) => {
                Some(LoginObstacle::AccountInAzureEndpoint)
            }
            (BackupProgram::BarmanCloud, DestinationKind::AzureBlob) => {
                (!host.ends_with("blob.core.windows.net")).then_some(LoginObstacle::NoAzureConnectionString)
            }
            _ => None,
        }
    }

    fn credential_obstacle(&self) -> Option<LoginObstacle> {
        let destination = self.destination;
        // A key takes precedence over an identity.
        if destination.access_key.is_some() {
            let is_half = destination.kind == DestinationKind::S3 && destination.secret_key.is_none();
            // BP413 reports it for Barman Cloud.
            return (is_half && self.program != BackupProgram::BarmanCloud).then_some(LoginObstacle::HalfAKey);
        }
        // A machine has its own identity, whatever the destination names for pods.
        let identity = destination.workload_identity.as_deref().filter(|_| self.in_pods)?;
        match (self.program, destination.kind) {
            (_, DestinationKind::Directory) => None,
            (BackupProgram::Pgbackrest, DestinationKind::AzureBlob) => Some(LoginObstacle::NoAzureWorkloadIdentity),
            (_, kind) => identity_provider(identity)
                .is_some_and(|provider| provider != kind)
                .then_some(LoginObstacle::ForeignIdentity),
        }
    }
}

fn begins_with_account(host: &str, destination: &Destination) -> bool {
    let account = destination.account.as_ref();
    account.is_some_and(|account| host.starts_with(&format!("{account}.blob.")))
}

/// Every use of a destination by a program that hagen sets up.
pub(crate) fn backup_logins(blueprint: &Blueprint) -> Vec<BackupLogin<'_>> {
    let mut logins = Vec::new();
    for cluster in &blueprint.postgres {
        let program = match cluster.runtime() {
            PostgresRuntime::Patroni => BackupProgram::Pgbackrest,
            PostgresRuntime::Cnpg => BackupProgram::BarmanCloud,
            PostgresRuntime::External => continue,
        };
        let Some(backup) = &cluster.spec.backup else { continue };
        let job = BackupJob {
            at: path!["postgres", cluster.name, "backup"],
            item: &cluster.name,
            program,
            in_pods: cluster.on_kubernetes(),
            has_own_login: has_own_archive_login(blueprint, cluster),
        };
        logins.extend(job.logins(blueprint, &backup.to));
    }
    for store in &blueprint.redis {
        let on_hosts = store.spec.platform == StorePlatform::Hosts;
        let backup = store.spec.backup.as_ref();
        // A provider exports the snapshots of its own servers.
        let Some(backup) = backup.filter(|_| on_hosts || store.on_kubernetes()) else {
            continue;
        };
        let job = BackupJob {
            at: path!["redis", store.name, "backup"],
            item: &store.name,
            program: BackupProgram::Script,
            in_pods: !on_hosts,
            has_own_login: on_hosts,
        };
        logins.extend(job.logins(blueprint, &backup.to));
    }
    // BP498 covers the logins of a workflow.
    if exports::in_pods(blueprint) {
        for export in exports::all_exports(blueprint) {
            let job = BackupJob {
                at: export.origin.clone(),
                item: export.item,
                program: BackupProgram::Script,
                in_pods: true,
                has_own_login: false,
            };
            logins.extend(job.logins(blueprint, export.to));
        }
    }
    logins
}

/// Whether the cluster's `kubernetes` block gives Barman Cloud a login, or variables that can contain one.
fn has_own_archive_login(blueprint: &Blueprint, cluster: &Postgres) -> bool {
    let spec = &blueprint.merged_cluster(cluster).block.object_store.spec;
    let has_credentials = ARCHIVE_CREDENTIALS
        .iter()
        .any(|field| spec.at(&format!("configuration.{field}")).is_object());
    has_credentials || spec.at("instanceSidecarConfiguration.env").is_array()
}

struct BackupJob<'a> {
    /// The map that has `to`.
    at: Path,
    item: &'a str,
    program: BackupProgram,
    in_pods: bool,
    /// Whether the program may have a login that the destination does not show.
    has_own_login: bool,
}

impl<'a> BackupJob<'a> {
    fn logins(&self, blueprint: &'a Blueprint, to: &'a [Reference]) -> Vec<BackupLogin<'a>> {
        let login = |(index, reference): (usize, &'a Reference)| {
            let (_, name) = reference.parts();
            Some(BackupLogin {
                origin: self.at.key("to").index(index),
                item: self.item,
                name,
                destination: blueprint.spec.backup.get(name)?,
                program: self.program,
                in_pods: self.in_pods,
                has_own_login: self.has_own_login,
            })
        };
        to.iter().enumerate().filter_map(login).collect()
    }
}
