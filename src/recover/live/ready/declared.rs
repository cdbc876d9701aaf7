//! The readiness of the entries of `stores`. hagen cannot ask them, so none that a recovery needs counts as ready.

use super::result::{ReadyResult, ReadyTopic};
use crate::blueprint::Blueprint;
use crate::procedure::declared::{StoreMethod, StoreMove, list_moves};
use crate::procedure::intent::Intent;
use crate::recover::live::executor::CheckResult;

pub(crate) fn judge_stores(blueprint: &Blueprint, intent: &Intent) -> Vec<ReadyResult> {
    let unasked = || {
        CheckResult::Unknown(
            "hagen cannot query a datastore that is declared under `stores`; check it with its own tools".to_owned(),
        )
    };
    let judge = |change: &StoreMove<'_>| {
        let item = change.item();
        let StoreMove { from, to, .. } = change;
        Some(match &change.method {
            StoreMethod::Stay | StoreMethod::StartEmpty | StoreMethod::Copy => return None,
            StoreMethod::Promote(_) => {
                ReadyTopic::Standby.judge(format!("{item} in {to} follows its primary"), unasked())
            }
            StoreMethod::Restore(backup, _) => {
                ReadyTopic::Archive.judge(format!("the backup {backup} of {item} can be restored"), unasked())
            }
            StoreMethod::GiveUp(need) => {
                ReadyTopic::Standby.judge(format!("{item} outlives {from}"), CheckResult::No(need.reason.clone()))
            }
        })
    };
    list_moves(blueprint, intent).iter().filter_map(judge).collect()
}
