//! Reads what an object needs from other objects.

use serde_json::Value;

use crate::diff::handwritten::index::IndexedSide;
use crate::diff::handwritten::kinds::is_cloudnative_cluster;
use crate::diff::handwritten::releases::target_namespace;
use crate::diff::handwritten::roles::DataRole;
use crate::diff::handwritten::sides::ManifestObject;
use crate::knowledge::keys::has_word;
use crate::knowledge::providers::{DEFAULT_CLASS, find_operated_group};
use crate::kubernetes::data_hints::is_class_key;
use crate::kubernetes::kinds::group_and_kind;
use crate::kubernetes::tree::ObjectTree;

/// The words in the keys that name a Secret. VolSync calls its Secret `repository`.
const SECRET_WORDS: &str = "credential credentials repository secret secrets";

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum NeededKind {
    Secret,
    PersistentVolume,
    StorageClass,
    VolumeSnapshotClass,
    ImageCatalog,
    ClusterImageCatalog,
}

impl NeededKind {
    const ALL: [Self; 6] = [
        Self::Secret,
        Self::PersistentVolume,
        Self::StorageClass,
        Self::VolumeSnapshotClass,
        Self::ImageCatalog,
        Self::ClusterImageCatalog,
    ];

    pub(crate) fn parse(kind: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|known| known.name() == kind)
    }

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Secret => "Secret",
            Self::PersistentVolume => "PersistentVolume",
            Self::StorageClass => "StorageClass",
            Self::VolumeSnapshotClass => "VolumeSnapshotClass",
            Self::ImageCatalog => "ImageCatalog",
            Self::ClusterImageCatalog => "ClusterImageCatalog",
        }
    }

    /// The kind of the object that a text names. It stands at `key` in the map `holder`, which stands at `holder_key`.
    fn named_at(holder_key: &str, holder: &Value, key: &str) -> Option<Self> {
        // Such as `{name: archive, key: password}`, which may also select from a ConfigMap.
        let selects_entry = holder["key"].is_string() && !has_word(holder_key, "config configmap");
        match key {
            "key" => None,
            "name" if holder["kind"].is_string() => Self::parse(holder.text("kind")),
            "name" if selects_entry || holder["type"] == "secret" => Some(Self::Secret),
            "volumeName" => Some(Self::PersistentVolume),
            "volumeSnapshotClassName" | "className" => Some(Self::VolumeSnapshotClass),
            _ if is_class_key(key) || key == "class" => Some(Self::StorageClass),
            _ if has_word(key, SECRET_WORDS) || has_word(holder_key, SECRET_WORDS) => Some(Self::Secret),
            _ => None,
        }
    }
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct NeededObject {
    pub kind: NeededKind,
    namespace: String,
    pub name: String,
}

impl NeededObject {
    /// Ignores the namespace for a kind that has none.
    pub(crate) fn new(kind: NeededKind, namespace: &str, name: &str) -> Self {
        let namespace = match kind {
            NeededKind::Secret | NeededKind::ImageCatalog => namespace,
            NeededKind::PersistentVolume
            | NeededKind::StorageClass
            | NeededKind::VolumeSnapshotClass
            | NeededKind::ClusterImageCatalog => "",
        };
        Self {
            kind,
            namespace: namespace.to_owned(),
            name: name.to_owned(),
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ProgramRole {
    Driver,
    Plugin,
    Operator,
}

impl ProgramRole {
    pub(crate) const fn effect_of_loss(self) -> &'static str {
        match self {
            Self::Driver => "its volumes can no longer be mounted or created",
            Self::Plugin => "its WAL archiving and its backups end",
            Self::Operator => "nothing manages its objects any more, and an uninstall may delete them with their CRDs",
        }
    }
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct NeededProgram {
    pub role: ProgramRole,
    /// An API group, a plugin or a provisioner. For a StorageClass that the files lack, it is the name of that class.
    pub identifier: String,
}

impl NeededProgram {
    pub(crate) fn describe(&self) -> String {
        let identifier = &self.identifier;
        match self.role {
            ProgramRole::Driver if identifier == DEFAULT_CLASS => "the driver of the default StorageClass".to_owned(),
            ProgramRole::Driver => format!("the storage driver of `{identifier}`"),
            ProgramRole::Plugin => format!("the plugin `{identifier}`"),
            ProgramRole::Operator => format!("the operator of `{identifier}`"),
        }
    }
}

#[derive(Default)]
pub(crate) struct ObjectDemands {
    pub objects: Vec<NeededObject>,
    pub programs: Vec<NeededProgram>,
}

impl ObjectDemands {
    pub(crate) fn read(object: &ManifestObject, sides: [&IndexedSide<'_>; 2]) -> Self {
        let mut demands = Self::default();
        demands.add_programs(object);
        demands.add_references(object.value.text("metadata.namespace"), "spec", &object.value["spec"]);
        for chart in &object.charts {
            demands.add_references(target_namespace(object).unwrap_or_default(), "values", &chart.values);
        }
        demands.add_storage(object, sides);
        demands
    }

    fn add_program(&mut self, role: ProgramRole, identifier: &str) {
        if !identifier.is_empty() {
            let identifier = identifier.to_owned();
            self.programs.push(NeededProgram { role, identifier });
        }
    }

    fn add_programs(&mut self, object: &ManifestObject) {
        let value = &*object.value;
        match group_and_kind(value) {
            _ if object.is_release() => {
                for group in object.chart_names.iter().filter_map(|chart| find_operated_group(chart)) {
                    self.add_program(ProgramRole::Operator, group);
                }
            }
            (_, "StorageClass") => self.add_program(ProgramRole::Driver, value.text("provisioner")),
            (_, "PersistentVolume") => self.add_program(ProgramRole::Driver, value.text("spec.csi.driver")),
            (group, _) if group.contains('.') => self.add_program(ProgramRole::Operator, group),
            _ => {}
        }

        if is_cloudnative_cluster(value) {
            let plugins = value.at("spec.plugins").items().iter();
            for plugin in plugins.filter(|plugin| plugin["enabled"] != false) {
                self.add_program(ProgramRole::Plugin, plugin.text("name"));
            }
        }
    }

    /// Operators and charts have no common schema, so the keys must show that a text names an object.
    fn add_references(&mut self, namespace: &str, holder_key: &str, holder: &Value) {
        if holder["enabled"] == false || holder["optional"] == true {
            return;
        }
        for item in holder.items() {
            self.add_references(namespace, holder_key, item);
        }
        for (key, value) in holder.entries() {
            match value.as_str() {
                Some("") => {}
                Some(name) => {
                    let kind = NeededKind::named_at(holder_key, holder, key);
                    self.objects
                        .extend(kind.map(|kind| NeededObject::new(kind, namespace, name)));
                }
                None => self.add_references(namespace, key, value),
            }
        }
    }

    /// Must follow the references, because an object that names no StorageClass gets the default class.
    fn add_storage(&mut self, object: &ManifestObject, sides: [&IndexedSide<'_>; 2]) {
        let named = self.objects.iter().filter(|it| it.kind == NeededKind::StorageClass);
        let mut classes = Vec::from_iter(named.map(|class| class.name.clone()));
        if classes.is_empty() && gets_default_class(object) {
            // The existing volumes have the class that was the default before the change.
            let [old, _] = sides;
            let default = old.storage_class(&Value::Null).at("metadata.name").as_str();
            self.objects
                .extend(default.map(|name| NeededObject::new(NeededKind::StorageClass, "", name)));
            classes.push(default.unwrap_or(DEFAULT_CLASS).to_owned());
        }

        for name in classes {
            let mut written = sides.iter().flat_map(|side| side.of_kind("StorageClass", ""));
            let class = written.find(|class| class.text("metadata.name") == name);
            self.add_program(ProgramRole::Driver, class.map_or(&name, |it| it.text("provisioner")));
        }
    }
}

fn gets_default_class(object: &ManifestObject) -> bool {
    let spec = &object.value["spec"];
    match DataRole::of(object) {
        Some(DataRole::Claim) => spec["storageClassName"].is_null() && spec["volumeName"].is_null(),
        Some(DataRole::ClaimTemplates) => true,
        Some(DataRole::Store) => is_cloudnative_cluster(&object.value),
        Some(DataRole::Volume | DataRole::Presumed(_)) | None => false,
    }
}
