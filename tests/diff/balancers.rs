//! Changes that replace a load balancer, and similar changes that keep it.

use serde::Deserialize;
use serde_json::{Value, json};

use crate::support::Shell;

const BLUEPRINT: &str = "\
apiVersion: hagen.dev/v1
kind: Blueprint
metadata: {name: notes}
regions: {eu-west-1: {role: primary, provider: aws, zones: [eu-west-1a, eu-west-1b, eu-west-1c]}}
services:
  web:
    image: registry.example.com/notes:1.0.0
    port: 8080
    exposure: public
    route: {host: notes.example.com}
edge: {ingress: alb}
";
const GROUP: &str = "alb.ingress.kubernetes.io/group.name";
const SCHEME: &str = "alb.ingress.kubernetes.io/scheme";

fn gateway_blueprint() -> String {
    BLUEPRINT.replace("ingress: alb", "ingress: gateway-api")
}

/// Checks the risk of one of the changes to a kind, against a dump in which `edit` has changed its objects.
/// `reload` must be the risk of all changes.
#[track_caller]
fn assert_risk(blueprint: &str, kind: &str, expected: &str, edit: impl Fn(&mut Value)) {
    let shell = Shell::with_blueprint(blueprint);
    let rendered = shell.run("render b.yaml --stdout").exits(0);
    let documents = serde_yaml::Deserializer::from_str(&rendered.out).map(|it| Value::deserialize(it).unwrap());
    let mut objects: Vec<Value> = documents.filter(Value::is_object).collect();
    objects.iter_mut().filter(|it| it["kind"] == kind).for_each(edit);
    shell.write(
        "dump.json",
        &json!({"apiVersion": "v1", "kind": "List", "items": objects}).to_string(),
    );

    let result = shell.run("diff b.yaml --against dump.json --format json").exits(1);
    let report: Value = serde_json::from_str(&result.out).unwrap();
    let differences = report["differences"].as_array().unwrap();
    let mut changes = differences.iter().flat_map(|it| it["changes"].as_array().unwrap());
    let is_expected = match expected {
        "unrated" => changes.all(|it| it["rated"] == false),
        "reload" => changes.all(|it| it["risk"] == expected),
        _ => changes.any(|it| it["risk"] == expected),
    };
    assert!(is_expected, "expected {expected}: {report:#}");
}

fn remove_key(map: &mut Value, key: &str) {
    map.as_object_mut().unwrap().remove(key).unwrap();
}

#[test]
fn an_added_annotation_is_rated_by_the_value_that_applied_before() {
    for (key, risk) in [
        (GROUP, "recreate"),
        (SCHEME, "recreate"),
        ("alb.ingress.kubernetes.io/group.order", "reload"),
        ("alb.ingress.kubernetes.io/healthcheck-path", "reload"),
        ("alb.ingress.kubernetes.io/ip-address-type", "reload"),
    ] {
        assert_risk(BLUEPRINT, "Ingress", risk, |it| {
            remove_key(&mut it["metadata"]["annotations"], key)
        });
    }
}

#[test]
fn an_object_without_annotations_is_rated() {
    assert_risk(BLUEPRINT, "Ingress", "recreate", |it| {
        remove_key(&mut it["metadata"], "annotations")
    });
    assert_risk(&gateway_blueprint(), "Gateway", "recreate", |it| {
        remove_key(&mut it["spec"], "infrastructure")
    });
}

#[test]
fn a_default_that_a_flag_can_change_is_not_rated() {
    let block = json!({"routeMetadata": {"annotations": {SCHEME: "internal"}}});
    let internal = BLUEPRINT.replace("port: 8080", &format!("port: 8080\n    kubernetes: {block}"));
    assert_risk(&internal, "Ingress", "unrated", |it| {
        remove_key(&mut it["metadata"]["annotations"], SCHEME)
    });
}

#[test]
fn another_spelling_counts_only_with_another_value() {
    for (class, risk) in [("alb", "reload"), ("nginx", "outage")] {
        assert_risk(BLUEPRINT, "Ingress", risk, |it| {
            remove_key(&mut it["spec"], "ingressClassName");
            it["metadata"]["annotations"]["kubernetes.io/ingress.class"] = class.into();
        });
    }
    for (internal, risk) in [("false", "reload"), ("true", "recreate")] {
        assert_risk(&gateway_blueprint(), "Gateway", risk, |it| {
            let annotations = &mut it["spec"]["infrastructure"]["annotations"];
            remove_key(annotations, "service.beta.kubernetes.io/aws-load-balancer-scheme");
            annotations["service.beta.kubernetes.io/aws-load-balancer-internal"] = internal.into();
        });
    }
}

#[test]
fn a_leftover_is_an_outage_if_its_load_balancer_goes_with_it() {
    for (group, risk) in [("notes", "brief-outage"), ("other", "outage")] {
        assert_risk(BLUEPRINT, "Ingress", risk, |it| {
            it["metadata"]["name"] = "former".into();
            it["metadata"]["annotations"][GROUP] = group.into();
        });
    }
    assert_risk(BLUEPRINT, "Service", "outage", |it| {
        it["metadata"]["name"] = "former".into();
        it["spec"]["type"] = "LoadBalancer".into();
    });
    assert_risk(&gateway_blueprint(), "Gateway", "outage", |it| {
        it["metadata"]["name"] = "former".into()
    });
}

#[test]
fn a_host_that_a_hand_written_ingress_serves_gets_a_new_address() {
    assert_risk(BLUEPRINT, "Ingress", "dns-visible", |it| {
        it["metadata"] = json!({"name": "by-hand", "namespace": "notes"});
    });
}

#[test]
fn earlier_rendered_output_shows_a_renamed_group() {
    let shell = Shell::with_blueprint(BLUEPRINT).render();
    shell.edit(
        "out/eu-west-1/kubernetes/20-edge.yaml",
        "group.name: notes",
        "group.name: other",
    );
    shell
        .run("diff b.yaml --against out --max-risk outage")
        .exits(1)
        .prints("`metadata.name`")
        .lacks("not rated");
}
