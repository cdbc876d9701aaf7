//! Reads the stores and buckets of AWS and Google Cloud from Terraform's output.

use std::collections::BTreeMap;
use std::str::FromStr;

use super::fields::{map_node, text_entry};
use super::hosting::global_writers;
use super::model::{
    BackupForm, BackupRetention, BackupSite, DataStore, ManagedService, MemberSpread, Stated, StoreBackup, StoreDuty,
    StoreEngine, StoreReplication, StoreRunner,
};
use crate::document::Node;
use crate::scan::terraform::resource::{AttachedResources, ShownAttribute, ShownResource, ShownValue};
use crate::scan::{FileSet, Kind};

/// All managed stores. Each is named by the address of its resource.
pub(super) fn read_managed_stores(files: &FileSet) -> Vec<DataStore<'_>> {
    let resources = &files.terraform().resources;
    let instances = AttachedResources::new(resources, "aws_rds_cluster_instance", "cluster_identifier");
    let writers = global_writers(resources);
    let mut groups = BTreeMap::new();
    for group in resources
        .iter()
        .filter(|resource| resource.kind.ends_with("_parameter_group"))
    {
        let names = group.text("name").into_iter().chain([group.address.as_str()]);
        groups.extend(names.map(|name| ((group.span.file, group.kind.as_str(), name), group)));
    }
    let stores = resources.iter().filter_map(|resource| {
        // A group goes to the first store that uses it, so that its faults are reported once.
        let mut take_group = |kind: &'static str, path: &'static str| {
            let group = groups.remove(&(resource.span.file, kind, resource.get(path)?.reference()?))?;
            Some(read_parameters(group, "parameter"))
        };
        let (mut store, parameters) = match resource.kind.as_str() {
            "aws_db_instance" => (
                read_rds_instance(resource),
                take_group("aws_db_parameter_group", "parameter_group_name"),
            ),
            "aws_rds_cluster" => (
                read_rds_cluster(resource, &instances.of(resource).unwrap_or_default(), &writers),
                take_group("aws_rds_cluster_parameter_group", "db_cluster_parameter_group_name"),
            ),
            "aws_elasticache_replication_group" => (
                read_replication_group(resource),
                take_group("aws_elasticache_parameter_group", "parameter_group_name"),
            ),
            "aws_elasticache_cluster" => (
                read_cache_node(resource)?,
                take_group("aws_elasticache_parameter_group", "parameter_group_name"),
            ),
            "google_sql_database_instance" => (
                read_cloud_sql(resource),
                Some(read_parameters(resource, "settings.database_flags")),
            ),
            "google_redis_instance" => (read_memorystore(resource), None),
            "google_redis_cluster" | "google_memorystore_instance" => (read_memorystore_cluster(resource), None),
            _ => return None,
        };
        let kind = match store.engine {
            StoreEngine::Postgres => Some(Kind::Postgres),
            StoreEngine::Redis => Some(Kind::Redis),
            StoreEngine::Other => None,
        };
        store.configs.extend(kind.zip(parameters));
        Some(store)
    });
    stores.collect()
}

/// Reads blocks of a name and a value as the lines of a configuration file.
fn read_parameters(resource: &ShownResource, block: &str) -> Node {
    let attributes: Vec<_> = resource
        .attributes
        .iter()
        .filter(|own| own.path.starts_with(block))
        .collect();
    let entries = attributes
        .split(|own| own.value == ShownValue::Block)
        .filter_map(|pair| {
            let [name, value] = pair else { return None };
            Some(text_entry(name.text()?, value.text()?, value.span))
        });
    map_node(resource.span, entries)
}

/// A value that is written and known.
fn setting<T: FromStr>(resource: &ShownResource, path: &'static str) -> Option<Stated<T>> {
    let attribute = resource.get(path)?;
    Some(Stated::new(attribute.text()?.parse().ok()?, attribute.span, path))
}

/// A value, or the provider's default if it is unset; `None` if it is unknown.
fn setting_or<T: FromStr>(resource: &ShownResource, path: &'static str, default: T) -> Option<Stated<T>> {
    setting(resource, path)
        .or_else(|| (!resource.is_unknown(path)).then_some(Stated::new(default, resource.span, path)))
}

/// The duty that a flag switches off if it is false, which is its default.
fn switch_off(resource: &ShownResource, path: &'static str, duty: StoreDuty) -> Option<Stated<StoreDuty>> {
    setting_or(resource, path, false)
        .filter(|flag| !flag.value)
        .map(|flag| flag.with(duty))
}

/// The engine of a name or a version: `aurora-postgresql`, `POSTGRES_17`.
fn engine_at(resource: &ShownResource, path: &'static str) -> StoreEngine {
    match resource.text(path).unwrap_or_default().to_ascii_lowercase() {
        name if name.contains("postgres") => StoreEngine::Postgres,
        name if name.starts_with("redis") || name.starts_with("valkey") => StoreEngine::Redis,
        _ => StoreEngine::Other,
    }
}

fn new_store(resource: &ShownResource, engine: StoreEngine, service: ManagedService) -> DataStore<'_> {
    let store = DataStore::new(&resource.address, resource.span, engine, StoreRunner::Provider(service));
    DataStore {
        resource: Some(resource),
        ..store
    }
}

/// A read replica does not count as a member: the provider never promotes it by itself.
fn set_zonal_standby(store: &mut DataStore<'_>, has_standby: Option<Stated<bool>>) {
    store.members = has_standby.map(|flag| flag.with(1 + u32::from(flag.value)));
    if let Some(flag) = has_standby.filter(|flag| flag.value) {
        store.over_zones = Some(flag.with(MemberSpread::Required));
        store.replication = Some(flag.with(StoreReplication::Synchronous {
            standbys: 1,
            strict: false,
        }));
    }
}

fn set_daily_backups(store: &mut DataStore<'_>, days: Option<Stated<u32>>) {
    let Some(days) = days else { return };
    if days.value == 0 {
        store.switched_off.push(days.with(StoreDuty::Backups));
        return;
    }
    let retention = Some(days.with(BackupRetention::Days(days.value)));
    let location = Some(BackupSite {
        retention,
        ..BackupSite::new(days.span)
    });
    store.backups.push(StoreBackup {
        location,
        ..StoreBackup::new(days.span, BackupForm::Snapshot)
    });
}

/// The spread of two or more members whose zones are all known.
fn zone_spread<'a>(zones: impl Iterator<Item = Option<&'a ShownAttribute>>) -> Option<Stated<MemberSpread>> {
    let zones: Vec<&ShownAttribute> = zones
        .map(|zone| zone.filter(|zone| !zone.is_unknown()))
        .collect::<Option<_>>()?;
    let second = zones.get(1)?;
    let is_one = zones.iter().all(|zone| zone.value == second.value);
    Some(Stated::new(
        if is_one {
            MemberSpread::Together
        } else {
            MemberSpread::Required
        },
        second.span,
        second.path,
    ))
}

fn set_rds_safeguards(store: &mut DataStore<'_>, resource: &ShownResource, default_days: u32) {
    set_daily_backups(store, setting_or(resource, "backup_retention_period", default_days));
    store
        .archives
        .extend(store.backups.iter().map(|backup| BackupSite::new(backup.span)));
    store.switched_off.extend(switch_off(
        resource,
        "deletion_protection",
        StoreDuty::DeletionProtection,
    ));
    let plain = setting::<bool>(resource, "storage_encrypted").filter(|flag| !flag.value);
    store
        .switched_off
        .extend(plain.map(|flag| flag.with(StoreDuty::Encryption)));
    let skipped = setting::<bool>(resource, "skip_final_snapshot").filter(|flag| flag.value);
    store
        .switched_off
        .extend(skipped.map(|flag| flag.with(StoreDuty::FinalBackup)));
}

fn read_rds_instance(resource: &ShownResource) -> DataStore<'_> {
    let mut store = new_store(resource, engine_at(resource, "engine"), ManagedService::Rds);
    store.is_standby = resource.get("replicate_source_db").is_some();
    set_zonal_standby(&mut store, setting_or(resource, "multi_az", false));
    if !store.is_standby {
        set_rds_safeguards(&mut store, resource, 0);
    }
    store
}

fn read_rds_cluster<'a>(
    resource: &'a ShownResource,
    instances: &[&ShownResource],
    writers: &BTreeMap<&str, &str>,
) -> DataStore<'a> {
    // Only a Multi-AZ cluster has a class of its own. It always has three instances in three zones.
    let class = setting::<String>(resource, "db_cluster_instance_class");
    let mut store = new_store(
        resource,
        engine_at(resource, "engine"),
        if class.is_some() {
            ManagedService::Rds
        } else {
            ManagedService::Aurora
        },
    );
    store.is_standby = match resource.text("arn").and_then(|arn| writers.get_key_value(arn)) {
        Some((own, writer)) => own != writer,
        None => ["replication_source_identifier", "source_region"]
            .iter()
            .any(|key| resource.get(key).is_some()),
    };
    if store.is_standby {
        return store;
    }
    if let Some(class) = class {
        store.members = Some(class.with(3));
        store.over_zones = Some(class.with(MemberSpread::Required));
    } else if !instances.is_empty() {
        store.members = Some(Stated::new(
            instances.len() as u32,
            resource.span,
            "aws_rds_cluster_instance",
        ));
        store.over_zones = zone_spread(instances.iter().map(|instance| instance.get("availability_zone")));
    }
    set_rds_safeguards(&mut store, resource, 1);
    store
}

/// The members of a shard, from the number of its replicas.
fn with_primary(replicas: Stated<u32>) -> Stated<u32> {
    replicas.with(replicas.value.saturating_add(1))
}

fn read_replication_group(resource: &ShownResource) -> DataStore<'_> {
    let mut store = new_store(resource, StoreEngine::Redis, ManagedService::ElastiCache);
    store.shards = setting::<u32>(resource, "num_node_groups").filter(|shards| shards.value > 1);
    // A state has both numbers, and the first counts the nodes of all shards.
    let nodes = setting(resource, "num_cache_clusters").filter(|_| store.shards.is_none());
    store.members = nodes.or_else(|| setting(resource, "replicas_per_node_group").map(with_primary));
    if store.members.is_none_or(|members| members.value > 1) {
        store
            .switched_off
            .extend(switch_off(resource, "automatic_failover_enabled", StoreDuty::Failover));
        store.over_zones = zone_spread(resource.all("preferred_cache_cluster_azs").map(Some)).or_else(|| {
            let flag = setting_or(resource, "multi_az_enabled", false)?;
            Some(flag.with(if flag.value {
                MemberSpread::Required
            } else {
                MemberSpread::Unconstrained
            }))
        });
    }
    // The snapshots of a Global Datastore may be taken in another region.
    let is_global = resource
        .get("global_replication_group_id")
        .is_some_and(|id| id.reference().is_some());
    let days = setting_or(resource, "snapshot_retention_limit", 0);
    set_daily_backups(&mut store, days.filter(|days| days.value > 0 || !is_global));
    store
}

/// A Redis outside a replication group, which has one node.
fn read_cache_node(resource: &ShownResource) -> Option<DataStore<'_>> {
    if engine_at(resource, "engine") != StoreEngine::Redis || resource.text("replication_group_id").is_some() {
        return None;
    }
    let mut store = new_store(resource, StoreEngine::Redis, ManagedService::ElastiCache);
    store.members = Some(Stated::new(1, resource.span, "aws_elasticache_replication_group"));
    set_daily_backups(&mut store, setting_or(resource, "snapshot_retention_limit", 0));
    Some(store)
}

fn read_cloud_sql(resource: &ShownResource) -> DataStore<'_> {
    const RETAINED: &str = "settings.backup_configuration.backup_retention_settings.retained_backups";
    const RECOVERY: &str = "settings.backup_configuration.point_in_time_recovery_enabled";
    let mut store = new_store(
        resource,
        engine_at(resource, "database_version"),
        ManagedService::CloudSql,
    );
    store.is_standby = resource
        .get("master_instance_name")
        .is_some_and(|name| name.reference().is_some());
    let availability = setting_or(resource, "settings.availability_type", "ZONAL".to_owned());
    set_zonal_standby(&mut store, availability.map(|kind| kind.with(kind.value == "REGIONAL")));
    if store.is_standby {
        return store;
    }
    if let Some(off) = switch_off(resource, "settings.backup_configuration.enabled", StoreDuty::Backups) {
        store.switched_off.push(off);
    } else {
        set_daily_backups(&mut store, setting_or(resource, RETAINED, 7));
        if store.engine == StoreEngine::Postgres {
            store
                .switched_off
                .extend(switch_off(resource, RECOVERY, StoreDuty::Archiving));
        }
        let recovery = setting::<bool>(resource, RECOVERY).filter(|flag| flag.value);
        store.archives.extend(recovery.map(|flag| BackupSite::new(flag.span)));
    }
    // Terraform and the API each have a protection, and either stops an apply.
    let in_api = switch_off(
        resource,
        "settings.deletion_protection_enabled",
        StoreDuty::DeletionProtection,
    );
    let in_terraform = setting::<bool>(resource, "deletion_protection").filter(|flag| !flag.value);
    store
        .switched_off
        .extend(in_api.zip(in_terraform).map(|(duty, flag)| flag.with(duty.value)));
    store
}

fn read_memorystore(resource: &ShownResource) -> DataStore<'_> {
    let mut store = new_store(resource, StoreEngine::Redis, ManagedService::Memorystore);
    let Some(tier) = setting_or(resource, "tier", "BASIC".to_owned()) else {
        return store;
    };
    if tier.value == "BASIC" {
        store.members = Some(tier.with(1));
    } else {
        let replicas = setting::<u32>(resource, "replica_count").filter(|replicas| replicas.value > 0);
        store.members = Some(replicas.map_or(tier.with(2), with_primary));
        store.over_zones = Some(tier.with(MemberSpread::Required));
    }
    store
}

fn read_memorystore_cluster(resource: &ShownResource) -> DataStore<'_> {
    let mut store = new_store(resource, StoreEngine::Redis, ManagedService::Memorystore);
    store.shards = setting::<u32>(resource, "shard_count").filter(|shards| shards.value > 1);
    store.members = setting_or(resource, "replica_count", 0).map(with_primary);
    store.over_zones = setting_or(resource, "zone_distribution_config.mode", "MULTI_ZONE".to_owned()).map(|mode| {
        mode.with(if mode.value == "SINGLE_ZONE" {
            MemberSpread::Together
        } else {
            MemberSpread::Required
        })
    });
    store
}

/// A bucket of S3 or Cloud Storage.
pub(crate) struct ManagedBucket<'a> {
    pub name: &'a str,
    /// Whether a deleted or overwritten object can be restored; `None` if that is unknown.
    pub keeps_versions: Option<Stated<bool>>,
}

pub(crate) fn read_buckets(files: &FileSet) -> Vec<ManagedBucket<'_>> {
    let resources = &files.terraform().resources;
    let versioning = AttachedResources::new(resources, "aws_s3_bucket_versioning", "bucket");
    let buckets = resources.iter().filter_map(|bucket| {
        let keeps_versions = match bucket.kind.as_str() {
            // The bucket's own attribute lags behind the separate resource until the next refresh.
            "aws_s3_bucket" => versioning.of(bucket).and_then(|attached| match attached.first() {
                Some(own) => setting::<String>(own, "versioning_configuration.status")
                    .map(|status| status.with(status.value == "Enabled")),
                None => {
                    let is_enabled = bucket.text("versioning.enabled") == Some("true");
                    Some(Stated::new(is_enabled, bucket.span, "aws_s3_bucket_versioning"))
                }
            }),
            "google_storage_bucket" => {
                // Soft deletion is on by default.
                let deletes_softly = bucket.text("soft_delete_policy.retention_duration_seconds") != Some("0");
                setting_or(bucket, "versioning.enabled", false).map(|flag| flag.with(flag.value || deletes_softly))
            }
            _ => return None,
        };
        Some(ManagedBucket {
            name: &bucket.address,
            keeps_versions,
        })
    });
    buckets.collect()
}
