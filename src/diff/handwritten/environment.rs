//! Both sides of an environment, indexed for the rules that look beyond one object.

use std::cell::OnceCell;
use std::collections::BTreeMap;

use serde_json::Value;

use super::backups::{AddedBackups, ComparedBackup};
use super::fields::ObjectHazard;
use super::index::{IndexedSide, core_id};
use super::job_configs::{ConfiguredJob, ConfiguredJobs};
use super::needs::RemainingNeeds;
use super::needs::offers::ObjectOffers;
use super::roles::DataRole;
use super::sides::{ManifestEnvironment, ManifestObject};
use super::stakes::StakeIndex;
use crate::kubernetes::tree::ObjectTree;
use crate::state::ObjectId;

pub(super) struct IndexedEnvironment<'a> {
    pub old: IndexedSide<'a>,
    pub new: IndexedSide<'a>,
    added_backups: AddedBackups<'a>,
    // Most changes never ask for these.
    held_data: OnceCell<BTreeMap<ObjectId, String>>,
    configured_jobs: OnceCell<ConfiguredJobs<'a>>,
    needs: OnceCell<RemainingNeeds<'a>>,
    old_stakes: OnceCell<StakeIndex<'a>>,
    new_stakes: OnceCell<StakeIndex<'a>>,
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
            configured_jobs: OnceCell::new(),
            needs: OnceCell::new(),
            old_stakes: OnceCell::new(),
            new_stakes: OnceCell::new(),
            keeps_alerts: OnceCell::new(),
        }
    }

    pub(super) fn old_stakes(&self) -> &StakeIndex<'a> {
        self.old_stakes.get_or_init(|| StakeIndex::read(&self.old))
    }

    pub(super) fn new_stakes(&self) -> &StakeIndex<'a> {
        self.new_stakes.get_or_init(|| StakeIndex::read(&self.new))
    }

    pub(super) fn needs(&self) -> &RemainingNeeds<'a> {
        self.needs.get_or_init(|| RemainingNeeds::find(&self.old, &self.new))
    }

    /// Whether a datastore, a volume or a backup needs something that this object provides.
    pub(super) fn provides_to_data(&self, object: &ManifestObject) -> bool {
        let mut offered = ObjectOffers::read(object).objects.into_iter();
        offered.any(|it| self.needs().needed_objects.contains_key(&it))
    }

    /// `new` is null if the object is removed. A ConfigMap has the hazard of a job that it weakens.
    pub(super) fn find_backup_hazard(&self, old: &Value, new: &Value) -> Option<ObjectHazard> {
        if old["kind"] != "ConfigMap" {
            return self.compare_backups(old, new);
        }
        let find_jobs = || ConfiguredJobs::find(&self.old, &self.new);
        let jobs = self.configured_jobs.get_or_init(find_jobs).of(old).iter();
        let hazards = jobs.filter_map(|job| self.compare_configured_job(job, new));
        // A rated hazard goes first, because `--accept-unrated` would otherwise pass it too.
        let hazard = hazards.min_by_key(|hazard| !hazard.rating.is_rated())?;
        Some(ObjectHazard::new(&["data"], hazard.rating))
    }

    fn compare_configured_job(&self, job: &ConfiguredJob<'_>, new_config_map: &Value) -> Option<ObjectHazard> {
        if new_config_map.is_null() && job.is_required {
            // Its pods no longer start, which ends the backups as the removal of the job does.
            self.compare_backups(job.old, &Value::Null)
        } else if job.old == job.new {
            self.compare_backups(job.old, job.new)
        } else {
            // An edited job has the hazard itself.
            None
        }
    }

    fn compare_backups(&self, old: &Value, new: &Value) -> Option<ObjectHazard> {
        let before = ComparedBackup::read_all(old, &self.old);
        let after = ComparedBackup::read_all(new, &self.new);
        self.added_backups.find_loss(old, &before, &after)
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
