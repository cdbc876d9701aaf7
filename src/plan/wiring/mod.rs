//! Finds the services whose own settings do not lead to the datastores in their `needs`.
//!
//! Every verdict follows `needs`, but a program follows its variables. The two part when a team adds a datastore to
//! the blueprint of a running application.

pub(crate) mod blocked;
mod cutover;
mod files;
mod owners;
mod written;

use std::collections::BTreeSet;

use super::calls::{has_foreign_image, needs_with_fallbacks};
use super::connections::{Connection, connect, connect_after_cutover};
use crate::blueprint::migration::migrate_command;
use crate::blueprint::{Blueprint, Need, NeedTarget, Service, names};
use crate::document::Path;
use crate::knowledge::hosts::HostMention;
use crate::knowledge::keys::{EngineHint, qualifying_words};
use crate::knowledge::setting::SettingName;
use crate::path;
use cutover::MigrationWiring;
pub(crate) use cutover::{CutoverCause, CutoverGap, SharedHost};
pub(crate) use owners::source_item;
use owners::{AddressedStore, HostOwners, plain_need};
use written::{BlueprintSetting, BlueprintSettings};

/// The settings of a connection that hold its address, each with its placeholder.
const ADDRESS_SETTINGS: [(&str, &str); 5] = [
    ("HOST", "{host}"),
    ("SENTINELS", "{sentinels}"),
    ("NODES", "{nodes}"),
    ("READER_HOST", "{readerHost}"),
    ("URL", "{url}"),
];

/// A setting that names a Service whose place a datastore of the blueprint has taken.
pub(crate) struct StaleAddress<'a> {
    pub service: &'a Service,
    pub setting: SettingName,
    /// `None` for the main container.
    pub container: Option<String>,
    pub at: Path,
    pub host: String,
    /// Whether the variable holds more than the host.
    pub is_url: bool,
    /// The datastore at that host, if the blueprint still has it.
    pub former: Option<String>,
    pub successor: String,
    /// Whether `needs` of the service has the successor.
    pub is_needed: bool,
    /// Whether the successor has that host as the source of its migration.
    pub is_source: bool,
}

/// A dependency on a datastore that no setting of the service leads to.
pub(crate) struct UnwiredNeed<'a> {
    pub service: &'a Service,
    pub need: &'a Need,
    pub cause: UnwiredCause,
    /// The field of a setting that names another datastore of this kind.
    pub rival: Option<Path>,
    /// The ConfigMaps and Secrets that may hold the address.
    pub unread: BTreeSet<String>,
}

pub(crate) enum UnwiredCause {
    /// hagen sets no variables in this workload unless the blueprint asks for them.
    NoVariables,
    /// hagen sets this variable, but the program has names of its own.
    OwnNames(String),
    /// The service gives this variable of hagen another value.
    Overridden(String),
    /// The blueprint has no address for the datastore, for this reason.
    NoAddress(String),
}

#[derive(Default)]
pub(crate) struct WiringGaps<'a> {
    pub stale: Vec<StaleAddress<'a>>,
    /// Without the dependencies for which `stale` already names the setting to change.
    pub unwired: Vec<UnwiredNeed<'a>>,
    pub cutover: Vec<CutoverGap<'a>>,
    pub shared_hosts: Vec<SharedHost>,
}

impl WiringGaps<'_> {
    /// Whether a gap points at the setting in this field.
    pub(crate) fn names_setting(&self, at: &Path) -> bool {
        self.stale.iter().any(|gap| gap.at == *at)
            || self.cutover.iter().any(|gap| gap.at == *at)
            || self.unwired.iter().any(|gap| gap.rival.as_ref() == Some(at))
    }
}

impl StaleAddress<'_> {
    /// Such as "`DB_HOST` of `web` names `db` instead of `postgres.main`".
    pub(crate) fn describe(&self) -> String {
        let setting = &self.setting;
        let holder = match &self.container {
            Some(container) => format!("the container `{container}` in `{}`", self.service.name),
            None => format!("`{}`", self.service.name),
        };
        format!(
            "{setting} of {holder} names `{}` instead of `{}`",
            self.host, self.successor
        )
    }

    /// The host at which the service reaches the successor in the primary region.
    pub(crate) fn successor_host(&self, blueprint: &Blueprint) -> Option<String> {
        let (section, name) = self.successor.split_once('.')?;
        let written = self.service.needs.iter().find(|need| need.reference == self.successor);
        let need = written.cloned().unwrap_or_else(|| plain_need(section, name));
        connect_after_cutover(blueprint, blueprint.primary(), &need)
            .settings
            .remove("HOST")
    }
}

impl UnwiredNeed<'_> {
    pub(crate) fn field(&self) -> Path {
        path!["services", &self.service.name, "needs", &self.need.reference]
    }

    pub(crate) fn describe(&self) -> String {
        format!(
            "`{}` needs `{}`, but none of its own variables in the blueprint leads there",
            self.service.name, self.need.reference
        )
    }
}

pub(crate) fn find_wiring_gaps(blueprint: &Blueprint) -> WiringGaps<'_> {
    let mut gaps = WiringGaps::default();
    let owners = HostOwners::new(blueprint);
    if !owners.stores.values().any(|store| store.has_variables) {
        return gaps;
    }

    let migrations = MigrationWiring::list(blueprint, &owners);
    for service in blueprint.services.iter().chain(&blueprint.jobs) {
        ServiceWiring::new(blueprint, &owners, &migrations, service).add_gaps(&mut gaps);
    }
    gaps.shared_hosts = migrations
        .iter()
        .filter_map(MigrationWiring::find_shared_host)
        .collect();
    gaps
}

/// The variables in which hagen passes a service the address of a PostgreSQL or a Redis, or a part of its connection.
pub(crate) fn connection_variables(blueprint: &Blueprint, service: &Service) -> BTreeSet<String> {
    let mut variables = BTreeSet::new();
    for need in needs_with_fallbacks(service) {
        if matches!(need.target, NeedTarget::Postgres | NeedTarget::Redis) && service.gets_variables(&need) {
            variables.extend(need_variables(blueprint, service, &need));
        }
    }
    variables
}

/// Those of one dependency.
fn need_variables(blueprint: &Blueprint, service: &Service, need: &Need) -> BTreeSet<String> {
    let prefix = names::env_prefix(&need.name);
    let connection = connect_after_cutover(blueprint, blueprint.primary(), need);
    let keys = ADDRESS_SETTINGS.iter().map(|(key, _)| *key).chain(["PORT"]);
    let keys = keys.filter(|key| connection.settings.contains_key(key));
    let mut variables = BTreeSet::from_iter(keys.map(|key| format!("{prefix}_{key}")));
    variables.extend(need.spec.env.iter().map(ToString::to_string));

    let composed = service.spec.composed_variables();
    let composed = composed.filter(|(_, composed)| composed.from.as_str() == need.reference);
    variables.extend(composed.map(|(name, _)| name.to_string()));
    variables
}

/// The placeholder that holds the address of a datastore, such as `{host}`.
pub(crate) fn address_placeholder(blueprint: &Blueprint, reference: &str) -> &'static str {
    let redis = reference.strip_prefix("redis.").and_then(|name| blueprint.redis(name));
    if redis.is_some_and(|redis| redis.spec.is_sentinel()) {
        "{sentinels}"
    } else {
        "{host}"
    }
}

/// How the existing data gets into a datastore, as the steps before and after the `edit` of a client.
pub(crate) fn describe_move(blueprint: &Blueprint, store: &str, edit: &str) -> String {
    let cluster = store
        .strip_prefix("postgres.")
        .and_then(|name| blueprint.postgres(name));
    let command = migrate_command(store);
    match cluster {
        Some(cluster) if blueprint.migration_source(&cluster.name).is_some() => {
            format!("{edit}; `migrateFrom` keeps the service on the source until you run the plan of `{command}`")
        }
        // A Cluster that was taken over has data already, so it cannot be the target of a migration.
        Some(cluster) if cluster.uses_cnpg() && cluster.spec.cluster_id().is_none() => format!(
            "{edit}; if the data is still in another PostgreSQL, set `{store}.migrateFrom` in the same change, and \
             then run `{command}`"
        ),
        Some(_) | None => format!("copy any existing data to `{store}`, and then {edit}"),
    }
}

struct ServiceWiring<'a, 'o> {
    blueprint: &'a Blueprint,
    owners: &'o HostOwners<'a>,
    migrations: &'o [MigrationWiring<'a, 'o>],
    service: &'a Service,
    settings: BlueprintSettings,
    /// The items that it needs, and the item that it is a part of.
    needed: BTreeSet<String>,
}

impl<'a, 'o> ServiceWiring<'a, 'o> {
    fn new(
        blueprint: &'a Blueprint,
        owners: &'o HostOwners<'a>,
        migrations: &'o [MigrationWiring<'a, 'o>],
        service: &'a Service,
    ) -> Self {
        let mut needed = BTreeSet::from([owners.item_of_service(&service.name)]);
        for need in needs_with_fallbacks(service) {
            needed.insert(owners.item_of_need(&need));
        }
        Self {
            blueprint,
            owners,
            migrations,
            service,
            settings: BlueprintSettings::read(service, blueprint.primary()),
            needed,
        }
    }

    /// Each kind of gap is reported only if no earlier one names the setting to change for the same datastore.
    fn add_gaps(&self, gaps: &mut WiringGaps<'a>) {
        let mut explained = BTreeSet::new();
        for setting in &self.settings.written {
            if let Some(stale) = setting.hosts.iter().find_map(|host| self.stale_address(setting, host)) {
                explained.insert(stale.successor.clone());
                gaps.stale.push(stale);
            }
        }
        for migration in self.migrations {
            if !explained.contains(&migration.reference)
                && let Some(gap) = self.cutover_gap(migration)
            {
                explained.insert(gap.cluster.clone());
                gaps.cutover.push(gap);
            }
        }
        for need in &self.service.needs {
            if self.runs_in_pods() && !explained.contains(&need.reference) {
                gaps.unwired.extend(self.unwired_need(need));
            }
        }
    }

    fn runs_in_pods(&self) -> bool {
        self.service.on_kubernetes() || self.service.spec.is_job()
    }

    fn cutover_gap(&self, migration: &MigrationWiring<'a, 'o>) -> Option<CutoverGap<'a>> {
        let service = self.service;
        let settings = &self.settings;
        if migration.is_part_of_source(service) {
            return None;
        }
        let early = migration.find_early_host(service, settings);
        if let Some(gap) = early.or_else(|| migration.find_source_secret(service, settings)) {
            return Some(gap);
        }

        let Some(need) = service.needs.iter().find(|need| need.reference == migration.reference) else {
            return migration.find_source_need(service, settings);
        };
        if self.unwired_need(need).is_some() || !self.runs_in_pods() {
            return None;
        }
        // The advice for a login is a variable, which would not help a program that reads a file.
        let variables = need_variables(self.blueprint, service, need);
        migration
            .find_stale_file(service, settings, need, &variables)
            .or_else(|| migration.find_unmapped_login(service, settings, need))
    }

    fn is_migrating(&self, need: &Need) -> bool {
        let mut migrations = self.migrations.iter();
        migrations.any(|migration| migration.reference == need.reference)
    }

    fn needed_stores(&self, engine: EngineHint) -> impl Iterator<Item = (&'o String, &'o AddressedStore)> {
        let stores = self
            .needed
            .iter()
            .filter_map(|item| self.owners.stores.get_key_value(item));
        stores.filter(move |(_, store)| store.engine.may_match(engine))
    }

    /// The engine at a host, if the host is the address of a datastore.
    fn engine_at(&self, mention: &HostMention) -> Option<EngineHint> {
        let Some(owner) = self.owners.owner_of(mention) else {
            return mention.engine;
        };
        let store = self.owners.stores.get(owner)?;
        (mention.is_certain || mention.engine.is_some()).then_some(store.engine)
    }

    /// Whether `needs` accounts for the address of a datastore.
    fn is_declared(&self, mention: &HostMention, engine: EngineHint) -> bool {
        match self.owners.owner_of(mention) {
            Some(owner) => self.needed.contains(owner),
            None => self.needed_stores(engine).any(|(_, store)| !store.has_variables),
        }
    }

    fn stale_address(&self, setting: &BlueprintSetting, mention: &HostMention) -> Option<StaleAddress<'a>> {
        // Several clusters may each take some databases of one source.
        let migrations = self.migrations.iter();
        let migrations = Vec::from_iter(migrations.filter(|migration| migration.is_source_host(setting, mention)));
        let is_source = !migrations.is_empty();
        let successor = if is_source {
            let mut others = migrations.into_iter().filter(|it| !it.is_part_of_source(self.service));
            &others
                .find(|it| it.may_migrate_address(&self.settings, setting))?
                .reference
        } else {
            self.find_successor(mention).filter(|_| self.runs_in_pods())?
        };
        Some(StaleAddress {
            service: self.service,
            setting: setting.name.clone(),
            container: setting.container.clone(),
            at: setting.at.clone(),
            host: mention.host.clone(),
            is_url: !setting.text.eq_ignore_ascii_case(&mention.host),
            former: self.owners.owner_of(mention).map(str::to_owned),
            successor: successor.clone(),
            is_needed: self.needed.contains(successor),
            is_source,
        })
    }

    /// The datastore that has taken the place of the one at a host.
    fn find_successor(&self, mention: &HostMention) -> Option<&'o String> {
        let engine = self.engine_at(mention)?;
        let former = self.owners.owner_of(mention);
        let is_removed = former.is_none() && mention.local_service(&self.blueprint.namespace).is_some();
        if self.is_declared(mention, engine) || former.is_none() && !is_removed {
            return None;
        }

        // A takeover removes no Service, so an unknown Service is not a former address of that Cluster.
        let may_replace = |store: &AddressedStore| store.has_variables && !(is_removed && store.is_taken_over);
        let needed = self.needed_stores(engine).find(|(_, store)| may_replace(store));
        // A client that was forgotten in the move needs no datastore at all.
        let mut stores = self.owners.stores.iter().filter(|_| is_removed);
        let is_successor = |store: &AddressedStore| store.object.is_some() && store.engine.may_match(engine);
        let (successor, _) = needed.or_else(|| stores.find(|(_, store)| may_replace(store) && is_successor(store)))?;
        Some(successor)
    }

    fn unwired_need(&self, need: &'a Need) -> Option<UnwiredNeed<'a>> {
        let store = self
            .owners
            .stores
            .get(&need.reference)
            .filter(|store| store.has_variables)?;
        if self.names_store(need, store) {
            return None;
        }

        let rival = self.find_rival(store.engine);
        if store.is_taken_over && !rival.is_some_and(names_main_datastore) && self.may_know_cluster(need) {
            return None;
        }
        let connection = connect(self.blueprint, self.blueprint.primary(), need);
        let cause = match address_variable(&connection) {
            Some(variable) => self.find_cause(need, variable, rival)?,
            // Without an address in the blueprint, any host may be the right one.
            None if rival.is_some() => return None,
            None => self.find_missing_address(&connection)?,
        };
        // A datastore that hagen does not run may be older than the blueprint, so its clients may know its address.
        let has_proxy = self
            .settings
            .hosts()
            .any(|(_, host)| host.is_loopback() && host.engine.is_some());
        if store.object.is_none() && rival.is_none() && (has_proxy || !self.settings.unread.is_empty()) {
            return None;
        }
        Some(UnwiredNeed {
            service: self.service,
            need,
            cause,
            rival: rival.map(|setting| setting.at.clone()),
            unread: self.settings.unread.clone(),
        })
    }

    /// Whether the service may have been a client of a Cluster before hagen took the Cluster over.
    fn may_know_cluster(&self, need: &Need) -> bool {
        let settings = &self.settings;
        let names_it = settings.hosts().any(|(_, mention)| self.leads_to(mention, need));
        names_it || settings.reads_objects()
    }

    /// Returns `None` if the program can be expected to read an address that hagen sets.
    fn find_cause(&self, need: &Need, variable: String, rival: Option<&BlueprintSetting>) -> Option<UnwiredCause> {
        if self.asks_for_address(need) {
            return None;
        }
        if !self.service.gets_variables(need) {
            return Some(UnwiredCause::NoVariables);
        }
        if self.service.sets_variable(&variable) {
            return Some(UnwiredCause::Overridden(variable));
        }
        if self.settings.refers_to(&variable) {
            return None;
        }

        // A client of a migration is older than the new cluster, and so than the name of this variable.
        let has_own_names = if has_foreign_image(self.service) || self.is_migrating(need) {
            !is_general(&variable) || rival.is_some() || !self.settings.unread.is_empty()
        } else {
            rival.is_some_and(names_main_datastore)
        };
        has_own_names.then_some(UnwiredCause::OwnNames(variable))
    }

    /// Returns `None` if the address comes from elsewhere: from a Secret, from the service, or later from Terraform.
    fn find_missing_address(&self, connection: &Connection) -> Option<UnwiredCause> {
        let need = &connection.need;
        let prefix = format!("{}_", names::env_prefix(&need.name));
        let mut variables = self.settings.hosts().filter_map(|(setting, _)| setting.name.variable());
        let is_given = need.spec.env.is_some() || variables.any(|name| name.starts_with(&prefix));
        if is_given || connection.awaits_address() {
            return None;
        }
        connection.unknown.get("HOST").cloned().map(UnwiredCause::NoAddress)
    }

    /// Whether the service has hagen put the address into a variable of its choice.
    fn asks_for_address(&self, need: &Need) -> bool {
        let mut variables = Vec::from_iter(&need.spec.env);
        for (name, composed) in self.service.spec.composed_variables() {
            let has_address = ADDRESS_SETTINGS
                .iter()
                .any(|(_, placeholder)| composed.text.contains(placeholder));
            if has_address && composed.from.as_str() == need.reference {
                variables.push(name);
            }
        }
        variables.iter().any(|name| !self.service.sets_variable(name.as_str()))
    }

    /// Whether a setting spells out an address of the datastore or of a proxy for it, or reads one from its Secret.
    fn names_store(&self, need: &Need, store: &AddressedStore) -> bool {
        !self.is_migrating(need) && self.settings.unread.iter().any(|name| store.has_secret(name))
            || self
                .settings
                .hosts()
                .any(|(setting, mention)| !setting.is_init && self.leads_to(mention, need))
    }

    fn leads_to(&self, mention: &HostMention, need: &Need) -> bool {
        let Some(owner) = self.owners.owner_of(mention) else {
            return false;
        };
        let proxy = owner.strip_prefix("services.").filter(|_| mention.engine.is_some());
        match proxy.and_then(|name| self.blueprint.service(name)) {
            Some(proxy) => proxy.needs.iter().any(|other| other.reference == need.reference),
            None => owner == need.reference,
        }
    }

    /// A setting with the address of a datastore of this kind, other than one that hagen runs for this service.
    fn find_rival(&self, engine: EngineHint) -> Option<&BlueprintSetting> {
        for (setting, mention) in self.settings.hosts() {
            let owner = self
                .owners
                .owner_of(mention)
                .and_then(|item| self.owners.stores.get(item));
            let is_alike = self.engine_at(mention).is_some_and(|other| other.may_match(engine));
            if is_alike && !mention.is_loopback() && owner.is_none_or(|store| store.object.is_none()) {
                return Some(setting);
            }
        }
        None
    }
}

/// `DB_HOST` is the main database of a program, and `LEGACY_DB_HOST` is another one.
fn is_general(variable: &str) -> bool {
    qualifying_words(variable).is_empty()
}

fn names_main_datastore(setting: &BlueprintSetting) -> bool {
    setting.name.variable().is_none_or(is_general)
}

/// The variable in which hagen passes the address of a dependency, such as `MAIN_HOST`.
fn address_variable(connection: &Connection) -> Option<String> {
    let (key, _) = ADDRESS_SETTINGS
        .iter()
        .find(|(key, _)| connection.settings.contains_key(key))?;
    Some(format!("{}_{key}", names::env_prefix(&connection.need.name)))
}
