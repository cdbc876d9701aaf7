//! Compares the archives of a Cluster by their address and settings, whether the operator's built-in Barman or the
//! plugin writes them.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::equivalence::is_same_setting;
use super::{is_major_upgrade, major_upgrade_rating, reload_rating, restart_rating};
use crate::blueprint::cloudnative::{PLUGIN, split_server_name};
use crate::diff::kubernetes::backups::{moved_archive_rating, rate_object_store};
use crate::diff::kubernetes::subject::{ChangedField, RiskSubject};
use crate::diff::{Risk, RiskRating};
use crate::kubernetes::tree::ObjectTree;

const PLUGIN_ADVICE: &str = "before you apply, install the Barman Cloud plugin and transfer `spec.backup` to hagen's \
    field manager (docs/guides/take-over-cloudnative-pg.md); afterwards, set `method: plugin` in any further \
    ScheduledBackup";

pub(in crate::diff) struct ClusterArchive<'a> {
    /// The name of its ObjectStore; `None` for the built-in Barman.
    pub store: Option<&'a str>,
    /// The Cluster's directory below the destination path.
    pub server: &'a str,
    /// Null if no source shows the ObjectStore. Built-in settings have the shape of an ObjectStore's `spec` too.
    spec: Value,
}

impl<'a> ClusterArchive<'a> {
    /// `objects` are searched for the ObjectStore.
    pub(in crate::diff) fn of(cluster: &'a Value, objects: &[&Value]) -> Option<Self> {
        Self::from_plugin(cluster, objects).or_else(|| Self::built_in(cluster))
    }

    /// The operator passes WAL to every enabled plugin, even without `isWALArchiver`.
    fn from_plugin(cluster: &'a Value, objects: &[&Value]) -> Option<Self> {
        let mut plugins = cluster.at("spec.plugins").items().iter();
        let plugin = plugins.find(|plugin| plugin["name"] == PLUGIN && plugin["enabled"] != false)?;
        let name = plugin.at("parameters.barmanObjectName").as_str()?;
        let store = objects.iter().find(|object| {
            object["kind"] == "ObjectStore"
                && object.text("metadata.name") == name
                && object.text("metadata.namespace") == cluster.text("metadata.namespace")
        });
        Some(Self {
            store: Some(name),
            server: server_name(cluster, &plugin["parameters"]),
            spec: store.map_or(Value::Null, |store| store["spec"].clone()),
        })
    }

    fn built_in(cluster: &'a Value) -> Option<Self> {
        let backup = cluster.at("spec.backup");
        let mut configuration = backup["barmanObjectStore"].as_object()?.clone();
        configuration.shift_remove("serverName");
        Some(Self {
            store: None,
            server: server_name(cluster, &backup["barmanObjectStore"]),
            spec: json!({"configuration": configuration, "retentionPolicy": backup["retentionPolicy"]}),
        })
    }

    pub(in crate::diff) fn has_address_of(&self, other: &ClusterArchive<'_>) -> bool {
        self.server == other.server && is_same_destination(&self.spec, &other.spec)
    }

    fn to_object_store(&self) -> Value {
        json!({
            "apiVersion": "barmancloud.cnpg.io/v1",
            "kind": "ObjectStore",
            "metadata": {"name": self.store},
            "spec": self.spec,
        })
    }
}

fn server_name<'a>(cluster: &'a Value, settings: &'a Value) -> &'a str {
    match settings.text("serverName") {
        "" => cluster.text("metadata.name"),
        written => written,
    }
}

/// Whether the `spec`s of two ObjectStores name the same endpoint and path.
pub(in crate::diff::kubernetes) fn is_same_destination(first: &Value, second: &Value) -> bool {
    let is_same = |path: &str| first.text(path).trim_end_matches('/') == second.text(path).trim_end_matches('/');
    first.is_set() && is_same("configuration.endpointURL") && is_same("configuration.destinationPath")
}

pub(super) fn rate_plugins(field: &ChangedField<'_>) -> Option<RiskRating> {
    let old_others = other_plugins(field.old);
    let new_others = other_plugins(field.new);
    let is_barman = match field.item_of("plugins") {
        Some(name) => name == PLUGIN,
        None => old_others == new_others,
    };
    let rating = rate_archive(field, ClusterArchive::from_plugin(field.old, field.region.old));
    if is_barman || rating.risk == Risk::DataLoss {
        return Some(rating);
    }

    let has_archiver = |plugins: &[&Value]| plugins.iter().any(|plugin| plugin["isWALArchiver"] == true);
    (has_archiver(&old_others) && !has_archiver(&new_others))
        .then(|| RiskRating::new(Risk::DataLoss, "this plugin's archive gets no more WAL"))
}

fn other_plugins(cluster: &Value) -> Vec<&Value> {
    let plugins = cluster.at("spec.plugins").items().iter();
    plugins
        .filter(|plugin| plugin["name"] != PLUGIN && plugin["enabled"] != false)
        .collect()
}

pub(super) fn rate_built_in(field: &ChangedField<'_>) -> RiskRating {
    match ClusterArchive::built_in(field.old) {
        None if ClusterArchive::built_in(field.new).is_none() => {
            RiskRating::new(Risk::None, "this field has no effect without `barmanObjectStore`")
        }
        old => rate_archive(field, old),
    }
}

const FIRST_BACKUP_ADVICE: &str = "a backup that starts during this restart can fail; when the Cluster is healthy \
    again, take a base backup and wait for it, because nothing can be restored without one";

/// Rates the step from `old` to the rendered archive.
fn rate_archive(field: &ChangedField<'_>, old: Option<ClusterArchive<'_>>) -> RiskRating {
    let built_in = ClusterArchive::built_in(field.old);
    let Some(old) = old.as_ref().or(built_in.as_ref()) else {
        return restart_rating().by(FIRST_BACKUP_ADVICE);
    };
    let Some(new) = ClusterArchive::of(field.new, field.region.new) else {
        return RiskRating::new(
            Risk::DataLoss,
            "WAL is no longer archived, so no later write is backed up",
        );
    };

    // No backup in the former archive fits the new version, so this move costs nothing beyond the upgrade.
    if is_major_upgrade(field) && starts_later_generation(field) {
        major_upgrade_rating(field)
    } else if old.server != new.server {
        moved_archive_rating()
    } else if old.store.is_some() && old.store == new.store {
        // The changes of that ObjectStore have their own ratings.
        reload_rating()
    } else {
        rate_other_store(field, old, &new)
    }
}

/// Rates the move to another ObjectStore as if the old one were edited in place.
fn rate_other_store(field: &ChangedField<'_>, old: &ClusterArchive<'_>, new: &ClusterArchive<'_>) -> RiskRating {
    if let Some(name) = old.store.filter(|_| old.spec.is_null()) {
        return unseen_store_rating(name);
    }
    let switch = if new.store.is_none() {
        RiskRating::new(Risk::Reload, "the built-in Barman continues the same archive")
    } else if old.store.is_none() {
        RiskRating::new(
            Risk::BriefOutage,
            "the Barman Cloud plugin continues the same archive; every instance restarts to get its sidecar, and the \
             primary restarts without a switchover, after it has refused new connections for up to \
             `smartShutdownTimeout`",
        )
        .by(PLUGIN_ADVICE)
    } else if new.spec.at("configuration.endpointCA").is_set() {
        // The sidecar mounts the CA in a directory that has the ObjectStore's name.
        restart_rating()
    } else {
        RiskRating::new(Risk::Reload, "the new ObjectStore continues the same archive")
    };

    let old_store = old.to_object_store();
    let new_store = new.to_object_store();
    let ratings = rate_store_settings(&ChangedField {
        subject: RiskSubject::of(&new_store),
        steps: &[],
        keys: &["spec"],
        before: &old.spec,
        after: &new.spec,
        old: &old_store,
        new: &new_store,
        region: field.region,
    });
    // A rated loss outranks an unrated change, which `--accept-unrated` could let pass.
    let worst = ratings
        .into_iter()
        .filter(|rating| rating.risk > switch.risk)
        .max_by_key(|rating| (rating.risk, rating.is_rated()));
    worst.unwrap_or(switch)
}

/// Rates each setting at or below this field in which two ObjectStores differ.
fn rate_store_settings(field: &ChangedField<'_>) -> Vec<RiskRating> {
    if is_same_setting(field) {
        return Vec::new();
    }
    if !field.before.is_object() && !field.after.is_object() {
        let mut rating = rate_object_store(field, restart_rating()).unwrap_or_else(|| field.unrated());
        // A hand-written Cluster may keep the built-in archive, which has no ObjectStore.
        if !field.subject.name.is_empty() {
            let path = field.keys.join(".");
            rating.why = format!("the new ObjectStore differs in `{path}`: {}", rating.why).into();
        }
        return vec![rating];
    }

    let entries = field.before.entries().chain(field.after.entries());
    let mut ratings = Vec::new();
    for key in BTreeSet::from_iter(entries.map(|(key, _)| key)) {
        let mut keys = field.keys.to_vec();
        keys.push(key);
        ratings.extend(rate_store_settings(&ChangedField {
            keys: &keys,
            before: &field.before[key],
            after: &field.after[key],
            ..*field
        }));
    }
    ratings
}

pub(in crate::diff::kubernetes) fn unseen_store_rating(name: &str) -> RiskRating {
    RiskRating::unrated(format!(
        "no source shows the ObjectStore `{name}` that the Cluster uses now, so hagen cannot tell whether the archive \
         and its retention stay the same"
    ))
}

/// Rates the refusal that every dry run of the change to the plugin gets, until the built-in archive has been
/// transferred to hagen's field manager.
pub(in crate::diff::kubernetes) fn rate_expected_refusal(message: &str) -> Option<RiskRating> {
    // The server encloses several causes in brackets, so this ending shows that there is no other one.
    message
        .ends_with("WAL archiver plugin when barmanObjectStore is configured")
        .then(|| {
            RiskRating::new(
                Risk::BriefOutage,
                "the operator refuses the plugin while another field manager keeps `spec.backup.barmanObjectStore`",
            )
            .by(PLUGIN_ADVICE)
        })
}

fn both_archives<'a>(field: &ChangedField<'a>) -> Option<(ClusterArchive<'a>, ClusterArchive<'a>)> {
    ClusterArchive::of(field.old, field.region.old).zip(ClusterArchive::of(field.new, field.region.new))
}

pub(super) fn keeps_archive(field: &ChangedField<'_>) -> bool {
    both_archives(field).is_some_and(|(old, new)| old.server == new.server)
}

/// Whether only `backup.generation` rises. Any other directory may already hold the WAL of a database.
pub(super) fn starts_later_generation(field: &ChangedField<'_>) -> bool {
    let Some((old, new)) = both_archives(field) else {
        return false;
    };
    let (new_stem, new_generation) = split_server_name(new.server);
    // A name in `backup.serverNames` may itself end like a generation.
    let (old_stem, old_generation) = if old.server == new_stem {
        (old.server, 0)
    } else {
        split_server_name(old.server)
    };
    old.store == new.store && old_stem == new_stem && new_generation > old_generation
}
