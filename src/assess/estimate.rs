//! A time with its source.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::time::{Bound, Time};
use super::working::{Term, Working};
use crate::blueprint::units::Duration;
use crate::document::Path;

/// How long something is expected to take at most, and why.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Estimate {
    /// `None` if it is unknown.
    pub seconds: Option<u64>,
    /// The formula and its inputs, or what is missing.
    pub source: String,
    /// What the assessment shows of it. A saved plan does not need that.
    #[serde(skip)]
    pub working: Working,
}

impl Estimate {
    /// Anything up to a time.
    pub fn of(seconds: u64, source: impl Into<String>) -> Self {
        Term::new("", "", Time::up_to(Duration::from_secs(seconds)), source).into()
    }

    /// The value of a field of the blueprint.
    pub fn field(value: Option<Duration>, field: &Path) -> Self {
        let source = value.map_or_else(|| "X-HU-2".to_owned(), |time| format!("{time} from {field}"));
        Term::written("", "", field, value, &source).into()
    }

    /// This, and then the other.
    pub fn then(self, next: Self) -> Self {
        let seconds = self.seconds.zip(next.seconds).map(|(first, second)| first.saturating_add(second));
        let said = [&self, &next].into_iter().filter(|part| part.seconds.is_some() == seconds.is_some());
        let source = said.map(|part| part.source.as_str()).collect::<Vec<_>>().join("; ");
        Self { seconds, source, working: self.working.then(next.working) }
    }

    /// All its parts as one step.
    pub fn term(&self, id: &str, what: &str) -> Term {
        let parts = || self.working.steps.iter();
        Term {
            inputs: parts().flat_map(|part| part.inputs.clone()).collect(),
            missing: parts().flat_map(|part| part.missing.clone()).collect(),
            ..Term::new(id, what, self.working.time, &self.source)
        }
    }
}

impl From<Term> for Estimate {
    fn from(term: Term) -> Self {
        Working::from(term).into()
    }
}

impl From<Working> for Estimate {
    fn from(working: Working) -> Self {
        let seconds = (working.time.bound == Bound::Known).then(|| working.time.worst.0.div_ceil(1000));
        let said = |step: &Term| match step.what.as_str() {
            "" => step.source.clone(),
            what => format!("{} until {what}", Duration::from_millis(step.time.worst.0)),
        };
        let parts: Vec<String> = match seconds {
            Some(_) => working.steps.iter().map(said).collect(),
            None => {
                working.steps.iter().flat_map(|step| &step.missing).map(|field| format!("{field} is not set")).collect()
            }
        };
        Self { seconds, source: parts.join("; "), working }
    }
}

impl fmt::Display for Estimate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.seconds {
            Some(seconds) => Duration::from_secs(seconds).fmt(f),
            None => f.write_str("unknown"),
        }
    }
}
