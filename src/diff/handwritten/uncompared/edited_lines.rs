//! Applies the list of harmless changes to the lines of a file that cannot be parsed, or whose effect is unknown.
//!
//! The indentation gives each line the path that it would have in YAML.

use std::collections::BTreeSet;

use serde_json::Value;
use similar::{Algorithm, DiffTag, capture_diff_slices};

use super::sketch::{is_control, split_actions};
use crate::diff::Step;
use crate::diff::handwritten::chart_data::chart_engine;
use crate::diff::handwritten::harmless::{DataStake, ValueEdit};
use crate::diff::handwritten::sides::EditScope;
use crate::knowledge::engines::lists_word;
use crate::knowledge::keys::{has_word, mentions_store};

/// A longer file is not searched for its edits, which could take minutes.
const MAX_LINES: usize = 20_000;
/// A deeper line counts as a sibling of the line above it.
const MAX_DEPTH: usize = 32;
const DATA_WORDS: &str = "backup backups bucket claim keep mount mounts persistence persistent pgdata pvc retention \
    stateful storage suspend volume volumes";
const GENERATING_KEYS: &str = "destination generators goTemplate source sources templatePatch";
/// These parts of a generator take Applications away.
const NARROWING_KEYS: &str = "exclude filters selector";

/// What a line sets. A list item has its name in the path, or an empty key.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct LineSetting<'a> {
    path: Vec<&'a str>,
    value: &'a str,
}

/// The settings of a file, and the number of the line of each.
#[derive(Default)]
struct FileSettings<'a> {
    settings: Vec<LineSetting<'a>>,
    numbers: Vec<usize>,
}

/// A key or a list item that deeper lines belong to.
struct OpenKey<'a> {
    depth: usize,
    name: &'a str,
    /// For a list item without a name, the number of its first line.
    item_start: Option<usize>,
}

impl<'a> FileSettings<'a> {
    fn read(text: &'a str) -> Self {
        let mut file = Self::default();
        let mut open = Vec::new();
        let mut is_in_comment = false;
        for (index, line) in text.lines().enumerate() {
            let code = line.trim();
            let action = code
                .strip_prefix("{{")
                .unwrap_or_default()
                .trim_start_matches(['-', ' ']);
            let is_comment = is_in_comment || action.starts_with("/*");
            is_in_comment = is_comment && !code.contains("*/");
            // An action may follow a comment in its line, and Helm runs the actions within a comment of YAML.
            let is_remark = is_comment && code.split_once("*/").is_none_or(|(_, rest)| !rest.contains("{{"))
                || code.starts_with('#') && !code.starts_with("#!") && !code.contains("{{");
            if !is_remark && !code.is_empty() {
                file.add_line(line, index + 1, &mut open);
            }
        }
        file
    }

    fn add_line(&mut self, line: &'a str, number: usize, open: &mut Vec<OpenKey<'a>>) {
        let mut code = without_comment(line.trim());
        let mut depth = line.len() - line.trim_start().len();
        if code.starts_with("{{") || code.starts_with("{%") {
            // Such a line may stand at any depth without ending a block.
            let path = open.iter().filter(|key| key.depth < depth).map(|key| key.name);
            return self.push(path.chain([""]).collect(), code, number);
        }

        // A list may stand at the depth of its key, so its items count as one deeper.
        while let Some(rest) = code.strip_prefix("- ") {
            open.retain(|key| key.depth <= depth);
            open.truncate(MAX_DEPTH);
            open.push(OpenKey {
                depth: depth + 1,
                name: "",
                item_start: Some(number),
            });
            depth += code.len() - rest.trim_start().len();
            code = rest.trim_start();
        }
        open.retain(|key| key.depth < depth);
        open.truncate(MAX_DEPTH);

        let (key, value) = split_setting(code);
        if key == "name" {
            self.name_item(open, value);
        }
        open.push(OpenKey {
            depth,
            name: key,
            item_start: None,
        });
        self.push(open.iter().map(|key| key.name).collect(), value, number);
    }

    /// Gives the innermost list item its name, also in the lines above that name.
    fn name_item(&mut self, open: &mut [OpenKey<'a>], name: &'a str) {
        let position = open.len().saturating_sub(1);
        let Some(item) = open.last_mut() else { return };
        let Some(start) = item.item_start.take() else { return };
        item.name = name;
        let first = self.numbers.partition_point(|number| *number < start);
        for setting in &mut self.settings[first..] {
            if setting.path.len() > position + 1 {
                setting.path[position] = name;
            }
        }
    }

    fn push(&mut self, path: Vec<&'a str>, value: &'a str, number: usize) {
        // A key that only opens a block says nothing that the lines of the block do not say.
        let opens_block = |last: &mut LineSetting<'_>| {
            last.value.is_empty() && path.len() > last.path.len() && path.starts_with(&last.path)
        };
        if self.settings.pop_if(opens_block).is_some() {
            self.numbers.pop();
        }
        self.settings.push(LineSetting { path, value });
        self.numbers.push(number);
    }
}

/// A `#` may be part of a text in quotes or of an action, so the comment of such a line stays.
fn without_comment(code: &str) -> &str {
    match code.split_once(" #") {
        Some((kept, comment)) if !comment.contains(['"', '\'', '{', '}']) => kept.trim_end(),
        _ => code,
    }
}

/// A line without a key has an empty one.
fn split_setting(code: &str) -> (&str, &str) {
    let pair = code.split_once(": ").or(code.strip_suffix(':').map(|key| (key, "")));
    let (key, value) = pair.filter(|(key, _)| !key.contains([' ', '{'])).unwrap_or(("", code));
    (key.trim_matches('"'), value.trim().trim_matches(['"', '\'']))
}

/// A setting that is added, removed or changed.
struct EditedLine<'a> {
    path: &'a [&'a str],
    before: Option<&'a str>,
    after: Option<&'a str>,
    /// The new line, or the old one of a removal.
    number: usize,
}

fn list_edits<'a>(old: &'a FileSettings<'a>, new: &'a FileSettings<'a>) -> Vec<EditedLine<'a>> {
    let mut edits: Vec<EditedLine<'a>> = Vec::new();
    let operations = capture_diff_slices(Algorithm::Myers, &old.settings, &new.settings);
    for operation in operations.iter().filter(|it| it.tag() != DiffTag::Equal) {
        let first = edits.len();
        edits.extend(operation.old_range().map(|index| EditedLine {
            path: &old.settings[index].path,
            before: Some(old.settings[index].value),
            after: None,
            number: old.numbers[index],
        }));
        for index in operation.new_range() {
            let LineSetting { path, value } = &new.settings[index];
            let added = EditedLine {
                path,
                before: None,
                after: Some(value),
                number: new.numbers[index],
            };
            let mut removed = edits[first..].iter_mut();
            match removed.find(|edit| edit.after.is_none() && edit.path == added.path) {
                Some(edit) => {
                    *edit = EditedLine {
                        before: edit.before,
                        ..added
                    };
                }
                None => edits.push(added),
            }
        }
    }
    edits.retain(|edit| edit.before != edit.after);
    edits
}

/// The number of the first edited line in the `scope` that is not known to be harmless.
pub(super) fn find_doubtful_line(texts: [&str; 2], scope: EditScope, stake: DataStake) -> Option<usize> {
    if texts.iter().any(|text| text.lines().count() > MAX_LINES) {
        return Some(1);
    }
    let [old, new] = texts.map(FileSettings::read);
    let paths = old.settings.iter().map(|setting| &setting.path);
    let old_paths = BTreeSet::from_iter(paths.flat_map(|path| (1..=path.len()).map(|length| &path[..length])));
    let mut edits = list_edits(&old, &new).into_iter();
    let doubtful = edits.find(|edit| edit.is_in(scope) && !edit.is_harmless(stake, &old_paths))?;
    Some(doubtful.number)
}

impl EditedLine<'_> {
    fn values(&self) -> impl Iterator<Item = &str> {
        self.before.into_iter().chain(self.after)
    }

    fn is_below(&self, keys: &str) -> bool {
        self.path.iter().any(|name| lists_word(keys, name))
    }

    fn names_engine(&self) -> bool {
        let mut names = self.path.iter().copied().chain(self.values());
        names.any(|name| chart_engine(name).is_some())
    }

    fn is_in(&self, scope: EditScope) -> bool {
        match scope {
            EditScope::AllLines | EditScope::Effect(_) => true,
            EditScope::Below(keys) => self.is_below(keys),
            EditScope::Actions => self.values().any(|value| value.contains("{{")),
            EditScope::StoreImages => self.is_below("images") && self.names_engine(),
            EditScope::DataSettings => {
                let mut words = self.path.iter().copied().chain(self.values());
                let names_store = self.path.iter().any(|key| mentions_store(key));
                self.names_engine() || names_store || words.any(|text| has_word(text, DATA_WORDS))
            }
            EditScope::Generators => {
                let only_adds = self.before.is_none() && self.is_below("generators") && !self.is_below(NARROWING_KEYS);
                let is_name = self.path.ends_with(&["template", "metadata", "name"]);
                is_name || self.is_below(GENERATING_KEYS) && !only_adds
            }
        }
    }

    fn is_harmless(&self, stake: DataStake, old_paths: &BTreeSet<&[&str]>) -> bool {
        let [old_actions, new_actions] = [self.before, self.after].map(|value| list_actions(value.unwrap_or_default()));
        if old_actions.iter().chain(&new_actions).any(|body| is_control(body)) && old_actions != new_actions {
            return false;
        }
        if self.is_minor_release() {
            return true;
        }

        let [before, after] = match [self.before, self.after] {
            // Nobody knows what the other action prints, so only the path can make the edit harmless.
            [before, Some(_)] if old_actions != new_actions => [before.map(|_| "?"), Some("")],
            values => values,
        }
        .map(Value::from);
        // The list passes the sources and the destination of a deployer, but only because other rules compare them.
        let stake = match stake {
            _ if self.names_engine() => DataStake::Datastore,
            DataStake::Deployer | DataStake::Access => DataStake::Volume,
            DataStake::Datastore | DataStake::Volume | DataStake::Backup => stake,
        };
        let steps = Vec::from_iter(self.path.iter().map(|name| Step::Key((*name).to_owned())));
        let added_from = (0..self.path.len()).find(|last| !old_paths.contains(&self.path[..=*last]));
        ValueEdit::new(&steps, [&before, &after], added_from).is_harmless(stake)
    }

    /// Whether an address or a revision names another release with the same major version, or another commit.
    fn is_minor_release(&self) -> bool {
        let Some((before, after)) = self.before.zip(self.after) else {
            return false;
        };
        let is_revision = self.path.last().is_some_and(|key| has_word(key, "digest ref revision"));
        let is_address = before.starts_with("https://") || before.starts_with("github.com/");
        (is_revision || is_address) && without_minor_numbers(before) == without_minor_numbers(after)
    }
}

fn list_actions(value: &str) -> Vec<&str> {
    let bodies = split_actions(value)
        .into_iter()
        .map(|(_, body)| body.trim_matches(['-', ' ']));
    bodies.filter(|body| !body.is_empty()).collect()
}

/// The words of a text, without hashes and without the numbers that follow a dot.
fn without_minor_numbers(text: &str) -> Vec<&str> {
    const MIN_HASH_LENGTH: usize = 7;
    let is_hash = |word: &str| word.len() >= MIN_HASH_LENGTH && word.chars().all(|c| c.is_ascii_hexdigit());
    let mut words = Vec::new();
    for part in text.split(|c: char| !c.is_ascii_alphanumeric() && c != '.') {
        let is_number = |piece: &str| piece.chars().all(|c| c.is_ascii_digit());
        let pieces = Vec::from_iter(part.split('.'));
        // Four numbers are the address of a host.
        let is_host = pieces.len() == 4 && pieces.iter().all(|piece| is_number(piece));
        let is_kept = |(at, piece): &(usize, &str)| is_host || !is_hash(piece) && (*at == 0 || !is_number(piece));
        words.extend(
            pieces
                .iter()
                .copied()
                .enumerate()
                .filter(is_kept)
                .map(|(_, piece)| piece),
        );
    }
    words
}
