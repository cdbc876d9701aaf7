//! Masks credentials in diffs. Each gets a number by first appearance: equal ones are recognizable, value and length
//! are hidden, and the output is deterministic.

use std::collections::{BTreeMap, HashMap};

use aho_corasick::AhoCorasick;
use serde_json::Value;

use super::Difference;
use super::SubjectKind;
use super::mask_scope::{MaskScope, ValuePosition};
use crate::blueprint::{credential, secrets};
use crate::knowledge::secrets::{is_distinctive, search_for_values};

/// Stands for a value that was withheld before masking. A number would make all such values look equal.
pub(super) const NOT_SHOWN: &str = "(not shown)";

/// The numbers of the credentials that were seen.
#[derive(Debug, Default)]
pub struct Masks {
    numbers: BTreeMap<String, usize>,
    /// Whether variables that are only deployed show unless they look like credentials.
    shows_variables: bool,
}

/// The side of a change that a value is on.
#[derive(Clone, Copy)]
pub(super) enum MaskedSide<'a> {
    /// With the value that is rendered in its place, or null.
    Deployed(&'a Value),
    Rendered,
    /// A whole new object. It has passed `verify`, so a field such as `secretKey` holds only a name.
    Added,
}

impl MaskedSide<'_> {
    /// A value that the other side does not have.
    pub(super) const UNPAIRED: MaskedSide<'static> = MaskedSide::Deployed(&Value::Null);
}

impl Masks {
    /// The masks for `--show-variables`.
    pub(crate) fn showing_variables(shows_variables: bool) -> Self {
        Self {
            shows_variables,
            ..Self::default()
        }
    }

    /// Hides the credentials in differences, and the values of variables that are only deployed. A value that is hidden
    /// in one difference is hidden in all of them.
    pub fn hide(&mut self, differences: &mut [Difference]) {
        for difference in differences.iter_mut() {
            self.hide_by_position(difference);
        }
        let hidden = self.hidden_values().filter(|value| is_distinctive(value));
        let hidden = Vec::from_iter(hidden.map(str::to_owned));
        if hidden.is_empty() {
            return;
        }
        let search = search_for_values(&hidden);
        for difference in differences {
            self.hide_repetitions(difference, search.as_ref());
        }
    }

    /// The values that have got a placeholder.
    pub(super) fn hidden_values(&self) -> impl Iterator<Item = &str> {
        self.numbers.keys().map(String::as_str)
    }

    fn hide_by_position(&mut self, difference: &mut Difference) {
        for text in difference
            .hunks
            .iter_mut()
            .flat_map(|hunk| [&mut hunk.before, &mut hunk.after])
        {
            *text = self.text(text);
        }
        for change in &mut difference.changes {
            let position = ValuePosition::of_change(&difference.kind, &change.at);
            let is_added = change.before.is_none() && change.at.is_empty();
            if let Some(before) = &mut change.before {
                self.mask_value(
                    before,
                    position,
                    MaskedSide::Deployed(change.after.as_ref().unwrap_or(&Value::Null)),
                );
            }
            if let Some(after) = &mut change.after {
                self.mask_value(
                    after,
                    position,
                    if is_added {
                        MaskedSide::Added
                    } else {
                        MaskedSide::Rendered
                    },
                );
            }
            // A server's error message may quote the value.
            change.graded.why = self.text(&change.graded.why).into();
            // The key of a list item may be a URL or an argument.
            if change.at.contains(['=', '@']) {
                change.at = self.text(&change.at);
            }
        }
    }

    /// Hides the values that `search` finds where fields, reasons and changed lines repeat them without their names.
    fn hide_repetitions(&mut self, difference: &mut Difference, search: Option<&AhoCorasick>) {
        for hunk in &mut difference.hunks {
            hunk.before = self.replace_found(&hunk.before, search);
            hunk.after = self.replace_found(&hunk.after, search);
        }
        for change in &mut difference.changes {
            let field = ValuePosition::of_change(&difference.kind, &change.at).name;
            for value in change.before.iter_mut().chain(&mut change.after) {
                self.replace_in_value(value, field, search);
            }
            let rating = &mut change.graded;
            rating.why = self.replace_found(&rating.why, search).into();
            // The instructions of an unrated change are fixed, and quote nothing.
            if let Some(how) = rating.how.as_ref().filter(|_| rating.is_rated()) {
                rating.how = Some(self.replace_found(how, search).into());
            }
        }
    }

    fn replace_in_value(&mut self, value: &mut Value, field: &str, search: Option<&AhoCorasick>) {
        match value {
            // A variable often repeats the version of its image, which is no secret.
            Value::String(text) if is_image(field, text) => {}
            Value::String(text) => *text = self.replace_found(text, search),
            Value::Number(number) if self.numbers.contains_key(&number.to_string()) => {
                let digits = number.to_string();
                if is_distinctive(&digits) {
                    *value = self.placeholder_for(&digits).into();
                }
            }
            Value::Array(items) => items
                .iter_mut()
                .for_each(|item| self.replace_in_value(item, field, search)),
            Value::Object(map) => map
                .iter_mut()
                .for_each(|(key, inner)| self.replace_in_value(inner, key, search)),
            Value::Null | Value::Bool(_) | Value::Number(_) => {}
        }
    }

    /// Without a `search`, there were too many values to look for, and the whole text is hidden.
    pub(super) fn replace_found(&mut self, text: &str, search: Option<&AhoCorasick>) -> String {
        let Some(search) = search else {
            return self.placeholder_for(text);
        };
        let mut replaced = String::new();
        search.replace_all_with(text, &mut replaced, |found, secret, replaced| {
            // A Secret with the user `postgres` must not garble every `postgresql`, which would also reveal it.
            let is_inside_word = text[..found.start()].ends_with(char::is_alphabetic)
                || text[found.end()..].starts_with(char::is_alphabetic);
            if is_inside_word && !is_distinctive(secret) {
                replaced.push_str(secret);
            } else {
                replaced.push_str(&self.placeholder_for(secret));
            }
            true
        });
        replaced
    }

    /// A unified diff of a file that people may have edited, without the credentials in it.
    pub fn patch(&mut self, diff: &str) -> String {
        let (markers, lines): (Vec<&str>, String) = diff
            .split_inclusive('\n')
            .map(|line| line.split_at(usize::from(line.starts_with([' ', '+', '-']))))
            .unzip();
        markers
            .into_iter()
            .zip(self.text(&lines).split_inclusive('\n'))
            .flat_map(<[&str; 2]>::from)
            .collect()
    }

    /// A text that others wrote, without the credentials in it and with as many lines.
    pub fn text(&mut self, text: &str) -> String {
        let mut in_key = false;
        let text = self.mask_lines(text);
        self.whole_lines(&text, |line| {
            in_key =
                in_key && !line.contains("-----END") || line.contains("-----BEGIN") && line.contains("PRIVATE KEY");
            // A placeholder is no password.
            in_key || credential::in_text(&line.replace("(secret ", "$(")).is_some()
        })
    }

    fn whole_lines(&mut self, text: &str, mut is_hidden: impl FnMut(&str) -> bool) -> String {
        let shown = |line: &str| match line.trim() {
            value if !value.is_empty() && is_hidden(line) => line.replacen(value, &self.placeholder_for(value), 1),
            _ => line.to_owned(),
        };
        text.split_inclusive('\n').map(shown).collect()
    }

    fn mask_value(&mut self, value: &mut Value, position: ValuePosition<'_>, side: MaskedSide<'_>) {
        match value {
            Value::String(text) if self.is_hidden_whole(text, position, side) => *text = self.placeholder_for(text),
            Value::String(text) if is_image(position.name, text) => {}
            // A new fleet has megabytes of scripts and pages, and `verify` has read them.
            Value::String(text) if matches!(side, MaskedSide::Added) && is_plain_file(text, position) => {}
            Value::String(text) => *text = self.mask_embedded_json(text, side).unwrap_or_else(|| self.text(text)),
            Value::Array(items) => self.mask_items(items, position, side),
            Value::Object(map) => {
                let text = |key: &str| map.get(key).and_then(Value::as_str).map(str::to_owned);
                let name = text("name");
                let position = position.with_kind(&text("kind").unwrap_or_default());
                for (key, value) in map {
                    let side = if let MaskedSide::Deployed(rendered) = side {
                        MaskedSide::Deployed(&rendered[key])
                    } else {
                        side
                    };
                    // `{name: DB_PASSWORD, value: …}`
                    let parent = ValuePosition {
                        name: name.as_deref().unwrap_or(position.name),
                        ..position
                    };
                    self.mask_value(value, parent.enter_key(key), side);
                }
            }
            // A PIN is a number.
            Value::Number(number) if self.is_hidden_whole(&number.to_string(), position, side) => {
                *value = Value::from(self.placeholder_for(&number.to_string()));
            }
            Value::Null | Value::Bool(_) | Value::Number(_) => {}
        }
    }

    pub(super) fn is_hidden_whole(&self, text: &str, position: ValuePosition<'_>, side: MaskedSide<'_>) -> bool {
        let name = position.name;
        if position.scope == MaskScope::Opaque {
            return true;
        }
        if text.is_empty() || text == NOT_SHOWN || credential::is_reference(text) && !credential::needs_mask(name, text)
        {
            return false;
        }
        if position.is_variable(text) {
            let is_unknown = matches!(side, MaskedSide::Deployed(Value::Null)) && !self.shows_variables;
            if is_unknown || credential::may_hold_credential_variable(name, text) {
                return true;
            }
        }
        // Some settings are secret only as a line of their file: `user app on >password`.
        let is_secret_line = || {
            let line = format!("{} {text}", position.directive());
            let is_secret = |text: &str| !secrets::find(text, 0..text.len(), &[]).is_empty();
            !text.contains('\n') && is_secret(&line) && !is_secret(text)
        };
        !matches!(side, MaskedSide::Added) && (credential::needs_mask(name, text) || is_secret_line())
    }

    /// Masks an object in one line of JSON, such as the copy that `kubectl apply` keeps in an annotation.
    fn mask_embedded_json(&mut self, text: &str, side: MaskedSide<'_>) -> Option<String> {
        let line = Some(text.trim_end()).filter(|line| line.starts_with('{') && !line.contains('\n'))?;
        let original: Value = serde_json::from_str(line).ok()?;
        let mut masked = original.clone();
        self.mask_value(&mut masked, ValuePosition::of_change(&SubjectKind::Other, ""), side);
        (masked != original).then(|| masked.to_string())
    }

    fn mask_items(&mut self, items: &mut [Value], position: ValuePosition<'_>, side: MaskedSide<'_>) {
        let rendered = if let MaskedSide::Deployed(rendered) = side {
            Some(rendered)
        } else {
            None
        };
        let by_name: HashMap<&str, &Value> = (rendered.and_then(Value::as_array).into_iter().flatten())
            .filter_map(|item| Some((item["name"].as_str()?, item)))
            .collect();
        let mut option: Option<String> = None;
        for (index, item) in items.iter_mut().enumerate() {
            let side = rendered.map_or(side, |rendered| {
                let named = |name| by_name.get(name).copied().unwrap_or(&Value::Null);
                MaskedSide::Deployed(item["name"].as_str().map_or(&rendered[index], named))
            });
            let own = item.as_str().filter(|word| word.starts_with('-')).map(str::to_owned);
            // `["--password", "…"]`
            let name = option
                .as_deref()
                .filter(|option: &&str| own.is_none() && !option.contains('='));
            let inner = if item.is_object() {
                position.enter_item()
            } else {
                position
            };
            self.mask_value(
                item,
                ValuePosition {
                    name: name.unwrap_or(position.name),
                    ..inner
                },
                side,
            );
            option = own;
        }
        self.mask_command(items);
    }

    /// Hides the words of a command that are credentials only by the words before them: `redis-cli -a WORD`.
    pub(super) fn mask_command(&mut self, words: &mut [Value]) {
        let Some(all) = words.iter().map(Value::as_str).collect::<Option<Vec<_>>>() else {
            return;
        };
        let line = all.join(" ");
        let found = secrets::find(&line, 0..line.len(), &[]);
        let mut start = 0;
        for word in words {
            let Value::String(text) = word else { continue };
            let end = start + text.len();
            let next = found.partition_point(|range| range.start < start);
            let is_inside = found.get(next).is_some_and(|range| range.start < end);
            if is_inside
                && !text.contains("$(")
                && !text.contains("(secret")
                && secrets::find(text, 0..text.len(), &[]).is_empty()
            {
                *text = self.placeholder_for(text);
            }
            start = end + 1;
        }
    }

    /// A file in a value, a command, an address: credentials are looked for line by line.
    fn mask_lines(&mut self, text: &str) -> String {
        let mut out = String::with_capacity(text.len());
        let mut from = 0;
        for range in secrets::find(text, 0..text.len(), &secrets::of_secrets(text)) {
            if range.start < from {
                from = from.max(range.end);
                continue;
            }
            out.push_str(&text[from..range.start]);
            out.push_str(&self.placeholder_for(&text[range.clone()]));
            from = range.end;
        }
        out.push_str(&text[from..]);
        // `password: |` has its value in the deeper lines below it.
        let mut block = None;
        self.whole_lines(&out, |line| {
            let depth = line.len() - line.trim_start().len();
            let is_inside = block.is_some_and(|name| depth > name);
            if !is_inside {
                let pair = line.trim_start_matches([' ', '-']).split_once(": ");
                block = pair
                    .filter(|(name, value)| value.starts_with(['|', '>']) && credential::is_probable_name(name))
                    .map(|_| depth);
            }
            is_inside
        })
    }

    pub(super) fn placeholder_for(&mut self, secret: &str) -> String {
        let next = self.numbers.len() + 1;
        format!("(secret {})", self.numbers.entry(secret.to_owned()).or_insert(next))
    }
}

/// Whether a field names an image. The detector would read `valkey:TAG` as a key and its value.
pub(super) fn is_image(field: &str, text: &str) -> bool {
    let (name, digest) = text.split_once("@sha256:").unwrap_or((text, ""));
    (matches!(field, "image" | "imageName") || !digest.is_empty())
        && name.chars().all(|c| c.is_ascii_alphanumeric() || "/:._-".contains(c))
        && digest.chars().all(|c| c.is_ascii_hexdigit())
        && credential::find_tokens(text).is_empty()
}

fn is_plain_file(text: &str, position: ValuePosition<'_>) -> bool {
    let is_file = position.name.is_empty() || position.scope == MaskScope::ConfigEntry && !position.is_variable(text);
    is_file && credential::find_tokens(text).is_empty()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::diff::{Change, ChangeKind, Risk, RiskRating};

    /// The value of a change as it is shown.
    fn masked_value(subject: &str, at: &str, value: Value) -> String {
        let rating = RiskRating::new(Risk::None, "");
        let change = Change {
            at: at.to_owned(),
            what: ChangeKind::Changed,
            before: Some(value),
            after: None,
            owner: None,
            graded: rating,
        };
        let mut difference = Difference::for_test(subject, ChangeKind::Changed, change);
        Masks::default().hide(std::slice::from_mut(&mut difference));
        difference.changes[0]
            .before
            .as_ref()
            .map(Value::to_string)
            .unwrap_or_default()
    }

    #[test]
    fn credentials_are_masked_by_name_and_form() {
        for (subject, at, value) in [
            (
                "Deployment a/b",
                "spec.containers[c].env[DB_PASSWORD].value",
                json!("/c4nary"),
            ),
            (
                "Deployment a/b",
                "spec.containers[c].env[DB_PASSWORD].value",
                json!("/c4nary/+x=="),
            ),
            (
                "Deployment a/b",
                "spec.containers[c].env[DB_PASSWORD].value",
                json!("c4nary.txt"),
            ),
            (
                "Deployment a/b",
                "spec.containers[c].args",
                json!(["--password", "c4nary"]),
            ),
            ("ConfigMap a/b", "data[\"password.txt\"]", json!("c4nary")),
            ("ConfigMap a/b", "data[\".pgpass\"]", json!("db:5432:*:app:c4nary")),
            (
                "Secret a/b",
                "",
                json!({"kind": "Secret", "data": {"type": "c4nary"}, "metadata": {"annotations": {"a": "c4nary"}}}),
            ),
            ("Secret a/b", "stringData.pin", json!("c4nary")),
        ] {
            let output = masked_value(subject, at, value);
            assert!(
                !output.contains("c4nary") && output.contains("(secret "),
                "{at}: {output}"
            );
        }
        assert!(!masked_value("Deployment a/b", "spec.env[PIN_PASSWORD].value", json!(1_234_567)).contains("1234567"));
        for (at, value) in [
            ("spec.env[DB_PASSWORD].value", json!("$(OTHER)")),
            ("spec.env[DB_PASSWORD].value", json!("/run/secrets/db")),
            ("spec.env[DB_PASSWORD_FILE].value", json!("password.txt")),
            ("spec.replicas", json!(3)),
            ("data.path", json!("/etc/app/config")),
        ] {
            assert_eq!(masked_value("Deployment a/b", at, value.clone()), value.to_string());
        }
    }
}
