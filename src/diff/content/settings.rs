//! Finds the settings in which two parsed files differ, and asks a rule about each.

use std::collections::BTreeSet;

use serde_json::Value;
use similar::{ChangeTag, TextDiff};

use crate::diff::{Change, ChangeKind, Risk, RiskRating};

/// A setting that differs, or a group of settings that only one side has.
#[derive(Clone, Copy)]
pub(crate) struct SettingEdit<'a> {
    pub path: &'a [&'a str],
    pub before: Option<&'a Value>,
    pub after: Option<&'a Value>,
    /// All settings before the edit.
    pub old: &'a Value,
    /// All settings after it.
    pub new: &'a Value,
}

/// Rates an edit. After `None`, a group is rated setting by setting, and a setting stays unrated.
pub(crate) type SettingRule<'r> = &'r dyn Fn(&SettingEdit<'_>) -> Option<RiskRating>;

impl SettingEdit<'_> {
    pub(super) const fn is_added(&self) -> bool {
        self.before.is_none()
    }

    pub(super) const fn is_removed(&self) -> bool {
        self.after.is_none()
    }

    /// The old and the new value as text. An absent one is empty.
    pub(super) fn texts(&self) -> [String; 2] {
        [self.before, self.after].map(|side| side.map(plain_text).unwrap_or_default())
    }

    /// Whether a number falls, with `default` for an absent side. `None` if a side is no number.
    pub(super) fn falls(&self, default: u64) -> Option<bool> {
        let number = |side: Option<&Value>| side.map_or(Some(default), |value| plain_text(value).parse().ok());
        Some(number(self.after)? < number(self.before)?)
    }

    /// Whether every old item of a list is still there.
    pub(super) fn keeps_items(&self) -> bool {
        items_beyond(self.before, self.after).is_empty()
    }
}

/// The items of a list. A single value is a list of one.
pub(super) fn list_items(value: Option<&Value>) -> &[Value] {
    match value {
        Some(Value::Array(items)) => items,
        Some(value) => std::slice::from_ref(value),
        None => &[],
    }
}

/// The items of `list` that `other` lacks.
pub(super) fn items_beyond(list: Option<&Value>, other: Option<&Value>) -> Vec<String> {
    let known: BTreeSet<String> = list_items(other).iter().map(plain_text).collect();
    list_items(list)
        .iter()
        .map(plain_text)
        .filter(|item| !known.contains(item))
        .collect()
}

pub(super) fn plain_text(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

/// Whether a list of names, separated by spaces, has a name. `log_*` stands for all names with that prefix.
pub(super) fn is_listed(list: &str, name: &str) -> bool {
    list.split_whitespace().any(|item| {
        item.strip_suffix('*')
            .map_or(item == name, |prefix| name.starts_with(prefix))
    })
}

/// One change for each setting that differs.
pub(crate) fn compare_settings(old: &Value, new: &Value, rule: SettingRule<'_>) -> Vec<Change> {
    let mut changes = Vec::new();
    collect_changes(
        &SettingEdit {
            path: &[],
            before: Some(old),
            after: Some(new),
            old,
            new,
        },
        rule,
        &mut changes,
    );
    changes
}

fn collect_changes(edit: &SettingEdit<'_>, rule: SettingRule<'_>, changes: &mut Vec<Change>) {
    if edit.before == edit.after {
        return;
    }
    let [old, new] = [edit.before, edit.after].map(|side| side.and_then(Value::as_object));
    let rating = if old.is_some() && new.is_some() {
        None
    } else {
        rule(edit)
    };
    let is_group = [edit.before, edit.after].into_iter().flatten().all(Value::is_object);
    let keys: BTreeSet<&String> = old.into_iter().chain(new).flat_map(|group| group.keys()).collect();
    if rating.is_some() || !is_group || keys.is_empty() {
        let what = match (edit.before, edit.after) {
            (None, _) => ChangeKind::Missing,
            (_, None) => ChangeKind::Left,
            _ => ChangeKind::Changed,
        };
        let before = edit.before.cloned();
        let after = edit.after.cloned();
        let graded = rating.unwrap_or_else(unknown_setting);
        changes.push(Change {
            at: edit.path.join("."),
            what,
            before,
            after,
            owner: None,
            graded,
        });
        return;
    }
    for key in keys {
        let path = [edit.path, &[key.as_str()]].concat();
        let [before, after] = [old, new].map(|group| group.and_then(|group| group.get(key)));
        collect_changes(
            &SettingEdit {
                path: &path,
                before,
                after,
                ..*edit
            },
            rule,
            changes,
        );
    }
}

/// A change that holds the lines in which two texts differ.
pub(super) fn text_change(at: &str, before: &str, after: &str, graded: RiskRating) -> Change {
    let diff = TextDiff::from_lines(before, after);
    let [before, after] = [ChangeTag::Delete, ChangeTag::Insert].map(|tag| {
        let lines = diff.iter_all_changes().filter(|line| line.tag() == tag);
        Some(Value::from(lines.map(|line| line.to_string()).collect::<String>()))
    });
    Change {
        at: at.to_owned(),
        what: ChangeKind::Changed,
        before,
        after,
        owner: None,
        graded,
    }
}

pub(super) fn unknown_setting() -> RiskRating {
    RiskRating::unrated("hagen does not know the effect of this setting")
}

pub(super) fn comments_only() -> RiskRating {
    RiskRating::new(Risk::Metadata, "only comments or notation change")
}

pub(super) fn shorter_retention() -> RiskRating {
    RiskRating::new(
        Risk::DataLoss,
        "the retention is shorter: the next run deletes the older backups",
    )
    .by("keep the retention, or first copy the backups that you still need")
}

pub(super) fn longer_retention() -> RiskRating {
    RiskRating::new(Risk::Reload, "backups are kept at least as long as before")
}

pub(super) fn moved_backups() -> RiskRating {
    RiskRating::new(
        Risk::DataLoss,
        "a destination is removed or moved: a restore no longer finds the backups in it",
    )
    .by("add the new destination first, and remove the old one when the new one covers the retention")
}

pub(crate) fn rarer_backups() -> RiskRating {
    RiskRating::new(
        Risk::DataLoss,
        "backups become less frequent, and a restore loses all writes since the last one",
    )
}

pub(crate) fn changed_passphrase() -> RiskRating {
    RiskRating::new(
        Risk::DataLoss,
        "the existing backups can be read only with the passphrase that encrypted them",
    )
    .by("keep the old Secret, and make sure that a new Secret contains the same passphrase")
}

pub(crate) fn other_database() -> RiskRating {
    RiskRating::new(
        Risk::DataLoss,
        "clients are sent to another database, which lacks the current data",
    )
    .by("keep the name, or rename the database with `ALTER DATABASE` while its clients are stopped")
}

pub(super) fn new_destination() -> RiskRating {
    RiskRating::new(Risk::Reload, "backups go to one more destination")
}

pub(super) fn moved_address() -> RiskRating {
    RiskRating::new(
        Risk::Outage,
        "clients and peers that use the old address or port cannot connect",
    )
    .by("change them in the same maintenance window")
}

pub(super) fn changed_login() -> RiskRating {
    RiskRating::new(
        Risk::Outage,
        "clients and peers with the old login or TLS settings may be refused",
    )
    .by("put the new accounts and certificates in place first")
}
