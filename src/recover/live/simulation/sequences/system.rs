//! One Kubernetes cluster with a database, its archives, the source of its migration and a client. It also keeps the
//! rows that were acknowledged, and so finds every loss. Times are seconds since 1970.

use std::collections::{BTreeMap, BTreeSet};

/// A row is known by the time of its commit.
pub(super) type Rows = BTreeSet<u64>;

pub(super) const START: u64 = 1_800_000_000;
pub(super) const LOST_ROWS: &str = "the client uses a database that lacks acknowledged rows";
pub(super) const UNAPPROVED_DELETION: &str = "a plan has deleted a Cluster that its approval does not name";
pub(super) const TWO_WRITERS: &str = "the source and the cluster both take writes";

/// The seconds between two rows, and between two WAL files.
const WRITE_PERIOD: u64 = 7;
const ARCHIVE_PERIOD: u64 = 60;

/// What a version of the user's files says about the database.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct FileVersion {
    pub epoch: u32,
    pub generation: u32,
    /// Whether it has `migrateFrom`, so that the client uses the source.
    pub has_source: bool,
}

/// Which release's protections the cluster shows to the runner.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Protection {
    Current,
    /// As 0.5.0 behaved: a run sees only its own journal and no UID, and the policy admits a stale apply.
    None,
}

pub(super) struct SimulatedCluster {
    pub uid: u32,
    pub created: u64,
    /// The id of the plan that has restored it.
    pub restored_by: Option<String>,
    /// The generation of the archive that it writes.
    pub generation: u32,
    /// There are none before the cutover of a migration, and none after its rollback.
    pub rows: Option<Rows>,
    pub is_closed_by_restore: bool,
    pub is_closed_by_rollback: bool,
}

impl SimulatedCluster {
    const fn takes_writes(&self) -> bool {
        self.rows.is_some() && !self.is_closed_by_restore && !self.is_closed_by_rollback
    }
}

pub(super) struct SimulatedArchive {
    pub began: u64,
    pub rows: Option<Rows>,
}

pub(super) struct SimulatedSystem {
    pub now: u64,
    pub protection: Protection,
    pub namespace_epoch: u32,
    /// The epoch of the other objects, which a restore raises last.
    pub object_epoch: u32,
    pub cluster: Option<SimulatedCluster>,
    pub archives: BTreeMap<u32, SimulatedArchive>,
    pub source_rows: Rows,
    pub is_source_writable: bool,
    pub is_client_running: bool,
    pub client_uses_source: bool,
    /// The Lease and the ConfigMaps, by name.
    pub objects: BTreeMap<String, serde_json::Value>,
    /// The records of the scripts, by the name of their ConfigMap.
    pub records: BTreeMap<String, BTreeMap<String, String>>,
    /// The acknowledged rows whose loss no approval has named.
    pub owed: Rows,
    pub violations: BTreeSet<&'static str>,
    /// What the schedule has exercised.
    pub outcomes: BTreeSet<&'static str>,
    pub trace: Vec<String>,
    /// Also the UID of the latest Cluster.
    pub created_clusters: u32,
}

impl SimulatedSystem {
    pub(super) fn new(files: FileVersion, protection: Protection) -> Self {
        let mut system = Self {
            now: START,
            protection,
            namespace_epoch: 0,
            object_epoch: 0,
            cluster: None,
            archives: BTreeMap::new(),
            source_rows: Rows::new(),
            is_source_writable: files.has_source,
            is_client_running: true,
            client_uses_source: files.has_source,
            objects: BTreeMap::new(),
            records: BTreeMap::new(),
            owed: Rows::new(),
            violations: BTreeSet::new(),
            outcomes: BTreeSet::new(),
            trace: Vec::new(),
            created_clusters: 0,
        };
        system.create_cluster(0, (!files.has_source).then(Rows::new), None);
        system.advance(600);
        system
    }

    pub(super) fn note(&mut self, text: &str) {
        self.trace.push(format!("{:6} {text}", self.now - START));
    }

    pub(super) fn require(&mut self, holds: bool, violation: &'static str) {
        if !holds && self.violations.insert(violation) {
            self.note(&format!("VIOLATION: {violation}"));
        }
    }

    /// A restored Cluster starts closed. It cannot archive into a generation that another has used.
    pub(super) fn create_cluster(&mut self, generation: u32, rows: Option<Rows>, restored_by: Option<String>) -> bool {
        let is_unused = !self.archives.contains_key(&generation);
        if is_unused {
            let archive = SimulatedArchive {
                began: self.now,
                rows: rows.clone(),
            };
            self.archives.insert(generation, archive);
            self.created_clusters += 1;
            self.cluster = Some(SimulatedCluster {
                uid: self.created_clusters,
                created: self.now,
                is_closed_by_restore: restored_by.is_some(),
                is_closed_by_rollback: false,
                restored_by,
                generation,
                rows,
            });
        }
        is_unused
    }

    pub(super) fn archive_wal(&mut self) {
        if let Some(cluster) = &self.cluster {
            self.archives
                .get_mut(&cluster.generation)
                .unwrap()
                .rows
                .clone_from(&cluster.rows);
        }
    }

    /// Lets time pass. After the first ten minutes of a pause, the client writes no more, which keeps the test quick.
    pub(super) fn advance(&mut self, seconds: u64) {
        let end = self.now + seconds;
        for _ in 0..seconds.min(600) {
            self.now += 1;
            if self.now.is_multiple_of(WRITE_PERIOD) {
                self.write_row();
            }
            if self.now.is_multiple_of(ARCHIVE_PERIOD) {
                self.archive_wal();
            }
        }
        self.now = end;
    }

    /// The rows of the database that the client can write to now.
    pub(super) fn rows_in_use(&mut self) -> Option<&mut Rows> {
        if !self.is_client_running {
            return None;
        }
        if self.client_uses_source {
            return self.is_source_writable.then_some(&mut self.source_rows);
        }
        self.cluster
            .as_mut()
            .filter(|cluster| cluster.takes_writes())?
            .rows
            .as_mut()
    }

    fn write_row(&mut self) {
        let row = self.now;
        if let Some(rows) = self.rows_in_use() {
            rows.insert(row);
            self.owed.insert(row);
        }
    }

    /// Checks both promises. Only a command can break them, so this follows each one that changes something.
    pub(super) fn check_promises(&mut self) {
        let is_cluster_writable = self.cluster.as_ref().is_some_and(SimulatedCluster::takes_writes);
        self.require(!(is_cluster_writable && self.is_source_writable), TWO_WRITERS);

        if let Some(rows) = self.rows_in_use().cloned() {
            self.require(self.owed.is_subset(&rows), LOST_ROWS);
            // Rows that a later restore has brought back must not be lost again.
            self.owed.extend(rows);
        }
    }

    /// Somebody deletes the Cluster that is in use, just after it has archived its WAL. So no row needs to be lost.
    pub(super) fn delete_cluster(&mut self) {
        if !self.client_uses_source && self.rows_in_use().is_some() {
            self.note("the Cluster is deleted");
            self.archive_wal();
            self.cluster = None;
        }
    }

    /// A GitOps tool or a pipeline applies a version of the files. That starts the client and opens the database.
    pub(super) fn apply_files(&mut self, files: FileVersion) {
        let is_stale = files.epoch < self.object_epoch;
        if is_stale && self.protection == Protection::Current {
            self.outcomes.insert("refused a stale apply");
            return;
        }
        self.is_client_running = true;
        self.client_uses_source = files.has_source;

        // A restored Cluster has the epoch of its restore from the start.
        let cluster_epoch = self
            .cluster
            .as_ref()
            .and_then(|cluster| cluster.restored_by.as_ref())
            .map_or(0, |_| self.namespace_epoch);
        let is_admitted = files.epoch >= cluster_epoch || self.protection == Protection::None;
        if let Some(cluster) = self.cluster.as_mut().filter(|_| is_admitted) {
            cluster.is_closed_by_restore = false;
            cluster.generation = files.generation;
        }
        self.check_promises();
    }
}
