//! An assessment as one page that needs no network.
//!
//! The verdict and the tables are plain HTML. The scripts draw the pictures from embedded JSON, and replace the tables
//! with them. They only create elements and text nodes, and the Content-Security-Policy allows nothing else.

mod figures;
mod markup;
mod system;

use serde_json::json;

use super::availability;
use super::blocks::ReportBlock;
use super::screen::FirstScreen;
use super::summary::AssessmentSummary;
use super::table::{TableDetail, scenario_table};
use super::words::capitalize;
use crate::plan::Plan;
use crate::verdict::model::Assessment;

const STYLE: &str = include_str!("page.css");
const SCRIPT: &str = concat!(
    include_str!("elements.js"),
    include_str!("graph.js"),
    include_str!("copies.js"),
    include_str!("waterfall.js"),
    include_str!("scenarios.js"),
    include_str!("page.js"),
);

/// The page. `only` is the name by which the user left scenarios out, and `digest` is the blueprint's SHA-256.
pub(crate) fn render_page(
    assessment: &Assessment,
    screen: &FirstScreen,
    summary: &AssessmentSummary,
    plan: &Plan<'_>,
    only: Option<&str>,
    digest: &str,
) -> String {
    let only = only.map(|name| ReportBlock::Text(format!("This verdict covers only `{name}`.")));
    format!(
        include_str!("page.html"),
        name = markup::escape_html(&screen.name),
        verdict = markup::verdict_class(screen.tone),
        headline = capitalize(&screen.headline),
        screen = markup::render_blocks(&screen.blocks),
        objectives = markup::render_blocks(screen.objectives_line().as_slice()),
        only = markup::render_blocks(only.as_slice()),
        lead = markup::render_blocks(&summary.lead),
        tables = markup::render_blocks(&[scenario_table(assessment, TableDetail::Faults)]),
        details = markup::render_blocks(&summary.details),
        availability = markup::render_blocks(&availability::detail_blocks(assessment)),
        digest = digest,
        version = env!("CARGO_PKG_VERSION"),
        data = markup::script_json(
            json!({"system": system::system_json(plan), "assessment": figures::assessment_json(assessment)})
        ),
        style = STYLE,
        style_hash = markup::csp_hash(STYLE),
        script = SCRIPT,
        script_hash = markup::csp_hash(SCRIPT),
    )
}
