//! Keeps credentials out of the blueprint. Each one becomes a reference to a Secret that people must create.

use std::ops::Range;

use serde_json::{Value, json};

use super::strip_defaults::{JsonFields, maps_mut};
use super::{array_or_empty, str_or_empty};
use crate::blueprint::credential;
use crate::blueprint::secrets::{find_in_args, find_in_text};

/// The probes of a blueprint, and the hooks of a container.
const PROBE_AND_HOOK_KEYS: [&str; 5] = ["readiness", "liveness", "startup", "postStart", "preStop"];

/// Whether a blueprint would refuse this text.
fn is_refused(text: &str) -> bool {
    credential::in_text(text).is_some()
}

fn to_strings<'a>(items: impl IntoIterator<Item = &'a Value>) -> Vec<String> {
    items
        .into_iter()
        .map(|item| item.as_str().map_or_else(|| item.to_string(), str::to_owned))
        .collect()
}

/// The keys that one container gets from the Secret.
struct CredentialExtractor<'a> {
    secret: &'a str,
    prefix: String,
    /// Each key, with the original location of its value.
    keys: Vec<String>,
    /// The variables that stand for a part of a text.
    parts: Vec<Value>,
}

impl CredentialExtractor<'_> {
    fn secret_variable(&mut self, name: &str, place: &str) -> Value {
        let key = format!("{}{name}", self.prefix);
        self.keys.push(format!("{key}{place}"));
        json!({"name": name, "valueFrom": {"secretKeyRef": {"name": self.secret, "key": key}}})
    }

    /// The text with variables in place of these parts, or in place of all of it if a blueprint would still refuse it.
    fn replace_ranges(&mut self, text: &str, ranges: &[Range<usize>], place: &str) -> String {
        let fill = |ranges: &[Range<usize>], first: usize| {
            let mut out = String::new();
            let mut from = 0;
            for (at, range) in ranges.iter().enumerate() {
                out.extend([&text[from..range.start], &format!("$(IMPORTED_{})", first + at)]);
                from = range.end;
            }
            out + &text[from..]
        };
        let first = self.parts.len() + 1;
        let whole = 0..text.len();
        let ranges = if is_refused(&fill(ranges, first)) {
            std::slice::from_ref(&whole)
        } else {
            ranges
        };
        for number in first..first + ranges.len() {
            let variable = self.secret_variable(&format!("IMPORTED_{number}"), &format!(" (in {place})"));
            self.parts.push(variable);
        }
        fill(ranges, first)
    }

    fn extract_from_env(&mut self, env: &mut [Value]) {
        for variable in env
            .iter_mut()
            .filter(|entry| entry["value"].is_string() || entry["value"].is_number())
        {
            let name = str_or_empty(&variable["name"]).to_owned();
            let value = to_strings([&variable["value"]]).concat();
            let ranges = find_in_text(&value);
            let is_unfilled = credential::is_credential_name(&name) && credential::is_placeholder(&value);
            if is_unfilled
                || credential::may_hold_credential_variable(&name, &value)
                || (ranges.is_empty() && is_refused(&value))
            {
                *variable = self.secret_variable(&name, "");
            } else if !ranges.is_empty() {
                variable["value"] = self.replace_ranges(&value, &ranges, &name).into();
            }
        }
    }

    fn extract_from_args(&mut self, container: &mut JsonFields) {
        let all = to_strings(
            ["command", "args"]
                .iter()
                .filter_map(|list| container.get(*list))
                .flat_map(array_or_empty),
        );
        let mut found = all.iter().zip(find_in_args(&all));
        for list in ["command", "args"] {
            let arguments = container
                .get_mut(list)
                .and_then(Value::as_array_mut)
                .into_iter()
                .flatten();
            for (argument, (word, ranges)) in arguments.zip(&mut found) {
                if !ranges.is_empty() || is_refused(word) {
                    *argument = self.replace_ranges(word, &ranges, list).into();
                }
            }
        }
    }
}

/// The Secret that takes the literal credentials of a workload.
pub(super) fn imported_secret(workload: &str) -> String {
    format!("{workload}-imported")
}

/// Replaces the credentials in the variables and arguments of a pod by keys of a Secret, and returns the keys.
pub(super) fn extract_from_pod(pod: &mut JsonFields, secret: &str) -> Vec<String> {
    let mut keys = Vec::new();
    for list in ["initContainers", "containers"] {
        for (at, container) in maps_mut(pod, list).enumerate() {
            let is_first = list == "containers" && at == 0;
            let prefix = if is_first {
                String::new()
            } else {
                format!("{}.", container.get("name").map_or("", str_or_empty))
            };
            let mut extractor = CredentialExtractor {
                secret,
                prefix,
                keys: Vec::new(),
                parts: Vec::new(),
            };
            let mut env = container.get("env").map_or(&[][..], array_or_empty).to_vec();
            extractor.extract_from_env(&mut env);
            extractor.extract_from_args(container);
            if !extractor.keys.is_empty() {
                // Kubernetes expands only variables that are defined earlier.
                container.insert("env".to_owned(), extractor.parts.into_iter().chain(env).collect());
            }
            keys.extend(extractor.keys);
        }
    }
    keys
}

/// Removes every other field that holds a credential, and returns their names.
pub(super) fn remove_remaining(map: &mut JsonFields) -> Vec<String> {
    fn has_credential(key: &str, value: &Value) -> bool {
        match value {
            // `webhook:v1@sha256:…` looks like a setting with a generated value.
            Value::String(text) if key == "image" && !text.contains([' ', '=']) => is_refused(text),
            Value::String(text) => {
                credential::may_hold_credential(key, text) || is_refused(text) || !find_in_text(text).is_empty()
            }
            Value::Array(items) if items.iter().all(Value::is_string) => {
                let words = to_strings(items);
                words.iter().any(|word| is_refused(word)) || find_in_args(&words).iter().any(|found| !found.is_empty())
            }
            // Without its command, a probe or a hook would be another one.
            Value::Object(inner) if key.ends_with("Probe") || PROBE_AND_HOOK_KEYS.contains(&key) => {
                !remove_remaining(&mut inner.clone()).is_empty()
            }
            _ => false,
        }
    }
    // The `value` of a header goes by its `name`.
    let name = map.get("name").and_then(Value::as_str);
    let mut removed: Vec<String> = map
        .iter()
        .filter(|(key, value)| has_credential(name.filter(|_| *key == "value").unwrap_or(key), value))
        .map(|(key, _)| key.clone())
        .collect();
    map.retain(|key, _| !removed.contains(key));
    for value in map.values_mut() {
        match value {
            Value::Object(inner) => removed.extend(remove_remaining(inner)),
            Value::Array(items) => {
                removed.extend(
                    items
                        .iter_mut()
                        .filter_map(Value::as_object_mut)
                        .flat_map(remove_remaining),
                );
            }
            _ => {}
        }
    }
    removed
}
