//! The input that was not checked, by cause, for the first screen of a large system or of a repository.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use crate::import::Imported;
use crate::report::assess::blocks::ReportBlock;
use crate::report::assess::long_lists::{AlikeEntries, MAX_UNGROUPED};
use crate::report::assess::words;
use crate::verdict::model::Assessment;

const MAX_CAUSES: usize = 4;

/// The first gap of each cause, with the number of its gaps. Those that hide whole files or releases come first.
fn list_causes(assessment: &Assessment, imported: &Imported) -> Vec<(String, usize)> {
    let by_reason = words::group_by(&imported.build.gaps, |gap| gap.reason);
    let mut causes = Vec::from_iter(by_reason.iter().map(|alike| (alike[0].to_string(), alike.len())));

    let mut named = BTreeSet::from_iter(imported.build.gaps.iter().map(ToString::to_string));
    named.extend(imported.gaps.iter().cloned());
    let others = Vec::from_iter(assessment.unread.iter().filter(|it| !named.contains(*it)).cloned());
    let mut others = AlikeEntries::group(&others, &assessment.items);
    others.sort_by_key(|alike| Reverse(alike.count()));

    let groups = AlikeEntries::group(&imported.gaps, &[]).into_iter().chain(others);
    causes.extend(groups.map(|alike| (alike.first().to_owned(), alike.count())));
    causes
}

/// Empty if every file was read and the other gaps are few, which the notes then name or count.
pub(super) fn gap_blocks(assessment: &Assessment, imported: &Imported) -> Vec<ReportBlock> {
    // An overlay may have emptied the list.
    if assessment.unread.is_empty() || !imported.has_gaps() && assessment.unread.len() <= MAX_UNGROUPED {
        return Vec::new();
    }

    let mut causes = list_causes(assessment, imported).into_iter();
    let mut lines = Vec::new();
    for (first, count) in causes.by_ref().take(MAX_CAUSES) {
        let first = first.trim_end_matches('.');
        lines.push(if count == 1 {
            format!("{first}.")
        } else {
            format!("{count} parts, such as {first}.")
        });
    }
    if let count @ 1.. = causes.map(|(_, count)| count).sum::<usize>() {
        lines.push(format!("{count} more with other causes, which `--verbose` lists."));
    }
    vec![
        ReportBlock::Text("Not covered by these results:".to_owned()),
        ReportBlock::List(lines),
    ]
}
