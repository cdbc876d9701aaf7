//! How the ids of Rego rules are told apart from built-in ones.

/// The group of all rules in Rego, and what their ids begin with.
pub const OWN: &str = "rego";

/// Whether a name is that of rules in Rego: one of them, those of a package, all of them.
pub fn is_own(name: &str) -> bool {
    name == OWN || name.strip_prefix(OWN).is_some_and(|rest| rest.starts_with('.'))
}
