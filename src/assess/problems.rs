//! The entries of `assessment` and `policy.accept` that would have no effect or make no sense.

use super::{constants, levels, scenarios};
use crate::blueprint::units::Percent;
use crate::blueprint::{Blueprint, ItemRef};
use crate::diagnostics::{Diagnostic, Level, Place, nearest};
use crate::document::Path;
use crate::knowledge::date::is_date;
use crate::path;

/// The scenarios that have a case for each region, store or external service.
const WITH_CASES: [&str; 8] = [
    "region-loss",
    "postgres-host",
    "postgres-process",
    "patroni-process",
    "redis-primary",
    "data-corruption",
    "backup-loss",
    "dependency-loss",
];

fn item_exists(blueprint: &Blueprint, item: &str) -> bool {
    let spec = &blueprint.spec;
    match ItemRef::parse(item) {
        Some(ItemRef::Service(name)) => spec.services.contains_key(name),
        Some(ItemRef::Postgres(name)) => spec.postgres.contains_key(name),
        Some(ItemRef::Redis(name)) => spec.redis.contains_key(name),
        Some(ItemRef::Broker(name)) => spec.brokers.contains_key(name),
        Some(ItemRef::External(name)) => spec.external.contains_key(name),
        Some(ItemRef::Storage(name)) => spec.storage.contains_key(name),
        Some(ItemRef::Store(name)) => blueprint.declared_store(name).is_some(),
        Some(ItemRef::Backup(name)) => spec.backup.contains_key(name),
        Some(ItemRef::Platform("supabase")) => spec.platform.supabase.is_some(),
        Some(ItemRef::Platform("vercel")) => spec.platform.vercel.is_some(),
        Some(ItemRef::Platform(_)) | None => false,
    }
}

/// Checks a key of the form `NAME` or `NAME/ITEM`.
fn check_key(at: &Path, key: &str, kind: &str, names: &[&str], is_item: impl Fn(&str) -> bool) -> Option<Diagnostic> {
    let (name, item) = constants::split_key(key);
    let (title, fix) = if names.contains(&name) {
        let item = item.filter(|item| !is_item(item))?.escape_debug();
        (
            format!("`{item}` is not an item of the blueprint"),
            format!("write `{name}` alone, or name an item such as `postgres.main`"),
        )
    } else {
        let meant = nearest(name, names.iter().copied()).map(|meant| format!("did you mean `{meant}`?"));
        (
            format!("`{}` is not {kind}", name.escape_debug()),
            meant.unwrap_or_else(|| format!("use one of: {}", names.join(", "))),
        )
    };
    // An environment or a stage of a recovery may have dropped the item, and must stay valid.
    let level = if names.contains(&name) || name.contains('.') {
        Level::Warning
    } else {
        Level::Error
    };
    Some(
        Diagnostic::new("BP320", level, Place::Key(at.clone()), title)
            .because("hagen would ignore this figure")
            .fix(fix),
    )
}

fn invalid_value(at: Path, title: &str, fix: &str) -> Diagnostic {
    Diagnostic::error("BP321", Place::Key(at), title)
        .because("the assessment would be wrong")
        .fix(fix)
}

fn check_risks(blueprint: &Blueprint) -> Vec<Diagnostic> {
    let names: Vec<&str> = scenarios::ALL.iter().map(|failure| failure.id).collect();
    let mut problems = Vec::new();
    for (index, risk) in blueprint.extensions().policy.accept.iter().enumerate() {
        let at = path!["policy", "accept"].index(index);
        let scenario = check_key(
            &at.key("scenario"),
            &risk.scenario,
            "a scenario of `hagen assess`",
            &names,
            |_| false,
        );
        let item = (!item_exists(blueprint, &risk.at)).then(|| {
            let title = format!("`{}` is not an item of the blueprint", risk.at.escape_debug());
            let mut meant = ["stores", "postgres", "redis", "services"]
                .map(|section| format!("{section}.{}", risk.at))
                .into_iter();
            let meant = meant
                .find(|item| item_exists(blueprint, item))
                .unwrap_or_else(|| "postgres.main".to_owned());
            Diagnostic::warning("BP320", Place::Value(at.key("at")), title)
                .fix(format!("name one item, such as `{meant}`"))
        });
        problems.extend(
            scenario
                .into_iter()
                .chain(item)
                .map(|problem| problem.because("hagen would accept nothing")),
        );
        if !is_date(&risk.until) {
            problems.push(invalid_value(
                at.key("until"),
                "the calendar has no such day",
                "write year, month and day",
            ));
        }
    }
    problems
}

pub(crate) fn check_assessment(blueprint: &Blueprint) -> Vec<Diagnostic> {
    let mut problems = check_risks(blueprint);
    let Some(own) = &blueprint.spec.assessment else {
        return problems;
    };
    let mut shares = Vec::new();
    let names: Vec<&str> = constants::ALL.iter().map(|constant| constant.name).collect();
    for (key, time) in &own.constants {
        let at = constants::override_path(key);
        let time = constants::override_time(time);
        // The steps depend on the arguments of `recover plan`, which names those that it lacks.
        if !key.starts_with(constants::STEP) {
            problems.extend(check_key(&at, key, "a constant", &names, |item| {
                item_exists(blueprint, item)
            }));
        }
        if ![time.best, time.typical, time.worst].is_sorted() {
            problems.push(invalid_value(
                at,
                "the times are not in rising order",
                "write `best` ≤ `typical` ≤ `worst`",
            ));
        }
    }
    let names: Vec<&str> = scenarios::ALL.iter().map(|failure| failure.id).collect();
    let is_case = |item: &str| {
        item_exists(blueprint, item)
            || blueprint.region(item).is_some()
            || blueprint.spec.lost_regions.contains_key(item)
    };
    for (key, frequency) in &own.frequency {
        let at = path!["assessment", "frequency", key];
        problems.extend(check_key(&at, key, "a scenario of `hagen assess`", &names, is_case));
        if let Some((name, _)) = key
            .split_once('/')
            .filter(|(name, _)| names.contains(name) && !WITH_CASES.contains(name))
        {
            let problem = Diagnostic::error(
                "BP320",
                Place::Key(at.clone()),
                format!("`{name}` has one frequency for all items"),
            );
            problems.push(
                problem
                    .because("hagen would ignore this figure")
                    .fix(format!("write `{name}` alone")),
            );
        }
        if frequency.every.millis() == 0 {
            problems.push(invalid_value(
                at.key("every"),
                "a failure cannot happen every 0 s",
                "write a time such as `30d`",
            ));
        }
        shares.extend(frequency.share.map(|share| (at, share)));
    }
    for (key, level) in &own.service_levels {
        let at = path!["assessment", "serviceLevels", key];
        if !item_exists(blueprint, key) {
            problems.extend(check_key(
                &at,
                key,
                "an item or a part of the platform",
                &levels::PLATFORM,
                |_| false,
            ));
        }
        shares.push((at, level.share));
    }
    shares.extend(
        own.common_cause
            .as_ref()
            .map(|cause| (path!["assessment", "commonCause"], cause.share)),
    );
    let dates = (own
        .constants
        .iter()
        .map(|(key, own)| (constants::override_path(key), &own.date)))
    .chain(
        own.frequency
            .iter()
            .map(|(key, own)| (path!["assessment", "frequency", key], &own.date)),
    )
    .chain(
        own.service_levels
            .iter()
            .map(|(key, own)| (path!["assessment", "serviceLevels", key], &own.date)),
    )
    .chain(
        own.common_cause
            .iter()
            .map(|own| (path!["assessment", "commonCause"], &own.date)),
    );
    let wrong = dates.filter(|(_, date)| !is_date(date));
    problems.extend(wrong.map(|(at, _)| {
        invalid_value(
            at.key("date"),
            "the calendar has no such day",
            "write year, month and day",
        )
    }));
    let too_large = shares.into_iter().filter(|(_, share)| *share > Percent::whole(100));
    problems.extend(
        too_large.map(|(at, _)| invalid_value(at.key("share"), "the share is above 100%", "write at most `100%`")),
    );
    problems
}
