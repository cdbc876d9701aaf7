//! The values that hagen 0.6 and earlier assumed for the fields that are now required. No other code knows them.
//!
//! `hagen upgrade` writes these values into the user's files. A recovery, and the old side of a comparison, assume them
//! in memory. A value must never change, because a system that was deployed with it may still run.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::raw::DestinationKind;
use crate::diagnostics::FormerDefault;
use crate::document::Path;
use crate::path;

/// A field for which no value is safe in every system, with the facts on which its former default depended.
pub(super) enum RequiredField<'a> {
    PoolMode,
    PostgresTlsOnHosts,
    TlsBetweenRegions,
    Fence,
    OperatorImage { version: u32 },
    PatroniVersion,
    RedisUse,
    RedisTopology,
    RedisTlsOnHosts,
    MinReplicasToWrite,
    Encryption(DestinationKind),
    Strategy,
    FailoverTo { order: &'a [&'a str] },
    HealthPath,
    Provider,
    SecretsBackend,
}

impl RequiredField<'_> {
    /// `at` is the path of the field.
    pub(super) fn former_default(&self, at: &Path) -> FormerDefault {
        let is_tls = matches!(
            self,
            Self::PostgresTlsOnHosts | Self::TlsBetweenRegions | Self::RedisTlsOnHosts
        );
        FormerDefault {
            path: if is_tls { at.key("enabled") } else { at.clone() },
            value: self.former_value(),
            caveat: self.caveat(),
            is_harmless_elsewhere: matches!(
                self,
                Self::PoolMode
                    | Self::Fence
                    | Self::RedisUse
                    | Self::RedisTopology
                    | Self::Strategy
                    | Self::Provider
                    | Self::SecretsBackend
            ),
        }
    }

    fn former_value(&self) -> Value {
        match self {
            Self::PoolMode => json!("transaction"),
            Self::PostgresTlsOnHosts | Self::TlsBetweenRegions | Self::RedisTlsOnHosts | Self::Fence => json!(false),
            Self::OperatorImage { version } => json!(operator_image(*version)),
            Self::PatroniVersion => json!(16),
            Self::RedisUse => json!("cache"),
            Self::RedisTopology => json!("cluster"),
            Self::MinReplicasToWrite => json!(0),
            // The default was `kms`, which encrypts nothing in a directory.
            Self::Encryption(DestinationKind::Directory) => json!("none"),
            Self::Encryption(DestinationKind::S3 | DestinationKind::AzureBlob | DestinationKind::Gcs) => json!("kms"),
            Self::Strategy => json!("active-active"),
            Self::FailoverTo { order } => json!(order),
            Self::HealthPath => json!("/health/ready"),
            Self::Provider => json!("other"),
            Self::SecretsBackend => json!("reference"),
        }
    }

    const fn caveat(&self) -> Option<&'static str> {
        Some(match self {
            Self::PoolMode => {
                "In a transaction pool, clients share their sessions. That is safe only if no client uses `SET`, \
                 advisory locks, `LISTEN` or temporary tables beyond a transaction. Otherwise change to `session`, \
                 which needs more connections: follow \"Leave a transaction pool\" in docs/upgrade.md."
            }
            Self::PostgresTlsOnHosts => {
                "Without TLS, etcd asks for no login, so whoever reaches it can reconfigure PostgreSQL. Close etcd's \
                 ports to all but the members now. To turn TLS on, plan an outage, and follow \"Turn TLS on\" in \
                 docs/upgrade.md."
            }
            Self::TlsBetweenRegions => {
                "Without TLS, the rows travel between the regions in clear text, or to a server that nobody has \
                 verified. Unless your network encrypts that traffic, follow \"Turn TLS on\" in docs/upgrade.md."
            }
            Self::Fence => {
                "Without the fence, a lost region that returns takes writes again, and those writes are lost. Open the \
                 firewall between the regions in both directions, set `fence: true`, apply, and run `fence.sh status`."
            }
            Self::OperatorImage { .. } => {
                "This image is no longer a current minor release. Change its tag to install a later one; the operator \
                 then restarts the replicas and switches over."
            }
            Self::RedisUse => {
                "A cache evicts any key when its memory is full. If this Redis has jobs or sessions, it may have \
                 evicted some already: set `use: queue` or `use: sessions`, read `hagen diff`, apply, and run \
                 `roll.sh`."
            }
            Self::RedisTlsOnHosts => {
                "Without TLS, Redis's passwords and data travel in clear text. Unless only its hosts and clients share \
                 the network, follow \"Turn TLS on\" in docs/upgrade.md."
            }
            Self::MinReplicasToWrite => {
                "A primary that is cut off acknowledges writes until the partition ends, and then drops them. Add a \
                 second replica, and then remove this field."
            }
            Self::Encryption(DestinationKind::Directory) => {
                "These backups are not encrypted, and a repository cannot get a cipher later. Set a new `path`, \
                 `encryption: aes-256-cbc` and a `passphrase`, and take a full backup."
            }
            Self::Encryption(DestinationKind::S3 | DestinationKind::AzureBlob | DestinationKind::Gcs) => {
                "With `kms`, the backups are encrypted only if the object store does that by itself, and no passphrase \
                 is used. To use a passphrase, set a new `path` and `encryption: aes-256-cbc`, and take a full backup."
            }
            Self::Strategy => {
                "All regions serve at once, and each has its own Redis, so messages, locks and invalidations do not \
                 cross. If the services rely on them, let the primary region grow, and set `strategy: active-passive`."
            }
            Self::FailoverTo { .. } => {
                "This is the order of the alphabet. Reorder the list as you want it, and apply the DNS files."
            }
            Self::HealthPath => {
                "hagen had guessed this path. If no service answers it, no client moves when a region fails. Test it \
                 with `global/dns/apply.sh --healthy`, and set the path that your service answers."
            }
            Self::Provider => {
                "The Gateway does not request an internet-facing network load balancer, so a rebuilt region may get \
                 one that clients cannot reach. Set `provider: aws`; `hagen diff` shows whether that replaces the \
                 running load balancer."
            }
            Self::SecretsBackend => {
                "Nothing reads your secret store, so a rebuilt region waits for its Secrets. Put the values that are \
                 in use into the store, and set `backend: external-secrets`; or remove `store`."
            }
            Self::PatroniVersion | Self::RedisTopology => return None,
        })
    }
}

/// The setting with which `render` only warns of these checks, as it did for all of them.
pub(crate) fn tolerated_checks(ids: &BTreeSet<String>) -> FormerDefault {
    FormerDefault {
        path: path!["policy", "renderDespite"],
        value: json!(ids),
        caveat: Some(
            "These checks find output that lacks its database, or can expose or overwrite data, and `hagen render` now \
             refuses such output. Correct what `hagen validate` reports, and then remove this field. For BP710, test \
             at once whether your database's address answers from outside.",
        ),
        is_harmless_elsewhere: true,
    }
}

/// The tags and digests of the CloudNativePG project's catalog of 2026-08-17, by major version (F-CN-120).
const IMAGES: [(u32, &str, &str); 6] = [
    (
        13,
        "13.22-202511100817",
        "8252529362b12a451a18cb19fdec9174ea09709102a7e6cf2e2b24d140dbd181",
    ),
    (
        14,
        "14.24-202608170814",
        "2251ca32ca24152bad5d9ddbc9ac4e95e98d6cff4002e98a5484e542ce2cae36",
    ),
    (
        15,
        "15.19-202608170814",
        "613c7a0417887cd2626a2bfb31fa4e1d86c3088e575fd66bc227007dc69a5487",
    ),
    (
        16,
        "16.15-202608170814",
        "3df9103d7f89c8abc2870463d4d446944c81b5f1f4b707c590895dc003ecbb65",
    ),
    (
        17,
        "17.11-202608170816",
        "91e0de662d53895a45f1396f4ee1a75daeb0c26fc87853afc9c8f43e01fdaa21",
    ),
    (
        18,
        "18.6-202608170814",
        "771f9eab5225587af259d84680cc69a5b6e374ac32bb24effafde1f3368a1241",
    ),
];

/// Whether `hagen upgrade` may have written this image, for a blueprint with another version.
pub(super) fn is_former_image(image: &str) -> bool {
    IMAGES.iter().any(|(major, ..)| operator_image(*major) == image)
}

fn operator_image(version: u32) -> String {
    match IMAGES.iter().find(|(major, ..)| *major == version) {
        Some((_, tag, digest)) => format!("ghcr.io/cloudnative-pg/postgresql:{tag}-standard-trixie@sha256:{digest}"),
        // That catalog is older than PostgreSQL 19, the only other version that a blueprint can have.
        None => "ghcr.io/cloudnative-pg/postgresql:19.0-system-trixie".to_owned(),
    }
}
