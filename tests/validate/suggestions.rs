//! Applying a suggestion removes its problem and causes no new one. The broken blueprints cover
//! nearly every check.

use std::collections::BTreeMap;
use std::path::Path;

use hagen::blueprint::load::{Input, Loaded, parse};
use hagen::diagnostics::{Diagnostic, Level, Place};
use hagen::document::{Node, NodeKind, Span, Step};
use rayon::prelude::*;
use serde_json::{Map, Value};

use crate::support::{is_full_sweep, sample};

/// Placeholders in suggestions, each with a value that a user might write.
const STANDS_FOR: [(&str, &str); 16] = [
    ("ACCOUNT", "204817395516"),
    ("PROJECT", "another-project"),
    ("REGISTRY/NAME:TAG", "registry.example.com/team/app:7.2.5"),
    ("REGISTRY/", "registry.example.com/team/"),
    (
        "sha256:DIGEST",
        "sha256:4ffcb2f65f3ff6dcfeef66c48dab8b73a12bace44402126ef586fc128398fbb6",
    ),
    ("backup.NAME", "backup.store"),
    (": HOST", ": pg.example.com"),
    ("NAME", "another"),
    ("KEY", "key"),
    ("BUCKET", "another-bucket"),
    ("DIRECTORY", "/srv/another"),
    ("ZONE", "za"),
    ("TEAM", "platform"),
    ("PORT", "17000"),
    (": FILE", ": /etc/another"),
    (": PATH", ": /another"),
];

/// Problems that a correct fix may uncover: the id and the end of the title.
const LEADS_ON: [(&str, &str); 6] = [
    ("BP761", "nor an `endpoint`"),              // A rendered cluster has required fields.
    ("BP017", "`postgres.main.platform`"),       // Each platform has its own required fields.
    ("BP470", "a Google Cloud project"),         // The load balancer then needs a service.
    ("BP017", "`services.api.exposure`"),        // A public service needs a route.
    ("BP017", "`dns.records.api.routing`"),      // By location, one region has to answer the rest.
    ("BP118", "there is no replica to promote"), // More replicas need more hosts.
];

/// How a fix starts if it gives a value to paste.
const SUGGESTION_STARTS: [&str; 4] = ["set `", "add `", "use `", "write `"];

/// Fixes that start like a suggestion, but only name a field or give an item to append to a list.
const NOT_PASTEABLE: [&str; 8] = [
    "set `image` to what runs",
    "set `edge.namespace`",
    "set `edge.gateway.listener`",
    "set `image` and `version`",
    "set `version` to",
    "use `crossRegion`",
    "use `kubernetes`",
    "add `{secretKey:",
];

/// The number of occurrences of each problem.
type ProblemCounts = BTreeMap<(String, Level, String), usize>;

pub(super) fn load(document: &Value) -> Loaded {
    hagen::loading::load(&files(document.to_string()), 0, None)
}

fn files(text: String) -> hagen::blueprint::load::Files {
    parse(vec![Input {
        name: "fixed".to_owned(),
        text,
        directory: None,
    }])
}

fn key(problem: &Diagnostic) -> (String, Level, String) {
    (problem.id.to_string(), problem.level, problem.title.clone())
}

fn count_problems(loaded: &Loaded) -> ProblemCounts {
    let mut counts = ProblemCounts::new();
    loaded
        .problems
        .iter()
        .for_each(|problem| *counts.entry(key(problem)).or_default() += 1);
    counts
}

/// The paths of all maps.
pub(super) fn maps_of(value: &Value, at: &[Step], all: &mut Vec<Vec<Step>>) {
    let here = |step: Step| [at, &[step]].concat();
    match value {
        Value::Object(fields) => {
            all.push(at.to_vec());
            fields
                .iter()
                .for_each(|(key, value)| maps_of(value, &here(Step::Key(key.clone())), all));
        }
        Value::Array(items) => {
            items
                .iter()
                .enumerate()
                .for_each(|(index, item)| maps_of(item, &here(Step::Index(index)), all));
        }
        _ => {}
    }
}

/// `edge.ingress: alb` as a map in a map.
pub(super) fn nested(map: &Map<String, Value>) -> Map<String, Value> {
    let mut all = Map::new();
    for (path, value) in map {
        let (first, rest) = path.split_once('.').unwrap_or((path, ""));
        let inner = if rest.is_empty() {
            value.clone()
        } else {
            Value::Object(nested(&Map::from_iter([(rest.to_owned(), value.clone())])))
        };
        all.insert(first.to_owned(), inner);
    }
    all
}

/// Returns the path to the value at a position in the text.
fn steps_at(node: &Node, span: Span) -> Option<Vec<Step>> {
    if node.span == span {
        return Some(Vec::new());
    }
    let behind = |step: Step, rest: Vec<Step>| std::iter::once(step).chain(rest).collect();
    match &node.kind {
        NodeKind::Map(entries) => entries.iter().find_map(|entry| {
            let step = Step::Key(entry.key.to_string());
            let rest = if entry.key_span == span {
                Some(Vec::new())
            } else {
                steps_at(&entry.value, span)
            };
            rest.map(|rest| behind(step, rest))
        }),
        NodeKind::List(items) => items
            .iter()
            .enumerate()
            .find_map(|(at, item)| Some(behind(Step::Index(at), steps_at(item, span)?))),
        NodeKind::Scalar(_) => None,
    }
}

fn value_at<'a>(document: &'a mut Value, steps: &[Step]) -> Option<&'a mut Value> {
    steps.iter().try_fold(document, |at, step| match step {
        Step::Key(key) => at.get_mut(key.as_str()),
        Step::Index(index) => at.get_mut(*index),
    })
}

/// Writes a patch over a map; a list, a text or a number takes the place of what was there.
pub(super) fn patch(target: &mut Map<String, Value>, written: &Map<String, Value>) {
    for (key, value) in written {
        match (target.get_mut(key), value) {
            (Some(Value::Object(inner)), Value::Object(value)) => patch(inner, value),
            _ => drop(target.insert(key.clone(), value.clone())),
        }
    }
}

/// The parts of a message in backticks, with values for their placeholders.
pub(super) fn code_spans(message: &str) -> Vec<String> {
    let fill = |code: &str| {
        STANDS_FOR
            .iter()
            .fold(code.to_owned(), |code, (name, value)| code.replace(name, value))
    };
    message.split('`').skip(1).step_by(2).map(fill).collect()
}

/// The documents that somebody might write who follows a message.
fn apply_suggestion(document: &Value, problem: &Diagnostic, steps: &[Step]) -> Vec<Value> {
    let fix = problem.fix.clone().unwrap_or_default();
    let mut tried = Vec::new();
    let mut edit = |steps: &[Step], change: &dyn Fn(&mut Value) -> Option<()>| {
        let mut other = document.clone();
        if value_at(&mut other, steps).and_then(change).is_some() {
            tried.push(other);
        }
    };
    let codes = code_spans(&fix);
    let mut maps: Vec<Map<String, Value>> = Vec::new();
    for code in &codes {
        let read = |text: &str| serde_yaml::from_str::<Value>(text).ok();
        let map = if code.contains(": ") {
            read(&format!("{{{code}}}"))
        } else {
            None
        };
        match map {
            Some(Value::Object(map)) => maps.push(map),
            _ => {
                let Some(value) = read(code) else { continue };
                edit(steps, &|at| {
                    *at = value.clone();
                    Some(())
                });
                if let Some((Step::Key(last), above)) = steps.split_last() {
                    edit(above, &|at| {
                        let map = at.as_object_mut()?;
                        let value = map.remove(last)?;
                        map.insert(code.clone(), value);
                        Some(())
                    });
                }
            }
        }
    }
    if maps.len() > 1 {
        let mut all = Map::new();
        maps.iter().for_each(|map| patch(&mut all, map));
        maps.push(all);
    }
    maps.extend(
        maps.iter()
            .filter(|map| map.keys().any(|key| key.contains('.')))
            .map(nested)
            .collect::<Vec<_>>(),
    );
    // Near the place first, then wherever the words send the reader.
    let mut places: Vec<Vec<Step>> = (0..=steps.len()).rev().map(|end| steps[..end].to_vec()).collect();
    maps_of(document, &[], &mut places);
    for map in &maps {
        for place in &places {
            edit(place, &|at| {
                patch(at.as_object_mut()?, map);
                Some(())
            });
        }
    }
    let Some((last, above)) = steps.split_last() else {
        return tried;
    };
    let remove = |at: &mut Value| match last {
        Step::Key(key) => at.as_object_mut()?.remove(key).map(drop),
        Step::Index(index) => at.as_array_mut().map(|items| drop(items.remove(*index))),
    };
    if fix.contains("leave") && fix.contains("out") {
        edit(above, &remove);
    }
    for map in &maps {
        edit(above, &|at| {
            remove(at)?;
            patch(at.as_object_mut()?, map);
            Some(())
        });
    }
    tried
}

/// Whether a message tells what to write, and not only where to look.
fn has_suggestion(problem: &Diagnostic) -> bool {
    let fix = problem.fix.as_deref().unwrap_or_default();
    let starts_with_any = |starts: &[&str]| starts.iter().any(|start| fix.starts_with(start));
    let has_value = starts_with_any(&SUGGESTION_STARTS) && !starts_with_any(&NOT_PASTEABLE) && !fix.contains('…');
    has_value || fix.starts_with("did you mean") || fix == "leave it out"
}

#[test]
fn suggestions_resolve_their_problems() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/broken");
    let mut cases: Vec<_> = std::fs::read_dir(root)
        .unwrap()
        .map(|entry| entry.unwrap().path())
        .collect();
    cases.retain(|case| case.is_file());
    cases.sort();
    let of_case = |case: &std::path::PathBuf| {
        let text = std::fs::read_to_string(case).unwrap();
        let Ok(document @ Value::Object(_)) = serde_yaml::from_str::<Value>(&text) else {
            return (0, Vec::new());
        };
        // The same form as what is written back, so that only what was changed is another text.
        let loaded = load(&document);
        let before = count_problems(&loaded);
        let mut fed = 0;
        let mut left = Vec::new();
        for problem in loaded.problems.iter().filter(|problem| has_suggestion(problem)) {
            let steps = match &problem.primary.place {
                Place::Value(path) | Place::Key(path) => path.steps().to_vec(),
                Place::Span(span) => steps_at(&loaded.document.root, *span).unwrap_or_default(),
            };
            let own = key(problem);
            if LEADS_ON.iter().any(|(id, end)| *id == own.0 && own.2.ends_with(end)) {
                continue;
            }
            fed += 1;
            let followed = apply_suggestion(&document, problem, &steps);
            let new = |other: &Value| {
                let after = count_problems(&load(other));
                let is_new = |(key, count): (&_, &usize)| before.get(key).is_none_or(|before| before < count);
                let new = after
                    .iter()
                    .filter(|counts| counts.0.1 == Level::Error && is_new(*counts));
                let new: Vec<String> = new.map(|((id, _, title), _)| format!("{id} {title}")).collect();
                (after.get(&own) < before.get(&own)).then_some(new)
            };
            if !followed.iter().filter_map(new).any(|new| new.is_empty()) {
                let least = followed.par_iter().filter_map(new).min_by_key(Vec::len);
                let name = case.file_name().unwrap().to_string_lossy();
                let fix = problem.fix.as_deref().unwrap_or_default();
                left.push(format!("{name}: {} {}: {fix}\n    {least:?}", own.0, own.2));
            }
        }
        (fed, left)
    };
    let all: Vec<(usize, Vec<String>)> = sample(cases, 5).par_iter().map(of_case).collect();
    let fed: usize = all.iter().map(|(fed, _)| fed).sum();
    let left: Vec<String> = all.into_iter().flat_map(|(_, left)| left).collect();
    assert!(fed > if is_full_sweep() { 100 } else { 10 }, "only {fed}");
    assert!(left.is_empty(), "{} of {fed}\n{}", left.len(), left.join("\n"));
}
