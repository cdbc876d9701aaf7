//! Distinguishes the ids of Rego rules from built-in ones.

/// The group of all rules in Rego, and what their ids begin with.
pub(crate) const OWN: &str = "rego";

/// Whether a name refers to a Rego rule, a Rego package or all Rego rules.
pub(crate) fn is_rego(name: &str) -> bool {
    name == OWN || name.strip_prefix(OWN).is_some_and(|rest| rest.starts_with('.'))
}
