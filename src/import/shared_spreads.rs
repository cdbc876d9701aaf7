//! Finds the topology spread constraints that also count the pods of other workloads.
//!
//! Such a constraint evens out the sum. With two pods of `web` and two of `worker` under one selector, both pods of
//! `web` may run in one zone while `worker` fills the other two.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::draft::Draft;
use super::objects::NamespaceObjects;
use super::origins::Origin;
use super::stores::pod_groups::LabelledItems;
use super::workload::ImportedWorkload;
use crate::blueprint::raw::{SpreadMode, spread_mode};
use crate::kubernetes::pod_group::PodGroup;
use crate::kubernetes::scheduling::{PlacementRule, PodDomain, SchedulingFields};
use crate::kubernetes::tree::ObjectTree;
use crate::path;

/// The workloads of one namespace whose pods a constraint may count.
struct CountedWorkloads<'d> {
    by_label: LabelledItems<'d, &'d str>,
    /// The datastore that each workload runs.
    stores: BTreeMap<&'d str, &'d str>,
}

impl<'d> CountedWorkloads<'d> {
    fn new(draft: &'d Draft<'_>) -> Self {
        let mut stores = BTreeMap::new();
        for store in &draft.stores {
            stores.extend(
                store
                    .spec
                    .services
                    .iter()
                    .map(|name| (name.as_str(), store.name.as_str())),
            );
        }
        Self {
            by_label: LabelledItems::new(
                draft
                    .counted_workloads()
                    .map(|(name, workload)| (&workload.labels, name)),
            ),
            stores,
        }
    }

    /// Another workload whose pods the constraint counts. The workloads of one datastore are meant to spread together.
    fn find_other(&self, name: &str, own: &ImportedWorkload, rule: &PlacementRule<'_, Value>) -> Option<&'d str> {
        // A key that the template lacks is the hash of a revision, which no other workload shares.
        let shares_keys = |labels: &Value| {
            let mut keys = rule.written["matchLabelKeys"].items().iter().map(|key| key.text(""));
            keys.all(|key| own.labels.get(key).is_some_and(|value| labels[key] == *value))
        };
        let own_store = self.stores.get(name);
        let is_other = |other: &str| other != name && (own_store.is_none() || self.stores.get(other) != own_store);

        let mut selected = self.by_label.selected_by(&rule.written["labelSelector"]);
        let (_, other) = selected.find(|(labels, other)| is_other(other) && shares_keys(labels))?;
        Some(other)
    }

    /// The other workload, if every rule that spreads these pods over `domain` is such a constraint.
    fn find_sharer(&self, name: &str, own: &ImportedWorkload, namespace: &str, domain: PodDomain) -> Option<&'d str> {
        let pods = PodGroup::from_template(&own.labels).in_namespace(Some(namespace));
        let rules = SchedulingFields::from_pod(&own.pod).rules(&pods);
        let mut sharer = None;
        for rule in rules
            .0
            .iter()
            .filter(|rule| spread_mode([*rule], domain) != SpreadMode::None)
        {
            sharer = Some(self.find_other(name, own, rule).filter(|_| rule.is_spread())?);
        }
        sharer
    }
}

/// Sets `spread` to `none` where a constraint does not spread the workload's own pods.
pub(super) fn discount_shared_spreads(objects: &NamespaceObjects<'_>, draft: &mut Draft<'_>) {
    let counted = CountedWorkloads::new(draft);
    let mut found = Vec::new();
    for (name, workload) in &draft.services {
        for (key, domain) in [("zone", PodDomain::Zone), ("node", PodDomain::Node)] {
            if let Some(other) = counted.find_sharer(name, workload, objects.namespace, domain) {
                found.push((*name, key, other.to_owned()));
            }
        }
    }

    for (name, key, other) in found {
        let Some(workload) = draft.services.get_mut(name) else {
            continue;
        };
        let Some(spread) = workload.fields.get_mut("spread") else {
            continue;
        };
        spread[key] = json!(SpreadMode::None);
        workload.notes.push(format!(
            "Its topology spread constraint also counts the pods of {other}, so its own pods may share a {key}."
        ));
        let advice = format!("make the `labelSelector` of its constraint select only its own pods, and not {other}");
        let origin = Origin::new(
            &workload.kind,
            &workload.name,
            "spec.template.spec.topologySpreadConstraints",
        );
        draft
            .origins
            .add(path!["services", name, "spread", key], origin.advice(advice));
    }
}
