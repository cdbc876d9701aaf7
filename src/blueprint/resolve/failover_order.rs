//! Checks `regions.*.failoverTo`: each entry is another region, and the first one can take over.

use super::Resolver;
use crate::blueprint::Region;
use crate::blueprint::failover_order::FailoverOrder;
use crate::diagnostics::{Diagnostic, Place, nearest};
use crate::path;

impl Resolver<'_> {
    pub(super) fn check_failover_order(&mut self) {
        let spec = self.spec;
        for name in spec.regions.keys().chain(spec.reserve_regions.keys()) {
            self.check_failover_entries(name);
        }
        let order = FailoverOrder::new(spec, &self.regions);
        let skipped = self
            .regions
            .iter()
            .filter_map(|from| self.skipped_first_choice(order, from));
        let problems: Vec<Diagnostic> = skipped.collect();
        self.problems.extend(problems);
    }

    fn check_failover_entries(&mut self, region: &str) {
        let spec = self.spec;
        let declared = spec.regions.keys().chain(spec.reserve_regions.keys());
        let others: Vec<&str> = declared.map(String::as_str).filter(|name| *name != region).collect();
        let listed = self.spec.failover_to(region);
        for (index, name) in listed.iter().enumerate() {
            let place = Place::Value(path!["regions", region, "failoverTo"].index(index));
            let problem = if name == region {
                Diagnostic::error("BP013", place, format!("`{name}` cannot take over from itself")).fix("remove it")
            } else if listed[..index].contains(name) {
                Diagnostic::error("BP013", place, format!("`{name}` is listed twice")).fix("remove it")
            } else if others.contains(&name.as_str()) || spec.lost_regions.contains_key(name) {
                continue;
            } else {
                let fix = match nearest(name, others.iter().copied()) {
                    Some(near) => format!("did you mean `{near}`?"),
                    None if others.is_empty() => "remove it, or add that region".to_owned(),
                    None => format!("use one of: {}", others.join(", ")),
                };
                Diagnostic::error("BP013", place, format!("there is no region `{}`", name.escape_debug()))
                    .rests_on(path!["regions"])
                    .fix(fix)
            };
            self.problems.push(problem);
        }
    }

    /// Warns if the first region in a list is passed over, because another has more databases or runs pods.
    ///
    /// A listed region that is lost, a reserve or without traffic is passed over in silence. Those are states that a
    /// region passes through, while the list stays as it is.
    fn skipped_first_choice(&self, order: FailoverOrder<'_>, from: &Region) -> Option<Diagnostic> {
        let fallbacks = order.fallbacks(from);
        let mut listed = self.spec.failover_to(&from.name).iter().enumerate();
        let (index, wanted) =
            listed.find_map(|(index, name)| Some((index, *fallbacks.iter().find(|region| region.name == *name)?)))?;
        let chosen = fallbacks.first().filter(|chosen| chosen.name != wanted.name)?;

        let place = Place::Value(path!["regions", &from.name, "failoverTo"].index(index));
        let title = format!("{} takes over from {}, not {}", chosen.name, from.name, wanted.name);
        let problem = Diagnostic::warning("BP701", place, title);
        let also_missing = order.missing_databases(chosen);
        let missing = order.missing_databases(wanted);
        let lacks_more = from.is_primary() && missing.len() > also_missing.len();
        Some(
            match missing
                .iter()
                .find(|database| lacks_more && !also_missing.contains(database))
            {
                Some(database) => explain_missing_replica(problem, database, wanted, chosen),
                None => explain_missing_pods(problem, wanted, chosen),
            },
        )
    }
}

fn explain_missing_replica(problem: Diagnostic, database: &str, wanted: &Region, chosen: &Region) -> Diagnostic {
    let replicas = path!["postgres", database, "crossRegion", "to"];
    problem
        .also(Place::Value(replicas.clone()), format!("no replica in {}", wanted.name))
        .because(format!(
            "{} would have to restore `{database}` from its backups, and would lose more writes",
            wanted.name
        ))
        .fix(format!(
            "add {} to `{replicas}`, or list {} first",
            wanted.name, chosen.name
        ))
}

fn explain_missing_pods(problem: Diagnostic, wanted: &Region, chosen: &Region) -> Diagnostic {
    let warm = path!["regions", wanted.name, "warm"];
    problem
        .also(Place::Value(warm.clone()), "no pod runs there")
        .because(format!(
            "{} fails its health checks until a recovery has started its services",
            wanted.name
        ))
        .fix(format!("raise `{warm}`, or list {} first", chosen.name))
}
