//! Reduces an object of the operator to what its author wrote, and finds the values that a blueprint must not copy.

use serde_json::Value;

use crate::blueprint::names::{ARGO_WAVE, IDENTITY_LABELS, INSTANCE};
use crate::import::credentials::remove_remaining;
use crate::import::managed::conversion::Misfit;
use crate::import::objects::NamespaceObjects;
use crate::import::strip_defaults::{JsonFields, insert_nonempty, remove_nulls, take_map, user_metadata};
use crate::kubernetes::cloudnative_defaults::{DEFAULT_QUERIES, spec_defaults};
use crate::kubernetes::tree::ObjectTree;
use crate::scan::objects::{objects_of_kind, text_at};

const LAST_APPLIED: &str = "kubectl.kubernetes.io/last-applied-configuration";

/// Charts and examples spell out the defaults of these fields, so writing one pins nothing on purpose.
const BOILERPLATE: [&str; 13] = [
    "enablePDB",
    "enableSuperuserAccess",
    "ensure",
    "failoverDelay",
    "inherit",
    "logLevel",
    "podAntiAffinityType",
    "postgresGID",
    "postgresUID",
    "primaryUpdateMethod",
    "primaryUpdateStrategy",
    "shared_preload_libraries",
    "target",
];

/// The maps in which the schema requires `enabled` beside any other field.
const SWITCHED_MAPS: [&str; 2] = ["syncReplicaElectionConstraint", "synchronizeReplicas"];

/// The starts of the labels and annotations by which the former tool orders, tracks or deletes an object.
const RELEASE_MARKS: [&str; 5] = [
    ARGO_WAVE,
    "argocd.argoproj.io/hook",
    "helm.sh/hook",
    "helm.toolkit.fluxcd.io/",
    "meta.helm.sh/",
];

/// The operator expands these itself, in `pg_hba` and in the variables of an extension.
const OPERATOR_PLACEHOLDERS: [&str; 2] = ["podselector:", "image_root}"];

pub(super) struct WrittenObject {
    pub metadata: JsonFields,
    pub spec: JsonFields,
}

impl WrittenObject {
    pub(super) fn read(objects: &NamespaceObjects<'_>, kind: &'static str, name: &str) -> Result<Self, Misfit> {
        let object = objects.find(kind, name);
        if let Some(owner) = object.at("metadata.ownerReferences").items().first() {
            return Err(Misfit(format!(
                "the {kind} {name} belongs to {} {}, whose controller would undo hagen's changes",
                owner.text("kind"),
                owner.text("name")
            )));
        }

        let mut spec = object["spec"].clone();
        remove_nulls(&mut spec);
        quote_fractions(&mut spec);
        let is_live = object.at("metadata.uid").is_set() || object.at("metadata.resourceVersion").is_set();
        let applied = last_applied(objects, kind, name);
        let manifest = if is_live { &applied["spec"] } else { &object["spec"] };
        remove_webhook_entries(&mut spec, manifest);
        let mut defaults = spec_defaults(kind).clone();
        // Operator 1.31 added the first field, and changed the default of the second.
        if spec["immediateShutdownTimeout"].is_set() {
            defaults["smartShutdownTimeout"] = 0.into();
        }
        remove_unwritten_defaults(&mut spec, &defaults, manifest);
        // The API server sorts the keys, and a manifest must render the same files as its live object.
        spec.sort_all_objects();

        let written = Self {
            metadata: kept_metadata(object),
            spec: spec.as_object().cloned().unwrap_or_default(),
        };
        check_values(&written.metadata, kind, name)?;
        check_values(&written.spec, kind, name)?;
        Ok(written)
    }

    /// The value of `kubernetes.objectStore` or `kubernetes.scheduledBackup`.
    pub(super) fn into_block(self, name: &str) -> JsonFields {
        let mut block = JsonFields::new();
        insert_nonempty(&mut block, "name", name);
        insert_nonempty(&mut block, "metadata", self.metadata);
        insert_nonempty(&mut block, "spec", self.spec);
        block
    }
}

/// The manifest that `kubectl apply` recorded, or null. Only the tree with positions still has that annotation.
fn last_applied(objects: &NamespaceObjects<'_>, kind: &'static str, name: &str) -> Value {
    objects_of_kind(objects.files, kind)
        .filter(|object| object.name() == name)
        .last()
        .and_then(|object| text_at(object.node, &["metadata", "annotations", LAST_APPLIED]))
        .and_then(|text| serde_json::from_str(text).ok())
        .unwrap_or_default()
}

/// The schema takes a quantity such as `cpu: 0.5` only as text.
fn quote_fractions(value: &mut Value) {
    if value.is_f64() {
        *value = value.to_string().into();
    } else if let Value::Object(fields) = value {
        fields.values_mut().for_each(quote_fractions);
    }
}

/// Removes those additions of the webhook that are no fixed value of a field.
fn remove_webhook_entries(spec: &mut Value, manifest: &Value) {
    if manifest.at("postgresql.parameters.archive_mode").is_null()
        && let Some(Value::Object(parameters)) = spec.pointer_mut("/postgresql/parameters")
    {
        parameters.shift_remove("archive_mode");
    }

    // With this switch the webhook adds no queries, so the entry is the user's.
    if spec.at("monitoring.disableDefaultQueries") == true {
        return;
    }
    for list in ["customQueriesConfigMap", "customQueriesSecret"] {
        let written = manifest["monitoring"][list].items();
        if let Some(Value::Array(sources)) = spec.pointer_mut(&format!("/monitoring/{list}")) {
            sources.retain(|source| source["name"] != DEFAULT_QUERIES || written.contains(source));
        }
    }
}

/// A default that the manifest writes stays, because a later operator may have another default.
fn remove_unwritten_defaults(value: &mut Value, defaults: &Value, manifest: &Value) {
    if let Value::Array(items) = value {
        for (at, item) in items.iter_mut().enumerate() {
            remove_unwritten_defaults(item, defaults, &manifest[at]);
        }
    }
    let Value::Object(fields) = value else { return };
    for (key, default) in defaults.entries() {
        let Some(field) = fields.get_mut(key) else { continue };
        if SWITCHED_MAPS.contains(&key) && field.entries().count() > 1 {
            continue;
        }
        if default.is_object() {
            remove_unwritten_defaults(field, default, &manifest[key]);
        } else if *field == *default && (manifest[key].is_null() || BOILERPLATE.contains(&key)) {
            fields.shift_remove(key);
        }
    }
    fields.retain(|key, field| !says_nothing(key, field, defaults));
}

fn says_nothing(key: &str, field: &Value, defaults: &Value) -> bool {
    // An empty `volumeSnapshot` turns snapshots on, and other empty maps may have a meaning too.
    let is_container = key == "resources" || (defaults[key].is_object() && key != "volumeSnapshot");
    field.as_array().is_some_and(Vec::is_empty) || (is_container && field.as_object().is_some_and(JsonFields::is_empty))
}

fn kept_metadata(object: &Value) -> JsonFields {
    let mut written = user_metadata(object);
    let mut kept = JsonFields::new();
    for part in ["labels", "annotations"] {
        let mut entries = take_map(&mut written, part);
        entries.retain(|key, _| !IDENTITY_LABELS.contains(&key.as_str()) && key != INSTANCE);
        entries.retain(|key, _| !RELEASE_MARKS.iter().any(|start| key.starts_with(start)));
        // hagen turns pruning off for the Cluster and its ObjectStore.
        if object["kind"] != "ScheduledBackup" {
            entries.shift_remove("kustomize.toolkit.fluxcd.io/prune");
        }
        entries.sort_keys();
        insert_nonempty(&mut kept, part, entries);
    }
    kept
}

/// The reasons name only the field, because its value may be a secret.
fn check_values(fields: &JsonFields, kind: &str, name: &str) -> Result<(), Misfit> {
    if let Some(field) = fields.iter().find_map(|(key, value)| find_placeholder(key, value)) {
        return Err(Misfit(format!(
            "`{field}` of the {kind} {name} contains a variable that another tool fills in; import the live objects"
        )));
    }
    if let Some(field) = remove_remaining(&mut fields.clone()).first() {
        return Err(Misfit(format!(
            "`{field}` of the {kind} {name} seems to contain a credential; move it to a Secret"
        )));
    }
    Ok(())
}

/// The first field with a `${VAR}`. hagen would apply that text in place of the running value.
fn find_placeholder<'a>(key: &'a str, value: &'a Value) -> Option<&'a str> {
    let is_foreign = |rest: &str| !OPERATOR_PLACEHOLDERS.iter().any(|own| rest.starts_with(own));
    if let Some(text) = value.as_str() {
        return text.split("${").skip(1).any(is_foreign).then_some(key);
    }
    let items = value.items().iter().map(|item| (key, item));
    items
        .chain(value.entries())
        .find_map(|(key, inner)| find_placeholder(key, inner))
}
