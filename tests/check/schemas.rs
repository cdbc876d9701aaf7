//! Hand-written objects against the strict schemas.

use hagen::diagnostics::Level::{Error, Warning};

use super::brownfield::levels;
use crate::support::Shell;

fn pod(container: &str) -> String {
    format!("apiVersion: v1\nkind: Pod\nmetadata: {{name: a}}\nspec:\n  containers:\n  - name: a\n    {container}\n")
}

#[test]
fn values_are_typed_as_kubectl_types_them() {
    for (field, level) in [
        ("env: [{name: A, value: 1}]", Some(Error)),
        ("env: [{name: A, value: on}]", Some(Warning)),
        ("env: [{name: A, value: !!str 1}]", None),
        ("env: [{nam: A}]", Some(Error)),
        ("env: [{value: a}]", Some(Error)),
        ("env: [{$patch: replace}]", None),
        ("env:", None),
        ("tty: yes", None),
        ("ports: [{containerPort: '80'}]", Some(Error)),
        (
            "ports: [{containerPort: 8_080}, {containerPort: 80.0}, {containerPort: $PORT}]",
            None,
        ),
        ("image: {IMAGE}", None),
        ("ports: [{containerPort: PORT}]", Some(Warning)),
        ("command: run $A", Some(Error)),
        ("resources: {limits: {memory: 1GB}}", Some(Error)),
        ("imagePullPolicy: always", Some(Error)),
        ("imagePullPolicy: Sometimes", Some(Warning)),
        ("fieldOfTomorrow: 1", Some(Warning)),
        ("tty: ENC[a]\nsops: {version: 3}", None),
    ] {
        assert_eq!(
            levels("K8115", &[("a.yaml", &pod(field))]),
            Vec::from_iter(level),
            "{field}"
        );
    }
}

#[test]
fn an_unknown_field_gets_its_name_or_its_place() {
    let shell = Shell::new();
    for (field, fix) in [
        ("redinessProbe: {}", "use `readinessProbe`"),
        ("tolerations: []", "belongs at `spec.tolerations`"),
        (
            "resources:\n    limits: {}",
            "belongs at `spec.containers[0].resources.limits`",
        ),
    ] {
        shell.write("a.yaml", &pod(field));
        shell.run("check --files a.yaml").prints(fix);
    }
}

#[test]
fn a_patch_may_lack_required_fields() {
    let part =
        "{apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: a}, spec: {maxReplicas: 4}}";
    let of = |list| levels("K8115", &[("a.yaml", part), ("kustomization.yaml", list)]);
    assert_eq!(of("patches: [{path: a.yaml}]"), []);
    assert_eq!(of("resources: [a.yaml]"), [Error]);
    assert_eq!(levels("K8115", &[("a.yaml", part)]), [Warning]);
}

#[test]
fn other_versions_defaults_and_the_faults_of_other_rules_are_not_reported() {
    for (version, kind, spec) in [
        (
            "autoscaling/v1",
            "HorizontalPodAutoscaler",
            "targetCPUUtilizationPercentage: 50",
        ),
        ("postgresql.cnpg.io/v1", "Cluster", "storage: {size: 1Gi}"),
        (
            "gateway.networking.k8s.io/v1",
            "HTTPRoute",
            "rules: [{retry: {attempts: 2}}]",
        ),
        (
            "apps/v1",
            "Deployment",
            "template: {spec: {containers: [{name: a, image: a}]}}",
        ),
        ("apps/v1", "Deployment", "replicas: 3"),
        (
            "monitoring.coreos.com/v1",
            "PrometheusRule",
            "groups: [{name: a, interval: soon}]",
        ),
    ] {
        let text = format!("{{apiVersion: {version}, kind: {kind}, metadata: {{name: a}}, spec: {{{spec}}}}}");
        assert_eq!(levels("K8115", &[("a.yaml", &text)]), [], "{text}");
    }
}

#[test]
fn a_duplicate_key_is_reported_once() {
    let shell = Shell::new();
    shell.write(
        "a.yaml",
        &pod("image: a").replace("spec:", "spec: {hostname: a}\nspec:"),
    );
    assert!(!shell.run("check --files a.yaml").prints("BP002").err.contains("K8115"));
}

#[test]
fn no_value_of_a_secret_is_shown() {
    let shell = Shell::new();
    for rest in [
        "stringData: {pin: 918273}",
        "stringdata:\n  pin: a918273",
        "data:\npin: a918273",
        "data: a918273",
    ] {
        shell.write(
            "a.yaml",
            &format!("apiVersion: v1\nkind: Secret\nmetadata: {{name: a}}\n{rest}\n"),
        );
        let run = shell.run("check --files a.yaml").prints("K8115");
        assert!(
            !run.out.contains("918273") && !run.err.contains("918273"),
            "{}{}",
            run.out,
            run.err
        );
    }
}
