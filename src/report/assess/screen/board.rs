//! The table of the first screen: a row for each component, and a column for each of the main scenarios.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::components::{BackupConcern, DataKind, ScreenComponent};
use crate::assess::scenarios::{DATA_CORRUPTION, NODE_LOSS, REGION_LOSS, ZONE_LOSS};
use crate::assess::time::Bound;
use crate::report::assess::blocks::{ReportBlock, VerdictCell, cell_texts};
use crate::report::assess::table::{TableDetail, fault_table};
use crate::report::assess::{layout, words};
use crate::verdict::model::{Assessment, Figure, Row, Scenario};
use crate::verdict::standing::Standing;

const COLUMNS: [(&str, &str); 4] = [
    (NODE_LOSS.id, "NODE LOSS"),
    (ZONE_LOSS.id, "ZONE LOSS"),
    (REGION_LOSS.id, "REGION LOSS"),
    (DATA_CORRUPTION.id, "RESTORE"),
];
/// On the short screen, further components with data share one row.
const MAX_STATEFUL: usize = 8;
/// If there are more workloads without data than this, they all share one row.
const MAX_STATELESS: usize = 4;

/// The rows for data in a large system.
const MAX_GROUPED_ROWS: usize = 12;

/// Each concern's share of [`MAX_GROUPED_ROWS`].
const fn reserved_rows(concern: BackupConcern) -> usize {
    match concern {
        BackupConcern::Missing => 5,
        BackupConcern::Unknown | BackupConcern::Present => 3,
        BackupConcern::NoDurableData => 1,
    }
}

/// A component with its results.
#[derive(Clone)]
struct BoardEntry<'a> {
    component: &'a ScreenComponent,
    /// Each row with the id of its scenario.
    rows: Vec<(&'static str, &'a Row)>,
}

impl<'a> BoardEntry<'a> {
    fn rows_in(&self, scenario: &str) -> impl Iterator<Item = &'a Row> {
        self.rows
            .iter()
            .filter(move |(id, _)| *id == scenario)
            .map(|(_, row)| *row)
    }

    fn worst_standing(&self) -> Option<Standing> {
        self.rows.iter().map(|(_, row)| row.standing()).max()
    }
}

pub(super) struct VerdictBoard<'a> {
    assessment: &'a Assessment,
    /// The datastores and the workloads with data on a volume, the worst first.
    stateful: Vec<BoardEntry<'a>>,
    stateless: Vec<BoardEntry<'a>>,
    columns: Vec<(&'static str, &'static str)>,
    /// Whether it is a running system with too much data for a row each, so that rows are grouped by backup and type.
    pub is_large: bool,
}

/// Shares out the rows of one concern: one for each component, or else for each type, and the last for the rest.
fn group_entries<'a>(entries: &[BoardEntry<'a>], limit: usize) -> Vec<Vec<BoardEntry<'a>>> {
    if entries.len() <= limit {
        return entries.chunks(1).map(<[_]>::to_vec).collect();
    }

    let mut groups = words::group_by(entries.iter().cloned(), |entry| &entry.component.type_name);
    if groups.len() > limit {
        let rest = groups.split_off(limit - 1).concat();
        groups.push(rest);
    }
    groups
}

/// The components of each row. The rows that one concern does not need go to the most urgent of the others.
fn group_by_concern<'a>(sorted: &[BoardEntry<'a>]) -> Vec<Vec<BoardEntry<'a>>> {
    let concerns = Vec::from_iter(sorted.chunk_by(|a, b| a.component.backup == b.component.backup));
    let mut groups = Vec::new();
    for (at, entries) in concerns.iter().enumerate() {
        let later = concerns[at + 1..].iter();
        let reserved: usize = later
            .map(|it| reserved_rows(it[0].component.backup).min(it.len()))
            .sum();
        groups.extend(group_entries(entries, MAX_GROUPED_ROWS - groups.len() - reserved));
    }
    groups
}

/// The text that all components have in a column.
fn common_cell(entries: &[BoardEntry<'_>], text: fn(&ScreenComponent) -> &str) -> VerdictCell {
    match words::unique(entries.iter().map(|entry| text(entry.component)))[..] {
        [only] => VerdictCell::plain(only),
        _ => VerdictCell::plain("various"),
    }
}

/// Like [`affected_share`], but it also counts the results without an objective, such as DATA LOSS.
fn matching_share(entries: &[BoardEntry<'_>], scenario: &str, cell: &VerdictCell) -> Option<String> {
    let own_cells = entries.chunks(1).map(|entry| worst_cell(entry, scenario, false));
    let affected = own_cells.filter(|own| own.text == cell.text).count();
    let is_partial = cell.tone >= Some(Standing::Accepted) && affected < entries.len();
    is_partial.then(|| format!(" ({affected}/{})", entries.len()))
}

/// For a shared cell that does not pass: how many of its components have that verdict, unless all of them do.
fn affected_share(entries: &[BoardEntry<'_>], scenario: &str) -> Option<String> {
    let standing = |entry: &BoardEntry<'_>| entry.rows_in(scenario).map(Row::standing).max();
    let worst = entries.iter().filter_map(standing).max()?;
    let affected = entries.iter().filter(|entry| standing(entry) == Some(worst)).count();
    (worst >= Standing::Accepted && affected < entries.len()).then(|| format!(" ({affected}/{})", entries.len()))
}

/// Whether an outage without an RTO lasts until a manual step of unknown duration is done.
fn awaits_manual_step(row: &Row) -> bool {
    let outage = &row.outage.derivation;
    row.outage.target.is_none() && outage.time.bound == Bound::Unknown && outage.needs_help()
}

/// The cell for the worst result of some components. With `has_times`, a pass also shows the longest outage.
fn worst_cell(entries: &[BoardEntry<'_>], scenario: &str, has_times: bool) -> VerdictCell {
    let rows = Vec::from_iter(entries.iter().flat_map(|entry| entry.rows_in(scenario)));
    let Some(outage) = rows.iter().map(|row| row.outage.derivation.time).max() else {
        return VerdictCell::plain("-");
    };
    let standing = rows.iter().map(|row| row.standing()).max().unwrap_or_default();
    let figures = || rows.iter().flat_map(|row| row.figures()).map(|(_, figure)| figure);
    let label = words::verdict_mark(figures());
    if standing >= Standing::Accepted {
        return VerdictCell::coloured(label, standing);
    }

    // A component may have only one of the two objectives. Meeting the RTO must not hide that the data is lost, and
    // meeting the RPO must not hide that the outage never ends.
    if rows.iter().any(|row| row.loses_data_for_good()) {
        return VerdictCell::coloured("DATA LOSS", Standing::Fails);
    }
    if rows.iter().any(|row| row.may_lose_data_for_good()) {
        return VerdictCell::coloured("unknown", Standing::Unknown);
    }
    if outage.bound == Bound::Unbounded {
        return VerdictCell::coloured("STOPS", Standing::Fails);
    }
    if rows.iter().copied().any(awaits_manual_step) {
        return VerdictCell::coloured("manual recovery", Standing::Unknown);
    }

    let length = (outage.bound == Bound::Known).then(|| outage.worst.rounded(u64::div_ceil));
    if standing == Standing::NoTarget {
        return match length {
            Some(length) => VerdictCell::plain(&format!("≤ {length}")),
            None => VerdictCell::plain("unknown"),
        };
    }

    let tone = if figures().any(Figure::is_conditional) {
        Standing::HoldsIf
    } else {
        Standing::Holds
    };
    match length {
        Some(length) if has_times => VerdictCell::coloured(&format!("{label} ({length})"), tone),
        Some(_) | None => VerdictCell::coloured(label, tone),
    }
}

impl<'a> VerdictBoard<'a> {
    pub(super) fn new(assessment: &'a Assessment, components: &'a [ScreenComponent], is_running: bool) -> Self {
        let mut rows_by_item = BTreeMap::<&String, Vec<_>>::new();
        for scenario in &assessment.scenarios {
            for row in &scenario.rows {
                for item in &row.items {
                    rows_by_item.entry(item).or_default().push((scenario.id, row));
                }
            }
        }

        let mut entries = Vec::new();
        for component in components {
            let rows = component.items.iter().filter_map(|item| rows_by_item.get(item));
            entries.push(BoardEntry {
                component,
                rows: rows.flatten().copied().collect(),
            });
        }
        entries.sort_by_cached_key(|entry| (Reverse(entry.worst_standing()), entry.component.data));
        let (stateless, mut stateful): (Vec<_>, Vec<_>) = entries
            .into_iter()
            .partition(|entry| entry.component.data == DataKind::Stateless);

        // Without the restore, as in `--solve node-loss`, nothing is known about the backups.
        let has_restore = assessment.scenarios.iter().any(|it| it.id == DATA_CORRUPTION.id);
        let is_large = is_running && has_restore && stateful.len() > MAX_STATEFUL + 1;
        if is_large {
            stateful.sort_by_key(|entry| entry.component.urgency());
        }

        let columns = assessment
            .scenarios
            .iter()
            .filter(|scenario| scenario.id != REGION_LOSS.id || scenario.standing() != Standing::NoTarget)
            .filter_map(|scenario| COLUMNS.into_iter().find(|(id, _)| *id == scenario.id));
        Self {
            assessment,
            stateful,
            stateless,
            columns: columns.collect(),
            is_large,
        }
    }

    /// Whether the screen shows a verdict for this scenario to which a condition can belong. Beside nothing but FAIL
    /// or UNKNOWN, a condition would read as a way to pass.
    pub(super) fn shows_conditions(&self, scenario: &Scenario) -> bool {
        if scenario.standing() < Standing::Unknown {
            return true;
        }

        let workloads_per_row = if self.stateless.len() > MAX_STATELESS {
            self.stateless.len()
        } else {
            1
        };
        let table_rows = self.stateful.chunks(1).chain(self.stateless.chunks(workloads_per_row));
        let mut tones = table_rows.map(|entries| worst_cell(entries, scenario.id, false).tone);
        self.has_column(scenario.id) && tones.any(|tone| tone == Some(Standing::HoldsIf))
    }

    fn has_column(&self, scenario: &str) -> bool {
        self.columns.iter().any(|(id, _)| *id == scenario)
    }

    fn verdict_cells(&self, entries: &[BoardEntry<'_>], has_times: bool) -> Vec<VerdictCell> {
        let mut cells = Vec::new();
        for (scenario, _) in &self.columns {
            let mut cell = worst_cell(entries, scenario, has_times);
            let share = if self.is_large {
                matching_share(entries, scenario, &cell)
            } else {
                affected_share(entries, scenario)
            };
            cell.text.extend(share);
            cells.push(cell);
        }
        cells
    }

    fn component_row(&self, entry: &BoardEntry<'_>, has_times: bool) -> Vec<VerdictCell> {
        let component = entry.component;
        let leading = [&component.name, &component.type_name, &component.replicas];
        let mut cells = Vec::from(leading.map(|text| VerdictCell::plain(text)));
        cells.extend(self.verdict_cells(std::slice::from_ref(entry), has_times));
        cells.push(VerdictCell::plain(&component.last_backup));
        cells
    }

    fn shared_row(&self, noun: &str, entries: &[BoardEntry<'_>], has_times: bool) -> Vec<VerdictCell> {
        let name = format!("{} {noun}", entries.len());
        let mut cells = Vec::from([name.as_str(), "-", "-"].map(VerdictCell::plain));
        cells.extend(self.verdict_cells(entries, has_times));
        cells.push(VerdictCell::plain("-"));
        cells
    }

    fn group_row(&self, entries: &[BoardEntry<'_>], has_times: bool) -> Vec<VerdictCell> {
        if let [entry] = entries {
            return self.component_row(entry, has_times);
        }

        let noun = if entries.iter().all(|entry| entry.component.is_datastore) {
            "datastores"
        } else {
            "with data"
        };
        let mut cells = vec![
            VerdictCell::plain(&format!("{} {noun}", entries.len())),
            common_cell(entries, |component| &component.type_name),
            common_cell(entries, |component| &component.replicas),
        ];
        cells.extend(self.verdict_cells(entries, has_times));
        cells.push(common_cell(entries, |component| &component.last_backup));
        cells
    }

    /// The head and the rows. With `is_complete`, every component with data has a row of its own.
    fn table_rows(&self, is_complete: bool, has_times: bool) -> Vec<Vec<VerdictCell>> {
        let mut titles = vec!["NAME", "TYPE", "REPLICAS"];
        titles.extend(self.columns.iter().map(|(_, title)| *title));
        titles.push("LAST BACKUP");
        let mut rows = vec![titles.into_iter().map(VerdictCell::plain).collect()];
        if self.columns.is_empty() {
            return rows;
        }

        // A shared row for a single component would save no line.
        if is_complete || self.stateful.len() <= MAX_STATEFUL + 1 {
            rows.extend(self.stateful.iter().map(|entry| self.component_row(entry, has_times)));
        } else if self.is_large {
            let groups = group_by_concern(&self.stateful).into_iter();
            rows.extend(groups.map(|entries| self.group_row(&entries, has_times)));
        } else {
            let (named, rest) = self.stateful.split_at(MAX_STATEFUL);
            rows.extend(named.iter().map(|entry| self.component_row(entry, has_times)));
            rows.push(self.shared_row("more with data", rest, has_times));
        }

        if self.stateless.len() > MAX_STATELESS {
            rows.push(self.shared_row("workloads", &self.stateless, has_times));
        } else {
            rows.extend(self.stateless.iter().map(|entry| self.component_row(entry, has_times)));
        }
        rows
    }

    /// The cells that pass also show the outage, unless the terminal would have to wrap them for that.
    pub(super) fn terminal_table(&self, is_complete: bool) -> ReportBlock {
        let timed = self.table_rows(is_complete, true);
        if layout::fits(&cell_texts(&timed)) {
            ReportBlock::Verdicts(timed)
        } else {
            ReportBlock::Verdicts(self.table_rows(is_complete, false))
        }
    }

    pub(super) fn html_table(&self) -> ReportBlock {
        ReportBlock::Verdicts(self.table_rows(true, true))
    }

    /// A line for each region, as the column shows only the worst of them.
    pub(super) fn region_table(&self) -> Option<ReportBlock> {
        let scenarios = &self.assessment.scenarios;
        let scenario = scenarios.iter().find(|scenario| scenario.id == REGION_LOSS.id)?;
        let regions = BTreeSet::from_iter(scenario.rows.iter().map(|row| &row.of));
        if regions.len() < 2 || scenario.standing() == Standing::NoTarget {
            return None;
        }
        Some(fault_table(
            std::slice::from_ref(scenario),
            &self.assessment.items,
            TableDetail::Faults,
        ))
    }

    pub(super) fn restore_note(&self) -> Option<String> {
        let note = "RESTORE is the recovery from data corruption. It discards the writes made since the damage.";
        self.has_column(DATA_CORRUPTION.id).then(|| note.to_owned())
    }

    /// Names the scenarios without a column that do not pass. Those that pass under a condition appear with it.
    pub(super) fn other_scenarios(&self) -> Option<String> {
        let mut others = Vec::from_iter(&self.assessment.scenarios);
        others.retain(|scenario| !self.has_column(scenario.id) && scenario.standing() >= Standing::Accepted);
        others.sort_by_key(|scenario| Reverse(scenario.standing()));
        if others.is_empty() {
            return None;
        }

        let groups = words::group_by(others, |scenario| scenario.standing());
        let clauses = Vec::from_iter(groups.iter().map(|alike| describe_scenarios(alike)));
        Some(format!("Other failure scenarios: {}.", clauses.join("; ")))
    }
}

/// Such as "FAIL (process hang, bad deployment)", for scenarios with one standing.
fn describe_scenarios(alike: &[&Scenario]) -> String {
    let titles = Vec::from_iter(alike.iter().map(|scenario| scenario.title));
    format!(
        "{} ({})",
        words::verdict_mark(alike.iter().flat_map(|scenario| scenario.figures())),
        titles.join(", ")
    )
}
