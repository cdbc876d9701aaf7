//! Template context and secrets of the script that snapshots every shard to each destination.

use serde::Serialize;

use super::scripts::RedisScript;
use super::site::RedisSite;
use crate::blueprint::raw::{AppendFsync, Destination, DestinationKind, Encryption, RedisBackup, SecretRef};
use crate::blueprint::{Redis, names};
use crate::render::Jobs;

/// The seconds for which a shard's snapshot may stand still. Before its first byte, it may wait for another fork.
const DUMP_LIMIT: u64 = 900;

/// The program that writes to the destinations.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Uploader {
    /// `aws`, `az` or `gcloud`, in the script that takes the snapshots.
    ProviderClient,
    /// rclone, in a container of its own.
    Rclone,
}

impl Uploader {
    fn of(redis: &Redis, spec: &RedisBackup) -> Self {
        if redis.on_kubernetes() && spec.upload_image.is_some() {
            Self::Rclone
        } else {
            Self::ProviderClient
        }
    }
}

#[derive(Debug, Serialize)]
pub(super) struct RedisBackupScript {
    #[serde(flatten)]
    script: RedisScript,
    dump_limit: u64,
    retention: u64,
    destinations: Vec<SnapshotDestination>,
    has_upload_container: bool,
    pushgateway: bool,
    push_url: String,
    metric: &'static str,
}

/// One destination.
#[derive(Debug, Serialize)]
struct SnapshotDestination {
    name: String,
    what: String,
    kind: &'static str,
    bucket: String,
    account: String,
    base: String,
    failed: String,
    place: Vec<String>,
    options: Vec<String>,
    /// What rclone gets in the place of `options`.
    settings: Vec<String>,
    /// Without a key, the client logs in as the pod's or the machine's identity.
    has_key: bool,
    /// Variables with a fixed value.
    setup: Vec<ClientEnvVar>,
    from_environment: Vec<ClientEnvVar>,
    encrypted: bool,
    prune: bool,
    /// Whether it has an `endpoint`, and so may lack what only AWS has.
    compatible: bool,
    locked: bool,
    kms: bool,
    tools: Vec<&'static str>,
}

/// A variable of a destination's client.
#[derive(Debug, Serialize)]
struct ClientEnvVar {
    variable: &'static str,
    value: String,
}

/// A secret that the script reads from its environment.
#[derive(Debug, Clone, Serialize)]
pub(super) struct RedisBackupSecret {
    pub(super) variable: String,
    pub(super) reference: SecretRef,
}

/// The destinations of a backup, with their names.
pub(super) fn named_destinations<'a>(site: &RedisSite<'a>, backup: &'a RedisBackup) -> Vec<(&'a str, &'a Destination)> {
    let known = &site.blueprint.spec.backup;
    let lookup = |reference: &'a crate::blueprint::raw::Reference| {
        let (_, name) = reference.parts();
        known.get(name).map(|destination| (name, destination))
    };
    backup.to.iter().filter_map(lookup).collect()
}

/// The context of the script.
pub(super) fn backup_script(site: &RedisSite<'_>, spec: &RedisBackup, script: RedisScript) -> RedisBackupScript {
    let monitoring = site.blueprint.spec.prometheus();
    let pushgateway = monitoring.and_then(|m| m.exporters.pushgateway.as_ref());
    let to = named_destinations(site, spec).into_iter().enumerate();
    let uploader = Uploader::of(site.redis, spec);
    RedisBackupScript {
        script,
        dump_limit: DUMP_LIMIT,
        retention: spec.retention.secs(),
        destinations: to
            .map(|(at, (name, destination))| destination_context(site, uploader, at + 1, name, destination))
            .collect(),
        has_upload_container: uploader == Uploader::Rclone,
        pushgateway: pushgateway.is_some(),
        push_url: pushgateway
            .map(|address| {
                names::push_url(
                    address,
                    "hagen-redis-snapshot",
                    &site.blueprint.namespace,
                    &site.redis.name,
                )
            })
            .unwrap_or_default(),
        metric: names::METRIC_REDIS_SNAPSHOT,
    }
}

/// Adds the scripts of the backup job on Kubernetes. `template` is the script that takes the snapshots.
///
/// The script that names the destinations is always `backup.sh`, so that `diff` can follow them between both forms.
pub(super) fn render_job_scripts(
    site: &RedisSite<'_>,
    spec: &RedisBackup,
    template: &'static str,
    context: &impl Serialize,
    jobs: &mut Jobs<'_>,
) {
    match Uploader::of(site.redis, spec) {
        Uploader::ProviderClient => jobs.part("backup.sh", template, context),
        Uploader::Rclone => {
            jobs.part("snapshot.sh", template, context);
            jobs.part("backup.sh", "redis/upload-container.sh.tera", context);
        }
    }
}

#[derive(Debug, Serialize)]
pub(super) struct RedisRestoreScript {
    #[serde(flatten)]
    script: RedisScript,
    append: bool,
}

/// The context of the script that brings a snapshot back.
pub(super) fn restore_script(redis: &Redis, script: RedisScript) -> RedisRestoreScript {
    RedisRestoreScript {
        script,
        append: redis.spec.persistence().append_fsync != AppendFsync::Never,
    }
}

fn destination_context(
    site: &RedisSite<'_>,
    uploader: Uploader,
    number: usize,
    name: &str,
    destination: &Destination,
) -> SnapshotDestination {
    let prefix = site.redis.snapshots(&site.blueprint.name, site.region, destination);
    let near = site.region.near(destination);
    let bucket = near.bucket.unwrap_or_default().to_owned();
    let base = match destination.kind {
        DestinationKind::S3 => format!("s3://{bucket}/{prefix}"),
        DestinationKind::Gcs => format!("gs://{bucket}/{prefix}"),
        DestinationKind::AzureBlob => prefix,
        DestinationKind::Directory => format!("/{prefix}"),
    };
    let (kind, what) = match destination.kind {
        DestinationKind::S3 => ("s3", "an S3 bucket"),
        DestinationKind::AzureBlob => ("azure-blob", "a container of Azure Blob Storage"),
        DestinationKind::Gcs => ("gcs", "a bucket of Google Cloud Storage"),
        DestinationKind::Directory => ("directory", "a directory"),
    };
    let place_options = place_options(destination, near.region);
    let mut options = place_options.clone();
    if destination.encryption() == Encryption::Kms {
        options.extend(["--sse".to_owned(), "aws:kms".to_owned()]);
    }
    let from_environment = client_variables(uploader, destination)
        .into_iter()
        .map(|(variable, _)| ClientEnvVar {
            variable,
            value: job_variable(number, variable),
        })
        .collect();
    SnapshotDestination {
        name: name.to_owned(),
        what: what.to_owned(),
        kind,
        bucket,
        account: destination.account.clone().unwrap_or_default(),
        base,
        failed: format!("{name}: FAILED"),
        place: place_options,
        options,
        settings: rclone_settings(destination, near.region),
        has_key: destination.access_key.is_some(),
        setup: client_setup(uploader, destination),
        from_environment,
        encrypted: destination.encryption() == Encryption::Aes256Cbc,
        prune: destination.immutable.is_none(),
        compatible: destination.endpoint.is_some(),
        tools: required_tools(uploader, destination),
        locked: destination.immutable.is_some(),
        kms: destination.encryption() == Encryption::Kms,
    }
}

/// The URL that a client takes in the place of its provider's. The clients of Google need the path of the API too.
fn client_endpoint(destination: &Destination) -> Option<String> {
    let url = destination.endpoint_url()?;
    Some(match destination.kind {
        DestinationKind::Gcs => format!("{url}/storage/v1/"),
        DestinationKind::S3 | DestinationKind::AzureBlob | DestinationKind::Directory => url,
    })
}

/// The options that lead `aws` or `az` to the object store.
fn place_options(destination: &Destination, region: Option<&str>) -> Vec<String> {
    let mut options = Vec::new();
    let endpoint_option = match destination.kind {
        DestinationKind::S3 => {
            if let Some(region) = region {
                options.extend(["--region".to_owned(), region.to_owned()]);
            }
            "--endpoint-url"
        }
        DestinationKind::AzureBlob => "--blob-endpoint",
        DestinationKind::Gcs | DestinationKind::Directory => return options,
    };
    if let Some(url) = client_endpoint(destination) {
        options.extend([endpoint_option.to_owned(), url]);
    }
    options
}

/// The variables with a fixed value that a destination's client needs.
fn client_setup(uploader: Uploader, destination: &Destination) -> Vec<ClientEnvVar> {
    let setting = match (uploader, destination.kind) {
        // By default, az looks for the account's key instead of using its login.
        (Uploader::ProviderClient, DestinationKind::AzureBlob) if destination.access_key.is_none() => {
            Some(ClientEnvVar {
                variable: "AZURE_STORAGE_AUTH_MODE",
                value: "login".to_owned(),
            })
        }
        (Uploader::ProviderClient, DestinationKind::Gcs) => client_endpoint(destination).map(|value| ClientEnvVar {
            variable: "CLOUDSDK_API_ENDPOINT_OVERRIDES_STORAGE",
            value,
        }),
        _ => None,
    };
    setting.into_iter().collect()
}

/// The settings of the remote `store` of rclone, without its keys.
fn rclone_settings(destination: &Destination, region: Option<&str>) -> Vec<String> {
    // The job may create no bucket and may not read an object, so rclone must not try.
    let fixed: &[&str] = match destination.kind {
        // Under KMS, which may also be the bucket's default, an ETag is no checksum.
        DestinationKind::S3 => &[
            "TYPE=s3",
            "NO_CHECK_BUCKET=true",
            "NO_HEAD=true",
            "USE_MULTIPART_ETAG=false",
        ],
        DestinationKind::AzureBlob => &["TYPE=azureblob", "NO_CHECK_CONTAINER=true"],
        // A bucket with uniform access refuses an object that has an ACL.
        DestinationKind::Gcs => &["TYPE=gcs", "NO_CHECK_BUCKET=true", "BUCKET_POLICY_ONLY=true"],
        DestinationKind::Directory => &[],
    };
    let mut settings: Vec<String> = fixed.iter().map(ToString::to_string).collect();
    // Without a key, rclone logs in as the pod's identity.
    if destination.access_key.is_none() {
        settings.push("ENV_AUTH=true".to_owned());
    }
    settings.extend(destination.account.iter().map(|account| format!("ACCOUNT={account}")));
    let is_s3 = destination.kind == DestinationKind::S3;
    let endpoint = client_endpoint(destination);
    if is_s3 {
        settings.extend(region.map(|region| format!("REGION={region}")));
        let provider = if endpoint.is_some() { "Other" } else { "AWS" };
        settings.push(format!("PROVIDER={provider}"));
    }
    settings.extend(endpoint.map(|url| format!("ENDPOINT={url}")));
    if is_s3 && destination.encryption() == Encryption::Kms {
        settings.push("SERVER_SIDE_ENCRYPTION=aws:kms".to_owned());
    }
    settings
}

/// The programs that an upload needs: the oldest version, and the command that prints the installed one.
fn required_tools(uploader: Uploader, destination: &Destination) -> Vec<&'static str> {
    let client = match (uploader, destination.kind) {
        (_, DestinationKind::Directory) => None,
        // `use_multipart_etag`.
        (Uploader::Rclone, DestinationKind::S3) => Some("1.58 rclone version"),
        // Workload identities at Azure, and access tokens at Google.
        (Uploader::Rclone, DestinationKind::AzureBlob | DestinationKind::Gcs) => Some("1.69 rclone version"),
        // Web identities and the regional STS.
        (Uploader::ProviderClient, DestinationKind::S3) => Some("1.17 aws --version"),
        // `--blob-endpoint`.
        (Uploader::ProviderClient, DestinationKind::AzureBlob) if destination.endpoint.is_some() => {
            Some("2.37 az version")
        }
        // `--overwrite`.
        (Uploader::ProviderClient, DestinationKind::AzureBlob) => Some("2.34 az version"),
        // `gcloud storage`.
        (Uploader::ProviderClient, DestinationKind::Gcs) => Some("400 gcloud version"),
    };
    // `-pbkdf2`.
    let cipher = (destination.encryption() == Encryption::Aes256Cbc).then_some("1.1.1 openssl version");
    client.into_iter().chain(cipher).collect()
}

/// The directories that the script writes to.
pub(super) fn local_directories(site: &RedisSite<'_>, spec: &RedisBackup) -> Vec<String> {
    let local = named_destinations(site, spec)
        .into_iter()
        .filter(|(_, to)| to.kind == DestinationKind::Directory);
    local
        .map(|(_, to)| format!("/{}", site.redis.snapshots(&site.blueprint.name, site.region, to)))
        .collect()
}

/// The environment variables of a destination's client, with their secrets.
fn client_variables(uploader: Uploader, destination: &Destination) -> Vec<(&'static str, &SecretRef)> {
    let (access, secret) = match (uploader, destination.kind) {
        (_, DestinationKind::Directory) => (None, None),
        (Uploader::ProviderClient, DestinationKind::S3) => (Some("AWS_ACCESS_KEY_ID"), Some("AWS_SECRET_ACCESS_KEY")),
        (Uploader::ProviderClient, DestinationKind::AzureBlob) => (Some("AZURE_STORAGE_KEY"), None),
        (Uploader::Rclone, DestinationKind::S3) => (
            Some("RCLONE_CONFIG_STORE_ACCESS_KEY_ID"),
            Some("RCLONE_CONFIG_STORE_SECRET_ACCESS_KEY"),
        ),
        (Uploader::Rclone, DestinationKind::AzureBlob) => (Some("RCLONE_CONFIG_STORE_KEY"), None),
        // The script writes it to a file, because gcloud takes a key in no other form.
        (_, DestinationKind::Gcs) => (Some("GOOGLE_KEY"), None),
    };
    let encrypted = destination.encryption() == Encryption::Aes256Cbc;
    let pairs = [
        (access, destination.access_key.as_ref()),
        (secret, destination.secret_key.as_ref()),
        (
            encrypted.then_some("BACKUP_PASSPHRASE"),
            destination.passphrase.as_ref(),
        ),
    ];
    pairs
        .into_iter()
        .filter_map(|(variable, reference)| Some((variable?, reference?)))
        .collect()
}

/// The variable of the job that holds what a destination's client calls `variable`: two destinations may differ.
fn job_variable(number: usize, variable: &str) -> String {
    format!("BACKUP_{number}_{variable}")
}

/// Every secret that the script reads from its environment.
pub(super) fn secret_variables(site: &RedisSite<'_>, spec: &RedisBackup) -> Vec<RedisBackupSecret> {
    let numbered = named_destinations(site, spec).into_iter().enumerate();
    numbered
        .flat_map(|(at, (_, destination))| {
            client_variables(Uploader::of(site.redis, spec), destination)
                .into_iter()
                .map(move |(variable, reference)| RedisBackupSecret {
                    variable: job_variable(at + 1, variable),
                    reference: reference.clone(),
                })
        })
        .collect()
}
