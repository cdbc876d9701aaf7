//! What must hold for the systems of `examples/platforms`. The consumer `workloads` admits and places their pods.

use serde_json::{Value, json};

use crate::support::Shell;

const EKS: &str = include_str!("../../examples/platforms/eks.yaml");
const AKS: &str = include_str!("../../examples/platforms/aks.yaml");
const K3S: &str = include_str!("../../examples/platforms/k3s.yaml");
const ENFORCE: &str = "pod-security.kubernetes.io/enforce";

fn render(system: &str) -> Shell {
    let shell = Shell::with_blueprint(system);
    shell.run("render b.yaml -o out").exits(0);
    shell
}

fn items(list: &Value) -> &[Value] {
    list.as_array().unwrap()
}

fn outage(system: &str, scenario: &str, item: &str) -> Value {
    let result = Shell::with_blueprint(system).run("assess b.yaml --format json");
    let all: Value = serde_json::from_str(&result.out).expect(&result.err);
    let mut rows = items(&all["scenarios"])
        .iter()
        .filter(|it| it["id"] == scenario)
        .flat_map(|it| items(&it["rows"]));
    rows.find(|row| items(&row["items"]).contains(&json!(item))).unwrap()["outage"].clone()
}

#[test]
fn eks_keeps_short_tolerations_and_runs_invoices_once() {
    let shell = render(EKS);
    for name in ["web", "worker"] {
        let pod = shell.pod("out/eu-west-1", name);
        let times = Vec::from_iter(
            items(&pod["tolerations"])
                .iter()
                .map(|it| it["tolerationSeconds"].as_u64()),
        );
        assert_eq!(times, [Some(60), Some(60), None]);
    }
    for (region, is_suspended) in [("out/eu-west-1", false), ("out/eu-central-1", true)] {
        let spec = &shell.object(region, "CronJob", "invoices")["spec"];
        assert_eq!(spec["suspend"], is_suspended);
        assert_eq!(spec["timeZone"], "Europe/Dublin");
    }
    let autoscaler = shell.object("out/eu-west-1", "HorizontalPodAutoscaler", "web");
    assert_eq!(
        autoscaler["spec"]["metrics"][0]["containerResource"]["container"],
        "web"
    );
}

#[test]
fn eks_gives_each_load_balancer_its_own_firewall_and_logs() {
    let ingress = render(EKS).object("out/eu-central-1", "Ingress", "web").to_string();
    for part in ["wafv2:eu-central-1", "booking-logs-eu-central-1", "idle_timeout"] {
        assert!(ingress.contains(part), "{part} in {ingress}");
    }
    let mixed_up = EKS.replace("wafv2:eu-central-1", "wafv2:eu-west-1");
    Shell::with_blueprint(&mixed_up)
        .run("validate b.yaml")
        .exits(1)
        .prints("would use an ARN of eu-west-1");
}

#[test]
fn eks_counts_the_room_of_nginx() {
    Shell::with_blueprint(EKS).run("check b.yaml").exits(0).lacks("K8131");
    Shell::with_blueprint(&EKS.replace("cpu: 100m", "cpu: 3600m"))
        .run("check b.yaml")
        .exits(1)
        .prints("K8131");
}

#[test]
fn eks_fails_over_past_an_old_host_and_rebuilds_the_whole_pod() {
    let shell = Shell::with_blueprint(EKS);
    shell
        .run("recover plan b.yaml --lost eu-west-1 --as eu-north-1 --zones eu-north-1a,eu-north-1b -o dr")
        .exits(0);
    let promoted = "dr/alone/eu-central-1";
    // Kubernetes takes a variable from the last source that has it.
    let sources = json!([{"secretRef": {"name": "app"}}, {"configMapRef": {"name": "web"}}]);
    assert_eq!(shell.pod(promoted, "web")["containers"][0]["envFrom"], sources);
    assert!(
        shell.object(promoted, "ConfigMap", "web")["data"]["MAIN_HOST"]
            .to_string()
            .contains("eu-central-1.rds")
    );
    let rebuilt = shell.pod("dr/serving/eu-north-1", "web");
    assert_eq!(rebuilt["containers"][1]["name"], "nginx");
    assert_eq!(rebuilt["nodeSelector"]["pool"], "apps");
}

#[test]
fn aks_stays_restricted_and_uses_the_platform_as_it_is() {
    let shell = render(AKS);
    let region = "out/westeurope";
    assert_eq!(
        shell.object(region, "Namespace", "cases")["metadata"]["labels"][ENFORCE],
        "restricted"
    );
    for kind in ["Gateway", "Certificate", "AlertmanagerConfig"] {
        assert!(shell.objects(region, kind).is_empty(), "{kind}");
    }
    assert!(shell.files("out").iter().all(|file| !file.contains("alertmanager")));
    let rule = &shell.object(region, "NetworkPolicy", "api")["spec"]["ingress"][0];
    assert_eq!(
        rule["from"],
        json!([{"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "gateways"}}}])
    );
    assert_eq!(rule["ports"][0]["port"], 8080);
    // One toleration is for the job, and one for the Cluster that it restores.
    assert_eq!(
        shell
            .read("out/westeurope/kubernetes/postgres-main.verify.yaml")
            .matches("key: data\n")
            .count(),
        2
    );
}

#[test]
fn aks_survives_a_zone_only_with_nodes_in_another() {
    let counts = "eligibleNodes: {westeurope-1: 2, westeurope-2: 2, westeurope-3: 2}";
    for (written, verdict) in [
        (counts, "holds"),
        ("eligibleNodes: {westeurope-1: 6}", "fails"),
        ("", "unknown"),
    ] {
        assert_eq!(
            outage(&AKS.replace(counts, written), "zone-loss", "services.api")["verdict"],
            verdict
        );
    }
}

#[test]
fn k3s_needs_baseline_and_keeps_its_default_deny() {
    let shell = render(K3S);
    assert_eq!(
        shell.object("out/office", "Namespace", "wiki")["metadata"]["labels"][ENFORCE],
        "baseline"
    );
    let policy = shell.object("out/office", "NetworkPolicy", "namespace.default-deny");
    assert_eq!(
        policy["spec"],
        json!({"podSelector": {}, "policyTypes": ["Ingress", "Egress"]})
    );
    shell.edit("b.yaml", "podSecurity: baseline", "podSecurity: restricted");
    shell.run("validate b.yaml").exits(1).prints("BP643");
}

#[test]
fn k3s_asks_for_no_zone_and_raises_no_needless_alert() {
    let shell = render(K3S);
    for file in shell.files("out/office/kubernetes") {
        assert!(!shell.read(&file).contains("topology.kubernetes.io/zone"), "{file}");
    }
    let rules = json!(shell.objects("out/office", "PrometheusRule")).to_string();
    assert!(rules.contains("cleanup") && !rules.contains("reindex"));
    assert!(!rules.contains(r#"job=\"wiki\""#));
    assert!(shell.objects("out/office", "ServiceMonitor").is_empty());
}

#[test]
fn k3s_counts_the_move_of_the_volume() {
    let outage = outage(K3S, "node-loss", "services.wiki");
    assert!(items(&outage["steps"]).iter().any(|step| step["id"] == "volume-detach"));
    assert_eq!(outage["verdict"], "holds");
}
