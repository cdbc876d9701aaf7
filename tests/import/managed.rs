//! `hagen import --managed`. The consumer `workloads` applies its result over a Helm release.

use serde_json::json;

use crate::support::Shell;

const MAIN: &str = "out/main";
const WEB: &str = "
apiVersion: v1
kind: Service
metadata: {name: web, namespace: shop}
spec: {type: ClusterIP, selector: {app: web}, ports: [{name: web, port: 80, targetPort: 3000}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      hostNetwork: false
      containers:
        - name: app
          image: example.com/web:2
          env: [{name: B, value: b}, {name: A, value: $(B)}]
          resources: {requests: {memory: 1Gi}}
        - {name: proxy, image: nginx}
";

fn import(manifests: &str) -> Shell {
    let shell = Shell::new();
    shell.write("in.yaml", manifests);
    shell.run("import in.yaml --managed -o b.yaml").exits(0);
    shell.run("render b.yaml -o out").exits(0);
    shell
}

#[test]
fn a_workload_gains_protections_and_keeps_what_it_relies_on() {
    let shell = import(WEB);
    assert!(shell.read("b.yaml").contains("pods of services will restart"));
    assert_eq!(
        shell.object(MAIN, "Deployment", "web")["spec"]["selector"],
        json!({"matchLabels": {"app": "web"}})
    );
    assert_eq!(shell.objects(MAIN, "PodDisruptionBudget").len(), 1);
    assert!(shell.objects(MAIN, "NetworkPolicy").is_empty());
    assert!(shell.object(MAIN, "Service", "web")["spec"]["trafficDistribution"].is_null());
    let pod = shell.pod(MAIN, "web");
    assert!(pod["topologySpreadConstraints"].is_array());
    assert!(
        !pod.to_string().contains("securityContext") && pod["volumes"].is_null(),
        "{pod}"
    );
    let main = &pod["containers"][0];
    assert_eq!(main["name"], "app");
    assert_eq!(
        main["env"],
        json!([{"name": "B", "value": "b"}, {"name": "A", "value": "$(B)"}])
    );
    assert!(main["resources"]["limits"].is_null());
    assert_eq!(pod["containers"][1]["image"], "nginx");
}

#[test]
fn a_workload_that_does_not_fit_stays_adopted_with_the_reason() {
    for (old, new, reason) in [
        (
            "hostNetwork: false",
            "hostNetwork: true",
            "bypasses the NetworkPolicies",
        ),
        (
            "type: ClusterIP",
            "type: LoadBalancer",
            "no Service of the type LoadBalancer",
        ),
        ("replicas: 2", "replicas: 0", "scaled to 0"),
    ] {
        let shell = import(&WEB.replace(old, new));
        assert!(shell.read("b.yaml").contains(reason), "{}", shell.read("b.yaml"));
        shell.run("diff b.yaml --against in.yaml --max-risk metadata").exits(0);
    }
}

#[test]
fn no_pod_gets_a_second_disruption_budget() {
    let budget = "---\napiVersion: policy/v1\nkind: PodDisruptionBudget\nmetadata: {name: own, namespace: shop}\n\
                  spec: {minAvailable: 1, selector: {matchLabels: {app: web}}}\n";
    assert!(
        import(&format!("{WEB}{budget}"))
            .objects(MAIN, "PodDisruptionBudget")
            .is_empty()
    );
}

#[test]
fn the_network_policy_can_be_turned_on() {
    let shell = import(WEB);
    shell.edit("b.yaml", "keep: [network, ", "keep: [");
    shell.run("render b.yaml -o out").exits(0);
    assert_eq!(
        shell.object(MAIN, "NetworkPolicy", "web")["spec"]["podSelector"]["matchLabels"]["app"],
        "web"
    );
}

#[test]
fn nothing_is_added_that_could_stop_a_pod_or_its_traffic() {
    let scaler =
        "---\napiVersion: autoscaling/v2\nkind: HorizontalPodAutoscaler\nmetadata: {name: web, namespace: shop}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}
  maxReplicas: 9
  metrics: [{type: Resource, resource: {name: memory, target: {type: Utilization, averageUtilization: 70}}}]";
    let web = WEB
        .replace("abels: {app: web}", "abels: {app: web, track: stable}")
        .replace("name: web, port", "port");
    let shell = import(&format!("{web}{scaler}"));
    let pod = shell.pod(MAIN, "web").to_string();
    for part in ["Probe", "cpu", "automount"] {
        assert!(!pod.contains(part), "{part} in {pod}");
    }
    let service = &shell.object(MAIN, "Service", "web")["spec"];
    assert_eq!(service["selector"], json!({"app": "web"}));
    assert_eq!(service["ports"], json!([{"port": 80, "targetPort": 3000}]));
    assert_eq!(
        shell.object(MAIN, "HorizontalPodAutoscaler", "web")["spec"]["metrics"][0]["type"],
        "Resource"
    );
    shell
        .run("diff b.yaml --against in.yaml --max-risk rolling-restart")
        .exits(0);
}
