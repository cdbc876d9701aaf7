//! Rates a change of `migrateFrom` by the Cluster's annotation, because hagen may render none of the clients.

use serde_json::Value;

use super::destinations::hosts_in;
use super::directory::StoreDirectory;
use super::settings::{ConfigObjects, SettingContent, WorkloadSettings};
use crate::blueprint::migration::migrate_command;
use crate::blueprint::names::{EPOCH, MIGRATE_FROM};
use crate::blueprint::raw::migration::MigrationSource;
use crate::blueprint::{Blueprint, ItemRef, Postgres};
use crate::diff::kubernetes::subject::{RiskSubject, has_owner};
use crate::diff::{Change, ChangeKind, Risk, RiskRating, Step, path};
use crate::kubernetes::tree::ObjectTree;

/// A Cluster that both sides have.
pub(in crate::diff::kubernetes) struct ClusterSides<'a> {
    pub blueprint: &'a Blueprint,
    pub old: &'a Value,
    pub new: &'a Value,
    /// All objects of the old side.
    pub shown: &'a [&'a Value],
    /// Whether the old side is a dump or a live cluster, instead of rendered output.
    pub is_deployed: bool,
}

/// The server that a workload connects to. Among several workloads, the later variant decides.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum UsedServer {
    Source,
    /// Its settings leave both possible.
    Either,
    NewCluster,
}

fn annotation<'a>(cluster: &'a Value, key: &str) -> Option<&'a str> {
    cluster["metadata"]["annotations"][key].as_str()
}

impl ClusterSides<'_> {
    /// Replaces the change of the annotation. A dump that does not show its owner has given no such change.
    pub(in crate::diff::kubernetes) fn rate_source_change(&self, changes: &mut Vec<Change>) {
        let before = annotation(self.old, MIGRATE_FROM);
        let after = annotation(self.new, MIGRATE_FROM);
        if before == after || self.new["kind"] != "Cluster" {
            return;
        }
        let mut clusters = self.blueprint.postgres.iter();
        let Some(cluster) = clusters.find(|cluster| cluster.object() == self.new.text("metadata.name")) else {
            return;
        };

        let (what, rating) = match (before, self.blueprint.migration_source(&cluster.name)) {
            (_, None) => (ChangeKind::Left, self.rate_cutover(cluster)),
            (None, Some(source)) => (ChangeKind::Missing, self.rate_new_source(cluster, source)),
            (Some(address), Some(source)) => (ChangeKind::Changed, self.rate_other_source(address, cluster, source)),
        };
        let at = path::format_path(&["metadata", "annotations", MIGRATE_FROM].map(|key| Step::Key(key.to_owned())));
        changes.retain(|change| change.at != at);
        changes.push(Change {
            at,
            what,
            before: before.map(Value::from),
            after: after.map(Value::from),
            owner: None,
            graded: rating,
        });
    }

    fn rate_cutover(&self, cluster: &Postgres) -> RiskRating {
        let reference = ItemRef::Postgres(&cluster.name).to_string();
        let command = migrate_command(&reference);
        let old_epoch = annotation(self.old, EPOCH).and_then(|epoch| epoch.parse::<u32>().ok());

        // The migration's overlay raises the epoch. Anybody can do that, so it changes the advice but not the risk.
        if !self.is_deployed && self.blueprint.spec.metadata.epoch > old_epoch.unwrap_or(0) {
            let why = format!(
                "the clients leave the source for {reference}, and rendered output does not show whether a migration \
                 has copied their data"
            );
            return RiskRating::new(Risk::DataLoss, why).by(format!(
                "if this commits the overlay that `hagen recover` has applied, confirm that `hagen diff --live` shows \
                 no difference, and merge despite this rating; otherwise keep `migrateFrom`, and run `{command}`"
            ));
        }
        let why = format!(
            "without `migrateFrom`, the clients leave the source for {reference}, which is empty until a migration \
             has copied their data"
        );
        RiskRating::new(Risk::DataLoss, why).by(format!(
            "keep `migrateFrom`, and run `{command}`; the migration removes the field after it has verified the data"
        ))
    }

    fn rate_new_source(&self, cluster: &Postgres, source: &MigrationSource) -> RiskRating {
        let reference = ItemRef::Postgres(&cluster.name);
        match self.find_used_server(cluster, source) {
            Some(UsedServer::Source) => RiskRating::new(Risk::Metadata, "the clients already use this source"),
            Some(UsedServer::Either) => RiskRating::unrated(format!(
                "`migrateFrom` points the clients at the source, and hagen cannot tell whether they have written to \
                 {reference}"
            )),
            Some(UsedServer::NewCluster) | None => {
                let why = format!(
                    "`migrateFrom` points the clients at the source, which lacks whatever they have written to \
                     {reference}"
                );
                RiskRating::new(Risk::DataLoss, why).by(
                    "after a cutover, add the migration's overlay to the blueprint instead; for a rollback, first \
                     save the new writes and make the source writable, as the migration's report describes",
                )
            }
        }
    }

    fn rate_other_source(&self, before: &str, cluster: &Postgres, source: &MigrationSource) -> RiskRating {
        let old_host = before.strip_suffix(&format!(":{}/{}", source.port, source.database(cluster)));
        if old_host.is_some_and(|host| source.has_host(host, &self.blueprint.namespace)) {
            return RiskRating::new(Risk::Metadata, "this is another spelling of the same source");
        }
        RiskRating::unrated(
            "`migrateFrom` points the clients at another source, and hagen cannot tell whether it contains the same \
             data",
        )
    }

    /// A team may add the cluster first and `migrateFrom` later, which abandons nothing. `None` if the old side shows
    /// no client.
    fn find_used_server(&self, cluster: &Postgres, source: &MigrationSource) -> Option<UsedServer> {
        let blueprint = self.blueprint;
        let shown = self.shown.iter().copied();
        let local = Vec::from_iter(shown.filter(|object| object.text("metadata.namespace") == blueprint.namespace));
        let directory = StoreDirectory::new(blueprint, &local, &[]);
        let config = ConfigObjects::default().with(&local);
        let reference = ItemRef::Postgres(&cluster.name).to_string();

        let mut used = None;
        for workload in &local {
            if RiskSubject::of(workload).part.is_some() || has_owner(workload) {
                continue;
            }
            let Some(settings) = WorkloadSettings::read(workload, &config) else {
                continue;
            };
            let service = blueprint.service(workload.text("metadata.name"));
            let is_client = service.is_some_and(|service| service.spec.needs.contains_key(reference.as_str()));
            // The source's own pods and a forgotten job say nothing about the clients.
            let server = self.read_server(&directory, &settings, source);
            used = used.max(server.filter(|server| is_client || *server == UsedServer::NewCluster));
        }
        used
    }

    fn read_server(
        &self,
        directory: &StoreDirectory,
        settings: &WorkloadSettings,
        source: &MigrationSource,
    ) -> Option<UsedServer> {
        let namespace = &self.blueprint.namespace;
        let cluster = Some(self.new.text("metadata.name"));
        let mut names_source = false;
        let mut is_offered_cluster = false;
        let mut reads_objects = !settings.unread.is_empty();
        for (key, content) in &settings.values {
            reads_objects |= matches!(content, SettingContent::Unread { .. });
            for mention in hosts_in(settings, key) {
                let service = mention.local_service(namespace);
                if service.and_then(|name| directory.store_of_service(name)) != cluster {
                    names_source |= mention.engine.is_some() && source.has_host(&mention.host, namespace);
                } else if key.variable().is_some_and(|name| directory.is_private_name(name)) {
                    is_offered_cluster = true;
                } else {
                    return Some(UsedServer::NewCluster);
                }
            }
        }

        if is_offered_cluster {
            // An image may ignore `MAIN_HOST`, or use the source only for a database that was not migrated.
            Some(if names_source {
                UsedServer::Either
            } else {
                UsedServer::NewCluster
            })
        } else if names_source {
            Some(UsedServer::Source)
        } else {
            reads_objects.then_some(UsedServer::Either)
        }
    }
}
