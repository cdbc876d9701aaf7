//! A switch ends a caller's outage as soon as people have turned it on. The caller is then degraded.

use std::collections::BTreeMap;

use super::case::Effect;
use crate::assess::constants::INTERVENTION;
use crate::assess::derivation::{Derivation, Term};
use crate::assess::detection::{self, Alarm};
use crate::blueprint::switch_needs::AddressVariables;
use crate::blueprint::{Blueprint, ItemRef};
use crate::path;

/// The outage of the services that rely on a switch.
pub(crate) struct SwitchOutage {
    pub effect: Effect,
    /// The items without which nobody can turn it on.
    pub needs: Vec<String>,
    /// The steps after somebody has responded.
    work: Derivation,
}

impl SwitchOutage {
    /// The effect if people must first wait for something that the switch needs.
    pub(super) fn delayed_by(&self, outage: Derivation) -> Effect {
        Effect {
            outage: outage.then(self.work.clone()),
            ..self.effect.clone()
        }
    }
}

/// By reference. Of several services, the one whose alert comes last counts. A job counts only where it is alone.
pub(crate) fn switch_outages(blueprint: &Blueprint) -> BTreeMap<String, SwitchOutage> {
    let mut all = BTreeMap::<String, SwitchOutage>::new();
    let addresses = AddressVariables::new(blueprint);
    for (index, service) in blueprint.services.iter().chain(&blueprint.jobs).enumerate() {
        let is_job = index >= blueprint.services.len();
        for reference in service.needs.iter().filter_map(|need| need.spec.without.as_ref()) {
            let item = ItemRef::Service(&service.name).to_string();
            let name = reference.parts().1;
            let Some(switch) = blueprint.spec.switches.get(name) else {
                continue;
            };
            let takes = path!["switches", name, "takes"];
            let follows = Term::from_field(
                "switch",
                "the services follow the switch",
                &takes,
                switch.takes,
                "X-HU-2",
            );
            let work = INTERVENTION.to_term(blueprint, &item).then(follows);
            let outage = detection::time_to_respond(blueprint, &item, Alarm::error_budget(blueprint, service))
                .then(work.clone());
            if all
                .get(reference.as_str())
                .is_none_or(|known| !is_job && known.effect.outage.time < outage.time)
            {
                let effect = Effect {
                    is_degraded: true,
                    ..Effect::new(outage)
                }
                .note(format!(
                    "Then {reference} is on: {}.",
                    switch.does.trim_end_matches('.')
                ));
                let needs = addresses.needed_items(blueprint, switch).map(str::to_owned).collect();
                all.insert(reference.to_string(), SwitchOutage { effect, needs, work });
            }
        }
    }
    all
}
