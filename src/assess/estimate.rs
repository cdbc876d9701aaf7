//! A time with its source.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::derivation::{Derivation, Term};
use super::time::{Bound, Time};
use crate::blueprint::units::Duration;
use crate::document::Path;

/// An upper bound on a duration, with its source.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Estimate {
    /// `None` if it is unknown.
    pub seconds: Option<u64>,
    /// The formula and its inputs, or what is missing.
    pub source: String,
    /// The steps that the assessment shows. A saved plan does not need them.
    #[serde(skip)]
    pub derivation: Derivation,
}

impl Estimate {
    /// Anything up to a time.
    pub(crate) fn up_to(seconds: u64, source: impl Into<String>) -> Self {
        Term::new("", "", Time::up_to(Duration::from_secs(seconds)), source).into()
    }

    /// The value of a field of the blueprint.
    pub(crate) fn from_field(value: Option<Duration>, field: &Path) -> Self {
        let source = value.map_or_else(|| "X-HU-2".to_owned(), |time| format!("{time:#} from {field}"));
        Term::from_field("", "", field, value, &source).into()
    }

    /// This, and then the other.
    pub(crate) fn then(self, next: Self) -> Self {
        let seconds = self
            .seconds
            .zip(next.seconds)
            .map(|(first, second)| first.saturating_add(second));
        let parts = [&self, &next]
            .into_iter()
            .filter(|part| part.seconds.is_some() == seconds.is_some());
        let source = parts.map(|part| part.source.as_str()).collect::<Vec<_>>().join("; ");
        Self {
            seconds,
            source,
            derivation: self.derivation.then(next.derivation),
        }
    }

    /// All its parts as one step.
    pub(crate) fn to_term(&self, id: &str, what: &str) -> Term {
        let parts = || self.derivation.steps.iter();
        Term {
            inputs: parts().flat_map(|part| part.inputs.clone()).collect(),
            missing: parts().flat_map(|part| part.missing.clone()).collect(),
            needs: parts().flat_map(|part| part.needs.clone()).collect(),
            is_vendor_typical: parts().any(|part| part.is_vendor_typical),
            ..Term::new(id, what, self.derivation.time, &self.source)
        }
    }
}

impl From<Term> for Estimate {
    fn from(term: Term) -> Self {
        Derivation::from(term).into()
    }
}

impl From<Derivation> for Estimate {
    fn from(derivation: Derivation) -> Self {
        let seconds = (derivation.time.bound == Bound::Known).then(|| derivation.time.worst.0.div_ceil(1000));
        let describe = |step: &Term| match step.what.as_str() {
            "" => step.source.clone(),
            what => format!("{:#} until {what}", Duration::from_millis(step.time.worst.0)),
        };
        let parts: Vec<String> = match seconds {
            Some(_) => derivation.steps.iter().map(describe).collect(),
            None => derivation
                .steps
                .iter()
                .flat_map(|step| &step.missing)
                .map(|field| format!("{field} is not set"))
                .collect(),
        };
        Self {
            seconds,
            source: parts.join("; "),
            derivation,
        }
    }
}

impl fmt::Display for Estimate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.seconds {
            Some(seconds) => f.write_str(&Duration::from_secs(seconds).human()),
            None => f.write_str("unknown"),
        }
    }
}
