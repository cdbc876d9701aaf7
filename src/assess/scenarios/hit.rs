//! Which copies of a component a failure takes.

use crate::blueprint::Region;

/// What fails. Of several, one fails after the other, with a failover in between.
#[derive(Debug, Clone, Copy)]
pub enum Hit<'a> {
    /// So many machines of a store, each time that of its primary.
    Primaries(usize),
    /// So many machines, with whatever may run on them.
    Nodes(usize),
    Zones(&'a [&'a str]),
}

/// Where the copies of a component run.
pub enum Copies {
    /// So many pods, spread evenly over so many zones. The scheduler decides which zones get the remainder.
    Spread(usize, usize),
    /// In these zones. A copy without a zone may be in any.
    Placed(Vec<Option<String>>),
}

impl Copies {
    pub fn spread(count: usize, region: &Region) -> Self {
        Self::Spread(count, region.spec.zones.len().max(1))
    }

    pub fn placed(zones: impl IntoIterator<Item = String>) -> Self {
        Self::Placed(zones.into_iter().map(Some).collect())
    }

    pub const fn count(&self) -> usize {
        match self {
            Self::Spread(count, _) => *count,
            Self::Placed(zones) => zones.len(),
        }
    }

    /// How many are lost at most.
    pub fn lost(&self, hit: Hit<'_>) -> usize {
        let lost = match (hit, self) {
            (Hit::Primaries(count) | Hit::Nodes(count), _) => count,
            (Hit::Zones(lost), Self::Spread(count, zones)) => {
                lost.len() * (count / zones) + lost.len().min(count % zones)
            }
            (Hit::Zones(lost), Self::Placed(zones)) => {
                zones.iter().filter(|zone| zone.as_deref().is_none_or(|zone| lost.contains(&zone))).count()
            }
        };
        lost.min(self.count())
    }

    pub fn left(&self, hit: Hit<'_>) -> usize {
        self.count() - self.lost(hit)
    }

    pub fn keep_majority(&self, hit: Hit<'_>) -> bool {
        self.left(hit) > self.count() / 2
    }
}

impl Hit<'_> {
    /// The last failure alone.
    pub fn last(self) -> Self {
        match self {
            Self::Primaries(_) => Self::Primaries(1),
            Self::Nodes(_) => Self::Nodes(1),
            Self::Zones(zones) => Self::Zones(&zones[zones.len().saturating_sub(1)..]),
        }
    }
}
