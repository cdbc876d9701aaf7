//! Regions with one zone. `zoneLabels: false` is a fact about the nodes: no rendered object may ask for a zone.
//! `singleSite: true` is a decision: the system need not survive the loss of that zone.

use super::{Blueprint, Region, raw};

impl raw::Blueprint {
    pub(crate) fn has_zone_labels(&self, region: &str) -> bool {
        self.written_region(region)
            .is_none_or(|own| own.zone_labels != Some(false))
    }

    pub(crate) fn is_single_site(&self, region: &str) -> bool {
        self.written_region(region)
            .is_some_and(|own| own.single_site == Some(true))
    }

    /// Names the only zone of each region without zone labels after that region.
    pub(super) fn fill_site_zones(&mut self) {
        for (name, region) in self.regions.iter_mut().filter(|(_, region)| region.zones.is_empty()) {
            // No node has a label with the name that hagen gives to the zone, so pods must not ask for it.
            if region.single_site == Some(true) {
                region.zone_labels.get_or_insert(false);
            }
            if region.zone_labels == Some(false) {
                region.zones.push(name.clone());
            }
        }
    }
}

impl Blueprint {
    /// Whether an import has assumed the zones, because its sources show none.
    pub(crate) fn assumes_zones(&self) -> bool {
        let cluster = self.spec.cluster.as_ref();
        cluster.is_some_and(|cluster| cluster.zones_assumed)
    }

    pub(crate) fn has_zone_labels(&self, region: &Region) -> bool {
        self.spec.has_zone_labels(&region.name)
    }

    pub(crate) fn is_single_site(&self, region: &Region) -> bool {
        self.spec.is_single_site(&region.name)
    }

    /// The spread over zones to render. The scheduler skips a node that lacks the label of a constraint.
    pub(crate) fn zone_spread(&self, region: &Region, wanted: raw::SpreadMode) -> raw::SpreadMode {
        if self.has_zone_labels(region) {
            wanted
        } else {
            raw::SpreadMode::None
        }
    }
}
