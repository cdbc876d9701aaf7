//! The reasons against a promotion or a fence: their words, and which approvals answer them.

use super::evidence::LostRegionState;
use crate::blueprint::units::Duration;
use crate::env::clock::format_timestamp;
use crate::recover::approved::ApprovalItem;
use crate::recover::observed::{Sighting, SignOfLife};
use crate::recover::report::format_millis;

/// The least loss, in milliseconds, that a person is asked to accept. Greater ones are its doubles.
const LEAST_LOSS: u64 = 60_000;

/// A `copy` is a database with its region, such as "PostgreSQL main in west".
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Objection {
    Alive(Sighting),
    /// A witness cannot be asked.
    WitnessFailed {
        check: String,
        why: String,
    },
    /// A stream or a replay that may be left over from before the loss.
    Unsettled(SignOfLife),
    /// The silence is too short so far. Milliseconds.
    Early {
        held: u64,
        wanted: u64,
    },
    /// Nothing could take the place of the lost region's database. The run waits for that to change, and no approval
    /// overrules it.
    NoSuccessor {
        copy: String,
        why: String,
    },
    /// A primary that this plan does not expect.
    UnexpectedPrimary {
        copy: String,
    },
    /// The standby may lack more writes than the RPO allows.
    Behind {
        copy: String,
        millis: Option<u64>,
        bytes: Option<u64>,
    },
    Paused {
        copy: String,
    },
    /// The standby in the region `by` has more WAL than the standby that would be promoted.
    Overtaken {
        copy: String,
        by: String,
        bytes: u64,
    },
    Unfenced {
        copy: String,
        state: LostRegionState,
    },
    /// The old primary counts as fenced, and its WAL still arrives.
    Draining {
        copy: String,
    },
}

/// What ends an objection. A decision reports the objections with the earliest remedy in this list first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Remedy {
    /// Nothing within this plan.
    Repair,
    /// A person decides to fail over although the witnesses do not confirm the loss.
    Overrule,
    /// A later poll may no longer raise the objection.
    Time,
    /// A person accepts the loss of data.
    AcceptLoss,
    /// hagen or a person stops the old primary.
    Fence,
}

/// All approvals that accept a loss of at least `least` milliseconds, the smallest first. For a loss of 3 min, they
/// accept up to 4 min, up to 8 min and so on, and finally any amount.
fn loss_claims(copy: &str, least: u64) -> impl Iterator<Item = ApprovalItem> {
    let limits = (0..24)
        .map(|doublings| LEAST_LOSS << doublings)
        .filter(move |limit| *limit >= least);
    // Journals of earlier releases have only the sentence, so the amount keeps the spelling of a value.
    let amounts = limits
        .map(|limit| (limit, format!("up to {}", Duration::from_millis(limit))))
        .chain([(u64::MAX, "any amount".to_owned())]);
    amounts.map(move |(limit, amount)| {
        let text = format!("{copy} is within its RPO (you accept the loss of {amount} of writes)");
        ApprovalItem::new(format!("loss/{copy}/{limit}"), text)
    })
}

/// The approval that overrules a sign of life. The stored evidence knows an address only by its check's sentence.
pub(super) fn absence_claim(sign: &SignOfLife) -> ApprovalItem {
    match sign {
        SignOfLife::Answers(_) => ApprovalItem::of_evidence(sign.absence()),
        SignOfLife::Streams(name) => ApprovalItem::new(format!("streams/{name}"), sign.absence()),
        SignOfLife::Writes(name) => ApprovalItem::new(format!("writes/{name}"), sign.absence()),
    }
}

impl Objection {
    pub(super) const fn remedy(&self) -> Remedy {
        match self {
            Self::UnexpectedPrimary { .. } => Remedy::Repair,
            Self::Alive(_) | Self::WitnessFailed { .. } => Remedy::Overrule,
            Self::Unsettled(_) | Self::Early { .. } | Self::NoSuccessor { .. } | Self::Draining { .. } => Remedy::Time,
            Self::Behind { .. } | Self::Paused { .. } | Self::Overtaken { .. } => Remedy::AcceptLoss,
            Self::Unfenced { .. } => Remedy::Fence,
        }
    }

    /// The check that a person may overrule.
    pub(crate) fn claim(&self) -> Option<ApprovalItem> {
        match self {
            Self::Alive(Sighting { sign, .. }) | Self::Unsettled(sign) => Some(absence_claim(sign)),
            Self::WitnessFailed { check, .. } => {
                Some(ApprovalItem::of_evidence(format!("hagen can tell that {check}")))
            }
            // The loss grows while the person reads, so the approval adds half of it and 2 min. A lag of 6 min
            // becomes 11 min, which is rounded up to "up to 16m".
            Self::Behind { copy, millis, .. } => loss_claims(
                copy,
                millis.map_or(u64::MAX, |lag| lag.saturating_add(lag / 2 + 2 * LEAST_LOSS)),
            )
            .next(),
            Self::Paused { copy } => Some(ApprovalItem::new(
                format!("paused/{copy}"),
                format!("{copy} has not paused its replay"),
            )),
            Self::Overtaken { copy, by, .. } => Some(ApprovalItem::new(
                format!("behind/{copy}/{by}"),
                format!("{copy} has reached the position of {by}"),
            )),
            Self::Unfenced { copy, state } => match state {
                LostRegionState::Unreachable | LostRegionState::Unknown(_) => Some(ApprovalItem::new(
                    format!("fenced/{copy}"),
                    format!("hagen has seen {copy} stopped (you state that you have fenced it)"),
                )),
                LostRegionState::Runs => Some(ApprovalItem::new(
                    format!("fenced-pods/{copy}"),
                    format!("{copy} has no pods (you state that you have fenced them)"),
                )),
                LostRegionState::Stopped | LostRegionState::Writes | LostRegionState::UnexpectedPrimary => None,
            },
            Self::Early { .. } | Self::NoSuccessor { .. } | Self::UnexpectedPrimary { .. } | Self::Draining { .. } => {
                None
            }
        }
    }

    /// Its own claim, and those of worse evidence of the same kind.
    pub(super) fn covering_claims(&self) -> Vec<ApprovalItem> {
        let worse = match self {
            Self::Alive(Sighting {
                sign: SignOfLife::Writes(name),
                ..
            }) => {
                vec![absence_claim(&SignOfLife::Streams(name.clone()))]
            }
            Self::WitnessFailed { check, .. } => vec![ApprovalItem::of_evidence(check.clone())],
            Self::Behind { copy, millis, .. } => loss_claims(copy, millis.unwrap_or(u64::MAX)).collect(),
            Self::Unfenced {
                copy,
                state: LostRegionState::Unreachable | LostRegionState::Unknown(_),
            } => Self::Unfenced {
                copy: copy.clone(),
                state: LostRegionState::Runs,
            }
            .covering_claims(),
            _ => Vec::new(),
        };
        self.claim().into_iter().chain(worse).collect()
    }

    /// The condition that is wanted, and what was seen instead.
    ///
    /// Values that change with each poll, such as a lag, belong in the second text. The journal gets a new entry
    /// whenever the first text of the first objection changes.
    pub(crate) fn describe(&self) -> (String, String) {
        match self {
            Self::Alive(Sighting { sign, at, detail }) => (
                sign.absence(),
                format!("{detail} (first seen {}Z)", format_timestamp(*at)),
            ),
            Self::WitnessFailed { check, why } => (check.clone(), format!("unknown: {why}")),
            Self::Unsettled(sign) => (
                sign.absence(),
                "WAL still arrives or is replayed; it may be from before the loss".to_owned(),
            ),
            Self::Early { held, wanted } => (
                format!("no sign of life from the region for {}", format_millis(*wanted)),
                format!("{} so far", format_millis(*held)),
            ),
            Self::NoSuccessor { copy, why } => (format!("{copy} is available to serve as the primary"), why.clone()),
            Self::UnexpectedPrimary { copy } => (
                format!("{copy} accepts no writes"),
                "ANOTHER RECOVERY made it a primary".into(),
            ),
            Self::Behind { copy, millis, bytes } => {
                (format!("{copy} is within its RPO"), describe_lag(*millis, *bytes))
            }
            Self::Paused { copy } => (format!("{copy} replays its WAL"), "the replay is paused".to_owned()),
            Self::Overtaken { copy, by, bytes } => (
                format!("{copy} has reached the position of {by}"),
                format!("it is {bytes} bytes behind"),
            ),
            Self::Unfenced { copy, state } => (format!("{copy} is stopped"), describe_unfenced(state).to_owned()),
            Self::Draining { copy } => (
                format!("{copy} sends no WAL after it is fenced"),
                "WAL still arrives".into(),
            ),
        }
    }

    /// What the person can do.
    pub(crate) fn advice(&self) -> String {
        match self {
            Self::Alive(_) => {
                "The region has shown signs of life. If only a link is down, do not fail over. If the region is \
                 healthy, a switchover (plan with --planned) loses nothing. If you fail over anyway, the fence steps \
                 of this plan must stop the region's databases before the promotion."
            }
            Self::WitnessFailed { .. } => {
                "hagen could not run this check, so it cannot tell whether the region is down. Fix your access \
                 (network, proxy or login), and run again."
            }
            Self::Unsettled(_) => {
                "Run again to wait longer. If you approve instead, hagen treats the region as alive, and its databases \
                 must be fenced."
            }
            Self::Early { .. } => {
                "The region has not been continuously unreachable for long enough. Run again to wait longer."
            }
            Self::NoSuccessor { .. } => {
                "Repair that database, and run again. Until then, hagen does not stop any primary."
            }
            Self::UnexpectedPrimary { .. } => {
                "Find out who promoted that database, and continue with their plan. Do not continue this plan."
            }
            Self::Behind { .. } => "A promotion loses those writes. Waiting for the region loses nothing.",
            Self::Paused { .. } => {
                "Follow the runbook of PostgresReplayPaused. A promotion replays all the WAL that was held back."
            }
            Self::Overtaken { by, .. } => {
                return format!("To keep those writes, abort before any promotion, and plan with --to {by}.");
            }
            Self::Unfenced { .. } if self.claim().is_some() => {
                "At the provider, power the database off or cut it off from its clients. Approve only when that is \
                 done: your approval states that you have fenced it."
            }
            Self::Unfenced { .. } | Self::Draining { .. } => {
                "Run again, so that hagen tries the fence again. If that fails, power the old primary off first."
            }
        }
        .to_owned()
    }
}

/// Describes how far a standby is behind, in time and in WAL. Either amount may be unknown.
fn describe_lag(millis: Option<u64>, bytes: Option<u64>) -> String {
    let time = match millis {
        Some(lag) => format!("it may lack the last {} of writes", format_millis(lag)),
        None => "the time of its last commit is unknown".to_owned(),
    };
    // Without missing WAL as evidence, an old commit may only mean that nothing was written after it.
    let size = match bytes {
        Some(bytes) => format!("{bytes} bytes of WAL have not arrived"),
        None => "hagen cannot tell this from an idle database".to_owned(),
    };
    format!("{time}; {size}")
}

/// Describes the state of an old primary that does not count as fenced.
fn describe_unfenced(state: &LostRegionState) -> &str {
    match state {
        LostRegionState::Unreachable => {
            "the region has shown signs of life, and hagen cannot reach the database to stop it"
        }
        LostRegionState::Unknown(why) => why,
        LostRegionState::Stopped => "it has no pods",
        LostRegionState::Runs => "it still has pods",
        LostRegionState::Writes | LostRegionState::UnexpectedPrimary => "it ACCEPTS WRITES",
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_loss_that_was_approved_under_0_3_0_stays_approved() {
        let stored = "west is within its RPO (you accept the loss of up to 1h4m of writes)";
        assert!(super::loss_claims("west", 600_000).any(|claim| claim.text == stored));
    }
}
