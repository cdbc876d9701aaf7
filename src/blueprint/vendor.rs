//! One view of the PostgreSQL and Redis that vendors run.
//!
//! The providers' times are constants of the assessment, so that a blueprint can replace them.

use std::collections::BTreeMap;

pub(crate) use super::offer::{Days, Vendor};
use super::raw::{self, Host};
use super::units::Duration;
use super::{Blueprint, ItemRef, Region, names};
use crate::document::Path;
use crate::path;

/// One day, the unit in which providers keep backups.
pub(crate) const DAY: u64 = 86_400;
/// The default backup retention of a store that Terraform creates.
const DEFAULT_RETENTION: Duration = Duration::from_secs(7 * DAY);

/// A store's fields as written.
#[derive(Debug, Clone, Copy)]
pub(crate) enum StoreSpec<'a> {
    Postgres(&'a raw::Postgres),
    Redis(&'a raw::Redis),
}

/// A store that a provider runs.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ManagedStore<'a> {
    pub vendor: Vendor,
    pub name: &'a str,
    pub engine: StoreSpec<'a>,
    spec: &'a raw::Blueprint,
}

/// Every store that a provider runs: PostgreSQL, then Redis.
pub(crate) fn managed_stores(spec: &raw::Blueprint) -> impl Iterator<Item = ManagedStore<'_>> {
    let postgres = spec
        .postgres
        .keys()
        .filter_map(|name| ManagedStore::find_postgres(spec, name.as_str()));
    postgres.chain(
        spec.redis
            .keys()
            .filter_map(|name| ManagedStore::find_redis(spec, name.as_str())),
    )
}

impl Region {
    /// Whether it or its zones have their names at AWS.
    pub(crate) fn has_aws_name(&self) -> bool {
        super::is_aws_region(self.aws_region())
    }
}

impl Blueprint {
    /// The store of a reference such as `postgres.main`, if a provider runs it.
    pub(crate) fn managed_store(&self, item: &str) -> Option<ManagedStore<'_>> {
        ManagedStore::from_reference(&self.spec, item)
    }
}

impl<'a> ManagedStore<'a> {
    pub(crate) fn from_reference(spec: &'a raw::Blueprint, item: &str) -> Option<Self> {
        match ItemRef::parse(item)? {
            ItemRef::Postgres(name) => Self::find_postgres(spec, name),
            ItemRef::Redis(name) => Self::find_redis(spec, name),
            _ => None,
        }
    }

    pub(crate) fn find_postgres(spec: &'a raw::Blueprint, name: &str) -> Option<Self> {
        let (name, own) = spec.postgres.get_key_value(name)?;
        Some(Self {
            vendor: Vendor::for_postgres(own)?,
            name: name.as_str(),
            engine: StoreSpec::Postgres(own),
            spec,
        })
    }

    pub(crate) fn find_redis(spec: &'a raw::Blueprint, name: &str) -> Option<Self> {
        let (name, own) = spec.redis.get_key_value(name)?;
        Some(Self {
            vendor: Vendor::for_redis(own)?,
            name: name.as_str(),
            engine: StoreSpec::Redis(own),
            spec,
        })
    }

    pub(crate) const fn section(&self) -> &'static str {
        match self.engine {
            StoreSpec::Postgres(_) => "postgres",
            StoreSpec::Redis(_) => "redis",
        }
    }

    /// The reference, such as `postgres.main`.
    pub(crate) fn item_ref(&self) -> String {
        match self.engine {
            StoreSpec::Postgres(_) => ItemRef::Postgres(self.name).to_string(),
            StoreSpec::Redis(_) => ItemRef::Redis(self.name).to_string(),
        }
    }

    pub(crate) fn blueprint_path(&self) -> Path {
        path![self.section(), self.name]
    }

    /// The field that names the provider.
    pub(crate) fn vendor_field(&self) -> Path {
        self.blueprint_path()
            .key(if matches!(self.engine, StoreSpec::Postgres(_)) {
                "manager"
            } else {
                "platform"
            })
    }

    pub(crate) const fn instance(&self) -> Option<&'a raw::Instance> {
        match self.engine {
            StoreSpec::Postgres(own) => own.instance.as_ref(),
            StoreSpec::Redis(own) => own.instance.as_ref(),
        }
    }

    /// If this is set, Terraform creates the store.
    pub(crate) fn instance_class(&self) -> Option<&'a str> {
        self.instance()?.class.as_deref()
    }

    /// Whether the rendered Terraform creates it.
    pub(crate) fn is_created(&self) -> bool {
        let on_memorystore = || {
            self.spec
                .redis
                .get(self.name)
                .is_some_and(|store| self.spec.creates_memorystore(store))
        };
        self.instance_class().is_some() || (self.vendor == Vendor::Memorystore && on_memorystore())
    }

    /// The identifier without a region suffix.
    pub(crate) fn base_id(&self) -> String {
        let own = self.instance().and_then(|instance| instance.id.as_ref());
        own.map_or_else(
            || format!("{}-{}", self.spec.metadata.name, self.name),
            ToString::to_string,
        )
    }

    /// The identifier in a region. A copy includes the region, because some providers' names are global.
    pub(crate) fn id_in(&self, region: &Region) -> String {
        match self.instance().and_then(|instance| instance.ids.get(&region.name)) {
            Some(own) => own.to_string(),
            None if region.is_primary() || !self.is_replicated() => self.base_id(),
            None => format!("{}-{}", self.base_id(), region.name),
        }
    }

    /// The regions that hold a copy of the primary region's data.
    pub(crate) fn replica_regions(&self) -> &'a [String] {
        match self.engine {
            StoreSpec::Postgres(own) => own.cross_region.as_ref().map_or(&[], |cross| &cross.to),
            StoreSpec::Redis(own) => own.cross_region.as_ref().map_or(&[], |cross| &cross.to),
        }
    }

    /// Whether it has copies in other regions, or had some before their regions were lost.
    pub(crate) fn is_replicated(&self) -> bool {
        match self.engine {
            StoreSpec::Postgres(own) => own.cross_region.is_some(),
            StoreSpec::Redis(own) => own.is_replicated(),
        }
    }

    /// Whether the provider's own replication makes the copies, and not a logical subscription.
    pub(crate) fn has_native_replication(&self) -> bool {
        let is_logical = |cross: &raw::CrossRegion| cross.mode == raw::CrossRegionMode::Logical;
        self.is_replicated()
            && !matches!(self.engine, StoreSpec::Postgres(own) if own.cross_region.as_ref().is_some_and(is_logical))
    }

    pub(crate) fn in_region(&self, region: &Region) -> bool {
        match self.engine {
            StoreSpec::Postgres(_) => region.is_primary() || self.replica_regions().contains(&region.name),
            StoreSpec::Redis(own) => own.runs_in(&region.name, region.is_primary()),
        }
    }

    /// Whether the store in a region takes writes. Every region of MemoryDB does (F-MS-145).
    pub(crate) fn writes_in(&self, region: &Region) -> bool {
        self.in_region(region)
            && (region.is_primary() || !self.is_replicated() || self.vendor.offer().writes_in_every_region)
    }

    /// The region whose store the services of a region write to.
    pub(crate) fn writer_region<'r>(&self, regions: &'r [Region], from: &'r Region) -> Option<&'r Region> {
        std::iter::once(from)
            .chain(regions)
            .find(|region| self.writes_in(region))
    }

    pub(crate) const fn endpoint(&self) -> Option<&'a Host> {
        match self.engine {
            StoreSpec::Postgres(own) => own.endpoint.as_ref(),
            StoreSpec::Redis(own) => own.endpoint.as_ref(),
        }
    }

    pub(crate) const fn reader_endpoint(&self) -> Option<&'a Host> {
        match self.engine {
            StoreSpec::Postgres(own) => own.reader_endpoint.as_ref(),
            StoreSpec::Redis(own) => own.reader_endpoint.as_ref(),
        }
    }

    pub(crate) fn endpoints(&self) -> Option<&'a BTreeMap<String, Host>> {
        match self.engine {
            StoreSpec::Postgres(own) => own.cross_region.as_ref().map(|cross| &cross.endpoints),
            StoreSpec::Redis(own) => own.cross_region.as_ref().map(|cross| &cross.endpoints),
        }
    }

    /// The address of the store in a region that has one.
    pub(crate) fn address_in(&self, region: &Region) -> Option<&'a Host> {
        self.endpoints()
            .and_then(|all| all.get(&region.name))
            .or(self.endpoint())
    }

    /// The field that holds that address.
    pub(crate) fn address_field(&self, region: &Region) -> Path {
        match self.endpoints() {
            Some(_) => self
                .blueprint_path()
                .key("crossRegion")
                .key("endpoints")
                .key(&region.name),
            None => self.blueprint_path().key("endpoint"),
        }
    }

    pub(crate) const fn port(&self) -> u16 {
        match self.engine {
            StoreSpec::Postgres(own) => own.ports.postgres,
            StoreSpec::Redis(own) => own.ports.redis,
        }
    }

    /// The number of standbys per region. Without `members`, one is assumed.
    pub(crate) fn standby_count(&self) -> u32 {
        match self.engine {
            StoreSpec::Postgres(own) => own.members.unwrap_or(2).saturating_sub(1),
            StoreSpec::Redis(own) => own.replicas_per_shard(),
        }
    }

    /// The field that sets that number.
    pub(crate) fn standbys_field(&self) -> Path {
        self.blueprint_path()
            .key(if matches!(self.engine, StoreSpec::Postgres(_)) {
                "members"
            } else {
                "replicasPerShard"
            })
    }

    /// The retention of the provider's backups, as written.
    pub(crate) fn written_retention(&self) -> Option<Duration> {
        match self.engine {
            StoreSpec::Postgres(own) => own.point_in_time,
            StoreSpec::Redis(_) => self.instance()?.snapshots,
        }
    }

    /// The same, with what Terraform sets where nothing is written.
    pub(crate) fn retention(&self) -> Option<Duration> {
        self.written_retention()
            .or(self.instance_class().map(|_| DEFAULT_RETENTION))
    }

    pub(crate) fn retention_days(&self) -> Option<u64> {
        self.retention().map(|time| time.secs() / DAY)
    }

    pub(crate) fn retention_field(&self) -> Path {
        match self.engine {
            StoreSpec::Postgres(_) => self.blueprint_path().key("pointInTime"),
            StoreSpec::Redis(_) => self.blueprint_path().key("instance").key("snapshots"),
        }
    }

    /// The region to which its backups are replicated, as written.
    pub(crate) fn backups_to(&self) -> Option<&'a str> {
        self.instance()?.backups_to.as_deref()
    }

    pub(crate) fn backups_to_field(&self) -> Path {
        self.blueprint_path().key("instance").key("backupsTo")
    }

    /// The name of its runbook, if hagen knows its provider's commands.
    pub(crate) fn runbook_name(&self) -> Option<String> {
        self.vendor
            .has_commands()
            .then(|| format!("provider-{}", self.object_name()))
    }

    /// The name that Terraform gives to what joins its regions.
    pub(crate) fn global_id(&self) -> String {
        format!("{}-global", self.base_id())
    }

    /// The name of its Terraform resources.
    pub(crate) fn resource_name(&self) -> String {
        self.object_name().replace('-', "_")
    }

    /// The name of its objects and pages: `postgres-main`.
    pub(crate) fn object_name(&self) -> String {
        match self.engine {
            StoreSpec::Postgres(_) => names::postgres(self.name),
            StoreSpec::Redis(_) => names::redis(self.name),
        }
    }
}
