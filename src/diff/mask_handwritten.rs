//! Masks the differences between hand-written manifests. Nothing has verified either side, and a Secret may stand
//! anywhere: in the values of a chart, or in the text of a patch.

use std::collections::BTreeSet;

use aho_corasick::AhoCorasick;
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::{Map, Value};

use super::mask::{MaskedSide, NOT_SHOWN, is_distinctive, is_image};
use super::mask_secrecy::HandwrittenPosition;
use super::{Change, Difference, Masks, SubjectKind};
use crate::knowledge::secrets::search_for_values;
use crate::scan::decode_base64;

/// A shorter secret occurs in other texts by chance, so it is hidden only where it is the whole value.
const MIN_SEARCHED_BYTES: usize = 4;
/// How often a text may hold a document that holds a text. YAML's aliases can multiply the size at each level.
const MAX_DOCUMENT_DEPTH: usize = 3;

impl Masks {
    /// Hides the values of Secrets, credentials, and each of `secrets` wherever it stands.
    pub(crate) fn hide_handwritten(differences: &mut [Difference], secrets: &[String], shows_variables: bool) {
        let changed = changed_secret_values(differences);
        let mut masks = HandwrittenMasks::new(secrets.iter().chain(&changed), shows_variables);
        for difference in differences {
            masks.hide_difference(difference);
        }
    }

    /// Returns a function that hides credentials, and each of `secrets`, in a message.
    pub(crate) fn for_messages(secrets: &[String]) -> impl FnMut(&str) -> String {
        let mut masks = HandwrittenMasks::new(secrets.iter(), false);
        move |message| masks.mask_text(message)
    }
}

/// The values of the Secrets that differ, because another object may repeat them under an innocent name.
fn changed_secret_values(differences: &[Difference]) -> Vec<String> {
    let secrets = differences.iter().filter(|it| it.kind.object_kind() == "Secret");
    let mut values = Vec::new();
    for change in secrets.flat_map(|secret| &secret.changes) {
        for side in change.before.iter().chain(&change.after) {
            match change.at.split(['.', '[']).next() {
                Some("") => values.extend([&side["data"], &side["stringData"]]),
                Some("data" | "stringData") => values.push(side),
                _ => {}
            }
        }
    }

    let entries = values.iter().filter_map(|it| it.as_object()).flat_map(Map::values);
    let texts = entries.chain(values.iter().copied()).filter_map(Value::as_str);
    texts
        .flat_map(|text| decode_base64(text).into_iter().chain([text.to_owned()]))
        .filter(|text| is_distinctive(text) && !text.trim().contains('\n'))
        // A Secret often contains the name of its database, which the report must still show.
        .filter(|text| !differences.iter().any(|it| it.subject.contains(text)))
        .collect()
}

struct HandwrittenMasks<'a> {
    masks: Masks,
    /// The values that are secret wherever they stand.
    known: BTreeSet<&'a str>,
    /// Finds them in a text. `None` if there are too many; every text is then hidden.
    search: Option<AhoCorasick>,
    /// The number of texts around the current value.
    depth: usize,
}

impl<'a> HandwrittenMasks<'a> {
    fn new(secrets: impl Iterator<Item = &'a String>, shows_variables: bool) -> Self {
        let lines = secrets.flat_map(|secret| secret.lines());
        let known: BTreeSet<&str> = lines.map(str::trim).filter(|line| !line.is_empty()).collect();
        let search = search_for_values(known.iter().filter(|secret| secret.len() >= MIN_SEARCHED_BYTES));

        Self {
            masks: Masks::showing_variables(shows_variables),
            known,
            search,
            depth: 0,
        }
    }

    fn hide_difference(&mut self, difference: &mut Difference) {
        for change in &mut difference.changes {
            self.hide_change(&difference.kind, change);
        }
        for name in difference.moved_from.iter_mut().chain([&mut difference.subject]) {
            *name = self.replace_known(name);
        }
        // Lines of a file do not show which object they belong to.
        difference.hunks.clear();
        self.masks.mask_quotations(difference);
    }

    fn hide_change(&mut self, subject: &SubjectKind, change: &mut Change) {
        let position = HandwrittenPosition::of_change(subject, &change.at);
        // As in a comparison with a cluster, a variable shows only if both sides have it.
        let is_paired = change.before.is_some() && change.after.is_some();
        for value in change.before.iter_mut().chain(&mut change.after) {
            let side = if is_paired {
                MaskedSide::Rendered
            } else {
                MaskedSide::UNPAIRED
            };
            self.hide_value(value, position, side);
        }

        change.at = self.mask_name(&change.at);
        change.graded.why = self.mask_text(&change.graded.why).into();
        if let Some(how) = &change.graded.how {
            change.graded.set_how(self.replace_known(how));
        }
    }

    /// `side` applies to a scalar. The variables inside a list or a map count as unpaired.
    fn hide_value(&mut self, value: &mut Value, position: HandwrittenPosition<'_>, side: MaskedSide<'_>) {
        match value {
            Value::Object(map) => self.hide_fields(map, position),
            Value::Array(items) => self.hide_items(items, position),
            Value::String(text) if self.is_hidden(text, position, side) => *text = self.masks.placeholder_for(text),
            Value::String(text) if is_image(position.field.name, text) => *text = self.replace_known(text),
            Value::String(text) => *text = self.mask_document(text),
            Value::Number(number) if self.is_hidden(&number.to_string(), position, side) => {
                *value = self.masks.placeholder_for(&number.to_string()).into();
            }
            Value::Null | Value::Bool(_) | Value::Number(_) => {}
        }
    }

    fn is_hidden(&self, text: &str, position: HandwrittenPosition<'_>, side: MaskedSide<'_>) -> bool {
        if text.is_empty() || position.is_key_name() {
            return false;
        }
        position.is_secret() || self.known.contains(text) || self.masks.is_hidden_whole(text, position.field, side)
    }

    fn hide_fields(&mut self, map: &mut Map<String, Value>, position: HandwrittenPosition<'_>) {
        let text = |key: &str| map.get(key).and_then(Value::as_str).map(str::to_owned);
        let position = position.with_kind(&text("kind").unwrap_or_default());
        let name = text("name").or_else(|| text("key"));
        let pointer = text("op").and(text("path"));

        for (key, mut value) in std::mem::take(map) {
            let inner = match (key.as_str(), &pointer, &name) {
                _ if position.is_secret() => position.enter_key(&key),
                ("value", Some(pointer), _) => HandwrittenPosition::of_pointer(pointer),
                // Helm's parameters are named by their paths.
                ("value", None, Some(name)) if position.field.name == "parameters" => {
                    HandwrittenPosition::of_change(&SubjectKind::Other, name)
                }
                ("value", None, Some(name)) => position.named(name).enter_key(&key),
                _ => position.enter_key(&key),
            };
            if key == "openAPIV3Schema" {
                // A CRD has up to a megabyte of prose, which is slow to search and of no use in a report.
                value = NOT_SHOWN.into();
            } else {
                self.hide_value(&mut value, inner, MaskedSide::UNPAIRED);
            }
            map.insert(self.mask_name(&key), value);
        }
    }

    fn hide_items(&mut self, items: &mut [Value], position: HandwrittenPosition<'_>) {
        let position = position.enter_item();
        let mut previous_option: Option<String> = None;
        for item in items.iter_mut() {
            let option = item.as_str().filter(|word| word.starts_with('-')).map(str::to_owned);
            let inner = match previous_option.as_deref() {
                Some("--from-literal") => position.enter_key("literals"),
                Some(name) if option.is_none() && !name.contains('=') => position.named(name),
                _ => position,
            };
            self.hide_value(item, inner, MaskedSide::UNPAIRED);
            previous_option = option;
        }
        self.masks.mask_command(items);
    }

    /// Masks a text that may be YAML or JSON. It keeps its layout unless one of its fields is hidden.
    fn mask_document(&mut self, text: &str) -> String {
        if self.depth > MAX_DOCUMENT_DEPTH {
            return self.masks.placeholder_for(text);
        }
        let Some(original) = parse_documents(text) else {
            return if text.lines().any(may_introduce_secret) {
                self.masks.placeholder_for(text)
            } else {
                self.mask_text(text)
            };
        };

        let mut masked = original.clone();
        self.depth += 1;
        for document in &mut masked {
            self.hide_value(
                document,
                HandwrittenPosition::of_change(&SubjectKind::Other, ""),
                MaskedSide::UNPAIRED,
            );
        }
        self.depth -= 1;

        match &masked[..] {
            // JSON has nothing but its fields, and searching a large dashboard again would be slow.
            _ if masked == original && serde_json::from_str::<IgnoredAny>(text).is_ok() => text.to_owned(),
            // The fields of YAML do not include its comments.
            _ if masked == original && !has_secret_comment(text) => self.mask_text(text),
            [json] if is_json(text) && text.trim().contains('\n') => format!("{json:#}\n"),
            [json] if is_json(text) => json.to_string(),
            documents => {
                let texts = documents.iter().filter_map(|it| serde_yaml::to_string(it).ok());
                texts.collect::<Vec<_>>().join("---\n")
            }
        }
    }

    /// Masks a key or a path, which may be a URL or an argument.
    fn mask_name(&mut self, name: &str) -> String {
        if name.contains(['=', '@', ' ']) {
            self.mask_text(name)
        } else {
            self.replace_known(name)
        }
    }

    /// Hides credentials and known secrets. A line with both is hidden whole, because either replacement could cut
    /// the other value in two and leave a part of it.
    fn mask_text(&mut self, text: &str) -> String {
        let detected = self.masks.text(text);
        let mut lines = Vec::new();
        for (line, detected) in text.split('\n').zip(detected.split('\n')) {
            lines.push(if line == detected {
                self.replace_known(line)
            } else if self.search.as_ref().is_none_or(|search| search.is_match(line)) {
                self.masks.placeholder_for(line)
            } else {
                detected.to_owned()
            });
        }
        lines.join("\n")
    }

    fn replace_known(&mut self, text: &str) -> String {
        let Some(search) = &self.search else {
            return self.masks.placeholder_for(text);
        };
        let mut replaced = String::new();
        search.replace_all_with(text, &mut replaced, |found, secret, replaced| {
            // A Secret with the user `postgres` must not garble every `postgresql`, which would also reveal it.
            let is_inside_word = text[..found.start()].ends_with(char::is_alphabetic)
                || text[found.end()..].starts_with(char::is_alphabetic);
            if is_inside_word && !is_distinctive(secret) {
                replaced.push_str(secret);
            } else {
                replaced.push_str(&self.masks.placeholder_for(secret));
            }
            true
        });
        replaced
    }
}

fn is_json(text: &str) -> bool {
    text.trim_start().starts_with(['{', '['])
}

/// The maps and lists in a text. `None` if it is anything else, such as a script or a template.
fn parse_documents(text: &str) -> Option<Vec<Value>> {
    if !is_json(text) && !text.contains('\n') {
        return None;
    }
    let parse_yaml = || {
        let documents = serde_yaml::Deserializer::from_str(text);
        documents.map(|document| Value::deserialize(document).ok()).collect()
    };
    let json = serde_json::from_str::<Value>(text).ok();
    let documents = json.map(|json| vec![json]).or_else(parse_yaml)?;
    let is_structured = |document: &Value| document.is_object() || document.is_array() || document.is_null();
    documents.iter().all(is_structured).then_some(documents)
}

fn has_secret_comment(text: &str) -> bool {
    let mut comments = text.lines().filter_map(|line| line.split_once('#'));
    comments.any(|(_, comment)| may_introduce_secret(comment))
}

/// Whether a line suggests that the text around it contains the data of a Secret.
fn may_introduce_secret(line: &str) -> bool {
    const MARKERS: [&str; 5] = ["ENC[", "stringData", "encryptedData", "--from-literal", "kind: Secret"];
    if MARKERS.iter().any(|marker| line.contains(marker)) {
        return true;
    }
    let Some((key, value)) = line.split_once(':') else {
        return false;
    };
    let value = value.trim().trim_matches(['"', '\'']);
    match key.trim_matches([' ', '-', '"']) {
        "path" => value.starts_with("/data"),
        key if value.is_empty() || value.starts_with('{') => {
            matches!(key, "data" | "substitute") || key.to_ascii_lowercase().contains("secret")
        }
        _ => false,
    }
}
