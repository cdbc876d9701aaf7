//! What the runs of one attempt have seen of the lost region. The journal keeps it, so that a kill loses no evidence.
//!
//! All times are milliseconds since 1970, by the clock of the run unless a field says otherwise.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::journal::RecoveryJournal;

/// The name of the value in the journal.
pub(crate) const EVIDENCE: &str = "evidence";

/// The milliseconds by which the clocks of two servers may differ. A greater skew delays a promotion or asks a person,
/// because every new commit breaks the silence, whatever its time.
pub(crate) const SKEW: u64 = 2000;

/// Something that a dead region cannot do.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum SignOfLife {
    /// An address answers. Holds the description of its check.
    Answers(String),
    /// A standby of this database receives WAL.
    Streams(String),
    /// The old primary of this database wrote after the first poll.
    Writes(String),
}

impl SignOfLife {
    /// The statement that it refutes.
    pub(crate) fn absence(&self) -> String {
        match self {
            Self::Answers(check) => check.clone(),
            Self::Streams(name) => format!("the old primary of {name} sends no WAL"),
            Self::Writes(name) => format!("the old primary of {name} has stopped writing"),
        }
    }
}

/// The first time that a sign was seen.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Sighting {
    pub sign: SignOfLife,
    pub at: u64,
    pub detail: String,
}

/// The course of one standby.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct StandbyHistory {
    /// The first poll, by the standby's clock.
    pub first_look: u64,
    /// How far the standby's clock is ahead of the run's.
    pub clock_offset: i64,
    pub was_cut_off: bool,
    pub position: u64,
    /// The newest replayed commit, by the old primary's clock.
    pub committed: Option<u64>,
}

impl StandbyHistory {
    /// The newest replayed commit by the run's clock, given that the servers' clocks agree.
    pub(crate) fn last_commit(&self) -> Option<u64> {
        Some(
            self.committed?
                .saturating_add_signed(self.clock_offset.saturating_neg()),
        )
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct DatabaseHistory {
    /// By region.
    pub standbys: BTreeMap<String, StandbyHistory>,
    /// The old primary's last WAL position in the global Prometheus, and when that was asked.
    pub written: Option<(u64, u64)>,
    /// When the global Prometheus last saw the old primary.
    pub scraped: Option<u64>,
    /// The last poll that found new commits.
    pub advanced: Option<u64>,
    /// The latest moment at which the old primary is known to have written.
    pub wrote: Option<u64>,
    /// Since when it has been seen stopped in the lost region.
    pub stopped: Option<u64>,
}

impl DatabaseHistory {
    #[cfg(feature = "live")]
    pub(crate) fn has_written_since(&self, moment: u64) -> bool {
        self.wrote > Some(moment.saturating_add(SKEW))
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct Observations {
    pub first_look: Option<u64>,
    pub sightings: Vec<Sighting>,
    /// The start of a silence that has lasted long enough, and that nothing has broken since.
    pub silent_since: Option<u64>,
    /// By the name of the database.
    pub databases: BTreeMap<String, DatabaseHistory>,
}

impl Observations {
    /// The latest record, with the sightings of all: a run that was taken over may have seen more than its successor.
    pub(crate) fn from_journal(journal: &RecoveryJournal) -> Self {
        let records = journal
            .0
            .iter()
            .filter_map(|entry| serde_json::from_str(entry.values.get(EVIDENCE)?).ok());
        records.fold(Self::default(), |earlier, later: Self| {
            let mut merged = Self {
                sightings: earlier.sightings,
                ..later
            };
            later
                .sightings
                .into_iter()
                .for_each(|sighting| merged.add_sighting(sighting));
            merged
        })
    }

    pub(crate) fn add_sighting(&mut self, sighting: Sighting) {
        if !self.has_seen(&sighting.sign) {
            self.sightings.push(sighting);
        }
    }

    fn has_seen(&self, sign: &SignOfLife) -> bool {
        self.sightings.iter().any(|sighting| sighting.sign == *sign)
    }
}
