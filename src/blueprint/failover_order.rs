//! The order in which regions take over from a lost one.
//!
//! DNS, the assessment, the runbooks and `recover plan` all read this order, so that clients go to the region that is
//! promoted.

use super::units::Percent;
use super::{Blueprint, Region, raw};

/// The parts of a blueprint that decide which region takes over.
#[derive(Clone, Copy)]
pub(crate) struct FailoverOrder<'a> {
    spec: &'a raw::Blueprint,
    /// The running regions: the primary first, the others by name.
    regions: &'a [Region],
}

/// How well a region can take over. A smaller rank is better, and earlier fields weigh more.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct TakeoverRank {
    /// A database without a replica in the region would come from its backups, and lose more writes.
    missing_databases: usize,
    has_no_traffic: bool,
    /// Without pods a region fails its health checks, so Route 53 would pass the clients on to the next region.
    runs_no_pods: bool,
    /// The position in `failoverTo`. A region that is not listed comes after all listed ones.
    position: usize,
}

impl<'a> FailoverOrder<'a> {
    pub(crate) const fn new(spec: &'a raw::Blueprint, regions: &'a [Region]) -> Self {
        Self { spec, regions }
    }

    /// The regions that get the clients of `from`, in order. A region with `traffic: 0%` gets none.
    pub(crate) fn fallbacks(self, from: &Region) -> Vec<&'a Region> {
        let mut regions = self.ranked(from);
        regions.retain(|region| region.traffic_percent() > 0);
        regions
    }

    /// The region that is primary after the loss of `lost`. There is none if no other region runs.
    ///
    /// It has `traffic: 0%` only if no serving region has as many databases. Such a region may be half built, so a
    /// recovery promotes it only if the user names it.
    pub(crate) fn next_primary(self, lost: &Region) -> Option<&'a Region> {
        if lost.is_primary() {
            self.ranked(lost).first().copied()
        } else {
            self.regions.first()
        }
    }

    /// The regions that could take over from `from` equally well, if `failoverTo` does not decide between them. The
    /// first is the one that hagen chooses. The list is empty if there is no such choice.
    pub(crate) fn undecided(self, from: &Region) -> Vec<&'a Region> {
        let mut regions = self.fallbacks(from);
        let best = regions.first().map(|region| self.rank(from, region));
        regions.retain(|region| Some(self.rank(from, region)) == best);
        if regions.len() < 2 {
            regions.clear();
        }
        regions
    }

    /// The PostgreSQL clusters that have no replica in a region, by name.
    pub(crate) fn missing_databases(self, region: &Region) -> Vec<&'a str> {
        let is_missing = |cluster: &raw::Postgres| {
            let replicas = cluster.cross_region.as_ref();
            !region.is_primary() && replicas.is_none_or(|cross| !cross.to.contains(&region.name))
        };
        let missing = self.spec.postgres.iter().filter(|(_, cluster)| is_missing(cluster));
        missing.map(|(name, _)| name.as_str()).collect()
    }

    /// All other running regions, the best first.
    pub(crate) fn ranked(self, from: &Region) -> Vec<&'a Region> {
        let mut others: Vec<&Region> = self.regions.iter().filter(|other| other.name != from.name).collect();
        // The sort is stable, so regions of equal rank stay in their order: the primary first, the others by name.
        others.sort_by_cached_key(|other| self.rank(from, other));
        others
    }

    fn rank(self, from: &Region, to: &Region) -> TakeoverRank {
        let listed = self.spec.failover_to(&from.name);
        // Only the loss of the primary region promotes a database.
        let missing_databases = if from.is_primary() {
            self.missing_databases(to).len()
        } else {
            0
        };
        TakeoverRank {
            missing_databases,
            has_no_traffic: to.traffic_percent() == 0,
            runs_no_pods: to.spec.runs_no_pods(),
            position: listed.iter().position(|name| *name == to.name).unwrap_or(usize::MAX),
        }
    }
}

impl raw::Region {
    /// Whether `warm` keeps all services at zero replicas. The primary region ignores that field.
    pub(crate) fn runs_no_pods(&self) -> bool {
        self.role != raw::RegionRole::Primary && self.warm == Some(Percent::whole(0))
    }

    /// Whether the region can take clients without a further step.
    pub(crate) fn can_serve(&self) -> bool {
        self.role != raw::RegionRole::Reserve && self.traffic != Some(Percent::whole(0)) && !self.runs_no_pods()
    }
}

impl raw::Blueprint {
    /// The field `failoverTo` of a region, as written.
    pub(crate) fn failover_to(&self, region: &str) -> &[String] {
        self.written_region(region).map_or(&[], |own| &own.failover_to)
    }
}

impl Blueprint {
    pub(crate) fn failover_order(&self) -> FailoverOrder<'_> {
        FailoverOrder::new(&self.spec, &self.regions)
    }

    /// The reserve region to build in place of `lost`: the first in its `failoverTo`, or else the first by name.
    pub(crate) fn first_reserve(&self, lost: &str) -> Option<&str> {
        let reserves = &self.spec.reserve_regions;
        let mut listed = self.spec.failover_to(lost).iter();
        let first_listed = listed.find(|name| reserves.contains_key(*name));
        first_listed.or_else(|| reserves.keys().next()).map(String::as_str)
    }
}
