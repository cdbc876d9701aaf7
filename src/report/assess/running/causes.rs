//! The root causes of one scenario: the services and stores that the fault strikes itself, and why that lasts.

use std::collections::BTreeSet;

use crate::assess::derivation::{Actor, Derivation, Term};
use crate::assess::requirement::{RecoveryResource, Requirement, RequirementStatus};
use crate::assess::scenarios::{ACCOUNT_LOSS, BAD_DEPLOYMENT, DATA_CORRUPTION, REGION_LOSS};
use crate::assess::time::Bound;
use crate::document::Step;
use crate::report::assess::fix_candidate::{Consequence, ProblemBasis};
use crate::verdict::model::{Figure, Row, Scenario, Verdict};
use crate::verdict::standing::Standing;

/// No setting lets a system recover from these without people, so their steps are no finding.
const ALWAYS_MANUAL: [&str; 4] = [BAD_DEPLOYMENT.id, DATA_CORRUPTION.id, REGION_LOSS.id, ACCOUNT_LOSS.id];

#[derive(Clone, Copy)]
pub(super) enum CauseKind<'a> {
    /// The step lacks a need, or may lack it.
    Need(&'a Requirement),
    /// Nothing limits the step.
    Endless,
    /// The step is done by hand, where controllers could recover alone.
    Manual,
    /// The step is the longest of a figure that is too long.
    Slow,
}

pub(super) struct RootCause<'a> {
    pub kind: CauseKind<'a>,
    pub step: &'a Term,
    pub items: Vec<&'a str>,
    pub row: &'a Row,
    pub figure: &'a Figure,
    /// The steps of the figure that these items cause themselves.
    pub own: &'a Derivation,
    pub is_loss: bool,
}

impl RootCause<'_> {
    pub(super) fn consequence(&self) -> Consequence {
        Consequence::new(self.row, self.figure)
    }

    pub(super) fn basis(&self) -> ProblemBasis {
        match self.kind {
            CauseKind::Need(need) if need.status == RequirementStatus::Unknown => ProblemBasis::MissingFact,
            CauseKind::Need(_) | CauseKind::Manual => ProblemBasis::MissingProtection,
            CauseKind::Endless if !self.is_loss => ProblemBasis::MissingProtection,
            CauseKind::Endless | CauseKind::Slow => ProblemBasis::Estimate,
        }
    }

    pub(super) fn standing(&self) -> Standing {
        match self.figure.accepted {
            Some(_) => Standing::Accepted,
            None if self.own.time == self.figure.derivation.time => self.figure.standing(),
            None => Figure::new(self.own.clone(), self.figure.target.clone()).standing(),
        }
    }

    /// The figure's verdict may be worse, because of what the items call.
    pub(super) fn verdict(&self) -> Verdict {
        if self.own.time == self.figure.derivation.time {
            self.figure.verdict
        } else {
            Verdict::from_time(self.own.time, self.figure.target.as_ref().map(|target| target.seconds))
        }
    }
}

/// Whether a need is for any backup of a store, rather than for a certain one.
pub(super) fn is_store_backup(need: &Requirement) -> bool {
    matches!(need.at.steps(), [_, _, Step::Key(key)] if key == "backups")
}

/// The gravest kind of cause in some steps. There is none if only a time is missing.
fn diagnose<'a>(scenario: &Scenario, own: &'a Derivation, figure: &Figure) -> Vec<(CauseKind<'a>, &'a Term)> {
    let needs = |status: RequirementStatus| -> Vec<_> {
        let all = own
            .counted_steps()
            .flat_map(|step| step.needs.iter().map(move |need| (need, step)));
        all.filter(|(need, _)| need.status == status)
            .map(|(need, step)| (CauseKind::Need(need), step))
            .collect()
    };
    let endless = own.counted_steps().find(|step| step.time.bound == Bound::Unbounded);
    let manual = own
        .counted_steps()
        .filter(|it| it.by == Actor::People && !ALWAYS_MANUAL.contains(&scenario.id));
    let is_slow = match &figure.target {
        Some(target) => figure.verdict == Verdict::Fails && own.time.worst >= target.seconds,
        None => own.time.bound == Bound::Known,
    };
    let longest = own
        .counted_steps()
        .filter(|_| is_slow)
        .max_by_key(|step| (step.time.worst, step.is_never_zero));
    let lasting = manual
        .last()
        .map(|step| (CauseKind::Manual, step))
        .or(longest.map(|step| (CauseKind::Slow, step)));
    let unknown = needs(RequirementStatus::Unknown);
    // A doubt about the backup does not explain why a restore is needed.
    let is_backup =
        |kind: CauseKind<'_>| matches!(kind, CauseKind::Need(it) if it.resource == RecoveryResource::Backup);
    let lasting = lasting.filter(|_| is_slow || unknown.iter().all(|(kind, _)| is_backup(*kind)));
    let (unsaved, lost): (Vec<_>, Vec<_>) = (needs(RequirementStatus::Lost).into_iter())
        .partition(|(kind, _)| matches!(kind, CauseKind::Need(need) if is_store_backup(need)));
    // A store without a backup is a finding of `data-corruption`, which a lost node or zone need not repeat.
    let lost = if lost.is_empty() || ALWAYS_MANUAL.contains(&scenario.id) {
        [lost, unsaved].concat()
    } else {
        lost
    };
    let ranks = [
        lost,
        Vec::from_iter(endless.map(|step| (CauseKind::Endless, step))),
        lasting.into_iter().chain(unknown).collect(),
    ];
    ranks.into_iter().find(|causes| !causes.is_empty()).unwrap_or_default()
}

pub(super) fn find_root_causes<'a>(scenario: &'a Scenario) -> Vec<RootCause<'a>> {
    let causes_of = |row: &'a Row, figure: &'a Figure, own: &'a Derivation, is_loss: bool| {
        diagnose(scenario, own, figure).into_iter().map(move |(kind, step)| {
            let items = row.items.iter().map(String::as_str).collect();
            RootCause {
                kind,
                step,
                items,
                row,
                figure,
                own,
                is_loss,
            }
        })
    };
    let mut found = Vec::new();
    for row in &scenario.rows {
        let loss = row
            .loss
            .iter()
            .filter(|it| it.verdict != Verdict::Holds && !it.derivation.time.is_none());
        found.extend(loss.flat_map(|loss| causes_of(row, loss, &loss.derivation, true)));
        found.extend(
            row.own_outage
                .iter()
                .flat_map(|own| causes_of(row, &row.outage, own, false)),
        );
    }
    // Some outages show only in the callers, such as that of a proxy or of an external service.
    let struck = scenario
        .rows
        .iter()
        .filter(|row| row.own_outage.is_some())
        .flat_map(|row| &row.items);
    let mut known: BTreeSet<&String> = struck.collect();
    for row in scenario
        .rows
        .iter()
        .filter(|row| row.own_outage.is_none() && row.has_notable_outage())
    {
        let causes = causes_of(row, &row.outage, &row.outage.derivation, false);
        let new = causes.filter(|cause| known.insert(&cause.step.item));
        found.extend(new.map(|cause| RootCause {
            items: vec![&cause.step.item],
            ..cause
        }));
    }
    found
}
