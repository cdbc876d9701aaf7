//! Chooses the few fixes that the first screen shows.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::components::{DataKind, ScreenComponent};
use crate::assess::scenarios::{ACCOUNT_LOSS, DATA_CORRUPTION, NODE_LOSS, PROCESS_HANG, REGION_LOSS, ZONE_LOSS};
use crate::report::assess::blocks::ReportFix;
use crate::report::assess::fix_candidate::{Consequence, FixCandidate, ProblemBasis};
use crate::report::assess::words;
use crate::verdict::standing::Standing;

const MAX_FIXES: usize = 3;

/// The harm that a problem does, from the greatest to the least.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum FixHarm {
    /// Durable data is permanently lost.
    LostData,
    /// Durable data misses its RPO.
    LostWrites,
    LongOutage,
    /// Redis or a cache misses an objective.
    LostCache,
    /// A datastore with durable data needs the on-call engineer after the loss of a node or a zone. Whether that misses
    /// the objective depends on a duration that is not known.
    ManualRecovery,
    /// hagen cannot tell what happens to durable data.
    UnknownData,
    Unknown,
    /// No objective covers the outage, and it ends by itself or with the deletion of a pod.
    BriefOutage,
    /// Data is lost with a whole region or account, for which the user has set no objective. Most systems have this
    /// problem, so it must not displace the problems that fail the run.
    LostInDisaster,
    /// The objective is met, but only under a condition.
    Conditional,
}

/// All fixes of one tier come before any fix of the next tier.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum FixTier {
    Failure,
    /// The sources show it, but it is not known to miss an objective.
    Weakness,
    RequestForFacts,
    /// It is shown only if the other fixes leave room.
    CanWait,
}

impl FixHarm {
    /// Returns `None` if the problem needs no fix, because it is within the objective or is an accepted risk.
    fn new(candidate: &FixCandidate, data: DataKind, is_datastore: bool) -> Option<Self> {
        let is_disaster = [REGION_LOSS.id, ACCOUNT_LOSS.id].contains(&candidate.scenario);
        let lacks_failover = is_datastore
            && data.is_durable()
            && candidate.basis == ProblemBasis::MissingProtection
            && [NODE_LOSS.id, ZONE_LOSS.id].contains(&candidate.scenario);
        let is_brief = candidate.consequence == Consequence::Outage
            && (candidate.basis == ProblemBasis::Estimate || candidate.scenario == PROCESS_HANG.id);
        let unknown = if data.is_durable() {
            Self::UnknownData
        } else {
            Self::Unknown
        };

        let harm = match candidate.standing {
            Standing::Holds | Standing::Accepted => return None,
            Standing::HoldsIf | Standing::Unknown if lacks_failover => Self::ManualRecovery,
            Standing::HoldsIf => Self::Conditional,
            Standing::Unknown => unknown,
            Standing::NoTarget if is_disaster => Self::LostInDisaster,
            // Without an objective, the standing does not tell a known loss from an unknown loss.
            Standing::NoTarget if candidate.basis == ProblemBasis::MissingFact => unknown,
            Standing::NoTarget if is_brief => Self::BriefOutage,
            Standing::Fails | Standing::NoTarget if data == DataKind::Transient => Self::LostCache,
            Standing::Fails | Standing::NoTarget => match candidate.consequence {
                Consequence::LostData => Self::LostData,
                Consequence::LostWrites => Self::LostWrites,
                Consequence::Outage => Self::LongOutage,
            },
        };
        Some(harm)
    }

    const fn tier(self) -> FixTier {
        match self {
            Self::LostData | Self::LostWrites | Self::LongOutage | Self::LostCache => FixTier::Failure,
            Self::ManualRecovery => FixTier::Weakness,
            Self::UnknownData | Self::Unknown => FixTier::RequestForFacts,
            Self::BriefOutage | Self::LostInDisaster | Self::Conditional => FixTier::CanWait,
        }
    }
}

struct RankedFix<'a> {
    candidate: &'a FixCandidate,
    /// The names of the components that need the fix.
    names: Vec<&'a str>,
    harm: FixHarm,
    data: DataKind,
    is_datastore: bool,
    /// Whether the fix gives a volume to a datastore that has none.
    adds_volume: bool,
}

/// The components that the fixes so far have named.
#[derive(Default)]
struct FixProgress<'a> {
    counts: BTreeMap<&'a str, usize>,
    has_workload_fix: bool,
}

impl<'a> RankedFix<'a> {
    fn new(candidate: &'a FixCandidate, by_item: &BTreeMap<&str, &'a ScreenComponent>) -> Option<Self> {
        let mut names = Vec::new();
        let mut data = DataKind::Stateless;
        let mut is_datastore = false;
        let mut lacks_volume = false;
        for item in &candidate.items {
            // An external service or a part of the platform has no row in the table.
            let Some(component) = by_item.get(item.as_str()) else {
                names.push(item.as_str());
                continue;
            };
            names.push(&component.name);
            data = data.min(component.data);
            is_datastore |= component.is_datastore;
            lacks_volume |= component.lacks_volume;
        }

        // A datastore without a volume loses its data whenever its pod is replaced. The volume is therefore its first
        // fix, even if a dump limits the loss.
        let adds_volume =
            lacks_volume && candidate.scenario == NODE_LOSS.id && candidate.consequence != Consequence::LostWrites;
        let mut harm = FixHarm::new(candidate, data, is_datastore)?;
        if adds_volume && data.is_durable() {
            harm = FixHarm::LostData;
        }

        Some(Self {
            candidate,
            names,
            harm,
            data,
            is_datastore,
            adds_volume,
        })
    }

    /// Orders problems that do equal harm.
    fn scenario_order(&self) -> usize {
        if self.adds_volume {
            return 0;
        }

        let scenario = self.candidate.scenario;
        let order = match self.harm {
            // A backup also saves the data from a lost zone, and a replica in another zone is also on another node.
            FixHarm::LostData | FixHarm::LostWrites | FixHarm::LostCache | FixHarm::LostInDisaster => {
                [DATA_CORRUPTION.id, ZONE_LOSS.id, NODE_LOSS.id]
            }
            // Otherwise the most frequent failure comes first.
            FixHarm::LongOutage
            | FixHarm::ManualRecovery
            | FixHarm::UnknownData
            | FixHarm::Unknown
            | FixHarm::BriefOutage
            | FixHarm::Conditional => [NODE_LOSS.id, ZONE_LOSS.id, DATA_CORRUPTION.id],
        };
        1 + order.iter().position(|id| *id == scenario).unwrap_or(order.len())
    }

    fn earlier_fixes(&self, progress: &FixProgress<'_>) -> usize {
        let count = self.names.first().and_then(|name| progress.counts.get(name));
        count.copied().unwrap_or_default()
    }

    /// All workloads take one turn together, so that many small applications cannot displace a database.
    fn has_had_turn(&self, progress: &FixProgress<'_>) -> bool {
        if self.is_datastore {
            self.earlier_fixes(progress) > 0
        } else {
            progress.has_workload_fix
        }
    }

    /// The lowest rank is shown next. `is_first_round` says that some datastore still waits for its first fix.
    fn rank(&self, progress: &FixProgress<'_>, is_first_round: bool) -> impl Ord + use<> {
        let earlier_fixes = self.earlier_fixes(progress);
        let would_take_all_places = earlier_fixes + 1 == MAX_FIXES;
        (
            self.harm.tier(),
            is_first_round && self.has_had_turn(progress),
            would_take_all_places,
            self.harm,
            self.candidate.advice.is_none(),
            self.data,
            earlier_fixes,
            self.scenario_order(),
            Reverse(self.candidate.dependents),
        )
    }

    fn has_same_fix(&self, other: &Self) -> bool {
        match &self.candidate.advice {
            Some(advice) => other.candidate.advice.as_ref() == Some(advice),
            None => other.candidate.problem == self.candidate.problem,
        }
    }

    /// Whether both ask to change the same place for the same scenario, as the variants of a lost account do.
    fn is_variant_of(&self, other: &Self) -> bool {
        self.names == other.names
            && self.candidate.scenario == other.candidate.scenario
            && self.candidate.location == other.candidate.location
    }

    /// `others` are the further components that need the same change.
    fn to_report(&self, others: &[&str]) -> ReportFix {
        let candidate = self.candidate;
        let mut advice = match &candidate.advice {
            Some(advice) => advice.clone(),
            None => format!("Run with `--explain {}` to see the recovery steps.", candidate.scenario),
        };
        if !others.is_empty() {
            advice += &format!(" This also applies to {}.", words::name_few(others, others.len()));
        }

        let (label, tone) = match (candidate.standing, candidate.consequence) {
            (Standing::NoTarget, _) if candidate.basis == ProblemBasis::MissingFact => ("UNKNOWN", Standing::Unknown),
            (Standing::NoTarget, Consequence::LostData) => ("DATA LOSS", Standing::Fails),
            (Standing::NoTarget, Consequence::LostWrites) => ("LOST WRITES", Standing::NoTarget),
            (Standing::NoTarget, Consequence::Outage) => ("OUTAGE", Standing::NoTarget),
            (standing, _) => (words::verdict_label(standing, false), standing),
        };
        ReportFix {
            label,
            tone,
            anchor: candidate.scenario,
            title: candidate.title,
            items: candidate.items.clone(),
            problem: candidate.problem.clone(),
            advice,
            location: candidate.location.clone(),
        }
    }
}

/// Whether a datastore still waits for its first fix. A fix of a later tier does not delay the more urgent fixes.
fn is_first_round(remaining: &[RankedFix<'_>], progress: &FixProgress<'_>) -> bool {
    let first_tier = remaining.iter().map(|fix| fix.harm.tier()).min();
    let mut competing = remaining.iter().filter(|fix| Some(fix.harm.tier()) == first_tier);
    competing.any(|fix| fix.is_datastore && !fix.has_had_turn(progress))
}

/// Chooses the fixes by harm: lost durable data, then long outages, then caches, and only then requests for facts.
/// Within a tier, every datastore gets one fix before any gets a second. Components that need the same change share one
/// entry.
///
/// For example, if MySQL and Redis each have one pod and no backup, the first fix is the backup of MySQL,
/// which also applies to Redis. The second is a standby for MySQL, and the third a replica for Redis.
pub(super) fn choose_fixes(candidates: &[FixCandidate], components: &[ScreenComponent]) -> Vec<ReportFix> {
    let mut by_item = BTreeMap::new();
    for component in components {
        for item in &component.items {
            by_item.insert(item.as_str(), component);
        }
    }
    let ranked = candidates
        .iter()
        .filter_map(|candidate| RankedFix::new(candidate, &by_item));
    let mut remaining = Vec::from_iter(ranked);

    let mut progress = FixProgress::default();
    let mut fixes = Vec::new();
    while fixes.len() < MAX_FIXES && !remaining.is_empty() {
        // Each choice changes the ranks, because its components now wait for the others.
        let is_first_round = is_first_round(&remaining, &progress);
        remaining.sort_by_cached_key(|fix| fix.rank(&progress, is_first_round));
        let chosen = remaining.remove(0);
        remaining.retain(|fix| !fix.is_variant_of(&chosen));

        let mut named = BTreeSet::from_iter(chosen.names.iter().copied());
        let mut others = Vec::new();
        for alike in remaining.extract_if(.., |fix| chosen.has_same_fix(fix)) {
            // A component that only needs the change for a lesser reason must not appear to fail.
            if alike.harm.tier() == chosen.harm.tier() {
                others.extend(alike.names.into_iter().filter(|name| named.insert(*name)));
            }
        }

        fixes.push(chosen.to_report(&others));
        progress.has_workload_fix |= !chosen.is_datastore;
        for name in named {
            *progress.counts.entry(name).or_default() += 1;
        }
    }
    fixes
}
