//! Prints values as YAML, with short maps and lists on one line.

use serde_json::Value;

use super::quote::yaml_string;

/// The longest map or list that is printed on one line.
const LINE: usize = 80;

/// The lines of a map.
pub(crate) fn block_yaml(map: &Value, indent: usize) -> String {
    let margin = " ".repeat(indent);
    let entry = |(key, value): (&String, &Value)| {
        let line = flow_yaml(value);
        let rest = match value {
            Value::Object(_) if indent == 0 || line.len() > LINE => format!("\n{}", block_yaml(value, indent + 2)),
            Value::Array(items) if line.len() > LINE => items.iter().fold("\n".to_owned(), |lines, item| {
                format!("{lines}{margin}  - {}\n", flow_yaml(item))
            }),
            _ => format!(" {line}\n"),
        };
        format!("{margin}{}:{rest}", yaml_string(key))
    };
    map.as_object().into_iter().flatten().map(entry).collect()
}

/// A value on one line.
pub(crate) fn flow_yaml(value: &Value) -> String {
    match value {
        Value::String(text) => yaml_string(text),
        Value::Array(items) => format!("[{}]", items.iter().map(flow_yaml).collect::<Vec<_>>().join(", ")),
        Value::Object(map) => {
            let entries: Vec<_> = map
                .iter()
                .map(|(key, value)| format!("{}: {}", yaml_string(key), flow_yaml(value)))
                .collect();
            format!("{{{}}}", entries.join(", "))
        }
        other => other.to_string(),
    }
}
