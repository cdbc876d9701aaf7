//! Other files of a repository can show whether a setting is a fault.

use hagen::diagnostics::Level::{Error, Warning};
use hagen::rules;
use hagen::scan::FileSet;

use super::brownfield::{OLD, levels, web};

fn ingress(host: &str) -> String {
    format!("{{apiVersion: networking.k8s.io/v1, kind: Ingress, spec: {{tls: [{{hosts: [{host}]}}]}}}}")
}

#[test]
fn a_removed_version_does_not_block_where_the_cluster_is_as_old() {
    let of = |script| levels("K8109", &[("a.yaml", OLD), ("cluster.sh", script)]);
    assert_eq!(of("minikube start --kubernetes-version v1.15.4"), [Warning]);
    assert_eq!(of("kubernetesVersion: 1.15.4\nimage: kindest/node:v1.31.0"), [Error]);
}

#[test]
fn a_certificate_for_a_local_name_needs_no_alert() {
    let alerts = "groups: [{name: a, rules: [{alert: A, expr: 'a > 1'}]}]";
    for (host, count) in [("shop.org", 1), ("shop.local", 0), ("shop", 0)] {
        assert_eq!(
            levels("AL011", &[("a.yml", alerts), ("b.yaml", &ingress(host))]).len(),
            count,
            "{host}"
        );
    }
}

#[test]
fn only_an_old_dash_lacks_pipefail() {
    let job = include_str!("../rules/BK102/fail.yaml");
    for (image, count) in [
        ("postgres:17", 0),
        ("postgres:17.6", 0),
        ("postgres:17-bookworm", 1),
        ("postgres:12", 1),
        ("redis:7.2", 1),
        ("debian:13", 0),
        ("shop/tools:1-bookworm", 0),
    ] {
        assert_eq!(
            levels("BK102", &[("a.yaml", &job.replace("postgres:17.5", image))]).len(),
            count,
            "{image}"
        );
    }
}

#[test]
fn a_hidden_pipeline_may_set_the_tag() {
    let text = web(2, "resources: {requests: {cpu: 1}}", "").replace("web:1", "web:latest");
    for (name, command, level) in [
        (
            ".github/workflows/a.yml",
            "kubectl set image deployment/web \\\n  web=shop/web:${{ github.sha }}",
            "info",
        ),
        (
            ".gitlab-ci.yml",
            "sed -i s,shop/web:latest,shop/web:$CI_COMMIT_SHA, k8s/prod.yaml",
            "info",
        ),
        (
            ".gitlab-ci.yml",
            "APP=web\nkubectl set image deployment/$APP $APP=$IMAGE",
            "info",
        ),
        (
            ".gitlab-ci.yml",
            "APP=api\nkubectl set image deployment/$APP $APP=$IMAGE",
            "warning",
        ),
        (
            ".github/workflows/a.yml",
            "uses: Azure/k8s-deploy@v5\nimages: |\n  shop/web:${{ github.sha }}",
            "info",
        ),
        (".gitlab-ci.yml", "kubectl rollout restart deployment/web", "warning"),
    ] {
        let directory = tempfile::tempdir().unwrap();
        for (name, text) in [("k8s/prod.yaml", &*text), (name, command)] {
            let path = directory.path().join(name);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, text).unwrap();
        }
        for root in [".", "k8s"] {
            let output = crate::support::hagen_command(["check", "--files", root, "--format", "json"])
                .current_dir(&directory)
                .output();
            let printed: serde_json::Value = serde_json::from_slice(&output.unwrap().stdout).unwrap();
            let found = printed["findings"]
                .as_array()
                .unwrap()
                .iter()
                .find(|found| found["id"] == "K8002")
                .unwrap();
            assert_eq!(found["level"], level, "{name} {root}");
        }
    }
}

#[test]
fn a_network_policy_with_a_namespace_cuts_off_its_pods_from_any_kustomization() {
    let policy = "apiVersion: networking.k8s.io/v1\nkind: NetworkPolicy\nmetadata: {name: closed, namespace: shop}\n\
                  spec: {podSelector: {}, policyTypes: [Egress], egress: [{ports: [{port: 443}]}]}\n";
    let pods = web(1, "", "").replace("metadata: {name: web}", "metadata: {name: web, namespace: shop}");
    let list = "resources: [a.yaml]\n";
    let files = [
        ("a/a.yaml", policy),
        ("a/kustomization.yaml", list),
        ("b/a.yaml", &pods),
        ("b/kustomization.yaml", list),
    ];
    let file_set = FileSet::read(files.map(|(name, text)| (format!("./{name}"), text.to_owned())));
    let titles: Vec<String> = rules::check_files(&file_set)
        .into_iter()
        .map(|found| found.title)
        .collect();
    assert!(
        titles.contains(&"no NetworkPolicy lets `web` query DNS".to_owned()),
        "{titles:?}"
    );
}

#[test]
fn a_base_is_judged_only_in_the_environments_that_build_it() {
    let service = "{apiVersion: v1, kind: Service, metadata: {name: a}, spec: {ports: []}}";
    let text = web(2, "resources: {requests: {cpu: 1}}", "").replace("web:1", "web:latest");
    let of = |staging| {
        let files = [
            ("base/web/a.yaml", &*text),
            ("base/web/kustomization.yaml", "resources: [a.yaml]\n"),
            ("prod/a.yaml", service),
            (
                "prod/kustomization.yaml",
                "resources: [a.yaml, ../base/web]\nimages: [{name: shop/web, newTag: '2'}]\n",
            ),
            ("live/a.yaml", service),
            ("live/kustomization.yaml", staging),
        ];
        levels("K8002", &files)
    };
    assert_eq!(of("resources: [a.yaml]\n"), []);
    assert_eq!(of("resources: [a.yaml, ../base/web]\n"), [Warning]);
}

#[test]
fn an_environment_that_only_one_service_has_is_checked() {
    let service =
        |name: &str| format!("{{apiVersion: v1, kind: Service, metadata: {{name: {name}}}, spec: {{ports: []}}}}");
    let a = service("a");
    let b = service("b");
    let broken = web(2, "", "").replacen("app: web", "app: other", 1);
    let files = [
        ("a/eu/a.yaml", &*a),
        ("a/us/a.yaml", &a),
        ("b/eu/b.yaml", &b),
        ("b/us/b.yaml", &b),
        ("b/za/b.yaml", &b),
    ];
    assert_eq!(
        levels("K8001", &[&files[..], &[("b/za/web.yaml", &broken)]].concat()),
        [Error]
    );
}
