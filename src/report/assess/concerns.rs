//! Ranks what needs attention in an assessment.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::blocks::ReportPoint;
use super::fix_candidate::{Consequence, FixCandidate, ProblemBasis, attribute_problem};
use super::reasons::{self, FigureReason};
use super::{availability, words};
use crate::assess::requirement::RequirementStatus;
use crate::assess::scenarios::ACCOUNT_LOSS;
use crate::assess::time::Bound;
use crate::document::Document;
use crate::verdict::model::{Assessment, Figure, Row, Scenario, Verdict, figure_noun};
use crate::verdict::standing::Standing;

/// Further reasons of one concern are only counted, unless the report is verbose.
const MAX_REASONS: usize = 2;

/// From the most to the least urgent.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ConcernKind {
    Fails,
    /// Data is permanently lost, and no RPO covers it.
    DataLoss,
    Unknown,
    /// The same with the whole account. Most systems have it, so it yields to their own troubles.
    AccountDataLoss,
    /// An objective is met if some missing durations are short enough.
    Conditional,
    /// An objective is met if a watched lag stays low, or if a provider keeps its typical time.
    Qualified,
    /// No objective covers the outage or the data loss, and it has no limit or depends on something that is missing.
    WithoutLimit,
    /// Of the objectives that are met, the one with the least margin.
    Tightest,
}

impl ConcernKind {
    fn new(scenario: &Scenario, figure: &Figure, loses_data: bool) -> Option<Self> {
        let derivation = &figure.derivation;
        match figure.standing() {
            Standing::Accepted => None,
            Standing::HoldsIf => Some(Self::Conditional),
            Standing::Fails => Some(Self::Fails),
            Standing::Unknown => Some(Self::Unknown),
            Standing::Holds if figure.is_qualified() => Some(Self::Qualified),
            Standing::Holds => (!derivation.time.is_none()).then_some(Self::Tightest),
            Standing::NoTarget if loses_data && scenario.id == ACCOUNT_LOSS.id => Some(Self::AccountDataLoss),
            Standing::NoTarget if loses_data => Some(Self::DataLoss),
            Standing::NoTarget => {
                let lacks_need = derivation.requirements().any(|need| need.is_unmet());
                (lacks_need || derivation.time.bound == Bound::Unbounded).then_some(Self::WithoutLimit)
            }
        }
    }

    const fn label_and_tone(self) -> (&'static str, Standing) {
        match self {
            Self::Fails => ("FAIL", Standing::Fails),
            Self::DataLoss | Self::AccountDataLoss => ("DATA LOSS", Standing::Fails),
            Self::Unknown => ("UNKNOWN", Standing::Unknown),
            Self::Conditional => ("PASS*", Standing::HoldsIf),
            Self::Qualified => (words::QUALIFIED_PASS, Standing::HoldsIf),
            Self::WithoutLimit => ("no objective", Standing::NoTarget),
            Self::Tightest => ("least margin", Standing::Holds),
        }
    }
}

#[derive(Clone, Copy)]
struct RowFigure<'a> {
    row: &'a Row,
    name: &'static str,
    figure: &'a Figure,
    loses_data: bool,
}

impl RowFigure<'_> {
    fn rank(&self) -> impl Ord + use<> {
        Reverse((self.loses_data, self.figure.urgency()))
    }

    /// Such as "; the RTO is 30 min", or nothing if there is no objective.
    fn objective_clause(&self) -> String {
        match &self.figure.target {
            Some(target) => format!(
                "; the {} is {}",
                words::objective_name(self.row, self.figure),
                target.seconds
            ),
            None => String::new(),
        }
    }

    fn fix_candidate(
        &self,
        scenario: &Scenario,
        reason: FigureReason<'_>,
        document: Option<&Document>,
    ) -> FixCandidate {
        let cause = attribute_problem(reason.item, &reason.text);
        let location = reason.locate(document);
        let mut sentences = vec![format!("{cause}."), self.describe_effect()];
        let mut advice = reason.advice;
        // That no change was found is a part of the problem. As advice, it would join unrelated problems in one entry.
        if reason.at.is_none() {
            sentences.extend(advice.take());
        }

        FixCandidate {
            scenario: scenario.id,
            title: scenario.title,
            standing: self.figure.standing(),
            consequence: Consequence::new(self.row, self.figure),
            basis: ProblemBasis::Estimate,
            items: vec![reason.item.to_owned()],
            dependents: 0,
            problem: sentences.join(" "),
            advice,
            location,
        }
    }

    fn describe_effect(&self) -> String {
        if self.loses_data {
            return "The data can be permanently lost.".to_owned();
        }
        let worst = words::worst_case(self.figure);
        format!("The {} is {worst}{}.", figure_noun(self.name), self.objective_clause())
    }
}

/// The outages and data losses with one kind of concern in one scenario.
struct Concern<'a> {
    kind: ConcernKind,
    scenario: &'a Scenario,
    /// The most urgent first.
    figures: Vec<RowFigure<'a>>,
    /// Each with the items that share it.
    reasons: Vec<(FigureReason<'a>, BTreeSet<&'a str>)>,
    missing: BTreeSet<&'a str>,
    /// The titles of the scenarios that have no other reasons than these.
    also_in: Vec<String>,
}

fn collect_reasons<'a>(figures: &[RowFigure<'a>]) -> Vec<(FigureReason<'a>, BTreeSet<&'a str>)> {
    let all = || figures.iter().map(|it| it.figure);
    let needs = |status| all().flat_map(move |figure| reasons::need_reasons(figure, status));
    // If several values miss one objective for one cause, only the remediation of the longest covers them all.
    let mut seen = BTreeSet::new();
    let longest = all().filter(|&it| seen.insert((&it.target, it.main_cause().map(|step| (&step.item, &step.what)))));
    let found = needs(RequirementStatus::Lost)
        .chain(longest.filter_map(reasons::time_reason))
        .chain(needs(RequirementStatus::Unknown))
        .chain(all().flat_map(reasons::caveat_reasons));
    let groups = words::group_by(found, FigureReason::likeness).into_iter();
    let merge = |alike: Vec<FigureReason<'a>>| {
        let items = alike.iter().map(|reason| reason.item).collect();
        Some((alike.into_iter().next()?, items))
    };
    groups.filter_map(merge).collect()
}

fn scenario_concerns(scenario: &Scenario) -> Vec<Concern<'_>> {
    let mut kinds: BTreeMap<ConcernKind, Vec<RowFigure<'_>>> = BTreeMap::new();
    for row in &scenario.rows {
        for (name, figure) in row.figures() {
            let loses_data = !row.is_outage(figure) && row.loses_data_for_good();
            if let Some(kind) = ConcernKind::new(scenario, figure, loses_data) {
                kinds.entry(kind).or_default().push(RowFigure {
                    row,
                    name,
                    figure,
                    loses_data,
                });
            }
        }
    }
    let mut concerns = Vec::new();
    for (kind, mut figures) in kinds {
        // A value without an objective adds little to a scenario that is already listed.
        if kind == ConcernKind::WithoutLimit && !concerns.is_empty() {
            continue;
        }
        figures.sort_by_key(RowFigure::rank);
        let targeted = figures.iter().filter(|it| it.figure.target.is_some());
        let missing = targeted
            .flat_map(|it| reasons::missing_inputs(it.figure))
            .map(|(_, field)| field)
            .collect();
        let reasons = collect_reasons(&figures);
        concerns.push(Concern {
            kind,
            scenario,
            figures,
            reasons,
            missing,
            also_in: Vec::new(),
        });
    }
    concerns
}

impl Concern<'_> {
    fn title(&self) -> String {
        let first = self.figures[0].row;
        if self.figures.iter().all(|it| it.row.of == first.of) {
            words::scenario_title(self.scenario, first)
        } else {
            self.scenario.title.to_owned()
        }
    }

    fn covers(&self, other: &Self) -> bool {
        let own: BTreeMap<_, _> = self
            .reasons
            .iter()
            .map(|(reason, items)| (reason.likeness(), items))
            .collect();
        self.kind == other.kind
            && other.missing.is_subset(&self.missing)
            && other
                .reasons
                .iter()
                .all(|(it, items)| own.get(&it.likeness()).is_some_and(|own| items.is_subset(own)))
    }

    /// The most urgent outage or data loss, in a sentence.
    fn statement(&self, all: &[String]) -> String {
        let RowFigure {
            name,
            figure,
            loses_data,
            ..
        } = self.figures[0];
        let likeness = |it: &RowFigure<'_>| {
            let time = (!it.loses_data).then(|| words::worst_case(it.figure));
            (it.name, time, it.figure.target.as_ref().map(|target| target.seconds))
        };
        let first = likeness(&self.figures[0]);
        let alike = self.figures.iter().filter(|it| likeness(it) == first);
        let items = words::unique(alike.flat_map(|it| it.row.items.iter().cloned()));
        let items = if items.len() <= 2 {
            items.join(" and ")
        } else {
            words::summarize_items(&items, all)
        };
        let target = self.figures[0].objective_clause();
        if loses_data {
            format!("The data of {items} can be permanently lost{target}.")
        } else if figure.standing() == Standing::HoldsIf {
            format!(
                "For {items}, the verdict on the {} is {}.",
                figure_noun(name),
                words::qualified_verdict(&[figure])
            )
        } else if figure.condition.is_some() {
            format!(
                "The {} for {items} depends on the replication lag{target}.",
                figure_noun(name)
            )
        } else {
            format!(
                "The {} for {items} is {}{target}.",
                figure_noun(name),
                words::worst_case(figure)
            )
        }
    }

    /// A candidate for each cause of each item.
    fn fix_candidates(&self, document: Option<&Document>) -> Vec<FixCandidate> {
        let mut seen = BTreeSet::new();
        let mut candidates = Vec::new();
        for entry in &self.figures {
            for reason in reasons::deciding_reasons(entry.figure) {
                // A cause recurs in every dependent service. The longest outage comes first, and only the change
                // that was found for it is enough for all of them.
                if !seen.insert((reason.item, reason.text.clone())) {
                    continue;
                }
                candidates.push(entry.fix_candidate(self.scenario, reason, document));
            }
        }
        candidates
    }

    fn to_point(&self, all: &[String], document: Option<&Document>, is_verbose: bool) -> ReportPoint {
        let shown = self
            .reasons
            .iter()
            .take(if is_verbose { usize::MAX } else { MAX_REASONS });
        let mut details: Vec<String> = shown
            .map(|(reason, items)| reason.describe(&words::list_items(&Vec::from_iter(items)), document))
            .collect();
        if let more @ 1.. = self.reasons.len() - details.len() {
            details.push(format!("`--explain {}` shows {more} more.", self.scenario.id));
        }
        details.extend(reasons::describe_missing(self.missing.iter().copied()));
        if !self.also_in.is_empty() && self.kind != ConcernKind::Tightest {
            details.push(format!("Also in: {}.", self.also_in.join(", ")));
        }
        let details = details.into_iter().map(|line| vec![line]).collect();
        let (label, tone) = self.kind.label_and_tone();
        ReportPoint {
            label,
            tone,
            anchor: self.scenario.id,
            title: self.title(),
            text: self.statement(all),
            details,
        }
    }
}

/// The problems of a blueprint from which the first screen chooses. With a document, each names its file and line.
pub(crate) fn fix_candidates(assessment: &Assessment, document: Option<&Document>) -> Vec<FixCandidate> {
    let mut concerns = Vec::from_iter(assessment.scenarios.iter().flat_map(scenario_concerns));
    concerns.retain(|concern| concern.kind < ConcernKind::Conditional);
    concerns.sort_by_key(|concern| (concern.kind, concern.figures[0].rank()));
    concerns
        .iter()
        .flat_map(|concern| concern.fix_candidates(document))
        .collect()
}

/// Everything that needs attention, the most urgent first. Scenarios with the same reasons share a point.
pub(super) fn rank_concerns(
    assessment: &Assessment,
    document: Option<&Document>,
    is_verbose: bool,
) -> Vec<(ConcernKind, ReportPoint)> {
    let mut all: Vec<_> = assessment.scenarios.iter().flat_map(scenario_concerns).collect();
    all.sort_by_key(|concern| (concern.kind, concern.figures[0].rank(), Reverse(concern.missing.len())));
    let mut merged: Vec<Concern<'_>> = Vec::new();
    for concern in all {
        match merged.iter_mut().find(|known| known.covers(&concern)) {
            Some(known) => known.also_in.push(concern.title()),
            None => merged.push(concern),
        }
    }
    let budgets = [
        (ConcernKind::Fails, Verdict::Fails),
        (ConcernKind::Unknown, Verdict::Unknown),
    ]
    .into_iter()
    .filter_map(|(kind, verdict)| Some((kind, availability::budget_point(assessment, verdict)?)));
    let mut points: Vec<_> = merged
        .iter()
        .map(|it| (it.kind, it.to_point(&assessment.items, document, is_verbose)))
        .chain(budgets)
        .collect();
    points.sort_by_key(|(kind, _)| *kind);
    points
}
