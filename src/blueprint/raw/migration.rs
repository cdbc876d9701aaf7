//! The field `postgres.NAME.migrateFrom`: the server that has the data until a migration has copied it.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Host, SecretRef};

/// A name that hagen has not chosen, so it may have capitals, dots or the `@` of a cloud login.
pub(crate) const SOURCE_NAME: &str = "^[A-Za-z0-9_][-A-Za-z0-9_.@]{0,62}$";

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct MigrationSource {
    /// The address of the source's primary, as pods reach it. It must not be a connection pooler.
    #[schemars(extend("examples" = ["shop-postgresql"]))]
    pub(crate) host: Host,
    /// The source's port.
    #[serde(default = "default_port")]
    #[schemars(range(min = 1))]
    pub(crate) port: u16,
    /// Whether connections to the source use TLS. Default: `prefer`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) sslmode: Option<SourceSslMode>,
    /// The database that the services use on the source. Default: the cluster's `database`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = SOURCE_NAME), extend("examples" = ["shop"]))]
    pub(crate) database: Option<String>,
    /// The role as which the services log in to the source. Default: the cluster's `user`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = SOURCE_NAME), extend("examples" = ["shop"]))]
    pub(crate) user: Option<String>,
    /// The password of `user`, in a Secret that already exists.
    pub(crate) password: SecretRef,
    /// The login with which the migration reads the source and makes it read-only. Set it if `user` does not own the
    /// database, or cannot read every table.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) admin: Option<SourceAdmin>,
    /// More databases of the source to migrate. They keep their names.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(inner(regex(pattern = SOURCE_NAME)), extend("examples" = [["reports"]]))]
    pub(crate) also: Vec<String>,
    /// The objects that are not copied, such as the helpers of another operator.
    #[serde(default, skip_serializing_if = "SkippedObjects::is_empty")]
    pub(crate) skip: SkippedObjects,
}

const fn default_port() -> u16 {
    5432
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum SourceSslMode {
    /// Never use TLS.
    Disable,
    /// Use TLS if the source offers it.
    #[default]
    Prefer,
    /// Always use TLS. The source's certificate is not verified.
    Require,
}

impl SourceSslMode {
    /// The value as libpq spells it.
    pub(crate) const fn as_str(self) -> &'static str {
        match self {
            Self::Disable => "disable",
            Self::Prefer => "prefer",
            Self::Require => "require",
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct SourceAdmin {
    /// A superuser, or the administrator of a managed server.
    #[schemars(regex(pattern = SOURCE_NAME), extend("examples" = ["postgres"]))]
    pub(crate) user: String,
    /// Its password, in a Secret that already exists.
    pub(crate) password: SecretRef,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub(crate) struct SkippedObjects {
    /// The schemas that stay on the source, with their tables.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(inner(regex(pattern = SOURCE_NAME)), extend("examples" = [["metric_helpers"]]))]
    pub(crate) schemas: Vec<String>,
    /// The extensions that stay on the source. This needs `version` 17 or later.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(inner(regex(pattern = SOURCE_NAME)), extend("examples" = [["set_user"]]))]
    pub(crate) extensions: Vec<String>,
}

impl SkippedObjects {
    const fn is_empty(&self) -> bool {
        self.schemas.is_empty() && self.extensions.is_empty()
    }
}
