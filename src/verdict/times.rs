//! The worst cases of an assessment, as a rendered tree keeps them for `hagen diff`.
//!
//! The list names no service. So it does not grow with their number, and most changes of a service leave it alone.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::model::{Assessment, Figure, Verdict};
use crate::assess::time::Bound;
use crate::blueprint::{Blueprint, ItemRef};

/// The path of the file in a tree.
pub(crate) const PATH: &str = "recovery-times.json";
/// The version of its format.
pub(crate) const SCHEMA: &str = "hagen.dev/recovery-times/v1";

/// The content of the file.
#[derive(Serialize, Deserialize)]
pub(crate) struct RecoveryTimes {
    pub schema: String,
    pub times: Vec<RecoveryTimeEntry>,
}

/// The outage and data loss of one datastore, or of the services of one tier, after one fault.
#[derive(Serialize, Deserialize)]
pub(crate) struct RecoveryTimeEntry {
    pub scenario: String,
    pub of: Option<String>,
    /// A datastore, `tiers.NAME`, or `services` for those without a tier.
    pub hits: String,
    pub outage: Worst,
    pub loss: Option<Worst>,
}

/// The worst case of an outage or a loss.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub(crate) struct Worst {
    /// Rounded up. An unknown time counts only its known steps, and an unbounded time is 0.
    pub seconds: u64,
    pub bound: Bound,
    /// In seconds: the strictest objective that has this verdict.
    pub target: Option<u64>,
    pub verdict: Verdict,
}

impl Worst {
    fn new(figure: &Figure) -> Self {
        let time = figure.derivation.time;
        Self {
            seconds: if time.bound == Bound::Unbounded {
                0
            } else {
                time.worst.0.div_ceil(1000)
            },
            bound: time.bound,
            target: figure.target.as_ref().map(|target| target.seconds.0.div_ceil(1000)),
            verdict: figure.verdict,
        }
    }

    /// The longer time with the worse verdict.
    fn or_worse(self, other: Self) -> Self {
        let (bound, seconds) = (self.bound, self.seconds).max((other.bound, other.seconds));
        Self {
            bound,
            seconds,
            ..std::cmp::max_by_key(self, other, |worst| (worst.verdict, Reverse(worst.target)))
        }
    }
}

impl RecoveryTimes {
    pub(crate) fn new(blueprint: &Blueprint, assessment: &Assessment) -> Self {
        let tier = |service: &crate::blueprint::Service| {
            let group = service
                .spec
                .tier
                .as_ref()
                .map_or_else(|| "services".to_owned(), |tier| format!("tiers.{tier}"));
            (ItemRef::Service(&service.name).to_string(), group)
        };
        let groups: BTreeMap<String, String> = blueprint.services.iter().chain(&blueprint.jobs).map(tier).collect();
        let mut times = Vec::new();
        for scenario in &assessment.scenarios {
            let mut worst = BTreeMap::new();
            for row in &scenario.rows {
                let outage = Worst::new(&row.outage);
                let loss = row.loss.as_ref().map(Worst::new);
                for hits in row
                    .items
                    .iter()
                    .map(|item| groups.get(item).unwrap_or(item))
                    .collect::<BTreeSet<_>>()
                {
                    let known = worst.entry((&row.of, hits)).or_insert((outage, loss));
                    known.0 = outage.or_worse(known.0);
                    known.1 = loss.into_iter().chain(known.1).reduce(Worst::or_worse);
                }
            }
            for ((subject, hits), (outage, loss)) in worst {
                times.push(RecoveryTimeEntry {
                    scenario: scenario.id.to_owned(),
                    of: subject.clone(),
                    hits: hits.clone(),
                    outage,
                    loss,
                });
            }
        }
        Self {
            schema: SCHEMA.to_owned(),
            times,
        }
    }
}
