//! All records of a name fail together.
//!
//! # What it finds
//! The records of a name that fails over have different targets but one health check. Or its failover or latency
//! records lead to the same target, directly or through other records in the files. A failover between two load
//! balancers of one region is a warning. So is a finding across files, because one file may replace the other.
//!
//! # Why it matters
//! When one record is unhealthy, so are the others. Route 53 has nowhere to send the clients.
//!
//! # Example
//! ```json
//! [{"Name": "api.example.com", "Type": "A", "Failover": "PRIMARY", "ResourceRecords": [{"Value": "192.0.2.10"}]},
//!  {"Name": "api.example.com", "Type": "A", "Failover": "SECONDARY", "ResourceRecords": [{"Value": "192.0.2.10"}]}]
//! ```
//!
//! # Fix
//! Point each record to its own region, and give each a health check of that region.
//!
//! # Source
//! F-DN-04.

use super::records::balancer_region;
use crate::rules::prelude::*;
use crate::scan::placeholders::{has_template_marker, is_variable_name};
use crate::scan::route53::model::{RecordRouting, ZoneRecord};

pub(crate) static RULE: Rule = Rule {
    id: "DN161",
    name: "records-fail-together",
    group: Group::Dns,
    level: Level::Error,
    security: false,
    fields: &[],
    check: Check::Files(find_records_that_fail_together),
};

fn find_records_that_fail_together(files: &View<'_>, findings: &mut Vec<Diagnostic>) {
    for group in files
        .zones()
        .bounded_groups()
        .filter(|group| group.iter().any(ZoneRecord::fails_over))
    {
        let before = findings.len();
        findings.extend(
            group
                .chunk_by(ZoneRecord::is_applied_with)
                .filter_map(|records| check_records(files, records)),
        );
        if findings.len() == before
            && let Some(mut finding) = check_records(files, group)
        {
            files.mark_doubted(&mut finding, "the records may not be applied together");
            findings.push(finding);
        }
    }
}

fn check_records<'a>(files: &View<'a>, records: &[ZoneRecord<'a>]) -> Option<Diagnostic> {
    let first = records.first()?;
    let identifier = |record: &ZoneRecord<'a>| record.identifier.map(|name| name.value);
    let other = records.iter().find(|record| identifier(record) != identifier(first))?;
    let endpoints: Vec<_> = records.iter().map(|record| files.zones().endpoints(record)).collect();
    let has_one_target = endpoints.iter().all(|own| !own.is_empty() && *own == endpoints[0]);
    let label = other.label();
    if !has_one_target
        && let Some((check, same)) = first.check.zip(other.check)
        && let Some(id) = check.value
        && records
            .iter()
            .all(|record| record.check.is_some_and(|own| own.value == Some(id)))
    {
        let mut finding = RULE
            .finding(same.place(), format!("all records of {label} share one health check"))
            .also(check.place(), "the same check")
            .because("they turn unhealthy together, and Route 53 then answers as if all were healthy (F-DN-04)")
            .fix(format!(
                "set each record's `{}` to a check of its own endpoint",
                same.field
            ));
        doubt_placeholder(files, &mut finding, id);
        return Some(finding);
    }
    let (target, same) = first.targets.first().zip(other.targets.first())?;
    let report = |title: String| {
        RULE.finding(same.place(), title)
            .also(target.place(), "the other record")
            .because("when one record's target is down, the other record's target is down too")
            .fix(format!("point `{}` to the endpoint in the other region", same.field))
    };
    if has_one_target && matches!(first.routing.value, RecordRouting::Failover(_) | RecordRouting::Latency) {
        let mut finding = report(format!("all records of {label} lead to the same target"));
        doubt_placeholder(files, &mut finding, same.value);
        return Some(finding);
    }
    let mut regions = endpoints.iter().flatten().map(|name| balancer_region(name));
    let region = regions.next()??;
    (first.role().is_some() && regions.all(|own| own.as_ref() == Some(&region))).then(|| {
        let mut finding = report(format!("{label} fails over only within {region}"));
        files.mark_doubted(&mut finding, "the pair may not be meant for the loss of a region");
        finding
    })
}

fn doubt_placeholder(files: &View<'_>, finding: &mut Diagnostic, value: &str) {
    if has_template_marker(value) || is_variable_name(value) {
        files.mark_doubted(finding, "the two placeholders may get different values");
    }
}
