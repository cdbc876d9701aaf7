//! Finds the pods and workloads that an operator creates for a store, by their labels.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::import::objects::str_or_empty;
use crate::kubernetes::selector::selects_labels;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::stores::model::{StorePodRole, StorePods, StoreRunner};

const CRUNCHY_CLUSTER: &str = "postgres-operator.crunchydata.com/cluster";
const CRUNCHY_ROLE: &str = "postgres-operator.crunchydata.com/role";
const ROLE_LABELS: [&str; 6] = [
    "cnpg.io/instanceRole",
    "spilo-role",
    CRUNCHY_ROLE,
    "redisfailovers-role",
    "redis-role",
    "role",
];

/// The label that names the owner of a group, and one that tells the group from the owner's other pods. Other labels
/// differ between the versions of an operator.
const fn identifying_labels(runner: StoreRunner, part: StorePodRole) -> Option<[&'static str; 2]> {
    Some(match (runner, part) {
        (StoreRunner::CloudNativePg, StorePodRole::Pooler) => ["cnpg.io/poolerName"; 2],
        (StoreRunner::CloudNativePg, _) => ["cnpg.io/cluster", "cnpg.io/podRole"],
        (StoreRunner::Zalando, StorePodRole::Pooler) => ["connection-pooler"; 2],
        (StoreRunner::Zalando, _) => ["cluster-name", "application"],
        (StoreRunner::Crunchy, StorePodRole::Pooler) => [CRUNCHY_CLUSTER, CRUNCHY_ROLE],
        (StoreRunner::Crunchy, _) => [CRUNCHY_CLUSTER, "postgres-operator.crunchydata.com/data"],
        (StoreRunner::Spotahome, _) => ["app.kubernetes.io/name", "app.kubernetes.io/component"],
        (StoreRunner::OtContainerKit, _) => ["app", "redis_setup_type"],
        (StoreRunner::Listed | StoreRunner::Provider(_), _) => return None,
    })
}

fn has_role(labels: &Value, roles: &[&str]) -> bool {
    ROLE_LABELS
        .iter()
        .any(|key| roles.contains(&str_or_empty(&labels[*key])))
}

pub(super) fn is_primary(labels: &Value) -> bool {
    has_role(labels, &["primary", "master", "standby_leader", "standby-leader"])
}

/// Pods or workloads with their labels, by each label.
pub(in crate::import) struct LabelledItems<'a, T>(BTreeMap<(&'a str, &'a str), Vec<(&'a Value, T)>>);

impl<'a, T: Copy> LabelledItems<'a, T> {
    pub(in crate::import) fn new(items: impl Iterator<Item = (&'a Value, T)>) -> Self {
        let mut index: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (labels, item) in items {
            for (key, value) in labels.as_object().into_iter().flatten() {
                index
                    .entry((key.as_str(), str_or_empty(value)))
                    .or_default()
                    .push((labels, item));
            }
        }
        Self(index)
    }

    /// The items that have all of these labels. No labels select nothing.
    pub(super) fn with_labels(&self, wanted: &BTreeMap<String, String>) -> Vec<T> {
        let lists = wanted
            .iter()
            .filter_map(|(key, value)| self.0.get(&(key.as_str(), value.as_str())));
        let rarest = lists.min_by_key(|list| list.len()).into_iter().flatten();
        rarest
            .filter(|(labels, _)| wanted.iter().all(|(key, value)| labels[key] == *value))
            .map(|(_, item)| *item)
            .collect()
    }

    /// The items that a selector matches. Only a selector with `matchLabels` is looked up.
    pub(in crate::import) fn selected_by<'s>(
        &'s self,
        selector: &'s impl ObjectTree,
    ) -> impl Iterator<Item = (&'a Value, T)> {
        let labels = selector.child("matchLabels").entries();
        let lists = labels.filter_map(|(key, value)| self.0.get(&(key, value.text(""))));
        let rarest = lists.min_by_key(|list| list.len()).into_iter().flatten();
        rarest.filter(|(labels, _)| selects_labels(selector, *labels)).copied()
    }

    pub(super) fn of_group(&self, runner: StoreRunner, group: &StorePods<'_>) -> Vec<T> {
        let Some([owner, part]) = identifying_labels(runner, group.part) else {
            return Vec::new();
        };
        let value = |key: &str| {
            group
                .labels
                .iter()
                .find(|(own, _)| *own == key)
                .and_then(|(_, it)| it.as_deref())
        };
        let belongs = |labels: &Value| match labels[part].as_str() {
            Some(own) => value(part).is_none_or(|wanted| wanted == own),
            None => group.part == StorePodRole::Members && (is_primary(labels) || has_role(labels, &["replica"])),
        };
        let owned = self
            .0
            .get(&(owner, value(owner).unwrap_or_default()))
            .into_iter()
            .flatten();
        owned
            .filter(|(labels, _)| belongs(labels))
            .map(|(_, item)| *item)
            .collect()
    }
}
