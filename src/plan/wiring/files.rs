//! Finds the files from which a client may read a part of its connection. A cutover changes no file.

use std::collections::BTreeSet;

use super::written::{BlueprintSetting, BlueprintSettings};
use crate::blueprint::raw::SecretRef;
use crate::blueprint::{Region, Service};
use crate::document::Path;
use crate::knowledge::engines::lists_word;
use crate::knowledge::keys::{
    EngineHint, KeyMeaning, file_variable_stem, mentions_store, qualifying_words, split_words,
};
use crate::kubernetes::config_references::ConfigReference;
use crate::kubernetes::tree::ObjectTree;
use crate::path;

/// The parts of a connection other than its address, each with the last words of its variables.
const LOGIN_PARTS: [(&str, &str); 4] = [
    ("password", "password passwd pass pwd pgpassword"),
    ("user", "user username pguser"),
    ("database", "name db database dbname pgdatabase"),
    ("port", "port pgport"),
];
/// The part that every cutover changes.
pub(super) const ADDRESS: &str = "address";

/// A key of a Secret as a container sees it.
pub(super) struct MountedKey {
    pub file: String,
    /// The `mountPath`.
    directory: String,
    /// The sidecar or init container. `None` for the main container.
    pub container: Option<String>,
    /// The field of the volume.
    pub at: Path,
}

impl MountedKey {
    fn settings<'s>(&self, settings: &'s BlueprintSettings) -> impl Iterator<Item = &'s BlueprintSetting> {
        settings.written.iter().filter(|it| it.container == self.container)
    }

    /// The variable, command line or file that has this file's path.
    pub(super) fn find_reader<'s>(&self, settings: &'s BlueprintSettings) -> Option<&'s BlueprintSetting> {
        let is_in_path = |c: char| c.is_ascii_alphanumeric() || "/._-".contains(c);
        self.settings(settings)
            .find(|setting| setting.text.split(|c| !is_in_path(c)).any(|word| word == self.file))
    }

    /// Whether the mount has another purpose: a setting names another of its files.
    pub(super) fn has_named_neighbour(&self, settings: &BlueprintSettings) -> bool {
        let prefix = format!("{}/", self.directory.trim_end_matches('/'));
        let names_file = |rest: &str| rest.starts_with(|c: char| c.is_ascii_alphanumeric());
        self.settings(settings)
            .any(|setting| setting.text.split(&prefix).skip(1).any(names_file))
    }
}

/// Every place at which a service's containers have a key as a file.
pub(super) fn find_mounts(service: &Service, region: &Region, key: &SecretRef) -> Vec<MountedKey> {
    let mut all = Vec::new();
    for (directory, volume) in &service.spec.volumes {
        if volume.secret.as_ref() == Some(&key.secret) {
            all.push(MountedKey {
                file: format!("{}/{}", directory.as_str().trim_end_matches('/'), key.key),
                directory: directory.to_string(),
                container: None,
                at: path!["services", &service.name, "volumes", directory.as_str()],
            });
        }
    }

    let Some(fields) = service.pod_fields(Some(region)) else {
        return all;
    };
    let volumes = fields.pod.list("volumes");
    for (container, at) in fields.containers() {
        let name = container.field("name").as_str().filter(|_| at != path!["container"]);
        for mount in container.list("volumeMounts") {
            let Some(index) = volumes.iter().position(|volume| volume["name"] == mount["name"]) else {
                continue;
            };
            let references = ConfigReference::in_volume(&volumes[index]);
            let own = references.filter(|it| it.kind == "Secret" && it.name == key.secret.as_str());
            all.extend(
                own.filter_map(|it| it.file_path(mount, &key.key))
                    .map(|file| MountedKey {
                        file,
                        directory: mount.text("mountPath").to_owned(),
                        container: name.map(str::to_owned),
                        at: fields.source(&path!["pod", "volumes"].index(index)),
                    }),
            );
        }
    }
    all
}

fn login_part(word: &str) -> Option<&'static str> {
    let (part, _) = LOGIN_PARTS.iter().find(|(_, words)| lists_word(words, word))?;
    Some(part)
}

/// The words that tie `REPORTS_DB_PASSWORD` to `REPORTS_DB_HOST`.
fn connection_group(variable: &str) -> BTreeSet<String> {
    let mut words = qualifying_words(variable);
    words.retain(|word| login_part(word).is_none());
    words
}

/// The part of a connection that is in the file which a variable names. `connection` are the connection's variables.
///
/// Beside `DB_HOST`, `DB_PASSWORD_FILE` has the password and `DATABASE_URL_FILE` the address. `SMTP_PASSWORD_FILE` and
/// `DB_SSL_CA_FILE` have no part of it.
pub(super) fn part_in_file(variable: &str, connection: &BTreeSet<String>) -> Option<&'static str> {
    let stem = match variable {
        "PGPASSFILE" => "PG_PASSWORD",
        "PGSERVICEFILE" => "PG_HOST",
        _ => file_variable_stem(variable)?,
    };
    let engine = EngineHint::from_name(stem);
    let is_for_postgres = engine == EngineHint::Postgres || engine == EngineHint::Database && mentions_store(stem);
    let group = connection_group(stem);
    let is_sibling = is_for_postgres && connection.iter().any(|other| connection_group(other) == group);
    if !is_sibling && !connection.contains(stem) {
        return None;
    }

    if KeyMeaning::from_name(stem).is_address() {
        return Some(ADDRESS);
    }
    // The word before `NAME` decides in `DB_USER_NAME`.
    let words = split_words(stem);
    match words.as_slice() {
        [.., user, name] if user == "user" && name == "name" => login_part(user),
        words => login_part(words.last()?),
    }
}
