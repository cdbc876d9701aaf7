//! Converts the results of Rego rules into findings with a location in the blueprint.

use std::collections::HashMap;

use regorus::Value;
use serde_json::Value as Json;

use super::limits;
use super::load::RegoRule;
use super::subject::Subject;
use crate::diagnostics::{Diagnostic, Level, Place};
use crate::document::Path;
use crate::rules::policy::OWN;

/// One result of a rule.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Message {
    /// The first line.
    title: String,
    /// The remaining lines, and `why`.
    details: Vec<String>,
    fix: Option<String>,
    /// The field of the blueprint that it names.
    path: Option<Path>,
}

/// The results that a rule gives: texts, or objects with `msg`; in conftest's way a set or a list of them.
pub(crate) fn parse_messages(value: &Value) -> Result<Vec<Message>, String> {
    if matches!(value, Value::Undefined | Value::Bool(false) | Value::Null) {
        return Ok(Vec::new());
    }
    let items: Vec<&Value> = match value {
        Value::Set(set) => set.iter().collect(),
        Value::Array(list) => list.iter().collect(),
        _ => return Err("it returns neither a set nor a list of messages, so it could never fail".to_owned()),
    };
    let mut messages = Vec::new();
    for item in items {
        let json = serde_json::to_value(item).map_err(|error| format!("a result is not a JSON value: {error}"))?;
        messages.extend(parse_message(&json)?);
    }
    Ok(messages)
}

fn parse_message(json: &Json) -> Result<Option<Message>, String> {
    let text = |key: &str| json.get(key).and_then(Json::as_str);
    let body = match json {
        Json::String(body) => body,
        Json::Object(_) => text("msg").ok_or("a result is an object without a string `msg`")?,
        _ => return Err("a result is neither a string nor an object with `msg`".to_owned()),
    };
    let body = truncate_message(body.trim());
    let mut lines = body.lines();
    // conftest treats an empty message as a pass.
    let Some(title) = lines.next() else { return Ok(None) };
    let mut more: Vec<String> = lines
        .filter(|line| !line.trim().is_empty())
        .map(str::to_owned)
        .collect();
    more.extend(text("why").map(truncate_message));
    let path = json
        .get("path")
        .filter(|_| json.is_object())
        .map(parse_path)
        .transpose()?;
    Ok(Some(Message {
        title: title.trim_end().to_owned(),
        details: more,
        fix: text("fix").map(truncate_message),
        path,
    }))
}

fn truncate_message(text: &str) -> String {
    let mut short: String = text.chars().take(limits::MESSAGE).collect();
    if short.len() < text.len() {
        short.push('…');
    }
    short
}

/// Parses `services.api.replicas`, or the same as a list. A leading `blueprint`, as in `input`, is dropped.
fn parse_path(json: &Json) -> Result<Path, String> {
    let path = match json {
        Json::String(text) => {
            let text = text.strip_prefix("blueprint.").unwrap_or(text);
            text.parse::<Path>()
                .map_err(|error| format!("its `path` {text:?} cannot be read: {error}"))?
        }
        Json::Array(steps) => {
            let skipped = usize::from(steps.first().and_then(Json::as_str) == Some("blueprint"));
            steps
                .iter()
                .skip(skipped)
                .try_fold(Path::root(), |path, step| match step {
                    Json::String(key) => Ok(path.key(key)),
                    Json::Number(index) => {
                        let index = index.as_u64().and_then(|index| usize::try_from(index).ok());
                        index
                            .map(|index| path.index(index))
                            .ok_or("its `path` has a number that is not a list index")
                    }
                    _ => Err("its `path` has a step that is neither a name nor a number"),
                })?
        }
        _ => return Err("its `path` is neither a string nor a list".to_owned()),
    };
    Ok(path)
}

/// The id of a rule: what levels, waivers and reports call it.
pub(crate) fn rule_id(rule: &RegoRule) -> String {
    let plain = |c: char| {
        if c.is_ascii_alphanumeric() || matches!(c, '_' | '-' | '.') {
            c
        } else {
            '-'
        }
    };
    let package: String = rule.package.name.chars().map(plain).collect();
    format!("{OWN}.{package}.{}", rule.name)
}

/// The findings of a run. Equal messages about objects from one part of the blueprint are merged.
#[derive(Default)]
pub(crate) struct Findings {
    found: Vec<GroupedRegoFinding>,
    known: HashMap<(String, String, String), usize>,
}

struct GroupedRegoFinding {
    diagnostic: Diagnostic,
    /// The rule's name and location.
    rule: String,
    details: Vec<String>,
    objects: Vec<String>,
}

impl Findings {
    pub(crate) const fn len(&self) -> usize {
        self.found.len()
    }

    /// Adds one result of a rule.
    pub(crate) fn add(&mut self, rule: &RegoRule, at: &str, level: Level, subject: &Subject, message: Message) {
        // `path` names a blueprint field only if the input is the blueprint.
        let place = match (&subject.object, message.path) {
            (None, Some(path)) => Place::Value(path),
            _ => subject.place.clone(),
        };
        let object = subject
            .object
            .as_ref()
            .map(|object| format!("{} in {}", object.name, object.file));
        let key = (rule.path(), message.title.clone(), format!("{place:?}"));
        if let Some(found) = self.known.get(&key).and_then(|at| self.found.get_mut(*at)) {
            found.objects.extend(object);
            return;
        }
        self.known.insert(key, self.found.len());
        let mut diagnostic = Diagnostic::new(rule_id(rule), level, place, message.title);
        diagnostic.fix = message.fix;
        let objects = object.into_iter().collect();
        self.found.push(GroupedRegoFinding {
            diagnostic,
            rule: at.to_owned(),
            details: message.details,
            objects,
        });
    }

    pub(crate) fn into_diagnostics(self) -> Vec<Diagnostic> {
        self.found
            .into_iter()
            .map(GroupedRegoFinding::into_diagnostic)
            .collect()
    }
}

impl GroupedRegoFinding {
    fn into_diagnostic(self) -> Diagnostic {
        let mut diagnostic = self.diagnostic;
        let mut why = self.details;
        if let Some((first, others)) = self.objects.split_first() {
            diagnostic.primary.text.clone_from(first);
            const SHOWN: usize = 3;
            if !others.is_empty() {
                let mut named: Vec<&str> = others.iter().take(SHOWN).map(String::as_str).collect();
                let rest = format!("{} more", others.len().saturating_sub(SHOWN));
                if others.len() > SHOWN {
                    named.push(&rest);
                }
                why.push(format!("this also applies to {}", named.join(", ")));
            }
        }
        why.push(format!("rule {}", self.rule));
        diagnostic.why = Some(why.join("\n"));
        diagnostic
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse_json(json: &str) -> Result<Vec<Message>, String> {
        parse_messages(&Value::from_json_str(json).unwrap())
    }

    #[test]
    fn results_are_texts_or_objects_with_a_message() {
        let all = parse_json(r#"["one", {"msg": "two\n\nthree", "fix": "four", "path": ["blueprint", "a.b", 0]}, ""]"#)
            .unwrap();
        assert_eq!(all.len(), 2);
        assert_eq!((all[0].title.as_str(), all[1].title.as_str()), ("one", "two"));
        assert_eq!(
            (all[1].details.as_slice(), all[1].fix.as_deref()),
            (&["three".to_owned()][..], Some("four"))
        );
        assert_eq!(all[1].path.as_ref().unwrap().to_string(), "\"a.b\"[0]");
        assert!(
            parse_json("false").unwrap().is_empty()
                && parse_json("[]").unwrap().is_empty()
                && parse_json("null").unwrap().is_empty()
        );
        for wrong in [
            "true",
            "\"x\"",
            "{\"x\": true}",
            "[1]",
            "[{\"msg\": 1}]",
            "[{}]",
            r#"[{"msg": "x", "path": "a..b"}]"#,
            r#"[{"msg": "x", "path": [-1]}]"#,
            r#"[{"msg": "x", "path": 1}]"#,
        ] {
            assert!(parse_json(wrong).is_err(), "{wrong}");
        }
        let long = parse_json(&format!("[\"{}\"]", "é".repeat(limits::MESSAGE + 1))).unwrap();
        assert_eq!(long[0].title.chars().count(), limits::MESSAGE + 1);
    }
}
