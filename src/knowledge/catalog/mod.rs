//! The table of operators, backup tools, storage drivers and engines. Users can add and replace rows.

pub(super) mod engines;
pub(crate) mod paths;
pub(crate) mod rows;

use std::collections::BTreeMap;
use std::sync::{LazyLock, PoisonError, RwLock};

use serde::Deserialize;

use engines::KnownEngine;
use paths::GroupKind;
use rows::{BackupRow, DriverRow, OperatorRow};

#[derive(Default, Deserialize)]
#[serde(
    default,
    deny_unknown_fields,
    expecting = "a map with `operators`, `backups`, `drivers` or `engines`"
)]
pub(crate) struct Catalog {
    pub operators: BTreeMap<GroupKind, OperatorRow>,
    pub backups: BTreeMap<GroupKind, BackupRow>,
    /// By the name of the CSI driver, or by its end.
    pub drivers: BTreeMap<String, DriverRow>,
    /// The first one that fits a container counts.
    pub engines: Vec<KnownEngine>,
    /// The names of the rows that the user gave.
    #[serde(skip)]
    pub added: Vec<String>,
}

static BUILT_IN: LazyLock<Catalog> = LazyLock::new(Catalog::built_in);
/// Engines are looked up deep inside the readers, so the catalog is not passed down as an argument.
static EXTENDED: RwLock<Option<&'static Catalog>> = RwLock::new(None);

/// The catalog of this run.
pub(crate) fn catalog() -> &'static Catalog {
    EXTENDED
        .read()
        .unwrap_or_else(PoisonError::into_inner)
        .unwrap_or_else(|| &BUILT_IN)
}

/// Lays the user's catalogs over the built-in one, until the next call. A later row wins.
pub(crate) fn extend_catalog(additions: Vec<Catalog>) {
    let extended = (!additions.is_empty()).then(|| additions.into_iter().fold(Catalog::built_in(), Catalog::with_rows));
    *EXTENDED.write().unwrap_or_else(PoisonError::into_inner) = extended.map(|all| &*Box::leak(Box::new(all)));
}

impl Catalog {
    /// The tests of the rows fail if the file cannot be read.
    fn built_in() -> Self {
        serde_yaml::from_str(include_str!("catalog.yaml")).unwrap_or_default()
    }

    pub(crate) fn parse(text: &str) -> Result<Self, serde_yaml::Error> {
        // Only this form refuses a repeated key.
        serde_yaml::from_str::<serde_yaml::Value>(text)?;
        serde_yaml::from_str(text)
    }

    fn with_rows(mut self, more: Self) -> Self {
        self.added.extend(
            more.operators
                .keys()
                .chain(more.backups.keys())
                .map(ToString::to_string),
        );
        self.added.extend(
            more.drivers
                .keys()
                .chain(more.engines.iter().map(|engine| &engine.name))
                .cloned(),
        );
        self.operators.extend(more.operators);
        self.backups.extend(more.backups);
        self.drivers.extend(more.drivers);
        self.engines
            .retain(|known| more.engines.iter().all(|engine| engine.name != known.name));
        self.engines.splice(0..0, more.engines);
        self
    }

    pub(crate) fn driver(&self, name: &str) -> Option<&DriverRow> {
        self.drivers
            .get(name)
            .or_else(|| self.drivers.get(name.split_once('.')?.1))
    }

    /// The kinds that describe the members of a store.
    pub(crate) fn store_kinds(&self) -> impl Iterator<Item = (&str, &str)> {
        let pools = self
            .operators
            .values()
            .filter_map(|row| Some(&row.pools.as_ref()?.kind));
        self.operators.keys().chain(pools).map(GroupKind::parts)
    }

    pub(crate) fn backup_kinds(&self) -> impl Iterator<Item = (&str, &str)> {
        let runs = self.backups.values().filter_map(|row| Some(&row.runs.as_ref()?.kind));
        self.backups
            .keys()
            .filter(|kind| !self.operators.contains_key(kind))
            .chain(runs.filter(|kind| !self.backups.contains_key(kind)))
            .map(GroupKind::parts)
    }

    /// The kinds that lie in the namespace of a driver.
    pub(crate) fn driver_kinds(&self) -> impl Iterator<Item = (&str, &str)> {
        self.drivers.values().flat_map(DriverRow::kinds).map(GroupKind::parts)
    }

    pub(crate) fn kinds(&self) -> impl Iterator<Item = (&str, &str)> {
        let topics = self
            .operators
            .values()
            .filter_map(|row| Some(row.topics.as_ref()?.kind.parts()));
        self.store_kinds()
            .chain(topics)
            .chain(self.backup_kinds())
            .chain(self.driver_kinds())
    }
}
