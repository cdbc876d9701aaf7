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

/// Whether the API server has accepted the caller, so that a failure is about the pod.
fn was_admitted(ran: &ProcessOutput) -> bool {
    let refusals = ["Forbidden", "Unauthorized", "must be logged in", "getting credentials"];
    !is_silence(ran) && !refusals.iter().any(|refusal| ran.stderr.contains(refusal))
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

pub(crate) fn evaluate_output(expect: &Expect, ran: &ProcessOutput, other: &str) -> CheckResult {
    let out = ran.stdout.trim();
    let lines = || out.lines().map(str::trim);
    let prints = || format!("it prints \"{}\"", lines().take(5).collect::<Vec<_>>().join(" "));
    let json = |judge: &dyn Fn(&Value) -> CheckResult| match serde_json::from_str(out) {
        Ok(value) => judge(&value),
        Err(error) => CheckResult::Unknown(format!("the answer is not JSON: {error}")),
    };
    match expect {
        Expect::Silent | Expect::Fenced(_) if is_silence(ran) => CheckResult::Yes,
        Expect::Passes if !ran.is_ok() => match ran.exit {
            ProcessExit::Status(status) => CheckResult::No(format!("it ended with status {status}")),
            _ => CheckResult::No(ran.stderr.clone()),
        },
        // The differences themselves may show what somebody edited in by hand.
        Expect::Applied if ran.exit == ProcessExit::Status(1) && out.starts_with("diff ") => pass_if_empty(
            "these objects differ",
            lines()
                .filter(|line| line.starts_with("diff "))
                .filter_map(|line| line.rsplit('/').next()),
        ),
        Expect::Applied if ran.exit == ProcessExit::Status(1) && out.starts_with("differs: ") => pass_if_empty(
            "these objects differ",
            lines().filter_map(|line| line.strip_prefix("differs: ")),
        ),
        Expect::Preserves(_) if other.is_empty() => CheckResult::Yes,
        Expect::Applied if !ran.is_ok() => CheckResult::Unknown(failure_reason(&ProcessOutput {
            stdout: String::new(),
            ..ran.clone()
        })),
        Expect::Members(Members::NoStranger) if matches!(ran.exit, ProcessExit::Status(_)) && was_admitted(ran) => {
            check_members(
                &Members::NoStranger,
                &answers::parse_members(out),
                &answers::parse_members(other),
            )
        }
        _ if !ran.is_ok() => CheckResult::Unknown(failure_reason(ran)),
        Expect::Succeeds | Expect::Passes | Expect::Applied => CheckResult::Yes,
        Expect::Silent => CheckResult::No("it answers".to_owned()),
        Expect::Prints(text) => pass_if(out.eq_ignore_ascii_case(text), prints()),
        Expect::PrintsNot(text) => pass_if(lines().all(|line| line != text), prints()),
        Expect::PrintsOneOf(texts) => pass_if(texts.iter().any(|text| out.eq_ignore_ascii_case(text)), prints()),
        Expect::Number(low, high) => pass_if(out.parse().is_ok_and(|it: u32| (*low..=*high).contains(&it)), prints()),
        Expect::PrintsSomething => pass_if(!out.is_empty(), "the command prints nothing yet"),
        Expect::Completed if out.contains("Complete") || out.contains("Failed") => {
            pass_if(out.contains("Complete"), "it has failed")
        }
        Expect::Completed => CheckResult::Unknown("it still runs".to_owned()),
        Expect::Preserves(name) => pass_if(
            lines()
                .map(|line| line.split(' '))
                .any(|mut set| set.next() == Some(other) && set.any(|it| it == name)),
            format!("add {name} to spec.preservedFields.annotations of the ApplicationSet {other}"),
        ),
        Expect::Same => pass_if(out == other, "the two commands print different results"),
        Expect::Lists(wanted) => {
            let there: BTreeSet<&str> = lines().collect();
            pass_if_empty("missing", wanted.iter().filter(|line| !there.contains(line.as_str())))
        }
        Expect::ServesApis => {
            let wanted: BTreeSet<&str> = other
                .lines()
                .filter_map(|line| line.strip_prefix("apiVersion: "))
                .collect();
            pass_if_empty("missing", wanted.difference(&lines().collect()))
        }
        Expect::Epoch(low, high) => match if out.is_empty() { Ok(0) } else { out.parse::<u32>() } {
            Ok(epoch) => pass_if((*low..=*high).contains(&epoch), format!("it is at epoch {epoch}")),
            Err(_) => CheckResult::Unknown(prints()),
        },
        Expect::Fenced(epoch) => match read_fence(out, *epoch) {
            FenceReading::Stopped => CheckResult::Yes,
            FenceReading::Runs => CheckResult::No(prints()),
            FenceReading::LaterEpoch => CheckResult::Unknown(ANOTHER_RECOVERY.to_owned()),
        },
        Expect::Spread(count) => {
            let zones: BTreeMap<&str, &str> = other.lines().filter_map(|line| line.split_once(' ')).collect();
            let used: BTreeSet<_> = lines().filter_map(|node| zones.get(node)).collect();
            pass_if(used.len() >= *count, format!("the number of zones is {}", used.len()))
        }
        Expect::Below(limit) => match answers::parse_instant_value(out) {
            Some(value) => pass_if(value < *limit, format!("it is {value:.1}")),
            None => CheckResult::Unknown("Prometheus has no value".to_owned()),
        },
        Expect::LowRisk { databases, demoted } => json(&|report| low_risk(report, databases, *demoted)),
        Expect::Available => json(&check_rollout),
        Expect::Serving(minimums) => json(&|list| check_serving(list, minimums)),
        Expect::Members(wanted) => check_members(wanted, &answers::parse_members(out), &answers::parse_members(other)),
    }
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
    let counts = format!("members that answer: {}, of which writable: {writers}", here.len());
    let streams = |host: &String| here.iter().any(|member| member.source.as_ref() == Some(host));
    match wanted {
        Members::OneWrites => return pass_if(writers == 1, counts),
        Members::StandBy(least) => return pass_if(writers == 0 && here.len() >= *least, counts),
        Members::CutOff(host) if !here.iter().any(|member| member.upstream.as_ref() == Some(host)) => {
            return CheckResult::Unknown(format!("no standby leader answers ({counts})"));
        }
        Members::CutOff(host) => return pass_if(!streams(host), "it still receives WAL"),
        Members::Follow(_) | Members::CaughtUp(_) | Members::NoStranger => {}
    }
    let Some(source) = there.iter().max_by_key(|member| member.position) else {
        return CheckResult::Unknown("no member of the other region answers".to_owned());
    };
    if let Some(stranger) = here.iter().find(|member| member.system != source.system) {
        return CheckResult::No(format!(
            "it holds ANOTHER DATABASE: its system identifier is {} instead of {}",
            stranger.system, source.system
        ));
    }
    match wanted {
        _ if writers > 0 => CheckResult::No("a member TAKES WRITES".to_owned()),
        Members::Follow(host) => pass_if(
            streams(host),
            format!("no member streams from that host (members that answer: {})", here.len()),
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
                    "members that answer: {} (wanted: {count}); the slowest is {behind} bytes behind",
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
