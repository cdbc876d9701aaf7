//! Reads the data stores that operators and providers run into one model.

pub(crate) mod cloudnative;
mod crunchy;
mod fields;
pub(crate) mod hosting;
pub(crate) mod listed;
pub(crate) mod model;
pub(crate) mod placement;
mod postgres;
pub(crate) mod providers;
mod redis;
pub(crate) mod references;
pub(crate) mod refusals;
mod resources;
pub(crate) mod servers;
pub(crate) mod shared_archives;
pub(crate) mod velero;
mod zalando;
pub(crate) mod zalando_operator;

use crate::scan::FileSet;
use model::DataStore;

/// The API groups and kinds that are read.
pub(crate) const KINDS: &[(&str, &str)] = &[
    cloudnative::CLUSTER,
    cloudnative::POOLER,
    cloudnative::SCHEDULE,
    cloudnative::OBJECT_STORE,
    zalando::CLUSTER,
    crunchy::CLUSTER,
    crunchy::PERCONA,
    redis::FAILOVER,
    redis::STANDALONE,
    redis::CLUSTER,
    redis::REPLICATION,
    redis::SENTINEL,
    velero::SCHEDULE,
    velero::LOCATION,
    velero::RUN,
];

/// All stores of a set of files.
pub(crate) fn read_stores(files: &FileSet) -> Vec<DataStore<'_>> {
    let readers: &[fn(&FileSet) -> Vec<DataStore<'_>>] = &[
        cloudnative::read_clusters,
        zalando::read_clusters,
        crunchy::read_clusters,
        redis::read_spotahome,
        redis::read_container_kit,
        providers::read_managed_stores,
    ];
    let mut stores: Vec<DataStore<'_>> = readers.iter().flat_map(|read| read(files)).collect();
    let patches = std::cell::LazyCell::new(|| resources::patch_files(files));
    for store in stores
        .iter_mut()
        .filter(|store| store.is_partial || patches.contains(&store.span.file))
    {
        forget_defaults(store);
    }
    stores
}

/// Keeps only what a patch writes. The defaults are those values that stand at the store's name.
fn forget_defaults(store: &mut DataStore<'_>) {
    let name = store.span;
    store.is_partial = true;
    store.members.take_if(|it| it.span == name);
    store.over_nodes.take_if(|it| it.span == name);
    store.over_zones.take_if(|it| it.span == name);
    store.replication.take_if(|it| it.span == name);
    store.volume.take_if(|it| it.span == name);
    store.switched_off.retain(|it| it.span != name);
    for site in &mut store.archives {
        site.retention.take_if(|it| it.span == name);
    }
    for pods in &mut store.pods {
        pods.count.take_if(|it| it.span == name || it.span.file != name.file);
    }
    store
        .backups
        .retain(|it| it.span.file == name.file && it.lacks.is_none());
    store.pools.clear();
}
