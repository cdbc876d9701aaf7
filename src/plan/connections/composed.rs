//! The value of `env.NAME: {from, text}`: a text with the address and the login of a dependency in it.

use super::urls::escape_name;
use super::{AwaitedAddress, Connection, ServiceClient};
use crate::blueprint::redis_router::address_advice;
use crate::blueprint::{Blueprint, Need, NeedTarget, names, raw};
use crate::diagnostics::{Diagnostic, Place, nearest};
use crate::path;
use crate::plan::address::host_port;
use crate::plan::calls;

/// The mount point of store certificates, with one directory per store.
pub(crate) const CERTIFICATES: &str = "/etc/hagen/tls";

/// The id of the warning about a variable that stays unset until Terraform has run.
pub(crate) const AWAITED_ADDRESS: &str = "BP669";

/// A part of such a value.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum EnvFragment {
    Text(String),
    /// A key of a Secret, and the variable that also holds it.
    Secret(String, raw::SecretRef),
}

/// The placeholder for a setting: `readerHost` for `READER_HOST`.
fn placeholder_name(key: &str) -> String {
    let mut words = key.split('_');
    let first = words.next().unwrap_or_default().to_lowercase();
    words.fold(first, |name, word| name + &word[..1] + &word[1..].to_lowercase())
}

impl Connection {
    /// Every placeholder that this connection fills.
    fn placeholder_values(&self) -> impl Iterator<Item = (String, EnvFragment)> {
        let prefix = names::env_prefix(&self.need.name);
        let settings = self
            .settings
            .iter()
            .map(|(key, value)| (placeholder_name(key), EnvFragment::Text(value.clone())));
        let file = EnvFragment::Text(format!("{CERTIFICATES}/{}/ca.crt", self.need.name));
        let secrets = (self.secrets.iter()).map(move |(key, secret)| {
            (
                placeholder_name(key),
                EnvFragment::Secret(format!("{prefix}_{key}"), secret.clone()),
            )
        });
        let implied = (self.implied.iter())
            .filter(|(key, _)| !self.settings.contains_key(*key))
            .map(|(key, value)| (placeholder_name(key), EnvFragment::Text((*value).to_owned())));
        settings
            .chain(implied)
            .chain(self.authority.as_ref().map(|_| ("caFile".to_owned(), file)))
            .chain(secrets)
    }

    /// The text that `{url}` stands for in a connection to a datastore. Other dependencies have a setting of that name.
    fn url_text(&self) -> Option<String> {
        match self.need.target {
            NeedTarget::Postgres => Some(self.postgres_url_text()),
            NeedTarget::Redis => Some(self.redis_url_text()),
            NeedTarget::Service | NeedTarget::External | NeedTarget::Storage | NeedTarget::Broker => None,
        }
    }

    /// The same URL as `needs.*.env` gives.
    fn postgres_url_text(&self) -> String {
        let mut text = "postgresql://{user}:{password}@{host}:{port}/{database}".to_owned();
        if self.settings.contains_key("SSLMODE") {
            text.push_str("?sslmode={sslmode}");
        }
        if self.authority.is_some() {
            text.push_str("&sslrootcert={caFile}");
        }
        text
    }

    fn redis_url_text(&self) -> String {
        let scheme = if self.settings.contains_key("TLS") {
            "rediss"
        } else {
            "redis"
        };
        let login = if self.secrets.is_empty() {
            ""
        } else if self.settings.contains_key("USER") || self.unknown.contains_key("USER") {
            "{user}:{password}@"
        } else {
            ":{password}@"
        };
        format!("{scheme}://{login}{{host}}:{{port}}")
    }

    /// The value of `{host}:{port}`. Each of several hosts needs the port, or a driver takes its default for that host.
    fn hosts_with_port(&self) -> Option<String> {
        let port = self.settings.get("PORT")?.parse().ok()?;
        let hosts = self.settings.get("HOST")?.split(',');
        Some(Vec::from_iter(hosts.map(|host| host_port(host, port))).join(","))
    }

    /// On failure, returns the placeholder that has no value.
    fn expand_placeholders<'t>(&self, text: &'t str) -> Result<Vec<EnvFragment>, &'t str> {
        let mut all = Vec::new();
        let mut rest = text;
        while let Some(at) = rest.find(['{', '}']) {
            let before = &rest[..at];
            let brace = &rest[at..=at];
            let after = &rest[at + 1..];
            all.push(EnvFragment::Text(before.to_owned()));
            if brace == "}" || after.starts_with('{') {
                all.push(EnvFragment::Text(brace.to_owned()));
                rest = after.strip_prefix(brace).unwrap_or(after);
                continue;
            }
            let (name, behind) = after.split_once('}').ok_or("")?;
            if name == "url"
                && let Some(url) = self.url_text()
            {
                all.extend(self.expand_placeholders(&url).ok().ok_or(name)?);
                rest = behind;
                continue;
            }
            if name == "host"
                && let Some(behind) = behind.strip_prefix(":{port}")
                && let Some(address) = self.hosts_with_port()
            {
                all.push(EnvFragment::Text(address));
                rest = behind;
                continue;
            }
            let (_, value) = self.placeholder_values().find(|(known, _)| known == name).ok_or(name)?;
            let is_name_in_url = matches!(name, "user" | "database") && text.contains("://");
            all.push(match value {
                EnvFragment::Text(value) if is_name_in_url => EnvFragment::Text(escape_name(&value)),
                EnvFragment::Text(_) | EnvFragment::Secret(..) => value,
            });
            rest = behind;
        }
        all.push(EnvFragment::Text(rest.to_owned()));
        Ok(all)
    }
}

impl ServiceClient<'_> {
    /// The service's composed variables, each with its pieces.
    pub(crate) fn composed_variables(&self) -> impl Iterator<Item = (&str, Vec<EnvFragment>)> {
        self.service.spec.composed_variables().filter_map(|(name, composed)| {
            let connection = self
                .connections
                .iter()
                .find(|candidate| candidate.need.reference == composed.from.as_str())?;
            Some((name.as_str(), connection.expand_placeholders(&composed.text).ok()?))
        })
    }

    /// The Secret in which the External Secrets operator builds the composed variables that hold a password.
    pub(crate) fn composed_secret(&self, blueprint: &Blueprint) -> Option<String> {
        let has_operator = blueprint.spec.platform.secrets.backend() == raw::SecretsBackend::ExternalSecrets;
        let has_secret = || {
            self.composed_variables()
                .any(|(_, pieces)| has_stored_secret(blueprint, &pieces))
        };
        (has_operator && has_secret()).then(|| format!("env.{}", self.service.name))
    }
}

/// Whether a piece comes from the secret store. A password that CloudNativePG generates is not there, and
/// neither is the existing password of a migration's source.
pub(crate) fn has_stored_secret(blueprint: &Blueprint, pieces: &[EnvFragment]) -> bool {
    pieces.iter().any(|piece| match piece {
        EnvFragment::Secret(_, reference) => {
            !blueprint.is_generated_secret(reference.secret.as_str()) && !blueprint.is_foreign_password(reference)
        }
        EnvFragment::Text(_) => false,
    })
}

/// Whether the pieces make a URL, in which a password must be escaped.
pub(crate) fn is_url(pieces: &[EnvFragment]) -> bool {
    pieces
        .iter()
        .any(|piece| matches!(piece, EnvFragment::Text(text) if text.contains("://")))
}

/// The placeholders that cannot be filled in some region.
pub(in crate::plan) fn check_placeholders(blueprint: &Blueprint) -> Vec<Diagnostic> {
    let mut problems = Vec::new();
    for service in calls::kubernetes_workloads(blueprint) {
        let needs = calls::needs_with_fallbacks(service);
        for (name, composed) in service.spec.composed_variables() {
            let Some(need) = needs.iter().find(|need| need.reference == composed.from.as_str()) else {
                continue;
            };
            let at = Place::Value(path!["services", &service.name, "env", name, "text"]);
            problems.extend(check_text(blueprint, need, &composed.text, at));
        }
    }
    problems
}

/// An address that Terraform has yet to assign is only a warning, or nobody could render that Terraform. Any other
/// fault of the text, in any region, takes precedence.
fn check_text(blueprint: &Blueprint, need: &Need, text: &str, at: Place) -> Option<Diagnostic> {
    let mut awaited = None;
    for region in &blueprint.regions {
        // A source fills whatever its new cluster fills, and a fault must not wait for the cutover.
        let mut connection = super::connect_after_cutover(blueprint, region, need);
        if connection.expand_placeholders(text).is_ok() {
            continue;
        }
        // Stand-ins for the awaited addresses let the rest of the text be checked.
        if let Some(address) = connection.awaited_address.take() {
            connection.set("HOST", "");
            connection.set("READER_HOST", "");
            awaited.get_or_insert(address);
        }
        if let Err(wanted) = connection.expand_placeholders(text) {
            let problem = unfilled_placeholder(&connection, wanted, at);
            if matches!(wanted, "host" | "port" | "url")
                && connection.settings.contains_key("SENTINELS")
                && let Some(redis) = blueprint.redis(&need.name)
            {
                let advice = address_advice(&redis.name, &redis.spec);
                let fix = format!("use `{{sentinels}}` and `{{sentinelMaster}}`, or {advice}");
                return Some(
                    problem
                        .because("only the sentinels know which node is the primary")
                        .fix(fix),
                );
            }
            return Some(problem);
        }
    }
    let edit = match awaited? {
        AwaitedAddress::Field(field) => format!("set `{field}` to"),
        AwaitedAddress::Variable => "replace `{host}` here with".to_owned(),
    };
    let title = format!("this variable stays unset until `{}` has an address", need.reference);
    let fix = format!("apply the rendered Terraform, {edit} the address that it prints, and render again");
    let why = "the provider assigns the address when Terraform creates the datastore; do not deploy the service before";
    Some(Diagnostic::warning(AWAITED_ADDRESS, at, title).because(why).fix(fix))
}

fn unfilled_placeholder(connection: &Connection, wanted: &str, at: Place) -> Diagnostic {
    let known: Vec<String> = connection.placeholder_values().map(|(name, _)| name).collect();
    let is_address = |key: &str| wanted == "url" && key == "HOST";
    let unknown = connection
        .unknown
        .iter()
        .find(|(key, _)| placeholder_name(key) == wanted || is_address(key));
    let fix = match nearest(wanted, known.iter().map(String::as_str)) {
        _ if unknown.is_some() => "give the dependency its address in the blueprint".to_owned(),
        Some(near) => format!("did you mean `{{{near}}}`?"),
        None => format!("use one of: {}; a brace itself is `{{{{`", known.join(", ")),
    };
    // Anything but a plain name may be part of a credential, so it is not printed.
    let is_name = !wanted.is_empty() && wanted.len() < 20 && wanted.bytes().all(|b| b.is_ascii_alphabetic());
    let title = if is_name {
        format!("`{}` does not fill `{{{wanted}}}`", connection.need.reference)
    } else {
        "a brace in this text begins no placeholder".to_owned()
    };
    let mut problem = Diagnostic::error("BP512", at, title).fix(fix);
    problem.why = unknown.map(|(_, why)| why.clone());
    problem
}
