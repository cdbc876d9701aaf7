//! Checks a standalone Redis: its platform, and the fields that one server cannot use.

use super::Resolver;
use crate::blueprint::raw::{self, StorePlatform, Topology};
use crate::diagnostics::{Diagnostic, Place};
use crate::document::Path;
use crate::path;

/// Removes the fields that only several servers can use from each standalone Redis, and reports them. Their values must
/// not cause further errors.
pub(super) fn take_needless_fields(spec: &mut raw::Blueprint) -> Vec<Diagnostic> {
    let mut problems = Vec::new();
    for (name, redis) in &mut spec.redis {
        if redis.topology() != Topology::Standalone {
            continue;
        }
        let fields = [
            ("shards", redis.shards.take().is_some()),
            ("replicasPerShard", redis.replicas_per_shard.take().is_some()),
            ("minReplicasToWrite", redis.min_replicas_to_write.take().is_some()),
            ("nodeTimeout", redis.node_timeout.take().is_some()),
            ("requireFullCoverage", redis.require_full_coverage.take().is_some()),
            ("sentinel", redis.sentinel.take().is_some()),
            ("layout", !std::mem::take(&mut redis.layout).is_empty()),
            ("ports.bus", redis.ports.bus.take().is_some()),
            ("ports.sentinel", redis.ports.sentinel.take().is_some()),
            ("auth.replication", redis.auth.replication.take().is_some()),
            ("auth.sentinel", redis.auth.sentinel.take().is_some()),
        ];
        // On another platform, the topology itself is the fault.
        let written = fields
            .into_iter()
            .filter(|(_, is_set)| *is_set && redis.is_standalone());
        problems.extend(written.map(|(field, _)| needless_field(&path!["redis", name], field)));
    }
    problems
}

fn needless_field(at: &Path, field: &str) -> Diagnostic {
    let place = Place::Key(field.split('.').fold(at.clone(), |path, key| path.key(key)));
    Diagnostic::error(
        "BP751",
        place,
        format!("`{field}` does not apply to a standalone server"),
    )
    .also(Place::Value(at.key("topology")), "one server")
    .because("a standalone server has no shards, replicas, sentinels or fixed zone")
    .fix(format!(
        "remove `{field}`; in an overlay or an environment, set it to `null`"
    ))
}

impl Resolver<'_> {
    pub(super) fn check_standalone(&mut self, at: &Path, spec: &raw::Redis) {
        if spec.topology() != Topology::Standalone {
            return;
        }
        if spec.platform != StorePlatform::Kubernetes {
            self.problems.push(unsupported_platform(at, spec.platform));
            return;
        }

        for (field, is_set) in [("backup", spec.backup.is_some()), ("storage", spec.storage.is_some())] {
            if is_set && !spec.has_volume() {
                self.problems.push(
                    Diagnostic::error(
                        "BP752",
                        Place::Key(at.key(field)),
                        format!("`{field}` needs persistence"),
                    )
                    .also(Place::Key(at.key("persistence")), "nothing is written to disk")
                    .because("a standalone server without persistence has no volume, and always starts empty")
                    .fix(format!("remove either `{field}` or `persistence`")),
                );
            }
        }
    }
}

fn unsupported_platform(at: &Path, platform: StorePlatform) -> Diagnostic {
    let fix = if platform == StorePlatform::Hosts {
        "run it on Kubernetes, without `platform` and `hosts`; on hosts, use Sentinel with three nodes"
    } else {
        "set `topology: instance`, with `replicasPerShard: 0` for a single server"
    };
    let title = "`topology: standalone` requires `platform: kubernetes`";
    Diagnostic::error("BP750", Place::Value(at.key("topology")), title)
        .also(Place::Value(at.key("platform")), "another platform")
        .because("hagen renders a standalone server only as a pod")
        .fix(fix)
}
