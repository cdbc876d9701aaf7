//! Keeps the values of Secrets out of reports. Only a build shows which line of a values file ends up in one.

use std::collections::BTreeSet;

use aho_corasick::AhoCorasick;

use super::stable::RANDOM_WORD;
use crate::document::{Node, NodeKind};
use crate::knowledge::secrets;
use crate::scan::objects::{all_objects, string_map, text_at};
use crate::scan::{FileSet, decode_base64};

/// Shorter values, such as `true` and `5432`, occur all over a report.
pub(crate) const MIN_SECRET_BYTES: usize = 6;
const MAX_ERROR_CHARACTERS: usize = 500;

pub(crate) struct SecretMask(Option<AhoCorasick>);

impl SecretMask {
    pub(crate) fn new<'a>(values: impl Iterator<Item = &'a str>) -> Self {
        let values = values.map(str::trim).filter(|value| value.len() >= MIN_SECRET_BYTES);
        Self(secrets::search_for_values(values))
    }

    /// Keeps every offset and line break. Hides the whole text if there were too many values to search for.
    pub(crate) fn hide(&self, text: &str) -> String {
        let stars = |text: &str| {
            text.bytes()
                .map(|byte| if byte == b'\n' { '\n' } else { '*' })
                .collect::<String>()
        };
        let Some(values) = &self.0 else { return stars(text) };
        let mut hidden = String::new();
        values.replace_all_with(text, &mut hidden, |_, value, hidden| {
            hidden.push_str(&stars(value));
            true
        });
        hidden
    }
}

/// The values of built Secrets, encoded and decoded.
pub(crate) fn in_output(files: &FileSet) -> BTreeSet<String> {
    in_objects(files.objects("Secret"))
}

pub(crate) fn in_objects<'a>(objects: impl IntoIterator<Item = &'a Node>) -> BTreeSet<String> {
    let mut values = BTreeSet::new();
    for secret in objects
        .into_iter()
        .filter(|object| text_at(object, &["kind"]) == Some("Secret"))
    {
        values.extend(string_map(secret.get("stringData")).into_values().map(str::to_owned));
        for value in string_map(secret.get("data")).into_values() {
            values.extend(decode_base64(value).into_iter().chain([value.to_owned()]));
        }
    }
    values.remove(RANDOM_WORD);
    values
}

/// The names and namespaces of built objects.
pub(crate) fn object_names(files: &FileSet) -> BTreeSet<&str> {
    all_objects(files)
        .flat_map(|object| [object.name(), object.namespace()])
        .collect()
}

/// The values of the Secrets in a text that need not be valid YAML.
pub(crate) fn in_manifests(text: &str) -> Vec<String> {
    let lines = secrets::of_secrets(text)
        .into_iter()
        .filter_map(|range| text.get(range))
        .flat_map(str::lines);
    lines
        .map(|line| unquote(line.split_once(':').map_or(line, |(_, value)| value)))
        .collect()
}

/// The value of `KEY=VALUE`.
pub(crate) fn assigned_value(line: &str) -> String {
    unquote(line.split_once('=').map_or(line, |(_, value)| value))
}

fn unquote(value: &str) -> String {
    value.trim().trim_matches(['"', '\'']).to_owned()
}

pub(crate) fn all_texts(node: &Node) -> Vec<&str> {
    match &node.kind {
        NodeKind::Scalar(scalar) => scalar.text.lines().collect(),
        NodeKind::List(items) => items.iter().flat_map(all_texts).collect(),
        NodeKind::Map(entries) => entries.iter().flat_map(|entry| all_texts(&entry.value)).collect(),
    }
}

/// Shortens a program's error output to its cause, without the objects, patches and values that it may quote.
pub(crate) fn summarize_error(errors: &str, mask: &SecretMask) -> String {
    // Some builds of kubectl log the error behind a time and a process id. They indent a longer error with tabs.
    let errors = match errors.split_once(" err=<\n\t") {
        Some((_, block)) => block.replace("\n\t", "\n"),
        None => errors.to_owned(),
    };
    let start = ["Error: ", "error: ", " err=\""]
        .iter()
        .filter_map(|mark| Some(errors.find(mark)? + mark.len()))
        .min();
    let mut lines = errors[start.unwrap_or(0)..].lines();
    let first = lines.next().unwrap_or("it printed no reason");
    let parts: Vec<&str> = [first]
        .into_iter()
        .chain(lines.take_while(|line| line.starts_with("  ")).map(str::trim))
        .collect();
    let mut text = mask.hide(&parts.join(" ").replace("\\\"", "\"").replace("\\\\", "\\"));
    if text.matches('"').count() % 2 == 1 && text.ends_with('"') {
        text.pop();
    }
    if let Some(quote) = ["{", "map[", "`", " [", "apiVersion:", "\\n"]
        .iter()
        .filter_map(|mark| text.find(mark))
        .min()
    {
        text.replace_range(quote.., "…");
    }
    for range in secrets::find_in_text(&text).into_iter().rev() {
        text.replace_range(range, "***");
    }
    // Both programs put the cause last.
    let cut = text.char_indices().rev().nth(MAX_ERROR_CHARACTERS).map(|(at, _)| at);
    if let Some(cut) = cut {
        text.replace_range(..cut, "…");
    }
    text.replace(char::is_control, " ")
}

#[cfg(test)]
mod tests {
    use super::{SecretMask, summarize_error};

    #[test]
    fn a_logged_error_of_several_lines_keeps_its_cause_and_loses_its_time() {
        let log = "E0102 03:04:05.6 78 run.go:72] \"command failed\" err=<\n\tyaml: errors:\n\t  line 8: no map\n >\n";
        let summary = summarize_error(log, &SecretMask::new(std::iter::empty()));
        assert_eq!(summary, "yaml: errors: line 8: no map");
    }
}
