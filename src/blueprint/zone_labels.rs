//! A site whose nodes have no zone label. It counts as one zone, which no rendered object may ask for.

use super::extensions::Extensions;
use super::{Blueprint, Region, raw};

impl Extensions {
    pub(crate) fn has_zone_labels(&self, region: &str) -> bool {
        self.regions
            .get(region)
            .is_none_or(|own| own.zone_labels != Some(false))
    }

    /// Names the only zone of each such site after its region.
    pub(super) fn fill_site_zones(&self, spec: &mut raw::Blueprint) {
        for (name, region) in &mut spec.regions {
            if region.zones.is_empty() && !self.has_zone_labels(name) {
                region.zones.push(name.clone());
            }
        }
    }
}

impl Blueprint {
    pub(crate) fn has_zone_labels(&self, region: &Region) -> bool {
        self.extensions.has_zone_labels(&region.name)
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
