//! The repositories of pgBackRest: one for each destination, in order. Keys and passphrases come from the environment.

use serde::Serialize;

use super::versions::{self, MinVersion};
use crate::blueprint::raw::{Destination, DestinationKind, Encryption, Near, SecretRef};
use crate::blueprint::{Blueprint, Postgres, Region};
use crate::plan::archives;

/// The authentication to an object store if no access key is set.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum KeylessAuth {
    /// The instance's own role.
    Instance,
    /// A token that is mounted into the pod.
    WebToken,
}

/// An option of a configuration file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(crate) struct PgbackrestOption {
    pub name: String,
    pub value: String,
}

/// An environment variable that must hold a secret.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(crate) struct PgbackrestSecret {
    pub variable: String,
    /// A description for the README.
    pub meaning: String,
    pub reference: SecretRef,
}

/// A repository of pgBackRest.
#[derive(Debug, Clone)]
pub(crate) struct PgbackrestRepository {
    /// 1-based.
    pub number: usize,
    /// The destination's name.
    pub name: String,
    /// The options of `pgbackrest.conf`, with the number in their names.
    pub settings: Vec<PgbackrestOption>,
    /// The secrets that pgBackRest reads from its environment.
    pub secrets: Vec<PgbackrestSecret>,
    /// The directory, where the repository is one; it must be shared by all members.
    pub directory: Option<String>,
    /// A note on the required pgBackRest version. An older one rejects the whole configuration.
    pub needs: Option<&'static str>,
    /// The pgBackRest that its settings need, if that is newer than the one for any repository.
    pub version: Option<MinVersion>,
    /// A file with a service key, where `gcs` has no identity.
    pub key_file: Option<SecretRef>,
}

/// The repositories of a cluster; none without a backup.
pub(crate) fn build_repositories(
    blueprint: &Blueprint,
    cluster: &Postgres,
    region: &Region,
    identity: KeylessAuth,
    key_directory: &str,
) -> Vec<PgbackrestRepository> {
    let Some(backup) = &cluster.spec.backup else {
        return Vec::new();
    };
    // Only a role of AWS brings the token that `web-id` reads. An identity at another provider does not.
    let has_role = backup
        .to
        .iter()
        .filter_map(|reference| blueprint.spec.backup.get(reference.parts().1))
        .any(|destination| destination.kind == DestinationKind::S3 && destination.workload_identity.is_some());
    let identity = if has_role { identity } else { KeylessAuth::Instance };

    let mut repositories = Vec::new();
    for reference in &backup.to {
        let (_, name) = reference.parts();
        let Some(destination) = blueprint.spec.backup.get(name) else {
            continue; // `resolve` has refused it.
        };
        let number = repositories.len() + 1;
        let mut builder = RepositoryBuilder {
            number,
            settings: Vec::new(),
            secrets: Vec::new(),
            key_file: None,
            version: None,
        };
        let path = cluster.repository(&blueprint.name, region, destination);
        let directory = (destination.kind == DestinationKind::Directory).then(|| path.clone());
        builder.set("path", path);
        builder.configure_storage(destination, region.near(destination), identity, key_directory);
        builder.set("retention-full-type", "time".to_owned());
        builder.set("retention-full", backup.retention().days().max(1).to_string());
        builder.set("bundle", "y".to_owned());
        if destination.encryption() == Encryption::Aes256Cbc {
            builder.set("cipher-type", "aes-256-cbc".to_owned());
            builder.add_secret(
                "CIPHER_PASS",
                "the passphrase of the repository",
                destination.passphrase.as_ref(),
            );
        }
        let RepositoryBuilder {
            settings,
            secrets,
            key_file,
            version,
            ..
        } = builder;
        let managed = destination.kind == DestinationKind::AzureBlob && destination.access_key.is_none();
        let needs = managed.then_some("pgBackRest 2.58 or newer, the first with Azure's managed identities");
        repositories.push(PgbackrestRepository {
            number,
            name: name.to_owned(),
            settings,
            secrets,
            directory,
            needs,
            version,
            key_file,
        });
    }
    repositories
}

/// The versions of pgBackRest that the settings of these repositories need.
pub(crate) fn needed_versions(repositories: Vec<PgbackrestRepository>) -> Vec<MinVersion> {
    repositories
        .into_iter()
        .filter_map(|repository| repository.version)
        .collect()
}

struct RepositoryBuilder {
    number: usize,
    settings: Vec<PgbackrestOption>,
    secrets: Vec<PgbackrestSecret>,
    key_file: Option<SecretRef>,
    version: Option<MinVersion>,
}

impl RepositoryBuilder {
    fn set(&mut self, name: &str, value: String) {
        self.settings.push(PgbackrestOption {
            name: format!("repo{}-{name}", self.number),
            value,
        });
    }

    fn add_secret(&mut self, name: &str, meaning: &str, reference: Option<&SecretRef>) {
        if let Some(reference) = reference {
            self.secrets.push(PgbackrestSecret {
                variable: format!("PGBACKREST_REPO{}_{name}", self.number),
                meaning: meaning.to_owned(),
                reference: reference.clone(),
            });
        }
    }

    fn configure_storage(
        &mut self,
        destination: &Destination,
        near: Near<'_>,
        identity: KeylessAuth,
        key_directory: &str,
    ) {
        let text = |value: &Option<String>| value.clone().unwrap_or_default();
        let endpoint = destination.url_authority();
        let keyed = destination.access_key.is_some();
        self.version = endpoint
            .as_ref()
            .filter(|address| address.contains(':'))
            .map(|_| versions::ENDPOINT_PORT);
        match destination.kind {
            DestinationKind::Directory => self.set("type", "posix".to_owned()),
            DestinationKind::S3 => {
                let region = near.region.unwrap_or_default().to_owned();
                self.set("type", "s3".to_owned());
                self.set("s3-bucket", near.bucket.unwrap_or_default().to_owned());
                if endpoint.is_some() || near.bucket.is_some_and(|bucket| bucket.contains('.')) {
                    // A store of one's own rarely has a name for each bucket, and Amazon's certificate covers no dots.
                    self.set("s3-uri-style", "path".to_owned());
                }
                self.set(
                    "s3-endpoint",
                    endpoint.unwrap_or_else(|| archives::aws_host("s3", &region)),
                );
                self.set("s3-region", region);
                let key_type = match identity {
                    _ if keyed => "shared",
                    KeylessAuth::Instance => "auto",
                    KeylessAuth::WebToken => "web-id",
                };
                self.set("s3-key-type", key_type.to_owned());
                let sts = archives::regional_sts(destination, near.region);
                if let Some(host) = sts.filter(|_| identity == KeylessAuth::WebToken) {
                    self.set("s3-sts-host", host);
                    self.version = Some(versions::REGIONAL_STS);
                }
                self.add_secret("S3_KEY", "the id of the access key", destination.access_key.as_ref());
                self.add_secret(
                    "S3_KEY_SECRET",
                    "the secret access key",
                    destination.secret_key.as_ref(),
                );
            }
            DestinationKind::AzureBlob => {
                self.set("type", "azure".to_owned());
                self.set("azure-account", text(&destination.account));
                self.set("azure-container", text(&destination.container));
                if let Some(endpoint) = endpoint {
                    self.set("azure-endpoint", endpoint);
                }
                self.set("azure-key-type", if keyed { "shared" } else { "auto" }.to_owned());
                if !keyed {
                    self.version = Some(versions::AZURE_IDENTITY);
                }
                self.add_secret(
                    "AZURE_KEY",
                    "the shared key of the storage account",
                    destination.access_key.as_ref(),
                );
            }
            DestinationKind::Gcs => {
                self.set("type", "gcs".to_owned());
                self.set("gcs-bucket", near.bucket.unwrap_or_default().to_owned());
                if let Some(endpoint) = endpoint {
                    self.set("gcs-endpoint", endpoint);
                }
                self.set("gcs-key-type", if keyed { "service" } else { "auto" }.to_owned());
                if keyed {
                    // pgBackRest takes a service key as a file only: it is named here and written by nobody.
                    self.set("gcs-key", format!("{key_directory}/repo{}-gcs-key.json", self.number));
                    self.key_file.clone_from(&destination.access_key);
                }
            }
        }
    }
}
