//! Looks a setting up wherever charts put it: in a mounted file, a flag, a variable, or a line that a script writes.

use std::collections::BTreeMap;

use super::view::{ContainerText, ContainerView, ObjectField};
use crate::kubernetes::tree::ObjectTree;

const FILE_ENDINGS: [&str; 5] = [".conf", "-config", ".yml", ".yaml", ".tpl"];
/// Variables with these endings hold flags or a whole file.
const VARIABLE_ENDINGS: [&str; 3] = ["_FLAGS", "_ARGS", "_CONFIGURATION"];
/// A setting's name follows one of these words, unless it begins its line or is a flag.
const LEADING_WORDS: [&str; 7] = ["echo", "printf", "-e", "-c", "%s", "sentinel", "export"];

pub(crate) struct FoundSetting {
    /// The rest of the line, without quotes. An empty string is a word.
    pub words: Vec<String>,
    pub origin: ObjectField,
}

impl FoundSetting {
    pub(crate) fn word(&self, at: usize) -> &str {
        self.words.get(at).map_or("", String::as_str)
    }

    pub(crate) fn number(&self, at: usize) -> Option<u32> {
        self.word(at).parse().ok()
    }
}

pub(crate) fn is_on(value: &str) -> bool {
    ["yes", "true", "on", "1", "quorum"]
        .iter()
        .any(|word| value.eq_ignore_ascii_case(word))
}

fn words_after(line: &str, name: &str) -> Option<Vec<String>> {
    let line = line.replace("\\n", " ");
    let words = line
        .split([' ', '\t', '=', '(', ')', ':', ';'])
        .filter(|word| !word.is_empty());
    let words = Vec::from_iter(words.map(|word| word.trim_matches(['"', '\'', '\\', '}'])));
    let is_name = |at: &usize| {
        let before = words[..*at].iter().rfind(|word| !word.is_empty());
        words[*at].strip_prefix("--") == Some(name)
            || words[*at] == name && before.is_none_or(|word| LEADING_WORDS.contains(word))
    };
    let at = (0..words.len()).rfind(is_name)?;
    Some(words[at + 1..].iter().map(|word| (*word).to_owned()).collect())
}

/// The texts that configure a program. A later one overrides an earlier one.
pub(crate) struct ServerSettings<'v, T = serde_json::Value>(Vec<(&'v ContainerView<'v, T>, ContainerText<'v>)>);

impl<'v, T: ObjectTree> ServerSettings<'v, T> {
    pub(crate) fn new<'a: 'v>(views: impl Iterator<Item = &'v ContainerView<'a, T>>) -> Self {
        let views: Vec<&'v ContainerView<'a, T>> = views.collect();
        let borrow = |it: &'v ContainerText<'a>| ContainerText {
            name: it.name,
            text: (&*it.text).into(),
            origin: it.origin.clone(),
        };
        let mut texts: Vec<(&'v ContainerView<'v, T>, ContainerText<'v>)> = Vec::new();
        for &view in &views {
            let files = view
                .files
                .iter()
                .filter(|file| FILE_ENDINGS.iter().any(|end| file.name.ends_with(end)));
            texts.extend(files.map(|file| (view, borrow(file))));
        }
        // One ConfigMap often holds the files of both the primary and the replicas.
        let is_named = |file: &ContainerText<'_>| views.iter().any(|view| view.mentions(file.name));
        if texts.iter().any(|(_, file)| is_named(file)) {
            texts.retain(|(_, file)| is_named(file));
        }
        for &view in &views {
            texts.extend(view.scripts.iter().rev().map(|script| (view, borrow(script))));
            for name in view
                .variables
                .keys()
                .filter(|name| VARIABLE_ENDINGS.iter().any(|end| name.ends_with(end)))
            {
                // JSON has all of its keys on one line.
                let text = view.variable(name).unwrap_or_default().replace(['{', ','], "\n").into();
                texts.push((
                    view,
                    ContainerText {
                        name: "",
                        text,
                        origin: view.origin("env"),
                    },
                ));
            }
        }
        Self(texts)
    }

    /// Every line that sets one of a setting's spellings, the deciding one first.
    pub(crate) fn find_all(&self, names: &[&str]) -> Vec<FoundSetting> {
        let mut all = Vec::new();
        for (view, text) in self.0.iter().rev() {
            for name in names.iter().filter(|name| text.text.contains(**name)) {
                let lines = text.code_lines().rev().filter(|line| line.contains(name));
                let found = lines.filter_map(|line| words_after(&view.expand(line, &BTreeMap::new()), name));
                all.extend(found.map(|words| FoundSetting {
                    words,
                    origin: text.origin.clone(),
                }));
            }
        }
        all
    }

    pub(crate) fn find(&self, names: &[&str]) -> Option<FoundSetting> {
        self.find_all(names).into_iter().next()
    }

    /// Whether one of these settings stands inside an `if` or a `case` of a script. All branches count as taken.
    pub(crate) fn has_branched(&self, names: &[&str]) -> bool {
        self.0.iter().any(|(_, text)| sets_in_branch(text, names))
    }

    pub(crate) fn is_enabled(&self, name: &str) -> bool {
        self.find(&[name]).is_some_and(|found| is_on(found.word(0)))
    }
}

fn sets_in_branch(script: &ContainerText<'_>, names: &[&str]) -> bool {
    let mut depth = 0_usize;
    for command in script.code_lines().flat_map(|line| line.split(';')) {
        match command.split_whitespace().next() {
            Some("if" | "case") => depth += 1,
            Some("fi" | "esac") => depth = depth.saturating_sub(1),
            Some(_) if depth > 0 && names.iter().any(|name| command.contains(name)) => return true,
            Some(_) | None => {}
        }
    }
    false
}
