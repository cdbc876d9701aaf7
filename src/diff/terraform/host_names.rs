//! Recognises a further host name. No client uses that name yet, so no request takes another route.

use std::collections::BTreeSet;

use super::resource::TerraformResource;
use crate::kubernetes::tree::array_or_empty;

/// The name of a DNS record, in one spelling.
pub(super) fn record_name(resource: &TerraformResource) -> Option<String> {
    let is_record = matches!(resource.kind.as_str(), "aws_route53_record" | "google_dns_record_set");
    let name = resource.text("name").filter(|_| is_record)?;
    Some(name.trim_end_matches('.').to_ascii_lowercase())
}

/// Whether a new resource gives an address to a name that none of the `existing` records answers. The first records
/// do not count, because they usually take over names that were managed in another way.
pub(super) fn is_further_record(resource: &TerraformResource, existing: &BTreeSet<String>) -> bool {
    let Some(name) = record_name(resource) else {
        return false;
    };
    let answers = |other: &String| *other == name || other.strip_prefix('*').is_some_and(|end| name.ends_with(end));
    matches!(resource.text("type"), Some("A" | "AAAA")) && !existing.is_empty() && !existing.iter().any(answers)
}

/// Whether an attribute of a URL map belongs to a new host rule or path matcher for hosts that had no rule.
pub(super) fn routes_further_hosts(old: &TerraformResource, new: &TerraformResource, path: &str) -> bool {
    let block = path.split_once(']').and_then(|(block, _)| block.split_once('['));
    let Some(("host_rule" | "path_matcher", matcher)) = block else {
        return false;
    };
    let rule = format!("host_rule[{matcher}]");
    let added = hosts_below(new, &rule);
    let existing = hosts_below(old, "host_rule[");
    !added.is_empty()
        && hosts_below(old, &rule).is_empty()
        && added.is_disjoint(&existing)
        && !added.union(&existing).any(|host| host.contains('*'))
}

fn hosts_below<'a>(map: &'a TerraformResource, prefix: &str) -> BTreeSet<&'a str> {
    map.attributes
        .iter()
        .filter(|(path, _)| path.starts_with(prefix) && path.ends_with("].hosts"))
        .flat_map(|(_, hosts)| array_or_empty(hosts.content()))
        .filter_map(serde_json::Value::as_str)
        .collect()
}
