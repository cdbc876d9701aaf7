//! Validates that each dump or copy can run.

use std::collections::BTreeMap;

use super::{ExportSubject, ScheduledExport, all_exports, in_pods, passphrase};
use crate::blueprint::raw::{DestinationKind, PostgresBackup, SecretRef};
use crate::blueprint::vendor::Vendor;
use crate::blueprint::{Blueprint, Postgres};
use crate::diagnostics::{Diagnostic, Place};
use crate::document::Path;
use crate::path;
use crate::plan::hosted::secret_variable;

pub(crate) fn check_exports(blueprint: &Blueprint) -> Vec<Diagnostic> {
    let exports = all_exports(blueprint);
    let mut problems = Vec::new();
    for export in &exports {
        problems.extend(check_destinations(blueprint, export));
        problems.extend(check_variables(blueprint, export));
        match export.subject {
            ExportSubject::Database(cluster, backup) => problems.extend(check_dump(&export.origin, cluster, backup)),
            ExportSubject::Secrets if export.reads.is_empty() => problems.push(
                Diagnostic::error(
                    "BP499",
                    Place::Key(export.origin.key("copy")),
                    "no service reads a secret, so there is nothing to back up",
                )
                .fix("list the secrets under `secrets` of each service, or leave `copy` out"),
            ),
            _ => {}
        }
    }
    let first = exports.first().filter(|_| in_pods(blueprint));
    match (first, &blueprint.spec.platform.job_image) {
        (Some(export), None) => problems.push(
            Diagnostic::error(
                "BP497",
                Place::Key(export.origin.clone()),
                "the image of this job is missing",
            )
            .because("it runs as a CronJob, and needs bash, curl, openssl, rclone and, for a dump, PostgreSQL")
            .fix(
                "set `jobImage: REGISTRY/NAME:TAG` under `platform`, and `hagen render` writes its build command to \
                 global/images; if you have no Kubernetes, set `flavour: files` under `monitoring.prometheus`",
            ),
        ),
        (None, Some(_)) => problems.push(
            Diagnostic::warning(
                "BP497",
                Place::Key(path!["platform", "jobImage"]),
                "no job uses this image",
            )
            .because(
                "only your own backup jobs (dumps, and backups of objects and secrets) use it, and only on Kubernetes",
            )
            .fix("leave it out"),
        ),
        _ => {}
    }
    problems
}

fn check_destinations(blueprint: &Blueprint, export: &ScheduledExport<'_>) -> Vec<Diagnostic> {
    let role = export
        .role_destination(blueprint)
        .and_then(|destination| destination.workload_identity.as_ref());
    let mut problems = Vec::new();
    for (index, (name, to)) in export.destinations(blueprint).enumerate() {
        let has_keys = to.access_key.is_some() && to.secret_key.is_some();
        let (title, fix) = match export.subject {
            _ if to.kind != DestinationKind::S3 => (
                "this job writes only to S3-compatible object stores",
                "use a destination of `kind: s3`; with `endpoint` it may be at another provider",
            ),
            ExportSubject::Secrets if passphrase(to).is_none() => (
                "whoever reads this bucket could read the secrets",
                "use a destination with `encryption: aes-256-cbc` and a `passphrase`",
            ),
            ExportSubject::Objects(..) if passphrase(to).is_some() => (
                "objects are copied as they are, without a passphrase",
                "use a destination with `encryption: kms`",
            ),
            _ if !has_keys && to.workload_identity.is_none() && !in_pods(blueprint) => (
                "the workflow cannot log in to this destination",
                "give it a `workloadIdentity`, or an `accessKey` and a `secretKey`",
            ),
            _ if !has_keys && to.workload_identity.is_some() && to.workload_identity.as_ref() != role => (
                "a job can assume only one role",
                "give both destinations the same `workloadIdentity`, or give one of them access keys",
            ),
            _ => continue,
        };
        let problem = Diagnostic::error("BP498", Place::Value(export.origin.key("to").index(index)), title);
        problems.push(
            problem
                .also(Place::Key(path!["backup", name]), "the destination")
                .fix(fix),
        );
    }
    problems
}

/// Two secrets whose names differ only in `-`, `.` and `_` would share a variable.
fn check_variables(blueprint: &Blueprint, export: &ScheduledExport<'_>) -> Option<Diagnostic> {
    let of_stores = export
        .destinations(blueprint)
        .flat_map(|(_, to)| [&to.access_key, &to.secret_key, &to.passphrase]);
    let mut seen: BTreeMap<String, &SecretRef> = BTreeMap::new();
    let mut secrets = export.reads.iter().map(|(secret, _)| secret).chain(of_stores.flatten());
    let twice = secrets.find(|secret| {
        seen.insert(secret_variable(secret), secret)
            .is_some_and(|other| other != *secret)
    })?;
    let title = format!(
        "two secrets of this job would both be in the variable {}",
        secret_variable(twice)
    );
    let fix = format!("rename the key `{}` of the secret `{}`", twice.key, twice.secret);
    Some(Diagnostic::error("BP499", Place::Key(export.origin.clone()), title).fix(fix))
}

fn check_dump(at: &Path, cluster: &Postgres, backup: &PostgresBackup) -> Vec<Diagnostic> {
    let refuse =
        |place, title: String, why: &str, fix: &str| Diagnostic::error("BP500", place, title).because(why).fix(fix);
    if Vendor::for_postgres(&cluster.spec).is_none() {
        let title = "`pg-dump` is only for a database that a provider runs".to_owned();
        let why = "this cluster gets physical backups, from which you can restore to any point in time";
        return vec![refuse(Place::Value(at.key("tool")), title, why, "leave `tool` out")];
    }
    let written = [
        ("differential", backup.differential.is_some()),
        ("incremental", backup.incremental.is_some()),
        ("archiveTimeout", backup.archive_timeout().secs() != 60),
        ("generation", backup.generation > 0),
        ("restoreGeneration", backup.restore_generation.is_some()),
        ("from", backup.from.is_some()),
    ];
    let unused = written.into_iter().filter(|(_, written)| *written).map(|(field, _)| {
        let why = "each dump is complete in itself, and has no WAL";
        refuse(
            Place::Key(at.key(field)),
            format!("`{field}` does not apply to a dump"),
            why,
            "leave it out",
        )
    });
    let checks = backup.checks.iter().filter_map(|(name, check)| {
        let here = at.key("checks").key(name);
        if backup.verify.is_none() {
            let why = "only a test restore runs it, and `verify` schedules none";
            return Some(refuse(
                Place::Key(here),
                "this data check never runs".to_owned(),
                why,
                "write `verify: \"0 4 1 * *\"`",
            ));
        }
        let other = check
            .database
            .as_ref()
            .filter(|database| database.as_str() != cluster.database)?;
        let why = "a dump contains only the cluster's `database`";
        Some(refuse(
            Place::Value(here.key("database")),
            format!("`{other}` is not in the dump"),
            why,
            "leave it out",
        ))
    });
    unused.chain(checks).collect()
}
