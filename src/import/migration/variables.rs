//! Reads the variables of a workload's containers, each with the Secret that it comes from.

use std::collections::BTreeMap;

use serde::Serialize;
use serde_json::Value;

use crate::import::credentials::{extract_from_pod, imported_secret};
use crate::import::objects::NamespaceObjects;
use crate::import::workload::ImportedWorkload;
use crate::knowledge::setting::SettingName;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::containers::{ConfigReference, ContainerView, WorkloadPod, command_line, is_within};
use crate::scan::shell::expansion::basename;

#[derive(Clone, PartialEq, Eq, Serialize)]
pub(super) struct KeyInSecret {
    pub secret: String,
    pub key: String,
}

impl KeyInSecret {
    pub(super) fn new(secret: &str, key: &str) -> Self {
        Self {
            secret: secret.to_owned(),
            key: key.to_owned(),
        }
    }
}

/// The value of a variable, or of a part of one.
#[derive(Clone, Default)]
pub(super) struct ReadValue {
    /// `None` if the sources do not show it. A text from a Secret is compared, but never written.
    pub text: Option<String>,
    pub secret: Option<KeyInSecret>,
    /// The `configMapKeyRef`, which identifies a value even if the sources lack the ConfigMap.
    pub config_map: Value,
}

impl ReadValue {
    pub(super) fn plain(text: &str) -> Self {
        Self {
            text: Some(text.to_owned()),
            ..Self::default()
        }
    }

    /// The text, if it may be written.
    pub(super) fn public_text(&self) -> Option<&str> {
        self.text.as_deref().filter(|_| self.secret.is_none())
    }

    /// Whether both are certain to be equal.
    pub(super) fn equals(&self, other: &Self) -> bool {
        (self.text.is_some() && self.text == other.text)
            || (self.secret.is_some() && self.secret == other.secret)
            || (self.config_map.is_set() && self.config_map == other.config_map)
    }
}

pub(super) struct ContainerInputs {
    pub name: String,
    pub is_main: bool,
    /// `$(NAME)` is not expanded in them, because that would mix the values of Secrets into other texts.
    pub variables: BTreeMap<String, ReadValue>,
    /// The entries of its `env`.
    pub listed: Vec<Value>,
    /// The mounted Secrets that variables such as `PASSWORD_FILE` name, by the variable's name without `_FILE`.
    secret_files: BTreeMap<String, KeyInSecret>,
    /// The Secrets in `envFrom` that the sources lack.
    pub unread_secrets: Vec<String>,
    /// Whether the sources lack any object of `envFrom`.
    pub has_hidden_variables: bool,
    /// The command line and the mounted files. They are searched, but never written.
    pub texts: Vec<(SettingName, String)>,
}

/// Reads the pod as the blueprint has it, where a literal password has become a key of a Secret.
pub(super) fn read_containers(objects: &NamespaceObjects<'_>, workload: &ImportedWorkload) -> Vec<ContainerInputs> {
    let mut spec = workload.pod.as_object().cloned().unwrap_or_default();
    extract_from_pod(&mut spec, &imported_secret(&workload.name));
    let spec = Value::Object(spec);
    let pod = WorkloadPod {
        spec: &spec,
        ..workload.pod_in(objects)
    };

    let mut all = Vec::new();
    for view in ContainerView::read_pod(&pod, &|kind, name| objects.find(kind, name)) {
        let mut inputs = ContainerInputs {
            name: view.container.text("name").to_owned(),
            is_main: *view.container == spec["containers"][0],
            variables: BTreeMap::new(),
            listed: view.container["env"].items().to_vec(),
            secret_files: BTreeMap::new(),
            unread_secrets: Vec::new(),
            has_hidden_variables: view.has_hidden_variables(),
            texts: Vec::new(),
        };
        for name in view.variables.keys() {
            inputs
                .variables
                .insert(name.clone(), read_variable(objects, &view, name));
            if let Some(stem) = name.strip_suffix("_FILE")
                && let Some(key) = view
                    .variable(name)
                    .and_then(|path| find_mounted_key(&pod, view.container, path))
            {
                inputs.secret_files.insert(stem.to_owned(), key);
            }
        }
        for object in view
            .missing
            .iter()
            .filter(|it| it.kind == "Secret" && it.mount_path.is_empty())
        {
            inputs.unread_secrets.push(object.name.to_owned());
        }
        let command = command_line(view.container).join(" ");
        inputs.texts.push((SettingName::CommandLine, command));
        for file in view
            .scripts
            .iter()
            .chain(&view.files)
            .filter(|file| !file.name.is_empty())
        {
            inputs
                .texts
                .push((SettingName::File(file.name.to_owned()), file.text.to_string()));
        }
        all.push(inputs);
    }
    all
}

fn read_variable(objects: &NamespaceObjects<'_>, view: &ContainerView<'_>, name: &str) -> ReadValue {
    let listed = view.container["env"].items().iter().rfind(|it| it["name"] == name);
    let secret = match listed {
        Some(variable) if variable["valueFrom"].is_null() => return ReadValue::plain(&variable["value"].literal()),
        Some(variable) => ConfigReference::find(&variable["valueFrom"], "KeyRef")
            .filter(|reference| reference.kind == "Secret")
            .map(|reference| KeyInSecret::new(reference.name, reference.source.text("key"))),
        None => find_imported_key(objects, view.container, name),
    };
    // An empty value in a Secret has usually been redacted.
    let text = view.variable(name).filter(|text| secret.is_none() || !text.is_empty());
    ReadValue {
        text: text.map(str::to_owned),
        secret,
        config_map: listed.map_or(Value::Null, |it| it["valueFrom"]["configMapKeyRef"].clone()),
    }
}

/// The last entry of `envFrom` that has the variable decides.
fn find_imported_key(objects: &NamespaceObjects<'_>, container: &Value, name: &str) -> Option<KeyInSecret> {
    for from in container["envFrom"].items().iter().rev() {
        if let Some(reference) = ConfigReference::find(from, "Ref")
            && let Some(key) = name.strip_prefix(from.text("prefix"))
        {
            let object = objects.find(reference.kind, reference.name);
            if object["data"].get(key).or(object["stringData"].get(key)).is_some() {
                return (reference.kind == "Secret").then(|| KeyInSecret::new(reference.name, key));
            }
        }
    }
    None
}

fn find_mounted_key(pod: &WorkloadPod<'_, Value>, container: &Value, path: &str) -> Option<KeyInSecret> {
    let mounts = container["volumeMounts"].items().iter();
    let mount = mounts
        .filter(|mount| is_within(path, mount.text("mountPath")))
        .max_by_key(|mount| mount.text("mountPath").len())?;
    let file = basename(mount["subPath"].as_str().unwrap_or(path));
    for reference in pod.mounted_objects(mount).filter(|it| it.kind == "Secret") {
        let items = reference.source["items"].items();
        if items.is_empty() {
            return Some(KeyInSecret::new(reference.name, file));
        }
        if let Some(item) = items.iter().find(|item| basename(item.text("path")) == file) {
            return Some(KeyInSecret::new(reference.name, item.text("key")));
        }
    }
    None
}

impl ContainerInputs {
    /// The variable `NAME`, or the mounted key that `NAME_FILE` names.
    pub(super) fn variable_or_file(&self, name: &str) -> Option<ReadValue> {
        match self.secret_files.get(name) {
            Some(key) => Some(ReadValue {
                text: None,
                secret: Some(key.clone()),
                config_map: Value::Null,
            }),
            None => self
                .variables
                .get(name)
                .filter(|it| it.text.as_deref() != Some(""))
                .cloned(),
        }
    }

    /// The value that the kubelet makes of a text with `$(NAME)`.
    pub(super) fn resolve(&self, text: &str) -> ReadValue {
        let mut expanded = text.to_owned();
        for (name, _) in text.split("$(").skip(1).filter_map(|rest| rest.split_once(')')) {
            let reference = format!("$({name})");
            let value = self.variables.get(name).cloned().unwrap_or_default();
            if text == reference {
                return value;
            }
            let Some(public) = value.public_text() else {
                return ReadValue::default();
            };
            expanded = expanded.replace(&reference, public);
        }
        ReadValue::plain(&expanded)
    }
}
