//! Stage edits to the `kubernetes` block of a CloudNativePG Cluster that a recovery replaces or moves.

use serde_json::{Value, json};

use super::edit::StageEditor;
use crate::blueprint::Postgres;
use crate::blueprint::cloudnative::SKIP_ARCHIVE_CHECK;
use crate::blueprint::raw::cluster_spec::{CnpgBlock, KeptGroup, unbind_volumes};

/// The fields of a bootstrap method that the operator still reads after the first start.
const LOGIN_FIELDS: [&str; 3] = ["database", "owner", "secret"];

/// Removes what was true only of the Cluster that was imported.
pub(super) fn forget_first_cluster(edit: &mut StageEditor<'_>, cluster: &Postgres) {
    let blueprint = edit.blueprint;
    let merged = blueprint.merged_cluster(cluster);
    let at = format!("postgres.{}.kubernetes", cluster.name);
    if merged.keeps(KeptGroup::Settings) {
        drop_bootstrap(edit, &format!("{at}.spec.bootstrap"), merged.block);
    }
    if merged.accepts_used_archive() {
        require_empty_archive(edit, &format!("{at}.metadata.annotations"));
    }
    for field in ["places", "unready", "failing"] {
        edit.remove(&format!("{at}.observed.{field}"));
    }
}

/// Gives a restored Cluster new volumes, as its restored copy has. A PVC that asks for a retained volume would stay
/// Pending after the old Cluster is deleted.
pub(super) fn request_new_volumes(edit: &mut StageEditor<'_>, cluster: &Postgres) {
    let at = format!("postgres.{}.kubernetes.spec", cluster.name);
    let mut spec = edit.get(&at).clone();
    unbind_volumes(&mut spec);
    if *edit.get(&at) != spec {
        edit.set(&at, spec);
        edit.notes.add_guessed(format!(
            "The PVC templates in `{at}` no longer select a volume or a data source: the restored database needs new, \
             empty volumes from their storage class."
        ));
    }
}

/// The imported method may name a stale archive or server, or an ObjectStore that another region lacks.
fn drop_bootstrap(edit: &mut StageEditor<'_>, at: &str, block: &CnpgBlock) {
    let Some(imported) = edit.remove(at) else {
        return;
    };
    let (_, start) = block.bootstrap();
    let mut login = start.as_object().cloned().unwrap_or_default();
    login.retain(|field, _| LOGIN_FIELDS.contains(&field.as_str()));
    if !login.is_empty() {
        edit.set(at, json!({"initdb": login}));
    }
    if *edit.get(at) != imported {
        edit.notes.add_derived(format!(
            "`{at}` loses its imported settings: a recreated Cluster must not start from stale data. The database, the \
             user and the name of the Secret stay."
        ));
    }
}

fn require_empty_archive(edit: &mut StageEditor<'_>, at: &str) {
    // The key has a dot, so no path can name it.
    if let Some(Value::Object(mut annotations)) = edit.remove(at) {
        annotations.shift_remove(SKIP_ARCHIVE_CHECK);
        edit.set(at, annotations);
    }
    edit.notes.add_derived(format!(
        "`{at}` loses `{SKIP_ARCHIVE_CHECK}`: a new Cluster must not write into an archive that is in use."
    ));
}
