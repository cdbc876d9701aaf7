//! References between Kubernetes objects, beside neighbours that may or may not create what is missing.

use hagen::diagnostics::Level::{self, Error, Warning};
use hagen::rules::check_files;
use hagen::scan::FileSet;

const WEB: &str = include_str!("system/kubernetes/web.yaml");
const INGRESS: &str = include_str!("system/kubernetes/ingress.yaml");

fn object(version: &str, kind: &str, name: &str, spec: &str) -> String {
    format!("apiVersion: {version}\nkind: {kind}\nmetadata: {{name: {name}, namespace: parcel}}\nspec: {spec}\n")
}

fn levels(id: &str, objects: &[&str], kustomization: &str) -> Vec<Level> {
    let mut texts = vec![("all.yaml".to_owned(), objects.join("---\n"))];
    if !kustomization.is_empty() {
        texts.push((
            "kustomization.yaml".to_owned(),
            format!("resources: [all.yaml]\n{kustomization}\n"),
        ));
    }
    check_files(&FileSet::read(texts))
        .iter()
        .filter(|found| found.id == id)
        .map(|found| found.level)
        .collect()
}

#[test]
fn an_unrelated_object_changes_no_verdict() {
    let web = WEB
        .replace("selector: {app: web}", "selector: {app: webb}")
        .replace("name: web}", "name: webb}");
    let ingress = INGRESS.replace("{name: web,", "{name: webb,");
    for (neighbour, list) in [
        (
            object("argoproj.io/v1alpha1", "Application", "webb", "{source: {path: .}}"),
            "",
        ),
        (object("example.com/v1", "Widget", "webb", "{colour: red}"), ""),
        (
            object("helm.toolkit.fluxcd.io/v2", "HelmRelease", "logs", "{chart: {}}"),
            "",
        ),
        (object("postgresql.cnpg.io/v1", "Cluster", "web", "{instances: 3}"), ""),
        (String::new(), "labels: [{pairs: {team: a}, includeTemplates: true}]"),
        (String::new(), "commonLabels: {team: a}"),
    ] {
        for id in ["K8037", "K8038", "K8040"] {
            assert_eq!(
                levels(id, &[&web, &ingress, &neighbour], list),
                [Error],
                "{id} {neighbour} {list}"
            );
        }
    }
}

#[test]
fn a_maker_accounts_only_for_its_own_names() {
    for (maker, service, expected) in [
        ("mail", "mail-http", &[][..]),
        ("mail", "mailer", &[Warning]),
        ("webb", "webb", &[Warning]),
    ] {
        let maker = object("example.com/v1", "Server", maker, "{replicas: 2}");
        let ingress = INGRESS.replace("{name: web,", &format!("{{name: {service},"));
        assert_eq!(levels("K8040", &[WEB, &ingress, &maker], ""), expected, "{service}");
    }
}

#[test]
fn a_selector_may_use_the_labels_of_kustomize_and_operators() {
    let web = WEB.replace("selector: {app: web}", "selector: {app: web, team: a}");
    assert_eq!(
        levels("K8037", &[&web], "labels: [{pairs: {team: a}, includeTemplates: true}]"),
        []
    );
    assert_eq!(levels("K8037", &[&web], "labels: [{pairs: {team: a}}]"), [Error]);
    let store = object("postgresql.cnpg.io/v1", "Cluster", "rates", "{instances: 3}");
    for (name, expected) in [("rates", &[][..]), ("rate", &[Warning])] {
        let service = object(
            "v1",
            "Service",
            "db",
            &format!("{{selector: {{cnpg.io/cluster: {name}}}}}"),
        );
        assert_eq!(levels("K8037", &[WEB, &store, &service], ""), expected);
    }
}

#[test]
fn a_rollout_runs_the_template_of_its_reference() {
    let web = WEB.replace("maxUnavailable: 1", "minAvailable: 4");
    for (replicas, expected) in [(4, &[Error][..]), (5, &[])] {
        let spec = format!("{{replicas: {replicas}, workloadRef: {{kind: Deployment, name: web}}}}");
        assert_eq!(
            levels(
                "K8008",
                &[&web, &object("argoproj.io/v1alpha1", "Rollout", "web", &spec)],
                ""
            ),
            expected
        );
    }
}

#[test]
fn a_patch_leaves_a_warning() {
    let web = WEB.replace("maxSkew: 1", "minDomains: 3");
    let patch = "patches: [{target: {name: web}, patch: 'spec: {template: {spec: {topologySpreadConstraints: []}}}'}]";
    assert_eq!(
        ["", patch].map(|list| levels("K8026", &[&web], list)),
        [[Error], [Warning]]
    );
}

#[test]
fn a_typo_is_found_among_many_names() {
    let others: Vec<String> = (0..100)
        .map(|at| object("v1", "Service", &format!("mail-{at}"), "{}"))
        .collect();
    for typo in ["aweb", "webs"] {
        let ingress = INGRESS.replace("{name: web,", &format!("{{name: {typo},"));
        assert_eq!(levels("K8040", &[WEB, &ingress, &others.join("---\n")], ""), [Error]);
    }
}
