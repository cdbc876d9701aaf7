//! Finds the ConfigMaps that datastores and backups read, and the objects that select the pods of a datastore.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::whole_stake;
use super::workloads::reader_stake;
use crate::diff::handwritten::chart_stakes::ChartStakes;
use crate::diff::handwritten::harmless::DataStake;
use crate::diff::handwritten::index::IndexedSide;
use crate::diff::handwritten::pods::read_pod;
use crate::diff::handwritten::releases::{find_owned_data, target_namespace};
use crate::diff::handwritten::sides::ManifestObject;
use crate::diff::handwritten::stake_signs::{copies_data, names_backup};
use crate::knowledge::keys::{has_word, mentions_store, split_words};
use crate::kubernetes::backup_clues::BackupClues;
use crate::kubernetes::data_hints::lasting_sections;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::containers::{ConfigReference, WorkloadPod};

/// The entries of a ConfigMap that a container or an operator reads.
#[derive(Clone, Copy)]
enum ReadEntries<'a> {
    All,
    /// All entries are variables. An application often takes its own from the same ConfigMap.
    Variables,
    One(&'a str),
}

#[derive(Clone, Copy)]
pub(crate) struct ConfigUse<'a> {
    pub stake: DataStake,
    entries: ReadEntries<'a>,
}

impl ConfigUse<'_> {
    pub(crate) fn stake_of(&self, entry: &str) -> Option<DataStake> {
        let is_read = match self.entries {
            ReadEntries::All => true,
            ReadEntries::Variables if self.stake == DataStake::Backup => true,
            ReadEntries::Variables => mentions_store(entry) || names_backup(entry) || entry.starts_with("PG"),
            ReadEntries::One(name) => name == entry,
        };
        is_read.then_some(self.stake)
    }
}

/// Knows a file by itself, because the files may not show who reads it.
pub(crate) fn recognise_file(name: &str, text: &str) -> Option<DataStake> {
    const SERVER_FILES: [&str; 5] = [".cnf", "mongod.conf", "pg_hba.conf", "postgresql.conf", "rabbitmq.conf"];
    let is_script = name.rsplit('.').next() == Some("sh") || text.starts_with("#!");
    if SERVER_FILES.iter().any(|end| name.ends_with(end)) && !name.contains("ssl") {
        Some(DataStake::Datastore)
    } else {
        (is_script && !name.contains("restore") && copies_data(text)).then_some(DataStake::Backup)
    }
}

/// What the datastores and backups of one side depend on.
#[derive(Default)]
pub(crate) struct StakeIndex<'a> {
    /// By the namespace and the name of the ConfigMap.
    uses: BTreeMap<[&'a str; 2], Vec<ConfigUse<'a>>>,
    /// The labels of the pods of each datastore, by namespace.
    pod_labels: BTreeMap<&'a str, Vec<&'a Value>>,
    /// The namespaces and names of the datastores of operators. Each labels its pods with that name.
    operated: BTreeSet<[&'a str; 2]>,
}

impl<'a> StakeIndex<'a> {
    pub(crate) fn read(side: &IndexedSide<'a>) -> Self {
        let mut index = Self::default();
        for &object in side.objects.values() {
            let stake = whole_stake(object, side);
            match (read_pod(&object.value), stake) {
                (Some(pod), _) => index.add_pod(&pod, stake),
                (None, Some(stake)) => index.add_references(object, &object.value["spec"], stake),
                (None, None) => {}
            }
            if stake == Some(DataStake::Datastore) {
                let name = ["metadata.namespace", "metadata.name"].map(|path| object.value.text(path));
                index.operated.insert(name);
            }
            for chart in object.charts.iter().filter(|chart| find_owned_data(chart).is_some()) {
                let sections = ChartStakes::read(chart).into_sections();
                for (values, stake) in sections {
                    index.add_references(object, values, stake);
                }
            }
        }
        index
    }

    fn add_use(&mut self, config_map: [&'a str; 2], stake: DataStake, entries: ReadEntries<'a>) {
        let uses = self.uses.entry(config_map).or_default();
        uses.push(ConfigUse { stake, entries });
    }

    /// `whole` is the stake of the workload, if all its containers serve backups.
    fn add_pod(&mut self, pod: &WorkloadPod<'a, Value>, whole: Option<DataStake>) {
        let lists = ["initContainers", "containers"].into_iter();
        for container in lists.flat_map(|list| pod.spec[list].items()) {
            let Some(stake) = whole.or_else(|| reader_stake(pod, container)) else {
                continue;
            };
            for (reference, entries) in list_references(pod, container) {
                if reference.kind == "ConfigMap" {
                    self.add_use([pod.namespace, reference.name], stake, entries);
                }
            }
            if stake == DataStake::Datastore {
                let labels = pod.object.at("spec.template.metadata.labels");
                self.pod_labels.entry(pod.namespace).or_default().push(labels);
            }
        }
    }

    /// Operators and charts name a ConfigMap by keys such as `myCnfConfigMapKeyRef` and `existingConfigmap`.
    fn add_references(&mut self, object: &'a ManifestObject, settings: &'a Value, stake: DataStake) {
        let namespace = target_namespace(object).unwrap_or_default();
        for (key, value) in lasting_sections(settings).into_iter().flat_map(ObjectTree::entries) {
            let words = split_words(key).concat();
            let name = value.as_str().or(value["name"].as_str());
            if let Some(name) = name.filter(|_| words.contains("configmap") && !words.contains("init")) {
                let entries = value["key"].as_str().map_or(ReadEntries::All, ReadEntries::One);
                self.add_use([namespace, name], stake, entries);
            }
        }
    }

    pub(crate) fn uses_of<'s>(&'s self, config_map: &'s Value) -> &'s [ConfigUse<'s>] {
        let key = [config_map.text("metadata.namespace"), config_map.text("metadata.name")];
        self.uses.get(&key).map_or(&[], Vec::as_slice)
    }

    /// Says what a removed object leaves without its configuration, its address or its protection.
    pub(crate) fn describe_need(&self, object: &Value) -> Option<&'static str> {
        match object.text("kind") {
            "ConfigMap" => {
                let is_read = !self.uses_of(object).is_empty();
                is_read.then_some("a datastore or a backup still reads this ConfigMap")
            }
            "NetworkPolicy" | "CiliumNetworkPolicy" => None,
            _ => self
                .selects_datastore(object)
                .then_some("this object selects the pods of a datastore that stays"),
        }
    }

    pub(crate) fn selects_datastore(&self, object: &Value) -> bool {
        let selector = object.at(match object.text("kind") {
            "Service" => "spec.selector",
            "PodDisruptionBudget" => "spec.selector.matchLabels",
            "NetworkPolicy" => "spec.podSelector.matchLabels",
            "CiliumNetworkPolicy" => "spec.endpointSelector.matchLabels",
            _ => return false,
        });
        let namespace = object.text("metadata.namespace");
        // An application often has the name of its database, so the key must be the operator's.
        let names_operated = |(key, value): (&str, &Value)| {
            has_word(key, "cluster cr") && self.operated.contains(&[namespace, value.text("")])
        };
        let mut datastores = self.pod_labels.get(namespace).into_iter().flatten();
        selector.entries().any(names_operated)
            || selector.entries().next().is_some()
                && datastores.any(|labels| selector.entries().all(|(name, value)| labels[name] == *value))
    }
}

/// Whether the settings of a job name both an engine and a bucket or a backup, whatever its program is.
pub(super) fn is_configured_for_backups(pod: &WorkloadPod<'_, Value>, side: &IndexedSide<'_>) -> bool {
    let mut clues = BackupClues::default();
    for container in pod.spec["containers"].items() {
        clues.add_value(&container["env"]);
        let references = list_references(pod, container).into_iter();
        for (reference, _) in references.filter(|(it, _)| it.kind == "ConfigMap") {
            clues.add_value(&side.find_core("ConfigMap", pod.namespace, reference.name)["data"]);
        }
    }
    (clues.mentions_backup() || clues.has_any("bucket s3")) && clues.engines().next().is_some()
}

/// The scripts in `initdb.d` run only while a database has no data yet.
fn list_references<'a>(
    pod: &WorkloadPod<'a, Value>,
    container: &'a Value,
) -> Vec<(ConfigReference<'a, Value>, ReadEntries<'a>)> {
    let mut references = Vec::new();
    for mount in container["volumeMounts"].items() {
        if !mount.text("mountPath").contains("initdb") {
            references.extend(pod.mounted_objects(mount).map(|it| (it, ReadEntries::All)));
        }
    }
    for source in container["envFrom"].items() {
        references.extend(ConfigReference::find(source, "Ref").map(|it| (it, ReadEntries::Variables)));
    }
    for variable in container["env"].items() {
        if let Some(reference) = ConfigReference::find(&variable["valueFrom"], "KeyRef") {
            let entry = ReadEntries::One(reference.source.text("key"));
            references.push((reference, entry));
        }
    }
    references
}
