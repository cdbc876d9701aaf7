//! The field `postgres.NAME.kubernetes`: the part of a CloudNativePG Cluster that no other field derives.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::raw::{self, LabelKey, LabelValue, ObjectName, SecretRef, SqlName};
use super::units::Cpu;
use super::{Blueprint, Postgres, Region};

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub(crate) struct CnpgBlock {
    /// More fields of the Cluster's `spec`, as CloudNativePG spells them.
    pub(crate) spec: CnpgFields,
    /// The number of nodes that `spec.affinity` allows, by zone. With a `nodeSelector`, `hagen assess` needs it to
    /// evaluate the loss of a node or a zone.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"zone-a": 1, "zone-b": 1, "zone-c": 1}]))]
    pub(crate) eligible_nodes: BTreeMap<String, u32>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub(crate) struct CnpgFields {
    /// The nodes that the instances may run on. It also applies to the Pooler, restored copies and the test restore.
    pub(crate) affinity: CnpgPlacement,
    /// Settings of the server.
    pub(crate) postgresql: CnpgServer,
    /// The database roles that the operator manages.
    pub(crate) managed: CnpgManaged,
    /// Whether `postgres` may log in with a password, from the operator's Secret `postgres-NAME-superuser`.
    #[serde(skip_serializing_if = "Option::is_none")]
    enable_superuser_access: Option<bool>,
    /// Metadata for everything that the operator creates for the Cluster.
    pub(crate) inherited_metadata: CnpgMetadata,
    /// The CPU limit of the instances.
    pub(crate) resources: CnpgResources,
    /// The initialization of an empty cluster.
    bootstrap: CnpgBootstrap,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub(crate) struct CnpgPlacement {
    /// The labels that a node must have.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"pool": "data"}]))]
    pub(crate) node_selector: BTreeMap<LabelKey, LabelValue>,
    /// The taints that the pods tolerate.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("examples" = [[{"key": "data", "operator": "Exists"}]]))]
    pub(crate) tolerations: Vec<CnpgToleration>,
}

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct CnpgToleration {
    /// The key of the taint. It is required, because the pods would otherwise also tolerate a lost node.
    pub(crate) key: LabelKey,
    /// The comparison with the taint's value. Default: `Equal`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) operator: Option<TaintComparison>,
    /// The value of the taint.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) value: Option<LabelValue>,
    /// The effect of the taint. Default: any.
    #[serde(skip_serializing_if = "Option::is_none")]
    effect: Option<ToleratedEffect>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub(crate) enum TaintComparison {
    /// The taint has `value`.
    Equal,
    /// The taint has any value.
    Exists,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
enum ToleratedEffect {
    /// The taint keeps new pods away.
    NoSchedule,
    /// The scheduler avoids the node.
    PreferNoSchedule,
    /// The taint also evicts running pods.
    NoExecute,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct CnpgServer {
    /// Lines of pg_hba.conf. They follow hagen's own, and precede the operator's rule that admits any password.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(inner(regex(pattern = raw::LINE)), extend("examples" = [["hostssl app reports all scram-sha-256"]]))]
    pub(crate) pg_hba: Vec<String>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub(crate) struct CnpgManaged {
    /// More roles.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("examples" = [[{"name": "reports", "inRoles": ["pg_read_all_data"]}]]))]
    pub(crate) roles: Vec<CnpgRole>,
}

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct CnpgRole {
    /// The name of the role.
    pub(crate) name: SqlName,
    /// Whether the role exists. Default: `present`.
    #[serde(skip_serializing_if = "Option::is_none")]
    ensure: Option<RolePresence>,
    /// Whether it may log in. Default: false.
    #[serde(skip_serializing_if = "Option::is_none")]
    login: Option<bool>,
    /// Whether it may create databases. Default: false.
    #[serde(skip_serializing_if = "Option::is_none")]
    createdb: Option<bool>,
    /// The role's connection limit. Default: no limit.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(range(max = 262_143), extend("examples" = [10]))]
    connection_limit: Option<u32>,
    /// The roles of which it is a member.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("examples" = [["pg_read_all_data"]]))]
    in_roles: Vec<SqlName>,
    /// The Secret with its `username` and `password`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = [{"name": "reports"}]))]
    pub(crate) password_secret: Option<RoleSecret>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
enum RolePresence {
    /// The operator creates it.
    Present,
    /// The operator drops it.
    Absent,
}

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct RoleSecret {
    /// The name of the Secret.
    pub(crate) name: ObjectName,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub(crate) struct CnpgMetadata {
    /// More labels.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"team": "data"}]))]
    pub(crate) labels: BTreeMap<LabelKey, LabelValue>,
    /// More annotations.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("examples" = [{"example.com/owner": "data"}]))]
    pub(crate) annotations: BTreeMap<LabelKey, String>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub(crate) struct CnpgResources {
    /// The resource limits of an instance.
    pub(crate) limits: CnpgLimits,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
pub(crate) struct CnpgLimits {
    /// The CPU limit. Default: none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("examples" = ["4"]))]
    pub(crate) cpu: Option<Cpu>,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default, deny_unknown_fields)]
struct CnpgBootstrap {
    /// SQL that the superuser runs once. Standbys and restored clusters get its result with the data.
    initdb: CnpgInitSql,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
struct CnpgInitSql {
    /// Statements for the database `postgres`.
    #[serde(rename = "postInitSQL", skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("examples" = [["CREATE EXTENSION pg_buffercache"]]))]
    postgres: Vec<String>,
    /// Statements for `template1`.
    #[serde(rename = "postInitTemplateSQL", skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("examples" = [["CREATE EXTENSION citext"]]))]
    template: Vec<String>,
    /// Statements for the database of the services.
    #[serde(rename = "postInitApplicationSQL", skip_serializing_if = "Vec::is_empty")]
    #[schemars(extend("examples" = [["CREATE EXTENSION vector"]]))]
    application: Vec<String>,
}

impl CnpgFields {
    /// The lists of statements, each with its key in `bootstrap.initdb`.
    pub(crate) fn init_sql(&self) -> [(&'static str, &[String]); 3] {
        let CnpgInitSql {
            postgres,
            template,
            application,
        } = &self.bootstrap.initdb;
        [
            ("postInitSQL", postgres),
            ("postInitTemplateSQL", template),
            ("postInitApplicationSQL", application),
        ]
    }
}

impl CnpgBlock {
    /// The allowed nodes in each zone of a region, if the blueprint counts any there.
    pub(crate) fn counted_nodes<'r>(&self, region: &'r Region) -> Option<BTreeMap<&'r str, usize>> {
        let zones = region.spec.zones.iter();
        let counted: BTreeMap<_, _> = zones
            .filter_map(|zone| Some((zone.as_str(), *self.eligible_nodes.get(zone)? as usize)))
            .collect();
        (!counted.is_empty()).then_some(counted)
    }
}

impl Blueprint {
    /// The password of every role that the operator keeps, with the role's name.
    pub(crate) fn cnpg_logins<'a>(&'a self, cluster: &'a Postgres) -> Vec<(SecretRef, &'a str)> {
        let mut logins: Vec<_> = cluster
            .login_secrets()
            .map(|(login, role)| (login.clone(), role))
            .collect();
        for role in self
            .extensions
            .cnpg_block(&cluster.name)
            .into_iter()
            .flat_map(|block| &block.spec.managed.roles)
        {
            if let Some(RoleSecret { name }) = &role.password_secret {
                logins.push((
                    SecretRef {
                        secret: name.clone(),
                        key: "password".to_owned(),
                    },
                    role.name.as_str(),
                ));
            }
        }
        logins
    }
}
