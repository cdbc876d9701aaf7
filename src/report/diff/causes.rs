//! Words the edit of a blueprint that has caused a consequence.

use crate::blueprint::credential;
use crate::diff::{ManifestLine, Masks};
use crate::document::edits::FieldEdit;
use crate::document::{Node, Path, Step};

/// A longer value would push the consequence out of the first line.
const MAX_VALUE_BYTES: usize = 100;
/// These blocks hold values of the user's own, which the rows of the report may hide.
const FREE_FORM: [&str; 3] = ["adopted", "env", "kubernetes"];

/// An edited field of the blueprint.
pub(crate) struct EditedField {
    pub path: Path,
    /// A removed field has its old line.
    pub line: ManifestLine,
    /// What has happened to it, such as "is removed".
    action: String,
}

impl EditedField {
    pub(crate) fn new(edit: &FieldEdit<'_>, line: ManifestLine) -> Self {
        let [before, after] = [edit.before, edit.after].map(|value| printable_value(&edit.path, value?));
        let action = match (before, after) {
            _ if edit.after.is_none() => "is removed".to_owned(),
            (None, Some(after)) if edit.before.is_none() => format!("is set to `{after}`"),
            _ if edit.before.is_none() => "is added".to_owned(),
            (Some(before), Some(after)) if before != after => format!("changes from `{before}` to `{after}`"),
            _ => "changes".to_owned(),
        };
        Self {
            path: edit.path.clone(),
            line,
            action,
        }
    }

    pub(super) fn describe(&self) -> String {
        format!(
            "`{}` at `{}:{}` {}",
            self.path, self.line.file, self.line.line, self.action
        )
    }
}

/// A short scalar that is no credential. An image loses its digest.
fn printable_value<'a>(path: &Path, value: &'a Node) -> Option<&'a str> {
    let text = &*value.scalar()?.text;
    let is_hidden_below = |step: &Step| match step {
        Step::Key(key) => FREE_FORM.contains(&key.as_str()) || credential::needs_mask(key, text),
        Step::Index(_) => false,
    };
    let short = text.split("@sha256:").next()?;
    let is_plain = !path.steps().iter().any(is_hidden_below) && Masks::default().text(short) == short;
    (is_plain && short.len() <= MAX_VALUE_BYTES && !short.contains(['\n', '`'])).then_some(short)
}
