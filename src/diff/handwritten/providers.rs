//! Rates the operators, storage and Secrets that a change takes away from the data and the backups that remain.
//!
//! Only a need that the files met before the change can be lost, because anything else may come from outside the
//! repository.

use super::environment::IndexedEnvironment;
use super::needs::Dependent;
use super::needs::demands::{NeededKind, NeededObject, NeededProgram};
use super::needs::offers::{ObjectOffers, find_definitions_switch};
use super::releases::target_namespace;
use super::sides::ManifestObject;
use crate::diff::{Risk, RiskRating};
use crate::knowledge::providers::{ProgramOffer, ProgramPart};
use crate::kubernetes::tree::ObjectTree;

const SAFE_ORDER: &str = "merge the removal or migration of what needs it first, then this change";

impl IndexedEnvironment<'_> {
    /// Rates an object that stops providing something that is still needed. `new` is `None` if it is deleted.
    pub(super) fn rate_lost_provider(&self, old: &ManifestObject, new: Option<&ManifestObject>) -> Option<RiskRating> {
        let before = ObjectOffers::read(old);
        let after = new.map(ObjectOffers::read).unwrap_or_default();
        let mut programs = before.programs.iter().filter(|offer| !after.programs.contains(offer));
        let mut objects = before.objects.iter().filter(|offer| !after.objects.contains(offer));
        programs
            .find_map(|offer| self.rate_lost_program(old, offer))
            .or_else(|| objects.find_map(|offer| self.rate_lost_object(old, offer)))
            .or_else(|| self.rate_dropped_definitions(old, new?))
    }

    /// Helm deletes the CRDs that a chart no longer renders, even if another release brings them.
    fn rate_dropped_definitions(&self, old: &ManifestObject, new: &ManifestObject) -> Option<RiskRating> {
        let mut charts = old.charts.iter().zip(&new.charts);
        let switch = charts.find_map(|(before, after)| find_definitions_switch(before, after))?;
        let (need, dependent) = self.find_served(old)?;
        Some(RiskRating::unrated(format!(
            "with `{switch}` turned off, Helm may delete the CRDs of `{}` together with {}; merge the annotation \
             `helm.sh/resource-policy: keep` on those CRDs first, then this change",
            need.identifier,
            dependent.name()
        )))
    }

    /// The first need that a program of this object meets.
    fn find_served(&self, provider: &ManifestObject) -> Option<(NeededProgram, Dependent<'_>)> {
        let offers = ObjectOffers::read(provider).programs;
        let mut needs = offers.iter().flat_map(|offer| self.needs().served_by(offer, provider));
        needs.next().map(|(need, dependent)| (need.clone(), *dependent))
    }

    /// The first need that is met by a program in a namespace.
    fn find_served_from(&self, namespace: &str) -> Option<(NeededProgram, Dependent<'_>)> {
        let providers = self.needs().offered_programs.iter().map(|(_, provider)| *provider);
        let mut residents = providers.filter(|provider| {
            provider.value.text("metadata.namespace") == namespace || target_namespace(provider) == Some(namespace)
        });
        residents.find_map(|provider| self.find_served(provider))
    }

    /// Rates a release or a Namespace whose deletion uninstalls a program, even if that is installed again at once.
    pub(super) fn rate_uninstalled_provider(&self, object: &ManifestObject) -> Option<RiskRating> {
        let (need, dependent) = if object.value["kind"] == "Namespace" {
            self.find_served_from(object.value.text("metadata.name"))?
        } else if object.is_release() {
            self.find_served(object)?
        } else {
            return None;
        };
        Some(RiskRating::unrated(format!(
            "{} is uninstalled while {} needs it, which may delete its CRDs with all their objects",
            need.describe(),
            dependent.name()
        )))
    }

    fn rate_lost_program(&self, provider: &ManifestObject, offer: &ProgramOffer) -> Option<RiskRating> {
        let mut needs = self.needs().served_by(offer, provider);
        let (need, dependent) = needs.find(|(need, _)| !self.has_successor(provider, offer, need))?;
        let dependent = dependent.name();
        // Only the name of a chart or an image says that it is this program, so the user can accept the change.
        Some(RiskRating::unrated(match offer.part {
            ProgramPart::Definitions => format!(
                "the CRDs of `{}` are removed while {dependent} needs them, which deletes every object of their \
                 kinds; {SAFE_ORDER}",
                need.identifier
            ),
            ProgramPart::Controller => format!(
                "{} is removed while {dependent} needs it, so {}; {SAFE_ORDER}",
                need.describe(),
                need.role.effect_of_loss()
            ),
        }))
    }

    /// An object that was there before must be a second installation. A toolbox has the image of its operator too.
    fn has_successor(&self, provider: &ManifestObject, lost: &ProgramOffer, need: &NeededProgram) -> bool {
        self.needs().offered_programs.iter().any(|(offer, other)| {
            let former = self.old.counterpart(&other.value);
            let is_added = former.is_none_or(|former| !ObjectOffers::read(former).programs.contains(offer));
            let is_twin = offer == lost && !other.has_id_of(provider) && other.is_release() == provider.is_release();
            offer.part == lost.part && offer.serves(&need.identifier) && (is_added || is_twin)
        })
    }

    fn rate_lost_object(&self, provider: &ManifestObject, lost: &NeededObject) -> Option<RiskRating> {
        let needs = self.needs();
        let dependent = needs.needed_objects.get(lost)?;
        let mut remaining = needs.offered_objects.get(lost).into_iter().flatten();
        if remaining.any(|other| !other.has_id_of(provider)) || dependent.object.has_id_of(provider) {
            return None;
        }
        // Beside deployers, a Secret that none of them applies is a sample, or was applied by hand. Nothing prunes it.
        if lost.kind == NeededKind::Secret && provider.deployer.is_none() && dependent.object.deployer.is_some() {
            return None;
        }

        let (risk, effect) = match lost.kind {
            _ if dependent.is_backup => (Risk::DataLoss, "its backups fail"),
            NeededKind::VolumeSnapshotClass => (Risk::DataLoss, "its snapshots fail"),
            NeededKind::Secret => (Risk::Outage, "its pods cannot start, or its logins and backups fail"),
            NeededKind::PersistentVolume => (Risk::Outage, "new pods may be unable to mount its volume"),
            NeededKind::StorageClass => (Risk::Outage, "its volumes can neither grow nor be created again"),
            NeededKind::ImageCatalog | NeededKind::ClusterImageCatalog => {
                (Risk::Outage, "the operator no longer reconciles it")
            }
        };
        let why = format!(
            "the {} `{}` is deleted while {} needs it, so {effect}",
            lost.kind.name(),
            lost.name,
            dependent.name()
        );
        Some(RiskRating::new(risk, why).by(SAFE_ORDER))
    }
}
