//! The label selectors of the waves.

use anyhow::Context as _;
use serde_json::Value;

/// One condition of a selector: `KEY=VALUE`, `KEY in (A,B)` or `KEY notin (A,B)`.
pub(super) struct LabelTerm<'a> {
    key: &'a str,
    values: &'a str,
    is_wanted: bool,
}

impl LabelTerm<'_> {
    pub(super) fn matches(&self, object: &Value) -> bool {
        let label = &object["metadata"]["labels"][self.key];
        self.values.split(',').any(|value| label == value.trim()) == self.is_wanted
    }
}

pub(super) fn parse_selector(text: &str) -> anyhow::Result<Vec<LabelTerm<'_>>> {
    let mut is_in_set = false;
    let terms = text.split_terminator(|c| {
        is_in_set = c == '(' || is_in_set && c != ')';
        c == ',' && !is_in_set
    });
    let terms: Option<Vec<_>> = terms.map(|term| parse_term(term.trim())).collect();
    terms.context("--selector takes KEY=VALUE, KEY in (A,B) and KEY notin (A,B), with commas between them")
}

fn parse_term(term: &str) -> Option<LabelTerm<'_>> {
    [
        (" in (", ")", true),
        (" notin (", ")", false),
        ("!=", "", false),
        ("==", "", true),
        ("=", "", true),
    ]
    .into_iter()
    .find_map(|(operator, end, is_wanted)| {
        let (key, values) = term.strip_suffix(end)?.split_once(operator)?;
        Some(LabelTerm {
            key: key.trim(),
            values,
            is_wanted,
        })
    })
}
