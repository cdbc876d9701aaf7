//! A stand-in for an API server whose objects and pods are as rendered, until a test edits them.

use std::collections::BTreeMap;
use std::io::Write;
use std::process::{Command, Stdio};
use std::sync::{Arc, LazyLock, Mutex};

use serde::Deserialize;
use serde_json::{Value, json};

use crate::diff::live::{run_with, write_kubeconfig};
use crate::diff::stand_in::{header, response, serve};
use crate::support::{RunResult, Shell};

#[derive(Clone)]
pub(super) struct FakeCluster {
    pub blueprint: String,
    pub objects: Vec<Value>,
    /// What the command prints in `POD/CONTAINER`. It fails in all other containers.
    pub outputs: BTreeMap<String, String>,
    /// The ends of the paths that the login may not request.
    pub forbidden: Vec<&'static str>,
    pub closes_first_attempts: bool,
    pub requests: Arc<Mutex<Vec<String>>>,
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}

impl FakeCluster {
    pub(super) fn as_rendered() -> Self {
        static RENDERED: LazyLock<FakeCluster> = LazyLock::new(FakeCluster::render);
        Self {
            // A clone would share its log of requests with the other tests.
            requests: Arc::default(),
            ..RENDERED.clone()
        }
    }

    fn render() -> Self {
        let shell = Shell::with_blueprint(include_str!("blueprint.yaml"));
        shell.run("render b.yaml -o out").exits(0);
        let mut objects = Vec::new();
        for file in std::fs::read_dir(shell.path().join("out/home/kubernetes")).unwrap() {
            let manifest = std::fs::read_to_string(file.unwrap().path()).unwrap();
            objects.extend(serde_yaml::Deserializer::from_str(&manifest).map(|it| Value::deserialize(it).unwrap()));
        }
        objects.retain(|object| object["metadata"]["name"].is_string());

        let mut cluster = Self {
            blueprint: shell.read("b.yaml"),
            objects: objects.clone(),
            outputs: BTreeMap::new(),
            forbidden: Vec::new(),
            closes_first_attempts: false,
            requests: Arc::default(),
        };
        for set in objects.iter().filter(|object| object["kind"] == "StatefulSet") {
            for ordinal in 0..set["spec"]["replicas"].as_u64().unwrap() {
                cluster.add_pod(set, ordinal);
            }
        }
        cluster.start_patroni();
        cluster.start_redis(&shell, "sessions");
        cluster.start_redis(&shell, "queue");
        cluster
    }

    pub(super) fn add_pod(&mut self, set: &Value, ordinal: u64) {
        let name = format!("{}-{ordinal}", text(&set["metadata"]["name"]));
        let running = |name| json!({"name": name, "containerID": "containerd://1", "state": {"running": {}}});
        let containers = ["patroni", "redis", "sentinel"].map(running);
        let mut pod = set["spec"]["template"].clone();
        pod["apiVersion"] = "v1".into();
        pod["kind"] = "Pod".into();
        pod["metadata"]["name"] = name.as_str().into();
        pod["metadata"]["namespace"] = "shop".into();
        pod["metadata"]["ownerReferences"] = json!([{"kind": "StatefulSet", "name": set["metadata"]["name"]}]);
        pod["status"] = json!({"phase": "Running", "containerStatuses": containers});
        self.objects.push(pod);
        self.objects.push(json!({
            "apiVersion": "v1",
            "kind": "PersistentVolumeClaim",
            "metadata": {"name": format!("data-{name}")},
            "spec": set["spec"]["volumeClaimTemplates"][0]["spec"],
        }));
    }

    fn start_patroni(&mut self) {
        let file = self.object("ConfigMap", "postgres-main-config")["data"]["patroni.yml"].clone();
        let parsed: Value = serde_yaml::from_str(text(&file)).unwrap();
        let mut config = parsed["bootstrap"]["dcs"].clone();
        config["hagen_last_applied"] = data_encoding::BASE64.encode(config.to_string().as_bytes()).into();
        let state = json!({
            "config": config,
            "status": {"role": "replica"},
            "file": file,
            "overrides": {},
            "parameters": parsed["postgresql"]["parameters"],
        });
        for ordinal in 0..3 {
            self.outputs
                .insert(format!("postgres-main-{ordinal}/patroni"), state.to_string());
        }
    }

    fn start_redis(&mut self, shell: &Shell, datastore: &str) {
        let roles = shell.read(&format!("out/home/redis/{datastore}/roles.json"));
        let roles: Value = serde_json::from_str(&roles).unwrap();
        for (index, node) in roles["nodes"].as_array().unwrap().iter().enumerate() {
            let name = text(&node["name"]);
            let files = self.object("ConfigMap", name)["data"].clone();
            let mut topology = cluster_nodes(&roles);
            if let Some(file) = files["sentinel.conf"].as_str() {
                let fields = config_reply(&file.replace("\nsentinel ", "\n").replace(" queue ", " "));
                let reply = format!("{fields}quorum\n2\nnum-slaves\n2\nnum-other-sentinels\n2\n-----\n");
                self.outputs.insert(format!("{name}-0/sentinel"), reply);
                topology = match index {
                    0 => "role:master\n".to_owned(),
                    _ => format!(
                        "role:slave\nmaster_host:{}\nmaster_port:6379\n",
                        text(&roles["nodes"][0]["host"])
                    ),
                };
            }
            let settings = config_reply(text(&files["redis.conf"]));
            self.outputs
                .insert(format!("{name}-0/redis"), format!("{settings}-----\n{topology}-----\n"));
        }
    }

    pub(super) fn object(&mut self, kind: &str, name: &str) -> &mut Value {
        self.objects
            .iter_mut()
            .find(|it| it["kind"] == kind && it["metadata"]["name"] == name)
            .unwrap()
    }

    /// Edits what the pods with this prefix print.
    #[track_caller]
    pub(super) fn with_output(mut self, prefix: &str, old: &str, new: &str) -> Self {
        let before = self.outputs.clone();
        for (_, output) in self.outputs.iter_mut().filter(|(name, _)| name.starts_with(prefix)) {
            *output = output.replace(old, new);
        }
        assert!(self.outputs != before, "no output has {old}");
        self
    }

    pub(super) fn diff(&self, kinds: &str) -> RunResult {
        let cluster = self.clone();
        let shell = Shell::with_blueprint(&self.blueprint);
        let url = serve(move |head| cluster.answer(head));
        write_kubeconfig(&shell, &format!("server: '{url}'"), "");
        run_with(&shell, "", &format!("diff b.yaml --timeout 2m --live {kinds}"))
    }

    fn answer(&self, head: &str) -> Vec<u8> {
        let line = head.lines().next().unwrap().to_owned();
        let mut requests = self.requests.lock().unwrap();
        let is_first = !requests.contains(&line);
        requests.push(line.clone());
        if self.closes_first_attempts && is_first {
            return Vec::new();
        }

        let path = line.split([' ', '?']).nth(1).unwrap();
        if line.starts_with("PATCH") || self.forbidden.iter().any(|end| path.ends_with(end)) {
            let status = json!({"status": "Failure", "code": 403, "message": "it cannot patch resource x"});
            return response("403 Forbidden", &status);
        }
        let body = match path.split('/').collect::<Vec<_>>()[1..] {
            [.., pod, "exec"] => {
                let container = line.split(['&', '?', ' ']).find_map(|it| it.strip_prefix("container="));
                return exec_response(head, self.outputs.get(&format!("{pod}/{}", container.unwrap())));
            }
            ["api"] | [] => json!({"versions": ["v1"]}),
            ["api", version] => self.resources(version),
            ["apis", group, version] => self.resources(&format!("{group}/{version}")),
            [.., name] => {
                let items: Vec<&Value> = self.objects.iter().filter(|object| plural(object) == name).collect();
                json!({"metadata": {}, "items": items})
            }
        };
        response("200 OK", &body)
    }

    fn resources(&self, version: &str) -> Value {
        let objects = self.objects.iter().filter(|object| object["apiVersion"] == version);
        let resources: Vec<Value> = objects
            .map(|it| json!({"name": plural(it), "kind": it["kind"]}))
            .collect();
        json!({"groupVersion": version, "resources": resources})
    }
}

fn plural(object: &Value) -> String {
    format!("{}s", text(&object["kind"]).to_lowercase())
}

fn config_reply(file: &str) -> String {
    let mut settings: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for (name, value) in file.lines().filter_map(|line| line.split_once(' ')) {
        settings.entry(name).or_default().push(value.trim_matches('"'));
    }
    settings.remove("#");
    let pairs: Vec<String> = settings
        .iter()
        .map(|(name, values)| format!("{name}\n{}\n", values.join(" ")))
        .collect();
    pairs.concat()
}

/// The slots are those after a resharding: even shares, in other ranges than roles.json has.
fn cluster_nodes(roles: &Value) -> String {
    const RANGES: [&str; 3] = ["100-5560", "0-99 5561-10921", "10922-16383"];
    let mut lines = String::new();
    for node in roles["nodes"].as_array().unwrap() {
        let shard = usize::try_from(node["shard"].as_u64().unwrap()).unwrap();
        let primary = text(&roles["shards"][shard]["primary"]);
        let role = if node["name"] == primary {
            format!("master - 0 0 1 connected {}", RANGES[shard])
        } else {
            format!("slave {primary:0>40} 0 0 1 connected")
        };
        lines += &format!(
            "{:0>40} 10.0.0.1:6379@16379,{} {role}\n",
            text(&node["name"]),
            text(&node["host"])
        );
    }
    lines
}

/// Accepts a WebSocket (RFC 6455), and sends a command's output and status. Each message starts with its channel.
fn exec_response(head: &str, output: Option<&String>) -> Vec<u8> {
    let mut openssl = Command::new("openssl")
        .args(["sha1", "-binary"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let key = header(head, "sec-websocket-key").unwrap();
    write!(
        openssl.stdin.take().unwrap(),
        "{key}258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
    )
    .unwrap();
    let accept = data_encoding::BASE64.encode(&openssl.wait_with_output().unwrap().stdout);
    let mut bytes = format!(
        "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n\
         Sec-WebSocket-Accept: {accept}\r\nSec-WebSocket-Protocol: v5.channel.k8s.io\r\n\r\n"
    )
    .into_bytes();

    let messages = match output {
        Some(output) => [(1, output.as_str()), (3, r#"{"status": "Success"}"#)],
        None => [(2, "Connection refused"), (3, r#"{"status": "Failure"}"#)],
    };
    for (channel, message) in messages {
        bytes.extend([0x82, 127]);
        bytes.extend((message.len() as u64 + 1).to_be_bytes());
        bytes.push(channel);
        bytes.extend(message.as_bytes());
    }
    bytes
}
