//! The fields `redis.NAME.router` and `redis.NAME.auth.allowCommands`.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::raw;

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
pub(crate) struct RedisRouter {
    /// Whether the router runs. Default: only if a service asks for one address, with `{host}`, `{port}` or `{url}` in
    /// a variable, or with `env` in its entry of `needs`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) enabled: Option<bool>,
    /// The image of HAProxy 2.6 or later. Default: the official image, pinned by its digest.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) image: Option<raw::Image>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct RedisAuthExtensions {
    /// Further commands that the services may run, such as `keys`, `flushdb` or `config|get`. By default, they lack
    /// the ACL categories `@admin` and `@dangerous`, except for `INFO` and `CLIENT LIST`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("examples" = [["keys"]]))]
    pub(crate) allow_commands: Vec<String>,
}
