//! The table of the Secrets that no controller writes, and the rules for values that users create themselves.

use serde::Serialize;

use crate::blueprint::raw::SecretRef;
use crate::plan::Plan;
use crate::plan::required_secrets::required_secrets;
use crate::plan::secrets::{CertificateSource, KeySource, KeySupply, SecretSources, input_variable};

/// A key of a Secret that `secrets.sh` puts into the namespace.
#[derive(Serialize)]
pub(super) struct SecretKeyRow {
    secret: String,
    key: String,
    holds: String,
    source: &'static str,
    /// The variable that passes it to `secrets.sh`, if the user provides it.
    variable: Option<String>,
    /// The regions that need it.
    regions: String,
    /// Whether it belongs to a certificate that `secrets.sh` signs by default, and that no controller renews.
    needs_renewal: bool,
}

impl SecretKeyRow {
    /// Whether every region needs it.
    pub(super) fn is_needed_everywhere(&self) -> bool {
        self.regions == EVERYWHERE
    }

    pub(super) const fn needs_renewal(&self) -> bool {
        self.needs_renewal
    }
}

/// The table cell for a key that every region needs.
const EVERYWHERE: &str = "all";

/// The keys, each with the regions that need it.
pub(super) fn manual_keys(plan: &Plan<'_>) -> Vec<SecretKeyRow> {
    let sources = SecretSources::new(plan.blueprint);
    let region_count = plan.regions.iter().filter(|it| it.on_kubernetes).count();
    let mut rows = Vec::new();
    for (name, secret) in required_secrets(plan) {
        for (key, required) in secret.keys {
            let regions = if required.regions.len() == region_count {
                EVERYWHERE.to_owned()
            } else {
                required.regions.join(", ")
            };
            let needs_renewal = matches!(
                sources.of_certificate(&name, key),
                Some(CertificateSource::Signed(certificate)) if !certificate.is_on_request
            );
            rows.push(SecretKeyRow {
                secret: name.clone(),
                key: key.to_owned(),
                holds: required.description,
                source: describe_supply(sources.supply(&name, key)),
                variable: sources.is_provided(&name, key).then(|| input_variable(&name, key)),
                regions,
                needs_renewal,
            });
        }
    }
    rows
}

const fn describe_supply(supply: KeySupply) -> &'static str {
    match supply {
        KeySupply::Generated | KeySupply::Derived => "the script",
        KeySupply::Hosts => "the hosts (pass --hosts), or you",
        KeySupply::OnRequest | KeySupply::Provided => "you",
    }
}

/// What `secrets.sh` ensures, and what users must ensure if they fill the Secrets or a secret store themselves.
#[derive(Serialize, Default)]
pub(super) struct SecretRules {
    /// The keys that must have the same value in all regions, as `SECRET/KEY`.
    shared_keys: Vec<String>,
    user_lists: Vec<PoolUserList>,
}

/// The `userlist.txt` of a PgBouncer.
#[derive(Serialize)]
struct PoolUserList {
    key: String,
    users: Vec<PoolUser>,
}

#[derive(Serialize)]
struct PoolUser {
    name: String,
    password_key: String,
}

impl SecretRules {
    pub(super) fn new(plan: &Plan<'_>) -> Self {
        let has_several_clusters = plan.regions.iter().filter(|region| region.on_kubernetes).count() > 1;
        let sources = SecretSources::new(plan.blueprint);

        let mut rules = Self::default();
        for (reference, source) in sources.keys() {
            match source {
                KeySource::Random(value) if value.is_shared && has_several_clusters => {
                    rules.shared_keys.push(key_name(reference));
                }
                KeySource::PoolUsers(users) => rules.user_lists.push(PoolUserList {
                    key: key_name(reference),
                    users: users.iter().map(pool_user).collect(),
                }),
                KeySource::Random(_) | KeySource::RoleName { .. } | KeySource::RedisUsers { .. } | KeySource::Hosts => {
                }
            }
        }
        rules
    }
}

fn pool_user((name, password): &(String, SecretRef)) -> PoolUser {
    PoolUser {
        name: name.clone(),
        password_key: key_name(password),
    }
}

fn key_name(reference: &SecretRef) -> String {
    format!("{}/{}", reference.secret, reference.key)
}
