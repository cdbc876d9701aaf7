//! The first screen of an assessment: a headline, a row for each component, the conditions, and the first fixes.

mod board;
mod components;
mod conditions;
mod doubts;
mod fixes;
mod gaps;
mod headline;
mod notes;
mod overview;
mod site;

use super::availability;
use super::blocks::{ReportBlock, ReportFix};
use super::fix_candidate::FixCandidate;
use super::layout::COLUMNS;
use super::migrations::{describe_former_source, describe_migration};
use crate::blueprint::Blueprint;
use crate::import::Imported;
use crate::verdict::model::Assessment;
use crate::verdict::standing::Standing;
use board::VerdictBoard;
use components::ScreenComponent;
use conditions::RowCondition;

/// The place where the screen appears, with the problems from which it chooses its fixes.
pub(crate) enum ScreenLayout {
    /// The whole answer in a terminal or in Markdown.
    Short(Vec<FixCandidate>),
    /// The top of a longer report, which has all the fixes itself.
    AboveReport,
    Html(Vec<FixCandidate>),
}

/// The content with which the terminal, Markdown and the HTML report open.
pub(crate) struct FirstScreen {
    /// The system with its environment.
    pub name: String,
    pub headline: String,
    /// Such as "RTO 30 min, RPO 5 min".
    objectives: Option<String>,
    /// The standing whose colour the headline has.
    pub tone: Standing,
    pub blocks: Vec<ReportBlock>,
}

/// The parts from which each layout is put together.
struct ScreenParts<'a> {
    assessment: &'a Assessment,
    blueprint: &'a Blueprint,
    components: &'a [ScreenComponent],
    imported: Option<&'a Imported>,
    board: VerdictBoard<'a>,
    conditions: Vec<RowCondition<'a>>,
    /// The notes that every layout has under the table.
    notes: Vec<String>,
}

impl<'a> ScreenParts<'a> {
    fn new(
        assessment: &'a Assessment,
        blueprint: &'a Blueprint,
        components: &'a [ScreenComponent],
        imported: Option<&'a Imported>,
    ) -> Self {
        let board = VerdictBoard::new(assessment, components, imported.is_some());
        let shown = assessment
            .scenarios
            .iter()
            .filter(|scenario| board.shows_conditions(scenario));
        let conditions = shown.flat_map(conditions::list_conditions).collect();

        let mut notes = Vec::from_iter(notes::name_wiring_gaps(assessment));
        notes.extend(assessment.pending_migrations.iter().map(describe_migration));
        notes.extend(describe_former_source(assessment, blueprint));
        notes.extend(board.other_scenarios());
        notes.extend(doubts::describe_doubts(blueprint));
        notes.extend(notes::describe_unrestored_redis(assessment, blueprint));
        notes.extend(board.restore_note());
        notes.extend(notes::describe_single_servers(assessment, blueprint));
        notes.extend(site::describe_only_zone(assessment, blueprint, imported.is_some()));
        notes.extend(notes::without_objective(assessment));
        notes.extend(imported.into_iter().flat_map(notes::scope));
        Self {
            assessment,
            blueprint,
            components,
            imported,
            board,
            conditions,
            notes,
        }
    }

    fn first_fixes(&self, mut candidates: Vec<FixCandidate>) -> Vec<ReportFix> {
        candidates.retain(|candidate| !site::repeats_region_loss(self.blueprint, candidate));
        candidates.extend(availability::fix_candidates(self.assessment));
        fixes::choose_fixes(&candidates, self.components)
    }

    fn terminal_notes(&self) -> Vec<String> {
        [conditions::condition_lines(&self.conditions), self.notes.clone()].concat()
    }

    /// The table, below the overview of a large system.
    fn opening_blocks(&self, table: ReportBlock) -> Vec<ReportBlock> {
        let large = self.imported.filter(|_| self.board.is_large);
        let overview = large.map(|imported| overview::describe_system(self.assessment, self.components, imported));
        overview.into_iter().chain([table]).collect()
    }

    fn short_blocks(&self, candidates: Vec<FixCandidate>) -> Vec<ReportBlock> {
        let assessment = self.assessment;
        let fixes = self.first_fixes(candidates);

        let mut remarks = self.terminal_notes();
        remarks.extend(notes::explain_accepted_risks(assessment));
        remarks.extend(notes::low_service_level(assessment));
        // The fix for an unknown verdict already says what hagen needs.
        if fixes.iter().all(|fix| fix.tone != Standing::Unknown) {
            remarks.extend(notes::missing_facts(assessment));
        }
        let gaps = self.imported.map(|imported| gaps::gap_blocks(assessment, imported));
        let gaps = gaps.unwrap_or_default();
        remarks.extend(notes::name_unchecked(assessment, !gaps.is_empty()));

        let mut blocks = self.opening_blocks(self.board.terminal_table(false));
        blocks.extend(self.board.region_table());
        if self.board.is_large {
            // Its many conditions would push the fixes off the screen.
            let legend = "A shared row shows its worst result. `--verbose` gives each datastore a row.";
            blocks.extend([ReportBlock::Text(legend.to_owned()), ReportBlock::Fixes(fixes)]);
            blocks.extend(gaps);
            blocks.extend([ReportBlock::Text("Notes:".to_owned()), ReportBlock::List(remarks)]);
        } else {
            blocks.extend([ReportBlock::List(remarks), ReportBlock::Fixes(fixes)]);
            blocks.extend(gaps);
        }
        blocks.push(ReportBlock::Text(notes::count_limits(assessment, self.imported)));
        blocks
    }

    fn report_blocks(&self) -> Vec<ReportBlock> {
        let mut remarks = self.terminal_notes();
        remarks.extend(notes::list_accepted_risks(self.assessment));
        vec![self.board.terminal_table(true), ReportBlock::List(remarks)]
    }

    fn html_blocks(&self, candidates: Vec<FixCandidate>) -> Vec<ReportBlock> {
        let mut blocks = self.opening_blocks(self.board.html_table());
        blocks.push(ReportBlock::List(self.notes.clone()));
        blocks.push(ReportBlock::Fixes(self.first_fixes(candidates)));
        blocks.extend(conditions::condition_table(&self.conditions).with_heading("Conditions for PASS* and PASS†"));
        blocks.extend(notes::accepted_risk_table(self.assessment).with_heading("Accepted risks"));
        blocks
    }
}

impl FirstScreen {
    /// A running system is `imported`.
    pub(crate) fn new(
        assessment: &Assessment,
        blueprint: &Blueprint,
        imported: Option<&Imported>,
        layout: ScreenLayout,
    ) -> Self {
        let origins = imported.map(|imported| &imported.origins);
        let components = components::list_components(assessment, blueprint, origins);
        let parts = ScreenParts::new(assessment, blueprint, &components, imported);
        let blocks = match layout {
            ScreenLayout::Short(candidates) => parts.short_blocks(candidates),
            ScreenLayout::AboveReport => parts.report_blocks(),
            ScreenLayout::Html(candidates) => parts.html_blocks(candidates),
        };

        let name = match &assessment.environment {
            Some(environment) => format!("{} ({environment})", assessment.system),
            None => assessment.system.clone(),
        };
        let (tone, headline) = headline::choose_headline(assessment, imported);
        Self {
            name,
            headline,
            objectives: headline::describe_objectives(assessment),
            tone,
            blocks,
        }
    }

    /// The objectives in a line of their own.
    pub(super) fn objectives_line(&self) -> Option<ReportBlock> {
        Some(ReportBlock::Text(format!("Objectives: {}", self.objectives.as_ref()?)))
    }

    /// The objectives end the heading if they fit into its line.
    fn heading_blocks(&self) -> Vec<ReportBlock> {
        let heading = format!("{}: {}", self.name, self.headline);
        if let Some(objectives) = &self.objectives {
            let joined = format!("{heading} ({objectives})");
            if joined.chars().count() <= COLUMNS {
                return vec![ReportBlock::Heading(joined)];
            }
        }
        [ReportBlock::Heading(heading)]
            .into_iter()
            .chain(self.objectives_line())
            .collect()
    }

    /// The screen for a terminal or for Markdown, with the blocks that follow it.
    pub(crate) fn followed_by(self, rest: Vec<ReportBlock>) -> Vec<ReportBlock> {
        self.heading_blocks()
            .into_iter()
            .chain(self.blocks)
            .chain(rest)
            .collect()
    }
}
