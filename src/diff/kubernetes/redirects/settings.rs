//! Reads the settings that the programs of a workload see, whichever object holds them.
//!
//! The values may come from Secrets, so they are compared and never printed.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use serde_json::{Map, Value, json};

use crate::blueprint::fence;
use crate::blueprint::pod_fields::CONTAINER_LISTS;
use crate::diff::kubernetes::subject::is_from_hagen;
use crate::diff::kubernetes::subject::pod_template;
use crate::knowledge::keys::mentions_certificate;
use crate::knowledge::setting::SettingName;
use crate::kubernetes::kinds::pod_field;
use crate::kubernetes::tree::{ObjectTree, str_or_empty};
use crate::scan::containers::{ConfigReference, ContainerView, WorkloadPod};

/// The ConfigMaps and Secrets of one side, by kind and name.
#[derive(Default)]
pub(super) struct ConfigObjects<'a>(BTreeMap<String, Cow<'a, Value>>);

impl<'a> ConfigObjects<'a> {
    /// These objects replace earlier ones of the same name.
    pub(super) fn with(mut self, objects: &[&'a Value]) -> Self {
        for object in objects {
            if let kind @ ("ConfigMap" | "Secret") = object.text("kind") {
                let key = format!("{kind} {}", object.text("metadata.name"));
                self.0.insert(key, Cow::Borrowed(*object));
            }
        }
        for object in objects {
            if let Some(secret) = composed_secret(object) {
                let key = format!("Secret {}", object.text("metadata.name"));
                self.0.insert(key, Cow::Owned(secret));
            }
        }
        self
    }

    fn find(&self, kind: &str, name: &str) -> &Value {
        self.0.get(&format!("{kind} {name}")).map_or(&Value::Null, Cow::as_ref)
    }
}

/// The Secret that the External Secrets operator composes for a service. Its templates show the addresses.
fn composed_secret(object: &Value) -> Option<Value> {
    if object["kind"] != "ExternalSecret" || !is_from_hagen(object) {
        return None;
    }
    let mut entries = Map::new();
    for (key, template) in object.at("spec.target.template.data").as_object()? {
        entries.insert(key.clone(), without_actions(str_or_empty(template)).into());
    }
    Some(json!({"kind": "Secret", "stringData": entries}))
}

/// Replaces each `{{ … }}`, whose blanks and quotes would end the URL around it.
fn without_actions(template: &str) -> String {
    let parts = template.split("{{");
    let texts = parts.map(|part| part.split_once("}}").map_or(part, |(_, text)| text));
    Vec::from_iter(texts).join("$(PASSWORD)")
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct SettingKey {
    /// Such as `spec.template.spec.containers[web]`.
    pub container: String,
    pub name: SettingName,
}

impl SettingKey {
    pub(super) fn variable(&self) -> Option<&str> {
        self.name.variable()
    }

    /// Another variable of the same container.
    pub(super) fn sibling(&self, name: &str) -> Self {
        Self {
            container: self.container.clone(),
            name: SettingName::Variable(name.to_owned()),
        }
    }
}

/// A ConfigMap or Secret that no source shows.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct UnreadObject {
    pub kind: &'static str,
    pub name: String,
}

impl fmt::Display for UnreadObject {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{} {}", self.kind, self.name)
    }
}

#[derive(PartialEq, Eq)]
pub(super) enum SettingContent {
    Text(String),
    Unread { object: UnreadObject, key: String },
}

#[derive(Default, PartialEq, Eq)]
pub(super) struct WorkloadSettings {
    pub values: BTreeMap<SettingKey, SettingContent>,
    /// The unread objects that it loads whole or mounts. They may hold any setting.
    pub unread: BTreeSet<UnreadObject>,
    /// Whether a volume outlives its pods.
    pub has_volume: bool,
}

impl WorkloadSettings {
    pub(super) fn read<'a>(workload: &'a Value, objects: &'a ConfigObjects<'_>) -> Option<Self> {
        let pod = WorkloadPod {
            kind: workload.text("kind"),
            name: workload.text("metadata.name"),
            namespace: workload.text("metadata.namespace"),
            object: workload,
            spec: &pod_template(workload)?["spec"],
        };
        let find = |kind: &str, name: &str| objects.find(kind, name);

        let mut settings = Self {
            has_volume: pod.lasting_volumes().next().is_some(),
            ..Self::default()
        };
        for list in CONTAINER_LISTS {
            for view in ContainerView::read_all(&pod, &find, list) {
                let name = view.container.text("name");
                // The fence's gate reads the database's Secrets, but gives the application no address.
                if !name.starts_with(fence::GATE) {
                    settings.add_container(&pod_field(pod.kind, &format!("{list}[{name}]")), &view);
                }
            }
        }
        Some(settings)
    }

    fn add_container(&mut self, container: &str, view: &ContainerView<'_>) {
        let key_of = |name| SettingKey {
            container: container.to_owned(),
            name,
        };
        for variable in view.container.at("env").items() {
            let name = SettingName::Variable(variable.text("name").to_owned());
            self.values
                .extend(unread_entry(variable).map(|entry| (key_of(name), entry)));
        }
        // A value that the sources show replaces its reference.
        for (name, value) in &view.variables {
            if let Some(text) = value {
                let name = SettingName::Variable(name.clone());
                self.values.insert(key_of(name), SettingContent::Text(text.clone()));
            }
        }

        for text in view.scripts.iter().chain(&view.files) {
            let name = match text.name {
                "" => SettingName::CommandLine,
                file => SettingName::File(file.to_owned()),
            };
            self.values
                .insert(key_of(name), SettingContent::Text(text.text.to_string()));
        }

        for object in &view.missing {
            if !mentions_certificate(object.name) && !mentions_certificate(object.mount_path) {
                self.unread.insert(UnreadObject {
                    kind: object.kind,
                    name: object.name.to_owned(),
                });
            }
        }
    }

    pub(super) fn text(&self, key: &SettingKey) -> Option<&str> {
        match self.values.get(key)? {
            SettingContent::Text(text) => Some(text),
            SettingContent::Unread { .. } => None,
        }
    }
}

fn unread_entry(variable: &Value) -> Option<SettingContent> {
    let reference = ConfigReference::find(&variable["valueFrom"], "KeyRef")?;
    Some(SettingContent::Unread {
        object: UnreadObject {
            kind: reference.kind,
            name: reference.name.to_owned(),
        },
        key: reference.source.text("key").to_owned(),
    })
}
