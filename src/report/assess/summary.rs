//! The answer of an assessment: one verdict, what matters most, and what the verdict leaves open.

use super::blocks::ReportBlock;
use super::concerns::{ConcernKind, rank_concerns};
use super::references::list_references;
use super::table::{self, TableDetail};
use super::{availability, missing, words};
use crate::assess::requirement::RequirementStatus;
use crate::assess::time::Bound;
use crate::document::Document;
use crate::verdict::model::{Assessment, Figure, Row, Scenario, Verdict};

const LEADING_CONCERNS: usize = 3;
/// Further entries of a list are only counted, unless the report is verbose.
const MAX_ENTRIES: usize = 20;

/// The content that the terminal, Markdown and the page share.
pub(crate) struct AssessmentSummary {
    /// The system with its environment.
    pub name: String,
    pub headline: String,
    /// The verdict whose colour the headline has. It is `Holds` only if nothing restricts that.
    pub tone: Verdict,
    /// The counts, the data at risk and the leading concerns.
    pub lead: Vec<ReportBlock>,
    /// The other concerns, the targets not judged, the assumptions and the missing times.
    pub details: Vec<ReportBlock>,
}

fn describe_verdict(assessment: &Assessment) -> String {
    let (verdict, all) = (assessment.verdict(), &assessment.scenarios);
    let count = all.iter().filter(|scenario| scenario.verdict() == verdict).count();
    let share = words::scenario_share(count, all.len());
    let is_complete =
        assessment.unjudged.is_empty() && assessment.unread_references.is_empty() && assessment.unread.is_empty();
    match verdict {
        Verdict::Fails if count == 0 => "An availability target fails".to_owned(),
        Verdict::Unknown if count == 0 => "hagen cannot judge an availability target".to_owned(),
        Verdict::Holds if count == 0 => "The expected downtime fits its budget".to_owned(),
        Verdict::Fails => format!("Targets fail in {share}"),
        Verdict::Unknown => format!("hagen cannot judge {share}"),
        Verdict::Holds if is_complete => "Every recovery target holds".to_owned(),
        Verdict::Holds => "The judged targets hold".to_owned(),
        Verdict::NoTarget => "No scenario has a target".to_owned(),
    }
}

/// The verdict with its gravest restriction.
pub(super) fn choose_headline(assessment: &Assessment) -> (Verdict, String) {
    let (verdict, mut text) = (assessment.verdict(), describe_verdict(assessment));
    let rows = || assessment.scenarios.iter().flat_map(|scenario| &scenario.rows);
    let holds = verdict == Verdict::Holds;
    let is_qualified = holds && assessment.scenarios.iter().flat_map(Scenario::figures).any(Figure::is_qualified);
    if is_qualified {
        text += " with caveats";
    }
    let losing: Vec<_> =
        assessment.scenarios.iter().filter(|it| it.rows.iter().any(Row::loses_data_for_good)).collect();
    let restriction = match losing.as_slice() {
        [only] => format!("data can be lost for good ({})", only.title),
        [_, ..] => "data can be lost for good".to_owned(),
        [] if rows().any(Row::may_lose_data_for_good) => "some data may have no copy".to_owned(),
        [] if holds && !assessment.unjudged.is_empty() => {
            format!("hagen did not judge {}", words::count_noun(assessment.unjudged.len(), "target"))
        }
        [] if holds && !assessment.unread_references.is_empty() => "some dependencies are unknown".to_owned(),
        [] if holds && !assessment.unread.is_empty() => "some parts were not read".to_owned(),
        [] => return (if is_qualified { Verdict::Unknown } else { verdict }, text),
    };
    (verdict.max(Verdict::Unknown), format!("{text}, {} {restriction}", if holds { "but" } else { "and" }))
}

fn describe_counts(assessment: &Assessment) -> String {
    let verdicts: Vec<_> = assessment.scenarios.iter().map(Scenario::verdict).collect();
    let resting_on = |what: &str, applies: fn(&Figure) -> bool| {
        let holding = assessment.scenarios.iter().filter(|scenario| scenario.verdict() == Verdict::Holds);
        let count = holding.filter(|it| it.figures().any(|figure| figure.target.is_some() && applies(figure))).count();
        (count > 0).then(|| format!("{count} based on {what}"))
    };
    let caveats = [
        resting_on("a condition", |figure| figure.condition.is_some()),
        resting_on("a vendor's typical time", |figure| !figure.vendor_typical.is_empty()),
        resting_on("a guess", words::is_guessed),
    ];
    let caveats = Vec::from_iter(caveats.into_iter().flatten()).join(", ");
    let mut text = match verdicts.is_empty() {
        true => "No scenario applies".to_owned(),
        false => format!("Scenarios: {}", words::count_verdicts(&verdicts)),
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
        let items = words::unique(scenario.rows.iter().filter(|row| applies(row)).flat_map(|row| &row.items));
        (!items.is_empty()).then(|| (words::list_items(&items), scenario.title))
    });
    let parts: Vec<_> = (words::group_by(found, |(items, _)| items.clone()).iter())
        .map(|alike| format!("{} ({})", alike[0].0, Vec::from_iter(alike.iter().map(|(_, title)| *title)).join(", ")))
        .collect();
    ReportBlock::Text(if parts.is_empty() { String::new() } else { format!("{label}: {}.", parts.join("; ")) })
}

pub(super) fn list_unjudged(assessment: &Assessment) -> Vec<String> {
    let groups = words::group_by(&assessment.unjudged, |&target| &target.reason).into_iter();
    let lines = groups.map(|alike| {
        let fields: Vec<_> = alike.iter().map(|target| format!("`{}` ({})", target.source, target.value)).collect();
        format!("{}: {}.", words::list_items(&fields), alike[0].reason)
    });
    lines.chain(assessment.unread.iter().cloned()).chain(list_references(assessment)).collect()
}

/// An open figure without a target promises nothing, so only a verbose report lists its assumptions.
fn list_assumptions(assessment: &Assessment, is_verbose: bool) -> Vec<String> {
    let mut figures: Vec<_> = assessment.scenarios.iter().flat_map(Scenario::figures).collect();
    figures.retain(|it| is_verbose || it.target.is_some() || it.derivation.time.bound == Bound::Known);
    figures.sort_by_key(|figure| figure.target.is_none());
    let needs = figures.into_iter().flat_map(|figure| figure.derivation.requirements());
    let groups = words::group_by(needs.filter(|need| need.status == RequirementStatus::Assumed), |&need| &need.reason);
    groups.iter().map(|alike| format!("{} (`{}`)", alike[0].reason, alike[0].field)).collect()
}

fn shortened_list(mut entries: Vec<String>, is_verbose: bool) -> ReportBlock {
    if !is_verbose && entries.len() > MAX_ENTRIES + 1 {
        let more = entries.split_off(MAX_ENTRIES).len();
        entries.push(format!("`--verbose` shows {more} more."));
    }
    ReportBlock::List(entries)
}

impl AssessmentSummary {
    /// With a document, each lost or unknown need also names its file and line.
    pub(crate) fn new(assessment: &Assessment, document: Option<&Document>, is_verbose: bool) -> Self {
        let (tone, headline) = choose_headline(assessment);
        let mut concerns = rank_concerns(assessment, document, is_verbose).into_iter();
        let lead = vec![
            ReportBlock::Text(describe_counts(assessment)),
            describe_data(assessment, "Can be lost for good", Row::loses_data_for_good),
            describe_data(assessment, "May have no copy", Row::may_lose_data_for_good),
            ReportBlock::Points(concerns.by_ref().take(LEADING_CONCERNS).map(|(_, point)| point).collect()),
        ];
        let others = concerns.filter(|(kind, _)| is_verbose || *kind < ConcernKind::Open).map(|(_, point)| point);
        let details = [
            ReportBlock::Points(others.collect()).with_heading("Other concerns"),
            shortened_list(list_unjudged(assessment), is_verbose).with_heading("Not judged"),
            shortened_list(list_assumptions(assessment, is_verbose), is_verbose).with_heading("Assumptions"),
            missing::missing_blocks(assessment, is_verbose),
        ];
        let environment = assessment.environment.as_ref().map(|name| format!(" ({name})")).unwrap_or_default();
        let name = format!("{}{environment}", assessment.system);
        Self { name, headline, tone, lead, details: details.into_iter().flatten().collect() }
    }
}

/// The report for a terminal or for Markdown. Without a detail, it has no table of the scenarios.
pub(crate) fn summary_blocks(
    assessment: &Assessment,
    summary: AssessmentSummary,
    detail: Option<TableDetail>,
) -> Vec<ReportBlock> {
    let mut blocks = vec![ReportBlock::Heading(format!("{}: {}", summary.name, summary.headline))];
    blocks.extend(summary.lead);
    blocks.extend(detail.into_iter().flat_map(|detail| table::scenario_table(assessment, detail)));
    blocks.extend(summary.details);
    blocks.extend(availability::summary_table(assessment, detail.is_none_or(|detail| detail == TableDetail::Folded)));
    if detail == Some(TableDetail::Rows) {
        blocks.extend(table::second_failures(&assessment.scenarios, &assessment.items).with_heading("Second failures"));
    }
    blocks
}
