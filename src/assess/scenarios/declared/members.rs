//! Counts the members and helpers of a declared store that a fault takes.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use crate::assess::counts::describe_share;
use crate::assess::requirement::RecoveryResource::Placement;
use crate::assess::requirement::Requirement;
use crate::assess::scenarios::lost_replicas::{CopyPlacement, Hit};
use crate::assess::scenarios::rescheduling::{max_pods_in_domains, remaining_pods};
use crate::assess::scenarios::system::StorePart;
use crate::assess::survival::neighbours::LostPlaces;
use crate::assess::survival::placement::PodSite;
use crate::blueprint::Service;
use crate::blueprint::raw::declared_stores::{FailoverMode, HelperRole, RunBy, SpreadRule, StoreSpread};
use crate::blueprint::raw::pod_place::PodPlace;
use crate::document::Path;
use crate::plan::pod_profile::PodProfile;
use crate::plan::workloads;

/// The zones of a provider, or of a region that lists none.
const USUAL_ZONES: usize = 3;

/// A hit, with the names of its nodes if they are known.
pub(super) struct StoreHit<'a> {
    pub hit: Hit<'a>,
    nodes: Vec<&'a str>,
}

impl<'a> StoreHit<'a> {
    /// One for each named node, since members and helpers may share it.
    pub(super) fn choices(store: &'a StorePart<'_>, members: &'a MemberGroup<'_>, hit: Hit<'a>) -> Vec<Self> {
        let places = members
            .places
            .iter()
            .chain(store.helpers.values().flat_map(|helper| &helper.places));
        let mut named = Vec::from_iter(BTreeSet::from_iter(places.filter_map(|place| place.node.as_deref())));
        let Hit::Nodes(count) = hit else {
            return vec![Self { hit, nodes: Vec::new() }];
        };
        if named.is_empty() {
            return vec![Self { hit, nodes: Vec::new() }];
        }
        let held = |node: &str| {
            members
                .places
                .iter()
                .filter(|place| place.node.as_deref() == Some(node))
                .count()
        };
        named.sort_by_cached_key(|node| Reverse(held(node)));
        let with_fullest = |first: &&'a str| {
            let others = named.iter().filter(|node| *node != first).copied();
            Self {
                hit,
                nodes: std::iter::once(*first).chain(others).take(count).collect(),
            }
        };
        named.iter().map(with_fullest).collect()
    }

    pub(super) fn lost_places(&self) -> LostPlaces<'_> {
        LostPlaces {
            zones: if let Hit::Zones(zones) = self.hit { zones } else { &[] },
            nodes: &self.nodes,
        }
    }

    /// `None` if the place does not tell.
    fn takes(&self, place: &PodPlace) -> Option<bool> {
        match self.hit {
            Hit::Zones(lost) => Some(lost.contains(&place.zone.as_deref()?)),
            Hit::Nodes(_) => Some(self.nodes.contains(&place.node.as_deref()?)),
            Hit::Primaries(_) => None,
        }
    }

    /// Whether it takes no more than one zone does.
    pub(super) const fn takes_one_domain(&self) -> bool {
        matches!(self.hit, Hit::Primaries(1) | Hit::Nodes(1) | Hit::Zones([_]))
    }

    pub(super) const fn domain(&self) -> &'static str {
        if matches!(self.hit, Hit::Zones(_)) {
            "zone"
        } else {
            "node"
        }
    }

    /// The start of a clause about what is lost, such as "eu-west-1a holds".
    fn holder(&self, is_exact: bool, is_single: bool) -> String {
        let (names, count) = match self.hit {
            Hit::Primaries(_) => return "the fault takes down".to_owned(),
            Hit::Zones(zones) => (zones, zones.len()),
            Hit::Nodes(count) => (self.nodes.as_slice(), count),
        };
        match names {
            [name] if is_exact => format!("{name} contains"),
            [_, ..] if is_exact => format!("{} contain", names.join(" and ")),
            _ if is_single => format!("one {} contains", self.domain()),
            _ if count == 1 => format!("one {} may contain", self.domain()),
            _ => format!("{count} {}s may contain", self.domain()),
        }
    }
}

/// The members of a store, or one of its helpers.
#[derive(Clone)]
pub(super) struct MemberGroup<'a> {
    at: Path,
    noun: &'static str,
    /// The number that should run, from which a majority is counted.
    pub size: usize,
    running: usize,
    /// The shards whose members are counted together, because nothing tells which member holds which.
    pub shards: usize,
    places: Vec<PodPlace>,
    spread: StoreSpread,
    /// The workloads with their running pods, which replace `spread`.
    workloads: Vec<(&'a Service, PodProfile, u64)>,
}

/// A group after a fault, under its worst placement.
pub(super) struct GroupLoss {
    pub lost: usize,
    pub left: usize,
    pub keeps_majority: bool,
    /// Whether the known places decide the count.
    pub is_exact: bool,
    /// Whether the group may run only in the place that is lost.
    pub is_pinned: bool,
    /// For example "eu-west-1a holds 2 of the 3 members of orders".
    pub clause: String,
    /// The entry that describes the group.
    pub entry: Path,
    /// The field that would leave more of them.
    pub at: Path,
    /// The assumption or the open question behind the count.
    pub doubt: Option<Requirement>,
}

impl<'a> MemberGroup<'a> {
    fn new(at: Path, noun: &'static str, size: usize, places: &[PodPlace], spread: StoreSpread) -> Self {
        let size = size.max(places.len());
        Self {
            at,
            noun,
            size,
            running: size,
            shards: 1,
            places: places.to_vec(),
            spread,
            workloads: Vec::new(),
        }
    }

    /// The size is 0 if the number of members is unknown.
    pub(super) fn members(store: &StorePart<'a>) -> Self {
        if !store.services.is_empty() {
            return Self::pods(store);
        }
        let each = store.members.unwrap_or_default() as usize;
        let is_mixed = store.places.len() > each || store.run_by == Some(RunBy::RedisCluster);
        let shards = if is_mixed { store.shard_count() } else { 1 };
        let usual = store.vendor().map(|_| SpreadRule::Required);
        let spread = StoreSpread {
            nodes: store.spread.nodes.or(usual),
            zones: store.spread.zones.or(usual),
            ..store.spread
        };
        Self {
            shards,
            ..Self::new(store.at.clone(), "instance", each * shards, &store.places, spread)
        }
    }

    fn pods(store: &StorePart<'a>) -> Self {
        let mut group = Self::new(store.at.clone(), "pod", 0, &[], StoreSpread::default());
        for service in store
            .services
            .iter()
            .filter_map(|name| store.blueprint.service(name.as_str()))
        {
            let profile = PodProfile::new(store.blueprint, service, store.region);
            let wanted = workloads::running_pods(service, store.region);
            let running = profile.running_pods(store.region, wanted);
            group.size += wanted.max(running) as usize;
            group.running += running as usize;
            group.places.extend(
                service
                    .spec
                    .adopted
                    .iter()
                    .flat_map(|it| it.places.iter().flatten())
                    .cloned(),
            );
            group.places.resize(group.running, PodPlace::default());
            group.workloads.push((service, profile, running));
        }
        Self {
            shards: store.shard_count(),
            ..group
        }
    }

    /// Whether the fault may take a primary. Pods that elect one may have it anywhere.
    pub(super) fn may_lose_primary(&self, store: &StorePart<'_>, hit: &StoreHit<'_>) -> bool {
        let moves = !self.workloads.is_empty() && store.failover_mode() == Some(FailoverMode::Automatic);
        // The catalog does not tell which member leads.
        moves
            || store.run_by == Some(RunBy::Operator)
            || store.shard_count() > 1
            || self.places.first().and_then(|place| hit.takes(place)) != Some(false)
    }

    pub(super) fn primary_clause(&self, store: &StorePart<'_>, hit: &StoreHit<'_>) -> String {
        let is_exact = self.places.first().and_then(|place| hit.takes(place)) == Some(true);
        format!("{} the primary of {}", hit.holder(is_exact, true), store.name())
    }

    pub(super) fn after(&self, store: &StorePart<'_>, hit: &StoreHit<'_>) -> GroupLoss {
        self.after_at_most(store, hit, usize::MAX)
    }

    /// Under a placement in which the fault takes no more than `limit`, as far as the known places allow that.
    pub(super) fn after_at_most(&self, store: &StorePart<'_>, hit: &StoreHit<'_>, limit: usize) -> GroupLoss {
        let placed = Vec::from_iter(self.places.iter().filter_map(|place| hit.takes(place)));
        let known = placed.iter().filter(|is_lost| **is_lost).count();
        let open = self.running - placed.len();
        let (most, doubt) = match hit.hit {
            Hit::Primaries(count) => (count, None),
            _ if open == 0 => (known, None),
            _ if self.workloads.is_empty() => self.most_by_spread(store, hit),
            _ => (self.most_pods(store, hit.hit), None),
        };
        let lost = most.min(limit).clamp(known, known + open);
        let left = self.running - lost;
        let is_exact = lost == known;
        let noun = self.noun;
        let ready = if self.running < self.size { "ready " } else { "" };
        let share = describe_share(lost as u64, self.running as u64, &format!("{ready}{noun}"));
        let at = match self.workloads.first() {
            _ if lost <= 1 => self.at.key("members"),
            Some((service, ..)) => crate::path!["services", &service.name, "spread", hit.domain()],
            None => self.spread_field(hit),
        };
        let clause = format!("{} {share} of {}", hit.holder(is_exact, lost == 1), store.name());
        let is_pinned = self.spread.nodes == Some(SpreadRule::Together)
            || matches!(hit.hit, Hit::Zones(_)) && self.spread.zones == Some(SpreadRule::Together);
        GroupLoss {
            is_pinned,
            lost,
            left,
            keeps_majority: left * 2 > self.size,
            is_exact,
            clause,
            entry: self.at.clone(),
            at,
            doubt,
        }
    }

    fn spread_field(&self, hit: &StoreHit<'_>) -> Path {
        self.at.key("spread").key(format!("{}s", hit.domain()))
    }

    fn most_pods(&self, store: &StorePart<'_>, hit: Hit<'_>) -> usize {
        let lost_of = |(service, profile, running): &(&Service, PodProfile, u64)| {
            let intact = PodSite::intact(profile, store.region);
            let site = match hit {
                Hit::Zones(lost_zones) => PodSite { lost_zones, ..intact },
                Hit::Nodes(count) | Hit::Primaries(count) => PodSite {
                    lost_nodes: count as u64,
                    ..intact
                },
            };
            let left = site
                .fault()
                .map_or(*running, |_| remaining_pods(service, site, *running));
            running.saturating_sub(left) as usize
        };
        let lost = Vec::from_iter(self.workloads.iter().map(lost_of));
        let mut most = lost.iter().sum::<usize>();
        let Hit::Nodes(count) = hit else { return most };

        // A node lies in one zone, so it has no pods of the workloads that are pinned to another.
        let lost_in = |zone: &String| {
            let each = self.workloads.iter().zip(&lost);
            let there = each.filter(|((_, profile, _), _)| profile.may_occupy(store.region, zone));
            there.map(|(_, lost)| lost).sum::<usize>()
        };
        let mut by_zone = Vec::from_iter(store.region.spec.zones.iter().map(lost_in));
        by_zone.sort_unstable_by_key(|lost| Reverse(*lost));
        if !by_zone.is_empty() {
            most = most.min(by_zone.iter().take(count).sum());
        }
        if store.spread.nodes == Some(SpreadRule::Required) {
            most = most.min(count * self.shards);
        }
        most
    }

    /// The number of zones among which the group is spread.
    fn zone_count(&self, store: &StorePart<'_>) -> usize {
        let listed = store.region.spec.zones.len();
        let zones = if listed == 0 || store.vendor().is_some() {
            listed.max(USUAL_ZONES)
        } else {
            listed
        };
        self.spread.zone_count.map_or(zones, |count| zones.min(count as usize))
    }

    /// The rules that limit what a fault takes, each with its limit. One node may hold all that its zone may hold.
    fn spread_limits(&self, store: &StorePart<'_>, hit: Hit<'_>) -> Vec<(Option<SpreadRule>, usize)> {
        let most = |lost: usize, domains: usize, skew: Option<u32>| {
            let skew = skew.unwrap_or(1).max(1).into();
            max_pods_in_domains(self.size as u64, lost as u64, domains as u64, skew) as usize
        };
        let by_zones = |lost| {
            let limit = most(lost, self.zone_count(store), self.spread.zone_skew);
            (self.spread.zones, limit)
        };
        match hit {
            Hit::Zones(lost) => vec![by_zones(lost.len())],
            Hit::Nodes(_) | Hit::Primaries(_) if self.spread.nodes == Some(SpreadRule::Together) => Vec::new(),
            Hit::Nodes(count) | Hit::Primaries(count) => {
                // The cluster is assumed to have as many nodes as the group has members.
                let by_nodes = (self.spread.nodes, most(count, self.size, self.spread.node_skew));
                vec![by_nodes, by_zones(count)]
            }
        }
    }

    /// The group under the worst placement, as if no rule of unknown effect kept it apart.
    pub(super) fn without_unknown_spread(&self) -> Option<Self> {
        let is_unknown = self.spread.nodes.is_none() || self.spread.zones.is_none();
        let spread = StoreSpread {
            nodes: self.spread.nodes.or(Some(SpreadRule::Unconstrained)),
            zones: self.spread.zones.or(Some(SpreadRule::Unconstrained)),
            ..self.spread
        };
        (is_unknown && self.workloads.is_empty()).then(|| Self { spread, ..self.clone() })
    }

    /// A preferred or unknown spread counts as followed, with an assumption or an open question.
    fn most_by_spread(&self, store: &StorePart<'_>, hit: &StoreHit<'_>) -> (usize, Option<Requirement>) {
        let even = CopyPlacement::Spread(self.size, self.zone_count(store)).max_lost(hit.hit);
        let named = BTreeSet::from_iter(self.places.iter().filter_map(|place| place.zone.as_ref()));
        // Members in different zones share no node.
        if even == self.size || named.len() == self.size {
            return (even, None);
        }

        // The lowest limit decides, and of equal limits the one that rests on the least doubt.
        let doubt_rank = |rule: Option<SpreadRule>| match rule {
            Some(SpreadRule::Required) => Some(0),
            Some(SpreadRule::Preferred) => Some(1),
            None => Some(2),
            Some(SpreadRule::Together | SpreadRule::Unconstrained) => None,
        };
        let limits = self.spread_limits(store, hit.hit).into_iter();
        let ranked = limits.filter_map(|(rule, most)| Some((most, doubt_rank(rule)?, rule)));
        let Some((most, _, rule)) = ranked.min_by_key(|(most, rank, _)| (*most, *rank)) else {
            return (self.size, None);
        };

        let at = self.spread_field(hit);
        let domain = hit.domain();
        let subject = format!("the {}s of {}", self.noun, store.name());
        let doubt = match rule {
            _ if most == self.size => None,
            Some(SpreadRule::Preferred) => {
                let assumption = format!("{subject} are spread over {domain}s, although that is only preferred");
                Some(Placement.assumed(&at, assumption))
            }
            None => {
                let fix = format!("set `{at}: required` if they are kept apart, or list their `places`");
                Some(Placement.unknown(&at, format!("the {domain}s of {subject} are unknown"), fix))
            }
            Some(SpreadRule::Required | SpreadRule::Together | SpreadRule::Unconstrained) => None,
        };
        (most, doubt)
    }
}

/// The helpers with a role after a fault. The failure of a member alone takes none of them.
pub(super) fn helper_losses(store: &StorePart<'_>, role: HelperRole, hit: &StoreHit<'_>) -> Vec<GroupLoss> {
    let noun = match role {
        HelperRole::Proxy => "proxy pod",
        HelperRole::Sentinels => "sentinel",
        HelperRole::Operator => "operator pod",
    };
    let helpers = store
        .helpers
        .iter()
        .filter(|(_, it)| it.role == role && !matches!(hit.hit, Hit::Primaries(_)));
    helpers
        .map(|(name, helper)| {
            let at = store.field_path("helpers").key(name);
            let size = helper.members.unwrap_or(1) as usize;
            // Pods without data return by themselves, so their worst placement still has a known time.
            let usual = (role != HelperRole::Sentinels).then_some(SpreadRule::Unconstrained);
            let spread = StoreSpread {
                nodes: helper.spread.nodes.or(usual),
                zones: helper.spread.zones.or(usual),
                ..helper.spread
            };
            MemberGroup::new(at, noun, size, &helper.places, spread).after(store, hit)
        })
        .collect()
}
