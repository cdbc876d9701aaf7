//! Reads the clusters of Zalando's postgres-operator.

use super::fields::{
    add_pods, count_or, entries, field, flag, items, new_pods, new_store, stated_count, stated_text, text_entry,
};
use super::model::{
    BackupForm, BackupRetention, BackupSite, DataStore, MemberSpread, Stated, StoreBackup, StoreDuty, StoreEngine,
    StorePodRole, StoreRunner, StoreSource, StoreVolume,
};
use super::placement::{NODE, SchedulingFields};
use super::postgres::{PORT, add_hba, add_patroni};
use super::resources::{ResourceKind, resources};
use super::zalando_operator::{BUCKETS, OperatorSources};
use crate::document::Node;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::FileSet;
use crate::scan::containers::is_on;
use crate::scan::objects::Object;

pub(super) const CLUSTER: ResourceKind = ("acid.zalan.do", "postgresql");

/// Variables of Spilo that name the whole path of an archive.
const PREFIXES: [&str; 6] = [
    "WALG_S3_PREFIX",
    "WALG_GS_PREFIX",
    "WALG_AZ_PREFIX",
    "WALG_SSH_PREFIX",
    "WALE_S3_PREFIX",
    "WALE_GS_PREFIX",
];

pub(super) fn read_clusters(files: &FileSet) -> Vec<DataStore<'_>> {
    let operator = std::cell::LazyCell::new(|| OperatorSources::read(files));
    resources(files, CLUSTER)
        .map(|cluster| read_cluster(cluster, &operator))
        .collect()
}

fn read_cluster<'a>(cluster: Object<'a>, operator: &OperatorSources<'a>) -> DataStore<'a> {
    let node = cluster.node;
    let mut store = new_store(cluster, StoreEngine::Postgres, StoreRunner::Zalando);
    store.is_partial = field(node, "spec.volume").is_none() || field(node, "spec.numberOfInstances").is_none();
    store.members = stated_count(node, "spec.numberOfInstances");
    store.is_standby = field(node, "spec.standby").is_some();
    store.source = stated_text(node, "spec.standby.standby_host").map(|host| {
        host.with(StoreSource {
            name: None,
            host: Some(host.value),
            archive: None,
        })
    });
    store.volume = stated_text(node, "spec.volume.size").map(|size| {
        size.with(StoreVolume::Persistent {
            size: Some(size.value),
            wal_size: None,
        })
    });
    store.memory = stated_text(node, "spec.resources.limits.memory");
    store.parameters = entries(node, "spec.postgresql.parameters").iter().collect();
    let archiving = field(node, "spec.postgresql.parameters").and_then(|parameters| {
        let command = stated_text(parameters, "archive_command");
        let discards = command.filter(|command| matches!(command.value.rsplit('/').next(), Some("true" | ":")));
        flag(parameters, "archive_mode", false).or(discards.map(|at| at.with(())))
    });
    store
        .switched_off
        .extend(archiving.map(|at| at.with(StoreDuty::Archiving)));
    let mut settings = entries(node, "spec.patroni").to_vec();
    let generated = operator.environment(cluster).stated("SPILO_CONFIGURATION");
    let failsafe = generated.map(|json| json.with(json.value.contains("\"failsafe_mode\":true")));
    let failsafe = failsafe.or(operator
        .setting("enable_patroni_failsafe_mode")
        .map(|at| at.with(is_on(at.value))));
    if let Some(at) = failsafe.filter(|_| field(node, "spec.patroni.failsafe_mode").is_none()) {
        settings.push(text_entry("failsafe_mode", &at.value.to_string(), at.span));
    }
    add_patroni(&mut store, settings);
    add_hba(&mut store, items(node, "spec.patroni.pg_hba"));
    let name = store.name;
    let labels = [
        ("application", "spilo"),
        ("cluster-name", name),
        ("spilo-role", ""),
        ("team", ""),
    ];
    let pods = new_pods(
        StorePodRole::Members,
        store.members,
        &[field(node, "metadata.labels")],
        &labels,
    );
    add_pods(&mut store, pods, PORT, [name.to_owned(), format!("{name}-repl")]);
    add_poolers(&mut store, node);
    store.secrets = list_secrets(node, name);
    read_placement(&mut store, cluster, operator);
    read_backups(&mut store, cluster, operator);
    store
}

fn read_placement<'a>(store: &mut DataStore<'a>, cluster: Object<'a>, operator: &OperatorSources<'a>) {
    let at = Stated::new((), store.span, "spec.topologySpreadConstraints");
    if let Some(set) = operator.generated(cluster, "StatefulSet") {
        return SchedulingFields::from_pod(set.at("spec.template.spec")).apply(store, at);
    }
    let is_enabled = |name| operator.setting(name).is_some_and(|setting| is_on(setting.value));
    let mut fields = SchedulingFields::from_pod(cluster.node.at("spec"));
    fields.node_affinity = cluster.node.at("spec.nodeAffinity");
    if is_enabled("enable_pod_antiaffinity") {
        let key = operator
            .setting("pod_antiaffinity_topology_key")
            .map_or(NODE, |key| key.value);
        let is_soft = is_enabled("pod_antiaffinity_preferred_during_scheduling");
        fields.implied.push((
            key,
            if is_soft {
                MemberSpread::Preferred
            } else {
                MemberSpread::Required
            },
        ));
    }
    fields.apply(store, at);
    if !operator.is_complete && operator.setting("enable_pod_antiaffinity").is_none() {
        store
            .over_nodes
            .take_if(|spread| spread.value == MemberSpread::Unconstrained);
        store
            .over_zones
            .take_if(|spread| spread.value == MemberSpread::Unconstrained);
    }
}

/// The names under the operator's default `secret_name_template`.
fn list_secrets(node: &Node, name: &str) -> Vec<String> {
    let prepared = entries(node, "spec.preparedDatabases").iter();
    let prepared =
        prepared.flat_map(|database| ["owner", "reader", "writer"].map(|role| format!("{}_{role}_user", database.key)));
    let users = entries(node, "spec.users").iter().map(|user| user.key.to_string());
    let users = users.chain(prepared).chain(["postgres".to_owned()]);
    users
        .map(|user| format!("{}.{name}.credentials.postgresql.acid.zalan.do", user.replace('_', "-")))
        .collect()
}

fn add_poolers<'a>(store: &mut DataStore<'a>, node: &'a Node) {
    let for_primary = flag(node, "spec.enableConnectionPooler", true).is_some()
        || field(node, "spec.enableConnectionPooler").is_none() && field(node, "spec.connectionPooler").is_some();
    let for_standbys = flag(node, "spec.enableReplicaConnectionPooler", true).is_some();
    store
        .pools
        .extend(stated_count(node, "spec.connectionPooler.maxDBConnections").filter(|_| for_primary));
    for (suffix, _) in [("pooler", for_primary), ("pooler-repl", for_standbys)]
        .into_iter()
        .filter(|(_, on)| *on)
    {
        let name = format!("{}-{suffix}", store.name);
        let labels = [
            ("application", "db-connection-pooler"),
            ("cluster-name", store.name),
            ("connection-pooler", &name),
            ("spilo-role", ""),
            ("team", ""),
        ];
        let count = count_or(node, "spec.connectionPooler.numberOfInstances", 2);
        let pods = new_pods(StorePodRole::Pooler, count, &[field(node, "metadata.labels")], &labels);
        add_pods(store, pods, PORT, [name]);
    }
}

/// Spilo takes a base backup every day once it has an archive.
fn read_backups<'a>(store: &mut DataStore<'a>, cluster: Object<'a>, operator: &OperatorSources<'a>) {
    let node = cluster.node;
    let environment = operator.environment(cluster);
    let value = |name| environment.stated(name);
    let prefix = PREFIXES.into_iter().find_map(value);
    let archive = PREFIXES
        .into_iter()
        .chain(BUCKETS.map(|(name, _)| name))
        .find_map(|name| environment.find(name));
    store.may_hide_archive = archive.is_none() && environment.is_partial;
    if let Some(span) = archive.map(|archive| archive.span) {
        let retention =
            value("BACKUP_NUM_TO_RETAIN").and_then(|at| Some(at.with(BackupRetention::Count(at.value.parse().ok()?))));
        let endpoint = value("AWS_ENDPOINT").map_or("", |endpoint| endpoint.value);
        let address = prefix.map(|prefix| format!("{endpoint} {}", prefix.value.trim_end_matches('/')));
        let endpoint = Some(endpoint).filter(|endpoint| !endpoint.is_empty());
        let site = BackupSite {
            address,
            endpoint,
            retention,
            ..BackupSite::new(span)
        };
        store.archives.push(site.clone());
        let schedule = value("BACKUP_SCHEDULE");
        store.backups.push(StoreBackup {
            schedule,
            location: Some(site),
            ..StoreBackup::new(span, BackupForm::Base)
        });
    }
    if let Some(enabled) = flag(node, "spec.enableLogicalBackup", true) {
        let generated = operator
            .generated(cluster, "CronJob")
            .and_then(|job| stated_text(job, "spec.schedule"));
        let schedule = stated_text(node, "spec.logicalBackupSchedule").or(generated);
        let schedule = schedule.or(operator.setting("logical_backup_schedule"));
        store.backups.push(StoreBackup {
            schedule,
            ..StoreBackup::new(enabled.span, BackupForm::Dump)
        });
    }
}
