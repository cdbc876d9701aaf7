//! The full report that follows the first screen: what matters most, and what the verdict leaves open.

use super::blocks::{MAX_FIXES, ReportBlock, ScreenEnding};
use super::concerns::{ConcernKind, rank_concerns};
use super::references::list_references;
use super::table::{self, TableDetail};
use super::{availability, missing, words};
use crate::assess::requirement::{Requirement, RequirementStatus};
use crate::assess::time::Bound;
use crate::document::Document;
use crate::verdict::model::{Assessment, Figure, Row, Scenario};
use crate::verdict::standing::Standing;

const LEADING_CONCERNS: usize = 3;
/// Further entries of a list are only counted, unless the report is verbose.
const MAX_ENTRIES: usize = 20;

/// The content that the terminal, Markdown and the page share.
pub(crate) struct AssessmentSummary {
    /// The counts, the data at risk and the leading concerns.
    pub lead: Vec<ReportBlock>,
    /// The other concerns, the targets not judged, the assumptions and the missing times.
    pub details: Vec<ReportBlock>,
}

fn describe_counts(assessment: &Assessment) -> String {
    let verdicts: Vec<_> = assessment.scenarios.iter().map(Scenario::standing).collect();
    let resting_on = |what: &str, applies: fn(&Figure) -> bool| {
        let holding = assessment
            .scenarios
            .iter()
            .filter(|scenario| scenario.standing() == Standing::Holds);
        let count = holding
            .filter(|it| it.figures().any(|figure| figure.target.is_some() && applies(figure)))
            .count();
        (count > 0).then(|| format!("{count} based on {what}"))
    };
    let caveats = [
        resting_on("a condition", |figure| figure.condition.is_some()),
        resting_on("a vendor's typical time", |figure| !figure.vendor_typical.is_empty()),
        resting_on("a guess", words::is_guessed),
    ];
    let caveats = Vec::from_iter(caveats.into_iter().flatten()).join(", ");
    let mut text = if verdicts.is_empty() {
        "No scenario applies".to_owned()
    } else {
        format!("Scenarios: {}", words::count_verdicts(&verdicts))
    };
    if !caveats.is_empty() {
        text += &format!(" ({caveats})");
    }
    match assessment.unjudged.len() {
        0 => text + ".",
        count => format!("{text}. Not judged: {}.", words::count_noun(count, "target")),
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

pub(super) fn list_unjudged(assessment: &Assessment) -> Vec<String> {
    let groups = words::group_by(&assessment.unjudged, |&target| &target.reason).into_iter();
    let lines = groups.map(|alike| {
        let fields: Vec<_> = alike
            .iter()
            .map(|target| format!("`{}: {}`", target.source, target.value))
            .collect();
        format!("{}: {}.", words::list_items(&fields), alike[0].reason)
    });
    lines
        .chain(assessment.unread.iter().cloned())
        .chain(list_references(assessment))
        .collect()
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

/// The end of a blueprint's first screen.
pub(crate) fn screen_ending(assessment: &Assessment, document: &Document) -> ScreenEnding {
    let concerns = rank_concerns(assessment, Some(document), false).into_iter();
    let urgent = concerns.filter(|(kind, _)| *kind < ConcernKind::Qualified);
    ScreenEnding {
        fixes: urgent.take(MAX_FIXES).map(|(_, point)| point).collect(),
        unjudged: list_unjudged(assessment),
        assumed: list_assumptions(assessment, false)
            .into_iter()
            .map(|need| need.reason.clone())
            .collect(),
    }
}

impl AssessmentSummary {
    /// With a document, each lost or unknown need also names its file and line.
    pub(crate) fn new(assessment: &Assessment, document: Option<&Document>, is_verbose: bool) -> Self {
        let mut concerns = rank_concerns(assessment, document, is_verbose).into_iter();
        let lead = vec![
            ReportBlock::Text(describe_counts(assessment)),
            describe_data(assessment, "Can be lost for good", Row::loses_data_for_good),
            describe_data(assessment, "May have no copy", Row::may_lose_data_for_good),
            ReportBlock::Points(
                concerns
                    .by_ref()
                    .take(LEADING_CONCERNS)
                    .map(|(_, point)| point)
                    .collect(),
            ),
        ];
        let others = concerns
            .filter(|(kind, _)| is_verbose || *kind < ConcernKind::Open)
            .map(|(_, point)| point);
        let assumed = list_assumptions(assessment, is_verbose).into_iter();
        let assumed = assumed
            .map(|need| format!("{} (`{}`)", need.reason, need.field))
            .collect();
        let details = [
            ReportBlock::Points(others.collect()).with_heading("Other concerns"),
            shortened_list(list_unjudged(assessment), is_verbose).with_heading("Not judged"),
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
