//! The derivation of a figure: sequential and parallel steps, each with its formula and inputs.

use schemars::JsonSchema;
use serde::Serialize;

use super::requirement::{Requirement, RequirementStatus};
use super::time::{Bound, Millis, Time};
use crate::blueprint::raw::Basis;
use crate::blueprint::units::Duration;
use crate::document::Path;

/// A field or a constant that a step is computed from.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub(crate) struct Input {
    /// The field of the blueprint that sets it.
    pub field: String,
    pub value: String,
    /// The evidence for a constant. A setting has none.
    pub basis: Option<Basis>,
    /// The source of a constant, with its versions or date.
    pub source: Option<String>,
    /// Whether hagen supplies the constant, rather than the blueprint.
    #[serde(skip)]
    pub(crate) is_built_in: bool,
    /// The derived or stated time that a constant of the blueprint replaces.
    #[serde(skip)]
    pub(crate) replaces: Option<Time>,
}

/// The value of a field that is not written and has no default.
pub(crate) const UNSET: &str = "not set";

/// The performer of a step.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Actor {
    Machine,
    People,
}

/// A step's contribution to the total.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Role {
    /// On the longest path.
    Decides,
    /// Parallel to a longer path.
    Beside,
    /// Restores redundancy; does not count as outage.
    Afterwards,
}

/// The alert on a lag that nothing limits.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct LagWatch {
    pub alert: &'static str,
    /// The lag of a stalled replica when the page arrives.
    pub pages_at: Millis,
}

/// One step.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub(crate) struct Term {
    /// A stable name for programs.
    pub id: String,
    pub what: String,
    /// The service or datastore that it happens to.
    pub item: String,
    pub by: Actor,
    pub role: Role,
    /// The start time in the worst case.
    pub start: Millis,
    #[serde(flatten)]
    pub time: Time,
    /// The formula or fact. `hagen explain` prints the ids in it.
    pub source: String,
    pub inputs: Vec<Input>,
    /// The fields that would make an unknown time known.
    pub missing: Vec<String>,
    /// The resources without which it cannot succeed.
    pub needs: Vec<Requirement>,
    /// Whether its upper end is only what a vendor calls typical. An incident may last longer.
    #[serde(rename = "vendorTypical")]
    pub is_vendor_typical: bool,
    #[serde(skip)]
    pub watch: Option<LagWatch>,
    /// Whether it takes some time, although nobody knows how much.
    #[serde(skip)]
    pub is_never_zero: bool,
    /// The change outside the blueprint that avoids the step, as an imperative clause. The first input records it.
    #[serde(skip)]
    pub outside_fix: Option<String>,
}

impl Term {
    pub(crate) fn new(id: impl Into<String>, what: impl Into<String>, time: Time, source: impl Into<String>) -> Self {
        Self {
            id: id.into(),
            what: what.into(),
            item: String::new(),
            by: Actor::Machine,
            role: Role::Decides,
            start: Millis(0),
            time,
            source: source.into(),
            inputs: Vec::new(),
            missing: Vec::new(),
            needs: Vec::new(),
            is_vendor_typical: false,
            watch: None,
            is_never_zero: false,
            outside_fix: None,
        }
    }

    /// A step that takes no time, with the reason.
    pub(crate) fn zero_time(why: impl Into<String>, source: &str) -> Self {
        Self::new("nothing", why, Time::default(), source)
    }

    pub(crate) fn unbounded(id: &str, what: impl Into<String>, source: &str) -> Self {
        Self::new(id, what, Time::open_ended(Bound::Unbounded), source)
    }

    /// A step whose time is a field.
    pub(crate) fn from_field(id: &str, what: &str, at: &Path, value: Option<Duration>, source: &str) -> Self {
        Self::new(id, what, value.map(Time::exactly).unwrap_or_default(), source).require_input(at, value)
    }

    /// Names a field that the step depends on.
    pub(crate) fn with_input(mut self, at: &Path, value: impl ToString) -> Self {
        self.inputs.push(Input {
            field: at.to_string(),
            value: value.to_string(),
            basis: None,
            source: None,
            is_built_in: false,
            replaces: None,
        });
        self
    }

    /// Names a field without which the time is unknown.
    pub(crate) fn require_input(mut self, at: &Path, value: Option<impl ToString>) -> Self {
        if let Some(value) = value {
            return self.with_input(at, value);
        }
        self.missing.push(at.to_string());
        Self {
            time: Time::open_ended(Bound::Unknown),
            ..self
        }
    }

    /// Adds what the step needs. A lost resource leaves its time unbounded, and an unknown one leaves it unknown.
    pub(crate) fn requiring(mut self, needs: impl IntoIterator<Item = Requirement>) -> Self {
        for need in needs {
            self.time.bound = self.time.bound.max(need.status.bound());
            if need.status == RequirementStatus::Unknown {
                self.missing.push(need.field.clone());
            }
            self.needs.push(need);
        }
        self
    }

    pub(crate) fn has_lost_need(&self) -> bool {
        self.needs.iter().any(|need| need.status == RequirementStatus::Lost)
    }

    /// Marks its last input as an assumption of hagen.
    pub(crate) fn mark_assumed(mut self, why: &str) -> Self {
        if let Some(input) = self.inputs.last_mut() {
            input.basis = Some(Basis::Guess);
            input.source = Some(why.to_owned());
        }
        self
    }

    /// Notes that its last input, a constant of the blueprint, stands in for a derived time.
    pub(crate) fn replacing(mut self, derived: Time) -> Self {
        if let Some(input) = self.inputs.last_mut() {
            input.replaces = Some(derived);
        }
        self
    }

    /// Detaches the step from its derivation.
    pub(crate) fn reset_position(self) -> Self {
        Self {
            role: Role::Decides,
            start: Millis(0),
            ..self
        }
    }

    pub(crate) fn by_people(self) -> Self {
        Self {
            by: Actor::People,
            ..self
        }
    }

    pub(crate) fn with_description(self, what: impl Into<String>) -> Self {
        Self {
            what: what.into(),
            ..self
        }
    }

    pub(crate) fn then(self, next: impl Into<Derivation>) -> Derivation {
        Derivation::from(self).then(next)
    }
}

/// Steps with their total.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, JsonSchema)]
#[schemars(rename = "Working")]
pub(crate) struct Derivation {
    #[serde(flatten)]
    pub time: Time,
    pub steps: Vec<Term>,
}

impl From<Term> for Derivation {
    fn from(term: Term) -> Self {
        Self {
            time: term.time,
            steps: vec![term],
        }
    }
}

impl Derivation {
    pub(crate) fn then(mut self, next: impl Into<Self>) -> Self {
        let next = next.into();
        let end = self.time.worst.0;
        let later = |step: Term| Term {
            start: Millis(step.start.0.saturating_add(end)),
            ..step
        };
        self.steps.extend(next.steps.into_iter().map(later));
        Self {
            time: self.time.then(next.time),
            ..self
        }
    }

    /// Both start with the fault. The longer path is listed first, and a step that both have is listed once.
    pub(crate) fn in_parallel(self, other: impl Into<Self>) -> Self {
        let other = other.into();
        let (mut long, short) = if other.time > self.time || self.steps.is_empty() {
            (other, self)
        } else {
            (self, other)
        };
        for step in short.steps {
            let same = |known: &Term| {
                (&known.id, known.start, known.time, &known.missing) == (&step.id, step.start, step.time, &step.missing)
            };
            if !long
                .steps
                .iter()
                .any(|known| same(known) && known.inputs == step.inputs && known.needs == step.needs)
            {
                long.steps.push(Term {
                    role: if step.role == Role::Decides {
                        Role::Beside
                    } else {
                        step.role
                    },
                    ..step
                });
            }
        }
        Self {
            time: long.time.in_parallel(short.time),
            ..long
        }
    }

    /// Gives the first step the needs that no step has yet.
    pub(crate) fn requiring(mut self, needs: impl IntoIterator<Item = Requirement>) -> Self {
        for need in needs {
            if !self.steps.is_empty() && self.requirements().all(|known| *known != need) {
                let first = self.steps.remove(0).requiring([need]);
                self.time.bound = self.time.bound.max(first.time.bound);
                self.steps.insert(0, first);
            }
        }
        self
    }

    /// Adds steps that follow the outage.
    pub(crate) fn with_follow_up(self, mut next: Self) -> Self {
        next.steps.iter_mut().for_each(|step| step.role = Role::Afterwards);
        Self {
            time: self.time,
            ..self.then(next)
        }
    }

    /// Steps that only the worst case has.
    pub(crate) fn worst_case_only(mut self) -> Self {
        for time in self.steps.iter_mut().map(|step| &mut step.time).chain([&mut self.time]) {
            time.best = Millis(0);
            time.typical = Millis(0);
        }
        self
    }

    /// Adds a reason to the description of the first step.
    pub(crate) fn because(mut self, reason: &str) -> Self {
        if let Some(first) = self.steps.first_mut() {
            first.what = format!("{}, because {reason}", first.what);
        }
        self
    }

    /// Assigns the steps without an item to `item`.
    pub(crate) fn for_item(mut self, item: &str) -> Self {
        self.steps
            .iter_mut()
            .filter(|step| step.item.is_empty())
            .for_each(|step| item.clone_into(&mut step.item));
        self
    }

    /// The needs of the steps that count.
    pub(crate) fn requirements(&self) -> impl Iterator<Item = &Requirement> {
        self.counted_steps().flat_map(|step| &step.needs)
    }

    /// The steps that count.
    pub(crate) fn counted_steps(&self) -> impl Iterator<Item = &Term> {
        self.steps.iter().filter(|step| step.role != Role::Afterwards)
    }
}
