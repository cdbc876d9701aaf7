//! Checks `redis.NAME.layout`: finds nodes that are listed twice, and entries that hagen cannot use.

use std::collections::BTreeMap;

use super::Resolver;
use crate::blueprint::raw::redis_layout::{LayoutEntry, ShardEntries};
use crate::blueprint::{Redis, Region};
use crate::diagnostics::{Diagnostic, Place};
use crate::document::Path;
use crate::path;

impl Resolver<'_> {
    pub(super) fn check_redis_layouts(&mut self, stores: &[Redis], environment: Option<&str>) {
        // An environment or a recovery may replace the region or the platform that a layout was written for.
        let may_be_inherited = environment.is_some() || self.spec.metadata.epoch > 0;
        for redis in stores {
            for (name, layout) in &redis.spec.layout {
                let at = path!["redis", &redis.name, "layout", name];
                self.problems.extend(find_repeated_nodes(&at, layout));

                let mut regions = self.regions.iter().filter(|region| redis.in_region(region));
                match regions.find(|region| region.name == *name && redis.is_self_hosted()) {
                    Some(region) if !may_be_inherited || redis.placement(region).can_use(layout) => {
                        self.problems.extend(find_unusable_entries(&at, layout, redis, region));
                    }
                    None if !may_be_inherited => self.problems.push(unused_layout(at, redis, name)),
                    Some(_) | None => {}
                }
            }
        }
    }
}

fn find_repeated_nodes(at: &Path, layout: &[ShardEntries]) -> Vec<Diagnostic> {
    let mut problems = Vec::new();
    let mut seen = BTreeMap::new();
    for (shard, entries) in layout.iter().enumerate() {
        for (rank, entry) in entries.iter().enumerate() {
            let here = at.index(shard).index(rank);
            let (node, fix) = match entry {
                LayoutEntry::Pod { number, .. } => (format!("node {number}"), "give the new node an unused number"),
                LayoutEntry::Host(name) => (format!("host `{name}`"), "list the host only in its own shard"),
            };
            if let Some(earlier) = seen.insert(node.clone(), here.clone()) {
                problems.push(
                    Diagnostic::error("BP725", Place::Value(here), format!("the layout lists {node} twice"))
                        .also(Place::Value(earlier), "also listed here")
                        .because("a node has one data directory, which belongs to one shard")
                        .fix(fix),
                );
            }
        }
    }
    problems
}

fn find_unusable_entries(at: &Path, layout: &[ShardEntries], redis: &Redis, region: &Region) -> Vec<Diagnostic> {
    let spec = &redis.spec;
    let zones = &region.spec.zones;
    let fix = if redis.on_kubernetes() {
        format!(
            "use `NUMBER@ZONE` with one of {}; to replace the node of a retired zone, also choose an unused number",
            zones.join(", ")
        )
    } else {
        format!("use the name of one of the `hosts` in {}", region.name)
    };

    // Entries beyond the counts describe removed nodes, whose zones and hosts need not exist.
    let mut problems = Vec::new();
    for (shard, entries) in layout.iter().enumerate().take(spec.shards() as usize) {
        let used = entries.iter().enumerate().take(1 + spec.replicas_per_shard() as usize);
        for (rank, entry) in used.filter(|(_, entry)| !entry.fits(spec, zones)) {
            let title = format!("{} cannot run the node `{entry}`", region.name);
            problems.push(
                Diagnostic::warning("BP726", Place::Value(at.index(shard).index(rank)), title)
                    .because("the region has no such zone or host for this Redis, so hagen places another node instead")
                    .fix(fix.clone()),
            );
        }
    }
    problems
}

fn unused_layout(at: Path, redis: &Redis, region: &str) -> Diagnostic {
    Diagnostic::warning("BP726", Place::Key(at), "this layout has no effect")
        .because(format!(
            "hagen renders no nodes of `{}` in a region `{}`",
            redis.name,
            region.escape_debug()
        ))
        .fix("correct the name of the region, or remove its layout")
}
