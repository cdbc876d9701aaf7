//! The ratings of changed fields, on their way to a difference.

use crate::diff::{Change, ManifestLine, RiskRating, Step};

/// A rated change with its line.
pub(super) struct LocatedChange {
    pub change: Change,
    /// The new line, or the old one of a removal.
    pub line: ManifestLine,
}

/// A danger that a rule has found by comparing two whole objects.
pub(super) struct ObjectHazard {
    /// The changes that have one of these keys or list items in their path get the rating.
    pub fields: Vec<&'static str>,
    /// Limits those changes to one container.
    pub container: Option<String>,
    pub rating: RiskRating,
}

impl ObjectHazard {
    pub(super) fn new(fields: &[&'static str], rating: RiskRating) -> Self {
        Self {
            fields: fields.to_vec(),
            container: None,
            rating,
        }
    }

    pub(super) fn is_caused_by(&self, steps: &[Step]) -> bool {
        let has_step = |wanted: &str| {
            let mut steps = steps.iter();
            steps.any(|step| matches!(step, Step::Key(name) | Step::Item(name) if name == wanted))
        };
        self.fields.iter().copied().any(has_step) && self.container.as_deref().is_none_or(has_step)
    }
}
