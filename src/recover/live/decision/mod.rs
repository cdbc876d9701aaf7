//! May we promote or fence? [`decide`] answers that from the evidence alone. It reads no clock and runs nothing.

pub(crate) mod evidence;
pub(crate) mod objection;

use std::collections::BTreeMap;

use self::evidence::{CopyLook, DatabaseLook, OldState, Reach, WitnessLook};
use self::objection::{Objection, Remedy};
use crate::recover::observed::{DatabaseHistory, Observations, SignOfLife};

/// What a run is about to do. A number is the index of a database; `None` is anything that hagen does not watch, such
/// as a provider's store or the services.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Proposal {
    /// Count the region as lost.
    GiveUp,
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
    pub look: &'a WitnessLook<'a>,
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
pub(crate) enum Ruling {
    Go,
    /// A later look may allow it.
    Wait(Vec<Objection>),
    /// A person must approve or act.
    Stop(Vec<Objection>),
}

pub(crate) fn decide(proposal: Proposal, evidence: &Evidence<'_>) -> Ruling {
    let databases = &evidence.look.databases;
    let mut objections = match proposal {
        Proposal::TrustFence(index) => evidence.against_fence(&databases[index]).into_iter().collect(),
        Proposal::Fence(Some(index)) if databases[index].is_replaced() => evidence.rivals(&databases[index]),
        Proposal::Fence(None) if evidence.is_committed && evidence.pending().next().is_none() => {
            databases.iter().flat_map(|look| evidence.rivals(look)).collect()
        }
        Proposal::GiveUp | Proposal::Fence(_) => evidence.against_giving_up(),
        Proposal::Promote(index) => {
            let mut all = evidence.against_giving_up();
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
        return Ruling::Go;
    };
    objections.retain(|it| it.remedy() == first || first == Remedy::Overrule && it.remedy() == Remedy::AcceptLoss);
    match first {
        Remedy::Time => Ruling::Wait(objections),
        // Nothing is lost before a fence or a promotion, and the standby may still find more WAL.
        Remedy::AcceptLoss if proposal == Proposal::GiveUp => Ruling::Go,
        Remedy::Repair | Remedy::Overrule | Remedy::AcceptLoss | Remedy::Fence => Ruling::Stop(objections),
    }
}

impl Evidence<'_> {
    /// The databases that have no new primary yet.
    fn pending(&self) -> impl Iterator<Item = &DatabaseLook<'_>> {
        self.look.databases.iter().filter(|look| !look.is_replaced())
    }

    fn history(&self, look: &DatabaseLook<'_>) -> Option<&DatabaseHistory> {
        self.observed.databases.get(&look.database.name)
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
        let names = self.look.databases.iter().map(|look| &look.database.name);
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
            .look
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
            .flat_map(|look| look.copies.iter().filter_map(move |it| missing_copy(look, it)));
        probes.chain(copies).collect()
    }

    fn against_giving_up(&self) -> Vec<Objection> {
        let sightings = self.observed.sightings.iter().filter(|_| !self.is_drill);
        let mut all: Vec<Objection> = sightings.cloned().map(Objection::Alive).collect();
        all.extend(self.missing_witnesses());
        for look in &self.look.databases {
            all.extend(self.rivals(look));
        }
        for look in self.pending() {
            all.extend(self.losses(look));
        }
        // Once the region has shown life, silence proves nothing, and the fence takes its place.
        if !self.has_lived() && self.observed.silent_since.is_none() {
            all.extend(
                self.pending()
                    .filter_map(|look| self.arrival(look))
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
    fn arrival(&self, look: &DatabaseLook<'_>) -> Option<SignOfLife> {
        let name = look.database.name.clone();
        if look.streaming_copy().is_some() {
            return Some(SignOfLife::Streams(name));
        }
        (self.history(look)?.advanced? + self.hold >= self.look.at).then_some(SignOfLife::Writes(name))
    }

    fn rivals(&self, look: &DatabaseLook<'_>) -> Vec<Objection> {
        let thirds = look
            .copies
            .iter()
            .filter(|copy| !copy.is_successor && copy.writes())
            .map(|copy| copy.region);
        let regions = thirds.chain((look.old == OldState::Rival).then_some(self.lost));
        regions
            .map(|region| Objection::Rival {
                copy: title(look, region),
            })
            .collect()
    }

    /// What the promotion of a standby would lose.
    fn losses(&self, look: &DatabaseLook<'_>) -> Vec<Objection> {
        let standby = look
            .successor()
            .filter(|copy| !copy.writes() && look.database.primary.is_none());
        let Some((standby, position)) = standby.and_then(|it| Some((it, it.position()?))) else {
            return Vec::new();
        };
        let copy = || title(look, standby.region);
        let mut all: Vec<Objection> = self.lag(look, standby.region, position).into_iter().collect();
        if standby.members.iter().any(|member| member.paused == Some(true)) {
            all.push(Objection::Paused { copy: copy() });
        }
        // While the standby streams, positions that were read a moment apart always differ.
        for other in look
            .copies
            .iter()
            .filter(|_| !standby.streams_from(&look.database.old_host))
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
    fn lag(&self, look: &DatabaseLook<'_>, region: &str, position: u64) -> Option<Objection> {
        let rpo = look.database.rpo? * 1000;
        let history = self.history(look)?;
        let standby = history.standbys.get(region)?;
        let bytes = history.written.map(|(written, _)| written.saturating_sub(position));
        let since_commit = |end: u64| standby.last_commit().map(|commit| end.saturating_sub(commit));
        let (millis, allowed) = match history.scraped {
            // A drill has seen the standby stream, so an old commit means an idle database.
            _ if self.is_drill && bytes.unwrap_or(0) == 0 => return None,
            _ if self.has_lived() => (since_commit(self.fence_time(look).unwrap_or(self.look.at)), rpo),
            _ if bytes == Some(0) => return None,
            Some(scraped) => (standby.committed.map(|commit| scraped.saturating_sub(commit)), rpo),
            None => (since_commit(self.observed.first_look?), rpo + self.notice),
        };
        let bytes = bytes.filter(|bytes| *bytes > 0);
        let is_beyond = millis.is_none_or(|lag| lag > allowed) || rpo == 0 && bytes.is_some();
        is_beyond.then(|| Objection::Behind {
            copy: title(look, region),
            millis,
            bytes,
        })
    }

    fn unfenced(&self, look: &DatabaseLook<'_>) -> Objection {
        let with_state = |state| Objection::Unfenced {
            copy: title(look, self.lost),
            state,
        };
        let objection = with_state(look.old.clone());
        let stated = self.approval_time(&objection).zip(self.history(look));
        match look.old {
            // The same question again would get the same answer again.
            OldState::Unreachable | OldState::Unknown(_) if stated.is_some_and(|(at, it)| it.has_written_since(at)) => {
                with_state(OldState::Unknown(
                    "it HAS WRITTEN since the approval, so it is not fenced".into(),
                ))
            }
            _ => objection,
        }
    }

    /// Since when a database is fenced: hagen saw it stopped, or a person said so and it has not written since.
    fn fence_time(&self, look: &DatabaseLook<'_>) -> Option<u64> {
        let history = self.history(look)?;
        let stated = self
            .approval_time(&self.unfenced(look))
            .filter(|at| !history.has_written_since(*at));
        history.stopped.or(stated)
    }

    fn against_fence(&self, look: &DatabaseLook<'_>) -> Option<Objection> {
        // A lost standby takes no writes, and after a promotion there is nothing left to hold back.
        let is_silence_enough = !self.has_lived() || look.database.primary.is_some() || look.is_replaced();
        match look.old {
            OldState::Rival => Some(Objection::Rival {
                copy: title(look, self.lost),
            }),
            OldState::Unreachable if is_silence_enough => None,
            _ => self.fence_time(look).is_none().then(|| self.unfenced(look)),
        }
    }

    /// No approval promotes beside a stream. A fence that hagen has not seen must also end the commits.
    fn drain(&self, look: &DatabaseLook<'_>) -> Option<Objection> {
        let is_stated = self.has_lived() && self.history(look)?.stopped.is_none();
        let arrives = look.streaming_copy().is_some() || is_stated && self.arrival(look).is_some();
        arrives.then(|| Objection::Draining {
            copy: title(look, self.lost),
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
        let state = OldState::Unknown(
            "the region has shown signs of life, and hagen can stop only PostgreSQL that runs in pods".to_owned(),
        );
        let objection = Objection::Unfenced {
            copy: format!("every old primary in {}", self.lost),
            state,
        };
        (self.approval_time(&objection).max(self.fenced_by_hand) < Some(seen)).then_some(objection)
    }
}

fn title(look: &DatabaseLook<'_>, region: &str) -> String {
    format!("{} in {region}", look.database.name)
}

/// People may do without a third region, but not without the one that takes over.
fn missing_copy(look: &DatabaseLook<'_>, copy: &CopyLook<'_>) -> Option<Objection> {
    let is_standby = look.database.primary.is_none();
    if copy.writes() || is_standby && copy.follows(&look.database.old_host) {
        return None;
    }
    let lacking = if is_standby {
        "no standby leader answers"
    } else {
        "no primary answers"
    };
    let name = title(look, copy.region);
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
