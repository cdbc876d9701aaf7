//! The data loss of a restore.

use super::managed;
use super::system::SystemPart;
use crate::assess::archive;
use crate::assess::constants as constant;
use crate::assess::derivation::{Derivation, Term};
use crate::assess::requirement::RecoveryResource::Backup;
use crate::assess::requirement::Requirement;
use crate::assess::survival::LostRegions;
use crate::assess::survival::backup::{outlives_machines, passphrase_requirement, postgres_backup, redis_backup};
use crate::assess::time::Time;
use crate::blueprint::ItemRef;
use crate::blueprint::postgres_settings::archive_timeout;
use crate::blueprint::raw::Destination;
use crate::blueprint::raw::{Reference, Usage};
use crate::blueprint::region_names::is_signing_region;
use crate::blueprint::storage::is_cloud_region;
use crate::blueprint::{Postgres, Redis, Region};
use crate::path;
use crate::plan::alerts::time::longest_gap;

fn no_backup<T>(part: &SystemPart<'_, T>) -> Derivation {
    Term::unbounded(
        "no-backup",
        format!("`{}` is not set, so nothing can be restored", part.field_path("backup")),
        "X-PG-2",
    )
    .into()
}

/// The writes that the archive lacks.
pub(crate) fn archive_age(cluster: &SystemPart<'_, Postgres>) -> Derivation {
    if let Some(loss) = crate::assess::dump::daily_loss(cluster.blueprint, cluster) {
        return loss;
    }
    if let Some(store) = cluster.blueprint.managed_store(&cluster.item) {
        return managed::backup_age(cluster, &store);
    }
    match &cluster.spec.backup {
        None if cluster.is_self_hosted() => no_backup(cluster),
        Some(backup) if cluster.is_self_hosted() => {
            let (at, timeout) = archive_timeout(cluster, backup);
            archive::archive_age(cluster.blueprint, &cluster.item, &at, timeout)
        }
        _ => cluster.constant_term(constant::PROVIDER_BACKUP_AGE).into(),
    }
}

/// Whether a lost key is lost data.
pub(crate) fn keeps_data(store: &Redis) -> bool {
    matches!(store.spec.usage(), Usage::Sessions | Usage::Queue)
}

/// The writes that the last snapshot lacks.
pub(crate) fn snapshot_age(store: &SystemPart<'_, Redis>) -> Option<Derivation> {
    // No job takes the snapshots of `backup` at AWS.
    if let Some(own) = store
        .blueprint
        .managed_store(&store.item)
        .filter(|own| own.vendor.is_aws())
    {
        return keeps_data(store).then(|| managed::backup_age(store, &own));
    }
    keeps_data(store).then(|| match &store.spec.backup {
        None if store.is_self_hosted() => no_backup(store),
        None => store.constant_term(constant::PROVIDER_BACKUP_AGE).into(),
        Some(backup) => Term::new(
            "snapshot",
            "the last snapshot lacks the latest writes",
            Time::up_to(longest_gap(&backup.snapshot)),
            "the longest gap in the schedule (X-PG-2)",
        )
        .with_input(&store.field_path("backup.snapshot"), &backup.snapshot)
        .then(store.constant_term(constant::REDIS_SNAPSHOT)),
    })
}

/// The data loss of a restore from the archive, with what that restore needs.
pub(crate) fn archive_loss(cluster: &SystemPart<'_, Postgres>) -> Derivation {
    archive_age(cluster).requiring([postgres_backup(cluster.blueprint, cluster)])
}

/// The data loss of a restore from the last snapshot, with what that restore needs.
pub(crate) fn snapshot_loss(store: &SystemPart<'_, Redis>) -> Option<Derivation> {
    let made = redis_backup(store.blueprint, store);
    snapshot_age(store).map(|age| {
        if made.is_unmet() {
            unrestorable(made).into()
        } else {
            age.requiring([made])
        }
    })
}

/// The data loss if a shard has no instance left: the age of the last snapshot, which must not be on a lost machine.
pub(super) fn whole_shard_loss(store: &SystemPart<'_, Redis>) -> Option<Derivation> {
    let loss = snapshot_loss(store)?;
    let destinations = match &store.spec.backup {
        Some(backup) => backup.to.as_slice(),
        None => &[],
    };
    Some(loss.requiring(outlives_machines(store.blueprint, destinations)))
}

/// A restore that lacks its backup.
pub(crate) fn unrestorable(need: Requirement) -> Term {
    Term::new("no-backup", need.reason.clone(), Time::default(), "X-PG-2").requiring([need])
}

/// The loss of a store that a fault stops, or does not touch, while its data stays.
pub(crate) fn intact_data() -> Derivation {
    Term::zero_time(
        "the datastore keeps its data, and no lagging replica takes over",
        "X-PG-201",
    )
    .into()
}

pub(super) const ONE_DESTINATION: &str = "CloudNativePG uses only the first destination";

pub(super) fn has_one_destination<T>(part: &SystemPart<'_, T>) -> bool {
    let Some(ItemRef::Postgres(name)) = ItemRef::parse(&part.item) else {
        return false;
    };
    part.blueprint
        .postgres
        .iter()
        .any(|cluster| cluster.name == name && cluster.is_self_hosted() && !cluster.uses_patroni())
}

fn off_site_fix<T>(part: &SystemPart<'_, T>, lost: LostRegions<'_>) -> String {
    if !has_one_destination(part) {
        return "add a destination in another region, or set `replicateTo`".to_owned();
    }
    let mut declared = part.blueprint.spec.backup.iter();
    let far = declared.find(|(_, destination)| destination.region.as_ref().is_some_and(|place| !lost.contains(place)));
    let far = far.map_or_else(
        || "a destination in another region".to_owned(),
        |(name, _)| format!("backup.{name}"),
    );
    format!(
        "set `replicateTo`, or put {far} first in `{}`: {ONE_DESTINATION}",
        part.field_path("backup.to")
    )
}

/// Whether a destination survives whose region has the name of no lost one.
fn place_requirement(lost: LostRegions<'_>, name: &str, destination: &Destination, place: &str) -> Requirement {
    let at = path!["backup", name, "region"];
    let endpoint = destination
        .endpoint
        .as_ref()
        .filter(|_| !lost.regions.is_empty() && !lost.is_declared(place));
    let is_usual_word = place == "auto" || is_cloud_region(place);
    if is_usual_word && endpoint.is_some_and(|endpoint| is_signing_region(place, endpoint.as_str())) {
        let reason = format!("{place} is only the signing region of backup.{name}, which may be in the lost region");
        return Backup.unknown(
            &at,
            reason,
            format!("set `{at}` to the name of the site where the backups are stored"),
        );
    }
    if lost.spares(place).is_none() {
        let reason = format!("backup.{name} is in {place}, which may be the lost region");
        return Backup.unknown(&at, reason, "name the regions as their provider does");
    }
    Backup.met(&at, format!("backup.{name} is in {place}"))
}

/// The data loss of a restore if only the backups outside the `lost` regions survive.
///
/// `loss` is the data loss of a restore while all destinations in `to` are available. The restore needs only one
/// destination, so the lowest lag among them is added. For example, if `loss` is 2 min and the only bucket is lost, but
/// has a replica elsewhere with `replicateWithin: 15m`, the result is 17 min. With a second destination in a surviving
/// region, it remains 2 min.
pub(crate) fn loss_off_site<T>(
    part: &SystemPart<'_, T>,
    to: &[Reference],
    lost: &[&Region],
    loss: Derivation,
) -> Derivation {
    let lost = LostRegions::new(part.blueprint, lost);
    let lowest_lag = to
        .iter()
        .filter_map(|reference| destination_lag(part, reference, lost))
        .min_by_key(|lag| lag.time);

    match lowest_lag {
        Some(lag) => loss.then(lag),
        None => loss,
    }
}

/// The data loss that a restore from one destination adds: zero if the destination survives, the replication lag if
/// only its replica survives, and unbounded if neither does. `None` if the blueprint has no such destination.
fn destination_lag<T>(part: &SystemPart<'_, T>, reference: &Reference, lost: LostRegions<'_>) -> Option<Term> {
    let name = reference.parts().1;
    let destination = part.blueprint.spec.backup.get(name)?;
    let may_survive = destination.region.as_ref().is_none_or(|region| !lost.contains(region));
    let replica_survives = destination
        .replicate_to
        .as_ref()
        .is_some_and(|region| !lost.contains(region));

    let lag = if may_survive {
        destination_survival(reference, destination, lost)
    } else if replica_survives {
        bucket_replication_lag(part, reference, destination)
    } else {
        let field = path!["backup", name, "region"];
        let need = Backup.lost(&field, "every backup is lost with the region", off_site_fix(part, lost));
        return Some(unrestorable(need));
    };

    // An encrypted backup is useless if its passphrase was kept only in a lost region.
    Some(lag.requiring(passphrase_requirement(lost, name)))
}

/// The step for a destination that names no lost region. It adds no time, but it makes the data loss unknown if the
/// destination may still be in a lost region, for example because its `region` is not set.
fn destination_survival(reference: &Reference, destination: &Destination, lost: LostRegions<'_>) -> Term {
    let name = reference.parts().1;
    let field = path!["backup", name, "region"];
    let step = Term::zero_time(format!("{reference} survives if it is elsewhere"), "R-BK-04");

    let Some(place) = &destination.region else {
        if lost.regions.is_empty() {
            return step;
        }
        let reason = format!("{reference} may be in the lost region");
        return step.requiring([Backup.unknown(&field, reason, format!("set `{field}`"))]);
    };

    let need = place_requirement(lost, name, destination, place);
    let step = step.with_input(&field, place).requiring([need]);
    let is_blueprint_region = lost.blueprint.regions.iter().any(|region| region.is_called(place));
    if is_blueprint_region {
        step
    } else {
        step.mark_assumed("no region of the blueprint has this name")
    }
}

/// The lag of a bucket's replica: `replicateWithin` if it is set, and otherwise the constant for bucket replication.
fn bucket_replication_lag<T>(part: &SystemPart<'_, T>, reference: &Reference, destination: &Destination) -> Term {
    let lag = constant::BUCKET_REPLICATION;
    let field = path!["backup", reference.parts().1, "replicateWithin"];
    match destination.replicate_within {
        Some(time) => Term::new(lag.name, lag.what, Time::up_to(time), lag.source).with_input(&field, time),
        None => lag.to_term(part.blueprint, reference.as_str()),
    }
}
