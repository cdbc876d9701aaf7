//! String types with a fixed format: names, labels, references, cron schedules, secret references and verbatim values.

use std::borrow::{Borrow, Cow};
use std::fmt;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Deserializer, Serialize};

/// The form of a text for people: one line, without control characters, and not of blanks alone.
pub(crate) const LINE: &str = concat!(
    r"^[^\x00-\x1F\x7F-\x9F\u2028\u2029\uFEFF]*",
    r"[^\s\u00A0\u1680\u2000-\u200F\u202F\u205F\u2060\u3000\x00-\x1F\x7F-\x9F\u2028\u2029\uFEFF]",
    r"[^\x00-\x1F\x7F-\x9F\u2028\u2029\uFEFF]*$"
);
/// The form of a name that another system gave: an ARN, a kubeconfig context, an account.
pub(crate) const FOREIGN_NAME: &str = r"^[A-Za-z0-9][-A-Za-z0-9._:/@+=,~]*$";

/// The form of a host with its port.
pub(crate) const HOST_PORT: &str = concat!(
    r"^[A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?:([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4]",
    r"[0-9]{2}|655[0-2][0-9]|6553[0-5])$"
);
/// The form of a mail address.
pub const MAIL: &str = concat!(
    r"^[A-Za-z0-9_+-]+([.][A-Za-z0-9_+-]+)*@[A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?([.][A-Za-z0-9]",
    r"([-A-Za-z0-9]*[A-Za-z0-9])?)*$"
);
/// The form of a key of a Secret.
pub(crate) const SECRET_KEY: &str = r"^[.]?[-_a-zA-Z0-9][-._a-zA-Z0-9]{0,251}$";
/// The form of a schedule: five fields, of which the last two may have names, or a word such as `@daily`.
pub(crate) const SCHEDULE: &str = r"^\s*(@[A-Za-z]+|([0-9*,/?-]+\s+){3}[0-9A-Za-z*,/?-]+\s+[0-9A-Za-z*,/?-]+)\s*$";

macro_rules! text {
    ($(#[$doc:meta])* $name:ident, $schema:tt $(, $read:literal)?) => {
        $(#[$doc])*
        #[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        #[serde(transparent)]
        pub struct $name($(#[serde(deserialize_with = $read)])? String);

        impl $name {
            /// A value known to have the form.
            pub fn new(text: impl Into<String>) -> Self {
                Self(text.into())
            }
            /// The text itself.
            pub fn as_str(&self) -> &str {
                &self.0
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(&self.0)
            }
        }

        impl Borrow<str> for $name {
            fn borrow(&self) -> &str {
                &self.0
            }
        }

        impl JsonSchema for $name {
            fn schema_name() -> Cow<'static, str> {
                stringify!($name).into()
            }
            fn json_schema(_: &mut SchemaGenerator) -> Schema {
                json_schema!($schema)
            }
        }
    };
}

text!(
    /// A DNS label of at most 40 characters, so that what hagen adds around it still fits into 63.
    Name, {"type": "string", "pattern": "^[a-z]([-a-z0-9]{0,38}[a-z0-9])?$", "examples": ["main"]}
);
text!(
    /// A key of a Kubernetes label or annotation, without reserved prefixes.
    LabelKey, {"type": "string", "pattern": "^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/\
        )?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$", "maxLength": 253, "examples": ["team"]}
);
text!(
    /// A value of a Kubernetes label.
    LabelValue,
    {
        "type": "string",
        "pattern": "^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$",
        "maxLength": 63,
        "examples": ["shop"]
    }
);
text!(
    /// The name of an environment variable.
    EnvName, {"type": "string", "pattern": "^[A-Za-z_][A-Za-z0-9_]{0,127}$", "examples": ["LOG_LEVEL"]}
);
text!(
    /// A cron schedule in UTC: five fields, which may name days and months, or a word such as `@daily`.
    Cron, {"type": "string", "pattern": SCHEDULE, "examples": ["0 2 * * *"], "x-hagen-cron": true}, "numeric_schedule"
);
text!(
    /// A schedule as Kubernetes takes it, in UTC: five fields, which may name days and months, or a word such as `@daily`.
    JobSchedule, {"type": "string", "pattern": SCHEDULE, "examples": ["0 2 * * *"], "x-hagen-cron": true},
    "super::prose::joined"
);
text!(
    /// An image with a tag, and preferably with its digest: `registry/name:tag@sha256:…`.
    Image, {"type": "string", "pattern": "^[a-z0-9]([-a-zA-Z0-9._:/]*[a-zA-Z0-9])?:[A-Za-z0-9_][-A-Za-z0-9_.]*\
        (@sha256:[0-9a-f]{64})?$",
        "examples": ["registry.example.com/team/app:1.4.2@sha256:\
                      0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"]}
);
text!(
    /// The start of an image's address: a host with a dot or a port, and any leading parts of the path.
    RegistryPrefix, {"type": "string", "pattern": "^[a-z0-9][-a-z0-9]*(([.][-a-z0-9]+)+(:[0-9]+)?|:[0-9]+)\
        (/[a-z0-9]([-a-z0-9._]*[a-z0-9])?)*$", "maxLength": 200, "examples": ["registry.example.com/team"]}
);
text!(
    /// A host name or an IPv4 or IPv6 address.
    Host, {"type": "string", "pattern": "^([A-Za-z0-9]([-A-Za-z0-9]{0,61}[A-Za-z0-9])?(\\.[A-Za-z0-9]([-A-Za-z0-9]{0,\
        61}[A-Za-z0-9])?)*|[0-9A-Fa-f:]+)$", "maxLength": 253, "examples": ["10.0.1.11", "pg-1.internal.example.com"],
        "x-hagen-host": true}
);
text!(
    /// A domain name.
    DomainName, {"type": "string", "pattern": "^([a-z0-9_]([-a-z0-9]{0,61}[a-z0-9])?\\.)+[a-z]([-a-z0-9]{0,\
        61}[a-z0-9])?$", "maxLength": 253, "examples": ["example.com"]}
);
text!(
    /// An absolute path on a host or in a container, below the root, without `.` and `..`. No `%`, `:`, `,` and `+`: PostgreSQL, systemd,
    /// Kubernetes and connection strings each read one of them as something else.
    AbsolutePath,
    {
        "type": "string",
        "pattern": "^(/[.]{0,2}[A-Za-z0-9_@=-][A-Za-z0-9_@=.-]*)+/?$",
        "maxLength": 255,
        "examples": ["/etc/hagen/tls"]
    }
);
text!(
    /// A path of a URL.
    UrlPath,
    {
        "type": "string",
        "pattern": "^/[A-Za-z0-9._~!$&'()*+,;=:@%/-]*$",
        "maxLength": 1024,
        "examples": ["/health/ready"]
    }
);
text!(
    /// An `http://` or `https://` address.
    Url, {"type": "string", "pattern": "^https?://[A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?([.][A-Za-z0-9]([-A-Za-z0-9]*[\
        A-Za-z0-9])?)*(:([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))?(/\
        [A-Za-z0-9._~!$&'()*+,;=:@%/?-]*)?$", "maxLength": 2048, "examples": ["https://api.example.com"]}
);
text!(
    /// A name of a Kubernetes object: a DNS subdomain.
    ObjectName, {"type": "string", "pattern": "^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*\
        $", "maxLength": 253, "examples": ["shop"]}
);
text!(
    /// A PostgreSQL identifier in lower case. Only CloudNativePG takes one with a hyphen.
    SqlName, {"type": "string", "pattern": "^[a-z_][-a-z0-9_]*$", "maxLength": 63, "examples": ["agentic_platform"]}
);
text!(
    /// The name of a PostgreSQL parameter.
    ParameterName, {"type": "string", "pattern": "^[a-z_][a-z0-9_.]{0,62}$", "examples": ["max_connections"]}
);
text!(
    /// A reference to another part of the blueprint by its path: `postgres.main`.
    Reference, {"type": "string", "pattern": "^(services|postgres|redis|storage|brokers|external|switches|backup|\
        stores|operations\\.contacts)\\.[a-z0-9-]+$",
        "examples": ["postgres.main", "external.openai"], "x-hagen-reference": true}
);

/// hagen reads no version from the image of a service, so it needs no tag.
pub(super) fn service_image_schema(generator: &mut SchemaGenerator) -> Schema {
    const PATTERN: &str = concat!(
        "^[a-z0-9]([-a-zA-Z0-9._:/]*[a-zA-Z0-9])?(:[A-Za-z0-9_][-A-Za-z0-9_.]*)?",
        "(@sha256:[0-9a-f]{64})?$"
    );
    let mut schema = Image::json_schema(generator);
    schema.insert("pattern".to_owned(), PATTERN.into());
    schema
}

/// The path of a probe may have a query.
pub(super) fn probe_path_schema(generator: &mut SchemaGenerator) -> Schema {
    let mut schema = UrlPath::json_schema(generator);
    schema.insert("pattern".to_owned(), "^/[A-Za-z0-9._~!$&'()*+,;=:@%/?-]*$".into());
    schema
}

/// Programs differ in the names and words that they know, so every one of them gets numbers.
fn numeric_schedule<'de, D: Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
    crate::blueprint::cron::to_numeric(&String::deserialize(deserializer)?).map_err(serde::de::Error::custom)
}

impl Reference {
    /// The section and the name: `postgres.main` is `("postgres", "main")`.
    pub fn parts(&self) -> (&str, &str) {
        self.0.rsplit_once('.').unwrap_or((&self.0, ""))
    }
}

/// A scalar that is passed on as it is written, whatever YAML makes of it: `100`, `4GB`, `on`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(transparent)]
pub struct Verbatim(pub String);

impl<'de> Deserialize<'de> for Verbatim {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        // The reader hands out the written text of any scalar that is asked for as a string.
        String::deserialize(deserializer).map(Self)
    }
}

impl JsonSchema for Verbatim {
    fn schema_name() -> Cow<'static, str> {
        "Verbatim".into()
    }
    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({"type": ["string", "number", "boolean"], "examples": ["info"]})
    }
}

/// A patch (RFC 7386): any part of a blueprint; `null` deletes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Patch(pub serde_json::Map<String, serde_json::Value>);

impl JsonSchema for Patch {
    fn schema_name() -> Cow<'static, str> {
        "Patch".into()
    }
    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({"type": "object", "x-hagen-patch": true, "examples": [{"objectives": {"availability": "99.5%"}}]})
    }
}

/// A reference to a key in a Secret. A blueprint never contains the value itself.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"secret": "api", "key": "password"}]))]
pub struct SecretRef {
    /// The Secret's name; with External Secrets also the name of the entry in the secret store, unless
    /// `platform.secrets.entries` gives another.
    #[schemars(extend("examples" = ["api"]))]
    pub secret: ObjectName,
    /// The key in the Secret.
    #[schemars(regex(pattern = SECRET_KEY))]
    #[schemars(extend("examples" = ["password"]))]
    pub key: String,
}

impl Host {
    /// The address as programs print it. IPv6 addresses have many spellings, and programs compare them as text.
    pub fn canonical(&self) -> String {
        self.as_str()
            .parse::<std::net::IpAddr>()
            .map_or_else(|_| self.to_string(), |address| address.to_string())
    }
}
