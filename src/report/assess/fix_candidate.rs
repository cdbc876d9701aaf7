//! A problem with its fix, before the first screen chooses which fixes to show.

use crate::verdict::model::{Figure, Row};
use crate::verdict::standing::Standing;

/// What a problem does to the items that have it, the worst first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Consequence {
    /// Neither a replica nor a usable backup remains.
    LostData,
    /// The data survives without its most recent writes.
    LostWrites,
    Outage,
}

impl Consequence {
    /// `figure` is the outage or the data loss of `row`.
    pub(super) fn new(row: &Row, figure: &Figure) -> Self {
        if row.is_outage(figure) {
            Self::Outage
        } else if row.loses_data_for_good() {
            Self::LostData
        } else {
            Self::LostWrites
        }
    }
}

/// What hagen knows about a problem, the most certain first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ProblemBasis {
    /// The sources show that a replica, a backup or an automatic step is missing.
    MissingProtection,
    /// The problem is a duration, so only its verdict says whether it matters.
    Estimate,
    /// The sources do not show whether there is a problem. Its fix is a request for facts.
    MissingFact,
}

/// One root cause in one scenario.
pub(crate) struct FixCandidate {
    /// The id of the scenario.
    pub scenario: &'static str,
    /// The title of the scenario.
    pub title: &'static str,
    pub standing: Standing,
    pub consequence: Consequence,
    pub basis: ProblemBasis,
    /// The services and datastores that need the fix.
    pub items: Vec<String>,
    /// The number of workloads that are known to stop with the items.
    pub dependents: usize,
    /// The cause and its effect, in sentences that follow the title and a colon.
    pub problem: String,
    /// The change, in full sentences.
    pub advice: Option<String>,
    /// The object or field to change, with its file and line.
    pub location: Option<String>,
}

/// The problem, preceded by the name of its item unless it already contains that name.
pub(super) fn attribute_problem(item: &str, problem: &str) -> String {
    let mut words = problem.split([' ', ',', '`', ':', ';']);
    if words.any(|word| word == item) {
        problem.to_owned()
    } else {
        format!("{item}: {problem}")
    }
}
