//! The first screen of an assessment: a row for each store, the conditions, and the first fixes.

mod board;
mod headline;
mod notes;
mod stores;

use super::blocks::{ReportBlock, ScreenEnding};
use crate::blueprint::Blueprint;
use crate::import::Imported;
use crate::verdict::model::{Assessment, Verdict};
use board::StoreBoard;

/// The content with which the terminal, Markdown and the page open.
pub(crate) struct FirstScreen {
    /// The system with its environment.
    pub name: String,
    pub headline: String,
    /// The verdict whose colour the headline has. It is `Holds` only if nothing restricts that.
    pub tone: Verdict,
    /// The table with its notes, the conditions and the accepted risks.
    pub blocks: Vec<ReportBlock>,
}

impl FirstScreen {
    /// A running system is `imported`. With `is_complete`, every store has a row of its own.
    pub(crate) fn new(
        assessment: &Assessment,
        blueprint: &Blueprint,
        imported: Option<&Imported>,
        is_complete: bool,
    ) -> Self {
        let origins = imported.map(|imported| &imported.origins);
        let board = StoreBoard::new(assessment, stores::list_subjects(assessment, blueprint, origins));
        let (tone, headline) = headline::choose_headline(assessment, &board);
        let remarks = [
            board.footnote(),
            board.other_scenarios(),
            board.conditions(),
            notes::untargeted(assessment),
            notes::accepted_risks(assessment),
            imported.map(notes::scope).unwrap_or_default(),
        ];
        let mut blocks = vec![board.to_table(is_complete)];
        blocks.extend(board.region_table().filter(|_| !is_complete));
        blocks.push(ReportBlock::List(remarks.concat()));
        let environment = assessment
            .environment
            .as_ref()
            .map(|name| format!(" ({name})"))
            .unwrap_or_default();
        Self {
            name: format!("{}{environment}", assessment.system),
            headline,
            tone,
            blocks,
        }
    }

    /// The screen for a terminal or for Markdown, with the blocks that follow it.
    pub(crate) fn followed_by(self, rest: Vec<ReportBlock>) -> Vec<ReportBlock> {
        let heading = ReportBlock::Heading(format!("{}: {}", self.name, self.headline));
        [heading].into_iter().chain(self.blocks).chain(rest).collect()
    }
}

impl ScreenEnding {
    pub(crate) fn into_blocks(self, assessment: &Assessment) -> Vec<ReportBlock> {
        let unknown = super::words::verdict_label(Verdict::Unknown, false);
        let limits = [
            notes::missing_facts(assessment).filter(|_| self.fixes.iter().all(|fix| fix.label != unknown)),
            notes::low_service_level(assessment),
            notes::abridged("Not judged", &self.unjudged),
            notes::abridged("Assumed", &self.assumed),
            notes::guessed_times(assessment),
            notes::typical_times(assessment),
        ];
        vec![
            ReportBlock::Points(self.fixes),
            ReportBlock::List(limits.into_iter().flatten().collect()),
        ]
    }
}
