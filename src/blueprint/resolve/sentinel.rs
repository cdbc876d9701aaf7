//! Checks Redis under Sentinel: finds fields of the other topology, and sentinels that cannot reach a majority.

use super::Resolver;
use crate::blueprint::placement::{RedisPlacement, majority};
use crate::blueprint::raw;
use crate::diagnostics::{Diagnostic, Place};
use crate::document::Path;
use crate::knowledge::redis_clients::AdvisedTopology;
use crate::path;

impl Resolver<'_> {
    pub(super) fn check_sentinel_settings(&mut self, at: &Path, name: &str, spec: &raw::Redis) {
        if !spec.is_sentinel() {
            if spec.sentinel.is_some() {
                self.problems.push(
                    Diagnostic::error(
                        "BP117",
                        Place::Key(at.key("sentinel")),
                        "a Redis Cluster has no sentinels",
                    )
                    .rests_on(at.key("topology"))
                    .because("its primaries vote on failovers themselves (F-RD-07)")
                    .fix(AdvisedTopology::Sentinel.advise("leave `sentinel` out, or set `topology: sentinel`")),
                );
            }
            return;
        }
        if spec.shards() != 1 {
            self.problems.push(
                Diagnostic::error(
                    "BP117",
                    Place::Value(at.key("shards")),
                    "the Sentinel topology has only one shard",
                )
                .also(Place::Value(at.key("topology")), "one primary with replicas")
                .because("Sentinel monitors one primary and its replicas; it does not shard keys")
                .fix(AdvisedTopology::Cluster.advise("leave `shards` out, or set `topology: cluster`")),
            );
        }
        if let Some(sentinel) = &spec.sentinel
            && sentinel.failover_timeout < spec.node_timeout()
        {
            self.problems.push(
                Diagnostic::error(
                    "BP118",
                    Place::Value(at.key("sentinel").key("failoverTimeout")),
                    "the failover timeout is shorter than the time to detect a failed primary",
                )
                .rests_on(at.key("nodeTimeout"))
                .because(format!("`nodeTimeout` is {:#} (F-RD-18, F-RD-20)", spec.node_timeout()))
                .fix("set `failoverTimeout: 10s` or more"),
            );
        }
        if spec.require_full_coverage() {
            self.problems.push(
                Diagnostic::error(
                    "BP117",
                    Place::Value(at.key("requireFullCoverage")),
                    "`requireFullCoverage` does not apply to Sentinel, which has no slots",
                )
                .also(Place::Value(at.key("topology")), "one primary with replicas")
                .fix("leave `requireFullCoverage` out"),
            );
        }
        if spec.replicas_per_shard() == 0 {
            self.problems.push(
                Diagnostic::error(
                    "BP118",
                    Place::Value(at.key("replicasPerShard")),
                    "there is no replica to promote",
                )
                .rests_on(at.key("topology"))
                .because("Sentinel fails over by promoting a replica (F-RD-18)")
                .fix("set `replicasPerShard: 2`"),
            );
            return;
        }
        if spec.platform == raw::StorePlatform::Kubernetes
            && spec
                .sentinel
                .as_ref()
                .is_some_and(|sentinel| !sentinel.hosts.is_empty())
        {
            let place = at.key("sentinel").key("hosts");
            self.problems.push(
                Diagnostic::error(
                    "BP043",
                    Place::Key(place),
                    "`sentinel.hosts` requires `platform: hosts`",
                )
                .rests_on(at.key("platform"))
                .because("on Kubernetes a sentinel runs in the pod of every node")
                .fix("leave them out, or set `platform: hosts`"),
            );
            return;
        }
        self.check_sentinel_quorum(at, name, spec);
    }

    /// An odd number of sentinels, three or more, and no zone that holds half of them.
    fn check_sentinel_quorum(&mut self, at: &Path, name: &str, spec: &raw::Redis) {
        let own = spec
            .sentinel
            .as_ref()
            .map(|sentinel| &sentinel.hosts)
            .filter(|hosts| !hosts.is_empty());
        let inside = spec.platform == raw::StorePlatform::Kubernetes;
        let place = match (&own, inside) {
            (Some(_), _) => at.key("sentinel").key("hosts"),
            (None, true) => at.key("replicasPerShard"),
            (None, false) => at.key("hosts"),
        };
        for (host, facts) in own.into_iter().flatten() {
            self.check_host_zone(&place.key(host).key("zone"), &facts.zone);
        }
        for region in self.regions.clone() {
            if spec
                .regions
                .as_ref()
                .is_some_and(|regions| !regions.contains(&region.name))
            {
                continue;
            }
            let there = &region.spec.zones;
            if there.is_empty() {
                continue;
            }
            let placement = RedisPlacement {
                name,
                spec,
                zones: there,
            };
            let layout = spec.layout_in(&region.name);
            let nodes = placement.nodes(layout);
            let zones: Vec<&str> = if inside {
                nodes.iter().map(|node| node.zone.as_str()).collect()
            } else {
                let hosts = own.unwrap_or(&spec.hosts).values().map(|host| host.zone.as_str());
                hosts.filter(|zone| there.iter().any(|known| known == zone)).collect()
            };
            // BP062 reports a wrong number of nodes.
            if own.is_none() && zones.len() != 1 + spec.replicas_per_shard() as usize {
                continue;
            }
            let count = zones.len();
            if count < 3 || count.is_multiple_of(2) {
                self.problems.push(
                    Diagnostic::error(
                        "BP118",
                        Place::Key(place.clone()),
                        format!("`{name}` has {count} sentinels in {}", region.name),
                    )
                    .rests_on(at.key("topology"))
                    .rests_on(at.key("replicasPerShard"))
                    .because(format!(
                        "a failover needs {} of their votes, so {}; sentinels without their own hosts run beside the \
                         nodes (F-RD-18, R-RD-25)",
                        majority(count),
                        if count < 3 {
                            "losing one sentinel prevents it"
                        } else {
                            "an even number tolerates no more failures than one sentinel fewer"
                        }
                    ))
                    .fix(if inside {
                        "set `replicasPerShard: 2`"
                    } else {
                        "list three hosts in `sentinel.hosts`, in three zones, or set `replicasPerShard: 2`"
                    }),
                );
                continue;
            }
            let most = |zone: &&String| {
                (
                    zones.iter().filter(|z| *z == zone).count(),
                    std::cmp::Reverse((*zone).clone()),
                )
            };
            let Some(fullest) = region.spec.zones.iter().max_by_key(most) else {
                continue;
            };
            let there = zones.iter().filter(|zone| *zone == fullest).count();
            // A single site loses its Redis together with the sentinels, so there would be nothing to fail over to.
            if count - there < majority(count) && !self.spec.is_single_site(&region.name) {
                self.problems.push(
                    Diagnostic::warning(
                        "BP119",
                        Place::Key(place.clone()),
                        format!("no failover can start if zone `{fullest}` fails"),
                    )
                    .also(Place::Key(path!["regions", &region.name, "zones"]), "the zones")
                    .because(format!(
                        "{there} of {count} sentinels are in that zone; {} would remain, but a failover needs {} \
                         votes (F-RD-18, R-RD-25)",
                        count - there,
                        majority(count)
                    ))
                    .fix(if region.spec.zones.len() == 1 {
                        "run in three zones. If you accept the loss of the site, set `singleSite: true` in the region \
                         instead"
                    } else if inside && region.spec.zones.len() > 2 {
                        "in `layout`, replace a node of that zone with a new number in the zone with the fewest nodes"
                    } else if inside {
                        "give the region a third zone, or leave it out of `regions`"
                    } else {
                        "spread the sentinels over three zones"
                    }),
                );
            }
        }
    }
}
