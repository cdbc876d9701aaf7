//! The answer to `--lose` and `--load`.

use schemars::JsonSchema;
use serde::Serialize;

use super::span::CountRange;
use crate::blueprint::units::exact_decimal;

/// The system after some losses and under some load, once the controllers have acted and before any manual step.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct State {
    /// The losses, as in `--lose`.
    pub lost: Vec<String>,
    /// The multiple of the declared load, as in `--load`.
    pub load: Option<String>,
    /// The regions, the primary first.
    pub regions: Vec<RegionState>,
    /// The limits, in the order in which a rising load breaks them.
    pub limits: Vec<Limit>,
}

impl State {
    /// All limits if a load was asked for, and otherwise those that the losses break.
    pub(crate) fn deciding_limits(&self) -> impl Iterator<Item = &Limit> {
        self.limits
            .iter()
            .filter(|limit| self.load.is_some() || limit.outcome > limit.before.max(Survival::Unknown))
    }

    /// The worst outcome.
    pub(crate) fn outcome(&self) -> Survival {
        let items = self
            .regions
            .iter()
            .flat_map(|region| &region.items)
            .map(|item| item.outcome);
        let unjudged = (self.load.is_some() && self.limits.is_empty()).then_some(Survival::Unknown);
        let limits = self.deciding_limits().map(|limit| limit.outcome).chain(unjudged);
        items.chain(limits).max().unwrap_or(Survival::Holds)
    }
}

/// Whether something keeps serving.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Survival {
    /// Serves in every case.
    Holds,
    /// The blueprint does not say enough.
    Unknown,
    /// Depends on the placement of pods and primaries.
    MayFail,
    /// Fails in every case.
    Fails,
}

impl Survival {
    const fn least_interruption(self) -> Interruption {
        match self {
            Self::Holds => Interruption::None,
            Self::Unknown | Self::MayFail => Interruption::Possible,
            Self::Fails => Interruption::Certain,
        }
    }

    /// Whether a count reaches what is needed.
    pub(super) const fn from_count(count: CountRange, needed: u64) -> Self {
        match (count.least >= needed, count.most >= needed) {
            (true, _) => Self::Holds,
            (false, true) => Self::MayFail,
            (false, false) => Self::Fails,
        }
    }
}

/// Whether an item serves nothing for a time, by its own loss or by that of a dependency.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Interruption {
    /// At most the requests to lost pods fail.
    None,
    /// Depends on places or times that are not known.
    Possible,
    /// Follows from the known places.
    Certain,
}

/// One region after the losses.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct RegionState {
    /// The region's name.
    pub name: String,
    /// Whether all of its zones are lost. It then lists only the items that no other region takes over by itself.
    pub lost: bool,
    /// Whether the losses take anything from it.
    pub damaged: bool,
    /// The pods and the programs on hosts.
    pub parts: Vec<Replicas>,
    /// All unschedulable pods; null in a region without pods.
    pub unplaced: Option<Count>,
    /// The datastores and services.
    pub items: Vec<Serving>,
}

/// The instances of one workload, Redis shard or program on hosts.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct Replicas {
    /// The field that it comes from, and the number of a shard.
    pub name: String,
    /// The Deployment or StatefulSet; for a shard, that of the declared primary. Null on hosts.
    pub object: Option<String>,
    /// Instances before the losses.
    pub before: Count,
    /// Instances that survive the losses.
    pub left: Count,
    /// Instances after Kubernetes has replaced what it can.
    pub running: Count,
    /// Unschedulable pods; null on hosts.
    pub unplaced: Option<Count>,
    /// Evictions that the disruption budget still allows; null on hosts.
    pub headroom: Option<Count>,
    /// The percentage of the load that the pods carry until the lost ones are replaced; only for services.
    pub capacity: Option<Count>,
}

/// Whether a datastore, a service or a route to them still serves.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct Serving {
    /// The blueprint field, such as `postgres.main`.
    pub name: String,
    /// Whether it serves.
    pub outcome: Survival,
    /// With the outcome `holds`, an interruption ends by itself.
    pub interruption: Interruption,
    /// The reason.
    pub because: String,
    /// The votes that a failover needs.
    pub quorum: Option<Quorum>,
    /// The primaries of a Redis datastore in each zone that is left.
    pub primaries: Vec<Primaries>,
}

impl Serving {
    pub(crate) fn new(name: String, outcome: Survival, because: impl Into<String>) -> Self {
        Self {
            name,
            outcome,
            interruption: outcome.least_interruption(),
            because: because.into(),
            quorum: None,
            primaries: Vec::new(),
        }
    }

    /// An item without pods or hosts to count. Only the effects of the scenarios can stop it.
    pub(super) fn placed_by_others(name: String) -> Self {
        Self::new(name, Survival::Holds, "it needs no manual action")
    }

    /// Takes an outcome and its reason if it is worse.
    pub(crate) fn degrade_to(&mut self, outcome: Survival, because: impl Into<String>) {
        if outcome > self.outcome {
            self.outcome = outcome;
            self.because = because.into();
            self.interruption = self.interruption.max(outcome.least_interruption());
        }
    }
}

/// The voters of a datastore.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct Quorum {
    /// The kind of voter.
    pub voters: &'static str,
    /// Voters before the losses.
    pub before: u64,
    /// The size of a majority.
    pub needed: u64,
    /// Remaining voters.
    pub left: Count,
    /// The formula.
    pub source: String,
}

/// The primaries in one zone.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct Primaries {
    /// The zone.
    pub zone: String,
    /// Primaries after the failover.
    pub count: Count,
}

/// A number or a range with its source. Both bounds are null if it is unknown.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct Count {
    /// The lower bound.
    pub least: Option<u64>,
    /// The upper bound.
    pub most: Option<u64>,
    /// The formula and its fields, or the field that is missing.
    pub source: String,
}

impl Count {
    pub(super) fn from_span(span: CountRange, source: impl Into<String>) -> Self {
        Self {
            least: Some(span.least),
            most: Some(span.most),
            source: source.into(),
        }
    }

    pub(super) fn missing(field: &str) -> Self {
        Self {
            least: None,
            most: None,
            source: format!("{field} is not set"),
        }
    }

    /// In a larger unit, with at most two decimals.
    pub(crate) fn format_scaled(&self, divisor: u64, unit: &str) -> String {
        let shown = |amount: u64| exact_decimal(amount.saturating_mul(100).saturating_add(divisor / 2) / divisor, 100);
        match self.least.map(shown).zip(self.most.map(shown)) {
            None => "unknown".to_owned(),
            Some((least, most)) if least == most => least + unit,
            Some((least, most)) => format!("{least} … {most}{unit}"),
        }
    }

    pub(super) fn span(&self) -> Option<CountRange> {
        Some(CountRange::new(self.least?, self.most?))
    }
}

/// The unit of a limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Measure {
    /// Pods.
    Pods,
    /// Thousandths of a core.
    Millicores,
    /// Bytes of memory.
    Bytes,
    /// Connections.
    Connections,
    /// Bytes of WAL in an hour.
    BytesPerHour,
}

impl Measure {
    pub(crate) fn format(self, count: &Count) -> String {
        match self {
            Self::Pods | Self::Connections => count.format_scaled(1, ""),
            Self::Millicores => count.format_scaled(1000, " cores"),
            Self::Bytes => count.format_scaled(1 << 30, " GiB"),
            Self::BytesPerHour => count.format_scaled(1 << 30, " GiB/h"),
        }
    }
}

/// Something that runs out as the load rises.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct Limit {
    /// The limited resource.
    pub name: String,
    /// The region; null if all regions share the limit.
    pub region: Option<String>,
    /// The field that sets it.
    pub field: String,
    /// Whether the capacity is enough for the requested load.
    pub outcome: Survival,
    /// Whether the capacity is enough for that load without the losses.
    pub before: Survival,
    /// The unit of `needed` and `available`.
    pub unit: Measure,
    /// The demand at the requested load.
    pub needed: Count,
    /// The capacity after the losses.
    pub available: Count,
    /// The multiple of the declared load above which it breaks.
    pub factor: Factor,
    /// The fields without which the factor is unknown.
    pub missing: Vec<String>,
}

/// A multiple of the declared load. Both bounds are null if it is unknown or never reached.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct Factor {
    /// In the worst case.
    pub least: Option<f64>,
    /// In the best case; null if that case never reaches the limit.
    pub most: Option<f64>,
    /// The formula, or why there is no factor.
    pub source: String,
}
