//! Recognises the places in hand-written objects and chart values that may end up in a Secret.
//!
//! A changed field comes without its siblings, so `extraObjects[0].data.pin` does not show the kind of its object.
//! Such a place counts as secret.

use super::SubjectKind;
use super::mask_scope::{MaskScope, PathStep, ValuePosition, split_path};
use crate::blueprint::credential;

/// The fields that describe a Secret, a volume or an operator of Secrets, and contain no secret value.
const DESCRIPTIVE_FIELDS: &str = "accessMode accessModes apiVersion claimName creationPolicy defaultMode \
    deletionPolicy description engineVersion existingClaim image kind mountPath name namespace refreshInterval \
    replicaCount replicas repository secretName size storageClass storageClassName tag type version";
/// How the names of Flux's variables end if they configure a volume or a release.
const DESCRIPTIVE_ENDINGS: &str = "accessmodes app capacity claim class image namespace replicas schedule size tag \
    version";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Secrecy {
    /// Only the detector of credentials decides.
    Open,
    /// Volumes or ConfigMaps, where `data` is not that of a Secret.
    Storage,
    /// The field `data` of an object of unknown kind.
    UnknownData,
    /// A scalar here is hidden, but the fields of a map are open.
    Entry,
    /// `postBuild.substitute`, whose values Flux may write into a Secret.
    Substitutions,
    /// A Secret, or something that produces one. Only descriptive fields show.
    Secret,
    /// Its `data`: a map of values, or an ExternalSecret's list of references.
    SecretData,
    /// Nothing shows.
    Opaque,
}

/// Where a value stands in a hand-written object.
#[derive(Debug, Clone, Copy)]
pub(super) struct HandwrittenPosition<'a> {
    pub field: ValuePosition<'a>,
    secrecy: Secrecy,
    /// Whether this is a list item of which only the index is known.
    is_anonymous: bool,
}

impl<'a> HandwrittenPosition<'a> {
    pub(super) fn of_change(subject: &SubjectKind, at: &'a str) -> Self {
        let root = Self {
            field: ValuePosition::of_change(&SubjectKind::Other, ""),
            secrecy: Secrecy::Open,
            is_anonymous: false,
        };
        let kind = subject.object_kind();
        split_path(at).into_iter().fold(root.with_kind(kind), Self::enter_step)
    }

    /// The position that an operation of a JSON patch writes to. The kind of its target is unknown.
    pub(super) fn of_pointer(pointer: &'a str) -> Self {
        let steps = pointer.split('/').skip(1).map(|step| match step {
            "-" => PathStep::Index,
            _ if step.parse::<usize>().is_ok() => PathStep::Index,
            _ => PathStep::Key(step),
        });
        steps.fold(Self::of_change(&SubjectKind::Other, ""), Self::enter_step)
    }

    fn enter_step(self, step: PathStep<'a>) -> Self {
        match step {
            PathStep::Key(key) => self.enter_key(key),
            // A container may be named `external-secrets`, and a volume `data`.
            PathStep::Item(name) => Self {
                field: self.field.enter_key(name),
                ..self
            },
            PathStep::Index => Self {
                is_anonymous: true,
                ..self.enter_item()
            },
        }
    }

    pub(super) fn with_kind(mut self, kind: &str) -> Self {
        self.field = self.field.with_kind(kind);
        match self.secrecy {
            Secrecy::Secret | Secrecy::SecretData | Secrecy::Opaque => {}
            // Here `kind` is one more entry.
            Secrecy::UnknownData | Secrecy::Substitutions => {}
            Secrecy::Open | Secrecy::Storage | Secrecy::Entry => {
                if kind.contains("Secret") {
                    self.secrecy = Secrecy::Secret;
                } else if kind == "ConfigMap" {
                    self.secrecy = Secrecy::Storage;
                }
            }
        }
        self
    }

    /// The position of a value that its neighbour names: `{name: PIN, value: …}` or `[--pin, …]`.
    pub(super) const fn named(mut self, name: &'a str) -> Self {
        self.field.name = name;
        self.is_anonymous = false;
        self
    }

    pub(super) fn enter_item(mut self) -> Self {
        self.field = self.field.enter_item();
        if self.secrecy == Secrecy::SecretData {
            self.secrecy = Secrecy::Secret;
        }
        self
    }

    pub(super) fn enter_key(self, key: &'a str) -> Self {
        let mut field = self.field.enter_key(key);
        if field.scope == MaskScope::Field && matches!(key, "envs" | "envVars" | "extraEnv" | "extraEnvVars") {
            field.scope = MaskScope::Variables;
        }
        Self {
            field,
            secrecy: self.secrecy_of_key(key),
            is_anonymous: false,
        }
    }

    fn secrecy_of_key(self, key: &str) -> Secrecy {
        let lower = key.to_ascii_lowercase();
        let ends_with = |endings: &str| endings.split(' ').any(|ending| lower.ends_with(ending));
        let contains = |words: &str| words.split(' ').any(|word| lower.contains(word));
        match (self.secrecy, key) {
            (Secrecy::Opaque | Secrecy::SecretData, _)
            | (_, "stringData" | "encryptedData" | "binaryData" | "sops" | "templateFrom" | "literals") => {
                Secrecy::Opaque
            }
            (Secrecy::Secret, "data") => Secrecy::SecretData,
            (Secrecy::Secret, "labels" | "remoteRef" | "extract" | "secretRef" | "secretKeyRef") => Secrecy::Open,
            (Secrecy::Secret, _) => Secrecy::Secret,
            (Secrecy::Substitutions, _) if ends_with(DESCRIPTIVE_ENDINGS) => Secrecy::Open,
            (Secrecy::Substitutions, _) => Secrecy::Opaque,
            (Secrecy::UnknownData, _) if contains("secret") => Secrecy::Opaque,
            (Secrecy::UnknownData, _) => Secrecy::Entry,
            (_, "substitute") => Secrecy::Substitutions,
            (_, "value") if self.is_anonymous => Secrecy::Entry,
            _ if ends_with("ref name namespace") || contains("existingsecret") => Secrecy::Open,
            _ if contains("secret credential") || ends_with("passwords tokens apikeys") => Secrecy::Secret,
            (Secrecy::Storage, _) => Secrecy::Storage,
            (Secrecy::Open | Secrecy::Entry, "data") => Secrecy::UnknownData,
            _ if contains("persistence volume pvc configmap") || key == "storage" => Secrecy::Storage,
            _ if credential::is_credential_name(key) => Secrecy::Secret,
            (Secrecy::Open | Secrecy::Entry, _) => Secrecy::Open,
        }
    }

    /// Whether this is the name that an ExternalSecret gives to a value, which only looks like a credential's field.
    pub(super) fn is_key_name(self) -> bool {
        self.secrecy == Secrecy::Secret && self.field.parent == "data" && self.field.name == "secretKey"
    }

    /// Whether a scalar here is hidden, whatever it looks like.
    pub(super) fn is_secret(self) -> bool {
        match self.secrecy {
            Secrecy::Open | Secrecy::Storage | Secrecy::UnknownData => false,
            Secrecy::Secret => !DESCRIPTIVE_FIELDS.split(' ').any(|name| name == self.field.name),
            Secrecy::Entry | Secrecy::Substitutions | Secrecy::SecretData | Secrecy::Opaque => true,
        }
    }
}
