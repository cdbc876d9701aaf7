//! The changes of a plan.

use std::collections::BTreeSet;

use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::Value;

use super::sensitive::withhold;
use super::state::ResourceAddress;
use crate::document::terraform::is_managed;

/// The changes that an apply would make.
pub(crate) struct TerraformPlan {
    pub changes: Vec<ResourceChange>,
    /// The changes made outside Terraform since the state was written.
    pub drift: Vec<ResourceChange>,
    /// The addresses of the providers' actions that the apply runs.
    pub invocations: BTreeSet<String>,
    /// The number of changes that wait for a later plan.
    pub deferred: usize,
    /// Whether it says that it leaves resources out. Terraform before 1.8 and OpenTofu do not say.
    pub is_partial: bool,
}

/// The action on a resource.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum PlannedAction {
    Keep,
    Create,
    Update,
    Replace,
    Delete,
    /// It leaves the state, and goes on existing.
    Forget,
    /// An action of a later version.
    Unknown,
}

/// The change of one resource instance.
#[derive(Deserialize)]
#[serde(from = "WrittenResourceChange")]
pub(crate) struct ResourceChange {
    pub address: ResourceAddress,
    pub action: PlannedAction,
    pub before: Value,
    /// Null if the resource is kept as it is.
    pub after: Value,
    /// Has the form of `after`, with `true` for each value that only the apply decides.
    pub after_unknown: Value,
    /// The arguments that force a replacement.
    pub forced_by: BTreeSet<String>,
    is_managed: bool,
}

#[derive(Deserialize)]
struct WrittenResourceChange {
    address: String,
    #[serde(default)]
    mode: String,
    #[serde(rename = "type")]
    kind: String,
    deposed: Option<String>,
    change: WrittenChange,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct WrittenChange {
    actions: Vec<String>,
    before: Value,
    after: Value,
    after_unknown: Value,
    before_sensitive: Value,
    after_sensitive: Value,
    replace_paths: Option<Vec<Value>>,
}

impl From<WrittenResourceChange> for ResourceChange {
    fn from(written: WrittenResourceChange) -> Self {
        let mut change = written.change;
        for marks in [&change.before_sensitive, &change.after_sensitive] {
            withhold(Some(&mut change.before), Some(&mut change.after), marks);
        }
        let action = match change.actions.iter().map(String::as_str).collect::<Vec<_>>()[..] {
            ["no-op" | "read"] => PlannedAction::Keep,
            ["create"] => PlannedAction::Create,
            ["update"] => PlannedAction::Update,
            ["delete" | "forget", "create"] | ["create", "delete" | "forget"] => PlannedAction::Replace,
            ["delete"] => PlannedAction::Delete,
            ["forget"] => PlannedAction::Forget,
            _ => PlannedAction::Unknown,
        };
        // Later steps of a path can be keys of a sensitive map.
        let forced_by = change
            .replace_paths
            .iter()
            .flatten()
            .filter_map(|path| path[0].as_str());
        Self {
            address: ResourceAddress::new(written.kind, &written.address, written.deposed),
            action,
            forced_by: forced_by.map(str::to_owned).collect(),
            before: change.before,
            after: if action == PlannedAction::Keep {
                Value::Null
            } else {
                change.after
            },
            after_unknown: change.after_unknown,
            is_managed: is_managed(&written.mode),
        }
    }
}

#[derive(Deserialize)]
struct WrittenInvocation {
    address: String,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct WrittenPlan {
    resource_changes: Vec<ResourceChange>,
    resource_drift: Vec<ResourceChange>,
    action_invocations: Vec<WrittenInvocation>,
    deferred_changes: Vec<IgnoredAny>,
    complete: Option<bool>,
}

impl From<WrittenPlan> for TerraformPlan {
    fn from(written: WrittenPlan) -> Self {
        let managed = |changes: Vec<ResourceChange>| changes.into_iter().filter(|change| change.is_managed).collect();
        Self {
            changes: managed(written.resource_changes),
            drift: managed(written.resource_drift),
            invocations: written
                .action_invocations
                .into_iter()
                .map(|action| action.address)
                .collect(),
            deferred: written.deferred_changes.len(),
            is_partial: written.complete == Some(false),
        }
    }
}
