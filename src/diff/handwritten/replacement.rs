//! Finds the settings with which Flux or Argo CD deletes an object, and creates it again. No guard prevents that.

use serde_json::Value;

use super::environment::IndexedEnvironment;
use super::fields::ObjectHazard;
use super::index::object_name;
use super::pruning::{find_argo_option, has_flux_setting, is_only_created};
use super::releases::find_owned_data;
use super::removal::rate_lost_data;
use super::roles::DataRole;
use super::sides::ManifestObject;
use crate::diff::kubernetes::{ARGO_OPTIONS, FieldChange};
use crate::diff::path::map_keys;
use crate::diff::{Risk, RiskRating};
use crate::knowledge::engines::lists_word;
use crate::kubernetes::deployers::DeployerType;
use crate::kubernetes::tree::ObjectTree;

const FLUX_FORCE: &str = "kustomize.toolkit.fluxcd.io/force";
const ARGO_HOOK: &str = "argocd.argoproj.io/hook";
const HELM_HOOK: &str = "helm.sh/hook";
const SETTING_FIELDS: [&str; 5] = [FLUX_FORCE, ARGO_OPTIONS, ARGO_HOOK, HELM_HOOK, "syncOptions"];
/// Operators accept a patch release, more instances and a larger volume. Other rules stop the opposite changes.
const ACCEPTED_KEYS: &str = "image imageName instances numberOfInstances replicas size storage tag version";

/// The occasions on which a deployer replaces an object, the rarest first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum ReplacementTrigger {
    /// Any answer "Invalid" counts, from a schema or a webhook too, and not only that about an immutable field.
    Refusal,
    EverySync,
}

struct ForcedReplacement {
    trigger: ReplacementTrigger,
    /// The setting in backticks, with its deployer if it is written there.
    setting: String,
}

impl ForcedReplacement {
    fn of(object: &ManifestObject) -> Option<Self> {
        let deployer = object.deployer.as_ref().map_or(&Value::Null, |it| &it.value);
        match DeployerType::of(deployer) {
            Some(DeployerType::Kustomization) => Self::by_flux(&object.value, deployer),
            Some(DeployerType::Application) => Self::by_argo(&object.value, deployer),
            Some(DeployerType::HelmRelease | DeployerType::ApplicationSet | DeployerType::ResourceSet) => None,
            None => Self::by_argo(&object.value, deployer).or_else(|| Self::by_flux(&object.value, deployer)),
        }
    }

    /// The old setting counts too. A deployer may sync before it is updated, and both tools also read the annotations
    /// of the running object.
    fn during_change(old: &ManifestObject, new: &ManifestObject) -> Option<Self> {
        let settings = [old, new].into_iter().filter_map(Self::of);
        settings.max_by_key(|setting| setting.trigger)
    }

    fn by_flux(object: &Value, deployer: &Value) -> Option<Self> {
        let setting = if is_only_created(object) {
            return None;
        } else if deployer["spec"]["force"] == true {
            format!("`force: true` in {}", object_name(deployer))
        } else if has_flux_setting(object, FLUX_FORCE, "enabled") {
            format!("`{FLUX_FORCE}: enabled`")
        } else {
            return None;
        };
        Some(Self {
            trigger: ReplacementTrigger::Refusal,
            setting,
        })
    }

    fn by_argo(object: &Value, deployer: &Value) -> Option<Self> {
        let annotations = object.at("metadata.annotations");
        // Argo CD takes Helm's hooks for its own, but ignores them if the object has its annotation.
        let hook = [ARGO_HOOK, HELM_HOOK].into_iter().find(|key| annotations[key].is_set());
        let is_on = |option: &str| find_argo_option(object, deployer, option) == Some("true");

        let (trigger, setting) = match hook.filter(|key| annotations[key] != "Skip") {
            Some(key) => (ReplacementTrigger::EverySync, format!("the annotation `{key}`")),
            None if !is_on("Force") => return None,
            None if is_on("Replace") => (ReplacementTrigger::EverySync, "`Force=true,Replace=true`".to_owned()),
            None => (ReplacementTrigger::Refusal, "`Force=true`".to_owned()),
        };
        Some(Self { trigger, setting })
    }

    fn is_stronger_than(&self, former: Option<Self>) -> bool {
        former.is_none_or(|former| former.trigger < self.trigger)
    }

    fn to_hazard(&self, loss: &str) -> ObjectHazard {
        let occasion = match self.trigger {
            ReplacementTrigger::Refusal => "any change that the API server refuses",
            ReplacementTrigger::EverySync => "every sync",
        };
        let why = format!(
            "with {}, {occasion} deletes the object despite all guards, and {loss}",
            self.setting
        );
        let rating = RiskRating::new(Risk::DataLoss, why).by(
            "remove the setting, from the running object first if it is there; force only objects without data, such \
             as Jobs",
        );
        ObjectHazard::new(&SETTING_FIELDS, rating)
    }
}

/// Whether the deployer deletes and recreates the object if the API server refuses a change.
pub(super) fn is_forced(object: &ManifestObject) -> bool {
    ForcedReplacement::of(object).is_some()
}

/// Rates data that comes under a setting that replaces it, or that changes while every sync replaces it.
pub(super) fn find_forced_data(
    environment: &IndexedEnvironment<'_>,
    old: &ManifestObject,
    new: &ManifestObject,
) -> Option<ObjectHazard> {
    let replacement = ForcedReplacement::during_change(old, new)?;
    let is_new = replacement.is_stronger_than(ForcedReplacement::of(old));
    let applies = match replacement.trigger {
        // Hardly any change to a Namespace, a CRD or a release is refused.
        ReplacementTrigger::Refusal => is_new && !old.is_release() && DataRole::of(old).is_some(),
        ReplacementTrigger::EverySync => is_new || old.value != new.value,
    };
    if !applies {
        return None;
    }
    let loss = rate_lost_data(environment, old).filter(|loss| loss.risk >= Risk::Recreate)?;
    Some(replacement.to_hazard(&loss.why))
}

/// Rates an Application that starts to replace the objects of its unrendered chart.
pub(super) fn find_forced_chart(old: &ManifestObject, new: &ManifestObject) -> Option<ObjectHazard> {
    let replacement = ForcedReplacement::by_argo(&Value::Null, &new.value)?;
    if !replacement.is_stronger_than(ForcedReplacement::by_argo(&Value::Null, &old.value)) {
        return None;
    }
    let sign = old.charts.iter().find_map(find_owned_data)?;
    Some(replacement.to_hazard(&format!("that may delete data: {sign}")))
}

/// Stops the changes to a forced datastore that its operator may refuse. hagen knows the refusals only of a PVC.
pub(super) fn raise_refusable_fields(old: &ManifestObject, new: &ManifestObject, fields: &mut [FieldChange]) {
    let Some(replacement) = ForcedReplacement::during_change(old, new) else {
        return;
    };
    if old.is_release() || !matches!(DataRole::of(old), Some(DataRole::Store | DataRole::Presumed(_))) {
        return;
    }
    let why = format!(
        "if the operator refuses this value, {} deletes the object with its data; merge the removal of that setting \
         first, then this change",
        replacement.setting
    );
    for field in fields.iter_mut().filter(|field| may_be_refused(field)) {
        if field.change.graded.risk <= Risk::RollingRestart {
            field.change.graded = RiskRating::unrated(why.clone());
        }
    }
}

fn may_be_refused(field: &FieldChange) -> bool {
    matches!(map_keys(&field.steps)[..], ["spec", .., key] if !lists_word(ACCEPTED_KEYS, key))
}
