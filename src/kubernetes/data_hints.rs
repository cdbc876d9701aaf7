//! The engines and the volumes by which an unknown object, or the values of a chart, show that they keep data.

use serde_json::Value;

use super::kinds::group_and_kind;
use super::tree::ObjectTree;
use crate::knowledge::engines::{KnownEngine, lists_word};
use crate::knowledge::image::image_program;
use crate::knowledge::keys::{has_word, mentions_store};

/// The beginnings of the keys, in lower case, with which operators ask for a lasting volume.
const STORAGE_KEYS: [&str; 6] = [
    "volumeclaimtemplate",
    "persistentvolumeclaim",
    "storagesize",
    "disksize",
    "datavolume",
    "pvc",
];
/// These keys may also name a bucket or a driver, so they count only with a size.
const SIZED_KEYS: [&str; 5] = ["storage", "persistence", "persistentvolume", "volume", "disk"];
/// Parts of the kinds of objects that copy data, run to completion, describe other objects or show dashboards.
const DATALESS_KIND_WORDS: &str = "Backup Snapshot Restore Schedule Destination Workflow Pipeline Task Job Runner \
    Sensor Template Definition Composition Configuration Policy Kustomization Grafana";
/// The datastores that the catalog does not describe.
const OTHER_ENGINES: &str = "aerospike consul couchbase dgraph druid emqx garage memgraph milvus mosquitto pulsar \
    seaweedfs typesense vitess weaviate yugabyte";
/// The words in the keys of containers and volumes that last no longer than a pod or a job.
const TRANSIENT_KEY_WORDS: &str = "init job jobs cronjob cronjobs ephemeral empty work";
/// The endings with which a kind or a chart says that it runs servers, unlike a user, a topic or an exporter.
const SERVER_ENDINGS: [&str; 10] = [
    "cluster",
    "datacenter",
    "installation",
    "instance",
    "replicationgroup",
    "server",
    "single",
    "standalone",
    "tenant",
    "-ha",
];

/// The maps in `value`, apart from those that are switched off or that describe something transient.
pub(crate) fn lasting_sections(value: &Value) -> Vec<&Value> {
    let mut sections = Vec::new();
    let mut open = vec![value];
    while let Some(section) = open.pop() {
        if section["enabled"] == false || has_word(section.text("type"), TRANSIENT_KEY_WORDS) {
            continue;
        }
        open.extend(section.items());
        for (key, inner) in section.entries() {
            // A map or a list under such a key defines storage classes, as the chart of a driver does.
            if !is_class_key(key) && !has_word(key, TRANSIENT_KEY_WORDS) {
                open.push(inner);
            }
        }
        sections.extend(section.is_object().then_some(section));
    }
    sections
}

pub(crate) fn is_class_key(key: &str) -> bool {
    key.to_ascii_lowercase().starts_with("storageclass")
}

fn is_size(value: &Value) -> bool {
    let text = value.text("");
    text.starts_with(|c: char| c.is_ascii_digit()) && text.trim_end_matches(['i', 'B']).ends_with(['M', 'G', 'T'])
}

fn has_size(value: &Value) -> bool {
    let mut fields = lasting_sections(value).into_iter().flat_map(ObjectTree::entries);
    is_size(value) || fields.any(|(_, field)| is_size(field))
}

fn is_volume_request(key: &str, value: &Value) -> bool {
    let key = key.to_ascii_lowercase();
    if is_class_key(&key) {
        return value.is_string();
    }
    if SIZED_KEYS.contains(&key.as_str()) {
        return has_size(value);
    }
    let is_off = value.is_null() || *value == false || value["enabled"] == false;
    !is_off && STORAGE_KEYS.iter().any(|start| key.starts_with(start))
}

pub(crate) fn requests_storage(value: &Value) -> bool {
    let mut fields = lasting_sections(value).into_iter().flat_map(ObjectTree::entries);
    fields.any(|(key, field)| is_volume_request(key, field))
}

/// Whether a name in lower case is that of a known engine, or is formed like one: `surrealdb`, `rocketmq`.
pub(crate) fn is_engine_name(name: &str) -> bool {
    let has_usual_ending = ["db", "sql", "mq"].iter().any(|ending| name.ends_with(ending));
    KnownEngine::from_image(name).is_some()
        || lists_word(OTHER_ENGINES, name)
        || has_usual_ending && !name.contains('-')
}

pub(crate) fn without_server_ending(name: &str) -> Option<&str> {
    let stem = SERVER_ENDINGS.iter().find_map(|ending| name.strip_suffix(ending))?;
    Some(stem.trim_end_matches('-'))
}

/// True for `Valkey`, `TidbCluster` and the `Instance` of `rds.aws.upbound.io`, but not for `ValkeyUser`.
fn has_server_kind(object: &Value) -> bool {
    let (group, kind) = group_and_kind(object);
    let kind = kind.to_ascii_lowercase();
    let product = group.split('.').next().unwrap_or_default();
    match without_server_ending(&kind) {
        Some("") => is_engine_name(product) || mentions_store(product),
        Some(stem) => is_engine_name(stem) || mentions_store(stem),
        // Some operators give the name of the engine to one logical database on an existing server.
        None => is_engine_name(&kind) && !object.at("spec.database").is_string(),
    }
}

/// A container with a command of its own usually runs a client of the engine.
pub(crate) fn runs_engine_image(container: &Value) -> bool {
    let image = container["image"]
        .as_str()
        .unwrap_or(container.text("image.repository"));
    let is_engine = KnownEngine::from_image(image).is_some() || lists_word(OTHER_ENGINES, image_program(image));
    is_engine && container["command"].is_null()
}

/// Whether a custom resource is named after an engine or requests a volume.
pub(crate) fn resembles_store(object: &Value) -> bool {
    let kind = object.text("kind");
    !DATALESS_KIND_WORDS.split(' ').any(|word| kind.contains(word))
        && (has_server_kind(object) || requests_storage(&object["spec"]))
}
