//! Rates the creation, deletion, replacement and update of a resource.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::conditions::{AttributeEdit, is_additive, is_unset};
use super::creation::{changes_nothing_else, find_intrusion};
use super::expiry::{BucketHistory, change_kind, compare_expiry};
use super::host_names::{is_further_record, routes_further_hosts};
use super::paths::{path_prefixes, without_keys};
use super::resource::{TerraformResource, TerraformValue};
use super::rules::named_rating;
use crate::diff::content::dns::{further_host, new_record};
use crate::diff::mask::NOT_SHOWN;
use crate::diff::{Change, Risk, RiskRating};

/// The sources of the two sides of a comparison.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum TerraformBasis {
    /// Both are rendered files. Expressions are compared as code, and all values are shown.
    Tree,
    /// A state and rendered files. What the files leave to variables or to the provider is not compared.
    State,
    /// Both are Terraform's JSON: a change or a drift in a plan.
    Plan,
}

fn rate_action(name: Option<&String>, action: &str, resource: &TerraformResource) -> RiskRating {
    let unrated = || {
        RiskRating::unrated(format!(
            "hagen does not know the effect of {action} this `{}`",
            resource.kind
        ))
    };
    name.and_then(|name| named_rating(name)).unwrap_or_else(unrated)
}

pub(crate) fn rate_creation(resource: &TerraformResource, history: &BucketHistory) -> RiskRating {
    if let Some(path) = find_alteration(resource, history).or_else(|| find_intrusion(resource)) {
        return RiskRating::unrated(format!(
            "the resource is new, but its `{path}` changes a resource that may be in use"
        ));
    }
    if resource.rules.create.is_none() && changes_nothing_else(resource, &history.created) {
        return RiskRating::new(Risk::None, "the resource is new");
    }
    if is_further_record(resource, &history.record_names) {
        return new_record(false);
    }
    let rating = rate_action(resource.rules.create.as_ref(), "creating", resource);
    if !history.expires_existing(resource) {
        return rating;
    }
    let values = json!({"bucket": resource.text("bucket")});
    let bare = TerraformResource::from_json(&resource.kind, &resource.address, &values);
    let changes = compare_attributes(&bare, resource, TerraformBasis::Plan, history);
    let of_rules = changes
        .into_iter()
        .filter(|change| change.at.starts_with("rule"))
        .map(|change| change.graded);
    of_rules
        .max_by_key(|rating| (rating.risk, rating.is_rated()))
        .unwrap_or(rating)
}

/// An attribute with which a new resource may take something from an existing one. A target whose name is not known
/// yet is created by the same apply.
fn find_alteration<'a>(resource: &'a TerraformResource, history: &BucketHistory) -> Option<&'a str> {
    resource.attributes.iter().find_map(|(path, value)| {
        let attribute = without_keys(path);
        let target_attribute = resource.rules.alters.get(&attribute)?;
        // Each of several blocks may name a target of its own.
        let target = resource.text(if *target_attribute == attribute {
            path
        } else {
            target_attribute
        })?;
        (!history.is_new(target) && !is_additive(value)).then_some(path.as_str())
    })
}

pub(crate) fn rate_deletion(resource: &TerraformResource) -> RiskRating {
    rate_action(resource.rules.delete.as_ref(), "deleting", resource)
}

pub(crate) fn rate_replacement(resource: &TerraformResource) -> RiskRating {
    rate_action(
        resource.rules.replace.as_ref().or(resource.rules.delete.as_ref()),
        "replacing",
        resource,
    )
}

/// The rating of a `removed` block that destroys nothing.
pub(crate) fn rate_forgetting() -> RiskRating {
    RiskRating::new(
        Risk::Reload,
        "Terraform stops managing this resource, and deletes nothing",
    )
}

/// One rated change for each attribute that differs. Of a state or a plan it shows only listed values.
pub(crate) fn compare_attributes(
    before: &TerraformResource,
    after: &TerraformResource,
    basis: TerraformBasis,
    history: &BucketHistory,
) -> Vec<Change> {
    let (expiry, rest) = compare_expiry(before, after, history).unzip();
    let [before, after] = rest.as_ref().map_or([before, after], <[_; 2]>::each_ref);
    let paths: BTreeSet<&String> = before.attributes.keys().chain(after.attributes.keys()).collect();
    let mut changes: Vec<_> = paths
        .into_iter()
        .filter_map(|path| compare_at(before, after, path, basis))
        .collect();
    changes.extend(expiry.into_iter().flatten());
    changes
}

fn compare_at(old: &TerraformResource, new: &TerraformResource, path: &str, basis: TerraformBasis) -> Option<Change> {
    let before = old.attributes.get(path);
    // Where a whole block is unknown, so is each attribute in it.
    let around = || path_prefixes(path).flat_map(|at| [at, at.rsplit_once('[').map_or(at, |(list, _)| list)]);
    let unknown_block = || {
        around()
            .filter_map(|at| new.attributes.get(at))
            .find(|value| value.literal().is_none())
    };
    let after = new.attributes.get(path).or_else(unknown_block);
    if before == after {
        return None;
    }
    let edit = AttributeEdit {
        before,
        after,
        is_ignored: new.ignores(path),
    };
    let rule = new.rules.rule_at(path);
    if edit.is_same(rule) || !is_comparable(old, new, (path, edit), basis) {
        return None;
    }
    let name = rule
        .into_iter()
        .flatten()
        .find(|(transition, _)| edit.is(**transition))
        .map(|(_, name)| name);
    let rating = if routes_further_hosts(old, new, path) {
        Some(further_host())
    } else {
        name.and_then(|name| named_rating(name))
    };
    let graded = rating.unwrap_or_else(|| {
        RiskRating::unrated(match after {
            Some(TerraformValue::Expression(_)) => "the new value is known only when Terraform runs".to_owned(),
            _ => format!("hagen does not know the effect of this change to `{}`", new.kind),
        })
    });
    // No apply would ever make such a difference go away.
    if basis == TerraformBasis::State && edit.is_ignored && graded.risk <= Risk::Reload {
        return None;
    }
    let is_shown = basis == TerraformBasis::Tree || new.is_listed(path);
    let shown = |value: &TerraformValue| {
        if is_shown {
            value.content().clone()
        } else {
            Value::from(NOT_SHOWN)
        }
    };
    Some(Change {
        at: path.to_owned(),
        what: change_kind(before.is_some(), after.is_some()),
        before: before.map(shown),
        after: after.map(shown),
        owner: None,
        graded,
    })
}

/// Whether two values that differ show a change, and not just what one side cannot know.
fn is_comparable(
    old: &TerraformResource,
    new: &TerraformResource,
    (path, edit): (&str, AttributeEdit<'_>),
    basis: TerraformBasis,
) -> bool {
    let is_in = |paths: &BTreeSet<String>| path_prefixes(path).any(|prefix| paths.contains(&without_keys(prefix)));
    let lacks_optional = |resource: &TerraformResource| {
        let mut blocks = path_prefixes(path).filter(|prefix| new.rules.optional.contains(&without_keys(prefix)));
        blocks.any(|block| resource.below(block).next().is_none())
    };
    let is_default = (edit.before.is_none() || edit.after.is_none()) && is_unset(edit.before.or(edit.after));
    match (basis, edit.after) {
        (TerraformBasis::Tree, _) => true,
        (TerraformBasis::Plan, _) => !is_default && !is_in(&new.rules.computed),
        (TerraformBasis::State, _) if is_default || is_in(&new.rules.rewritten) => false,
        (TerraformBasis::State, Some(TerraformValue::Literal(_))) => !has_grown_itself(old, new, path),
        (TerraformBasis::State, Some(TerraformValue::Expression(_))) => lacks_optional(old),
        (TerraformBasis::State, None) => lacks_optional(new),
    }
}

/// RDS grows a volume up to its limit, and the provider then ignores the smaller size in the files.
fn has_grown_itself(old: &TerraformResource, new: &TerraformResource, path: &str) -> bool {
    let sizes = |name: &str| [old, new].map(|resource| resource.attributes.get(name)?.literal()?.as_u64());
    let [actual, wanted] = sizes(path);
    let [old_limit, new_limit] = sizes("max_allocated_storage");
    path == "allocated_storage" && wanted < actual && actual <= new_limit && old_limit <= new_limit
}
