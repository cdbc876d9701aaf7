//! Shortens a long list of gaps or assumptions, in which most entries differ only in their names.

use std::collections::BTreeSet;

use super::words;

/// A list up to this length is easier to read as it is.
pub(super) const MAX_UNGROUPED: usize = 20;

/// A sentence, split into its wording and its names. The entries of `assessment.unread` are free text, which may come
/// from a blueprint, so only the wording tells their cause. It decides nothing but the layout.
struct SplitEntry<'a> {
    text: &'a str,
    wording: Vec<&'a str>,
    /// The subject before the first colon, the items, hosts, paths and variables, and everything in backticks.
    names: Vec<&'a str>,
}

impl<'a> SplitEntry<'a> {
    fn new(text: &'a str, items: &BTreeSet<&str>) -> Self {
        let parts = text.split_once(": ").filter(|(it, _)| it.matches('`').count() % 2 == 0);
        let (subject, rest) = parts.unwrap_or(("", text));
        let mut wording = Vec::new();
        let mut names = vec![subject];
        for (at, part) in rest.split('`').enumerate() {
            if at % 2 == 1 {
                names.push(part);
                continue;
            }
            for word in part.split(' ') {
                let name = word.trim_end_matches([',', '.', ';']);
                if items.contains(name) || name.contains(['.', '/', '_']) {
                    names.push(name);
                } else {
                    wording.push(word);
                }
            }
        }
        Self { text, wording, names }
    }
}

/// Entries with the same wording. There is at least one.
pub(super) struct AlikeEntries<'a>(Vec<SplitEntry<'a>>);

impl<'a> AlikeEntries<'a> {
    /// In the order of their first entries. `items` are those of the assessment, such as `stores.db`.
    pub(super) fn group(entries: &'a [String], items: &[String]) -> Vec<Self> {
        let bare = items.iter().filter_map(|item| Some(item.split_once('.')?.1));
        let items = items.iter().map(String::as_str).chain(bare).collect();
        let split = entries.iter().map(|text| SplitEntry::new(text, &items));
        let groups = words::group_by(split, |entry| (entry.wording.clone(), entry.names.len()));
        groups.into_iter().map(Self).collect()
    }

    pub(super) const fn count(&self) -> usize {
        self.0.len()
    }

    pub(super) fn first(&self) -> &str {
        self.0[0].text
    }

    /// The first entry, and each name in which the others differ.
    fn describe(&self) -> String {
        let first = &self.0[0];
        let differs = |at: &usize| self.0.iter().any(|entry| entry.names[*at] != first.names[*at]);
        let places = Vec::from_iter((0..first.names.len()).filter(differs));
        if places.is_empty() {
            return first.text.to_owned();
        }

        let mut others = Vec::new();
        for entry in &self.0[1..] {
            others.push(words::unique(places.iter().map(|at| entry.names[*at])).join(", "));
        }
        format!(
            "{}. This also applies to {} more: {}.",
            first.text.trim_end_matches('.'),
            others.len(),
            others.join("; ")
        )
    }
}

/// Gives a long list one entry for each cause, without dropping a name.
pub(super) fn group_long_list(entries: Vec<String>, items: &[String]) -> Vec<String> {
    if entries.len() <= MAX_UNGROUPED {
        return entries;
    }
    AlikeEntries::group(&entries, items)
        .iter()
        .map(AlikeEntries::describe)
        .collect()
}
