//! The full report that follows the first screen: what matters most, and what the verdict leaves open.

use super::blocks::ReportBlock;
use super::concerns::{ConcernKind, rank_concerns};
use super::long_lists::group_long_list;
use super::references::list_references;
use super::table::{self, TableDetail};
use super::{availability, missing, words};
use crate::assess::requirement::{Requirement, RequirementStatus};
use crate::assess::time::Bound;
use crate::document::Document;
use crate::verdict::model::{Assessment, Row, Scenario};
use crate::verdict::standing::Standing;

const LEADING_CONCERNS: usize = 3;
/// Further entries of a list are only counted, unless the report is verbose.
const MAX_ENTRIES: usize = 20;

/// The content that the terminal, Markdown and the page share.
pub(crate) struct AssessmentSummary {
    /// The counts, the data at risk and the leading concerns.
    pub lead: Vec<ReportBlock>,
    /// The other concerns, the objectives that were not checked, the assumptions and the missing times.
    pub details: Vec<ReportBlock>,
}

fn describe_counts(assessment: &Assessment) -> String {
    let scenarios = &assessment.scenarios;
    let verdicts = Vec::from_iter(scenarios.iter().map(Scenario::shown_standing));
    let passing = scenarios
        .iter()
        .filter(|scenario| scenario.shown_standing() == Standing::Holds);
    let estimated = passing.filter(|scenario| words::uses_estimate(scenario)).count();

    let mut text = if verdicts.is_empty() {
        "No scenario applies".to_owned()
    } else {
        format!("Scenarios: {}", words::count_verdicts(&verdicts))
    };
    if estimated > 0 {
        text += &format!(" ({estimated} based on an estimate)");
    }
    match assessment.unjudged.len() {
        0 => text + ".",
        count => format!("{text}. Not checked: {}.", words::count_noun(count, "objective")),
    }
}

/// Names the items of some rows with their scenarios.
fn describe_data(assessment: &Assessment, label: &str, applies: fn(&Row) -> bool) -> ReportBlock {
    let found = assessment.scenarios.iter().filter_map(|scenario| {
        let items = words::unique(
            scenario
                .rows
                .iter()
                .filter(|row| applies(row))
                .flat_map(|row| &row.items),
        );
        (!items.is_empty()).then(|| (words::list_items(&items), scenario.title))
    });
    let parts: Vec<_> = (words::group_by(found, |(items, _)| items.clone()).iter())
        .map(|alike| {
            format!(
                "{} ({})",
                alike[0].0,
                Vec::from_iter(alike.iter().map(|(_, title)| *title)).join(", ")
            )
        })
        .collect();
    ReportBlock::Text(if parts.is_empty() {
        String::new()
    } else {
        format!("{label}: {}.", parts.join("; "))
    })
}

pub(super) fn list_unchecked_objectives(assessment: &Assessment) -> Vec<String> {
    let groups = words::group_by(&assessment.unjudged, |&target| &target.reason).into_iter();
    let lines = groups.map(|alike| {
        let fields: Vec<_> = alike
            .iter()
            .map(|target| format!("`{}: {}`", target.source, target.value))
            .collect();
        format!("{}: {}.", words::list_items(&fields), alike[0].reason)
    });
    lines.collect()
}

/// The objectives, the input and the dependencies that hagen did not check.
pub(super) fn list_unjudged(assessment: &Assessment) -> Vec<String> {
    let mut lines = list_unchecked_objectives(assessment);
    lines.extend(group_long_list(assessment.unread.clone(), &assessment.items));
    lines.extend(list_references(assessment));
    lines
}

/// An open figure without a target promises nothing, so only a verbose report lists its assumptions.
fn list_assumptions(assessment: &Assessment, is_verbose: bool) -> Vec<&Requirement> {
    let mut figures: Vec<_> = assessment.scenarios.iter().flat_map(Scenario::figures).collect();
    figures.retain(|it| is_verbose || it.target.is_some() || it.derivation.time.bound == Bound::Known);
    figures.sort_by_key(|figure| figure.target.is_none());
    let needs = figures.into_iter().flat_map(|figure| figure.derivation.requirements());
    let groups = words::group_by(
        needs.filter(|need| need.status == RequirementStatus::Assumed),
        |&need| &need.reason,
    );
    groups.iter().map(|alike| alike[0]).collect()
}

fn shortened_list(mut entries: Vec<String>, is_verbose: bool) -> ReportBlock {
    if !is_verbose && entries.len() > MAX_ENTRIES + 1 {
        let more = entries.split_off(MAX_ENTRIES).len();
        entries.push(format!("`--verbose` shows {more} more."));
    }
    ReportBlock::List(entries)
}

/// The number of assumptions that `--verbose` lists.
pub(super) fn count_assumptions(assessment: &Assessment) -> usize {
    list_assumptions(assessment, true).len()
}

impl AssessmentSummary {
    /// With a document, each lost or unknown need also names its file and line.
    pub(crate) fn new(assessment: &Assessment, document: Option<&Document>, is_verbose: bool) -> Self {
        let mut concerns = rank_concerns(assessment, document, is_verbose).into_iter();
        let lead = vec![
            ReportBlock::Text(describe_counts(assessment)),
            describe_data(
                assessment,
                "Data that can be permanently lost",
                Row::loses_data_for_good,
            ),
            describe_data(
                assessment,
                "Data that is not known to survive",
                Row::may_lose_data_for_good,
            ),
            ReportBlock::Points(
                concerns
                    .by_ref()
                    .take(LEADING_CONCERNS)
                    .map(|(_, point)| point)
                    .collect(),
            ),
        ];
        let others = concerns
            .filter(|(kind, _)| is_verbose || *kind < ConcernKind::WithoutLimit)
            .map(|(_, point)| point);
        let assumed = list_assumptions(assessment, is_verbose).into_iter();
        let assumed = assumed
            .map(|need| format!("{} (`{}`)", need.reason, need.field))
            .collect();
        let details = [
            ReportBlock::Points(others.collect()).with_heading("Other concerns"),
            shortened_list(list_unjudged(assessment), is_verbose).with_heading("Not checked"),
            shortened_list(assumed, is_verbose).with_heading("Assumptions"),
            missing::missing_blocks(assessment, is_verbose),
        ];
        Self {
            lead,
            details: details.into_iter().flatten().collect(),
        }
    }
}

/// The report for a terminal or for Markdown.
pub(crate) fn summary_blocks(
    assessment: &Assessment,
    summary: AssessmentSummary,
    detail: TableDetail,
) -> Vec<ReportBlock> {
    let mut blocks = summary.lead;
    blocks.extend([table::scenario_table(assessment, detail)]);
    blocks.extend(summary.details);
    blocks.extend(availability::summary_table(assessment));
    if detail == TableDetail::Rows {
        blocks.extend(table::second_failures(&assessment.scenarios, &assessment.items).with_heading("Second failures"));
    }
    blocks
}
