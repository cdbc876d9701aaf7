//! An assessment as a value. This is also its JSON, so fields may be added but not changed.

use schemars::JsonSchema;
use serde::Serialize;

use super::condition::{LagCondition, TimeCondition};
use crate::assess::derivation::{Derivation, Role, Term};
use crate::assess::levels::Level;
use crate::assess::migrations::PendingMigration;
use crate::assess::requirement::Requirement;
use crate::assess::state::State;
use crate::assess::time::{Bound, Millis, Time};
use crate::blueprint::raw::Basis;
use crate::blueprint::raw::accepted_risks::AcceptedRisk;
use crate::document::Path;

/// The version of the JSON.
pub(crate) const SCHEMA: &str = "hagen.dev/assessment/v1";

/// The outage and the data loss in each scenario, compared with the objectives.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct Assessment {
    /// The version of this format.
    #[schemars(extend("const" = SCHEMA))]
    pub schema: &'static str,
    pub system: String,
    pub environment: Option<String>,
    /// All services and datastores.
    pub items: Vec<String>,
    /// The parts of the system that no scenario covers (`assessment.unread`).
    pub unread: Vec<String>,
    pub scenarios: Vec<Scenario>,
    /// Empty if only some scenarios were asked for.
    pub availability: Vec<Availability>,
    /// The declared objectives that were not checked. Empty if only some scenarios were asked for.
    pub unjudged: Vec<UnjudgedTarget>,
    /// The services whose results count only the known dependencies, although they may have more.
    #[serde(rename = "unreadReferences")]
    pub unread_references: Vec<UnreadReference>,
    /// The entries of `stores` that no service is known to call.
    #[serde(rename = "uncalledStores")]
    pub uncalled_stores: Vec<String>,
    /// The clusters that have `migrateFrom`. Absent if there are none.
    #[serde(default, rename = "pendingMigrations", skip_serializing_if = "Vec::is_empty")]
    pub pending_migrations: Vec<PendingMigration>,
    /// The answer to `--lose` and `--load`. `scenarios` is empty then.
    pub state: Option<WhatIf>,
}

/// The system after some losses and under some load, once the controllers have acted and before any manual step.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[schemars(rename = "State")]
pub(crate) struct WhatIf {
    #[serde(flatten)]
    pub state: State,
    /// The rows of the scenarios for these nodes, zones or regions. For `--load 2x` alone, those of `overload`.
    pub rows: Vec<Row>,
}

/// One kind of failure.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct Scenario {
    pub id: &'static str,
    pub title: &'static str,
    /// The key of `objectives.scenarios` that contains its objectives.
    pub targets: &'static str,
    pub rows: Vec<Row>,
    /// The effects of a second failure before the first is repaired. These rows have no objectives.
    pub second: Vec<Row>,
}

/// The services and datastores that have the same results and objectives after one fault.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct Row {
    /// The item that fails, if the scenario has several cases.
    pub of: Option<String>,
    pub fault: String,
    /// The derivation is that of the first item.
    pub items: Vec<String>,
    /// For how long some requests fail.
    pub outage: Figure,
    /// The outage that the fault causes in these items themselves, apart from what they call, if it is notable.
    #[serde(skip)]
    pub own_outage: Option<Derivation>,
    /// The period of writes that is lost. Set only for datastores with durable data.
    pub loss: Option<Figure>,
    /// Whether they go on with less than their full function.
    pub degraded: bool,
    pub notes: Vec<String>,
}

/// A derived time, compared with its objective.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct Figure {
    #[serde(flatten)]
    pub derivation: Derivation,
    /// The formula that combines the steps.
    pub source: &'static str,
    pub target: Option<Target>,
    pub verdict: Verdict,
    /// The estimated inputs on the longest path.
    pub guesses: Vec<String>,
    /// The ids of the steps whose upper end is only what a vendor calls typical. An incident may last longer.
    #[serde(rename = "vendorTypical")]
    pub vendor_typical: Vec<String>,
    /// If it is set, the time is unknown and the objective is met only under this condition.
    pub condition: Option<LagCondition>,
    /// If there are any, only durations are missing, and the objective is met if they are this short. The verdict is
    /// then `unknown`, or `holds` with `--accept-conditions`.
    pub conditions: Vec<TimeCondition>,
    /// Set if `policy.accept` covers an objective that is missed or unknown. The verdict stays.
    pub accepted: Option<Acceptance>,
    /// Changes that would help to meet a missed objective. Null if hagen did not search.
    #[serde(rename = "mends")]
    pub remediations: Option<Remediations>,
    /// With `--solve`: the range of each field in which the objective is met.
    pub ranges: Vec<Range>,
    /// Set if a PostgreSQL under `stores` misses the objective for lack of a failover or a WAL archive.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub advice: Option<FigureAdvice>,
}

/// A fix that takes more than a new value.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct FigureAdvice {
    /// The field that describes the cause.
    pub field: String,
    pub fix: String,
}

/// An RTO or an RPO.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
pub(crate) struct Target {
    pub seconds: Millis,
    /// The field that sets it.
    pub source: String,
    #[serde(skip)]
    pub at: Path,
}

/// A declared objective that was not checked. It neither passes nor fails.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct UnjudgedTarget {
    /// The field that sets it.
    pub source: String,
    /// Such as `5m` or `99.9%`.
    pub value: String,
    pub reason: String,
}

/// One reason why a service may have more dependencies than are known.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct UnreadReference {
    pub item: String,
    /// The field that says so. It belongs to the item or to one of its dependencies.
    pub source: String,
    pub reason: String,
    #[serde(skip)]
    pub cause: UnreadCause,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum UnreadCause {
    /// An entry of the service's `unread`.
    Listed,
    /// The service's variables do not agree with its `needs`.
    Wiring,
    /// It depends on a service with one of the other causes.
    Dependency,
}

/// The result of comparing the worst case with the objective.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, serde::Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Verdict {
    NoTarget,
    Holds,
    /// The known steps fit, and a field is missing for the rest.
    Unknown,
    Fails,
}

/// The best changes of one field. Both are null if no single field helps.
#[derive(Debug, Clone, Default, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "Mends")]
pub(crate) struct Remediations {
    pub gains_most: Option<Change>,
    /// The smallest change with which the objective is met.
    pub smallest: Option<Change>,
}

/// Another value for one field.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub(crate) struct Change {
    pub field: String,
    /// As YAML.
    pub value: String,
    /// The outage or data loss of the row's first item after the change.
    #[serde(flatten)]
    pub time: Time,
    pub source: &'static str,
    /// The other objective of the row, RTO or RPO, if the change leaves it met only under a condition.
    #[serde(skip)]
    pub weakens: Option<&'static str>,
}

impl Change {
    /// What a change that is enough achieves, and what remains. It completes "Setting this …".
    pub(crate) fn describe_effect(&self) -> String {
        let effect = match self.time.bound {
            Bound::Unknown => "meets the objective if the steps without a known duration are short enough".to_owned(),
            Bound::Known | Bound::Unbounded => format!("meets the objective (result: {})", self.time),
        };
        match self.weakens {
            Some(other) => format!("{effect}, but the {other} is then met only under a condition"),
            None => effect,
        }
    }
}

/// The values of one field with which an objective is met if no other field changes.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct Range {
    pub field: String,
    pub now: String,
    /// Such as `≤ 45s`. Null if no valid value is enough.
    pub holds: Option<String>,
    /// Of two ranges of one field, the narrower has the lower position.
    #[serde(skip)]
    pub position: Option<u64>,
}

/// The services and datastores that have the same availability results.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Availability {
    pub items: Vec<String>,
    /// The objective in percent.
    pub target: f64,
    /// The downtime that it allows in its window.
    pub budget: Millis,
    pub source: String,
    /// The composite service level of the request path. SLAs promise only credits, so a lower value is no failure.
    pub levels: Level,
    /// Null without `assessment.frequency`.
    pub expected: Option<Expected>,
    /// The longest outage among the scenarios that have an objective or a frequency.
    pub worst_event: Option<Event>,
}

/// The downtime in one window, from how often each scenario happens.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct Expected {
    #[serde(flatten)]
    pub downtime: Time,
    /// The availability with the typical downtime.
    pub percent: Option<f64>,
    pub source: &'static str,
    /// The typical downtime against the budget.
    pub verdict: Verdict,
    pub guessed: bool,
    pub events: Vec<Event>,
    /// The scenarios that cause an outage and have no frequency.
    pub uncounted: Vec<&'static str>,
}

/// The downtime that one scenario causes.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct Event {
    pub scenario: &'static str,
    pub of: Option<String>,
    #[serde(flatten)]
    pub time: Time,
    pub source: String,
}

impl Verdict {
    pub(crate) fn from_time(time: Time, target: Option<Millis>) -> Self {
        match target {
            None => Self::NoTarget,
            Some(target) if time.bound == Bound::Unbounded || time.worst > target => Self::Fails,
            Some(_) if time.bound == Bound::Unknown => Self::Unknown,
            Some(_) => Self::Holds,
        }
    }
}

fn unique_strings<'a>(all: impl Iterator<Item = &'a String>) -> Vec<String> {
    let mut seen = std::collections::BTreeSet::new();
    all.filter(|text| seen.insert(*text)).cloned().collect()
}

/// The reason why a missed objective does not fail the run.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct Acceptance {
    pub risks: Vec<AcceptedRisk>,
    /// The conditions on the rest of the outage, which these risks do not cause.
    pub conditions: Vec<TimeCondition>,
}

impl Figure {
    pub(crate) fn new(derivation: Derivation, target: Option<Target>) -> Self {
        let inputs = derivation
            .steps
            .iter()
            .filter(|step| step.role == Role::Decides)
            .flat_map(|step| &step.inputs);
        let guesses = unique_strings(
            inputs
                .filter(|input| input.basis == Some(Basis::Guess))
                .map(|input| &input.field),
        );
        let typical = derivation.counted_steps().filter(|step| step.is_vendor_typical);
        let vendor_typical = unique_strings(typical.map(|step| &step.id));
        let limit = target.as_ref().map(|target| target.seconds);
        let condition = limit.and_then(|limit| LagCondition::find(&derivation, limit));
        let verdict = if condition.is_some() {
            Verdict::Holds
        } else if limit == Some(derivation.time.worst) && derivation.counted_steps().any(|step| step.is_never_zero) {
            Verdict::Fails
        } else {
            Verdict::from_time(derivation.time, limit)
        };
        let open_limit = limit.filter(|_| verdict == Verdict::Unknown);
        let conditions = Vec::from_iter(open_limit.and_then(|limit| TimeCondition::find(&derivation, limit)));
        Self {
            derivation,
            source: "the longest path through the steps",
            target,
            verdict,
            guesses,
            vendor_typical,
            advice: None,
            condition,
            conditions,
            accepted: None,
            remediations: None,
            ranges: Vec::new(),
        }
    }

    /// The step without a bound, or else the longest known step that counts.
    pub(crate) fn main_cause(&self) -> Option<&Term> {
        self.derivation
            .counted_steps()
            .max_by_key(|step| (step.time.bound == Bound::Unbounded, step.time.worst))
    }

    /// The lost needs and then the unknown ones, each once.
    pub(crate) fn unmet_needs(&self) -> Vec<&Requirement> {
        let mut unmet: Vec<_> = self.derivation.requirements().filter(|need| need.is_unmet()).collect();
        unmet.sort_by_key(|need| (std::cmp::Reverse(need.status), *need));
        unmet.dedup();
        unmet
    }

    /// The fields that would make it known.
    pub(crate) fn missing_fields(&self) -> Vec<String> {
        unique_strings(self.derivation.counted_steps().flat_map(|step| &step.missing))
    }
}

/// The name of a figure in a sentence, where "the loss of `main`" would read as the failure itself.
pub(crate) fn figure_noun(name: &str) -> &str {
    if name == "loss" { "data loss" } else { name }
}

impl Row {
    /// The outage and the loss, by name.
    pub(crate) fn figures(&self) -> impl Iterator<Item = (&'static str, &Figure)> {
        [("outage", &self.outage)]
            .into_iter()
            .chain(self.loss.iter().map(|loss| ("loss", loss)))
    }
}
