//! Tells how a value changes: whether it falls, grows or becomes another version.

use std::borrow::Cow;
use std::cmp::Ordering;
use std::collections::BTreeSet;

use serde_json::Value;

use super::resource::{TerraformValue, plain_text};
use super::rules::{AttributeRule, ValueTransition};
use crate::blueprint::cron::Schedule;

/// The providers' words for a protection that is off, on, and stronger than on.
const LEVELS: [&[&str]; 3] = [
    &[
        "false",
        "disabled",
        "suspended",
        "delete",
        "zonal",
        "default",
        "delete_protection_disabled",
        "read_replicas_disabled",
    ],
    &[
        "true",
        "enabled",
        "prevent",
        "abandon",
        "regional",
        "async_turbo",
        "rdb",
        "governance",
        "delete_protection_enabled",
        "read_replicas_enabled",
    ],
    &["compliance", "aof"],
];

/// An attribute before and after.
#[derive(Clone, Copy)]
pub(super) struct AttributeEdit<'a> {
    pub before: Option<&'a TerraformValue>,
    pub after: Option<&'a TerraformValue>,
    pub is_ignored: bool,
}

impl AttributeEdit<'_> {
    /// Whether both sides mean the same. Providers convert types, reorder sets, and complete `16` to `16.4`.
    pub(super) fn is_same(self, rule: Option<&AttributeRule>) -> bool {
        let Some(before) = self.before else { return false };
        let Some(after) = self.after else { return false };
        let has = |transition| rule.is_some_and(|rule| rule.contains_key(&transition));
        if before.literal().is_some() != after.literal().is_some() {
            return false;
        }
        let old = as_document(before.content());
        let new = as_document(after.content());
        plain_text(&old) == plain_text(&new)
            || has(ValueTransition::Grown) && covers(&new, &old) && covers(&old, &new)
            || has(ValueTransition::Major) && matches!(self.version_order(), Some((_, Ordering::Equal)))
    }

    pub(super) fn is(self, transition: ValueTransition) -> bool {
        let levels = level(self.before).zip(level(self.after));
        let falls_to = |most: f64| levels.is_some_and(|(old, new)| new < old && new <= most);
        match transition {
            ValueTransition::Set => self.before.is_none(),
            ValueTransition::Unset => self.after.is_none(),
            ValueTransition::Ignored => self.is_ignored,
            ValueTransition::Zero => falls_to(0.0),
            ValueTransition::FromZero => levels.is_some_and(|(old, new)| old == 0.0 && new > old),
            ValueTransition::Evicting => self.before.is_some_and(|policy| policy.content() == "noeviction"),
            ValueTransition::One => falls_to(1.0),
            ValueTransition::Lower => falls_to(f64::MAX),
            ValueTransition::Higher => levels.is_some_and(|(old, new)| new > old),
            ValueTransition::Older => matches!(self.version_order(), Some((_, Ordering::Less))),
            ValueTransition::Major => matches!(self.version_order(), Some((0, Ordering::Greater))),
            ValueTransition::Minor => matches!(self.version_order(), Some((1.., Ordering::Greater))),
            ValueTransition::Grown => self.after.is_some_and(|after| {
                let new = as_document(after.content());
                !denies(&new)
                    && self
                        .before
                        .is_none_or(|before| covers(&new, &as_document(before.content())))
            }),
            ValueTransition::AsFrequent => self.gap_order().is_some_and(Ordering::is_le),
            ValueTransition::Rarer => self.gap_order().is_some_and(Ordering::is_gt),
            ValueTransition::Any => true,
        }
    }

    /// How the longest gap of the new schedule compares with that of the old one.
    fn gap_order(self) -> Option<Ordering> {
        let gap = |side: &TerraformValue| Schedule::parse(side.literal()?.as_str()?).ok()?.longest_gap();
        Some(gap(self.after?)?.secs().cmp(&gap(self.before?)?.secs()))
    }

    /// The first part in which two versions of one product differ, and how the new one compares there.
    fn version_order(self) -> Option<(usize, Ordering)> {
        let old = plain_text(self.before?.literal()?);
        let new = plain_text(self.after?.literal()?);
        let parts = old.split(['.', '_']).zip(new.split(['.', '_']));
        let numbers = parts.skip_while(|(old, new)| old == new && old.parse::<u64>().is_err());
        match numbers.enumerate().find(|(_, (old, new))| old != new) {
            Some((at, (old, new))) => Some((at, new.parse::<u64>().ok()?.cmp(&old.parse().ok()?))),
            None => Some((0, Ordering::Equal)),
        }
    }
}

/// A number, a time in seconds, a switch or a level as a number. No value is zero.
pub(super) fn level(value: Option<&TerraformValue>) -> Option<f64> {
    let Some(value) = value else { return Some(0.0) };
    let text = plain_text(value.literal()?).to_ascii_lowercase();
    let named = LEVELS
        .iter()
        .zip(0u8..)
        .find(|(words, _)| words.contains(&text.as_str()));
    named
        .map(|(_, level)| f64::from(level))
        .or_else(|| text.strip_suffix('s').unwrap_or(&text).parse().ok())
}

/// Whether a value is absent, or what providers store for an argument that nobody set.
pub(super) fn is_unset(value: Option<&TerraformValue>) -> bool {
    level(value) == Some(0.0)
}

/// Policies are JSON inside a string.
fn as_document(value: &Value) -> Cow<'_, Value> {
    let text = value.as_str().filter(|text| text.starts_with('{'));
    text.and_then(|text| serde_json::from_str(text).ok())
        .map_or(Cow::Borrowed(value), Cow::Owned)
}

/// Whether `new` differs from `old` only by more items in lists. IAM takes a single item for a list of one.
fn covers(new: &Value, old: &Value) -> bool {
    match (new, old) {
        (Value::Array(new), Value::Array(old)) => {
            let kept: BTreeSet<String> = new.iter().map(Value::to_string).collect();
            old.iter()
                .all(|item| kept.contains(&item.to_string()) || new.iter().any(|own| covers(own, item)))
        }
        (_, Value::Array(old)) => old.iter().all(|item| covers(new, item)),
        (Value::Array(new), _) => new.iter().any(|item| covers(item, old)),
        (Value::Object(new), Value::Object(old)) => {
            new.len() == old.len()
                && old
                    .iter()
                    .all(|(key, old)| new.get(key).is_some_and(|new| covers(new, old)))
        }
        _ => new == old,
    }
}

/// In a policy with `Deny`, `NotAction` or the like, a longer list can allow less.
fn denies(policy: &Value) -> bool {
    match policy {
        Value::Object(fields) => fields.iter().any(|(key, field)| key.contains("Not") || denies(field)),
        Value::Array(items) => items.iter().any(denies),
        other => other == "Deny",
    }
}

/// Whether a value switches a protection on, or is a policy that only gives rights to named principals.
pub(super) fn is_additive(value: &TerraformValue) -> bool {
    match &*as_document(value.content()) {
        policy @ Value::Object(_) => !denies(policy) && !is_public(policy),
        _ => level(Some(value)).is_some_and(|level| level > 0.0),
    }
}

fn is_public(policy: &Value) -> bool {
    match policy {
        Value::Array(statements) => statements.iter().any(is_public),
        Value::Object(_) => policy["Principal"].to_string().contains("\"*\"") || is_public(&policy["Statement"]),
        _ => false,
    }
}
