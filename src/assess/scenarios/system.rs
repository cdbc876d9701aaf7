//! The system that the scenarios break.

use std::collections::BTreeMap;
use std::ops::Deref;
use std::sync::OnceLock;

use super::case::{Effect, FaultCase};
use super::empty_cluster::EmptyCluster;
use super::switch::{SwitchOutage, switch_outages};
use super::unknown_settings::{UnknownEffect, unknown_effects};
use crate::assess::callers::CallGraph;
use crate::assess::constants::{Constant, REPAIR};
use crate::assess::derivation::{Derivation, Term};
use crate::assess::detection::{self, Alarm};
use crate::assess::migrations::{PendingMigration, pending_migrations};
use crate::assess::state::RegionShortages;
use crate::assess::survival::replacements::PlacedCluster;
use crate::blueprint::raw::declared_stores::DeclaredStore;
use crate::blueprint::{Blueprint, ItemRef, Need, Postgres, Redis, Region, Service};
use crate::document::{Path, Step};
use crate::path;
use crate::plan::Plan;

/// The steps of `hagen recover` after the loss of one region.
#[derive(Debug, Clone, Default)]
pub(crate) struct RegionRecovery {
    /// The region that takes over. Without one, a new region is built.
    pub survivor: Option<String>,
    /// Until the databases take writes.
    pub writes: Derivation,
    /// Until clients are served.
    pub serves: Derivation,
    /// The reserve that is built, if no region survives.
    pub reserve: Option<Region>,
    pub step_ids: BTreeMap<StepWork, Vec<String>>,
}

/// The work of a step, which decides what it needs.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum StepWork {
    /// Every run begins with it.
    Decides,
    /// Promotes or restores the store with this reference.
    ProvidesData(String),
    /// Restores the volumes of services and jobs.
    RestoresVolumes,
    AppliesTerraform,
    DeploysCode,
    StartsServices,
    EditsRecords,
    AdmitsClients,
}

impl RegionRecovery {
    /// The position of the first step of an outage that does this work.
    pub(crate) fn find_step(&self, outage: &Derivation, work: &StepWork) -> Option<usize> {
        let ids = self.step_ids.get(work)?;
        outage.steps.iter().position(|step| ids.contains(&step.id))
    }
}

/// In place of a region's name: all running regions at once.
pub(crate) const EVERY_REGION: &str = "*";

/// A plan that exists, or that is derived on its first use.
pub(crate) trait PlanSource: Sync {
    fn plan(&self) -> &Plan<'_>;
}

impl PlanSource for Plan<'_> {
    fn plan(&self) -> &Plan<'_> {
        self
    }
}

/// A blueprint with the lookups that all scenarios share.
pub(crate) struct System<'a> {
    pub blueprint: &'a Blueprint,
    /// The recovery from the loss of a region. The procedure is built on this module, so the caller brings it.
    pub recovery: &'a (dyn Fn(&str) -> RegionRecovery + Sync),
    callers: BTreeMap<String, Vec<(&'a Service, &'a Need)>>,
    empty_clusters: BTreeMap<String, EmptyCluster>,
    unknown_effects: BTreeMap<String, UnknownEffect>,
    /// The effect of each switch on the services that rely on it, by reference.
    pub switches: BTreeMap<String, SwitchOutage>,
    call_graph: OnceLock<CallGraph>,
    placed: OnceLock<PlacedCluster>,
    plan: Option<&'a dyn PlanSource>,
    room: OnceLock<BTreeMap<String, RegionShortages>>,
}

/// A service or store in its system.
pub(crate) struct SystemPart<'a, T> {
    pub system: &'a System<'a>,
    pub blueprint: &'a Blueprint,
    /// The reference, such as `postgres.main`.
    pub item: String,
    pub at: Path,
    /// The region in which it fails.
    pub region: &'a Region,
    inner: &'a T,
}

pub(crate) type StorePart<'a> = SystemPart<'a, DeclaredStore>;

impl<'a> StorePart<'a> {
    /// The instances of a cluster under `postgres`, whose field `kubernetes.observed` is shaped like a store.
    pub(crate) fn for_cluster(cluster: &SystemPart<'a, Postgres>, store: &'a DeclaredStore) -> Self {
        Self {
            at: cluster.field_path("kubernetes.observed"),
            ..cluster.system.part("postgres", &cluster.name, store)
        }
    }

    /// The cluster under `postgres` that it stands for, if any.
    pub(crate) fn rendered_cluster(&self) -> Option<SystemPart<'a, Postgres>> {
        let Some(ItemRef::Postgres(name)) = ItemRef::parse(&self.item) else {
            return None;
        };
        Some(self.system.part("postgres", name, self.blueprint.postgres(name)?))
    }

    pub(crate) fn name(&self) -> &str {
        if let Some(Step::Key(name)) = self.at.steps().get(1) {
            name
        } else {
            &self.item
        }
    }
}

impl<T> Deref for SystemPart<'_, T> {
    type Target = T;

    fn deref(&self) -> &T {
        self.inner
    }
}

impl<'a> System<'a> {
    pub(crate) fn new(blueprint: &'a Blueprint, recovery: &'a (dyn Fn(&str) -> RegionRecovery + Sync)) -> Self {
        let mut callers: BTreeMap<String, Vec<_>> = BTreeMap::new();
        for service in &blueprint.services {
            service
                .needs
                .iter()
                .for_each(|need| callers.entry(need.reference.clone()).or_default().push((service, need)));
        }

        let mut empty_clusters = BTreeMap::new();
        for migration in pending_migrations(blueprint) {
            // The source has the data of these clients, so it must meet their RPO.
            if let Some(source) = &migration.source {
                let clients = callers.get(&migration.cluster).cloned().unwrap_or_default();
                callers.entry(source.clone()).or_default().extend(clients);
            }
            empty_clusters.insert(migration.cluster.clone(), EmptyCluster::new(migration));
        }
        Self {
            blueprint,
            recovery,
            callers,
            empty_clusters,
            unknown_effects: unknown_effects(blueprint),
            switches: switch_outages(blueprint),
            call_graph: OnceLock::new(),
            placed: OnceLock::new(),
            plan: None,
            room: OnceLock::new(),
        }
    }

    /// The room that lost nodes or zones leave. It is derived only for a blueprint that declares its nodes.
    pub(crate) fn remaining_capacity(&self, region: &Region) -> Option<&RegionShortages> {
        region.spec.nodes?;
        let all = self.room.get().unwrap_or_else(|| {
            // The plan is derived in parallel, and a worker that steals another scenario must not find the lock taken.
            let room = self.with_plan(RegionShortages::by_region);
            self.room.get_or_init(|| room)
        });
        all.get(&region.name)
    }

    /// Saves the scenarios from deriving the plan again.
    pub(crate) fn sharing(self, plan: &'a dyn PlanSource) -> Self {
        Self {
            plan: Some(plan),
            ..self
        }
    }

    pub(crate) fn with_plan<T>(&self, work: impl FnOnce(&Plan<'_>) -> T) -> T {
        match self.plan {
            Some(source) => work(source.plan()),
            None => work(&Plan::new(self.blueprint)),
        }
    }

    pub(crate) fn placed_cluster(&self) -> &PlacedCluster {
        self.placed.get_or_init(|| PlacedCluster::new(self.blueprint))
    }

    pub(crate) fn call_graph(&self) -> &CallGraph {
        self.call_graph.get_or_init(|| CallGraph::new(self.blueprint))
    }

    /// The services on any platform that need an item.
    pub(crate) fn callers(&self, item: &str) -> &[(&'a Service, &'a Need)] {
        self.callers.get(item).map_or(&[], Vec::as_slice)
    }

    pub(crate) fn pending_migration(&self, item: &str) -> Option<&PendingMigration> {
        self.empty_clusters.get(item).map(|cluster| &cluster.migration)
    }

    /// The direct effects of a fault, by item. Every result is made from these, so none counts on an empty cluster
    /// or on an unknown setting.
    pub(super) fn counted_effects<'c>(&'c self, case: &'c FaultCase) -> Vec<(&'c String, &'c Effect)> {
        let mut effects = Vec::new();
        for (item, derived) in &case.effects {
            let unknown = self.unknown_effects.get(item).filter(|_| !case.rests_on_backups);
            let derived = unknown.map_or(derived, |unknown| unknown.in_place_of(derived));
            match self.empty_clusters.get(item) {
                Some(cluster) => effects.extend(cluster.replace_effect(derived).map(|effect| (item, effect))),
                None => effects.push((item, derived)),
            }
        }
        effects
    }

    fn part<T>(&'a self, section: &str, name: &str, inner: &'a T) -> SystemPart<'a, T> {
        SystemPart {
            system: self,
            blueprint: self.blueprint,
            item: format!("{section}.{name}"),
            at: path![section, name],
            region: self.blueprint.primary(),
            inner,
        }
    }

    pub(crate) fn service(&'a self, service: &'a Service) -> SystemPart<'a, Service> {
        self.part("services", &service.name, service)
    }

    pub(crate) fn services(&'a self) -> impl Iterator<Item = SystemPart<'a, Service>> {
        self.blueprint.services.iter().map(|service| self.service(service))
    }

    pub(crate) fn postgres(&'a self) -> impl Iterator<Item = SystemPart<'a, Postgres>> {
        self.blueprint
            .postgres
            .iter()
            .map(|cluster| self.part("postgres", &cluster.name, cluster))
    }

    pub(crate) fn brokers(&'a self) -> impl Iterator<Item = SystemPart<'a, crate::blueprint::raw::Broker>> {
        self.blueprint
            .spec
            .brokers
            .iter()
            .map(|(name, broker)| self.part("brokers", name.as_str(), broker))
    }

    pub(crate) fn storage(&'a self) -> impl Iterator<Item = SystemPart<'a, crate::blueprint::raw::ObjectStorage>> {
        self.blueprint
            .spec
            .storage
            .iter()
            .map(|(name, bucket)| self.part("storage", name.as_str(), bucket))
    }

    fn store_part(&'a self, (name, store): (&str, &'a DeclaredStore)) -> StorePart<'a> {
        let part = self.part("stores", name, store);
        SystemPart {
            item: store.item(name),
            region: store.home_region(self.blueprint),
            ..part
        }
    }

    pub(crate) fn declared_stores(&'a self) -> impl Iterator<Item = StorePart<'a>> {
        self.blueprint.declared_stores().map(|entry| self.store_part(entry))
    }

    /// The declared stores that no service runs. Only these are items of their own.
    pub(crate) fn standalone_stores(&'a self) -> impl Iterator<Item = StorePart<'a>> {
        self.declared_stores().filter(|store| store.services.is_empty())
    }

    /// The declared store whose first service this is.
    pub(crate) fn store_written_by(&'a self, service: &Service) -> Option<StorePart<'a>> {
        let entry = self.blueprint.store_of_service(&service.name)?;
        entry.1.is_writer(&service.name).then(|| self.store_part(entry))
    }

    /// The declared store of which this service is one of the `peers`.
    pub(crate) fn store_with_peer(&'a self, service: &Service) -> Option<StorePart<'a>> {
        let entry = self.blueprint.store_of_service(&service.name)?;
        entry.1.peers.then(|| self.store_part(entry))
    }

    pub(crate) fn redis(&'a self) -> impl Iterator<Item = SystemPart<'a, Redis>> {
        self.blueprint
            .redis
            .iter()
            .map(|store| self.part("redis", &store.name, store))
    }
}

/// The effect of a fault on each of some parts.
pub(crate) fn map_effects<'a, T: 'a>(
    parts: impl Iterator<Item = SystemPart<'a, T>>,
    effect: impl Fn(&SystemPart<'a, T>) -> Effect,
) -> impl Iterator<Item = (String, Effect)> {
    parts.map(move |part| {
        let effect = effect(&part);
        (part.item, effect)
    })
}

impl<'a, T> SystemPart<'a, T> {
    pub(crate) fn with_region(self, region: &'a Region) -> Self {
        Self { region, ..self }
    }

    pub(crate) fn constant_term(&self, constant: Constant) -> Term {
        constant.to_term(self.blueprint, &self.item)
    }

    /// One of its fields, by dotted keys.
    pub(crate) fn field_path(&self, keys: &str) -> Path {
        keys.split('.').fold(self.at.clone(), |path, key| path.key(key))
    }

    /// Until somebody works on it.
    pub(crate) fn time_to_respond(&self, alarm: impl Into<Option<Alarm>>) -> Derivation {
        detection::time_to_respond(self.blueprint, &self.item, alarm.into())
    }

    /// The alert on the errors of its caller with the highest objective, which fires first.
    pub(crate) fn symptom_alarm(&self) -> Option<Alarm> {
        let callers = self.system.callers(&self.item).iter();
        let counted = callers.filter_map(|(service, _)| {
            Some((
                service.targets.availability,
                Alarm::error_budget(self.blueprint, service)?,
            ))
        });
        counted
            .max_by_key(|(objective, alarm)| (alarm.has_signal, *objective))
            .map(|(_, alarm)| alarm)
    }

    /// The step that people must do when nothing recovers by itself.
    pub(crate) fn repair_step(&self, why: &str, source: &str) -> Term {
        Term {
            source: source.to_owned(),
            ..self
                .constant_term(REPAIR)
                .with_description(format!("{why}, and only a manual repair ends the outage"))
        }
    }
}
