//! What a Job runs differently from the Job that it replaces.
//!
//! A Job cannot change, so an edit gives it another name. Its difference then has only the two whole objects.

use serde_json::Value;

use crate::diff::{Change, ChangeKind, Difference};

const SHOWN_FIELDS: [&str; 3] = ["image", "command", "args"];

/// The changed fields, which are only shown: the ratings of the whole objects already cover them.
pub(super) fn program_changes(difference: &Difference) -> Vec<Change> {
    let [added, removed] = difference.changes.as_slice() else {
        return Vec::new();
    };
    let Some((old, new)) = removed.before.as_ref().zip(added.after.as_ref()) else {
        return Vec::new();
    };
    if difference.moved_from.is_none() || new["kind"] != "Job" {
        return Vec::new();
    }

    let mut changes = Vec::new();
    for container in containers(new) {
        let name = container["name"].as_str().unwrap_or_default();
        let Some(former) = containers(old).find(|former| former["name"] == name) else {
            continue;
        };
        for field in SHOWN_FIELDS {
            let before = former.get(field).cloned();
            let after = container.get(field).cloned();
            if before == after {
                continue;
            }
            changes.push(Change {
                at: format!("spec.template.spec.containers[{name}].{field}"),
                what: ChangeKind::Changed,
                before,
                after,
                owner: None,
                graded: added.graded.clone(),
            });
        }
    }
    changes
}

fn containers(job: &Value) -> impl Iterator<Item = &Value> {
    let list = job["spec"]["template"]["spec"]["containers"].as_array();
    list.into_iter().flatten()
}
