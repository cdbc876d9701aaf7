//! Lays `postgres.NAME.kubernetes.spec` over the objects of the file that was pushed last.

use serde_json::{Value, json};

use super::CnpgSite;
use crate::render::Jobs;

/// The written fields, without the maps that hold none.
fn written_spec(site: &CnpgSite<'_>) -> Option<Value> {
    let mut spec = json!(site.blueprint.extensions().cnpg_block(&site.cluster.name)?.spec);
    remove_empty_maps(&mut spec);
    Some(spec)
}

fn remove_empty_maps(value: &mut Value) {
    if let Value::Object(fields) = value {
        fields.values_mut().for_each(remove_empty_maps);
        fields.retain(|_, field| field.as_object().is_none_or(|inner| !inner.is_empty()));
    }
}

pub(super) fn patch_cluster(site: &CnpgSite<'_>, jobs: &mut Jobs<'_>) {
    let Some(Value::Object(mut spec)) = written_spec(site) else {
        return;
    };
    // The operator takes one way to start, and a standby or a restore has another.
    if !site.region.is_primary() || site.blueprint.restored_archive(site.cluster).is_some() {
        spec.shift_remove("bootstrap");
    }
    if let Some(placement) = spec.get("affinity") {
        jobs.patch("Pooler", None, json!({"spec": {"template": {"spec": placement}}}));
    }
    jobs.patch("Cluster", None, json!({"spec": spec}));
}

/// A restored copy, and the job that tests it. Roles and extensions come with the data.
pub(super) fn patch_copy(site: &CnpgSite<'_>, jobs: &mut Jobs<'_>) {
    let Some(Value::Object(mut spec)) = written_spec(site) else {
        return;
    };
    spec.retain(|key, _| matches!(key.as_str(), "affinity" | "inheritedMetadata" | "resources"));
    if let Some(placement) = spec.get("affinity") {
        jobs.patch(
            "CronJob",
            None,
            json!({"spec": {"jobTemplate": {"spec": {"template": {"spec": placement}}}}}),
        );
    }
    jobs.patch("Cluster", None, json!({"spec": spec}));
}
