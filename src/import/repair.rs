//! Takes the values that the language refuses out of an imported blueprint, so that one of them cannot block the rest.
//!
//! Each removal is recorded in a field: the item is then not judged in full, and a workload is no longer rendered.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::origins::LocatedOrigins;
use super::writing::CommentedYaml;
use crate::diagnostics::{Diagnostic, Level, Place, limit};
use crate::document::node::Entry;
use crate::document::{Document, Node, Path, Step, plain};
use crate::path;

/// The fields of a service on which no verdict rests, once its needs are known.
const INERT_FIELDS: [&str; 9] = [
    "env",
    "args",
    "command",
    "order",
    "image",
    "metadata",
    "serviceMetadata",
    "serviceName",
    "autoscalerMetadata",
];

/// The text without the refused values; `None` if no error lies in a service, a store or a claim.
pub(crate) fn remove_refused(document: &Document, problems: &[Diagnostic], origins: &LocatedOrigins) -> Option<String> {
    let root = &document.root;
    let text = &document.sources.first()?.text;
    let mut refused: BTreeMap<(String, String), BTreeMap<Path, &str>> = BTreeMap::new();
    for problem in problems
        .iter()
        .filter(|problem| problem.level == Level::Error && problem.id != limit::STOPPED)
    {
        let at = written_field(root, &problem.primary.place);
        if let [Step::Key(section), Step::Key(name), ..] = at.steps()
            && ["services", "stores", "claims"].contains(&section.as_str())
        {
            refused
                .entry((section.clone(), name.clone()))
                .or_default()
                .insert(at.clone(), &problem.id);
        }
    }
    let mut edits = BTreeMap::new();
    let mut unread = BTreeSet::new();
    for ((section, name), fields) in &refused {
        let entry = root.get(section)?.entry(name)?;
        let mut item = plain::json(&entry.value);
        let mut out = CommentedYaml::default();
        let object = origins
            .find(&path![section, name])
            .map(|it| format!("{}/{}", it.origin.kind, it.origin.name));
        for (at, id) in fields {
            let note = format!("`{at}` is left out, because hagen cannot use the value in the sources ({id})");
            out.push_comment(2, &format!("{note}."));
            let steps = &at.steps()[2..];
            let removed = remove_field(&mut item, steps);
            if item.get("adopted").is_some() {
                record_in_service(&mut item["adopted"], (steps, removed), note, object.as_deref());
            } else if section == "stores" && item.is_object() {
                append_unread(&mut item, note);
            } else {
                item = if section == "services" { Value::Null } else { item };
                unread.insert(format!("{name}: {note}"));
            }
        }
        if !item.is_null() {
            out.push_entry(2, name, &item);
        }
        edits.insert(entry_lines(text, entry), out.into_text());
    }
    if !unread.is_empty() {
        let entry = root.entry("assessment");
        let mut out = CommentedYaml::default();
        let mut section = entry.map_or_else(|| json!({}), |entry| plain::json(&entry.value));
        unread.into_iter().for_each(|note| append_unread(&mut section, note));
        out.push_entry(0, "assessment", &section);
        edits.insert(
            entry.map_or((text.len(), text.len()), |entry| entry_lines(text, entry)),
            out.into_text(),
        );
    }
    let mut repaired = String::new();
    let mut from = 0;
    for ((start, end), new) in &edits {
        repaired.extend([&text[from..*start], new]);
        from = *end;
    }
    (!edits.is_empty()).then(|| remove_empty_sections(&(repaired + &text[from..])))
}

/// The first error of each service with a `kubernetes` block. Such a service loses no value: it stays adopted.
pub(crate) fn find_refused_services(document: &Document, problems: &[Diagnostic]) -> BTreeMap<String, String> {
    let mut refused = BTreeMap::new();
    for problem in problems
        .iter()
        .filter(|problem| problem.level == Level::Error && problem.id != limit::STOPPED)
    {
        if let [Step::Key(section), Step::Key(name), field @ ..] =
            written_field(&document.root, &problem.primary.place).steps()
            && document.root.locate(&path![section, name, "kubernetes"]).whole
        {
            let field = path![name].join(field);
            refused
                .entry(name.clone())
                .or_insert_with(|| format!("{} ({} at `{field}`)", problem.title, problem.id));
        }
    }
    refused
}

/// Each error with its id and field, which stay the same when other entries move its line.
pub(crate) fn describe_errors(document: &Document, problems: &[Diagnostic]) -> Vec<String> {
    let mut errors = Vec::new();
    for problem in problems {
        if problem.level == Level::Error && problem.id != limit::STOPPED {
            let field = written_field(&document.root, &problem.primary.place);
            errors.push(format!("{} ({} at `{field}`)", problem.title, problem.id));
        }
    }
    errors
}

fn record_in_service(adopted: &mut Value, (steps, removed): (&[Step], Value), note: String, object: Option<&str>) {
    let mut keys = steps.iter().filter_map(|step| {
        if let Step::Key(key) = step {
            Some(key.as_str())
        } else {
            None
        }
    });
    let field = keys.find(|key| *key != "adopted").unwrap_or_default();
    // These fields only describe the workload, so it still renders as it runs.
    if !["needs", "places", "unread", "eligibleNodes", "unmanaged"].contains(&field) && adopted["unmanaged"].is_null() {
        adopted["unmanaged"] = object.unwrap_or("Deployment/unknown").into();
    }
    if field == "image" {
        adopted["image"] = if steps.len() == 1 { removed } else { "unknown".into() };
    }
    if !INERT_FIELDS.contains(&field) {
        append_unread(adopted, note);
    }
}

fn append_unread(parent: &mut Value, note: String) {
    match &mut parent["unread"] {
        Value::Array(notes) => notes.push(note.into()),
        other => *other = json!([note]),
    }
}

fn remove_field(value: &mut Value, steps: &[Step]) -> Value {
    let removed = match steps {
        [] => Some(value.take()),
        [Step::Key(key)] => value.as_object_mut().and_then(|fields| fields.shift_remove(key)),
        [Step::Key(key), rest @ ..] => value.get_mut(key).map(|inner| remove_field(inner, rest)),
        [Step::Index(at), rest @ ..] => value.get_mut(at).map(|inner| remove_field(inner, rest)),
    };
    removed.unwrap_or_default()
}

/// The nearest field that exists. A list goes as a whole, because the positions of its items have a meaning.
fn written_field(root: &Node, place: &Place) -> Path {
    let at = match place {
        Place::Key(at) | Place::Value(at) => at.clone(),
        Place::Span(span) => root.path_of_span(*span, Path::root()),
    };
    let is_field = |at: &Path| matches!(at.steps().last(), Some(Step::Key(_))) && root.locate(at).whole;
    std::iter::successors(Some(at), Path::parent)
        .find(is_field)
        .unwrap_or_default()
}

/// The bytes from the line of a key to the last line that is indented further.
fn entry_lines(text: &str, entry: &Entry) -> (usize, usize) {
    let key = entry.key_span.start as usize;
    let start = text[..key].rfind('\n').map_or(0, |at| at + 1);
    let deeper = " ".repeat(key - start + 1);
    let lines = text[start..].split_inclusive('\n').enumerate();
    let own = lines.take_while(|(at, line)| *at == 0 || line.starts_with(&deeper));
    (start, start + own.map(|(_, line)| line.len()).sum::<usize>())
}

/// A key without entries would be null, which is no section.
fn remove_empty_sections(text: &str) -> String {
    let mut kept = Vec::new();
    let mut has_entries = false;
    for line in text.split_inclusive('\n').rev() {
        let is_content = !line.trim().is_empty() && !line.trim_start().starts_with('#');
        if has_entries || !is_content || !line.ends_with(":\n") {
            kept.push(line);
        }
        if is_content {
            has_entries = line.starts_with(' ');
        }
    }
    kept.into_iter().rev().collect()
}
