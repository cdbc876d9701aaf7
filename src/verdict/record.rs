//! The record of every target that a tree keeps, so that a later change can be compared with it.
//!
//! It holds no times, and so changes only when a target or its verdict does.

use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::model::{Assessment, Verdict};
use super::times::RecoveryTimes;

/// The path of the file in a tree.
pub(crate) const PATH: &str = "recovery-targets.json";
const SCHEMA: &str = "hagen.dev/recovery-targets/v1";

/// The kind of a target.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum RecordedObjective {
    Rto,
    Rpo,
    Availability,
}

/// One target of one service or store.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct RecordedTarget {
    /// Empty for availability.
    pub scenario: String,
    pub objective: RecordedObjective,
    /// Seconds, or a percentage. `None` for a figure without a target, which the file omits.
    pub target: Option<f64>,
    /// The field that sets it.
    pub source: String,
    /// The cases in which it does not hold, even under conditions. The only case of a scenario has no name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub misses: BTreeMap<String, Verdict>,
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

/// The items whose targets and verdicts are equal.
#[derive(Serialize, Deserialize)]
pub(crate) struct TargetGroup {
    items: Vec<String>,
    targets: Vec<RecordedTarget>,
}

fn misses(case: Option<&str>, verdict: Verdict) -> BTreeMap<String, Verdict> {
    BTreeMap::from_iter((verdict > Verdict::Holds).then(|| (case.unwrap_or_default().to_owned(), verdict)))
}

impl RecordedTarget {
    pub(crate) fn key(&self) -> (&str, RecordedObjective) {
        (&self.scenario, self.objective)
    }
}

impl TargetRecord {
    pub(crate) fn new(assessment: &Assessment) -> Self {
        let mut record = Self {
            items: assessment.items.iter().map(|item| (item.clone(), Vec::new())).collect(),
            unjudged: assessment.unjudged.iter().map(|target| target.source.clone()).collect(),
        };
        for scenario in &assessment.scenarios {
            for row in &scenario.rows {
                for (objective, figure) in
                    [(RecordedObjective::Rto, Some(&row.outage)), (RecordedObjective::Rpo, row.loss.as_ref())]
                {
                    let Some(figure) = figure else { continue };
                    let verdict = if figure.conditions.is_empty() { figure.verdict } else { Verdict::Holds };
                    let target = RecordedTarget {
                        scenario: scenario.id.to_owned(),
                        objective,
                        target: figure.target.as_ref().map(|target| target.seconds.0 as f64 / 1000.0),
                        source: figure.target.as_ref().map(|target| target.source.clone()).unwrap_or_default(),
                        misses: misses(row.of.as_deref(), verdict),
                    };
                    row.items.iter().for_each(|item| record.add(item, &target));
                }
            }
        }
        for group in &assessment.availability {
            let target = RecordedTarget {
                scenario: String::new(),
                objective: RecordedObjective::Availability,
                target: Some(group.target),
                source: String::new(),
                misses: misses(None, group.expected.as_ref().map_or(Verdict::NoTarget, |expected| expected.verdict)),
            };
            group.items.iter().for_each(|item| record.add(item, &target));
        }
        record
    }

    /// What a tree of 0.3.0 tells: only the worst verdict of each tier, and no conditions.
    pub(crate) fn from_times(times: &RecoveryTimes) -> Self {
        let mut record = Self::default();
        for entry in &times.times {
            for (objective, worst) in
                [(RecordedObjective::Rto, Some(entry.outage)), (RecordedObjective::Rpo, entry.loss)]
            {
                let Some(worst) = worst else { continue };
                let target = RecordedTarget {
                    scenario: entry.scenario.clone(),
                    objective,
                    target: worst.target.map(|seconds| seconds as f64),
                    source: String::new(),
                    misses: misses(entry.of.as_deref(), worst.verdict),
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
            Some(known) => known.misses.extend(new.misses.clone()),
        }
    }

    /// The figures that have a target.
    pub(crate) fn targets(&self) -> impl Iterator<Item = &RecordedTarget> {
        self.items.values().flatten().filter(|recorded| recorded.target.is_some())
    }

    pub(crate) fn parse(text: &str) -> Option<Self> {
        let file = serde_json::from_str::<TargetFile>(text).ok().filter(|file| file.schema == SCHEMA)?;
        let mut record = Self::default();
        for TargetGroup { items, targets } in file.groups {
            record.items.extend(items.into_iter().map(|item| (item, targets.clone())));
        }
        Some(record)
    }

    pub(crate) fn into_file(self) -> TargetFile {
        let mut groups = BTreeMap::new();
        for (item, mut targets) in self.items {
            targets.retain(|recorded| recorded.target.is_some());
            let key = serde_json::to_string(&targets).unwrap_or_default();
            groups.entry(key).or_insert(TargetGroup { items: Vec::new(), targets }).items.push(item);
        }
        let mut groups = Vec::from_iter(groups.into_values().filter(|group| !group.targets.is_empty()));
        groups.sort_by(|a, b| a.items.cmp(&b.items));
        TargetFile { schema: SCHEMA.to_owned(), groups }
    }
}
