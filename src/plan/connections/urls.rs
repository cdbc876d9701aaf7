//! The value of `needs.*.env`: a dependency's address and login in one variable.
//!
//! Where the blueprint knows a store's address, only the password comes from a Secret. The URL then follows a failover
//! like every other setting. Otherwise the whole URL comes from the Secret.

use super::Connection;
use crate::blueprint::{NeedTarget, Service, names, raw};
use crate::plan::address::host_port;
use crate::plan::component::Peer;

/// The source of a URL variable's value.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Url {
    /// A text, which may name other variables as `$(NAME)`.
    Text(String),
    Secret(raw::SecretRef),
}

/// The key that holds a store's whole URL, beside its password.
pub(crate) fn url_secret(target: NeedTarget, store: &str, password: Option<&raw::SecretRef>) -> raw::SecretRef {
    let own = if target == NeedTarget::Postgres {
        names::postgres(store)
    } else {
        names::redis(store)
    };
    match password.filter(|password| password.secret.as_str() != own) {
        // Several stores may share such a Secret.
        Some(shared) => raw::SecretRef {
            secret: shared.secret.clone(),
            key: format!("{own}-url"),
        },
        None => raw::SecretRef {
            secret: raw::ObjectName::new(own),
            key: "url".to_owned(),
        },
    }
}

/// A role or database in a URL. Of the characters that such a name may have, only the `@` of a cloud login is special.
pub(super) fn escape_name(name: &str) -> String {
    name.replace('@', "%40")
}

impl Connection {
    /// The variable of `env` and its value, if the need has that field and the blueprint knows enough.
    pub(crate) fn url_variable(&self, service: &Service) -> Option<(String, Url)> {
        let variable = self.need.spec.env.as_ref()?.to_string();
        let prefix = names::env_prefix(&self.need.name);
        // The service's own variables take precedence, in the URL too.
        let part = |key: &str| {
            let name = format!("{prefix}_{key}");
            let is_overridden =
                service.spec.env.contains_key(name.as_str()) || service.spec.secrets.contains_key(name.as_str());
            if is_overridden {
                Some(format!("$({name})"))
            } else {
                self.settings.get(key).cloned()
            }
        };
        let place = part("HOST").zip(part("PORT")).map(|(hosts, port)| {
            let with_port = |host: &str| {
                port.parse()
                    .map_or_else(|_| format!("{host}:{port}"), |port| host_port(host, port))
            };
            // libpq tries several hosts in turn.
            hosts.split(',').map(with_port).collect::<Vec<_>>().join(",")
        });
        let password = self
            .secrets
            .iter()
            .find(|(key, _)| *key == "PASSWORD")
            .map(|(_, secret)| secret);
        let user = escape_name(&part("USER").unwrap_or_default());
        let login = password.map(|_| format!("{user}:$({prefix}_PASSWORD)@"));
        let login = login.unwrap_or_default();
        let text = match (self.need.target, place) {
            (NeedTarget::Postgres | NeedTarget::Redis, None) => {
                return Some((
                    variable,
                    Url::Secret(url_secret(self.need.target, &self.need.name, password)),
                ));
            }
            (NeedTarget::Postgres, Some(place)) => {
                let mode = part("SSLMODE")
                    .map(|mode| format!("?sslmode={mode}"))
                    .unwrap_or_default();
                let authority = self
                    .authority
                    .as_ref()
                    .map(|_| format!("&sslrootcert=$({prefix}_CA_FILE)"));
                format!(
                    "postgresql://{login}{place}/{}{mode}{}",
                    escape_name(&part("DATABASE")?),
                    authority.unwrap_or_default()
                )
            }
            (NeedTarget::Redis, Some(place)) => {
                format!(
                    "redis{}://{login}{place}",
                    if self.settings.contains_key("TLS") { "s" } else { "" }
                )
            }
            (NeedTarget::Service, _) if self.settings.contains_key("URL") => self.settings.get("URL")?.clone(),
            (NeedTarget::Service, place) if self.speaks_http => format!("http://{}", place?),
            (NeedTarget::Service, place) if matches!(self.peer, Peer::Service(_)) => place?,
            (NeedTarget::Service, _) => format!("https://{}", part("HOST")?),
            (NeedTarget::Storage, _) => return None,
            _ => part("URL")?,
        };
        Some((variable, Url::Text(text)))
    }
}
