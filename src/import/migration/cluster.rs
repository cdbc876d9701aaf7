//! Proposes the new cluster and its `migrateFrom`, from what the source and its clients show.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::address::ConnectionPart;
use super::connections::SourceConnection;
use super::server::{POOLER_WORDS, SUPERUSER, SourceServer};
use super::variables::{KeyInSecret, ReadValue};
use crate::blueprint::cloudnative::{OLDEST_SUPPORTED_VERSION, PORT, current_image};
use crate::blueprint::credential::is_placeholder;
use crate::blueprint::names::SQL_ROLES;
use crate::import::strip_defaults::{JsonFields, insert_nonempty};
use crate::knowledge::hosts::is_reader_host;
use crate::knowledge::keys::has_word;
use crate::kubernetes::tree::ObjectTree;

/// From this version on, `pg_dump` can leave out an extension.
const SKIPPING_VERSION: u32 = 17;
/// An earlier version may fail to restore an index on `ll_to_earth`, even from its own dump.
const EARTHDISTANCE_VERSION: u32 = 17;
/// The newest version that has had a minor release. It can take the data of every earlier one.
const NEWEST_VERSION: u32 = 18;
const ASSUMED_GIBIBYTES: u64 = 10;
/// Words in the names of images that add extensions.
const EXTENSION_WORDS: [&str; 6] = [
    "postgis",
    "pgvector",
    "pgvecto-rs",
    "vectorchord",
    "paradedb",
    "supabase",
];

/// The user or the database of `migrateFrom`.
pub(super) struct ChosenName {
    /// The name on the source, or a placeholder.
    pub source: String,
    /// The form in which most clients have it.
    usual: Option<ReadValue>,
}

impl ChosenName {
    pub(super) fn matches(&self, value: &ReadValue) -> bool {
        value.text.as_ref() == Some(&self.source) || self.usual.as_ref().is_some_and(|usual| usual.equals(value))
    }

    /// The name in the new cluster. It is the source's, unless that one is reserved or needs quotes.
    pub(super) fn target(&self) -> &str {
        let name = self.source.as_str();
        let is_plain = name.starts_with(|c: char| c.is_ascii_lowercase())
            && name.chars().all(|c| matches!(c, 'a'..='z' | '0'..='9' | '_' | '-'));
        let is_reserved = SQL_ROLES.contains(&name) || name.starts_with("pg_");
        if is_plain && !is_reserved { name } else { "app" }
    }
}

/// Manifests may still have the `${NAME}` or `{{ name }}` of a tool that fills them in.
fn finished_text(value: &ReadValue) -> Option<&str> {
    value.public_text().filter(|text| !text.contains(['$', '{']))
}

/// The earliest value wins a tie.
fn most_common(values: &[ReadValue]) -> Option<&ReadValue> {
    let count = |value: &ReadValue| values.iter().filter(|other| other.equals(value)).count();
    values
        .iter()
        .rev()
        .max_by_key(|value| (count(value), value.public_text() != Some(SUPERUSER)))
}

/// `used` are the clients' values, and `created` is the server's own.
fn choose_name(
    field: &str,
    used: &[ReadValue],
    created: Option<&ReadValue>,
    default: &str,
    notes: &mut Vec<String>,
) -> ChosenName {
    let usual = most_common(used).cloned();
    let source = match &usual {
        Some(value) => {
            let mut equal = used.iter().chain(created).filter(|other| other.equals(value));
            // A wrong guess would reach the running clients with the first apply, so the user must fill this in.
            let name = equal.find_map(finished_text).map(str::to_owned);
            name.unwrap_or_else(|| ask_for_name(field, value, notes))
        }
        None if created.is_some_and(|it| finished_text(it).is_none()) => {
            ask_for_name(field, &created.cloned().unwrap_or_default(), notes)
        }
        None => {
            let name = created.and_then(ReadValue::public_text).unwrap_or(default);
            notes.push(format!(
                "ASSUMED: the clients use the {field} {name}. Otherwise set `migrateFrom.{field}` and `{field}`."
            ));
            name.to_owned()
        }
    };
    ChosenName { source, usual }
}

/// Returns a placeholder, which `validate` refuses.
fn ask_for_name(field: &str, value: &ReadValue, notes: &mut Vec<String>) -> String {
    let place = match &value.secret {
        Some(KeyInSecret { secret, key }) => format!("the value of {key} in the Secret {secret}"),
        None if value.config_map.is_set() => {
            let reference = &value.config_map;
            format!(
                "the value of {} in the ConfigMap {}",
                reference.text("key"),
                reference.text("name")
            )
        }
        None => format!("the {field} that the clients use"),
    };
    notes.push(format!("Replace <{field}> with {place}."));
    format!("<{field}>")
}

pub(super) struct ProposedCluster {
    /// The key in `postgres`.
    pub name: String,
    pub server: SourceServer,
    pub user: ChosenName,
    pub database: ChosenName,
    pub fields: Value,
    pub notes: Vec<String>,
}

fn values_of(connections: &[&SourceConnection], part: ConnectionPart) -> Vec<ReadValue> {
    connections.iter().filter_map(|it| it.value(part)).cloned().collect()
}

impl ProposedCluster {
    pub(super) fn new(name: String, server: SourceServer, connections: &[&SourceConnection], backup: &Value) -> Self {
        let mut notes = server.notes.clone();
        // An unread Secret may set both names, so the image's defaults could select the wrong database.
        let hidden = server.unread_secret.as_ref().map(|_| ReadValue::default());
        let users = Vec::from_iter(connections.iter().filter_map(|it| it.user(&server)));
        let user = choose_name(
            "user",
            &users,
            server.user.as_ref().or(hidden.as_ref()),
            SUPERUSER,
            &mut notes,
        );
        // Like libpq, the official image names the database after the user.
        let databases = values_of(connections, ConnectionPart::Database);
        let database = choose_name(
            "database",
            &databases,
            server.database.as_ref().or(hidden.as_ref()),
            &user.source,
            &mut notes,
        );
        let mut cluster = Self {
            name,
            server,
            user,
            database,
            fields: Value::Null,
            notes,
        };

        let version = cluster.choose_version();
        cluster.fields = json!({
            "manager": "cloudnative-pg",
            "version": version,
            "image": current_image(version),
            "storage": {"size": cluster.choose_size()},
            "database": cluster.database.target(),
            "user": cluster.user.target(),
            "pool": {"kind": "none"},
            "backup": backup,
            "migrateFrom": cluster.describe_source(connections),
        });
        if !cluster.server.parameters.is_empty() {
            cluster.fields["parameters"] = cluster.server.parameters.clone().into();
        }
        for word in EXTENSION_WORDS
            .iter()
            .filter(|word| cluster.server.software.contains(**word))
        {
            cluster.notes.push(format!(
                "The source's image has extensions ({word}). If the migration reports a missing extension, set \
                 `image` to a CloudNativePG image that has it."
            ));
        }
        cluster.notes.push(format!(
            "Before you apply, run the rendered secrets.sh, or create the Secret {} with `username: {}` and a \
             `password` of letters and digits.",
            cluster.login_secret(),
            cluster.user.target()
        ));
        cluster
    }

    pub(super) fn login_secret(&self) -> String {
        format!("postgres-{}-app", self.name)
    }

    /// The address of a source whose Service the blueprint does not show.
    pub(super) fn outside_url(&self) -> Option<String> {
        let host = self.fields.text("migrateFrom.host");
        let port = self.fields["migrateFrom"]["port"].as_u64().unwrap_or(PORT.into());
        (self.server.host.is_none() && !is_placeholder(host)).then(|| format!("tcp://{host}:{port}"))
    }

    fn choose_version(&mut self) -> u32 {
        let Some(running) = self.server.version else {
            self.notes.push(format!(
                "ASSUMED: the source runs PostgreSQL {NEWEST_VERSION} or earlier."
            ));
            return NEWEST_VERSION;
        };
        let skips_extensions = !self.server.skipped_extensions.is_empty();
        let version = running
            .max(OLDEST_SUPPORTED_VERSION)
            .max(if skips_extensions { SKIPPING_VERSION } else { 0 })
            .max(if self.server.has_earthdistance {
                EARTHDISTANCE_VERSION
            } else {
                0
            });
        if version > running {
            self.notes.push(format!(
                "ASSUMED: the clients work with PostgreSQL {version}. The source runs {running}, but this migration \
                 needs {version} or later."
            ));
        } else if version < NEWEST_VERSION {
            self.notes.push(format!(
                "`version` is the source's. You can raise it up to {NEWEST_VERSION}, together with `image`, and must \
                 if the rehearsal cannot restore an extension's objects."
            ));
        }
        version
    }

    /// The copy writes as much WAL as data.
    fn choose_size(&mut self) -> String {
        if self.server.gibibytes.is_none() {
            self.notes.push(format!(
                "ASSUMED: the source has less than {ASSUMED_GIBIBYTES}Gi of data. `storage.size` must be at least \
                 twice the data."
            ));
        }
        format!("{}Gi", 2 * self.server.gibibytes.unwrap_or(ASSUMED_GIBIBYTES))
    }

    /// The value of `migrateFrom`.
    fn describe_source(&mut self, connections: &[&SourceConnection]) -> JsonFields {
        let mut source = JsonFields::new();
        let (host, port) = self.choose_address(connections);
        insert_nonempty(&mut source, "host", host);
        insert_nonempty(&mut source, "port", port.filter(|port| *port != u64::from(PORT)));
        insert_nonempty(&mut source, "database", self.database.source.as_str());
        insert_nonempty(&mut source, "user", self.user.source.as_str());
        insert_nonempty(&mut source, "password", json!(self.choose_password(connections)));
        match &self.server.admin {
            Some((admin, _)) if *admin == self.user.source => {}
            Some((admin, password)) => {
                insert_nonempty(&mut source, "admin", json!({"user": admin, "password": password}))
            }
            None => self.notes.push(
                "ASSUMED: the user owns the database and can read every table. Otherwise add `migrateFrom.admin`."
                    .to_owned(),
            ),
        }

        let parts = connections.iter().flat_map(|it| &it.parts);
        let others = parts.filter(|it| it.part == ConnectionPart::Database && !self.database.matches(&it.value));
        // Tools connect to the database postgres, which the new cluster has too.
        let also = others
            .filter_map(|it| it.value.public_text())
            .filter(|name| *name != SUPERUSER);
        insert_nonempty(&mut source, "also", json!(BTreeSet::from_iter(also)));

        let mut skip = JsonFields::new();
        insert_nonempty(&mut skip, "schemas", self.server.skipped_schemas);
        insert_nonempty(&mut skip, "extensions", self.server.skipped_extensions);
        insert_nonempty(&mut source, "skip", skip);
        source
    }

    fn choose_address(&mut self, connections: &[&SourceConnection]) -> (String, Option<u64>) {
        if let Some(host) = &self.server.host {
            // The running clients get this address with the first apply, so the user must name the primary.
            if let Some(pod) = &self.server.pod_address {
                self.notes.push(format!(
                    "Replace <host> with the address of the pod that is the primary now, such as {pod}, or with a \
                     Service that selects only the primary. The Service {host} also leads to standbys. Clients do not \
                     follow a failover of the source while they use a pod's address, so migrate soon after the apply."
                ));
                return ("<host>".to_owned(), self.server.port);
            }
            return (host.clone(), self.server.port);
        }
        self.notes
            .push("ASSUMED: `migrateFrom.host` is the primary, and not a pooler or a replica.".to_owned());
        let mut hosts = values_of(connections, ConnectionPart::Host);
        // However many clients read from a replica, those that write must not be moved to it.
        let replicas = hosts.extract_if(.., |host| host.text.as_deref().is_some_and(is_reader_host));
        if replicas.count() > 0 && hosts.is_empty() {
            self.notes
                .push("Replace <host> with the primary. hagen found only the host of its replicas.".to_owned());
            return ("<host>".to_owned(), None);
        }
        let host = choose_name("host", &hosts, Some(&ReadValue::default()), "", &mut self.notes);
        let ports = values_of(connections, ConnectionPart::Port);
        let port = most_common(&ports).and_then(|port| port.public_text()?.parse().ok());
        if port.is_none() {
            self.notes.push(format!(
                "ASSUMED: the source's port is {PORT}. Otherwise set `migrateFrom.port`."
            ));
        }
        if has_word(&host.source, POOLER_WORDS) {
            self.notes.push(format!(
                "Replace <host> with the primary behind the pooler {}.",
                host.source
            ));
            return ("<host>".to_owned(), None);
        }
        (host.source, port)
    }

    /// The clients' Secret comes first: a server reads its own only when it creates the data directory.
    fn choose_password(&mut self, connections: &[&SourceConnection]) -> KeyInSecret {
        let mut own = connections.iter().filter(|it| self.has_main_user(it));
        let used = own.find_map(|it| it.value(ConnectionPart::Password)?.secret.clone());
        if let Some(key) = used.or_else(|| self.server.password_of(&self.user.source)) {
            return key;
        }
        if let Some(secret) = &self.server.unread_secret {
            self.notes.push(format!(
                "ASSUMED: the Secret {secret} has the user's password as POSTGRES_PASSWORD."
            ));
            return KeyInSecret::new(secret, "POSTGRES_PASSWORD");
        }
        let secret = format!("postgres-{}-source", self.name);
        self.notes.push(format!(
            "hagen found no Secret with the user's password on the source. Before you apply, create the Secret \
             {secret} with that `password`."
        ));
        KeyInSecret::new(&secret, "password")
    }

    pub(super) fn has_main_user(&self, connection: &SourceConnection) -> bool {
        connection
            .user(&self.server)
            .is_none_or(|user| self.user.matches(&user))
    }
}
