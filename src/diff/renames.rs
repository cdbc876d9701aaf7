//! Detects renamed and moved items by their content, so that they are not reported as one removal and one addition.

use std::collections::BTreeSet;

use serde_json::Value;

use super::{ChangeKind, Difference, SubjectKind};

/// The percentage of the new item's fields that the removed item must share.
const MIN_SIMILARITY: usize = 60;
/// Smaller items match by chance, so they must keep their name or follow a larger item's rename.
const MIN_FIELDS: usize = 3;
const MAX_PAIRS: usize = 100_000;

/// Merges each missing item with the leftover item that it renames.
pub(crate) fn merge_renames(differences: Vec<Difference>) -> Vec<Difference> {
    let (mut missing, rest): (Vec<_>, Vec<_>) =
        differences.into_iter().partition(|d| can_move(d, &ChangeKind::Missing));
    let (left, mut all): (Vec<_>, Vec<_>) = rest.into_iter().partition(|d| can_move(d, &ChangeKind::Left));
    let mut left: Vec<Option<Difference>> = left.into_iter().map(Some).collect();
    let mut renamed: BTreeSet<(String, String)> = BTreeSet::new();
    // So many candidates suggest a different system, not renames.
    if missing.len().saturating_mul(left.len()) > MAX_PAIRS {
        all.extend(missing);
        all.extend(left.into_iter().flatten());
        return all;
    }
    let new: Vec<BTreeSet<String>> = missing
        .iter()
        .map(|d| {
            flatten_fields(
                d.changes.first().and_then(|change| change.after.as_ref()),
                subject_name(d),
            )
        })
        .collect();
    let old: Vec<BTreeSet<String>> = left
        .iter()
        .flatten()
        .map(|d| {
            flatten_fields(
                d.changes.first().and_then(|change| change.before.as_ref()),
                subject_name(d),
            )
        })
        .collect();
    // Match large items first; small ones follow their renames.
    for few in [false, true] {
        let mut found: Vec<(usize, usize, usize, usize)> = Vec::new();
        for (to, wanted) in missing
            .iter()
            .enumerate()
            .filter(|(_, wanted)| wanted.moved_from.is_none())
        {
            for (from, gone) in left.iter().enumerate() {
                let Some(gone) = gone.as_ref().filter(|gone| is_same_kind(wanted, gone)) else {
                    continue;
                };
                let names = (subject_name(gone).to_owned(), subject_name(wanted).to_owned());
                let enough = new[to].len() >= MIN_FIELDS || few && (names.0 == names.1 || renamed.contains(&names));
                let share = new[to].intersection(&old[from]).count() * 100 / new[to].len().max(1);
                if enough && share >= MIN_SIMILARITY {
                    // Many PVCs have the same content, and only their names show which one became which.
                    found.push((100 - share, strsim::levenshtein(&names.0, &names.1), to, from));
                }
            }
        }
        found.sort_unstable();
        for (_, _, to, from) in found {
            if missing[to].moved_from.is_some() {
                continue;
            }
            let Some(gone) = left[from].take() else { continue };
            renamed.insert((subject_name(&gone).to_owned(), subject_name(&missing[to]).to_owned()));
            missing[to].moved_from = Some(gone.subject);
            missing[to].changes.extend(gone.changes);
        }
    }
    all.extend(missing);
    all.extend(left.into_iter().flatten());
    all
}

/// Only whole objects, rules and files can be renamed. A DNS record with a new name is a new record.
fn can_move(difference: &Difference, what: &ChangeKind) -> bool {
    difference.what == *what && difference.changes.len() == 1 && difference.kind != SubjectKind::Record
}

fn is_same_kind(first: &Difference, other: &Difference) -> bool {
    let is_same = match (&first.kind, &other.kind) {
        (SubjectKind::Object(one), SubjectKind::Object(two)) => one.kind == two.kind,
        // A file keeps its extension. A resource keeps its own name, and moves into another module.
        (SubjectKind::File(one), SubjectKind::File(two)) | (SubjectKind::Resource(one), SubjectKind::Resource(two)) => {
            after_last_dot(one) == after_last_dot(two)
        }
        (SubjectKind::Rule(_), SubjectKind::Rule(_))
        | (SubjectKind::HealthCheck, SubjectKind::HealthCheck)
        | (SubjectKind::Registry, SubjectKind::Registry) => true,
        _ => false,
    };
    is_same && first.region == other.region
}

fn after_last_dot(name: &str) -> Option<&str> {
    name.rsplit_once('.').map(|(_, end)| end)
}

/// The name without a kind, a namespace, a group or a directory.
fn subject_name(difference: &Difference) -> &str {
    match &difference.kind {
        SubjectKind::Object(id) => &id.name,
        SubjectKind::Rule(name) => name,
        SubjectKind::File(path) => path.rsplit('/').next().unwrap_or(path),
        _ => &difference.subject,
    }
}

/// Flattens a value into `path=value` entries, masking the object's name.
fn flatten_fields(value: Option<&Value>, name: &str) -> BTreeSet<String> {
    let mut all = BTreeSet::new();
    if let Some(value) = value {
        collect_fields(value, "", name, &mut all);
    }
    all
}

fn collect_fields(value: &Value, at: &str, name: &str, all: &mut BTreeSet<String>) {
    match value {
        Value::Object(map) => map
            .iter()
            .filter(|(key, _)| {
                !(at.is_empty() && matches!(key.as_str(), "apiVersion" | "kind" | "metadata" | "status"))
            })
            .for_each(|(key, value)| collect_fields(value, &format!("{at}.{key}"), name, all)),
        // In whatever order.
        Value::Array(items) => items
            .iter()
            .for_each(|item| collect_fields(item, &format!("{at}[]"), name, all)),
        Value::String(text) if text.contains('\n') => {
            all.extend(text.lines().map(|line| format!("{at}={}", line.replace(name, "@"))));
        }
        Value::String(text) => drop(all.insert(format!("{at}={}", text.replace(name, "@")))),
        other => drop(all.insert(format!("{at}={other}"))),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::diff::{Change, Risk, RiskRating};

    fn difference(subject: &str, what: ChangeKind, value: Value) -> Difference {
        let (before, after) = if what == ChangeKind::Missing {
            (None, Some(value))
        } else {
            (Some(value), None)
        };
        let rating = RiskRating::new(Risk::None, "");
        let change = Change {
            at: String::new(),
            what: what.clone(),
            before,
            after,
            owner: None,
            graded: rating,
        };
        Difference::for_test(subject, what, change)
    }

    #[test]
    fn renames_are_merged_and_unrelated_objects_are_not() {
        let spec = |name: &str, port: u16| json!({"spec": {"selector": {"app": name}, "port": port, "a": 1, "b": [2]}});
        let joined = merge_renames(vec![
            difference("Service shop/api", ChangeKind::Left, spec("api", 80)),
            difference("Service shop/web", ChangeKind::Missing, spec("web", 80)),
            difference("ServiceAccount shop/api", ChangeKind::Left, json!({"automount": false})),
            difference(
                "ServiceAccount shop/web",
                ChangeKind::Missing,
                json!({"automount": false}),
            ),
            difference(
                "ServiceAccount shop/other",
                ChangeKind::Left,
                json!({"automount": false}),
            ),
            difference("Deployment shop/x", ChangeKind::Left, spec("x", 1)),
            difference(
                "Deployment shop/y",
                ChangeKind::Missing,
                json!({"spec": {"c": 1, "d": 2, "e": 3}}),
            ),
        ]);
        let subjects: Vec<(&str, Option<&str>)> =
            joined.iter().map(|d| (&*d.subject, d.moved_from.as_deref())).collect();
        assert_eq!(
            subjects,
            [
                ("Service shop/web", Some("Service shop/api")),
                ("ServiceAccount shop/web", Some("ServiceAccount shop/api")),
                ("Deployment shop/y", None),
                ("ServiceAccount shop/other", None),
                ("Deployment shop/x", None),
            ]
        );
    }
}
