//! Masks the differences between hand-written manifests. Nothing has verified either side, and a Secret may stand
//! anywhere: in the values of a chart, or in the text of a patch.

use std::collections::BTreeSet;

use aho_corasick::AhoCorasick;
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::{Map, Value};

use super::handwritten::sides::ManifestSides;
use super::mask::{MaskedSide, NOT_SHOWN, is_image};
use super::mask_secrecy::HandwrittenPosition;
use super::{Change, Difference, Masks, SubjectKind};
use crate::knowledge::credential;
use crate::knowledge::secrets::{is_distinctive, search_for_values};
use crate::kubernetes::tree::ObjectTree;
use crate::scan::decode_base64;

/// A shorter secret occurs in other texts by chance, so it is hidden only where it is the whole value.
const MIN_SEARCHED_BYTES: usize = 4;
/// How often a text may hold a document that holds a text. YAML's aliases can multiply the size at each level.
const MAX_DOCUMENT_DEPTH: usize = 3;

/// The masks of one report. What they hide in one place, they hide in every other place.
pub(crate) struct HandwrittenMasks {
    masks: Masks,
    /// The values that are secret wherever they stand.
    known: BTreeSet<String>,
    /// Finds them in a text. `None` if there are too many; every text is then hidden.
    search: Option<AhoCorasick>,
    /// Finds those of them that builds have put into Secrets. An image hides only these, because a variable often
    /// repeats its version.
    search_in_images: Option<AhoCorasick>,
    /// Finds the known values, and also the plain words that are secret. It applies only to values, because in hagen's
    /// own sentences a hidden word could be guessed.
    search_in_values: Option<AhoCorasick>,
    /// The values that were hidden for what they are, and not only because one side lacks their variable.
    credentials: BTreeSet<String>,
    /// The number of texts around the current value.
    depth: usize,
}

/// Each line of a secret is secret by itself.
fn split_secrets<'a>(secrets: impl Iterator<Item = &'a str>) -> BTreeSet<String> {
    let lines = secrets.flat_map(str::lines).map(str::trim);
    lines.filter(|line| !line.is_empty()).map(str::to_owned).collect()
}

fn prepare_search<'a>(values: impl Iterator<Item = &'a String>) -> Option<AhoCorasick> {
    search_for_values(values.filter(|value| value.len() >= MIN_SEARCHED_BYTES))
}

/// Adds the values whose keys name a credential, at any depth.
fn add_named_credentials(value: &Value, found: &mut Vec<String>) {
    for (key, inner) in value.entries() {
        match inner.as_str() {
            Some(text) => found.extend(credential::may_hold_credential(key, text).then(|| text.to_owned())),
            None => add_named_credentials(inner, found),
        }
    }
}

/// The credentials that an edit of a template or a patch may print, although they stay the same and have no row.
fn list_unchanged_credentials(sides: &ManifestSides) -> Vec<String> {
    let mut found = Vec::new();
    for object in sides.environments.iter().flat_map(|it| it.old.iter().chain(&it.new)) {
        let value = &*object.value;
        add_named_credentials(value.at("spec.postBuild.substitute"), &mut found);
        for chart in &object.charts {
            add_named_credentials(&chart.values, &mut found);
        }
        if value["kind"] == "Secret" {
            add_named_credentials(&value["stringData"], &mut found);
            for (key, encoded) in value["data"].entries() {
                let decoded = decode_base64(encoded.text(""));
                found.extend(decoded.filter(|text| credential::may_hold_credential(key, text)));
            }
        }
    }
    found
}

impl HandwrittenMasks {
    /// Hides the values of Secrets and credentials in the differences, and returns the masks for the other texts.
    pub(crate) fn hide_all(differences: &mut [Difference], sides: &ManifestSides, shows_variables: bool) -> Self {
        let built = split_secrets(sides.secrets.iter().map(String::as_str));

        // A first pass over a copy learns what any row hides, because an earlier row may repeat such a value.
        let mut trial = Self::new(&built, BTreeSet::new(), &BTreeSet::new(), shows_variables);
        for difference in differences.iter() {
            trial.hide_difference(&mut difference.clone());
        }
        let mut hidden = list_unchanged_credentials(sides);
        hidden.extend(trial.masks.hidden_values().map(str::to_owned));
        hidden.extend(trial.credentials.iter().filter_map(|text| decode_base64(text)));

        // A Secret often contains the name of its database, which the report must still show.
        let is_name = |text: &str| differences.iter().any(|it| it.subject.contains(text));
        let mut repeated = BTreeSet::from_iter(hidden.iter().map(|text| text.trim().to_owned()));
        repeated.retain(|text| is_distinctive(text) && !is_name(text));
        let mut words = trial.credentials;
        words.retain(|text| !matches!(text.as_str(), "true" | "false" | "null") && !is_name(text));

        let mut masks = Self::new(&built, repeated, &words, shows_variables);
        for difference in differences {
            masks.hide_difference(difference);
        }
        masks
    }

    fn new(
        built: &BTreeSet<String>,
        mut known: BTreeSet<String>,
        words: &BTreeSet<String>,
        shows_variables: bool,
    ) -> Self {
        known.extend(built.iter().cloned());
        Self {
            masks: Masks::showing_variables(shows_variables),
            search: prepare_search(known.iter()),
            search_in_images: prepare_search(built.iter()),
            search_in_values: prepare_search(known.union(words)),
            known,
            credentials: BTreeSet::new(),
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
            Value::String(text) if self.is_hidden(text, position, side) => *text = self.hide_whole(text, position),
            Value::String(text) if is_image(position.field.name, text) => {
                *text = self.masks.replace_found(text, self.search_in_images.as_ref());
            }
            Value::String(text) => *text = self.mask_document(text),
            Value::Number(number) if self.is_hidden(&number.to_string(), position, side) => {
                *value = self.hide_whole(&number.to_string(), position).into();
            }
            Value::Null | Value::Bool(_) | Value::Number(_) => {}
        }
    }

    fn hide_whole(&mut self, text: &str, position: HandwrittenPosition<'_>) -> String {
        if position.is_secret() || credential::needs_mask(position.field.name, text) {
            self.credentials.insert(text.to_owned());
        }
        self.masks.placeholder_for(text)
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
                self.mask_value_text(text)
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
            _ if masked == original && !has_secret_comment(text) => self.mask_value_text(text),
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

    /// Masks a sentence of the report, which may quote a file or a value.
    pub(crate) fn mask_text(&mut self, text: &str) -> String {
        hide_in_lines(&mut self.masks, text, self.search.as_ref())
    }

    fn mask_value_text(&mut self, text: &str) -> String {
        hide_in_lines(&mut self.masks, text, self.search_in_values.as_ref())
    }

    fn replace_known(&mut self, text: &str) -> String {
        self.masks.replace_found(text, self.search.as_ref())
    }
}

/// Hides credentials, and what `search` finds. A line with both is hidden whole, because either replacement could cut
/// the other value in two and leave a part of it.
fn hide_in_lines(masks: &mut Masks, text: &str, search: Option<&AhoCorasick>) -> String {
    let detected = masks.text(text);
    let mut lines = Vec::new();
    for (line, detected) in text.split('\n').zip(detected.split('\n')) {
        let searched = masks.replace_found(line, search);
        // After the first pass the search also knows the credentials, so both usually agree.
        lines.push(if line == detected || searched == detected {
            searched
        } else if searched == line {
            detected.to_owned()
        } else {
            masks.placeholder_for(line)
        });
    }
    lines.join("\n")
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
