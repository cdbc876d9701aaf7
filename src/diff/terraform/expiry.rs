//! Compares the expiry rules of buckets by their effect. Their order means nothing, and where the prefixes of two rules
//! overlap, the shorter time wins.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::conditions::is_unset;
use super::creation::reference_to;
use super::host_names::record_name;
use super::paths::{path_prefixes, without_keys};
use super::resource::{TerraformResource, TerraformValue, plain_text};
use crate::diff::{Change, ChangeKind, Risk, RiskRating};

/// How a provider writes a rule that deletes by age and prefix alone.
struct ExpirySyntax {
    kind: &'static str,
    block: &'static str,
    /// The attribute and value that make it delete.
    active: (&'static str, &'static str),
    objects: &'static str,
    versions: &'static str,
    prefixes: &'static [&'static str],
    /// Attributes that do not change which data is deleted.
    neutral: &'static [&'static str],
    /// Whether the times are conditions that must all hold. Otherwise each is an action of its own.
    joins_times: bool,
}

/// Actions that can share a rule with an expiry, and do not affect it. They are compared as ordinary attributes.
const OTHER_ACTIONS: [&str; 2] = ["transition", "noncurrent_version_transition"];

const SYNTAXES: [ExpirySyntax; 2] = [
    ExpirySyntax {
        kind: "aws_s3_bucket_lifecycle_configuration",
        block: "rule",
        active: ("status", "Enabled"),
        objects: "expiration.days",
        versions: "noncurrent_version_expiration.noncurrent_days",
        prefixes: &["filter.prefix", "prefix"],
        neutral: &[
            "id",
            "abort_incomplete_multipart_upload.days_after_initiation",
            "expiration.expired_object_delete_marker",
        ],
        joins_times: false,
    },
    ExpirySyntax {
        kind: "google_storage_bucket",
        block: "lifecycle_rule",
        active: ("action.type", "Delete"),
        objects: "condition.age",
        versions: "condition.days_since_noncurrent_time",
        prefixes: &["condition.matches_prefix"],
        neutral: &[],
        joins_times: true,
    },
];

/// The S3 buckets that are new or unversioned. Their expiry rules are resources of their own, which do not say so.
#[derive(Default)]
pub(crate) struct BucketHistory {
    new: BTreeSet<String>,
    unversioned: BTreeSet<String>,
    /// The references to the new resources of all types.
    pub(super) created: BTreeSet<String>,
    /// The names of the DNS records before the change.
    pub(super) record_names: BTreeSet<String>,
}

impl BucketHistory {
    /// Reads the resources before and after a change.
    pub(crate) fn new<'a>(
        before: impl IntoIterator<Item = &'a TerraformResource>,
        after: impl IntoIterator<Item = &'a TerraformResource>,
    ) -> Self {
        let mut existing = BTreeSet::new();
        let mut versioned = BTreeSet::new();
        let after = Vec::from_iter(after);
        let mut created = BTreeSet::from_iter(after.iter().copied().filter_map(reference_to));
        let mut record_names = BTreeSet::new();
        for resource in before {
            record_names.extend(record_name(resource));
            if let Some(reference) = reference_to(resource) {
                created.remove(&reference);
            }
            let name = resource.text("bucket").map(str::to_owned);
            if resource.kind == "aws_s3_bucket_versioning" || has_versioning(resource) {
                versioned.extend(name.clone());
            }
            existing.extend(name.filter(|_| resource.kind == "aws_s3_bucket"));
        }
        let buckets = after.into_iter().filter(|resource| resource.kind == "aws_s3_bucket");
        let wanted: BTreeSet<String> = buckets
            .filter_map(|bucket| bucket.text("bucket"))
            .map(str::to_owned)
            .collect();
        Self {
            new: &wanted - &existing,
            unversioned: &existing - &versioned,
            created,
            record_names,
        }
    }

    pub(super) fn is_new(&self, bucket: &str) -> bool {
        self.new.contains(bucket)
    }

    /// Whether a resource sets the expiry of a bucket that exists already.
    pub(super) fn expires_existing(&self, resource: &TerraformResource) -> bool {
        syntax_of(resource).is_some() && resource.text("bucket").is_some_and(|name| !self.is_new(name))
    }

    fn lacks_versions(&self, resource: &TerraformResource) -> bool {
        match resource.attributes.get("bucket") {
            Some(name) => self.unversioned.contains(&plain_text(name.content())),
            None => !has_versioning(resource),
        }
    }
}

fn has_versioning(bucket: &TerraformResource) -> bool {
    !is_unset(bucket.attributes.get("versioning.enabled"))
}

fn syntax_of(resource: &TerraformResource) -> Option<&'static ExpirySyntax> {
    SYNTAXES.iter().find(|syntax| syntax.kind == resource.kind)
}

/// The days until deletion, by the attribute that sets them and the prefix.
type ExpiryDays = BTreeMap<(&'static str, String), u64>;

impl ExpirySyntax {
    /// The effect of one rule; none if it has other conditions or actions.
    fn read_rule(&self, mut fields: BTreeMap<&str, &TerraformValue>) -> Option<ExpiryDays> {
        fields
            .remove(self.active.0)
            .filter(|value| value.content() == self.active.1)?;
        fields.retain(|name, value| {
            !self.neutral.contains(name) && (self.prefixes.contains(name) || !is_unset(Some(value)))
        });
        // Google fills this in where the files leave it out.
        fields.retain(|name, value| *name != "condition.with_state" || value.literal().is_some_and(|it| it != "ANY"));
        let prefixes = match self
            .prefixes
            .iter()
            .find_map(|name| fields.remove(name))
            .map(TerraformValue::literal)
        {
            Some(Some(Value::Array(items))) => items.iter().map(plain_text).collect(),
            Some(prefix) => vec![plain_text(prefix?)],
            None => vec![String::new()],
        };
        if self.joins_times && fields.len() != 1 {
            return None;
        }
        let mut days = ExpiryDays::new();
        for name in [self.objects, self.versions] {
            let Some(value) = fields.remove(name) else { continue };
            let count = value.literal()?.as_u64()?;
            days.extend(prefixes.iter().map(|prefix| ((name, prefix.clone()), count)));
        }
        fields.is_empty().then_some(days)
    }

    /// The effect of the plain rules, and the resource without them.
    fn split_rules(&self, resource: &TerraformResource) -> (ExpiryDays, TerraformResource) {
        let mut rules: BTreeMap<&str, BTreeMap<&str, &TerraformValue>> = BTreeMap::new();
        for (path, value) in &resource.attributes {
            let block = path_prefixes(path)
                .next()
                .filter(|block| without_keys(block) == self.block);
            if let Some((block, field)) = block.and_then(|block| Some((block, path.get(block.len() + 1..)?)))
                && !OTHER_ACTIONS.iter().any(|action| field.starts_with(action))
            {
                rules.entry(block).or_default().insert(field, value);
            }
        }
        let mut all = ExpiryDays::new();
        let mut rest = resource.clone();
        for (block, fields) in rules {
            let Some(days) = self.read_rule(fields.clone()) else {
                continue;
            };
            for (key, count) in days {
                all.entry(key)
                    .and_modify(|least| *least = count.min(*least))
                    .or_insert(count);
            }
            for field in fields.keys() {
                rest.attributes.remove(&format!("{block}.{field}"));
            }
        }
        (all, rest)
    }
}

/// The changes of the plain expiry rules, and both resources without those. None for a type that has no such rules.
pub(super) fn compare_expiry(
    before: &TerraformResource,
    after: &TerraformResource,
    history: &BucketHistory,
) -> Option<(Vec<Change>, [TerraformResource; 2])> {
    let syntax = syntax_of(after)?;
    let (old, old_rest) = syntax.split_rules(before);
    let (new, new_rest) = syntax.split_rules(after);
    let keys: BTreeSet<_> = old
        .keys()
        .chain(new.keys())
        .filter(|key| old.get(key) != new.get(key))
        .collect();
    let changes = keys.into_iter().map(|key @ (name, prefix)| {
        let effective = |days: &ExpiryDays| {
            let wider = (0..=prefix.len()).filter_map(|end| days.get(&(*name, prefix.get(..end)?.to_owned())));
            wider.min().copied().unwrap_or(u64::MAX)
        };
        let has_nothing = *name == syntax.versions && effective(&old) == u64::MAX && history.lacks_versions(before);
        let graded = if effective(&new) < effective(&old) && !has_nothing {
            RiskRating::new(Risk::DataLoss, "the bucket deletes data that it has kept until now")
                .by("copy what you still need first, or keep the previous retention")
        } else {
            RiskRating::new(Risk::Reload, "this setting deletes nothing sooner than before")
        };
        let before = old.get(key).copied().map(Value::from);
        let after = new.get(key).copied().map(Value::from);
        let scope = if prefix.is_empty() {
            String::new()
        } else {
            format!("[{prefix}]")
        };
        let what = change_kind(before.is_some(), after.is_some());
        Change {
            at: format!("{}{scope}.{name}", syntax.block),
            what,
            before,
            after,
            owner: None,
            graded,
        }
    });
    Some((changes.collect(), [old_rest, new_rest]))
}

pub(super) fn change_kind(was_set: bool, is_set: bool) -> ChangeKind {
    match (was_set, is_set) {
        (false, _) => ChangeKind::Missing,
        (true, false) => ChangeKind::Left,
        (true, true) => ChangeKind::Changed,
    }
}
