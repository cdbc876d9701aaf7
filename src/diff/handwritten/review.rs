//! Asks for a review of each change to data that no rule has rated, unless the change is known to be harmless.

use serde_json::Value;

use super::harmless::{DataStake, ValueEdit};
use super::value_paths::{changed_leaves, path_prefixes, value_at};
use crate::diff::path::format_path;
use crate::diff::{RiskRating, Step};
use crate::kubernetes::tree::ObjectTree;

/// A changed value that may endanger data.
pub(super) struct DoubtfulEdit {
    pub path: Vec<Step>,
    stake: DataStake,
}

impl DoubtfulEdit {
    /// The innermost changed values below `path` for which `find_endangered` names a stake.
    pub(super) fn find_all(
        path: &[Step],
        [before, after]: [&Value; 2],
        find_endangered: &dyn Fn(&ValueEdit<'_>) -> Option<DataStake>,
    ) -> Vec<Self> {
        // Items without names are compared by position, so one that is inserted would seem to change the others.
        let is_extended = before[0].is_object() && before.items().iter().all(|item| after.items().contains(item));
        let reordered = is_extended.then(|| append_new_items(before, after));
        let after = reordered.as_ref().unwrap_or(after);

        let mut doubts = Vec::new();
        for below in changed_leaves(&[], before, after) {
            let whole = [path, &below].concat();
            let added = path_prefixes(&below).position(|prefix| is_absent(value_at(before, prefix)));
            let edit = ValueEdit::new(
                &whole,
                [value_at(before, &below), value_at(after, &below)],
                added.map(|length| (path.len() + length).saturating_sub(1)),
            );
            if let Some(stake) = find_endangered(&edit) {
                doubts.push(Self { path: whole, stake });
            }
        }
        doubts
    }

    /// `field` is the path as the report shows it.
    pub(super) fn describe(&self, field: &str) -> String {
        format!(
            "hagen cannot tell whether the change of `{field}` endangers {}",
            self.stake.noun()
        )
    }

    pub(super) fn rating(&self) -> RiskRating {
        RiskRating::unrated(self.describe(&format_path(&self.path)))
    }
}

/// A section that is turned off has no more effect than a missing one.
fn is_absent(value: &Value) -> bool {
    !value.is_set() || value["enabled"] == false
}

fn append_new_items(before: &Value, after: &Value) -> Value {
    let added = after.items().iter().filter(|item| !before.items().contains(item));
    before.items().iter().chain(added).cloned().collect()
}
