//! The AWS account, and the team's own Terraform modules.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::Verbatim;

/// The AWS account. With it, hagen renders Terraform for the buckets in S3 and for the roles of the pods.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"account": "123456789012"}]))]
#[non_exhaustive]
pub struct Aws {
    /// The account's id, in quotes. Roles of other accounts are not rendered.
    #[schemars(regex(pattern = r"^[0-9]{12}$"))]
    #[schemars(extend("examples" = ["123456789012"]))]
    pub account: String,
}

/// One of your Terraform modules. The root module of every region calls it, including reserve regions.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schemars(extend("examples" = [{"source": "app.terraform.io/example/network/aws"}]))]
#[non_exhaustive]
pub struct Module {
    /// The module's source. A local path starts at `REGION/terraform/` in the rendered output.
    #[schemars(regex(pattern = super::text::LINE))]
    #[schemars(extend("examples" = ["app.terraform.io/example/network/aws"]))]
    pub source: String,
    /// The versions to accept; only for a module in a registry.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(regex(pattern = super::text::LINE))]
    #[schemars(extend("examples" = ["~> 1.2"]))]
    pub version: Option<String>,
    /// The values of its variables, by their names in the module.
    /// A value may contain `{name}`, `{namespace}`, `{region}`, `{context}`, `{kubernetes}`, `{nodes.count}`, `{nodes.cpu}` (in
    /// millicores) and `{nodes.memory}` (in MiB). `{zones}` is a list and stands alone. `{module.NAME.OUTPUT}` is an output of
    /// another module, and `{var.NAME}` a variable of any type that you set for each region.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"region": "{region}"}]))]
    pub inputs: BTreeMap<String, Verbatim>,
}
