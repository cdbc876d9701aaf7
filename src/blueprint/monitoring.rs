//! An Alertmanager that others configure, and services that have no metrics.

use super::{Service, raw};

impl raw::Blueprint {
    pub(crate) fn has_existing_alertmanager(&self) -> bool {
        let monitoring = self.monitoring.as_ref();
        monitoring.is_some_and(|monitoring| monitoring.alertmanager.existing == Some(true))
    }
}

impl Service {
    /// The reason why Prometheus gets no count of its requests from a mesh, if there is one.
    pub(crate) fn mesh_count_obstacle(&self, edge: &raw::Edge, is_called: bool) -> Option<&'static str> {
        if !self.is_scraped && !edge.is_ambient() {
            return Some("`metrics.enabled: false` also leaves its sidecars unscraped");
        }
        edge.counts(self.spec.exposure, is_called).err()
    }
}
