//! The field `platform.secrets.entries`: where the secret store keeps the values of each Secret.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::value::MapAccessDeserializer;
use serde::de::{self, MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};

use crate::document::de::TEXT_OR_MAP;

/// A path is short for one `extract`.
#[derive(Debug, Clone, Serialize)]
#[serde(untagged)]
pub(crate) enum SecretEntry {
    Path(String),
    Fields(ExternalSecretFields),
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub(crate) struct ExternalSecretFields {
    /// Single values. They win over `dataFrom`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("examples" = [[{"secretKey": "token", "remoteRef": {"key": "mail-token"}}]]))]
    pub(crate) data: Vec<FetchedValue>,
    /// Whole entries, whose properties become keys.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("examples" = [[{"extract": {"key": "prod/shop/web"}}]]))]
    pub(crate) data_from: Vec<FetchedEntry>,
    /// The ExternalSecret's `target.template`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = [{"type": "Opaque"}]))]
    pub(crate) template: Option<SecretTemplate>,
}

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct FetchedValue {
    /// The key in the Secret.
    #[schemars(regex(pattern = super::SECRET_KEY), extend("examples" = ["token"]))]
    secret_key: String,
    /// The value in the secret store.
    remote_ref: RemoteRef,
}

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct FetchedEntry {
    /// The entry in the secret store.
    extract: RemoteRef,
}

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"key": "prod/shop/web"}]))]
pub(crate) struct RemoteRef {
    /// The path or name of the entry.
    #[schemars(regex(pattern = super::LINE), extend("examples" = ["prod/shop/web"]))]
    pub key: String,
    /// The property of the entry. Default: its whole value.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = super::LINE), extend("examples" = ["token"]))]
    pub property: Option<String>,
    /// The version of the entry. Default: the current one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = super::LINE), extend("examples" = ["AWSCURRENT"]))]
    pub version: Option<String>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub(crate) struct SecretTemplate {
    /// The type of the Secret. Default: `Opaque`.
    #[serde(rename = "type", skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = super::FOREIGN_NAME), extend("examples" = ["kubernetes.io/tls"]))]
    pub(crate) secret_type: Option<String>,
    /// Whether the fetched keys stay beside those of `data`. Default: `Replace`.
    #[serde(skip_serializing_if = "Option::is_none")]
    merge_policy: Option<TemplateMergePolicy>,
    /// A template of the External Secrets operator for each key.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("propertyNames" = {"pattern": super::SECRET_KEY}))]
    #[schemars(extend("examples" = [{"header": "Token {{ .token }}"}]))]
    pub(crate) data: BTreeMap<String, String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
enum TemplateMergePolicy {
    /// The Secret has only the keys of the template.
    Replace,
    /// The Secret also has the fetched keys.
    Merge,
}

/// The source of one key of a Secret.
pub(crate) enum SecretKeySource {
    Store(RemoteRef),
    /// A template, a nested property or one of several entries. No other ExternalSecret can fetch it alone.
    Indirect,
    Missing,
}

impl SecretEntry {
    pub(crate) fn fields(&self) -> Cow<'_, ExternalSecretFields> {
        match self {
            Self::Fields(fields) => Cow::Borrowed(fields),
            Self::Path(path) => {
                let extract = RemoteRef {
                    key: path.clone(),
                    property: None,
                    version: None,
                };
                Cow::Owned(ExternalSecretFields {
                    data_from: vec![FetchedEntry { extract }],
                    ..Default::default()
                })
            }
        }
    }
}

impl ExternalSecretFields {
    pub(crate) fn remote_refs(&self) -> impl Iterator<Item = &RemoteRef> {
        self.data
            .iter()
            .map(|value| &value.remote_ref)
            .chain(self.data_from.iter().map(|entry| &entry.extract))
    }

    pub(crate) fn key_source(&self, key: &str) -> SecretKeySource {
        if let Some(template) = self.template.as_ref().filter(|template| !template.data.is_empty()) {
            if template.data.contains_key(key) {
                return SecretKeySource::Indirect;
            }
            if template.merge_policy != Some(TemplateMergePolicy::Merge) {
                return SecretKeySource::Missing;
            }
        }
        if let Some(value) = self.data.iter().rfind(|value| value.secret_key == key) {
            return SecretKeySource::Store(value.remote_ref.clone());
        }
        match self.data_from.as_slice() {
            [] => SecretKeySource::Missing,
            [FetchedEntry { extract }] if extract.property.is_none() => SecretKeySource::Store(RemoteRef {
                property: Some(key.to_owned()),
                ..extract.clone()
            }),
            _ => SecretKeySource::Indirect,
        }
    }
}

impl fmt::Display for RemoteRef {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.key)?;
        self.property.iter().try_for_each(|property| write!(f, "/{property}"))
    }
}

impl JsonSchema for SecretEntry {
    fn schema_name() -> Cow<'static, str> {
        "SecretEntry".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let map = ExternalSecretFields::json_schema(generator);
        json_schema!({"type": ["string", "object"], "properties": map.get("properties"), "additionalProperties": false})
    }
}

impl<'de> Deserialize<'de> for SecretEntry {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_newtype_struct(TEXT_OR_MAP, SecretEntryVisitor)
    }
}

struct SecretEntryVisitor;

impl<'de> Visitor<'de> for SecretEntryVisitor {
    type Value = SecretEntry;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a path, or a map with `data` or `dataFrom`")
    }

    fn visit_str<E: de::Error>(self, path: &str) -> Result<SecretEntry, E> {
        Ok(SecretEntry::Path(path.to_owned()))
    }

    fn visit_map<M: MapAccess<'de>>(self, map: M) -> Result<SecretEntry, M::Error> {
        ExternalSecretFields::deserialize(MapAccessDeserializer::new(map)).map(SecretEntry::Fields)
    }
}
