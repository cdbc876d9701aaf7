//! Finds the live workloads that refer to the source of a migration. No value of a setting leaves this module.

mod settings;
mod source;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use serde_json::Value;

use super::apply::read_objects;
use super::journal_store::JournalStore;
use crate::kubernetes::tree::ObjectTree;
use crate::procedure::apply::FORMER;
use crate::procedure::intent::RecoveryStage;
use crate::procedure::site::RecoverySite;
use settings::SettingObjects;
use source::SourceServer;

/// Each group is listed by itself, because people often may read only some of them.
const GROUPS: [(&str, &[&str]); 3] = [
    (
        "workloads and Services",
        &["deployments,statefulsets,daemonsets,cronjobs,jobs,pods,services,endpointslices"],
    ),
    ("ConfigMaps", &["configmaps"]),
    ("Secrets", &["secrets", "--field-selector=type!=helm.sh/release.v1"]),
];
const WORKLOAD_KINDS: [&str; 6] = ["Deployment", "StatefulSet", "DaemonSet", "CronJob", "Job", "Pod"];
/// The most workloads that are named. The journal keeps them, and must fit into a ConfigMap.
const NAMED: usize = 40;

/// An object, by its namespace and `kind/name`.
type ObjectKey = (String, String);
/// The settings of each workload that name the source, in words.
type References = BTreeMap<ObjectKey, BTreeSet<String>>;

/// The result of a search.
pub(crate) struct SourceReferrers {
    source: SourceServer,
    references: References,
    /// A sentence for each part of the cluster that could not be searched.
    pub gaps: Vec<String>,
}

impl SourceReferrers {
    /// Searches the cluster of a migration's plan. `None` for other plans.
    pub(crate) fn find(store: &JournalStore<'_>) -> Option<Self> {
        let procedure = &store.saved.procedure;
        let (host, _) = procedure.migration.as_ref()?.source.rsplit_once(':')?;
        let site = procedure.sites.first()?;

        let mut gaps = Vec::new();
        let objects = list_objects(store, site, &mut gaps);
        let source = SourceServer::new(host, &site.namespace, &objects);
        Some(Self {
            references: find_references(&objects, &source),
            source,
            gaps,
        })
    }

    /// The sentences of the approval. They leave out the settings that the cutover changes.
    pub(super) fn find_evidence(store: &JournalStore<'_>) -> Option<Vec<String>> {
        let mut found = Self::find(store)?;
        found.forget_moved(&store.executor.directory, &store.saved.procedure.sites.first()?.region);

        let mut lines = found.describe();
        if !lines.is_empty() {
            lines.push(
                "The migration does not change those settings. Change them yourself, or those workloads lose their \
                 access to the migrated data at the cutover."
                    .to_owned(),
            );
        } else if found.gaps.is_empty() {
            lines.push(
                "No other workload's variables, arguments, ConfigMaps or Secrets refer to the source.".to_owned(),
            );
        }
        lines.extend(found.gaps);
        Some(lines)
    }

    /// A setting moves if it names the source in the plan's former manifests, but not in its final manifests.
    fn forget_moved(&mut self, plan: &Path, region: &str) {
        let search = |top: &str| {
            let manifests = read_objects(&plan.join(top).join(region).join("kubernetes")).ok()?;
            Some(find_references(&Vec::from_iter(manifests.into_values()), &self.source))
        };
        let Some((before, after)) = search(FORMER).zip(search(&RecoveryStage::Settled.name())) else {
            return;
        };

        for (workload, settings) in &mut self.references {
            let has = |all: &References, setting: &String| all.get(workload).is_some_and(|it| it.contains(setting));
            settings.retain(|setting| !has(&before, setting) || has(&after, setting));
        }
        self.references.retain(|_, settings| !settings.is_empty());
    }

    /// One line for each workload.
    pub(crate) fn describe(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for ((namespace, name), settings) in self.references.iter().take(NAMED) {
            let settings = Vec::from_iter(settings.iter().map(String::as_str)).join(", ");
            lines.push(format!(
                "{name} in {namespace} refers to the source through {settings}."
            ));
        }
        if self.references.len() > NAMED {
            lines.push(format!(
                "{} more workloads refer to the source.",
                self.references.len() - NAMED
            ));
        }
        lines
    }
}

/// The objects of all namespaces, or else of the system's own. kubectl's errors are not shown, because a call that
/// fails halfway has printed Secrets.
fn list_objects(store: &JournalStore<'_>, site: &RecoverySite, gaps: &mut Vec<String>) -> Vec<Value> {
    let mut objects = Vec::new();
    for (what, words) in GROUPS {
        let list = |flags: &[&str]| {
            let call = site.kubectl(&["get"]).with_args(words).with_args(flags);
            let text = store.executor.output(&call.with_timeout(120)).ok()?;
            match serde_json::from_str::<Value>(&text).ok()?.get_mut("items")?.take() {
                Value::Array(items) => Some(items),
                _ => None,
            }
        };
        if let Some(items) = list(&["--all-namespaces", "--output=json"]) {
            objects.extend(items);
        } else if let Some(items) = list(&["--output=json"]) {
            objects.extend(items);
            gaps.push(format!(
                "hagen cannot list the {what} outside the namespace {}, so it is unknown whether they refer to the \
                 source.",
                site.namespace
            ));
        } else {
            gaps.push(format!(
                "hagen cannot list the {what}, so it is unknown whether they refer to the source."
            ));
        }
    }
    objects
}

fn object_key(object: &Value) -> ObjectKey {
    let name = format!(
        "{}/{}",
        object.text("kind").to_lowercase(),
        object.text("metadata.name")
    );
    (object.text("metadata.namespace").to_owned(), name)
}

/// The workload that made a pod or a Job. A ReplicaSet has the name of its Deployment and a hash.
fn owner_key(object: &Value) -> Option<ObjectKey> {
    let owner = object.at("metadata.ownerReferences").items().first()?;
    let name = match (owner.text("kind"), owner.text("name")) {
        ("ReplicaSet", name) => format!("deployment/{}", name.rsplit_once('-')?.0),
        (kind, name) => format!("{}/{name}", kind.to_lowercase()),
    };
    Some((object.text("metadata.namespace").to_owned(), name))
}

fn has_ended(object: &Value) -> bool {
    let is_end = |condition: &Value| {
        matches!(condition.text("type"), "Complete" | "Failed") && condition.text("status") == "True"
    };
    match object.text("kind") {
        "Pod" => matches!(object.text("status.phase"), "Succeeded" | "Failed"),
        "Job" => object.at("status.conditions").items().iter().any(is_end),
        _ => false,
    }
}

/// A workload stands for its pods and Jobs. A pod whose owner is of another kind stands for itself.
fn find_references(objects: &[Value], source: &SourceServer) -> References {
    let is_workload = |object: &&Value| WORKLOAD_KINDS.contains(&object.text("kind"));
    let workloads: BTreeMap<ObjectKey, &Value> = objects
        .iter()
        .filter(is_workload)
        .map(|object| (object_key(object), object))
        .collect();
    let setting_objects = SettingObjects::new(objects);

    let mut references = References::new();
    for (key, workload) in &workloads {
        let is_represented = owner_key(workload).is_some_and(|owner| workloads.contains_key(&owner));
        if is_represented || has_ended(workload) || source.is_run_by(key, workload) {
            continue;
        }
        let settings = setting_objects.list_settings(workload).into_iter();
        let naming = settings.filter(|setting| source.is_named_in(setting, &key.0));
        let places = BTreeSet::from_iter(naming.map(|setting| setting.place));
        if !places.is_empty() {
            references.insert(key.clone(), places);
        }
    }
    references
}
