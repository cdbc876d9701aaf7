//! The pod of a workload, with its volumes and the objects that it mounts.

use crate::document::Node;
pub(crate) use crate::kubernetes::config_references::{ConfigReference, is_within};
use crate::kubernetes::tree::ObjectTree;
use crate::scan::objects::Object;

/// The sources of volumes that end with their pod.
const POD_BOUND: [&str; 7] = [
    "emptyDir",
    "ephemeral",
    "configMap",
    "secret",
    "projected",
    "downwardAPI",
    "image",
];

/// Returns the object of a kind and a name in the pod's namespace, or null.
pub(crate) type FindObject<'f, 'a, T> = &'f dyn Fn(&str, &str) -> &'a T;

pub(crate) struct WorkloadPod<'a, T> {
    pub kind: &'a str,
    pub name: &'a str,
    pub namespace: &'a str,
    pub object: &'a T,
    /// The `spec` of the pod, which may be written in another object.
    pub spec: &'a T,
}

impl<'a> WorkloadPod<'a, Node> {
    pub(crate) fn new(object: Object<'a>, template: &'a Node) -> Self {
        let spec = template.at("spec");
        Self {
            kind: object.kind(),
            name: object.name(),
            namespace: object.namespace(),
            object: object.node,
            spec,
        }
    }
}

impl<'a, T: ObjectTree> WorkloadPod<'a, T> {
    pub(crate) fn claim_template(&self, name: &str) -> Option<&'a T> {
        let mut templates = self.object.at("spec.volumeClaimTemplates").items().iter();
        templates.find(|template| template.text("metadata.name") == name)
    }

    /// A volume, or null. A claim template replaces the volume of its name.
    pub(crate) fn volume(&self, name: &str) -> &'a T {
        let volume = self
            .spec
            .at("volumes")
            .items()
            .iter()
            .find(|volume| volume.text("name") == name);
        self.claim_template(name).or(volume).unwrap_or(T::null())
    }

    pub(crate) fn outlives_pod(&self, volume: &str) -> bool {
        self.volume(volume)
            .entries()
            .any(|(key, source)| key != "name" && source.is_set() && !POD_BOUND.contains(&key))
    }

    /// The names of the volumes that outlive the pod.
    pub(crate) fn lasting_volumes(&self) -> impl Iterator<Item = &'a str> {
        let templates = self.object.at("spec.volumeClaimTemplates").items().iter();
        let volumes = self.spec.at("volumes").items().iter().map(|volume| volume.text("name"));
        let shared = volumes.filter(|name| self.claim_template(name).is_none() && self.outlives_pod(name));
        templates.map(|template| template.text("metadata.name")).chain(shared)
    }

    /// The ConfigMaps and Secrets behind a mount.
    pub(crate) fn mounted_objects(&self, mount: &T) -> impl Iterator<Item = ConfigReference<'a, T>> + use<'a, T> {
        ConfigReference::in_volume(self.volume(mount.text("name")))
    }
}

/// The name of the volume that holds a path of a container.
pub(crate) fn volume_at<'a>(container: &'a impl ObjectTree, path: &str) -> Option<&'a str> {
    let above = container
        .at("volumeMounts")
        .items()
        .iter()
        .filter(|mount| is_within(path, mount.text("mountPath")));
    above
        .max_by_key(|mount| mount.text("mountPath").len())
        .map(|mount| mount.text("name"))
}
