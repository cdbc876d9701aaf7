//! Rates the script that creates the Secrets. It repeats what the objects read, and those objects have the risks. A key
//! that is new must exist before the apply, because a pod that reads it would not start.

use std::collections::BTreeSet;

use crate::diff::finishing::CREATE_SECRET_KEYS;
use crate::diff::{Change, RatingAdvice, Remedy, Risk, RiskRating};

pub(super) const TEMPLATE: &str = "secrets/secrets";

/// Each `SECRET/KEY` with a region that needs it, from lines such as `key db/password generated 'east west' '…'`.
fn declared_keys(script: &str) -> BTreeSet<(&str, &str)> {
    let declarations = script.lines().filter_map(|line| line.strip_prefix("    key "));
    let mut keys = BTreeSet::new();
    for declaration in declarations {
        let [id, _source, rest] = *Vec::from_iter(declaration.splitn(3, ' ')) else {
            continue;
        };
        let (regions, _description) = match rest.strip_prefix('\'') {
            Some(quoted) => quoted.split_once('\'').unwrap_or_default(),
            None => rest.split_once(' ').unwrap_or_default(),
        };
        keys.extend(regions.split(' ').map(|region| (id, region)));
    }
    keys
}

/// The keys that only `script` has, in at least one region.
fn keys_beyond(script: &str, other: &str) -> String {
    let own = declared_keys(script);
    let others = declared_keys(other);
    let ids: BTreeSet<&str> = own.difference(&others).map(|(id, _)| *id).collect();
    Vec::from_iter(ids).join(" ")
}

pub(super) fn compare_keys(before: &str, after: &str) -> Change {
    let added = keys_beyond(after, before);
    let rating = if added.is_empty() {
        RiskRating::new(Risk::None, "the output needs no new key, and the script deletes none")
    } else {
        rate_new_keys()
    };
    Change::between("keys", keys_beyond(before, after), added, rating)
}

pub(super) fn rate_new_keys() -> RiskRating {
    RiskRating::new(Risk::None, "a pod does not start while a key that it reads is missing")
        .by(RatingAdvice::new(Remedy::CreateSecretKeys, CREATE_SECRET_KEYS))
}
