//! What the change from in-tree Barman to its plugin would lose: the variables of `envFrom`, and three metrics.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use crate::import::managed::conversion::Misfit;
use crate::import::objects::NamespaceObjects;
use crate::kubernetes::config_references::ConfigReference;
use crate::kubernetes::tree::ObjectTree;

const OPERATOR_PREFIX: &str = "cnpg_collector_";
const PLUGIN_PREFIX: &str = "barman_cloud_cloudnative_pg_io_";
const BACKUP_METRICS: [&str; 3] = [
    "last_failed_backup_timestamp",
    "last_available_backup_timestamp",
    "first_recoverability_point",
];

/// The entries of `env` that equal a Cluster's `envFrom`. The plugin's sidecar gets only the Cluster's `env`, so it
/// would lack a proxy or a setting for the object store, and stop archiving.
pub(super) fn list_imported_variables(objects: &NamespaceObjects<'_>, env_from: &Value) -> Result<Vec<Value>, Misfit> {
    // A later object overrides an earlier one.
    let mut variables = BTreeMap::new();
    for from in env_from.items() {
        let Some(ConfigReference { kind, name, source }) = ConfigReference::find(from, "Ref") else {
            continue;
        };
        let object = objects.find(kind, name);
        if object.is_null() {
            return Err(Misfit(format!(
                "the Barman Cloud plugin does not read `spec.envFrom`, and the sources lack the keys of the {kind} \
                 {name}; add that {kind}, or list its variables in `spec.env` instead"
            )));
        }

        let field = if kind == "Secret" {
            "secretKeyRef"
        } else {
            "configMapKeyRef"
        };
        for (key, _) in object["data"].entries().chain(object["stringData"].entries()) {
            let mut reference = json!({"name": name, "key": key});
            if source["optional"] == true {
                reference["optional"] = true.into();
            }
            variables.insert(format!("{}{key}", from.text("prefix")), json!({field: reference}));
        }
    }
    let entry = |(name, from)| json!({"name": name, "valueFrom": from});
    Ok(variables.into_iter().map(entry).collect())
}

/// An alert on a metric that has lost its values never fires again. The sources may lack the user's alerts.
pub(super) fn describe_renamed_metrics(objects: &NamespaceObjects<'_>) -> String {
    let metrics = BACKUP_METRICS.map(|metric| format!("{OPERATOR_PREFIX}{metric}"));
    let mut users = Vec::new();
    for ((kind, name), object) in &objects.all {
        let text = object.to_string();
        if metrics.iter().any(|metric| text.contains(metric)) {
            users.push(format!("the {kind} {name}"));
        }
    }

    let mut warning = format!(
        "After that apply, your own alerts and dashboards no longer see the backups in {}. Replace `{OPERATOR_PREFIX}` \
         with `{PLUGIN_PREFIX}` in those names",
        metrics.join(", ")
    );
    if !users.is_empty() {
        warning += &format!(", at least in {}", users.join(" and "));
    }
    warning + "."
}
