//! Asks for a review of each edit that was not compared, and that may touch data.
//!
//! An edit may touch data if `holders` finds data among the things that it can reach, and if `edited_lines` finds a
//! line that is not known to be harmless. `sketch` reads the objects of a template well enough for the first question.

mod edited_lines;
mod holders;
mod sketch;
mod terraform;
mod values;

use std::cell::LazyCell;
use std::collections::BTreeMap;

use super::environment::IndexedEnvironment;
use super::sides::{EditScope, EditTarget, ManifestSides, UncomparedEdit};
use crate::diff::{Difference, ManifestLine};
use edited_lines::find_doubtful_line;
use holders::HolderSearch;

/// An edited line, and the data that it may touch.
struct DataDoubt {
    line: usize,
    /// A phrase such as "`PersistentVolumeClaim shop/uploads`".
    holder: String,
}

/// Adds at most one difference for each file that was not compared.
pub(super) fn request_reviews(sides: &ManifestSides, differences: &mut Vec<Difference>) {
    let environments = LazyCell::new(|| Vec::from_iter(sides.environments.iter().map(IndexedEnvironment::new)));
    if !sides.local_charts.is_empty() {
        let reviews = values::review_template_values(sides, &environments, differences);
        differences.extend(reviews);
    }
    if sides.uncompared_edits.is_empty() {
        return;
    }

    let mut search = HolderSearch::new(&environments);
    let mut doubts = BTreeMap::new();
    for edit in &sides.uncompared_edits {
        if !doubts.contains_key(&edit.file) {
            doubts.extend(find_doubt(&mut search, edit).map(|doubt| (&edit.file, doubt)));
        }
    }
    for gap in &sides.uncompared {
        if let Some(DataDoubt { line, holder }) = doubts.remove(&gap.file) {
            let why = format!("this edit may touch {holder}, and was not compared: {}", gap.cause);
            let file = gap.file.clone();
            let difference = Difference::needing_review(&file, file.clone(), &why);
            let line = ManifestLine { file, line };
            differences.push(Difference { line, ..difference });
        }
    }
}

fn find_doubt(search: &mut HolderSearch<'_>, edit: &UncomparedEdit) -> Option<DataDoubt> {
    let [before, after] = edit.texts.each_ref().map(|text| text.as_deref().unwrap_or_default());
    let holder = match &edit.target {
        EditTarget::Objects(ids) => search.find_among(ids),
        EditTarget::Departed(object) => holders::find_in_object(object),
        EditTarget::OwnObjects => holders::find_in_texts([before]),
        EditTarget::Manifests(texts) => holders::find_in_texts(texts.iter().map(String::as_str)),
        EditTarget::Chart { texts, is_read } => search.find_in_chart(texts, [before, after], *is_read),
        EditTarget::Remote(address) => holders::find_at_address(address),
        EditTarget::Unknown(phrase) => Some(holders::DataHolder::unknown(phrase)),
        EditTarget::Release(chart) => {
            let (line, holder) = values::find_doubtful_value(chart, [before, after])?;
            return Some(DataDoubt { line, holder });
        }
        EditTarget::Resources => {
            let (line, holder) = terraform::find_edited_data([before, after])?;
            return Some(DataDoubt { line, holder });
        }
    }?;
    let line = match edit.scope {
        EditScope::Effect(line) => line,
        // A file that is no text has no lines that could be harmless.
        _ if edit.texts.iter().all(Option::is_none) => 1,
        EditScope::AllLines | EditScope::Actions if holder.is_application => {
            find_doubtful_line([before, after], EditScope::DataSettings, holder.stake)?
        }
        scope => find_doubtful_line([before, after], scope, holder.stake)?,
    };
    Some(DataDoubt {
        line,
        holder: holder.name,
    })
}
