//! What people must set at a provider themselves, for the stores that no rendered Terraform manages. No other file
//! holds these values as data, so `diff` could not rate a shorter retention without this one.

use std::collections::BTreeSet;

use serde::Serialize;

use crate::blueprint::Blueprint;
use crate::blueprint::units::Duration;
use crate::blueprint::vendor::{self, ManagedStore, StoreSpec, Vendor};
use crate::document::Path;
use crate::path;
use crate::plan::aws::s3_stores;
use crate::plan::google::buckets::gcs_buckets;
use crate::render::artifact::PROVIDER_SETTINGS;
use crate::render::{ArtifactKind, File, Jobs};

#[derive(Serialize)]
struct ProviderSettingsFile {
    stores: Vec<ProviderSettingsRow>,
}

#[derive(Serialize)]
struct ProviderSettingsRow {
    name: String,
    settings: ProviderSettings,
}

#[derive(Serialize)]
#[serde(untagged)]
enum ProviderSettings {
    Store(ProviderStoreSettings),
    Bucket(BucketProtection),
}

#[derive(Default, PartialEq, Serialize)]
struct BucketProtection {
    retention_hours: Option<u64>,
    lock_hours: Option<u64>,
    replica_region: Option<String>,
}

#[derive(Serialize)]
struct ProviderStoreSettings {
    provider: &'static str,
    id: String,
    takes_writes: bool,
    standbys: u32,
    retention_hours: Option<u64>,
    version: Option<String>,
    /// The region to which the backups are replicated.
    #[serde(skip_serializing_if = "Option::is_none")]
    replica_region: Option<String>,
}

fn is_set_up_by_hand(blueprint: &Blueprint, store: &ManagedStore<'_>) -> bool {
    match store.vendor {
        Vendor::Rds | Vendor::Aurora | Vendor::Elasticache => store.instance_class().is_none(),
        Vendor::Supabase => blueprint.spec.platform.supabase.is_none(),
        Vendor::Memorystore => blueprint.spec.platform.google.is_none(),
        Vendor::CloudSql | Vendor::Memorydb => true,
        Vendor::Other => store.retention().is_some(),
    }
}

fn whole_hours(time: Duration) -> u64 {
    time.secs() / 3600
}

/// The buckets that have a protection which no rendered Terraform sets.
fn buckets_set_up_by_hand(blueprint: &Blueprint) -> Vec<(Path, BucketProtection)> {
    let spec = &blueprint.spec;
    let protection = |retention: Option<Duration>, lock: Option<Duration>, replica: &Option<String>| BucketProtection {
        retention_hours: retention.map(whole_hours),
        lock_hours: lock.map(whole_hours),
        replica_region: replica.clone(),
    };
    let backups = spec.backup.iter();
    let backups = backups.map(|(name, it)| {
        (
            path!["backup", name],
            protection(it.retention, it.immutable, &it.replicate_to),
        )
    });
    let data = spec
        .storage
        .iter()
        .map(|(name, it)| (path!["storage", name], protection(it.versions, None, &it.replicate_to)));
    let mut in_terraform: BTreeSet<String> = s3_stores(blueprint).into_keys().collect();
    if spec.platform.google.is_some() {
        in_terraform.extend(gcs_buckets(blueprint).iter().map(|bucket| bucket.origin.to_string()));
    }
    let protected = backups
        .chain(data)
        .filter(|(_, protection)| *protection != BucketProtection::default());
    protected
        .filter(|(origin, _)| !in_terraform.contains(&origin.to_string()))
        .collect()
}

pub(super) fn render_file(blueprint: &Blueprint, jobs: &mut Jobs<'_>) {
    let mut stores = Vec::new();
    let mut origins = Vec::new();
    for store in vendor::managed_stores(&blueprint.spec) {
        if !is_set_up_by_hand(blueprint, &store) {
            continue;
        }
        origins.push(store.blueprint_path());
        for region in blueprint.regions.iter().filter(|region| store.in_region(region)) {
            let settings = ProviderStoreSettings {
                provider: store.vendor.offer().name,
                id: store.id_in(region),
                takes_writes: store.writes_in(region),
                standbys: store.standby_count(),
                retention_hours: store.retention().map(whole_hours),
                replica_region: store
                    .backups_to()
                    .filter(|_| store.writes_in(region))
                    .map(str::to_owned),
                version: match store.engine {
                    StoreSpec::Postgres(own) => Some(own.version().to_string()),
                    StoreSpec::Redis(_) => None,
                },
            };
            let settings = ProviderSettings::Store(settings);
            stores.push(ProviderSettingsRow {
                name: format!("{}/{}", region.name, store.item_ref()),
                settings,
            });
        }
    }
    for (origin, protection) in buckets_set_up_by_hand(blueprint) {
        stores.push(ProviderSettingsRow {
            name: origin.to_string(),
            settings: ProviderSettings::Bucket(protection),
        });
        origins.push(origin);
    }
    if !stores.is_empty() {
        let path = PROVIDER_SETTINGS.to_owned();
        let template = "runbooks/providers/settings.json.tera";
        let file = File {
            path,
            kind: ArtifactKind::Json,
            region: None,
            template,
            origins,
        };
        jobs.push(file, &ProviderSettingsFile { stores });
    }
}
