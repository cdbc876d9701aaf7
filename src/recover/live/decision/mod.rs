//! May we promote or fence? [`decide`] answers that from the evidence alone. It reads no clock and runs nothing.

pub(crate) mod evidence;
pub(crate) mod objection;

use std::collections::BTreeMap;

use self::evidence::{DatabasePoll, LostRegionState, Reach, ReplicaPoll, WitnessPoll};
use self::objection::{Objection, Remedy};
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
    /// All looks so far, this one included.
    pub observed: &'a Observations,
    /// The claims that people have overruled, each with the time of its last approval.
    pub approved: BTreeMap<&'a str, u64>,
    /// When a person stated that the stores which hagen cannot stop are fenced.
    pub fenced_by_hand: Option<u64>,
    /// How long the silence has lasted, and how long it must.
    pub held: u64,
    pub hold: u64,
    /// The expected time from an outage to the start of a run.
    pub notice: u64,
    /// A drill gives up a living region on purpose.
    pub is_drill: bool,
    /// Whether the failover has passed the step after which a returning region no longer ends it.
    pub is_committed: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Decision {
    Go,
    /// A later look may allow it.
    Wait(Vec<Objection>),
    /// A person must approve or act.
    Stop(Vec<Objection>),
}

pub(crate) fn decide(proposal: Proposal, evidence: &Evidence<'_>) -> Decision {
    let databases = &evidence.poll.databases;
    let mut objections = match proposal {
        Proposal::TrustFence(index) => evidence.against_fence(&databases[index]).into_iter().collect(),
        Proposal::Fence(Some(index)) if databases[index].is_replaced() => evidence.rivals(&databases[index]),
        Proposal::Fence(None) if evidence.is_committed && evidence.pending().next().is_none() => {
            databases.iter().flat_map(|poll| evidence.rivals(poll)).collect()
        }
        Proposal::DeclareLost | Proposal::Fence(_) => evidence.against_failover(),
        Proposal::Promote(index) => {
            let mut all = evidence.against_failover();
            all.extend(
                evidence
                    .pending()
                    .filter_map(|it| evidence.against_fence(it).or_else(|| evidence.drain(it))),
            );
            all.extend(evidence.against_manual_fence().filter(|_| index.is_none()));
            all
        }
    };
    // A person sees the cost with the decision. The statement of a fence is always an approval of its own.
    let Some(first) = objections.iter().map(Objection::remedy).min() else {
        return Decision::Go;
    };
    objections.retain(|it| it.remedy() == first || first == Remedy::Overrule && it.remedy() == Remedy::AcceptLoss);
    match first {
        Remedy::Time => Decision::Wait(objections),
        // Nothing is lost before a fence or a promotion, and the standby may still find more WAL.
        Remedy::AcceptLoss if proposal == Proposal::DeclareLost => Decision::Go,
        Remedy::Repair | Remedy::Overrule | Remedy::AcceptLoss | Remedy::Fence => Decision::Stop(objections),
    }
}

impl Evidence<'_> {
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
            .filter_map(|claim| self.approved.get(claim.as_str()).copied())
            .max()
    }

    /// Whether the region has shown life, or a person went on without waiting to find out.
    fn has_lived(&self) -> bool {
        let names = self.poll.databases.iter().map(|poll| &poll.database.name);
        let mut signs = names.flat_map(|name| [SignOfLife::Streams(name.clone()), SignOfLife::Writes(name.clone())]);
        self.is_drill
            || !self.observed.sightings.is_empty()
            || signs.any(|sign| self.approved.contains_key(sign.absence().as_str()))
    }

    /// Whether a witness is missing that nobody has agreed to do without. Such a look does not count as silence.
    pub(crate) fn has_gap(&self) -> bool {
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
                Reach::Unknown(why) => Some(Objection::Blind {
                    check: (*check).to_owned(),
                    why: why.clone(),
                }),
                Reach::Silent | Reach::Answers => None,
            });
        let copies = self
            .pending()
            .flat_map(|poll| poll.copies.iter().filter_map(move |it| missing_copy(poll, it)));
        probes.chain(copies).collect()
    }

    fn against_failover(&self) -> Vec<Objection> {
        let sightings = self.observed.sightings.iter().filter(|_| !self.is_drill);
        let mut all: Vec<Objection> = sightings.cloned().map(Objection::Alive).collect();
        all.extend(self.missing_witnesses());
        for poll in &self.poll.databases {
            all.extend(self.rivals(poll));
        }
        for poll in self.pending() {
            all.extend(self.losses(poll));
        }
        // Once the region has shown life, silence proves nothing, and the fence takes its place.
        if !self.has_lived() && self.observed.silent_since.is_none() {
            all.extend(
                self.pending()
                    .filter_map(|poll| self.arrival(poll))
                    .map(Objection::Unsettled),
            );
            all.push(Objection::Early {
                held: self.held,
                wanted: self.hold,
            });
        }
        all.retain(|objection| self.approval_time(objection).is_none());
        all
    }

    /// The WAL that has come from the old primary within the time that a silence must last.
    fn arrival(&self, poll: &DatabasePoll<'_>) -> Option<SignOfLife> {
        let name = poll.database.name.clone();
        if poll.streaming_copy().is_some() {
            return Some(SignOfLife::Streams(name));
        }
        (self.history(poll)?.advanced? + self.hold >= self.poll.at).then_some(SignOfLife::Writes(name))
    }

    fn rivals(&self, poll: &DatabasePoll<'_>) -> Vec<Objection> {
        let thirds = poll
            .copies
            .iter()
            .filter(|copy| !copy.is_successor && copy.writes())
            .map(|copy| copy.region);
        let regions = thirds.chain((poll.old == LostRegionState::Rival).then_some(self.lost));
        regions
            .map(|region| Objection::Rival {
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

    /// Compares a standby's last commit with the last moment at which the old primary may have written.
    fn lag(&self, poll: &DatabasePoll<'_>, region: &str, position: u64) -> Option<Objection> {
        let rpo = poll.database.rpo? * 1000;
        let history = self.history(poll)?;
        let standby = history.standbys.get(region)?;
        let bytes = history.written.map(|(written, _)| written.saturating_sub(position));
        let since_commit = |end: u64| standby.last_commit().map(|commit| end.saturating_sub(commit));
        let (millis, allowed) = match history.scraped {
            // A drill has seen the standby stream, so an old commit means an idle database.
            _ if self.is_drill && bytes.unwrap_or(0) == 0 => return None,
            _ if self.has_lived() => (since_commit(self.fence_time(poll).unwrap_or(self.poll.at)), rpo),
            _ if bytes == Some(0) => return None,
            Some(scraped) => (standby.committed.map(|commit| scraped.saturating_sub(commit)), rpo),
            None => (since_commit(self.observed.first_look?), rpo + self.notice),
        };
        let bytes = bytes.filter(|bytes| *bytes > 0);
        let is_beyond = millis.is_none_or(|lag| lag > allowed) || rpo == 0 && bytes.is_some();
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
            // The same question again would get the same answer again.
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

    fn against_fence(&self, poll: &DatabasePoll<'_>) -> Option<Objection> {
        // A lost standby takes no writes, and after a promotion there is nothing left to hold back.
        let is_silence_enough = !self.has_lived() || poll.database.primary.is_some() || poll.is_replaced();
        match poll.old {
            LostRegionState::Rival => Some(Objection::Rival {
                copy: title(poll, self.lost),
            }),
            LostRegionState::Unreachable if is_silence_enough => None,
            _ => self.fence_time(poll).is_none().then(|| self.unfenced(poll)),
        }
    }

    /// No approval promotes beside a stream. A fence that hagen has not seen must also end the commits.
    fn drain(&self, poll: &DatabasePoll<'_>) -> Option<Objection> {
        let is_stated = self.has_lived() && self.history(poll)?.stopped.is_none();
        let arrives = poll.streaming_copy().is_some() || is_stated && self.arrival(poll).is_some();
        arrives.then(|| Objection::Draining {
            copy: title(poll, self.lost),
        })
    }

    /// What hagen cannot stop, a person must have fenced after the last new sign of life.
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
        Objection::Blind {
            check: format!("{name} is a standby that receives no WAL"),
            why,
        }
    })
}
