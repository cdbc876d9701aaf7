//! Timeouts between services: finds the longest request that a service must finish, and calls that outlast their
//! caller's timeout.

use std::collections::BTreeMap;

use super::Resolver;
use crate::blueprint::units::Duration;
use crate::blueprint::{ItemRef, Service, raw};
use crate::diagnostics::{Diagnostic, Place};
use crate::document::Path;
use crate::path;

/// The callers of each reference with their timeouts. Built once, because the quadratic search took half of the run
/// time.
pub(super) type NeedTimeoutIndex<'a> = BTreeMap<&'a str, Vec<(&'a raw::Name, Duration)>>;

pub(super) fn index_timeouts(spec: &raw::Blueprint) -> NeedTimeoutIndex<'_> {
    let mut waits = NeedTimeoutIndex::new();
    for (caller, service) in &spec.services {
        for (reference, need) in &service.needs {
            if let Some(timeout) = need.timeout {
                waits.entry(reference.as_str()).or_default().push((caller, timeout));
            }
        }
    }
    waits
}

/// The services that wait for a service, each with how long, in the order of their names.
fn caller_timeouts<'a>(waits: &NeedTimeoutIndex<'a>, name: &str) -> impl Iterator<Item = (&'a raw::Name, Duration)> {
    waits
        .get(ItemRef::Service(name).to_string().as_str())
        .into_iter()
        .flatten()
        .copied()
}

/// The longest that a request may take, and why: what a caller waits (as long as somebody waits for the answer, it is
/// worth finishing), the timeout of the slowest thing that it waits for itself, or that of its route.
pub(super) fn longest_request(waits: &NeedTimeoutIndex<'_>, name: &str, spec: &raw::Service) -> (Duration, String) {
    let callers = caller_timeouts(waits, name).map(|(caller, wait)| (wait, format!("the timeout of caller {caller}")));
    let needs = spec
        .needs
        .iter()
        .filter_map(|(name, need)| need.timeout.map(|t| (t, format!("the timeout for {name}"))));
    let route = spec
        .route
        .as_ref()
        .map(|route| (route.timeout, "route.timeout".to_owned()));
    // On a tie the last wins, which is the service's own setting.
    let longest = callers.chain(needs).chain(route).max_by_key(|(timeout, _)| *timeout);
    longest.unwrap_or((Duration::from_secs(30), "30 s if no timeout is set".to_owned()))
}

impl Resolver<'_> {
    /// A call and its fallback must both fit into the caller's timeout (R-RT-14).
    pub(super) fn check_fallback_timeouts(&mut self, services: &[Service]) {
        for service in services {
            let Some((waits, caller_place, caller)) = self.shortest_caller_timeout(service) else {
                continue;
            };
            let at = path!["services", &service.name, "needs"];
            for need in &service.needs {
                let Some((first, fallback)) = need.spec.timeout.zip(need.spec.fallback.as_ref()) else {
                    continue;
                };
                let instead = service.needs.iter().find(|other| other.reference == fallback.as_str());
                let Some(second) = instead.and_then(|instead| instead.spec.timeout) else {
                    continue;
                };
                let both = Duration::from_millis(first.millis().saturating_add(second.millis()));
                if both <= waits {
                    continue;
                }
                let first_at = at.key(&need.reference).key("timeout");
                let second_at = at.key(fallback.as_str()).key("timeout");
                self.problems.push(
                    Diagnostic::warning(
                        "BP132",
                        Place::Value(first_at),
                        format!("this call and its fallback can take {both:#}, but {caller} waits only {waits:#}"),
                    )
                    .label(format!("times out after {first:#}"))
                    .also(Place::Value(second_at), format!("then {second:#} for `{fallback}`"))
                    .also(caller_place.clone(), format!("waits {waits:#}"))
                    .because(
                        "the client times out before the fallback answers; an outer timeout must cover the inner ones \
                         (R-RT-14, X-IS-3)",
                    )
                    .fix(format!(
                        "shorten the two timeouts to {waits:#} or less in total, or raise the client's timeout"
                    )),
                );
            }
        }
    }

    /// The shortest timeout among a service's callers and route, with its location and owner.
    fn shortest_caller_timeout(&self, service: &Service) -> Option<(Duration, Place, String)> {
        let reference = ItemRef::Service(&service.name).to_string();
        let at = |caller: &raw::Name| -> Path { path!["services", caller.as_str(), "needs", &reference, "timeout"] };
        let callers = caller_timeouts(&self.waits, &service.name)
            .map(|(caller, wait)| (wait, Place::Value(at(caller)), format!("`{caller}`")));
        let route = service.spec.route.as_ref().map(|route| {
            let here = path!["services", &service.name, "route", "timeout"];
            (route.timeout, Place::Value(here), "the route".to_owned())
        });
        route.into_iter().chain(callers).min_by_key(|(wait, _, _)| *wait)
    }
}
