//! `runbooks/`: the pages that people follow in an incident.
//!
//! `SCENARIO.md` holds the steps for the whole system, and `STORE/REGION/SCENARIO.md` those for one data store.
//! `ALERT/README.md` leads from an alert to them. The renderers of stores and alerts call this module with what they
//! have already derived.

mod alerts;
mod copies;
mod dependencies;
mod google;
mod guide;
mod guides;
mod hosted;
mod people;
mod provider_settings;
mod providers;
mod reserves;
mod restores;
pub(super) mod scenario;
mod storage;
mod stores;
mod switches;
mod system;
mod volumes;

pub(super) use alerts::{Notes, alert_pages};
pub(crate) use restores::{datastore_restore_runbook, general_restore_runbook};
pub(super) use stores::RunbookStore;

use super::Jobs;
use crate::plan::Plan;

/// The pages that belong to no data store and no alert.
pub(super) fn render_files(plan: &Plan<'_>, jobs: &mut Jobs<'_>) {
    system::render_pages(plan, jobs);
    switches::render_pages(plan.blueprint, jobs);
    google::render_pages(plan, jobs);
    hosted::render_pages(plan, jobs);
    reserves::render_pages(plan.blueprint, jobs);
    providers::render_pages(plan.blueprint, jobs);
    provider_settings::render_file(plan.blueprint, jobs);
    storage::render_pages(plan.blueprint, jobs);
    copies::render_pages(plan.blueprint, jobs);
    dependencies::render_pages(plan.blueprint, jobs);
}
