//! Compares who owns an object: the chain of its deployers, and the identity of its Helm release.
//!
//! Each deployer prunes by itself. So an object that stays in the files is still deleted if any link of that chain
//! breaks, unless the new owner happens to sync first.

use serde_json::Value;

use super::environment::IndexedEnvironment;
use super::fields::ObjectHazard;
use super::index::object_name;
use super::pruning::{PruneGuard, find_guard_against_deletion, orphaning_setting};
use super::releases::{find_owned_data, target_namespace};
use super::removal::{rate_deletion, rate_lost_data};
use super::sides::ManifestObject;
use crate::diff::{Risk, RiskRating};
use crate::kubernetes::deployers::{DeployerType, flux_release_name};
use crate::kubernetes::tree::ObjectTree;

/// A change for which Flux uninstalls a release before it installs it again.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ReinstallCause {
    StorageNamespace,
    TargetNamespace,
    ReleaseName,
    ChartName,
}

impl ReinstallCause {
    fn find(old: &ManifestObject, new: &ManifestObject) -> Option<Self> {
        if DeployerType::of(&*old.value) != Some(DeployerType::HelmRelease) {
            return None;
        }
        let keeps_release = new.value.text("spec.upgrade.chartNameChangeStrategy") == "InPlaceUpdate";
        let charts = old.chart_names.first().zip(new.chart_names.first());

        if storage_namespace(&old.value) != storage_namespace(&new.value) {
            Some(Self::StorageNamespace)
        } else if target_namespace(old) != target_namespace(new) {
            Some(Self::TargetNamespace)
        } else if flux_release_name(&*old.value) != flux_release_name(&*new.value) {
            Some(Self::ReleaseName)
        } else if !keeps_release && charts.is_some_and(|(before, after)| before != after) {
            Some(Self::ChartName)
        } else {
            None
        }
    }

    const fn fields(self) -> &'static [&'static str] {
        match self {
            Self::StorageNamespace => &["storageNamespace"],
            Self::TargetNamespace => &["targetNamespace"],
            Self::ReleaseName => &["releaseName"],
            Self::ChartName => &["chart", "chartRef"],
        }
    }

    /// Such as "Flux uninstalls HelmRelease shop/wiki, because its release name changes".
    fn describe(self, release: &ManifestObject) -> String {
        let setting = match self {
            Self::StorageNamespace => "its storage namespace",
            Self::TargetNamespace => "its target namespace",
            Self::ReleaseName => "its release name",
            Self::ChartName => "the name of its chart",
        };
        format!(
            "Flux uninstalls {}, because {setting} changes",
            object_name(&release.value)
        )
    }
}

fn storage_namespace(release: &Value) -> &str {
    let written = release.at("spec.storageNamespace").as_str();
    written.unwrap_or_else(|| release.text("metadata.namespace"))
}

/// What becomes of the link between an object and its deployer.
enum LinkChange<'a> {
    PassesTo(&'a ManifestObject),
    /// The file still exists, perhaps in a directory such as `archive`, but no deployer applies it.
    Lost,
    Reinstalled(ReinstallCause),
}

/// The lowest link that breaks in the old chain of an object.
struct BrokenLink<'a> {
    /// The object itself, or one of its deployers.
    owned: &'a ManifestObject,
    owner: &'a ManifestObject,
    change: LinkChange<'a>,
}

impl<'a> BrokenLink<'a> {
    /// `None` also if the link breaks above a deployer that would leave the object behind.
    fn find(old: &'a ManifestObject, new: &'a ManifestObject) -> Option<Self> {
        let owner = old.deployer.as_deref()?;
        let change = match new.deployer.as_deref() {
            _ if new.is_shared_with(owner) => return None,
            None => LinkChange::Lost,
            Some(next) if !owner.has_id_of(next) => LinkChange::PassesTo(next),
            Some(next) => match ReinstallCause::find(owner, next) {
                Some(cause) => LinkChange::Reinstalled(cause),
                None if find_guard_against_deletion(old).is_some() => return None,
                None => return Self::find(owner, next),
            },
        };
        Some(Self {
            owned: old,
            owner,
            change,
        })
    }

    fn is_guarded(&self, environment: &IndexedEnvironment<'_>) -> bool {
        match self.change {
            LinkChange::PassesTo(_) | LinkChange::Lost => environment.find_guard(self.owned).is_some(),
            LinkChange::Reinstalled(_) => PruneGuard::Helm.is_on(&self.owned.value),
        }
    }

    /// `loss` is the effect of deleting `object`, which is at the bottom of the chain.
    fn describe(&self, environment: &IndexedEnvironment<'_>, object: &ManifestObject, loss: &str) -> String {
        let owned = if std::ptr::eq(self.owned, object) {
            "this object".to_owned()
        } else {
            object_name(&self.owned.value)
        };
        let owner = object_name(&self.owner.value);
        let guard = environment.name_guards(self.owned).map_or_else(
            || "a guard against pruning".to_owned(),
            |name| format!("the annotation {name}"),
        );
        match self.change {
            LinkChange::PassesTo(next) => format!(
                "{owner} deletes {owned} unless {} takes it over first, and then {loss}; merge {guard} on {owned} \
                 first, then the move",
                object_name(&next.value)
            ),
            LinkChange::Lost => format!(
                "{owner} no longer applies {owned}, and the files show no other deployer; if it is pruned, {loss}"
            ),
            LinkChange::Reinstalled(cause) => format!(
                "{}, and then {loss}; merge {guard} on {owned} first, then this change",
                cause.describe(self.owner)
            ),
        }
    }
}

/// Rates an object that stays in the files, but that its former owner may delete.
pub(super) fn find_broken_ownership(
    environment: &IndexedEnvironment<'_>,
    old: &ManifestObject,
    new: &ManifestObject,
) -> Option<ObjectHazard> {
    let link = BrokenLink::find(old, new)?;
    if link.is_guarded(environment) || orphaning_setting(old).is_some() {
        return None;
    }
    // A new owner creates the object again. That brings back a schedule or a Secret, but no data.
    let loss = match link.change {
        LinkChange::Lost => rate_deletion(environment, old),
        LinkChange::PassesTo(_) | LinkChange::Reinstalled(_) => {
            rate_lost_data(environment, old).or_else(|| environment.rate_uninstalled_provider(old))?
        }
    };
    if loss.risk <= Risk::RollingRestart {
        return None;
    }
    let why = link.describe(environment, old, &loss.why);
    Some(ObjectHazard::new(&[], RiskRating::unrated(why)))
}

/// Rates the release itself, because the objects of an unrendered chart are not compared.
pub(super) fn find_reinstalled_release(
    environment: &IndexedEnvironment<'_>,
    old: &ManifestObject,
    new: &ManifestObject,
) -> Option<ObjectHazard> {
    let cause = ReinstallCause::find(old, new)?;
    let advice = match cause {
        ReinstallCause::ChartName => "to keep the release, set `upgrade.chartNameChangeStrategy: InPlaceUpdate`",
        ReinstallCause::StorageNamespace | ReinstallCause::TargetNamespace | ReinstallCause::ReleaseName => {
            "keep the old value, or save the data first"
        }
    };
    // Another name or namespace leaves the data behind under any deployer, so those have rules of their own.
    let keeps_names = matches!(cause, ReinstallCause::StorageNamespace | ReinstallCause::ChartName);
    let loss = match old.charts.iter().find_map(find_owned_data).filter(|_| keeps_names) {
        Some(sign) => format!("that may delete data: {sign}"),
        None => environment.rate_uninstalled_provider(old)?.why.into_owned(),
    };
    let why = format!("{}, and {loss}; {advice}", cause.describe(old));
    Some(ObjectHazard::new(cause.fields(), RiskRating::unrated(why)))
}
