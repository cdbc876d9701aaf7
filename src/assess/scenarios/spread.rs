//! How an outage spreads from what fails to the services that need it.

use std::collections::{BTreeMap, BTreeSet};

use super::case::{Case, Effect};
use super::system::System;
use crate::assess::time::Time;
use crate::assess::working::Working;
use crate::blueprint::Need;

/// With more causes than this, a working shows only those that decide its figures.
const SHOWN: usize = 8;

/// What a fault means for one service or store.
#[derive(Default)]
pub struct Impact<'a> {
    pub outage: Time,
    /// Its own effect, if the fault hits it directly.
    pub own: Option<&'a Effect>,
    /// The items that it waits for, with their outages. Of several with the same outage, one stands for all.
    pub causes: Vec<(&'a str, &'a Working)>,
}

impl<'a> Impact<'a> {
    fn add(&mut self, item: &'a str, outage: &'a Working) {
        let total = self.outage.beside(outage.time);
        let is_new = self.causes.len() < SHOWN && self.causes.iter().all(|(_, known)| known.time != outage.time);
        if is_new || total != self.outage {
            self.causes.push((item, outage));
        }
        self.outage = total;
    }

    pub fn working(&self) -> Working {
        self.causes.iter().fold(Working::default(), |all, (item, outage)| all.beside((*outage).clone().of(item)))
    }
}

/// The callers of some items and their callers in turn, each with the item that it waits for.
pub fn reached<'a>(system: &System<'_>, from: &[&'a str], passes: impl Fn(&Need) -> bool) -> BTreeMap<String, &'a str> {
    let mut found = BTreeMap::new();
    let mut open: Vec<(String, &str)> = from.iter().map(|item| ((*item).to_owned(), *item)).collect();
    while let Some((item, cause)) = open.pop() {
        for (service, _) in system.callers(&item).iter().filter(|(_, need)| passes(need)) {
            found.entry(format!("services.{}", service.name)).or_insert_with_key(|caller: &String| {
                open.push((caller.clone(), cause));
                cause
            });
        }
    }
    found
}

/// The impact of a fault on everything that it reaches, by item. A fallback that the fault does not reach stops it.
pub fn impacts<'a>(system: &System<'_>, case: &'a Case) -> BTreeMap<String, Impact<'a>> {
    let seen = |effect: &'a Effect| effect.of_callers.as_ref().unwrap_or(&effect.outage);
    let mut all: BTreeMap<String, Impact<'_>> = BTreeMap::new();
    // One walk for each distinct outage keeps the cost linear in the number of services.
    let mut alike: BTreeMap<Time, Vec<&str>> = BTreeMap::new();
    for (item, effect) in &case.effects {
        let impact = all.entry(item.clone()).or_default();
        impact.own = Some(effect);
        impact.add(item, &effect.outage);
        if !seen(effect).time.is_none() {
            alike.entry(seen(effect).time).or_default().push(item);
        }
    }
    let hit: Vec<&str> = alike.values().flatten().copied().collect();
    let behind = reached(system, &hit, |_| true);
    let down: BTreeSet<&str> = hit.into_iter().chain(behind.keys().map(String::as_str)).collect();
    let passes = |need: &Need| need.spec.fallback.as_ref().is_none_or(|other| down.contains(other.as_str()));
    for items in alike.values().rev() {
        for (caller, cause) in reached(system, items, passes) {
            all.entry(caller).or_default().add(cause, seen(&case.effects[cause]));
        }
    }
    all
}
