//! The times of the steps that restores, failovers and migrations share.

use super::Estimate;
use super::derivation::Term;
use super::time::Time;
use crate::blueprint::units::Duration;
use crate::blueprint::{Postgres, service};
use crate::path;

/// The seconds that one command is taken to need.
const COMMAND: u64 = 3;

/// The checks and commands of a step.
pub(crate) fn command_time(count: usize) -> Estimate {
    Estimate::up_to(
        COMMAND * count as u64,
        format!("{count} × {COMMAND} s for commands, assumed (X-RC-1)"),
    )
}

/// Pods start in so many rounds, one after the other, on nodes that exist.
pub(crate) fn pod_start_time(rounds: u64) -> Estimate {
    let start = service::START;
    Estimate::up_to(
        rounds * start.secs(),
        format!("{rounds} × {start:#} to start pods, assumed (X-RC-3)"),
    )
}

/// The whole database is copied once.
pub(crate) fn copy_time(cluster: &Postgres) -> Estimate {
    let data = cluster.spec.data.as_ref();
    let at = path!["postgres", cluster.name, "data"];
    let size = data.and_then(|data| data.size);
    let rate = data
        .and_then(|data| data.restore_throughput)
        .filter(|rate| rate.per_second() > 0);
    let seconds = size
        .zip(rate)
        .map_or(0, |(size, rate)| size.get().div_ceil(rate.per_second().max(1)));
    let time = Time::exactly(Duration::from_millis(seconds.saturating_mul(1000)));
    let term = Term::new("", "", time, "size / restoreThroughput (X-PG-3)");
    term.require_input(&at.key("size"), size)
        .require_input(&at.key("restoreThroughput"), rate)
        .into()
}

/// The replay of the WAL that the primary writes in a period.
pub(crate) fn wal_replay_time(cluster: &Postgres, period: Duration, source: &str) -> Term {
    let data = cluster.spec.data.as_ref();
    let at = path!["postgres", cluster.name, "data"];
    let wal = data.and_then(|data| data.wal_per_hour);
    let rate = data
        .and_then(|data| data.replay_throughput)
        .filter(|rate| rate.per_hour() > 0);
    let millis = wal.zip(rate).map_or(0, |(wal, rate)| {
        u128::from(wal.get()) * u128::from(period.millis()) / u128::from(rate.per_hour())
    });
    let longest = Time::between(0, u64::try_from(millis).unwrap_or(u64::MAX));
    Term::new(
        "replay",
        format!("up to {period:#} of WAL is replayed"),
        longest,
        source,
    )
    .require_input(&at.key("walPerHour"), wal)
    .require_input(&at.key("replayThroughput"), rate)
}
