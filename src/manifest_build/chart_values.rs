//! Finds the user's value behind a field that a remote chart writes through helpers, whose lines name no value.

use super::field::{BuiltField, FieldStep, SourceField, follow_steps};
use crate::document::{Node, Source, Span};
use crate::scan::objects::{node_at, string_map, text_at};

/// Returns the value with the field's content whose path ends most like the field's path, unless two values tie.
/// `layers` starts with the layer that wins.
pub(super) fn find_equal_value<'a>(
    sources: &[Source],
    mut layers: impl Iterator<Item = &'a Node>,
    field: &BuiltField<'_>,
) -> Option<Span> {
    // These keys identify a thing, and many unrelated values have them.
    if matches!(field.steps.last()?, FieldStep::Key("name" | "kind" | "apiVersion")) {
        return None;
    }

    let mut names = Vec::from_iter(text_at(field.object, &["metadata", "name"]));
    let labels = string_map(node_at(field.object, &["metadata", "labels"]));
    names.extend(labels.get("app.kubernetes.io/component"));
    names.extend(labels.get("app.kubernetes.io/controller"));
    names.extend(field.steps.iter().filter_map(|step| match step {
        FieldStep::Item(_, item) => text_at(item, &["name"]),
        FieldStep::Key(_) => None,
    }));

    let search = ValueSearch { field, names };
    let mut found =
        layers.find_map(|root| Some(search.find_all(root, ValuePlace::Top)).filter(|all| !all.is_empty()))?;
    let longest = found.iter().map(|(shared, _)| *shared).max()?;
    found.retain(|(shared, _)| *shared == longest);
    let [(_, value)] = &found[..] else { return None };
    Some(field.span_in(sources, value))
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum ValuePlace {
    Top,
    /// Below a key that names the object, such as `controllers.mongodb`.
    Named,
    Elsewhere,
}

struct ValueSearch<'a> {
    field: &'a BuiltField<'a>,
    /// The names of the object, of its component and of the list items around the field.
    names: Vec<&'a str>,
}

impl ValueSearch<'_> {
    /// The equal values, each with the number of last steps that its path shares with the field's path.
    fn find_all<'v>(&self, values: &'v Node, place: ValuePlace) -> Vec<(usize, SourceField<'v>)> {
        let Some(entries) = values.map() else { return Vec::new() };
        // `ui.replicas: 1` probably did not set the server's `replicas: 1`.
        let may_be_default = matches!(self.field.text(), Some("" | "0" | "1" | "true" | "false"));
        let is_chance = may_be_default && place == ValuePlace::Elsewhere;
        let mut found: Vec<_> = (0..self.field.steps.len())
            .map(|start| &self.field.steps[start..])
            .map(|steps| (steps.len(), follow_steps(values, steps)))
            .filter(|(_, end)| !is_chance && end.is_whole && self.is_equal(end.value))
            .collect();
        // A whole block may have another key in the values: `liveness.spec` for `livenessProbe`.
        let is_block = self.field.value.map().is_some_and(|own| own.len() > 1);
        let blocks = entries.iter().filter(|entry| is_block && self.is_equal(&entry.value));
        found.extend(blocks.map(|entry| (0, follow_steps(values, &[FieldStep::Key(&entry.key)]))));

        let has_named = entries.iter().any(|entry| self.is_name(&entry.key));
        let below = if has_named || place == ValuePlace::Named {
            ValuePlace::Named
        } else {
            ValuePlace::Elsewhere
        };
        let mut entries: Vec<_> = entries
            .iter()
            .filter(|entry| !has_named || self.is_name(&entry.key))
            .collect();
        if let Some(&entry) = entries.iter().find(|entry| self.is_short_key(&entry.key)) {
            entries = vec![entry];
        }
        for entry in entries {
            found.extend(self.find_all(&entry.value, below));
        }
        found
    }

    fn is_name(&self, key: &str) -> bool {
        let mut starts = self.names.iter().filter_map(|name| name.strip_suffix(key));
        starts.any(|start| start.is_empty() || start.ends_with('-'))
    }

    /// Whether a key is the first word of a key on the field's path, as `liveness` is of `livenessProbe`.
    fn is_short_key(&self, key: &str) -> bool {
        self.field.steps.iter().any(|step| match step {
            FieldStep::Key(long) => long
                .strip_prefix(key)
                .is_some_and(|rest| rest.starts_with(char::is_uppercase)),
            FieldStep::Item(..) => false,
        })
    }

    fn is_equal(&self, value: &Node) -> bool {
        let Some(built) = self.field.text() else {
            return value.same(self.field.value);
        };
        // Charts assemble an image from a map with its repository and tag.
        let has_tag = text_at(value, &["tag"]).is_some_and(|tag| built.ends_with(&format!(":{tag}")));
        has_tag || text_at(value, &[]) == Some(built)
    }
}
