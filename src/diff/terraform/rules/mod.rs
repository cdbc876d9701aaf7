//! Reads the rule tables beside this file. `common.yaml` describes their form.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use clap::ValueEnum;
use serde::Deserialize;

use super::paths::{path_prefixes, without_keys};
use crate::diff::{Risk, RiskRating};

/// Where two tables rate one attribute of a type, the later one wins.
const TABLES: [&str; 4] = [
    include_str!("common.yaml"),
    include_str!("aws.yaml"),
    include_str!("google.yaml"),
    include_str!("others.yaml"),
];
/// The group that every type of a provider starts from.
const ANY_TYPE: &str = "any";

/// When a rating applies to a changed attribute. They are tried in this order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum ValueTransition {
    /// It had no value.
    Set,
    /// It has no value any more.
    Unset,
    /// `ignore_changes` names it.
    Ignored,
    /// It falls to zero.
    Zero,
    /// It rises from zero.
    FromZero,
    /// It falls to one.
    One,
    /// A number, a switch or a level falls. No value counts as zero.
    Lower,
    Higher,
    /// An earlier version.
    Older,
    /// A later major version.
    Major,
    /// A later minor version.
    Minor,
    /// A list or a policy keeps all that it had, and denies nothing.
    Grown,
    /// The eviction policy of Redis was `noeviction`.
    Evicting,
    /// A cron schedule has no longer gap between two runs than before.
    AsFrequent,
    /// It has a longer one.
    Rarer,
    Any,
}

/// The names of the ratings of one attribute.
pub(super) type AttributeRule = BTreeMap<ValueTransition, String>;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct WrittenRating {
    risk: String,
    why: String,
    how: Option<String>,
}

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct WrittenGroup {
    types: String,
    create: Option<String>,
    delete: Option<String>,
    replace: Option<String>,
    alters: BTreeMap<String, String>,
    keys: BTreeMap<String, String>,
    optional: String,
    computed: String,
    rewritten: String,
    secret: String,
    rules: BTreeMap<String, AttributeRule>,
}

/// All that the tables say about one type.
#[derive(Default, Clone)]
pub(super) struct TypeRules {
    pub create: Option<String>,
    pub delete: Option<String>,
    pub replace: Option<String>,
    pub alters: BTreeMap<String, String>,
    pub keys: BTreeMap<String, String>,
    pub optional: BTreeSet<String>,
    pub computed: BTreeSet<String>,
    pub rewritten: BTreeSet<String>,
    secret: BTreeSet<String>,
    attributes: BTreeMap<String, &'static AttributeRule>,
}

impl TypeRules {
    fn add_group(&mut self, group: &'static WrittenGroup) {
        let words = |text: &'static str| text.split_whitespace().map(str::to_owned);
        self.create = group.create.clone().or(self.create.take());
        self.delete = group.delete.clone().or(self.delete.take());
        self.replace = group.replace.clone().or(self.replace.take());
        self.alters.extend(group.alters.clone());
        self.keys.extend(group.keys.clone());
        self.optional.extend(words(&group.optional));
        self.computed.extend(words(&group.computed));
        self.rewritten.extend(words(&group.rewritten));
        self.secret.extend(words(&group.secret));
        for (paths, rule) in &group.rules {
            self.attributes.extend(words(paths).map(|path| (path, rule)));
        }
    }

    /// The rule of an attribute, or else that of the nearest block around it.
    pub(super) fn rule_at(&self, path: &str) -> Option<&'static AttributeRule> {
        let own = self.attributes.get(path);
        own.or_else(|| {
            path_prefixes(&without_keys(path))
                .filter_map(|at| self.attributes.get(at))
                .last()
        })
        .copied()
    }

    pub(super) fn lists(&self, path: &str) -> bool {
        let pattern = without_keys(path);
        (self.attributes.contains_key(path) || self.attributes.contains_key(&pattern))
            && !self.secret.contains(&pattern)
    }
}

static RATINGS: LazyLock<BTreeMap<String, WrittenRating>> =
    LazyLock::new(|| serde_yaml::from_str(include_str!("ratings.yaml")).expect("a test reads the ratings"));

static GROUPS: LazyLock<Vec<WrittenGroup>> =
    LazyLock::new(|| serde_yaml::from_str(&TABLES.concat()).expect("a test reads the tables"));

static TYPES: LazyLock<BTreeMap<&str, TypeRules>> = LazyLock::new(|| {
    let mut types: BTreeMap<&str, TypeRules> = BTreeMap::from([("", TypeRules::default())]);
    for group in GROUPS.iter() {
        let common = types.get(ANY_TYPE).cloned().unwrap_or_default();
        for kind in group.types.split_whitespace() {
            let first = || {
                if has_provider(kind) {
                    common.clone()
                } else {
                    TypeRules::default()
                }
            };
            types.entry(kind).or_insert_with(first).add_group(group);
        }
    }
    types
});

/// Only these providers are known to use the common attributes alike. A module's inputs can mean anything.
fn has_provider(kind: &str) -> bool {
    kind.split_once('_')
        .is_some_and(|(name, _)| ["aws", "azurerm", "google", "supabase", "vercel"].contains(&name))
}

/// The rules for `TYPE.NAME` if the tables have that, or else for the type.
pub(super) fn rules_for(kind: &str, address: &str) -> &'static TypeRules {
    let named = address.split('[').next().and_then(|name| TYPES.get(name));
    named
        .or_else(|| TYPES.get(kind))
        .unwrap_or_else(|| &TYPES[if has_provider(kind) { ANY_TYPE } else { "" }])
}

/// A rating of `ratings.yaml`.
pub(super) fn named_rating(name: &str) -> Option<RiskRating> {
    let written = RATINGS.get(name)?;
    let rating = RiskRating::new(Risk::from_str(&written.risk, false).ok()?, written.why.as_str());
    Some(written.how.as_deref().into_iter().fold(rating, RiskRating::by))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_tables_use_exactly_the_ratings_that_exist() {
        let mut used = BTreeSet::new();
        for group in GROUPS.iter() {
            used.extend([&group.create, &group.delete, &group.replace].into_iter().flatten());
            used.extend(group.rules.values().flat_map(BTreeMap::values));
        }
        assert_eq!(used, RATINGS.keys().collect());
        assert!(used.iter().all(|name| named_rating(name).is_some()));
    }
}
