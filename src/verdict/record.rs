//! The record of every target that a tree keeps, so that a later change can be compared with it.
//!
//! It holds no times, and so changes only when a target or its verdict does.

use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::availability::assess_availability;
use super::model::{Assessment, Verdict};
use super::times::RecoveryTimes;
use super::unjudged::{find_unjudged, items_with_targets};
use crate::assess::levels::percent_value;
use crate::blueprint::{Blueprint, ItemRef};

/// The path of the file in a tree.
pub(crate) const PATH: &str = "recovery-targets.json";
const SCHEMA: &str = "hagen.dev/recovery-targets/v1";

/// The kind of an objective.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum RecordedObjective {
    Rto,
    Rpo,
    Availability,
    /// `latency.within`.
    Latency,
    /// `latency.share`.
    LatencyShare,
}

/// One objective of one service or datastore.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct RecordedTarget {
    /// Empty for a service level.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub scenario: String,
    pub objective: RecordedObjective,
    /// Seconds, or a percentage. `None` for a result without an objective, which the file omits.
    pub target: Option<f64>,
    /// The field that sets an RTO or RPO.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub source: String,
    /// The cases in which it is not met, even under conditions. The only case of a scenario has no name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub misses: BTreeMap<String, Verdict>,
    /// The cases in which it is met only under conditions.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub conditional: BTreeSet<String>,
}

/// The targets of each service and store.
#[derive(Default)]
pub(crate) struct TargetRecord {
    pub items: BTreeMap<String, Vec<RecordedTarget>>,
    /// The written targets that no figure is compared with. The file omits them.
    pub unjudged: BTreeSet<String>,
}

/// The content of the file.
#[derive(Serialize, Deserialize)]
pub(crate) struct TargetFile {
    schema: String,
    pub groups: Vec<TargetGroup>,
}

/// The items whose objectives and verdicts are equal.
#[derive(Serialize, Deserialize)]
pub(crate) struct TargetGroup {
    items: Vec<String>,
    targets: Vec<RecordedTarget>,
}

fn misses(case: Option<&str>, verdict: Verdict) -> BTreeMap<String, Verdict> {
    BTreeMap::from_iter((verdict > Verdict::Holds).then(|| (case.unwrap_or_default().to_owned(), verdict)))
}

impl RecordedTarget {
    fn new(objective: RecordedObjective, target: Option<f64>) -> Self {
        Self {
            scenario: String::new(),
            objective,
            target,
            source: String::new(),
            misses: BTreeMap::new(),
            conditional: BTreeSet::new(),
        }
    }

    pub(crate) fn key(&self) -> (&str, RecordedObjective) {
        (&self.scenario, self.objective)
    }
}

impl TargetRecord {
    pub(crate) fn new(blueprint: &Blueprint, assessment: &Assessment) -> Self {
        let mut record = Self {
            items: assessment.items.iter().map(|item| (item.clone(), Vec::new())).collect(),
            unjudged: BTreeSet::new(),
        };
        for scenario in &assessment.scenarios {
            for row in &scenario.rows {
                for (objective, figure) in [
                    (RecordedObjective::Rto, Some(&row.outage)),
                    (RecordedObjective::Rpo, row.loss.as_ref()),
                ] {
                    let Some(figure) = figure else { continue };
                    let is_conditional = !figure.conditions.is_empty();
                    let verdict = if is_conditional { Verdict::Holds } else { figure.verdict };
                    let target = RecordedTarget {
                        scenario: scenario.id.to_owned(),
                        objective,
                        target: figure.target.as_ref().map(|target| target.seconds.0 as f64 / 1000.0),
                        source: figure
                            .target
                            .as_ref()
                            .map(|target| target.source.clone())
                            .unwrap_or_default(),
                        misses: misses(row.of.as_deref(), verdict),
                        conditional: BTreeSet::from_iter(is_conditional.then(|| row.of.clone().unwrap_or_default())),
                    };
                    row.items.iter().for_each(|item| record.add(item, &target));
                }
            }
        }
        record.add_service_levels(blueprint, assessment);
        record
    }

    /// The same with `unjudged`, which only the later side of a comparison needs.
    pub(crate) fn with_unjudged(blueprint: &Blueprint, assessment: &Assessment) -> Self {
        let unjudged = find_unjudged(blueprint, assessment)
            .into_iter()
            .map(|target| target.source)
            .collect();
        Self {
            unjudged,
            ..Self::new(blueprint, assessment)
        }
    }

    fn add_service_levels(&mut self, blueprint: &Blueprint, assessment: &Assessment) {
        for (item, _, objectives, tier) in items_with_targets(blueprint) {
            let target = blueprint
                .targets(objectives, tier, None)
                .availability
                .map(percent_value);
            self.add(&item, &RecordedTarget::new(RecordedObjective::Availability, target));
        }
        for service in &blueprint.services {
            let Some(latency) = &service.spec.latency else { continue };
            let item = ItemRef::Service(&service.name).to_string();
            let seconds = latency.within.millis() as f64 / 1000.0;
            self.add(&item, &RecordedTarget::new(RecordedObjective::Latency, Some(seconds)));
            self.add(
                &item,
                &RecordedTarget::new(RecordedObjective::LatencyShare, Some(percent_value(latency.share))),
            );
        }
        // Only the frequency of failures gives availability a verdict.
        if blueprint
            .spec
            .assessment
            .as_ref()
            .is_none_or(|written| written.frequency.is_empty())
        {
            return;
        }
        for group in assess_availability(blueprint, assessment) {
            let mut target = RecordedTarget::new(RecordedObjective::Availability, Some(group.target));
            target.misses = misses(
                None,
                group.expected.map_or(Verdict::NoTarget, |expected| expected.verdict),
            );
            group.items.iter().for_each(|item| self.add(item, &target));
        }
    }

    /// A tree of 0.3.0 records only the worst verdict of each tier, and no conditions.
    pub(crate) fn from_times(times: &RecoveryTimes) -> Self {
        let mut record = Self::default();
        for entry in &times.times {
            for (objective, worst) in [
                (RecordedObjective::Rto, Some(entry.outage)),
                (RecordedObjective::Rpo, entry.loss),
            ] {
                let Some(worst) = worst else { continue };
                let target = RecordedTarget {
                    scenario: entry.scenario.clone(),
                    misses: misses(entry.of.as_deref(), worst.verdict),
                    ..RecordedTarget::new(objective, worst.target.map(|seconds| seconds as f64))
                };
                record.add(&entry.hits, &target);
            }
        }
        record
    }

    fn add(&mut self, item: &str, new: &RecordedTarget) {
        let targets = self.items.entry(item.to_owned()).or_default();
        match targets.iter_mut().find(|known| known.key() == new.key()) {
            None => targets.push(new.clone()),
            Some(known) if known.target.is_none() => known.clone_from(new),
            Some(known) => {
                known.misses.extend(new.misses.clone());
                known.conditional.extend(new.conditional.clone());
            }
        }
    }

    /// The figures that have a target.
    pub(crate) fn targets(&self) -> impl Iterator<Item = &RecordedTarget> {
        self.items
            .values()
            .flatten()
            .filter(|recorded| recorded.target.is_some())
    }

    pub(crate) fn parse(text: &str) -> Option<Self> {
        let file = serde_json::from_str::<TargetFile>(text)
            .ok()
            .filter(|file| file.schema == SCHEMA)?;
        let mut record = Self::default();
        for TargetGroup { items, targets } in file.groups {
            record
                .items
                .extend(items.into_iter().map(|item| (item, targets.clone())));
        }
        Some(record)
    }

    pub(crate) fn into_file(self) -> TargetFile {
        let mut groups = BTreeMap::new();
        for (item, mut targets) in self.items {
            targets.retain(|recorded| recorded.target.is_some());
            let key = serde_json::to_string(&targets).unwrap_or_default();
            groups
                .entry(key)
                .or_insert(TargetGroup {
                    items: Vec::new(),
                    targets,
                })
                .items
                .push(item);
        }
        let mut groups = Vec::from_iter(groups.into_values().filter(|group| !group.targets.is_empty()));
        groups.sort_by(|a, b| a.items.cmp(&b.items));
        TargetFile {
            schema: SCHEMA.to_owned(),
            groups,
        }
    }
}
