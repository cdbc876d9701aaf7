//! Template context of an export's script.

use std::collections::BTreeSet;

use serde::Serialize;

use crate::blueprint::raw::Manager;
use crate::blueprint::{Blueprint, Postgres, names};
use crate::plan::exports::{ExportSubject, ScheduledExport, passphrase};
use crate::plan::hosted::secret_variable;

/// The schemas that every Supabase project has, and whose rows are the user's (F-MS-162).
const SHARED: &str = "auth|storage|supabase_functions";
/// The schemas of Supabase's own services and extensions (F-MS-162). `pg_dump` and `awk` read this pattern alike.
const OMITTED: &str = "_analytics|_realtime|_supavisor|cron|extensions|graphql|graphql_public|net|pgbouncer|pgsodium|\
    pgsodium_masks|realtime|vault";

#[derive(Serialize)]
pub(super) struct ExportScript<'a> {
    name: &'a str,
    kind: &'static str,
    /// In seconds.
    retention: u64,
    places: Vec<ExportRemote>,
    /// The names of the places that the job writes to.
    destinations: Vec<&'a str>,
    gateway: String,
    /// The path of its metrics at the Pushgateway.
    group: String,
    metric: &'static str,
    #[serde(flatten)]
    own: ExportSource<'a>,
}

#[derive(Serialize)]
#[serde(untagged)]
enum ExportSource<'a> {
    Database {
        /// The variable with its URL.
        url: String,
        version: u32,
        supabase: bool,
        shared: &'static str,
        omitted: &'static str,
        checks: Vec<(&'a str, &'a str)>,
        metric_restore: &'static str,
        metric_drill: &'static str,
        metric_duration: &'static str,
    },
    Objects {
        project: &'a str,
        region: &'a str,
        bucket: &'a str,
        access_key: String,
        secret_key: String,
    },
    Secrets {
        values: BTreeSet<String>,
    },
}

/// A bucket that holds copies: a destination, or its replica.
#[derive(Serialize)]
struct ExportRemote {
    name: String,
    remote: String,
    settings: Vec<String>,
    /// Settings of rclone, with the variables that hold them.
    keys: Vec<(&'static str, String)>,
    path: String,
    /// The variable that holds it; empty without encryption.
    passphrase: String,
}

pub(super) const fn template_path(export: &ScheduledExport<'_>) -> &'static str {
    match export.subject {
        ExportSubject::Database(..) => "exports/postgres.sh.tera",
        ExportSubject::Objects(..) => "exports/storage.sh.tera",
        ExportSubject::Secrets => "exports/secrets.sh.tera",
    }
}

pub(super) fn is_at_supabase(cluster: &Postgres) -> bool {
    cluster.spec.manager == Manager::Supabase
}

pub(super) fn pushgateway_address(blueprint: &Blueprint) -> Option<&str> {
    blueprint.spec.prometheus()?.exporters.pushgateway.as_deref()
}

fn build_remotes(blueprint: &Blueprint, export: &ScheduledExport<'_>) -> Vec<ExportRemote> {
    let mut remotes = Vec::new();
    for (name, to) in export.destinations(blueprint) {
        let replica_region = to
            .replicate_to
            .as_deref()
            .map(|target| blueprint.region(target).map_or(target, |target| target.aws_region()));
        let own = (name.to_owned(), to.bucket.as_deref(), to.region.as_deref());
        for (name, bucket, region) in [
            own,
            (format!("{name}.replica"), to.replica_bucket.as_deref(), replica_region),
        ] {
            let Some(bucket) = bucket else { continue };
            let Some(region) = region else { continue };
            let provider_settings = match to.url_authority() {
                Some(host) => ["PROVIDER=Other".to_owned(), format!("ENDPOINT=https://{host}")],
                // A bucket whose ACLs are off accepts this one.
                None => ["PROVIDER=AWS".to_owned(), "ACL=bucket-owner-full-control".to_owned()],
            };
            let keys = [("ACCESS_KEY_ID", &to.access_key), ("SECRET_ACCESS_KEY", &to.secret_key)];
            let remote = format!("store{}", remotes.len() + 1);
            remotes.push(ExportRemote {
                name,
                settings: provider_settings
                    .into_iter()
                    .chain([format!("REGION={region}")])
                    .collect(),
                keys: keys
                    .into_iter()
                    .filter_map(|(key, secret)| Some((key, secret_variable(secret.as_ref()?))))
                    .collect(),
                path: format!("{remote}:{bucket}/{}", export.directory(blueprint, to)),
                passphrase: passphrase(to).map(secret_variable).unwrap_or_default(),
                remote,
            });
        }
    }
    remotes
}

impl<'a> ExportScript<'a> {
    pub(super) fn new(blueprint: &'a Blueprint, export: &ScheduledExport<'a>) -> Self {
        let mut reads = export.reads.iter().map(|(secret, _)| secret_variable(secret));
        let own = match export.subject {
            ExportSubject::Database(cluster, backup) => ExportSource::Database {
                url: reads.next().unwrap_or_default(),
                version: cluster.spec.version(),
                supabase: is_at_supabase(cluster),
                shared: if is_at_supabase(cluster) { SHARED } else { "" },
                omitted: if is_at_supabase(cluster) { OMITTED } else { "" },
                checks: backup
                    .checks
                    .iter()
                    .map(|(name, check)| (name.as_str(), check.sql.as_str()))
                    .collect(),
                metric_restore: names::METRIC_RESTORE,
                metric_drill: names::METRIC_DRILL,
                metric_duration: names::METRIC_DRILL_DURATION,
            },
            ExportSubject::Objects(project, bucket) => ExportSource::Objects {
                project: &project.project,
                region: &project.region,
                bucket,
                access_key: reads.next().unwrap_or_default(),
                secret_key: reads.next().unwrap_or_default(),
            },
            ExportSubject::Secrets => ExportSource::Secrets {
                values: reads.collect(),
            },
        };
        let group = names::push_url("", "export", &blueprint.namespace, export.item);
        Self {
            name: export.item,
            kind: export.kind(),
            retention: export.retention.secs(),
            places: build_remotes(blueprint, export),
            destinations: export.destinations(blueprint).map(|(name, _)| name).collect(),
            gateway: pushgateway_address(blueprint)
                .map(|address| format!("http://{address}"))
                .unwrap_or_default(),
            group: group.trim_start_matches("http://").to_owned(),
            metric: names::METRIC_BACKUP,
            own,
        }
    }
}
