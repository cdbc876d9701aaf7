//! `secrets.sh`, which creates the Secrets of all regions. The system appears in it as calls of its shell functions.

use std::collections::BTreeMap;

use serde::Serialize;

use super::machines::{self, ScriptCall, script_call, secret_id};
use super::{ArtifactKind, File, Jobs};
use crate::blueprint::Blueprint;
use crate::path;
use crate::plan::Plan;
use crate::plan::required_secrets::{RequiredSecret, required_secrets};
use crate::plan::secrets::{CertificateSource, KeySource, KeySupply, Purpose, SecretSources, SignedCertificate};

const TLS_TYPE: &str = "kubernetes.io/tls";

#[derive(Serialize)]
struct SecretsScript {
    /// Declares the regions, the Secrets and their keys.
    inventory: Vec<ScriptCall>,
    /// Gives the keys their values.
    steps: Vec<ScriptCall>,
}

type RequiredSecrets<'a> = BTreeMap<String, RequiredSecret<'a>>;

pub(super) fn render_file(plan: &Plan<'_>, jobs: &mut Jobs<'_>) {
    let secrets = required_secrets(plan);
    if secrets.is_empty() {
        return;
    }
    let sources = SecretSources::new(plan.blueprint);
    let script = SecretsScript {
        inventory: inventory_calls(plan, &secrets, &sources),
        steps: [
            key_calls(&secrets, &sources),
            certificate_calls(plan, &secrets, &sources),
        ]
        .concat(),
    };
    let file = File {
        path: "secrets.sh".to_owned(),
        kind: ArtifactKind::Shell,
        region: None,
        template: "secrets/secrets.sh.tera",
        origins: vec![path!["platform", "secrets"]],
    };
    jobs.push(file, &script);
}

fn inventory_calls(plan: &Plan<'_>, secrets: &RequiredSecrets<'_>, sources: &SecretSources) -> Vec<ScriptCall> {
    let blueprint = plan.blueprint;
    let history = if was_recovered(blueprint) {
        "recovered"
    } else {
        "original"
    };
    let mut calls = vec![script_call("system", [blueprint.namespace.as_str(), history])];
    for region_plan in plan.regions.iter().filter(|region_plan| region_plan.on_kubernetes) {
        let region = region_plan.region;
        let context = region.spec.kube_context.as_deref().unwrap_or_default();
        calls.push(script_call("region", [region.name.as_str(), context]));
    }

    // The script stores the Secrets in this order. An interrupted run must not leave a list of users without its
    // passwords, or a certificate without its authority.
    let mut ordered: Vec<_> = secrets.iter().collect();
    ordered.sort_by_key(|(name, secret)| {
        secret
            .keys
            .keys()
            .any(|key| sources.supply(name, key) == KeySupply::Derived)
    });
    for (name, secret) in ordered {
        if let Some(CertificateSource::Signed(_)) = sources.certificates.get(name) {
            calls.push(script_call(
                "secret",
                [authority_secret(name).as_str(), TLS_TYPE, "none"],
            ));
        }
        calls.push(secret_call(blueprint, name, secret, sources));
        if secret.keys.is_empty() {
            calls.push(script_call("whole_secret", [name, &secret.regions.join(" ")]));
        }
        for (key, required) in &secret.keys {
            let id = format!("{name}/{key}");
            let supply = sources.supply(name, key).word();
            let regions = required.regions.join(" ");
            calls.push(script_call(
                "key",
                [id.as_str(), supply, &regions, &required.description],
            ));
        }
    }
    calls
}

/// Whether backups may exist although the clusters are empty.
fn was_recovered(blueprint: &Blueprint) -> bool {
    let mut backups = blueprint.postgres.iter().filter_map(|it| it.spec.backup.as_ref());
    blueprint.spec.metadata.epoch > 0
        || !blueprint.spec.lost_regions.is_empty()
        || backups.any(|backup| backup.generation > 0 || backup.restore_generation.is_some())
}

fn authority_secret(certificate: &str) -> String {
    format!("{certificate}-authority")
}

fn secret_call(blueprint: &Blueprint, name: &str, secret: &RequiredSecret<'_>, sources: &SecretSources) -> ScriptCall {
    let is_login = matches!(sources.of_key(name, "username"), Some(KeySource::RoleName { .. }));
    let secret_type = if is_login {
        "kubernetes.io/basic-auth"
    } else if secret.keys.contains_key("tls.key") {
        TLS_TYPE
    } else if secret.keys.contains_key(".dockerconfigjson") {
        "kubernetes.io/dockerconfigjson"
    } else {
        "Opaque"
    };
    let is_cnpg_certificate = blueprint
        .cnpg_clusters()
        .filter_map(|cluster| cluster.spec.tls()?.secret.as_ref())
        .any(|certificate| certificate.as_str() == name);
    let reader = if is_login || is_cnpg_certificate {
        "cloudnative-pg"
    } else {
        "pods"
    };
    script_call("secret", [name, secret_type, reader])
}

const fn scope_word(is_shared: bool) -> &'static str {
    if is_shared { "same" } else { "any" }
}

/// Derived keys come last, because they read the passwords.
fn key_calls(secrets: &RequiredSecrets<'_>, sources: &SecretSources) -> Vec<ScriptCall> {
    let mut keys: Vec<(&str, &str)> = secrets
        .iter()
        .flat_map(|(name, secret)| secret.keys.keys().map(move |key| (name.as_str(), *key)))
        .filter(|(name, key)| sources.of_certificate(name, key).is_none())
        .collect();
    keys.sort_by_key(|(name, key)| sources.supply(name, key) == KeySupply::Derived);
    keys.into_iter()
        .map(|(name, key)| key_call(&format!("{name}/{key}"), sources.of_key(name, key)))
        .collect()
}

fn key_call(id: &str, source: Option<&KeySource>) -> ScriptCall {
    match source {
        None => script_call("provided", [id, scope_word(false)]),
        Some(KeySource::Hosts) => script_call("provided", [id, scope_word(true)]),
        Some(KeySource::Random(value)) => {
            let function = match value.purpose {
                Purpose::Password => "password",
                Purpose::ApplicationKey => "application_key",
                Purpose::Passphrase => "passphrase",
            };
            let datastores: Vec<&str> = value.datastores.iter().map(String::as_str).collect();
            script_call(function, [id, scope_word(value.is_shared), &datastores.join(" ")])
        }
        Some(KeySource::RoleName { role, password }) => script_call("role_name", [id, role, &secret_id(password)]),
        Some(KeySource::PoolUsers(users)) => {
            let mut call = script_call("pool_users", [id]);
            call.extend(
                users
                    .iter()
                    .flat_map(|(user, password)| [user.clone(), secret_id(password)]),
            );
            call
        }
        Some(KeySource::RedisUsers { redis, passwords }) => {
            let mut call = script_call("redis_users", [id, redis]);
            call.extend(passwords.iter().map(secret_id));
            call
        }
    }
}

fn certificate_calls(plan: &Plan<'_>, secrets: &RequiredSecrets<'_>, sources: &SecretSources) -> Vec<ScriptCall> {
    let mut calls = Vec::new();
    for (name, secret) in secrets {
        match sources.certificates.get(name) {
            Some(CertificateSource::Signed(certificate)) => {
                let regions = secret.keys.get("tls.crt").into_iter().flat_map(|key| &key.regions);
                calls.extend(regions.map(|region| signing_call(region, name, certificate)));
                calls.push(script_call("trusted_authority", [name]));
            }
            Some(CertificateSource::Hosts(datastores)) => {
                let mut call = script_call("hosts_certificate", [name]);
                call.extend(machines::authorities_of(plan, datastores));
                calls.push(call);
            }
            None => {}
        }
    }
    calls
}

fn signing_call(region: &str, secret: &str, certificate: &SignedCertificate) -> ScriptCall {
    let authority = authority_secret(secret);
    let scope = scope_word(certificate.is_shared);
    let mut call = script_call(
        "server_certificate",
        [region, secret, &authority, scope, &certificate.common_name],
    );
    call.extend(certificate.names.get(region).into_iter().flatten().cloned());
    call
}
