//! The derived times that a page of a store quotes.

use std::sync::OnceLock;

use serde::Serialize;

use crate::blueprint::Blueprint;
use crate::verdict::first_failures;
use crate::verdict::model::Assessment;

/// What `hagen assess` derives for one fault of one store, as it prints it.
#[derive(Serialize)]
pub(super) struct Expected {
    outage: String,
    loss: String,
}

/// The assessment, which is made only if a page asks for it.
pub(super) struct Assessed<'a> {
    pub blueprint: &'a Blueprint,
    pub assessment: &'a OnceLock<Assessment>,
}

impl Assessed<'_> {
    /// The figures of a store, such as `postgres.main`, after its own fault.
    pub(super) fn expected(&self, scenario: &str, store: &str) -> Option<Expected> {
        let assessment = self.assessment.get_or_init(|| first_failures(self.blueprint));
        let rows = assessment.scenarios.iter().filter(|one| one.id == scenario).flat_map(|one| &one.rows);
        let own = rows.filter(|row| row.of.as_deref() == Some(store) && row.items.iter().any(|item| item == store));
        own.max_by_key(|row| row.outage.working.time).map(|row| Expected {
            outage: row.outage.working.time.to_string(),
            loss: row.loss.as_ref().map_or_else(|| "none".to_owned(), |loss| loss.working.time.to_string()),
        })
    }
}
