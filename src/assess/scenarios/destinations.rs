//! The loss of a backup store.

use super::backup::{intact_data, keeps_data, unrestorable};
use super::case::{Effect, FaultCase};
use super::restores::{postgres_restore, redis_restore};
use super::system::System;
use crate::assess::derivation::{Derivation, Term};
use crate::assess::requirement::RecoveryResource::Backup;
use crate::blueprint::raw::Reference;
use crate::path;

pub(crate) fn destination_loss_cases(system: &System<'_>) -> Vec<FaultCase> {
    let mut cases = Vec::new();
    for name in system.blueprint.spec.backup.keys() {
        let lost = format!("backup.{name}");
        let mut first = Vec::new();
        let mut second = Vec::new();
        let mut add = |item: &str, to: &[Reference], has_other: bool, goes_on: Effect, restore: &dyn Fn() -> Effect| {
            if to.iter().any(|reference| reference.as_str() == lost) {
                let need = Backup.lost(
                    &path!["backup", name],
                    "no other destination has a backup",
                    "add a destination",
                );
                let gone = || Derivation::from(unrestorable(need.clone()));
                first.push((item.to_owned(), goes_on));
                second.push((
                    item.to_owned(),
                    if has_other || to.len() > 1 {
                        restore()
                    } else {
                        Effect::new(gone()).with_loss(gone())
                    },
                ));
            }
        };
        let goes_on =
            || Effect::new(Term::zero_time("no request waits for a backup", "X-PG-1")).with_loss(intact_data());
        for cluster in system.postgres() {
            let to = cluster.spec.backup.as_ref().map_or(&[][..], |backup| &backup.to);
            // The provider's own backups are still there, and no WAL waits for a dump.
            if cluster.spec.logical_dumps().is_some() {
                add(&cluster.item, to, true, goes_on(), &|| {
                    postgres_restore(&cluster, false)
                });
                continue;
            }
            let piles_up = goes_on()
                .note("WAL piles up on the primary until the destination returns or you remove it; see full-disk.");
            add(&cluster.item, to, false, piles_up, &|| {
                postgres_restore(&cluster, false)
            });
        }
        for store in system.redis() {
            let to = store.spec.backup.as_ref().map_or(&[][..], |backup| &backup.to);
            let effect = goes_on().with_loss(keeps_data(&store).then(intact_data));
            add(&store.item, to, false, effect, &|| redis_restore(&store, false));
        }
        for bucket in system.storage() {
            let restore = || super::storage::bucket_restore(&bucket);
            add(&bucket.item, &bucket.to, bucket.versions.is_some(), goes_on(), &restore);
        }
        cases.extend(
            [
                FaultCase::new("the destination is lost", first),
                FaultCase::second_failure("data is damaged, too", second),
            ]
            .map(|case| case.with_subject(&lost)),
        );
    }
    cases
}
