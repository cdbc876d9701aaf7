//! One view of the Kubernetes fields that a service has beside hagen's own, from `kubernetes` or from `adopted`.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use serde_json::{Map, Value};

use super::block_layers::MergedBlock;
use super::raw::WorkloadKind;
use super::raw::block::KeptPart;
use super::{Need, NeedTarget, Region, Service};
use crate::document::Path;
use crate::kubernetes::tree::array_or_empty;
use crate::path;

/// The fields of a pod that list containers.
pub(crate) const CONTAINER_LISTS: [&str; 2] = ["initContainers", "containers"];

/// A map of Kubernetes fields.
#[derive(Clone, Copy)]
pub(crate) struct FieldMap<'a>(pub &'a Map<String, Value>);

impl<'a> FieldMap<'a> {
    /// Anything but a map has no fields.
    pub(crate) fn new(value: &'a Value) -> Self {
        static EMPTY: LazyLock<Map<String, Value>> = LazyLock::new(Map::new);
        Self(value.as_object().unwrap_or(&EMPTY))
    }

    /// A field, or null.
    pub(crate) fn field(self, key: &str) -> &'a Value {
        self.0.get(key).unwrap_or(&Value::Null)
    }

    pub(crate) fn list(self, key: &str) -> &'a [Value] {
        array_or_empty(self.field(key))
    }
}

/// The fields of a workload in one region.
#[derive(Clone, Copy)]
pub(crate) struct PodFields<'a> {
    pub kind: WorkloadKind,
    pub spec: FieldMap<'a>,
    pub pod_metadata: FieldMap<'a>,
    pub pod: FieldMap<'a>,
    pub container: FieldMap<'a>,
    pub eligible_nodes: &'a BTreeMap<String, u32>,
    service: &'a str,
    block: Option<&'a MergedBlock>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ReferencedKind {
    ConfigMap,
    Secret,
    PersistentVolumeClaim,
    SecretProviderClass,
    ServiceAccount,
    PriorityClass,
    RuntimeClass,
}

/// An object that a pod names.
#[derive(Debug)]
pub(crate) struct PodReference<'a> {
    pub kind: ReferencedKind,
    pub name: &'a str,
    /// The keys that it reads. None means all.
    pub keys: Vec<&'a str>,
    pub is_optional: bool,
    /// The field, relative to the block.
    pub at: Path,
}

impl<'a> PodFields<'a> {
    /// The view of a complete pod's `spec`, which lists all its containers and belongs to no service.
    #[cfg(feature = "live")]
    pub(crate) fn from_pod(pod: &'a Value) -> Self {
        static NO_NODES: BTreeMap<String, u32> = BTreeMap::new();
        let empty = FieldMap::new(&Value::Null);
        Self {
            kind: WorkloadKind::default(),
            spec: empty,
            pod_metadata: empty,
            pod: FieldMap::new(pod),
            container: empty,
            eligible_nodes: &NO_NODES,
            service: "",
            block: None,
        }
    }

    /// The place in the blueprint of a field such as `pod.nodeSelector`.
    pub(crate) fn source(self, field: &Path) -> Path {
        match self.block {
            Some(block) => block.source(field),
            None => path!["services", self.service, "adopted"].join(field.steps()),
        }
    }

    /// The main container and then the added ones, each with its field.
    pub(crate) fn containers(self) -> Vec<(FieldMap<'a>, Path)> {
        let mut all = vec![(self.container, path!["container"])];
        for list in CONTAINER_LISTS {
            for (index, container) in self.pod.list(list).iter().enumerate() {
                all.push((FieldMap::new(container), path!["pod", list].index(index)));
            }
        }
        all
    }

    /// The containers that run beside the main one.
    pub(crate) fn sidecars(self) -> impl Iterator<Item = &'a Value> {
        let native = self
            .pod
            .list("initContainers")
            .iter()
            .filter(|it| it["restartPolicy"] == "Always");
        self.pod.list("containers").iter().chain(native)
    }

    pub(crate) fn recreates_pods(self) -> bool {
        self.spec.field("strategy")["type"] == "Recreate"
    }

    pub(crate) fn references(self) -> Vec<PodReference<'a>> {
        use ReferencedKind as Kind;
        let mut all = Vec::new();
        let mut add = |kind, holder: FieldMap<'a>, key: &str, at: &Path| {
            let Some(name) = holder.field(key).as_str() else { return };
            let keys = holder
                .list("items")
                .iter()
                .map(|item| &item["key"])
                .chain([holder.field("key")]);
            let keys = keys.filter_map(Value::as_str).collect();
            all.push(PodReference {
                kind,
                name,
                keys,
                is_optional: holder.field("optional") == true,
                at: at.clone(),
            });
        };
        for (container, at) in self.containers() {
            for (index, source) in container.list("envFrom").iter().enumerate() {
                let at = at.key("envFrom").index(index);
                add(Kind::ConfigMap, FieldMap::new(&source["configMapRef"]), "name", &at);
                add(Kind::Secret, FieldMap::new(&source["secretRef"]), "name", &at);
            }
            for (index, variable) in container.list("env").iter().enumerate() {
                let at = at.key("env").index(index);
                add(
                    Kind::ConfigMap,
                    FieldMap::new(&variable["valueFrom"]["configMapKeyRef"]),
                    "name",
                    &at,
                );
                add(
                    Kind::Secret,
                    FieldMap::new(&variable["valueFrom"]["secretKeyRef"]),
                    "name",
                    &at,
                );
            }
        }
        for (index, volume) in self.pod.list("volumes").iter().enumerate() {
            let at = path!["pod", "volumes"].index(index);
            for source in array_or_empty(&volume["projected"]["sources"]) {
                add(Kind::ConfigMap, FieldMap::new(&source["configMap"]), "name", &at);
                add(Kind::Secret, FieldMap::new(&source["secret"]), "name", &at);
            }
            add(Kind::ConfigMap, FieldMap::new(&volume["configMap"]), "name", &at);
            add(Kind::Secret, FieldMap::new(&volume["secret"]), "secretName", &at);
            add(
                Kind::PersistentVolumeClaim,
                FieldMap::new(&volume["persistentVolumeClaim"]),
                "claimName",
                &at,
            );
            let attributes = FieldMap::new(&volume["csi"]["volumeAttributes"]);
            add(Kind::SecretProviderClass, attributes, "secretProviderClass", &at);
        }
        for login in self.pod.list("imagePullSecrets") {
            add(
                Kind::Secret,
                FieldMap::new(login),
                "name",
                &path!["pod", "imagePullSecrets"],
            );
        }
        for (kind, key) in [
            (Kind::ServiceAccount, "serviceAccountName"),
            (Kind::PriorityClass, "priorityClassName"),
            (Kind::RuntimeClass, "runtimeClassName"),
        ] {
            add(kind, self.pod, key, &path!["pod", key]);
        }
        all
    }

    /// The references to a ConfigMap that has the service's name, but cannot be the one with hagen's variables.
    pub(crate) fn rival_config_maps(self, is_variable: impl Fn(&str) -> bool) -> Vec<PodReference<'a>> {
        let of_main = [path!["container"], path!["pod", "volumes"]];
        let mut all = self.references();
        all.retain(|reference| reference.kind == ReferencedKind::ConfigMap && reference.name == self.service);
        all.retain(|reference| match reference.keys.as_slice() {
            [] => of_main.iter().any(|field| reference.at.starts_with(field)),
            read => read.iter().any(|key| !is_variable(key)),
        });
        all
    }
}

impl Service {
    /// The `kubernetes` block with the platform's defaults. `None` stands for a region without values of its own.
    pub(crate) fn block_in(&self, region: Option<&Region>) -> Option<&MergedBlock> {
        Some(
            self.block
                .as_ref()?
                .in_region(region.map(|region| region.name.as_str())),
        )
    }

    /// The fields of that block.
    pub(crate) fn block_fields(&self, region: Option<&Region>) -> Option<PodFields<'_>> {
        let block = self.block_in(region)?;
        Some(PodFields {
            kind: WorkloadKind::Deployment,
            spec: FieldMap::new(&block.value["spec"]),
            pod_metadata: FieldMap::new(&block.value["podMetadata"]),
            pod: FieldMap::new(&block.value["pod"]),
            container: FieldMap::new(&block.value["container"]),
            eligible_nodes: &block.eligible_nodes,
            service: &self.name,
            block: Some(block),
        })
    }

    /// The fields of that block or of `adopted`.
    pub(crate) fn pod_fields(&self, region: Option<&Region>) -> Option<PodFields<'_>> {
        let Some(adopted) = &self.spec.adopted else {
            return self.block_fields(region);
        };
        Some(PodFields {
            kind: adopted.kind,
            spec: FieldMap(&adopted.spec.0),
            pod_metadata: FieldMap(&adopted.pod_metadata.0),
            pod: FieldMap(&adopted.pod.0),
            container: FieldMap(&adopted.container.0),
            eligible_nodes: &adopted.eligible_nodes,
            service: &self.name,
            block: None,
        })
    }

    /// The objects that its block names in a region.
    pub(crate) fn block_references(&self, region: &Region) -> Vec<PodReference<'_>> {
        self.block_fields(Some(region))
            .map(PodFields::references)
            .unwrap_or_default()
    }

    /// Whether hagen leaves a part as it was. An adopted workload keeps everything.
    pub(crate) fn keeps(&self, part: KeptPart) -> bool {
        self.spec.adopted.is_some() || self.block.as_ref().is_some_and(|block| block.keep.contains(&part))
    }

    /// Whether hagen sets the variables of a dependency. An imported workload has its own, and gets more only if it
    /// asks.
    pub(crate) fn gets_variables(&self, need: &Need) -> bool {
        let is_imported = need.target == NeedTarget::Service
            || need.is_declared_store()
            || self.existing_clusters.contains(&need.reference);
        let has_own = self.spec.adopted.is_some() || (is_imported && self.keeps(KeptPart::Variables));
        let mut composed = self.spec.composed_variables();
        !has_own || need.spec.env.is_some() || composed.any(|(_, text)| text.from.as_str() == need.reference)
    }

    /// Whether the service gives a variable a value of its own, which wins over the value that hagen derives.
    pub(crate) fn sets_variable(&self, name: &str) -> bool {
        let listed = self
            .pod_fields(None)
            .map_or(&[][..], |fields| fields.container.list("env"));
        self.spec.env.contains_key(name)
            || self.spec.secrets.contains_key(name)
            || listed
                .iter()
                .any(|variable| variable["name"] == name && !self.fills_variable(variable))
    }

    /// Whether an entry of a container's `env` has only a name, and so gets the value of `env.NAME: {from, text}`.
    pub(crate) fn fills_variable(&self, entry: &Value) -> bool {
        let mut composed = self.spec.composed_variables();
        entry["value"].is_null()
            && entry["valueFrom"].is_null()
            && composed.any(|(name, _)| entry["name"] == name.as_str())
    }

    /// Whether `env.NAME: {from, text}` takes the place of variables that a running container has. These keep their
    /// form, because Helm or Flux may still own them: an old entry would stay and override a ConfigMap, and the API
    /// server refuses a `value` beside an old `valueFrom`.
    pub(crate) fn replaces_variables(&self) -> bool {
        let listed = self
            .pod_fields(None)
            .map_or(&[][..], |fields| fields.container.list("env"));
        if listed.iter().any(|entry| self.fills_variable(entry)) {
            return true;
        }
        let Some(adopted) = &self.spec.adopted else {
            return self.keeps(KeptPart::ConfigMap);
        };
        let mut composed = self.spec.composed_variables();
        composed.any(|(name, _)| adopted.order.contains(&name.to_string()))
    }

    /// Whether hagen renders a NetworkPolicy for its pods.
    pub(crate) fn is_confined(&self) -> bool {
        self.on_kubernetes() && !self.keeps(KeptPart::Network)
    }

    /// Whether it is a job that only people start.
    pub(crate) fn is_suspended(&self, region: &Region) -> bool {
        self.pod_fields(Some(region))
            .is_some_and(|fields| fields.spec.field("suspend") == true)
    }

    /// Whether its block may mount a token for the API server.
    pub(crate) fn calls_api_server(&self, region: &Region) -> bool {
        let Some(fields) = self.block_fields(Some(region)) else {
            return false;
        };
        fields
            .pod
            .field("automountServiceAccountToken")
            .as_bool()
            .unwrap_or(self.keeps(KeptPart::Token))
    }
}
