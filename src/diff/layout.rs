//! Compares the declared layout of Redis (roles.json) with the running nodes.
//!
//! The nodes of each shard must replicate its declared primary, and serve about the shard's share of the slots. It does
//! not matter which slots those are, because every resharding changes them.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::content::redis::moved_slots;
use super::{Change, ChangeKind, Comparison, RatingAdvice, Risk, RiskRating};
use crate::kubernetes::tree::{array_or_empty, str_or_empty};
use crate::render::{Artifact, ArtifactSet};
use crate::state::datastores::OpenSlots;
use crate::state::{Layout, Member};

const SLOTS: usize = 16_384;
/// The default threshold of `redis-cli --cluster rebalance`.
const THRESHOLD_PERCENT: usize = 2;

/// A declared layout.
pub(super) struct Declared<'a> {
    artifact: &'a Artifact,
    value: Value,
    /// The path of the script that makes the nodes follow the layout.
    script: String,
    /// The path of the script that restores the declared primaries.
    failback_script: String,
}

impl<'a> Declared<'a> {
    pub(super) fn in_directory(set: &'a ArtifactSet, directory: &str) -> Option<Self> {
        let artifact = set.get(&format!("{directory}/roles.json"))?;
        // Only Kubernetes has roll.sh.
        let first_rendered = |names: [&str; 2]| {
            let paths = names.map(|name| format!("{directory}/{name}"));
            paths.into_iter().find(|path| set.contains_key(path))
        };
        Some(Self {
            artifact,
            value: serde_json::from_str(&artifact.text).ok()?,
            script: first_rendered(["roll.sh", "reshard.sh"]).unwrap_or_else(|| format!("{directory}/bootstrap.sh")),
            failback_script: first_rendered(["roll.sh", "failback.sh"])?,
        })
    }

    pub(super) fn items(&self, key: &str) -> impl Iterator<Item = &Value> {
        array_or_empty(&self.value[key]).iter()
    }

    pub(super) fn advice(&self) -> RatingAdvice {
        RatingAdvice::run(&self.script).after("once the rendered output is deployed,")
    }

    fn rating(&self, risk: Risk, why: &'static str) -> RiskRating {
        RiskRating::new(risk, why).by(self.advice())
    }

    /// The running nodes by their declared names.
    fn match_nodes<'l>(&self, members: &'l [Member]) -> BTreeMap<&str, &'l Member> {
        let mut by_name = BTreeMap::new();
        for node in self.items("nodes") {
            let candidates = members
                .iter()
                .filter(|member| node["port"] == member.port && member.hosts.iter().any(|host| node["host"] == *host));
            // A node that has lost its volume returns with a new id, and its failed id stays behind.
            if let Some(member) = candidates.min_by_key(|member| member.failed) {
                by_name.insert(str_or_empty(&node["name"]), member);
            }
        }
        by_name
    }
}

/// Compares each layout with the declared layout that has most of its nodes.
pub(super) fn compare_layouts(set: &ArtifactSet, layouts: &[&Layout], open_slots: &OpenSlots) -> Comparison {
    let mut all = Comparison::default();
    let directories = set.keys().filter_map(|path| path.strip_suffix("/roles.json"));
    let declared: Vec<_> = directories.filter_map(|it| Declared::in_directory(set, it)).collect();

    let mut views: BTreeMap<usize, Vec<&[Member]>> = BTreeMap::new();
    for layout in layouts {
        if let Some(index) = closest_layout(&declared, layout) {
            views.entry(index).or_default().push(&layout.nodes);
        } else {
            let some: Vec<String> = layout.nodes.iter().take(3).map(member_address).collect();
            all.refused.push(format!(
                "{}: these nodes belong to no rendered Redis cluster: {}",
                layout.source,
                some.join(", ")
            ));
        }
    }
    for (index, views) in views {
        all.add(compare_views(&declared[index], &views, open_slots));
    }
    all
}

fn closest_layout(declared: &[Declared<'_>], live: &Layout) -> Option<usize> {
    let matches = |index: &usize| declared[*index].match_nodes(&live.nodes).len();
    (0..declared.len())
        .filter(|index| live.name.is_none() || declared[*index].artifact.region == live.name)
        .filter(|index| matches(index) > 0)
        .min_by_key(|index| Reverse(matches(index)))
}

/// Compares one datastore. Each view lists the nodes that one of its nodes knows.
pub(super) fn compare_views(declared: &Declared<'_>, views: &[&[Member]], open_slots: &OpenSlots) -> Comparison {
    let members = merge_views(views);
    let running = RunningLayout {
        declared,
        members: &members,
        by_name: declared.match_nodes(&members),
    };

    let mut changes: Vec<Change> = declared
        .items("shards")
        .flat_map(|it| running.shard_changes(it))
        .collect();
    changes.extend(running.slot_changes(open_slots));
    changes.extend(running.membership_changes());
    let subject = format!("Layout of {}", str_or_empty(&declared.value["cluster"]));
    Comparison::of_server(declared.artifact, subject, changes)
}

/// Lists every node that any view has. The view with the most working nodes describes a node, because a node that is
/// new or cut off knows little about the others.
fn merge_views(views: &[&[Member]]) -> Vec<Member> {
    let mut views = views.to_vec();
    views.sort_by_key(|view| Reverse(view.iter().filter(|member| !member.failed).count()));
    let mut seen = BTreeSet::new();
    let members = views.into_iter().flatten();
    members
        .filter(|member| seen.insert(member.id.as_str()))
        .cloned()
        .collect()
}

struct RunningLayout<'a> {
    declared: &'a Declared<'a>,
    members: &'a [Member],
    by_name: BTreeMap<&'a str, &'a Member>,
}

impl RunningLayout<'_> {
    fn declared_name(&self, member: &Member) -> Option<&str> {
        let found = self.by_name.iter().find(|(_, known)| known.id == member.id);
        found.map(|(name, _)| *name)
    }

    fn display_name(&self, member: &Member) -> String {
        self.declared_name(member)
            .map_or_else(|| member_address(member), str::to_owned)
    }

    fn covered_slots(&self) -> usize {
        self.members
            .iter()
            .flat_map(served_slots)
            .collect::<BTreeSet<_>>()
            .len()
    }

    /// The node that serves a shard: one of the shard's nodes, or an undeclared node that they still replicate.
    fn shard_primary(&self, names: &BTreeSet<String>) -> Option<&Member> {
        let nodes: Vec<&Member> = names
            .iter()
            .filter_map(|name| self.by_name.get(name.as_str()).copied())
            .collect();
        let followers = |member: &Member| {
            nodes
                .iter()
                .filter(|it| it.primary.as_ref() == Some(&member.id))
                .count()
        };
        self.members
            .iter()
            .filter(|member| served_slots(member).next().is_some())
            .filter(|member| {
                self.declared_name(member)
                    .map_or(followers(member) > 0, |name| names.contains(name))
            })
            .max_by_key(|member| (followers(member), served_slots(member).count()))
    }

    fn shard_changes(&self, shard: &Value) -> Vec<Change> {
        let at = format!("shards[{}]", shard["shard"]);
        let nodes = array_or_empty(&shard["replicas"]).iter().chain([&shard["primary"]]);
        let mut names: BTreeSet<String> = nodes.map(|name| str_or_empty(name).to_owned()).collect();
        let primary = self.shard_primary(&names);
        // While all slots are served, a shard without a primary is only new.
        if primary.is_none() && self.covered_slots() < SLOTS {
            let why = "no node serves these slots: their keys cannot be read or written";
            let rating = RiskRating::new(Risk::BriefOutage, why)
                .by(RatingAdvice::run(&self.declared.script).after("start the nodes of the shard, then"));
            return vec![missing(format!("{at}.primary"), &shard["primary"], rating)];
        }

        let mut changes = Vec::new();
        let served = primary.map_or(0, |primary| served_slots(primary).count());
        let share = SLOTS / self.declared.items("shards").count();
        if !is_balanced(served, share) {
            let rating = moved_slots().by(self.declared.advice());
            let before = format!("{served} slots");
            changes.push(Change::between(
                format!("{at}.slots"),
                before,
                format!("about {share} slots"),
                rating,
            ));
        }

        let Some(primary) = primary else { return changes };
        let current = self.display_name(primary);
        // The declared primaries are spread over the zones. After failovers, one zone may hold a majority of them.
        if shard["primary"] != current {
            let rating = RiskRating::new(Risk::Failover, "a failover made another node the primary of the shard")
                .by(RatingAdvice::run(&self.declared.failback_script));
            changes.push(Change::between(
                format!("{at}.primary"),
                current.as_str(),
                shard["primary"].clone(),
                rating,
            ));
        }

        names.remove(&current);
        let followers = self
            .members
            .iter()
            .filter(|it| it.primary.as_ref() == Some(&primary.id));
        let replicas: BTreeSet<String> = followers.map(|member| self.display_name(member)).collect();
        if replicas != names {
            let why = "the shard's replicas are not the declared ones, or it has none";
            let rating = self.declared.rating(Risk::Reload, why);
            changes.push(Change::between(
                format!("{at}.replicas"),
                json!(replicas),
                json!(names),
                rating,
            ));
        }
        changes
    }

    fn slot_changes(&self, open_slots: &OpenSlots) -> Vec<Change> {
        let mut changes = Vec::new();
        let covered = self.covered_slots();
        if covered < SLOTS {
            let why = "the keys of a slot without a working primary cannot be read or written";
            changes.push(Change::between(
                "slots.covered",
                covered,
                SLOTS,
                self.declared.rating(Risk::BriefOutage, why),
            ));
        }

        let open: BTreeSet<&u16> = self
            .members
            .iter()
            .filter_map(|it| open_slots.get(&it.id))
            .flatten()
            .collect();
        if !open.is_empty() {
            let why = "these slots are being moved, or their move was interrupted";
            let rating = self.declared.rating(moved_slots().risk, why);
            changes.push(Change::between("slots.open", json!(open), json!([]), rating));
        }
        changes
    }

    /// Reports missing, failed and undeclared nodes.
    fn membership_changes(&self) -> Vec<Change> {
        let mut changes = Vec::new();
        for node in self.declared.items("nodes") {
            let name = str_or_empty(&node["name"]);
            match self.by_name.get(name) {
                None => {
                    let why = "the shard has one node fewer than the blueprint declares";
                    changes.push(missing(
                        format!("nodes[{name}]"),
                        node,
                        self.declared.rating(Risk::Reload, why),
                    ));
                }
                Some(member) if member.failed => {
                    let rating = RiskRating::new(Risk::None, "this node has no working link to the other nodes")
                        .by("start the node if it is down; it rejoins by itself");
                    changes.push(Change::between(format!("nodes[{name}].state"), "failed", "ok", rating));
                }
                Some(_) => {}
            }
        }

        for member in self
            .members
            .iter()
            .filter(|member| self.declared_name(member).is_none())
        {
            let why = "this node is part of the cluster, but is not in the blueprint";
            changes.push(Change {
                at: format!("nodes[{}]", member_address(member)),
                what: ChangeKind::Foreign(None),
                before: Some(member.id.as_str().into()),
                after: None,
                owner: None,
                graded: self.declared.rating(Risk::Reload, why),
            });
        }
        changes
    }
}

/// redis-cli relates the deviation to the slots that a node has, and the rendered scripts relate it to the share. The
/// result of either must pass. With 3 shards, the share is 5461, and a shard may have 5352 to 5572 slots.
fn is_balanced(served: usize, share: usize) -> bool {
    let has_remainder = served == share + 1;
    has_remainder || served.abs_diff(share) * 100 <= served.max(share) * THRESHOLD_PERCENT
}

fn served_slots(member: &Member) -> impl Iterator<Item = u16> {
    let serves = !member.failed && member.primary.is_none();
    let ranges = member.slots.iter().filter(move |_| serves);
    ranges.flat_map(|(first, last)| *first..=*last)
}

fn member_address(member: &Member) -> String {
    format!("{}:{}", member.hosts.last().map_or("?", String::as_str), member.port)
}

fn missing(at: String, declared: &Value, rating: RiskRating) -> Change {
    Change {
        at,
        what: ChangeKind::Missing,
        before: None,
        after: Some(declared.clone()),
        owner: None,
        graded: rating,
    }
}
