//! Finds the targets that a change breaks, loosens or removes.

use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use serde::Serialize;

use super::times::{moved_stores, parse_times, with_current_names};
use crate::blueprint::Blueprint;
use crate::blueprint::names::MIGRATE_FROM;
use crate::state::{Tree, Written};
use crate::verdict::Assessed;
use crate::verdict::model::Verdict;
use crate::verdict::record::{self, RecordedObjective, RecordedTarget, TargetRecord};
use crate::verdict::times::{self, RecoveryTimes};

/// The way in which an objective regresses.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum RegressionKind {
    Fails,
    Unknown,
    Removed,
    Loosened,
}

/// An objective that has regressed since the previous rendered output.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct Regression {
    pub what: RegressionKind,
    pub objective: RecordedObjective,
    /// The previous objective in seconds, or in percent. Null if the items had no such value.
    pub before: Option<f64>,
    /// The current objective. Null if there is none; with `--files`, the loss or the outage is then permanent.
    pub after: Option<f64>,
    /// The ids of `hagen assess`. Empty for a service level.
    pub scenarios: BTreeSet<String>,
    /// The services and datastores that regress in one or more of these scenarios. With `--files`: the objects.
    pub items: BTreeSet<String>,
}

/// The result of `--fail-on-regression` on hand-written manifests.
pub(crate) struct ObjectiveComparison {
    pub regressions: Vec<Regression>,
    /// A sentence for each part whose objectives could not be compared.
    pub gaps: Vec<String>,
    /// Whether the objectives of any datastore or volume were compared.
    pub has_results: bool,
}

/// Compares two records of the same items. Only an objective that was met and now fails is a regression.
pub(crate) fn compare_kept_items(mut before: TargetRecord, mut after: TargetRecord) -> ObjectiveComparison {
    let has_results = !before.items.is_empty();
    let mut unknown = BTreeSet::new();
    for (item, targets) in &mut after.items {
        let met = before.items.entry(item.clone()).or_default();
        met.retain(|old| old.misses.is_empty());
        let is_unread = targets.is_empty() && !met.is_empty();
        targets.retain(|new| met.iter().any(|old| old.key() == new.key()));

        let worst = targets.iter().flat_map(|new| new.misses.values()).max();
        if is_unread || worst == Some(&Verdict::Unknown) {
            unknown.insert(item.clone());
        }
    }

    let mut regressions = compare_records(&before, &after);
    regressions.retain(|regression| regression.what == RegressionKind::Fails);
    let describe =
        |item| format!("the recovery of `{item}` can no longer be evaluated; `hagen assess --from` says why");
    ObjectiveComparison {
        regressions,
        gaps: unknown.iter().map(describe).collect(),
        has_results,
    }
}

/// Compares the targets of a blueprint with those of a tree. The error says why they cannot be compared.
pub(crate) fn find_regressions(
    blueprint: &Blueprint,
    tree: &Tree,
    notes: &mut Vec<String>,
) -> Result<Vec<Regression>, String> {
    // An absent tree has no objectives. Unless the system is new, `Comparison::is_elsewhere` stops the change.
    if !matches!(tree.written, Written::By { .. }) {
        return Ok(Vec::new());
    }
    let assessed = Assessed::new(blueprint);
    let unreadable = || format!("{} has no readable {}", tree.source, record::PATH);
    if let Some((_, text)) = tree.files.get(record::PATH) {
        let mut before = TargetRecord::parse(&with_current_names(blueprint, text)).ok_or_else(unreadable)?;
        for name in moved_stores(blueprint, text) {
            copy_shared_case(&mut before, &format!("postgres.{name}"));
        }
        if tree.files.values().any(|(_, text)| text.contains(MIGRATE_FROM)) {
            for cluster in blueprint.clusters_in_use() {
                copy_source_cases(&mut before, &format!("postgres.{}", cluster.name));
            }
        }
        return Ok(compare_records(
            &before,
            &TargetRecord::with_unjudged(blueprint, assessed.assessment()),
        ));
    }
    let times = tree
        .files
        .get(times::PATH)
        .and_then(|(_, text)| parse_times(text))
        .ok_or_else(unreadable)?;
    let before = TargetRecord::from_times(&times);
    if before.targets().next().is_some() {
        notes.push(format!(
            "{}, so only the worst verdict of each tier and datastore is compared",
            unreadable()
        ));
    }
    Ok(compare_records(
        &before,
        &TargetRecord::from_times(&RecoveryTimes::new(blueprint, assessed.assessment())),
    ))
}

/// All entries of `stores` share one case of a scenario. A datastore that leaves them gets a case of its own, which
/// starts with the verdict of the shared one.
fn copy_shared_case(record: &mut TargetRecord, case: &str) {
    const SHARED: &str = "stores";
    for target in record.items.values_mut().flatten() {
        if let Some(verdict) = target.misses.get(SHARED).copied() {
            target.misses.insert(case.to_owned(), verdict);
        }
        if target.conditional.contains(SHARED) {
            target.conditional.insert(case.to_owned());
        }
    }
}

/// A cluster that had no results before its cutover gets cases of its own. An objective that a client has already
/// missed on the source does not regress in them.
fn copy_source_cases(record: &mut TargetRecord, cluster: &str) {
    let mut own = record.items.get(cluster).into_iter().flatten();
    if own.any(|target| !target.scenario.is_empty()) {
        return;
    }
    for target in record.items.values_mut().flatten() {
        if let Some(worst) = target.misses.values().max().copied() {
            target.misses.insert(cluster.to_owned(), worst);
        }
    }
}

#[derive(Default)]
struct RegressionGroups(BTreeMap<(RegressionKind, RecordedObjective, [Option<u64>; 2]), Regression>);

impl RegressionGroups {
    fn add(&mut self, what: RegressionKind, item: &str, figure: &RecordedTarget, targets: [Option<f64>; 2]) {
        let [before, after] = targets;
        let objective = figure.objective;
        let empty = Regression {
            what,
            objective,
            before,
            after,
            scenarios: BTreeSet::new(),
            items: BTreeSet::new(),
        };
        let key = (what, objective, targets.map(|target| target.map(f64::to_bits)));
        let group = self.0.entry(key).or_insert(empty);
        group
            .scenarios
            .extend((!figure.scenario.is_empty()).then(|| figure.scenario.clone()));
        group.items.insert(item.to_owned());
    }
}

/// A service or store that is gone has no regression: its removal has a risk instead.
fn compare_records(before: &TargetRecord, after: &TargetRecord) -> Vec<Regression> {
    let sources = BTreeSet::from_iter(before.targets().map(|old| (&old.source, old.objective)));
    let missed = before.targets().filter(|old| !old.misses.is_empty());
    let missed = BTreeSet::from_iter(missed.map(|old| (&old.source, old.key())));
    let mut groups = RegressionGroups::default();
    for (item, figures) in &after.items {
        let former = Vec::from_iter(
            before
                .items
                .get(item)
                .into_iter()
                .flatten()
                .filter(|old| old.target.is_some()),
        );
        for old in &former {
            let new = figures.iter().find(|new| new.key() == old.key());
            let what = match new {
                Some(new) => compare_target(old, new),
                None => judge_lost_figure(old, figures, after),
            };
            if let Some(what) = what {
                groups.add(what, item, old, [old.target, new.and_then(|new| new.target)]);
            }
        }
        // A new service or dependency can break a target that held for all others.
        for new in figures
            .iter()
            .filter(|new| former.iter().all(|old| old.key() != new.key()))
        {
            let held = sources.contains(&(&new.source, new.objective)) && !missed.contains(&(&new.source, new.key()));
            if let Some(what) = new_miss(new, &BTreeMap::new()).filter(|_| held) {
                groups.add(what, item, new, [None, new.target]);
            }
        }
    }
    groups.0.into_values().collect()
}

fn compare_target(old: &RecordedTarget, new: &RecordedTarget) -> Option<RegressionKind> {
    if new.target.is_none() {
        return Some(RegressionKind::Removed);
    }
    let is_looser = match old.objective {
        RecordedObjective::Rto | RecordedObjective::Rpo | RecordedObjective::Latency => new.target > old.target,
        RecordedObjective::Availability | RecordedObjective::LatencyShare => new.target < old.target,
    };
    let gains_condition = new
        .conditional
        .difference(&old.conditional)
        .any(|case| !old.misses.contains_key(case));
    new_miss(new, &old.misses)
        .or(gains_condition.then_some(RegressionKind::Unknown))
        .or(is_looser.then_some(RegressionKind::Loosened))
}

fn new_miss(new: &RecordedTarget, known: &BTreeMap<String, Verdict>) -> Option<RegressionKind> {
    let worse = new
        .misses
        .iter()
        .filter(|(case, verdict)| known.get(*case).is_none_or(|old| old < *verdict));
    let worst = worse.map(|(_, verdict)| *verdict).max()?;
    Some(if worst == Verdict::Fails {
        RegressionKind::Fails
    } else {
        RegressionKind::Unknown
    })
}

/// It is no regression if a fault no longer affects the item at all.
fn judge_lost_figure(old: &RecordedTarget, figures: &[RecordedTarget], after: &TargetRecord) -> Option<RegressionKind> {
    if after.unjudged.contains(&old.source) {
        return old.misses.is_empty().then_some(RegressionKind::Unknown);
    }
    let is_affected = figures.iter().any(|new| new.scenario == old.scenario);
    (is_affected || old.scenario.is_empty()).then_some(RegressionKind::Removed)
}
