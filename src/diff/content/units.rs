//! Rates the files that start programs: systemd units, timers and scheduled workflows.

use serde_json::Value;

use super::format::UnitRole;
use super::settings::{SettingEdit, is_listed, list_items, rarer_backups};
use crate::blueprint::cron::Schedule;
use crate::diff::{Risk, RiskRating};

const TUNING: &str = "RestartSec TimeoutStopSec Limit* TasksMax Nice IOScheduling* OOMScoreAdjust CPUWeight";

pub(super) fn rate_unit(role: UnitRole, edit: &SettingEdit<'_>) -> Option<RiskRating> {
    let next_start = match role {
        UnitRole::Backup | UnitRole::Snapshot => RiskRating::new(Risk::Reload, "the change applies to the next run"),
        UnitRole::Exporter | UnitRole::Server => {
            RiskRating::new(Risk::RollingRestart, "the service reads its unit only at startup")
                .by("restart it on one host at a time")
        }
    };
    Some(match edit.path {
        ["Unit", "Description" | "Documentation"] => {
            RiskRating::new(Risk::Metadata, "only the description of the unit changes")
        }
        ["Unit", "After" | "Before"] => RiskRating::new(Risk::Reload, "only the order of the next start changes"),
        ["Timer", "OnCalendar"] => rate_schedule(edit, role == UnitRole::Snapshot)?,
        ["Timer", "AccuracySec" | "RandomizedDelaySec"] => next_start,
        ["Install", "WantedBy"] if edit.is_removed() && matches!(role, UnitRole::Backup | UnitRole::Snapshot) => {
            ended_schedule()
        }
        ["Service", "ExecStart" | "Environment" | "EnvironmentFile" | "User"] if role == UnitRole::Exporter => {
            next_start
        }
        ["Service", "User" | "Group" | "ReadWritePaths"] => RiskRating::new(
            Risk::Outage,
            "the program may lose access to its files, and then does not start",
        )
        .by("stop it on one host at a time, and give it access to the files first"),
        ["Service", "ExecStartPre"] if only_adds_preparation(edit) => next_start,
        ["Service", name] if is_listed(TUNING, name) => next_start,
        _ => return None,
    })
}

/// Whether the only change is a new call of Redis's prepare.sh. The `-` keeps its failure from stopping the start.
fn only_adds_preparation(edit: &SettingEdit<'_>) -> bool {
    let is_preparation = |line: &str| line.starts_with("-/bin/sh ") && line.contains("/prepare.sh ");
    let after = list_items(edit.after).iter();
    after
        .filter(|line| !line.as_str().is_some_and(is_preparation))
        .eq(list_items(edit.before))
}

pub(super) fn rate_workflow(edit: &SettingEdit<'_>) -> Option<RiskRating> {
    match edit.path {
        ["name"] => Some(RiskRating::new(Risk::Metadata, "only the name of the workflow changes")),
        ["on", "schedule"] => {
            let command = list_items(edit.new.pointer("/jobs/run/steps")).last()?["run"].as_str()?;
            rate_schedule(edit, !command.ends_with(" test"))
        }
        _ => None,
    }
}

/// `bounds_loss` says that a restore loses all writes since the job last ran.
fn rate_schedule(edit: &SettingEdit<'_>, bounds_loss: bool) -> Option<RiskRating> {
    // An empty `OnCalendar=` cancels the times before it.
    Some(if list_items(edit.after).last().is_none_or(|time| time == "") {
        ended_schedule()
    } else if longest_gap(edit.after)? <= longest_gap(edit.before)? {
        RiskRating::new(
            Risk::Reload,
            "the schedule changes, but the longest time between two runs does not grow",
        )
    } else if bounds_loss {
        rarer_backups()
    } else {
        RiskRating::unrated("the longest time between two runs grows; `hagen assess` shows the effect")
    })
}

/// The most seconds between two runs of a timer or a workflow.
fn longest_gap(times: Option<&Value>) -> Option<u64> {
    let mut all = Schedule::default();
    for time in list_items(times) {
        let schedule = match time.as_str() {
            Some(expression) => crate::render::calendar::parse_expression(expression)?,
            None => Schedule::parse(time["cron"].as_str()?).ok()?,
        };
        all.boxes.extend(schedule.boxes);
    }
    Some(all.longest_gap()?.secs())
}

pub(super) fn ended_schedule() -> RiskRating {
    RiskRating::new(
        Risk::DataLoss,
        "this backup or restore test no longer runs, so a later restore may find nothing usable",
    )
    .by("keep it in the blueprint until something else does its job")
}
