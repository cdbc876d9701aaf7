//! How much a figure or a row matters, beyond its verdict.

use super::model::{Figure, Row, Scenario, Target, Verdict};
use crate::assess::derivation::Derivation;
use crate::assess::requirement::{RecoveryResource, RequirementStatus};
use crate::assess::time::{Bound, Millis};

/// The step that loses only the latest writes of a store that survives, although nothing limits how many.
const LATEST_WRITES: &str = "dropped-writes";

/// The default toleration of a lost node. An outage that waits for an eviction is longer, and a failover is shorter.
const NOTABLE_OUTAGE: Millis = Millis(300_000);

/// Whether an outage may miss its target. Without a target, whether it is open or longer than five minutes.
pub(super) fn is_notable(outage: &Derivation, target: Option<&Target>) -> bool {
    Verdict::from_time(
        outage.time,
        Some(target.map_or(NOTABLE_OUTAGE, |target| target.seconds)),
    ) != Verdict::Holds
}

impl Figure {
    /// Orders figures by verdict, by bound, by the share of the target that they use, and by length.
    pub(crate) fn urgency(&self) -> (Verdict, Bound, u64, Millis) {
        let time = self.derivation.time;
        let share = self
            .target
            .as_ref()
            .map_or(0, |it| time.worst.0.saturating_mul(1000) / it.seconds.0.max(1));
        (self.verdict, time.bound, share, time.worst)
    }

    /// Whether its target holds only on a condition or on a vendor's typical time.
    pub(crate) fn is_qualified(&self) -> bool {
        self.verdict == Verdict::Holds && (self.condition.is_some() || !self.vendor_typical.is_empty())
    }
}

impl Row {
    pub(crate) fn has_notable_outage(&self) -> bool {
        is_notable(&self.outage.derivation, self.outage.target.as_ref())
    }

    /// Whether no usable copy of the data is left.
    pub(crate) fn loses_data_for_good(&self) -> bool {
        self.loss
            .iter()
            .flat_map(|loss| loss.derivation.counted_steps())
            .any(|step| step.has_lost_need() || (step.time.bound == Bound::Unbounded && step.id != LATEST_WRITES))
    }

    /// Whether the blueprint leaves open that a copy of the data is left.
    pub(crate) fn may_lose_data_for_good(&self) -> bool {
        let needs = self.loss.iter().flat_map(|loss| loss.derivation.requirements());
        let mut unknown = needs.filter(|need| need.status == RequirementStatus::Unknown);
        unknown.any(|need| [RecoveryResource::Backup, RecoveryResource::Volume].contains(&need.resource))
            && !self.loses_data_for_good()
    }
}

impl Scenario {
    /// The figures of its first failures.
    pub(crate) fn figures(&self) -> impl Iterator<Item = &Figure> {
        self.rows.iter().flat_map(Row::figures).map(|(_, figure)| figure)
    }

    pub(crate) fn verdict(&self) -> Verdict {
        self.figures()
            .map(|figure| figure.verdict)
            .max()
            .unwrap_or(Verdict::NoTarget)
    }
}
