//! Lists the ConfigMaps and Secrets that a container reads.

use serde_json::Value;

use crate::import::objects::{array_or_empty, str_or_empty};

/// A ConfigMap or a Secret.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct SettingsObject<'a> {
    pub is_secret: bool,
    pub name: &'a str,
}

impl SettingsObject<'_> {
    pub(super) fn kind(self) -> &'static str {
        if self.is_secret { "Secret" } else { "ConfigMap" }
    }
}

/// How a container receives the values.
#[derive(Clone, Copy)]
pub(super) enum SettingsDelivery<'a> {
    Variable(&'a str),
    Environment { prefix: &'a str },
    Mount { path: &'a str },
}

#[derive(Clone, Copy)]
pub(super) struct SettingsReference<'a> {
    pub object: SettingsObject<'a>,
    /// `None` for all keys.
    pub key: Option<&'a str>,
    pub delivery: SettingsDelivery<'a>,
    pub is_optional: bool,
}

pub(super) fn all_containers(pod: &Value) -> impl Iterator<Item = &Value> {
    array_or_empty(&pod["containers"])
        .iter()
        .chain(array_or_empty(&pod["initContainers"]))
}

/// `suffix` completes the fields `configMap` and `secret` of `holder`.
fn read_references<'a>(holder: &'a Value, suffix: &str, delivery: SettingsDelivery<'a>) -> Vec<SettingsReference<'a>> {
    let mut all = Vec::new();
    for (field, is_secret) in [("configMap", false), ("secret", true)] {
        let source = &holder[format!("{field}{suffix}")];
        let Some(name) = source["name"].as_str().or(source["secretName"].as_str()) else {
            continue;
        };
        let object = SettingsObject { is_secret, name };
        let is_optional = source["optional"] == true;
        let items = array_or_empty(&source["items"]);
        let keys = items
            .iter()
            .chain(items.is_empty().then_some(source))
            .map(|item| item["key"].as_str());
        all.extend(keys.map(|key| SettingsReference {
            object,
            key,
            delivery,
            is_optional,
        }));
    }
    all
}

pub(super) fn list_references<'a>(pod: &'a Value, container: &'a Value) -> Vec<SettingsReference<'a>> {
    let mut all = Vec::new();
    for from in array_or_empty(&container["envFrom"]) {
        all.extend(read_references(
            from,
            "Ref",
            SettingsDelivery::Environment {
                prefix: str_or_empty(&from["prefix"]),
            },
        ));
    }
    for variable in array_or_empty(&container["env"]) {
        let delivery = SettingsDelivery::Variable(str_or_empty(&variable["name"]));
        all.extend(read_references(&variable["valueFrom"], "KeyRef", delivery));
    }
    for mount in array_or_empty(&container["volumeMounts"]) {
        let Some(volume) = array_or_empty(&pod["volumes"])
            .iter()
            .find(|it| it["name"] == mount["name"])
        else {
            continue;
        };
        let delivery = SettingsDelivery::Mount {
            path: str_or_empty(&mount["mountPath"]),
        };
        let file = mount["subPath"].as_str().filter(|file| !file.is_empty());
        let sources = array_or_empty(&volume["projected"]["sources"]).iter().chain([volume]);
        let whole = sources.flat_map(|source| read_references(source, "", delivery));
        all.extend(whole.map(|reference| SettingsReference {
            key: reference.key.or(file),
            ..reference
        }));
    }
    all
}
