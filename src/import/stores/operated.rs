//! Imports the stores of operators, with the members that are ready and their places.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::ArchiveFaults;
use super::conversion::{MAX_COUNT, StoreConversion};
use super::operated_backups::{add_backups, find_backed_up};
use super::operated_helpers::HelperSources;
use super::operated_placement::{
    confine_to_nodes, doubt_shared_constraint, drop_pending_members, list_counted_pods, member_labels,
};
use super::operated_settings::read_settings;
use super::pod_groups::{LabelledItems, is_primary};
use super::vendors::vendor_field;
use crate::blueprint::raw::declared_stores::{MemberVolume, SpreadRule};
use crate::blueprint::raw::pod_place::PodPlace;
use crate::blueprint::raw::volume_claims::VolumeScope;
use crate::blueprint::units::Duration;
use crate::import::draft::{Draft, ImportedStore};
use crate::import::objects::{NamespaceObjects, array_or_empty, str_or_empty};
use crate::import::places::{cluster_zones, count_hosts_by_zone, describe_claim, is_place_name, is_ready, pod_place};
use crate::knowledge::image_versions::postgres_major;
use crate::kubernetes::cloudnative_instances::listed_hosts;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::Kind;
use crate::scan::objects::{node_at, text_at};
use crate::scan::stores::model::{DataStore, MemberSpread, StoreDuty, StorePodRole, StoreRunner, StoreVolume};

pub(super) fn import_operated(
    objects: &NamespaceObjects<'_>,
    all: &[DataStore<'_>],
    faults: &ArchiveFaults<'_>,
    draft: &mut Draft<'_>,
) {
    // Of several definitions, the last counts.
    let by_name = all.iter().filter_map(|store| {
        let object = store.object?;
        let namespace = text_at(object.node, &["metadata", "namespace"]).unwrap_or_default();
        [objects.namespace, ""]
            .contains(&namespace)
            .then_some(((store.name, object.kind()), store))
    });
    let by_name: BTreeMap<_, _> = by_name.collect();
    if by_name.is_empty() {
        return;
    }
    let stores = Vec::from_iter(by_name.values().copied());
    remove_own_workloads(&stores, draft);
    let pods = LabelledItems::new(objects.of_kind("Pod").map(|(_, pod)| (&pod["metadata"]["labels"], pod)));
    let helpers = HelperSources::new(objects, &pods, &stores, draft);
    let backed_up = find_backed_up(objects);
    let counted = list_counted_pods(&stores, draft);
    let counted = counted.iter().enumerate();
    let counted = LabelledItems::new(counted.map(|(entry, (name, labels))| (labels, (entry, name.as_str()))));
    for (position, ((name, kind), store)) in by_name.into_iter().enumerate() {
        let object = objects.find(kind, name);
        let groups = || store.pods.iter().filter(|group| group.part == StorePodRole::Members);
        let members: Vec<&Value> = groups().flat_map(|group| pods.of_group(store.runner, group)).collect();
        let mut own = StoreConversion::new(store);
        let mut pending = 0;
        let mut eligible_nodes = BTreeMap::new();
        if members.is_empty() {
            count_without_pods(&mut own, objects, object);
            if store.runner == StoreRunner::CloudNativePg {
                eligible_nodes = confine_to_nodes(&mut own, objects, object);
            }
            pending = drop_pending_members(&mut own, &eligible_nodes);
            doubt_shared_constraint(&mut own, &counted, position);
        } else {
            place_members(&mut own, objects, object, &members);
        }
        place_in_pinned_zone(&mut own);
        if store.runner == StoreRunner::CloudNativePg {
            confine_to_listed_hosts(&mut own, objects, object);
            advise_on_binding(&mut own);
            set_failover_quorum(&mut own, object);
        }
        set_volume(&mut own, objects, &[storage_class(store, object)], &members);
        set_failover(&mut own);
        read_settings(&mut own);
        helpers.add_helpers(&mut own);
        add_backups(&mut own, objects, draft, faults, backed_up.contains(name));
        if store.is_standby {
            own.spec
                .unread
                .push("it replicates from another datastore, whose loss is not checked here".to_owned());
        }
        let entry = ImportedStore {
            name: name.to_owned(),
            object: Some(name.to_owned()),
            hosts: store.services.iter().map(|service| service.name.clone()).collect(),
            secrets: store.secrets.clone(),
            shares_archive: store
                .archives
                .iter()
                .any(|site| faults.other_writer(store, site).is_some()),
            postgres_major: read_postgres_major(object),
            storage_classes: vec![storage_class(store, object).map(str::to_owned)],
            pod_labels: member_labels(store),
            pending_members: pending,
            eligible_nodes,
            ..ImportedStore::default()
        };
        own.finish(draft, entry);
    }
}

fn read_postgres_major(object: &Value) -> Option<u32> {
    const PATHS: [&str; 3] = [
        "spec.postgresVersion",
        "spec.postgresql.version",
        "spec.imageCatalogRef.major",
    ];
    let stated = PATHS.iter().find_map(|path| object.at(path).literal().parse().ok());
    stated.or_else(|| postgres_major(object.text("spec.imageName")))
}

/// Zalando's operator sets no owner on its StatefulSet and its CronJob.
fn remove_own_workloads(stores: &[&DataStore<'_>], draft: &mut Draft<'_>) {
    let workloads = LabelledItems::new(draft.services.iter().map(|(name, workload)| (&workload.labels, *name)));
    let groups = stores
        .iter()
        .flat_map(|store| store.pods.iter().map(|group| (store.runner, group)));
    let own: BTreeSet<&str> = groups
        .flat_map(|(runner, group)| workloads.of_group(runner, group))
        .collect();
    let clusters = BTreeSet::from_iter(
        stores
            .iter()
            .filter(|it| it.runner == StoreRunner::Zalando)
            .map(|it| it.name),
    );
    let is_dump = |labels: &Value| {
        labels["application"] == "spilo-logical-backup" && clusters.contains(str_or_empty(&labels["cluster-name"]))
    };
    draft
        .services
        .retain(|name, workload| !own.contains(name) && !is_dump(&workload.labels));
}

fn count_without_pods(own: &mut StoreConversion<'_>, objects: &NamespaceObjects<'_>, object: &Value) {
    let status = &object["status"];
    let of_sets = array_or_empty(&status["instances"])
        .iter()
        .map(|set| set["readyReplicas"].as_u64().unwrap_or(0));
    // The operators leave out a count of zero.
    let ready = (status["readyInstances"]
        .as_u64()
        .or_else(|| status["instances"].is_u64().then_some(0)))
    .or_else(|| status["postgres"]["ready"].as_u64())
    .or_else(|| of_sets.reduce(u64::saturating_add));
    if let Some(ready) = ready {
        count_ready(own, ready.min(own.spec.members.unwrap_or(1).into()) as u32);
    } else if object["metadata"]["uid"].is_string() && !own.spec.stopped && objects.of_kind("Pod").next().is_some() {
        own.spec
            .unread
            .push("the sources have pods, but none that belongs to this datastore".to_owned());
    } else if let Some(fenced) = own.store.switch(StoreDuty::SomeMembers) {
        own.spec
            .unread
            .push(format!("{} stops some of its instances", fenced.field));
    }
}

pub(super) fn count_ready(own: &mut StoreConversion<'_>, ready: u32) {
    let wanted = own.spec.members.unwrap_or(ready);
    if ready == 0 {
        own.stop(own.origin("status").advice("find out why none of its pods is ready"));
        return;
    }
    if ready < wanted {
        own.assume(&format!("only its ready instances are counted ({ready} of {wanted})"));
        own.advise(
            "members",
            "status",
            &format!("repair the instances that are not ready (ready: {ready} of {wanted})"),
        );
    }
    own.spec.members = Some(ready);
}

fn place_members(own: &mut StoreConversion<'_>, objects: &NamespaceObjects<'_>, object: &Value, pods: &[&Value]) {
    let mut ready: Vec<&Value> = pods
        .iter()
        .copied()
        .filter(|pod| is_ready(pod) && pod_place(objects, pod).is_some())
        .collect();
    let leads = |pod: &Value| match object["status"]["currentPrimary"].as_str() {
        Some(primary) => pod["metadata"]["name"] == primary,
        None => is_primary(&pod["metadata"]["labels"]),
    };
    ready.sort_by_key(|pod| !leads(pod));
    let count = ready.len() as u32;
    if let Some(shards) = own.spec.shards.filter(|_| count > 0) {
        if own.spec.members.map(|members| members * shards) != Some(count) {
            own.spec.unread.push(format!(
                "it is unknown how its {count} ready pods divide into {shards} shards"
            ));
            return;
        }
    } else {
        count_ready(own, count);
        if pods.len() > 1 && ready.first().is_some_and(|pod| !leads(pod)) {
            own.spec
                .unread
                .push("none of its ready pods is marked as the primary".to_owned());
        }
    }
    own.spec.places = ready.iter().filter_map(|pod| pod_place(objects, pod)).collect();
}

/// A selector tells the zone of members whose pods or nodes were not read.
pub(super) fn place_in_pinned_zone(own: &mut StoreConversion<'_>) {
    let is_pinned = own.spec.spread.zones == Some(SpreadRule::Together);
    let Some(zone) = own
        .store
        .pinned_zone
        .as_ref()
        .filter(|zone| is_pinned && is_place_name(zone))
    else {
        return;
    };
    let count = own.spec.members.unwrap_or_default() as usize * own.spec.shard_count();
    if own.spec.places.is_empty() && count <= MAX_COUNT as usize {
        own.spec.places = vec![PodPlace::default(); count];
    }
    for place in &mut own.spec.places {
        place.zone.get_or_insert_with(|| zone.clone());
    }
}

fn confine_to_listed_hosts(own: &mut StoreConversion<'_>, objects: &NamespaceObjects<'_>, cluster: &Value) {
    let Some(hosts) = listed_hosts(&cluster["spec"]["affinity"]) else {
        return;
    };
    let counted = count_hosts_by_zone(objects, &hosts);
    let host_zones = Vec::from_iter(counted.keys().map(String::as_str));
    let region_zones = cluster_zones(objects, BTreeSet::new()).len();
    own.spec.confine_to_hosts(&host_zones, region_zones);

    // The usual advice, a required anti-affinity, would leave instances pending on these nodes.
    let advice = match own.spec.spread.zones {
        None if counted.is_empty() => {
            "add the Nodes and Pods to the sources, because the Cluster selects nodes by name"
        }
        None | Some(SpreadRule::Together) => "allow [[one node in each zone|one node for each instance]]",
        Some(SpreadRule::Unconstrained) if host_zones.len() < region_zones => {
            "allow nodes in every zone, and set topologyKey: topology.kubernetes.io/zone"
        }
        Some(SpreadRule::Unconstrained | SpreadRule::Preferred | SpreadRule::Required) => return,
    };
    for field in ["spread", "spread.zones"] {
        own.advise(field, "spec.affinity", advice);
    }
}

/// No anti-affinity helps while another field binds the instances to one place.
fn advise_on_binding(own: &mut StoreConversion<'_>) {
    let mut spreads = [own.store.over_nodes, own.store.over_zones].into_iter().flatten();
    let Some(binding) = spreads.find(|spread| spread.value == MemberSpread::Together) else {
        return;
    };
    let field = format!("spec.affinity.{}", binding.field);
    for path in ["spread", "spread.nodes", "spread.zones"] {
        own.advise(
            path,
            &field,
            "change this field so that the instances can run [[in several zones|on several nodes]]",
        );
    }
}

fn set_failover_quorum(own: &mut StoreConversion<'_>, cluster: &Value) {
    if cluster["spec"]["postgresql"]["synchronous"]["failoverQuorum"] == true {
        own.spec.failover.quorum = true;
        let advice =
            "run at most one instance [[in each zone|on each node]], or raise the number of synchronous standbys";
        own.advise("syncStandbys", "spec.postgresql.synchronous.number", advice);
    }
}

fn storage_class<'a>(store: &DataStore<'_>, object: &'a Value) -> Option<&'a str> {
    let field = vendor_field(store, "volume").map_or("", |(_, field, _)| field);
    let class = object.pointer(&format!("/{}", field.replace(['.', '['], "/").replace(']', "")));
    class
        .or_else(|| object.pointer("/spec/storage/pvcTemplate/storageClassName"))?
        .as_str()
}

/// The narrowest scope of the members' claims, or else that of the storage class.
pub(super) fn set_volume(
    own: &mut StoreConversion<'_>,
    objects: &NamespaceObjects<'_>,
    classes: &[Option<&str>],
    pods: &[&Value],
) {
    if own
        .store
        .volume
        .is_some_and(|volume| volume.value == StoreVolume::Ephemeral)
    {
        own.spec.volume = Some(MemberVolume::Pod);
        return;
    }
    let volumes = pods.iter().flat_map(|pod| array_or_empty(&pod["spec"]["volumes"]));
    let names = volumes.filter_map(|volume| volume["persistentVolumeClaim"]["claimName"].as_str());
    let found = names
        .map(|name| objects.find("PersistentVolumeClaim", name))
        .filter(|claim| claim.is_object());
    let mut claims = Vec::from_iter(found.map(|claim| describe_claim(objects, claim)));
    if claims.is_empty() {
        claims.extend(
            classes
                .iter()
                .map(|class| describe_claim(objects, &json!({"spec": {"storageClassName": class}}))),
        );
    }
    let scopes = claims.iter().map(|claim| {
        Some(match claim.narrowest_scope()? {
            VolumeScope::Node => MemberVolume::Node,
            VolumeScope::Zone => MemberVolume::Zone,
            VolumeScope::Region | VolumeScope::Global => MemberVolume::Region,
        })
    });
    own.spec.volume = scopes.min().flatten();
    if let Some(scope) = own
        .spec
        .volume
        .filter(|_| claims.iter().any(|claim| claim.scope.is_none()))
    {
        own.assume(&format!("each volume is bound to one {}", str_or_empty(&json!(scope))));
    }
}

fn set_failover(own: &mut StoreConversion<'_>) {
    let store = own.store;
    let failsafe = store
        .configs_of(Kind::Patroni)
        .find_map(|it| text_at(it, &["bootstrap", "dcs", "failsafe_mode"]));
    own.spec.failover.failsafe = failsafe.map(|word| ["true", "on"].contains(&word));
    let retry = store.sentinel_option("failover-timeout").filter(|at| at.value > 0);
    own.spec.failover.retry = retry.map(|at| Duration::from_millis(at.value.into()));
    let ttl = store
        .configs_of(Kind::Patroni)
        .filter_map(|tree| node_at(tree, &["bootstrap", "dcs", "ttl"]));
    let timeout = store
        .configs_of(Kind::Redis)
        .filter_map(|tree| store.shards.and(tree.get("cluster-node-timeout")));
    let written = (ttl
        .map(|node| ("ttl", node, 1000))
        .chain(timeout.map(|node| ("cluster-node-timeout", node, 1))))
    .find_map(|(field, node, unit)| Some((field, node.span, node.scalar()?.text.parse::<u32>().ok()?, unit)))
    .or_else(|| {
        store
            .sentinel_option("down-after-milliseconds")
            .map(|at| (at.field, at.span, at.value, 1))
    });
    if let Some((field, span, count @ 1.., unit)) = written {
        own.spec.failover.detection = Some(Duration::from_millis(u64::from(count) * unit));
        own.origins.push((
            "failover.detection".to_owned(),
            own.origin(field).at(span).advice("lower it"),
        ));
    }
}
