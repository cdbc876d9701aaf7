//! Tells whether an object of an unknown kind is a datastore, by the engines and the volumes that it names.

use serde_json::Value;

use super::kinds::{group_and_kind, is_unknown, listed_kinds};
use super::releases::UnrenderedRelease;
use crate::knowledge::engines::KnownEngine;
use crate::knowledge::keys::mentions_store;
use crate::kubernetes::data_hints::{
    is_engine_name, lasting_sections, requests_storage, resembles_store, runs_engine_image, without_server_ending,
};
use crate::kubernetes::tree::ObjectTree;

/// A volume alone does not count, because most charts with a volume install an application.
fn installs_store(release: &UnrenderedRelease<'_>) -> bool {
    let is_engine_chart = |chart: &str| is_engine_name(without_server_ending(chart).unwrap_or(chart));
    let values = release.values.as_ref();
    let has_engine_subchart = values
        .entries()
        .any(|(chart, section)| section["enabled"] == true && is_engine_chart(chart));
    let names_store = |name: &str| mentions_store(name) || name.split('-').any(is_engine_name);
    // CloudNativePG calls the chart of a database `cluster`.
    let has_store_name = release.chart == "cluster" || names_store(release.chart) || names_store(release.host_stem());
    // Neither is enough alone: the release `postgres` may install an operator, and the chart `init-db` a job.
    let names_engine = release
        .host_stem()
        .split('-')
        .any(|word| KnownEngine::from_name(word).is_some());
    let is_database_chart = matches!(release.chart.rsplit('-').next(), Some("cluster" | "database" | "db"));

    is_engine_chart(release.chart)
        || names_engine && is_database_chart
        || has_engine_subchart
        || has_store_name && requests_storage(values)
        || lasting_sections(values).into_iter().any(runs_engine_image)
}

/// Whether hagen reads the other kinds of its operator, so that it is a user, a topic or a setting.
fn is_accessory(object: &Value) -> bool {
    let (group, _) = group_and_kind(object);
    group.contains('.') && listed_kinds().any(|(known, _)| known == group)
}

/// Whether it asks a provider or an object store for a bucket. Its storage class or quota looks like the request for a
/// volume, but it has no instances that a lost node could take.
fn is_bucket(object: &Value) -> bool {
    object.text("kind").contains("Bucket")
}

pub(super) fn is_unknown_store(object: &Value) -> bool {
    if !is_unknown(object) || object["metadata"]["ownerReferences"][0].is_set() {
        return false;
    }
    let releases = UnrenderedRelease::read_all(object);
    if !releases.is_empty() {
        return releases.iter().any(installs_store);
    }

    !is_accessory(object) && !is_bucket(object) && resembles_store(object)
}

/// Whether it is a datastore or requests a volume. Its namespace is then assessed, so that the report names it.
pub(super) fn may_keep_data(object: &Value) -> bool {
    is_unknown_store(object) || is_unknown(object) && requests_storage(&object["spec"])
}

/// The namespace into which an object installs the chart of a datastore, if the object names one.
pub(super) fn store_target_namespace(object: &Value) -> Option<&str> {
    let releases = UnrenderedRelease::read_all(object);
    let release = releases.iter().find(|it| it.target.is_some() && installs_store(it))?;
    release.target
}
