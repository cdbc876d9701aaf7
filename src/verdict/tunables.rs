//! The values that hagen tries for a field.

use std::ops::RangeInclusive;

use serde_json::{Value, json};

use crate::assess::derivation::{Input, Term, UNSET};
use crate::assess::detection::LEAST_FOR_PEOPLE;
use crate::assess::time::Millis;
use crate::blueprint::raw::Cron;
use crate::blueprint::units::{Bytes, Duration, Throughput};
use crate::document::{Path, Step};
use crate::plan::alerts::time::longest_gap;

const MEBIBYTE: u64 = 1 << 20;
const MINUTES_PER_DAY: u64 = 24 * 60;

/// Schedules with their gaps in minutes.
const SCHEDULES: [(&str, u64); 15] = [
    ("* * * * *", 1),
    ("*/2 * * * *", 2),
    ("*/4 * * * *", 4),
    ("*/5 * * * *", 5),
    ("*/10 * * * *", 10),
    ("*/15 * * * *", 15),
    ("*/30 * * * *", 30),
    ("0 * * * *", 60),
    ("0 */2 * * *", 120),
    ("0 */3 * * *", 180),
    ("0 */4 * * *", 240),
    ("0 */6 * * *", 360),
    ("0 */8 * * *", 480),
    ("0 */12 * * *", 720),
    ("0 0 * * *", MINUTES_PER_DAY),
];

/// The difficulty of a change. Settings are proposed first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Effort {
    Setting,
    /// People, programs or machines must get faster.
    Speed,
    /// Editing a constant does not change the system, so it is never proposed.
    Constant,
}

#[derive(Debug, Clone, Copy)]
enum TunableUnit {
    Seconds,
    /// A parameter of PostgreSQL, which does not read `2m`.
    ParameterSeconds,
    /// 10 s or 30 s.
    HealthInterval,
    Count,
    Mebibytes,
    MebibytesPerSecond,
    Schedule,
    /// The longest gap of a schedule, as a duration.
    ScheduleGap,
    Word(&'static str),
    Number(u64),
    True,
}

/// A field with a scale of values. Position 0 gives the shortest time.
#[derive(Debug, Clone)]
pub(crate) struct Tunable {
    pub at: Path,
    pub effort: Effort,
    /// The position of the present value, and the last position.
    pub now: u64,
    pub last: u64,
    unit: TunableUnit,
    /// The amount at position 0.
    first: u64,
    /// Whether the amount falls along the scale, because more is better.
    falls: bool,
}

/// The number of schedules with a shorter gap than this, in minutes.
fn schedule_position(gap: u64) -> u64 {
    SCHEDULES.iter().filter(|(_, minutes)| *minutes < gap).count() as u64
}

/// The least frequent of the schedules that hagen proposes whose runs are at most `gap` apart.
pub(crate) fn slowest_schedule_within(gap: Duration) -> Option<&'static str> {
    let (schedule, _) = SCHEDULES.iter().rfind(|(_, minutes)| minutes * 60 <= gap.secs())?;
    Some(schedule)
}

fn is_in_stores(at: &Path) -> bool {
    matches!(at.steps(), [Step::Key(section), ..] if section == "stores")
}

/// For a field that holds a duration: the effort of shortening it, and the least number of seconds that hagen tries.
/// `key` is the last key of `field`, which is the parsed path of the input.
fn shortest_duration(input: &Input, field: &Path, key: &str) -> Option<(Effort, u64)> {
    if input.field.starts_with("assessment.") {
        return Some((Effort::Constant, 0));
    }
    Some(match key {
        "interval" if input.field.starts_with("monitoring.") => (Effort::Setting, 10),
        "maxAge" if is_in_stores(field) => (Effort::Setting, 60),
        "retry" | "delay" if is_in_stores(field) => (Effort::Setting, 2),
        "lag" | "time" | "failover" | "restoreTime" if is_in_stores(field) => (Effort::Speed, 1),
        "ttl" | "detection" => (Effort::Setting, 20),
        "loopWait" | "interval" | "period" | "timeout" => (Effort::Setting, 1),
        "nodeTimeout" | "failoverTimeout" => (Effort::Setting, 2),
        "archiveTimeout" | "above" | "toleration" | "grace" => (Effort::Setting, 10),
        "witness" | "for" => (Effort::Setting, 30),
        "primaryStartTimeout" | "scaleUpStabilization" => (Effort::Setting, 0),
        "respondWithin" | "regionFailover" | "restore" => (Effort::Speed, LEAST_FOR_PEOPLE.0 / 1000),
        "start" => (Effort::Speed, 5),
        _ => return None,
    })
}

impl Tunable {
    /// Whether a lower value shortens the data loss, but leaves a restore more WAL files to fetch.
    pub(crate) fn slows_restores(&self) -> bool {
        matches!(self.at.steps().last(), Some(Step::Key(key)) if key == "archiveTimeout" || key == "archive_timeout")
    }

    /// Chooses the values to try for an input of `step`, by the name of its field. Returns `None` if hagen cannot vary
    /// the field or cannot parse its value.
    ///
    /// The scale of a duration reaches one second beyond `target`, the RTO or RPO. With a target of 60 s,
    /// `ttl: 30s` is tried from 20 s to 61 s.
    pub(crate) fn new(input: &Input, step: &Term, target: Millis) -> Option<Self> {
        let field: Path = input.field.parse().ok()?;
        let Step::Key(key) = field.steps().last()?.clone() else {
            return None;
        };
        let text = input.value.as_str();
        // Editing an observation does not change the system.
        if input.field.contains(".kubernetes.observed.") {
            return None;
        }

        // The interval of a DNS health check is either 10 s or 30 s. It is handled before the other durations, which
        // are varied second by second.
        if key == "interval" && input.field.starts_with("dns.") {
            let now = u64::from(text != "10s");
            return Some(Self::rising(
                field,
                TunableUnit::HealthInterval,
                Effort::Setting,
                0..=1,
                now,
            ));
        }
        if let Some((effort, least)) = shortest_duration(input, &field, &key) {
            let now = text.parse::<Duration>().ok()?.secs();
            let most = target.0 / 1000 + 1;
            // The user sets the timeout of a declared archive in PostgreSQL.
            let unit = if key == "archiveTimeout" && is_in_stores(&field) {
                TunableUnit::ParameterSeconds
            } else {
                TunableUnit::Seconds
            };
            return Some(Self::rising(field, unit, effort, least..=most, now));
        }

        let count = text.parse::<u64>().ok();
        Some(match key.as_str() {
            "failures" => Self::rising(field, TunableUnit::Count, Effort::Setting, 2..=10, count?),
            "failoverDelay" => Self::rising(field, TunableUnit::Count, Effort::Setting, 0..=target.0 / 1000, count?),
            // A shorter time than hagen's own would cut off a healthy shutdown.
            "switchoverDelay" => Self::rising(field, TunableUnit::Count, Effort::Setting, 60..=target.0 / 1000, count?),
            "archive_timeout" => {
                let now = text.parse::<Duration>().ok().filter(|time| time.secs() > 0)?.secs();
                Self::rising(
                    field,
                    TunableUnit::ParameterSeconds,
                    Effort::Setting,
                    10..=target.0 / 1000,
                    now,
                )
            }
            "min" | "max" | "maxSurge" => {
                Self::falling(field, TunableUnit::Count, Effort::Setting, 2 * count? + 8, count?)
            }
            // Two instances leave none to spare: after one loss, a commit has no standby to wait for.
            "members" if count == Some(1) => Self::for_switch(field, TunableUnit::Number(3)),
            "members" | "replicas" | "replicasPerShard" => {
                Self::falling(field, TunableUnit::Count, Effort::Setting, count? + 2, count?)
            }
            "synchronousNodes" | "number" | "maxSyncReplicas" | "minReplicasToWrite" => {
                Self::falling(field, TunableUnit::Count, Effort::Setting, count? + 1, count?)
            }
            "maximumLag" => {
                let now = text.parse::<Bytes>().ok()?.mebibytes();
                Self::rising(field, TunableUnit::Mebibytes, Effort::Setting, 1..=16 * 1024, now)
            }
            "restoreThroughput" | "replayThroughput" => {
                let now = text.parse::<Throughput>().ok()?.per_second().div_ceil(MEBIBYTE);
                Self::falling(field, TunableUnit::MebibytesPerSecond, Effort::Speed, 4 * now, now)
            }
            // A backup of PostgreSQL more often than hourly may not end before the next one starts.
            "incremental" => Self::for_schedule(field, text, 60),
            "snapshot" => Self::for_schedule(field, text, 1),
            "full" => Self::for_full_backup(field, TunableUnit::Schedule, longest_gap(&Cron::new(text)), step)?,
            "baseInterval" => Self::for_full_backup(field, TunableUnit::ScheduleGap, text.parse().ok()?, step)?,
            "replication" => Self::for_switch(field, TunableUnit::Word("synchronous")),
            "synchronous_commit" => Self::for_switch(field, TunableUnit::Word("on")),
            "failsafe" if text == "false" => Self::for_switch(field, TunableUnit::True),
            _ => return None,
        })
    }

    /// A scale for a field where less is better. It covers `amounts`, widened to include the present amount `now`.
    ///
    /// For the amounts 20 to 61 and a present amount of 30, position 0 stands for 20, the present position is 10,
    /// and the last position is 41.
    fn rising(field: Path, unit: TunableUnit, effort: Effort, amounts: RangeInclusive<u64>, now: u64) -> Self {
        let (least, most) = amounts.into_inner();
        let first = least.min(now);
        Self {
            at: field,
            effort,
            now: now - first,
            last: most.max(now) - first,
            unit,
            first,
            falls: false,
        }
    }

    /// A scale for a field where more is better. It runs from `most` down to 1, or to 0 if the present amount is 0.
    ///
    /// For `min: 3`, `most` is 2 × 3 + 8 = 14. Position 0 stands for 14, the present position is 11, and the last
    /// position is 13.
    fn falling(field: Path, unit: TunableUnit, effort: Effort, most: u64, now: u64) -> Self {
        Self {
            at: field,
            effort,
            now: most - now,
            last: most - now.min(1),
            unit,
            first: most,
            falls: true,
        }
    }

    /// A setting with one value to propose, which `unit` holds. Position 1 stands for the present value.
    fn for_switch(field: Path, unit: TunableUnit) -> Self {
        Self::rising(field, unit, Effort::Setting, 0..=1, 1)
    }

    /// The schedules from one run every `least_minutes` to one run a day. An unset schedule counts as the slowest.
    fn for_schedule(field: Path, cron: &str, least_minutes: u64) -> Self {
        let gap = if cron == UNSET {
            u64::MAX
        } else {
            longest_gap(&Cron::new(cron)).minutes()
        };
        let now = schedule_position(gap);
        let least = schedule_position(least_minutes);
        let most = SCHEDULES.len() as u64 - 1;
        Self::rising(field, TunableUnit::Schedule, Effort::Setting, least..=most, now)
    }

    /// The more frequent schedules for a full backup, or `None` if it already runs as often as hagen would propose.
    fn for_full_backup(field: Path, unit: TunableUnit, gap: Duration, step: &Term) -> Option<Self> {
        // A full backup copies all data. So it is proposed at most daily where incremental backups can run in
        // between, and otherwise at most every three hours.
        let can_increment = step.inputs.iter().any(|input| input.field.ends_with(".incremental"));
        let least = schedule_position(if can_increment { MINUTES_PER_DAY } else { 180 });
        let now = schedule_position(gap.minutes());
        if now <= least {
            return None;
        }
        Some(Self::rising(field, unit, Effort::Setting, least..=now, now))
    }

    const fn amount_at(&self, position: u64) -> u64 {
        if self.falls {
            self.first - position
        } else {
            self.first + position
        }
    }

    /// The value at a position.
    pub(crate) fn value_at(&self, position: u64) -> Value {
        let amount = self.amount_at(position);
        let schedule = || SCHEDULES[(amount as usize).min(SCHEDULES.len() - 1)];
        match self.unit {
            TunableUnit::Seconds => Duration::from_secs(amount).to_string().into(),
            TunableUnit::ParameterSeconds => format!("{amount}s").into(),
            TunableUnit::HealthInterval => format!("{}s", 10 + 20 * amount).into(),
            TunableUnit::Count => amount.into(),
            TunableUnit::Mebibytes => format!("{amount}MiB").into(),
            TunableUnit::MebibytesPerSecond => format!("{amount}MiB/s").into(),
            TunableUnit::Schedule => schedule().0.into(),
            TunableUnit::ScheduleGap => Duration::from_secs(60 * schedule().1).to_string().into(),
            TunableUnit::Number(number) => number.into(),
            TunableUnit::Word(word) => word.into(),
            TunableUnit::True => true.into(),
        }
    }

    /// Writes the value at a position into a blueprint.
    pub(crate) fn set(&self, position: u64, blueprint: &mut Value) {
        let field = self.at.steps().iter().fold(blueprint, |value, step| match step {
            Step::Key(key) => &mut value[key.as_str()],
            Step::Index(index) => &mut value[*index],
        });
        *field = match self.effort {
            Effort::Constant => json!({"worst": self.value_at(position), "basis": "guess", "date": ""}),
            _ => self.value_at(position),
        };
    }

    /// The value at a position as YAML.
    pub(crate) fn yaml_at(&self, position: u64) -> String {
        match (self.value_at(position), self.unit) {
            (Value::String(text), TunableUnit::Schedule | TunableUnit::Word("on")) => format!("\"{text}\""),
            (Value::String(text), _) => text,
            (other, _) => other.to_string(),
        }
    }

    /// The values from position 0 to this one.
    pub(crate) fn format_range(&self, position: u64) -> String {
        match self.unit {
            TunableUnit::Word(_) | TunableUnit::Number(_) | TunableUnit::True if position > 0 => "any value".to_owned(),
            TunableUnit::Word(_) | TunableUnit::Number(_) | TunableUnit::True => self.yaml_at(0),
            TunableUnit::Schedule => format!("{} or more often", self.yaml_at(position)),
            _ => format!("{} {}", if self.falls { "≥" } else { "≤" }, self.yaml_at(position)),
        }
    }

    /// The distance from the current value, in thousandths of the larger amount.
    pub(crate) fn distance(&self, position: u64) -> u64 {
        let now = self.amount_at(self.now);
        let then = self.amount_at(position);
        now.abs_diff(then).saturating_mul(1000) / now.max(then).max(1)
    }
}
