//! Finds the text that wrote a changed field.

use crate::diff::Step;
use crate::diff::kubernetes::item_key;
use crate::diff::path::map_keys;
use crate::document::{Node, Span, plain};
use crate::kubernetes::tree::ObjectTree;

/// The place of a field, or of its nearest parent that is written.
pub(crate) fn find_span(object: &Node, steps: &[Step]) -> Span {
    let mut node = object;
    let mut span = object.span;
    for (depth, step) in steps.iter().enumerate() {
        let Some(child) = find_child(node, &steps[..depth], step) else {
            break;
        };
        (node, span) = child;
    }
    span
}

fn find_child<'a>(parent: &'a Node, above: &[Step], step: &Step) -> Option<(&'a Node, Span)> {
    let item = match step {
        Step::Key(key) => {
            let entry = parent.map()?.iter().rfind(|entry| *entry.key == **key)?;
            // A nested map begins on the line after its key.
            let span = if entry.value.scalar().is_some() {
                entry.value.span
            } else {
                entry.key_span
            };
            return Some((&entry.value, span));
        }
        Step::Index(index) => parent.items().get(*index)?,
        Step::Item(name) => {
            let keys = map_keys(above);
            let mut items = parent.items().iter();
            let keyed = items.find(|item| item_key(&keys, &plain::json(item)).as_ref() == Some(name));
            // The lists in a chart's values have no known keys.
            keyed.or_else(|| parent.items().iter().find(|item| item.text("name") == name))?
        }
    };
    Some((item, item.span))
}
