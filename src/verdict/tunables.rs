//! The values that hagen tries for a field.

use serde_json::{Value, json};

use crate::assess::derivation::{Input, Term, UNSET};
use crate::assess::people::LEAST_FOR_PEOPLE;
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
    /// 10 s or 30 s.
    HealthInterval,
    Count,
    Mebibytes,
    MebibytesPerSecond,
    Schedule,
    Word(&'static str),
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

fn is_in_stores(at: &Path) -> bool {
    matches!(at.steps(), [Step::Key(section), ..] if section == "stores")
}

impl Tunable {
    pub(crate) fn is_of_declared_store(&self) -> bool {
        is_in_stores(&self.at)
    }

    /// Returns `None` if hagen cannot vary the input. The scale reaches just beyond what a target can allow.
    /// `step` is the step that has the input.
    pub(crate) fn new(input: &Input, step: &Term, target: Millis) -> Option<Self> {
        let at: Path = input.field.parse().ok()?;
        let Step::Key(key) = at.steps().last()?.clone() else {
            return None;
        };
        let text = input.value.as_str();
        let rising = |unit, effort, least: u64, now: u64, most: u64| {
            let first = least.min(now);
            Some(Self {
                at: at.clone(),
                effort,
                now: now - first,
                last: most.max(now) - first,
                unit,
                first,
                falls: false,
            })
        };
        let falling = |unit, effort, first: u64, now: u64| {
            Some(Self {
                at: at.clone(),
                effort,
                now: first - now,
                last: first - now.min(1),
                unit,
                first,
                falls: true,
            })
        };
        let time = |effort, least| {
            rising(
                TunableUnit::Seconds,
                effort,
                least,
                text.parse::<Duration>().ok()?.secs(),
                target.0 / 1000 + 1,
            )
        };
        let count = text.parse::<u64>().ok();
        let switch = |unit| rising(unit, Effort::Setting, 0, 1, 1);
        match key.as_str() {
            _ if input.field.starts_with("assessment.") => time(Effort::Constant, 0),
            "interval" if input.field.starts_with("dns.") => rising(
                TunableUnit::HealthInterval,
                Effort::Setting,
                0,
                u64::from(text != "10s"),
                1,
            ),
            "interval" if input.field.starts_with("monitoring.") => time(Effort::Setting, 10),
            "maxAge" if is_in_stores(&at) => time(Effort::Setting, 60),
            "retry" | "delay" if is_in_stores(&at) => time(Effort::Setting, 2),
            "lag" | "time" | "failover" | "restoreTime" if is_in_stores(&at) => time(Effort::Speed, 1),
            "ttl" | "detection" => time(Effort::Setting, 20),
            "loopWait" | "interval" | "period" | "timeout" => time(Effort::Setting, 1),
            "nodeTimeout" | "failoverTimeout" => time(Effort::Setting, 2),
            "archiveTimeout" | "above" | "toleration" | "grace" => time(Effort::Setting, 10),
            "witness" | "for" => time(Effort::Setting, 30),
            "primaryStartTimeout" | "scaleUpStabilization" => time(Effort::Setting, 0),
            "respondWithin" | "regionFailover" | "restore" => time(Effort::Speed, LEAST_FOR_PEOPLE.0 / 1000),
            "start" => time(Effort::Speed, 5),
            "failures" => rising(TunableUnit::Count, Effort::Setting, 2, count?, 10),
            "min" | "max" | "maxSurge" => falling(TunableUnit::Count, Effort::Setting, 2 * count? + 8, count?),
            "members" | "replicas" | "replicasPerShard" => {
                falling(TunableUnit::Count, Effort::Setting, count? + 2, count?)
            }
            "synchronousNodes" | "minReplicasToWrite" => {
                falling(TunableUnit::Count, Effort::Setting, count? + 1, count?)
            }
            "maximumLag" => rising(
                TunableUnit::Mebibytes,
                Effort::Setting,
                1,
                text.parse::<Bytes>().ok()?.mebibytes(),
                1 << 14,
            ),
            "restoreThroughput" | "replayThroughput" => {
                let now = text.parse::<Throughput>().ok()?.per_second().div_ceil(MEBIBYTE);
                falling(TunableUnit::MebibytesPerSecond, Effort::Speed, 4 * now, now)
            }
            "incremental" | "snapshot" => {
                let gap = if text == UNSET {
                    u64::MAX
                } else {
                    longest_gap(&Cron::new(text)).minutes()
                };
                let now = schedule_position(gap);
                // A backup of PostgreSQL more often than hourly may not end before the next one starts.
                rising(
                    TunableUnit::Schedule,
                    Effort::Setting,
                    if key == "snapshot" { 0 } else { 7 },
                    now,
                    SCHEDULES.len() as u64 - 1,
                )
            }
            // A full backup copies all data. So it is proposed at most daily where incremental backups can fill the
            // day, and otherwise at most every three hours.
            "full" => {
                let can_increment = step.inputs.iter().any(|other| other.field.ends_with(".incremental"));
                let least = schedule_position(if can_increment { MINUTES_PER_DAY } else { 180 });
                let now = schedule_position(longest_gap(&Cron::new(text)).minutes());
                rising(TunableUnit::Schedule, Effort::Setting, least, now, now).filter(|_| now > least)
            }
            "replication" => switch(TunableUnit::Word("synchronous")),
            "synchronous_commit" => switch(TunableUnit::Word("on")),
            "failsafe" if text == "false" => switch(TunableUnit::True),
            _ => None,
        }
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
        match self.unit {
            TunableUnit::Seconds => Duration::from_secs(amount).to_string().into(),
            TunableUnit::HealthInterval => format!("{}s", 10 + 20 * amount).into(),
            TunableUnit::Count => amount.into(),
            TunableUnit::Mebibytes => format!("{amount}MiB").into(),
            TunableUnit::MebibytesPerSecond => format!("{amount}MiB/s").into(),
            TunableUnit::Schedule => SCHEDULES[(amount as usize).min(SCHEDULES.len() - 1)].0.into(),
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
            TunableUnit::Word(_) | TunableUnit::True if position > 0 => "any value".to_owned(),
            TunableUnit::Word(_) | TunableUnit::True => self.yaml_at(0),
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
