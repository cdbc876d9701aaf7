//! Links the files around PostgreSQL by their content: pool → router → members → etcd, and member → stanza → job.
//!
//! Addresses, ports, names and data directories make the links. The position of a file only chooses between several
//! candidates that match equally.

pub(crate) mod address;
pub(crate) mod etcd;
pub(crate) mod haproxy;
pub(crate) mod hba;
mod index;
pub(crate) mod jobs;
pub(crate) mod members;
pub(crate) mod pgbackrest;
pub(crate) mod pools;
pub(crate) mod routers;
pub(crate) mod settings;
mod stanza_links;

use self::etcd::EtcdEnsembles;
pub(crate) use self::index::ChainLink;
use self::jobs::BackupJobIndex;
use self::members::{DatabaseCluster, DatabaseMember};
use self::pgbackrest::BackrestStanza;
use self::pools::{BouncerConfig, BouncerDatabase, BouncerTarget};
use self::routers::{AdmittedMembers, RouterBackend};
use crate::scan::FileSet;

/// The parts refer to each other by their positions in these lists.
pub(crate) struct DatabaseChain<'a> {
    pub etcd: EtcdEnsembles<'a>,
    pub clusters: Vec<DatabaseCluster<'a>>,
    pub backends: Vec<RouterBackend<'a>>,
    pub pools: Vec<BouncerConfig<'a>>,
    pub stanzas: Vec<BackrestStanza<'a>>,
    pub jobs: BackupJobIndex<'a>,
}

impl<'a> DatabaseChain<'a> {
    pub(crate) fn read(files: &'a FileSet) -> Self {
        let etcd = EtcdEnsembles::read(files);
        let mut clusters = members::read_clusters(files, &etcd);
        let backends = routers::read_backends(files, &mut clusters);
        let pools = pools::read_pools(files, &clusters, &backends);
        let stanzas = pgbackrest::read_stanzas(files);
        stanza_links::link_stanzas(files, &mut clusters, &stanzas);
        let jobs = BackupJobIndex::read(files, &stanzas);
        Self {
            etcd,
            clusters,
            backends,
            pools,
            stanzas,
            jobs,
        }
    }

    pub(crate) fn members(&self) -> impl Iterator<Item = &DatabaseMember<'a>> {
        self.clusters.iter().flat_map(|cluster| &cluster.members)
    }

    pub(crate) fn patroni_clusters(&self) -> impl Iterator<Item = &DatabaseCluster<'a>> {
        self.clusters.iter().filter(|cluster| cluster.config().patroni)
    }

    pub(crate) fn backends_of(&self, cluster: &DatabaseCluster<'a>) -> impl Iterator<Item = &RouterBackend<'a>> {
        cluster.backends.iter().map(|at| &self.backends[*at])
    }

    /// The backend through which a pooled database reaches the primary.
    pub(crate) fn primary_backend(&self, database: &BouncerDatabase<'_>) -> Option<&RouterBackend<'a>> {
        let BouncerTarget::Backend(link) = database.target else {
            return None;
        };
        Some(&self.backends[link.to]).filter(|backend| backend.admits == AdmittedMembers::Primary)
    }

    /// The stanzas that may be the member's own. There are several if files define it side by side.
    pub(crate) fn stanzas_of(&self, member: &DatabaseMember<'a>) -> impl Iterator<Item = &BackrestStanza<'a>> {
        member.stanzas.iter().map(|link| &self.stanzas[link.to])
    }

    /// The number of members, if a workload or a router confirms it. A member's file may lie elsewhere.
    pub(crate) fn confirmed_size(&self, cluster: &DatabaseCluster<'a>) -> Option<usize> {
        let listed = self.backends_of(cluster).filter(|backend| backend.is_complete);
        let routed = listed.map(|backend| backend.servers.len()).max();
        cluster
            .replicas
            .or_else(|| routed.map(|routed| routed.max(cluster.named_count())))
    }
}
