//! Counts the copies of a component that a failure takes down.

use crate::assess::survival::volumes::VolumeFault;
use crate::blueprint::Region;
use crate::blueprint::raw::Scenario;

/// The machines or zones that fail. Several fail in sequence, with a failover in between.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Hit<'a> {
    /// So many machines of a store, each time that of its primary.
    Primaries(usize),
    /// So many machines, with whatever may run on them.
    Nodes(usize),
    Zones(&'a [&'a str]),
}

pub(crate) enum CopyPlacement {
    /// So many pods, spread evenly over so many zones. The scheduler decides which zones get the remainder.
    Spread(usize, usize),
    /// In these zones. A copy without a zone may be in any.
    Placed(Vec<Option<String>>),
}

impl CopyPlacement {
    pub(crate) fn spread(count: usize, region: &Region) -> Self {
        Self::Spread(count, region.spec.zones.len().max(1))
    }

    pub(crate) fn in_zones(zones: impl IntoIterator<Item = String>) -> Self {
        Self::Placed(zones.into_iter().map(Some).collect())
    }

    pub(crate) const fn count(&self) -> usize {
        match self {
            Self::Spread(count, _) => *count,
            Self::Placed(zones) => zones.len(),
        }
    }

    pub(crate) fn max_lost(&self, hit: Hit<'_>) -> usize {
        let lost = match (hit, self) {
            (Hit::Primaries(count) | Hit::Nodes(count), _) => count,
            (Hit::Zones(lost), Self::Spread(count, zones)) => {
                lost.len() * (count / zones) + lost.len().min(count % zones)
            }
            (Hit::Zones(lost), Self::Placed(zones)) => zones
                .iter()
                .filter(|zone| zone.as_deref().is_none_or(|zone| lost.contains(&zone)))
                .count(),
        };
        lost.min(self.count())
    }

    pub(crate) fn min_remaining(&self, hit: Hit<'_>) -> usize {
        self.count() - self.max_lost(hit)
    }

    pub(crate) fn keep_majority(&self, hit: Hit<'_>) -> bool {
        self.min_remaining(hit) > self.count() / 2
    }
}

impl Hit<'_> {
    /// The last failure alone.
    pub(crate) fn last_failure(self) -> Self {
        match self {
            Self::Primaries(_) => Self::Primaries(1),
            Self::Nodes(_) => Self::Nodes(1),
            Self::Zones(zones) => Self::Zones(&zones[zones.len().saturating_sub(1)..]),
        }
    }
}

impl<'a> Hit<'a> {
    /// What the failure does to volumes, with the lost zones if they are known.
    pub(super) const fn volume_fault(self) -> (VolumeFault<'a>, &'a [&'a str]) {
        match self {
            Self::Zones(zones) => (VolumeFault::Zone, zones),
            Self::Nodes(_) | Self::Primaries(_) => (VolumeFault::Node, &[]),
        }
    }

    pub(super) const fn scenario(self) -> Scenario {
        match self {
            Self::Primaries(_) => Scenario::PrimaryLoss,
            Self::Nodes(_) => Scenario::NodeLoss,
            Self::Zones(_) => Scenario::ZoneLoss,
        }
    }
}
