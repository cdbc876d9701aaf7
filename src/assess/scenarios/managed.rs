//! Failures of the stores and brokers that providers run. The figures are what the providers state.

use super::case::Effect;
use super::decision::restore_or_repair;
use super::lost_replicas::Hit;
use super::system::{RegionRecovery, SystemPart};
use crate::assess::constants::{self as constant, Constant};
use crate::assess::derivation::{Derivation, Term};
use crate::assess::requirement::{RecoveryResource, Requirement, RequirementStatus};
use crate::assess::survival::backup::provider_backup;
use crate::assess::time::{Bound, Time};
use crate::blueprint::offer::{BackupLocation, Replacement};
use crate::blueprint::raw::{Basis, Broker, BrokerKind};
use crate::blueprint::vendor::{ManagedStore, StoreSpec, Vendor};
use crate::blueprint::{Redis, Region};

const UNENFORCED: &str =
    "Nothing enforces this limit on the data loss. If the replica lags by more than the limit, more data is lost.";

/// The blueprint's own figure for a constant, if it has one.
fn overridden_term<T>(part: &SystemPart<'_, T>, constant: Constant) -> Option<Term> {
    let is_written = |key: &str| constant::find_override(part.blueprint, key).is_some();
    (is_written(constant.name) || is_written(&format!("{}/{}", constant.name, part.item)))
        .then(|| part.constant_term(constant))
}

/// The blueprint's replacement for a vendor's figure. A key with the item comes first.
fn replacement_term<T>(part: &SystemPart<'_, T>, own: Constant, general: Constant) -> Option<Term> {
    let for_item = [own, general]
        .into_iter()
        .find_map(|constant| constant.item_term(part.blueprint, &part.item));
    for_item
        .map(|term| term.replacing(own.time))
        .or_else(|| overridden_term(part, own))
}

/// The vendor's figure. The blueprint may replace it under its own name, or under the general name with the item. The
/// general name alone may have been written for another vendor's store, so it only fills gaps, or counts as a longer
/// measurement.
fn vendor_term<T>(part: &SystemPart<'_, T>, own: Option<Constant>, general: Constant) -> Term {
    let replaced = own.and_then(|own| replacement_term(part, own, general));
    replaced.unwrap_or_else(|| {
        let stated = part.constant_term(own.unwrap_or(general));
        let is_measured = |term: &Term| term.inputs.iter().any(|input| input.basis == Some(Basis::Measured));
        overridden_term(part, general)
            .filter(|term| is_measured(term) && term.time > stated.time)
            .unwrap_or(stated)
    })
}

/// The times that a vendor states. Where a field is `None`, the general constant for all vendors applies.
struct VendorTimes {
    /// The time until a standby in the same region has taken over.
    failover: Option<Constant>,
    /// The period of writes that the vendor's latest backup may lack.
    backup_age: Option<Constant>,
    /// The time until the vendor has replaced an instance that has no standby.
    replacement: Option<Constant>,
    /// The lag of the vendor's own replication to another region.
    region_lag: Option<Constant>,
}

/// The table of each vendor's times. [`vendor_term`] applies the blueprint's overrides to them.
///
/// The table has no wildcard and no defaults, so a new vendor or field does not compile until its values are chosen.
const fn vendor_times(vendor: Vendor) -> VendorTimes {
    match vendor {
        Vendor::Rds => VendorTimes {
            failover: Some(constant::RDS_FAILOVER),
            backup_age: Some(constant::LOG_UPLOAD),
            replacement: None,
            region_lag: None,
        },
        Vendor::Aurora => VendorTimes {
            failover: Some(constant::AURORA_FAILOVER),
            backup_age: Some(constant::LOG_UPLOAD),
            replacement: Some(constant::AURORA_REPLACEMENT),
            region_lag: Some(constant::AURORA_REGION_LAG),
        },
        Vendor::CloudSql => VendorTimes {
            failover: Some(constant::CLOUD_SQL_FAILOVER),
            backup_age: Some(constant::LOG_UPLOAD),
            replacement: None,
            region_lag: None,
        },
        Vendor::Supabase => VendorTimes {
            failover: None,
            backup_age: Some(constant::SUPABASE_BACKUP_AGE),
            replacement: None,
            region_lag: None,
        },
        Vendor::Elasticache | Vendor::Memorydb => VendorTimes {
            failover: None,
            backup_age: Some(constant::DAILY_SNAPSHOT),
            replacement: None,
            region_lag: None,
        },
        Vendor::Memorystore => VendorTimes {
            failover: Some(constant::MEMORYSTORE_FAILOVER),
            backup_age: None,
            replacement: None,
            region_lag: None,
        },
        Vendor::Other => VendorTimes {
            failover: None,
            backup_age: None,
            replacement: None,
            region_lag: None,
        },
    }
}

pub(super) fn vendor_failover<T>(part: &SystemPart<'_, T>, vendor: Option<Vendor>) -> Term {
    vendor_term(
        part,
        vendor.and_then(|vendor| vendor_times(vendor).failover),
        constant::PROVIDER_FAILOVER,
    )
}

pub(super) fn vendor_replacement<T>(part: &SystemPart<'_, T>, vendor: Option<Vendor>) -> Term {
    vendor_term(
        part,
        vendor.and_then(|vendor| vendor_times(vendor).replacement),
        constant::PROVIDER_REPLACEMENT,
    )
}

/// The data loss of a restore from the provider's backups. Unknown unless the blueprint declares their retention.
pub(crate) fn backup_age<T>(part: &SystemPart<'_, T>, store: &ManagedStore<'_>) -> Derivation {
    let own = vendor_times(store.vendor).backup_age;
    let term = vendor_term(part, own, constant::PROVIDER_BACKUP_AGE);
    let is_replaced = own
        .and_then(|own| replacement_term(part, own, constant::PROVIDER_BACKUP_AGE))
        .is_some();
    if own.is_none() || is_replaced || store.vendor.offer().always_backs_up {
        return term.into();
    }
    term.require_input(&store.retention_field(), store.retention()).into()
}

/// The effect of lost machines or zones on a datastore that a provider runs.
///
/// Each lost machine or zone is assumed to take the current primary, so the provider needs one standby for each
/// failure. For example, a database with `members: 2` fails over after the first failure, but needs a new instance
/// after the second. A data loss is reported only if the datastore `keeps_data`, which a cache does not.
pub(crate) fn loss_effect<T>(
    part: &SystemPart<'_, T>,
    store: &ManagedStore<'_>,
    hit: Hit<'_>,
    keeps_data: bool,
) -> Effect {
    let failures = match hit {
        Hit::Primaries(count) | Hit::Nodes(count) => count,
        Hit::Zones(zones) => zones.len(),
    };
    let offer = store.vendor.offer();

    // If the blueprint cannot show how many instances the vendor runs, the failure counts as a failover.
    let can_fail_over = offer.hides_standbys || store.standby_count() as usize >= failures;
    if can_fail_over {
        let standby = declared_standby(store);
        let outage = vendor_failover(part, Some(store.vendor))
            .requiring(standby.clone())
            .requiring(unlisted_zone_assumption(part.region, hit));
        let loss = Derivation::from(failover_loss(part, store).requiring(standby));
        return Effect::new(outage).with_loss(keeps_data.then_some(loss));
    }

    let repair = provider_repair(part, store, hit);
    let outage = if matches!(hit, Hit::Zones(_))
        && let Some(move_to_other_zone) = move_time(part, store, &repair)
    {
        // The move includes the restore, if one is needed.
        move_to_other_zone
    } else if keeps_data && offer.replacement == Replacement::StartsEmpty {
        repair.then(restore_time(part))
    } else {
        repair.into()
    };

    let loss = match offer.replacement {
        Replacement::KeepsData => failover_loss(part, store).into(),
        Replacement::FromBackup | Replacement::StartsEmpty => backup_age(part, store),
    };
    Effect::new(outage).with_loss(keeps_data.then_some(loss))
}

/// The data loss if another instance takes over without a restore. A constant for this very datastore overrides the
/// vendor's statement that no write is lost, but the general constant does not.
fn failover_loss<T>(part: &SystemPart<'_, T>, store: &ManagedStore<'_>) -> Term {
    if let Some(stated) = constant::PROVIDER_LOSS.item_term(part.blueprint, &part.item) {
        return stated;
    }
    match store.vendor.offer().lossless {
        Some(fact) => Term::zero_time("every acknowledged write survives", fact),
        None => part.constant_term(constant::PROVIDER_LOSS),
    }
}

/// The evidence that the provider promotes a standby. There is none if the vendor is unknown or hides its standbys.
fn declared_standby(store: &ManagedStore<'_>) -> Option<Requirement> {
    if store.vendor.offer().hides_standbys || store.vendor == Vendor::Other {
        return None;
    }
    Some(RecoveryResource::Standby.met(&store.standbys_field(), "the provider promotes a standby"))
}

/// The assumption that a failover needs if every zone that the blueprint lists for the region is lost.
fn unlisted_zone_assumption(region: &Region, hit: Hit<'_>) -> Option<Requirement> {
    let Hit::Zones(lost_zones) = hit else {
        return None;
    };
    let listed_zones = &region.spec.zones;
    let loses_every_listed_zone = !listed_zones.is_empty() && listed_zones.len() <= lost_zones.len();
    if !loses_every_listed_zone {
        return None;
    }

    Some(RecoveryResource::Standby.assumed(
        &crate::path!["regions", &region.name, "zones"],
        "the provider keeps a standby in a zone that the blueprint does not list",
    ))
}

/// The wait for the provider when no standby is left: until it has repaired the zone or replaced the instance.
fn provider_repair<T>(part: &SystemPart<'_, T>, store: &ManagedStore<'_>, hit: Hit<'_>) -> Term {
    let repair = match hit {
        Hit::Zones(_) => part
            .constant_term(constant::PROVIDER_REPAIR)
            .with_description("no standby is left, so the datastore is down until the zone returns or you restore it"),
        Hit::Primaries(_) | Hit::Nodes(_) => vendor_replacement(part, Some(store.vendor))
            .with_description("no standby is left, so the provider replaces the instance"),
    };

    // PostgreSQL's `members` includes the primary, whereas Redis's `replicasPerShard` does not.
    let field_value = match store.engine {
        StoreSpec::Postgres(_) => store.standby_count() + 1,
        StoreSpec::Redis(_) => store.standby_count(),
    };
    // This input must be the last, because `move_time` copies the last input to its own step.
    repair.with_input(&store.standbys_field(), field_value)
}

/// Until people have brought a store without a standby back in another zone, if that is sooner than the `repair`.
fn move_time<T>(part: &SystemPart<'_, T>, store: &ManagedStore<'_>, repair: &Term) -> Option<Derivation> {
    let work = match store.vendor.offer().replacement {
        Replacement::KeepsData => {
            let asked = part.constant_term(constant::INTERVENTION);
            let mut asked =
                asked.with_description("no standby is left, and the on-call engineer adds an instance in another zone");
            asked.inputs.extend(repair.inputs.last().cloned());
            asked.then(vendor_replacement(part, Some(store.vendor)))
        }
        Replacement::FromBackup | Replacement::StartsEmpty => {
            let backup = provider_backup(part.blueprint, store);
            let restore = (backup.status == RequirementStatus::Met).then(|| restore_time(part).requiring([backup]));
            restore_or_repair(part, restore, repair.clone())
        }
    };
    Some(part.time_to_respond(part.symptom_alarm()).then(work)).filter(|moved| moved.time < repair.time)
}

/// The provider's restore, until services use the restored data.
pub(crate) fn restore_time<T>(part: &SystemPart<'_, T>) -> Derivation {
    let work = Derivation::from(part.constant_term(constant::PROVIDER_RESTORE));
    match part.blueprint.managed_store(&part.item) {
        Some(store) if store.vendor.has_commands() => work.then(part.constant_term(constant::ADDRESS_CHANGE)),
        _ => work,
    }
}

pub(crate) fn region_lag<T>(part: &SystemPart<'_, T>, store: &ManagedStore<'_>) -> Derivation {
    let own = vendor_times(store.vendor)
        .region_lag
        .filter(|_| store.has_native_replication());
    vendor_term(part, own, constant::REGION_LAG).into()
}

/// The loss if no region with a copy survives, where the provider keeps its backups in the store's region.
pub(crate) fn without_copy<T>(part: &SystemPart<'_, T>) -> Option<Derivation> {
    let store = part
        .blueprint
        .managed_store(&part.item)
        .filter(|store| store.vendor.offer().backup_location == BackupLocation::StoreRegion)?;
    let why = "no replica survives, and the provider's backups are in the lost region";
    let field = if store.vendor == Vendor::Rds {
        "instance.backupsTo"
    } else {
        "crossRegion.to"
    };
    let fix = format!("set `{}` to another region", part.field_path(field));
    let gone = Term::new("no-backup", why, Time::default(), store.vendor.offer().backups_fact);
    Some(
        gone.requiring([RecoveryResource::Backup.lost(&part.at, why, fix)])
            .into(),
    )
}

/// The loss of a region that holds a replicated Redis or one of its copies.
pub(crate) fn replicated_redis(
    part: &SystemPart<'_, Redis>,
    lost: &Region,
    recovery: &RegionRecovery,
    keeps_data: bool,
) -> Option<Effect> {
    let store = part
        .blueprint
        .managed_store(&part.item)
        .filter(|store| !store.replica_regions().is_empty())?;
    let fact = store.vendor.offer().backups_fact;
    let loss = |derivation: Derivation| keeps_data.then_some(derivation);
    if !store.writes_in(lost) {
        let untouched = || {
            Derivation::from(Term::zero_time(
                "the primary does not wait for another region",
                "X-RD-4",
            ))
        };
        return Some(Effect::new(untouched()).with_loss(loss(untouched())));
    }
    let effect = if store.vendor.offer().writes_in_every_region {
        Effect::new(Term::zero_time("the other regions already accept writes", fact))
    } else {
        Effect {
            caller_outage: Some(recovery.serves.clone()),
            ..Effect::new(recovery.writes.clone())
        }
    };
    Some(effect.with_loss(loss(region_lag(part, &store))).note(UNENFORCED))
}

/// A broker loses a zone, or one machine in it.
pub(crate) fn broker_zone(part: &SystemPart<'_, Broker>) -> Effect {
    if part.kind == BrokerKind::Sqs {
        let nothing = || Derivation::from(Term::zero_time("SQS keeps each message in several zones", "F-MS-148"));
        return Effect::new(nothing()).with_loss(nothing());
    }
    Effect::new(part.constant_term(constant::PROVIDER_FAILOVER))
        .with_loss(Derivation::from(part.constant_term(constant::PROVIDER_LOSS)))
}

/// The messages that a broker loses with some regions.
pub(crate) fn broker_loss(part: &SystemPart<'_, Broker>, lost: &[&Region]) -> Derivation {
    let survives = part
        .endpoints
        .keys()
        .any(|name| lost.iter().all(|region| region.name != *name));
    let Some(mirror) = part.mirror.as_ref().filter(|_| survives) else {
        let why = format!(
            "no `{}` survives, so the waiting messages stay in the lost region",
            part.field_path("mirror")
        );
        return Term::unbounded("no-mirror", why, "F-MS-148").into();
    };
    if let Some(lag) = constant::REGION_LAG.item_term(part.blueprint, &part.item) {
        return lag.into();
    }
    let time = mirror.lag.map_or(Time::open_ended(Bound::Unknown), Time::up_to);
    Term::new("mirror-lag", "the mirror lags", time, "F-MS-148")
        .require_input(&part.field_path("mirror.lag"), mirror.lag)
        .into()
}

/// A broker loses a region in which it runs.
pub(crate) fn broker_region(part: &SystemPart<'_, Broker>, lost: &Region, recovery: &RegionRecovery) -> Effect {
    if part.mirror.is_some() && !lost.is_primary() {
        let untouched = || {
            Derivation::from(Term::zero_time(
                "the mirror only reads from the primary region",
                "F-MS-148",
            ))
        };
        return Effect::new(untouched()).with_loss(untouched());
    }
    let has_own = recovery
        .survivor
        .as_ref()
        .is_some_and(|survivor| part.endpoints.contains_key(survivor));
    let effect = match part.mirror {
        None if has_own => Effect::new(Term::zero_time("the other region has a broker of its own", "F-MS-148")),
        _ => Effect {
            caller_outage: Some(recovery.serves.clone()),
            ..Effect::new(recovery.writes.clone())
        },
    };
    let effect = effect.with_loss(broker_loss(part, &[lost]));
    if part.mirror.is_some() {
        effect.note(UNENFORCED).note("Consumers may get some messages twice.")
    } else {
        effect
    }
}
