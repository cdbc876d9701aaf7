//! Reads the Schedules of Velero.

use std::collections::BTreeSet;

use super::fields::{flag, items, stated_text, text};
use super::model::Stated;
use super::resources::{ResourceIndex, ResourceKind, resources};
use crate::document::Node;
use crate::knowledge::date::timestamp_seconds;
use crate::kubernetes::selector::selects_labels;
use crate::kubernetes::tree::ObjectTree;
use crate::scan::FileSet;
use crate::scan::containers::is_on;
use crate::scan::objects::Object;

pub(super) const SCHEDULE: ResourceKind = ("velero.io", "Schedule");
pub(super) const LOCATION: ResourceKind = ("velero.io", "BackupStorageLocation");

pub(super) const RUN: ResourceKind = ("velero.io", "Backup");
pub(crate) const EXCLUDED: &str = "velero.io/exclude-from-backup";
const PODS: [&str; 3] = ["pods", "pod", "po"];
const CLAIMS: [&str; 3] = ["persistentvolumeclaims", "persistentvolumeclaim", "pvc"];
const VOLUMES: [&str; 3] = ["persistentvolumes", "persistentvolume", "pv"];

/// A Schedule of Velero.
pub(crate) struct VeleroSchedule<'a> {
    pub object: Object<'a>,
    pub schedule: Option<Stated<&'a str>>,
    /// A duration of Go.
    pub ttl: Option<Stated<&'a str>>,
    pub paused: Option<Stated<()>>,
    /// The BackupStorageLocation that receives the backups.
    pub location: Option<Object<'a>>,
    /// The `accessMode` that makes its storage location read-only.
    pub read_only: Option<Stated<()>>,
    /// The setting that keeps the contents of volumes out of its backups.
    pub data_gap: Option<Stated<VeleroDataGap>>,
    /// The Backups that it made and that have ended, the newest first.
    pub runs: Vec<&'a Node>,
    /// The namespaces that a label keeps out of every backup.
    excluded: BTreeSet<&'a str>,
}

pub(crate) fn started_at(run: &Node) -> Option<u64> {
    ["status.startTimestamp", "metadata.creationTimestamp"]
        .iter()
        .find_map(|path| timestamp_seconds(run.text(path)))
}

/// Whether a Backup saved its volumes. `None` if it failed for some of its items, and does not say for which.
pub(crate) fn saved_volumes(run: &Node, by_snapshot: bool) -> Option<bool> {
    let count = |end: &str| -> u64 {
        let kinds = ["volumeSnapshots", "csiVolumeSnapshots", "backupItemOperations"];
        kinds
            .iter()
            .map(|kind| u64::from(run.text(&format!("status.{kind}{end}")).parse::<u32>().unwrap_or(0)))
            .sum()
    };
    // Velero skips a volume that no plugin takes, and completes all the same.
    match run.text("status.phase") {
        _ if by_snapshot && count("Completed") == 0 => Some(false),
        "Completed" => Some(true),
        "PartiallyFailed" => (by_snapshot && count("Completed") == count("Attempted")).then_some(true),
        _ => Some(false),
    }
}

/// Matches `*`, `?` and `[abc]`.
fn matches_glob(pattern: &str, name: &str) -> bool {
    if pattern == "*" || !pattern.contains(['*', '?', '[']) {
        return pattern == "*" || pattern == name;
    }
    globset::Glob::new(pattern).is_ok_and(|glob| glob.compile_matcher().is_match(name))
}

/// The thing that a Schedule lacks to save a volume.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum VeleroDataGap {
    /// It asks for copies of files, which Velero makes only through pods.
    Pods,
    /// It leaves out the claims or their volumes.
    Claims,
    /// It asks neither for snapshots nor for copies of files.
    Method,
}

pub(crate) fn velero_schedules(files: &FileSet) -> Vec<VeleroSchedule<'_>> {
    let locations = ResourceIndex::by_name(files, LOCATION);
    let default = resources(files, LOCATION).find(|location| flag(location.node, "spec.default", true).is_some());
    let namespaces = files.objects("Namespace").map(|namespace| namespace.at("metadata"));
    let excluded = namespaces.filter(|metadata| metadata.at("labels").child(EXCLUDED).text("") == "true");
    let excluded = BTreeSet::from_iter(excluded.map(|metadata| metadata.text("name")));
    let mut schedules = Vec::new();
    for object in resources(files, SCHEDULE) {
        let name = text(object.node, "spec.template.storageLocation").or(default.map(Object::name));
        let location = locations.resolve(object, name.unwrap_or("default"));
        let mode = location.and_then(|location| stated_text(location.node, "spec.accessMode"));
        let mut runs = Vec::from_iter(resources(files, RUN).map(|run| run.node).filter(|run| {
            run.at("metadata.labels").child("velero.io/schedule-name").text("") == object.name()
                && matches!(
                    run.text("status.phase"),
                    "Completed" | "PartiallyFailed" | "Failed" | "FailedValidation"
                )
        }));
        runs.sort_by_cached_key(|run| std::cmp::Reverse(started_at(run)));
        let mut schedule = VeleroSchedule {
            object,
            schedule: stated_text(object.node, "spec.schedule"),
            ttl: stated_text(object.node, "spec.template.ttl"),
            paused: flag(object.node, "spec.paused", true),
            location,
            read_only: mode.filter(|mode| mode.value == "ReadOnly").map(|at| at.with(())),
            data_gap: None,
            runs,
            excluded: excluded.clone(),
        };
        schedule.data_gap = find_data_gap(object.node.at("spec.template"), schedule.copies_files() == Some(true));
        schedules.push(schedule);
    }
    schedules
}

impl<'a> VeleroSchedule<'a> {
    /// The days of a `ttl` such as `14d`, which Velero cannot read.
    pub(crate) fn ttl_in_days(&self) -> Option<u16> {
        self.ttl?.value.strip_suffix('d')?.parse().ok()
    }

    pub(crate) fn included_namespaces(&self) -> Vec<Stated<&'a str>> {
        names(self.object.node, "spec.template.includedNamespaces")
    }

    /// A field whose default is a flag of the server. Velero writes that default into each Backup, so it is unknown
    /// only without one.
    pub(crate) fn setting(&self, key: &str) -> Option<&'a str> {
        let written = self
            .object
            .node
            .at("spec.template")
            .child(key)
            .string()
            .filter(|value| *value != "0s");
        written.or_else(|| Some(self.runs.first()?.at("spec").text(key)))
    }

    pub(crate) fn copies_files(&self) -> Option<bool> {
        let keys = ["defaultVolumesToFsBackup", "defaultVolumesToRestic"];
        keys.into_iter().filter_map(|key| self.setting(key)).map(is_on).max()
    }

    /// Whether it takes an object with these labels.
    pub(crate) fn selects(&self, labels: &impl ObjectTree) -> bool {
        let template = self.object.node.at("spec.template");
        let selectors = template
            .at("orLabelSelectors")
            .items()
            .iter()
            .chain([template.at("labelSelector")]);
        let mut selectors = selectors
            .filter(|selector| selector.entries().next().is_some())
            .peekable();
        labels.child(EXCLUDED).text("") != "true"
            && (selectors.peek().is_none() || selectors.any(|selector| selects_labels(selector, labels)))
    }

    pub(crate) fn covers(&self, namespace: &str) -> bool {
        let matches = |pattern: &Stated<&str>| matches_glob(pattern.value, namespace);
        let included = self.included_namespaces();
        !self.excluded.contains(namespace)
            && (included.is_empty() || included.iter().any(matches))
            && !names(self.object.node, "spec.template.excludedNamespaces")
                .iter()
                .any(matches)
    }

    pub(crate) fn saves_volumes_of(&self, namespace: &str) -> bool {
        self.paused.is_none() && self.data_gap.is_none() && self.covers(namespace)
    }
}

fn names<'a>(node: &'a Node, path: &'static str) -> Vec<Stated<&'a str>> {
    items(node, path)
        .filter_map(|name| Some(Stated::new(&*name.scalar()?.text, name.span, path)))
        .collect()
}

fn find_data_gap(template: &Node, copies_files: bool) -> Option<Stated<VeleroDataGap>> {
    // A policy chooses the method for each volume.
    if template.get("resourcePolicy").is_some() {
        return None;
    }
    let is_one_of = |name: &Stated<&str>, kind: [&str; 3]| {
        name.value == "*" || kind.iter().any(|spelling| name.value.eq_ignore_ascii_case(spelling))
    };
    let list = |keys: [&'static str; 2]| keys.map(|key| names(template, key)).concat();
    let included = list(["includedResources", "includedNamespaceScopedResources"]);
    let excluded = list(["excludedResources", "excludedNamespaceScopedResources"]);
    let exclusion = |kind| excluded.iter().find(|name| is_one_of(name, kind));
    let omission = |kind| {
        exclusion(kind).or_else(|| {
            included
                .first()
                .filter(|_| !included.iter().any(|name| is_one_of(name, kind)))
        })
    };
    let no_claims = omission(CLAIMS).filter(|_| omission(VOLUMES).is_some() && omission(PODS).is_some());
    let no_claims = exclusion(CLAIMS).or(no_claims).map(|at| at.with(VeleroDataGap::Claims));
    match (flag(template, "snapshotVolumes", false), copies_files) {
        (Some(_), true) => omission(PODS).map(|at| at.with(VeleroDataGap::Pods)).or(no_claims),
        (Some(off), false) => Some(off.with(VeleroDataGap::Method)),
        (None, true) => no_claims,
        (None, false) => no_claims.or(exclusion(VOLUMES).map(|at| at.with(VeleroDataGap::Claims))),
    }
}
