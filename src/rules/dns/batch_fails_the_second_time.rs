//! A DNS change batch fails when it is applied again.
//!
//! # What it finds
//! `Action: CREATE` in a batch of changes for Route 53. hagen itself renders `UPSERT` only.
//! A file gets one warning, at its first record with a routing policy.
//! Other records are infos, and so are validation records, whose names begin with `_`.
//!
//! # Why it matters
//! `CREATE` fails if the record exists, and a batch is atomic. If you repeat a run whose result is unknown, one existing record
//! blocks all changes in the batch.
//!
//! # Example
//! ```json
//! {"Changes": [{"Action": "CREATE", "ResourceRecordSet": {"Name": "api.example.com", "Type": "A"}}]}
//! ```
//!
//! # Fix
//! Use `"Action": "UPSERT"`.
//!
//! # Source
//! F-DN-11: Route 53, ChangeResourceRecordSets.

use std::collections::BTreeSet;

use crate::rules::kubernetes::objects::{list_items, node_at, text_at};
use crate::rules::prelude::*;
use crate::scan::route53::api::batch_changes;

pub(crate) static RULE: Rule = Rule {
    id: "DN002",
    name: "batch-fails-the-second-time",
    group: Group::Dns,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_create_actions),
};

fn find_create_actions(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    let mut reported = BTreeSet::new();
    for change in files
        .of(Kind::Route53Changes)
        .filter_map(batch_changes)
        .flat_map(list_items)
    {
        let Some(action) = node_at(change, &["Action"]).filter(|_| text_at(change, &["Action"]) == Some("CREATE"))
        else {
            continue;
        };
        let name = text_at(change, &["ResourceRecordSet", "Name"]).unwrap_or("a record");
        let mut found = RULE
            .finding(
                Place::Span(action.span),
                format!("the batch with `{}` can be applied only once", name.escape_debug()),
            )
            .label("fails if the record exists")
            .because("CREATE rejects an existing record, and one rejected change fails the whole batch (F-DN-11)")
            .fix("set `\"Action\": \"UPSERT\"`");
        if name.starts_with('_') {
            lower(&mut found, Level::Info, "a validation record is created only once");
        } else if node_at(change, &["ResourceRecordSet", "SetIdentifier"]).is_none() {
            lower(
                &mut found,
                Level::Info,
                "the record has no routing policy, so no failover depends on repeating the batch",
            );
        } else if !reported.insert(action.span.file) {
            lower(&mut found, Level::Info, "the batch is reported already");
        }
        findings.push(found);
    }
}
