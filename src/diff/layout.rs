//! The declared layout of a Redis Cluster (roles.json) against what the cluster has: who serves which slots, and who
//! copies whom.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::{Change, ChangeKind, Comparison, Difference, Risk, RiskRating};
use crate::document::Path;
use crate::render::ArtifactSet;
use crate::state::{Layout, Member};

/// A declared layout.
struct Declared {
    region: Option<String>,
    artifact: String,
    origin: Option<Path>,
    value: Value,
    /// Whether scripts beside it do the work; jobs do it otherwise.
    by_script: bool,
}

impl Declared {
    /// Whether Sentinel decides over the roles.
    fn uses_sentinel(&self) -> bool {
        self.value.get("sentinels").is_some()
    }

    fn items(&self, key: &str) -> impl Iterator<Item = &Value> {
        self.value.get(key).and_then(Value::as_array).into_iter().flatten()
    }

    /// The names of the declared nodes, by host and port.
    fn node_names(&self) -> BTreeMap<(String, u16), String> {
        let name = |node: &Value| {
            let port = u16::try_from(node.get("port")?.as_u64()?).ok()?;
            Some((
                (string_field(node, "host")?.to_owned(), port),
                string_field(node, "name")?.to_owned(),
            ))
        };
        self.items("nodes").filter_map(name).collect()
    }
}

fn string_field<'a>(value: &'a Value, key: &str) -> Option<&'a str> {
    value.get(key).and_then(Value::as_str)
}

fn declared_layouts(set: &ArtifactSet) -> Vec<Declared> {
    let read = |artifact: &crate::render::Artifact| {
        Some(Declared {
            region: artifact.region.clone(),
            artifact: artifact.path.clone(),
            origin: artifact.origins.first().cloned(),
            value: serde_json::from_str(&artifact.text).ok()?,
            by_script: set.contains_key(&artifact.path.replace("roles.json", "failback.sh")),
        })
    };
    set.values()
        .filter(|artifact| artifact.path.ends_with("/roles.json"))
        .filter_map(read)
        .collect()
}

/// Compares the layout of a living cluster with the declared one that has most of its nodes.
pub(crate) fn compare_layout(set: &ArtifactSet, live: &Layout) -> Result<Comparison, String> {
    let all = declared_layouts(set);
    let of_region = all.iter().filter(|layout| {
        live.name
            .as_ref()
            .is_none_or(|name| layout.region.as_ref() == Some(name))
    });
    let mut counted: Vec<(usize, &Declared)> = of_region
        .map(|layout| (match_nodes(layout, live).len(), layout))
        .collect();
    counted.sort_by_key(|(count, layout)| (std::cmp::Reverse(*count), layout.artifact.clone()));
    let Some((_, declared)) = counted.first().filter(|(count, _)| *count > 0) else {
        let some: Vec<String> = live.nodes.iter().take(3).map(member_address).collect();
        return Err(format!(
            "{}: these nodes belong to no rendered Redis cluster: {}",
            live.source,
            some.join(", ")
        ));
    };
    let changes = layout_changes(declared, live);
    if changes.is_empty() {
        return Ok(Comparison {
            same: 1,
            ..Comparison::default()
        });
    }
    let difference = Difference {
        region: declared.region.clone(),
        artifact: declared.artifact.clone(),
        subject: format!(
            "Layout of {}",
            string_field(&declared.value, "cluster").unwrap_or_default()
        ),
        what: ChangeKind::Changed,
        changes,
        origin: declared.origin.clone(),
        moved_from: None,
        hunks: Vec::new(),
    };
    Ok(Comparison {
        differences: vec![difference],
        ..Comparison::default()
    })
}

fn member_address(member: &Member) -> String {
    format!("{}:{}", member.hosts.last().map_or("?", String::as_str), member.port)
}

/// The declared names of living nodes, by their ids.
fn match_nodes<'l>(declared: &Declared, live: &'l Layout) -> BTreeMap<&'l str, String> {
    let names = declared.node_names();
    let name = |member: &'l Member| {
        let found = member
            .hosts
            .iter()
            .find_map(|host| names.get(&(host.clone(), member.port)));
        found.map(|name| (member.id.as_str(), name.clone()))
    };
    live.nodes.iter().filter_map(name).collect()
}

fn build_change(at: String, before: Option<Value>, after: Option<Value>, rating: RiskRating) -> Change {
    let kind = match (&before, &after) {
        (None, _) => ChangeKind::Missing,
        (_, None) => ChangeKind::Foreign(None),
        _ => ChangeKind::Changed,
    };
    Change {
        at,
        what: kind,
        before,
        after,
        owner: None,
        graded: rating,
    }
}

/// Reports missing, failed and undeclared nodes.
fn membership_changes(
    declared: &Declared,
    live: &Layout,
    names: &BTreeMap<&str, String>,
    by_name: &BTreeMap<&str, &Member>,
) -> Vec<Change> {
    let mut changes = Vec::new();
    let mut push = |at, before, after, rating| changes.push(build_change(at, before, after, rating));
    for node in declared.items("nodes") {
        let name = string_field(node, "name").unwrap_or_default();
        let at = format!("nodes[{name}]");
        match by_name.get(name) {
            None => {
                let rating = RiskRating::new(Risk::Reload, "the shard has one node fewer than the blueprint declares")
                    .by(if declared.uses_sentinel() {
                        "start the node: it rejoins automatically, with its old data directory or an empty one"
                    } else {
                        "start the node: with its old data directory it rejoins automatically; \
                         runbooks/replica-lost.md explains how to add an empty node"
                    });
                push(at, None, Some(node.clone()), rating);
            }
            Some(member) if member.failed => {
                let rating = RiskRating::new(Risk::None, "the other nodes report that this node does not answer");
                push(
                    format!("{at}.state"),
                    Some(Value::from("failed")),
                    Some(Value::from("ok")),
                    rating,
                );
            }
            Some(_) => {}
        }
    }
    for member in live
        .nodes
        .iter()
        .filter(|member| !names.contains_key(member.id.as_str()))
    {
        let rating = RiskRating::new(
            Risk::Reload,
            "this node is part of the cluster, but is not in the blueprint",
        )
        .by(if declared.uses_sentinel() {
            "once it is stopped, run `SENTINEL RESET` on one sentinel at a time"
        } else {
            "once it serves no slots, run `CLUSTER FORGET` with its id on every node"
        });
        push(
            format!("nodes[{}]", member_address(member)),
            Some(Value::from(member.id.clone())),
            None,
            rating,
        );
    }
    changes
}

fn common_slots(member: &Member, (first, last): (u16, u16)) -> usize {
    member
        .slots
        .iter()
        .map(|(from, to)| (first.max(*from)..=last.min(*to)).len())
        .sum()
}

fn layout_changes(declared: &Declared, live: &Layout) -> Vec<Change> {
    let names = match_nodes(declared, live);
    let by_name: BTreeMap<&str, &Member> = live
        .nodes
        .iter()
        .filter_map(|member| Some((names.get(member.id.as_str())?.as_str(), member)))
        .collect();
    let called = |member: &Member| {
        names
            .get(member.id.as_str())
            .cloned()
            .unwrap_or_else(|| member_address(member))
    };
    let mut changes = Vec::new();
    let mut push = |at, before, after, rating| changes.push(build_change(at, before, after, rating));
    for shard in declared.items("shards") {
        let number = shard.get("shard").and_then(Value::as_u64).unwrap_or_default();
        let slot = |key: &str| shard.get(key).and_then(Value::as_u64).unwrap_or_default() as u16;
        let wanted = string_field(shard, "primary").unwrap_or_default();
        let range = (slot("first"), slot("last"));
        let mut replicas: BTreeSet<String> = shard
            .get("replicas")
            .and_then(Value::as_array)
            .into_iter()
            .flatten()
            .filter_map(|r| Some(r.as_str()?.to_owned()))
            .collect();
        let primaries = live
            .nodes
            .iter()
            .filter(|member| !member.failed && member.primary.is_none());
        // Tools split the slots differently, so a neighbour may serve a few of a shard's slots.
        let best = primaries.clone().max_by_key(|member| common_slots(member, range));
        let served: usize = primaries.map(|member| common_slots(member, range)).sum();
        let Some(primary) = best.filter(|_| 2 * served > (range.0..=range.1).len()) else {
            let rating = RiskRating::new(
                Risk::BriefOutage,
                "no node serves these slots: their keys cannot be read or written",
            )
            .by(if declared.uses_sentinel() {
                "start the nodes; runbooks/data-corruption.md explains what to do when the data is lost on every node"
            } else {
                "start the nodes of the shard; bootstrap.sh assigns unassigned slots"
            });
            push(
                format!("shards[{number}].primary"),
                None,
                Some(Value::from(wanted)),
                rating,
            );
            continue;
        };
        let now = called(primary);
        if now != wanted {
            let rating = RiskRating::new(Risk::Failover, "a failover made another node the primary of the shard").by(
                if declared.uses_sentinel() {
                    "failback.sh makes the declared node the primary, without losing a write"
                } else if declared.by_script {
                    "failback.sh gives each shard its declared primary, one after the other, without losing a write"
                } else {
                    "the failback job gives each shard its declared primary (runbooks/primary-lost.md)"
                },
            );
            push(
                format!("shards[{number}].primary"),
                Some(Value::from(now.clone())),
                Some(Value::from(wanted)),
                rating,
            );
            replicas.remove(&now);
            replicas.insert(wanted.to_owned());
        }
        let ranges = |all: &[(u16, u16)]| {
            all.iter()
                .map(|(a, b)| format!("{a}-{b}"))
                .collect::<Vec<_>>()
                .join(" ")
        };
        if primary.slots != [range] {
            let rating = super::content::redis::moved_slots();
            let before = Value::from(ranges(&primary.slots));
            let after = Value::from(ranges(&[range]));
            push(format!("shards[{number}].slots"), Some(before), Some(after), rating);
        }
        let copies: BTreeSet<String> = live
            .nodes
            .iter()
            .filter(|member| member.primary.as_ref() == Some(&primary.id))
            .map(called)
            .collect();
        if copies != replicas {
            let rating = RiskRating::new(
                Risk::Reload,
                "the shard's replicas are not the declared ones, or it has none",
            )
            .by(if declared.uses_sentinel() {
                "Sentinel makes the replica follow the primary; bootstrap.sh prints what is still missing"
            } else {
                "run `CLUSTER REPLICATE` on the declared replica; bootstrap.sh does this for a node that has no \
                 primary"
            });
            push(
                format!("shards[{number}].replicas"),
                Some(json!(copies)),
                Some(json!(replicas)),
                rating,
            );
        }
    }
    changes.extend(membership_changes(declared, live, &names, &by_name));
    changes
}
