//! A DNS change batch exceeds the limits of Route 53.
//!
//! # What it finds
//! A batch has more than 1000 records or more than 32,000 characters of values. Each value and each alias counts as one record,
//! and an `UPSERT` counts twice. hagen splits the batches that it renders.
//!
//! # Why it matters
//! Route 53 rejects the whole request just when you need it.
//!
//! # Example
//! ```json
//! {"Changes": [{"Action": "UPSERT"}]}
//! ```
//! A batch with 501 such changes, each with one value, is too large.
//!
//! # Fix
//! Split the batch. Apply the alias targets first, then the aliases.
//!
//! # Source
//! F-DN-12: Route 53 documentation, quotas.

use crate::document::Node;
use crate::rules::kubernetes::objects::{list_at, list_items, text_at};
use crate::rules::prelude::*;
use crate::scan::route53::api::batch_changes;

pub(crate) static RULE: Rule = Rule {
    id: "DN016",
    name: "batch-too-large",
    group: Group::Dns,
    level: Level::Warning,
    security: false,
    fields: &[],
    check: Check::Files(find_oversized_batches),
};

const MAX_RECORDS: usize = 1000;
const MAX_CHARACTERS: usize = 32_000;

fn find_oversized_batches(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for batch in files.of(Kind::Route53Changes) {
        let Some(changes) = batch_changes(batch) else { continue };
        let mut records = 0;
        let mut characters = 0;
        for change in list_items(changes) {
            let (more, longer) = change_size(change);
            records += more;
            characters += longer;
        }
        let (count, most, what) = match () {
            () if records > MAX_RECORDS => (records, MAX_RECORDS, "records"),
            () if characters > MAX_CHARACTERS => (characters, MAX_CHARACTERS, "characters of values"),
            () => continue,
        };
        findings.push(
            RULE.finding(
                Place::Span(changes.span),
                format!("a batch of {count} {what} is too large"),
            )
            .identified_by(&[what])
            .worse_if_higher(count)
            .label("all in one request")
            .because(format!(
                "Route 53 accepts at most {most} {what} per request, and an UPSERT counts twice (F-DN-12)"
            ))
            .fix(format!("split it into {} batches or more", count.div_ceil(most))),
        );
    }
}

/// The records and value characters that a change counts towards the limits.
fn change_size(change: &Node) -> (usize, usize) {
    let Some(set) = change.get("ResourceRecordSet") else {
        return (0, 0);
    };
    let times = if text_at(change, &["Action"]) == Some("UPSERT") {
        2
    } else {
        1
    };
    let alias = usize::from(set.get("AliasTarget").is_some());
    let values = list_at(set, &["ResourceRecords"]).filter_map(|record| text_at(record, &["Value"]));
    let (count, length) = values.fold((alias, 0), |(count, length), value| {
        (count + 1, length + value.chars().count())
    });
    (times * count, times * length)
}
