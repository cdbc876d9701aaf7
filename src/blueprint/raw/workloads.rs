//! Variables, volumes and job settings of workloads on Kubernetes.

use std::borrow::Cow;
use std::fmt;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::value::MapAccessDeserializer;
use serde::de::{self, MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};

use super::{ObjectName, Reference, SecretRef, Verbatim};
use crate::blueprint::units::{Duration, Percent};
use crate::document::de::TEXT_OR_MAP;

/// The key of a Secret from which a variable takes its value. A blueprint never contains the value itself.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"secret": "api", "key": "password"}]))]
pub struct SecretVariable {
    /// The Secret's name; with External Secrets also the name of the entry in the secret store, unless
    /// `platform.secrets.entries` gives another.
    #[schemars(extend("examples" = ["api"]))]
    pub secret: ObjectName,
    /// The key in the Secret.
    #[schemars(regex(pattern = super::SECRET_KEY))]
    #[schemars(extend("examples" = ["password"]))]
    pub key: String,
    /// Whether `secrets.sh` generates the value once, as 64 hexadecimal digits for all regions.
    /// Use it for a value that nothing outside the system knows, such as a signing key.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub generate: bool,
}

impl SecretVariable {
    pub(crate) fn reference(&self) -> SecretRef {
        SecretRef {
            secret: self.secret.clone(),
            key: self.key.clone(),
        }
    }
}

/// The value of an environment variable.
#[derive(Debug, Clone, Serialize)]
#[serde(untagged)]
#[non_exhaustive]
pub enum Variable {
    /// A string, passed on unchanged.
    Plain(Verbatim),
    /// A template that is filled with a dependency's connection settings.
    Composed(Composed),
}

/// A template that is filled with a dependency's connection settings.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Composed {
    /// The dependency. It must be one of the service's `needs`.
    #[schemars(extend("examples" = ["postgres.main"]))]
    pub from: Reference,
    /// The value, with placeholders such as `{host}`, `{port}`, `{user}`, `{password}`, `{database}` and `{url}`.
    /// Use `{{` and `}}` for literal braces.
    #[schemars(extend("examples" = ["{url}"]))]
    pub text: String,
}

impl JsonSchema for Variable {
    fn schema_name() -> Cow<'static, str> {
        "Variable".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let map = Composed::json_schema(generator);
        json_schema!({
            "type": ["string", "number", "boolean", "object"],
            "properties": map.get("properties"),
            "required": map.get("required"),
            "additionalProperties": false,
            "examples": ["info"],
        })
    }
}

impl<'de> Deserialize<'de> for Variable {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_newtype_struct(TEXT_OR_MAP, VariableVisitor)
    }
}

struct VariableVisitor;

impl<'de> Visitor<'de> for VariableVisitor {
    type Value = Variable;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a text, or a map with `from` and `text`")
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<Variable, E> {
        Ok(Variable::Plain(Verbatim(text.to_owned())))
    }

    fn visit_map<M: MapAccess<'de>>(self, map: M) -> Result<Variable, M::Error> {
        Composed::deserialize(MapAccessDeserializer::new(map)).map(Variable::Composed)
    }

    // Only other readers than hagen's own come here. They do not keep the written text of a scalar.
    fn visit_newtype_struct<D: Deserializer<'de>>(self, deserializer: D) -> Result<Variable, D::Error> {
        match serde_json::Value::deserialize(deserializer)? {
            serde_json::Value::String(text) => self.visit_str(&text),
            map @ serde_json::Value::Object(_) => Composed::deserialize(map)
                .map(Variable::Composed)
                .map_err(de::Error::custom),
            other => self.visit_str(&other.to_string()),
        }
    }
}

/// The protocol on a service's port.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Protocol {
    /// HTTP.
    #[default]
    Http,
    /// gRPC.
    Grpc,
    /// Anything else over TCP. A mesh neither retries nor counts it.
    Tcp,
}

impl Protocol {
    pub(crate) fn is_http(&self) -> bool {
        *self == Self::Http
    }

    /// The `appProtocol` of a Service's port.
    pub(crate) const fn app_protocol(self) -> &'static str {
        match self {
            Self::Http => "http",
            Self::Grpc => "grpc",
            Self::Tcp => "tcp",
        }
    }
}

/// An existing PVC, ConfigMap or Secret, mounted as a directory. Set exactly one of `claim`, `configMap` and `secret`.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"claim": "uploads"}]))]
#[non_exhaustive]
pub struct Volume {
    /// A PersistentVolumeClaim. With more than one pod, it must allow `ReadWriteMany`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["uploads"]))]
    pub claim: Option<ObjectName>,
    /// A ConfigMap. Each key becomes a file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["templates"]))]
    pub config_map: Option<ObjectName>,
    /// A Secret. Each key becomes a file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["signing-keys"]))]
    pub secret: Option<ObjectName>,
    /// Whether a PVC is mounted read-only. ConfigMaps and Secrets are always read-only.
    #[serde(default)]
    pub read_only: bool,
}

/// The settings of a job.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"deadline": "30m"}]))]
#[non_exhaustive]
pub struct Job {
    /// The services whose release waits for this job. It runs again whenever its image or its settings change.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("examples" = [["services.api"]]))]
    pub before: Vec<Reference>,
    /// The time after which a run is stopped and counts as failed, including its retries. Default: 1h.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["30m"]))]
    pub deadline: Option<Duration>,
    /// The number of times that a failed pod is replaced. Default: 2.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(max = 100), extend("examples" = [0]))]
    pub retries: Option<u32>,
    /// The policy for a run that is due while the last one still runs; only with `schedule`. Default: `forbid`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) concurrency: Option<Concurrency>,
    /// The number of successful runs, and of failed ones, to keep with their logs; only with `schedule`. Default: 3.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(max = 100), extend("examples" = [5]))]
    pub history: Option<u32>,
}

/// The policy for a run that is due while the last one still runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub(crate) enum Concurrency {
    /// The new run waits, or is skipped.
    Forbid,
    /// The new run stops the last one.
    Replace,
    /// Both run.
    Allow,
}

impl Concurrency {
    /// The `concurrencyPolicy` of a CronJob.
    pub(crate) const fn concurrency_policy(self) -> &'static str {
        match self {
            Self::Forbid => "Forbid",
            Self::Replace => "Replace",
            Self::Allow => "Allow",
        }
    }
}

/// An objective for the time that requests take.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"within": "500ms", "share": "99%"}]))]
#[non_exhaustive]
pub struct Latency {
    /// The longest time of a good request. It must be the bound of a bucket of the histogram.
    #[schemars(extend("examples" = ["500ms"]))]
    pub within: Duration,
    /// The share of the requests that must be good.
    #[schemars(extend("examples" = ["99%"]))]
    pub share: Percent,
}
