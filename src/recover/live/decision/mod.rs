//! May we promote or fence? [`decide`] answers that from the evidence alone. It reads no clock and runs nothing.

pub(crate) mod evidence;
pub(crate) mod objection;

use self::evidence::{DatabasePoll, LostRegionState, Reach, ReplicaPoll, WitnessPoll};
use self::objection::{Objection, Remedy, absence_claim};
use crate::recover::approved::ApprovalItem;
use crate::recover::observed::{DatabaseHistory, Observations, SignOfLife};

/// What a run is about to do. A number is the index of a database; `None` is anything that hagen does not watch, such
/// as a provider's store or the services.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Proposal {
    /// Count the region as lost.
    DeclareLost,
    /// Stop something in the lost region.
    Fence(Option<usize>),
    /// Count a database there as fenced.
    TrustFence(usize),
    /// Let something take writes in another region.
    Promote(Option<usize>),
}

/// Everything that the decision depends on. Times are milliseconds.
pub(crate) struct Evidence<'a> {
    pub lost: &'a str,
    pub poll: &'a WitnessPoll<'a>,
    /// All polls so far, this one included.
    pub observed: &'a Observations,
    /// The claims that people have overruled, each with the time of its approval.
    pub approved: Vec<(ApprovalItem, u64)>,
    /// When a person stated that the stores which hagen cannot stop are fenced.
    pub fenced_by_hand: Option<u64>,
    /// For how long no witness has shown a sign of life.
    pub silence: u64,
    /// How long that silence must last: `operations.recovery.witness`.
    pub required_silence: u64,
    /// The expected time from an outage to the start of a run.
    pub notice: u64,
    /// A drill fails over from a healthy region on purpose.
    pub is_drill: bool,
    /// Whether the failover has passed the step after which a returning region no longer ends it.
    pub is_past_point_of_no_return: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Decision {
    Go,
    /// A later poll may allow it.
    Wait(Vec<Objection>),
    /// A person must approve or act.
    Stop(Vec<Objection>),
}

/// Decides whether a proposal may go ahead, must wait, or needs the on-call engineer.
///
/// Only the objections with the earliest [`Remedy`] are reported, and with `Overrule` also the data loss. Otherwise the
/// engineer could be asked to accept a loss that more waiting would avoid, or to fence a primary that no standby can
/// replace.
pub(crate) fn decide(proposal: Proposal, evidence: &Evidence<'_>) -> Decision {
    let mut objections = evidence.objections_to(proposal);
    let Some(first_remedy) = objections.iter().map(Objection::remedy).min() else {
        return Decision::Go;
    };

    // An engineer who overrules the witnesses must see the data loss with that question. A manual fence is never
    // included: its approval states a fact, so it is always asked for separately.
    let shows_loss = first_remedy == Remedy::Overrule;
    let is_reported = |remedy| remedy == first_remedy || (shows_loss && remedy == Remedy::AcceptLoss);
    objections.retain(|objection| is_reported(objection.remedy()));

    match first_remedy {
        Remedy::Time => Decision::Wait(objections),
        // Nothing is lost before a fence or a promotion, and the standby may still find more WAL.
        Remedy::AcceptLoss if proposal == Proposal::DeclareLost => Decision::Go,
        Remedy::Repair | Remedy::Overrule | Remedy::AcceptLoss | Remedy::Fence => Decision::Stop(objections),
    }
}

impl Evidence<'_> {
    /// Every objection to a proposal that no approval covers.
    fn objections_to(&self, proposal: Proposal) -> Vec<Objection> {
        let databases = &self.poll.databases;
        let has_replaced_all_primaries = self.is_past_point_of_no_return && self.pending().next().is_none();
        match proposal {
            Proposal::TrustFence(index) => self.against_fence(&databases[index]).into_iter().collect(),
            // After the promotion, a sign of life is the reason for a fence, and no longer a reason against it. Only
            // the primary of another recovery still forbids the fence.
            Proposal::Fence(Some(index)) if databases[index].is_replaced() => {
                self.unexpected_primaries(&databases[index])
            }
            Proposal::Fence(None) if has_replaced_all_primaries => databases
                .iter()
                .flat_map(|database| self.unexpected_primaries(database))
                .collect(),
            // Before the promotion, a fence stops the only primary, so it needs the same evidence as the failover.
            Proposal::DeclareLost | Proposal::Fence(_) => self.against_failover(),
            Proposal::Promote(index) => self.against_promotion(index),
        }
    }

    /// A promotion needs the evidence for the failover, and every old primary that is not yet replaced must count as
    /// fenced.
    ///
    /// That includes the other databases. The first promotion cannot be undone, so it must not happen while another
    /// database is unable to follow.
    fn against_promotion(&self, database_index: Option<usize>) -> Vec<Objection> {
        let mut objections = self.against_failover();
        for database in self.pending() {
            objections.extend(self.against_fence(database).or_else(|| self.wal_after_fence(database)));
        }

        // hagen can neither see nor stop the old primary of a datastore that it does not watch.
        if database_index.is_none() {
            objections.extend(self.against_manual_fence());
        }
        objections
    }

    /// The databases that have no new primary yet.
    fn pending(&self) -> impl Iterator<Item = &DatabasePoll<'_>> {
        self.poll.databases.iter().filter(|poll| !poll.is_replaced())
    }

    fn history(&self, poll: &DatabasePoll<'_>) -> Option<&DatabaseHistory> {
        self.observed.databases.get(&poll.database.name)
    }

    fn approval_time(&self, objection: &Objection) -> Option<u64> {
        objection
            .covering_claims()
            .iter()
            .filter_map(|claim| self.last_approval(claim))
            .max()
    }

    fn last_approval(&self, claim: &ApprovalItem) -> Option<u64> {
        let approvals = self.approved.iter().filter(|(item, _)| item.covers(claim));
        approvals.map(|(_, at)| *at).max()
    }

    /// Whether the region has shown life, or a person went on without waiting to find out.
    fn may_be_alive(&self) -> bool {
        let names = self.poll.databases.iter().map(|poll| &poll.database.name);
        let mut signs = names.flat_map(|name| [SignOfLife::Streams(name.clone()), SignOfLife::Writes(name.clone())]);
        self.is_drill
            || !self.observed.sightings.is_empty()
            || signs.any(|sign| self.last_approval(&absence_claim(&sign)).is_some())
    }

    /// Whether a witness is missing that nobody has agreed to do without. Such a poll does not count as silence.
    pub(crate) fn lacks_witness(&self) -> bool {
        self.missing_witnesses()
            .iter()
            .any(|objection| self.approval_time(objection).is_none())
    }

    fn missing_witnesses(&self) -> Vec<Objection> {
        let probes = self
            .poll
            .probes
            .iter()
            .filter(|_| !self.is_drill)
            .filter_map(|(check, reach)| match reach {
                Reach::Unknown(why) => Some(Objection::WitnessFailed {
                    check: (*check).to_owned(),
                    why: why.clone(),
                }),
                Reach::Unreachable | Reach::Answers => None,
            });
        let copies = self
            .pending()
            .flat_map(|poll| poll.copies.iter().filter_map(move |it| missing_copy(poll, it)));
        probes.chain(copies).collect()
    }

    /// The objections to failing over at all: a sign of life, a witness that cannot be asked, another recovery's
    /// primary, a loss of data, or a silence that is still too short.
    fn against_failover(&self) -> Vec<Objection> {
        let sightings = self.observed.sightings.iter().filter(|_| !self.is_drill);
        let mut all: Vec<Objection> = sightings.cloned().map(Objection::Alive).collect();
        all.extend(self.missing_witnesses());
        for poll in &self.poll.databases {
            all.extend(self.unexpected_primaries(poll));
        }
        for poll in self.pending() {
            all.extend(self.losses(poll));
        }
        // Once the region has shown life, silence proves nothing, and the fence takes its place.
        if !self.may_be_alive() && self.observed.silent_since.is_none() {
            all.extend(
                self.pending()
                    .filter_map(|poll| self.recent_wal(poll))
                    .map(Objection::Unsettled),
            );
            all.push(Objection::Early {
                held: self.silence,
                wanted: self.required_silence,
            });
        }
        all.retain(|objection| self.approval_time(objection).is_none());
        all
    }

    /// The WAL that has come from the old primary within the time that a silence must last.
    fn recent_wal(&self, poll: &DatabasePoll<'_>) -> Option<SignOfLife> {
        let name = poll.database.name.clone();
        if poll.streaming_copy().is_some() {
            return Some(SignOfLife::Streams(name));
        }
        (self.history(poll)?.advanced? + self.required_silence >= self.poll.at).then_some(SignOfLife::Writes(name))
    }

    fn unexpected_primaries(&self, poll: &DatabasePoll<'_>) -> Vec<Objection> {
        let thirds = poll
            .copies
            .iter()
            .filter(|copy| !copy.is_successor && copy.writes())
            .map(|copy| copy.region);
        let regions = thirds.chain((poll.old == LostRegionState::UnexpectedPrimary).then_some(self.lost));
        regions
            .map(|region| Objection::UnexpectedPrimary {
                copy: title(poll, region),
            })
            .collect()
    }

    /// What the promotion of a standby would lose.
    fn losses(&self, poll: &DatabasePoll<'_>) -> Vec<Objection> {
        let standby = poll
            .successor()
            .filter(|copy| !copy.writes() && poll.database.primary.is_none());
        let Some((standby, position)) = standby.and_then(|it| Some((it, it.position()?))) else {
            return Vec::new();
        };
        let copy = || title(poll, standby.region);
        let mut all: Vec<Objection> = self.lag(poll, standby.region, position).into_iter().collect();
        if standby.members.iter().any(|member| member.paused == Some(true)) {
            all.push(Objection::Paused { copy: copy() });
        }
        // While the standby streams, positions that were read a moment apart always differ.
        for other in poll
            .copies
            .iter()
            .filter(|_| !standby.streams_from(&poll.database.old_host))
        {
            let ahead = other
                .position()
                .and_then(|other| other.checked_sub(position))
                .filter(|bytes| *bytes > 0);
            all.extend(ahead.map(|bytes| Objection::Overtaken {
                copy: copy(),
                by: other.region.to_owned(),
                bytes,
            }));
        }
        all
    }

    /// Objects if a standby may lack more writes than the RPO allows.
    ///
    /// The lag runs from the standby's last commit to the last moment at which the old primary may have written. For
    /// example, with a last commit at 12:00 and the old primary's last scrape at 12:07, the lag of 7 min misses an RPO
    /// of 5 min. Without a scrape, the lag runs to the first poll. That poll comes some time after the outage, so the
    /// expected delay is allowed on top: with a delay of 10 min, a first poll up to 12:15 raises no objection.
    fn lag(&self, poll: &DatabasePoll<'_>, region: &str, position: u64) -> Option<Objection> {
        let rpo = poll.database.rpo? * 1000;
        let history = self.history(poll)?;
        let standby = history.standbys.get(region)?;
        let bytes = history.written.map(|(written, _)| written.saturating_sub(position));
        let since_commit = |end: u64| standby.last_commit().map(|commit| end.saturating_sub(commit));
        let (millis, allowed) = match history.scraped {
            // A drill has seen the standby stream, so an old commit means an idle database.
            _ if self.is_drill && bytes.unwrap_or(0) == 0 => return None,
            // An old primary that may be alive can write until it is fenced.
            _ if self.may_be_alive() => (since_commit(self.fence_time(poll).unwrap_or(self.poll.at)), rpo),
            // The standby has all the WAL that the old primary is known to have written.
            _ if bytes == Some(0) => return None,
            Some(scraped) => (standby.committed.map(|commit| scraped.saturating_sub(commit)), rpo),
            None => (since_commit(self.observed.first_look?), rpo + self.notice),
        };
        let bytes = bytes.filter(|bytes| *bytes > 0);
        let is_beyond = millis.is_none_or(|lag| lag > allowed) || (rpo == 0 && bytes.is_some());
        is_beyond.then(|| Objection::Behind {
            copy: title(poll, region),
            millis,
            bytes,
        })
    }

    fn unfenced(&self, poll: &DatabasePoll<'_>) -> Objection {
        let with_state = |state| Objection::Unfenced {
            copy: title(poll, self.lost),
            state,
        };
        let objection = with_state(poll.old.clone());
        let stated = self.approval_time(&objection).zip(self.history(poll));
        match poll.old {
            // Say that the manual fence has failed. Otherwise the engineer would only approve the same question again.
            LostRegionState::Unreachable | LostRegionState::Unknown(_)
                if stated.is_some_and(|(at, it)| it.has_written_since(at)) =>
            {
                with_state(LostRegionState::Unknown(
                    "it HAS WRITTEN since the approval, so it is not fenced".into(),
                ))
            }
            _ => objection,
        }
    }

    /// Since when a database is fenced: hagen saw it stopped, or a person said so and it has not written since.
    fn fence_time(&self, poll: &DatabasePoll<'_>) -> Option<u64> {
        let history = self.history(poll)?;
        let stated = self
            .approval_time(&self.unfenced(poll))
            .filter(|at| !history.has_written_since(*at));
        history.stopped.or(stated)
    }

    /// Objects unless the database in the lost region counts as fenced. Being unreachable is enough only while nothing
    /// suggests that it may still take writes behind a network partition, or once it has been replaced.
    fn against_fence(&self, poll: &DatabasePoll<'_>) -> Option<Objection> {
        // A lost standby takes no writes, and after a promotion there is nothing left to hold back.
        let is_silence_enough = !self.may_be_alive() || poll.database.primary.is_some() || poll.is_replaced();
        match poll.old {
            LostRegionState::UnexpectedPrimary => Some(Objection::UnexpectedPrimary {
                copy: title(poll, self.lost),
            }),
            LostRegionState::Unreachable if is_silence_enough => None,
            _ => self.fence_time(poll).is_none().then(|| self.unfenced(poll)),
        }
    }

    /// Objects while a fenced primary still streams WAL, which no approval overrules. If only an approval says that
    /// the primary is fenced, its commits must also have stopped arriving through the archive.
    fn wal_after_fence(&self, poll: &DatabasePoll<'_>) -> Option<Objection> {
        let is_stated = self.may_be_alive() && self.history(poll)?.stopped.is_none();
        let arrives = poll.streaming_copy().is_some() || is_stated && self.recent_wal(poll).is_some();
        arrives.then(|| Objection::Draining {
            copy: title(poll, self.lost),
        })
    }

    /// After a sign of life outside a drill, objects unless a person has confirmed the fence of the datastores that
    /// hagen cannot stop. A confirmation from before the last new sign of life does not count.
    fn against_manual_fence(&self) -> Option<Objection> {
        let seen = self
            .observed
            .sightings
            .iter()
            .filter(|_| !self.is_drill)
            .map(|sighting| sighting.at)
            .max()?;
        let state = LostRegionState::Unknown(
            "the region has shown signs of life, and hagen can stop only PostgreSQL that runs in pods".to_owned(),
        );
        let objection = Objection::Unfenced {
            copy: format!("every old primary in {}", self.lost),
            state,
        };
        (self.approval_time(&objection).max(self.fenced_by_hand) < Some(seen)).then_some(objection)
    }
}

fn title(poll: &DatabasePoll<'_>, region: &str) -> String {
    format!("{} in {region}", poll.database.name)
}

/// People may do without a third region, but not without the one that takes over.
fn missing_copy(poll: &DatabasePoll<'_>, copy: &ReplicaPoll<'_>) -> Option<Objection> {
    let is_standby = poll.database.primary.is_none();
    if copy.writes() || is_standby && copy.follows(&poll.database.old_host) {
        return None;
    }
    let lacking = if is_standby {
        "no standby leader answers"
    } else {
        "no primary answers"
    };
    let name = title(poll, copy.region);
    let why = copy.failure.clone().unwrap_or_else(|| lacking.to_owned());
    Some(if copy.is_successor {
        Objection::NoSuccessor { copy: name, why }
    } else {
        Objection::WitnessFailed {
            check: format!("{name} is a standby that receives no WAL"),
            why,
        }
    })
}
