//! Changes to recovery times. They are informational, and count neither as a difference nor as a risk.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::Serialize;

use crate::blueprint::Blueprint;
use crate::render::ArtifactSet;
use crate::state::{Tree, Written};
use crate::verdict::model::Verdict;
use crate::verdict::times::{PATH, RecoveryTimes, SCHEMA, Worst};

/// An outage or a loss whose worst case or verdict changes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct TimeChange {
    /// The id of the scenario in `hagen assess`.
    pub(crate) scenario: String,
    /// The item that fails, if the scenario has several cases.
    pub(crate) of: Option<String>,
    /// `outage` or `loss`.
    pub(crate) figure: &'static str,
    /// The datastores, `tiers.NAME` for the services of a tier, and `services` for the others.
    pub(crate) hits: Vec<String>,
    /// Null if the value is new. A new value is listed only if its objective is missed or cannot be evaluated.
    pub(crate) before: Option<Worst>,
    /// The value for the current blueprint.
    pub(crate) after: Worst,
}

impl TimeChange {
    /// Whether the verdict changes.
    pub(crate) fn changes_verdict(&self) -> bool {
        self.before.is_none_or(|before| before.verdict != self.after.verdict)
    }

    /// All that a reader sees of it, except what it hits.
    fn grouping_key(&self) -> (&str, Option<&str>, &str, Option<Worst>, Worst) {
        (&self.scenario, self.of.as_deref(), self.figure, self.before, self.after)
    }
}

/// The datastores that have moved from `stores` to `postgres` since an earlier JSON record.
pub(super) fn moved_stores<'a>(blueprint: &'a Blueprint, record: &str) -> Vec<&'a str> {
    let names = blueprint.postgres.iter().map(|cluster| cluster.name.as_str());
    names
        .filter(|name| blueprint.declared_store(name).is_none() && record.contains(&format!("\"stores.{name}\"")))
        .collect()
}

/// Renames those datastores in the record. Otherwise each of their old misses would count as a new one.
pub(super) fn with_current_names(blueprint: &Blueprint, record: &str) -> String {
    let moved = moved_stores(blueprint, record);
    let mut record = record.to_owned();
    for name in moved {
        // A name stands alone, or starts the path of a field.
        for end in ['"', '.'] {
            record = record.replace(&format!("\"stores.{name}{end}"), &format!("\"postgres.{name}{end}"));
        }
    }
    record
}

pub(super) fn parse_times(text: &str) -> Option<RecoveryTimes> {
    serde_json::from_str::<RecoveryTimes>(text)
        .ok()
        .filter(|times| times.schema == SCHEMA)
}

/// The changes since a tree, or a note that says why they are not known.
pub(crate) fn compare_times(blueprint: &Blueprint, set: &ArtifactSet, tree: &Tree) -> Result<Vec<TimeChange>, String> {
    let Some(rendered) = set.get(PATH).filter(|_| matches!(tree.written, Written::By { .. })) else {
        return Ok(Vec::new());
    };
    let lacks = |whose: &str| format!("recovery times are not compared, because {whose} has no readable {PATH}");
    let before = tree
        .files
        .get(PATH)
        .and_then(|(_, text)| parse_times(&with_current_names(blueprint, text)))
        .ok_or_else(|| lacks(&tree.source))?;
    Ok(time_changes(
        &before,
        &parse_times(&rendered.text).ok_or_else(|| lacks("the new rendered output"))?,
    ))
}

/// Verdicts that turn come first, the worst on top. Only numbers come from the former tree, which anybody may have edited.
fn time_changes(former: &RecoveryTimes, now: &RecoveryTimes) -> Vec<TimeChange> {
    let former: BTreeMap<_, _> = former
        .times
        .iter()
        .map(|old| ((&old.scenario, &old.of, &old.hits), old))
        .collect();
    let mut all: Vec<TimeChange> = Vec::new();
    for new in &now.times {
        let old = former.get(&(&new.scenario, &new.of, &new.hits));
        let figures = [
            ("outage", old.map(|old| old.outage), Some(new.outage)),
            ("loss", old.and_then(|old| old.loss), new.loss),
        ];
        for (figure, before, after) in figures {
            let differs = |after: &Worst| {
                before.map_or(after.verdict > Verdict::Holds, |before| {
                    *after
                        != Worst {
                            target: after.target,
                            ..before
                        }
                })
            };
            let Some(after) = after.filter(differs) else { continue };
            let scenario = new.scenario.clone();
            let of = new.of.clone();
            let hits = vec![new.hits.clone()];
            let change = TimeChange {
                scenario,
                of,
                figure,
                hits,
                before,
                after,
            };
            match all
                .iter()
                .position(|known| known.grouping_key() == change.grouping_key())
            {
                Some(at) => all[at].hits.extend(change.hits),
                None => all.push(change),
            }
        }
    }
    all.sort_by_key(|change| std::cmp::Reverse(change.changes_verdict().then_some(change.after.verdict)));
    all
}
