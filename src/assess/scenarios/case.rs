//! One fault and its direct effects.

use std::collections::BTreeMap;

use crate::assess::derivation::Derivation;
use crate::blueprint::Region;

/// The direct effect of a fault on one service or store.
#[derive(Debug, Clone, Default)]
pub(crate) struct Effect {
    pub outage: Derivation,
    /// The outage of its callers, where that is longer.
    pub caller_outage: Option<Derivation>,
    /// The period of writes that is lost. Only a store that keeps data has one.
    pub loss: Option<Derivation>,
    /// Whether it goes on with less than its full function.
    pub is_degraded: bool,
    /// Whether enough of its pods go on serving, so that only the requests to the others fail.
    pub is_partial: bool,
    /// Whether it follows from known places, rather than from the worst placement.
    pub is_certain: bool,
    pub notes: Vec<String>,
}

impl Effect {
    pub(crate) fn new(outage: impl Into<Derivation>) -> Self {
        Self {
            outage: outage.into(),
            ..Self::default()
        }
    }

    pub(crate) fn with_loss(self, loss: impl Into<Option<Derivation>>) -> Self {
        Self {
            loss: loss.into(),
            ..self
        }
    }

    pub(crate) fn note(mut self, text: impl Into<String>) -> Self {
        self.notes.push(text.into());
        self
    }

    /// The longer outage and the greater loss of two faults that may happen.
    pub(crate) fn or_worse(self, other: Self) -> Self {
        let (long, short) = if other.outage.time > self.outage.time {
            (other, self)
        } else {
            (self, other)
        };
        Self {
            loss: short.loss.into_iter().chain(long.loss).max_by_key(|loss| loss.time),
            ..long
        }
    }
}

/// One fault.
#[derive(Debug, Clone)]
pub(crate) struct FaultCase {
    /// The region, store or external service that fails, if the scenario has several cases.
    pub subject: Option<String>,
    /// A one-sentence description.
    pub fault: String,
    /// Whether it is a second failure, before the first one is repaired. Targets do not cover these.
    pub is_second: bool,
    /// Whether only backups decide the result, whatever replicas there are.
    pub rests_on_backups: bool,
    /// By item, such as `postgres.main`.
    pub effects: BTreeMap<String, Effect>,
    /// The effects on items that count only through their callers, and get no row.
    pub outside: BTreeMap<String, Effect>,
    /// The region whose clients it hits. Services without pods there are no fallbacks.
    pub region: Option<String>,
}

impl FaultCase {
    pub(crate) fn new(fault: impl Into<String>, effects: impl IntoIterator<Item = (String, Effect)>) -> Self {
        let effects = effects.into_iter().collect();
        let outside = BTreeMap::new();
        Self {
            subject: None,
            fault: fault.into(),
            is_second: false,
            rests_on_backups: false,
            effects,
            outside,
            region: None,
        }
    }

    pub(crate) fn second_failure(
        fault: impl Into<String>,
        effects: impl IntoIterator<Item = (String, Effect)>,
    ) -> Self {
        Self {
            is_second: true,
            ..Self::new(fault, effects)
        }
    }

    pub(crate) fn in_region(self, region: &Region) -> Self {
        Self {
            region: Some(region.name.clone()),
            ..self.with_subject(&region.name)
        }
    }

    pub(crate) fn with_subject(self, what: &str) -> Self {
        Self {
            subject: Some(what.to_owned()),
            ..self
        }
    }
}
