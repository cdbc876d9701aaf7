//! The constants that an assessment lacks, as one block to paste into the blueprint.

use super::blocks::ReportBlock;
use super::layout::{COLUMNS, wrap_text};
use super::{reasons, words};
use crate::assess::constants;
use crate::assess::derivation::Term;
use crate::document::quote::yaml_string;
use crate::verdict::model::Assessment;

/// No blueprint accepts these values, so a block that is pasted unchanged cannot make a target hold.
pub(super) const BLANK: &str = "{worst: TIME, basis: BASIS, date: DATE}";

fn entry_lines(key: &str, step: &Term, scenarios: &[&str]) -> Vec<String> {
    // A step of a recovery may contain the constant as only one of its parts.
    let part = constants::ALL
        .iter()
        .find(|it| it.name == constants::split_key(key).0 && it.name != step.id);
    let what = words::capitalize(part.map_or(step.what.as_str(), |constant| constant.what));
    let comment = format!("{what}: how long at most? Needed for {}.", words::list_items(scenarios));
    let mut lines = wrap_text(&comment, "    # ", "    # ");
    let key = format!("    {}:", yaml_string(key));
    if key.len() + BLANK.len() < COLUMNS {
        lines.push(format!("{key} {BLANK}"))
    } else {
        lines.extend([key, format!("      {BLANK}")])
    }
    lines
}

/// The constants that figures with a target lack, and with `includes_untargeted` those of the other figures too.
pub(super) fn missing_blocks(assessment: &Assessment, includes_untargeted: bool) -> Vec<ReportBlock> {
    let uses = assessment.scenarios.iter().flat_map(|scenario| {
        let figures = scenario
            .figures()
            .filter(move |figure| includes_untargeted || figure.target.is_some());
        let fields = figures.flat_map(reasons::missing_inputs);
        fields.map(|(step, field)| (field, step, scenario.id))
    });
    let mut lines = Vec::new();
    for alike in words::group_by(uses, |(field, ..)| *field) {
        let (field, step, _) = alike[0];
        let Some(key) = constants::override_key(field) else {
            continue;
        };
        lines.extend(entry_lines(
            &key,
            step,
            &words::unique(alike.iter().map(|(.., scenario)| *scenario)),
        ));
    }
    if lines.is_empty() {
        return Vec::new();
    }
    let how = "Add these lines to the blueprint or an overlay. TIME is a duration with its unit, BASIS is `measured`, \
         `vendor` or `guess`, and DATE is the day on which you got the value, as YYYY-MM-DD.";
    vec![
        ReportBlock::Heading("Missing times".to_owned()),
        ReportBlock::Text(how.to_owned()),
        ReportBlock::Yaml([vec!["assessment:".to_owned(), "  constants:".to_owned()], lines].concat()),
    ]
}
