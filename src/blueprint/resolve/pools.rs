//! Checks that the connections of pools and services to the primary fit `max_connections` (X-PG-6, R-PG-32).

use super::Resolver;
use crate::blueprint::budget::{Budget, RESERVED};
use crate::blueprint::raw::Pool;
use crate::blueprint::raw::cluster_spec::KeptGroup;
use crate::blueprint::{Postgres, PostgresRuntime, Service};
use crate::diagnostics::{Diagnostic, Level, Place};
use crate::path;

/// hagen derives no smaller pool; the user must choose that explicitly.
const MIN_DERIVED_SIZE: u32 = 10;

impl Resolver<'_> {
    /// Shrinks pools without an explicit size to fit `max_connections`.
    pub(super) fn derive_pool_sizes(&mut self, clusters: &mut [Postgres], clients: (&[Service], &[Service])) {
        for cluster in clusters
            .iter_mut()
            .filter(|cluster| cluster.is_self_hosted() && cluster.spec.pool.size.is_none())
        {
            let Some(budget) = Budget::with_jobs(&self.regions, cluster, clients) else {
                continue;
            };
            let fits = budget.fits().and_then(|fits| u32::try_from(fits).ok());
            let Some(fits) = fits.filter(|fits| (MIN_DERIVED_SIZE..Pool::SIZE).contains(fits)) else {
                continue;
            };
            let because = format!(
                "{} pools share `max_connections` {} (X-PG-6)",
                budget.pools, budget.most
            );
            self.record_derived(&path!["postgres", cluster.name, "pool", "size"], fits, because);
            cluster.spec.pool.size = Some(fits);
        }
    }

    /// Checks that all pools and direct clients together fit `max_connections`.
    pub(super) fn check_connection_budget(&mut self, clusters: &[Postgres], clients: (&[Service], &[Service])) {
        for cluster in clusters.iter().filter(|cluster| cluster.is_self_hosted()) {
            let at = path!["postgres", &cluster.name];
            let Some(budget) = Budget::with_jobs(&self.regions, cluster, clients) else {
                continue;
            };
            let Budget { most, pools, size, .. } = budget;
            let wanted = budget.wanted() + budget.bypassing;
            if wanted <= most {
                continue;
            }
            let mut terms = Vec::new();
            if pools > 0 {
                terms.push(format!("{pools} pools × {size}"));
            }
            let direct = budget
                .direct
                .iter()
                .filter_map(|share| Some((&share.service, share.all()?)));
            terms.extend(direct.map(|(service, connections)| format!("{service} {connections}")));
            if budget.bypassing > 0 {
                terms.push(format!(
                    "{} from other regions, which have no `poolEndpoints`",
                    budget.bypassing
                ));
            }
            let manager = match cluster.runtime() {
                PostgresRuntime::Cnpg => "the operator",
                PostgresRuntime::Patroni | PostgresRuntime::External => "Patroni",
            };
            terms.push(format!("{RESERVED} for superusers, {manager} and the exporter"));
            let written = cluster
                .spec
                .parameters
                .keys()
                .any(|name| name.as_str() == "max_connections");
            let place = at.key("parameters").key("max_connections");
            // An existing Cluster already runs with these clients, unless hagen adds a pool.
            let is_existing = pools == 0 && self.spec.merged_cluster(cluster).keeps(KeptGroup::Settings);
            // Whether the other regions write at their full size depends on the scenario, so TG001 decides that.
            let is_certain = !is_existing && budget.wanted() > most;
            let mut problem = Diagnostic::new(
                "BP190",
                if is_certain { Level::Error } else { Level::Warning },
                if pools > 0 {
                    Place::Key(at.key("pool"))
                } else {
                    Place::Key(at.clone())
                },
                format!(
                    "PostgreSQL `{}` may receive more connections than it allows",
                    cluster.name
                ),
            )
            .because(format!(
                "{} = {wanted} > max_connections {most} (X-PG-6, R-PG-32)",
                terms.join(" + ")
            ));
            if written {
                problem = problem.also(Place::Value(place), "the maximum");
            }
            if !is_existing {
                problem = problem.stand_in(at.key("parameters").key("max_connections"), wanted);
            }
            let raise = format!("`parameters: {{max_connections: {wanted}}}`");
            let smaller_pool = budget.fits().filter(|_| budget.bypassing == 0);
            self.problems.push(problem.fix(match smaller_pool {
                Some(fits) => format!("set `pool: {{size: {fits}}}`, or {raise}"),
                None => format!("set {raise}"),
            }));
        }
    }
}
