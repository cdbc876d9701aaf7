//! The parts of a Cluster on their way from `stores` to `postgres`.

use crate::import::objects::NamespaceObjects;
use crate::import::strip_defaults::JsonFields;

#[derive(Default)]
pub(in crate::import) struct ClusterTakeover {
    /// The name of the Cluster.
    pub name: String,
    /// The entry of `postgres`.
    pub fields: JsonFields,
    /// The entry of `backup`; empty without an archive.
    pub destination: JsonFields,
    /// The kinds and names of the objects that hagen renders from now on.
    pub objects: Vec<(&'static str, String)>,
    /// The comments that the command prints too, because they matter before the first apply.
    pub warnings: Vec<String>,
    pub notes: Vec<String>,
    /// The values of the Cluster's `spec` that no field has taken yet.
    pub(super) spec: JsonFields,
    pub(super) object_store: JsonFields,
    pub(super) scheduled_backup: JsonFields,
}

impl ClusterTakeover {
    pub(super) fn warn(&mut self, text: &str) {
        self.warnings.push(text.to_owned());
    }

    pub(super) fn note(&mut self, text: &str) {
        self.notes.push(text.to_owned());
    }

    /// The name of an object that the takeover adds. It must not overwrite one that stays the user's.
    pub(super) fn free_name(&self, objects: &NamespaceObjects<'_>, kind: &str) -> String {
        let mut name = self.name.clone();
        while objects.find(kind, &name).is_object() {
            name.push_str("-backup");
        }
        name
    }
}
