//! Rates the entries of ConfigMaps. Files that also exist on hosts get the rules of [`content`].

use serde_json::Value;

use super::subject::{ChangedField, StorePart};
use super::workloads::immutable;
use crate::diff::{Change, ChangeKind, Risk, RiskRating, content};

/// Splits the change of a file in a ConfigMap into one change for each setting. `None` for any other field.
pub(super) fn split_entry(field: &ChangedField<'_>, whole: &Change) -> Option<Vec<Change>> {
    // The rules for files go by the names of hagen's own files.
    if field.subject.kind != "ConfigMap" || field.subject.is_handwritten {
        return None;
    }
    let ["data", key] = field.keys else { return None };
    let [before, after] = [field.before, field.after].map(|text| text.as_str().unwrap_or_default());
    let locate = |setting: Change| Change {
        at: match setting.at.chars().next() {
            None | Some('[') => format!("{}{}", whole.at, setting.at),
            Some(_) => format!("{}.{}", whole.at, setting.at),
        },
        // The server owns and replaces the file as one value.
        what: match (&whole.what, setting.what) {
            (ChangeKind::Changed, ChangeKind::Missing) => ChangeKind::Missing,
            (what, _) => what.clone(),
        },
        owner: whole.owner.clone(),
        ..setting
    };
    let settings = content::compare_entry(key, before, after)?;
    (!settings.is_empty()).then(|| settings.into_iter().map(locate).collect())
}

/// Rates a field that [`split_entry`] does not know.
pub(super) fn rate_config_field(field: &ChangedField<'_>) -> Option<RiskRating> {
    Some(match (field.subject.part, field.keys) {
        (_, ["immutable"]) => immutable(),
        (Some(StorePart::Postgres), ["data", "queries"]) => RiskRating::new(Risk::Reload, "only the metrics change"),
        (Some(_), ["data", "witnesses"]) => {
            RiskRating::new(Risk::Reload, "the fence reads the new value at its next check")
        }
        (Some(StorePart::Upkeep), ["data", "copy.yaml"]) if copy_frame(field.before)? == copy_frame(field.after)? => {
            RiskRating::new(Risk::Reload, "the next restore test uses the Cluster's new settings")
        }
        // Istio makes the Gateway's Service and Deployment from these entries.
        (None, ["data", "service"]) if field.subject.name.starts_with("gateway.") => return None,
        (None, ["data" | "binaryData", ..]) => RiskRating::new(
            Risk::Reload,
            "pods that read this ConfigMap at startup keep the old values until they restart",
        )
        .by("run `kubectl rollout restart` on each workload that reads it, unless its pod template changes too"),
        _ => return None,
    })
}

/// The Cluster of a restore test, without the fields that it takes from the original, where they are rated.
fn copy_frame(manifest: &Value) -> Option<Value> {
    const COPIED: [&str; 8] = [
        "bootstrap",
        "externalClusters",
        "imageName",
        "inheritedMetadata",
        "postgresql",
        "projectedVolumeTemplate",
        "resources",
        "storage",
    ];
    let mut cluster: Value = serde_yaml::from_str(manifest.as_str()?).ok()?;
    cluster
        .get_mut("spec")?
        .as_object_mut()?
        .retain(|key, _| !COPIED.contains(&key.as_str()));
    Some(cluster)
}
