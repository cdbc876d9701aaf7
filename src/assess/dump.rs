//! A database that is built anew from your own dump, because its provider has lost it with its backups (X-PG-160).

use super::constants::{DUMP, DUMP_RESTORE, NEW_DATABASE, REPOINT};
use super::derivation::{Derivation, Term, UNSET};
use super::step_times::copy_time;
use super::time::{Bound, Time};
use crate::blueprint::raw::Manager;
use crate::blueprint::units::Duration;
use crate::blueprint::{Blueprint, ItemRef, Postgres, Region};
use crate::path;
use crate::plan::alerts::time::longest_gap;

/// The writes that the newest complete dump lacks.
pub(crate) fn data_loss(blueprint: &Blueprint, cluster: &Postgres) -> Option<Derivation> {
    let schedule = &cluster.spec.logical_dumps()?.full;
    let ages = Term::new(
        "dump-age",
        "the last dump lacks the latest writes",
        Time::up_to(longest_gap(schedule)),
        "the longest gap in the schedule (X-PG-160)",
    );
    let ages = ages.with_input(&path!["postgres", cluster.name, "backup", "full"], schedule);
    Some(ages.then(DUMP.to_term(blueprint, &ItemRef::Postgres(&cluster.name).to_string())))
}

/// The dump is loaded into an empty database.
pub(crate) fn load_time(blueprint: &Blueprint, cluster: &Postgres) -> Term {
    let measured = DUMP_RESTORE.to_term(blueprint, &ItemRef::Postgres(&cluster.name).to_string());
    let derived = copy_time(cluster).to_term("copy", "the dump is loaded");
    if measured.time.bound == Bound::Known {
        measured.replacing(derived.time)
    } else {
        derived
    }
}

/// From the decision until the services use the new database.
pub(crate) fn rebuild_time(blueprint: &Blueprint, cluster: &Postgres) -> Option<Derivation> {
    cluster.spec.logical_dumps()?;
    let item = ItemRef::Postgres(&cluster.name).to_string();
    let loaded = load_time(blueprint, cluster);
    Some(
        NEW_DATABASE
            .to_term(blueprint, &item)
            .then(loaded)
            .then(REPOINT.to_term(blueprint, &item)),
    )
}

/// The same after the loss of a region. A Supabase project that lies elsewhere needs nothing.
pub(crate) fn after_loss_of(blueprint: &Blueprint, cluster: &Postgres, lost: &Region) -> Option<Derivation> {
    let project = blueprint
        .spec
        .platform
        .supabase
        .as_ref()
        .filter(|_| cluster.spec.manager == Manager::Supabase);
    if project.is_some_and(|project| !lost.is_called(&project.region)) {
        return Some(Term::zero_time("the project is in another region", "F-MS-02").into());
    }
    rebuild_time(blueprint, cluster)
}

/// The data loss of a Supabase project without point-in-time recovery: the lesser of its daily backup's and the user's
/// dump's.
pub(crate) fn daily_loss(blueprint: &Blueprint, cluster: &Postgres) -> Option<Derivation> {
    let applies = cluster.spec.manager == Manager::Supabase && cluster.spec.point_in_time.is_none();
    let plan = blueprint.spec.platform.supabase.as_ref().filter(|_| applies)?.plan;
    let day = Time::up_to(Duration::from_secs(86_400));
    let daily = Term::new(
        "daily-backup",
        "Supabase's daily backup lacks the latest writes",
        day,
        "F-MS-01",
    )
    .with_input(&path!["postgres", cluster.name, "pointInTime"], UNSET);
    let daily = (plan.backup_retention_days() > 0).then(|| Derivation::from(daily));
    let none = || {
        Derivation::from(Term::unbounded(
            "no-backup",
            "Supabase's free plan has no backups",
            "F-MS-01",
        ))
    };
    Some(
        daily
            .into_iter()
            .chain(data_loss(blueprint, cluster))
            .min_by_key(|loss| loss.time)
            .unwrap_or_else(none),
    )
}
