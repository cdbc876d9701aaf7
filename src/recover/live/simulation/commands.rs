//! The world's answers to the commands of a plan. A command that it does not know fails the test.

use super::oracle::{Oracle, Sender};
use super::world::{Route, World};
use crate::assess::region::UNHEARD;
use crate::env::process::{ProcessExit, ProcessOutput};

const NAMES: [&str; 2] = ["postgres-main", "postgres-users"];
const VERSION: &str = "\"resourceVersion\":";

/// What a command prints, or its error.
type Printed = Result<String, &'static str>;

pub(super) fn timeout() -> ProcessOutput {
    ProcessOutput {
        exit: ProcessExit::TimedOut,
        stdout: String::new(),
        stderr: "no answer".to_owned(),
    }
}

pub(super) fn answer(
    world: &mut World,
    oracle: &mut Oracle,
    sender: Sender,
    words: &[&str],
    input: &str,
) -> ProcessOutput {
    let output = |printed: Printed| ProcessOutput {
        exit: ProcessExit::Status(printed.is_err().into()),
        stderr: printed.as_ref().err().copied().unwrap_or_default().to_owned(),
        stdout: printed.unwrap_or_default(),
    };
    let (context, words) = match words {
        ["kubectl", "--context", context, _, _, rest @ ..] => (*context, rest),
        ["hagen", "recover", "apply", context, ..] => (context.trim_start_matches("--context="), words),
        ["hagen", "diff", ..] => return output(Ok(r#"{"differences":[]}"#.to_owned())),
        ["curl", ..] => return timeout(),
        _ => panic!("the world does not know {words:?}"),
    };
    let region = world
        .regions
        .iter()
        .position(|region| region.site.context == context)
        .unwrap();
    match world.route(region, sender.person) {
        Route::Cut => return timeout(),
        Route::Unauthorized => return output(Err("You must be logged in to the server (Unauthorized)")),
        Route::Open if sender.goal.lost == Some(region) => oracle.record_life(world, sender),
        Route::Open => {}
    }
    let database = usize::from(words.iter().take(3).any(|word| word.contains(NAMES[1])));
    output(
        ClusterRequest {
            world,
            oracle,
            sender,
            region,
            database,
        }
        .answer(words, input),
    )
}

/// A command that has reached a cluster.
struct ClusterRequest<'a> {
    world: &'a mut World,
    oracle: &'a mut Oracle,
    sender: Sender,
    region: usize,
    database: usize,
}

impl ClusterRequest<'_> {
    fn answer(&mut self, words: &[&str], input: &str) -> Printed {
        let region = &mut self.world.regions[self.region];
        match words {
            ["get", rest @ ..] => return Ok(self.read(rest)),
            ["exec", pod, rest @ ..] => return self.run_in_pod(pod, rest),
            ["create" | "replace", "--filename=-", ..] => return self.store(input),
            ["scale", object, replicas, ..] if object.starts_with("statefulset/postgres") => {
                self.fence(*replicas == "--replicas=0");
            }
            ["scale", ..] => region.runs_services = !words.contains(&"--replicas=0"),
            ["patch", _, _, patch, ..] if patch.contains("fencedInstances") => self.fence(!patch.contains("null")),
            ["patch", _, "--field-manager=hagen-recover", _, patch] => {
                let patch = patch.strip_prefix("--patch=").unwrap_or(input);
                let object: serde_json::Value = serde_json::from_str(patch).unwrap();
                self.follow(
                    self.world
                        .find_region(object["spec"]["replica"]["primary"].as_str().unwrap()),
                );
            }
            ["diff", ..] => {}
            ["hagen", ..] if words.contains(&"--check") || words.contains(&"--keep-epoch") => {}
            ["hagen" | "apply", ..] => region.epoch = 1,
            _ => panic!("the world does not know {words:?}"),
        }
        Ok(String::new())
    }

    fn read(&self, words: &[&str]) -> String {
        let region = &self.world.regions[self.region];
        let state = &region.databases[self.database];
        let epoch = region.epoch;
        let has = |text: &str| words.iter().any(|word| word.contains(text));
        match words {
            [kind @ ("lease" | "configmap"), ..] => region.objects.get(*kind).cloned().unwrap_or_default().1,
            ["--raw=/readyz", ..] => "ok".to_owned(),
            [secret, ..] if secret.starts_with("secrets/") => "password".to_owned(),
            ["namespace", "kube-system", ..] => format!("uid-{}", region.site.region),
            ["namespace", ..] if has("epoch") => epoch.to_string(),
            ["nodes", ..] => format!("node {}", region.site.zones[0]),
            ["pods", _, "--output=name"] => format!("pod/{0}-0 pod/{0}-1", NAMES[self.database]),
            ["deployments,horizontalpodautoscalers", ..] => r#"{"items":[{"kind":"Deployment"}]}"#.to_owned(),
            ["deployments", ..] if region.runs_services => format!("Deployment/api wanted=2 epoch={epoch}"),
            ["namespace" | "pods" | "events" | "deployments", ..] => String::new(),
            [_, "--ignore-not-found", "--output=json"] => {
                format!(r#"{{"metadata":{{"uid":"{}"}}}}"#, region.site.region)
            }
            _ if has("wanted=") => {
                let pods = [state.fenced.is_none(), self.world.runs(self.region, self.database)];
                format!(
                    "wanted={} running={} epoch={epoch}",
                    2 * u8::from(pods[0]),
                    2 * u8::from(pods[1])
                )
            }
            _ if has("if .spec.replica.promotionToken") => String::new(),
            [_, template] if has("promotionToken") => template.replace("--output=go-template=", ""),
            _ if has("demotionToken") => state.upstream.map_or("", |_| "ready").to_owned(),
            _ => panic!("the world does not know get {words:?}"),
        }
    }

    /// Like the API server, it refuses to replace another version than the one that was read.
    fn store(&mut self, object: &str) -> Printed {
        let region = &mut self.world.regions[self.region];
        let kind = if object.starts_with(r#"{"apiVersion":"v1""#) {
            "configmap"
        } else {
            "lease"
        };
        if kind == "configmap" && !region.has_room {
            return Err("exceeded quota");
        }
        let (version, text) = region.objects.entry(kind).or_default();
        let (head, tail) = object.rsplit_once(VERSION).unwrap();
        let read = if *version == 0 {
            "null".to_owned()
        } else {
            format!("\"{version}\"")
        };
        let tail = tail.strip_prefix(&read).ok_or("Conflict")?;
        *version += 1;
        *text = format!("{head}{VERSION}\"{version}\"{tail}");
        Ok(String::new())
    }

    fn run_in_pod(&mut self, pod: &str, words: &[&str]) -> Printed {
        if !self.world.runs(self.region, self.database) {
            return Err("the database does not run");
        }
        let last = words[words.len() - 1];
        if last.starts_with("SELECT row_to_json") {
            return Ok(self.member_status(pod.ends_with("-0")));
        } else if last.contains("txid_current") {
            return self
                .world
                .writes(self.region, self.database)
                .then(|| "t".to_owned())
                .ok_or("read-only");
        } else if last.contains("pg_replication_slots") {
            let living = self
                .world
                .regions
                .iter()
                .enumerate()
                .filter(|(at, _)| self.sender.goal.lost != Some(*at));
            return Ok(living
                .map(|(_, region)| format!("standby_{}\n", region.site.region))
                .collect());
        } else if words.contains(&"--set=standby_cluster=null") {
            self.follow(self.region);
        } else if let Some(host) = words
            .iter()
            .find_map(|word| word.strip_prefix("--set=standby_cluster.host="))
        {
            self.follow(
                (0..self.world.regions.len())
                    .find(|at| self.world.host(*at, self.database) == host)
                    .unwrap(),
            );
        }
        // The rest changes no role: checkpoints, slots and archives.
        Ok(String::new())
    }

    fn member_status(&mut self, is_leader: bool) -> String {
        self.oracle
            .record_standby(self.world, self.sender, self.region, self.database);
        let state = &self.world.regions[self.region].databases[self.database];
        let now = self.world.now;
        let host = state
            .upstream
            .filter(|_| is_leader)
            .map(|at| format!("\"{}\"", self.world.host(at, self.database)));
        let upstream = host.as_deref().unwrap_or("null");
        let source = if now < state.heard + UNHEARD { upstream } else { "null" };
        let writes = is_leader && state.upstream.is_none();
        let committed = state.committed;
        format!(
            "{{\"writes\":{writes},\"system\":\"7\",\"position\":{committed},\"committed\":{committed},\
             \"clock\":{now},\"source\":{source},\"upstream\":{upstream}}}\n"
        )
    }

    fn note(&mut self, verb: &str) {
        let person = self.sender.person;
        let region = &self.world.regions[self.region].site.region;
        let text = format!("person {person} {verb} {} in {region}", NAMES[self.database]);
        self.world.note(text);
    }

    /// Names the region that is to be primary.
    fn follow(&mut self, primary: usize) {
        let mut state = self.world.regions[self.region].databases[self.database].clone();
        if primary != self.region {
            self.note("demotes");
            state.upstream = Some(primary);
            state.promoted = None;
            state.heard = 0;
        } else if state.upstream.is_some() && state.promoted.is_none() {
            self.note("promotes");
            self.oracle
                .judge_promotion(self.world, self.sender, self.region, self.database);
            state.promoted = Some(self.world.now + self.world.promotion_time);
        }
        self.world.regions[self.region].databases[self.database] = state;
    }

    fn fence(&mut self, is_set: bool) {
        self.note(if is_set { "stops" } else { "starts" });
        if is_set {
            self.oracle
                .judge_fence(self.world, self.sender, self.region, self.database);
        } else {
            self.world.regions[self.region].changed = self.world.now;
        }
        let state = &mut self.world.regions[self.region].databases[self.database];
        state.fenced = is_set.then_some(state.fenced.unwrap_or(self.world.now));
    }
}
