//! The entries of `assessment` and `policy.accept` that would have no effect or make no sense.

use super::{constants, levels, scenarios};
use crate::blueprint::units::Percent;
use crate::blueprint::{Blueprint, ItemRef, raw};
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
            format!("use `{name}` alone, or name an item such as `postgres.main`"),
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
            .because("hagen would ignore this value")
            .fix(fix),
    )
}

fn invalid_value(at: Path, title: &str, fix: &str) -> Diagnostic {
    Diagnostic::error("BP321", Place::Key(at), title)
        .because("the assessment would be wrong")
        .fix(fix)
}

fn invalid_date(field: Path) -> Diagnostic {
    invalid_value(field, "the calendar has no such day", "use the format YYYY-MM-DD")
}

fn check_risks(blueprint: &Blueprint) -> Vec<Diagnostic> {
    let names: Vec<&str> = scenarios::ALL.iter().map(|failure| failure.id).collect();
    let mut problems = Vec::new();
    for (index, risk) in blueprint.spec.policy.accept.iter().enumerate() {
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
                .map(|problem| problem.because("this entry would not cover any risk")),
        );
        if !is_date(&risk.until) {
            problems.push(invalid_date(at.key("until")));
        }
    }
    problems
}

/// Checks that each key of `assessment.constants` names a constant, and that its times are in rising order.
fn check_constants(blueprint: &Blueprint, assessment: &raw::Assessment) -> Vec<Diagnostic> {
    let names: Vec<&str> = constants::ALL.iter().map(|constant| constant.name).collect();
    let is_item = |item: &str| item_exists(blueprint, item);

    let mut problems = Vec::new();
    for (key, constant) in &assessment.constants {
        let entry = constants::override_path(key);
        // Which recovery steps exist depends on the arguments of `recover plan`, so a `step/ID` key cannot be checked
        // here. That command reports the keys for which its plan has no step.
        if !key.starts_with(constants::STEP) {
            problems.extend(check_key(&entry, key, "a constant", &names, is_item));
        }

        let time = constants::override_time(constant);
        if ![time.best, time.typical, time.worst].is_sorted() {
            problems.push(invalid_value(
                entry,
                "the times are not in ascending order",
                "set the times so that `best` ≤ `typical` ≤ `worst`",
            ));
        }
    }
    problems
}

/// Whether a name can follow the slash in a key of `assessment.frequency`: an item, a region or a lost region.
fn case_exists(blueprint: &Blueprint, name: &str) -> bool {
    item_exists(blueprint, name) || blueprint.region(name).is_some() || blueprint.spec.lost_regions.contains_key(name)
}

/// Checks that each key of `assessment.frequency` names a scenario or one of its cases, and that `every` is not zero.
fn check_frequencies(blueprint: &Blueprint, assessment: &raw::Assessment) -> Vec<Diagnostic> {
    let names: Vec<&str> = scenarios::ALL.iter().map(|failure| failure.id).collect();
    let is_case = |name: &str| case_exists(blueprint, name);

    let mut problems = Vec::new();
    for (key, frequency) in &assessment.frequency {
        let entry = path!["assessment", "frequency", key];
        problems.extend(check_key(&entry, key, "a scenario of `hagen assess`", &names, is_case));

        if let Some((name, _)) = key.split_once('/')
            && names.contains(&name)
            && !WITH_CASES.contains(&name)
        {
            let title = format!("`{name}` has one frequency for all items");
            let problem = Diagnostic::error("BP320", Place::Key(entry.clone()), title)
                .because("hagen would ignore this value")
                .fix(format!("use `{name}` alone"));
            problems.push(problem);
        }

        if frequency.every.millis() == 0 {
            problems.push(invalid_value(
                entry.key("every"),
                "a failure cannot happen every 0 s",
                "use a duration such as `30d`",
            ));
        }
    }
    problems
}

/// Checks that each key of `assessment.serviceLevels` names an item or a part of the platform.
fn check_service_levels(blueprint: &Blueprint, assessment: &raw::Assessment) -> Vec<Diagnostic> {
    let mut problems = Vec::new();
    for key in assessment.service_levels.keys() {
        if !item_exists(blueprint, key) {
            let entry = path!["assessment", "serviceLevels", key];
            let kind = "an item or a part of the platform";
            problems.extend(check_key(&entry, key, kind, &levels::PLATFORM, |_| false));
        }
    }
    problems
}

/// Checks that the `date` of every entry exists in the calendar.
fn check_dates(assessment: &raw::Assessment) -> Vec<Diagnostic> {
    let mut dates = Vec::new();
    for (key, constant) in &assessment.constants {
        dates.push((constants::override_path(key), &constant.date));
    }
    for (key, frequency) in &assessment.frequency {
        dates.push((path!["assessment", "frequency", key], &frequency.date));
    }
    for (key, level) in &assessment.service_levels {
        dates.push((path!["assessment", "serviceLevels", key], &level.date));
    }
    if let Some(cause) = &assessment.common_cause {
        dates.push((path!["assessment", "commonCause"], &cause.date));
    }

    dates
        .into_iter()
        .filter(|(_, date)| !is_date(date))
        .map(|(entry, _)| invalid_date(entry.key("date")))
        .collect()
}

/// Checks that no `share` is above 100%.
fn check_shares(assessment: &raw::Assessment) -> Vec<Diagnostic> {
    let mut shares = Vec::new();
    for (key, frequency) in &assessment.frequency {
        if let Some(share) = frequency.share {
            shares.push((path!["assessment", "frequency", key], share));
        }
    }
    for (key, level) in &assessment.service_levels {
        shares.push((path!["assessment", "serviceLevels", key], level.share));
    }
    if let Some(cause) = &assessment.common_cause {
        shares.push((path!["assessment", "commonCause"], cause.share));
    }

    shares
        .into_iter()
        .filter(|(_, share)| *share > Percent::whole(100))
        .map(|(entry, _)| invalid_value(entry.key("share"), "the share is above 100%", "use at most `100%`"))
        .collect()
}

/// Reports the entries of `policy.accept`, and then of `assessment`, that hagen would ignore (BP320) or whose value is
/// impossible (BP321). Without this check, a misspelt key would silently leave a default estimate in effect.
pub(crate) fn check_assessment(blueprint: &Blueprint) -> Vec<Diagnostic> {
    let mut problems = check_risks(blueprint);
    if let Some(assessment) = &blueprint.spec.assessment {
        problems.extend(check_constants(blueprint, assessment));
        problems.extend(check_frequencies(blueprint, assessment));
        problems.extend(check_service_levels(blueprint, assessment));
        problems.extend(check_dates(assessment));
        problems.extend(check_shares(assessment));
    }
    problems
}
