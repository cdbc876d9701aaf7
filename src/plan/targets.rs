//! Looks up an item's recovery targets with their blueprint paths, in the order of [`Blueprint::targets`].

use std::collections::BTreeMap;

use crate::blueprint::raw::{Name, Scenario, Target, Tier};
use crate::blueprint::units::Duration;
use crate::blueprint::{Blueprint, ItemRef, Postgres, Redis, Region, Service};
use crate::document::{Path, Step};
use crate::path;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ObjectiveKind {
    /// Recovery time.
    Rto,
    /// Recovery point.
    Rpo,
}

/// A target that holds for a store.
#[derive(Debug, Clone)]
pub(crate) struct ScenarioTarget {
    /// The scenario that it holds in.
    pub scenario: Scenario,
    /// The target.
    pub time: Duration,
    /// The field that declares the target.
    pub at: Path,
}

/// The losses that another member of the same cluster makes up for.
pub(crate) const FAILOVER: [Scenario; 4] = [
    Scenario::PrimaryLoss,
    Scenario::ZoneLoss,
    Scenario::NodeLoss,
    Scenario::PodLoss,
];

/// A target and where it is written.
#[derive(Debug, Clone)]
pub(crate) struct DeclaredTarget {
    pub value: Duration,
    pub at: Path,
}

impl DeclaredTarget {
    pub(crate) fn into_pair(self) -> (Duration, Path) {
        (self.value, self.at)
    }
}

/// Something that has targets, with what decides them.
pub(crate) struct Item<'a> {
    /// The item's path; the root for the whole system.
    pub at: Path,
    own: Option<&'a Tier>,
    tier: Option<&'a Name>,
}

impl<'a> Item<'a> {
    /// A service or store by its reference.
    pub(crate) fn from_reference(blueprint: &'a Blueprint, item: &str) -> Option<Self> {
        Some(match ItemRef::parse(item)? {
            ItemRef::Service(name) => blueprint
                .service(name)
                .or_else(|| blueprint.jobs.iter().find(|job| job.name == name))?
                .into(),
            ItemRef::Postgres(name) => blueprint.postgres(name)?.into(),
            ItemRef::Storage(name) => {
                let bucket = blueprint.spec.storage.get(name)?;
                Self {
                    at: path!["storage", name],
                    own: Some(&bucket.objectives),
                    tier: bucket.tier.as_ref(),
                }
            }
            ItemRef::Broker(name) => {
                let broker = blueprint.spec.brokers.get(name)?;
                Self {
                    at: path!["brokers", name],
                    own: Some(&broker.objectives),
                    tier: broker.tier.as_ref(),
                }
            }
            ItemRef::Store(name) => {
                let store = blueprint.declared_store(name)?;
                Self {
                    at: path!["stores", name],
                    own: store.objectives.as_ref(),
                    tier: store.tier.as_ref(),
                }
            }
            ItemRef::Redis(name) => blueprint.redis(name)?.into(),
            ItemRef::External(_) | ItemRef::Backup(_) | ItemRef::Platform(_) => return None,
        })
    }

    /// The whole system.
    pub(crate) const fn system() -> Self {
        Self {
            at: Path::root(),
            own: None,
            tier: None,
        }
    }
}

/// An item of a section.
macro_rules! item {
    ($($kind:ty => $section:literal),*) => {$(
        impl<'a> From<&'a $kind> for Item<'a> {
            fn from(item: &'a $kind) -> Self {
                let at = path![$section, item.name];
                Self { at, own: Some(&item.spec.objectives), tier: item.spec.tier.as_ref() }
            }
        }
    )*};
}

item!(Service => "services", Postgres => "postgres", Redis => "redis");

/// The recovery time objective of an item in a scenario, or outside of any.
pub(crate) fn rto(blueprint: &Blueprint, item: &Item<'_>, scenario: Option<Scenario>) -> Option<DeclaredTarget> {
    effective_target(blueprint, item, ObjectiveKind::Rto, scenario)
}

/// The recovery point objective of an item in a scenario, or outside of any.
pub(crate) fn rpo(blueprint: &Blueprint, item: &Item<'_>, scenario: Option<Scenario>) -> Option<DeclaredTarget> {
    effective_target(blueprint, item, ObjectiveKind::Rpo, scenario)
}

/// The path of an item's availability objective.
pub(crate) fn availability_path(blueprint: &Blueprint, item: &Item<'_>) -> Path {
    let is_set = |tier: &Tier| tier.availability.is_some();
    match item
        .tier
        .filter(|name| blueprint.spec.objectives.tiers.get(*name).is_some_and(is_set))
    {
        _ if item.own.is_some_and(is_set) => item.at.key("objectives").key("availability"),
        Some(name) => path!["objectives", "tiers", name, "availability"],
        None => path!["objectives", "availability"],
    }
}

/// Whether a target's field belongs to the whole system, and not to an item or a tier.
pub(crate) fn is_system_wide(at: &Path) -> bool {
    matches!(at.steps(), [Step::Key(section), Step::Key(key), ..] if section == "objectives" && key != "tiers")
}

/// The target that names this very scenario.
pub(crate) fn explicit_target(
    blueprint: &Blueprint,
    item: &Item<'_>,
    objective: ObjectiveKind,
    scenario: Scenario,
) -> Option<DeclaredTarget> {
    let key = Step::Key(scenario.name().to_owned());
    let mut all = targets_by_precedence(blueprint, item, objective, Some(scenario));
    all.find(|written| written.at.steps().iter().nth_back(1) == Some(&key))
}

/// Whether a scenario is the zone loss of a region with `singleSite`, which the general RTO and RPO do not cover.
pub(crate) fn is_site_loss(blueprint: &Blueprint, scenario: Scenario, region: &Region) -> bool {
    scenario == Scenario::ZoneLoss && blueprint.is_single_site(region)
}

/// The target of an item in a scenario that hits the primary region, or outside of any scenario.
pub(crate) fn effective_target(
    blueprint: &Blueprint,
    item: &Item<'_>,
    objective: ObjectiveKind,
    scenario: Option<Scenario>,
) -> Option<DeclaredTarget> {
    target_in_region(blueprint, item, objective, scenario, blueprint.primary())
}

/// The target of an item in a scenario that hits `region`.
pub(crate) fn target_in_region(
    blueprint: &Blueprint,
    item: &Item<'_>,
    objective: ObjectiveKind,
    scenario: Option<Scenario>,
    region: &Region,
) -> Option<DeclaredTarget> {
    if let Some(scenario) = scenario
        && is_site_loss(blueprint, scenario, region)
    {
        explicit_target(blueprint, item, objective, scenario)?;
    }
    targets_by_precedence(blueprint, item, objective, scenario).next()
}

/// The written targets in the order in which they count: the item's own for the scenario, its own, its tier's for the
/// scenario, the global one for the scenario, its tier's, the global one. A scenario that stands apart
/// has no general targets.
fn targets_by_precedence(
    blueprint: &Blueprint,
    item: &Item<'_>,
    objective: ObjectiveKind,
    scenario: Option<Scenario>,
) -> impl Iterator<Item = DeclaredTarget> {
    enum TargetOwner {
        Item,
        Tier,
        System,
    }
    let all = &blueprint.spec.objectives;
    let tier = item.tier.and_then(|name| all.tiers.get(name));
    let select = |rto, rpo| if objective == ObjectiveKind::Rto { rto } else { rpo };
    let stands_apart = scenario.is_some_and(Scenario::stands_apart);
    let in_scenario =
        |targets: &BTreeMap<Scenario, Target>| targets.get(&scenario?).and_then(|own| select(own.rto, own.rpo));
    let chain = [
        (
            item.own.and_then(|own| in_scenario(&own.scenarios)),
            TargetOwner::Item,
            scenario,
        ),
        (
            item.own.and_then(|own| select(own.rto, own.rpo)),
            TargetOwner::Item,
            None,
        ),
        (
            tier.and_then(|tier| in_scenario(&tier.scenarios)),
            TargetOwner::Tier,
            scenario,
        ),
        (in_scenario(&all.scenarios), TargetOwner::System, scenario),
        (
            tier.and_then(|tier| select(tier.rto, tier.rpo)),
            TargetOwner::Tier,
            None,
        ),
        (select(all.rto, all.rpo), TargetOwner::System, None),
    ];
    let field = if objective == ObjectiveKind::Rto { "rto" } else { "rpo" };
    // The assessment asks for every service in every scenario, so only a target that is taken gets its path.
    chain.into_iter().filter_map(move |(value, owner, scenario)| {
        let value = value.filter(|_| scenario.is_some() || !stands_apart)?;
        let at = match owner {
            TargetOwner::Item => item.at.key("objectives"),
            TargetOwner::Tier => path!["objectives", "tiers"].key(item.tier?),
            TargetOwner::System => path!["objectives"],
        };
        let at = scenario
            .into_iter()
            .fold(at, |at, scenario| at.key("scenarios").key(scenario.name()));
        Some(DeclaredTarget {
            value,
            at: at.key(field),
        })
    })
}

/// The target of a store in a scenario.
pub(crate) fn scenario_target<'a>(
    blueprint: &Blueprint,
    store: impl Into<Item<'a>>,
    objective: ObjectiveKind,
    scenario: Scenario,
) -> Option<ScenarioTarget> {
    let DeclaredTarget { value: time, at } = effective_target(blueprint, &store.into(), objective, Some(scenario))?;
    Some(ScenarioTarget { scenario, time, at })
}

/// The strictest target of a store in any of some scenarios: the first of them where several are equal.
pub(crate) fn strictest_target<'a, S: Into<Item<'a>> + Copy>(
    blueprint: &Blueprint,
    store: S,
    objective: ObjectiveKind,
    scenarios: &[Scenario],
) -> Option<ScenarioTarget> {
    let candidates = scenarios
        .iter()
        .filter_map(|scenario| scenario_target(blueprint, store, objective, *scenario));
    candidates.min_by_key(|target| target.time)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::blueprint::load::{Input, parse};
    use crate::loading::load;

    #[test]
    fn targets_match_the_model_and_have_a_path() {
        let text = include_str!("../../tests/assess/large.yaml").to_owned();
        let loaded = load(
            &parse(vec![Input {
                name: "b.yaml".into(),
                text,
                directory: None,
            }]),
            0,
            None,
        );
        let blueprint = loaded.blueprint.unwrap();
        let cluster = blueprint.postgres("main").unwrap();
        let at = |scenario| {
            scenario_target(&blueprint, cluster, ObjectiveKind::Rpo, scenario)
                .unwrap()
                .at
                .to_string()
        };
        assert_eq!(
            at(Scenario::ZoneLoss),
            "postgres.main.objectives.scenarios.zone-loss.rpo"
        );
        assert_eq!(at(Scenario::RegionLoss), "objectives.scenarios.region-loss.rpo");
        assert_eq!(at(Scenario::DataCorruption), "objectives.tiers.critical.rpo");
        for scenario in FAILOVER
            .into_iter()
            .chain([Scenario::RegionLoss, Scenario::DataCorruption])
        {
            let targets = blueprint.targets(&cluster.spec.objectives, cluster.spec.tier.as_ref(), Some(scenario));
            let time = |objective| scenario_target(&blueprint, cluster, objective, scenario).map(|target| target.time);
            assert_eq!(
                (time(ObjectiveKind::Rto), time(ObjectiveKind::Rpo)),
                (targets.rto, targets.rpo)
            );
        }
        let strictest = strictest_target(&blueprint, cluster, ObjectiveKind::Rpo, &FAILOVER).unwrap();
        assert_eq!((strictest.scenario, strictest.time.millis()), (Scenario::ZoneLoss, 0));
    }
}
