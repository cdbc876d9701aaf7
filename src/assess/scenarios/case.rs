//! One fault and its direct effects.

use std::collections::BTreeMap;

use crate::assess::working::Working;

/// What a fault does to one service or store.
#[derive(Debug, Clone, Default)]
pub struct Effect {
    pub outage: Working,
    /// The outage of its callers, where that is longer.
    pub of_callers: Option<Working>,
    /// The period of writes that is lost. Only a store that keeps data has one.
    pub loss: Option<Working>,
    /// Whether it goes on with less than its full function.
    pub is_degraded: bool,
    pub notes: Vec<String>,
}

impl Effect {
    pub fn new(outage: impl Into<Working>) -> Self {
        Self { outage: outage.into(), ..Self::default() }
    }

    pub fn losing(self, loss: impl Into<Option<Working>>) -> Self {
        Self { loss: loss.into(), ..self }
    }

    pub fn note(mut self, text: impl Into<String>) -> Self {
        self.notes.push(text.into());
        self
    }

    /// The longer outage and the greater loss of two faults that may happen.
    pub fn or_worse(self, other: Self) -> Self {
        let (long, short) = if other.outage.time > self.outage.time { (other, self) } else { (self, other) };
        Self { loss: short.loss.into_iter().chain(long.loss).max_by_key(|loss| loss.time), ..long }
    }
}

/// One fault.
#[derive(Debug, Clone)]
pub struct Case {
    /// What fails, where a scenario has several cases: a region, a store, an external service.
    pub of: Option<String>,
    /// What happens, in a sentence.
    pub fault: String,
    /// Whether it is a second failure, before the first one is repaired. Targets do not cover these.
    pub is_second: bool,
    /// By item, such as `postgres.main`.
    pub effects: BTreeMap<String, Effect>,
}

impl Case {
    pub fn new(fault: impl Into<String>, effects: impl IntoIterator<Item = (String, Effect)>) -> Self {
        Self { of: None, fault: fault.into(), is_second: false, effects: effects.into_iter().collect() }
    }

    pub fn second(fault: impl Into<String>, effects: impl IntoIterator<Item = (String, Effect)>) -> Self {
        Self { is_second: true, ..Self::new(fault, effects) }
    }

    pub fn of(self, what: &str) -> Self {
        Self { of: Some(what.to_owned()), ..self }
    }
}
