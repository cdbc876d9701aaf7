//! Tracks where a value stands in an object or a file, as far as that decides about its mask.

use super::SubjectKind;

/// The kind of place.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum MaskScope {
    Field,
    /// A Secret, or its metadata.
    Secret,
    /// Data that never shows.
    Opaque,
    ConfigMap,
    ConfigData,
    /// A variable or a file in a ConfigMap.
    ConfigEntry,
    /// A list, map or file of environment variables.
    Variables,
    /// One variable, or its value.
    Variable,
}

/// A step of the printed path of a change.
#[derive(Debug, Clone, Copy)]
pub(super) enum PathStep<'a> {
    Key(&'a str),
    /// A list item by its name.
    Item(&'a str),
    Index,
}

pub(super) fn split_path(mut path: &str) -> Vec<PathStep<'_>> {
    let mut steps = Vec::new();
    while !path.is_empty() {
        let (step, behind) = match path.strip_prefix('[') {
            Some(inner) => inner.split_once(']').unwrap_or((inner, "")),
            None => path.split_at(path.find(['.', '[']).unwrap_or(path.len())),
        };
        steps.push(if !path.starts_with('[') || step.starts_with('"') {
            PathStep::Key(step.trim_matches('"'))
        } else if step.bytes().all(|byte| byte.is_ascii_digit()) {
            PathStep::Index
        } else {
            PathStep::Item(step)
        });
        path = behind.trim_start_matches(['.', ':', ' ']);
    }
    steps
}

#[derive(Debug, Clone, Copy)]
pub(super) struct ValuePosition<'a> {
    pub scope: MaskScope,
    /// The name of the field, setting or variable.
    pub name: &'a str,
    /// The name before it.
    pub parent: &'a str,
}

impl<'a> ValuePosition<'a> {
    /// Follows a path such as `containers[api].env[db.url].value` or `data["redis.conf"].requirepass`.
    pub(super) fn of_change(subject: &SubjectKind, at: &'a str) -> Self {
        let scope = if subject.is_file_ending_with(".env") {
            MaskScope::Variables
        } else {
            MaskScope::Field
        };
        let kind = subject.object_kind();
        let mut position = Self {
            scope,
            name: "",
            parent: "",
        }
        .with_kind(kind);
        for step in split_path(at) {
            position = match step {
                // Some sources write an index as a key: `passwords.0`.
                PathStep::Key(key) if key.bytes().all(|byte| byte.is_ascii_digit()) => position.enter_item(),
                PathStep::Key(name) | PathStep::Item(name) => position.enter_key(name),
                PathStep::Index => position.enter_item(),
            };
        }
        position
    }

    /// The position of a Kubernetes object of this kind.
    pub(super) fn with_kind(self, kind: &str) -> Self {
        match (self.scope, kind) {
            (MaskScope::Field, "Secret") => Self {
                scope: MaskScope::Secret,
                ..self
            },
            (MaskScope::Field, "ConfigMap") => Self {
                scope: MaskScope::ConfigMap,
                ..self
            },
            _ => self,
        }
    }

    pub(super) fn enter_key(self, key: &'a str) -> Self {
        let scope = match (self.scope, key) {
            (MaskScope::Opaque, _)
            | (MaskScope::Secret, "data" | "stringData" | "annotations")
            | (MaskScope::ConfigMap, "binaryData") => MaskScope::Opaque,
            (MaskScope::Secret, "metadata") => MaskScope::Secret,
            (MaskScope::ConfigMap, "data") => MaskScope::ConfigData,
            (MaskScope::Variables, _) => MaskScope::Variable,
            (MaskScope::Variable | MaskScope::Field, "value") => return self,
            (MaskScope::ConfigData, _) if key.ends_with(".env") => MaskScope::Variables,
            (MaskScope::ConfigData, _) => MaskScope::ConfigEntry,
            (_, "env" | "environment" | "Environment") => MaskScope::Variables,
            _ => MaskScope::Field,
        };
        Self {
            scope,
            name: key,
            parent: self.name,
        }
    }

    pub(super) fn enter_item(self) -> Self {
        if self.scope == MaskScope::Variables {
            Self {
                scope: MaskScope::Variable,
                ..self
            }
        } else {
            self
        }
    }

    /// Whether a text here is the value of a variable, or assigns some.
    pub(super) fn is_variable(self, text: &str) -> bool {
        match self.scope {
            MaskScope::Variable => true,
            MaskScope::Variables => text.contains('='),
            // A workload outside the sources may load it with `envFrom`, so only an evident file is exempt.
            MaskScope::ConfigEntry => !(self.name.contains('.') && text.contains('\n')),
            MaskScope::Field | MaskScope::Secret | MaskScope::Opaque | MaskScope::ConfigMap | MaskScope::ConfigData => {
                false
            }
        }
    }

    /// The words before the value in a file like redis.conf, where a directive may take a name.
    pub(super) fn directive(self) -> String {
        match self.parent.split(' ').next() {
            Some("user" | "sentinel") => format!("{} {}", self.parent, self.name),
            _ => self.name.to_owned(),
        }
    }
}
