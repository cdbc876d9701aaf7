//! Fills the fields of a resolved cluster from its `kubernetes` block, and from the operator's defaults where `keep`
//! omits hagen's. Verdicts, rules and alerts read those fields, and must describe the Cluster as it runs.

use super::Resolver;
use crate::blueprint::cloudnative::{self, OPERATOR_ARCHIVE_TIMEOUT, PASSWORD};
use crate::blueprint::merged_cluster::MergedCluster;
use crate::blueprint::raw::cluster_spec::{CnpgBlock, KeptGroup};
use crate::blueprint::units::Duration;
use crate::blueprint::{Postgres, raw};
use crate::document::{Node, Path};
use crate::knowledge::quantities;
use crate::kubernetes::cloudnative_instances::{StoreReplication, instance_replication};

const DAY: u64 = 86_400;
const BECAUSE: &str = "the `kubernetes` block, or else the operator's default";

impl Resolver<'_> {
    pub(super) fn fill_kept_facts(&mut self, at: &Path, cluster: &mut Postgres) {
        let written = cluster.clone();
        let merged = self.spec.merged_cluster(&written);
        if merged.keeps(KeptGroup::Settings) {
            self.fill_login(at, cluster, merged.block);
        }
        if merged.keeps_replication() {
            let (mode, standbys) = read_replication(merged.block);
            let word = serde_json::json!(mode);
            self.record_derived(&at.key("replication"), word.as_str().unwrap_or_default(), BECAUSE);
            cluster.spec.replication = Some(mode);
            cluster.spec.synchronous_nodes = standbys;
        }
        if let Some(backup) = &mut cluster.spec.backup {
            fill_backup(backup, merged);
        }
    }

    fn fill_login(&mut self, at: &Path, cluster: &mut Postgres, block: &CnpgBlock) {
        let (_, start) = block.bootstrap();
        if cluster.spec.database.is_none() {
            start["database"]
                .as_str()
                .unwrap_or("app")
                .clone_into(&mut cluster.database);
            self.record_derived(&at.key("database"), &cluster.database, BECAUSE);
        }
        if cluster.spec.user.is_none() {
            start["owner"]
                .as_str()
                .unwrap_or(&cluster.database)
                .clone_into(&mut cluster.user);
            self.record_derived(&at.key("user"), &cluster.user, BECAUSE);
        }
        if let Some(secret) = start["secret"]["name"].as_str() {
            cluster
                .spec
                .credentials
                .application
                .get_or_insert_with(|| raw::SecretRef {
                    secret: raw::ObjectName::new(secret),
                    key: PASSWORD.to_owned(),
                });
        }
    }
}

/// The mode, and the number of standbys that confirm a commit.
fn read_replication(block: &CnpgBlock) -> (raw::Replication, u32) {
    match instance_replication(&Node::from_json(&serde_json::json!(block.spec))) {
        Some(StoreReplication::Synchronous { standbys, strict: true }) => {
            (raw::Replication::SynchronousStrict, standbys)
        }
        Some(StoreReplication::Synchronous {
            standbys,
            strict: false,
        }) => (raw::Replication::Synchronous, standbys),
        // A commit that a standby outside the Cluster confirms may be on no instance that the operator can promote.
        Some(StoreReplication::Asynchronous) | None => (raw::Replication::Asynchronous, 1),
    }
}

fn fill_backup(backup: &mut raw::PostgresBackup, merged: MergedCluster<'_>) {
    if merged.keeps(KeptGroup::Settings) {
        backup.archive_timeout.get_or_insert(OPERATOR_ARCHIVE_TIMEOUT);
    }

    let policy = merged.block.object_store.spec.field("retentionPolicy").as_str();
    if let Some(days) = policy.and_then(quantities::barman_retention_days) {
        backup.retention = Some(Duration::from_secs(u64::from(days) * DAY));
    } else if merged.keeps_backups_forever() {
        backup.retention = Some(cloudnative::ENDLESS_RETENTION);
    }

    let schedule = merged.block.scheduled_backup.spec.field("schedule").as_str();
    if let Some(time) = schedule.and_then(cloudnative::read_operator_schedule) {
        backup.full = time;
    }
}
