//! Keys that match list items regardless of their order.

use serde_json::Value;

use crate::diff::Step;
use crate::diff::path::map_keys;

/// Returns `None` for items that are matched by position.
pub(crate) fn item_key(keys: &[&str], item: &Value) -> Option<String> {
    let text = |key: &str| match item.get(key) {
        Some(Value::String(text)) => Some(text.clone()),
        Some(Value::Number(number)) => Some(number.to_string()),
        _ => None,
    };
    let last = *keys.last()?;
    match last {
        "containers"
        | "initContainers"
        | "ephemeralContainers"
        | "volumes"
        | "env"
        | "imagePullSecrets"
        | "externalClusters"
        | "listeners"
        | "groups"
        | "receivers"
        | "subsets" => text("name"),
        "plugins" | "tablespaces" | "roles" if matches!(keys, ["spec", _] | ["spec", "managed", _]) => text("name"),
        "volumeMounts" => Some(match text("subPath") {
            Some(sub) => format!("{}:{sub}", text("mountPath")?),
            None => text("mountPath")?,
        }),
        "volumeDevices" => text("devicePath"),
        "ports" => {
            let port = text("containerPort").or_else(|| text("port").filter(|_| !keys.contains(&"ingress")))?;
            Some(format!(
                "{port}/{}",
                text("protocol").unwrap_or_else(|| "TCP".to_owned())
            ))
        }
        "volumeClaimTemplates" => Some(item.pointer("/metadata/name")?.as_str()?.to_owned()),
        "topologySpreadConstraints" => Some(format!("{}/{}", text("topologyKey")?, text("whenUnsatisfiable")?)),
        "hostAliases" => text("ip"),
        "metrics" => {
            let kind = text("type")?;
            let body = item.get(&*lower_first(&kind))?;
            let name = body.get("name").or_else(|| body.pointer("/metric/name"))?;
            Some(format!("{kind}/{}", name.as_str()?))
        }
        // Keyed by all fields, sorted.
        "tolerations" | "subjects" => {
            let map = item.as_object()?;
            let sorted: std::collections::BTreeMap<&String, &Value> = map.iter().collect();
            let parts: Vec<String> = sorted
                .into_iter()
                .map(|(key, value)| format!("{key}={}", unquoted_text(value)))
                .collect();
            Some(parts.join(","))
        }
        _ => None,
    }
}

fn unquoted_text(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

fn lower_first(text: &str) -> String {
    let mut chars = text.chars();
    chars.next().map_or_else(String::new, |first| {
        first.to_ascii_lowercase().to_string() + chars.as_str()
    })
}

/// Whether a keyed list is order-sensitive: init containers, and variables that reference earlier ones.
pub(super) fn order_counts(keys: &[&str], wanted: &[Value], live: &[Value]) -> bool {
    let refers = |item: &Value| {
        item.get("value")
            .and_then(Value::as_str)
            .is_some_and(|value| value.contains("$("))
    };
    match keys.last() {
        Some(&"initContainers") => true,
        Some(&"env") => wanted.iter().chain(live).any(refers),
        _ => false,
    }
}

/// Lists that are matched by key here, but replaced whole by the server (`x-kubernetes-list-type: atomic`).
pub(super) const ATOMIC: [&str; 7] = [
    "externalClusters",
    "metrics",
    "plugins",
    "roles",
    "subjects",
    "tablespaces",
    "tolerations",
];

/// Unordered string lists.
pub(super) const SETS: [&str; 8] = [
    "accessModes",
    "dnsNames",
    "finalizers",
    "hostnames",
    "namespaces",
    "policyTypes",
    "resources",
    "verbs",
];

pub(super) fn value_at<'a>(value: &'a Value, steps: &[Step]) -> Option<&'a Value> {
    let mut here = Some(value);
    for (at, step) in steps.iter().enumerate() {
        here = match (step, here) {
            (Step::Key(key), Some(value)) => value.get(key),
            (Step::Index(index), Some(value)) => value.get(index),
            (Step::Item(name), Some(Value::Array(items))) => {
                let keys = map_keys(&steps[..at]);
                items.iter().find(|item| item_key(&keys, item).as_ref() == Some(name))
            }
            _ => None,
        };
    }
    here
}
