//! Looks up the objects on one side of a change.

use std::collections::BTreeMap;

use serde_json::Value;

use super::sides::ManifestObject;
use crate::kubernetes::tree::ObjectTree;
use crate::state::ObjectId;

pub(super) fn core_id(kind: &str, namespace: &str, name: &str) -> ObjectId {
    ObjectId {
        group: String::new(),
        kind: kind.to_owned(),
        namespace: namespace.to_owned(),
        name: name.to_owned(),
    }
}

/// Such as `Deployment shop/api`.
pub(super) fn object_name(object: &Value) -> String {
    ObjectId::of(object).map_or_else(|| object.text("kind").to_owned(), |id| id.shown())
}

/// The objects before or after the change.
pub(super) struct IndexedSide<'a> {
    pub objects: BTreeMap<ObjectId, &'a ManifestObject>,
    by_kind: BTreeMap<(&'a str, &'a str), Vec<&'a Value>>,
}

impl<'a> IndexedSide<'a> {
    pub(super) fn new(all: &'a [ManifestObject]) -> Self {
        let mut objects = BTreeMap::new();
        let mut by_kind = BTreeMap::<_, Vec<_>>::new();
        for object in all {
            let value = &*object.value;
            objects.extend(ObjectId::of(value).map(|id| (id, object)));
            let key = (value.text("kind"), value.text("metadata.namespace"));
            by_kind.entry(key).or_default().push(value);
        }
        Self { objects, by_kind }
    }

    /// This side's version of an object.
    pub(super) fn counterpart(&self, object: &Value) -> Option<&'a ManifestObject> {
        self.objects.get(&ObjectId::of(object)?).copied()
    }

    /// An object of the core API, or null.
    pub(super) fn find_core(&self, kind: &str, namespace: &str, name: &str) -> &'a Value {
        let found = self.objects.get(&core_id(kind, namespace, name)).copied();
        found.map_or(&Value::Null, |object| &*object.value)
    }

    pub(super) fn of_kind<'s>(&'s self, kind: &'s str, namespace: &'s str) -> &'s [&'s Value] {
        self.by_kind.get(&(kind, namespace)).map_or(&[], Vec::as_slice)
    }

    /// The StorageClass that a PVC names, or the default class if it names none. Null if the files lack that class.
    pub(super) fn storage_class(&self, claim: &Value) -> &Value {
        const DEFAULT_MARK: &str = "storageclass.kubernetes.io/is-default-class";
        let mut classes = self.of_kind("StorageClass", "").iter().copied();
        let found = match claim.at("spec.storageClassName").as_str() {
            Some(name) => classes.find(|class| class.text("metadata.name") == name),
            None => classes.find(|class| class.at("metadata.annotations")[DEFAULT_MARK] == "true"),
        };
        found.unwrap_or(&Value::Null)
    }
}
