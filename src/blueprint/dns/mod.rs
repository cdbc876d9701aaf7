//! The public records as Route 53 will answer them: which clients go to which region, and where each region fails over.
//!
//! This models `dns.records` independently of Route 53's objects. The renderer turns it into record sets, `resolve`
//! rejects records that cannot be built, and the table of answers is computed from it (X-DN-4).

pub(crate) mod countries;
pub(crate) mod health;
pub(crate) mod zones;

use std::collections::BTreeSet;

use super::failover_order::FailoverOrder;
use super::raw::{self, DnsFailover, Routing};
use super::{Blueprint, Region, names};
use crate::blueprint::{ItemRef, strategy};

/// A public name with its answers.
#[derive(Debug, Clone)]
pub(crate) struct Record<'a> {
    /// The label in the zone; `@` is the apex.
    pub label: &'a str,
    /// The fully qualified name.
    pub host: String,
    /// The fields as written.
    pub spec: &'a raw::Record,
    /// The failover mode; none if there is only one region.
    pub failover: DnsFailover,
    /// The answers by location, the most general first.
    pub answers: Vec<Answer<'a>>,
    /// Whether every region that it can lead to has IPv6: with AAAA for some of them only, an IPv6 client would be
    /// sent to another region than an IPv4 client, or find nothing behind the failover.
    pub dual_stack: bool,
}

/// The answer for the clients of one location.
#[derive(Debug, Clone)]
pub(crate) struct Answer<'a> {
    /// The location.
    pub location: Location,
    /// The region that answers, and behind it those that take over, in this order.
    pub order: Vec<&'a Region>,
}

impl<'a> Answer<'a> {
    /// The region that gets the clients beyond the first region's share: its failover region, or else `primary`.
    pub(crate) fn rest_region(&self, primary: &'a Region) -> &'a Region {
        self.order.get(1).copied().unwrap_or(primary)
    }

    /// The percentage of these clients that the first region gets, if another region gets the rest.
    pub(crate) fn traffic_share(&self) -> Option<u64> {
        self.order
            .first()
            .map(|region| region.traffic_percent())
            .filter(|percent| *percent < 100)
    }
}

/// A client location, as Route 53 distinguishes them (F-DN-05).
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Location {
    /// Any location: the record does not use geolocation.
    Anywhere,
    /// Wherever no other location fits.
    Default,
    /// A continent.
    Continent(raw::Continent),
    /// A country.
    Country(String),
}

impl Record<'_> {
    /// The regions that it can lead to, each once: the primary first, the others by name.
    /// A region that DNS leaves out counts once it has a load balancer, so that it can be tested under its own name.
    pub(crate) fn regions<'a>(&'a self, all: &'a [Region]) -> Vec<&'a Region> {
        let used: BTreeSet<&str> = self
            .answers
            .iter()
            .flat_map(|a| a.order.iter().map(|region| region.name.as_str()))
            .collect();
        let shared = self.answers.iter().any(|answer| answer.traffic_share().is_some());
        let waits = |region: &Region| {
            region.traffic_percent() == 0
                && (region.is_primary() || self.spec.routing != Routing::Simple)
                && region
                    .spec
                    .load_balancer
                    .as_ref()
                    .is_some_and(|balancer| !balancer.is_placeholder())
        };
        all.iter()
            .filter(|it| used.contains(it.name.as_str()) || waits(it) || (shared && it.is_primary()))
            .collect()
    }

    /// Whether the alias at a location passes on the health of what it leads to.
    ///
    /// Where it does and everything behind it is unhealthy, Route 53 answers with the next larger location (F-DN-05). A
    /// gate that is closed counts as unhealthy, so where that larger location leads to another region, clients would
    /// get past the gate. There the alias must not pass it on: the pairs behind it decide alone, and they hold every
    /// region. Nor where `failover: none` says that clients stay where they are, even when their region is down.
    pub(crate) fn evaluates(&self) -> bool {
        let head = |answer: &Answer| answer.order.first().map(|region| region.name.clone());
        let same = self.answers.windows(2).all(|pair| head(&pair[0]) == head(&pair[1]));
        self.spec.failover != Some(DnsFailover::None) && (self.failover != DnsFailover::Gated || same)
    }

    /// Whether some clients reach no living region until somebody changes the record.
    pub(crate) fn needs_edit(&self, is_lost: impl Fn(&Region) -> bool) -> bool {
        self.answers
            .iter()
            .any(|answer| answer.order.iter().all(|region| is_lost(region)))
    }

    /// Whether failing over from `order[at]` waits for an operator. Only leaving the primary does.
    pub(crate) fn is_gated(&self, order: &[&Region], at: usize) -> bool {
        self.failover == DnsFailover::Gated && order.get(at).is_some_and(|region| region.is_primary())
    }
}

/// The records of a blueprint. `regions` has the primary first.
pub(super) fn records<'a>(spec: &'a raw::Blueprint, regions: &'a [Region]) -> Vec<Record<'a>> {
    let Some(dns) = spec.route53() else { return Vec::new() };
    let failover_order = FailoverOrder::new(spec, regions);
    dns.records
        .iter()
        .map(|(label, record)| build_record(spec, regions, failover_order, label, record))
        .collect()
}

impl Blueprint {
    /// The records in Route 53.
    pub(crate) fn dns_records(&self) -> Vec<Record<'_>> {
        records(&self.spec, &self.regions)
    }
}

fn build_record<'a>(
    spec: &'a raw::Blueprint,
    regions: &'a [Region],
    failover_order: FailoverOrder<'a>,
    label: &'a str,
    record: &'a raw::Record,
) -> Record<'a> {
    let host = spec
        .route53()
        .map_or_else(String::new, |dns| names::record_host(label, dns.zone.as_str()));
    let failover = failover(spec, record, &host);
    let failover = if regions.len() < 2 { DnsFailover::None } else { failover };
    let fallbacks = |from: &Region| match failover {
        DnsFailover::None => Vec::new(),
        DnsFailover::Automatic | DnsFailover::Gated => failover_order.fallbacks(from),
    };
    let order = |head: &'a Region| [vec![head], fallbacks(head)].concat();
    let mut answers = Vec::new();
    if record.routing == Routing::Geolocation {
        let steers = strategy::for_host(spec, &host) == raw::Strategy::ActiveActive;
        for region in regions {
            let Some(geo) = &region.spec.geo else { continue };
            // Geolocation applies only if every region serves traffic. Otherwise all leaves point to the primary, which
            // alone serves.
            let head = if !steers {
                regions.first()
            } else if region.traffic_percent() > 0 {
                Some(region)
            } else {
                fallbacks(region).first().copied().or(regions.first())
            };
            let Some(head) = head else { continue };
            let continents = geo.continents.iter().map(|c| Location::Continent(*c));
            let countries = geo.countries.iter().map(|c| Location::Country(c.clone()));
            let default = geo.default.then_some(Location::Default);
            let locations = default.into_iter().chain(continents).chain(countries);
            answers.extend(locations.map(|location| Answer {
                location,
                order: order(head),
            }));
        }
        answers.sort_by(|a, b| a.location.cmp(&b.location));
    } else if let Some(primary) = regions.first() {
        answers.push(Answer {
            location: Location::Anywhere,
            order: order(primary),
        });
    }
    answers.retain(|answer| answer.traffic_share() != Some(0));
    let mut led_to = answers.iter().flat_map(|a| &a.order);
    // Absent regions count too: AAAA records that appeared during a recovery would stay behind after it.
    let waiting = regions
        .iter()
        .filter(|region| region.traffic_percent() == 0)
        .map(|region| &region.spec);
    let mut absent = waiting
        .chain(spec.lost_regions.values())
        .filter_map(|region| region.load_balancer.as_ref());
    let dual_stack = led_to.all(|region| region.spec.load_balancer.as_ref().is_some_and(|b| b.dual_stack))
        && (record.routing == Routing::Simple || absent.all(|balancer| balancer.dual_stack));
    Record {
        label,
        host,
        spec: record,
        failover,
        answers,
        dual_stack,
    }
}

/// The failover mode of a record. By default it is gated if an operator must first promote a data store behind the
/// record, and automatic if every region already serves traffic. A simple record never fails over.
pub(crate) fn failover(spec: &raw::Blueprint, record: &raw::Record, host: &str) -> DnsFailover {
    if record.routing == Routing::Simple {
        return DnsFailover::None;
    }
    record.failover.unwrap_or_else(|| {
        let gated = strategy::for_host(spec, host) != raw::Strategy::ActiveActive && writes_postgres(spec, host);
        if gated {
            DnsFailover::Gated
        } else {
            DnsFailover::Automatic
        }
    })
}

/// Whether a service behind a host, or one that it calls, writes to PostgreSQL. A host without a known service is
/// taken to lead to all of them.
fn writes_postgres(spec: &raw::Blueprint, host: &str) -> bool {
    let mut todo: Vec<&str> = spec
        .services
        .iter()
        .filter(|(_, s)| strategy::serves_host(spec, s, host))
        .map(|(name, _)| name.as_str())
        .collect();
    if todo.is_empty() {
        return !spec.postgres.is_empty();
    }
    let mut seen: BTreeSet<&str> = todo.iter().copied().collect();
    while let Some(service) = todo.pop().and_then(|name| spec.services.get(name)) {
        for (reference, need) in &service.needs {
            match ItemRef::parse(reference.as_str()) {
                Some(ItemRef::Postgres(_)) if need.read != Some(raw::ReadFrom::Local) => return true,
                Some(ItemRef::Service(next)) if seen.insert(next) => todo.push(next),
                _ => {}
            }
        }
    }
    false
}

/// The answer at a location while one region is down (X-DN-4).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Answered<'a> {
    /// The region that is answered.
    pub region: &'a str,
    /// The region that goes on being answered until people open the gate.
    pub until_gate_opens: Option<&'a str>,
}

/// Resolves a record for a location, with one region down or none.
///
/// Falls back to larger locations, as Route 53 does (F-DN-05). `None` means no answer.
pub(crate) fn answer<'a>(record: &Record<'a>, location: &Location, down: Option<&str>) -> Option<Answered<'a>> {
    let answer_for = |wanted: &Location| record.answers.iter().find(|answer| answer.location == *wanted);
    let found = answer_for(&Location::Anywhere)
        .or_else(|| answer_for(location))
        .or_else(|| answer_for(&Location::Default))?;
    let (&first, _) = found.order.split_first()?;
    let Some(at) = found.order.iter().position(|region| Some(region.name.as_str()) != down) else {
        // Nothing else is left: Route 53 answers with what is unhealthy (F-DN-04).
        return Some(Answered {
            region: &first.name,
            until_gate_opens: None,
        });
    };
    let gated = (0..at).any(|step| record.is_gated(&found.order, step));
    Some(Answered {
        region: &found.order[at].name,
        until_gate_opens: gated.then_some(&first.name),
    })
}

#[cfg(test)]
mod tests;
