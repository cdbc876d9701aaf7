//! One command can delete a managed database.
//!
//! # What it finds
//! In Terraform's output, a database on RDS, Aurora or Cloud SQL has no deletion protection. The rule skips replicas.
//! The output does not show `prevent_destroy`, which is removed together with its resource block.
//!
//! # Why it matters
//! A renamed resource, a removed module or a change that forces a replacement deletes the database in the next apply.
//!
//! # Example
//! ```json
//! {"address": "aws_db_instance.main", "values": {"deletion_protection": false}}
//! ```
//!
//! # Fix
//! Set `deletion_protection = true`.
//!
//! # Source
//! Terraform's providers for AWS and Google Cloud, `deletion_protection`.

use crate::rules::prelude::*;
use crate::scan::stores::model::StoreDuty;

pub(crate) static RULE: Rule = Rule {
    id: "BK160",
    name: "store-without-deletion-protection",
    group: Group::Backup,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_unprotected_stores),
};

fn find_unprotected_stores(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for store in files.stores() {
        let Some(switch) = store.switch(StoreDuty::DeletionProtection) else {
            continue;
        };
        findings.push(
            RULE.finding(switch.place(), format!("`{}` has no deletion protection", store.name))
                .because("a renamed resource or a forced replacement deletes the database in the next apply")
                .fix(format!("set `{} = true`", switch.field)),
        );
    }
}
