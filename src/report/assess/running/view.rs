//! Collects what the report of a running system says, and orders it.

use schemars::JsonSchema;
use serde::Serialize;

use super::findings::{FindingWriter, RunningFinding};
use super::inventory::{self, RecognisedCall, RecognisedStore};
use super::objects::ObjectNames;
use super::overlay::{self, OverlayBlank};
use super::points::{self, ScenarioFindings};
use crate::assess::requirement::RequirementStatus;
use crate::assess::scenarios::ALL;
use crate::blueprint::Blueprint;
use crate::plan::targets::ScenarioKey;
use crate::report::assess::blocks::ReportBlock;
use crate::report::assess::summary::{self, AssessmentSummary};
use crate::report::assess::{availability, words};
use crate::verdict::model::{Assessment, Scenario, Verdict};

/// Further entries of a list are only counted, unless the report is verbose.
const MAX_ENTRIES: usize = 8;

/// An assessment in terms of the objects that it was made from.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Running")]
pub(crate) struct RunningView {
    /// The root causes, by scenario.
    findings: Vec<RunningFinding>,
    stores: Vec<RecognisedStore>,
    dependencies: Vec<RecognisedCall>,
    /// An overlay with a blank for each fact that no object tells. Empty if none is missing.
    overlay: String,
    #[serde(skip)]
    blanks: Vec<OverlayBlank>,
    /// The scenarios that have a target, or would have one with `--rto` and `--rpo`.
    #[serde(skip)]
    covered: Vec<&'static str>,
    #[serde(skip)]
    workloads: usize,
}

fn is_covered(blueprint: &Blueprint, scenario: &Scenario) -> bool {
    let key = ALL.iter().find(|failure| failure.id == scenario.id).map(|failure| failure.targets);
    scenario.verdict() != Verdict::NoTarget
        || matches!(key, Some(ScenarioKey::Released(key)) if crate::verdict::is_covered(blueprint, key))
}

/// The first entries, and a sentence on the rest.
fn shorten<T>(all: &[T], is_verbose: bool) -> (&[T], ReportBlock) {
    match is_verbose || all.len() <= MAX_ENTRIES {
        true => (all, ReportBlock::Text(String::new())),
        false => (&all[..MAX_ENTRIES], ReportBlock::Text(format!("`--verbose` shows all {}.", all.len()))),
    }
}

fn list_blocks(heading: &str, entries: &[String], is_verbose: bool) -> Vec<ReportBlock> {
    let (shown, more) = shorten(entries, is_verbose);
    ReportBlock::List(shown.to_vec()).with_heading(heading).into_iter().chain([more]).collect()
}

/// Assumptions that differ only in a quoted name share a line, unless the report is verbose.
fn list_assumptions<'a>(
    scenarios: impl Iterator<Item = &'a Scenario>,
    names: ObjectNames<'_>,
    is_verbose: bool,
) -> Vec<String> {
    let needs = scenarios.flat_map(Scenario::figures).flat_map(|figure| figure.derivation.requirements());
    let mut assumed = Vec::from_iter(needs.filter(|need| need.status == RequirementStatus::Assumed));
    // Those about the whole system have the shortest paths, and must not be cut off.
    assumed.sort_by_key(|need| need.at.steps().len());
    let reasons = words::unique(assumed.into_iter().map(|need| need.reason.as_str()));
    let groups = words::group_by(reasons, |&it| Vec::from_iter(it.split('`').step_by(if is_verbose { 1 } else { 2 })));
    let lines = groups.into_iter().map(|alike| match alike.len() - 1 {
        0 => names.reword(alike[0]),
        more => format!("{}; the same goes for {more} more", names.reword(alike[0])),
    });
    lines.collect()
}

/// Without a target nothing holds, so the tone is never that of `Holds`.
fn untargeted_headline(all: &[ScenarioFindings<'_>]) -> (Verdict, String) {
    let covered = || all.iter().filter(|entry| entry.is_covered);
    let share = |count: usize| words::scenario_share(count, covered().count());
    match (covered().filter(|it| it.loses_data()).count(), covered().filter(|it| !it.findings.is_empty()).count()) {
        (0, 0) => (Verdict::NoTarget, "No scenario has a target".to_owned()),
        (0, count) => (Verdict::Unknown, format!("A workload can stop or writes can be lost in {}", share(count))),
        (count, _) => (Verdict::Fails, format!("Data can be lost for good in {}", share(count))),
    }
}

impl RunningView {
    pub(crate) fn new(assessment: &Assessment, blueprint: &Blueprint, names: ObjectNames<'_>) -> Self {
        let (writer, dependencies) = (FindingWriter::new(blueprint, names), inventory::list_calls(blueprint, names));
        let is_alone = assessment.scenarios.len() == 1;
        let covered = Vec::from_iter(assessment.scenarios.iter().filter(|it| is_alone || is_covered(blueprint, it)));
        let blanks = overlay::find_blanks(covered.iter().flat_map(|scenario| &scenario.rows), names.document);
        Self {
            findings: assessment.scenarios.iter().flat_map(|scenario| writer.write_findings(scenario)).collect(),
            stores: inventory::list_stores(blueprint, names, &dependencies),
            dependencies,
            overlay: overlay::overlay_lines(&blanks).into_iter().map(|line| line + "\n").collect(),
            blanks,
            covered: covered.iter().map(|scenario| scenario.id).collect(),
            workloads: blueprint.services.len() + blueprint.jobs.len(),
        }
    }

    fn describe_scope(&self, assessment: &Assessment) -> String {
        let [workloads, stores] = [(self.workloads, "workload"), (self.stores.len(), "store")]
            .map(|(count, noun)| words::count_noun(count, noun));
        let calls = match self.dependencies.len() {
            0 => "no dependency between them".to_owned(),
            1 => "1 dependency".to_owned(),
            count => format!("{count} dependencies"),
        };
        let next = match assessment.verdict() {
            Verdict::NoTarget => " To get a verdict, set targets, such as `--rto 30m --rpo 5m`.",
            Verdict::Holds | Verdict::Unknown | Verdict::Fails => "",
        };
        format!("Found {workloads}, {stores} and {calls}.{next}")
    }

    fn overlay_blocks(&self, is_verbose: bool) -> Vec<ReportBlock> {
        let (shown, more) = shorten(&self.blanks, is_verbose);
        let how = "Fill in what you know, delete the rest, and add `--overlay FILE`. TIME is like `10m`, BASIS is \
                   `measured` or `guess`, and DATE is YYYY-MM-DD.";
        let how = ReportBlock::Text(if shown.is_empty() { String::new() } else { how.to_owned() });
        let file = ReportBlock::Yaml(overlay::overlay_lines(shown));
        how.with_heading("What the sources do not show").into_iter().chain([file, more]).collect()
    }

    fn detail_blocks(&self, assessment: &Assessment, names: ObjectNames<'_>, is_verbose: bool) -> Vec<ReportBlock> {
        let scenarios = assessment.scenarios.iter().filter(|it| is_verbose || self.covered.contains(&it.id));
        let assumed = list_assumptions(scenarios, names, is_verbose);
        let unjudged = Vec::from_iter(summary::list_unjudged(assessment).iter().map(|line| names.reword(line)));
        let stores = Vec::from_iter(self.stores.iter().map(RecognisedStore::describe));
        let calls = self.dependencies.iter().filter(|_| is_verbose).map(RecognisedCall::describe);
        let sections = [
            list_blocks("Stores", &stores, is_verbose),
            list_blocks("Not judged", &unjudged, is_verbose),
            list_blocks("Assumed", &assumed, is_verbose),
            ReportBlock::List(calls.collect()).with_heading("Dependencies"),
            self.overlay_blocks(is_verbose),
        ];
        sections.into_iter().flatten().collect()
    }

    pub(crate) fn summarize(
        &self,
        assessment: &Assessment,
        names: ObjectNames<'_>,
        is_verbose: bool,
    ) -> AssessmentSummary {
        self.build_summary(assessment, names, is_verbose, is_verbose)
    }

    fn build_summary(
        &self,
        assessment: &Assessment,
        names: ObjectNames<'_>,
        is_verbose: bool,
        has_full_lists: bool,
    ) -> AssessmentSummary {
        let all = Vec::from_iter(assessment.scenarios.iter().map(|scenario| ScenarioFindings {
            scenario,
            findings: self.findings.iter().filter(|finding| finding.scenario == scenario.id).collect(),
            is_covered: self.covered.contains(&scenario.id),
        }));
        let (tone, headline) = match assessment.verdict() {
            Verdict::NoTarget => untargeted_headline(&all),
            Verdict::Holds | Verdict::Unknown | Verdict::Fails => summary::choose_headline(assessment),
        };
        let budgets = [Verdict::Fails, Verdict::Unknown].map(|verdict| availability::budget_point(assessment, verdict));
        let mut points = points::list_points(&all, is_verbose, has_full_lists);
        points.extend(budgets.into_iter().flatten());
        let lead = vec![
            ReportBlock::Text(self.describe_scope(assessment)),
            ReportBlock::Points(points),
            points::list_others(&all, is_verbose),
        ];
        let details = self.detail_blocks(assessment, names, has_full_lists);
        AssessmentSummary { name: assessment.system.clone(), headline, tone, lead, details }
    }

    /// A page has no `--verbose`, so its lists are complete.
    pub(crate) fn page_summary(&self, assessment: &Assessment, names: ObjectNames<'_>) -> AssessmentSummary {
        self.build_summary(assessment, names, false, true)
    }
}
