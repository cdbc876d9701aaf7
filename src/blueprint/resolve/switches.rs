//! Checks the references and commands of switches.

use super::Resolver;
use crate::diagnostics::{Diagnostic, Place};
use crate::path;

impl Resolver<'_> {
    pub(super) fn check_switches(&mut self) {
        let spec = self.spec;
        for (name, service) in &spec.services {
            for (reference, switch) in service
                .needs
                .iter()
                .filter_map(|(to, need)| Some((to, need.without.as_ref()?)))
            {
                self.check_reference(
                    &path!["services", name, "needs", reference, "without"],
                    switch.as_str(),
                    &["switches"],
                );
            }
        }
        for (name, switch) in &spec.switches {
            let at = path!["switches", name];
            if let Some(home) = &switch.lives_in {
                self.check_reference(
                    &at.key("livesIn"),
                    home.as_str(),
                    &[
                        "services", "postgres", "redis", "brokers", "storage", "stores", "external",
                    ],
                );
            }
            for (index, store) in switch.during.iter().enumerate() {
                self.check_reference(
                    &at.key("during").index(index),
                    store.as_str(),
                    &["postgres", "redis", "storage"],
                );
            }
            for (field, command) in switch.commands_by_field() {
                let place = Place::Value(at.key(field));
                if command.contains('`') {
                    let problem = Diagnostic::error(
                        "BP463",
                        place,
                        "a backtick would cut the command short in the runbook's Markdown",
                    );
                    self.problems.push(problem.fix("use `$(COMMAND)`"));
                } else if field != "on" && command == switch.on {
                    let problem = Diagnostic::warning("BP463", place, "this command turns the switch on");
                    self.problems.push(problem.fix("use a different command than in `on`"));
                }
            }
        }
    }
}
