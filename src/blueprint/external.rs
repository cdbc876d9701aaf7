//! The place and the importance of an external service.

use super::{Blueprint, Need};

impl Blueprint {
    /// Whether a need is an external service with `critical: false`.
    pub(crate) fn is_optional(&self, need: &Need) -> bool {
        need.is_external()
            && self
                .spec
                .external
                .get(need.name.as_str())
                .is_some_and(|it| !it.critical)
    }

    /// The field `region` of an external service.
    pub(crate) fn external_region(&self, name: &str) -> Option<&str> {
        self.spec.external.get(name)?.region.as_deref()
    }
}
