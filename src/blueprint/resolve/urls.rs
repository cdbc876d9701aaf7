//! Checks `needs.*.env`, the one variable that holds a dependency's URL.

use std::collections::BTreeMap;

use super::Resolver;
use crate::blueprint::redis_router::address_advice;
use crate::blueprint::{NeedTarget, Service, names};
use crate::diagnostics::{Diagnostic, Place};
use crate::path;

/// Suffixes of the variables that each need provides, from which its URL is built.
const PARTS: [&str; 8] = [
    "HOST",
    "PORT",
    "USER",
    "PASSWORD",
    "DATABASE",
    "CREDENTIAL",
    "CA_FILE",
    "SSLMODE",
];

impl Resolver<'_> {
    pub(super) fn check_url_variables(&mut self, services: &[Service]) {
        for service in services {
            let at = path!["services", &service.name];
            let mut taken: BTreeMap<&str, &str> = BTreeMap::new();
            for need in &service.needs {
                let Some(variable) = need.spec.env.as_ref().map(|name| name.as_str()) else {
                    continue;
                };
                let place = Place::Value(at.key("needs").key(&need.reference).key("env"));
                let is_part = |name: &str| {
                    let end = variable
                        .strip_prefix(&names::env_prefix(name))
                        .and_then(|end| end.strip_prefix('_'));
                    end.is_some_and(|end| PARTS.contains(&end))
                };
                let other = match taken.insert(variable, &need.reference) {
                    Some(other) => Some(format!("`needs.{other}.env`")),
                    None if service.spec.variables.contains_key(variable) => Some("the service's `env`".to_owned()),
                    None if service.spec.secrets.contains_key(variable) => Some("the service's `secrets`".to_owned()),
                    None => service
                        .needs
                        .iter()
                        .find(|dependency| is_part(&dependency.name))
                        .map(|dependency| format!("`{}`", dependency.reference)),
                };
                if let Some(other) = other {
                    self.problems.push(
                        Diagnostic::error("BP430", place, format!("{other} sets `{variable}`, too"))
                            .because("the service would get only one of the two values")
                            .fix("choose another name, or remove one of them"),
                    );
                    continue;
                }
                if need.target == NeedTarget::Storage {
                    let fix = format!("leave `env` out, and read {}_BUCKET", names::env_prefix(&need.name));
                    let problem = Diagnostic::error("BP431", place, format!("`{}` has no URL", need.reference));
                    self.problems.push(
                        problem
                            .because("clients address a bucket by its name and region")
                            .fix(fix),
                    );
                    continue;
                }
                let store = self
                    .spec
                    .redis
                    .get(need.name.as_str())
                    .filter(|_| need.target == NeedTarget::Redis);
                let is_self_hosted = |store: &&crate::blueprint::raw::Redis| {
                    crate::blueprint::vendor::Vendor::for_redis(store).is_none()
                };
                if let Some(store) = store.filter(is_self_hosted)
                    && store.is_sentinel()
                    && !self.spec.has_redis_router(&need.name)
                {
                    let advice = address_advice(&need.name, store);
                    let prefix = names::env_prefix(&need.name);
                    self.problems.push(
                        Diagnostic::error("BP431", place, format!("`{}` has no URL", need.reference))
                            .because("only the sentinels know which node is the primary")
                            .fix(format!(
                                "leave `env` out, and read {prefix}_SENTINELS and {prefix}_SENTINEL_MASTER; or {advice}"
                            )),
                    );
                }
            }
        }
    }
}
