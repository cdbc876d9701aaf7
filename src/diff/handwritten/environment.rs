//! Both sides of an environment, indexed for the rules that look beyond one object.

use std::cell::OnceCell;
use std::collections::BTreeMap;

use serde_json::Value;

use super::backups::{AddedBackups, ComparedBackup};
use super::fields::ObjectHazard;
use super::index::{IndexedSide, core_id};
use super::needs::RemainingNeeds;
use super::pods::{read_pod, uses_config_map};
use super::roles::DataRole;
use super::sides::ManifestEnvironment;
use crate::kubernetes::tree::ObjectTree;
use crate::state::ObjectId;

pub(super) struct IndexedEnvironment<'a> {
    pub old: IndexedSide<'a>,
    pub new: IndexedSide<'a>,
    added_backups: AddedBackups<'a>,
    // Most changes never ask for these.
    held_data: OnceCell<BTreeMap<ObjectId, String>>,
    needs: OnceCell<RemainingNeeds<'a>>,
    pub keeps_alerts: OnceCell<bool>,
}

impl<'a> IndexedEnvironment<'a> {
    pub(super) fn new(environment: &'a ManifestEnvironment) -> Self {
        let old = IndexedSide::new(&environment.old);
        let new = IndexedSide::new(&environment.new);
        Self {
            added_backups: AddedBackups::find(&old, &new),
            old,
            new,
            held_data: OnceCell::new(),
            needs: OnceCell::new(),
            keeps_alerts: OnceCell::new(),
        }
    }

    pub(super) fn needs(&self) -> &RemainingNeeds<'a> {
        self.needs.get_or_init(|| RemainingNeeds::find(&self.old, &self.new))
    }

    /// `new` is null if the object is removed.
    pub(super) fn find_backup_hazard(&self, old: &Value, new: &Value) -> Option<ObjectHazard> {
        let before = ComparedBackup::read_all(old, &self.old);
        let after = ComparedBackup::read_all(new, &self.new);
        self.added_backups.find_loss(old, &before, &after)
    }

    /// Compares the backups of the CronJobs that take their script or their variables from an edited ConfigMap.
    pub(super) fn find_script_hazards(&self, object: &Value) -> Vec<ObjectHazard> {
        if object["kind"] != "ConfigMap" {
            return Vec::new();
        }
        let name = object.text("metadata.name");
        let mut hazards = Vec::new();
        for &job in self.old.of_kind("CronJob", object.text("metadata.namespace")) {
            let is_user = read_pod(job).is_some_and(|pod| uses_config_map(&pod, name));
            // A CronJob that is itself edited or removed already has the hazard.
            if is_user && self.new.counterpart(job).is_some_and(|new| *new.value == *job) {
                let hazard = self.find_backup_hazard(job, job);
                hazards.extend(hazard.map(|hazard| ObjectHazard::new(&["data"], hazard.rating)));
            }
        }
        hazards
    }

    /// Names an object with data that depends on this Namespace, deployer or CustomResourceDefinition before the
    /// change. An object with data names itself.
    pub(super) fn held_data(&self, holder: &Value) -> Option<&str> {
        let all = self.held_data.get_or_init(|| self.find_holders());
        all.get(&ObjectId::of(holder)?).map(String::as_str)
    }

    fn find_holders(&self) -> BTreeMap<ObjectId, String> {
        let definitions = self.old.of_kind("CustomResourceDefinition", "").iter();
        let definitions = definitions.map(|it| ((it.text("spec.group"), it.text("spec.names.kind")), *it));
        let definitions = BTreeMap::from_iter(definitions);

        let mut holders = BTreeMap::new();
        for (id, object) in self.old.objects.iter().filter(|(_, it)| DataRole::of(it).is_some()) {
            let targets = ["spec.targetNamespace", "spec.destination.namespace"].map(|path| object.value.text(path));
            let namespaces = targets.into_iter().chain([id.namespace.as_str()]);
            let chain = std::iter::successors(Some(*object), |object| object.deployer.as_deref());
            let definition = definitions.get(&(id.group.as_str(), id.kind.as_str())).copied();
            let others = chain.map(|object| &*object.value).chain(definition);

            let ids = namespaces.map(|name| core_id("Namespace", "", name));
            for holder in ids.chain(others.filter_map(ObjectId::of)) {
                holders.entry(holder).or_insert_with(|| id.shown());
            }
        }
        holders
    }
}
