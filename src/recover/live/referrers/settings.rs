//! The texts that a workload's containers get: variables, command lines, and the files of ConfigMaps and Secrets.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::kubernetes::kinds::pod_field;
use crate::kubernetes::tree::ObjectTree;

/// The kinds that hold settings, each with the fields by which a pod refers to it: in `env`, in `envFrom`, and in a
/// volume.
const HOLDERS: [(&str, &str, &str, &str); 2] = [
    ("ConfigMap", "valueFrom.configMapKeyRef", "configMapRef", "configMap"),
    ("Secret", "valueFrom.secretKeyRef", "secretRef", "secret"),
];

pub(super) struct WorkloadSetting {
    /// Where it is, in words that contain no value.
    pub place: String,
    /// The name of the variable or the file. A command line has none.
    pub name: String,
    pub text: String,
}

/// The ConfigMaps and Secrets, by kind, namespace and name.
pub(super) struct SettingObjects<'a>(BTreeMap<[&'a str; 3], &'a Value>);

impl<'a> SettingObjects<'a> {
    pub(super) fn new(objects: &'a [Value]) -> Self {
        let key = |object: &'a Value| ["kind", "metadata.namespace", "metadata.name"].map(|path| object.text(path));
        Self(objects.iter().map(|object| (key(object), object)).collect())
    }

    pub(super) fn list_settings(&self, workload: &Value) -> Vec<WorkloadSetting> {
        let namespace = workload.text("metadata.namespace");
        let list = |field: &str| workload.at(&pod_field(workload.text("kind"), field)).items();

        let mut settings = Vec::new();
        for container in list("initContainers").iter().chain(list("containers")) {
            settings.extend(self.list_variables(namespace, container));
            let words = ["command", "args"]
                .into_iter()
                .flat_map(|field| container.at(field).items());
            settings.push(WorkloadSetting {
                place: format!("the command line of {}", container.text("name")),
                name: String::new(),
                text: Vec::from_iter(words.map(|word| word.text(""))).join(" "),
            });
        }
        for volume in list("volumes") {
            for source in [volume].into_iter().chain(volume.at("projected.sources").items()) {
                settings.extend(self.list_files(namespace, source));
            }
        }
        settings
    }

    fn list_variables(&self, namespace: &str, container: &Value) -> Vec<WorkloadSetting> {
        // An entry of `env` replaces a variable of `envFrom`, so it comes last.
        let mut variables = BTreeMap::new();
        for source in container.at("envFrom").items() {
            for (kind, _, field, _) in HOLDERS {
                for (key, setting) in self.read([kind, namespace, source.at(field).text("name")]) {
                    variables.insert(format!("{}{key}", source.text("prefix")), setting);
                }
            }
        }
        for variable in container.at("env").items() {
            variables.insert(
                variable.text("name").to_owned(),
                self.read_variable(namespace, variable),
            );
        }

        let named = variables.into_iter();
        named
            .map(|(name, setting)| WorkloadSetting { name, ..setting })
            .collect()
    }

    fn read_variable(&self, namespace: &str, variable: &Value) -> WorkloadSetting {
        for (kind, field, _, _) in HOLDERS {
            let reference = variable.at(field);
            if let Some(setting) = self
                .read([kind, namespace, reference.text("name")])
                .remove(reference.text("key"))
            {
                return setting;
            }
        }
        let name = variable.text("name");
        WorkloadSetting {
            place: format!("the variable {name}"),
            name: name.to_owned(),
            text: variable.text("value").to_owned(),
        }
    }

    /// `source` is a volume, or a source of a projected volume.
    fn list_files(&self, namespace: &str, source: &Value) -> Vec<WorkloadSetting> {
        let mut files = Vec::new();
        for (kind, _, _, field) in HOLDERS {
            let reference = source.at(field);
            let name = reference
                .at("secretName")
                .string()
                .unwrap_or_else(|| reference.text("name"));
            let items = reference.at("items").items();
            for (key, setting) in self.read([kind, namespace, name]) {
                if items.is_empty() || items.iter().any(|item| item.text("key") == key) {
                    files.push(setting);
                }
            }
        }
        files
    }

    /// The entries of an object by their keys. An object that was not listed has none.
    fn read(&self, [kind, namespace, name]: [&str; 3]) -> BTreeMap<String, WorkloadSetting> {
        let mut entries = BTreeMap::new();
        let Some(object) = self.0.get(&[kind, namespace, name]) else {
            return entries;
        };
        for (key, value) in object.at("data").entries() {
            let text = if kind == "Secret" {
                let bytes = data_encoding::BASE64.decode(value.text("").as_bytes());
                String::from_utf8_lossy(&bytes.unwrap_or_default()).into_owned()
            } else {
                value.text("").to_owned()
            };
            let setting = WorkloadSetting {
                place: format!("the key {key} of the {kind} {name}"),
                name: key.to_owned(),
                text,
            };
            entries.insert(key.to_owned(), setting);
        }
        entries
    }
}
