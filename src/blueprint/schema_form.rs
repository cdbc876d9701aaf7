//! Simplifies a generated JSON Schema for editors and messages.

use serde_json::{Map, Value, json};

/// Brings what the generator writes into the form that editors and messages can use: no `null` (it deletes, and only in
/// overlays), an `enum` instead of a `oneOf` of constants, with the meaning of each value beside it.
pub(crate) fn normalize_schema(node: &mut Value) {
    match node {
        Value::Array(items) => items.iter_mut().for_each(normalize_schema),
        Value::Object(map) => {
            remove_null_type(map);
            fold_constants(map);
            map.remove("format");
            share_examples(map);
            map.values_mut().for_each(normalize_schema);
        }
        _ => {}
    }
}

fn remove_null_type(map: &mut Map<String, Value>) {
    if let Some(Value::Array(types)) = map.get_mut("type") {
        types.retain(|t| t != "null");
        if let [only] = types.as_slice() {
            let only = only.clone();
            map.insert("type".to_owned(), only);
        }
    }
    let Some(Value::Array(options)) = map.get_mut("anyOf") else {
        return;
    };
    options.retain(|option| option.get("type") != Some(&json!("null")));
    if let [Value::Object(only)] = options.as_slice() {
        let only = only.clone();
        map.remove("anyOf");
        for (key, value) in only {
            map.entry(key).or_insert(value);
        }
    }
    if map.get("default") == Some(&Value::Null) {
        map.remove("default");
    }
}

fn fold_constants(map: &mut Map<String, Value>) {
    let Some(Value::Array(options)) = map.get("oneOf") else {
        return;
    };
    let mut values = Vec::new();
    let mut meanings = Map::new();
    for option in options {
        if let Some(constant) = option.get("const") {
            if let Some(name) = constant.as_str()
                && let Some(text) = option.get("description").and_then(Value::as_str)
            {
                meanings.insert(name.to_owned(), json!(text));
            }
            values.push(constant.clone());
        } else if let Some(Value::Array(several)) = option.get("enum") {
            values.extend(several.iter().cloned());
        } else {
            return;
        }
    }
    map.remove("oneOf");
    map.insert("type".to_owned(), json!("string"));
    map.insert("enum".to_owned(), Value::Array(values));
    map.insert("x-hagen-values".to_owned(), Value::Object(meanings));
}

/// The example of a list or of a map shows what stands in it, too.
fn share_examples(map: &mut Map<String, Value>) {
    let Some(example) = map.get("examples").and_then(|examples| examples.get(0)).cloned() else {
        return;
    };
    let share = |inner: &mut Value, examples: Vec<Value>| {
        if let Some(inner) = inner
            .as_object_mut()
            .filter(|inner| !inner.contains_key("examples") && !examples.is_empty())
        {
            inner.insert("examples".to_owned(), Value::Array(examples));
        }
    };
    match example {
        Value::Array(items) => {
            if let Some(inner) = map.get_mut("items") {
                share(inner, items);
            }
        }
        Value::Object(fields) if !map.contains_key("properties") => {
            let examples: Vec<Value> = fields.into_iter().map(|(_, value)| value).collect();
            if let Some(Value::Object(patterns)) = map.get_mut("patternProperties") {
                for inner in patterns.values_mut() {
                    share(inner, examples.clone());
                }
            } else if let Some(inner) = map.get_mut("additionalProperties").filter(|inner| inner.is_object()) {
                share(inner, examples);
            }
        }
        _ => {}
    }
}
