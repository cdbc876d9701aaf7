//! Reduces changes to the edits behind them, so that a comment says each edit once.

use std::collections::BTreeSet;

use serde_json::Value;
use similar::TextDiff;

use crate::diff::{Change, Difference, Hunk};

/// The name of a value, with what it was and what it becomes.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct ValueEdit {
    name: String,
    before: String,
    after: String,
}

fn split_words(text: &str) -> Vec<&str> {
    text.split_inclusive(|c: char| !c.is_alphanumeric() && !matches!(c, '-' | '_' | '.'))
        .collect()
}

impl ValueEdit {
    /// Keeps the words that differ. The word before them, if there is one, replaces the name.
    fn new(name: &str, before: &str, after: &str) -> Self {
        let old = split_words(before);
        let new = split_words(after);
        let start = old.iter().zip(&new).take_while(|(old, new)| old == new).count();
        let ends = old[start..].iter().rev().zip(new[start..].iter().rev());
        let end = ends.take_while(|(old, new)| old == new).count();
        let name = old[..start]
            .iter()
            .rfind(|word| word.starts_with(char::is_alphanumeric))
            .unwrap_or(&name);
        Self {
            name: (*name).to_owned(),
            before: old[start..old.len() - end].concat(),
            after: new[start..new.len() - end].concat(),
        }
    }
}

fn text_edits(name: &str, before: &str, after: &str, region: Option<&str>) -> BTreeSet<ValueEdit> {
    let [before, after] = [before, after].map(|text| region.map_or(text.to_owned(), |name| text.replace(name, "_")));
    let old = Vec::from_iter(before.lines());
    let new = Vec::from_iter(after.lines());
    let mut edits = BTreeSet::new();
    for operation in TextDiff::from_slices(&old, &new).ops() {
        let removed = &old[operation.old_range()];
        let added = &new[operation.new_range()];
        for at in (0..removed.len().max(added.len())).filter(|_| removed != added) {
            let [old, new] = [removed, added].map(|lines| lines.get(at).map_or("", |line| line.trim()));
            edits.insert(ValueEdit::new(name, old, new));
        }
    }
    edits
}

fn value_text(value: Option<&Value>) -> String {
    value
        .map(|value| value.as_str().map_or_else(|| value.to_string(), str::to_owned))
        .unwrap_or_default()
}

/// Whether the value is one of hagen's digests, which differ for each node of a datastore.
pub(super) fn is_digest(change: &Change) -> bool {
    [
        "hagen.dev/config-digest",
        "hagen.dev/configuration",
        "hagen.dev/rendered-digest",
    ]
    .iter()
    .any(|annotation| change.at.contains(annotation))
}

fn change_edits(change: &Change, region: Option<&str>) -> BTreeSet<ValueEdit> {
    let name = change
        .at
        .trim_end_matches(".value")
        .rsplit('.')
        .next()
        .unwrap_or_default();
    // A checksum only follows another change, and the content of a whole object is not shown.
    if change.at.contains("checksum") || is_digest(change) || change.at.is_empty() {
        return BTreeSet::from([ValueEdit::new(name, "", "")]);
    }
    text_edits(
        name,
        &value_text(change.before.as_ref()),
        &value_text(change.after.as_ref()),
        region,
    )
}

fn hunk_edits(hunk: &Hunk, region: Option<&str>) -> BTreeSet<ValueEdit> {
    text_edits("", &hunk.before, &hunk.after, region)
}

pub(super) fn all_edits(difference: &Difference) -> BTreeSet<ValueEdit> {
    let region = difference.region.as_deref();
    if difference.hunks.is_empty() {
        return difference
            .changes
            .iter()
            .flat_map(|change| change_edits(change, region))
            .collect();
    }
    difference
        .hunks
        .iter()
        .flat_map(|hunk| hunk_edits(hunk, region))
        .collect()
}

/// Returns the difference without the places that repeat an edit, and their number.
pub(super) fn without_repeats(difference: &Difference) -> (Difference, usize) {
    let mut short = difference.clone();
    let mut seen = BTreeSet::new();
    if short.hunks.is_empty() {
        short
            .changes
            .retain(|change| seen.insert((change_edits(change, None), change.graded.why.clone())));
    }
    short
        .hunks
        .retain(|hunk| seen.insert((hunk_edits(hunk, None), "".into())));
    let repeats = difference.changes.len() + difference.hunks.len() - short.changes.len() - short.hunks.len();
    (short, repeats)
}
