//! Checks a standalone Redis: its platform, and the fields that one server cannot use.

use super::Resolver;
use crate::blueprint::raw::{self, StorePlatform};
use crate::diagnostics::{Diagnostic, Place};
use crate::document::Path;

impl Resolver<'_> {
    pub(super) fn check_standalone(&mut self, at: &Path, name: &str, spec: &raw::Redis) {
        let topologies = &self.extensions.redis_topologies;
        if !topologies.is_standalone(name) {
            return;
        }
        if spec.platform != StorePlatform::Kubernetes {
            self.problems.push(unsupported_platform(at, spec.platform));
            return;
        }

        for keys in topologies.needless_fields(name) {
            let field = keys.join(".");
            let place = Place::Key(keys.iter().fold(at.clone(), |path, key| path.key(*key)));
            self.problems.push(
                Diagnostic::error(
                    "BP751",
                    place,
                    format!("`{field}` does not apply to a standalone server"),
                )
                .also(Place::Value(at.key("topology")), "one server")
                .because("a standalone server has no shards, replicas, sentinels or fixed zone")
                .fix(format!(
                    "remove `{field}`; in an overlay or an environment, set it to `null`"
                )),
            );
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
