//! A data store as files describe it, whoever runs it: an operator or a provider.

use crate::diagnostics::Place;
use crate::document::node::Entry;
use crate::document::{Node, Span};
use crate::knowledge::backup_timing::{BackupTiming, ScheduleDialect};
pub(crate) use crate::kubernetes::cloudnative_instances::StoreReplication;
pub(crate) use crate::kubernetes::scheduling::MemberSpread;
use crate::kubernetes::scheduling::{GroupSpread, RuleDefect};
use crate::scan::Kind;
use crate::scan::objects::Object;
use crate::scan::placeholders::has_template_marker;
use crate::scan::terraform::resource::ShownResource;

/// A value with the place that sets it. A default has the place of the nearest key, or of the store's name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Stated<T> {
    pub value: T,
    pub span: Span,
    /// The vendor's name of the field, for messages: `spec.instances`, `multi_az`.
    pub field: &'static str,
}

impl<T> Stated<T> {
    pub(crate) const fn new(value: T, span: Span, field: &'static str) -> Self {
        Self { value, span, field }
    }

    /// Another value that the same field sets.
    pub(crate) const fn with<U>(&self, value: U) -> Stated<U> {
        Stated::new(value, self.span, self.field)
    }

    pub(crate) const fn place(&self) -> Place {
        Place::Span(self.span)
    }
}

impl Stated<&str> {
    /// How often this schedule starts a backup. `None` if another tool has yet to fill it in.
    pub(crate) fn timing(&self, dialect: ScheduleDialect) -> Option<Stated<BackupTiming>> {
        (!has_template_marker(self.value)).then(|| self.with(BackupTiming::read(self.value, dialect)))
    }
}

/// The database program.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum StoreEngine {
    Postgres,
    /// Redis or Valkey.
    Redis,
    /// Any other, such as MySQL.
    Other,
}

/// The operator or service that runs a store.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum StoreRunner {
    CloudNativePg,
    Zalando,
    /// Crunchy's PGO, and Percona's fork of it.
    Crunchy,
    Spotahome,
    OtContainerKit,
    /// An operator of the catalog.
    Listed,
    Provider(ManagedService),
}

/// A provider's service for stores.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ManagedService {
    Rds,
    Aurora,
    ElastiCache,
    CloudSql,
    Memorystore,
}

/// A database cluster or a Redis. `None` means that the files do not tell, unless a field says otherwise.
pub(crate) struct DataStore<'a> {
    pub name: &'a str,
    /// The place of the name.
    pub span: Span,
    pub engine: StoreEngine,
    pub runner: StoreRunner,
    /// The custom resource; `None` for a provider's store.
    pub object: Option<Object<'a>>,
    /// The resource of a provider's store.
    pub resource: Option<&'a ShownResource>,
    /// Whether the object is a patch. It then shows what it sets, but not what the store lacks.
    pub is_partial: bool,
    /// The copies of the data (of each shard) that can take over, including the primary.
    pub members: Option<Stated<u32>>,
    /// `None` if the store is not sharded.
    pub shards: Option<Stated<u32>>,
    pub over_nodes: Option<Stated<MemberSpread>>,
    pub over_zones: Option<Stated<MemberSpread>>,
    /// The skews and the number of zones behind `over_nodes` and `over_zones`, if scheduling fields decide them.
    pub spread: Option<GroupSpread>,
    /// The fault of a topology spread constraint that is meant to spread the members over zones.
    pub zone_rule_defect: Option<Stated<RuleDefect>>,
    /// The topology spread constraints over zones, if nothing else keeps the members in different zones.
    pub zone_constraints: Vec<Node>,
    /// The only zone that the members' selector allows.
    pub pinned_zone: Option<String>,
    pub replication: Option<Stated<StoreReplication>>,
    /// Whether it follows another store and takes no writes.
    pub is_standby: bool,
    /// The store that it follows or has followed, at the field that decides between the two.
    pub source: Option<Stated<StoreSource<'a>>>,
    /// The `BackupSite::address` from which a new cluster takes its data.
    pub restored_from: Option<Stated<String>>,
    /// Whether it is the form for a restore by hand, whose time is still to be filled in.
    pub is_restore_form: bool,
    /// The seconds that a failover waits after the primary has failed.
    pub failover_delay: Option<Stated<u32>>,
    /// Whether the primary keeps a replication slot for a member that is down.
    pub keeps_slots: bool,
    /// PostgreSQL's parameters, as written.
    pub parameters: Vec<&'a Entry>,
    /// The settings in the form of each program's own file, without those that the runner adds.
    pub configs: Vec<(Kind, Node)>,
    /// For each pooler, the connections that it may open to the primary.
    pub pools: Vec<Stated<u32>>,
    pub volume: Option<Stated<StoreVolume<'a>>>,
    /// The memory limit of a member, as a Kubernetes quantity.
    pub memory: Option<Stated<&'a str>>,
    /// The places that receive its write-ahead log. Empty if none was found.
    pub archives: Vec<BackupSite<'a>>,
    /// Whether an object that was not read may name an archive.
    pub may_hide_archive: bool,
    /// The scheduled backups. Empty if none was found; `switched_off` tells when there is none.
    pub backups: Vec<StoreBackup<'a>>,
    pub switched_off: Vec<Stated<StoreDuty>>,
    /// The pods that the operator creates.
    pub pods: Vec<StorePods<'a>>,
    /// The Services that the operator creates, in the namespace of `object`.
    pub services: Vec<StoreService>,
    /// The names of the Secrets that hold its logins.
    pub secrets: Vec<String>,
}

impl<'a> DataStore<'a> {
    /// A store of which nothing else is known yet.
    pub(crate) const fn new(name: &'a str, span: Span, engine: StoreEngine, runner: StoreRunner) -> Self {
        Self {
            name,
            span,
            engine,
            runner,
            object: None,
            resource: None,
            restored_from: None,
            is_restore_form: false,
            is_partial: false,
            members: None,
            shards: None,
            over_nodes: None,
            over_zones: None,
            spread: None,
            zone_rule_defect: None,
            zone_constraints: Vec::new(),
            pinned_zone: None,
            replication: None,
            is_standby: false,
            source: None,
            failover_delay: None,
            keeps_slots: false,
            parameters: Vec::new(),
            configs: Vec::new(),
            pools: Vec::new(),
            volume: None,
            memory: None,
            archives: Vec::new(),
            may_hide_archive: false,
            backups: Vec::new(),
            switched_off: Vec::new(),
            pods: Vec::new(),
            services: Vec::new(),
            secrets: Vec::new(),
        }
    }

    pub(crate) const fn place(&self) -> Place {
        Place::Span(self.span)
    }

    pub(crate) fn parameter(&self, name: &'static str) -> Option<Stated<&'a str>> {
        let entry = *self
            .parameters
            .iter()
            .rev()
            .find(|entry| entry.key.eq_ignore_ascii_case(name))?;
        Some(Stated::new(entry.value.scalar()?.text.trim(), entry.value.span, name))
    }

    pub(crate) fn configs_of(&self, kind: Kind) -> impl Iterator<Item = &Node> {
        self.configs
            .iter()
            .filter(move |(own, _)| *own == kind)
            .map(|(_, tree)| tree)
    }

    /// A number among the settings of its Sentinels.
    pub(crate) fn sentinel_option(&self, name: &'static str) -> Option<Stated<u32>> {
        self.configs_of(Kind::Sentinel)
            .filter_map(Node::map)
            .flatten()
            .find_map(|line| {
                let number = line.value.scalar()?.text.strip_prefix(name)?.rsplit(' ').next()?;
                Some(Stated::new(number.parse().ok()?, line.value.span, name))
            })
    }

    /// The sizes of its groups of pods with one job.
    pub(crate) fn pod_counts(&self, part: StorePodRole) -> impl Iterator<Item = Stated<u32>> {
        self.pods
            .iter()
            .filter(move |pods| pods.part == part)
            .filter_map(|pods| pods.count)
    }

    /// The setting that switches a duty off.
    pub(crate) fn switch(&self, duty: StoreDuty) -> Option<&Stated<StoreDuty>> {
        self.switched_off.iter().find(|switch| switch.value == duty)
    }
}

/// The ways in which a standby names the store that it follows.
pub(crate) struct StoreSource<'a> {
    pub name: Option<&'a str>,
    pub host: Option<&'a str>,
    /// A `BackupSite::address`.
    pub archive: Option<String>,
}

/// The storage of a member.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum StoreVolume<'a> {
    /// Lost with the pod.
    Ephemeral,
    /// The sizes are Kubernetes quantities. `wal_size` is that of a separate volume for the write-ahead log.
    Persistent {
        size: Option<&'a str>,
        wal_size: Option<&'a str>,
    },
}

/// Something that a setting can switch off.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum StoreDuty {
    /// The store is hibernated, fenced or shut down.
    Serving,
    /// Single members are fenced.
    SomeMembers,
    /// A pooler holds back all queries.
    Pooling,
    Failover,
    /// Stopping a primary that is cut off.
    Fencing,
    /// Replacing lost members.
    Reconciliation,
    Authentication,
    /// Refusing an archive that holds another cluster's log.
    EmptyArchiveCheck,
    /// Failing when the program that archives is missing.
    ArchiverCheck,
    /// Archiving of the write-ahead log, and so point-in-time recovery.
    Archiving,
    Backups,
    /// The PodDisruptionBudget that the operator creates.
    DisruptionBudget,
    /// Keeping the data when the store's definition is deleted.
    DeletionProtection,
    /// Taking a last backup when the store is deleted.
    FinalBackup,
    /// Encrypting the volume, and with it the snapshots.
    Encryption,
}

/// A backup that is taken again and again.
pub(crate) struct StoreBackup<'a> {
    pub span: Span,
    /// The object that schedules it, unless that is the store's own.
    pub object: Option<Object<'a>>,
    pub method: BackupForm,
    /// A cron expression without seconds; `None` if it is unknown.
    pub schedule: Option<Stated<&'a str>>,
    /// The schedule as it is written, if its first field is the second.
    pub with_seconds: Option<Stated<&'a str>>,
    /// The setting that suspends it.
    pub suspended: Option<Stated<()>>,
    /// The field that its method needs and that the store lacks.
    pub lacks: Option<Stated<&'static str>>,
    pub location: Option<BackupSite<'a>>,
}

impl StoreBackup<'_> {
    pub(crate) const fn new(span: Span, method: BackupForm) -> Self {
        Self {
            span,
            object: None,
            method,
            schedule: None,
            with_seconds: None,
            suspended: None,
            lacks: None,
            location: None,
        }
    }

    /// How often it runs. `None` if its schedule is unknown.
    pub(crate) fn timing(&self) -> Option<Stated<BackupTiming>> {
        match self.with_seconds {
            Some(schedule) => schedule.timing(ScheduleDialect::CloudNativePg),
            None => self.schedule?.timing(ScheduleDialect::Cron),
        }
    }
}

/// The kind of copy that a backup makes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum BackupForm {
    /// A full copy of the data files.
    Base,
    /// The changes since an earlier backup.
    Incremental,
    Snapshot,
    Dump,
}

/// A place that holds backups or an archive.
#[derive(Debug, Clone)]
pub(crate) struct BackupSite<'a> {
    pub span: Span,
    /// The endpoint, bucket and directory. Two stores with the same address overwrite each other's files.
    pub address: Option<String>,
    /// Whether it lies in the store's own Kubernetes cluster.
    pub is_local: bool,
    /// The address of an object store other than the provider's default.
    pub endpoint: Option<&'a str>,
    /// The name of the ObjectStore that defines it.
    pub object_store: Option<&'a str>,
    /// The name of a repository of pgBackRest.
    pub repository: Option<&'a str>,
    pub region: Option<&'a str>,
    pub retention: Option<Stated<BackupRetention>>,
}

impl BackupSite<'_> {
    /// A location of which nothing else is known yet.
    pub(crate) const fn new(span: Span) -> Self {
        Self {
            span,
            address: None,
            is_local: false,
            endpoint: None,
            object_store: None,
            repository: None,
            region: None,
            retention: None,
        }
    }
}

/// How long backups are kept.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum BackupRetention {
    Forever,
    Days(u32),
    /// The latest full backups.
    Count(u32),
}

/// The job of a group of pods.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum StorePodRole {
    Members,
    Pooler,
    Sentinels,
}

/// A group of pods that an operator creates.
pub(crate) struct StorePods<'a> {
    pub part: StorePodRole,
    pub count: Option<Stated<u32>>,
    /// Every label that a pod may have. The value is `None` if it differs between pods or over time.
    pub labels: Vec<(&'a str, Option<String>)>,
    /// The object that defines them, unless that is the store's own.
    pub object: Option<Object<'a>>,
    /// The names of the Services that lead to them.
    pub hosts: Vec<String>,
    /// The spread of poolers and Sentinels over nodes and over zones. The store has that of its members.
    pub spread: Option<GroupSpread>,
}

/// A Service that an operator creates.
pub(crate) struct StoreService {
    pub name: String,
    pub port: u16,
}
