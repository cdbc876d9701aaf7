//! Compares the changed files that are no manifests, but configure a program that hagen knows.

use similar::{DiffOp, TextDiff};

use super::alerts::{is_rule_file, lost_alerts_rating};
use super::configs::ConfigVersions;
use super::sides::ConfigFile;
use crate::diff::kubernetes::whole_change;
use crate::diff::{Change, ChangeKind, Difference, ManifestLine, Risk, RiskRating, SubjectKind};

impl ConfigFile {
    /// `None` if hagen cannot compare the file. `has_alerts` tells whether any file has an alert after the change.
    pub(crate) fn compare(
        name: String,
        before: String,
        after: Option<String>,
        has_alerts: &dyn Fn() -> bool,
    ) -> Option<Self> {
        let changes = if is_rule_file(&name, &before) {
            vec![compare_rule_file(&name, &before, after.as_deref(), has_alerts)?]
        } else {
            ConfigVersions::read(&name, &before, after.as_deref()?)?.list_changes()
        };
        Some(Self {
            name,
            before,
            after,
            changes,
        })
    }

    /// `None` if only comments or notation change.
    pub(super) fn to_difference(&self) -> Option<Difference> {
        let worst = self.changes.iter().rev().max_by_key(|change| change.graded.risk)?;
        let line = ManifestLine {
            file: self.name.clone(),
            line: self.find_line(worst.at.rsplit('.').next().unwrap_or_default()),
        };
        let difference = Difference::new(
            &self.name,
            self.name.clone(),
            SubjectKind::File(self.name.clone()),
            self.after.as_ref().map_or(ChangeKind::Left, |_| ChangeKind::Changed),
            self.changes.clone(),
        );
        Some(Difference { line, ..difference })
    }

    /// The first changed line that has the key, or else the first changed line. A removed line has its old number.
    fn find_line(&self, key: &str) -> usize {
        let after = self.after.as_deref().unwrap_or_default();
        let old_lines = Vec::from_iter(self.before.lines());
        let new_lines = Vec::from_iter(after.lines());
        let mut changed = Vec::new();
        for operation in TextDiff::from_lines(self.before.as_str(), after).ops() {
            let (range, lines) = match operation {
                DiffOp::Equal { .. } => continue,
                DiffOp::Delete { .. } => (operation.old_range(), &old_lines),
                DiffOp::Insert { .. } | DiffOp::Replace { .. } => (operation.new_range(), &new_lines),
            };
            changed.extend(range.filter_map(|index| Some((index + 1, *lines.get(index)?))));
        }
        let with_key = changed.iter().find(|(_, text)| text.contains(key));
        with_key.or(changed.first()).map_or(1, |(number, _)| *number)
    }
}

fn compare_rule_file(name: &str, before: &str, after: Option<&str>, has_alerts: &dyn Fn() -> bool) -> Option<Change> {
    let rating = if before.contains("alert:") && !has_alerts() {
        lost_alerts_rating()
    } else if after.is_none_or(|text| is_rule_file(name, text)) {
        RiskRating::new(
            Risk::Reload,
            "the change takes effect when Prometheus reloads its rules",
        )
    } else {
        return None;
    };
    Some(whole_change(ChangeKind::Changed, rating))
}
