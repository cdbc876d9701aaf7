//! A switch, such as a feature flag, is unavailable during the outage that it is meant for.
//!
//! # What it finds
//! A switch stands in for a dependency (`without`) or covers a restore (`during`), and needs that same item. It `livesIn` the
//! item or in a service that cannot work without it, or one of its commands uses the variable with the item's address.
//!
//! # Why it matters
//! Nobody can set or read a maintenance flag in a database that is being restored. The restore also brings back its
//! previous value.
//!
//! # Example
//! ```yaml
//! switches:
//!   maintenance: {livesIn: postgres.main, during: [postgres.main]}
//! ```
//!
//! # Fix
//! Keep the state elsewhere: in a flag service, a ConfigMap, an Edge Config or another datastore.
//!
//! # Source
//! R-RB-11, F-MS-02.

use std::collections::{BTreeMap, BTreeSet};

use crate::blueprint::ItemRef;
use crate::blueprint::switch_needs::AddressVariables;
use crate::document::Path;
use crate::rules::prelude::*;

pub(crate) static RULE: Rule = Rule {
    id: "RT101",
    name: "switch-lives-in-what-fails",
    group: Group::Resilience,
    level: Level::Error,
    security: false,
    fields: &["switches.*.livesIn", "switches.*.during", "services.*.needs.*.without"],
    check: Check::Blueprint(find_switches_in_what_fails),
};

fn find_switches_in_what_fails(blueprint: &Blueprint, findings: &mut Vec<Diagnostic>) {
    if blueprint.spec.switches.is_empty() {
        return;
    }
    let mut covered: BTreeMap<&str, BTreeMap<&str, Path>> = BTreeMap::new();
    let addresses = AddressVariables::new(blueprint);
    for service in &blueprint.services {
        for need in &service.needs {
            if let Some(switch) = &need.spec.without {
                let at = path!["services", service.name, "needs", need.reference, "without"];
                covered
                    .entry(switch.parts().1)
                    .or_default()
                    .entry(&need.reference)
                    .or_insert(at);
            }
        }
    }
    for (name, switch) in &blueprint.spec.switches {
        let at = path!["switches", name];
        let mut items = covered.remove(name.as_str()).unwrap_or_default();
        items.extend(
            switch
                .during
                .iter()
                .enumerate()
                .map(|(index, reference)| (reference.as_str(), at.key("during").index(index))),
        );
        let needed = with_hard_needs(blueprint, switch.fails_with(&blueprint.spec));
        let called = addresses.called_items(switch);
        for (item, written) in items {
            let command = called
                .iter()
                .find(|(_, called)| *called == item)
                .map(|(field, _)| *field);
            let Some(field) = needed.contains(item).then_some("livesIn").or(command) else {
                continue;
            };
            findings.push(
                RULE.finding(
                    Place::Value(at.key(field)),
                    format!("the switch `{name}` fails together with `{item}`"),
                )
                .label(format!("needs {item}"))
                .also(Place::Value(written), "the switch is for this outage")
                .because("nobody can turn the switch on, or read it, while it is needed")
                .fix(format!(
                    "keep its state outside of `{item}`: in a flag service, a ConfigMap or another datastore"
                )),
            );
        }
    }
}

/// An item and everything that it cannot work without.
fn with_hard_needs<'a>(blueprint: &'a Blueprint, item: Option<&'a str>) -> BTreeSet<&'a str> {
    let mut all = BTreeSet::from_iter(item);
    let mut open = Vec::from_iter(item);
    while let Some(item) = open.pop() {
        let Some(service) = ItemRef::service_name(item).and_then(|name| blueprint.service(name)) else {
            continue;
        };
        let hard = service
            .needs
            .iter()
            .filter(|need| need.spec.is_hard() && !blueprint.is_optional(need));
        open.extend(
            hard.map(|need| need.reference.as_str())
                .filter(|reference| all.insert(reference)),
        );
    }
    all
}
