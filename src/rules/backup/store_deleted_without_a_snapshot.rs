//! A managed database is deleted without a final snapshot.
//!
//! # What it finds
//! In Terraform's output, a database on RDS or Aurora has `skip_final_snapshot = true`. The rule skips replicas.
//!
//! # Why it matters
//! By default RDS deletes the automated backups with the database, and retained ones expire. A final snapshot stays.
//!
//! # Example
//! ```json
//! {"address": "aws_db_instance.main", "values": {"skip_final_snapshot": true}}
//! ```
//!
//! # Fix
//! Set `skip_final_snapshot = false` and a `final_snapshot_identifier`.
//!
//! # Source
//! Terraform's provider for AWS, `skip_final_snapshot` and `delete_automated_backups`.

use crate::rules::prelude::*;
use crate::scan::stores::model::StoreDuty;

pub(crate) static RULE: Rule = Rule {
    id: "BK161",
    name: "store-deleted-without-a-snapshot",
    group: Group::Backup,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_skipped_final_snapshots),
};

fn find_skipped_final_snapshots(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for store in files.stores() {
        let Some(switch) = store.switch(StoreDuty::FinalBackup) else {
            continue;
        };
        findings.push(
            RULE.finding(
                switch.place(),
                format!("deleting `{}` leaves no final snapshot", store.name),
            )
            .because("automated backups are deleted with the database, or expire soon after it")
            .fix(format!(
                "set `{} = false` and a `final_snapshot_identifier`",
                switch.field
            )),
        );
    }
}
