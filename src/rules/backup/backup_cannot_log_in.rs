//! A backup cannot log in to its destination.
//!
//! # What it finds
//! - Patroni's pods back up to an `azure-blob` destination that has a `workloadIdentity` and no `accessKey`.
//!   pgBackRest knows only the identity of a machine.
//! - Pods use a destination whose `workloadIdentity` belongs to another provider, such as an AWS role for `gcs`.
//! - An `s3` destination has an `accessKey` and no `secretKey`.
//! - An `s3` destination has an `endpoint` outside AWS and no `accessKey`, so the backup would log in with an identity
//!   of AWS. The backup of a Redis on hosts is exempt, because `aws` also reads the keys of its account.
//! - CloudNativePG backs up to an `azure-blob` destination whose `endpoint` is outside `blob.core.windows.net`.
//! - The `endpoint` of an `azure-blob` destination begins with the `account`, so the address would have that name twice.
//!
//! # Why it matters
//! No backup ever arrives. A new PostgreSQL cluster does not start, because it cannot read its archive. A running one
//! keeps its WAL until the disk is full.
//!
//! # Example
//! ```yaml
//! backup:
//!   store: {kind: s3, bucket: backups, region: eu-west-1, accessKey: {secret: store, key: id}}
//! ```
//!
//! # Fix
//! Give the destination a whole key, or an identity that its provider and the backup program know.
//! If the `endpoint` is a proxy that passes the requests on to AWS, waive the finding.
//!
//! # Source
//! pgBackRest, configuration (`repo-azure-key-type`) and issue 2741; Barman 3.21, `cloud_providers`; docs/storage.md.

use crate::plan::backup_logins::{BackupLogin, LoginObstacle, backup_logins};
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "BK107",
    name: "backup-cannot-log-in",
    group: Group::Backup,
    level: Level::Error,
    security: false,
    fields: &[
        "backup.*.workloadIdentity",
        "backup.*.accessKey",
        "backup.*.secretKey",
        "backup.*.endpoint",
    ],
    check: Check::Blueprint(find_impossible_logins),
};

fn find_impossible_logins(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    findings.extend(backup_logins(blueprint).iter().filter_map(check_login));
}

fn check_login(login: &BackupLogin<'_>) -> Option<Diagnostic> {
    let (field, why, fix) = match login.obstacle()? {
        LoginObstacle::HalfAKey => (
            "accessKey",
            "S3 needs the id of an access key and its secret",
            "add `secretKey: {secret: NAME, key: KEY}`",
        ),
        LoginObstacle::ForeignIdentity => (
            "workloadIdentity",
            "this identity belongs to another provider than the destination",
            "name an identity of the destination's provider, or use `accessKey`",
        ),
        LoginObstacle::NoAzureWorkloadIdentity => (
            "workloadIdentity",
            "pgBackRest cannot use a workload identity of Azure, and would ask for the node's identity",
            "add `accessKey: {secret: NAME, key: KEY}`, with the shared key of the storage account",
        ),
        LoginObstacle::NoKeyOutsideAws => (
            "endpoint",
            "without a key, the backup logs in with an identity of AWS, which another vendor's store does not know",
            "add `accessKey: {secret: NAME, key: KEY}` and `secretKey: {secret: NAME, key: KEY}`",
        ),
        LoginObstacle::NoAzureConnectionString => (
            "endpoint",
            "outside `blob.core.windows.net`, Barman Cloud takes the store for an emulator, and needs a connection \
             string",
            "remove `endpoint`, or set `kubernetes.objectStore.spec.configuration.azureCredentials.connectionString`",
        ),
        LoginObstacle::AccountInAzureEndpoint => (
            "endpoint",
            "the backup puts `account` before the `endpoint`, so the address would have that name twice",
            "remove the account's name from `endpoint`; for Azure's public cloud, remove `endpoint`",
        ),
    };
    let title = format!("the backup of `{}` cannot log in to `{}`", login.item, login.name);
    let finding = RULE
        .finding(Place::Key(path!["backup", login.name].key(field)), title)
        .also(Place::Value(login.origin.clone()), "the backup goes there")
        .because(why)
        .fix(fix);
    Some(finding)
}
