//! The limit of the snapshot schedule that BK003 and RD020 propose for a Redis.

use crate::blueprint::{Blueprint, Redis};

/// The end of a fix that proposes a schedule, if the provider replicates the snapshots to another region.
///
/// The schedule leaves no time for that replication. Snapshots every 4 min meet an RPO of 5 min after a data corruption,
/// but with 15 min for their replication, the loss of the region still loses 20 min.
pub(super) fn replication_caveat(blueprint: &Blueprint, redis: &Redis) -> Option<String> {
    let backup = redis.spec.backup.as_ref()?;
    let is_replicated = |name: &&str| {
        let destination = blueprint.spec.backup.get(*name);
        destination.is_some_and(|destination| destination.replicate_to.is_some())
    };
    let name = backup
        .to
        .iter()
        .map(|reference| reference.parts().1)
        .find(is_replicated)?;

    Some(format!(
        "; after the loss of a region, that may not be enough, because the replica of `backup.{name}` lags: see \
         `hagen assess --explain region-loss`"
    ))
}
