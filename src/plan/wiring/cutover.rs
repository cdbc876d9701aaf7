//! Finds the settings that work while a cluster has `migrateFrom`, but would not follow its cutover.
//!
//! The cutover changes only the values that hagen derives from a dependency. Users cannot see the others go wrong
//! earlier, because both kinds lead to the source until then.

use std::collections::BTreeSet;

use serde_json::Value;

use super::files::{ADDRESS, find_mounts, part_in_file};
use super::owners::HostOwners;
use super::written::{BlueprintSetting, BlueprintSettings};
use crate::blueprint::raw::migration::MigrationSource;
use crate::blueprint::{Blueprint, ItemRef, Need, NeedTarget, Postgres, Service, names};
use crate::document::Path;
use crate::knowledge::database_names::database_names;
use crate::knowledge::engines::lists_word;
use crate::knowledge::hosts::{HostMention, is_reader_host};
use crate::knowledge::keys::{
    EngineHint, has_word, mentions_credential, mentions_store, names_store_address, qualifying_words,
};
use crate::knowledge::setting::SettingName;
use crate::kubernetes::tree::ObjectTree;
use crate::path;
use crate::plan::connections::connect_after_cutover;

/// The words by which a variable holds the name of a database, as in `DB_NAME`.
const DATABASE_WORDS: &str = "name dbname pgdatabase";

pub(crate) struct CutoverGap<'a> {
    pub service: &'a Service,
    /// The new cluster, such as `postgres.main`.
    pub cluster: String,
    pub at: Path,
    pub cause: CutoverCause,
}

pub(crate) enum CutoverCause {
    /// The service needs this item, which is the source, and does not need the new cluster.
    NeedsSource(String),
    /// This variable reads an address from the Secret of the source.
    SourceSecret(String),
    /// This setting spells out a host of the new cluster.
    EarlyHost(SettingName),
    /// The service takes the host from the dependency, but not these placeholders, whose values change.
    Login(Vec<&'static str>),
    /// The service has a part of its connection in a file.
    File {
        /// Such as `password`.
        part: &'static str,
        /// The setting that names the file. Without one, the program may know the path itself.
        reader: Option<SettingName>,
    },
}

/// A `migrateFrom.host` that is a Service with standbys behind it.
pub(crate) struct SharedHost {
    /// The name of the new cluster.
    pub cluster: String,
    pub service: String,
    /// How many pods it selects, of which only one takes writes. `None` if its name says that it is for replicas.
    pub pods: Option<u32>,
}

impl CutoverGap<'_> {
    pub(crate) fn describe(&self) -> String {
        let service = &self.service.name;
        let cluster = &self.cluster;
        match &self.cause {
            CutoverCause::NeedsSource(item) => {
                format!("`{service}` needs the source `{item}` instead of `{cluster}`")
            }
            CutoverCause::SourceSecret(name) => {
                format!("`{name}` of `{service}` takes its address from the source's Secret instead of `{cluster}`")
            }
            CutoverCause::EarlyHost(setting) => {
                format!("{setting} of `{service}` names `{cluster}` itself, which is empty until its migration")
            }
            CutoverCause::Login(parts) => {
                let parts = parts.join(" or ");
                format!("`{service}` takes its host from `{cluster}`, but not its {parts}")
            }
            CutoverCause::File { part, reader } => match reader {
                Some(setting) => {
                    format!("{setting} of `{service}` names a file with its {part}, which `{cluster}` does not set")
                }
                None => {
                    format!("`{service}` mounts the source's {part}, and may read it instead of that of `{cluster}`")
                }
            },
        }
    }

    /// Whether the service already uses another datastore than the assessment assumes.
    pub(crate) const fn misleads_results(&self) -> bool {
        matches!(self.cause, CutoverCause::EarlyHost(_))
    }
}

pub(super) struct MigrationWiring<'a, 'o> {
    blueprint: &'a Blueprint,
    owners: &'o HostOwners<'a>,
    cluster: &'a Postgres,
    source: &'a MigrationSource,
    /// The new cluster, such as `postgres.main`.
    pub reference: String,
    /// The item that answers at the source's host.
    pub source_owner: Option<String>,
}

/// The databases that a setting spells out.
fn written_databases(setting: &BlueprintSetting) -> BTreeSet<&str> {
    let variable = setting.name.variable().unwrap_or_default();
    let is_other_engine = |text: &str| !EngineHint::from_name(text).may_match(EngineHint::Postgres);
    let scheme = setting.text.split_once("://").map_or("", |(scheme, _)| scheme);
    if is_other_engine(variable) || is_other_engine(scheme) || has_word(variable, "bucket") {
        return BTreeSet::new();
    }
    database_names(variable, &setting.text)
}

/// The words that tie `REPORTS_DB_NAME` to `REPORTS_DB_HOST`.
fn variable_group(setting: &BlueprintSetting) -> BTreeSet<String> {
    let mut words = qualifying_words(setting.name.variable().unwrap_or_default());
    words.retain(|word| !lists_word(DATABASE_WORDS, word));
    words
}

/// The databases that a service opens at the host in a setting: those in its text, or else in a variable beside it.
fn databases_at<'s>(settings: &'s BlueprintSettings, address: &'s BlueprintSetting) -> BTreeSet<&'s str> {
    let own = written_databases(address);
    if !own.is_empty() {
        return own;
    }
    let group = variable_group(address);
    let others = settings.written.iter();
    others
        .filter(|other| other.container == address.container && variable_group(other) == group)
        .flat_map(written_databases)
        .collect()
}

impl<'a, 'o> MigrationWiring<'a, 'o> {
    pub(super) fn list(blueprint: &'a Blueprint, owners: &'o HostOwners<'a>) -> Vec<Self> {
        let mut all = Vec::new();
        for (cluster, source) in blueprint.migrations() {
            all.push(Self {
                blueprint,
                owners,
                cluster,
                source,
                reference: ItemRef::Postgres(&cluster.name).to_string(),
                source_owner: owners.owner_of_source(source),
            });
        }
        all
    }

    /// Whether a workload runs the source, or one of its replicas or helpers.
    pub(super) fn is_part_of_source(&self, service: &Service) -> bool {
        let store = self.blueprint.locate_source(self.source).store;
        self.source_owner == Some(self.owners.item_of_service(&service.name))
            || store.is_some_and(|(name, store)| store.service_stems(name).any(|stem| stem == service.name))
    }

    /// Whether a word is the source's host, or that of another of its Services.
    pub(super) fn is_source_host(&self, setting: &BlueprintSetting, mention: &HostMention) -> bool {
        let is_address = match mention.engine {
            Some(engine) => engine.may_match(EngineHint::Postgres),
            // A plain word, such as the `db` in `flask db upgrade`, is too often something else.
            None => mention.is_certain || mention.host.contains(['.', '-']) || setting.text == mention.host,
        };
        let has_same_owner =
            self.source_owner.is_some() && self.owners.owner_of(mention) == self.source_owner.as_deref();
        is_address && (has_same_owner || self.source.has_host(&mention.host, &self.blueprint.namespace))
    }

    /// Whether the migration may concern a client of these databases. The others on the server stay writable.
    fn may_migrate(&self, databases: &BTreeSet<&str>) -> bool {
        let is_migrated =
            |name: &str| name == self.source.database(self.cluster) || self.source.also.iter().any(|also| also == name);
        databases.is_empty() || databases.iter().any(|name| name.contains('$') || is_migrated(name))
    }

    pub(super) fn may_migrate_address(&self, settings: &BlueprintSettings, address: &BlueprintSetting) -> bool {
        self.may_migrate(&databases_at(settings, address))
    }

    fn gap(&self, service: &'a Service, at: Path, cause: CutoverCause) -> CutoverGap<'a> {
        CutoverGap {
            service,
            cluster: self.reference.clone(),
            at,
            cause,
        }
    }

    pub(super) fn find_early_host(&self, service: &'a Service, settings: &BlueprintSettings) -> Option<CutoverGap<'a>> {
        // An init container may wait for the new cluster, which already answers.
        let mut hosts = settings.hosts().filter(|(setting, _)| !setting.is_init);
        let (setting, _) = hosts.find(|(_, host)| self.owners.owner_of(host) == Some(self.reference.as_str()))?;
        Some(self.gap(
            service,
            setting.at.clone(),
            CutoverCause::EarlyHost(setting.name.clone()),
        ))
    }

    /// Operators put the host and a whole URL into the Secret that has the password. An application's own Secret may
    /// have that password beside `REDIS_URL` or `REPORTS_DB_HOST`.
    pub(super) fn find_source_secret(
        &self,
        service: &'a Service,
        settings: &BlueprintSettings,
    ) -> Option<CutoverGap<'a>> {
        let variable = settings.references.iter().find(|variable| {
            variable.object == self.source.password.secret.as_str()
                && names_store_address(&variable.name)
                && is_main_setting(&variable.name, "")
        })?;
        Some(self.gap(
            service,
            variable.at.clone(),
            CutoverCause::SourceSecret(variable.name.clone()),
        ))
    }

    /// For a service that does not need the new cluster, and whose settings do not show the source's host.
    pub(super) fn find_source_need(
        &self,
        service: &'a Service,
        settings: &BlueprintSettings,
    ) -> Option<CutoverGap<'a>> {
        let owner = self.source_owner.as_ref()?;
        let mut needs = service.needs.iter();
        let need = needs.find(|need| self.owners.item_of_need(need) == *owner)?;

        let mut databases = BTreeSet::from_iter(settings.written.iter().flat_map(written_databases));
        if need.target == NeedTarget::Postgres && databases.is_empty() {
            databases.insert(self.blueprint.postgres(&need.name)?.database.as_str());
        }
        let at = path!["services", &service.name, "needs", &need.reference];
        self.may_migrate(&databases)
            .then(|| self.gap(service, at, CutoverCause::NeedsSource(need.reference.clone())))
    }

    /// The clients get `migrateFrom.host` with the first apply, before any step of the migration has inspected it.
    pub(super) fn find_shared_host(&self) -> Option<SharedHost> {
        let service = self.source.local_service(&self.blueprint.namespace)?;
        if is_reader_host(self.source.host.as_str()) {
            return Some(SharedHost {
                cluster: self.cluster.name.clone(),
                service,
                pods: None,
            });
        }

        let workload = self.blueprint.locate_source(self.source).service?;
        let adopted = workload.spec.adopted.as_ref()?;
        // `POD.SERVICE` leads to one pod.
        let is_whole = self
            .source
            .host
            .as_str()
            .split('.')
            .next()?
            .eq_ignore_ascii_case(&service);

        // A selector of its own may have a label that only the primary gets.
        let pod_labels = adopted.pod_metadata.field("labels");
        let is_common = |(key, value): (&str, &Value)| {
            let mut selector = workload.spec.selector.iter();
            pod_labels[key] == *value || selector.any(|(name, own)| name.as_str() == key && value == own.as_str())
        };
        let own = adopted
            .service
            .as_ref()
            .filter(|_| workload.service_address().0 == service);
        let selects_all = own.is_some_and(|own| own.field("selector").entries().all(is_common));
        let is_headless = *adopted.spec.field("serviceName") == service && own.is_none();

        let pods = workload.spec.replicas.min;
        (is_whole && pods > 1 && (selects_all || is_headless)).then(|| SharedHost {
            cluster: self.cluster.name.clone(),
            service,
            pods: Some(pods),
        })
    }

    /// For a service that gets its host from `need`, in these variables. A file usually wins over a variable.
    pub(super) fn find_stale_file(
        &self,
        service: &'a Service,
        settings: &BlueprintSettings,
        need: &Need,
        variables: &BTreeSet<String>,
    ) -> Option<CutoverGap<'a>> {
        let region = self.blueprint.primary();
        let changing = self.changing_parts(settings, need);
        let own_files = find_mounts(service, region, &self.cluster.credentials.application);
        let gap = |at: &Path, part, reader: Option<&BlueprintSetting>| {
            let reader = reader.map(|setting| setting.name.clone());
            Some(self.gap(service, at.clone(), CutoverCause::File { part, reader }))
        };

        // The containers that have replaced their password file with a variable.
        let mut switched = BTreeSet::new();
        for setting in &settings.written {
            let Some(part) = setting.name.variable().and_then(|name| part_in_file(name, variables)) else {
                continue;
            };
            if setting.text.is_empty() {
                switched.extend((part == "password").then_some(&setting.container));
            } else if (part == ADDRESS || changing.contains(&part))
                && own_files.iter().all(|it| it.file != setting.text)
            {
                return gap(&setting.at, part, Some(setting));
            }
        }

        if !changing.contains(&"password") || self.keeps_source_login(settings) {
            return None;
        }
        for mount in find_mounts(service, region, &self.source.password) {
            if let Some(reader) = mount.find_reader(settings) {
                return gap(&reader.at, "password", Some(reader));
            }
            if !switched.contains(&mount.container) && !mount.has_named_neighbour(settings) {
                return gap(&mount.at, "password", None);
            }
        }
        None
    }

    /// Whether the service needs the source's login for a database that is not migrated.
    fn keeps_source_login(&self, settings: &BlueprintSettings) -> bool {
        let mut hosts = settings.hosts();
        hosts.any(|(setting, host)| self.is_source_host(setting, host))
    }

    /// For a service that gets its host from `need`.
    pub(super) fn find_unmapped_login(
        &self,
        service: &'a Service,
        settings: &BlueprintSettings,
        need: &Need,
    ) -> Option<CutoverGap<'a>> {
        // A job that only waits for the port has no password anywhere.
        if service.spec.is_job() && !takes_part(service, settings, need, "password") && !settings.reads_objects() {
            return None;
        }

        let own_password = &self.cluster.credentials.application;
        let mounts_own_password = !find_mounts(service, self.blueprint.primary(), own_password).is_empty();
        let mut parts = Vec::new();
        let mut first_field = None;
        for part in self.changing_parts(settings, need) {
            let field = self.find_source_value(settings, part);
            let is_taken = takes_part(service, settings, need, part) || part == "password" && mounts_own_password;
            if field.is_some() || !is_taken {
                parts.push(part);
                first_field = first_field.or(field);
            }
        }
        let at = first_field.unwrap_or_else(|| path!["services", &service.name, "needs", &need.reference]);
        (!parts.is_empty()).then(|| self.gap(service, at, CutoverCause::Login(parts)))
    }

    /// The field of a variable that has the source's value for a part of the login. An init container may keep such a
    /// variable although the main container takes that part from the dependency.
    fn find_source_value(&self, settings: &BlueprintSettings, part: &str) -> Option<Path> {
        if self.keeps_source_login(settings) {
            return None;
        }

        let (words, value) = match part {
            "password" => {
                let password = &self.source.password;
                // No program reads a variable such as `IMPORTED_1` once the text that referred to it is replaced.
                let variables = settings.references.iter();
                let mut variables =
                    variables.filter(|it| mentions_credential(&it.name) || settings.refers_to(&it.name));
                let variable = variables.find(|it| it.object == password.secret.as_str() && it.key == password.key)?;
                return Some(variable.at.clone());
            }
            "user" => ("user username pguser", self.source.user(self.cluster)),
            "database" => (DATABASE_WORDS, self.source.database(self.cluster)),
            _ => return None,
        };
        // The user and the database often have the same name, and `POSTGRES_DB` has no word that rules out a user.
        let is_database = part == "database";
        let equal = settings.written.iter().filter(|setting| setting.text == value);
        let mut equal = equal.filter(|setting| written_databases(setting).contains(value) == is_database);
        let setting = equal.find(|it| it.name.variable().is_some_and(|name| is_main_setting(name, words)))?;
        Some(setting.at.clone())
    }

    /// The placeholders, other than the host, that the cutover gives another value for this client.
    fn changing_parts(&self, settings: &BlueprintSettings, need: &Need) -> Vec<&'static str> {
        let Self { cluster, source, .. } = *self;
        let after = connect_after_cutover(self.blueprint, self.blueprint.primary(), need);
        let databases = BTreeSet::from_iter(settings.written.iter().flat_map(written_databases));
        // The databases in `also` keep their names.
        let uses_only_further = !databases.contains(source.database(cluster))
            && source.also.iter().any(|name| databases.contains(name.as_str()));

        let parts = [
            ("password", source.password != cluster.credentials.application),
            ("user", source.user(cluster) != cluster.user),
            (
                "database",
                source.database(cluster) != cluster.database && !uses_only_further,
            ),
            ("port", after.settings.get("PORT") != Some(&source.port.to_string())),
        ];
        let changing = parts.into_iter().filter(|(_, changes)| *changes);
        changing.map(|(part, _)| part).collect()
    }
}

/// Whether a variable is for a program's main PostgreSQL, and has no qualifying word other than these. `DB_USER` is
/// such a variable for `user`, but `REDIS_USER`, `SMTP_USER` and `REPORTS_DB_USER` are not.
fn is_main_setting(variable: &str, words: &str) -> bool {
    let engine = EngineHint::from_name(variable);
    let is_for_postgres = engine == EngineHint::Postgres || engine == EngineHint::Database && mentions_store(variable);
    is_for_postgres && qualifying_words(variable).iter().all(|word| lists_word(words, word))
}

/// Whether a part of the connection, such as `password`, reaches the program from the dependency.
fn takes_part(service: &Service, settings: &BlueprintSettings, need: &Need, part: &str) -> bool {
    // A whole URL has every part.
    if need.spec.env.is_some() {
        return true;
    }

    let placeholder = format!("{{{part}}}");
    let prefix = names::env_prefix(&need.name);
    let own_host = format!("{prefix}_HOST");
    let own_variable = format!("{prefix}_{}", part.to_ascii_uppercase());

    let mut reads_own_names = qualifying_words(&own_host).is_empty();
    for (name, composed) in service.spec.composed_variables() {
        if composed.from.as_str() != need.reference || service.sets_variable(name.as_str()) {
            continue;
        }
        if composed.text.contains(&placeholder) {
            return true;
        }
        // A program that reads hagen's variable for the host can be expected to read the others too.
        if composed.text.contains("{host}") {
            reads_own_names = name.as_str() == own_host;
        }
    }
    (reads_own_names || settings.refers_to(&own_variable)) && !service.sets_variable(&own_variable)
}
