//! Semantic equality of quantities, durations and empty values.

use serde_json::Value;

use crate::knowledge::quantities::{go_duration, kubernetes_quantity, prometheus_duration};

/// Whether a value equals an absent one. `false` and `0` do not: without `automountServiceAccountToken: false` there is
/// a token.
pub(crate) fn is_empty(value: &Value) -> bool {
    match value {
        Value::Null => true,
        Value::Bool(_) | Value::Number(_) => false,
        Value::String(text) => text.is_empty(),
        Value::Array(items) => items.is_empty(),
        Value::Object(map) => map.values().all(is_empty),
    }
}

/// Whether two scalars at this path are equivalent.
pub(crate) fn scalars_equal(keys: &[&str], a: &Value, b: &Value) -> bool {
    if a == b {
        return true;
    }
    match (a, b) {
        (Value::Number(a), Value::Number(b)) => a.as_f64() == b.as_f64(),
        _ if is_quantity(keys) => {
            match (
                scalar_text(a).as_deref().and_then(kubernetes_quantity),
                scalar_text(b).as_deref().and_then(kubernetes_quantity),
            ) {
                (Some(a), Some(b)) => a == b,
                _ => false,
            }
        }
        (Value::String(a), Value::String(b)) if is_duration(keys) => {
            let duration = |text| go_duration(text).or_else(|| prometheus_duration(text));
            matches!((duration(a), duration(b)), (Some(a), Some(b)) if a == b)
        }
        _ => false,
    }
}

fn scalar_text(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text.clone()),
        Value::Number(number) => Some(number.to_string()),
        _ => None,
    }
}

/// Whether the path holds a quantity, like `resources.requests.cpu`.
fn is_quantity(keys: &[&str]) -> bool {
    const MAPS: [&str; 8] = [
        "requests",
        "limits",
        "capacity",
        "hard",
        "default",
        "defaultRequest",
        "maxAllowed",
        "minAllowed",
    ];
    const FIELDS: [&str; 6] = [
        "sizeLimit",
        "averageValue",
        "value",
        "divisor",
        "targetAverageValue",
        "quantity",
    ];
    let above = keys.len().checked_sub(2).and_then(|at| keys.get(at));
    let last = keys.last();
    above.is_some_and(|above| MAPS.contains(above))
        || last.is_some_and(|last| FIELDS.contains(last)) && !keys.contains(&"env") && !keys.contains(&"data")
}

/// Whether the path may hold a duration. Opaque strings such as `env` values do not.
fn is_duration(keys: &[&str]) -> bool {
    keys.first() == Some(&"spec")
        && !keys
            .iter()
            .any(|key| matches!(*key, "env" | "labels" | "annotations" | "args"))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn quantities_and_durations_compare_by_value() {
        let requests = ["spec", "resources", "requests", "cpu"];
        for (a, b) in [
            (json!("0.1"), json!("100m")),
            (json!("1Gi"), json!("1024Mi")),
            (json!(2), json!("2")),
            (json!("1e3"), json!("1k")),
        ] {
            assert!(scalars_equal(&requests, &a, &b), "{a} {b}");
        }
        for (a, b) in [
            (json!("0.1"), json!("110m")),
            (json!("1G"), json!("1Gi")),
            (json!("x"), json!("y")),
        ] {
            assert!(!scalars_equal(&requests, &a, &b), "{a} {b}");
        }
        assert!(scalars_equal(&["spec", "timeout"], &json!("60s"), &json!("1m0s")));
        assert!(!scalars_equal(&["spec", "timeout"], &json!("60s"), &json!("61s")));
        assert!(!scalars_equal(&["data", "timeout"], &json!("60s"), &json!("1m")));
        assert!(!scalars_equal(&["spec", "env", "value"], &json!("0.1"), &json!("100m")));
        assert!(!scalars_equal(&["spec", "replicas"], &json!("3"), &json!(3)));
    }
}
