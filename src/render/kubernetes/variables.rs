//! Variable references in a container's `env`: `$(NAME)` expands to the value of `NAME`, and `$$(NAME)` to the text
//! `$(NAME)`. ConfigMaps are not expanded, so values with references go into the container spec.

use std::collections::BTreeSet;

use super::common::ObjectLabels;

/// The prefix of the variables that the kubelet sets in every container.
const KUBELET_PREFIX: &str = "KUBERNETES_";

/// The names in `$(…)` references. `$$` is an escaped dollar sign.
pub(super) fn referenced_names(value: &str) -> Vec<&str> {
    let mut names = Vec::new();
    let mut rest = value;
    while let Some((_, after)) = rest.split_once('$') {
        rest = after;
        if let Some(escaped) = after.strip_prefix('$') {
            rest = escaped;
        } else if let Some((name, tail)) = after.strip_prefix('(').and_then(|inside| inside.split_once(')')) {
            names.push(name);
            rest = tail;
        }
    }
    names
}

/// Merges a service's variables over the derived ones. Returns those with references in dependency order, because the
/// kubelet does not expand forward references. Undefined references stay as they are.
pub(super) fn merge_variables(
    derived: &mut ObjectLabels,
    written: &ObjectLabels,
    secrets: &BTreeSet<&str>,
) -> Vec<(String, String)> {
    let is_defined = |name: &str| {
        derived.contains_key(name)
            || written.contains_key(name)
            || secrets.contains(name)
            || name.starts_with(KUBELET_PREFIX)
    };
    let computed = |value: &str| referenced_names(value).into_iter().any(is_defined);
    let (mut pending, plain): (ObjectLabels, ObjectLabels) =
        written.clone().into_iter().partition(|(_, value)| computed(value));
    derived.extend(
        plain
            .into_iter()
            .map(|(name, value)| (name, value.replace("$$(", "$("))),
    );
    let mut ordered = Vec::new();
    while !pending.is_empty() {
        let waits = |(own, value): &(&String, &String)| {
            referenced_names(value)
                .into_iter()
                .any(|name| name != own.as_str() && pending.contains_key(name))
        };
        // Break a cycle at its first name.
        let next = pending
            .iter()
            .find(|entry| !waits(entry))
            .or_else(|| pending.iter().next())
            .map(|(name, _)| name.clone());
        let Some((name, value)) = next.and_then(|name| pending.remove_entry(&name)) else {
            break;
        };
        // A self-reference extends the derived value, so keep that.
        if !referenced_names(&value).contains(&name.as_str()) {
            derived.remove(&name);
        }
        ordered.push((name, value));
    }
    ordered
}

#[cfg(test)]
mod tests {
    use super::*;

    fn to_labels(pairs: &[(&str, &str)]) -> ObjectLabels {
        pairs
            .iter()
            .map(|(name, value)| ((*name).to_owned(), (*value).to_owned()))
            .collect()
    }

    #[test]
    fn a_variable_follows_its_references() {
        let written = to_labels(&[
            ("A_URL", "postgres://$(Z_USER):$(MAIN_PASSWORD)@$(MAIN_HOST)/"),
            ("PLAIN", "costs 5$"),
            ("TEXT", "$$(MAIN_HOST)"),
            ("UNKNOWN", "$(date)"),
            ("Z_USER", "$(MAIN_USER)-x"),
        ]);
        let mut data = to_labels(&[("MAIN_HOST", "main"), ("MAIN_USER", "shop")]);
        let out = merge_variables(&mut data, &written, &BTreeSet::from(["MAIN_PASSWORD"]));
        let names: Vec<&str> = out.iter().map(|(name, _)| name.as_str()).collect();
        assert_eq!(names, ["Z_USER", "A_URL"]);
        let left = [
            ("MAIN_HOST", "main"),
            ("MAIN_USER", "shop"),
            ("PLAIN", "costs 5$"),
            ("TEXT", "$(MAIN_HOST)"),
        ];
        assert_eq!(
            data,
            [to_labels(&left), to_labels(&[("UNKNOWN", "$(date)")])]
                .into_iter()
                .flatten()
                .collect()
        );
    }

    #[test]
    fn reference_cycles_terminate() {
        let written = to_labels(&[("A", "$(B)"), ("B", "$(A)"), ("C", "$(C)")]);
        assert_eq!(
            merge_variables(&mut ObjectLabels::new(), &written, &BTreeSet::new()).len(),
            3
        );
    }

    #[test]
    fn a_variable_can_extend_a_derived_value() {
        let mut derived = to_labels(&[("MAIN_HOST", "main"), ("MAIN_PORT", "5432")]);
        let written = to_labels(&[("MAIN_HOST", "$(MAIN_HOST).shop.svc"), ("MAIN_PORT", "$(MAIN_HOST)")]);
        assert_eq!(merge_variables(&mut derived, &written, &BTreeSet::new()).len(), 2);
        assert_eq!(derived, to_labels(&[("MAIN_HOST", "main")]));
    }

    #[test]
    fn two_dollars_are_one() {
        assert_eq!(referenced_names("$$(A) $(B) $$$(C) $D $("), ["B", "C"]);
    }
}
