//! The things that keep data, with their copies and their last backup.

use std::collections::{BTreeMap, BTreeSet};

use crate::assess::requirement::RequirementStatus;
use crate::assess::scenarios::DATA_CORRUPTION;
use crate::assess::time::{Bound, Millis};
use crate::blueprint::declared_stores::{DeclaredStore, MemberVolume, ReplicationMode};
use crate::blueprint::{Blueprint, ItemRef};
use crate::import::origins::LocatedOrigins;
use crate::report::assess::running::{bare_name, count_members};
use crate::report::assess::words::count_noun;
use crate::verdict::model::{Assessment, Figure};

/// A store, or a workload with data on a volume.
pub(super) struct DataSubject {
    pub name: String,
    /// The items under which it is assessed, the writer first.
    pub items: Vec<String>,
    pub copies: String,
    pub last_backup: String,
}

pub(super) fn list_subjects(
    assessment: &Assessment,
    blueprint: &Blueprint,
    origins: Option<&LocatedOrigins>,
) -> Vec<DataSubject> {
    let mut keeps_data = BTreeSet::new();
    let mut restores = BTreeMap::new();
    for scenario in &assessment.scenarios {
        for row in &scenario.rows {
            let Some(loss) = &row.loss else { continue };
            keeps_data.extend(&row.items);
            restores.extend(
                row.items
                    .iter()
                    .filter(|_| scenario.id == DATA_CORRUPTION.id)
                    .map(|item| (item, loss)),
            );
        }
    }
    let mut all = Vec::new();
    for item in &assessment.items {
        let service = ItemRef::service_name(item);
        let declared = match service {
            Some(service) => blueprint.store_of_service(service),
            None => ItemRef::store_name(item).and_then(|name| Some((name, blueprint.declared_store(name)?))),
        };
        let mut subject = DataSubject {
            name: item.clone(),
            items: vec![item.clone()],
            copies: String::new(),
            last_backup: restores
                .get(item)
                .map_or_else(|| "-".to_owned(), |loss| describe_backup(loss, origins)),
        };
        match declared {
            Some((name, store)) if store.item(name) == *item => {
                subject.name = ItemRef::Store(name).to_string();
                subject.items.extend(
                    store
                        .services
                        .iter()
                        .skip(1)
                        .map(|name| ItemRef::Service(name.as_str()).to_string()),
                );
                subject.copies = declared_copies(blueprint, store);
            }
            None if service.is_none() || keeps_data.contains(item) => subject.copies = designed_copies(blueprint, item),
            Some(_) | None => continue,
        }
        if origins.is_some() {
            subject.name = bare_name(&subject.name).to_owned();
        }
        all.push(subject);
    }
    all
}

fn declared_copies(blueprint: &Blueprint, store: &DeclaredStore) -> String {
    let Some(members) = count_members(blueprint, store) else {
        return "not read".to_owned();
    };
    let services = store
        .services
        .iter()
        .filter_map(|name| blueprint.service(name.as_str()));
    let of_pods = services
        .filter_map(|service| service.spec.adopted.as_ref()?.places.as_ref())
        .flatten();
    let zones = BTreeSet::from_iter(
        store
            .places
            .iter()
            .chain(of_pods)
            .filter_map(|place| place.zone.as_ref()),
    );
    let copies = if store.replication == Some(ReplicationMode::None) {
        1
    } else {
        members
    };
    match store.volume {
        _ if copies > 1 && !store.replicates() => format!("1 to {copies}"),
        _ if store.cache => format!("{copies}, cache"),
        Some(MemberVolume::Pod) => format!("{copies}, no disk"),
        _ if copies == 1 || zones.is_empty() => copies.to_string(),
        _ => format!("{copies}, {}", count_noun(zones.len(), "zone")),
    }
}

/// The copies in the primary region.
fn designed_copies(blueprint: &Blueprint, item: &str) -> String {
    let count = match (blueprint.managed_store(item), ItemRef::parse(item)) {
        (Some(store), _) => (!store.vendor.offer().hides_standbys).then(|| store.standby_count() as usize + 1),
        (None, Some(ItemRef::Postgres(name))) => {
            let cluster = blueprint
                .postgres
                .iter()
                .find(|cluster| cluster.name == name && cluster.is_self_hosted());
            cluster.map(|cluster| cluster.member_count(blueprint.primary()))
        }
        (None, Some(ItemRef::Redis(name))) => blueprint
            .spec
            .redis
            .get(name)
            .map(|store| store.replicas_per_shard as usize + 1),
        (None, Some(ItemRef::Service(_))) => return "volume".to_owned(),
        (None, _) => None,
    };
    count.map_or_else(|| "provider's".to_owned(), |count| count.to_string())
}

/// `loss` is that of a restore from the best backup.
fn describe_backup(loss: &Figure, origins: Option<&LocatedOrigins>) -> String {
    let derivation = &loss.derivation;
    let inputs = derivation
        .counted_steps()
        .flat_map(|step| step.inputs.iter().map(|input| &input.field).chain(&step.missing));
    let mut backups = inputs.filter_map(|field| field.strip_suffix(".maxAge")?.parse().ok());
    let source = origins.and_then(|origins| backups.find_map(|at| origins.0.get(&at)));
    let mut lost = derivation
        .requirements()
        .filter(|need| need.status == RequirementStatus::Lost);
    match (derivation.time.bound, source.map(|source| source.origin.last_success)) {
        (Bound::Unbounded, _) if lost.any(|need| need.field.ends_with(".unusable")) => "unusable".to_owned(),
        (Bound::Unbounded, _) => "none".to_owned(),
        (_, Some(Some(ago))) => format!("{} ago", Millis(ago.millis()).rounded(u64::div_ceil)),
        (Bound::Known, Some(None)) => "scheduled, not seen".to_owned(),
        (Bound::Known, None) if derivation.time.is_none() => "continuous".to_owned(),
        (Bound::Known, None) => format!("≤ {} old", derivation.time.worst.rounded(u64::div_ceil)),
        (Bound::Unknown, _) => "unknown".to_owned(),
    }
}
