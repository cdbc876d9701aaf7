//! Decides whether Flux, Argo CD or Helm deletes an object that leaves the files.
//!
//! Guards are read from the old side, because the cluster has those.

use serde_json::Value;

use super::environment::IndexedEnvironment;
use super::index::{core_id, object_name};
use super::sides::ManifestObject;
use crate::diff::kubernetes::{ARGO_OPTIONS, FLUX_PRUNE};
use crate::kubernetes::deployers::DeployerType;
use crate::kubernetes::tree::ObjectTree;

const FLUX_APPLY: &str = "kustomize.toolkit.fluxcd.io/ssa";
const FLUX_RECONCILE: &str = "kustomize.toolkit.fluxcd.io/reconcile";
const HELM_POLICY: &str = "helm.sh/resource-policy";
const ARGO_FINALIZER: &str = "resources-finalizer.argocd.argoproj.io";

/// Flux takes its settings from a label or an annotation, in any case.
pub(super) fn has_flux_setting(object: &Value, name: &str, value: &str) -> bool {
    let places = ["annotations", "labels"].map(|section| object["metadata"][section][name].text(""));
    places.iter().any(|written| written.eq_ignore_ascii_case(value))
}

/// Whether Flux only creates the object, and applies no change to it.
pub(super) fn is_only_created(object: &Value) -> bool {
    has_flux_setting(object, FLUX_APPLY, "IfNotPresent")
}

/// The value of a sync option such as `Prune`. The annotation of an object overrides the option of its Application.
pub(super) fn find_argo_option<'a>(object: &'a Value, application: &'a Value, name: &str) -> Option<&'a str> {
    let own = object.at("metadata.annotations")[ARGO_OPTIONS].text("").split(',');
    let inherited = application.at("spec.syncPolicy.syncOptions").items().iter();
    let mut options = own.chain(inherited.map(|option| option.text("")));
    options.find_map(|option| option.trim().strip_prefix(name)?.strip_prefix('='))
}

fn deployer_type(object: &ManifestObject) -> Option<DeployerType> {
    DeployerType::of(&*object.deployer.as_ref()?.value)
}

/// A label or an annotation that keeps its object in the cluster.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum PruneGuard {
    Flux,
    ArgoPrune,
    ArgoDelete,
    Helm,
}

impl PruneGuard {
    /// The guards that a deployer obeys when it syncs, or when it is itself deleted.
    pub(super) fn obeyed_for(object: &ManifestObject, is_deployer_deleted: bool) -> &'static [Self] {
        let is_from_chart = object.value.at("metadata.labels")["app.kubernetes.io/managed-by"] == "Helm";
        match deployer_type(object) {
            Some(DeployerType::Kustomization) => &[Self::Flux],
            Some(DeployerType::HelmRelease) => &[Self::Helm],
            Some(DeployerType::Application) if is_deployer_deleted => &[Self::ArgoDelete, Self::Helm],
            Some(DeployerType::Application) => &[Self::ArgoPrune],
            Some(DeployerType::ApplicationSet | DeployerType::ResourceSet) => &[],
            None if is_from_chart => &[Self::ArgoPrune, Self::Helm],
            None => &[Self::Flux, Self::ArgoPrune],
        }
    }

    pub(super) fn is_on(self, object: &Value) -> bool {
        match self {
            Self::Flux => has_flux_setting(object, FLUX_PRUNE, "disabled"),
            Self::ArgoPrune => find_argo_option(object, &Value::Null, "Prune") == Some("false"),
            Self::ArgoDelete => find_argo_option(object, &Value::Null, "Delete") == Some("false"),
            Self::Helm => object.at("metadata.annotations")[HELM_POLICY] == "keep",
        }
    }

    pub(super) const fn key(self) -> &'static str {
        match self {
            Self::Flux => FLUX_PRUNE,
            Self::ArgoPrune | Self::ArgoDelete => ARGO_OPTIONS,
            Self::Helm => HELM_POLICY,
        }
    }

    /// The annotation, in backticks.
    pub(super) fn quoted(self) -> String {
        let value = match self {
            Self::Flux => "disabled",
            Self::ArgoPrune => "Prune=false",
            Self::ArgoDelete => "Delete=false",
            Self::Helm => "keep",
        };
        format!("`{}: {value}`", self.key())
    }
}

/// The setting with which a deployer keeps the objects that leave its files.
pub(super) fn guard_against_pruning(deployer: &Value) -> Option<&'static str> {
    if deployer["spec"]["prune"] == false {
        return Some("`prune: false`");
    }
    // Argo CD has obeyed the options `Prune` and `Delete` of an Application since 3.4.
    (find_argo_option(&Value::Null, deployer, "Prune") == Some("false")).then_some("`Prune=false`")
}

/// The setting that somebody has chosen so that a deleted object leaves behind what it has created.
pub(super) fn orphaning_guard(object: &Value) -> Option<&'static str> {
    let policy = object.text("spec.deletionPolicy");
    match DeployerType::of(object) {
        _ if policy == "Orphan" => Some("`deletionPolicy: Orphan`"),
        Some(DeployerType::Kustomization) => {
            guard_against_pruning(object).filter(|_| matches!(policy, "" | "MirrorPrune"))
        }
        Some(DeployerType::Application) => {
            (find_argo_option(&Value::Null, object, "Delete") == Some("false")).then_some("`Delete=false`")
        }
        Some(DeployerType::ApplicationSet) => {
            let preserves = *object.at("spec.syncPolicy.preserveResourcesOnDeletion") == true;
            preserves.then_some("`preserveResourcesOnDeletion`")
        }
        Some(DeployerType::HelmRelease | DeployerType::ResourceSet) => None,
        None => guard_of_cloud_resource(object),
    }
}

/// The settings of Crossplane, Config Connector, and the controllers of AWS and Azure.
fn guard_of_cloud_resource(object: &Value) -> Option<&'static str> {
    const ANNOTATIONS: [(&str, &str); 3] = [
        ("cnrm.cloud.google.com/deletion-policy", "abandon"),
        ("services.k8s.aws/deletion-policy", "retain"),
        ("serviceoperator.azure.com/reconcile-policy", "detach-on-delete"),
    ];
    let annotations = object.at("metadata.annotations");
    if ANNOTATIONS.iter().any(|(key, value)| annotations[key] == *value) {
        return Some("a deletion policy in its annotations");
    }
    let policies = object.at("spec.managementPolicies").items();
    let may_delete = policies.is_empty() || policies.iter().any(|policy| policy == "*" || policy == "Delete");
    (!may_delete).then_some("`managementPolicies` that forbid a deletion")
}

/// Why a deleted object leaves behind what it has created. Unlike a guard, the cause may serve another purpose.
pub(super) fn orphaning_setting(object: &ManifestObject) -> Option<&'static str> {
    let value = &*object.value;
    if let Some(guard) = orphaning_guard(value) {
        return Some(guard);
    }
    match DeployerType::of(value)? {
        DeployerType::Kustomization | DeployerType::HelmRelease => {
            (value["spec"]["suspend"] == true).then_some("`suspend: true`")
        }
        DeployerType::Application => {
            let mut finalizers = value.at("metadata.finalizers").items().iter();
            if finalizers.any(|name| name.text("").starts_with(ARGO_FINALIZER)) {
                return None;
            }
            // An ApplicationSet adds the finalizer to its Applications, unless it is told to preserve their objects.
            match object.deployer.as_deref() {
                Some(set) if set.value["kind"] == "ApplicationSet" => orphaning_setting(set),
                _ => Some("no finalizer"),
            }
        }
        DeployerType::ApplicationSet | DeployerType::ResourceSet => None,
    }
}

/// Whether Flux applies no change to an object. A guard that was added to its file may then be missing in the cluster.
///
/// The settings that stop the changes are no guards themselves, because they do not reach the cluster either.
fn is_frozen_by_flux(object: &ManifestObject) -> bool {
    let deployer = object.deployer.as_ref().map_or(&Value::Null, |it| &it.value);
    let is_skipped = has_flux_setting(&object.value, FLUX_RECONCILE, "disabled")
        || has_flux_setting(&object.value, FLUX_APPLY, "Ignore")
        || is_only_created(&object.value);
    deployer["spec"]["suspend"] == true || is_skipped && deployer["kind"] != "Application"
}

/// Why its own labels or annotations keep an object in the cluster.
fn find_own_guard(object: &ManifestObject, is_deployer_deleted: bool) -> Option<String> {
    let mut guards = PruneGuard::obeyed_for(object, is_deployer_deleted).iter();
    let guard = guards.find(|guard| guard.is_on(&object.value))?;
    (!is_frozen_by_flux(object)).then(|| format!("it has {}", guard.quoted()))
}

/// Whether an object has its own value for a sync option, so that the value of its Application does not count.
fn overrides_argo_option(object: &ManifestObject, name: &str) -> bool {
    deployer_type(object) == Some(DeployerType::Application)
        && find_argo_option(&object.value, &Value::Null, name) == Some("true")
}

/// Why an object stays in the cluster when its deployer is deleted.
pub(super) fn find_guard_against_deletion(object: &ManifestObject) -> Option<String> {
    if let Some(guard) = find_own_guard(object, true) {
        return Some(guard);
    }
    // `preserveResourcesOnDeletion` keeps the objects of the Applications, but not the Applications.
    let deployer = object.deployer.as_deref()?;
    let is_ignored = deployer.value["kind"] == "ApplicationSet" || overrides_argo_option(object, "Delete");
    let setting = orphaning_setting(deployer).filter(|_| !is_ignored)?;
    Some(format!("{} has {setting}", object_name(&deployer.value)))
}

impl IndexedEnvironment<'_> {
    /// Why an object stays in the cluster although its old deployer no longer applies it. `None` if it is deleted.
    pub(super) fn find_guard(&self, object: &ManifestObject) -> Option<String> {
        self.find_tool_guard(object)
            .filter(|_| !self.loses_namespace(&object.value))
    }

    /// No guard survives the deletion of the Namespace.
    pub(super) fn loses_namespace(&self, object: &Value) -> bool {
        let id = core_id("Namespace", "", object.text("metadata.namespace"));
        let removed = self
            .old
            .objects
            .get(&id)
            .filter(|_| !self.new.objects.contains_key(&id));
        removed.is_some_and(|namespace| self.find_tool_guard(namespace).is_none())
    }

    /// The old deployer of an object, if it leaves the files too.
    fn removed_deployer<'o>(&self, object: &'o ManifestObject) -> Option<&'o ManifestObject> {
        let deployer = object.deployer.as_deref();
        deployer.filter(|deployer| self.new.counterpart(&deployer.value).is_none())
    }

    fn find_tool_guard(&self, object: &ManifestObject) -> Option<String> {
        if let Some(deployer) = self.removed_deployer(object) {
            let name = object_name(&deployer.value);
            return find_guard_against_deletion(object)
                .or_else(|| self.find_tool_guard(deployer).map(|_| format!("{name} is not deleted")));
        }
        if let Some(guard) = find_own_guard(object, false) {
            return Some(guard);
        }

        // The sync of this change may already run with the deployer's new settings.
        let deployer = object.deployer.as_deref()?;
        guard_against_pruning(&self.new.counterpart(&deployer.value)?.value)?;
        let setting = guard_against_pruning(&deployer.value).filter(|_| !overrides_argo_option(object, "Prune"))?;
        Some(format!("{} has {setting}", object_name(&deployer.value)))
    }

    /// The annotations of which any would keep an object in the cluster. `None` if its deployer obeys none.
    pub(super) fn name_guards(&self, object: &ManifestObject) -> Option<String> {
        let guards = PruneGuard::obeyed_for(object, self.removed_deployer(object).is_some()).iter();
        guards
            .map(|guard| guard.quoted())
            .reduce(|first, next| format!("{first} or {next}"))
    }

    /// How to keep an object that the change would delete.
    pub(super) fn advise_guard(&self, object: &ManifestObject) -> String {
        if self.loses_namespace(&object.value) {
            return "keep it and its Namespace in the files, or save its data first".to_owned();
        }
        let advice = "keep it in the files under its name, or save its data first";
        match self.name_guards(object) {
            Some(guards) if is_frozen_by_flux(object) => format!(
                "{advice}; to leave it in the cluster, set {guards} with `kubectl annotate`, because Flux applies no \
                 change to it"
            ),
            Some(guards) => {
                format!("{advice}; to leave it in the cluster, add the annotation {guards} in an earlier change")
            }
            None => advice.to_owned(),
        }
    }
}
