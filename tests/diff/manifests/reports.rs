//! What a reviewer reads.

use super::{committed, gate, remove, report};

const SYSTEM: &str = include_str!("backed-up.yaml");
const CLAIM: &str = "apiVersion: v1\nkind: PersistentVolumeClaim\nmetadata: {name: zips, namespace: zoo}\n";
const RELEASE: &str = "\
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: chat, namespace: docs}
spec:
  chart: {spec: {chart: chat, version: 1.0.0, sourceRef: {kind: HelmRepository, name: charts}}}
  values: {persistence: {enabled: true, storageClass: fast}}
";

#[test]
fn the_worst_change_comes_first_in_neutral_words() {
    let shell = committed(&[("k8s/all.yaml", SYSTEM), ("k8s/zips.yaml", CLAIM)]);
    shell.edit("k8s/all.yaml", "wiki:1.0.0", "wiki:1.0.1");
    shell.edit("k8s/all.yaml", ", defaultVolumesToFsBackup: true", "");
    remove(&shell, "k8s/zips.yaml");
    for format in ["human", "markdown"] {
        let text = gate(&shell, &format!("--format {format}")).exits(1).out;
        let first = text.lines().next().unwrap();
        assert!(
            first.contains("do not merge: `") && first.contains("(data-loss): "),
            "{text}"
        );
        assert!(
            text.find("k8s/zips.yaml:").unwrap() < text.find("k8s/all.yaml:28").unwrap(),
            "{text}"
        );
        for word in ["rendered", "left over", "blueprint", "global"] {
            assert!(!text.contains(word), "{text}");
        }
    }
}

#[test]
fn an_update_has_a_short_comment_with_its_line() {
    let shell = committed(&[("k8s/all.yaml", SYSTEM)]);
    shell.edit("k8s/all.yaml", "wiki:1.0.0", "wiki:1.0.1");
    let line = "diff --files . --against git:main --max-risk rolling-restart --format markdown";
    let comment = shell.run_in("k8s", line).exits(0).prints("`k8s/all.yaml:28`").out;
    assert!(
        comment.starts_with("### hagen diff: may merge: ") && comment.len() < 800,
        "{comment}"
    );
    assert_eq!(report(&shell, "")["differences"][0]["line"], 28);
}

#[test]
fn a_routine_change_differs_from_an_unrated_change_that_stops() {
    let shell = committed(&[("k8s/chat.yaml", RELEASE)]);
    shell.edit("k8s/chat.yaml", "1.0.0", "2.0.0");
    gate(&shell, "").exits(0).prints("[reload, assumed]");

    shell.edit("k8s/chat.yaml", "fast", "slow");
    gate(&shell, "").exits(1).prints("not rated, needs review]");
    gate(&shell, "--accept-unrated chat.yaml")
        .exits(0)
        .prints("not rated, accepted]");
}

#[test]
fn the_smallest_comment_names_a_file_that_was_not_compared() {
    let shell = committed(&[("k8s/all.yaml", SYSTEM), ("k8s/chat.yaml", RELEASE)]);
    shell.edit("k8s/chat.yaml", "1.0.0", "2.0.0");
    gate(&shell, "--require-coverage").exits(1);
    assert_eq!(report(&shell, "")["notCompared"][0]["file"], "k8s/chat.yaml");

    remove(&shell, "k8s/all.yaml");
    let comment = gate(&shell, "--format markdown --limit 1000")
        .exits(1)
        .prints("| `k8s/chat.yaml` |")
        .out;
    assert!(
        comment
            .lines()
            .next()
            .unwrap()
            .ends_with("; 1 changed file was not compared"),
        "{comment}"
    );
    assert!(comment.len() <= 1000, "{comment}");
}

#[test]
fn a_file_that_the_change_breaks_is_an_error() {
    let shell = committed(&[("k8s/all.yaml", SYSTEM)]);
    shell.edit("k8s/all.yaml", "instances: 3", "instances: [3");
    gate(&shell, "--format markdown --exit-zero")
        .exits(2)
        .prints("do not merge: ")
        .prints("k8s/all.yaml");
}

#[test]
fn the_first_line_names_the_object_its_field_and_the_line() {
    let database = "\
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db, namespace: shop}
spec:
  template:
    spec:
      containers:
        - name: db
          image: postgres:16.9-bookworm
          volumeMounts: [{name: data, mountPath: /var/lib/postgresql/data}]
  volumeClaimTemplates: [{metadata: {name: data}}]
";
    let scaled = "\
{apiVersion: apps/v1, kind: Deployment, metadata: {name: api, namespace: shop}, spec: {replicas: 12, paused: false}}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: api, namespace: shop}
spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: api}, maxReplicas: 40}
";
    let shell = committed(&[("k8s/api.yaml", scaled), ("k8s/db.yaml", database)]);
    shell.edit("k8s/api.yaml", "replicas: 12, ", "");
    gate(&shell, "")
        .exits(1)
        .prints("merge: `Deployment shop/api`, `spec.replicas` at `k8s/api.yaml:1` (brief-outage): the apply releases");

    shell.edit("k8s/db.yaml", "bookworm", "alpine");
    gate(&shell, "")
        .exits(1)
        .prints("merge: `StatefulSet shop/db`, `spec.template.spec.containers[db].image` at `k8s/db.yaml:9` (")
        .prints("REINDEX");
}
