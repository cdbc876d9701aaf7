//! The derived times that a page of a store quotes.

use serde::Serialize;

use crate::verdict::model::Assessment;

/// The outage and data loss that `hagen assess` prints for one fault of one store.
#[derive(Serialize)]
pub(super) struct ExpectedImpact {
    outage: String,
    loss: String,
}

impl ExpectedImpact {
    /// The figures of a store, such as `postgres.main`, after its own fault.
    pub(super) fn for_store(assessment: &Assessment, scenario: &str, store: &str) -> Option<Self> {
        let rows = assessment
            .scenarios
            .iter()
            .filter(|entry| entry.id == scenario)
            .flat_map(|entry| &entry.rows);
        let own = rows.filter(|row| row.of.as_deref() == Some(store) && row.items.iter().any(|item| item == store));
        own.max_by_key(|row| row.outage.derivation.time).map(|row| Self {
            outage: row.outage.derivation.time.to_string(),
            loss: row
                .loss
                .as_ref()
                .map_or_else(|| "none".to_owned(), |loss| loss.derivation.time.to_string()),
        })
    }
}
