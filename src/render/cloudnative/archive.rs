//! The ObjectStore and the ScheduledBackup of a cluster, and how a Cluster refers to an archive.

use serde::Serialize;
use serde_json::{Value, json};

use super::CnpgSite;
use crate::blueprint::cloudnative::{self, HOOK_DIRECTORY, HOOK_VARIABLE, PLUGIN};
use crate::blueprint::raw::{self, DestinationKind};
use crate::plan::archives;
use crate::render::Jobs;
use crate::render::kubernetes::common::{self, ObjectLabels};

#[derive(Serialize)]
pub(super) struct Archive {
    retention: String,
    place: Value,
    /// The provider's region, which the plugin takes only from a Secret or from the environment.
    aws_region: Option<String>,
    omits_checksums: bool,
    schedule: String,
    target: &'static str,
    job_labels: ObjectLabels,
    hook: Option<Hook>,
}

/// The Python module that runs before each of Barman's programs, and its ConfigMap.
#[derive(Serialize)]
struct Hook {
    name: String,
    labels: ObjectLabels,
    variable: &'static str,
    directory: &'static str,
    script: String,
}

/// The name of the hook's ConfigMap, which the instances and their restored copies mount.
pub(super) fn hook_name(site: &CnpgSite<'_>) -> Option<String> {
    site.merged
        .has_archive_hook()
        .then(|| format!("{}.archive", site.cluster.object()))
}

pub(super) fn build_context(site: &CnpgSite<'_>, jobs: &mut Jobs<'_>) -> Option<Archive> {
    let backup = site.cluster.spec.backup.as_ref()?;
    let store = site.blueprint.archive_destination(site.cluster)?;
    let region = site
        .region
        .near(store)
        .region
        .filter(|_| store.kind == DestinationKind::S3);
    Some(Archive {
        retention: format!("{}d", backup.retention().secs().div_ceil(86_400).max(1)),
        place: store_config(site, store),
        aws_region: region.map(str::to_owned),
        omits_checksums: archives::omits_checksums(store),
        schedule: cloudnative::operator_schedule(&backup.full),
        target: backup_target(backup),
        job_labels: site.labels((common::BACKUP.0, "barman")),
        hook: hook_name(site).map(|name| Hook {
            name,
            labels: site.labels(common::DATABASE),
            variable: HOOK_VARIABLE,
            directory: HOOK_DIRECTORY,
            script: jobs.render_fragment("cloudnative-pg/sitecustomize.py.tera", &json!({})),
        }),
    })
}

/// The member that a backup reads.
pub(super) fn backup_target(backup: &raw::PostgresBackup) -> &'static str {
    if backup.from == Some(raw::BackupSource::Primary) {
        "primary"
    } else {
        "prefer-standby"
    }
}

/// The address below which every region and generation has its directory.
pub(super) fn base_url(site: &CnpgSite<'_>, store: &raw::Destination) -> String {
    let bucket = site.region.near(store).bucket.unwrap_or_default();
    let root = match store.kind {
        DestinationKind::Gcs => format!("gs://{bucket}"),
        DestinationKind::AzureBlob => {
            // As for pgBackRest, `endpoint` is what follows the account's name.
            let domain = store
                .endpoint
                .as_ref()
                .map_or("blob.core.windows.net", raw::Host::as_str);
            format!(
                "https://{}.{domain}/{bucket}",
                store.account.as_deref().unwrap_or_default()
            )
        }
        DestinationKind::S3 | DestinationKind::Directory => format!("s3://{bucket}"),
    };
    format!("{root}{}", site.merged.archive_path(&site.blueprint.name, store))
}

/// The address and the login. The bucket's own default encrypts: asking for `aws:kms` would replace its key by
/// Amazon's.
fn store_config(site: &CnpgSite<'_>, store: &raw::Destination) -> Value {
    let key = |reference: &raw::SecretRef| json!({"name": reference.secret.as_str(), "key": reference.key});
    let (field, login) = match (store.kind, store.access_key.as_ref().map(key)) {
        (DestinationKind::Gcs, Some(key)) => ("googleCredentials", json!({"applicationCredentials": key})),
        (DestinationKind::Gcs, None) => ("googleCredentials", json!({"gkeEnvironment": true})),
        (DestinationKind::AzureBlob, Some(key)) => ("azureCredentials", json!({"storageKey": key})),
        (DestinationKind::AzureBlob, None) => ("azureCredentials", json!({"useDefaultAzureCredentials": true})),
        (_, Some(id)) => (
            "s3Credentials",
            json!({"accessKeyId": id, "secretAccessKey": store.secret_key.as_ref().map(key)}),
        ),
        (_, None) => ("s3Credentials", json!({"inheritFromIAMRole": true})),
    };
    let mut config = json!({"destinationPath": base_url(site, store), (field): login});
    if let Some(host) = store.url_authority().filter(|_| store.kind == DestinationKind::S3) {
        config["endpointURL"] = json!(format!("https://{host}"));
    }
    config
}

/// A Cluster's reference to one directory of the archive.
pub(super) fn plugin_config(site: &CnpgSite<'_>, server: &str) -> Value {
    let parameters = json!({"barmanObjectName": site.merged.object_store(), "serverName": server});
    // The API server writes this default into the list, and `diff` would show it.
    json!({"name": PLUGIN, "isWALArchiver": false, "parameters": parameters})
}
