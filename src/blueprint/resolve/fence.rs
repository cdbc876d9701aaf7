//! Refuses a fence that hagen cannot render.

use super::Resolver;
use crate::blueprint::Postgres;
use crate::diagnostics::{Diagnostic, Place};
use crate::path;

impl Resolver<'_> {
    pub(super) fn has_region(&self, name: &str) -> bool {
        self.regions.iter().any(|region| region.name == name)
    }

    pub(super) fn check_fences(&mut self, clusters: &[Postgres]) {
        for cluster in clusters {
            // BP013 reports a region that does not exist. Asking for its endpoint would contradict that fix.
            let mut replica_regions = cluster.spec.cross_region.iter().flat_map(|cross| &cross.to);
            if replica_regions.any(|name| !self.has_region(name)) {
                continue;
            }

            if cluster.spec.fence == Some(true)
                && let Some((why, fix)) = cluster.fence_obstacle()
            {
                let at = path!["postgres", &cluster.name];
                let title = format!("the fence cannot guard `{}`", cluster.name);
                let problem = Diagnostic::error("BP540", Place::Key(at.key("fence")), title)
                    .because(why)
                    .fix(fix);
                let fields = ["manager", "platform", "storage", "pool", "crossRegion"];
                self.problems.push(
                    fields
                        .into_iter()
                        .fold(problem, |problem, field| problem.rests_on(at.key(field))),
                );
            }
        }
    }
}
