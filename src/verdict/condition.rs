//! The condition under which a target holds although one of its steps has no known time.

use std::fmt;

use schemars::JsonSchema;
use serde::Serialize;

use crate::assess::derivation::Derivation;
use crate::assess::time::{Bound, Millis};

/// A lag that nothing limits. The target holds only while the lag is short, and an alert pages before it is too long.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub(crate) struct LagCondition {
    /// The lag up to which the target holds.
    pub lag_under: Millis,
    pub alert: &'static str,
    /// The field in which a measured lag replaces the condition.
    pub field: String,
    /// The formula of `lagUnder`.
    pub source: &'static str,
}

impl LagCondition {
    /// The condition of a figure whose only open step is a lag that pages within the target.
    pub(super) fn find(derivation: &Derivation, target: Millis) -> Option<Self> {
        let mut open = derivation.counted_steps().filter(|step| step.time.bound != Bound::Known);
        let (Some(lag), None) = (open.next(), open.next()) else { return None };
        let other_steps = derivation.time.worst.0.saturating_sub(lag.time.worst.0);
        let lag_under = Millis(target.0.checked_sub(other_steps)?);
        let watch = lag.watch.filter(|watch| watch.pages_at <= lag_under)?;
        let field = lag.missing.first()?.clone();
        let source = "the target minus the other steps (F-PT-17)";
        lag.needs.iter().all(|need| !need.is_unmet()).then_some(Self { lag_under, alert: watch.alert, field, source })
    }
}

impl fmt::Display for LagCondition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "if the lag is under {}", self.lag_under)
    }
}
