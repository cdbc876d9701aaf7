//! Sources, flags and overlays.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::sync::{Arc, Mutex};

use serde_json::{Value, json};

use super::{assess_dump, import_dump, with_dump};
use crate::support::{RunResult, Shell};

const OVERLAY: &str = "apiVersion: hagen.dev/v1\nkind: Overlay\n";

fn workload(version: &str, kind: &str, name: &str) -> Value {
    let labels = json!({"app": name, "kind": kind});
    let pod = json!({"containers": [{"name": "main", "image": "example/app:1"}]});
    json!({
        "apiVersion": version, "kind": kind, "metadata": {"name": name, "namespace": "shop"},
        "spec": {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}}
    })
}

fn deployment(name: &str) -> Value {
    workload("apps/v1", "Deployment", name)
}

fn pod(name: &str) -> Value {
    let spec = &deployment(name)["spec"]["template"]["spec"];
    json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec})
}

fn owned_by(mut object: Value, version: &str, kind: &str, name: &str) -> Value {
    object["metadata"]["ownerReferences"] = json!([{"apiVersion": version, "kind": kind, "name": name}]);
    object
}

fn to_list(objects: &[Value]) -> Value {
    json!({"apiVersion": "v1", "items": objects, "kind": "List"})
}

fn to_yaml(objects: &[Value]) -> String {
    serde_yaml::to_string(&to_list(objects)).unwrap()
}

#[test]
fn every_form_of_a_source_gives_the_verdicts_of_its_import() {
    let objects = [deployment("api"), workload("apps/v1", "StatefulSet", "web")];
    let shell = with_dump(&to_yaml(&objects));
    shell.run("import dump.yaml -o b.yaml").exits(0);
    shell.write("list.json", &to_list(&objects).to_string());
    shell.write("stream.json", &format!("{}\n{:#}", objects[0], objects[1]));
    shell.write(
        "helm.yaml",
        &format!(
            "Pulled: example/chart:1\n---\n{}\n---\n# Empty\n---\n{}",
            objects[0], objects[1]
        ),
    );
    shell.write("tree/api.yaml", &to_yaml(&objects[..1]));
    shell.write("tree/values.yaml", "replicas: 2\n");
    shell.write("tree/blueprint.yaml", &shell.read("good.yaml"));
    shell.write("tree/web/all.yaml", &to_yaml(&objects[1..]));
    let verdicts = |source: &str| {
        let mut command = shell.command(&format!("assess {source} --rto 1m --rpo 0 --format json"));
        let output = command
            .stdin(std::fs::File::open(shell.path().join("dump.yaml")).unwrap())
            .output()
            .unwrap();
        let all: Value = serde_json::from_str(&RunResult::new(source, output).exits(1).out).unwrap();
        [all["scenarios"].clone(), all["unread"].clone()]
    };
    let expected = verdicts("b.yaml");
    for source in ["-", "list.json", "stream.json", "helm.yaml", "tree"] {
        assert_eq!(verdicts(&format!("--from {source}")), expected, "{source}");
    }
}

#[test]
fn the_other_flags_work_and_the_configuration_is_ignored() {
    let shell = with_dump(&to_yaml(&[deployment("web")]));
    shell.write(".hagen.yaml", "blueprint: broken.yaml\n");
    for flags in [
        "--explain node-loss",
        "--solve node-loss --rto 1m",
        "--format markdown -v",
        "--html a.html -v",
    ] {
        assert!(
            shell
                .run(&format!("assess --from dump.yaml {flags}"))
                .prints("web")
                .status
                < 2,
            "{flags}"
        );
    }
    shell.run("graph --from dump.yaml").exits(0).prints("web");
    shell
        .run("assess --from dump.yaml --html ./dump.yaml")
        .exits(2)
        .prints("would overwrite an input");
    shell
        .run("graph --from dump.yaml -o dump.yaml")
        .exits(2)
        .prints("would overwrite an input");
    shell
        .run("assess good.yaml --from dump.yaml")
        .exits(2)
        .prints("cannot be used with");
    shell.run("assess dump.yaml").exits(1).prints("--from dump.yaml");
}

#[test]
fn an_overlay_adds_targets_and_a_flag_wins() {
    let shell = with_dump(&to_yaml(&[deployment("web")]));
    shell.write("o.yaml", &format!("{OVERLAY}objectives: {{rto: 1s}}\n"));
    let scenarios = |flags: &str| assess_dump(&shell, flags)["scenarios"].take();
    assert_eq!(scenarios("--overlay o.yaml"), scenarios("--rto 1s"));
    assert_ne!(scenarios("--overlay o.yaml --rto 9h"), scenarios("--rto 1s"));
    shell.write(
        "o.yaml",
        &format!("{OVERLAY}services:\n  web:\n    needs: {{services.db: {{}}}}\n"),
    );
    shell
        .run("assess --from dump.yaml --overlay o.yaml")
        .exits(1)
        .prints("o.yaml:5");
    shell.run("assess --from dump.yaml o.yaml").exits(2).prints("--overlay");
}

#[test]
fn a_source_without_an_answer_is_an_error_with_the_next_step() {
    let yaml = to_yaml(&[deployment("web")]);
    let json = to_list(&[deployment("web")]).to_string();
    for (text, message) in [
        (yaml.trim_end().trim_end_matches("kind: List"), "truncated"),
        (&json[..json.len() / 2], "truncated"),
        (&serde_yaml::to_string(&deployment("web")).unwrap().repeat(2), "`---`"),
        (&format!("{yaml}metadata: {{continue: abc}}"), "first page"),
        (&to_yaml(&[]), "no workload"),
        ("NAME READY\nweb 1/1\n", "-o yaml"),
    ] {
        with_dump(text).run("assess --from dump.yaml").exits(2).prints(message);
    }
    let shell = with_dump(&yaml);
    shell
        .run("assess --from -")
        .exits(2)
        .prints("standard input: it is empty");
    shell.run("assess --from dump.yaml -n shoe").exits(2).prints("shop (1)");
    shell.write("chart/Chart.yaml", "name: shop\n");
    shell
        .run("assess --from chart")
        .exits(2)
        .prints("helm template RELEASE chart");
}

#[test]
fn workloads_that_cannot_be_rendered_are_assessed() {
    let shell = with_dump(&to_yaml(&[
        deployment("web"),
        workload("apps/v1", "StatefulSet", "web"),
        deployment("web.v2"),
        deployment("shop-production-kube-prometheus-stack-operator"),
        workload("argoproj.io/v1alpha1", "Rollout", "canary"),
        owned_by(
            workload("apps/v1", "StatefulSet", "search"),
            "example.com/v1",
            "Search",
            "logs",
        ),
        owned_by(pod("web-abc-x"), "apps/v1", "ReplicaSet", "web-abc"),
        pod("debug"),
    ]));
    let scenarios = assess_dump(&shell, "")["scenarios"].to_string();
    for name in [
        "web",
        "web-statefulset",
        "web-v2",
        "shop-kube-prometheus-stack-operator",
        "canary",
        "search",
        "debug",
    ] {
        assert!(scenarios.contains(&format!("\"services.{name}\"")), "{name}");
    }
    assert!(scenarios.contains("no controller replaces"));
    shell
        .run("import dump.yaml -o b.yaml")
        .exits(0)
        .prints("7 of 7")
        .prints("Rollout/canary is assessed, but not");
    shell
        .run("diff b.yaml --against dump.yaml --max-risk metadata")
        .exits(0)
        .prints("only hagen's labels: 1");
}

#[test]
fn the_rest_is_not_judged_unless_it_has_ended() {
    let mut elsewhere = deployment("api");
    let mut finished = pod("finished");
    let mut hook = pod("hook");
    elsewhere["metadata"]["namespace"] = "staging".into();
    finished["status"]["phase"] = "Succeeded".into();
    hook["metadata"]["annotations"]["helm.sh/hook"] = "test".into();
    let shell = with_dump(&to_yaml(&[
        deployment("web"),
        elsewhere,
        finished,
        hook,
        workload("serving.knative.dev/v1", "Service", "thumbnails"),
        owned_by(pod("events-0"), "core.strimzi.io/v1beta2", "StrimziPodSet", "events"),
        owned_by(pod("db-1"), "postgresql.cnpg.io/v1", "Cluster", "db"),
    ]));
    shell.write("more/torn.yaml", "apiVersion: apps/v1\nkind: [\n");
    let all = assess_dump(&shell, "more");
    for part in [
        "Service thumbnails",
        "StrimziPodSet events",
        "Cluster db",
        "more/torn.yaml",
    ] {
        assert!(all["unread"].to_string().contains(part), "{part} in {}", all["unread"]);
    }
    assert_eq!(import_dump(&shell, "")["services"].as_object().unwrap().len(), 1);
}

fn web_service() -> Value {
    let spec = json!({"selector": {"app": "web"}, "ports": [{"port": 80}]});
    json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"}, "spec": spec})
}

#[test]
fn hooks_and_finished_jobs_do_not_stop_with_their_callee() {
    let [mut hook, mut finished, active] = ["hook", "finished", "active"].map(|name| {
        let mut job = workload("batch/v1", "Job", name);
        job["spec"]["template"]["spec"]["containers"][0]["env"] = json!([{"name": "API_URL", "value": "http://web"}]);
        job
    });
    hook["metadata"]["annotations"]["helm.sh/hook"] = "post-install".into();
    finished["status"]["conditions"] = json!([{"type": "Complete", "status": "True"}]);
    let shell = with_dump(&to_yaml(&[deployment("web"), web_service(), hook, finished, active]));
    let rows = assess_dump(&shell, "--explain zone-loss")["scenarios"].to_string();
    let stops = ["hook", "finished", "active"].map(|name| rows.contains(&format!("services.{name}")));
    assert_eq!(stops, [false, false, true]);
}

#[test]
fn a_rendered_service_may_call_an_unmanaged_one() {
    let shell = with_dump(&to_yaml(&[
        workload("argoproj.io/v1alpha1", "Rollout", "web"),
        web_service(),
    ]));
    shell.run("import dump.yaml -o b.yaml").exits(0);
    let caller = json!({"image": format!("a.io/a:1@sha256:{:064}", 1234), "port": 80, "needs": {"services.web": {}}});
    shell.write("o.yaml", &format!("{OVERLAY}services: {{api: {caller}}}\n"));
    let shell = shell.render();
    assert!(shell.exists("out/main/kubernetes/api.yaml") && !shell.exists("out/main/kubernetes/web.yaml"));
}

#[test]
fn a_refused_value_blocks_nothing_and_is_named() {
    let mut odd = deployment("odd");
    odd["spec"]["template"]["spec"]["containers"][0]["resources"] =
        json!({"requests": {"memory": "2Gi"}, "limits": {"memory": "1Gi"}});
    let shell = with_dump(&to_yaml(&[odd, deployment("web")]));
    shell
        .run("assess --from dump.yaml --verbose")
        .exits(0)
        .prints("services.odd.resources");
    let services = &import_dump(&shell, "")["services"];
    assert_eq!(services["odd"]["adopted"]["unmanaged"], "Deployment/odd");
    assert!(services["web"]["adopted"]["unmanaged"].is_null());
}

/// The answer of an API server to a login that may read only the namespace `shop`.
fn answer_request(path: &str) -> (u16, Value) {
    let resources = |version: &str, kinds: &[&str]| {
        let describe = |kind: &&str| {
            let name = format!("{}s", kind.to_lowercase());
            json!({"name": name, "singularName": "", "kind": kind, "namespaced": *kind != "Node", "verbs": ["list"]})
        };
        json!({"groupVersion": version, "resources": kinds.iter().map(describe).collect::<Value>()})
    };
    let body = match path {
        "/api/v1" => resources("v1", &["Pod", "Secret", "Node"]),
        "/apis" => json!({"groups": [{"name": "apps", "versions": [{"groupVersion": "apps/v1", "version": "v1"}]}]}),
        "/apis/apps/v1" => resources("apps/v1", &["Deployment", "StatefulSet"]),
        "/apis/apps/v1/namespaces/shop/deployments" => json!({"metadata": {}, "items": [deployment("web")]}),
        _ if path.contains("/namespaces/shop/") => json!({"metadata": {}, "items": []}),
        _ => {
            return (
                403,
                json!({"kind": "Status", "status": "Failure", "reason": "Forbidden", "code": 403}),
            );
        }
    };
    (200, body)
}

/// Starts that server, writes its `kubeconfig`, and returns the log of requests.
fn start_api_server(shell: &Shell) -> Arc<Mutex<Vec<String>>> {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let log = Arc::new(Mutex::new(Vec::new()));
    let config = json!({
        "current-context": "a",
        "clusters": [{"name": "a", "cluster": {"server": format!("http://{}", listener.local_addr().unwrap())}}],
        "contexts": [{"name": "a", "context": {"cluster": "a", "namespace": "shop"}}]
    });
    shell.write("kubeconfig", &config.to_string());
    let requests = log.clone();
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let lines = BufReader::new(&stream).lines().map_while(Result::ok);
            let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
            let Some(path) = head.first().and_then(|line| line.split([' ', '?']).nth(1)) else {
                continue;
            };
            let (status, body) = answer_request(path);
            requests.lock().unwrap().push(head[0].clone());
            stream
                .write_all(format!("HTTP/1.1 {status} X\r\nConnection: close\r\n\r\n{body}").as_bytes())
                .unwrap();
        }
    });
    log
}

#[test]
fn live_needs_only_one_namespace_and_reads_no_secret() {
    let shell = with_dump(&to_yaml(&[deployment("api")]));
    let requests = start_api_server(&shell);
    let run = |line: &str| {
        RunResult::new(
            line,
            shell
                .command(line)
                .env_clear()
                .env("KUBECONFIG", "kubeconfig")
                .output()
                .unwrap(),
        )
    };
    let both = run("assess --live --from dump.yaml --format json").exits(0);
    both.prints("services.web")
        .prints("services.api")
        .prints("\"nodes: this login may not list them");
    run("assess --live -n other")
        .exits(2)
        .prints("may not list the workloads")
        .prints("role `view`");
    run("assess --live -n shop,other").exits(2).prints("name one namespace");
    assert!(
        requests
            .lock()
            .unwrap()
            .iter()
            .all(|line| line.starts_with("GET ") && !line.contains("secrets"))
    );
}

#[test]
fn import_names_the_subdirectories_beside_a_workload() {
    let shell = Shell::new();
    shell.write("all/app/web.yaml", &to_yaml(&[deployment("web")]));
    shell.write("all/app/old/cart.yaml", &to_yaml(&[deployment("cart")]));
    assert!(
        !shell
            .run("import all/app")
            .exits(0)
            .prints("all/app/old")
            .out
            .contains("cart")
    );
    shell.run("import all").exits(0).prints("cart");
    shell.run("assess --from all/app").prints("cart");
}

#[test]
fn a_path_in_an_advised_command_is_one_word() {
    let shell = Shell::new();
    shell.write(
        "charts/shop; id/Chart.yaml",
        "apiVersion: v2\nname: shop\nversion: 1.0.0\n",
    );
    shell
        .run("assess --from charts")
        .prints("`helm template RELEASE 'charts/shop; id'`");
}
