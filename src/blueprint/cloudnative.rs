//! A PostgreSQL cluster that hagen renders for the CloudNativePG operator: its names, images and archives.

use std::collections::BTreeMap;

use super::service::DEFAULT_TOLERATION;
use super::units::Duration;
use super::{Blueprint, Postgres, Region, cron, names, raw};
use crate::knowledge::image::ImageName;

/// The port of the members and of the pool. The operator allows no other.
pub(crate) const PORT: u16 = 5432;
/// The port on which a member answers the operator and the other members.
pub(crate) const STATUS_PORT: u16 = 8000;
/// The port of a member's metrics.
pub(crate) const METRICS_PORT: u16 = 9187;
/// The name of the plugin that archives and backs up.
pub(crate) const PLUGIN: &str = "barman-cloud.cloudnative-pg.io";
/// The fields of an ObjectStore's `configuration` that say how Barman logs in.
pub(crate) const ARCHIVE_CREDENTIALS: [&str; 3] = ["s3Credentials", "azureCredentials", "googleCredentials"];
/// The variable, and its value, with which Barman's programs in the plugin's sidecar load hagen's hook (F-CN-134).
pub(crate) const HOOK_VARIABLE: &str = "PYTHONPATH";
pub(crate) const HOOK_DIRECTORY: &str = "/projected/hagen";
/// The label with the name of the Cluster, on its members, jobs and pools.
pub(crate) const CLUSTER_LABEL: &str = "cnpg.io/cluster";
/// The label with the name of the Pooler, on its pods.
pub(crate) const POOL_LABEL: &str = "cnpg.io/poolerName";
/// The label that says `primary` or `replica` on a member.
pub(crate) const ROLE_LABEL: &str = "cnpg.io/instanceRole";
/// The annotation that names the members whose PostgreSQL must not run (F-CN-130).
pub(crate) const FENCED: &str = "cnpg.io/fencedInstances";
pub(crate) const EVERY_MEMBER: &str = r#"["*"]"#;
/// The annotation that lets a new Cluster archive into a directory that is not empty.
pub(crate) const SKIP_ARCHIVE_CHECK: &str = "cnpg.io/skipEmptyWalArchiveCheck";
/// The name under which a Cluster knows the archive that it is restored from. No region can have it.
pub(crate) const RESTORE_SOURCE: &str = "backups_to_restore";
/// The key under which the operator expects a password. The role's name is under `username`.
pub(crate) const PASSWORD: &str = "password";
/// The role that other regions replicate as.
pub(crate) const REPLICATION: &str = names::SQL_ROLES[1];

/// The operator's own `archive_timeout`.
pub(crate) const OPERATOR_ARCHIVE_TIMEOUT: Duration = Duration::from_secs(300);
/// Stands for the retention of an archive in which nothing expires.
pub(crate) const ENDLESS_RETENTION: Duration = Duration::from_secs(36_500 * 86_400);

/// The PgBouncer of operators 1.30.2 and 1.31.0 (F-CN-120).
const POOL_IMAGE: &str = "ghcr.io/cloudnative-pg/pgbouncer:1.26.1";
/// The last minor release that hagen knows of each major version (F-CN-120).
const LATEST_RELEASES: [(u32, &str); 7] = [
    (13, "13.22-standard-trixie"),
    (14, "14.24-standard-trixie"),
    (15, "15.20-standard-trixie"),
    (16, "16.16-standard-trixie"),
    (17, "17.12-standard-trixie"),
    (18, "18.7-standard-trixie"),
    (19, "19.0-system-trixie"),
];
/// The oldest major version that the operator supports (F-CN-120).
pub(crate) const OLDEST_SUPPORTED_VERSION: u32 = 15;

/// The image for a new cluster, if the operator supports its major version.
pub(crate) fn current_image(version: u32) -> Option<String> {
    latest_image(version).filter(|_| version >= OLDEST_SUPPORTED_VERSION)
}

/// The project's image of a major version, be it supported or not.
pub(crate) fn latest_image(version: u32) -> Option<String> {
    let (_, tag) = LATEST_RELEASES.iter().find(|(major, _)| *major == version)?;
    Some(format!("ghcr.io/cloudnative-pg/postgresql:{tag}"))
}

/// The major version as the operator reads it: the number with which the tag starts.
pub(crate) fn tagged_version(image: &str) -> Option<u32> {
    let mut numbers = ImageName::parse(image).tag.split(|c: char| !c.is_ascii_digit());
    numbers.next()?.parse().ok()
}

/// The image of the pool: as written, or the operator's.
pub(crate) fn pool_image(spec: &raw::Postgres) -> &str {
    spec.pool.image.as_ref().map_or(POOL_IMAGE, raw::Image::as_str)
}

/// A cron time as the operator reads it: seconds come first (F-CN-121).
pub(crate) fn operator_schedule(time: &raw::Cron) -> String {
    format!("0 {}", cron::to_portable(time.as_str()))
}

/// The times of a ScheduledBackup without their seconds. The first field is the second even if there are only five,
/// so `0 15 * * *` runs at a quarter past every hour. `@every` has no such form.
pub(crate) fn read_operator_schedule(schedule: &str) -> Option<raw::Cron> {
    let fields: Vec<&str> = schedule.split_whitespace().collect();
    let time = match fields.len() {
        1 => fields[0].to_owned(),
        5 => format!("{} *", fields[1..].join(" ")),
        6 => fields[1..].join(" "),
        _ => return None,
    };
    cron::Schedule::parse(&time).ok()?;
    Some(raw::Cron::new(cron::to_numeric(&time).ok()?))
}

/// The name of an archive's directory in one generation.
pub(super) fn server_name(stem: &str, generation: u32) -> String {
    if generation == 0 {
        stem.to_owned()
    } else {
        format!("{stem}-g{generation}")
    }
}

/// The stem and the generation of such a directory.
pub(crate) fn split_server_name(name: &str) -> (&str, u32) {
    let parts = name
        .rsplit_once("-g")
        .and_then(|(region, generation)| Some((region, generation.parse().ok()?)));
    parts.unwrap_or((name, 0))
}

impl raw::Postgres {
    /// The Cluster's name, if `instance.id` sets it. At a provider, that field names no Kubernetes object.
    pub(crate) fn cluster_id(&self) -> Option<&str> {
        let id = self.instance.as_ref().filter(|_| self.uses_cnpg())?.id.as_ref()?;
        Some(id.as_str())
    }

    /// [`Postgres::object`] for a cluster that is not resolved yet.
    pub(crate) fn object_name(&self, name: &str) -> String {
        self.cluster_id().map_or_else(|| names::postgres(name), str::to_owned)
    }
}

impl Postgres {
    /// Existing Clusters often share a path, so the region alone would not keep their archives apart.
    pub(super) fn default_server_stem(&self, region: &str) -> String {
        match self.spec.cluster_id() {
            Some(id) => format!("{id}-{region}"),
            None => region.to_owned(),
        }
    }

    pub(super) fn backup_generation(&self) -> u32 {
        self.spec.backup.as_ref().map_or(0, |backup| backup.generation)
    }

    /// The Cluster that holds a restored copy. The operator allows 50 characters, so the word replaces `postgres-`.
    pub(crate) fn restored_object(&self) -> String {
        format!("restored-{}", self.spec.cluster_id().unwrap_or(&self.name))
    }

    /// The Cluster of a scheduled test restore. The job deletes it, so it must differ from the copy that people make.
    pub(crate) fn verified_object(&self) -> String {
        format!("verified-{}", self.spec.cluster_id().unwrap_or(&self.name))
    }

    /// The Service through which other regions reach its pool.
    pub(crate) fn pool_endpoint_object(&self) -> String {
        format!("{}-endpoint", self.pool_object())
    }

    /// The image of jobs and sidecars that need the client programs. A catalog's images are unknown to hagen.
    pub(crate) fn client_image(&self) -> Option<raw::Image> {
        let default = || latest_image(self.spec.version()).map(raw::Image::new);
        self.spec.image.clone().or_else(default)
    }

    /// The address at which other regions reach this region's pool.
    pub(crate) fn pool_endpoint(&self, region: &str) -> Option<String> {
        let cross = self.spec.cross_region.as_ref().filter(|_| self.has_pool())?;
        let holds = region == self.primary_region || cross.to.iter().any(|to| to == region);
        cross
            .pool_endpoints
            .get(region)
            .filter(|_| holds)
            .map(ToString::to_string)
    }

    /// The schedule of its test restore.
    pub(crate) fn verify_schedule(&self) -> Option<&raw::Cron> {
        self.spec.backup.as_ref()?.verify.as_ref()
    }

    /// The operator's Service that leads to the primary.
    pub(crate) fn writer_service(&self) -> String {
        format!("{}-rw", self.object())
    }

    /// The directory of its page, and of the objects that people apply by hand.
    pub(crate) fn operator_directory(&self, region: &str) -> String {
        format!("{region}/cloudnative-pg/{}", self.name)
    }

    /// The path of the cluster's README in a region.
    pub(crate) fn operator_page(&self, region: &str) -> String {
        format!("{}/README.md", self.operator_directory(region))
    }

    /// The operator's labels on the pods of the pool, or on the members and the jobs that create them.
    pub(crate) fn operator_selector(&self, pool: bool) -> BTreeMap<String, String> {
        if pool {
            return BTreeMap::from([(POOL_LABEL.to_owned(), self.pool_object())]);
        }
        BTreeMap::from([
            (CLUSTER_LABEL.to_owned(), self.object()),
            (names::COMPONENT.to_owned(), "database".to_owned()),
        ])
    }
}

impl Blueprint {
    /// The CronJob that tests a cluster's backups. A user's job may have the usual name, but none with a dot.
    pub(crate) fn test_restore_name(&self, cluster: &str) -> String {
        let usual = names::postgres_backup(cluster, "verify");
        if self.spec.services.contains_key(usual.as_str()) {
            format!("postgres-{cluster}.verify")
        } else {
            usual
        }
    }

    /// The PostgreSQL clusters that hagen renders for the CloudNativePG operator.
    pub(crate) fn cnpg_clusters(&self) -> impl Iterator<Item = &Postgres> {
        self.postgres.iter().filter(|cluster| cluster.uses_cnpg())
    }

    /// Those of them that a region has.
    pub(crate) fn cnpg_clusters_in<'a>(&'a self, region: &'a Region) -> impl Iterator<Item = &'a Postgres> {
        self.cnpg_clusters().filter(|cluster| cluster.role(region).is_some())
    }

    /// The PostgreSQL clusters whose members are pods, under either manager.
    pub(crate) fn postgres_on_kubernetes(&self) -> impl Iterator<Item = &Postgres> {
        self.postgres
            .iter()
            .filter(|cluster| cluster.is_self_hosted() && cluster.on_kubernetes())
    }

    /// Those of them that a region has.
    pub(crate) fn postgres_on_kubernetes_in<'a>(&'a self, region: &'a Region) -> impl Iterator<Item = &'a Postgres> {
        self.postgres_on_kubernetes()
            .filter(|cluster| cluster.role(region).is_some())
    }

    /// The Patroni cluster that a cluster follows in a region. Other regions get the rows from their own primary.
    pub(crate) fn followed_cluster(&self, cluster: &Postgres, region: &Region) -> Option<&Postgres> {
        self.postgres(cluster.spec.follows.as_ref().filter(|_| region.is_primary())?.parts().1)
    }

    /// The namespace of the operator and its plugin.
    pub(crate) fn operator_namespace(&self) -> &str {
        self.written_operator_namespace().unwrap_or("cnpg-system")
    }

    pub(super) fn written_operator_namespace(&self) -> Option<&str> {
        Some(self.spec.platform.cloudnative_pg.as_ref()?.namespace.as_ref()?.as_str())
    }

    /// The time for which the operator and its plugin stay bound to a lost node.
    pub(crate) fn operator_toleration(&self) -> Duration {
        let operator = self.spec.platform.cloudnative_pg.as_ref();
        operator
            .and_then(|operator| operator.toleration)
            .unwrap_or(DEFAULT_TOLERATION)
    }

    /// The one destination of a cluster under the operator.
    pub(crate) fn archive_destination(&self, cluster: &Postgres) -> Option<&raw::Destination> {
        self.spec
            .backup
            .get(cluster.spec.backup.as_ref()?.to.first()?.parts().1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_schedule_gets_seconds_and_loses_the_seventh_day() {
        let convert = |text: &str| operator_schedule(&raw::Cron::new(text));
        assert_eq!(convert("0 2 * * *"), "0 0 2 * * *");
        assert_eq!(convert("30 2 * * 7"), "0 30 2 * * 0");
        assert_eq!(convert("0 2 * * 5-7"), "0 0 2 * * 0,5,6");
        assert_eq!(convert("0 2 * * 1/2"), "0 0 2 * * 0,1,3,5");
        assert_eq!(convert("0 2 7 * */2"), "0 0 2 7 * */2");
    }
}
