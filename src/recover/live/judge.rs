//! Judges what a command printed. An answer that cannot be read is unknown, and never a yes.

use std::collections::{BTreeMap, BTreeSet};

use clap::ValueEnum;
use serde_json::Value;

use crate::diff::{Masks, Risk};
use crate::env::process::{ProcessExit, ProcessOutput};
use crate::kubernetes::tree::array_or_empty;
use crate::procedure::apply::is_manifest;
use crate::procedure::call::{Expect, Members};
use crate::recover::answers::{self, MemberStatus};

/// The answer to a check.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum CheckResult {
    Yes,
    /// The check failed; holds the observed state.
    No(String),
    /// The check could not be evaluated; holds the reason.
    Unknown(String),
}

impl CheckResult {
    pub(crate) fn failure_message(&self) -> Option<&str> {
        match self {
            Self::Yes => None,
            Self::No(text) | Self::Unknown(text) => Some(text),
        }
    }
}

fn pass_if(holds: bool, seen: impl Into<String>) -> CheckResult {
    if holds {
        CheckResult::Yes
    } else {
        CheckResult::No(seen.into())
    }
}

/// Holds if there is no fault; otherwise it names the first ones.
fn pass_if_empty(label: &str, faults: impl IntoIterator<Item = impl AsRef<str>>) -> CheckResult {
    const SHOWN: usize = 20;
    let faults: Vec<String> = faults.into_iter().map(|fault| fault.as_ref().to_owned()).collect();
    let more = if faults.len() > SHOWN {
        format!(" and {} more", faults.len() - SHOWN)
    } else {
        String::new()
    };
    pass_if(
        faults.is_empty(),
        format!("{label}: {}{more}", faults[..faults.len().min(SHOWN)].join(", ")),
    )
}

/// The last output lines of a failed command, with credentials masked.
pub(crate) fn failure_reason(ran: &ProcessOutput) -> String {
    let text = Masks::default().text(if ran.stderr.trim().is_empty() {
        &ran.stdout
    } else {
        &ran.stderr
    });
    // kubectl repeats its last line in the form of a log.
    let lines: Vec<&str> = text
        .lines()
        .map(str::trim)
        .filter(|line| !line.is_empty() && !line.contains(".go:"))
        .collect();
    let last: String = lines[lines.len().saturating_sub(3)..]
        .join(" ")
        .chars()
        .take(600)
        .collect();
    if last.is_empty() {
        "the command failed without a message".to_owned()
    } else {
        last
    }
}

/// Whether a failure means that nothing serves. Refused credentials and a missing context do not: that region may be
/// alive.
pub(crate) fn is_silence(ran: &ProcessOutput) -> bool {
    const UNREACHABLE_PATTERNS: [&str; 15] = [
        "was refused",
        "connection refused",
        "i/o timeout",
        "deadline exceeded",
        "Client.Timeout",
        "handshake timeout",
        "no such host",
        "no route to host",
        "network is unreachable",
        "ServiceUnavailable",
        "curl: (6)",
        "curl: (7)",
        "curl: (28)",
        "curl: (52)",
        "returned error: 5",
    ];
    let is_local = ["getting credentials", "localhost:8080", "proxyconnect"]
        .iter()
        .any(|pattern| ran.stderr.contains(pattern));
    ran.exit == ProcessExit::TimedOut
        || !ran.is_ok() && !is_local && UNREACHABLE_PATTERNS.iter().any(|pattern| ran.stderr.contains(pattern))
}

/// The failure of a command for the pods of a database that has none.
pub(super) const NO_POD: &str = "it has no pod";

/// Whether psql could not be run in a pod because the pod, its container or its PostgreSQL does not run.
pub(super) fn shows_no_server(ran: &ProcessOutput) -> bool {
    const PATTERNS: [&str; 7] = [
        NO_POD,
        "pod does not exist",
        "(NotFound)",
        "does not have a host assigned",
        "container not found",
        "in a completed pod",
        "Is the server running locally",
    ];
    matches!(ran.exit, ProcessExit::Status(_)) && PATTERNS.iter().any(|pattern| ran.stderr.contains(pattern))
}

/// Begins each line in which [`join_answers`] names a pod whose state is unknown.
const UNANSWERED: &str = "cannot ask the pod ";

/// The result of a command that has succeeded in at least one of these pods.
///
/// Its stderr names the pods whose failure leaves their state open. A pod without a server is not among them, and
/// neither is a PostgreSQL that starts or stops, because it serves nobody.
pub(super) fn join_answers(pods: &[String], outputs: &[ProcessOutput]) -> ProcessOutput {
    let mut stdout = String::new();
    let mut unanswered = Vec::new();
    for (pod, output) in pods.iter().zip(outputs) {
        if output.is_ok() {
            stdout.push_str(&output.stdout);
        } else if !shows_no_server(output) && !output.stderr.contains("the database system is") {
            unanswered.push(format!("{UNANSWERED}{pod}: {}", failure_reason(output)));
        }
    }
    ProcessOutput {
        exit: ProcessExit::Status(0),
        stdout,
        stderr: unanswered.join("\n"),
    }
}

fn unanswered_pods(ran: &ProcessOutput) -> Option<String> {
    let lines: Vec<&str> = ran.stderr.lines().filter(|line| line.starts_with(UNANSWERED)).collect();
    (!lines.is_empty()).then(|| lines.join("; "))
}

fn unreadable_members(stdout: &str) -> Option<String> {
    let read = answers::parse_members(stdout).len();
    let printed = trimmed_lines(stdout).filter(|line| !line.is_empty()).count();
    (read == 0 || read < printed).then(|| "the answer of an instance cannot be read".to_owned())
}

/// Why a successful command cannot show that no instance has some property: the missing one may have it.
///
/// The other checks of members name the answers that they need, so that a lost pod does not hold up a promotion.
fn missing_answer(expect: &Expect, ran: &ProcessOutput) -> Option<String> {
    match expect {
        Expect::Members(Members::NoSecondDatabase) => unanswered_pods(ran).or_else(|| unreadable_members(&ran.stdout)),
        Expect::PrintsNot(_) => unanswered_pods(ran),
        _ => None,
    }
}

/// Whether a server has answered, if only to refuse the request.
pub(super) fn is_answer(ran: &ProcessOutput) -> bool {
    ran.is_ok() || ran.stderr.contains("returned error: 4")
}

/// Whether a silence is one that a computer without a network sees everywhere.
pub(super) fn may_be_offline(ran: &ProcessOutput) -> bool {
    [
        "dial tcp: lookup",
        "no such host",
        "network is unreachable",
        "curl: (6)",
    ]
    .iter()
    .any(|it| ran.stderr.contains(it))
}

pub(super) const ANOTHER_RECOVERY: &str = "ANOTHER RECOVERY has changed that region, so it may be a second primary";

/// The answer to a check of [`Expect::Fenced`].
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum FenceReading {
    Stopped,
    Runs,
    /// A tree that is newer than the plan wants it to run.
    LaterEpoch,
}

pub(super) fn read_fence(out: &str, epoch: u32) -> FenceReading {
    let field = |name: &str| {
        out.split(' ')
            .find_map(|word| word.strip_prefix(name)?.parse::<u32>().ok())
    };
    let is_unwanted = field("wanted=") == Some(0);
    if out.is_empty() || is_unwanted && field("running=").unwrap_or(0) == 0 {
        FenceReading::Stopped
    } else if !is_unwanted && field("epoch=") > Some(epoch) {
        FenceReading::LaterEpoch
    } else {
        FenceReading::Runs
    }
}

/// Decides whether the output of a check's command meets the expectation. `other` is the output of the command to
/// compare with, and is empty if the check has no such command.
///
/// The exit status is examined before stdout. Otherwise the empty output of a command that was denied access would
/// read as "the database is gone" or "the epoch is 0".
pub(crate) fn evaluate_output(expect: &Expect, ran: &ProcessOutput, other: &str) -> CheckResult {
    // If no ApplicationSet owns the Application, it does not matter whether ApplicationSets can be listed.
    if matches!(expect, Expect::Preserves(_)) && other.is_empty() {
        return CheckResult::Yes;
    }

    if !ran.is_ok() {
        return evaluate_failure(expect, ran, other);
    }

    // A fault that one instance has shown stands, whatever the others would have said.
    match evaluate_success(expect, ran.stdout.trim(), other) {
        CheckResult::Yes => missing_answer(expect, ran).map_or(CheckResult::Yes, CheckResult::Unknown),
        result @ (CheckResult::No(_) | CheckResult::Unknown(_)) => result,
    }
}

/// Evaluates a command that failed. The result is unknown, unless the failure itself answers the check.
fn evaluate_failure(expect: &Expect, ran: &ProcessOutput, other: &str) -> CheckResult {
    match expect {
        Expect::Unreachable | Expect::Fenced(_) if is_silence(ran) => CheckResult::Yes,
        // A team's own check answers with its exit status. In a run, `run_check` handles that case first and adds the
        // masked output.
        Expect::Passes => match ran.exit {
            ProcessExit::Status(status) => CheckResult::No(format!("it ended with status {status}")),
            _ => CheckResult::No(ran.stderr.clone()),
        },
        Expect::Applied => evaluate_failed_diff(ran),
        // This check also runs before a standby is created, when there is no server to query. Any other failure, such
        // as a denied request or a server without free connections, may hide a writable instance.
        Expect::Members(wanted @ Members::NoSecondDatabase) if shows_no_server(ran) => {
            evaluate_members(wanted, ran.stdout.trim(), other)
        }
        _ => CheckResult::Unknown(failure_reason(ran)),
    }
}

/// Evaluates a failure of `kubectl diff` or `hagen recover apply --check`. Both exit with 1 if objects differ.
///
/// The result names the objects but never quotes the differences, which may show values that somebody added by hand.
fn evaluate_failed_diff(ran: &ProcessOutput) -> CheckResult {
    let stdout = ran.stdout.trim();
    if ran.exit == ProcessExit::Status(1) {
        // kubectl starts each difference with a line that ends in the path of a file named after the object.
        if stdout.starts_with("diff ") {
            let headers = trimmed_lines(stdout).filter(|line| line.starts_with("diff "));
            let objects = headers.filter_map(|line| line.rsplit('/').next());
            return pass_if_empty("these objects differ", objects);
        }
        if stdout.starts_with("differs: ") {
            let objects = trimmed_lines(stdout).filter_map(|line| line.strip_prefix("differs: "));
            return pass_if_empty("these objects differ", objects);
        }
    }

    CheckResult::Unknown(failure_reason(&ProcessOutput {
        stdout: String::new(),
        ..ran.clone()
    }))
}

/// Evaluates the trimmed stdout of a command that exited with 0.
fn evaluate_success(expect: &Expect, stdout: &str, other: &str) -> CheckResult {
    let pass_or_quote = |passes| pass_if(passes, quote_stdout(stdout));
    match expect {
        Expect::Succeeds | Expect::Passes | Expect::Applied => CheckResult::Yes,
        Expect::Unreachable => CheckResult::No("it answers".to_owned()),
        Expect::Prints(text) => pass_or_quote(stdout.eq_ignore_ascii_case(text)),
        Expect::PrintsNot(text) => pass_or_quote(trimmed_lines(stdout).all(|line| line != text)),
        Expect::PrintsOneOf(texts) => pass_or_quote(texts.iter().any(|text| stdout.eq_ignore_ascii_case(text))),
        Expect::Number(low, high) => {
            pass_or_quote(stdout.parse().is_ok_and(|number: u32| (*low..=*high).contains(&number)))
        }
        Expect::PrintsSomething => pass_if(!stdout.is_empty(), "the command prints nothing yet"),
        Expect::Completed if stdout.contains("Complete") => CheckResult::Yes,
        Expect::Completed if stdout.contains("Failed") => CheckResult::No("it has failed".to_owned()),
        Expect::Completed => CheckResult::Unknown("it still runs".to_owned()),
        Expect::Preserves(annotation) => check_preserved_annotation(stdout, other, annotation),
        Expect::Same => pass_if(stdout == other, "the two commands print different results"),
        Expect::Lists(wanted) => {
            let listed: BTreeSet<&str> = trimmed_lines(stdout).collect();
            pass_if_empty("missing", wanted.iter().filter(|line| !listed.contains(line.as_str())))
        }
        Expect::ServesApis => check_served_apis(stdout, other),
        Expect::Epoch(low, high) => check_epoch_range(stdout, *low, *high),
        Expect::Fenced(epoch) => match read_fence(stdout, *epoch) {
            FenceReading::Stopped => CheckResult::Yes,
            FenceReading::Runs => CheckResult::No(quote_stdout(stdout)),
            FenceReading::LaterEpoch => CheckResult::Unknown(ANOTHER_RECOVERY.to_owned()),
        },
        Expect::Spread(minimum) => check_zone_count(stdout, other, *minimum),
        Expect::Below(limit) => match answers::parse_instant_value(stdout) {
            Some(value) => pass_if(value < *limit, format!("it is {value:.1}")),
            None => CheckResult::Unknown("Prometheus has no value".to_owned()),
        },
        Expect::LowRisk { databases, demoted } => evaluate_json(stdout, |report| low_risk(report, databases, *demoted)),
        Expect::Available => evaluate_json(stdout, check_rollout),
        Expect::Serving(minimums) => evaluate_json(stdout, |list| check_serving(list, minimums)),
        Expect::Members(wanted) => evaluate_members(wanted, stdout, other),
    }
}

fn trimmed_lines(text: &str) -> impl Iterator<Item = &str> {
    text.lines().map(str::trim)
}

fn quote_stdout(stdout: &str) -> String {
    let first_lines: Vec<&str> = trimmed_lines(stdout).take(5).collect();
    format!("it prints \"{}\"", first_lines.join(" "))
}

fn evaluate_json(stdout: &str, check: impl Fn(&Value) -> CheckResult) -> CheckResult {
    match serde_json::from_str(stdout) {
        Ok(value) => check(&value),
        Err(error) => CheckResult::Unknown(format!("the answer is not JSON: {error}")),
    }
}

fn evaluate_members(wanted: &Members, stdout: &str, other: &str) -> CheckResult {
    check_members(wanted, &answers::parse_members(stdout), &answers::parse_members(other))
}

/// Whether the ApplicationSet `owner` preserves an annotation. Each line of `application_sets` has the name of an
/// ApplicationSet, followed by the annotations that it preserves.
fn check_preserved_annotation(application_sets: &str, owner: &str, annotation: &str) -> CheckResult {
    let is_preserved = trimmed_lines(application_sets)
        .map(|line| line.split(' '))
        .any(|mut words| words.next() == Some(owner) && words.any(|word| word == annotation));
    pass_if(
        is_preserved,
        format!("add {annotation} to spec.preservedFields.annotations of the ApplicationSet {owner}"),
    )
}

/// Whether the output of `kubectl api-versions` has the `apiVersion` of every object in `manifests`.
fn check_served_apis(api_versions: &str, manifests: &str) -> CheckResult {
    let wanted: BTreeSet<&str> = manifests
        .lines()
        .filter_map(|line| line.strip_prefix("apiVersion: "))
        .collect();
    let served: BTreeSet<&str> = trimmed_lines(api_versions).collect();
    pass_if_empty("missing", wanted.difference(&served))
}

fn check_epoch_range(stdout: &str, low: u32, high: u32) -> CheckResult {
    let parsed = if stdout.is_empty() {
        Ok(0)
    } else {
        stdout.parse::<u32>()
    };
    match parsed {
        Ok(epoch) => pass_if((low..=high).contains(&epoch), format!("it is at epoch {epoch}")),
        Err(_) => CheckResult::Unknown(quote_stdout(stdout)),
    }
}

/// Whether pods run in at least `minimum` zones. Each line of `pod_nodes` has the node of a pod, and each line of
/// `node_zones` has a node and its zone.
fn check_zone_count(pod_nodes: &str, node_zones: &str, minimum: usize) -> CheckResult {
    let zones: BTreeMap<&str, &str> = node_zones.lines().filter_map(|line| line.split_once(' ')).collect();
    // A node without the label has an empty zone, which is no zone of its own.
    let named = trimmed_lines(pod_nodes).filter_map(|node| zones.get(node));
    let used: BTreeSet<_> = named.map(|zone| zone.trim()).filter(|zone| !zone.is_empty()).collect();
    pass_if(used.len() >= minimum, format!("the number of zones is {}", used.len()))
}

fn low_risk(report: &Value, databases: &[String], demoted: bool) -> CheckResult {
    if !report["differences"].is_array() {
        return CheckResult::Unknown("hagen diff gave no list of differences".to_owned());
    }
    // An apply deletes nothing, so objects that are left over carry no risk.
    let is_applied = |found: &&Value| found["what"] != "left" && found["artifact"].as_str().is_none_or(is_manifest);
    let risky = array_or_empty(&report["differences"])
        .iter()
        .filter(is_applied)
        .filter_map(|found| {
            let subject = found["subject"].as_str().unwrap_or_default();
            let name = subject.rsplit('/').next().unwrap_or_default();
            let is_database = databases
                .iter()
                .any(|object| name == object || name.starts_with(&format!("{object}-")));
            let is_planned = |at: &str, risk: Risk| match risk {
                _ if is_database && is_staged_setting(at) => true,
                Risk::Recreate => false,
                Risk::DataLoss => is_database && demoted,
                // A stage gives each region the replicas and the network paths of its new role.
                Risk::Outage => is_database || at == "spec.replicas",
                _ => is_database || subject.starts_with("NetworkPolicy "),
            };
            // An apply leaves the fields of others alone, and only a known risk may hold up a recovery.
            let applied = array_or_empty(&found["changes"])
                .iter()
                .filter(|it| it["what"] != "foreign" && it["rated"] != false);
            let risks = applied.filter_map(|change| {
                let text = |key: &str| change[key].as_str().unwrap_or_default();
                let risk = Risk::from_str(text("risk"), false).unwrap_or(Risk::DataLoss);
                (risk > Risk::RollingRestart && !is_planned(text("at"), risk)).then(|| (risk, text("why")))
            });
            risks
                .max()
                .map(|(risk, why)| format!("{subject} ({}: {why})", risk.name()))
        });
    pass_if_empty("these changes are riskier", risky)
}

/// Whether stages change this setting of a database: they drop the lost region, begin a new generation of backups, and
/// move the restore test.
fn is_staged_setting(at: &str) -> bool {
    let last = at.rsplit('.').next().unwrap_or_default();
    at.starts_with("spec.externalClusters")
        || at.contains(".dcs.slots")
        || last == "serverName"
        || at == "spec.suspend"
        || last.starts_with("repo") && last.ends_with("-path")
}

fn check_rollout(list: &Value) -> CheckResult {
    let of_kind = |kind: &'static str| {
        array_or_empty(&list["items"])
            .iter()
            .filter(move |item| item["kind"] == kind)
    };
    let count = |value: &Value| value.as_u64().unwrap_or(0);
    let least: BTreeMap<_, _> = of_kind("HorizontalPodAutoscaler")
        .map(|scaler| {
            (
                scaler["spec"]["scaleTargetRef"]["name"].as_str(),
                count(&scaler["spec"]["minReplicas"]),
            )
        })
        .collect();
    let behind = of_kind("Deployment").filter_map(|deployment| {
        let name = deployment["metadata"]["name"].as_str();
        let status = &deployment["status"];
        let wanted = least
            .get(&name)
            .copied()
            .unwrap_or(count(&deployment["spec"]["replicas"]));
        let ready = count(&status["availableReplicas"]);
        let old = count(&status["replicas"]).saturating_sub(count(&status["updatedReplicas"]));
        let is_seen = count(&status["observedGeneration"]) >= count(&deployment["metadata"]["generation"]);
        (!is_seen || old > 0 || ready < wanted).then(|| {
            format!(
                "{} (available pods: {ready}, wanted: {wanted}, outdated: {old})",
                name.unwrap_or_default()
            )
        })
    });
    if of_kind("Deployment").next().is_none() {
        CheckResult::No("there is no such Deployment".to_owned())
    } else {
        pass_if_empty("not rolled out yet", behind)
    }
}

/// A workload that somebody has scaled to 0 does not serve. One that its autoscaler has scaled to 0 starts on demand.
fn check_serving(list: &Value, minimums: &BTreeMap<String, u32>) -> CheckResult {
    let reference = |kind: &Value, name: &Value| {
        format!(
            "{}/{}",
            kind.as_str().unwrap_or_default().to_lowercase(),
            name.as_str().unwrap_or_default()
        )
    };
    let mut workloads = BTreeMap::new();
    let mut on_demand = BTreeSet::new();
    for item in array_or_empty(&list["items"]) {
        if item["kind"] != "HorizontalPodAutoscaler" {
            workloads.insert(reference(&item["kind"], &item["metadata"]["name"]), item);
        } else if scales_from_zero(item) {
            let target = &item["spec"]["scaleTargetRef"];
            on_demand.insert(reference(&target["kind"], &target["name"]));
        }
    }

    let mut faults = Vec::new();
    for (name, minimum) in minimums {
        let Some(workload) = workloads.get(name) else {
            faults.push(format!("{name} does not exist"));
            continue;
        };
        let replicas = workload["spec"]["replicas"].as_u64().unwrap_or(1);
        let available = workload["status"]["availableReplicas"].as_u64().unwrap_or(0);
        let wanted = replicas.min(u64::from(*minimum));
        if replicas == 0 && !on_demand.contains(name) {
            faults.push(format!("{name} is scaled to 0"));
        } else if available < wanted {
            faults.push(format!("{name} has {available} of {wanted} available pods"));
        }
    }
    pass_if_empty("not serving", faults)
}

/// KEDA owns an autoscaler for each ScaledObject, and deletes it while the ScaledObject is paused.
fn scales_from_zero(autoscaler: &Value) -> bool {
    let owners = array_or_empty(&autoscaler["metadata"]["ownerReferences"]);
    autoscaler["spec"]["minReplicas"] == 0 || owners.iter().any(|owner| owner["kind"] == "ScaledObject")
}

fn check_members(wanted: &Members, here: &[MemberStatus], there: &[MemberStatus]) -> CheckResult {
    let writers = here.iter().filter(|member| member.writes).count();
    let counts = format!("instances that answer: {}, of which writable: {writers}", here.len());
    let streams = |host: &String| here.iter().any(|member| member.source.as_ref() == Some(host));
    match wanted {
        Members::OneWrites => return pass_if(writers == 1, counts),
        Members::StandBy(least) => return pass_if(writers == 0 && here.len() >= *least, counts),
        Members::CutOff(host) if !here.iter().any(|member| member.upstream.as_ref() == Some(host)) => {
            return CheckResult::Unknown(format!("no standby leader answers ({counts})"));
        }
        Members::CutOff(host) => return pass_if(!streams(host), "it still receives WAL"),
        Members::Follow(_) | Members::CaughtUp(_) | Members::NoSecondDatabase => {}
    }
    let Some(source) = there.iter().max_by_key(|member| member.position) else {
        return CheckResult::Unknown("no instance in the other region answers".to_owned());
    };
    if let Some(stranger) = here.iter().find(|member| member.system != source.system) {
        return CheckResult::No(format!(
            "it is ANOTHER DATABASE: its system identifier is {} instead of {}",
            stranger.system, source.system
        ));
    }
    match wanted {
        _ if writers > 0 => CheckResult::No("an instance ACCEPTS WRITES".to_owned()),
        Members::Follow(host) => pass_if(
            streams(host),
            format!(
                "no instance streams from that host (instances that answer: {})",
                here.len()
            ),
        ),
        Members::CaughtUp(count) => {
            let behind = here
                .iter()
                .map(|member| source.position.saturating_sub(member.position))
                .max()
                .unwrap_or(0);
            pass_if(
                here.len() >= *count && behind == 0,
                format!(
                    "instances that answer: {} (wanted: {count}); the slowest is {behind} bytes behind",
                    here.len()
                ),
            )
        }
        _ => CheckResult::Yes,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_service_serves_only_with_pods_or_with_an_autoscaler_that_starts_them() {
        let deployment = |replicas: u32, available: u32| {
            let status = json!({"availableReplicas": available});
            json!({"kind": "Deployment", "metadata": {"name": "web"}, "spec": {"replicas": replicas}, "status": status})
        };
        let autoscaler = |owners: Value| {
            let spec = json!({"minReplicas": 1, "scaleTargetRef": {"kind": "Deployment", "name": "web"}});
            json!({"kind": "HorizontalPodAutoscaler", "metadata": {"ownerReferences": owners}, "spec": spec})
        };
        let check = |items: &[Value]| check_serving(&json!({"items": items}), &[("deployment/web".into(), 3)].into());
        let fault = |text: &str| CheckResult::No(format!("not serving: deployment/web {text}"));

        assert_eq!(check(&[deployment(10, 3)]), CheckResult::Yes);
        assert_eq!(check(&[deployment(10, 2)]), fault("has 2 of 3 available pods"));
        assert_eq!(check(&[]), fault("does not exist"));
        assert_eq!(
            check(&[deployment(0, 0), autoscaler(json!([]))]),
            fault("is scaled to 0")
        );

        let keda = autoscaler(json!([{"kind": "ScaledObject"}]));
        assert_eq!(check(&[deployment(0, 0), keda.clone()]), CheckResult::Yes);
        assert_eq!(check(&[deployment(1, 0), keda]), fault("has 0 of 1 available pods"));
    }

    const ABSENT: &str = r#"Error from server (NotFound): pods "db-1" not found"#;
    const FULL: &str = "psql: error: connection to server failed: FATAL:  sorry, too many clients already";
    const NO_KUBELET: &str = "Error from server: error dialing backend: connect: connection refused";

    fn output(status: i32, stdout: &str, stderr: &str) -> ProcessOutput {
        ProcessOutput {
            exit: ProcessExit::Status(status),
            stdout: stdout.to_owned(),
            stderr: stderr.to_owned(),
        }
    }

    /// The result of a command that prints `stdout` in one pod, and fails with `stderr` in the other.
    fn partial_output(stdout: &str, stderr: &str) -> ProcessOutput {
        let pods = ["db-0", "db-1"].map(str::to_owned);
        join_answers(&pods, &[output(0, stdout, ""), output(1, "", stderr)])
    }

    #[test]
    fn only_an_absent_server_shows_that_there_is_no_second_database() {
        let member = |writes: bool| json!({"writes": writes, "system": "7", "position": 1}).to_string();
        let check =
            |ran: ProcessOutput| evaluate_output(&Expect::Members(Members::NoSecondDatabase), &ran, &member(true));
        let is_unknown = |ran: ProcessOutput| matches!(check(ran), CheckResult::Unknown(_));

        for stderr in [NO_POD, ABSENT] {
            assert_eq!(check(output(1, "", stderr)), CheckResult::Yes);
            assert_eq!(check(partial_output(&member(false), stderr)), CheckResult::Yes);
        }
        for stderr in [
            FULL,
            NO_KUBELET,
            "sh: psql: not found",
            "kubectl got no answer within 20 s",
            "",
        ] {
            assert!(is_unknown(output(1, "", stderr)), "{stderr}");
            assert!(is_unknown(partial_output(&member(false), stderr)), "{stderr}");
        }
        assert!(is_unknown(output(0, "", "")));
        assert!(is_unknown(output(0, &format!("{}\n{{\"writes\":", member(false)), "")));
        assert!(matches!(check(partial_output(&member(true), FULL)), CheckResult::No(_)));
    }

    #[test]
    fn a_pod_that_cannot_be_asked_may_still_have_a_slot() {
        let slot_is_gone = Expect::PrintsNot("standby_east".to_owned());
        let check = |stderr: &str| evaluate_output(&slot_is_gone, &partial_output("db_1\n", stderr), "");

        assert_eq!(check(ABSENT), CheckResult::Yes);
        assert_eq!(
            check(NO_KUBELET),
            CheckResult::Unknown(format!("cannot ask the pod db-1: {NO_KUBELET}"))
        );
    }

    #[test]
    fn only_known_and_unplanned_risks_hold_up_a_stage() {
        let stops = |at: &str, what: &str, rated: bool| {
            let change = serde_json::json!({"at": at, "what": what, "risk": "data-loss", "rated": rated});
            let report = serde_json::json!({"differences": [{"subject": "Cluster a/db", "changes": [change]}]});
            matches!(low_risk(&report, &["db".to_owned()], false), CheckResult::No(_))
        };
        assert!(stops("spec.replica.primary", "changed", true));
        assert!(!stops("spec.externalClusters[east]", "left", true));
        assert!(!stops("spec.postgresql.parameters.fsync", "foreign", true));
        assert!(!stops("spec.logLevel", "changed", false));
    }
}
