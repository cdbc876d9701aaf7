//! One poll of all witnesses, and what it adds to the earlier ones.

use crate::assess::region::UNHEARD;
use crate::env::clock::format_timestamp;
use crate::procedure::watched::WatchedDatabase;
use crate::recover::answers::{MemberStatus, to_millis};
use crate::recover::observed::{DatabaseHistory, Observations, SKEW, Sighting, SignOfLife, StandbyHistory};

/// The milliseconds for which a standby may still show the stream of a dead primary.
pub(crate) const DEAD_STREAM_MILLIS: u64 = UNHEARD * 1000 + SKEW;
/// The milliseconds that a sample may need to reach the global Prometheus.
const SAMPLE_DELAY: u64 = 120_000;

/// The answer of an address in the lost region.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Reach {
    Unreachable,
    Answers,
    Unknown(String),
}

/// The state of a database in the lost region.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum LostRegionState {
    Unreachable,
    Unknown(String),
    Stopped,
    /// It has pods, which may be on dead nodes.
    Runs,
    /// A member answers that it takes writes.
    Writes,
    /// It takes writes, and this plan is not the one that made it a primary.
    UnexpectedPrimary,
}

/// How far the step has come that gives a database its new primary.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum PromotionProgress {
    Open,
    Begun,
    Done,
}

/// The answer of a database in a living region.
#[derive(Debug, Clone)]
pub(crate) struct ReplicaPoll<'a> {
    pub region: &'a str,
    /// Whether this region has the primary after the recovery.
    pub is_successor: bool,
    pub members: Vec<MemberStatus>,
    /// Why no member answered.
    pub failure: Option<String>,
}

impl ReplicaPoll<'_> {
    pub(super) fn writes(&self) -> bool {
        self.members.iter().any(|member| member.writes)
    }

    pub(super) fn streams_from(&self, host: &str) -> bool {
        self.members.iter().any(|member| member.source.as_deref() == Some(host))
    }

    /// Only the member that is set to stream from a host can tell that nothing arrives.
    pub(super) fn follows(&self, host: &str) -> bool {
        self.members
            .iter()
            .any(|member| member.upstream.as_deref() == Some(host))
    }

    pub(super) fn position(&self) -> Option<u64> {
        self.members.iter().map(|member| member.position).max()
    }
}

#[derive(Debug, Clone)]
pub(crate) struct DatabasePoll<'a> {
    pub database: &'a WatchedDatabase,
    pub promotion: PromotionProgress,
    pub old: LostRegionState,
    pub copies: Vec<ReplicaPoll<'a>>,
    /// The old primary's last WAL position and its last scrape, from the global Prometheus.
    pub written: Option<u64>,
    pub scraped: Option<u64>,
}

impl<'a> DatabasePoll<'a> {
    pub(super) fn successor(&self) -> Option<&ReplicaPoll<'a>> {
        self.copies.iter().find(|copy| copy.is_successor)
    }

    pub(super) fn streaming_copy(&self) -> Option<&ReplicaPoll<'a>> {
        self.copies
            .iter()
            .find(|copy| copy.streams_from(&self.database.old_host))
    }

    /// Whether this recovery has given the database another primary. A command that was only sent has not.
    pub(crate) fn is_replaced(&self) -> bool {
        let is_standby = |copy: &ReplicaPoll<'_>| !copy.writes() && copy.follows(&self.database.old_host);
        match self.promotion {
            PromotionProgress::Open => false,
            PromotionProgress::Begun => self.successor().is_none_or(ReplicaPoll::writes),
            PromotionProgress::Done => !self.successor().is_some_and(is_standby),
        }
    }
}

/// The answers of all witnesses at one moment.
#[derive(Debug, Clone)]
pub(crate) struct WitnessPoll<'a> {
    /// Milliseconds since 1970.
    pub at: u64,
    /// The addresses of the lost region, each with the description of its check.
    pub probes: Vec<(&'a str, Reach)>,
    pub databases: Vec<DatabasePoll<'a>>,
}

impl WitnessPoll<'_> {
    /// Adds this poll to the earlier ones. Returns whether anything came from the lost region.
    pub(crate) fn add_to(&self, observed: &mut Observations) -> bool {
        let at = self.at;
        let first = *observed.first_look.get_or_insert(self.at);
        let answering = self.probes.iter().filter(|(_, reach)| *reach == Reach::Answers);
        let mut signs: Vec<_> = answering
            .map(|(check, _)| (SignOfLife::Answers((*check).to_owned()), "it answers".to_owned()))
            .collect();
        let answers = !signs.is_empty();
        let mut is_heard = answers;
        for poll in &self.databases {
            let WatchedDatabase { name, old_host, .. } = poll.database;
            let history = observed.databases.entry(name.clone()).or_default();
            if !poll.is_replaced() {
                for copy in poll
                    .copies
                    .iter()
                    .filter(|copy| copy.follows(old_host) && !copy.writes())
                {
                    signs.extend(add_replay(history, copy, at).map(|seen| (SignOfLife::Writes(name.clone()), seen)));
                    // Beside an answer, a stream is shown at once, so that one approval covers both.
                    if add_stream(history, copy, old_host, at) || answers && copy.streams_from(old_host) {
                        let seen = format!("{} still receives WAL", copy.region);
                        signs.push((SignOfLife::Streams(name.clone()), seen));
                    }
                }
                signs.extend(add_samples(history, poll, first, at).map(|it| (SignOfLife::Writes(name.clone()), it)));
                is_heard |= history.advanced == Some(at) || poll.streaming_copy().is_some();
            }
            let stopped = history.stopped.filter(|since| !history.has_written_since(*since));
            history.stopped = match poll.old {
                LostRegionState::Stopped => stopped.or(Some(at)),
                LostRegionState::Unreachable | LostRegionState::Unknown(_) => stopped,
                LostRegionState::Runs | LostRegionState::Writes | LostRegionState::UnexpectedPrimary => None,
            };
            if matches!(poll.old, LostRegionState::Writes | LostRegionState::UnexpectedPrimary) {
                history.wrote = Some(at);
            }
        }
        signs
            .into_iter()
            .for_each(|(sign, detail)| observed.add_sighting(Sighting { sign, at, detail }));
        observed.silent_since = observed.silent_since.filter(|_| !is_heard);
        is_heard
    }
}

/// Notes how far a standby has replayed. Describes a commit from after the first poll; older ones may be a backlog.
fn add_replay(history: &mut DatabaseHistory, copy: &ReplicaPoll<'_>, at: u64) -> Option<String> {
    let latest = |time: fn(&MemberStatus) -> Option<f64>| copy.members.iter().filter_map(time).map(to_millis).max();
    let committed = latest(|member| member.committed);
    let position = copy.position()?;
    let clock = latest(|member| member.clock).unwrap_or(at);
    let first = StandbyHistory {
        first_look: clock,
        position,
        committed,
        ..StandbyHistory::default()
    };
    let standby = history.standbys.entry(copy.region.to_owned()).or_insert(first);
    standby.clock_offset = (clock as i64).saturating_sub(at as i64);
    if position <= standby.position {
        return None;
    }
    standby.position = position;
    let committed = committed.filter(|time| Some(*time) != standby.committed)?;
    standby.committed = Some(committed);
    history.advanced = Some(at);
    if committed <= standby.first_look + SKEW {
        return None;
    }
    history.wrote = history.wrote.max(standby.last_commit().map(|time| time.min(at)));
    Some(format!(
        "{} replayed a commit from {}Z, which is after hagen's first check",
        copy.region,
        format_timestamp(committed)
    ))
}

/// Notes whether a standby streams. Returns whether that stream cannot be the remains of a dead one.
fn add_stream(history: &mut DatabaseHistory, copy: &ReplicaPoll<'_>, host: &str, at: u64) -> bool {
    let Some(standby) = history.standbys.get_mut(copy.region) else {
        return false;
    };
    if !copy.streams_from(host) {
        standby.was_cut_off = true;
        return false;
    }
    // It also refutes a fence that is older than the remains of a stream can be.
    history.wrote = history.wrote.max(Some(at.saturating_sub(DEAD_STREAM_MILLIS)));
    standby.was_cut_off || at.saturating_add_signed(standby.clock_offset) > standby.first_look + DEAD_STREAM_MILLIS
}

/// Notes what the global Prometheus knows. Describes WAL that cannot be a late sample from before the first poll.
fn add_samples(history: &mut DatabaseHistory, poll: &DatabasePoll<'_>, first: u64, at: u64) -> Option<String> {
    history.scraped = history.scraped.max(poll.scraped);
    let written = poll.written?;
    let (_, asked) = history
        .written
        .replace((written, at))
        .filter(|(earlier, _)| written > *earlier)?;
    history.advanced = Some(at);
    (asked > first + SAMPLE_DELAY)
        .then(|| "the global Prometheus shows that the old primary's WAL position still rises".to_owned())
}
