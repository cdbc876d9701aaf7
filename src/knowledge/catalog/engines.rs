//! The rows of the catalog that describe engines.

use serde::Deserialize;

use super::rows::RowReplication;

/// The engines of one family share their clients and their settings.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum EngineFamily {
    Postgres,
    Redis,
    Mysql,
    Mongo,
    #[default]
    Other,
}

/// A database, broker, index or object store.
#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct KnownEngine {
    /// The value of `stores.*.engine`, and the name of its usual image.
    pub name: String,
    pub title: String,
    pub family: EngineFamily,
    pub port: u16,
    /// The other images that run the plain server.
    pub images: Vec<String>,
    /// The images that bring their own configuration.
    pub variants: Vec<String>,
    /// The programs that start the server. Default: the name.
    pub programs: Vec<String>,
    /// The data directories of its images, or their parents.
    pub directories: Vec<String>,
    /// Parts of the settings, flags and variables that move the data.
    pub moved_by: Vec<String>,
    pub layouts: Vec<KnownLayout>,
    /// Whether it keeps data even without a volume. Other engines also run as caches or routers.
    pub is_database: bool,
    /// Whether it usually runs without saving anything.
    pub runs_in_memory: bool,
    /// Whether two servers on one volume destroy each other's files, or refuse to start.
    pub locks_data: bool,
    /// Whether its own failover needs the votes of more than half of the members.
    pub elects_by_majority: bool,
    /// The settings without one of which it keeps its data in another store. Empty if it always keeps it.
    pub stores_with: Vec<String>,
    pub quorum: Option<KnownQuorum>,
    /// The settings without one of which it starts sealed. Empty if it never does.
    pub unsealed_by: Vec<String>,
}

/// The settings that each prove that the pods of a StatefulSet replicate and elect a leader.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct KnownQuorum {
    pub settings: Vec<String>,
    pub replication: RowReplication,
}

/// The place at which some images keep their data.
#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct KnownLayout {
    /// Without a registry.
    pub images: Vec<String>,
    /// The first major version that has it.
    pub since: Option<u32>,
    pub mount_path: String,
    pub subdirectory: String,
    /// Whether the mount path is a `VOLUME`, which the runtime mounts over a claim further up.
    pub is_volume: bool,
    /// Whether the entry point only passes its arguments on to the server, and adds no configuration file.
    pub passes_arguments: bool,
}
