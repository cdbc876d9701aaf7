//! The selection of chaos experiments. Nothing may deploy them.

use hagen::blueprint::Blueprint;
use hagen::render::{ArtifactKind, ArtifactSet, Engine, Selection, render};
use hagen::verify::verify;

use crate::support::blueprint;

fn tree(blueprint: &Blueprint) -> ArtifactSet {
    render(blueprint, &Engine::embedded().unwrap(), &Selection::default()).unwrap()
}

#[test]
fn each_scenario_has_its_target_time_as_its_limit() {
    let set = tree(&blueprint("agentic-platform"));
    for (name, limit) in [
        ("zone-loss-us-east-1b", 600),
        ("region-loss", 1800),
        ("primary-loss-postgres-main", 900),
        ("primary-loss-redis-sessions", 900),
        ("consensus-loss-postgres-main", 900),
        ("network-partition-postgres-main", 900),
        ("dependency-loss-openai", 900),
    ] {
        let line = set["us-east-1/chaos/run.sh"]
            .text
            .lines()
            .find(|line| line.contains(&format!(" {name}) ")));
        assert!(line.unwrap().contains(&format!(" {limit} ")), "{line:?}");
        assert!(
            set[&format!("us-east-1/chaos/{name}.yaml")]
                .text
                .contains(&format!("{}s", limit + 360)),
            "{name}"
        );
    }
    assert!(
        !tree(&blueprint("minimal"))
            .keys()
            .any(|path| path.ends_with("chaos/region-loss.yaml"))
    );
    assert!(
        !tree(&blueprint("loopback-hosts"))
            .keys()
            .any(|path| path.contains("/chaos/"))
    );
}

#[test]
fn experiments_are_verified_but_not_deployed() {
    let blueprint = crate::support::load_blueprint(
        concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/tests/conformance/blueprints/patroni-minimal.yaml"
        ),
        None,
    );
    let mut set = tree(&blueprint);
    let deployed = [ArtifactKind::Kubernetes, ArtifactKind::Kustomization];
    assert!(
        !set.values()
            .any(|file| deployed.contains(&file.kind) && file.text.contains("chaos"))
    );
    let file = set
        .values_mut()
        .find(|file| file.path.ends_with("chaos/pod-loss.yaml"))
        .unwrap();
    file.text = file.text.replace("labelSelectors", "labelSelector");
    let verified = verify(&blueprint, &set, &Selection::default());
    assert!(
        verified
            .problems
            .iter()
            .any(|problem| problem.message.contains("labelSelector"))
    );
    assert!(!verified.objects.keys().any(|path| path.contains("/chaos/")));
}
