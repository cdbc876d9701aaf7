//! Replaces the effects on items with an unknown setting, because a default could decide their verdicts either way.

use std::collections::BTreeMap;

use super::case::Effect;
use crate::assess::derivation::{Derivation, Term};
use crate::assess::requirement::{RecoveryResource, Requirement};
use crate::assess::time::Time;
use crate::blueprint::raw::unknown_settings::UnknownSettings;
use crate::blueprint::{Blueprint, ItemRef};
use crate::path;

/// The effect of a fault whose result is unknown.
pub(super) struct UnknownEffect {
    without_loss: Effect,
    with_loss: Effect,
}

impl UnknownEffect {
    pub(super) fn new(step: Term, need: Requirement) -> Self {
        let unknown = Derivation::from(step.requiring([need]));
        Self {
            without_loss: Effect::new(unknown.clone()),
            with_loss: Effect::new(unknown.clone()).with_loss(unknown),
        }
    }

    pub(super) const fn in_place_of(&self, derived: &Effect) -> &Effect {
        if derived.loss.is_some() {
            &self.with_loss
        } else {
            &self.without_loss
        }
    }
}

fn unknown_effect(section: &str, name: &str, settings: &UnknownSettings) -> Option<UnknownEffect> {
    let at = path![section, name, "unknown"];
    let reason = format!("{} of {name} is unknown", settings.first()?.noun());
    let need = RecoveryResource::Capacity.unknown(&at, reason, format!("state the value, and empty `{at}`"));
    let step = Term::new(
        "unknown-setting",
        format!("{name} recovers"),
        Time::default(),
        "`unknown`",
    );
    Some(UnknownEffect::new(step, need))
}

/// By item. The first service of a datastore stands for all of its services.
pub(super) fn unknown_effects(blueprint: &Blueprint) -> BTreeMap<String, UnknownEffect> {
    let mut effects = BTreeMap::new();
    for (name, service) in &blueprint.spec.services {
        let name = name.as_str();
        let store_item = blueprint.store_of_service(name).map(|(name, store)| store.item(name));
        for item in store_item.into_iter().chain([ItemRef::Service(name).to_string()]) {
            effects.extend(unknown_effect("services", name, &service.unknown).map(|effect| (item, effect)));
        }
    }
    for (name, store) in blueprint.declared_stores() {
        effects.extend(unknown_effect("stores", name, &store.unknown).map(|effect| (store.item(name), effect)));
    }
    effects
}
