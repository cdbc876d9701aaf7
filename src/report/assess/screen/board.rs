//! The table of the stores by scenario, and the conditions to which its cells refer.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::notes::is_typical;
use super::stores::DataSubject;
use crate::assess::scenarios::{DATA_CORRUPTION, NODE_LOSS, REGION_LOSS, ZONE_LOSS};
use crate::assess::time::{Bound, Millis};
use crate::report::assess::blocks::ReportBlock;
use crate::report::assess::table::{TableDetail, fault_table};
use crate::report::assess::{layout, words};
use crate::verdict::condition::TimeCondition;
use crate::verdict::model::{Assessment, Figure, Row, Scenario};
use crate::verdict::standing::Standing;

const COLUMNS: [(&str, &str); 4] = [
    (NODE_LOSS.id, "node lost"),
    (ZONE_LOSS.id, "zone lost"),
    (REGION_LOSS.id, "region lost"),
    (DATA_CORRUPTION.id, "restore*"),
];
/// Further stores share one row.
const MAX_STORES: usize = 8;

/// The rows of some items, by the id of their scenario.
type ScenarioRows<'a> = BTreeMap<&'static str, Vec<&'a Row>>;

pub(super) struct StoreBoard<'a> {
    assessment: &'a Assessment,
    /// The worst first.
    stores: Vec<(DataSubject, ScenarioRows<'a>)>,
    /// The workloads without data.
    stateless: Vec<ScenarioRows<'a>>,
    columns: Vec<(&'static str, &'static str)>,
    conditions: Vec<(Millis, &'a TimeCondition)>,
}

fn worst_standing(rows: &ScenarioRows<'_>) -> Standing {
    rows.values()
        .flatten()
        .map(|row| row.standing())
        .max()
        .unwrap_or_default()
}

fn merge_rows<'a: 'r, 'r>(parts: impl Iterator<Item = &'r ScenarioRows<'a>>) -> ScenarioRows<'a> {
    let mut all = ScenarioRows::new();
    for (scenario, rows) in parts.flatten() {
        all.entry(scenario).or_default().extend(rows);
    }
    all
}

/// For a cell of several items that does not hold: how many of them it is about, if all others hold.
fn affected_share(parts: &[&ScenarioRows<'_>], scenario: &str) -> Option<String> {
    let standings = parts
        .iter()
        .map(|rows| rows.get(scenario).into_iter().flatten().map(|row| row.standing()).max());
    let affected = Vec::from_iter(
        standings
            .flatten()
            .filter(|it| !matches!(it, Standing::Holds | Standing::HoldsIf)),
    );
    let worst = affected.iter().max().filter(|worst| **worst != Standing::NoTarget)?;
    let is_share = affected.len() < parts.len() && affected.iter().all(|standing| standing == worst);
    is_share.then(|| format!(" ({} of {})", affected.len(), parts.len()))
}

fn condition_label(index: usize) -> String {
    ('a'..='z')
        .nth(index)
        .map_or_else(|| (index + 1).to_string(), String::from)
}

impl<'a> StoreBoard<'a> {
    pub(super) fn new(assessment: &'a Assessment, subjects: Vec<DataSubject>) -> Self {
        let mut by_item = BTreeMap::from_iter(assessment.items.iter().map(|item| (item, ScenarioRows::new())));
        for scenario in &assessment.scenarios {
            for row in &scenario.rows {
                for item in &row.items {
                    by_item
                        .entry(item)
                        .and_modify(|rows| rows.entry(scenario.id).or_default().push(row));
                }
            }
        }
        let in_stores = BTreeSet::from_iter(subjects.iter().flat_map(|subject| subject.items.clone()));
        let mut stores = Vec::new();
        for subject in subjects {
            let rows = merge_rows(subject.items.iter().filter_map(|item| by_item.get(item)));
            stores.push((subject, rows));
        }
        stores.sort_by_cached_key(|(_, rows)| Reverse(worst_standing(rows)));
        by_item.retain(|item, _| !in_stores.contains(*item));
        let shown = assessment
            .scenarios
            .iter()
            .filter(|scenario| scenario.id != REGION_LOSS.id || scenario.standing() != Standing::NoTarget);
        Self {
            assessment,
            stores,
            stateless: by_item.into_values().collect(),
            columns: shown
                .filter_map(|scenario| COLUMNS.into_iter().find(|(id, _)| *id == scenario.id))
                .collect(),
            conditions: words::tightest_conditions(assessment.figures()),
        }
    }

    /// The worst standing of each store, in all scenarios.
    pub(super) fn store_standings(&self) -> Vec<Standing> {
        self.stores.iter().map(|(_, rows)| worst_standing(rows)).collect()
    }

    pub(super) fn stateless_standings(&self) -> Vec<Standing> {
        self.stateless.iter().map(worst_standing).collect()
    }

    fn labels_of(&self, figures: &[&Figure]) -> String {
        let needed = words::tightest_conditions(figures.iter().copied());
        let needed = BTreeSet::from_iter(needed.into_iter().map(|(target, condition)| (target, &condition.times)));
        let listed = self.conditions.iter().enumerate();
        let used = listed.filter(|(_, (target, condition))| needed.contains(&(*target, &condition.times)));
        Vec::from_iter(used.map(|(index, _)| condition_label(index))).join("+")
    }

    fn describe_rows(&self, rows: &[&Row], has_times: bool) -> String {
        let Some(outage) = rows.iter().map(|row| row.outage.derivation.time).max() else {
            return "-".to_owned();
        };
        let figures = Vec::from_iter(rows.iter().flat_map(|row| row.figures()).map(|(_, figure)| figure));
        let length = (outage.bound == Bound::Known).then(|| outage.worst.rounded(u64::div_ceil));
        let suffix = length
            .filter(|_| has_times)
            .map(|length| format!(" ({length})"))
            .unwrap_or_default();
        let lag = figures
            .iter()
            .filter_map(|figure| Some(figure.condition.as_ref()?.lag_under))
            .min();
        let if_lag = lag.map(|lag| format!(" if lag < {lag}")).unwrap_or_default();
        // A target for one figure must not hide what happens to the other.
        let mut unlimited = rows
            .iter()
            .filter(|row| row.outage.target.is_none())
            .map(|row| &row.outage.derivation);
        match figures.iter().map(|figure| figure.standing()).max().unwrap_or_default() {
            standing @ (Standing::Fails | Standing::Unknown | Standing::Accepted) => {
                words::verdict_label(standing, false).to_owned()
            }
            _ if rows.iter().any(|row| row.loses_data_for_good()) => "DATA LOSS".to_owned(),
            _ if rows.iter().any(|row| row.may_lose_data_for_good()) => "unknown".to_owned(),
            _ if outage.bound == Bound::Unbounded => "STOPS".to_owned(),
            _ if unlimited.any(|outage| outage.time.bound == Bound::Unknown && outage.needs_help()) => {
                "needs people".to_owned()
            }
            Standing::HoldsIf => format!(
                "holds if {}{}{suffix}",
                self.labels_of(&figures),
                if_lag.replace(" if", ",")
            ),
            Standing::Holds if figures.iter().any(|figure| is_typical(figure)) => format!("usually holds{if_lag}"),
            Standing::Holds => format!("holds{if_lag}{suffix}"),
            Standing::NoTarget => length.map_or_else(|| "unknown".to_owned(), |length| format!("≤ {length}")),
        }
    }

    fn table_row(
        &self,
        name: &str,
        subject: Option<&DataSubject>,
        parts: &[&ScenarioRows<'_>],
        has_times: bool,
    ) -> Vec<String> {
        let rows = merge_rows(parts.iter().copied());
        let mut cells = vec![
            name.to_owned(),
            subject.map_or("-", |subject| &subject.copies).to_owned(),
        ];
        for (id, _) in &self.columns {
            let verdict = self.describe_rows(rows.get(id).map_or(&[], Vec::as_slice), has_times);
            cells.push(verdict + &affected_share(parts, id).unwrap_or_default());
        }
        cells.push(subject.map_or("-", |subject| &subject.last_backup).to_owned());
        cells
    }

    /// The cells that hold also show the outage, unless a terminal would have to wrap them for that.
    pub(super) fn to_table(&self, is_complete: bool) -> ReportBlock {
        let timed = self.table_lines(is_complete, true);
        ReportBlock::Table(if layout::fits(&timed) {
            timed
        } else {
            self.table_lines(is_complete, false)
        })
    }

    fn table_lines(&self, is_complete: bool, has_times: bool) -> Vec<Vec<String>> {
        let count = if is_complete || self.stores.len() <= MAX_STORES + 1 {
            self.stores.len()
        } else {
            MAX_STORES
        };
        let (named, rest) = self.stores.split_at(count);
        let mut lines = Vec::from_iter(
            named
                .iter()
                .map(|(subject, rows)| self.table_row(&subject.name, Some(subject), &[rows], has_times)),
        );
        if !rest.is_empty() {
            let parts = Vec::from_iter(rest.iter().map(|(_, rows)| rows));
            lines.push(self.table_row(&format!("{} more stores", rest.len()), None, &parts, has_times));
        }
        if !self.stateless.is_empty() {
            let name = words::count_noun(self.stateless.len(), "workload");
            lines.push(self.table_row(&name, None, &Vec::from_iter(&self.stateless), has_times));
        }
        let titles = self.columns.iter().map(|(_, title)| *title);
        let head = Vec::from_iter(
            ["store", "copies"]
                .into_iter()
                .chain(titles)
                .chain(["last backup"])
                .map(str::to_owned),
        );
        [head]
            .into_iter()
            .chain(lines.into_iter().filter(|_| !self.columns.is_empty()))
            .collect()
    }

    /// A line for each region, as the column shows only the worst of them.
    pub(super) fn region_table(&self) -> Option<ReportBlock> {
        let scenario = self
            .assessment
            .scenarios
            .iter()
            .find(|scenario| scenario.id == REGION_LOSS.id)?;
        let regions = BTreeSet::from_iter(scenario.rows.iter().map(|row| &row.of));
        (regions.len() > 1 && scenario.standing() != Standing::NoTarget).then(|| {
            fault_table(
                std::slice::from_ref(scenario),
                &self.assessment.items,
                TableDetail::Faults,
            )
        })
    }

    pub(super) fn footnote(&self) -> Vec<String> {
        let has_restore = self.columns.iter().any(|(id, _)| *id == DATA_CORRUPTION.id);
        Vec::from_iter(
            has_restore.then(|| "restore*: replacing a database discards the writes made since the damage.".to_owned()),
        )
    }

    pub(super) fn conditions(&self) -> Vec<String> {
        let listed = self.conditions.iter().enumerate();
        listed
            .map(|(index, (target, condition))| {
                format!(
                    "{}: the target of {target} holds if {condition}.",
                    condition_label(index)
                )
            })
            .collect()
    }

    /// The scenarios without a column, if they bear on the exit code.
    pub(super) fn other_scenarios(&self) -> Vec<String> {
        let others = self
            .assessment
            .scenarios
            .iter()
            .filter(|scenario| self.columns.iter().all(|(id, _)| *id != scenario.id));
        let mut others = Vec::from_iter(others.filter(|scenario| scenario.standing() > Standing::Holds));
        others.sort_by_key(|scenario| Reverse(scenario.standing()));
        let groups = words::group_by(others, |scenario| self.describe_scenario(scenario));
        let clauses = Vec::from_iter(groups.into_iter().map(|alike| {
            let titles = Vec::from_iter(alike.iter().map(|scenario| scenario.title));
            format!(
                "{}: {}.",
                words::capitalize(&titles.join(", ")),
                self.describe_scenario(alike[0])
            )
        }));
        Vec::from_iter((!clauses.is_empty()).then(|| clauses.join(" ")))
    }

    fn describe_scenario(&self, scenario: &Scenario) -> String {
        match scenario.standing() {
            Standing::HoldsIf => format!(
                "holds on condition {}",
                self.labels_of(&Vec::from_iter(scenario.figures()))
            ),
            standing => words::verdict_label(standing, false).to_owned(),
        }
    }
}
