//! `hagen preflight` against a stand-in for an API server.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use serde_json::{Value, json};

use crate::diff::stand_in::{response, serve};
use crate::support::{RunResult, Shell, sample};

const NODES: &str = "/api/v1/nodes";
const DEPLOYMENTS: &str = "/apis/apps/v1/deployments";
const CLASSES: &str = "/apis/storage.k8s.io/v1/storageclasses";
const BUCKET_KEYS: &str = "/api/v1/namespaces/minimal/secrets/backup-store";
const LOGIN: &str = "/api/v1/namespaces/minimal/secrets/postgres-main-app";
/// `hunter2` in Base64.
const VALUE: &str = "aHVudGVyMg==";

/// The starter, and a cluster that has all its prerequisites.
struct StarterCluster {
    shell: Shell,
    /// By path. An array is a list of objects, and a number is the status of a failure.
    answers: BTreeMap<String, Value>,
}

fn node(zone: &str) -> Value {
    let name = format!("node-{zone}");
    json!({
        "metadata": {"name": name, "labels": {"topology.kubernetes.io/zone": zone, "kubernetes.io/hostname": name}},
        "status": {"conditions": [{"type": "Ready", "status": "True"}]},
    })
}

fn deployment(namespace: &str, name: &str, image: &str) -> Value {
    json!({
        "metadata": {"name": name, "namespace": namespace},
        "spec": {"template": {"spec": {"containers": [{"image": format!("mirror.example.com/{image}")}]}}},
        "status": {"readyReplicas": 1},
    })
}

fn answer_request(answers: &BTreeMap<String, Value>, head: &str) -> Vec<u8> {
    let path = head.split([' ', '?']).nth(1).unwrap();
    match answers.get(path).unwrap_or(&json!(404)) {
        Value::Number(code) => {
            let status = json!({"kind": "Status", "status": "Failure", "code": code, "message": "refused"});
            response(&format!("{code} Failure"), &status)
        }
        Value::Array(items) => response("200 OK", &json!({"metadata": {}, "items": items})),
        object => response("200 OK", object),
    }
}

impl StarterCluster {
    fn new() -> Self {
        let shell = Shell::empty();
        shell.run("init").exits(0);
        let answers = json!({
            "/version": {"gitVersion": "v1.35.1-eks-1"},
            NODES: [node("zone-a"), node("zone-b"), node("zone-c")],
            DEPLOYMENTS: [
                deployment("cnpg-system", "operator", "cloudnative-pg:1.31.0"),
                deployment("cnpg-system", "plugin", "plugin-barman-cloud:v0.15.0"),
            ],
            CLASSES: [{
                "metadata": {"name": "gp3", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}},
                "provisioner": "ebs.csi.aws.com",
                "volumeBindingMode": "WaitForFirstConsumer",
            }],
            BUCKET_KEYS: {"data": {"access-key": VALUE, "secret-key": VALUE}},
            LOGIN: {"data": {"username": VALUE, "password": VALUE}},
        });
        let answers = serde_json::from_value(answers).unwrap();
        let mut cluster = Self { shell, answers };
        cluster.serve_kinds("/api/v1", "ConfigMap Namespace Service ServiceAccount");
        cluster.serve_kinds("/apis/apps/v1", "Deployment StatefulSet");
        cluster.serve_kinds("/apis/batch/v1", "CronJob Job");
        cluster.serve_kinds("/apis/policy/v1", "PodDisruptionBudget");
        cluster.serve_kinds("/apis/networking.k8s.io/v1", "Ingress NetworkPolicy");
        cluster.serve_kinds("/apis/rbac.authorization.k8s.io/v1", "Role RoleBinding");
        cluster.serve_kinds("/apis/postgresql.cnpg.io/v1", "Cluster Pooler ScheduledBackup");
        cluster.serve_kinds("/apis/barmancloud.cnpg.io/v1", "ObjectStore");
        cluster
    }

    fn serve_kinds(&mut self, path: &str, kinds: &str) {
        let resources = Vec::from_iter(kinds.split(' ').map(|kind| json!({"kind": kind})));
        *self.at(path) = json!({"resources": resources});
    }

    fn at(&mut self, path: &str) -> &mut Value {
        self.answers.entry(path.to_owned()).or_default()
    }

    fn add_deployment(&mut self, deployment: Value) {
        self.at(DEPLOYMENTS).as_array_mut().unwrap().push(deployment);
    }

    fn set_overlay(&self, fields: &str) {
        self.shell.write(
            "o.yaml",
            &format!("apiVersion: hagen.dev/v1\nkind: Overlay\n{fields}\n"),
        );
        self.shell
            .write(".hagen.yaml", "blueprint: blueprint.yaml\noverlays: [o.yaml]\n");
    }

    /// Every run also shows that hagen sends only GET requests, lists no Secrets, and prints no value.
    fn run(&self, line: &str) -> RunResult {
        let answers = self.answers.clone();
        let requests = Arc::new(Mutex::new(Vec::new()));
        let log = Arc::clone(&requests);
        let url = serve(move |head| {
            log.lock().unwrap().push(head.to_owned());
            answer_request(&answers, head)
        });
        let contexts = ["mine", "other"].map(|name| json!({"name": name, "context": {"cluster": "one"}}));
        let clusters = json!([{"name": "one", "cluster": {"server": url}}]);
        let config = json!({"current-context": "mine", "contexts": contexts, "clusters": clusters});
        self.shell.write("kubeconfig", &config.to_string());

        let mut command = self.shell.command(&format!("preflight {line}"));
        let output = command.env("KUBECONFIG", "kubeconfig").output().unwrap();
        for head in requests.lock().unwrap().iter() {
            assert!(head.starts_with("GET ") && !head.contains("/secrets?"), "{head}");
        }
        RunResult::new(line, output).lacks(VALUE).lacks("hunter2")
    }

    #[track_caller]
    fn has_one_problem(&self, words: &str) -> RunResult {
        self.run("").exits(1).prints("Problems: 1, unknown: 0").prints(words)
    }
}

#[test]
fn the_starter_is_checked_in_the_current_context() {
    let cluster = StarterCluster::new();
    cluster
        .run("")
        .exits(0)
        .prints("Region home, context mine")
        .prints("Not checked: images");

    let answer: Value = serde_json::from_str(&cluster.run("--context other --format json").exits(0).out).unwrap();
    assert_eq!(answer["verdict"], "ready");
    assert_eq!(answer["regions"][0]["context"], "other");

    cluster.set_overlay("regions: {home: {kubeContext: gone}}");
    cluster.run("").exits(1).prints("has no context `gone`");
    cluster.run("--context home=other").exits(0);
    cluster.run("--context away=other").exits(2);
}

#[test]
fn several_regions_never_share_the_current_context() {
    let cluster = StarterCluster::new();
    cluster.set_overlay(
        "strategy: pilot-light\n\
         regions: {away: {role: secondary, zones: [far-a, far-b, far-c]}}\n\
         services: {api: {needs: null}}",
    );
    cluster.run("").exits(2).prints("regions.home.kubeContext");
    cluster.run("--context mine").exits(2);
    cluster
        .run("--region home")
        .prints("Region home, context mine")
        .lacks("Region away");
    cluster
        .run("--context home=mine --context away=other")
        .exits(1)
        .prints("none in far-a");
}

#[test]
fn a_new_cluster_gets_one_fix_for_each_cause() {
    let mut cluster = StarterCluster::new();
    cluster
        .answers
        .retain(|path, _| !path.contains("cnpg.io") && !path.contains("/secrets/"));
    *cluster.at(DEPLOYMENTS) = json!([]);
    cluster
        .run("--context other")
        .exits(1)
        .prints("Problems: 4, unknown: 0")
        .prints("kubectl --context other apply --server-side -f https://github.com/cloudnative-pg/")
        .prints("cert-manager.yaml")
        .prints("export SECRET_BACKUP_STORE_ACCESS_KEY and SECRET_BACKUP_STORE_SECRET_KEY")
        .prints("fix: run `./secrets.sh --apply --context home=other`");
}

#[test]
fn a_failed_request_is_unknown_and_never_missing() {
    let discovery = "/apis/postgresql.cnpg.io/v1";
    let paths = ["/api/v1", "/version", discovery, NODES, DEPLOYMENTS, CLASSES, LOGIN];
    for path in sample(paths, 3) {
        let mut cluster = StarterCluster::new();
        *cluster.at(path) = json!(403);
        cluster
            .run("--accept-unknown access")
            .exits(1)
            .prints("UNKNOWN. Problems: 0");
    }

    let mut cluster = StarterCluster::new();
    *cluster.at("/apis/apps/v1/namespaces/cnpg-system/deployments") = cluster.at(DEPLOYMENTS).take();
    *cluster.at(DEPLOYMENTS) = json!(403);
    *cluster.at(NODES) = json!(500);
    cluster.run("--accept-unknown zone").exits(0).prints("ACCEPTED zone");
}

#[test]
fn an_operator_must_run_where_it_can_serve_the_namespace() {
    let mut cluster = StarterCluster::new();
    cluster.at(DEPLOYMENTS)[0] = deployment("cnpg-system", "web", "nginx");
    cluster.has_one_problem("CRDs alone are not enough");
    cluster.at(DEPLOYMENTS)[0] = deployment("cnpg-system", "operator", "cloudnative-pg:1.29.1");
    cluster.has_one_problem("1.29.1 is too old");

    cluster.at(DEPLOYMENTS)[0] = deployment("operators", "operator", "cloudnative-pg@sha256:ab");
    cluster
        .run("")
        .prints("UNKNOWN  version")
        .prints("install the plugin in operators");
    cluster.at(DEPLOYMENTS)[0]["metadata"]["labels"] = json!({"olm.owner": "cloudnative-pg.v1.30.0"});
    cluster.at(DEPLOYMENTS)[1]["metadata"]["namespace"] = json!("operators");
    cluster.has_one_problem("set platform.cloudnativePg.namespace: operators");
    cluster.set_overlay("platform: {cloudnativePg: {namespace: operators}}");
    cluster.run("").exits(0);

    let container = &mut cluster.at(DEPLOYMENTS)[0]["spec"]["template"]["spec"]["containers"][0];
    container["env"] = json!([{"name": "WATCH_NAMESPACE", "value": "shop,blog"}]);
    cluster.has_one_problem("does not watch the namespace minimal");
    cluster.at(DEPLOYMENTS)[0]["status"] = json!({});
    cluster.has_one_problem("operators/operator has no ready pod");
}

#[test]
fn the_server_must_know_every_kind_and_field() {
    let mut cluster = StarterCluster::new();
    cluster.at("/version")["gitVersion"] = json!("v1.29.4");
    cluster.has_one_problem("set platform.kubernetes.version: \"1.29\"");
    cluster.set_overlay("platform: {kubernetes: {version: \"1.29\"}}");
    cluster.run("").exits(0);
    cluster.serve_kinds("/apis/postgresql.cnpg.io/v1", "Cluster ScheduledBackup");
    cluster.has_one_problem("does not serve Pooler");
}

#[test]
fn each_zone_needs_a_node_that_the_pods_can_use() {
    let mut cluster = StarterCluster::new();
    cluster.at(NODES)[2] = node("zone-d");
    cluster.has_one_problem("set regions.home.zones: [zone-a, zone-b, zone-d]");
    for (field, value, words) in [
        ("status", json!({}), "is not ready"),
        ("spec", json!({"unschedulable": true}), "uncordon node-zone-c"),
        (
            "spec",
            json!({"taints": [{"key": "gpu", "effect": "NoSchedule"}]}),
            "taints: gpu",
        ),
    ] {
        cluster.at(NODES)[2] = node("zone-c");
        cluster.at(NODES)[2][field] = value;
        cluster.has_one_problem(words);
    }

    cluster.set_overlay("services: {api: {kubernetes: {pod: {tolerations: [{key: gpu, operator: Exists}]}}}}");
    cluster.has_one_problem("postgres-main: needs 3 different zones; usable: zone-a, zone-b");
    cluster.at(NODES)[2] = node("zone-c");
    cluster.set_overlay("services: {api: {kubernetes: {pod: {nodeSelector: {pool: web}}}}}");
    cluster.has_one_problem("selected labels: pool");
}

#[test]
fn the_advice_for_a_cluster_without_zones_works() {
    let mut cluster = StarterCluster::new();
    for node in cluster.at(NODES).as_array_mut().unwrap() {
        node["metadata"]["labels"] = json!({"kubernetes.io/hostname": node["metadata"]["name"]});
    }
    cluster.has_one_problem("set regions.home.singleSite: true");
    cluster.set_overlay("regions: {home: {zones: null, singleSite: true}}");
    cluster.at(CLASSES)[0]["volumeBindingMode"] = json!("Immediate");
    cluster.run("").exits(0);
    cluster.at(NODES).as_array_mut().unwrap().truncate(1);
    cluster.has_one_problem("needs 3 different nodes");
}

#[test]
fn a_storage_class_must_exist_and_follow_the_pod() {
    let mut cluster = StarterCluster::new();
    cluster.at(CLASSES)[0]["metadata"]["annotations"] = json!({});
    cluster.has_one_problem("default StorageClass: not found; the cluster has gp3");
    cluster.set_overlay("postgres: {main: {storage: {class: gp3}}}");
    cluster.run("").exits(0);

    cluster.at(CLASSES)[0]["volumeBindingMode"] = json!("Immediate");
    cluster.has_one_problem("WaitForFirstConsumer");
    cluster.at(CLASSES)[0]["provisioner"] = json!("example.com/disks");
    cluster.run("").exits(1).prints("UNKNOWN  storage");
    cluster.at(CLASSES)[0]["provisioner"] = json!("driver.longhorn.io");
    cluster.run("").exits(0);

    let rule = json!({"key": "topology.kubernetes.io/zone", "values": ["zone-a", "zone-b"]});
    cluster.at(CLASSES)[0]["allowedTopologies"] = json!([{"matchLabelExpressions": [rule]}]);
    cluster.has_one_problem("exclude zone-c");
}

#[test]
fn each_key_and_each_mounted_object_is_required() {
    let mut cluster = StarterCluster::new();
    cluster.at(BUCKET_KEYS)["data"] = json!({"access-key": "", "other": VALUE});
    cluster.has_one_problem("has an empty access-key, and lacks secret-key");
    cluster.set_overlay("services: {api: {volumes: {/keys: {secret: signing}, /conf: {configMap: settings}}}}");
    cluster
        .run("")
        .prints("create secret generic signing")
        .prints("ConfigMap settings: not found");
}

#[test]
fn external_secrets_need_a_controller_and_a_store_instead_of_secrets() {
    const STORE: &str = "/apis/external-secrets.io/v1/clustersecretstores/vault";
    let mut cluster = StarterCluster::new();
    cluster.set_overlay("platform: {secrets: {backend: external-secrets, store: vault}}");
    cluster.answers.retain(|path, _| !path.contains("/secrets/"));
    cluster.serve_kinds("/apis/external-secrets.io/v1", "ExternalSecret");
    *cluster.at(STORE) = json!({"status": {"conditions": [{"type": "Ready", "status": "True"}]}});

    let mut webhook = deployment("tools", "eso-webhook", "external-secrets:v1.0.0");
    webhook["spec"]["template"]["spec"]["containers"][0]["args"] = json!(["webhook"]);
    cluster.add_deployment(webhook);
    cluster.has_one_problem("External Secrets Operator: no Deployment");
    cluster.add_deployment(deployment("tools", "eso", "external-secrets:v1.0.0"));
    cluster.run("").exits(0);

    *cluster.at(STORE) = json!({});
    cluster.has_one_problem("ClusterSecretStore vault: not Ready");
    cluster.at(DEPLOYMENTS)[2]["status"] = json!({});
    cluster.run("").prints("tools/eso-webhook has no ready pod");
}

#[test]
fn an_ingress_needs_its_class_a_controller_and_the_issuer() {
    let mut cluster = StarterCluster::new();
    cluster.set_overlay(
        "edge: {ingress: nginx, namespace: edge, tls: {issuer: acme}}\n\
         services: {api: {exposure: public, route: {host: api.example.com}}}",
    );
    cluster
        .run("")
        .prints("cert-manager: not installed")
        .prints("ClusterIssuer acme: not found")
        .prints("IngressClass nginx: not found")
        .prints("Problems: 3");

    let class = json!({"spec": {"controller": "k8s.io/ingress-nginx"}});
    *cluster.at("/apis/networking.k8s.io/v1/ingressclasses/nginx") = class;
    *cluster.at("/apis/apps/v1/daemonsets") = json!([]);
    cluster.run("").prints("UNKNOWN  operator IngressClass nginx");
    cluster.add_deployment(deployment("edge", "ingress-nginx", "controller"));
    cluster.run("").prints("edge/ingress-nginx is ready");
}

#[test]
fn an_accepted_gateway_class_still_needs_its_controller() {
    const CLASS: &str = "/apis/gateway.networking.k8s.io/v1/gatewayclasses/envoy";
    let mut cluster = StarterCluster::new();
    cluster.set_overlay(
        "edge: {ingress: gateway-api, namespace: edge, gateway: {class: envoy}, tls: {issuer: acme}}\n\
         services: {api: {exposure: public, route: {host: api.example.com}}}",
    );
    *cluster.at(CLASS) = json!({"spec": {"controllerName": "gateway.envoyproxy.io/gatewayclass-controller"}});
    cluster.run("").prints("GatewayClass envoy: not Accepted");

    cluster.at(CLASS)["status"] = json!({"conditions": [{"type": "Accepted", "status": "True"}]});
    cluster.add_deployment(deployment("edge", "envoy-gateway", "gateway"));
    cluster.run("").prints("edge/envoy-gateway is ready");
    cluster.at(DEPLOYMENTS)[2]["status"] = json!({});
    cluster.run("").prints("edge/envoy-gateway has no ready pod");
}

#[test]
fn the_operator_must_leave_a_lost_node_as_soon_as_the_estimates_assume() {
    let mut cluster = StarterCluster::new();
    cluster.run("").exits(0);

    cluster.set_overlay("platform: {cloudnativePg: {toleration: 10s}}");
    let short = json!({"key": "node.kubernetes.io/unreachable", "operator": "Exists", "tolerationSeconds": 10});
    cluster.at(DEPLOYMENTS)[0]["spec"]["template"]["spec"]["tolerations"] = json!([short]);
    cluster
        .has_one_problem("stays on a lost node for 5 min")
        .prints("patch deployment plugin");

    // The patch must keep the toleration that lets the plugin run on its nodes.
    cluster.at(DEPLOYMENTS)[1]["spec"]["template"]["spec"]["tolerations"] = json!([{"operator": "Exists"}]);
    cluster
        .has_one_problem("stays on a lost node forever")
        .prints(r#"},{"operator":"Exists"}]"#);

    cluster.at(DEPLOYMENTS)[1]["spec"]["template"]["spec"]["tolerations"] = json!([short]);
    cluster.run("").exits(0);
}
