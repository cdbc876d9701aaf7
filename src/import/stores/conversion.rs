//! Turns the settings that operators and providers share into an entry of `stores`.

use super::vendors::{vendor_field, vendor_fields};
use crate::blueprint::postgres_settings::parse_bool;
use crate::blueprint::raw::declared_stores::{
    DeclaredStore, FailoverMode, ReplicationMode, RunBy, SpreadRule, StoreSpread, spread_rule,
};
use crate::blueprint::units::Duration;
use crate::import::draft::{Draft, ImportedStore};
use crate::import::origins::Origin;
use crate::knowledge::catalog::rows::RowReplication;
use crate::knowledge::redis_clients::AdvisedTopology;
use crate::kubernetes::scheduling::RuleDefect;
use crate::path;
use crate::scan::stores::model::{
    DataStore, ManagedService, StoreDuty, StoreEngine, StorePodRole, StoreReplication, StoreRunner,
};
use crate::scan::terraform::resource::ShownResource;

/// The most members, shards or helpers that the language takes.
pub(super) const MAX_COUNT: u32 = 10_000;

/// A store on its way into the draft.
pub(super) struct StoreConversion<'a> {
    pub store: &'a DataStore<'a>,
    pub spec: DeclaredStore,
    /// By dotted paths in the entry. A later one replaces an earlier one.
    pub origins: Vec<(String, Origin)>,
}

impl<'a> StoreConversion<'a> {
    pub(super) fn new(store: &'a DataStore<'a>) -> Self {
        let engine = match store.engine {
            StoreEngine::Postgres => Some("postgres"),
            StoreEngine::Redis => Some("redis"),
            StoreEngine::Other => None,
        };
        let [nodes, zones] = [store.over_nodes, store.over_zones].map(|it| spread_rule(it?.value));
        let spec = DeclaredStore {
            engine: engine.map(str::to_owned),
            run_by: run_by(store),
            members: store.members.map(|it| it.value.clamp(1, MAX_COUNT)),
            shards: store.shards.map(|it| it.value.clamp(1, MAX_COUNT)),
            spread: StoreSpread {
                nodes,
                zones,
                ..store.spread.map(StoreSpread::from).unwrap_or_default()
            },
            ..DeclaredStore::default()
        };
        let mut own = Self {
            store,
            spec,
            origins: Vec::new(),
        };
        for (path, field, advice) in vendor_fields(store) {
            own.advise(path, field, advice);
        }
        if matches!(store.runner, StoreRunner::OtContainerKit) && own.spec.run_by.is_none() {
            // It has no Sentinels yet, and the advice for these fields introduces them.
            for path in ["members", "failover.mode"] {
                let (_, field, advice) = vendor_field(store, path).unwrap_or_default();
                own.advise(path, field, &AdvisedTopology::ContainerKitSentinel.advise(advice));
            }
        }
        if vendor_field(store, "spread").is_none()
            && let Some((_, field, advice)) = vendor_field(store, "members")
        {
            own.advise("spread", field, advice);
        }
        // The vendor's rule gives each member a zone of its own, so a fourth member might find none.
        let needs_rule = zones == Some(SpreadRule::Unconstrained) && own.spec.members.is_some_and(|count| count <= 3);
        if let Some((_, field, advice)) = vendor_field(store, "spread").filter(|_| needs_rule) {
            own.advise("spread.zones", field, advice);
        }
        if let Some((_, field, advice)) = vendor_field(store, "replication") {
            own.advise("lag", field, advice);
        }
        own.advise_on_zone_rule();
        own.convert_replication();
        own.convert_switches();
        own
    }

    /// A field of the store's own object or resource.
    pub(super) fn origin(&self, field: &str) -> Origin {
        match self.store.resource {
            Some(resource) => resource_origin(resource, field),
            None => Origin::new(
                self.store.object.map_or("", |object| object.kind()),
                self.store.name,
                field,
            ),
        }
    }

    pub(super) fn advise(&mut self, path: &str, field: &str, advice: &str) {
        self.origins.push((path.to_owned(), self.origin(field).advice(advice)));
    }

    pub(super) fn assume(&mut self, clause: &str) {
        self.spec.assumptions.push(format!("{}: {clause}", self.store.name));
    }

    pub(super) fn stop(&mut self, origin: Origin) {
        if !std::mem::replace(&mut self.spec.stopped, true) {
            self.origins.push(("stopped".to_owned(), origin));
        }
    }

    pub(super) fn stop_failover(&mut self, origin: Origin) {
        self.spec.failover.mode = Some(FailoverMode::Manual);
        self.origins.push(("failover.mode".to_owned(), origin));
    }

    /// A rule that is there already needs a correction, and not a second rule beside it.
    pub(super) fn advise_on_zone_rule(&mut self) {
        let defect = self.store.zone_rule_defect;
        if defect.is_some_and(|defect| defect.value == RuleDefect::AdmitsNoNode) {
            let doubt = "a topology spread constraint has a misspelt `topologyKey`, so no pod may get a node";
            if !self.spec.unread.iter().any(|known| known == doubt) {
                self.spec.unread.push(doubt.to_owned());
            }
        }

        let spread = self.spec.spread;
        let has_own_zones = spread.zones == Some(SpreadRule::Required)
            && spread.zone_skew.is_none()
            && self.spec.members.is_some_and(|count| count == 3);
        let origin = if let Some(defect) = defect {
            self.origin(defect.field).at(defect.span).advice(defect.value.advice())
        } else if self.spec.spread.zone_count == Some(2) {
            self.origin("").advice("let its node affinity allow three zones")
        } else if has_own_zones {
            // No rule could do more, so there is nothing to advise.
            self.origin("")
        } else {
            return;
        };
        for path in ["spread", "spread.zones"] {
            self.origins.push((path.to_owned(), origin.clone()));
        }
    }

    fn convert_replication(&mut self) {
        let Some(replication) = self.store.replication else {
            return;
        };
        self.spec.replication = Some(ReplicationMode::Async);
        let StoreReplication::Synchronous {
            standbys: standbys @ 1..,
            strict,
        } = replication.value
        else {
            return;
        };
        let is_local = |word: &str| ["off", "local", "false", "no", "0"].contains(&&*word.to_ascii_lowercase());
        if let Some(commit) = self
            .store
            .parameter("synchronous_commit")
            .filter(|it| is_local(it.value))
        {
            self.origins.push((
                "lag".into(),
                self.origin(commit.field).at(commit.span).advice("set it to on"),
            ));
            return;
        }
        self.spec.replication = Some(ReplicationMode::Sync);
        self.origins.retain(|(path, _)| path != "lag");
        self.spec.sync_standbys = Some(standbys.min(MAX_COUNT));
        self.spec.strict = strict;
    }

    fn convert_switches(&mut self) {
        let store = self.store;
        if let Some(at) = store.members.filter(|members| members.value == 0) {
            self.stop(self.origin(at.field).at(at.span).advice("raise it above 0"));
        }
        if let Some(at) = store.switch(StoreDuty::Serving) {
            self.stop(
                self.origin(at.field)
                    .at(at.span)
                    .advice("remove this setting to start the datastore"),
            );
        }
        if let Some(at) = store
            .parameter("fsync")
            .filter(|at| parse_bool(at.value) == Some(false))
        {
            self.spec.fsync_off = true;
            let origin = self.origin(at.field).at(at.span).advice("remove this parameter");
            self.origins.push(("fsyncOff".to_owned(), origin));
        }
        if let Some(at) = store.switch(StoreDuty::Failover) {
            self.stop_failover(self.origin(at.field).at(at.span).advice("turn on automatic failover"));
        }
        if let Some(delay) = store.failover_delay.filter(|delay| delay.value > 0) {
            self.spec.failover.delay = Some(Duration::from_secs(delay.value.into()));
            self.advise("failover.delay", delay.field, "lower it");
        }
        if let Some(at) = store.switch(StoreDuty::Reconciliation) {
            self.spec
                .unread
                .push(format!("{} keeps its operator from replacing lost instances", at.field));
        }
    }

    /// Fits the synchronous standbys to the members that were counted.
    fn limit_standbys(&mut self) {
        let Some(members) = self.spec.members else { return };
        let Some(wanted) = self.spec.sync_standbys else { return };
        if self.spec.strict && wanted >= members {
            let field = vendor_field(self.store, "members").map_or("", |(_, field, _)| field);
            let advice = format!("get {} instances ready: with fewer, no commit is confirmed", wanted + 1);
            self.stop(self.origin(field).advice(advice));
        }
        self.spec.sync_standbys = Some(wanted.min(members - 1)).filter(|count| *count > 1);
    }

    /// Adds the store with the name and the marks in `entry`.
    pub(super) fn finish(mut self, draft: &mut Draft<'_>, entry: ImportedStore) {
        self.limit_standbys();
        if self.spec.members == Some(1) {
            self.spec.replication = None;
            self.spec.strict = false;
        }
        let name = draft.store_name(&entry.name);
        draft.origins.add(path!["stores", name], self.origin(""));
        for (field, origin) in self.origins {
            draft.origins.add(
                field.split('.').fold(path!["stores", name], |path, key| path.key(key)),
                origin,
            );
        }
        draft.stores.push(ImportedStore {
            name,
            spec: self.spec,
            ..entry
        });
    }
}

pub(super) fn resource_origin(resource: &ShownResource, field: &str) -> Origin {
    let span = resource
        .attributes
        .iter()
        .find(|own| own.path == field)
        .map_or(resource.span, |own| own.key_span);
    Origin::new("Terraform resource", &resource.address, field).at(span)
}

pub(super) fn whole_days(count: u32) -> Duration {
    Duration::from_secs(u64::from(count) * 86_400)
}

pub(super) const fn replication_mode(listed: RowReplication) -> ReplicationMode {
    match listed {
        RowReplication::None => ReplicationMode::None,
        RowReplication::Async => ReplicationMode::Async,
        RowReplication::Sync => ReplicationMode::Sync,
    }
}

fn run_by(store: &DataStore<'_>) -> Option<RunBy> {
    Some(match store.runner {
        StoreRunner::CloudNativePg => RunBy::CloudnativePg,
        StoreRunner::Listed => RunBy::Operator,
        StoreRunner::Zalando => RunBy::Zalando,
        StoreRunner::Crunchy => RunBy::Crunchy,
        StoreRunner::OtContainerKit if store.shards.is_some() => RunBy::RedisCluster,
        StoreRunner::Spotahome | StoreRunner::OtContainerKit => store
            .pods
            .iter()
            .any(|pods| pods.part == StorePodRole::Sentinels)
            .then_some(RunBy::Sentinel)?,
        StoreRunner::Provider(ManagedService::Rds) => RunBy::Rds,
        StoreRunner::Provider(ManagedService::Aurora) => RunBy::Aurora,
        StoreRunner::Provider(ManagedService::ElastiCache) => RunBy::Elasticache,
        StoreRunner::Provider(ManagedService::CloudSql) => RunBy::CloudSql,
        StoreRunner::Provider(ManagedService::Memorystore) => RunBy::Memorystore,
    })
}
