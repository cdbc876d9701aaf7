//! The inputs that all checks of one cluster share.

use serde_json::Value;

use crate::blueprint::Blueprint;
use crate::knowledge::shell::shell_word;
use crate::kubernetes::api::{ClusterApi, collection_path};
use crate::kubernetes::tree::ObjectTree;
use crate::plan::RegionPlan;

pub(crate) struct ClusterCheck<'a> {
    pub api: &'a dyn ClusterApi,
    /// `None` is the current context.
    pub context: Option<&'a str>,
    pub blueprint: &'a Blueprint,
    pub plan: &'a RegionPlan<'a>,
    /// The region's rendered objects.
    pub objects: &'a [Value],
}

impl ClusterCheck<'_> {
    /// `kubectl`, pointed at the cluster that is checked.
    pub(super) fn kubectl(&self) -> String {
        match self.context {
            Some(context) => format!("kubectl --context {}", shell_word(context)),
            None => "kubectl".to_owned(),
        }
    }

    pub(super) fn renders(&self, kind: &str, name: &str) -> bool {
        let mut objects = self.objects.iter();
        objects.any(|object| object["kind"] == kind && object.text("metadata.name") == name)
    }

    /// Reads an object in the blueprint's namespace, which need not exist yet.
    pub(super) fn get_namespaced(&self, api_version: &str, kind: &str, name: &str) -> Result<Option<Value>, String> {
        let collection = collection_path(api_version, kind, Some(self.blueprint.namespace.as_str()));
        self.api.get(&collection, name)
    }

    /// The zones in which the region must have nodes. A region without zone labels has none.
    pub(super) fn zones(&self) -> &[String] {
        if self.blueprint.has_zone_labels(self.plan.region) {
            &self.plan.region.spec.zones
        } else {
            &[]
        }
    }
}

/// The advice for a failed request. `action` is such as "list nodes".
pub(super) fn access_advice(action: &str) -> String {
    format!("check again with a login that can {action}")
}

/// Joins names with commas.
pub(super) fn name_list<'a>(names: impl IntoIterator<Item = &'a str>) -> String {
    let names = Vec::from_iter(names);
    if names.is_empty() {
        "none".to_owned()
    } else {
        names.join(", ")
    }
}
