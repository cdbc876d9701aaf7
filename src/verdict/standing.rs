//! A verdict together with its conditions and accepted risks: what people read, and what decides the exit code.

use super::condition::TimeCondition;
use super::model::{Assessment, Figure, Row, Scenario, Verdict};

/// From the best to the worst.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Standing {
    #[default]
    NoTarget,
    Holds,
    HoldsIf,
    Accepted,
    Unknown,
    Fails,
}

impl From<Verdict> for Standing {
    fn from(verdict: Verdict) -> Self {
        match verdict {
            Verdict::NoTarget => Self::NoTarget,
            Verdict::Holds => Self::Holds,
            Verdict::Unknown => Self::Unknown,
            Verdict::Fails => Self::Fails,
        }
    }
}

impl Figure {
    pub(crate) fn standing(&self) -> Standing {
        match self.accepted {
            Some(_) => Standing::Accepted,
            None if self.conditions.is_empty() => self.verdict.into(),
            None => Standing::HoldsIf,
        }
    }

    /// Whether it meets its objective only under a condition: on some durations, the lag, or a provider's typical time.
    pub(crate) fn is_conditional(&self) -> bool {
        self.standing() == Standing::HoldsIf || self.is_qualified()
    }

    /// The standing by which reports count and colour it. Every condition counts, though only unknown durations fail
    /// the run.
    pub(crate) fn shown_standing(&self) -> Standing {
        if self.is_conditional() {
            Standing::HoldsIf
        } else {
            self.standing()
        }
    }

    /// The conditions that no accepted risk covers.
    pub(crate) fn open_conditions(&self) -> &[TimeCondition] {
        self.accepted
            .as_ref()
            .map_or(&self.conditions, |accepted| &accepted.conditions)
    }
}

impl Row {
    /// Whether one of its two figures is the outage rather than the data loss.
    pub(crate) fn is_outage(&self, figure: &Figure) -> bool {
        std::ptr::eq(figure, &self.outage)
    }

    pub(crate) fn figures_mut(&mut self) -> impl Iterator<Item = &mut Figure> {
        [&mut self.outage].into_iter().chain(&mut self.loss)
    }

    pub(crate) fn standing(&self) -> Standing {
        self.figures()
            .map(|(_, figure)| figure.standing())
            .max()
            .unwrap_or_default()
    }
}

impl Scenario {
    pub(crate) fn shown_standing(&self) -> Standing {
        self.figures().map(Figure::shown_standing).max().unwrap_or_default()
    }

    pub(crate) fn standing(&self) -> Standing {
        self.rows.iter().map(Row::standing).max().unwrap_or_default()
    }
}

impl Assessment {
    pub(crate) fn figures(&self) -> impl Iterator<Item = &Figure> {
        self.scenarios.iter().flat_map(Scenario::figures)
    }

    pub(crate) fn standing(&self) -> Standing {
        let budgets = self
            .availability
            .iter()
            .filter_map(|group| Some(group.expected.as_ref()?.verdict.into()));
        self.scenarios
            .iter()
            .map(Scenario::standing)
            .chain(budgets)
            .max()
            .unwrap_or_default()
    }

    /// Lets every target hold that lacks only durations.
    pub(crate) fn accept_conditions(&mut self) {
        let rows = self.scenarios.iter_mut().flat_map(|scenario| &mut scenario.rows);
        for figure in rows
            .flat_map(Row::figures_mut)
            .filter(|figure| figure.standing() == Standing::HoldsIf)
        {
            figure.verdict = Verdict::Holds;
        }
    }

    pub(crate) fn passes(&self, accepts_conditions: bool) -> bool {
        self.standing() < Standing::Unknown
            && (accepts_conditions || self.figures().all(|figure| figure.open_conditions().is_empty()))
    }
}
