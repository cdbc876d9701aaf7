//! `plan.json`: the steps of a recovery, with the digests that tell when they are stale.

pub(super) mod upgrade;

use std::collections::BTreeMap;

use anyhow::bail;
use serde::{Deserialize, Serialize};

use crate::blueprint::version::VERSION;
use crate::procedure::Procedure;
use crate::procedure::intent::RecoveryStage;
use crate::write::digest;

/// The name of the file.
pub(crate) const PLAN: &str = "plan.json";
/// The version of its form.
pub(crate) const FORMAT: u32 = 2;

/// A plan as it lies in its directory. All paths start there.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct SavedPlan {
    pub format: u32,
    pub hagen: String,
    /// The digest of each file and directory that it was made from.
    pub sources: BTreeMap<String, String>,
    /// The directory of the blueprint.
    pub home: String,
    /// The copies of the blueprint and its overlays, in their order.
    pub inputs: Vec<String>,
    /// The copies of the overlays that correct the new region.
    pub corrections: Vec<String>,
    /// The digest of each directory that was written.
    pub parts: BTreeMap<String, String>,
    pub allows_drills: bool,
    /// The days between two drills of each name.
    pub drills: BTreeMap<String, u64>,
    pub namespace: String,
    pub procedure: Procedure,
}

/// The overlays that make a stage of the blueprint. The user's corrections are about the new region.
pub(crate) fn overlay_paths(stage: RecoveryStage, corrections: &[String]) -> Vec<String> {
    let corrections = corrections.iter().filter(|_| stage != RecoveryStage::Alone).cloned();
    [format!("overlays/{}.yaml", stage.name())]
        .into_iter()
        .chain(corrections)
        .collect()
}

impl SavedPlan {
    pub(crate) fn parse(bytes: &[u8]) -> anyhow::Result<Self> {
        let value: serde_json::Value = serde_json::from_slice(bytes)?;
        if value["format"]
            .as_u64()
            .is_some_and(|format| format > u64::from(FORMAT))
        {
            bail!(
                "hagen {} wrote it in a format that this hagen, {VERSION}, cannot read",
                value["hagen"]
            );
        }
        let mut saved: Self = serde_json::from_value(value)?;
        upgrade::upgrade_procedure(&mut saved.procedure, saved.format);
        Ok(saved)
    }

    /// Identifies the recovery. It does not depend on the new region, so planning again keeps what is done.
    pub(crate) fn run_id(&self) -> String {
        let Procedure {
            system,
            environment,
            epoch,
            intent,
            ..
        } = &self.procedure;
        let identity = match &intent.restore {
            Some(target) => serde_json::json!([system, environment, epoch, target.cluster, target.moment()]),
            None if intent.migrate.is_some() => serde_json::json!([system, environment, epoch, intent.migrate]),
            None => match &intent.rollback {
                Some(target) => serde_json::json!([system, environment, epoch, {"rollback": target.cluster}]),
                None => serde_json::json!([system, environment, epoch, intent.lost, intent.to]),
            },
        };
        digest(identity.to_string().as_bytes())[..12].to_owned()
    }

    /// The part of the id that the objects of a restore or a migration have in their names.
    pub(crate) fn short_id(&self) -> String {
        self.run_id()[..8].to_owned()
    }

    /// The name of the new region, or nothing. What was done for one new region does not count for another.
    pub(crate) fn new_region(&self) -> &str {
        self.procedure.intent.new.as_ref().map_or("", |new| &new.name)
    }
}
