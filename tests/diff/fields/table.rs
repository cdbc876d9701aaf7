//! Reads the bases and the tables, and applies a row's edit.

use std::path::Path;

use serde_json::{Value, json};

use super::schema;

const DIRECTORY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/diff/fields");

fn read_text(name: &str) -> String {
    let text = std::fs::read_to_string(Path::new(DIRECTORY).join(name)).unwrap();
    text.replace("@OLD", &format!("@sha256:{}", "5e1c7a90".repeat(8)))
        .replace("@NEW", &format!("@sha256:{}", "d4b32f68".repeat(8)))
}

/// The parts of blueprints in `bases.yaml`.
pub(super) struct Bases(Value);

impl Bases {
    pub(super) fn read() -> Self {
        Self(serde_yaml::from_str(&read_text("bases.yaml")).unwrap())
    }

    /// The blueprint of a name such as `cnpg+standby`.
    pub(super) fn compose(&self, names: &str) -> Value {
        let mut blueprint = self.0["common"].clone();
        self.add_parts(&mut blueprint, names);
        blueprint
    }

    fn add_parts(&self, blueprint: &mut Value, names: &str) {
        for name in names.split('+') {
            let mut part = self.0[name]
                .as_object()
                .unwrap_or_else(|| panic!("bases.yaml has no `{name}`"))
                .clone();
            if let Some(parents) = part.shift_remove("extends") {
                self.add_parts(blueprint, parents.as_str().unwrap());
            }
            merge_patch(blueprint, &part.into());
        }
    }
}

/// RFC 7386, except that a number as a key selects an item of a list.
fn merge_patch(target: &mut Value, patch: &Value) {
    let Some(entries) = patch.as_object() else {
        return target.clone_from(patch);
    };
    if !target.is_object() && !target.is_array() {
        *target = json!({});
    }
    for (key, value) in entries {
        match &mut *target {
            Value::Array(items) => merge_patch(&mut items[key.parse::<usize>().unwrap()], value),
            Value::Object(fields) if value.is_null() => drop(fields.shift_remove(key)),
            fields => merge_patch(&mut fields[key], value),
        }
    }
}

#[derive(Clone)]
struct Assignment {
    keys: Vec<String>,
    value: Value,
}

impl Assignment {
    fn parse(section: &str, text: &str) -> Result<Self, String> {
        let (path, value) = text.trim().split_once(" = ").ok_or("write `PATH = VALUE`")?;
        let path = if path.starts_with('.') {
            path.to_owned()
        } else {
            format!("{section}.{path}")
        };
        let mut is_quoted = false;
        let keys = path.trim_start_matches('.').split(|character: char| {
            is_quoted ^= character == '"';
            character == '.' && !is_quoted
        });
        let keys = keys.map(|key| key.trim_matches('"').to_owned()).collect();
        Ok(Self {
            keys,
            value: serde_yaml::from_str(value).map_err(|error| error.to_string())?,
        })
    }

    fn to_patch(&self) -> Value {
        self.keys.iter().rev().fold(self.value.clone(), |value, key| {
            Value::from_iter([(key.clone(), value)])
        })
    }

    fn value_in<'a>(&self, blueprint: &'a Value) -> Option<&'a Value> {
        self.keys.iter().try_fold(blueprint, |node, key| {
            node.get(key).or_else(|| node.get(key.parse::<usize>().ok()?))
        })
    }
}

/// One row on one base.
pub(super) struct Case {
    place: String,
    /// The field of the first assignment.
    pub(super) field: String,
    edit: Vec<Assignment>,
    pub(super) base: String,
    pub(super) expected: String,
}

impl Case {
    pub(super) fn label(&self) -> String {
        format!("{} {} on {}", self.place, self.field, self.base)
    }

    pub(super) fn apply(&self, base: &Value) -> Result<Value, String> {
        let mut edited = base.clone();
        self.edit
            .iter()
            .for_each(|assignment| merge_patch(&mut edited, &assignment.to_patch()));
        let own = &self.edit[0];
        let default = schema::default_value(&self.field);
        if own.value_in(base).unwrap_or(default) == own.value_in(&edited).unwrap_or(default) {
            return Err("the edit does not change its field".to_owned());
        }
        Ok(edited)
    }
}

pub(super) fn read_cases() -> Vec<Case> {
    let names = std::fs::read_dir(DIRECTORY)
        .unwrap()
        .map(|entry| entry.unwrap().file_name().into_string().unwrap());
    let mut cases = Vec::new();
    let mut errors = Vec::new();
    for name in names.filter(|name| name.ends_with(".txt")) {
        let text = read_text(&name);
        let mut heading = ("", "");
        for (number, line) in (1..)
            .zip(text.lines())
            .filter(|(_, line)| !line.is_empty() && !line.starts_with('#'))
        {
            if let Some(next) = line.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
                heading = next;
                continue;
            }
            let place = format!("{name}:{number}");
            match parse_row(&place, heading, line) {
                Ok(row) => cases.extend(row),
                Err(why) => errors.push(format!("{place}: {why}")),
            }
        }
    }
    assert!(errors.is_empty(), "{}", errors.join("\n"));
    cases
}

fn parse_row(place: &str, (section, default_bases): (&str, &str), line: &str) -> Result<Vec<Case>, String> {
    let (edit, expectations) = line.rsplit_once(" | ").ok_or("write `EDIT | RISK`")?;
    let edit = edit
        .split("; ")
        .map(|text| Assignment::parse(section, text))
        .collect::<Result<Vec<_>, _>>()?;
    let field = schema::find_field(&edit[0].keys).ok_or("the language has no such field")?;
    let mut cases = Vec::new();
    for expectation in expectations.split(',').map(str::trim) {
        let (expected, bases) = expectation.split_once(' ').unwrap_or((expectation, default_bases));
        if bases.trim().is_empty() {
            return Err(format!("name a base after `{expected}` or in the heading"));
        }
        cases.extend(bases.split_whitespace().map(|base| Case {
            place: place.to_owned(),
            field: field.to_owned(),
            edit: edit.clone(),
            base: base.to_owned(),
            expected: expected.to_owned(),
        }));
    }
    Ok(cases)
}
