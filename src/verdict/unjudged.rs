//! Finds the written targets that no figure is compared with, and says why.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use super::model::{Assessment, Availability, Figure, Row, UnjudgedTarget};
use crate::blueprint::raw::{Name, Tier};
use crate::blueprint::units::Duration;
use crate::blueprint::{Blueprint, ItemRef};
use crate::document::Path;
use crate::path;
use crate::plan::targets::{self, Item, ObjectiveKind};

static NO_TARGETS: LazyLock<Tier> = LazyLock::new(Tier::default);
const UNUSED_TIER: &str = "no service or datastore belongs to this tier";

/// The targets of the system, of a tier or of one item.
struct TargetBlock<'a> {
    at: Path,
    written: &'a Tier,
    /// The items to which they may apply.
    members: Vec<&'a str>,
}

/// An item's reference, the path of its `objectives`, the objectives written there, and the name of its tier.
type ItemWithTargets<'a> = (String, Path, &'a Tier, Option<&'a Name>);

/// Each service and store with its own targets and its tier.
pub(super) fn items_with_targets(blueprint: &Blueprint) -> Vec<ItemWithTargets<'_>> {
    let mut all = Vec::new();
    let mut add = |section: &str, name: &str, own, tier| {
        all.push((
            format!("{section}.{name}"),
            path![section, name, "objectives"],
            own,
            tier,
        ));
    };
    for cluster in &blueprint.postgres {
        add(
            "postgres",
            &cluster.name,
            &cluster.spec.objectives,
            cluster.spec.tier.as_ref(),
        );
    }
    for store in &blueprint.redis {
        add("redis", &store.name, &store.spec.objectives, store.spec.tier.as_ref());
    }
    for (name, broker) in &blueprint.spec.brokers {
        add("brokers", name.as_str(), &broker.objectives, broker.tier.as_ref());
    }
    for (name, bucket) in &blueprint.spec.storage {
        add("storage", name.as_str(), &bucket.objectives, bucket.tier.as_ref());
    }
    for (name, store) in blueprint
        .declared_stores()
        .filter(|(_, store)| store.services.is_empty())
    {
        add(
            "stores",
            name,
            store.objectives.as_ref().unwrap_or(&NO_TARGETS),
            store.tier.as_ref(),
        );
    }
    for service in blueprint.services.iter().chain(&blueprint.jobs) {
        add(
            "services",
            &service.name,
            &service.spec.objectives,
            service.spec.tier.as_ref(),
        );
    }
    all
}

/// One written RTO or RPO.
struct WrittenTarget {
    at: Path,
    value: Duration,
    objective: ObjectiveKind,
    /// The key of `scenarios` under which it stands.
    scenario: Option<&'static str>,
}

/// The rows of each item, with the key of their scenario's targets.
type RowsByItem<'a> = BTreeMap<&'a str, Vec<(&'static str, &'a Row)>>;

fn rows_by_item(assessment: &Assessment) -> RowsByItem<'_> {
    let mut all = RowsByItem::new();
    for scenario in &assessment.scenarios {
        for row in &scenario.rows {
            row.items
                .iter()
                .for_each(|item| all.entry(item).or_default().push((scenario.targets, row)));
        }
    }
    all
}

impl TargetBlock<'_> {
    fn recovery_targets(&self) -> Vec<WrittenTarget> {
        let named = self.written.scenarios.iter();
        let named = named.map(|(scenario, own)| (Some(scenario.name()), own.rto, own.rpo));
        let mut all = Vec::new();
        for (scenario, rto, rpo) in [(None, self.written.rto, self.written.rpo)].into_iter().chain(named) {
            for (key, objective, value) in [("rto", ObjectiveKind::Rto, rto), ("rpo", ObjectiveKind::Rpo, rpo)] {
                let Some(value) = value else { continue };
                let at = scenario.map_or_else(|| self.at.key(key), |name| self.at.key("scenarios").key(name).key(key));
                all.push(WrittenTarget {
                    at,
                    value,
                    objective,
                    scenario,
                });
            }
        }
        all
    }

    /// Why no row has this target.
    fn explain_unused(&self, blueprint: &Blueprint, target: &WrittenTarget, rows: &RowsByItem<'_>) -> String {
        if self.members.is_empty() {
            return UNUSED_TIER.to_owned();
        }
        let is_rpo = target.objective == ObjectiveKind::Rpo;
        let services = self
            .members
            .iter()
            .filter_map(|item| blueprint.service(ItemRef::service_name(item)?));
        let needed = services
            .filter(|_| is_rpo)
            .flat_map(|service| &service.needs)
            .map(|need| need.reference.as_str());
        let items: BTreeSet<&str> = self.members.iter().copied().chain(needed).collect();
        let figures: Vec<&Figure> = (items.iter().filter_map(|item| rows.get(item)).flatten())
            .filter(|(scenario, _)| target.scenario.is_none_or(|named| named == *scenario))
            .filter_map(|(_, row)| if is_rpo { row.loss.as_ref() } else { Some(&row.outage) })
            .collect();
        if let Some(other) = figures.iter().find_map(|figure| figure.target.as_ref()) {
            return format!(
                "everything that this objective covers uses another objective instead, such as `{}`",
                other.source
            );
        }
        let mut empty = blueprint
            .migrations()
            .map(|(cluster, _)| ItemRef::Postgres(&cluster.name).to_string());
        if let Some(cluster) = empty.find(|cluster| items.contains(cluster.as_str())) {
            return format!("{cluster} has no results of its own until its migration");
        }
        match (target.scenario, target.objective) {
            (Some(name), ObjectiveKind::Rto) => {
                format!("hagen derives no outage in `{name}` for anything that this objective covers")
            }
            (Some(name), ObjectiveKind::Rpo) => {
                format!("hagen derives no data loss in `{name}` for anything that this objective covers")
            }
            (None, ObjectiveKind::Rpo) if figures.is_empty() => {
                "this objective covers no datastore with durable data; if there is one, add it to the input or \
                 declare it as a dependency"
                    .to_owned()
            }
            (None, _) => "no scenario in which this objective applies affects its services or datastores; move it \
                          under `scenarios`"
                .to_owned(),
        }
    }

    /// Why its availability objective is not judged. `None` if it is.
    fn explain_availability(&self, blueprint: &Blueprint, groups: &BTreeMap<&str, &Availability>) -> Option<String> {
        if self.members.is_empty() {
            return Some(UNUSED_TIER.to_owned());
        }
        let at = self.at.key("availability");
        let mut other = None;
        let mut missing = None;
        for member in &self.members {
            let Some(group) = groups.get(member) else {
                continue;
            };
            let Some(item) = Item::from_reference(blueprint, member) else {
                continue;
            };
            let applies = targets::availability_path(blueprint, &item);
            if applies != at {
                other.get_or_insert(applies);
            } else if group.expected.is_some() || group.levels.percent.is_some() {
                return None;
            } else {
                missing = missing.or(group.levels.missing.first());
            }
        }
        Some(match (missing, other) {
            (Some(field), _) => {
                format!("hagen cannot compute the availability without `{field}` or `assessment.frequency`")
            }
            (None, Some(other)) => {
                format!("everything that this objective covers uses another objective instead, such as `{other}`")
            }
            (None, None) => "this objective covers no service that takes requests; a datastore's availability is \
                             checked through the services that depend on it"
                .to_owned(),
        })
    }
}

/// The objectives of the whole system, in the form that tiers and items use.
fn system_wide_targets(blueprint: &Blueprint) -> Tier {
    let objectives = &blueprint.spec.objectives;
    Tier {
        availability: objectives.availability,
        rto: objectives.rto,
        rpo: objectives.rpo,
        scenarios: objectives.scenarios.clone(),
        ..Tier::default()
    }
}

/// Every place where objectives can be written: the whole system, then each tier, then each item.
fn target_blocks<'a>(
    blueprint: &'a Blueprint,
    system_wide: &'a Tier,
    items: &'a [ItemWithTargets<'a>],
) -> Vec<TargetBlock<'a>> {
    let mut blocks = vec![TargetBlock {
        at: path!["objectives"],
        written: system_wide,
        members: items.iter().map(|(item, ..)| item.as_str()).collect(),
    }];

    for (name, written) in &blueprint.spec.objectives.tiers {
        let tier_items = items.iter().filter(|(.., tier)| *tier == Some(name));
        blocks.push(TargetBlock {
            at: path!["objectives", "tiers", name],
            written,
            members: tier_items.map(|(item, ..)| item.as_str()).collect(),
        });
    }

    for (item, field, written, _) in items {
        blocks.push(TargetBlock {
            at: field.clone(),
            written,
            members: vec![item.as_str()],
        });
    }
    blocks
}

/// The fields of the RTOs and RPOs that at least one row is compared with.
fn checked_target_fields(assessment: &Assessment) -> BTreeSet<&Path> {
    let rows = assessment.scenarios.iter().flat_map(|scenario| &scenario.rows);
    rows.flat_map(Row::figures)
        .filter_map(|(_, figure)| figure.target.as_ref())
        .map(|target| &target.at)
        .collect()
}

fn availability_by_item(assessment: &Assessment) -> BTreeMap<&str, &Availability> {
    let mut groups = BTreeMap::new();
    for group in &assessment.availability {
        for item in &group.items {
            groups.insert(item.as_str(), group);
        }
    }
    groups
}

/// The objectives that are written in the blueprint but were not checked, each with the reason. Such an objective
/// never fails, so without this list a reader would assume that it is met.
///
/// The system's objectives come first, then those of tiers and items. The assessment must include all scenarios, or
/// the objectives of the omitted scenarios would be listed too.
pub(super) fn find_unjudged(blueprint: &Blueprint, assessment: &Assessment) -> Vec<UnjudgedTarget> {
    let items = items_with_targets(blueprint);
    let system_wide = system_wide_targets(blueprint);
    let checked_fields = checked_target_fields(assessment);
    let availability = availability_by_item(assessment);
    // This index is needed only to explain an unchecked RTO or RPO, so it is built on first use.
    let rows = LazyCell::new(|| rows_by_item(assessment));

    let mut unchecked = Vec::new();
    for block in target_blocks(blueprint, &system_wide, &items) {
        for target in block.recovery_targets() {
            if !checked_fields.contains(&target.at) {
                unchecked.push(UnjudgedTarget {
                    source: target.at.to_string(),
                    value: target.value.to_string(),
                    reason: block.explain_unused(blueprint, &target, &rows),
                });
            }
        }

        if let Some(objective) = block.written.availability
            && let Some(reason) = block.explain_availability(blueprint, &availability)
        {
            unchecked.push(UnjudgedTarget {
                source: block.at.key("availability").to_string(),
                value: objective.to_string(),
                reason,
            });
        }
    }
    unchecked
}
