//! Failures of the stores and brokers that providers run. The figures are what the providers state.

use super::case::Effect;
use super::decision::restore_or_repair;
use super::hit::Hit;
use super::system::{RegionRecovery, SystemPart};
use crate::assess::constants::{self as constant, Constant};
use crate::assess::derivation::{Derivation, Term};
use crate::assess::requirement::{RecoveryResource, RequirementStatus};
use crate::assess::survival::backup::provider_backup;
use crate::assess::time::{Bound, Time};
use crate::blueprint::offer::{BackupLocation, Replacement};
use crate::blueprint::raw::{Basis, Broker, BrokerKind};
use crate::blueprint::vendor::{ManagedStore, StoreSpec, Vendor};
use crate::blueprint::{Redis, Region};

const UNENFORCED: &str =
    "Nothing enforces this limit on the data loss. It holds only while the replica's lag does not exceed it.";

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

/// The times that a vendor states. Without one, the constant for all vendors applies.
struct VendorTimes {
    failover: Option<Constant>,
    backup_age: Option<Constant>,
    replacement: Option<Constant>,
    region_lag: Option<Constant>,
}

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

/// The loss of machines or zones.
pub(crate) fn loss_effect<T>(
    part: &SystemPart<'_, T>,
    store: &ManagedStore<'_>,
    hit: Hit<'_>,
    keeps_data: bool,
) -> Effect {
    let (count, is_zone) = match hit {
        Hit::Primaries(count) | Hit::Nodes(count) => (count, false),
        Hit::Zones(zones) => (zones.len(), true),
    };
    let lossless = store
        .vendor
        .offer()
        .lossless
        .map(|fact| Term::zero_time("every acknowledged write survives", fact));
    let loss = constant::PROVIDER_LOSS
        .item_term(part.blueprint, &part.item)
        .or(lossless)
        .unwrap_or_else(|| part.constant_term(constant::PROVIDER_LOSS));
    if store.vendor.offer().hides_standbys || store.standby_count() as usize >= count {
        let is_declared = !store.vendor.offer().hides_standbys && store.vendor != Vendor::Other;
        let standby = is_declared
            .then(|| RecoveryResource::Standby.met(&store.standbys_field(), "the provider promotes a standby"));
        let outage = vendor_failover(part, Some(store.vendor)).requiring(standby.clone());
        let loss = loss.requiring(standby);
        let placement = (is_zone && (1..=count).contains(&part.region.spec.zones.len())).then(|| {
            let at = crate::path!["regions", &part.region.name, "zones"];
            RecoveryResource::Standby.assumed(
                &at,
                "the provider keeps a standby in a zone that the blueprint does not list",
            )
        });
        return Effect::new(outage.requiring(placement)).with_loss(keeps_data.then(|| loss.into()));
    }
    let outage = if is_zone {
        part.constant_term(constant::PROVIDER_REPAIR)
            .with_description("no standby is left, so the store is down until the zone returns or people restore it")
    } else {
        vendor_replacement(part, Some(store.vendor))
            .with_description("no standby is left, so the provider replaces the instance")
    };
    let members = store.standby_count() + u32::from(matches!(store.engine, StoreSpec::Postgres(_)));
    let replacement = store.vendor.offer().replacement;
    let loss = match replacement {
        Replacement::KeepsData => loss.into(),
        Replacement::FromBackup | Replacement::StartsEmpty => backup_age(part, store),
    };
    let outage = outage.with_input(&store.standbys_field(), members);
    if let Some(moved) = move_time(part, store, &outage).filter(|_| is_zone) {
        return Effect::new(moved).with_loss(keeps_data.then_some(loss));
    }
    let outage = Derivation::from(outage);
    let is_restored = keeps_data && replacement == Replacement::StartsEmpty;
    Effect::new(if is_restored {
        outage.then(restore_time(part))
    } else {
        outage
    })
    .with_loss(keeps_data.then_some(loss))
}

/// Until people have brought a store without a standby back in another zone, if that is sooner than the `repair`.
fn move_time<T>(part: &SystemPart<'_, T>, store: &ManagedStore<'_>, repair: &Term) -> Option<Derivation> {
    let work = match store.vendor.offer().replacement {
        Replacement::KeepsData => {
            let asked = part.constant_term(constant::INTERVENTION);
            let mut asked = asked.with_description("no standby is left, and people add an instance in another zone");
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
    let why = "no copy survives, and the provider's backups are in the lost region";
    let field = if store.vendor == Vendor::Rds {
        "instance.backupsTo"
    } else {
        "crossRegion.to"
    };
    let fix = format!("name another region in `{}`", part.field_path(field));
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
