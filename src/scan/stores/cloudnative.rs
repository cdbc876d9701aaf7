//! Reads the Clusters of CloudNativePG with their Poolers, ScheduledBackups and ObjectStores.

use super::fields::{
    add_pods, annotation, count_or, entries, field, flag, items, map_node, name_span, new_pods, new_store,
    read_switches, stated_count, stated_text, text,
};
use super::model::{
    BackupForm, BackupRetention, BackupSite, DataStore, Stated, StoreBackup, StoreDuty, StoreEngine, StorePodRole,
    StorePods, StoreReplication, StoreRunner, StoreSource, StoreVolume,
};
use super::placement::{NODE, SchedulingFields};
use super::postgres::{PORT, add_hba, pool_connections};
use super::resources::{ResourceIndex, ResourceKind, resources};
use crate::document::Node;
use crate::knowledge::quantities::barman_retention_days;
use crate::kubernetes::cloudnative_instances::{instance_labels, instance_replication, instance_scheduling};
use crate::kubernetes::tree::ObjectTree;
use crate::scan::objects::Object;
use crate::scan::{FileSet, Kind};

pub(super) const CLUSTER: ResourceKind = ("postgresql.cnpg.io", "Cluster");
pub(super) const POOLER: ResourceKind = ("postgresql.cnpg.io", "Pooler");
pub(super) const SCHEDULE: ResourceKind = ("postgresql.cnpg.io", "ScheduledBackup");
pub(super) const OBJECT_STORE: ResourceKind = ("barmancloud.cnpg.io", "ObjectStore");

pub(super) fn read_clusters(files: &FileSet) -> Vec<DataStore<'_>> {
    let by_cluster = |kind| ResourceIndex::new(files, resources(files, kind), "spec.cluster.name");
    let poolers = by_cluster(POOLER);
    let schedules = by_cluster(SCHEDULE);
    let whole = resources(files, OBJECT_STORE).filter(|it| field(it.node, "spec.configuration").is_some());
    let buckets = ResourceIndex::new(files, whole, "metadata.name");
    let read = |cluster| {
        let mut store = read_cluster(cluster);
        read_archives(&mut store, cluster, &buckets);
        store.source = read_source(cluster, &buckets);
        store.restored_from = read_recovery(cluster, &buckets);
        for schedule in schedules.referrers(cluster) {
            store.backups.push(StoreBackup {
                object: Some(schedule),
                ..read_backup(&store, cluster.node, schedule.node)
            });
        }
        for pooler in poolers.referrers(cluster) {
            add_pooler(&mut store, pooler);
        }
        store
    };
    resources(files, CLUSTER).map(read).collect()
}

/// The `schedule` of every ScheduledBackup, with or without its Cluster.
pub(crate) fn backup_schedules(files: &FileSet) -> impl Iterator<Item = Stated<&str>> {
    resources(files, SCHEDULE).filter_map(|schedule| stated_text(schedule.node, "spec.schedule"))
}

fn read_cluster(cluster: Object<'_>) -> DataStore<'_> {
    let node = cluster.node;
    let mut store = new_store(cluster, StoreEngine::Postgres, StoreRunner::CloudNativePg);
    store.is_partial = field(node, "spec.storage").is_none() || field(node, "spec.instances").is_none();
    store.members = stated_count(node, "spec.instances");
    store.replication = read_replication(node);
    let restore_time = text(node, "spec.bootstrap.recovery.recoveryTarget.targetTime");
    store.is_restore_form = restore_time.is_some_and(|time| time.starts_with(char::is_alphabetic));
    let own_name = text(node, "spec.replica.self").unwrap_or(store.name);
    store.is_standby = flag(node, "spec.replica.enabled", true).is_some()
        || text(node, "spec.replica.primary").is_some_and(|primary| primary != own_name);
    let size = |path| {
        let storage = field(node, path)?;
        stated_text(storage, "size").or_else(|| stated_text(storage, "pvcTemplate.resources.requests.storage"))
    };
    let data = size("spec.storage");
    let wal = size("spec.walStorage");
    let volume = StoreVolume::Persistent {
        size: data.map(|it| it.value),
        wal_size: wal.map(|it| it.value),
    };
    store.volume = wal.or(data).map(|at| at.with(volume));
    store.memory = stated_text(node, "spec.resources.limits.memory");
    store.failover_delay = stated_count(node, "spec.failoverDelay");
    store.keeps_slots = flag(node, "spec.replicationSlots.highAvailability.enabled", false).is_none();
    store.switched_off = read_duties(node);
    store.parameters = entries(node, "spec.postgresql.parameters").iter().collect();
    store.configs.push((
        Kind::Postgres,
        map_node(store.span, store.parameters.iter().copied().cloned()),
    ));
    add_hba(&mut store, items(node, "spec.postgresql.pg_hba"));
    add_members(&mut store, node);
    read_placement(&mut store, node);
    store.secrets = list_secrets(node, store.name);
    store
}

fn list_secrets(node: &Node, name: &str) -> Vec<String> {
    let owners = entries(node, "spec.bootstrap")
        .iter()
        .map(|method| text(&method.value, "secret.name"));
    let roles = items(node, "spec.managed.roles").map(|role| text(role, "passwordSecret.name"));
    let given = owners
        .chain(roles)
        .chain([text(node, "spec.superuserSecret.name")])
        .flatten()
        .map(str::to_owned);
    given
        .chain(["app", "superuser"].map(|suffix| format!("{name}-{suffix}")))
        .collect()
}

fn read_replication(node: &Node) -> Option<Stated<StoreReplication>> {
    let count = match field(node, "spec.postgresql.synchronous") {
        Some(_) => stated_count(node, "spec.postgresql.synchronous.number")?,
        None => count_or(node, "spec.maxSyncReplicas", 0)?,
    };
    Some(count.with(instance_replication(node.at("spec"))?))
}

fn read_duties(node: &Node) -> Vec<Stated<StoreDuty>> {
    let flags = [
        ("spec.enablePDB", false, StoreDuty::DisruptionBudget),
        ("spec.nodeMaintenanceWindow.inProgress", true, StoreDuty::Reconciliation),
        ("spec.probes.liveness.isolationCheck.enabled", false, StoreDuty::Fencing),
    ];
    let annotations = [
        ("cnpg.io/skipWalArchiving", "enabled", StoreDuty::Archiving),
        (
            "cnpg.io/skipEmptyWalArchiveCheck",
            "enabled",
            StoreDuty::EmptyArchiveCheck,
        ),
        ("cnpg.io/reconciliationLoop", "disabled", StoreDuty::Failover),
        ("cnpg.io/hibernation", "on", StoreDuty::Serving),
    ];
    let mut duties = read_switches(node, &flags);
    for (name, value, duty) in annotations {
        duties.extend(
            annotation(node, name)
                .filter(|found| found.value == value)
                .map(|at| at.with(duty)),
        );
    }
    let fenced = annotation(node, "cnpg.io/fencedInstances").filter(|list| list.value.contains('"'));
    let duty = |list: &str| {
        if list.contains('*') {
            StoreDuty::Serving
        } else {
            StoreDuty::SomeMembers
        }
    };
    duties.extend(fenced.map(|list| list.with(duty(list.value))));
    duties
}

fn read_placement(store: &mut DataStore<'_>, node: &Node) {
    let disabled = flag(node, "spec.affinity.enablePodAntiAffinity", false);
    let key = stated_text(node, "spec.affinity.topologyKey");
    let key = key.unwrap_or(Stated::new(NODE, store.span, "spec.affinity.topologyKey"));
    let fields = instance_scheduling(node.at("spec"), disabled.is_none());
    fields.apply(store, disabled.unwrap_or(key.with(())));
}

fn add_members<'a>(store: &mut DataStore<'a>, node: &'a Node) {
    let name = store.name;
    let pods = new_pods(
        StorePodRole::Members,
        store.members,
        &[field(node, "spec.inheritedMetadata.labels")],
        &instance_labels(name),
    );
    let disabled = || items(node, "spec.managed.services.disabledDefaultServices").filter_map(Node::scalar);
    let defaults = ["rw", "ro", "r"]
        .into_iter()
        .filter(|suffix| !disabled().any(|it| &*it.text == *suffix));
    let additional = items(node, "spec.managed.services.additional")
        .filter_map(|service| text(service, "serviceTemplate.metadata.name").map(str::to_owned));
    add_pods(
        store,
        pods,
        PORT,
        defaults.map(|suffix| format!("{name}-{suffix}")).chain(additional),
    );
}

fn add_pooler<'a>(store: &mut DataStore<'a>, pooler: Object<'a>) {
    let count = count_or(pooler.node, "spec.instances", 1);
    let labels = [
        ("app.kubernetes.io/component", "pooler"),
        ("app.kubernetes.io/instance", store.name),
        ("app.kubernetes.io/managed-by", "cloudnative-pg"),
        ("app.kubernetes.io/name", "postgresql"),
        ("cnpg.io/cluster", store.name),
        ("cnpg.io/podRole", "pooler"),
        ("cnpg.io/poolerName", pooler.name()),
    ];
    let pods = new_pods(
        StorePodRole::Pooler,
        count,
        &[field(pooler.node, "spec.template.metadata.labels")],
        &labels,
    );
    let pods = SchedulingFields::spread_pods(field(pooler.node, "spec.template.spec"), pods);
    add_pods(
        store,
        StorePods {
            object: Some(pooler),
            ..pods
        },
        PORT,
        [pooler.name().to_owned()],
    );
    store.switched_off.extend(read_switches(
        pooler.node,
        &[("spec.pgbouncer.paused", true, StoreDuty::Pooling)],
    ));
    if text(pooler.node, "spec.type").is_none_or(|kind| kind == "rw") {
        store
            .pools
            .extend(pool_connections(count, field(pooler.node, "spec.pgbouncer.parameters")));
    }
}

fn read_archives<'a>(store: &mut DataStore<'a>, cluster: Object<'a>, buckets: &ResourceIndex<'a>) {
    if let Some(bucket) = field(cluster.node, "spec.backup.barmanObjectStore") {
        let mut site = barman_site(bucket, text(bucket, "serverName").unwrap_or(store.name));
        site.retention = read_retention(cluster.node, "spec.backup.retentionPolicy");
        store.archives.push(site);
    }
    let mut disabled = None;
    for plugin in items(cluster.node, "spec.plugins") {
        let is_archiver = flag(plugin, "isWALArchiver", true).is_some();
        if !is_archiver && field(plugin, "parameters.barmanObjectName").is_none() {
            continue;
        }
        if let Some(at) = flag(plugin, "enabled", false) {
            disabled = Some(at.with(StoreDuty::Archiving));
            continue;
        }
        if !is_archiver && store.archives.is_empty() {
            let span = field(plugin, "isWALArchiver").map_or(name_span(plugin), |value| value.span);
            store
                .switched_off
                .push(Stated::new(StoreDuty::ArchiverCheck, span, "isWALArchiver"));
        }
        let site = plugin_site(cluster, plugin, store.name, buckets);
        store.archives.push(site.unwrap_or(BackupSite::new(name_span(plugin))));
    }
    store
        .switched_off
        .extend(disabled.filter(|_| store.archives.is_empty()));
}

fn plugin_site<'a>(
    cluster: Object<'a>,
    plugin: &Node,
    server: &str,
    buckets: &ResourceIndex<'a>,
) -> Option<BackupSite<'a>> {
    let bucket = buckets
        .resolve(cluster, text(plugin, "parameters.barmanObjectName")?)?
        .node;
    let site = barman_site(
        field(bucket, "spec.configuration")?,
        text(plugin, "parameters.serverName").unwrap_or(server),
    );
    let object_store = text(bucket, "metadata.name");
    Some(BackupSite {
        object_store,
        retention: read_retention(bucket, "spec.retentionPolicy"),
        ..site
    })
}

fn barman_site<'a>(bucket: &'a Node, server: &str) -> BackupSite<'a> {
    let Some(path) = stated_text(bucket, "destinationPath") else {
        return BackupSite::new(bucket.span);
    };
    let endpoint = text(bucket, "endpointURL").unwrap_or_default();
    let address = format!("{endpoint} {}/{server}", path.value.trim_end_matches('/'));
    BackupSite {
        address: Some(address),
        is_local: is_in_cluster(endpoint),
        endpoint: text(bucket, "endpointURL"),
        ..BackupSite::new(path.span)
    }
}

fn is_in_cluster(url: &str) -> bool {
    url.split([':', '/'])
        .any(|part| part.ends_with(".svc") || part.ends_with(".svc.cluster.local"))
}

fn read_retention(node: &Node, path: &'static str) -> Option<Stated<BackupRetention>> {
    let Some(policy) = stated_text(node, path) else {
        return Some(Stated::new(BackupRetention::Forever, name_span(node), path));
    };
    Some(policy.with(BackupRetention::Days(barman_retention_days(policy.value)?)))
}

fn read_backup<'a>(store: &DataStore<'a>, cluster: &Node, schedule: &'a Node) -> StoreBackup<'a> {
    let span = name_span(schedule);
    let method = stated_text(schedule, "spec.method").unwrap_or(Stated::new("barmanObjectStore", span, "spec.method"));
    let runs_it = |plugin: &Node| {
        text(plugin, "name") == text(schedule, "spec.pluginConfiguration.name")
            && flag(plugin, "enabled", false).is_none()
    };
    let absent = |path: &'static str| field(cluster, path).is_none().then_some(path);
    let (form, lacks) = match method.value {
        "barmanObjectStore" => (BackupForm::Base, absent("spec.backup.barmanObjectStore")),
        "volumeSnapshot" => (BackupForm::Snapshot, absent("spec.backup.volumeSnapshot")),
        "plugin" => (
            BackupForm::Base,
            (!items(cluster, "spec.plugins").any(runs_it)).then_some("spec.plugins"),
        ),
        _ => (BackupForm::Base, None),
    };
    // The first of six fields is the second.
    let time = stated_text(schedule, "spec.schedule").and_then(|time| match time.value.split_whitespace().count() {
        6 => Some(time.with(time.value.trim().split_once(char::is_whitespace)?.1)),
        _ => time.value.starts_with('@').then_some(time),
    });
    StoreBackup {
        schedule: time,
        with_seconds: stated_text(schedule, "spec.schedule"),
        suspended: flag(schedule, "spec.suspend", true),
        lacks: lacks.map(|path| method.with(path)),
        location: store.archives.first().filter(|_| form == BackupForm::Base).cloned(),
        ..StoreBackup::new(span, form)
    }
}

fn read_source<'a>(cluster: Object<'a>, buckets: &ResourceIndex<'a>) -> Option<Stated<StoreSource<'a>>> {
    let node = cluster.node;
    let name = stated_text(node, "spec.replica.source")?;
    let external = items(node, "spec.externalClusters").find(|other| text(other, "name") == Some(name.value))?;
    let role = stated_text(node, "spec.replica.enabled").or_else(|| stated_text(node, "spec.replica.primary"));
    Some(role.unwrap_or(name).with(StoreSource {
        name: Some(name.value),
        host: text(external, "connectionParameters.host"),
        archive: external_archive(cluster, external, buckets),
    }))
}

fn read_recovery<'a>(cluster: Object<'a>, buckets: &ResourceIndex<'a>) -> Option<Stated<String>> {
    let name = stated_text(cluster.node, "spec.bootstrap.recovery.source")?;
    let external =
        items(cluster.node, "spec.externalClusters").find(|other| text(other, "name") == Some(name.value))?;
    Some(name.with(external_archive(cluster, external, buckets)?))
}

/// The address of the archive of an entry in `externalClusters`.
fn external_archive<'a>(cluster: Object<'a>, external: &'a Node, buckets: &ResourceIndex<'a>) -> Option<String> {
    let name = text(external, "name")?;
    match field(external, "barmanObjectStore") {
        Some(bucket) => barman_site(bucket, text(bucket, "serverName").unwrap_or(name)).address,
        None => plugin_site(cluster, field(external, "plugin")?, name, buckets)?.address,
    }
}
