//! Rates changes to the volumes of a Cluster: `storage`, `walStorage` and `tablespaces`.

use serde_json::Value;

use super::{refused_rating, reload_rating, restart_rating};
use crate::diff::kubernetes::subject::ChangedField;
use crate::diff::kubernetes::workloads::rate_volume_size;
use crate::diff::{Risk, RiskRating};
use crate::kubernetes::tree::ObjectTree;

/// `keys` is the path below `spec.SECTION`.
pub(super) fn rate_volume(field: &ChangedField<'_>, section: &str, keys: &[&str]) -> Option<RiskRating> {
    let [old, new] = [field.old, field.new].map(|cluster| find_volume(field, &cluster["spec"][section]));
    if new.is_null() {
        return Some(refused_rating("the operator refuses to remove a volume from a Cluster"));
    }
    if old.is_null() {
        return Some(restart_rating().by("check that you need this volume, because it cannot be removed again"));
    }

    let [old_class, new_class] = [old, new].map(|volume| claim_setting(volume, "storageClass", "storageClassName"));
    let [before, after] = [old, new].map(|volume| claim_setting(volume, "size", "resources.requests.storage"));
    match keys.strip_prefix(&["storage"]).unwrap_or(keys) {
        ["storageClass" | "pvcTemplate"] | ["pvcTemplate", "storageClassName"] if old_class != new_class => Some(
            RiskRating::new(Risk::Recreate, "only new volumes get another storage class").by(
                "replace one standby at a time with `kubectl cnpg destroy`, then switch over and replace the old \
                 primary",
            ),
        ),
        ["size" | "pvcTemplate"] | ["pvcTemplate", "resources", ..] if before != after => {
            rate_volume_size(&ChangedField {
                before,
                after,
                ..*field
            })
        }
        ["size" | "storageClass" | "pvcTemplate", ..] => {
            Some(RiskRating::new(Risk::Reload, "the existing volumes stay as they are"))
        }
        ["resizeInUseVolumes" | "owner" | "temporary", ..] => Some(reload_rating()),
        _ => None,
    }
}

fn find_volume<'a>(field: &ChangedField<'_>, section: &'a Value) -> &'a Value {
    let Some(name) = field.item_of("tablespaces") else {
        return section;
    };
    let tablespace = section.items().iter().find(|tablespace| tablespace["name"] == name);
    tablespace.map_or(&Value::Null, |tablespace| &tablespace["storage"])
}

/// A field of the volume overrides its counterpart in the PVC template.
fn claim_setting<'a>(volume: &'a Value, key: &str, in_template: &str) -> &'a Value {
    if volume[key].literal().is_empty() {
        volume["pvcTemplate"].at(in_template)
    } else {
        &volume[key]
    }
}
