//! Lays fields over rendered objects, so that a replaced template cannot drop them.

use serde_json::Value;

use super::manifest::split_documents;

/// Fields for the objects of one kind in a file. Maps merge, lists append, and null deletes.
pub(super) struct ObjectPatch {
    pub kind: &'static str,
    /// Limits it to one object.
    pub name: Option<String>,
    pub fields: Value,
}

/// An object that changes keeps only the comments above it. Any other keeps its bytes.
pub(super) fn apply_patches(text: String, patches: &[ObjectPatch]) -> String {
    if patches.is_empty() {
        return text;
    }
    let mut patched = String::new();
    for mut manifest in split_documents(&text) {
        for patch in patches {
            if patch.kind == manifest.kind() && patch.name.as_ref().is_none_or(|name| name == manifest.name()) {
                manifest.edit(|object| merge_value(object, &patch.fields));
            }
        }
        patched.push_str(manifest.text());
    }
    patched
}

fn merge_value(target: &mut Value, patch: &Value) {
    match (target, patch) {
        (Value::Object(fields), Value::Object(added)) => {
            for (key, value) in added {
                if value.is_null() {
                    fields.shift_remove(key);
                } else {
                    merge_value(fields.entry(key).or_insert(Value::Null), value);
                }
            }
        }
        (Value::Array(items), Value::Array(added)) => items.extend(added.iter().cloned()),
        (target, _) => target.clone_from(patch),
    }
}
