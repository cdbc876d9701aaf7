//! Checks that each of `platform.secrets.entries` gives the Secret that its readers expect.

use std::collections::BTreeSet;

use super::component::Maker;
use super::connections::ServiceClient;
use super::connections::composed::EnvFragment;
use super::secrets::SecretKeyUse;
use super::{calls, secrets};
use crate::blueprint::raw::secret_entries::{SecretEntry, SecretKeySource};
use crate::blueprint::{Blueprint, credential};
use crate::diagnostics::{Diagnostic, Place};
use crate::document::Path;
use crate::path;

pub(super) fn entry_path(secret: &str) -> Path {
    path!["platform", "secrets", "entries", secret]
}

fn entry_error(secret: &str, fault: &str) -> Diagnostic {
    Diagnostic::error(
        "BP663",
        Place::Key(entry_path(secret)),
        format!("the entry `{secret}` {fault}"),
    )
}

pub(super) fn check_entries(blueprint: &Blueprint) -> Vec<Diagnostic> {
    let entries = blueprint.secret_entries();
    let mut problems: Vec<_> = entries
        .iter()
        .filter_map(|(name, entry)| check_form(blueprint, name.as_str(), entry))
        .collect();
    if entries.is_empty() {
        return problems;
    }
    for region in &blueprint.regions {
        let workloads = calls::kubernetes_workloads(blueprint);
        let clients: Vec<_> = workloads
            .map(|service| ServiceClient::new(blueprint, region, service))
            .collect();
        let keys = secrets::collect_keys(blueprint, region, clients.iter());
        problems.extend(keys.iter().filter_map(|key| check_use(blueprint, key)));
        problems.extend(clients.iter().flat_map(|client| check_composed(blueprint, client)));
    }
    // Every region and every reader finds the same fault.
    let mut seen = BTreeSet::new();
    problems.retain(|problem| seen.insert(problem.title.clone()));
    problems
}

fn check_form(blueprint: &Blueprint, name: &str, entry: &SecretEntry) -> Option<Diagnostic> {
    let fields = entry.fields();
    let is_blank =
        matches!(entry, SecretEntry::Path(path) if path.trim().is_empty() || path.contains(char::is_control));
    if is_blank || fields.remote_refs().next().is_none() {
        return Some(
            entry_error(name, "fetches nothing").fix("give its path on one line, or set `data` or `dataFrom`"),
        );
    }
    let template = fields.template.as_ref()?;
    let mut logins = blueprint
        .cnpg_clusters()
        .flat_map(|cluster| blueprint.merged_cluster(cluster).provided_logins());
    if logins.any(|(login, _)| login.secret.as_str() == name) {
        let problem =
            entry_error(name, "cannot have a template").because("hagen generates the template for CloudNativePG");
        return Some(problem.fix("remove `template`, and fetch the key `password`"));
    }
    let (key, _) = template
        .data
        .iter()
        .find(|(key, text)| credential::is_credential_name(key) && credential::is_literal(text))?;
    let at = entry_path(name).key("template").key("data").key(key);
    let title = format!("`{at}` appears to contain a credential");
    Some(
        Diagnostic::error("BP014", Place::Value(at), title)
            .fix("put it into the secret store, and refer to it as `{{ .KEY }}`"),
    )
}

fn check_use(blueprint: &Blueprint, used: &SecretKeyUse) -> Option<Diagnostic> {
    let SecretKeyUse { secret, key, user, .. } = used;
    let fields = blueprint.secret_entries().get(secret.as_str())?.fields();
    let types = [
        (secrets::registry_logins(), "kubernetes.io/dockerconfigjson"),
        (path!["edge"], "kubernetes.io/tls"),
    ];
    let written = fields
        .template
        .as_ref()
        .and_then(|template| template.secret_type.as_deref());
    let problem = if used.maker == Maker::CertManager {
        entry_error(secret, "would overwrite a Secret of cert-manager").fix("remove it, or `edge.tls.issuer`")
    } else if matches!(blueprint.secret_key_source(secret, key), SecretKeySource::Missing) {
        let fix = format!("add `{{secretKey: {key}, remoteRef: {{key: PATH}}}}` to its `data`");
        let keep = if fields.template.is_some() {
            ", and keep it with `template.mergePolicy: Merge`"
        } else {
            ""
        };
        entry_error(secret, &format!("has no key `{key}`")).fix(fix + keep)
    } else {
        let (_, wanted) = types
            .iter()
            .find(|(reader, wanted)| reader == user && written != Some(wanted))?;
        let fix = format!("add `template: {{type: {wanted}}}` beside its `data` or `dataFrom`");
        entry_error(secret, "gives a Secret of the wrong type").fix(fix)
    };
    Some(problem.also(Place::Key(user.clone()), "reads this Secret"))
}

/// The ExternalSecret of composed variables fetches each password again, so it must know the place.
fn check_composed(blueprint: &Blueprint, client: &ServiceClient<'_>) -> Vec<Diagnostic> {
    let mut problems = Vec::new();
    if let Some(name) = client.composed_secret(blueprint)
        && blueprint.secret_entries().contains_key(name.as_str())
    {
        problems.push(entry_error(&name, "has the name of a Secret that hagen composes").fix("rename it"));
    }
    for (variable, pieces) in client.composed_variables() {
        for piece in pieces {
            let EnvFragment::Secret(_, used) = piece else { continue };
            if matches!(
                blueprint.secret_key_source(used.secret.as_str(), &used.key),
                SecretKeySource::Indirect
            ) {
                problems.push(
                    entry_error(
                        used.secret.as_str(),
                        &format!("does not say where the secret store keeps `{}`", used.key),
                    )
                    .also(
                        Place::Key(path!["services", &client.service.name, "env", variable]),
                        "needs it",
                    )
                    .fix("list that key in `data`, and not in `template`"),
                );
            }
        }
    }
    problems
}
