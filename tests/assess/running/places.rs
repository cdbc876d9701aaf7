//! The places of pods, volumes and nodes.

use serde_json::{Value, json};

use super::{assess_dump, import_dump, with_dump};

const ZONE: &str = "topology.kubernetes.io/zone";
const REQUIRED: &str = "requiredDuringSchedulingIgnoredDuringExecution";

/// The objects of a cluster. The first letter of a node's name is its zone.
#[derive(Clone)]
struct Cluster(Vec<Value>);

impl Cluster {
    fn new(nodes: &[&str]) -> Self {
        let node = |name: &&str| {
            json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": name, "labels": {ZONE: &name[..1]}},
                "status": {"allocatable": {"cpu": "2", "memory": "4Gi", "pods": "110"}}})
        };
        Self(nodes.iter().map(node).collect())
    }

    /// Adds a workload whose pods request one core each.
    fn run(mut self, kind: &str, name: &str, nodes: &[&str], mut pod: Value) -> Self {
        let labels = json!({"app": name});
        pod["containers"] =
            json!([{"name": name, "image": "example.com/app:1", "resources": {"requests": {"cpu": 1}}}]);
        self.0.push(
            json!({"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": name},
            "spec": {"replicas": nodes.len(), "selector": {"matchLabels": labels},
                "template": {"metadata": {"labels": labels}, "spec": pod}}}),
        );
        let owner = match kind {
            "Deployment" => json!({"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": format!("{name}-5d8f")}),
            _ => json!({"apiVersion": "apps/v1", "kind": kind, "name": name}),
        };
        for (at, node) in nodes.iter().enumerate() {
            pod["nodeName"] = json!(node);
            self.0.push(json!({"apiVersion": "v1", "kind": "Pod", "spec": pod,
                "metadata": {"name": format!("{name}-{at}"), "labels": labels, "ownerReferences": [owner]},
                "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}}));
        }
        self
    }

    fn deploy(self, name: &str, nodes: &[&str], pod: Value) -> Self {
        self.run("Deployment", name, nodes, pod)
    }

    fn claim(mut self, name: &str, key: &str, value: &str) -> Self {
        let volume = format!("pv-{name}");
        let term = json!({"key": key, "operator": "In", "values": [value]});
        self.0.push(
            json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": name},
            "spec": {"accessModes": ["ReadWriteOnce"], "volumeName": volume}}),
        );
        self.0.push(
            json!({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": volume},
            "spec": {"nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [term]}]}}}}),
        );
        self
    }

    fn set(mut self, name: &str, path: &str, value: Value) -> Self {
        let object = self.0.iter_mut().find(|it| it["metadata"]["name"] == name).unwrap();
        *path.split('.').fold(object, |object, key| &mut object[key]) = value;
        self
    }

    fn without(mut self, kinds: &[&str]) -> Self {
        self.0.retain(|object| kinds.iter().all(|kind| object["kind"] != *kind));
        self
    }

    fn dump(&self) -> String {
        json!({"apiVersion": "v1", "kind": "List", "items": self.0}).to_string()
    }

    fn assess(&self, flags: &str) -> Value {
        assess_dump(&with_dump(&self.dump()), flags)
    }

    #[track_caller]
    fn expect(&self, zone: &str, state: &str, words: &str) {
        let found = web_state(&self.assess(&format!("--lose zone={zone}")));
        assert!(found.starts_with(state) && found.contains(words), "{found}");
    }

    /// The outage of `web` in the table.
    fn outage(&self, scenario: &str) -> Value {
        crate::assess::row(&self.assess("--rto 30m"), scenario, "rows", "services.web")["outage"].clone()
    }
}

fn web_state(answer: &Value) -> String {
    let items = answer["state"]["regions"][0]["items"].as_array().unwrap();
    let web = items.iter().find(|item| item["name"] == "services.web").unwrap();
    ["outcome", "interruption", "because"]
        .map(|key| web[key].as_str().unwrap())
        .join(" ")
}

#[track_caller]
fn assert_outage(outage: &Value, verdict: &str, words: &str) {
    assert!(
        outage["verdict"] == verdict && outage.to_string().contains(words),
        "{outage:#}"
    );
}

fn mounts_files() -> Value {
    json!({"volumes": [{"name": "files", "persistentVolumeClaim": {"claimName": "files"}}]})
}

fn web_on(nodes: &[&str], pod: Value) -> Cluster {
    Cluster::new(&["a1", "a2", "b1"]).deploy("web", nodes, pod)
}

#[test]
fn the_zones_of_the_pods_decide_between_serving_and_returning() {
    web_on(&["a1", "b1"], json!({})).expect("a", "holds none", "");
    let together = web_on(&["a1", "a2"], json!({}));
    together.expect("a", "holds certain", "");
    together.expect("b", "holds none", "");
}

#[test]
fn only_ready_pods_serve() {
    let unready = json!([{"type": "Ready", "status": "False"}]);
    let both = || web_on(&["a1", "b1"], json!({}));
    both()
        .set("web-1", "status.conditions", unready.clone())
        .expect("a", "holds certain", "");
    both()
        .set("web-1", "metadata.deletionTimestamp", json!("2026-01-01T00:00:00Z"))
        .expect("a", "holds certain", "");
    both()
        .set("b1", "status.conditions", unready)
        .expect("a", "fails", "no other ready node");
    let down = web_on(&["a1"], json!({})).set("web-0", "status", json!({"phase": "Pending"}));
    down.expect("b", "fails", "web is down now");
    assert_outage(&down.outage("node-loss"), "fails", "web is down now");
}

#[test]
fn a_volume_stops_its_pod_only_with_its_own_zone() {
    for (key, value) in [
        ("topology.ebs.csi.aws.com/zone", "a"),
        ("topology.topolvm.io/node", "a1"),
    ] {
        let cluster = web_on(&["a1"], mounts_files()).claim("files", key, value);
        cluster.expect("a", "fails", "a contains the only pod and volume of web");
        cluster.expect("b", "holds none", "");
    }
    let regional =
        |zones| web_on(&["a1"], mounts_files()).claim("files", "failure-domain.beta.kubernetes.io/zone", zones);
    regional("a__b").expect("a", "holds certain", "");
    regional("a__c").expect("a", "fails", "is in c");
    regional("a")
        .set("pv-files", "spec", json!({"nfs": {"server": "nas"}}))
        .expect("b", "unknown", "`files`");
}

#[test]
fn a_zonal_volume_needs_another_node_in_its_zone() {
    let on = |node: &str| web_on(&[node], mounts_files()).claim("files", ZONE, &node[..1]);
    assert_outage(&on("a1").outage("node-loss"), "holds", "");
    assert_outage(
        &on("b1").outage("node-loss"),
        "fails",
        "node b1 contains the only pod of web",
    );
    assert_outage(
        &on("a1").deploy("worker", &["a1"], mounts_files()).outage("node-loss"),
        "unknown",
        "only one node",
    );
}

#[test]
fn each_ordinal_has_the_zone_of_its_volume() {
    let set = Cluster::new(&["a1", "b1", "c1"]).run("StatefulSet", "web", &["b1", "a1"], json!({}));
    let set = set.set(
        "web",
        "spec.volumeClaimTemplates",
        json!([{"metadata": {"name": "data"}, "spec": {}}]),
    );
    let set = set
        .claim("data-web-0", ZONE, "b")
        .claim("data-web-1", ZONE, "a")
        .without(&["Pod"]);
    let blueprint = import_dump(&with_dump(&set.dump()), "");
    assert_eq!(
        blueprint["services"]["web"]["adopted"]["places"],
        json!([{"zone": "b"}, {"zone": "a"}])
    );
    set.expect("c", "holds none", "");
}

#[test]
fn a_replacement_needs_a_node_that_it_selects_and_tolerates() {
    let taints = json!([{"key": "pool", "value": "batch", "effect": "NoSchedule"}]);
    let tainted = |pod| web_on(&["a1"], pod).set("b1", "spec.taints", taints.clone());
    tainted(json!({})).expect("a", "fails", "pool=batch:NoSchedule");
    tainted(json!({"tolerations": taints})).expect("a", "holds certain", "");
    web_on(&["a1"], json!({}))
        .set("b1", "spec.unschedulable", json!(true))
        .expect("a", "fails", "cordoned");
    let picky =
        web_on(&["a1"], json!({"nodeSelector": {"disk": "ssd"}})).set("a1", "metadata.labels.disk", json!("ssd"));
    picky.expect("a", "fails", "nodeSelector");
    picky
        .set("b1", "metadata.labels.disk", json!("ssd"))
        .expect("a", "holds certain", "");
}

#[test]
fn displaced_pods_compete_for_the_free_room() {
    let beside = |nodes: &[&str]| web_on(&["a1"], json!({})).deploy("other", nodes, json!({}));
    beside(&["a2"]).expect("a", "holds certain", "");
    beside(&["a2", "b1"]).expect("a", "unknown", "may take the room");
    beside(&["b1", "b1"]).expect("a", "fails", "has room");
}

#[test]
fn other_pods_attract_and_repel_a_replacement() {
    let rule = |kind: &str, app: &str| {
        let term = json!({"topologyKey": ZONE, "labelSelector": {"matchLabels": {"app": app}}});
        json!({"affinity": {kind: {REQUIRED: [term]}}})
    };
    let follower =
        |nodes: &[&str]| web_on(&["a1"], rule("podAffinity", "other")).run("StatefulSet", "other", nodes, json!({}));
    follower(&["a1"]).expect("a", "fails", "required affinity");
    follower(&["a1", "b1"]).expect("a", "holds certain", "");
    let repelled = web_on(&["a1"], json!({})).deploy("other", &["b1"], rule("podAntiAffinity", "web"));
    repelled.expect("a", "fails", "anti-affinity to other");
    for (policy, state) in [("Ignore", "fails"), ("Honor", "holds certain")] {
        let pod = json!({"topologySpreadConstraints": [{"topologyKey": ZONE, "maxSkew": 1, "nodeTaintsPolicy": policy,
            "whenUnsatisfiable": "DoNotSchedule",
            "labelSelector": {"matchExpressions": [{"key": "app", "operator": "Exists"}]}}]});
        web_on(&["a1"], pod)
            .deploy("other", &["b1"], json!({}))
            .expect("a", state, "");
    }
}

#[test]
fn one_namespace_shows_the_zones_of_its_pods() {
    let mut cluster = web_on(&["a1"], mounts_files())
        .claim("files", ZONE, "a")
        .without(&["Node", "PersistentVolume"]);
    cluster.0.push(
        json!({"apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "metadata": {"name": "slice"},
        "endpoints": [{"nodeName": "a1", "zone": "a"}, {"nodeName": "b1", "zone": "b"}]}),
    );
    cluster.expect("a", "fails", "a contains the only pod and volume of web");
    cluster.expect("b", "holds none", "");
    let labelled = web_on(&["a1"], json!({})).set("web-0", "metadata.labels", json!({"app": "web", ZONE: "a"}));
    labelled
        .without(&["Node"])
        .expect("a", "unknown", "no pod or node was seen outside a");
}

#[test]
fn manifests_alone_print_their_assumptions() {
    let manifests = |cluster: Cluster| {
        cluster
            .without(&["Node", "Pod", "PersistentVolume"])
            .outage("zone-loss")
    };
    let stateful = manifests(web_on(&["a1"], mounts_files()).claim("files", ZONE, "a"));
    assert_outage(&stateful, "fails", "no known location is bound to one zone");
    let shared = web_on(&["a1"], mounts_files())
        .deploy("worker", &["a1"], mounts_files())
        .claim("files", ZONE, "a");
    assert_outage(
        &shared.without(&["Node", "Pod"]).outage("node-loss"),
        "unknown",
        "only one node",
    );
    let stateless = manifests(web_on(&["a1", "b1"], json!({})));
    for assumption in ["nodes in 3 zones", "have room", "without a topology spread constraint"] {
        assert_outage(&stateless, "holds", assumption);
    }
}

#[test]
fn a_cluster_fails_with_its_only_node_or_zone() {
    let single = Cluster::new(&["a1"]).deploy("web", &["a1", "a1"], json!({}));
    single.expect("a", "fails", "");
    assert_outage(&single.outage("node-loss"), "fails", "no other ready node");
    let unlabelled = single.set("a1", "metadata.labels", json!({})).without(&["Pod"]);
    assert_outage(&unlabelled.outage("node-loss"), "fails", "");
    assert_outage(&unlabelled.outage("zone-loss"), "fails", "all nodes are in one zone");
}

#[test]
fn stale_places_promise_no_pod_that_may_not_run() {
    for (nodes, replicas, state) in [(["a1", "b1"], 1, "holds possible"), (["a1", "a2"], 6, "holds certain")] {
        let shell = with_dump(&web_on(&nodes, json!({})).dump());
        let services = json!({"web": {"replicas": {"min": replicas}}});
        shell.write(
            "more.yaml",
            &format!("apiVersion: hagen.dev/v1\nkind: Overlay\nservices: {services}\n"),
        );
        let found = web_state(&assess_dump(&shell, "--overlay more.yaml --lose zone=a"));
        assert!(found.starts_with(state), "{found}");
    }
}

#[test]
fn full_nodes_get_advice_on_their_pod_limit() {
    let full = web_on(&["a1"], json!({})).set("b1", "status.allocatable.pods", json!("0"));
    assert_outage(&full.outage("zone-loss"), "fails", "maxPods");
    assert!(
        full.assess("--rto 30m")["running"]["findings"]
            .to_string()
            .contains("maxPods")
    );
}

#[test]
fn the_page_draws_pods_in_their_real_zones() {
    let shell = with_dump(&web_on(&["a1", "a2"], json!({})).dump());
    shell.run("assess --from dump.yaml --html page.html").exits(0);
    assert!(
        shell
            .read("page.html")
            .contains(r#""services.web":{"":{"fixed":[2,0],"scheduled":0"#)
    );
}
