//! Checks that the callers of a declared store can reach it.

use super::Resolver;
use crate::blueprint::{ItemRef, Service};
use crate::diagnostics::{Diagnostic, Place};
use crate::path;

impl Resolver<'_> {
    pub(super) fn check_store_needs<'s>(&mut self, callers: impl Iterator<Item = &'s Service>) {
        for (name, store) in &self.spec.stores {
            if let Some(url) = &store.url {
                self.check_url_port(url.as_str(), path!["stores", name, "url"]);
            }
        }
        for caller in callers {
            for need in &caller.needs {
                let at = path!["services", &caller.name, "needs", &need.reference];
                if let Some(fallback) = &need.spec.fallback {
                    self.check_store_call(caller, fallback.as_str(), Place::Value(at.key("fallback")));
                }
                self.check_store_call(caller, &need.reference, Place::Key(at));
            }
        }
    }

    fn check_store_call(&mut self, caller: &Service, reference: &str, place: Place) {
        let Some(name) = ItemRef::store_name(reference) else {
            return;
        };
        let Some(store) = self.spec.stores.get(name) else {
            return;
        };
        let at = path!["stores", name];
        if let Some(writer) = store.services.first() {
            let title = format!("`{reference}` is reached through the service `{writer}`");
            return self.problems.push(
                Diagnostic::error("BP630", place, title)
                    .also(Place::Key(at.key("services")), "these services run the datastore")
                    .because("their pods decide whether a client gets an answer")
                    .fix(format!("use `services.{writer}` here")),
            );
        }
        if store.url.is_some() || self.is_dropped(&at.key("url")) {
            return;
        }
        let has_variable = caller
            .needs
            .iter()
            .any(|need| need.reference == reference && need.spec.env.is_some())
            || caller
                .spec
                .composed_variables()
                .any(|(_, composed)| composed.from.as_str() == reference);
        let why = if caller.is_confined() {
            "the NetworkPolicy that hagen renders for it opens only known ports"
        } else if has_variable {
            "one of its variables is made from the datastore's address"
        } else {
            return;
        };
        self.problems.push(
            Diagnostic::error(
                "BP631",
                place,
                format!("`{}` has no address for `{reference}`", caller.name),
            )
            .also(Place::Key(at.clone()), "this datastore has no `url`")
            .because(why)
            .fix(format!(
                "add its address to `{at}`, as in `url: tcp://db.example.com:3306`"
            )),
        );
    }
}
