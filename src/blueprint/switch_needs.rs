//! The items that the commands of a switch call.

use std::collections::{BTreeMap, BTreeSet};

use super::raw::Switch;
use super::{Blueprint, names};

/// The items whose address each variable holds. It is empty in a blueprint without switches.
pub(crate) struct AddressVariables<'a>(BTreeMap<String, BTreeSet<&'a str>>);

impl<'a> AddressVariables<'a> {
    pub(crate) fn new(blueprint: &'a Blueprint) -> Self {
        let mut all: BTreeMap<String, BTreeSet<&str>> = BTreeMap::new();
        let services = blueprint
            .services
            .iter()
            .filter(|_| !blueprint.spec.switches.is_empty());
        for need in services.flat_map(|service| &service.needs) {
            let usual = ["HOST", "URL"].map(|suffix| format!("{}_{suffix}", names::env_prefix(&need.name)));
            for variable in need.spec.env.iter().map(ToString::to_string).chain(usual) {
                all.entry(variable).or_default().insert(&need.reference);
            }
        }
        Self(all)
    }

    /// The field of each command that reads such a variable, with the item.
    pub(crate) fn called_items(&self, switch: &Switch) -> Vec<(&'static str, &'a str)> {
        let mut called = Vec::new();
        for (field, command) in switch.commands_by_field() {
            let items = shell_variables(command).filter_map(|name| self.0.get(name)).flatten();
            called.extend(items.map(|item| (field, *item)));
        }
        called
    }

    /// The items without which nobody can turn a switch on or read it.
    pub(crate) fn needed_items(&self, blueprint: &Blueprint, switch: &'a Switch) -> impl Iterator<Item = &'a str> {
        self.called_items(switch)
            .into_iter()
            .map(|(_, item)| item)
            .chain(switch.fails_with(&blueprint.spec))
    }
}

/// The variables that a shell command reads.
fn shell_variables(command: &str) -> impl Iterator<Item = &str> {
    let ends = |c: char| !c.is_ascii_alphanumeric() && c != '_';
    command
        .split('$')
        .skip(1)
        .filter_map(move |rest| rest.trim_start_matches('{').split(ends).next())
}
