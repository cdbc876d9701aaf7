//! Warnings about the blueprint's own figures: old ones, implausible ones and those without effect.

use std::collections::BTreeSet;

use super::words;
use crate::assess::constants;
use crate::assess::derivation::{Input, Term};
use crate::assess::scenarios::ZONE_LOSS;
use crate::assess::time::{Bound, Millis, Time};
use crate::blueprint::raw::Basis;
use crate::blueprint::{Blueprint, ItemRef};
use crate::knowledge::date::days_between;
use crate::path;
use crate::verdict::model::{Assessment, Row};
use crate::verdict::standing::Standing;

/// A yearly drill keeps a measurement current.
const MAX_AGE_DAYS: i64 = 366;
/// A figure is far from an interval if it lies outside by this factor, and by this many milliseconds.
const FAR_FACTOR: u64 = 2;
const FAR_MILLIS: u64 = 30_000;

fn all_rows(assessment: &Assessment) -> impl Iterator<Item = &Row> {
    assessment
        .scenarios
        .iter()
        .flat_map(|scenario| scenario.rows.iter().chain(&scenario.second))
}

fn row_steps(row: &Row) -> impl Iterator<Item = &Term> {
    row.figures().flat_map(|(_, figure)| &figure.derivation.steps)
}

/// The constants of the blueprint that a row uses, by key.
fn own_inputs(row: &Row) -> impl Iterator<Item = (String, &Input)> {
    let own = row_steps(row)
        .flat_map(|step| &step.inputs)
        .filter(|input| input.basis.is_some() && !input.is_built_in);
    own.filter_map(|input| Some((constants::override_key(&input.field)?, input)))
}

pub(crate) fn old_measurements(blueprint: &Blueprint, today: &str) -> Vec<String> {
    let Some(own) = &blueprint.spec.assessment else {
        return Vec::new();
    };
    let at = path!["assessment"];
    let figures = (own
        .constants
        .iter()
        .map(|(key, it)| (constants::override_path(key), it.basis, &it.date)))
    .chain(
        own.frequency
            .iter()
            .map(|(key, it)| (at.key("frequency").key(key), it.basis, &it.date)),
    )
    .chain(
        own.service_levels
            .iter()
            .map(|(key, it)| (at.key("serviceLevels").key(key), it.basis, &it.date)),
    )
    .chain(
        own.common_cause
            .iter()
            .map(|it| (at.key("commonCause"), it.basis, &it.date)),
    );
    let old =
        figures.filter(|(_, basis, date)| *basis == Basis::Measured && days_between(date, today) > Some(MAX_AGE_DAYS));
    let warnings = words::group_by(old, |(.., date)| *date).into_iter().map(|alike| {
        let fields = words::list_items(&Vec::from_iter(alike.iter().map(|(at, ..)| format!("`{at}`"))));
        format!(
            "the measurement of {fields} on {} is more than a year old; measure again",
            alike[0].2
        )
    });
    warnings.collect()
}

fn is_far(own: Millis, derived: Time) -> bool {
    let exceeds = |long: Millis, short: Millis| long.0 / FAR_FACTOR > short.0 && long.0 - short.0 >= FAR_MILLIS;
    exceeds(derived.best, own) || (derived.bound == Bound::Known && exceeds(own, derived.worst))
}

/// The constants that lie far from the time that they replace.
pub(crate) fn implausible_constants(blueprint: &Blueprint, assessment: &Assessment) -> Vec<String> {
    words::unique(all_rows(assessment).flat_map(own_inputs).filter_map(|(key, input)| {
        let derived = input.replaces?;
        let own = constants::find_override(blueprint, &key)?.0.worst;
        let shown = if derived.bound == Bound::Known {
            derived.to_string()
        } else {
            format!("≥ {}", derived.best)
        };
        is_far(own, derived).then(|| {
            format!(
                "`{}` is {own}, far from the {shown} that hagen derives; hagen uses your value, so check that it \
                 covers the whole step at today's size",
                input.field
            )
        })
    }))
}

/// The measurements and the constants for one item or step that no row uses. It needs all scenarios.
pub(crate) fn unused_constants(blueprint: &Blueprint, assessment: &Assessment) -> Vec<String> {
    let mut used = BTreeSet::new();
    for row in all_rows(assessment) {
        used.extend(own_inputs(row).map(|(key, _)| key));
    }
    // A row shows only the steps of its first service, so the keys of the others cannot be traced.
    let untraced: BTreeSet<&str> = (all_rows(assessment).flat_map(|row| row.items.iter().skip(1)))
        .filter_map(|item| ItemRef::service_name(item))
        .collect();
    let unused = constants::all_overrides(blueprint).filter(|(key, _)| !used.contains(*key));
    let warnings =
        unused.filter_map(
            |(key, own)| match (key.strip_prefix(constants::STEP), constants::split_key(key)) {
                (Some(id), _) => Some(format!(
                    "no outage includes the step `{id}`, so its time is used only by `hagen recover`"
                )),
                (None, (_, Some(item))) if ItemRef::service_name(item).is_some_and(|name| untraced.contains(name)) => {
                    None
                }
                (None, (_, Some(_))) => Some(format!(
                    "no scenario uses the constant `{key}`; `--explain all` names the constants in use"
                )),
                (None, (_, None)) => (own.basis != Basis::Guess).then(|| {
                    format!("no scenario uses the constant `{key}`; only `{key}/ITEM` can replace a vendor's value")
                }),
            },
        );
    warnings.collect()
}

/// The accepted risks that have expired or cover nothing. It needs all scenarios.
pub(crate) fn idle_risks(blueprint: &Blueprint, assessment: &Assessment, today: &str) -> Vec<String> {
    let accepted = assessment.figures().filter_map(|figure| figure.accepted.as_ref());
    let used = BTreeSet::from_iter(accepted.flat_map(|acceptance| &acceptance.risks));
    let zone_loss = assessment.scenarios.iter().find(|scenario| scenario.id == ZONE_LOSS.id);
    let is_zone_loss_exempt = blueprint.is_single_site(blueprint.primary())
        && zone_loss.is_some_and(|scenario| scenario.standing() == Standing::NoTarget);

    let mut warnings = Vec::new();
    for risk in blueprint.spec.policy.accept.iter().filter(|risk| !used.contains(risk)) {
        let subject = format!("the accepted risk of {} in {}", risk.at, risk.scenario);
        let is_needless = risk.scenario == ZONE_LOSS.id && is_zone_loss_exempt;
        warnings.push(if risk.has_expired(today) && !is_needless {
            format!(
                "{subject} expired on {}; fix its cause, or have {} extend it",
                risk.until, risk.owner
            )
        } else if blueprint.environment.is_some() {
            // An environment inherits the risks of what it drops.
            continue;
        } else if is_needless {
            format!(
                "{subject} is not needed, because a single site has no objective for that loss; remove it from \
                 `policy.accept`"
            )
        } else {
            format!("{subject} covers no missed objective; correct or remove it in `policy.accept`")
        });
    }
    warnings
}
