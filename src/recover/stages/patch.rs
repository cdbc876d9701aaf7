//! Computes merge patches (RFC 7386).

use serde_json::{Map, Value};

use crate::document::Path;

/// The patch that turns one value into another.
pub(crate) fn merge_patch(before: &Value, after: &Value) -> Value {
    let Value::Object(old) = before else {
        return after.clone();
    };
    let Value::Object(new) = after else {
        return after.clone();
    };
    let gone = old
        .keys()
        .filter(|key| !new.contains_key(*key))
        .map(|key| (key.clone(), Value::Null));
    let changed = new.iter().filter(|(key, value)| old.get(*key) != Some(value));
    Value::Object(
        gone.chain(changed.map(|(key, value)| (key.clone(), merge_patch(&before[key], value))))
            .collect(),
    )
}

/// Rewrites the patch of an environment, so that it makes `wanted` of the base in `fields`.
pub(crate) fn rewrite_environment(fields: &mut Value, name: &str, wanted: &Value) {
    let mut wanted = wanted.clone();
    wanted["environments"] = fields["environments"].clone();
    let mut unset = Vec::new();
    let mut patch = rewrite_patch(
        fields,
        &fields["environments"][name],
        &wanted,
        &Path::root(),
        &mut unset,
    );
    if !unset.is_empty() {
        patch["unset"] = unset.into();
    }
    fields["environments"][name] = patch;
}

/// A patch from `base` to `wanted` that stays close to `former`. An overlay cannot add a `null` to it, so `unset` gets
/// those paths.
fn rewrite_patch(base: &Value, former: &Value, wanted: &Value, at: &Path, unset: &mut Vec<String>) -> Value {
    let Value::Object(inherited) = base else {
        return wanted.clone();
    };
    let Value::Object(fields) = wanted else {
        return wanted.clone();
    };
    let mut patch = Map::new();
    for key in inherited.keys().filter(|key| !fields.contains_key(*key)) {
        if former.get(key).is_some_and(Value::is_null) {
            patch.insert(key.clone(), Value::Null);
        } else {
            unset.push(at.key(key).to_string());
        }
    }
    for (key, value) in fields {
        let written = !former[key].is_null();
        if written || base[key] != *value {
            let inner = rewrite_patch(&base[key], &former[key], value, &at.key(key), unset);
            if written || !base[key].is_object() || !inner.as_object().is_some_and(Map::is_empty) {
                patch.insert(key.clone(), inner);
            }
        }
    }
    Value::Object(patch)
}
