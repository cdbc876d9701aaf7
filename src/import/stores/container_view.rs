//! Everything that one container sees: its variables, its mounted files and the scripts that it runs.
//!
//! The texts may come from Secrets, so callers compare them and never print them.

use std::borrow::Cow;
use std::collections::BTreeMap;

use serde_json::Value;

use crate::import::objects::{NamespaceObjects, array_or_empty, str_or_empty};
use crate::import::origins::Origin;
use crate::import::workload::ImportedWorkload;
use crate::kubernetes::kinds::pod_field;
use crate::scan::scripts::{Script, basename};

/// The depth to which scripts that call scripts are followed.
const SCRIPT_DEPTH: usize = 3;
/// A longer text gets no further substitutions, which bounds the growth of nested variables.
const MAX_EXPANDED_BYTES: usize = 1 << 16;

/// A mounted file or a command line.
pub(super) struct ContainerText<'a> {
    /// The name of the file; empty for a command line.
    pub name: &'a str,
    pub text: Cow<'a, str>,
    pub origin: Origin,
}

impl ContainerText<'_> {
    pub(super) fn code_lines(&self) -> impl DoubleEndedIterator<Item = &str> {
        self.text.lines().map(str::trim).filter(|line| !line.starts_with('#'))
    }

    pub(super) fn mentions(&self, word: &str) -> bool {
        self.text.contains(word) && self.code_lines().any(|line| line.contains(word))
    }
}

pub(super) struct ContainerView<'a> {
    pub container: &'a Value,
    /// A value that the sources do not show is `None`.
    pub variables: BTreeMap<String, Option<String>>,
    /// The command line, then the mounted scripts that it calls.
    pub scripts: Vec<ContainerText<'a>>,
    /// The other mounted files.
    pub files: Vec<ContainerText<'a>>,
    /// The kind, name and mount path of each object that the sources lack. The path is empty for `envFrom`.
    pub missing: Vec<(&'static str, &'a str, &'a str)>,
}

pub(super) fn command_line(container: &Value) -> Vec<&str> {
    array_or_empty(&container["command"]).iter().chain(array_or_empty(&container["args"])).map(str_or_empty).collect()
}

fn entry_keys(object: &Value) -> impl Iterator<Item = &str> {
    let parts = ["data", "stringData"].into_iter().filter_map(|part| object[part].as_object());
    parts.flat_map(|part| part.keys().map(String::as_str))
}

fn entry_text<'a>(object: &'a Value, key: &str) -> Option<Cow<'a, str>> {
    let (plain, data) = (object["stringData"][key].as_str(), object["data"][key].as_str());
    if plain.is_some() || object["kind"] != "Secret" {
        return plain.or(data).filter(|_| object["sops"].is_null()).map(Cow::Borrowed);
    }
    String::from_utf8(data_encoding::BASE64_MIME.decode(data?.as_bytes()).ok()?).ok().map(Cow::Owned)
}

/// The kind and name of the object behind the field `configMap` or `secret` with this suffix, and that field.
fn referenced_object<'a>(holder: &'a Value, suffix: &str) -> Option<(&'static str, &'a str, &'a Value)> {
    [("ConfigMap", "configMap"), ("Secret", "secret")].into_iter().find_map(|(kind, field)| {
        let source = &holder[format!("{field}{suffix}")];
        Some((kind, source["name"].as_str().or(source["secretName"].as_str())?, source))
    })
}

/// A command line in the syntax of a shell.
fn shell_text(words: &[&str]) -> String {
    let quote = |word: &&str| match word.is_empty() || word.contains([' ', '\n', ';', '&', '|', '\'', '"']) {
        true => format!("'{}'", word.replace('\'', "'\\''")),
        false => (*word).to_owned(),
    };
    let is_shell = words.iter().take(2).any(|word| matches!(basename(word), "sh" | "bash" | "ash" | "dash"));
    let flag = words.iter().position(|word| word.starts_with('-') && !word.starts_with("--") && word.contains('c'));
    let script = flag.filter(|_| is_shell).and_then(|at| words[at..].iter().find(|word| !word.starts_with('-')));
    script.map_or_else(|| Vec::from_iter(words.iter().map(quote)).join(" "), |text| (*text).to_owned())
}

impl<'a> ContainerView<'a> {
    /// `list` is `containers` or `initContainers`.
    pub(super) fn read_all(objects: &NamespaceObjects<'a>, workload: &'a ImportedWorkload, list: &str) -> Vec<Self> {
        let read = |(at, container): (usize, &'a Value)| {
            let (scripts, files, missing) = Default::default();
            let mut own = Self { container, variables: BTreeMap::new(), scripts, files, missing };
            own.read_variables(objects);
            own.read_files(objects, &workload.pod);
            let field = pod_field(&workload.kind, &format!("{list}[{at}]"));
            own.read_scripts(Origin::new(&workload.kind, &workload.name, field));
            own
        };
        array_or_empty(&workload.pod[list]).iter().enumerate().map(read).collect()
    }

    fn read_variables(&mut self, objects: &NamespaceObjects<'a>) {
        for from in array_or_empty(&self.container["envFrom"]) {
            let Some((kind, name, _)) = referenced_object(from, "Ref") else { continue };
            let (object, prefix) = (objects.find(kind, name), str_or_empty(&from["prefix"]));
            self.missing.extend(object.is_null().then_some((kind, name, "")));
            for key in entry_keys(object) {
                self.variables.insert(format!("{prefix}{key}"), entry_text(object, key).map(Cow::into_owned));
            }
        }
        for variable in array_or_empty(&self.container["env"]) {
            let from = &variable["valueFrom"];
            let value = match referenced_object(from, "KeyRef") {
                Some((kind, name, source)) => {
                    entry_text(objects.find(kind, name), str_or_empty(&source["key"])).map(Cow::into_owned)
                }
                None if from["fieldRef"]["fieldPath"] == "metadata.namespace" => Some(objects.namespace.to_owned()),
                None => from.is_null().then(|| self.expand_references(str_or_empty(&variable["value"]))),
            };
            self.variables.insert(str_or_empty(&variable["name"]).to_owned(), value);
        }
    }

    fn read_files(&mut self, objects: &NamespaceObjects<'a>, pod: &'a Value) {
        for mount in array_or_empty(&self.container["volumeMounts"]) {
            let (path, part) = (str_or_empty(&mount["mountPath"]), str_or_empty(&mount["subPath"]));
            let volumes = array_or_empty(&pod["volumes"]).iter().filter(|volume| volume["name"] == mount["name"]);
            let holders = volumes.flat_map(|it| array_or_empty(&it["projected"]["sources"]).iter().chain([it]));
            for (kind, name, source) in holders.filter_map(|holder| referenced_object(holder, "")) {
                let (object, items) = (objects.find(kind, name), array_or_empty(&source["items"]));
                self.missing.extend((object.is_null() && source["optional"] != true).then_some((kind, name, path)));
                let renamed = items.iter().map(|item| (str_or_empty(&item["key"]), str_or_empty(&item["path"])));
                let all = entry_keys(object).take_while(|_| items.is_empty()).map(|key| (key, key));
                for (key, file) in renamed.chain(all).filter(|(_, file)| part.is_empty() || part == *file) {
                    let origin = Origin::new(kind, name, format!("data.{key}"));
                    let name = basename(if part.is_empty() { file } else { path });
                    self.files.extend(entry_text(object, key).map(|text| ContainerText { name, text, origin }));
                }
            }
        }
    }

    fn read_scripts(&mut self, origin: Origin) {
        let text = self.expand_references(&shell_text(&command_line(self.container)));
        self.scripts.push(ContainerText { name: "", text: text.into(), origin });
        for _ in 0..SCRIPT_DEPTH {
            let is_called = |file: &ContainerText<'_>| {
                (file.name.ends_with(".sh") || file.text.starts_with("#!")) && self.mentions(file.name)
            };
            let called = Vec::from_iter(self.files.iter().map(is_called));
            for (file, is_called) in std::mem::take(&mut self.files).into_iter().zip(called) {
                if is_called { self.scripts.push(file) } else { self.files.push(file) }
            }
        }
    }

    /// Substitutes Kubernetes' `$(NAME)`.
    fn expand_references(&self, text: &str) -> String {
        let mut parts = text.split("$(");
        let mut out = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            let known = part.split_once(')').and_then(|(name, rest)| Some([self.variable(name)?, rest]));
            out.extend(known.filter(|_| out.len() < MAX_EXPANDED_BYTES).unwrap_or(["$(", part]));
        }
        out
    }

    pub(super) fn image(&self) -> &'a str {
        str_or_empty(&self.container["image"])
    }

    pub(super) fn variable(&self, name: &str) -> Option<&str> {
        self.variables.get(name)?.as_deref()
    }

    /// Substitutes a shell's variables, and keeps those that are unknown. `assigned` are the script's own.
    pub(super) fn expand(&self, text: &str, assigned: &BTreeMap<String, String>) -> String {
        Script::expand_with(text, |name, default| {
            let given = || self.variables.get(name).cloned().unwrap_or(default.map(str::to_owned));
            assigned.get(name).cloned().or_else(given)
        })
    }

    /// Whether one of its scripts has a word outside comments.
    pub(super) fn mentions(&self, word: &str) -> bool {
        self.scripts.iter().any(|script| script.mentions(word))
    }

    /// The words of its scripts and variables that may be hosts.
    pub(super) fn words(&self) -> impl Iterator<Item = &str> {
        let values = self.variables.values().filter_map(Option::as_deref);
        let texts = self.scripts.iter().flat_map(ContainerText::code_lines).chain(values);
        texts.flat_map(|text| text.split(|c: char| !c.is_ascii_alphanumeric() && !"-._".contains(c)))
    }

    /// The origin of one of the container's fields.
    pub(super) fn origin(&self, field: &str) -> Origin {
        let own = &self.scripts[0].origin;
        Origin::new(&own.kind, &own.name, format!("{}.{field}", own.field))
    }

    /// The volume's name and the path of each mount.
    pub(super) fn mounts(&self) -> impl Iterator<Item = (&'a str, &'a str)> + use<'a> {
        let mounts = array_or_empty(&self.container["volumeMounts"]).iter();
        mounts.map(|mount| (str_or_empty(&mount["name"]), str_or_empty(&mount["mountPath"])))
    }

    /// The name of the volume that holds a path.
    pub(super) fn volume_at(&self, path: &str) -> Option<&'a str> {
        let above = self.mounts().filter(|(_, mount)| is_within(path, mount));
        above.max_by_key(|(_, mount)| mount.len()).map(|(name, _)| name)
    }
}

pub(super) fn is_within(path: &str, directory: &str) -> bool {
    !directory.is_empty() && std::path::Path::new(path).starts_with(directory)
}
