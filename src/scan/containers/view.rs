//! Everything that one container sees: its variables, its mounted files and the scripts that it runs.
//!
//! The texts may come from Secrets, so callers compare them and never print them.

use std::borrow::Cow;
use std::collections::BTreeMap;

use serde_json::Value;

use super::pod::{ConfigReference, FindObject, WorkloadPod, volume_at};
use crate::document::text::decode_any;
use crate::kubernetes::kinds::pod_field;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::shell::expansion::{expand_variables, is_shell};

/// The depth to which scripts that call scripts are followed.
const SCRIPT_DEPTH: usize = 3;
/// A longer text gets no further substitutions, which bounds the growth of nested variables.
const MAX_EXPANDED_BYTES: usize = 1 << 16;

#[derive(Clone)]
pub(crate) struct ObjectField {
    pub kind: String,
    pub name: String,
    /// Such as `spec.replicas`.
    pub field: String,
}

/// A ConfigMap or Secret that the sources lack.
pub(crate) struct MissingObject<'a> {
    pub kind: &'static str,
    pub name: &'a str,
    /// Empty for `envFrom`.
    pub mount_path: &'a str,
}

/// A mounted file or a command line.
pub(crate) struct ContainerText<'a> {
    /// The name of the file; empty for a command line.
    pub name: &'a str,
    pub text: Cow<'a, str>,
    pub origin: ObjectField,
}

impl ContainerText<'_> {
    pub(crate) fn is_script(&self) -> bool {
        self.name.ends_with(".sh") || self.text.starts_with("#!")
    }

    pub(crate) fn code_lines(&self) -> impl DoubleEndedIterator<Item = &str> {
        self.text.lines().map(str::trim).filter(|line| !line.starts_with('#'))
    }

    pub(crate) fn mentions(&self, word: &str) -> bool {
        self.text.contains(word) && self.code_lines().any(|line| line.contains(word))
    }
}

pub(crate) struct ContainerView<'a, T = Value> {
    pub container: &'a T,
    /// A value that the sources do not show is `None`.
    pub variables: BTreeMap<String, Option<String>>,
    /// The command line, then the mounted scripts that it calls.
    pub scripts: Vec<ContainerText<'a>>,
    /// The other mounted files.
    pub files: Vec<ContainerText<'a>>,
    pub missing: Vec<MissingObject<'a>>,
}

pub(crate) fn command_line(container: &impl ObjectTree) -> Vec<&str> {
    container
        .at("command")
        .items()
        .iter()
        .chain(container.at("args").items())
        .map(|word| word.text(""))
        .collect()
}

fn entry_keys(object: &impl ObjectTree) -> impl Iterator<Item = &str> {
    object
        .at("data")
        .entries()
        .chain(object.at("stringData").entries())
        .chain(object.at("binaryData").entries())
        .map(|(key, _)| key)
}

/// The value of a key in a ConfigMap or a Secret.
pub(crate) fn entry_text<'a>(object: &'a impl ObjectTree, key: &str) -> Option<Cow<'a, str>> {
    let plain = object.at("stringData").child(key).string();
    let data = object.at("data").child(key).string();
    // Kustomize puts a script there if it has one byte that is not UTF-8.
    let binary = object.at("binaryData").child(key).string();
    if plain.is_some() || binary.is_none() && object.text("kind") != "Secret" {
        return plain
            .or(data)
            .filter(|_| !object.at("sops").is_set())
            .map(Cow::Borrowed);
    }
    let bytes = data_encoding::BASE64_MIME.decode(binary.or(data)?.as_bytes()).ok()?;
    decode_any(&bytes).map(Cow::Owned)
}

/// A command line in the syntax of a shell.
fn shell_text(words: &[&str]) -> String {
    let quote = |word: &&str| {
        if word.is_empty() || word.contains([' ', '\n', ';', '&', '|', '\'', '"']) {
            format!("'{}'", word.replace('\'', "'\\''"))
        } else {
            (*word).to_owned()
        }
    };
    let has_shell = words.iter().take(2).any(|word| is_shell(word));
    let flag = words
        .iter()
        .position(|word| word.starts_with('-') && !word.starts_with("--") && word.contains('c'));
    let script = flag.filter(|_| has_shell).and_then(|at| {
        words[at..]
            .iter()
            .find(|word| !word.starts_with('-') && **word != "pipefail")
    });
    script.map_or_else(
        || Vec::from_iter(words.iter().map(quote)).join(" "),
        |text| (*text).to_owned(),
    )
}

impl<'a, T: ObjectTree> ContainerView<'a, T> {
    /// `list` is `containers` or `initContainers`.
    pub(crate) fn read_all(pod: &WorkloadPod<'a, T>, find: FindObject<'_, 'a, T>, list: &str) -> Vec<Self> {
        let mut views = Vec::new();
        for (at, container) in pod.spec.at(list).items().iter().enumerate() {
            let variables = BTreeMap::new();
            let mut view = Self {
                container,
                variables,
                scripts: Vec::new(),
                files: Vec::new(),
                missing: Vec::new(),
            };
            view.read_variables(pod, find);
            view.read_files(pod, find);
            let field = pod_field(pod.kind, &format!("{list}[{at}]"));
            view.read_scripts(ObjectField {
                kind: pod.kind.into(),
                name: pod.name.into(),
                field,
            });
            views.push(view);
        }
        views
    }

    /// The init containers, and then the others.
    pub(crate) fn read_pod(pod: &WorkloadPod<'a, T>, find: FindObject<'_, 'a, T>) -> Vec<Self> {
        ["initContainers", "containers"]
            .into_iter()
            .flat_map(|list| Self::read_all(pod, find, list))
            .collect()
    }

    fn read_variables(&mut self, pod: &WorkloadPod<'a, T>, find: FindObject<'_, 'a, T>) {
        for from in self.container.at("envFrom").items() {
            let Some(ConfigReference { kind, name, .. }) = ConfigReference::find(from, "Ref") else {
                continue;
            };
            let object = find(kind, name);
            let prefix = from.text("prefix");
            self.missing.extend((!object.is_set()).then_some(MissingObject {
                kind,
                name,
                mount_path: "",
            }));
            for key in entry_keys(object) {
                self.variables
                    .insert(format!("{prefix}{key}"), entry_text(object, key).map(Cow::into_owned));
            }
        }
        for variable in self.container.at("env").items() {
            let from = variable.at("valueFrom");
            let value = match ConfigReference::find(from, "KeyRef") {
                Some(entry) => entry_text(find(entry.kind, entry.name), entry.source.text("key")).map(Cow::into_owned),
                None if from.text("fieldRef.fieldPath") == "metadata.namespace" => Some(pod.namespace.to_owned()),
                None => (!from.is_set()).then(|| self.expand_references(variable.text("value"))),
            };
            self.variables.insert(variable.text("name").to_owned(), value);
        }
    }

    fn read_files(&mut self, pod: &WorkloadPod<'a, T>, find: FindObject<'_, 'a, T>) {
        for mount in self.container.at("volumeMounts").items() {
            for reference in pod.mounted_objects(mount) {
                let ConfigReference { kind, name, source } = reference;
                let object = find(kind, name);
                if !object.is_set() && source.at("optional").literal() != "true" {
                    self.missing.push(MissingObject {
                        kind,
                        name,
                        mount_path: mount.text("mountPath"),
                    });
                }
                for key in entry_keys(object) {
                    let Some(file) = reference.file_name(mount, key) else {
                        continue;
                    };
                    let origin = ObjectField {
                        kind: kind.into(),
                        name: name.into(),
                        field: format!("data.{key}"),
                    };
                    self.files.extend(entry_text(object, key).map(|text| ContainerText {
                        name: file,
                        text,
                        origin,
                    }));
                }
            }
        }
    }

    /// Whether an `envFrom` that the sources lack may set any variable.
    pub(crate) fn has_hidden_variables(&self) -> bool {
        self.missing.iter().any(|object| object.mount_path.is_empty())
    }

    fn read_scripts(&mut self, origin: ObjectField) {
        let text = self.expand_references(&shell_text(&command_line(self.container)));
        self.scripts.push(ContainerText {
            name: "",
            text: text.into(),
            origin,
        });
        for _ in 0..SCRIPT_DEPTH {
            let is_called = |file: &mut ContainerText<'_>| {
                file.is_script() && self.scripts.iter().any(|script| script.mentions(file.name))
            };
            let called = Vec::from_iter(self.files.extract_if(.., is_called));
            self.scripts.extend(called);
        }
    }

    /// Substitutes Kubernetes' `$(NAME)`.
    fn expand_references(&self, text: &str) -> String {
        let mut parts = text.split("$(");
        let mut out = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            let known = part
                .split_once(')')
                .and_then(|(name, rest)| Some([self.variable(name)?, rest]));
            out.extend(known.filter(|_| out.len() < MAX_EXPANDED_BYTES).unwrap_or(["$(", part]));
        }
        out
    }

    pub(crate) fn image(&self) -> &'a str {
        self.container.text("image")
    }

    pub(crate) fn variable(&self, name: &str) -> Option<&str> {
        self.variables.get(name)?.as_deref()
    }

    /// Substitutes a shell's variables, and keeps those that are unknown. `assigned` are the script's own.
    pub(crate) fn expand(&self, text: &str, assigned: &BTreeMap<String, String>) -> String {
        expand_variables(text, |name, default| {
            let given = || self.variables.get(name).cloned().unwrap_or(default.map(str::to_owned));
            assigned.get(name).cloned().or_else(given)
        })
    }

    /// Whether one of its scripts has a word outside comments.
    pub(crate) fn mentions(&self, word: &str) -> bool {
        self.scripts.iter().any(|script| script.mentions(word))
    }

    /// The words of its scripts and variables that may be hosts.
    pub(crate) fn words(&self) -> impl Iterator<Item = &str> {
        let values = self.variables.values().filter_map(Option::as_deref);
        let texts = self.scripts.iter().flat_map(ContainerText::code_lines).chain(values);
        texts.flat_map(|text| text.split(|c: char| !c.is_ascii_alphanumeric() && !"-._".contains(c)))
    }

    /// The origin of one of the container's fields.
    pub(crate) fn origin(&self, field: &str) -> ObjectField {
        let container = self.scripts[0].origin.clone();
        ObjectField {
            field: format!("{}.{field}", container.field),
            ..container
        }
    }

    /// The volume's name and the path of each mount.
    pub(crate) fn mounts(&self) -> impl Iterator<Item = (&'a str, &'a str)> + use<'a, T> {
        let mounts = self.container.at("volumeMounts").items().iter();
        mounts.map(|mount| (mount.text("name"), mount.text("mountPath")))
    }

    pub(crate) fn volume_at(&self, path: &str) -> Option<&'a str> {
        volume_at(self.container, path)
    }
}
