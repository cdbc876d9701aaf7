//! Whether a copy in a surviving region follows its primary within the RPO.

use anyhow::ensure;

use super::result::{ReadyResult, ReadyTopic};
use crate::blueprint::units::Duration;
use crate::env::clock;
use crate::procedure::call::CommandCall;
use crate::procedure::probes::{CopyProbe, LagMetric, StandbyProbe};
use crate::recover::answers::{MemberStatus, parse_members};
use crate::recover::live::executor::{CheckResult, CommandExecutor};

/// The seconds that a standby gets to reach a position that its primary had.
const CATCH_UP: u64 = 3;
/// AWS publishes once a minute, and several minutes late.
const METRIC_WINDOW_MILLIS: u64 = 600_000;
const NO_RPO: &str = "set objectives.rpo, so that hagen can evaluate that lag";

pub(crate) fn copy_result(copy: &CopyProbe, seen: anyhow::Result<CheckResult>) -> ReadyResult {
    let within = copy
        .rpo
        .map(|rpo| format!(" within its RPO of {rpo:#}"))
        .unwrap_or_default();
    let seen = seen.unwrap_or_else(|why| CheckResult::Unknown(why.to_string()));
    ReadyTopic::Standby.judge(format!("{} follows its primary{within}", copy.name), seen)
}

fn ask_members(executor: &CommandExecutor, call: &CommandCall) -> anyhow::Result<Vec<MemberStatus>> {
    let members = parse_members(&executor.output(call)?);
    ensure!(!members.is_empty(), "no instance reported its status");
    Ok(members)
}

/// Positions decide first, because the last commit of an idle primary may be days old.
pub(crate) fn judge_standby(
    executor: &CommandExecutor,
    probe: &StandbyProbe,
    rpo: Option<Duration>,
) -> anyhow::Result<CheckResult> {
    let Some(primary) = ask_members(executor, &probe.primary)?
        .into_iter()
        .find(|member| member.writes)
    else {
        return Ok(CheckResult::Unknown(format!(
            "no reachable instance in {} accepts writes",
            probe.primary_region
        )));
    };
    let mut seconds_left = rpo.map_or(CATCH_UP, |rpo| rpo.secs().min(CATCH_UP));
    loop {
        let members = ask_members(executor, &probe.standby)?;
        let leader = match find_leader(&members, &primary, probe) {
            Ok(leader) => leader,
            Err(why) => return Ok(CheckResult::No(why)),
        };
        if members.iter().any(|member| member.paused == Some(true)) {
            return Ok(CheckResult::No(
                "its replay is paused; follow its runbook replica-lost.md".to_owned(),
            ));
        }
        let behind = primary.position.saturating_sub(leader.position);
        let now = leader
            .clock
            .map_or_else(|| executor.host.now_millis() / 1000, |seconds| seconds as u64);
        // A commit from the future shows a wrong clock, which must not pass for a short lag.
        let age = leader.committed.map(|at| now.abs_diff(at as u64));
        if behind == 0 || age.zip(rpo).is_some_and(|(age, rpo)| age < rpo.secs()) {
            return Ok(CheckResult::Yes);
        }
        if seconds_left == 0 {
            let seen = format!("it is {behind} bytes behind");
            return Ok(match (age.map(Duration::from_secs), rpo) {
                (_, None) => CheckResult::Unknown(format!("{seen}; {NO_RPO}")),
                (None, Some(_)) => CheckResult::Unknown(format!("{seen}, and has replayed no commit since its start")),
                (Some(age), Some(_)) => CheckResult::No(format!("{seen}, and its last commit is {age:#} old")),
            });
        }
        seconds_left -= 1;
        executor.host.sleep(std::time::Duration::from_secs(1));
    }
}

/// The member that streams from the primary, or why the standby is none.
fn find_leader<'a>(
    members: &'a [MemberStatus],
    primary: &MemberStatus,
    probe: &StandbyProbe,
) -> Result<&'a MemberStatus, String> {
    if members.iter().any(|member| member.writes) {
        return Err("an instance ACCEPTS WRITES, so there are two primaries".to_owned());
    }
    if let Some(stranger) = members.iter().find(|member| member.system != primary.system) {
        return Err(format!(
            "it is ANOTHER DATABASE: its system identifier is {} instead of {}",
            stranger.system, primary.system
        ));
    }
    members
        .iter()
        .find(|member| member.source.as_ref() == Some(&probe.upstream))
        .ok_or_else(|| {
            let behind = primary
                .position
                .saturating_sub(members.iter().map(|it| it.position).max().unwrap_or(0));
            format!(
                "the standby receives nothing from {}, and is {behind} bytes behind; follow its runbook \
                 network-partition.md",
                probe.upstream
            )
        })
}

/// For a primary region whose API server is silent: a standby that still streams contradicts that witness.
pub(crate) fn judge_silence(executor: &CommandExecutor, probe: &StandbyProbe) -> CheckResult {
    match ask_members(executor, &probe.standby) {
        Err(why) => CheckResult::Unknown(why.to_string()),
        Ok(members)
            if members
                .iter()
                .any(|member| member.source.as_ref() == Some(&probe.upstream)) =>
        {
            CheckResult::No(
                "the old primary still sends WAL, but its API server cannot be reached, so hagen cannot fence it"
                    .to_owned(),
            )
        }
        Ok(_) => CheckResult::Yes,
    }
}

pub(crate) fn judge_metric(
    executor: &CommandExecutor,
    metric: &LagMetric,
    rpo: Option<Duration>,
) -> anyhow::Result<CheckResult> {
    let now = executor.host.now_millis();
    let period = [("start", now.saturating_sub(METRIC_WINDOW_MILLIS)), ("end", now)]
        .map(|(edge, at)| format!("--{edge}-time={}Z", clock::format_timestamp(at).replace(' ', "T")));
    let answer = executor.output(&metric.query.clone().with_args(&period))?;
    let Some(value) = answer.parse::<f64>().ok().filter(|value| value.is_finite()) else {
        return Ok(CheckResult::Unknown(
            "CloudWatch has no lag data for the last 10 min; check the datastore's `instance` in the blueprint"
                .to_owned(),
        ));
    };
    let lag = Duration::from_millis((value * 1000.0 / metric.units_per_second as f64) as u64);
    let seen = format!("CloudWatch reports a lag of {lag:#}");
    Ok(match rpo {
        _ if value < 0.0 => CheckResult::No("AWS reports that this replica is not replicating".to_owned()),
        None => CheckResult::Unknown(format!("{seen}; {NO_RPO}")),
        Some(rpo) if lag <= rpo => CheckResult::Yes,
        Some(_) if metric.idle.is_some_and(|idle| lag <= idle) => CheckResult::Unknown(format!(
            "{seen}, which an idle primary can also cause; commit something every minute, so that hagen can tell the \
             difference"
        )),
        Some(_) => CheckResult::No(seen),
    })
}
