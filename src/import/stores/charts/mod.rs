//! Imports the stores that plain workloads run, as Helm charts install them. No name of an object decides anything.

mod advice;
mod group;
mod postgres;
mod quorum;
mod redis;
mod rendered;
pub(in crate::import) mod server;

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use super::host_index::HostIndex;
use super::lasting_volumes::lasting_volumes;
use crate::blueprint::raw::Name;
use crate::blueprint::raw::declared_stores::{FailoverMode, HelperRole, SpreadRule, StoreHelper, StoreSpread};
use crate::blueprint::raw::doubts::Doubt;
use crate::blueprint::raw::volume_claims::own_claim_name;
use crate::import::draft::{Draft, ImportedStore};
use crate::import::objects::NamespaceObjects;
use crate::import::origins::{Origin, Origins, helm_release};
use crate::import::places::PodsByLabel;
use crate::knowledge::engines::EngineFamily;
use crate::kubernetes::pod_group::PodGroup;
use crate::kubernetes::scheduling::{PodDomain, SchedulingFields};
use crate::path;
use crate::scan::containers::{ContainerView, ServerSettings};
use group::{ServerGroup, group_servers};
use server::StoreServer;

pub(in crate::import) fn import_workload_stores(objects: &NamespaceObjects<'_>, draft: &mut Draft<'_>) {
    let mut servers = Vec::from_iter(
        draft
            .services
            .iter()
            .filter_map(|(name, it)| StoreServer::find(objects, name, it)),
    );
    drop_routers(&mut servers);
    let mut index = HostIndex::new(objects.namespace);
    for (at, server) in servers.iter().enumerate().filter(|(_, server)| !server.is_sentinel) {
        index.add_workload(server.workload, at);
    }
    let (groups, strays) = group_servers(&servers, &index);
    let created = created_clusters(objects, draft, &index);
    let pods = LazyCell::new(|| PodsByLabel::new(objects));
    for (at, mut group) in groups {
        match group.writer.engine.family {
            EngineFamily::Postgres => postgres::read_postgres(&mut group),
            EngineFamily::Redis => {
                if let Some(stray) = strays.first().filter(|_| group.sentinels.is_empty()) {
                    doubt_failover(&mut group, stray);
                }
                let replicas = rendered::count_shard_replicas(&group).or(created.get(&at).copied());
                redis::read_redis(&mut group, replicas);
            }
            EngineFamily::Mysql | EngineFamily::Mongo | EngineFamily::Other => quorum::read_quorum(&mut group),
        }
        if !group.sentinels.is_empty() {
            add_sentinels(objects, &pods, &mut group);
        }
        // A Sentinel saves only what it has learnt, and learns that again from the servers and the other Sentinels.
        for sentinel in &group.sentinels {
            for volume in lasting_volumes(objects, sentinel.service, sentinel.workload) {
                if let Some(claim) = volume.key {
                    draft.claim_protection.entry(claim).or_default().scratch = true;
                }
            }
        }
        quorum::read_seal(&mut group);
        rendered::read_rendered(&mut group);
        read_joint_spread(objects, &mut group);
        doubt_branched_settings(&mut group);
        advice::add_origins(&mut group);
        // The servers of a rendered Redis are numbered, and none of them stands for the whole.
        let instance = group.writer.workload.rendered().filter(|_| !group.replicas.is_empty());
        let name = draft.store_name(instance.map_or(group.writer.service, |pod| pod.instance));
        record_origins(&mut draft.origins, &name, &group);
        draft.stores.push(ImportedStore {
            name,
            spec: group.spec,
            ..ImportedStore::default()
        });
    }
}

/// Records an anti-affinity that keeps the pods of several workloads on different nodes. The rules of each workload
/// alone do not show that.
fn read_joint_spread(objects: &NamespaceObjects<'_>, group: &mut ServerGroup<'_>) {
    let are_apart = |servers: &Vec<&StoreServer<'_>>| {
        let mut pods = PodGroup::default().in_namespace(Some(objects.namespace));
        for server in servers {
            pods.labels
                .extend(PodGroup::from_template(&server.workload.labels).labels);
        }
        servers.iter().all(|server| {
            let fields = SchedulingFields::from_pod(&server.workload.pod);
            fields.rules(&pods).is_exclusive(PodDomain::Node)
        })
    };
    if !group.replicas.is_empty() && rendered::servers_by_shard(group).iter().all(are_apart) {
        group.spec.spread.nodes = Some(SpreadRule::Required);
    }
}

/// hagen reads a start script without running it. Its own scripts are known to take the settings of their files.
fn doubt_branched_settings(group: &mut ServerGroup<'_>) {
    const PROTECTIONS: [&str; 5] = [
        "appendonly",
        "min-replicas-to-write",
        "min-slaves-to-write",
        "synchronous_mode",
        "synchronous_standby_names",
    ];
    let writer = group.writer;
    if writer.workload.rendered().is_none() && ServerSettings::new(writer.views()).has_branched(&PROTECTIONS) {
        group.spec.doubts.push(Doubt::ScriptBranch);
    }
}

/// A search cluster or a broker may have nodes without a volume, which only pass requests on to those with one.
fn drop_routers(servers: &mut Vec<StoreServer<'_>>) {
    let key = |server: &StoreServer<'_>| {
        (
            server.engine.name.clone(),
            helm_release(server.pod.object).map(str::to_owned),
        )
    };
    let lasting = BTreeSet::from_iter(servers.iter().filter(|server| !server.volumes.is_empty()).map(key));
    servers
        .retain(|it| it.engine.family != EngineFamily::Other || !it.volumes.is_empty() || !lasting.contains(&key(it)));
}

/// The replicas of each shard, for the servers that a job joins into a Redis Cluster.
fn created_clusters(objects: &NamespaceObjects<'_>, draft: &Draft<'_>, index: &HostIndex<'_>) -> BTreeMap<usize, u32> {
    let mut created = BTreeMap::new();
    for job in draft.services.values().filter(|workload| workload.kind == "Job") {
        let views = ContainerView::read_all(&job.pod_in(objects), &objects.finder(), "containers");
        if let Some(replicas) = redis::cluster_replicas(&ServerSettings::new(views.iter())) {
            let named = views
                .iter()
                .flat_map(ContainerView::words)
                .flat_map(|word| index.resolve(word));
            created.extend(named.map(|server| (server, replicas)));
        }
    }
    created
}

fn doubt_failover(group: &mut ServerGroup<'_>, sentinel: &StoreServer<'_>) {
    if group.writer.sentinel.is_none()
        && group
            .spec
            .failover
            .mode
            .take_if(|it| *it == FailoverMode::None)
            .is_some()
    {
        group.spec.unread.push(format!(
            "the sources do not show whether the Sentinels {} watch it",
            sentinel.service
        ));
    }
}

/// All Sentinels vote together, so they are one helper.
fn add_sentinels<'a>(objects: &NamespaceObjects<'a>, pods: &PodsByLabel<'a>, group: &mut ServerGroup<'_>) {
    let beside = group.members().filter(|server| server.sentinel.is_some());
    let all = Vec::from_iter(
        group
            .sentinels
            .iter()
            .copied()
            .chain(beside)
            .filter(|server| server.pods() > 0),
    );
    let Some(first) = all.first().map(|server| server.workload) else {
        return;
    };
    let mut places = Vec::new();
    let mut members = 0;
    for server in &all {
        let ready = pods.ready_places(objects, objects.find(&server.workload.kind, &server.workload.name));
        if ready.as_ref().is_some_and(|ready| ready.len() < server.pods() as usize) {
            group
                .spec
                .unread
                .push(format!("some Sentinels of {} are not ready", server.service));
        }
        places.extend(ready.into_iter().flatten());
        members += server.pods();
    }
    // The rules of one workload say nothing about the Sentinels of another.
    let mut spread = StoreSpread::default();
    if all.len() == 1 {
        let pods = PodGroup::from_template(&first.labels).in_namespace(Some(objects.namespace));
        spread = SchedulingFields::from_pod(&first.pod).spread(&pods).into();
    }
    let helper = StoreHelper {
        role: HelperRole::Sentinels,
        members: Some(members),
        places,
        spread,
    };
    group.spec.helpers.insert(Name::new("sentinels"), helper);
    let origin = Origin::new(&first.kind, &first.name, "spec.replicas");
    group
        .origins
        .insert("helpers", origin.advice("run 3 Sentinels, [[in 3 zones|on 3 nodes]]"));
}

/// Findings about the pods and volumes of a store get the store's advice too.
fn record_origins(origins: &mut Origins, name: &str, group: &ServerGroup<'_>) {
    let service = group.writer.service;
    for (field, origin) in &group.origins {
        let at = field
            .split_terminator('.')
            .fold(path!["stores", name], |at, key| at.key(key));
        origins.add(at, origin.clone());
    }
    let Some(redundancy) = group.origins.get("members") else {
        return;
    };
    origins.add(path!["services", service, "replicas", "min"], redundancy.clone());
    // An autoscaler would add servers without the data.
    let larger = group
        .writer
        .main
        .origin("resources")
        .advice("size the pods for twice the load");
    origins.add(path!["services", service, "replicas", "max"], larger);
    // The store has a finding of its own for a missing backup.
    for claim in group
        .members()
        .flat_map(StoreServer::data_volumes)
        .filter_map(|volume| volume.key.as_ref())
    {
        origins.add(path!["claims", claim, "backup"], redundancy.clone());
    }
    if let Some(origin) = group.origins.get("volume") {
        for claim in ["data", "ephemeral"].map(|volume| own_claim_name(volume, service)) {
            origins.add(path!["claims", &claim, "backup"], origin.clone());
            origins.add(path!["claims", &claim], origin.clone());
        }
    }
}
