//! Adds labels, annotations and other fields to rendered Kubernetes objects.
//!
//! It edits the text, so that comments stay and objects from replaced templates are covered too.

use std::borrow::Cow;
use std::cell::OnceCell;
use std::ops::Range;

use serde_json::Value;

use crate::document::{self, Source, plain};

/// One YAML document of a rendered file, with the `---` before it.
pub(super) struct Manifest<'a> {
    original: &'a str,
    /// Most decisions need only the kind, and parsing every object would double the time of a render.
    parsed: OnceCell<Value>,
    metadata: OnceCell<Value>,
    text: Cow<'a, str>,
}

/// The documents of a file. Together they give its text again.
pub(super) fn split_documents(text: &str) -> impl Iterator<Item = Manifest<'_>> {
    let mut start = 0;
    text.match_indices("\n---")
        .map(|(at, _)| at + 1)
        .chain([text.len()])
        .map(move |end| {
            let document = &text[start..end];
            start = end;
            Manifest::new(document)
        })
}

impl<'a> Manifest<'a> {
    pub(super) fn new(text: &'a str) -> Self {
        Self {
            original: text,
            parsed: OnceCell::new(),
            metadata: OnceCell::new(),
            text: Cow::Borrowed(text),
        }
    }

    pub(super) fn text(&self) -> &str {
        &self.text
    }

    /// Empty for a document of comments alone.
    pub(super) fn kind(&self) -> &'a str {
        let value = self.original.lines().find_map(|line| line.strip_prefix("kind:"));
        value
            .and_then(|value| value.split_whitespace().next())
            .unwrap_or_default()
            .trim_matches(['\'', '"'])
    }

    /// The object as it was rendered. A broken one is null, and `verify` reports it.
    pub(super) fn value(&self) -> &Value {
        self.parsed
            .get_or_init(|| serde_yaml::from_str(self.original).unwrap_or_default())
    }

    /// The metadata as it was rendered. It is parsed alone, because the rest may hold long scripts.
    pub(super) fn metadata(&self) -> &Value {
        self.metadata.get_or_init(|| {
            let block = Self::new(self.original)
                .metadata_range()
                .map(|range| &self.original[range]);
            let parsed: Option<Value> = block.and_then(|text| serde_yaml::from_str(text).ok());
            parsed.as_ref().unwrap_or_else(|| self.value())["metadata"].clone()
        })
    }

    pub(super) fn name(&self) -> &str {
        self.metadata()["name"].as_str().unwrap_or_default()
    }

    pub(super) fn is_namespaced(&self) -> bool {
        self.metadata_range()
            .is_some_and(|range| has_key(&self.text[range], "namespace"))
    }

    /// The `---` and the comments above the object.
    pub(super) fn heading(&self) -> &'a str {
        let lines = self.original.split_inclusive('\n');
        &self.original[..lines
            .take_while(|line| line.starts_with(['#', '-', '\r', '\n']))
            .map(str::len)
            .sum()]
    }

    /// Writes the object anew if `change` alters it. The comments within it are lost then.
    pub(super) fn edit(&mut self, change: impl FnOnce(&mut Value)) {
        let document::yaml::ParsedYaml {
            documents: nodes,
            problems,
        } = document::yaml::parse_foreign(&Source::new("", self.text.to_string()), 0);
        // `verify` reports a broken object.
        let Some(before) = nodes.first().map(plain::json).filter(|_| problems.is_empty()) else {
            return;
        };
        let mut after = before.clone();
        change(&mut after);
        if after != before {
            self.text = format!("{}{}", self.heading(), super::yaml::document(&after)).into();
        }
    }

    /// Adds an annotation unless the object has it. `value` is YAML.
    pub(super) fn add_annotation(&mut self, key: &str, value: &str) {
        self.insert_entry("annotations:", key, value);
    }

    /// Adds a label unless the object has it. `value` is YAML.
    pub(super) fn add_label(&mut self, key: &str, value: &str) {
        self.insert_entry("labels:", key, value);
    }

    fn insert_entry(&mut self, map: &str, key: &str, value: &str) {
        let Some(range) = self
            .metadata_range()
            .filter(|range| !has_key(&self.text[range.clone()], key))
        else {
            return;
        };
        if let Some((at, addition)) = find_insertion(&self.text[range.clone()], map, &format!("{key}: {value}")) {
            self.text.to_mut().insert_str(range.start + at, &addition);
        }
    }

    fn metadata_range(&self) -> Option<Range<usize>> {
        let start = if self.text.starts_with("metadata:") {
            0
        } else {
            self.text.find("\nmetadata:")? + 1
        };
        let mut lines = self.text[start..].split_inclusive('\n');
        let first = lines.next()?.len();
        let rest: usize = lines
            .take_while(|line| line.starts_with([' ', '#', '\r', '\n']))
            .map(str::len)
            .sum();
        Some(start..start + first + rest)
    }
}

fn has_key(metadata: &str, key: &str) -> bool {
    metadata.match_indices(key).any(|(at, _)| {
        metadata[..at]
            .trim_end_matches([' ', '\'', '"'])
            .ends_with(['\n', '{', ','])
            && metadata[at + key.len()..]
                .trim_start_matches(['\'', '"'])
                .starts_with(':')
    })
}

/// The offset in `metadata` and the text that add an entry to one of its maps.
fn find_insertion(metadata: &str, map: &str, entry: &str) -> Option<(usize, String)> {
    let opened = |at: usize| {
        let inside = metadata[at..].trim_start().strip_prefix('{')?;
        Some((
            metadata.len() - inside.len(),
            if inside.starts_with('}') { "" } else { ", " },
        ))
    };
    let in_braces = |at: usize| opened(at + map.len()).map(|(at, comma)| (at, format!("{entry}{comma}")));
    if let Some((at, comma)) = opened("metadata:".len()) {
        return metadata
            .find(map)
            .map_or_else(|| Some((at, format!("{map} {{{entry}}}{comma}"))), in_braces);
    }
    let margin = next_indent(metadata)?;
    let Some(at) = metadata
        .find(&format!("\n{margin}{map}"))
        .map(|at| at + 1 + margin.len())
    else {
        let last = metadata.rfind("\n ")? + 1;
        return Some((
            last + metadata[last..].find('\n')? + 1,
            format!("{margin}{map}\n{margin}  {entry}\n"),
        ));
    };
    let inner = next_indent(&metadata[at..]).filter(|inner| inner.len() > margin.len());
    let inner = inner.map_or_else(|| format!("{margin}  "), str::to_owned);
    in_braces(at).or_else(|| Some((at + metadata[at..].find('\n')? + 1, format!("{inner}{entry}\n"))))
}

/// The indentation of the first line with content below the first line.
fn next_indent(text: &str) -> Option<&str> {
    let line = text
        .lines()
        .skip(1)
        .find(|line| !line.trim().is_empty() && !line.trim_start().starts_with('#'))?;
    Some(&line[..line.len() - line.trim_start().len()])
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    #[test]
    fn metadata_in_any_style_gets_the_entry_and_nothing_else_changes() {
        for metadata in [
            "\n  namespace: a\n# why",
            "\n    annotations:\n        b: c\n    namespace: a",
            "\n  annotations:\n  namespace: a",
            "\n  namespace: a\n  annotations: {}",
            " {namespace: a}",
            " {namespace: a, annotations: {b: c}}",
        ] {
            let text = format!("kind: Job\nmetadata:{metadata}\nspec:\n  metadata:\n    namespace: a\n");
            let mut wanted: Value = serde_yaml::from_str(&text).unwrap();
            wanted["metadata"]["annotations"]["e"] = "1".into();
            wanted["metadata"]["labels"]["f"] = "g".into();
            let mut manifest = super::Manifest::new(&text);
            manifest.add_annotation("e", "'1'");
            manifest.add_annotation("e", "'2'");
            manifest.add_label("f", "g");
            assert!(manifest.is_namespaced());
            assert_eq!(serde_yaml::from_str::<Value>(manifest.text()).unwrap(), wanted);
        }
    }
}
