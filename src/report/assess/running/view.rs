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
use crate::blueprint::{Blueprint, ItemRef};
use crate::import::{BuildNotes, Imported};
use crate::report::assess::blocks::ReportBlock;
use crate::report::assess::fix_candidate::FixCandidate;
use crate::report::assess::long_lists::group_long_list;
use crate::report::assess::migrations::AdvisedMigration;
use crate::report::assess::summary::{self, AssessmentSummary};
use crate::report::assess::{availability, words};
use crate::verdict::model::{Assessment, Scenario, Verdict};

/// An assessment in terms of the objects that it was made from.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Running")]
pub(crate) struct RunningView {
    /// The namespaces that were checked.
    namespaces: Vec<String>,
    /// The rows that `--catalog` added or replaced.
    catalog: Vec<String>,
    /// The root causes, by scenario.
    findings: Vec<RunningFinding>,
    /// The migrations that the fixes advise.
    migrations: Vec<AdvisedMigration>,
    stores: Vec<RecognisedStore>,
    dependencies: Vec<RecognisedCall>,
    build: BuildNotes,
    /// An overlay with a blank for each fact that the objects do not show. Empty if none is missing.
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
    let key = ALL
        .iter()
        .find(|failure| failure.id == scenario.id)
        .map(|failure| failure.targets);
    let primary = blueprint.primary();
    scenario.verdict() != Verdict::NoTarget
        || key.is_some_and(|key| crate::verdict::is_covered(blueprint, key, primary))
}

fn list_assumptions(assessment: &Assessment, names: ObjectNames<'_>) -> Vec<String> {
    let needs = assessment
        .scenarios
        .iter()
        .flat_map(Scenario::figures)
        .flat_map(|figure| figure.derivation.requirements());
    let mut assumed = Vec::from_iter(needs.filter(|need| need.status == RequirementStatus::Assumed));
    // Those about the whole system have the shortest paths, and come first.
    assumed.sort_by_key(|need| need.at.steps().len());
    let reasons = words::unique(assumed.into_iter().map(|need| need.reason.clone()));
    group_long_list(reasons, &assessment.items)
        .iter()
        .map(|reason| names.reword(reason))
        .collect()
}

impl RunningView {
    pub(crate) fn new(
        assessment: &Assessment,
        blueprint: &Blueprint,
        names: ObjectNames<'_>,
        imported: &Imported,
        migrations: &[AdvisedMigration],
    ) -> Self {
        let writer = FindingWriter::new(blueprint, names);
        let dependencies = inventory::list_calls(blueprint, names);
        let is_alone = assessment.scenarios.len() == 1;
        let covered = Vec::from_iter(
            assessment
                .scenarios
                .iter()
                .filter(|it| is_alone || is_covered(blueprint, it)),
        );
        let blanks = overlay::find_blanks(covered.iter().flat_map(|scenario| &scenario.rows), names.document);
        Self {
            namespaces: imported.namespaces.clone(),
            catalog: crate::knowledge::catalog::catalog().added.clone(),
            findings: assessment
                .scenarios
                .iter()
                .flat_map(|scenario| writer.write_findings(scenario))
                .collect(),
            migrations: migrations.to_vec(),
            stores: inventory::list_stores(blueprint, names, &dependencies),
            dependencies,
            build: imported.build.clone(),
            overlay: overlay::overlay_lines(&blanks)
                .into_iter()
                .map(|line| line + "\n")
                .collect(),
            blanks,
            covered: covered.iter().map(|scenario| scenario.id).collect(),
            workloads: blueprint.services.len() + blueprint.jobs.len(),
        }
    }

    fn describe_scope(&self) -> String {
        let workloads = words::count_noun(self.workloads, "workload");
        // The list also has the workloads with a PVC, which are not datastores.
        let datastores = self
            .stores
            .iter()
            .filter(|store| ItemRef::service_name(&store.item).is_none());
        let stores = words::count_noun(datastores.count(), "datastore");
        let calls = match self.dependencies.len() {
            0 => "no dependency between them".to_owned(),
            1 => "1 dependency".to_owned(),
            count => format!("{count} dependencies"),
        };
        format!("Found {workloads}, {stores} and {calls}.")
    }

    fn overlay_blocks(&self) -> Vec<ReportBlock> {
        let how = "Fill in what you know, delete the rest, and add `--overlay FILE`. TIME is like `10m`, BASIS is \
                   `measured` or `guess`, and DATE is YYYY-MM-DD.";
        let how = ReportBlock::Text(if self.blanks.is_empty() {
            String::new()
        } else {
            how.to_owned()
        });
        let file = ReportBlock::Yaml(overlay::overlay_lines(&self.blanks));
        how.with_heading("What the sources do not show")
            .into_iter()
            .chain([file])
            .collect()
    }

    fn detail_blocks(&self, assessment: &Assessment, names: ObjectNames<'_>) -> Vec<ReportBlock> {
        let of_build = self
            .build
            .assumptions
            .iter()
            .map(|it| format!("{}:{}: {}", it.file, it.line, it.text));
        let mut assumed = group_long_list(of_build.collect(), &[]);
        assumed.extend(list_assumptions(assessment, names));
        let unjudged = Vec::from_iter(summary::list_unjudged(assessment).iter().map(|line| names.reword(line)));
        let stores = Vec::from_iter(self.stores.iter().map(RecognisedStore::describe));
        let calls = self.dependencies.iter().map(RecognisedCall::describe);
        let sections = [
            ReportBlock::List(stores).with_heading("Datastores and volumes"),
            ReportBlock::List(unjudged).with_heading("Not checked"),
            ReportBlock::List(assumed).with_heading("Assumptions"),
            ReportBlock::List(calls.collect()).with_heading("Dependencies"),
            self.overlay_blocks(),
        ];
        sections.into_iter().flatten().collect()
    }

    /// The problems from which the first screen chooses.
    pub(crate) fn fix_candidates(&self) -> Vec<FixCandidate> {
        let covered = self
            .findings
            .iter()
            .filter(|finding| self.covered.contains(&finding.scenario));
        covered.map(points::fix_candidate).collect()
    }

    /// With `is_verbose`, the scenarios that `--rto` and `--rpo` do not cover get points too.
    pub(crate) fn summarize(
        &self,
        assessment: &Assessment,
        names: ObjectNames<'_>,
        is_verbose: bool,
    ) -> AssessmentSummary {
        let all = Vec::from_iter(assessment.scenarios.iter().map(|scenario| {
            ScenarioFindings {
                scenario,
                findings: self
                    .findings
                    .iter()
                    .filter(|finding| finding.scenario == scenario.id)
                    .collect(),
                is_covered: self.covered.contains(&scenario.id),
            }
        }));
        let budgets = [Verdict::Fails, Verdict::Unknown].map(|verdict| availability::budget_point(assessment, verdict));
        let mut points = points::list_points(&all, is_verbose);
        points.extend(budgets.into_iter().flatten());
        let lead = vec![
            ReportBlock::Text(self.describe_scope()),
            ReportBlock::Points(points),
            points::list_others(&all, is_verbose),
        ];
        let details = self.detail_blocks(assessment, names);
        AssessmentSummary { lead, details }
    }
}
