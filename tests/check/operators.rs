//! The objects of operators: findings stand at their line, and neither patches nor defaults cause false ones.

use hagen::diagnostics::Place;
use hagen::rules;
use hagen::scan::FileSet;

const CLUSTER: &str = include_str!("system/operators/cloudnative.yaml");
const SCHEDULE: &str = include_str!("system/operators/schedule.yaml");

/// The id, level and line of each finding about a store.
fn findings(files: &[(&str, &str)]) -> Vec<String> {
    let files = FileSet::read(
        files
            .iter()
            .map(|(name, text)| ((*name).to_owned(), (*text).to_owned())),
    );
    let found = rules::check_files(&files)
        .into_iter()
        .filter(|finding| !finding.id.starts_with("K8"));
    let described = found.map(|finding| {
        let Place::Span(span) = finding.primary.place else {
            panic!("{finding:?}")
        };
        let source = &files.sources[span.file as usize];
        let line = source.text.lines().nth(source.position(span.start).line - 1).unwrap();
        format!("{} {} {}", finding.id, finding.level.name(), line.trim())
    });
    described.collect()
}

#[test]
fn a_parameter_has_one_verdict_under_every_operator() {
    let crunchy = include_str!("system/operators/crunchy.yaml");
    let percona = crunchy
        .replace("postgres-operator.crunchydata.com/v1beta1", "pgv2.percona.com/v2")
        .replace("PostgresCluster", "PerconaPGCluster");
    for (text, line) in [
        (&*format!("{CLUSTER}---\n{SCHEDULE}"), "shared_buffers: 2GB"),
        (
            include_str!("system/operators/zalando.yaml"),
            "max_connections: \"150\"",
        ),
        (crunchy, "work_mem: 8MB"),
        (&percona, "work_mem: 8MB"),
    ] {
        assert_eq!(
            findings(&[("a.yaml", &text.replace(line, "fsync: 'off'"))]),
            ["PG101 error fsync: 'off'"]
        );
    }
}

#[test]
fn a_patch_is_judged_only_by_what_it_writes() {
    let patch = "apiVersion: postgresql.cnpg.io/v1\nkind: Cluster\nmetadata: {name: orders}\nspec:\n  instances: 1\n";
    let overlay = "resources: [a.yaml, b.yaml]\npatches: [{path: c.yaml}]\n";
    let files = [
        ("a.yaml", CLUSTER),
        ("b.yaml", SCHEDULE),
        ("c.yaml", patch),
        ("kustomization.yaml", overlay),
    ];
    assert_eq!(findings(&files), ["PG130 warning instances: 1"]);
}

#[test]
fn a_cluster_of_another_api_group_is_no_database() {
    let text = "apiVersion: cluster.x-k8s.io/v1beta1\nkind: Cluster\nmetadata: {name: a}\nspec: {instances: 1}\n";
    assert_eq!(findings(&[("a.yaml", text)]), [""; 0]);
}

#[test]
fn an_included_config_map_is_reported_once() {
    let text = include_str!("system/operators/container-kit.yaml").replace("600mb", "600Mi");
    assert_eq!(findings(&[("a.yaml", &text)]), ["RD130 error maxmemory 600Mi"]);
}

#[test]
fn archives_are_compared_across_kubernetes_clusters() {
    let service = "apiVersion: v1\nkind: Service\nmetadata: {name: web}\nspec: {ports: [{port: 80}]}\n";
    let west = [CLUSTER, SCHEDULE, service].join("---\n");
    let found = findings(&[("west/a.yaml", &west), ("east/a.yaml", &west.replace("30d", "20d"))]);
    assert!(
        matches!(&found[..], [only] if only.starts_with("BK133 warning")),
        "{found:?}"
    );
    assert_eq!(
        findings(&[("west/a.yaml", &west), ("east/a.yaml", &west.replace("/pg", "/east"))]),
        [""; 0]
    );
}

#[test]
fn sentinels_of_their_own_object_are_counted() {
    let head = "apiVersion: redis.redis.opstreelabs.in/v1beta2\nmetadata: {name: a}\n";
    let servers = format!("{head}kind: RedisReplication\nspec: {{clusterSize: 3, kubernetesConfig: {{image: a}}}}\n");
    for (settings, expected) in [("a, quorum: '4'", "RD025 error"), ("b", "RD132 warning")] {
        let spec = format!("spec: {{clusterSize: 3, redisSentinelConfig: {{redisReplicationName: {settings}}}}}");
        let found = findings(&[("a.yaml", &format!("{servers}---\n{head}kind: RedisSentinel\n{spec}\n"))]);
        assert!(found.contains(&format!("{expected} {spec}")), "{found:?}");
    }
}
