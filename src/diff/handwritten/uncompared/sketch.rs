//! Reads the objects of a template that hagen cannot render, well enough to tell whether they hold data.
//!
//! Every branch counts. An action within a line becomes a name made of its words, and any other action is left out.

use std::rc::Rc;

use serde_json::{Value, json};

use crate::diff::ManifestLine;
use crate::diff::handwritten::sides::ManifestObject;
use crate::document::{Source, plain, yaml};
use crate::knowledge::keys::split_words;
use crate::kubernetes::tree::ObjectTree;

/// The actions that open, divide or end a block.
const CONTROL_WORDS: [&str; 8] = ["block", "define", "else", "end", "for", "if", "range", "with"];

/// One document of a template.
pub(super) struct SketchedObject<'a> {
    pub object: ManifestObject,
    pub text: &'a str,
    /// The actions that stand for lines which the object lacks. It is the whole text if that cannot be read.
    pub omitted: String,
}

/// Whether the text between the braces of an action decides which lines are printed.
pub(super) fn is_control(body: &str) -> bool {
    let first = body.trim_matches(['-', ' ']).split(' ').next().unwrap_or_default();
    CONTROL_WORDS.contains(&first)
}

/// Splits a text into its literal parts, each with the body of the action that follows it. The last body is empty.
pub(super) fn split_actions(mut text: &str) -> Vec<(&str, &str)> {
    let mut parts = Vec::new();
    let opens_action = |text: &str, at: usize| text[at + 1..].starts_with(['{', '%']);
    while let Some((start, _)) = text.match_indices('{').find(|(at, _)| opens_action(text, *at)) {
        let closing = if text[start..].starts_with("{{") { "}}" } else { "%}" };
        let inside = &text[start + 2..];
        let (body, rest) = inside.split_once(closing).unwrap_or((inside, ""));
        parts.push((&text[..start], body));
        text = rest;
    }
    parts.push((text, ""));
    parts
}

pub(super) fn sketch_objects(template: &str) -> Vec<SketchedObject<'_>> {
    template.split("\n---").filter_map(sketch_document).collect()
}

fn sketch_document(text: &str) -> Option<SketchedObject<'_>> {
    let (masked, mut omitted) = mask_actions(text);
    let documents = yaml::parse_foreign(&Source::new("", masked.as_str()), 0).documents;
    let parsed = documents.iter().map(plain::json).find(|it| it["kind"].is_string());
    let mut value = parsed.or_else(|| {
        text.clone_into(&mut omitted);
        read_type(&masked)
    })?;

    // The objects of one chart share their namespace, however each template spells it.
    let name = Some(value.text("metadata.name")).filter(|name| !name.is_empty());
    let metadata = json!({ "name": name.unwrap_or("unnamed") });
    value["metadata"] = metadata;
    let object = ManifestObject::new(Rc::new(value), Rc::new(|_| ManifestLine::default()));
    Some(SketchedObject { object, text, omitted })
}

/// Returns the text as YAML, and the actions that are left out of it.
fn mask_actions(text: &str) -> (String, String) {
    let mut masked = String::new();
    let mut omitted = String::new();
    let mut is_within_line = false;
    for (literal, body) in split_actions(text) {
        masked.push_str(literal);
        let last_line = literal.rsplit('\n').next().unwrap_or_default();
        is_within_line = is_within_line && !literal.contains('\n') || !last_line.trim().is_empty();
        if is_within_line && !is_control(body) && !body.contains("indent") && !body.contains("/*") {
            masked.push_str(&split_words(body).join("-"));
        } else if !is_control(body) {
            omitted.push_str(body);
        }
    }
    (masked, omitted)
}

/// An object that has only the type which the text gives it.
fn read_type(text: &str) -> Option<Value> {
    let read = |key: &str| {
        text.lines()
            .find_map(|line| Some(line.strip_prefix(key)?.trim().trim_matches('"')))
    };
    Some(json!({ "apiVersion": read("apiVersion:").unwrap_or("v1"), "kind": read("kind:")? }))
}
