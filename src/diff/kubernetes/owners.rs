//! Reads field ownership from `metadata.managedFields`.

use serde_json::{Map, Value};

use crate::diff::Step;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum FieldOwner {
    /// The manager that applies what hagen renders.
    Hagen,
    /// Another manager.
    Other(String),
    /// Nobody: the server filled it in.
    Nobody,
    /// The source does not say: it has no `managedFields`.
    Unknown,
}

/// The fields of each manager.
#[derive(Debug, Default)]
pub(crate) struct Owners<'a> {
    /// A manager appears once for each operation.
    fields: Vec<(&'a str, &'a Map<String, Value>)>,
    /// The managers that wrote more than status.
    names: Vec<&'a str>,
    /// The manager that applies what hagen renders.
    own: &'a str,
}

/// The manager of `kubectl apply` without `--server-side`. kubectl's first server-side apply transfers its fields to
/// the new manager, which removes those that are not applied.
pub(crate) const CLIENT_SIDE: &str = "kubectl-client-side-apply";

/// The managers of Argo CD and Flux.
pub(crate) const GITOPS: [&str; 3] = [
    "argocd-application-controller",
    "argocd-controller",
    "kustomize-controller",
];

/// Whether Argo CD or Flux adds a label or an annotation of this name to what it applies, at every sync anew.
pub(crate) fn is_tracking(name: &str) -> bool {
    name == "app.kubernetes.io/instance"
        || ["argocd.argoproj.io/", "kustomize.toolkit.fluxcd.io/"]
            .iter()
            .any(|start| name.starts_with(start))
}

impl<'a> Owners<'a> {
    /// Includes the managers of the status and scale subresources.
    pub(crate) fn from_object(object: &'a Value, own: &'a str) -> Self {
        let entries = object
            .pointer("/metadata/managedFields")
            .and_then(Value::as_array)
            .map(Vec::as_slice);
        let owner = |entry: &'a Value| {
            let name = entry.get("manager").and_then(Value::as_str)?;
            Some((name, entry.get("fieldsV1").and_then(Value::as_object)?))
        };
        let entries = entries.unwrap_or_default();
        let of_all = entries
            .iter()
            .filter(|entry| entry.get("subresource").is_none())
            .filter_map(owner);
        // Controllers also record status in annotations.
        let names = of_all
            .map(|(name, _)| name)
            .filter(|name| *name != "kube-controller-manager")
            .collect();
        Self {
            fields: entries.iter().filter_map(owner).collect(),
            names,
            own,
        }
    }

    /// The managers that wrote more than status.
    pub(crate) fn manager_names(&self) -> impl Iterator<Item = &'a str> {
        self.names.iter().copied()
    }

    /// Whether anything is known.
    pub(crate) const fn is_known(&self) -> bool {
        !self.fields.is_empty()
    }

    /// The owner of a path, preferring hagen. Each list step carries its item, to match the list's keys.
    pub(crate) fn owner_at(&self, steps: &[(Step, Option<&Value>)]) -> FieldOwner {
        if !self.is_known() {
            return FieldOwner::Unknown;
        }
        let mut other = None;
        for (name, fields) in &self.fields {
            if owns_path(fields, steps) {
                if *name == self.own {
                    return FieldOwner::Hagen;
                }
                other.get_or_insert(*name);
            }
        }
        other.map_or(FieldOwner::Nobody, |name| FieldOwner::Other(name.to_owned()))
    }
}

/// The fast path for lists keyed by `name` alone. The outer `None` means that the list has other keys and must be
/// searched.
#[expect(
    clippy::option_option,
    reason = "not of this kind, and of this kind without it, are two things"
)]
fn lookup_by_name<'a>(fields: &'a Map<String, Value>, item: Option<&Value>) -> Option<Option<&'a Value>> {
    const START: &str = "k:{\"name\":";
    let name = item?.get("name").filter(|name| name.is_string())?;
    let first = fields.keys().find(|key| *key != ".")?;
    let alone = first.strip_prefix(START)?.split_once("\",").is_none();
    alone.then(|| fields.get(&format!("{START}{name}}}")))
}

/// Whether a tree of fields holds a path, or something below it.
fn owns_path(fields: &Map<String, Value>, steps: &[(Step, Option<&Value>)]) -> bool {
    let mut here = fields;
    for (at, (step, item)) in steps.iter().enumerate() {
        // A leaf owns everything below it: lists and maps that are taken as a whole.
        if at > 0 && here.keys().all(|key| key == ".") {
            return true;
        }
        let next = match step {
            Step::Key(key) => here.get(&format!("f:{key}")),
            Step::Item(_) | Step::Index(_) => lookup_by_name(here, *item).unwrap_or_else(|| {
                here.iter().find_map(|(key, below)| {
                    let known = key
                        .strip_prefix("k:")
                        .and_then(|keys| serde_json::from_str::<Map<String, Value>>(keys).ok());
                    let by_key = known.is_some_and(|keys| {
                        keys.iter()
                            .all(|(key, value)| item.is_some_and(|item| item.get(key) == Some(value)))
                    });
                    let by_value = key
                        .strip_prefix("v:")
                        .and_then(|value| serde_json::from_str::<Value>(value).ok())
                        .is_some_and(|value| *item == Some(&value));
                    (by_key || by_value).then_some(below)
                })
            }),
        };
        match next.and_then(Value::as_object) {
            Some(below) => here = below,
            None => return false,
        }
    }
    true
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn fields_are_found_by_the_keys_of_their_items() {
        let object = json!({"metadata": {"managedFields": [
            {
                "manager": "hagen",
                "fieldsV1": {
                    "f:spec": {"f:selector": {}, "f:containers": {"k:{\"name\":\"a\"}": {".": {}, "f:image": {}}}}
                }
            },
            {
                "manager": "kubectl-edit",
                "fieldsV1": {"f:spec": {"f:containers": {"k:{\"name\":\"a\"}": {"f:tty": {}}}}}
            },
        ]}});
        let owners = Owners::from_object(&object, "hagen");
        let a = json!({"name": "a"});
        let b = json!({"name": "b"});
        let key = |key: &str| (Step::Key(key.to_owned()), None);
        let path = |item, field| {
            vec![
                key("spec"),
                key("containers"),
                (Step::Item("x".to_owned()), Some(item)),
                key(field),
            ]
        };
        assert_eq!(owners.owner_at(&path(&a, "image")), FieldOwner::Hagen);
        assert_eq!(
            owners.owner_at(&path(&a, "tty")),
            FieldOwner::Other("kubectl-edit".to_owned())
        );
        assert_eq!(owners.owner_at(&path(&a, "stdin")), FieldOwner::Nobody);
        assert_eq!(owners.owner_at(&path(&b, "image")), FieldOwner::Nobody);
        assert_eq!(
            owners.owner_at(&[key("spec"), key("selector"), key("matchLabels")]),
            FieldOwner::Hagen
        );
        assert_eq!(
            Owners::from_object(&json!({}), "hagen").owner_at(&[key("spec")]),
            FieldOwner::Unknown
        );
    }
}
