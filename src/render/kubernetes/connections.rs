//! The environment variables and certificate files that tell a service about its connections.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::common::ObjectLabels;
use super::composed::{self, ComposedSecret};
use super::variables;
use crate::blueprint::raw::block::KeptPart;
use crate::blueprint::units::Duration;
use crate::blueprint::{Blueprint, Need, Region, Service, names, raw};
use crate::kubernetes::tree::str_or_empty;
use crate::plan::calls::through_mesh;
use crate::plan::connections::ServiceClient;
use crate::plan::connections::composed::CERTIFICATES;
use crate::plan::urls::Url;

/// The connection settings passed to a service.
pub(super) struct ConnectionSettings {
    /// The ConfigMap's content: connection settings, then the service's own variables, which win.
    pub(super) data: ObjectLabels,
    /// Variables that reference others, in dependency order.
    pub(super) computed: Vec<(String, String)>,
    /// Certificate authorities to be mounted: volume name, Secret, directory.
    pub(super) authorities: Vec<(String, String, String)>,
    /// Notes on variables that cannot be derived from the blueprint.
    pub(super) notes: Vec<String>,
    /// The variables that come from Secrets.
    pub(super) secrets: BTreeMap<String, raw::SecretRef>,
    /// The Secret that the External Secrets operator composes for this service.
    pub(super) composed: Option<ComposedSecret>,
}

/// No two needs set the same variable (BP121).
pub(super) fn build_settings(blueprint: &Blueprint, region: &Region, client: &ServiceClient<'_>) -> ConnectionSettings {
    let mut settings = ConnectionSettings {
        data: ObjectLabels::default(),
        computed: Vec::new(),
        authorities: Vec::new(),
        notes: Vec::new(),
        secrets: client.secret_variables(),
        composed: None,
    };
    let own = &client.service.spec;
    let is_given = |name: &str| own.variables.contains_key(name) || own.secrets.contains_key(name);
    let mut urls = ObjectLabels::new();
    for connection in client.env_connections() {
        let need = &connection.need;
        let prefix = names::env_prefix(&need.name);
        for (key, value) in connection
            .settings
            .iter()
            .map(|(k, v)| (*k, v.clone()))
            .chain(resilience_settings(need, through_mesh(blueprint, need)))
        {
            settings.data.insert(format!("{prefix}_{key}"), value);
        }
        if let Some(secret) = connection.authority.clone() {
            let directory = format!("{CERTIFICATES}/{}", need.name);
            settings
                .data
                .insert(format!("{prefix}_CA_FILE"), format!("{directory}/ca.crt"));
            settings
                .authorities
                .push((format!("ca-{}", need.name), secret, directory));
        }
        match connection.url_variable(client.service) {
            Some((_, Url::Secret(_))) => continue,
            Some((variable, Url::Text(url))) => drop(urls.insert(variable, url)),
            None => {
                let why = |variable| format!("{variable} is not set: {} has no address", need.reference);
                settings.notes.extend(need.spec.env.as_ref().map(why));
            }
        }
        let unknown = connection
            .unknown
            .iter()
            .map(|(key, why)| (format!("{prefix}_{key}"), why));
        let left = unknown.filter(|(name, _)| !is_given(name));
        settings
            .notes
            .extend(left.map(|(name, why)| format!("{name} is not set: {why}; set it in env")));
    }
    let filled: BTreeSet<&str> = client.composed_variables().map(|(variable, _)| variable).collect();
    for (variable, composed) in own.composed_variables() {
        if !filled.contains(variable.as_str()) {
            settings
                .notes
                .push(format!("{variable} is not set: {} has no address", composed.from));
        }
    }
    let mut written: ObjectLabels = own
        .env
        .iter()
        .map(|(name, value)| (name.to_string(), value.0.clone()))
        .chain(urls)
        .collect();
    settings.composed = composed::add_variables(blueprint, client, &mut written, &mut settings.secrets);
    let mut defined: BTreeSet<&str> = settings.secrets.keys().map(String::as_str).collect();
    if let Some(fields) = client.service.block_fields(Some(region)) {
        defined.extend(
            fields
                .container
                .list("env")
                .iter()
                .filter_map(|variable| variable["name"].as_str()),
        );
        // A whole Secret or ConfigMap may define any name.
        if !fields.container.list("envFrom").is_empty() {
            defined.extend(written.values().flat_map(|value| variables::referenced_names(value)));
        }
    }
    settings.computed = variables::merge_variables(&mut settings.data, &written, &defined);
    if keeps_config_map(client.service, region, &settings.data) {
        settings.move_into_container();
    }
    settings
}

/// Charts often name a ConfigMap after its workload, as hagen does.
fn keeps_config_map(service: &Service, region: &Region, data: &ObjectLabels) -> bool {
    let Some(fields) = service.block_fields(Some(region)) else {
        return false;
    };
    let has_rival = || !fields.rival_config_maps(|key| data.contains_key(key)).is_empty();
    service.replaces_variables() || (service.keeps(KeptPart::Variables) && has_rival())
}

impl ConnectionSettings {
    /// Gives an init container or a sidecar the variables that it asks for by name.
    pub(super) fn fill_container(&self, service: &Service, container: &mut Value) {
        let Some(Value::Array(entries)) = container.get_mut("env") else {
            return;
        };
        for entry in std::mem::take(entries) {
            if !service.fills_variable(&entry) {
                entries.push(entry);
                continue;
            }
            let Some(filled) = self.container_entry(str_or_empty(&entry["name"])) else {
                continue;
            };
            // Kubernetes expands only earlier variables, so the password precedes the text that contains it.
            let mut names = variables::referenced_names(str_or_empty(&filled["value"]));
            names.push(str_or_empty(&entry["name"]));
            for name in names {
                if entries.iter().all(|earlier| earlier["name"] != name) {
                    entries.extend(self.container_entry(name));
                }
            }
        }
    }

    fn container_entry(&self, name: &str) -> Option<Value> {
        if let Some(secret) = self.secrets.get(name) {
            return Some(secret_entry(name, secret));
        }
        let value = match self.computed.iter().find(|(other, _)| other == name) {
            Some((_, value)) => value.clone(),
            None => self.data.get(name)?.replace('$', "$$"),
        };
        Some(json!({"name": name, "value": value}))
    }

    /// Leaves nothing for a ConfigMap. The plain variables come first, because the computed ones may refer to them.
    fn move_into_container(&mut self) {
        let mut plain = Vec::new();
        for (name, value) in std::mem::take(&mut self.data) {
            // Kubernetes expands the values of a container, but not those of a ConfigMap.
            let value = value.replace('$', "$$");
            if let Some((_, extended)) = self.computed.iter_mut().find(|(other, _)| *other == name) {
                *extended = extended.replace(&format!("$({name})"), &value);
            } else if !self.secrets.contains_key(&name) {
                plain.push((name, value));
            }
        }
        self.computed.splice(..0, plain);
        self.notes.clear();
    }
}

/// The entry of a container's `env` that reads a key of a Secret.
pub(super) fn secret_entry(name: &str, secret: &raw::SecretRef) -> Value {
    json!({
        "name": name,
        "valueFrom": {"secretKeyRef": {"name": secret.secret.as_str(), "key": &secret.key}}
    })
}

/// Timeouts, retries, breaker and bulkhead for the service's own client, since a mesh cannot retry opaque HTTPS,
/// PostgreSQL or Redis. Retry settings are omitted if the mesh retries, or the retries would multiply (R-RT-05).
pub(in crate::render) fn resilience_settings(need: &Need, mesh_retries: bool) -> Vec<(&'static str, String)> {
    let millis = |duration: Duration| duration.millis().to_string();
    let spec = &need.spec;
    let all = [
        ("TIMEOUT_MS", spec.timeout.map(millis)),
        ("TRY_TIMEOUT_MS", spec.per_try.filter(|_| !mesh_retries).map(millis)),
        ("RETRIES", spec.retries.filter(|_| !mesh_retries).map(|n| n.to_string())),
        ("POOL_SIZE", spec.pool_size.map(|n| n.to_string())),
        (
            "BREAKER_FAILURES",
            spec.breaker.as_ref().map(|b| b.failures.to_string()),
        ),
        ("BREAKER_OPEN_MS", spec.breaker.as_ref().map(|b| millis(b.open))),
        ("BULKHEAD", spec.bulkhead.map(|n| n.to_string())),
        (
            "FALLBACK",
            spec.fallback.as_ref().map(|f| names::env_prefix(f.parts().1)),
        ),
    ];
    all.into_iter().filter_map(|(key, value)| Some((key, value?))).collect()
}

/// The volume and the mount of a certificate authority.
pub(super) fn authority_volume(name: &str, secret: &str, directory: &str) -> (Value, Value) {
    // Only the authority: the private key in that Secret is the store's.
    let items = json!([{"key": "ca.crt", "path": "ca.crt"}]);
    (
        json!({"name": name, "secret": {"secretName": secret, "items": items}}),
        json!({"name": name, "mountPath": directory, "readOnly": true}),
    )
}
