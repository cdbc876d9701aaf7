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

const HELM_POLICY: &str = "helm.sh/resource-policy";
const ARGO_FINALIZER: &str = "resources-finalizer.argocd.argoproj.io";

/// Flux takes its settings from a label or an annotation, in any case.
pub(super) fn has_flux_setting(object: &Value, name: &str, value: &str) -> bool {
    let places = ["annotations", "labels"].map(|section| object["metadata"][section][name].text(""));
    places.iter().any(|written| written.eq_ignore_ascii_case(value))
}

fn has_argo_option(object: &Value, option: &str) -> bool {
    let options = object.at("metadata.annotations")[ARGO_OPTIONS].text("");
    options.split(',').any(|written| written.trim() == option)
}

pub(super) fn deployer_type(object: &ManifestObject) -> Option<DeployerType> {
    DeployerType::of(&*object.deployer.as_ref()?.value)
}

/// Whether the deployer deletes and recreates the object if the API server refuses a change.
pub(super) fn is_forced(object: &ManifestObject) -> bool {
    let deployer = object.deployer.as_ref().map_or(&Value::Null, |it| &it.value["spec"]);
    let mut options = deployer.at("syncPolicy.syncOptions").items().iter();
    has_flux_setting(&object.value, "kustomize.toolkit.fluxcd.io/force", "enabled")
        || has_argo_option(&object.value, "Force=true")
        || deployer["force"] == true
        || options.any(|option| option == "Force=true")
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
            Self::ArgoPrune => has_argo_option(object, "Prune=false"),
            Self::ArgoDelete => has_argo_option(object, "Delete=false"),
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

/// The setting with which a deployer leaves its objects behind when it is deleted.
pub(super) fn orphaning_setting(deployer: &ManifestObject) -> Option<&'static str> {
    let value = &*deployer.value;
    match DeployerType::of(value)? {
        DeployerType::Kustomization => match value.text("spec.deletionPolicy") {
            "Orphan" => Some("`deletionPolicy: Orphan`"),
            "" | "MirrorPrune" if value["spec"]["prune"] == false => Some("`prune: false`"),
            _ => None,
        },
        DeployerType::Application => {
            let mut finalizers = value.at("metadata.finalizers").items().iter();
            if finalizers.any(|name| name.text("").starts_with(ARGO_FINALIZER)) {
                return None;
            }
            // An ApplicationSet adds the finalizer to its Applications, unless it is told to preserve their objects.
            match deployer.deployer.as_deref() {
                Some(set) if set.value["kind"] == "ApplicationSet" => orphaning_setting(set),
                _ => Some("no finalizer"),
            }
        }
        DeployerType::ApplicationSet => {
            let preserves = *value.at("spec.syncPolicy.preserveResourcesOnDeletion") == true;
            preserves.then_some("`preserveResourcesOnDeletion`")
        }
        DeployerType::HelmRelease | DeployerType::ResourceSet => None,
    }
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
    pub(super) fn removed_deployer<'o>(&self, object: &'o ManifestObject) -> Option<&'o ManifestObject> {
        let deployer = object.deployer.as_deref();
        deployer.filter(|deployer| self.new.counterpart(&deployer.value).is_none())
    }

    fn find_tool_guard(&self, object: &ManifestObject) -> Option<String> {
        let guards = PruneGuard::obeyed_for(object, self.removed_deployer(object).is_some());
        if let Some(guard) = guards.iter().find(|guard| guard.is_on(&object.value)) {
            return Some(format!("it has {}", guard.quoted()));
        }

        let deployer = object.deployer.as_deref()?;
        let name = object_name(&deployer.value);
        if let Some(current) = self.new.counterpart(&deployer.value) {
            // The sync of this change may already run with the deployer's new settings.
            let never_prunes = [deployer, current].iter().all(|it| it.value["spec"]["prune"] == false);
            return never_prunes.then(|| format!("{name} has `prune: false`"));
        }

        // `preserveResourcesOnDeletion` keeps the objects of the Applications, but not the Applications.
        let setting = orphaning_setting(deployer).filter(|_| deployer.value["kind"] != "ApplicationSet");
        match setting {
            Some(setting) => Some(format!("{name} has {setting}")),
            None => self.find_tool_guard(deployer).map(|_| format!("{name} is not deleted")),
        }
    }

    /// How to keep an object that the change would delete.
    pub(super) fn advise_guard(&self, object: &ManifestObject) -> String {
        if self.loses_namespace(&object.value) {
            return "keep it and its Namespace in the files, or save its data first".to_owned();
        }
        let guards = PruneGuard::obeyed_for(object, self.removed_deployer(object).is_some());
        let advice = "keep it in the files under its name, or save its data first";
        if guards.is_empty() {
            return advice.to_owned();
        }
        let quoted = Vec::from_iter(guards.iter().map(|guard| guard.quoted())).join(" or ");
        format!("{advice}; to leave it in the cluster, add the annotation {quoted} in an earlier change")
    }
}
