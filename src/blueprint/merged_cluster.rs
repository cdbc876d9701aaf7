//! A CloudNativePG Cluster as it will run: hagen's fields and defaults, with its `kubernetes` block laid over them.
//!
//! Resolution copies the facts that have a field, such as `replication`, into the resolved cluster. This view answers
//! the rest.

use std::sync::LazyLock;

use super::cloudnative::{self, PASSWORD, REPLICATION};
use super::cron::schedule_gap;
use super::raw::cluster_spec::{BackupObject, CnpgBlock, KeptGroup};
use super::raw::{self, ObjectName, SecretRef};
use super::units::Duration;
use super::{Blueprint, Postgres};
use crate::document::Path;
use crate::document::url::UrlParts;
use crate::kubernetes::tree::{ObjectTree, array_or_empty};

/// After so many seconds the operator stops waiting for an old primary to shut down (F-CN-121).
const SWITCHOVER_DELAY: u64 = 60;
const OPERATOR_SWITCHOVER_DELAY: u64 = 3600;

static NO_BLOCK: LazyLock<CnpgBlock> = LazyLock::new(CnpgBlock::default);

#[derive(Clone, Copy)]
pub(crate) struct MergedCluster<'a> {
    pub(crate) cluster: &'a Postgres,
    /// Empty if the blueprint has none.
    pub(crate) block: &'a CnpgBlock,
    /// The fields as they are written, before resolution has copied facts into them.
    written: &'a raw::Postgres,
    /// `None` until the blueprint is resolved.
    pub(super) namespace: Option<&'a str>,
}

impl raw::Blueprint {
    pub(crate) fn merged_cluster<'a>(&'a self, cluster: &'a Postgres) -> MergedCluster<'a> {
        let written = self.postgres.get(cluster.name.as_str()).unwrap_or(&cluster.spec);
        MergedCluster {
            cluster,
            block: written.kubernetes.as_ref().unwrap_or(&NO_BLOCK),
            written,
            namespace: None,
        }
    }
}

impl Blueprint {
    pub(crate) fn merged_cluster<'a>(&'a self, cluster: &'a Postgres) -> MergedCluster<'a> {
        MergedCluster {
            namespace: Some(&self.namespace),
            ..self.spec.merged_cluster(cluster)
        }
    }

    /// The Secrets that the operator generates and owns. Nothing else may create or overwrite them.
    pub(crate) fn generated_secrets(&self) -> impl Iterator<Item = String> {
        self.cnpg_clusters()
            .flat_map(|cluster| self.merged_cluster(cluster).generated_secrets())
    }

    pub(crate) fn is_generated_secret(&self, name: &str) -> bool {
        self.generated_secrets().any(|generated| generated == name)
    }

    /// Whether the operator may run in any namespace: it was installed before hagen, and the blueprint names none.
    pub(crate) fn lacks_operator_namespace(&self, cluster: &Postgres) -> bool {
        self.written_operator_namespace().is_none() && self.merged_cluster(cluster).keeps(KeptGroup::Network)
    }

    /// The archive from which a cluster without data starts.
    pub(crate) fn restored_archive(&self, cluster: &Postgres) -> Option<String> {
        let backup = cluster.spec.backup.as_ref()?;
        let mut lost = self
            .spec
            .lost_regions
            .iter()
            .filter(|(_, region)| region.role == raw::RegionRole::Primary);
        let lost = lost.next().filter(|_| lost.next().is_none()).map(|(name, _)| name);
        let region = backup
            .restore_region
            .as_ref()
            .or(lost)
            .unwrap_or(&cluster.primary_region);
        Some(
            self.merged_cluster(cluster)
                .server_name_in(region, backup.restore_generation?),
        )
    }
}

impl<'a> MergedCluster<'a> {
    /// The section `backup` as it is written.
    pub(crate) const fn written_backup(self) -> Option<&'a raw::PostgresBackup> {
        self.written.backup.as_ref()
    }

    /// The field `backup.path`.
    pub(crate) fn own_archive_path(self) -> Option<&'a str> {
        self.written_backup()?.path.as_deref()
    }

    pub(crate) fn keeps(self, group: KeptGroup) -> bool {
        self.block.keeps(group)
    }

    /// Whether the Cluster may be older than the blueprint, so that objects unknown to hagen select its pods.
    pub(crate) fn is_existing(self) -> bool {
        self.cluster.spec.cluster_id().is_some() || !self.block.keep.is_empty()
    }

    /// Whether the operator creates the PodMonitor of the instances.
    pub(crate) fn has_operator_monitor(self) -> bool {
        self.block.spec.at("monitoring.enablePodMonitor") == true
    }

    pub(crate) fn has_metrics_tls(self) -> bool {
        self.block.spec.at("monitoring.tls.enabled") == true
    }

    /// The WAL and tablespace volumes of an instance: what the PVC's name adds to the pod's, and the storage settings.
    pub(crate) fn extra_volumes(self) -> Vec<(String, &'a serde_json::Value)> {
        let wal = self.block.spec.field("walStorage");
        let mut volumes = Vec::from_iter(wal.is_object().then(|| ("-wal".to_owned(), wal)));
        for tablespace in array_or_empty(self.block.spec.field("tablespaces")) {
            // The operator turns the SQL name `_Old_Rows` into `1old-rows`.
            let mut name = tablespace["name"].as_str().unwrap_or_default().to_lowercase();
            if name.starts_with('_') {
                name.replace_range(..1, "1");
            }
            volumes.push((
                format!("-tbs-{}", name.replace(['_', '$'], "-")),
                &tablespace["storage"],
            ));
        }
        volumes
    }

    /// The generated Secrets that the clients of an existing Cluster may read.
    pub(crate) fn generated_secrets(self) -> Vec<String> {
        if !self.is_existing() {
            return Vec::new();
        }
        let spec = &self.block.spec;
        let has_superuser = spec.field("enableSuperuserAccess") == true && spec.field("superuserSecret").is_null();
        let has_authority = self.cluster.spec.tls().is_none_or(|tls| tls.secret.is_none())
            && spec.at("certificates.serverCASecret").is_null();
        [
            ("app", self.has_generated_login()),
            ("superuser", has_superuser),
            ("ca", has_authority),
        ]
        .into_iter()
        .filter(|(_, is_generated)| *is_generated)
        .map(|(suffix, _)| format!("{}-{suffix}", self.cluster.object()))
        .collect()
    }

    pub(crate) fn object_store(self) -> String {
        self.name_of(&self.block.object_store)
    }

    pub(crate) fn scheduled_backup(self) -> String {
        self.name_of(&self.block.scheduled_backup)
    }

    /// The period of a ScheduledBackup with `@every`, which `backup.full` cannot express.
    pub(crate) fn fixed_backup_period(self) -> Option<Duration> {
        let schedule = self.block.scheduled_backup.spec.field("schedule");
        schedule_gap(schedule.as_str().filter(|text| text.starts_with("@every"))?).ok()?
    }

    fn name_of(self, object: &BackupObject) -> String {
        object
            .name
            .as_ref()
            .map_or_else(|| self.cluster.object(), ToString::to_string)
    }

    /// The ServiceAccount of the instances, which the object store trusts.
    pub(crate) fn service_account(self) -> String {
        let written = self.block.spec.field("serviceAccountName").as_str();
        written.map_or_else(|| self.cluster.object(), str::to_owned)
    }

    /// The path in a bucket below which every region and generation has its directory. It has no trailing slash.
    pub(crate) fn archive_path(self, system: &str, destination: &raw::Destination) -> String {
        if let Some(path) = self.own_archive_path() {
            return path.trim_end_matches('/').to_owned();
        }
        let base = destination.path.as_ref().map_or("", |path| path.as_str());
        format!(
            "{}/{system}/cloudnative-pg/{}",
            base.trim_end_matches('/'),
            self.cluster.object()
        )
    }

    /// The directory that a region archives to now.
    pub(crate) fn server_name(self, region: &str) -> String {
        self.server_name_in(region, self.cluster.backup_generation())
    }

    /// The directory of a region's archive in one generation.
    pub(crate) fn server_name_in(self, region: &str, generation: u32) -> String {
        let stem = match self.written_backup().and_then(|backup| backup.server_names.get(region)) {
            Some(written) => written.0.clone(),
            None => self.cluster.default_server_stem(region),
        };
        cloudnative::server_name(&stem, generation)
    }

    /// Whether it has usable backups that hagen does not render, such as volume snapshots.
    pub(crate) fn has_observed_backups(self) -> bool {
        self.block
            .observed
            .as_ref()
            .is_some_and(|observed| observed.backups.values().any(|backup| backup.unusable.is_none()))
    }

    /// The CPU and memory that hagen gives an instance. Kept pods get no defaults: a memory limit that they never had
    /// could kill them.
    pub(crate) fn rendered_resources(self) -> raw::DatastoreResources {
        let spec = &self.cluster.spec;
        if self.keeps(KeptGroup::Pods) {
            return spec.written_resources();
        }
        let complete = spec.instance_resources();
        raw::DatastoreResources {
            cpu: Some(complete.cpu),
            memory: Some(complete.memory),
        }
    }

    /// Whether the WAL has a volume of its own.
    pub(crate) fn has_wal_volume(self) -> bool {
        self.block.spec.field("walStorage").is_object()
    }

    /// Whether the Cluster may archive into a directory that holds another database.
    pub(crate) fn accepts_used_archive(self) -> bool {
        self.block.metadata.field("annotations")[cloudnative::SKIP_ARCHIVE_CHECK] == "enabled"
    }

    /// Whether the operator waits for a person before it restarts the primary.
    pub(crate) fn has_supervised_updates(self) -> bool {
        self.block.spec.field("primaryUpdateStrategy") == "supervised"
    }

    /// Whether the ObjectStore has no retention policy, so that nothing expires.
    pub(crate) fn keeps_backups_forever(self) -> bool {
        self.keeps(KeptGroup::Settings)
            && self.written_backup().is_none_or(|backup| backup.retention.is_none())
            && self.block.object_store.spec.field("retentionPolicy").is_null()
    }

    /// Whether the block, and not the field `replication`, decides when a commit is acknowledged.
    pub(crate) fn keeps_replication(self) -> bool {
        self.keeps(KeptGroup::Settings) && self.written.replication.is_none()
    }

    /// Whether the operator promotes only a standby that is known to have every confirmed commit (F-CN-122).
    pub(crate) fn has_failover_quorum(self) -> bool {
        if self.keeps_replication() {
            return self.block.spec.at("postgresql.synchronous.failoverQuorum") == true;
        }
        self.cluster.spec.replication().is_synchronous()
    }

    /// The seconds for which the operator waits for an old primary to shut down.
    pub(crate) fn switchover_delay(self) -> u64 {
        if !self.keeps(KeptGroup::Settings) {
            return SWITCHOVER_DELAY;
        }
        let written = self.block.spec.field("switchoverDelay").as_u64();
        written
            .filter(|seconds| *seconds > 0)
            .unwrap_or(OPERATOR_SWITCHOVER_DELAY)
    }

    /// Whether the instances run the hook that keeps a failover from waiting for the object store.
    ///
    /// It would restart kept pods, and replace the block's own value of its variable.
    pub(crate) fn has_archive_hook(self) -> bool {
        // The sidecar gets the variables of the Cluster too.
        let lists = [
            self.block.spec.field("env"),
            self.block.object_store.spec.at("instanceSidecarConfiguration.env"),
        ];
        let mut variables = lists.into_iter().flat_map(array_or_empty);
        self.cluster.spec.backup.is_some()
            && !self.keeps(KeptGroup::Pods)
            && variables.all(|variable| variable.text("name") != cloudnative::HOOK_VARIABLE)
    }

    /// Whether the image is independent of the operator's release, whose default moves to later major versions.
    pub(crate) fn names_image(self) -> bool {
        self.cluster.spec.image.is_some() || self.block.spec.field("imageCatalogRef").is_object()
    }

    /// The field of the block that sends the archive to another object store than that of `destination` (BP673).
    pub(crate) fn endpoint_override(self, destination: &raw::Destination) -> Option<Path> {
        let url = self.block.object_store.spec.at("configuration.endpointURL").as_str();
        let parts = UrlParts::split(url.filter(|url| !url.is_empty())?);
        let host = parts.host_and_port().0.trim_end_matches('.');
        let agrees = match &destination.endpoint {
            Some(endpoint) => raw::endpoint_host(endpoint.as_str()) == host,
            None => host.ends_with(".amazonaws.com"),
        };
        (!agrees).then(|| self.block_field("objectStore.spec.configuration.endpointURL"))
    }

    /// Whether the operator generates the Secret of the services' login. Naming it in `bootstrap` would end that.
    pub(crate) fn has_generated_login(self) -> bool {
        self.keeps(KeptGroup::Settings) && self.cluster.spec.credentials.application.is_none()
    }

    /// The Secrets with a role's name and password that the user provides, each with the role.
    pub(crate) fn provided_logins(self) -> Vec<(SecretRef, &'a str)> {
        let cluster = self.cluster;
        let mut logins = Vec::new();
        if !self.has_generated_login() {
            logins.push((cluster.credentials.application.clone(), cluster.user.as_str()));
        }
        if cluster.spec.cross_region.is_some() {
            logins.push((cluster.credentials.replication.clone(), REPLICATION));
        }
        for role in array_or_empty(self.block.spec.at("managed.roles")) {
            let Some((name, secret)) = role["name"].as_str().zip(role["passwordSecret"]["name"].as_str()) else {
                continue;
            };
            // An existing Cluster often manages the services' own role too, with the same Secret.
            if secret != cluster.credentials.application.secret.as_str() {
                let login = SecretRef {
                    secret: ObjectName::new(secret),
                    key: PASSWORD.to_owned(),
                };
                logins.push((login, name));
            }
        }
        logins
    }
}
