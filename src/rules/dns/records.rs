//! Shared by the rules on records: the names of load balancers, and the doubt about records that split traffic.

use crate::blueprint::raw::LoadBalancerKind;
use crate::diagnostics::{Diagnostic, Level};
use crate::rules::View;
use crate::rules::level::lower;
use crate::scan::route53::model::{RecordRouting, ZoneRecord, normalize_name};

/// States the doubt about the health of a weighted or geolocation record.
pub(super) fn doubt_traffic_split(files: &View<'_>, finding: &mut Diagnostic, record: &ZoneRecord<'_>) {
    if matches!(
        record.routing.value,
        RecordRouting::Location(_) | RecordRouting::Weight(_)
    ) {
        if files.is_hand_written() {
            files.mark_doubted(
                finding,
                "routing by weight or location may be meant only to split traffic",
            );
        } else {
            lower(
                finding,
                Level::Info,
                "the blueprint's `failover` decides where this record fails over",
            );
        }
    }
}

/// The region in the name of an AWS load balancer.
pub(super) fn balancer_region(name: &str) -> Option<String> {
    match parse_balancer_name(name)? {
        BalancerName::Regional(region, _) => Some(region),
        BalancerName::MissingRegion => None,
    }
}

/// The parsed DNS name of an AWS load balancer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum BalancerName {
    Regional(String, LoadBalancerKind),
    /// AWS never assigns such a name.
    MissingRegion,
}

/// Returns `None` for placeholders and for names of anything but an AWS load balancer.
pub(crate) fn parse_balancer_name(name: &str) -> Option<BalancerName> {
    let name = normalize_name(name);
    if name.contains(['$', '{', '<', '@', '%', '_']) || name.contains(".region.") {
        return None;
    }
    let host = name.strip_suffix(".amazonaws.com")?;
    let labels: Vec<&str> = host.split('.').collect();
    match labels[..] {
        // The first labels are the balancer's name and an optional `dualstack.` prefix.
        [_, .., region, "elb"] if is_region(region) => {
            Some(BalancerName::Regional(region.into(), LoadBalancerKind::Application))
        }
        [_, .., "elb", region] if is_region(region) => {
            Some(BalancerName::Regional(region.into(), LoadBalancerKind::Network))
        }
        [.., "elb"] | [.., "elb", _] => Some(BalancerName::MissingRegion),
        _ => None,
    }
}

/// Whether a label has the form of a region: `eu-west-1`, `us-gov-east-1`.
fn is_region(label: &str) -> bool {
    let parts: Vec<&str> = label.split('-').collect();
    let letters = |part: &&str| part.len() >= 2 && part.bytes().all(|b| b.is_ascii_lowercase());
    match parts[..] {
        [ref words @ .., number] => {
            words.len() >= 2
                && words.iter().all(letters)
                && matches!(number.len(), 1 | 2)
                && number.bytes().all(|b| b.is_ascii_digit())
        }
        [] => false,
    }
}
