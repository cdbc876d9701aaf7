//! The short remarks around the table of the first screen.

use std::collections::BTreeSet;

use crate::assess::scenarios::{REDIS_PRIMARY, REGION_LOSS};
use crate::assess::time::Bound;
use crate::blueprint::raw::accepted_risks::AcceptedRisk;
use crate::blueprint::{Blueprint, ItemRef};
use crate::import::Imported;
use crate::knowledge::catalog::catalog;
use crate::report::assess::blocks::ReportBlock;
use crate::report::assess::{reasons, summary, words};
use crate::verdict::model::{Assessment, Row, Scenario, UnreadCause};
use crate::verdict::standing::Standing;

/// A list takes no further entry beyond this many characters.
const MAX_LIST_LENGTH: usize = 180;

/// Describes the data that a scenario can destroy although no verdict says so, because no RPO covers it.
fn describe_data_at_risk(scenario: &Scenario) -> Option<String> {
    let lacks_rpo = |row: &&Row| row.loss.as_ref().is_some_and(|loss| loss.target.is_none());
    let rows = Vec::from_iter(scenario.rows.iter().filter(lacks_rpo));
    if let Some(items) = name_items(&rows, Row::loses_data_for_good) {
        return Some(format!("The data of {items} can be permanently lost"));
    }
    let items = name_items(&rows, Row::may_lose_data_for_good)?;
    Some(format!("It is unknown whether the data of {items} survives"))
}

fn name_items(rows: &[&Row], applies: fn(&Row) -> bool) -> Option<String> {
    let items = words::unique(rows.iter().filter(|row| applies(row)).flat_map(|row| &row.items));
    (!items.is_empty()).then(|| words::name_few(&items, items.len()))
}

/// The cost of a standalone Redis in routine work, which no failure scenario shows. A restart takes as long as a crash.
pub(super) fn describe_single_servers(assessment: &Assessment, blueprint: &Blueprint) -> Option<String> {
    let servers = blueprint.redis.iter().filter(|redis| redis.spec.is_standalone());
    let items = Vec::from_iter(servers.map(|redis| ItemRef::Redis(&redis.name).to_string()));
    let mut scenarios = assessment.scenarios.iter();
    let crashes = scenarios.find(|scenario| scenario.id == REDIS_PRIMARY.id)?;
    let own_rows = crashes
        .rows
        .iter()
        .filter(|row| row.items.iter().any(|item| items.contains(item)));
    let longest = own_rows.map(|row| row.outage.derivation.time).max()?;

    let length = match longest.bound {
        Bound::Known => format!(" for up to {}", longest.worst.rounded(u64::div_ceil)),
        Bound::Unknown | Bound::Unbounded => String::new(),
    };
    let names = words::name_few(&items, items.len());
    Some(format!(
        "A standalone server also stops{length} at every node drain, upgrade or change of its settings: {names}."
    ))
}

/// The RPO of a lost region counts on the snapshots of a Redis that runs in several regions, but the failover only
/// sends its clients to the other region's Redis.
pub(super) fn describe_unrestored_redis(assessment: &Assessment, blueprint: &Blueprint) -> Option<String> {
    let mut scenarios = assessment.scenarios.iter();
    let region_loss = scenarios.find(|scenario| scenario.id == REGION_LOSS.id)?;
    let is_passed = |item: &String| {
        let rows = region_loss.rows.iter().filter(|row| row.items.contains(item));
        rows.filter_map(|row| row.loss.as_ref())
            .any(|loss| matches!(loss.standing(), Standing::Holds | Standing::HoldsIf))
    };
    let stores = blueprint.redis.iter().filter(|store| {
        let regions = blueprint.regions.iter().filter(|region| store.in_region(region));
        store.is_self_hosted() && store.spec.backup.is_some() && regions.count() > 1
    });
    let items = Vec::from_iter(
        stores
            .map(|store| ItemRef::Redis(&store.name).to_string())
            .filter(is_passed),
    );
    (!items.is_empty()).then(|| {
        format!(
            "A failover does not restore {}. It meets its RPO only if you then restore a snapshot.",
            words::name_few(&items, items.len())
        )
    })
}

/// Counts the scenarios without an objective, and names only those that can destroy data.
pub(super) fn without_objective(assessment: &Assessment) -> Option<String> {
    let scenarios = &assessment.scenarios;
    let mut sentences = Vec::new();
    let count = scenarios
        .iter()
        .filter(|scenario| scenario.standing() == Standing::NoTarget)
        .count();
    match count {
        _ if assessment.standing() == Standing::NoTarget => {
            sentences.push("To get a verdict, set objectives, such as `--rto 30m --rpo 5m`.".to_owned());
        }
        0 => {}
        1 => sentences.push("1 more scenario has no objective.".to_owned()),
        _ => sentences.push(format!("{count} more scenarios have no objective.")),
    }

    let risks = scenarios
        .iter()
        .filter_map(|scenario| Some((describe_data_at_risk(scenario)?, scenario.title)));
    for alike in words::group_by(risks, |(risk, _)| risk.clone()) {
        let titles = Vec::from_iter(alike.iter().map(|(_, title)| *title));
        sentences.push(format!("{} ({}).", alike[0].0, titles.join(", ")));
    }
    (!sentences.is_empty()).then(|| sentences.join(" "))
}

/// The accepted risks that cover something, each with its items. Entries that differ only in the item count once.
fn accepted_risks(assessment: &Assessment) -> Vec<(&AcceptedRisk, String)> {
    let accepted = assessment.figures().filter_map(|figure| figure.accepted.as_ref());
    let entries = BTreeSet::from_iter(accepted.flat_map(|acceptance| &acceptance.risks));

    let mut risks = Vec::new();
    for alike in words::group_by(entries, |&risk| {
        [&risk.scenario, &risk.reason, &risk.owner, &risk.until]
    }) {
        let items = Vec::from_iter(alike.iter().map(|risk| &risk.at));
        risks.push((alike[0], words::list_items(&items)));
    }
    risks
}

pub(super) fn explain_accepted_risks(assessment: &Assessment) -> Option<String> {
    let risks = accepted_risks(assessment);
    let first_expiry = risks.iter().map(|(risk, _)| &risk.until).min()?;
    Some(format!(
        "ACCEPTED: does not pass, but `policy.accept` allows the risk. Next expiry: {first_expiry}."
    ))
}

pub(super) fn list_accepted_risks(assessment: &Assessment) -> Vec<String> {
    let mut lines = Vec::new();
    for (risk, items) in accepted_risks(assessment) {
        let reason = risk.reason.trim_end_matches('.');
        lines.push(format!(
            "Accepted by {} until {}: {} for {items}. Reason: {reason}.",
            risk.owner, risk.until, risk.scenario
        ));
    }
    lines
}

pub(super) fn accepted_risk_table(assessment: &Assessment) -> ReportBlock {
    let mut rows = Vec::new();
    for (risk, items) in accepted_risks(assessment) {
        let cells = [&risk.scenario, &items, &risk.reason, &risk.owner, &risk.until];
        rows.push(Vec::from(cells.map(String::clone)));
    }
    ReportBlock::table(&["SCENARIO", "APPLIES TO", "REASON", "OWNER", "UNTIL"], rows)
}

/// The fields for which no condition stands in.
pub(super) fn missing_facts(assessment: &Assessment) -> Option<String> {
    let unknown = assessment
        .figures()
        .filter(|figure| figure.standing() == Standing::Unknown && figure.unmet_needs().is_empty());
    reasons::describe_missing(unknown.flat_map(reasons::missing_inputs).map(|(_, field)| field))
}

/// The first entries of a list in one paragraph.
fn abridged(label: &str, entries: &[String]) -> Option<String> {
    let (first, rest) = entries.split_first()?;
    let mut text = format!("{label}: {}", first.trim_end_matches('.'));
    for (index, entry) in rest.iter().enumerate() {
        if text.len() + entry.len() > MAX_LIST_LENGTH {
            return Some(format!("{text}; and {} more.", rest.len() - index));
        }
        text = format!("{text}; {}", entry.trim_end_matches('.'));
    }
    Some(text + ".")
}

/// Names the services whose variables do not agree with their `needs`. Any verdict may be wrong for them.
pub(super) fn name_wiring_gaps(assessment: &Assessment) -> Option<String> {
    let references = assessment.unread_references.iter();
    let gaps = references.filter(|unread| unread.cause == UnreadCause::Wiring);
    let reasons = Vec::from_iter(gaps.map(|gap| gap.reason.clone()));
    let text = abridged("These results may describe the wrong datastore", &reasons)?;
    Some(format!("{text} `hagen check` says what to change."))
}

/// Names what was not checked where a count is not enough: an objective that the user has set, and any unread input
/// of a system that otherwise passes, unless the screen `lists_gaps` by cause.
pub(super) fn name_unchecked(assessment: &Assessment, lists_gaps: bool) -> Option<String> {
    let mut entries = summary::list_unchecked_objectives(assessment);
    if assessment.standing() < Standing::Unknown && !lists_gaps {
        entries.extend(assessment.unread.iter().cloned());
    }
    abridged("Not covered by these results", &entries)
}

/// The last line of the screen, which counts what was not checked, the assumptions and the estimated times.
pub(super) fn count_limits(assessment: &Assessment, imported: Option<&Imported>) -> String {
    let mut unchecked = Vec::new();
    if let count @ 1.. = assessment.unread.len() {
        unchecked.push(format!("{} of the input", words::count_noun(count, "part")));
    }
    let workloads = BTreeSet::from_iter(assessment.unread_references.iter().map(|unread| &unread.item));
    if let count @ 1.. = workloads.len() {
        unchecked.push(format!("some dependencies of {}", words::count_noun(count, "workload")));
    }
    if let count @ 1.. = assessment.uncalled_stores.len() {
        unchecked.push(format!("the clients of {}", words::count_noun(count, "datastore")));
    }

    let mut premises = Vec::new();
    let of_build = imported.map_or(0, |imported| imported.build.assumptions.len());
    if let count @ 1.. = summary::count_assumptions(assessment) + of_build {
        premises.push(words::count_noun(count, "assumption"));
    }
    let estimated = assessment
        .scenarios
        .iter()
        .filter(|scenario| words::uses_estimate(scenario));
    if let count @ 1.. = estimated.count() {
        premises.push(format!("estimated times in {}", words::count_noun(count, "scenario")));
    }

    let mut sentences = Vec::new();
    if !unchecked.is_empty() {
        sentences.push(format!("Not checked: {}.", unchecked.join(", ")));
    }
    if !premises.is_empty() {
        sentences.push(format!("Based on {}.", premises.join(" and ")));
    }
    sentences.push("For details, run with `--verbose` or `--explain SCENARIO`.".to_owned());
    sentences.join(" ")
}

/// A service level fails no run, but one below the objective is worth knowing.
pub(super) fn low_service_level(assessment: &Assessment) -> Option<String> {
    let low = assessment
        .availability
        .iter()
        .find(|group| group.levels.percent.is_some_and(|level| level < group.target))?;
    Some(format!(
        "The providers' combined SLAs are below your objective of {}%. See `--explain availability`.",
        low.target
    ))
}

pub(super) fn scope(imported: &Imported) -> Vec<String> {
    let mut lines = Vec::new();
    if imported.namespaces.len() > 1 {
        lines.push(format!("Namespaces: {}.", words::list_items(&imported.namespaces)));
    }
    let assumed = Vec::from_iter(imported.build.assumptions.iter().map(ToString::to_string));
    lines.extend(abridged("Assumed for the build", &assumed));
    if !catalog().added.is_empty() {
        lines.push(format!("From your catalog: {}.", words::list_items(&catalog().added)));
    }
    lines
}
