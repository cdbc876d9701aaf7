//! Indexes what the data and the backups need after a change, and which objects provide it.
//!
//! `demands` reads what an object needs, and `offers` what it provides.

pub(super) mod demands;
pub(super) mod offers;

use std::collections::BTreeMap;

use super::backups::ComparedBackup;
use super::index::{IndexedSide, object_name};
use super::pods::{PersistentServer, read_lasting_pod};
use super::releases::takes_backups;
use super::roles::DataRole;
use super::sides::ManifestObject;
use crate::knowledge::providers::ProgramOffer;
use demands::{NeededObject, NeededProgram, ObjectDemands};
use offers::ObjectOffers;

/// An object with data, or a backup.
#[derive(Clone, Copy)]
pub(super) struct Dependent<'a> {
    pub object: &'a ManifestObject,
    pub is_backup: bool,
}

impl<'a> Dependent<'a> {
    fn of(object: &'a ManifestObject, side: &IndexedSide<'_>) -> Option<Self> {
        let runs_server =
            read_lasting_pod(&object.value).is_some_and(|pod| !PersistentServer::find_all(&pod).is_empty());
        let has_data = runs_server || DataRole::of(object).is_some();
        let is_backup = !has_data
            && (!ComparedBackup::read_all(&object.value, side).is_empty() || object.charts.iter().any(takes_backups));
        (has_data || is_backup).then_some(Self { object, is_backup })
    }

    pub(super) fn name(self) -> String {
        object_name(&self.object.value)
    }
}

/// What is needed and provided after the change. Each need has the first object that depends on it.
#[derive(Default)]
pub(super) struct RemainingNeeds<'a> {
    pub needed_objects: BTreeMap<NeededObject, Dependent<'a>>,
    needed_programs: BTreeMap<NeededProgram, Dependent<'a>>,
    pub offered_objects: BTreeMap<NeededObject, Vec<&'a ManifestObject>>,
    pub offered_programs: Vec<(ProgramOffer, &'a ManifestObject)>,
}

impl<'a> RemainingNeeds<'a> {
    pub(super) fn find(old: &IndexedSide<'a>, new: &IndexedSide<'a>) -> Self {
        let mut needs = Self::default();
        for &object in new.objects.values() {
            let offers = ObjectOffers::read(object);
            for offered in offers.objects {
                needs.offered_objects.entry(offered).or_default().push(object);
            }
            let programs = offers.programs.into_iter();
            needs.offered_programs.extend(programs.map(|offer| (offer, object)));
        }

        // Data comes first, so that a message names the database rather than its schedule.
        let mut dependents = Vec::from_iter(new.objects.values().filter_map(|object| Dependent::of(object, new)));
        dependents.sort_by_key(|dependent| dependent.is_backup);
        for dependent in dependents {
            needs.add_demands(ObjectDemands::read(dependent.object, [old, new]), dependent, [old, new]);
        }
        needs
    }

    /// A provider passes its own programs on: a StorageClass needs its driver, and an ExternalSecret its operator.
    fn add_demands(&mut self, demands: ObjectDemands, dependent: Dependent<'a>, sides: [&IndexedSide<'a>; 2]) {
        let mut programs = demands.programs;
        for needed in demands.objects {
            if self.needed_objects.contains_key(&needed) {
                continue;
            }
            let providers = self.offered_objects.get(&needed).into_iter().flatten();
            programs.extend(providers.flat_map(|provider| ObjectDemands::read(provider, sides).programs));
            self.needed_objects.insert(needed, dependent);
        }
        for program in programs {
            self.needed_programs.entry(program).or_insert(dependent);
        }
    }

    /// The needs that a program meets, apart from those of the object that installs it.
    pub(super) fn served_by<'s>(
        &'s self,
        offer: &'s ProgramOffer,
        provider: &'s ManifestObject,
    ) -> impl Iterator<Item = (&'s NeededProgram, &'s Dependent<'a>)> {
        let needs = self.needed_programs.iter();
        needs.filter(|(need, dependent)| offer.serves(&need.identifier) && !dependent.object.has_id_of(provider))
    }
}
