//! Reads the variables of a workload's containers, each with the Secret that it comes from.

use std::collections::BTreeMap;

use serde::Serialize;
use serde_json::{Value, json};

use crate::import::credentials::{extract_from_pod, imported_secret};
use crate::import::objects::NamespaceObjects;
use crate::import::workload::ImportedWorkload;
use crate::knowledge::keys::file_variable_stem;
use crate::knowledge::setting::SettingName;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::containers::{ConfigReference, ContainerView, WorkloadPod, command_line, entry_text};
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
    /// The variables such as `PASSWORD_FILE`, by their names without `_FILE`. `variables` has the file's content under
    /// that shorter name, because a program prefers the file.
    pub file_variables: BTreeMap<String, String>,
    /// Whether its image is known to read `NAME` once `NAME_FILE` is empty.
    reads_both_forms: bool,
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
            file_variables: BTreeMap::new(),
            reads_both_forms: view
                .image()
                .split('/')
                .rev()
                .skip(1)
                .any(|part| part.starts_with("bitnami")),
            unread_secrets: Vec::new(),
            has_hidden_variables: view.has_hidden_variables(),
            texts: Vec::new(),
        };
        for name in view.variables.keys() {
            inputs
                .variables
                .insert(name.clone(), read_variable(objects, &view, name));
        }
        for name in view.variables.keys() {
            if let Some(stem) = file_variable_stem(name)
                && let Some(path) = view.variable(name).filter(|path| !path.is_empty())
            {
                let content = read_file(objects, &pod, view.container, path);
                inputs.variables.insert(stem.to_owned(), content);
                inputs.file_variables.insert(stem.to_owned(), name.clone());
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

/// The content of a file in a container. It is unknown unless a ConfigMap or a Secret is mounted there.
fn read_file<'a>(
    objects: &NamespaceObjects<'a>,
    pod: &WorkloadPod<'a, Value>,
    container: &'a Value,
    path: &'a str,
) -> ReadValue {
    let mut candidates = Vec::new();
    for mount in container["volumeMounts"].items() {
        for reference in pod.mounted_objects(mount) {
            let listed = reference.source["items"].items().iter().map(|item| item.text("key"));
            let mut keys = listed.chain([basename(mount["subPath"].as_str().unwrap_or(path))]);
            if let Some(key) = keys.find(|key| reference.file_path(mount, key).as_deref() == Some(path)) {
                let text = entry_text(objects.find(reference.kind, reference.name), key);
                candidates.push((reference, key, text));
            }
        }
    }
    // A projected volume may have several whole objects. Unless the sources show the key, any of them may have it.
    let shown = candidates.iter().find(|(_, _, text)| text.is_some());
    let listed = candidates
        .iter()
        .find(|(reference, ..)| reference.source["items"].is_set());
    let only = candidates.first().filter(|_| candidates.len() == 1);
    let Some((reference, key, text)) = shown.or(listed).or(only) else {
        return ReadValue::default();
    };

    let text = text.as_deref().map(str::trim).filter(|text| !text.is_empty());
    let is_secret = reference.kind == "Secret";
    ReadValue {
        text: text.map(str::to_owned),
        secret: is_secret.then(|| KeyInSecret::new(reference.name, key)),
        config_map: if is_secret {
            Value::Null
        } else {
            json!({"name": reference.name, "key": key})
        },
    }
}

impl ContainerInputs {
    /// Whether the container still works if this `_FILE` variable is empty. A chart's own script may read the file
    /// without asking, whatever its image would do.
    pub(super) fn does_without_file(&self, variable: &str) -> bool {
        self.reads_both_forms && !self.texts.iter().any(|(_, text)| text.contains(variable))
    }

    /// The variable `NAME`, or the content of the file that `NAME_FILE` names.
    pub(super) fn variable_or_file(&self, name: &str) -> Option<ReadValue> {
        let value = self.variables.get(name)?;
        (value.text.as_deref() != Some("")).then(|| value.clone())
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
