//! Whether the programs that a recovery starts are installed and new enough.

use std::collections::BTreeSet;

use serde_json::Value;

use super::result::{ReadyResult, ReadyTopic};
use crate::blueprint::version::VERSION;
use crate::env::process::ProcessExit;
use crate::procedure::call::CommandCall;
use crate::procedure::site::SiteRole;
use crate::procedure::step::RecoveryStep;
use crate::recover::live::executor::{CheckResult, CommandExecutor};
use crate::recover::saved::SavedPlan;

/// The minor version in which server-side apply became stable.
const OLDEST_KUBECTL: u32 = 22;
/// The programs that hagen's own steps start, beside kubectl.
const PROGRAMS: [&str; 5] = ["aws", "bash", "curl", "gcloud", "git"];

pub(crate) fn judge_tools(executor: &CommandExecutor, saved: &SavedPlan, steps: &[&RecoveryStep]) -> Vec<ReadyResult> {
    let same = if saved.hagen == VERSION {
        CheckResult::Yes
    } else {
        CheckResult::No(format!(
            "hagen {} made it; plan again to get this version's safety checks",
            saved.hagen
        ))
    };
    let mut results = vec![ReadyTopic::Tools.judge(format!("the plan was made by this hagen, {VERSION}"), same)];
    for site in saved
        .procedure
        .sites
        .iter()
        .filter(|site| matches!(site.role, SiteRole::Primary | SiteRole::Secondary))
    {
        results.extend(judge_kubectl(
            &site.region,
            executor.output(&site.kubectl(&["version", "--output=json"])),
        ));
    }
    let client = CommandCall::new(&["kubectl", "version", "--client"]);
    let ran = saved.procedure.sites.first().map(|_| executor.run(&client));
    if let Some(ran) = ran.filter(|ran| ran.exit == ProcessExit::NotStarted) {
        results.push(ReadyTopic::Tools.judge("this computer has `kubectl`", CheckResult::No(ran.stderr)));
    }
    let calls = steps
        .iter()
        .flat_map(|step| step.calls())
        .filter(|call| !call.beside_blueprint);
    let needs: Vec<Vec<&str>> = calls
        .flat_map(needed_commands)
        .collect::<BTreeSet<_>>()
        .into_iter()
        .collect();
    results.extend(executor.parallel_map(&needs, |words| {
        // The skeleton needs no network, and fails if the installed version lacks the operation.
        let flag = if words.len() > 1 {
            "--generate-cli-skeleton"
        } else {
            "--version"
        };
        let seen = match executor.output(&CommandCall::new(words).with_args(&[flag])) {
            Ok(_) => CheckResult::Yes,
            Err(why) => CheckResult::No(format!("install or update {}: {why}", words[0])),
        };
        ReadyTopic::Tools.judge(format!("this computer has `{}`", words.join(" ")), seen)
    }));
    results
}

/// The program of a command, and its operations on AWS's stores, which older versions of that CLI lack.
fn needed_commands(call: &CommandCall) -> Vec<Vec<&str>> {
    let words: Vec<&str> = match call.words.as_slice() {
        [shell, _, line] if shell == "sh" => line.split([' ', '(']).collect(),
        words => words.iter().map(String::as_str).collect(),
    };
    let program = words
        .first()
        .filter(|program| PROGRAMS.contains(*program))
        .map(|program| vec![*program]);
    let operations = words
        .windows(3)
        .filter(|it| matches!(it, ["aws", "rds" | "elasticache", verb] if *verb != "wait"));
    program.into_iter().chain(operations.map(<[&str]>::to_vec)).collect()
}

fn judge_kubectl(region: &str, answer: anyhow::Result<String>) -> Vec<ReadyResult> {
    let versions: Value = answer
        .as_ref()
        .ok()
        .and_then(|text| serde_json::from_str(text).ok())
        .unwrap_or_default();
    let minor = |side: &str| {
        versions[side]["gitVersion"]
            .as_str()?
            .split('.')
            .nth(1)?
            .parse::<u32>()
            .ok()
    };
    let client = minor("clientVersion");
    let server = minor("serverVersion");
    let seen = match (client, answer) {
        (_, Err(why)) => CheckResult::Unknown(why.to_string()),
        (None, Ok(_)) => CheckResult::Unknown("`kubectl version` prints no version".to_owned()),
        (Some(OLDEST_KUBECTL..), Ok(_)) => CheckResult::Yes,
        (Some(old), Ok(_)) => CheckResult::No(format!("it is 1.{old}; install 1.{OLDEST_KUBECTL} or newer")),
    };
    let skew = client
        .zip(server)
        .filter(|(client, server)| client.abs_diff(*server) > 1)
        .map(|(client, server)| {
            let support = "Kubernetes supports a difference of one minor version".to_owned();
            ReadyTopic::Tools.note(
                format!("kubectl is 1.{client}, and {region} runs 1.{server}"),
                Some(support),
            )
        });
    [ReadyTopic::Tools.judge(format!("kubectl is new enough for {region}"), seen)]
        .into_iter()
        .chain(skew)
        .collect()
}
