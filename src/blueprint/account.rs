//! The fields for the loss of the account: its targets, and what protects a destination.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::raw::Target;
use crate::document::de::TypeError;
use crate::document::node::{Node, NodeKind};
use crate::document::{Path, Step};

/// The scenario's key in `objectives.scenarios`.
pub(crate) const ACCOUNT_LOSS: &str = "account-loss";

#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct DestinationExtensions {
    /// Whether the bucket belongs to an account or project that the system's administrators do not control. Terraform
    /// does not create such a bucket. Without this field, hagen assumes one account per provider.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub other_account: Option<bool>,
    /// Who can remove the `immutable` lock. This field informs the assessment and does not configure the lock.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lock: Option<LockMode>,
}

impl DestinationExtensions {
    pub(crate) fn is_in_other_account(self) -> bool {
        self.other_account == Some(true)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum LockMode {
    /// Nobody: S3's compliance mode, or a locked retention policy.
    Compliance,
    /// An administrator: S3's governance mode, or a retention policy that is not locked.
    Governance,
}

/// The maps that have a field `scenarios`. `*` stands for every name.
const TARGET_OWNERS: [&[&str]; 8] = [
    &["objectives"],
    &["objectives", "tiers", "*"],
    &["services", "*", "objectives"],
    &["postgres", "*", "objectives"],
    &["redis", "*", "objectives"],
    &["brokers", "*", "objectives"],
    &["stores", "*", "objectives"],
    &["storage", "*", "objectives"],
];

/// The targets for `account-loss`, by the path of their owner. The released maps cannot hold them, because their key is
/// an enum.
#[derive(Debug, Clone, Default)]
pub(crate) struct AccountTargets(pub BTreeMap<Path, Target>);

impl AccountTargets {
    /// Removes them from a tree that has passed the schema.
    pub(super) fn take_from(root: &mut Node) -> Result<Self, TypeError> {
        let mut targets = Self::default();
        for keys in TARGET_OWNERS {
            targets.take_below(root, keys, Path::root())?;
        }
        Ok(targets)
    }

    fn take_below(&mut self, node: &mut Node, keys: &[&str], at: Path) -> Result<(), TypeError> {
        let NodeKind::Map(entries) = &mut node.kind else {
            return Ok(());
        };
        if let [key, rest @ ..] = keys {
            for entry in entries.iter_mut().filter(|entry| *key == "*" || *entry.key == **key) {
                self.take_below(&mut entry.value, rest, at.key(&*entry.key))?;
            }
        } else if let Some(scenarios) = entries.iter_mut().find(|entry| *entry.key == *"scenarios")
            && let NodeKind::Map(targets) = &mut scenarios.value.kind
            && let Some(index) = targets.iter().position(|entry| *entry.key == *ACCOUNT_LOSS)
        {
            self.0.insert(at, Target::deserialize(&targets.remove(index).value)?);
        }
        Ok(())
    }

    pub(super) fn merge_into(&self, blueprint: &mut Value) {
        for (owner, target) in &self.0 {
            let mut place = &mut *blueprint;
            for step in owner.steps() {
                if let Step::Key(key) = step {
                    place = &mut place[key];
                }
            }
            place["scenarios"][ACCOUNT_LOSS] = serde_json::json!(target);
        }
    }
}
