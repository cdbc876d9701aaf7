//! The derived times that a page of a store quotes.

use serde::Serialize;

use crate::verdict::model::Assessment;

/// What `hagen assess` derives for one fault of one store, as it prints it.
#[derive(Serialize)]
pub(super) struct Expected {
    outage: String,
    loss: String,
}

impl Expected {
    /// The figures of a store, such as `postgres.main`, after its own fault.
    pub(super) fn of(assessment: &Assessment, scenario: &str, store: &str) -> Option<Self> {
        let rows = assessment.scenarios.iter().filter(|one| one.id == scenario).flat_map(|one| &one.rows);
        let own = rows.filter(|row| row.of.as_deref() == Some(store) && row.items.iter().any(|item| item == store));
        own.max_by_key(|row| row.outage.working.time).map(|row| Self {
            outage: row.outage.working.time.to_string(),
            loss: row.loss.as_ref().map_or_else(|| "none".to_owned(), |loss| loss.working.time.to_string()),
        })
    }
}
