//! Indexes the objects that all namespaces of an import share.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::OnceLock;

use serde_json::Value;

use super::kinds::{group_and_kind, is_namesake};
use super::scope::{ImportScope, namespace_of};
use super::volume_copies::ReportedCopies;
use crate::knowledge::date::timestamp_seconds;
use crate::knowledge::provisioners::names_local_provisioner;
use crate::knowledge::units::Duration;
use crate::kubernetes::tree::ObjectTree;
use crate::state::running::RunningSources;
use crate::state::running::unread::UnreadPart;

const CLUSTER_KINDS: [&str; 4] = ["Namespace", "Node", "PersistentVolume", "StorageClass"];

/// Objects by kind and name.
pub(super) type ObjectIndex<'a> = BTreeMap<(&'a str, &'a str), &'a Value>;

pub(super) struct ClusterObjects<'a> {
    pub scope: &'a ImportScope,
    pub sources: &'a RunningSources,
    /// The objects that lie in no namespace.
    pub shared: ObjectIndex<'a>,
    by_kind: BTreeMap<&'a str, Vec<&'a Value>>,
    /// The groups and kinds of which the cluster may have objects that are missing here.
    pub unlisted: Vec<(&'a str, &'a str)>,
    pub has_terraform: bool,
    /// Whether something that was not read installs a provisioner of node-local volumes.
    pub has_unread_local_provisioner: bool,
    /// The time at which the objects were read, in seconds since 1970.
    observed_at: u64,
    /// The zone of each node, which `places` derives on first use.
    pub node_zones: OnceLock<BTreeMap<String, String>>,
    /// The Deployments and pods of CloudNativePG's operator and of its plugin, which `stores` finds on first use.
    pub controllers: OnceLock<[Vec<Value>; 2]>,
    /// The copies that storage drivers report, which `places` derives on first use.
    pub volume_copies: OnceLock<ReportedCopies>,
}

pub(super) fn is_cluster_kind(kind: &str) -> bool {
    CLUSTER_KINDS.contains(&kind)
}

/// The latest time that an object shows. A dump does not say when it was taken.
fn newest_time(object: &Value) -> Option<u64> {
    const FIELDS: [&str; 4] = [
        "metadata.creationTimestamp",
        "status.lastValidationTime",
        "status.lastScheduleTime",
        "status.lastBackup",
    ];
    let conditions = object.at("status.conditions").items().iter();
    let changes = conditions.flat_map(|state| [state.text("lastHeartbeatTime"), state.text("lastTransitionTime")]);
    changes
        .chain(FIELDS.map(|field| object.text(field)))
        .filter(|time| !time.is_empty())
        .filter_map(timestamp_seconds)
        .max()
}

fn has_unread_local_provisioner(sources: &RunningSources) -> bool {
    let deployers = Vec::from_iter(
        sources
            .objects
            .iter()
            .filter_map(|object| UnreadPart::from_deployer(&object.value)),
    );
    let parts = sources.unread_parts.iter().chain(&deployers);
    parts
        .flat_map(|part| part.sources.iter().chain([&part.name]))
        .any(|name| names_local_provisioner(name))
}

impl<'a> ClusterObjects<'a> {
    pub(super) fn new(sources: &'a RunningSources, scope: &'a ImportScope, now: Option<u64>) -> Self {
        let mut shared = ObjectIndex::new();
        let mut by_kind = BTreeMap::<_, Vec<_>>::new();
        let mut seen = BTreeSet::new();
        // Of several definitions, the last counts.
        for object in sources.objects.iter().rev().map(|object| &object.value) {
            let (group, kind) = group_and_kind(object);
            let name = object.text("metadata.name");
            if name.is_empty() || is_namesake(object) || !seen.insert([name, namespace_of(object), kind, group]) {
                continue;
            }
            by_kind.entry(kind).or_default().push(object);
            shared.extend(is_cluster_kind(kind).then_some(((kind, name), object)));
        }
        let newest = sources
            .objects
            .iter()
            .filter_map(|object| newest_time(&object.value))
            .max();
        Self {
            scope,
            sources,
            shared,
            by_kind,
            unlisted: sources
                .unlisted
                .iter()
                .map(|(group, kind)| (group.as_str(), kind.as_str()))
                .collect(),
            has_terraform: !sources.terraform.is_empty(),
            has_unread_local_provisioner: has_unread_local_provisioner(sources),
            observed_at: now.or(newest).unwrap_or_default(),
            node_zones: OnceLock::new(),
            controllers: OnceLock::new(),
            volume_copies: OnceLock::new(),
        }
    }

    /// The objects of a kind, also those of namespaces that are not judged.
    pub(super) fn of_kind(&self, kind: &str) -> impl Iterator<Item = &'a Value> + use<'a, '_> {
        self.by_kind.get(kind).into_iter().flatten().rev().copied()
    }

    pub(super) fn of_type(&self, wanted: (&'a str, &'a str)) -> impl Iterator<Item = &'a Value> {
        self.of_kind(wanted.1)
            .filter(move |object| group_and_kind(object) == wanted)
    }

    pub(super) fn time_since(&self, seconds: u64) -> Duration {
        Duration::from_secs(self.observed_at.saturating_sub(seconds))
    }

    /// The objects of the judged namespaces.
    pub(super) fn judged(&self) -> impl Iterator<Item = &'a Value> {
        self.by_kind
            .values()
            .flatten()
            .copied()
            .filter(|object| self.scope.position(object).is_some())
    }
}
