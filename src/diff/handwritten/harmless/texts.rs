//! Finds the settings that change within a script, a configuration file or a list of arguments.
//!
//! No such text is parsed. A word counts as the value of the word before it, as in `--keep-daily 7` or `work_mem = 4MB`.

use std::borrow::Cow;

use serde_json::Value;
use similar::{Algorithm, DiffTag, capture_diff_slices};

use super::{DataStake, ValueEdit};
use crate::kubernetes::tree::ObjectTree;

/// Stands in the path of a setting where a text is entered. No key has this name.
pub(super) const IN_TEXT: &str = "\n";

/// A setting within a text. A side that lacks it is null.
struct TextSetting<'a> {
    name: &'a str,
    before: Value,
    after: Value,
}

pub(super) fn has_only_harmless_settings(edit: &ValueEdit<'_>, stake: DataStake) -> bool {
    is_of_text(edit) && !has_setting(edit, &|inner| !inner.is_harmless(stake))
}

fn is_of_text(edit: &ValueEdit<'_>) -> bool {
    !edit.names.contains(&IN_TEXT) && [edit.before, edit.after].into_iter().any(has_several_words)
}

pub(super) fn has_setting(edit: &ValueEdit<'_>, is_wanted: &dyn Fn(&ValueEdit<'_>) -> bool) -> bool {
    if !is_of_text(edit) {
        return false;
    }
    let [before, after] = [edit.before, edit.after].map(join_items);
    let settings = compare_texts(&split_lines(&before), &split_lines(&after));
    settings.iter().any(|setting| {
        is_wanted(&ValueEdit {
            // The name of a file, such as `backup.sh`, says nothing about one line in it.
            names: vec![IN_TEXT, setting.name],
            before: &setting.before,
            after: &setting.after,
            added_from: None,
            is_item_name: false,
        })
    })
}

fn has_several_words(value: &Value) -> bool {
    value.is_list() || value.text("").contains([' ', '\n', '='])
}

/// One line for each item of a list.
fn join_items(value: &Value) -> Cow<'_, str> {
    if !value.is_list() {
        return value.literal();
    }
    let items = value.items().iter();
    let lines = items.map(|item| item.as_str().map_or_else(|| item.to_string(), str::to_owned));
    Vec::from_iter(lines).join("\n").into()
}

/// The words of each line, without the lines that have no effect.
fn split_lines(text: &str) -> Vec<Vec<&str>> {
    let lines = text.lines().map(str::trim).filter(|line| !is_remark(line));
    lines.map(split_line).filter(|words| !words.is_empty()).collect()
}

fn is_remark(line: &str) -> bool {
    let only_prints = line.starts_with("echo ") && !line.contains(['>', '|', '&', ';', '`', '\\']);
    line.starts_with('#') && !line.starts_with("#!") || only_prints && !line.contains("$(")
}

fn split_line(line: &str) -> Vec<&str> {
    let words = line.split([' ', '\t', '=']);
    let words = words.map(|word| word.trim_matches(['"', '\'']).trim_end_matches(':'));
    words.filter(|word| !matches!(*word, "" | "\\")).collect()
}

fn compare_texts<'a>(before: &[Vec<&'a str>], after: &[Vec<&'a str>]) -> Vec<TextSetting<'a>> {
    let [old_words, new_words] = [before, after].map(<[_]>::concat);
    // Only values change, or the lines are broken elsewhere.
    if old_words.len() == new_words.len() {
        let changed = (0..old_words.len()).filter(|at| old_words[*at] != new_words[*at]);
        return Vec::from_iter(changed.map(|at| TextSetting {
            name: at.checked_sub(1).map_or("", |previous| old_words[previous]),
            before: old_words[at].into(),
            after: new_words[at].into(),
        }));
    }

    let mut settings: Vec<TextSetting<'a>> = Vec::new();
    let operations = capture_diff_slices(Algorithm::Myers, before, after);
    for operation in operations.iter().filter(|it| it.tag() != DiffTag::Equal) {
        let first = settings.len();
        settings.extend(before[operation.old_range()].iter().map(|words| TextSetting {
            name: setting_name(words),
            before: words[1..].join(" ").into(),
            after: Value::Null,
        }));
        for words in &after[operation.new_range()] {
            let name = setting_name(words);
            let value = Value::from(words[1..].join(" "));
            let mut removed = settings[first..].iter_mut();
            match removed.find(|setting| setting.name == name && setting.after.is_null()) {
                Some(setting) => setting.after = value,
                None => settings.push(TextSetting {
                    name,
                    before: Value::Null,
                    after: value,
                }),
            }
        }
    }
    settings
}

/// A longer line is a command, whose first word does not tell what it does.
fn setting_name<'a>(words: &[&'a str]) -> &'a str {
    if words.len() <= 2 { words[0] } else { "" }
}
