//! Tells which datastore a Service or a Secret belongs to, so that two addresses of one datastore compare as equal.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use crate::blueprint::names::{INSTANCE, MIGRATE_FROM, env_prefix};
use crate::blueprint::{Blueprint, ItemRef, Need, NeedTarget, Postgres, Redis, Service, raw};
use crate::diff::kubernetes::cloudnative::service_names;
use crate::diff::kubernetes::subject::{RiskSubject, StorePart, is_from_hagen};
use crate::knowledge::engines::KnownEngine;
use crate::knowledge::keys::{EngineHint, mentions_store, qualifying_words};
use crate::kubernetes::tree::{ObjectTree, str_or_empty};

/// The endings of the variables in which hagen passes the address of a dependency.
const ADDRESS_ENDINGS: [&str; 5] = ["_READER_HOST", "_HOST", "_NODES", "_SENTINELS", "_URL"];

/// A datastore that services of the blueprint need.
pub(super) struct NeededStore {
    /// The name of its objects, if hagen runs it.
    pub object: Option<String>,
    /// Whether `instance.id` chose that name, so that unrelated Services may start with it.
    pub has_chosen_name: bool,
    pub engine: EngineHint,
    pub is_cache: bool,
}

/// The datastores of the blueprint's namespace on both sides, each under the name of its objects.
#[derive(Default)]
pub(super) struct StoreDirectory {
    by_service: BTreeMap<String, String>,
    by_secret: BTreeMap<String, String>,
    engines: BTreeMap<String, EngineHint>,
    /// The datastores that the apply creates without data, other than caches.
    empty: BTreeSet<String>,
    caches: BTreeSet<String>,
    /// The Clusters that have `migrateFrom` on the old side only.
    cut_over: BTreeSet<String>,
    /// The reference of each cluster that can be the target of a migration.
    migration_targets: BTreeMap<String, String>,
    /// By the prefix of the variables that hagen sets for the dependency.
    needed: BTreeMap<String, NeededStore>,
    /// Those prefixes that an image may use by itself, such as `DB`, or `GITEA` for the database of Gitea.
    common_prefixes: BTreeSet<String>,
    /// Whether a database runs that is older than the blueprint, so that an image may know its host.
    pub has_foreign_database: bool,
}

/// The name and the engine of the datastore whose instances an object runs.
pub(super) fn store_of_instances(object: &Value) -> Option<(&str, EngineHint)> {
    let subject = RiskSubject::of(object);
    match (subject.kind, subject.part) {
        ("Cluster", _) if subject.is_cnpg() => Some((subject.name, EngineHint::Postgres)),
        ("StatefulSet", Some(StorePart::Postgres)) => Some((instance_label(object), EngineHint::Postgres)),
        ("StatefulSet", Some(StorePart::Redis)) => Some((instance_label(object), EngineHint::Redis)),
        _ => None,
    }
}

fn instance_label(object: &Value) -> &str {
    str_or_empty(&object["metadata"]["labels"][INSTANCE])
}

fn is_foreign_database(object: &Value) -> bool {
    let subject = RiskSubject::of(object);
    if subject.part.is_some() && is_from_hagen(object) {
        return false;
    }
    let containers = object.at("spec.template.spec.containers").items().iter();
    let mut engines = containers.filter_map(|container| KnownEngine::from_image(container.text("image")));
    match subject.kind {
        "Cluster" => subject.is_cnpg(),
        "Deployment" | "StatefulSet" => engines.any(|engine| engine.is_database),
        _ => false,
    }
}

pub(super) fn starts_with_data(object: &Value) -> bool {
    let bootstrap = object.at("spec.bootstrap");
    ["recovery", "pg_basebackup", "initdb.import"]
        .iter()
        .any(|source| bootstrap.at(source).is_set())
}

impl StoreDirectory {
    pub(super) fn new(blueprint: &Blueprint, old: &[&Value], rendered: &[&Value]) -> Self {
        let mut directory = Self::default();
        // The old side comes first, so that a datastore that is still unknown afterwards is new.
        for object in old {
            directory.has_foreign_database |= is_foreign_database(object);
            directory.add_object(object);
            if object["kind"] == "Cluster" && object["metadata"]["annotations"][MIGRATE_FROM].is_set() {
                directory.cut_over.insert(object.text("metadata.name").to_owned());
            }
        }
        for object in rendered {
            if let Some((store, _)) = store_of_instances(object)
                && !directory.engines.contains_key(store)
                && !starts_with_data(object)
            {
                directory.empty.insert(store.to_owned());
            }
            directory.add_object(object);
        }
        directory.add_blueprint(blueprint);
        directory
    }

    fn add_object(&mut self, object: &Value) {
        if let Some((store, engine)) = store_of_instances(object) {
            self.engines.insert(store.to_owned(), engine);
        }

        let subject = RiskSubject::of(object);
        let name = subject.name;
        match subject.kind {
            "Cluster" if subject.is_cnpg() => {
                let entry = |ending: &str| (format!("{name}-{ending}"), name.to_owned());
                let services = service_names(object).into_iter();
                self.by_service
                    .extend(services.map(|service| (service, name.to_owned())));
                self.by_secret.extend(["app", "superuser"].map(entry));
            }
            "Pooler" if subject.is_cnpg() => {
                let cluster = object.text("spec.cluster.name");
                self.by_service.insert(name.to_owned(), cluster.to_owned());
            }
            // Charts use the same labels, with one instance for all datastores of a release.
            "Service" if subject.part.is_some() && is_from_hagen(object) => {
                self.by_service
                    .insert(name.to_owned(), instance_label(object).to_owned());
            }
            _ => {}
        }
    }

    fn add_blueprint(&mut self, blueprint: &Blueprint) {
        for store in blueprint.redis.iter().map(NeededStore::from_redis) {
            self.caches.extend(store.object.filter(|_| store.is_cache));
        }
        self.empty.retain(|store| !self.caches.contains(store));

        for cluster in blueprint.postgres.iter().filter(|cluster| cluster.uses_cnpg()) {
            let object = cluster.object();
            // With `migrateFrom` on both sides, it is as empty as on its first day.
            if blueprint.migration_source(&cluster.name).is_some() && self.cut_over.remove(&object) {
                self.empty.insert(object.clone());
            }
            self.migration_targets
                .insert(object, ItemRef::Postgres(&cluster.name).to_string());
        }

        for service in blueprint.services.iter().chain(&blueprint.jobs) {
            for need in &service.needs {
                self.add_need(blueprint, service, need);
            }
        }
    }

    fn add_need(&mut self, blueprint: &Blueprint, service: &Service, need: &Need) {
        let store = match need.target {
            NeedTarget::Postgres if blueprint.migration_source(&need.name).is_some() => Some(NeededStore::SOURCE),
            NeedTarget::Postgres => blueprint.postgres(&need.name).map(NeededStore::from_postgres),
            NeedTarget::Redis => blueprint.redis(&need.name).map(NeededStore::from_redis),
            NeedTarget::Service | NeedTarget::External | NeedTarget::Storage | NeedTarget::Broker => None,
        };
        let Some(store) = store else { return };

        let prefix = env_prefix(&need.name);
        let image = service.spec.image.as_ref().map(ToString::to_string);
        let image = image.or_else(|| service.spec.adopted.as_ref()?.image.clone());
        let application = format!("{} {} {}", blueprint.name, service.name, image.unwrap_or_default());
        if qualifying_words(&prefix).is_subset(&qualifying_words(&application)) {
            self.common_prefixes.insert(prefix.clone());
        }
        self.needed.insert(prefix, store);
    }

    pub(super) fn store_of_service(&self, service: &str) -> Option<&str> {
        self.by_service.get(service).map(String::as_str)
    }

    pub(super) fn store_of_secret(&self, secret: &str) -> Option<&str> {
        self.by_secret.get(secret).map(String::as_str)
    }

    pub(super) fn engine(&self, store: &str) -> Option<EngineHint> {
        self.engines.get(store).copied()
    }

    pub(super) fn is_empty(&self, store: &str) -> bool {
        self.empty.contains(store)
    }

    pub(super) fn is_cut_over(&self, store: &str) -> bool {
        self.cut_over.contains(store)
    }

    pub(super) fn migration_target(&self, store: &str) -> Option<&str> {
        self.migration_targets.get(store).map(String::as_str)
    }

    pub(super) fn has_empty_store(&self) -> bool {
        !self.empty.is_empty()
    }

    pub(super) fn is_cache(&self, store: &str) -> bool {
        self.caches.contains(store)
    }

    /// The prefix and the datastore of a variable such as `MAIN_HOST`.
    pub(super) fn need_of_variable<'n>(&self, name: &'n str) -> Option<(&'n str, &NeededStore)> {
        let mut prefixes = ADDRESS_ENDINGS.iter().filter_map(|ending| name.strip_suffix(ending));
        prefixes.find_map(|prefix| Some((prefix, self.needed.get(prefix)?)))
    }

    /// Whether a variable is named after its dependency, as `REPORTS_DATABASE_URL` is after `postgres.reports`.
    pub(super) fn names_further_store(&self, name: &str) -> bool {
        let mut prefixes = name.match_indices('_').map(|(end, _)| &name[..end]);
        prefixes.any(|prefix| self.needed.contains_key(prefix) && !self.common_prefixes.contains(prefix))
    }

    /// Whether only a program that was written for this blueprint reads a variable. `postgres.db` gives `DB_HOST`,
    /// which many images read.
    pub(super) fn is_private_name(&self, name: &str) -> bool {
        self.need_of_variable(name).is_some() && !mentions_store(name)
    }
}

impl NeededStore {
    /// Until the cutover, hagen's variables hold the address of the source, which is no address of the new cluster.
    const SOURCE: Self = Self {
        object: None,
        has_chosen_name: false,
        engine: EngineHint::Postgres,
        is_cache: false,
    };

    fn from_postgres(cluster: &Postgres) -> Self {
        Self {
            object: cluster.is_self_hosted().then(|| cluster.object()),
            has_chosen_name: cluster.spec.cluster_id().is_some(),
            engine: EngineHint::Postgres,
            is_cache: false,
        }
    }

    fn from_redis(redis: &Redis) -> Self {
        Self {
            object: redis.is_self_hosted().then(|| redis.object()),
            has_chosen_name: false,
            engine: EngineHint::Redis,
            is_cache: matches!(redis.spec.usage(), raw::Usage::Cache | raw::Usage::Pubsub),
        }
    }
}
