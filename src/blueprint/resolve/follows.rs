//! Checks `follows`: a cluster under the operator that takes a database over from Patroni.

use super::Resolver;
use crate::blueprint::{NeedTarget, Postgres, Service, raw};
use crate::diagnostics::{Diagnostic, Place};
use crate::path;

impl Resolver<'_> {
    pub(super) fn check_follows(&mut self, clusters: &[Postgres], services: &[Service]) {
        let mut followed: Vec<&str> = Vec::new();
        for new in clusters {
            let Some(reference) = &new.spec.follows else { continue };
            // BP680 refuses the pair, so advice on how to make `follows` work would mislead.
            if new.spec.migrate_from.is_some() {
                continue;
            }
            let at = path!["postgres", &new.name, "follows"];
            if !self.check_reference(&at, reference.as_str(), &["postgres"]) {
                continue;
            }
            let Some(old) = clusters.iter().find(|old| old.name == reference.parts().1) else {
                continue;
            };
            let (title, fix) = if !new.uses_cnpg() {
                (
                    "`follows` needs `manager: cloudnative-pg` with `storage`".to_owned(),
                    "leave it out",
                )
            } else if !old.uses_patroni() || !old.on_kubernetes() {
                (
                    format!("`{reference}` is not a Patroni cluster on Kubernetes"),
                    "leave it out, and subscribe by hand",
                )
            } else if followed.contains(&old.name.as_str()) {
                (format!("another cluster follows `{reference}` already"), "leave it out")
            } else if new
                .spec
                .backup
                .as_ref()
                .is_some_and(|backup| backup.restore_generation.is_some())
            {
                (
                    "a cluster that starts from backups is not empty".to_owned(),
                    "leave `follows` or `restoreGeneration` out",
                )
            } else {
                followed.push(&old.name);
                self.check_follow_source(new, old);
                self.check_follower_clients(new, old, services);
                continue;
            };
            let problem = Diagnostic::error("BP420", Place::Value(at), title).fix(fix);
            self.problems.push(
                problem
                    .rests_on(path!["postgres", &new.name])
                    .rests_on(path!["postgres", &old.name]),
            );
        }
    }

    fn check_follow_source(&mut self, new: &Postgres, old: &Postgres) {
        let at = path!["postgres", &new.name];
        let source = path!["postgres", &old.name];
        let level = old
            .spec
            .parameters
            .iter()
            .find(|(name, _)| name.as_str() == "wal_level");
        let publishes = old
            .spec
            .cross_region
            .as_ref()
            .is_some_and(|cross| cross.mode == raw::CrossRegionMode::Logical);
        let faults = [
            (
                new.spec.version() < old.spec.version(),
                format!(
                    "the schema of PostgreSQL {} may not load into {}",
                    old.spec.version(),
                    new.spec.version()
                ),
                format!("set `version: {}` or higher under `{at}`", old.spec.version()),
            ),
            (
                new.user != old.user,
                format!(
                    "the tables belong to `{}`, and the services would log in as `{}`",
                    old.user, new.user
                ),
                format!("set `user: {}` under `{at}`", old.user),
            ),
            (
                level.map_or(!publishes, |(_, value)| value.0.trim() != "logical"),
                format!("the WAL of `{source}` has too little information for logical replication"),
                format!("set `parameters: {{wal_level: logical}}` in `{source}`; it needs a restart"),
            ),
        ];
        for (_, title, fix) in faults.into_iter().filter(|(applies, ..)| *applies) {
            let problem = Diagnostic::error("BP421", Place::Value(at.key("follows")), title).fix(fix);
            self.problems
                .push(problem.rests_on(at.clone()).rests_on(source.clone()));
        }
    }

    fn check_follower_clients(&mut self, new: &Postgres, old: &Postgres, services: &[Service]) {
        for service in services {
            for need in service
                .needs
                .iter()
                .filter(|need| need.target == NeedTarget::Postgres && need.name == new.name)
            {
                let place = Place::Key(path!["services", &service.name, "needs", need.reference.to_string()]);
                let title = format!("`{}` still follows `postgres.{}`", need.reference, old.name);
                self.problems.push(
                    Diagnostic::error("BP422", place, title)
                        .rests_on(path!["postgres", &new.name, "follows"])
                        .because(
                            "nothing replicates back, and its sequences start at 1 until the switchover, so a write \
                             there collides with the old cluster's rows (F-PG-07)",
                        )
                        .fix("remove `follows` in the same change, and apply that after `move.sh switch`"),
                );
            }
        }
    }
}
