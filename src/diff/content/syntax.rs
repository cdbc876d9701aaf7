//! Reads the common syntaxes into trees of settings. A text that cannot be read whole gives `None`.

use serde_json::{Map, Value};

use crate::document::{Source, plain, yaml};

pub(super) fn parse_yaml(text: &str) -> Option<Value> {
    let yaml::ParsedYaml { documents, problems } = yaml::parse_foreign(&Source::new(String::new(), text.to_owned()), 0);
    let [document] = &documents[..] else { return None };
    problems.is_empty().then(|| plain::json(document))
}

pub(super) fn parse_json(text: &str) -> Option<Value> {
    serde_json::from_str(text).ok()
}

/// Options by section, as systemd, sysctl, PgBouncer and pgBackRest have them.
pub(super) fn parse_ini(text: &str) -> Option<Value> {
    let mut settings = Value::Object(Map::new());
    let entries = crate::verify::ini::read_entries(text).0;
    let options = code_lines(text).filter(|line| !line.starts_with(['[', ';'])).count();
    for entry in &entries {
        let path = [entry.section, entry.key];
        insert_setting(
            &mut settings,
            &path[usize::from(entry.section.is_empty())..],
            entry.value,
        )?;
    }
    (options == entries.len()).then_some(settings)
}

/// The lines that are neither empty nor comments, trimmed.
pub(super) fn code_lines(text: &str) -> impl Iterator<Item = &str> {
    text.lines()
        .map(str::trim)
        .filter(|line| !line.is_empty() && !line.starts_with('#'))
}

/// Adds a setting. A repeated one becomes a list. `None` if a group and a setting have the same name.
pub(super) fn insert_setting(settings: &mut Value, path: &[&str], value: &str) -> Option<()> {
    let (name, groups) = path.split_last()?;
    let mut group = settings.as_object_mut()?;
    for key in groups {
        group = group
            .entry(*key)
            .or_insert_with(|| Value::Object(Map::new()))
            .as_object_mut()?;
    }
    match group.entry(*name).or_insert(Value::Null) {
        Value::Object(_) => return None,
        Value::Array(items) => items.push(value.into()),
        slot @ Value::Null => *slot = value.into(),
        slot => *slot = Value::Array(vec![slot.take(), value.into()]),
    }
    Some(())
}

/// Turns a list into a group whose names `name_of` gives. `None` if a name is missing or repeated.
pub(super) fn group_by_name(list: &Value, name_of: impl Fn(&Value) -> Option<String>) -> Option<Value> {
    let items = list.as_array()?;
    let group: Map<String, Value> = items
        .iter()
        .filter_map(|item| Some((name_of(item)?, item.clone())))
        .collect();
    (group.len() == items.len()).then_some(Value::Object(group))
}
