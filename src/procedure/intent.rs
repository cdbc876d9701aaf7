//! The goal of a recovery, and its stages.

use serde::{Deserialize, Serialize};

use crate::blueprint::raw::migration::MigrationSource;
use crate::blueprint::{Blueprint, raw, strategy};

/// The lost region and the desired end state.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Intent {
    /// The region that is lost. A planned move has none.
    pub lost: Option<String>,
    /// The existing region that is primary afterwards. There is none if the only region is lost.
    pub to: Option<String>,
    /// The region that replaces the lost one.
    pub new: Option<NewRegion>,
    /// A database that goes back in time. No region is lost then, and `to` is the primary one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub restore: Option<RestoreTarget>,
    /// The key in `postgres` of a cluster that gets the data of its `migrateFrom`. `to` is the primary region then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub migrate: Option<String>,
    /// A migration whose clients return to the source. `to` is the primary region then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rollback: Option<RollbackTarget>,
}

impl Intent {
    pub(crate) fn for_restore(blueprint: &Blueprint, target: RestoreTarget) -> Self {
        Self {
            lost: None,
            to: Some(blueprint.primary().name.clone()),
            new: None,
            restore: Some(target),
            migrate: None,
            rollback: None,
        }
    }

    pub(crate) fn for_migration(blueprint: &Blueprint, cluster: &str) -> Self {
        Self {
            lost: None,
            to: Some(blueprint.primary().name.clone()),
            new: None,
            restore: None,
            migrate: Some(cluster.to_owned()),
            rollback: None,
        }
    }

    pub(crate) fn for_rollback(blueprint: &Blueprint, target: RollbackTarget) -> Self {
        Self {
            lost: None,
            to: Some(blueprint.primary().name.clone()),
            new: None,
            restore: None,
            migrate: None,
            rollback: Some(target),
        }
    }

    /// Whether it moves the clients of a database to another server: in a migration, or in its rollback.
    pub(crate) const fn moves_clients(&self) -> bool {
        self.migrate.is_some() || self.rollback.is_some()
    }

    /// Whether it restores or migrates one database, and leaves the regions as they are.
    pub(crate) const fn is_guided(&self) -> bool {
        self.restore.is_some() || self.moves_clients()
    }

    /// Whether the lost region is built again under its own name.
    pub(crate) fn rebuilds_in_place(&self) -> bool {
        self.new
            .as_ref()
            .is_some_and(|new| self.lost.as_ref() == Some(&new.name))
    }

    /// Whether the new region has the name of one that is lost, now or since an earlier recovery.
    pub(crate) fn reuses_name(&self, blueprint: &Blueprint) -> bool {
        self.rebuilds_in_place()
            || self
                .new
                .as_ref()
                .is_some_and(|new| blueprint.spec.lost_regions.contains_key(&new.name))
    }

    /// The region that is primary after a loss: the primary if it lives, or else the first in its failover order.
    pub(crate) fn choose_survivor(blueprint: &Blueprint, lost: &str) -> Option<String> {
        let next = blueprint.failover_order().next_primary(blueprint.region(lost)?);
        next.map(|region| region.name.clone())
    }

    /// The survivor, if it has `traffic: 0%`. It may be half built, so the user must name it with `--to`.
    pub(crate) fn unready_survivor(blueprint: &Blueprint, lost: &str) -> Option<String> {
        let is_unready = |name: &String| blueprint.region(name).is_some_and(|it| it.traffic_percent() == 0);
        Self::choose_survivor(blueprint, lost).filter(is_unready)
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RollbackTarget {
    /// The key in `postgres`.
    pub cluster: String,
    /// The migration's `migrateFrom`, which the blueprint may have lost.
    pub source: MigrationSource,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RestoreTarget {
    /// The key in `postgres`.
    pub cluster: String,
    /// The last moment that is kept. Without one, the restore goes to the end of the archive.
    pub at: Option<RestoreMoment>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RestoreMoment {
    /// RFC 3339, in UTC.
    pub text: String,
    /// The whole seconds since 1970.
    pub seconds: u64,
}

impl RestoreTarget {
    /// The value of `--at`.
    pub(crate) fn moment(&self) -> &str {
        self.at.as_ref().map_or("latest", |moment| &moment.text)
    }
}

/// A region that is built in place of a lost one. It may have the same name.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct NewRegion {
    pub name: String,
    /// If empty, they are guessed from those of the lost region.
    pub zones: Vec<String>,
    /// The DNS name of its load balancer, once that exists.
    pub balancer: Option<String>,
}

impl NewRegion {
    /// A region of this name, with what the blueprint says of it if it is a reserve.
    pub(crate) fn from_name(blueprint: &Blueprint, name: &str) -> Self {
        let reserve = blueprint.spec.reserve_regions.get(name);
        Self {
            name: name.to_owned(),
            zones: reserve.map(|region| region.zones.clone()).unwrap_or_default(),
            balancer: reserve.and_then(|region| Some(region.load_balancer.as_ref()?.dns_name.to_string())),
        }
    }

    /// The replacement of `lost` that pages and derived times assume: its first reserve, or a placeholder.
    pub(crate) fn default_for(blueprint: &Blueprint, lost: &str) -> Self {
        Self::from_name(blueprint, blueprint.first_reserve(lost).unwrap_or("NEW"))
    }
}

/// The shares of its clients, in percent, that a new region gets before it gets all.
pub(crate) const SHARES: [u8; 2] = [5, 25];

/// Whether traffic moves in shares: DNS will send clients to the new region while all is healthy, and a survivor serves
/// the rest. `blueprint` describes the system before the loss.
pub(crate) fn shares_traffic(blueprint: &Blueprint, intent: &Intent) -> bool {
    let lost = intent.lost.as_deref().and_then(|name| blueprint.region(name));
    let geo = lost.and_then(|region| region.spec.geo.as_ref());
    let records = blueprint.dns_records();
    intent.to.is_some()
        && intent.new.is_some()
        && geo.is_some_and(|geo| geo.default || !geo.continents.is_empty() || !geo.countries.is_empty())
        && records.iter().any(|record| {
            record.spec.routing == raw::Routing::Geolocation
                && strategy::for_host(&blueprint.spec, &record.host) == raw::Strategy::ActiveActive
        })
}

/// A state of the system between two steps. Each is a valid blueprint with a rendered tree.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum RecoveryStage {
    /// The lost region is out.
    Alone,
    /// The new region runs, and DNS leaves it out.
    Joining,
    /// The new region gets this percentage of its clients. Only DNS differs from `Serving`.
    Share(u8),
    /// The new region has taken the place of the lost one.
    Serving,
    /// A planned move has exchanged the roles.
    Moved,
    /// A restored database has backups of its own, and no field names the former ones. A migrated database has no
    /// `migrateFrom`, and has it again after a rollback.
    Settled,
}

impl RecoveryStage {
    /// Every stage that a plan can have, in the order in which a recovery passes them.
    pub(crate) fn all() -> impl Iterator<Item = Self> {
        let shares = SHARES.map(Self::Share);
        let last = [Self::Serving, Self::Moved, Self::Settled];
        [Self::Alone, Self::Joining].into_iter().chain(shares).chain(last)
    }

    /// The name of its tree and its overlay.
    pub(crate) fn name(self) -> String {
        match self {
            Self::Alone => "alone".to_owned(),
            Self::Joining => "joining".to_owned(),
            Self::Share(percent) => format!("serving-{percent}"),
            Self::Serving => "serving".to_owned(),
            Self::Moved => "moved".to_owned(),
            Self::Settled => "settled".to_owned(),
        }
    }

    /// The stage's `metadata.epoch`, given the epoch before the recovery.
    pub(crate) const fn epoch(self, before: u32) -> u32 {
        match self {
            Self::Alone | Self::Moved | Self::Settled => before + 1,
            Self::Joining | Self::Share(_) | Self::Serving => before + 2,
        }
    }
}
