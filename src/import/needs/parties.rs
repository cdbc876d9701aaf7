//! The workloads and stores that can call or be called, indexed by the labels of their pods.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use crate::import::draft::{Draft, ImportedStore};
use crate::import::objects::{array_or_empty, str_or_empty};
use crate::import::workload::ImportedWorkload;
use crate::knowledge::engines::lists_word;
use crate::kubernetes::selector::selects_labels;

/// The writer of these engines works without its other workloads.
const SINGLE_WRITER_ENGINES: &str = "postgres redis valkey mysql mariadb";

/// A position in [`Parties::all`].
pub(super) type PartyId = usize;

/// A workload, or a store that no workload runs.
pub(super) struct Party<'a> {
    pub name: &'a str,
    pub workload: Option<&'a ImportedWorkload>,
    /// The store that it is, or the database that it helps to run. An application with a volume has none.
    pub store: Option<&'a ImportedStore>,
    labels: Value,
}

impl Party<'_> {
    /// The key under `needs`.
    pub(super) fn reference(&self) -> String {
        format!(
            "{}.{}",
            if self.workload.is_some() { "services" } else { "stores" },
            self.name
        )
    }

    pub(super) fn is_job(&self) -> bool {
        self.workload
            .is_some_and(|workload| workload.fields.contains_key("job"))
    }

    pub(super) fn shares_store(&self, other: &Self) -> bool {
        self.store
            .zip(other.store)
            .is_some_and(|(own, other)| own.name == other.name)
    }

    /// Whether it copies the data of a writer that works without it.
    pub(super) fn is_replica(&self) -> bool {
        self.store.is_some_and(|store| {
            let writer = store.spec.services.first();
            lists_word(SINGLE_WRITER_ENGINES, engine_name(store)) && writer.is_some_and(|it| it.as_str() != self.name)
        })
    }

    pub(super) fn is_selected(&self, selector: &Value) -> bool {
        let mut own = string_entries(&self.labels);
        // An operator's pods have more labels than hagen knows.
        self.workload.is_none() && own.all(|(key, value)| selector["matchLabels"][key] == value)
            || selector.is_null()
            || selects_labels(selector, &self.labels)
    }
}

fn engine_name(store: &ImportedStore) -> &str {
    store.spec.engine.as_deref().unwrap_or_default()
}

pub(super) fn string_entries(map: &Value) -> impl Iterator<Item = (&str, &str)> {
    map.as_object()
        .into_iter()
        .flatten()
        .map(|(key, value)| (key.as_str(), str_or_empty(value)))
}

pub(super) struct Parties<'a> {
    pub all: Vec<Party<'a>>,
    workloads_by_label: BTreeMap<(&'a str, &'a str), Vec<PartyId>>,
    stores_by_label: BTreeMap<(&'a str, &'a str), Vec<PartyId>>,
}

impl<'a> Parties<'a> {
    pub(super) fn new(draft: &'a Draft<'_>) -> Self {
        let databases = draft.stores.iter().filter(|store| store.spec.engine.is_some());
        let members: BTreeMap<&str, &ImportedStore> = databases
            .flat_map(|store| store.spec.services.iter().map(move |name| (name.as_str(), store)))
            .collect();
        let mut own = Self {
            all: Vec::new(),
            workloads_by_label: BTreeMap::new(),
            stores_by_label: BTreeMap::new(),
        };
        for (name, workload) in &draft.services {
            for label in string_entries(&workload.labels) {
                own.workloads_by_label.entry(label).or_default().push(own.all.len());
            }
            let store = members.get(*name).copied();
            own.all.push(Party {
                name,
                workload: Some(workload),
                store,
                labels: workload.labels.clone(),
            });
        }
        for store in draft.stores.iter().filter(|store| store.spec.services.is_empty()) {
            for (key, value) in &store.pod_labels {
                own.stores_by_label.entry((key, value)).or_default().push(own.all.len());
            }
            let labels = json!(store.pod_labels);
            own.all.push(Party {
                name: &store.name,
                workload: None,
                store: Some(store),
                labels,
            });
        }
        own
    }

    /// The parties that a label selector picks. A selector that names no value picks none.
    pub(super) fn select(&self, selector: &Value) -> Vec<PartyId> {
        let mut terms: Vec<Vec<(&str, &str)>> = string_entries(&selector["matchLabels"]).map(|it| vec![it]).collect();
        for term in array_or_empty(&selector["matchExpressions"])
            .iter()
            .filter(|term| term["operator"] == "In")
        {
            let values = array_or_empty(&term["values"]).iter();
            terms.push(
                values
                    .map(|value| (str_or_empty(&term["key"]), str_or_empty(value)))
                    .collect(),
            );
        }
        let lists = terms
            .iter()
            .map(|term| Vec::from_iter(term.iter().filter_map(|it| self.workloads_by_label.get(it))));
        let rarest = lists
            .min_by_key(|lists| lists.iter().map(|list| list.len()).sum::<usize>())
            .unwrap_or_default();
        let stores = terms
            .iter()
            .flatten()
            .filter_map(|label| self.stores_by_label.get(label));
        let candidates: BTreeSet<PartyId> = rarest.into_iter().chain(stores).flatten().copied().collect();
        candidates
            .into_iter()
            .filter(|id| self.all[*id].is_selected(selector))
            .collect()
    }

    /// Leaves out jobs, and the replicas whose writer is there too.
    pub(super) fn keep_callees(&self, ids: &[PartyId]) -> Vec<PartyId> {
        let has_writer = |it| {
            ids.iter()
                .any(|id| self.all[*id].shares_store(it) && !self.all[*id].is_replica())
        };
        let is_callee = |id: &PartyId| {
            let party = &self.all[*id];
            !(party.is_job() || party.is_replica() && has_writer(party))
        };
        ids.iter().copied().filter(is_callee).collect()
    }
}
